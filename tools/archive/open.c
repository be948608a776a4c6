/*
 * Chooses the back end of a location.
 */
#include "archive/s3/client.h"
#include "archive/s3/objects.h"

static bool is_s3_url(const char *location)
{
    return strncmp(location, KRC_S3_SCHEME, strlen(KRC_S3_SCHEME)) == 0;
}

bool krc_location_has(const char *location, enum krc_feature feature)
{
    return ((is_s3_url(location) ? KRC_S3_FEATURES : KRC_DIRECTORY_FEATURES) & feature) != 0;
}

bool krc_location_fails_in_part(const char *location, int rc)
{
    return rc == KRC_E_REFUSED || (rc == KRC_E_IO && krc_location_has(location, KRC_HAS_PATHS));
}

int krc_storage_open(struct krc_storage **storage, const char *location, const krc_config *config,
                     krc_error *error)
{
    return is_s3_url(location) ? krc_storage_open_s3(storage, location, config, error)
                               : krc_storage_open_directory(storage, location, error);
}
