/*
 * Gathers the evidence of cut.h from a cluster: looks.c asks, and pieces.c reads the logs.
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

/* Set the first three; the rest begins as zero. */
struct krc_observer {
    krc *handle; /* in read_uncommitted, with all topics loaded */
    const struct krc_saved_point *point;
    krc_error *error;

    struct krc_evidence evidence; /* its logs are those of the point, then those of the groups */
    struct krc_offset_query *queries;
    struct krc_observed_log {
        int64_t position;      /* of the reading */
        int64_t plain_until;   /* from here on it had only transactions */
        struct krc_index open; /* producer -> its piece without a marker */
        int64_t start;         /* the last stable offset */
    } *logs;
    bool lacks_listing; /* a broker has no ListTransactions */

    /* In the order of the group log: commits of transactions, and others that have replaced one. */
    struct krc_observed_commit {
        struct krc_committed *row;
        size_t log;
        int64_t at;
        int64_t piece; /* -1: it is in no transaction, and `row` has no offset */
    } *commits;
    size_t commit_count;
    krc_committed_list *keys; /* of the transactions' commits; `offset` is the key's number */
    struct krc_arena scratch;
};

/* Reads the last stable offsets.  Free it after an error, too. */
int krc_observer_begin(struct krc_observer *o, int32_t group_log_partitions) KRC_MUST_USE;
void krc_observer_free(struct krc_observer *o);

/* Forgets all looks, and takes a first one; takes more, until there are so many. */
int krc_observer_look_anew(struct krc_observer *o) KRC_MUST_USE;
int krc_observer_look_until(struct krc_observer *o, int looks) KRC_MUST_USE;

/* Reads the logs up to the last look. */
int krc_observer_read(struct krc_observer *o) KRC_MUST_USE;

/* Right after krc_observer_begin; and once a point is taken.  Both replace what the memory has. */
int krc_observer_recall(struct krc_observer *o, struct krc_observed_memory *memory) KRC_MUST_USE;
int krc_observer_remember(const struct krc_observer *o,
                          struct krc_observed_memory *memory) KRC_MUST_USE;
void krc_observed_memory_free(struct krc_observed_memory *memory);

/* Once the point has its ends: gives its logs the batches behind open transactions, as far as these
 * bytes suffice. */
int krc_observer_copy_tails(const struct krc_observer *o, struct krc_saved_point *point,
                            size_t bytes) KRC_MUST_USE;

/* The first queries are those of the point's logs.  The offset of an unseen one is -1. */
int krc_ask_seen_logs(krc *handle, const struct krc_saved_point *point,
                      struct krc_offset_query *queries, size_t count,
                      krc_error *error) KRC_MUST_USE;

/* The first error of any query is that of all. */
int krc_list_all_offsets(krc *handle, struct krc_offset_query *queries, size_t count,
                         krc_error *error) KRC_MUST_USE;

#endif
