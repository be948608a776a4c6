/*
 * The table of properties, sorted by name.
 */
#ifndef KRC_CONSUMER_CONFIG_PROPERTIES_H
#define KRC_CONSUMER_CONFIG_PROPERTIES_H

#include "consumer/config/values.h"

extern const struct krc_property_row krc_property_table[];
extern const size_t krc_property_count;

/* Returns the table index of the property with this name or alias, or krc_property_count if the
 * name is unknown. */
size_t krc_property_find(const char *name);

/* In libkrc-core, returns KRC_E_UNSUPPORTED if a property that only the tools use differs from its
 * default. */
int krc_config_check_tools(const krc_config *config, krc_error *error) KRC_MUST_USE;

#endif
