/* Copies a configuration with changes.  A plain consumer does not link this file. */
#include "scan/derive.h"

#include "util/cleanup.h"

int krc_config_derive(krc_config **copy, const krc_config *config,
                      const struct krc_override *overrides, krc_error *error)
{
    *copy = NULL;
    KRC_AUTO_PTR(krc_config_free) krc_config *derived = krc_config_copy(config);
    if (derived == NULL)
        return krc_fail_nomem(error, sizeof *config);
    for (; overrides->name != NULL; overrides++)
        KRC_TRY(krc_config_set(derived, overrides->name, overrides->value, error));
    *copy = derived;
    derived = NULL;
    return KRC_OK;
}
