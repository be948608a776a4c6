/*
 * Gathers from a cluster what cut.h needs to choose a restore point's transactions. looks.c queries
 * the end offsets and the coordinators, and pieces.c reads the logs.
 */
#ifndef KRC_BACKUP_POINTS_OBSERVER_H
#define KRC_BACKUP_POINTS_OBSERVER_H

#include "backup/points/cut.h"
#include "backup/points/point.h"

#define KRC_GROUP_LOG "__consumer_offsets"

/* What was read of logs that have an open transaction, so that the next point need not read it again.
 * All zero: nothing. */
struct krc_observed_memory {
    struct krc_partition_map by_name;
    struct krc_remembered_log *logs;
    struct krc_txn_piece *pieces;
    size_t log_count, piece_count;
};

/* Set `handle`, `point` and `error`, and zero the rest. */
struct krc_observer {
    /* A read_uncommitted consumer that has loaded the metadata of all topics. */
    krc *handle;
    const struct krc_saved_point *point;
    krc_error *error;

    /* The evidence covers the restore point's partitions, followed by the partitions of
     * __consumer_offsets. */
    struct krc_evidence evidence;
    struct krc_offset_query *queries;
    struct krc_observed_log {
        int64_t position;    /* the next offset to read */
        int64_t plain_until; /* all batches read from this offset on are transactional */
        /* Maps a producer id to the index of its krc_txn_piece that has no marker yet. */
        struct krc_index open;
        int64_t start; /* the last stable offset */
    } *logs;
    bool lacks_listing; /* a broker has no ListTransactions */

    /* The transactional offset commits, and the plain commits that have replaced them, in the order
     * of __consumer_offsets. */
    struct krc_observed_commit {
        struct krc_committed *row;
        size_t log;
        int64_t at;
        /* The index of the commit's krc_txn_piece.  It is -1 for a commit outside a transaction,
         * whose `row` has no offset. */
        int64_t piece;
    } *commits;
    size_t commit_count;
    /* The pairs of group and partition that transactions have committed.  Each row's `offset` holds
     * the pair's number. */
    krc_committed_list *keys;
    struct krc_arena scratch;
};

/* Reads the last stable offsets.  Free the observer after an error, too. */
int krc_observer_begin(struct krc_observer *o, int32_t group_log_partitions) KRC_MUST_USE;
void krc_observer_free(struct krc_observer *o);

/*
 * A *look* reads the end offsets of all logs once (cut.h).  The first function discards all looks,
 * and takes a new first look.  The second takes more looks until there are `looks` in total.
 */
int krc_observer_look_anew(struct krc_observer *o) KRC_MUST_USE;
int krc_observer_look_until(struct krc_observer *o, int looks) KRC_MUST_USE;

/* Reads the logs up to the end offsets that were fetched last. */
int krc_observer_read(struct krc_observer *o) KRC_MUST_USE;

/* These functions load and save what was read of open transactions.  Call the first function right
 * after krc_observer_begin, and the second once a point is taken.  Both replace the contents of
 * `memory`. */
int krc_observer_recall(struct krc_observer *o, struct krc_observed_memory *memory) KRC_MUST_USE;
int krc_observer_remember(const struct krc_observer *o,
                          struct krc_observed_memory *memory) KRC_MUST_USE;
void krc_observed_memory_free(struct krc_observed_memory *memory);

/*
 * Copies the batches behind open transactions into the point's logs, up to `bytes` in total.  The
 * point must have its end offsets.
 */
int krc_observer_copy_tails(const struct krc_observer *o, struct krc_saved_point *point,
                            size_t bytes) KRC_MUST_USE;

/*
 * Runs offset queries, which begin with one for each of the point's logs.  A log that `is_unseen`
 * is not queried, and gets the offset -1.
 */
int krc_ask_seen_logs(krc *handle, const struct krc_saved_point *point,
                      struct krc_offset_query *queries, size_t count,
                      krc_error *error) KRC_MUST_USE;

#endif
