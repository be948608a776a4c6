/*
 * Decides how records, markers and gaps affect the search for a time's offset.
 */
#include "consumer/source/time_rule.h"

#include <stdio.h>

#include "base/clock.h"
#include "consumer/source/taking.h"

static void scan_timestamps(struct krc_time_scan *scan, struct krc_records *records)
{
    struct krc_record record;
    while (scan->state == KRC_TIME_SCANNING && krc_records_next(records, &record)) {
        if (record.offset < scan->next)
            continue;
        scan->next = record.offset;
        if (record.timestamp_ms >= scan->time_ms)
            scan->state = KRC_TIME_FOUND;
        else
            scan->has_passed_records = true;
    }
}

int krc_time_scan_records(struct krc_time_scan *scan, const struct krc_batch_view *batch,
                          const krc_config *config, struct krc_codecs *codecs, krc_error *error)
{
    if (batch->header.max_timestamp < scan->time_ms) {
        scan->has_passed_records |= batch->header.count != 0;
    } else {
        struct krc_buffer scratch = {0};
        struct krc_records records;
        int rc = krc_records_open(&records, batch->bytes, &batch->header, codecs,
                                  (size_t)config->max_decompressed_bytes, &scratch, error);
        if (rc >= 0)
            scan_timestamps(scan, &records);
        krc_buffer_free(&scratch);
        KRC_TRY(rc);
    }
    if (scan->state == KRC_TIME_SCANNING)
        scan->next = batch->header.last_offset + 1;
    return KRC_OK;
}

/*
 * Lost offsets may have had a matching record, so a range starts before them, and its reader
 * reports the loss.  A range does not end at them, or it would silently lack the older records that
 * follow.
 */
void krc_time_scan_pass(struct krc_time_scan *scan, int64_t to, enum krc_fate fate)
{
    if (scan->is_start && (fate == KRC_LOST || fate == KRC_SKIPPED))
        scan->state = KRC_TIME_BLOCKED;
    else
        scan->next = to;
}

void krc_time_scan_describe(const struct krc_time_scan *scan, int32_t partition, char *text,
                            size_t size)
{
    snprintf(text, size,
             "partition %d: searching for the time, now at offset %lld of %lld; the look-up by "
             "timestamp gave offset %lld, but older records follow it",
             (int)partition, (long long)scan->next, (long long)scan->end,
             (long long)scan->candidate);
}

/* ---- Log directories and archives ------------------------------------------------------------ */

static int scan_next_item(struct krc_time_scan *scan, struct krc_source *source,
                          struct krc_buffer *scratch, krc_error *error)
{
    struct krc_taker taker = {source, scratch, .settled = true, .take = krc_take_packed};
    struct krc_item item;
    if (krc_is_interrupted(&source->config->interrupt))
        return krc_fail(error, KRC_E_INTERRUPTED, "interrupted while searching for a time");
    KRC_TRY(krc_fetch_item(&taker, scan->next, &item, error));
    if (item.type == KRC_ITEM_RECORDS)
        return krc_time_scan_records(scan, &item.batch, source->config, source->codecs, error);
    if (item.type == KRC_ITEM_PASSED)
        krc_time_scan_pass(scan, item.to, item.fate);
    else
        scan->end = scan->next;
    return KRC_OK;
}

int krc_time_scan_files(struct krc_time_scan *scan, struct krc_source *source, const char *topic,
                        int32_t partition, krc_error *error)
{
    struct krc_buffer scratch = {0};
    int64_t note_ms = krc_monotonic_ms() + KRC_SCAN_FIRST_NOTE_MS;
    int rc = KRC_OK;
    while (rc >= 0 && krc_time_scan_goes_on(scan)) {
        rc = scan_next_item(scan, source, &scratch, error);
        if (krc_monotonic_ms() < note_ms)
            continue;
        struct krc_event note = krc_note_event(KRC_KIND_REMARK, topic, "");
        krc_time_scan_describe(scan, partition, note.message, sizeof note.message);
        krc_log_event(source->config, &note);
        if (source->config->note != NULL)
            source->config->note(source->config->note_arg, &note);
        note_ms = krc_monotonic_ms() + KRC_SCAN_NOTES_APART_MS;
    }
    krc_buffer_free(&scratch);
    return rc;
}
