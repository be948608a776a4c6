/*
 * Checks a log and the files beside it, in one pass.
 *
 * The files are compared with the log, which is right in case of doubt.  A transaction can only be
 * checked if the log has all of it.  Offsets can be missing (retention, compaction, damage), and
 * with them the start of a transaction or its marker.  So nothing is reported about transactions
 * that began before the last gap.
 */
#ifndef KRC_BACKUP_VERIFY_VERIFY_H
#define KRC_BACKUP_VERIFY_VERIFY_H

#include "backup/verify/logs.h"
#include "base/findings/findings.h"
#include "kafka/logdir/cursor.h"
#include "kafka/logdir/files.h"
#include "kafka/records/records.h"
#include "base/index.h"

struct krc_verify_limits {
    bool format_07;
    int64_t max_batch_bytes, max_decompressed_bytes;
};

/* krc_verify of logs.h, for one partition. */
int krc_verify_log(const struct krc_log_place *place, const struct krc_verify_limits *limits,
                   const struct krc_verify_options *options, struct krc_verify_summary *summary,
                   krc_error *error) KRC_MUST_USE;

/* The rest is internal to backup/verify/. */

enum krc_index_kind { KRC_INDEX, KRC_TIMEINDEX, KRC_TXNINDEX, KRC_INDEX_KINDS };

/* An index of the current segment. */
struct krc_index_file {
    struct krc_buffer file;
    /* The number of entries in the index. */
    size_t count;
    size_t next; /* next entry to check */
    size_t good; /* number of entries up to the last one in order */
};

struct krc_verify {
    const struct krc_log *log;
    const struct krc_verify_limits *limits;
    const struct krc_verify_options *options;
    struct krc_verify_summary *summary;
    struct krc_reader *reader;
    struct krc_codecs *codecs;
    struct krc_buffer scratch;
    /* How many segments have been opened, including the current segment. */
    size_t segments_begun;
    struct krc_index_file index[KRC_INDEX_KINDS];
    int64_t indexed_offset; /* .index: last offset of the batch that an entry points to; -1:
                                  none */
    /* The position of the .index entry that `indexed_offset` comes from. */
    size_t index_entry;
    /* The largest timestamp in the current segment so far. */
    int64_t max_timestamp;
    /* The offset after the last batch that was read. */
    int64_t next_offset;
    /* Where the last gap in the offsets ends.  No later offset is missing. */
    int64_t last_gap;
    bool end_known;        /* false if the end of the log is unreadable */
    struct krc_index open; /* producer id -> its open transaction's first offset */
    /* Producer id -> the epoch of its open transaction's last batch. */
    struct krc_index open_epochs;
    /* The number of .txnindex entries with a wrong last stable offset. */
    size_t wrong_stable_offsets;
    struct krc_stable_entry { /* the .txnindex entry with the highest wrong last stable offset */
        int64_t offset;
        size_t segment, entry;
    } highest_wrong;
    /* The offsets of the producer snapshots, sorted. */
    int64_t *snapshots;
    size_t snapshot_count, snapshots_done;
    /* The number of the last line of the leader epoch checkpoint that was reported. */
    size_t epoch_lines_reported;
};

/* Counts and reports a finding. */
void krc_verify_report(struct krc_verify *v, enum krc_found kind, const char *format, ...)
    KRC_PRINTF(3, 4);

/* Like krc_load_file, from the log's directory.  Anything but a regular file is reported as a
 * fault. */
int krc_verify_load(struct krc_verify *v, const char *name, struct krc_buffer *file,
                    krc_error *error) KRC_MUST_USE;

/*
 * Returns the kind of finding for a file that is newer than the log: damage, unless the broker was
 * killed or is running, and only a note if the log has grown since it was opened.
 */
enum krc_found krc_verify_lag_kind(const struct krc_verify *v);

/* ---- Indexes ------------------------------------------------------------------------------- */

int krc_verify_load_indexes(struct krc_verify *v, krc_error *error) KRC_MUST_USE;
void krc_verify_index(struct krc_verify *v, const struct krc_log_batch *batch, int64_t last_record);
void krc_verify_timeindex(struct krc_verify *v, const struct krc_log_batch *batch);
/* At the end of a segment: reports entries that point after it. */
void krc_verify_end_indexes(struct krc_verify *v);
/* Skips the entries for unreadable batches. */
void krc_verify_skip_indexes(struct krc_verify *v, const struct krc_damage *damage);

/* Whether the next entry is in order; reports it if not. */
bool krc_verify_in_order(struct krc_verify *v, enum krc_index_kind kind);
void krc_verify_report_entry(struct krc_verify *v, enum krc_index_kind kind, size_t entry,
                             const char *format, ...) KRC_PRINTF(4, 5);

/* ---- Transactions -------------------------------------------------------------------------- */

int krc_verify_list_snapshots(struct krc_verify *v, krc_error *error) KRC_MUST_USE;
/* Tracks and checks the transactions for one batch.  `control_type` is the result of
 * krc_batch_control_type. */
int krc_verify_transactions(struct krc_verify *v, const struct krc_log_batch *batch,
                            int control_type, krc_error *error) KRC_MUST_USE;
/* Checks the snapshots up to `offset`, the current end of the log. */
int krc_verify_snapshots(struct krc_verify *v, int64_t offset, krc_error *error) KRC_MUST_USE;
/* Reports snapshots after the end of the log. */
void krc_verify_end_snapshots(struct krc_verify *v);
void krc_verify_end_transactions(struct krc_verify *v);

/* ---- Text as DumpLogSegments prints it ----------------------------------------------------- */

void krc_dump_segment(FILE *out, const struct krc_log *log, size_t segment);
void krc_dump_batch(FILE *out, const struct krc_log_batch *batch);
/* Prints all remaining records of `records`. */
void krc_dump_records(FILE *out, const char *topic, const struct krc_batch_header *header,
                      struct krc_records *records);

#endif
