/*
 * The log of a partition: segments, indexes and leader epochs.
 */
#ifndef KRC_KAFKA_LOGDIR_LOG_H
#define KRC_KAFKA_LOGDIR_LOG_H

#include "kafka/logdir/files.h"
#include "kafka/logdir/folder.h"
#include "offsets/gaps.h"
#include "kafka/records/batch.h"

struct krc_segment {
    int64_t base_offset;
    int64_t size; /* the size of the file when the log was opened */
    bool is_swap; /* its files are named .swap: the broker was killed during compaction */
};

/* The operations with which an archive provides a log.  This is the first member of the archive's
 * own struct for a partition. */
struct krc_log;
struct krc_log_provider {
    int (*open)(struct krc_log **log, const struct krc_log_place *place, krc_error *error);
    bool (*explains_gap)(const struct krc_log_place *place, int64_t from, int64_t to);
};

/* The segments of an archive's log.  They have no index files. */
struct krc_log_files {
    int (*read)(struct krc_log_files *files, size_t segment, int64_t at, void *to, size_t len,
                krc_error *error);
    const char *(*path)(const struct krc_log_files *files, size_t segment);
    void (*close)(struct krc_log_files *files);
    /* Returns the position of a batch that begins at or before the offset; -1: unknown. */
    int64_t (*hint)(struct krc_log_files *files, size_t segment, int64_t offset);
};

struct krc_log {
    const struct krc_log_place *place;
    struct krc_log_files *files; /* NULL: the segments are files in place->folder */
    bool format_07;
    struct krc_segment *segments; /* sorted by base offset; empty if the log has no files */
    size_t segment_count;
    int64_t *orphans; /* sorted base offsets of segments that are missing although their indexes
                         exist, after a clean shutdown */
    size_t orphan_count;
    struct krc_epoch_start *epochs; /* the sorted entries of leader-epoch-checkpoint */
    size_t epoch_count;
    enum { KRC_UNEXAMINED, KRC_NOT_COMPACTED, KRC_COMPACTED } compaction;
    enum krc_gap_setting gaps;
    /* The larger of the checkpointed log start offset and the first segment's base offset.  With
     * remote storage, it is the checkpointed offset. */
    int64_t log_start_offset;
};

/* Opens a log.  `place` must outlive the log.  Uses .swap files as a broker does when it starts.
 * Ignores .deleted and .cleaned files, and files that are not Kafka's. */
int krc_log_open(struct krc_log **log, const struct krc_log_place *place, bool format_07,
                 krc_error *error) KRC_MUST_USE;
void krc_log_close(struct krc_log *log);

/* Sets log.gaps, and with it the log start offset.  Call it before the log is read. */
void krc_log_set_gaps(struct krc_log *log, enum krc_gap_setting gaps);

/* Decides why offsets [from, to) are in no batch.  A log has traces of compaction if the cleaner's
 * checkpoint lists it, or if any batch shows them.  The log is searched for such traces only
 * once. */
int krc_log_judge_gap(struct krc_log *log, int64_t from, int64_t to,
                      const struct krc_gap_rule **rule, krc_error *error) KRC_MUST_USE;

/* Like krc_log_judge_gap, but returns 0 if the offsets are lost, else 1. */
int krc_log_explains_gap(struct krc_log *log, int64_t from, int64_t to,
                         krc_error *error) KRC_MUST_USE;

/* Writes the path of a segment's file with suffix ".log", ".index", ... Returns the same as
 * snprintf. */
int krc_log_path(const struct krc_log *log, size_t segment, const char *suffix, char *path,
                 size_t size);

/* Finds where a leader epoch ends, as OffsetForLeaderEpoch answers: the start of the next epoch, or
 * the log end offset.  `*found` is the highest epoch in the log that is at most `epoch`.  An epoch
 * above all others ends at the log end offset (a broker responds "undefined"), because in a copy
 * the checkpoint can be older than the log.  Returns false if the end is unknown, because there is
 * no checkpoint or all its epochs are later. */
bool krc_log_epoch_end(const struct krc_log *log, int32_t epoch, int64_t log_end, int32_t *found,
                       int64_t *end);

#endif
