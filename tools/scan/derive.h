/* Makes the configuration of a tool's own consumer from that of the user. */
#ifndef KRC_SCAN_DERIVE_H
#define KRC_SCAN_DERIVE_H

#include "consumer/config/config.h"

struct krc_override {
    const char *name, *value;
};

/* Copies a configuration, and sets the overrides in their order, up to one without a name.  After an
 * error, `*copy` is NULL. */
int krc_config_derive(krc_config **copy, const krc_config *config,
                      const struct krc_override *overrides, krc_error *error) KRC_MUST_USE;

#endif
