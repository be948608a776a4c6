/*
 * The rule that turns a time into an offset, for all sources: a range starts or ends at the first
 * record that a reader gets and that has this timestamp or a later one.
 *
 * A look-up by timestamp only yields a candidate, because it also finds markers, which have the
 * broker's time, and aborted records.  A scan goes on from there.  If it meets no older record, the
 * candidate delivers the same records and is kept, so krc agrees with other tools where it can.
 */
#ifndef KRC_CONSUMER_SOURCE_TIME_RULE_H
#define KRC_CONSUMER_SOURCE_TIME_RULE_H

#include "base/bytes.h"
#include "consumer/source/source.h"

enum { KRC_SCAN_FIRST_NOTE_MS = 2000, KRC_SCAN_NOTES_APART_MS = 10000 };

struct krc_time_scan {
    int64_t time_ms;
    bool is_start; /* true: the time is the start of a range; false: its end */
    int64_t candidate;
    int64_t next; /* the first offset that was not examined */
    int64_t end;  /* the log's end offset, as visible at the isolation level */
    enum {
        KRC_TIME_SCANNING,
        KRC_TIME_FOUND,   /* `next` is the offset of the matching record */
        KRC_TIME_BLOCKED, /* the record at `next` is lost, or cannot be read */
    } state;
    bool has_passed_records;
};

static inline bool krc_time_scan_goes_on(const struct krc_time_scan *scan)
{
    return scan->state == KRC_TIME_SCANNING && scan->next < scan->end;
}

static inline int64_t krc_time_scan_result(const struct krc_time_scan *scan)
{
    return scan->has_passed_records ? krc_least(scan->next, scan->end) : scan->candidate;
}

/*
 * Scans a batch whose records a reader would get.  It is decompressed only if a record may match.
 */
int krc_time_scan_records(struct krc_time_scan *scan, const struct krc_batch_view *batch,
                          const krc_config *config, struct krc_codecs *codecs,
                          krc_error *error) KRC_MUST_USE;

/* Passes the offsets up to `to`, from which a reader would get no records. */
void krc_time_scan_pass(struct krc_time_scan *scan, int64_t to, enum krc_fate fate);

/* Describes the progress of a long scan, for a note about its topic. */
void krc_time_scan_describe(const struct krc_time_scan *scan, int32_t partition, char *text,
                            size_t size);

/* Runs the whole scan over a log directory or archive.  `source` must be used for nothing else. */
int krc_time_scan_files(struct krc_time_scan *scan, struct krc_source *source, const char *topic,
                        int32_t partition, krc_error *error) KRC_MUST_USE;

#endif
