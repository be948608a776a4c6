/*
 * Connects lists of findings to a configuration.  Only programs that use findings link this code.
 */
#ifndef KRC_CONSUMER_CONFIG_FINDINGS_H
#define KRC_CONSUMER_CONFIG_FINDINGS_H

#include "base/findings/findings.h"

/* Returns an empty list for a call's findings, which forwards them to the configuration's list. */
struct krc_findings krc_findings_for(const krc_config *config);

#endif
