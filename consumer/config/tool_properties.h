/*
 * The properties that only the tools use.  libkrc-core has no tools, so it refuses them.
 */
#ifndef KRC_CONSUMER_CONFIG_TOOL_PROPERTIES_H
#define KRC_CONSUMER_CONFIG_TOOL_PROPERTIES_H

#include "consumer/config/config.h"

/* In libkrc-core, returns KRC_E_UNSUPPORTED if a property that only the tools use differs from its
 * default. */
int krc_config_check_tools(const krc_config *config, krc_error *error) KRC_MUST_USE;

#endif
