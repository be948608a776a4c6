/* Implements krc_open_with, which opens a consumer from a list of properties. */
#include "base/error.h"

static int set_all(krc_config *config, const char *const *properties, krc_error *error)
{
    for (const char *const *p = properties; p != NULL && p[0] != NULL; p += 2) {
        if (p[1] == NULL)
            return krc_fail(error, KRC_E_INVALID,
                            "the property \"%.200s\" has no value: the list must contain a value "
                            "after each name",
                            p[0]);
        KRC_TRY(krc_config_set(config, p[0], p[1], error));
    }
    return KRC_OK;
}

int krc_open_with(krc **handle, const char *const *properties, krc_error *error)
{
    krc_config *config = krc_config_new();
    *handle = NULL;
    if (config == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory");
    int rc = set_all(config, properties, error);
    if (rc >= 0)
        rc = krc_open(handle, config, error);
    krc_config_free(config);
    return rc;
}
