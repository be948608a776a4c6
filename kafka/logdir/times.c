/*
 * Finds the offset for a time: first its batch by the headers, and then the record in that batch.
 */
#include "kafka/logdir/times.h"

int krc_reader_batch_at(struct krc_reader *reader, int64_t offset, struct krc_log_batch *batch,
                        krc_error *error)
{
    KRC_TRY(krc_reader_seek(reader, offset, error));
    int rc = krc_reader_next(reader, batch, error);
    if (rc == 0)
        rc = krc_fail(error, KRC_E_CORRUPT,
                      "the batch at offset %lld is gone: the log changed while it was read",
                      (long long)offset);
    return rc < 0 ? rc : KRC_OK;
}

/* Searches one batch for the timestamp.  With `skip_corrupt`, a corrupt batch simply has no
 * match. */
static int match_in_batch(const struct krc_log_lookup *l, const struct krc_log_batch *batch,
                          int64_t timestamp_ms, struct krc_log_match *match, krc_error *error)
{
    const struct krc_batch_header *h = &batch->header;
    struct krc_buffer scratch = {0};
    struct krc_records records;
    struct krc_record record;
    int rc = krc_records_open(&records, batch->bytes, h, l->codecs, l->max_decompressed_bytes,
                              &scratch, error);
    while (rc >= 0 && match->offset < 0 && krc_records_next(&records, &record))
        if (record.timestamp_ms >= timestamp_ms && record.offset >= l->log->log_start_offset)
            *match = (struct krc_log_match){record.offset, record.offset == records.first_offset,
                                            .may_be_hidden = h->control || h->transactional};
    krc_buffer_free(&scratch);
    return rc == KRC_E_CORRUPT && l->skip_corrupt ? KRC_OK : rc;
}

static int match_in_log(const struct krc_log_lookup *l, int64_t timestamp_ms,
                        struct krc_log_match *match, krc_error *error)
{
    struct krc_log_batch batch;
    struct krc_damage damage;
    int rc = krc_reader_seek_time(l->reader, timestamp_ms, error);
    while (match->offset < 0) {
        if (rc == KRC_E_CORRUPT && l->skip_corrupt)
            rc = krc_reader_resync(l->reader, &damage, error);
        KRC_TRY(rc);
        rc = krc_reader_next(l->reader, &batch, error);
        if (rc == 0)
            return KRC_OK;
        if (rc > 0 && batch.header.max_timestamp >= timestamp_ms)
            KRC_TRY(match_in_batch(l, &batch, timestamp_ms, match, error));
    }
    return KRC_OK;
}

/* Moves `*offset` back to the start of any lost offsets right before the record.  They may have
 * matched the timestamp, so they must count as lost. */
static int include_hole(const struct krc_log_lookup *l, int64_t *offset, krc_error *error)
{
    struct krc_log_batch before;
    int rc = krc_reader_batch_at(l->reader, *offset - 1, &before, error);
    if (rc == KRC_E_CORRUPT && l->skip_corrupt)
        return KRC_OK;
    KRC_TRY(rc);
    if (before.header.base_offset < *offset)
        return KRC_OK;
    int64_t end;
    KRC_TRY(krc_log_end_before(l->log, *offset, &end, error));
    rc = krc_log_explains_gap(l->log, end, *offset, error);
    if (rc == 0)
        *offset = end;
    return rc;
}

/* Fails if the lookup found nothing because the records have no timestamps.  The last batch
 * decides, unless it is corrupt. */
static int require_times(const struct krc_log_lookup *l, krc_error *error)
{
    struct krc_log_batch last;
    int rc = krc_reader_batch_at(l->reader, l->batch_end - 1, &last, error);
    if (rc == KRC_OK && last.header.max_timestamp < 0)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "cannot find a time in %s-%d: its records have no timestamps, as before "
                        "Kafka 0.10; use offsets instead",
                        l->log->place->topic, (int)l->log->place->partition);
    return rc == KRC_E_CORRUPT ? KRC_OK : rc;
}

int krc_log_look_up_time(const struct krc_log_lookup *lookup, int64_t timestamp_ms,
                         struct krc_log_match *match, krc_error *error)
{
    *match = (struct krc_log_match){.offset = -1};
    KRC_TRY(match_in_log(lookup, timestamp_ms, match, error));
    if (match->begins_batch && match->offset > lookup->log->log_start_offset)
        return include_hole(lookup, &match->offset, error);
    return match->offset < 0 && lookup->batch_end > 0 ? require_times(lookup, error) : KRC_OK;
}
