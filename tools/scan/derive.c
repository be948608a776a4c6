/* Copies a configuration with changes.  A plain consumer does not link this file. */
#include "scan/derive.h"

int krc_config_derive(krc_config **copy, const krc_config *config,
                      const struct krc_override *overrides, krc_error *error)
{
    *copy = krc_config_copy(config);
    int rc = *copy != NULL ? KRC_OK : krc_fail_nomem(error, sizeof *config);
    for (; rc >= 0 && overrides->name != NULL; overrides++)
        rc = krc_config_set(*copy, overrides->name, overrides->value, error);
    if (rc < 0) {
        krc_config_free(*copy);
        *copy = NULL;
    }
    return rc;
}
