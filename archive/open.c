/*
 * Chooses the back end of a location.
 */
#include "archive/s3/objects.h"

int krc_storage_open(struct krc_storage **storage, const char *location, const krc_config *config,
                     krc_error *error)
{
    return krc_is_s3_url(location) ? krc_storage_open_s3(storage, location, config, error)
                                   : krc_storage_open_directory(storage, location, error);
}
