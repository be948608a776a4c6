/*
 * What is wrong with a handle's log folders: krc_verify (backup/verify/verify.h does the work), and
 * partitions without a folder.
 */
#include "backup/verify/verify.h"

#include "archive/reading/view.h"
#include "consumer/config/config.h"
#include "consumer/private.h"

int krc_verify(const krc *handle, const char *topic, int32_t partition,
               const struct krc_verify_options *options, struct krc_verify_summary *summary,
               krc_error *error)
{
    const struct krc_config *config = handle->config;
    const struct krc_verify_limits limits = {
        .format_07 = config->format_07,
        .max_batch_bytes = config->max_message_bytes,
        .max_decompressed_bytes = config->max_decompressed_bytes,
    };
    const struct krc_log_place *place = krc_log_places_get(&handle->places, topic, partition);
    if (place == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "the log directories have no partition %s-%d",
                        topic, (int)partition);
    return krc_verify_log(place, &limits, options, summary, error);
}

struct krc_archives *krc_archives_of(const krc *handle)
{
    return handle->places.archives != NULL ? handle->places.archives->archives : NULL;
}

enum krc_log_kind krc_log_kind(const krc *handle, const char *topic, int32_t partition)
{
    const struct krc_log_place *place = krc_log_places_get(&handle->places, topic, partition);
    if (place != NULL && place->provider != NULL)
        return KRC_LOG_OF_ARCHIVE;
    return place != NULL && (place->is_unproven ? place->file == NULL : place->lacks_manifest)
               ? KRC_LOG_WITHOUT_MANIFEST
               : KRC_LOG_OF_BROKER;
}
