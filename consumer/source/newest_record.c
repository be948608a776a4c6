/*
 * Finds the record with the largest timestamp: first its batch by the headers, then the record in
 * that batch.
 */
#include "consumer/source/newest_record.h"

/* Keeps the header with the largest timestamp in `newest`, whose max_timestamp must be -1 at first. */
static int find_batch(struct krc_folder_source *s, struct krc_batch_header *newest,
                      krc_error *error)
{
    struct krc_scanner *scanner;
    struct krc_log_batch batch;
    struct krc_damage damage;
    KRC_TRY(krc_scanner_open(&scanner, s->log, error));
    int rc = krc_scanner_seek(scanner, s->log->log_start_offset, error);
    while (rc >= 0 && (rc = krc_scanner_next(scanner, &batch, error)) != 0)
        if (rc == KRC_E_CORRUPT && s->base.config->skip_corrupt)
            rc = krc_scanner_resync(scanner, &damage, error);
        else if (rc > 0 && batch.header.count != 0 &&
                 batch.header.max_timestamp > newest->max_timestamp)
            *newest = batch.header;
    krc_scanner_close(scanner);
    return rc;
}

static int find_record(struct krc_folder_source *s, const struct krc_log_batch *batch,
                       struct krc_buffer *scratch, int64_t *offset, krc_error *error)
{
    struct krc_records records;
    struct krc_record record;
    int64_t newest_ms = -1;
    KRC_TRY(krc_records_open(&records, batch->bytes, &batch->header, s->base.codecs,
                             (size_t)s->base.config->max_decompressed_bytes, scratch, error));
    while (krc_records_next(&records, &record))
        if (record.timestamp_ms > newest_ms && record.offset >= s->log->log_start_offset) {
            newest_ms = record.timestamp_ms;
            *offset = record.offset;
        }
    return KRC_OK;
}

int krc_folder_source_find_newest(struct krc_folder_source *source, int64_t *offset,
                                  krc_error *error)
{
    struct krc_batch_header newest = {.max_timestamp = -1};
    struct krc_log_batch batch;
    struct krc_buffer scratch = {0};
    *offset = -1;
    KRC_TRY(find_batch(source, &newest, error));
    if (newest.max_timestamp < 0)
        return KRC_OK;
    KRC_TRY(krc_folder_source_batch_at(source, newest.last_offset, &batch, error));
    int rc = find_record(source, &batch, &scratch, offset, error);
    krc_buffer_free(&scratch);
    return rc;
}
