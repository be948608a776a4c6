/*
 * Reads ranges of a partition, and finds offsets by time.
 */
#include "admin/migrate/log.h"

#include "consumer/private.h"
#include "consumer/source/batch_filter.h"

int krc_migrate_log_find(struct krc_migrate_log *side, krc_error *error)
{
    if (!krc_source_find(side->handle, side->topic, side->partition, &side->found))
        return krc_fail(error, KRC_E_NOT_FOUND, "partition %s-%d does not exist (see --map-topic)",
                        side->topic, (int)side->partition);
    return krc_log_offsets(side->handle, side->topic, side->partition, &side->log, error);
}

/* The segments of a replay lack aborted transactions, also at their end.  They have no high
 * watermark, and the cleaner's checkpoint says how far the replay has read. */
int64_t krc_migrate_log_end(const struct krc_migrate_log *side)
{
    int64_t end = side->log.log_end_offset;
    if (end < 0) /* a cluster does not report its log end */
        return side->log.high_watermark;
    const struct krc_log_place *place =
        krc_log_places_get(&side->handle->places, side->topic, side->partition);
    return place->high_watermark < 0 && place->cleaned_to > end ? place->cleaned_to : end;
}

int32_t krc_migrate_log_partitions(const struct krc_migrate_log *side)
{
    const struct krc_metadata *metadata = &side->handle->client->cluster.metadata;
    return krc_topic_find(metadata, krc_bytes_of(side->topic))->partition_count;
}

/* Asks for earlier times while the answer is the end: for a segment that compaction has emptied,
 * a broker still has the latest time, searches there and finds nothing, even if later segments
 * have records. */
int krc_migrate_log_find_time(const struct krc_migrate_log *side, int64_t timestamp_ms,
                              int64_t *offset, krc_error *error)
{
    for (int64_t back = 1000; timestamp_ms >= 0; back = 4 * krc_least(back, INT64_MAX / 4)) {
        KRC_TRY(krc_offset_for_time(side->handle, side->topic, side->partition, timestamp_ms,
                                    offset, error));
        if (*offset < side->log.last_stable_offset)
            return KRC_OK;
        timestamp_ms -= back;
    }
    *offset = side->log.log_start_offset;
    return KRC_OK;
}

/* 1: stop reading. */
static int read_batch(krc_batch *batch, krc_migrate_log_fn *each, void *arg, krc_error *error)
{
    struct krc_batch_info info;
    struct krc_record record;
    int rc = 0;
    krc_batch_info(batch, &info);
    while (rc == 0 && krc_next(batch, &record) == 1)
        rc = each(arg, &record, info.timestamp_type, error);
    krc_release(batch);
    return rc;
}

static int poll_all(const struct krc_migrate_log *side, krc_migrate_log_fn *each, void *arg,
                    krc_error *error)
{
    krc *handle = side->handle;
    int timeout_ms = (int)krc_least(handle->config->api_timeout_ms, INT32_MAX);
    krc_batch *batch;
    int rc = 0;
    while (rc == 0 && !krc_ended(handle)) {
        rc = krc_poll(handle, timeout_ms, &batch);
        if (rc < 0 && error != NULL)
            *error = *krc_last_error(handle);
        if (rc == 0 && !krc_ended(handle))
            rc = krc_fail(error, KRC_E_TIMEOUT,
                          "%s-%d: no answer within %d ms (default.api.timeout.ms)", side->topic,
                          (int)side->partition, timeout_ms);
        if (rc > 0)
            rc = read_batch(batch, each, arg, error);
    }
    return rc;
}

int krc_migrate_log_read(const struct krc_migrate_log *side, int64_t from, int64_t until,
                         krc_migrate_log_fn *each, void *arg, krc_error *error)
{
    if (from < side->log.log_start_offset)
        from = side->log.log_start_offset;
    until = krc_least(until, side->log.last_stable_offset);
    if (from >= until)
        return KRC_OK;
    KRC_TRY(krc_assign(side->handle, side->topic, side->partition, from, until, error));
    int rc = poll_all(side, each, arg, error);
    (void)!krc_unassign(side->handle, side->topic, side->partition);
    return rc < 0 ? rc : KRC_OK;
}
