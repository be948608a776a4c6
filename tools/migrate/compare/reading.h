/*
 * Reads partitions and their copies, and feeds their aligners.
 *
 * A handle delivers its partitions in any order, so one side of a partition may arrive whole before
 * the other begins.  Partitions are therefore read in sets whose digests fit into memory; small
 * partitions then share their requests.  A large partition is a set of its own, whose sides are
 * read in step.
 */
#ifndef KRC_MIGRATE_COMPARE_READING_H
#define KRC_MIGRATE_COMPARE_READING_H

#include "migrate/compare/digest.h"
#include "admin/handle.h"

struct krc_compared {
    struct krc_comparison row;
    /* Each side's log offsets, which are zero if the side lacks the partition.  A last stable
     * offset of -1 is determined while reading. */
    struct krc_log_offsets logs[KRC_SIDES];
};

struct krc_comparison_list {
    struct krc_compared *list;
    size_t count;
    struct krc_arena texts;
};

struct krc_comparing {
    krc_admin *admins[KRC_SIDES];
    krc *logs[KRC_SIDES];                 /* two distinct read_committed handles */
    krc_committed_list *names[KRC_SIDES]; /* the source's partitions; the target's topics */
    const krc_options *options;
    struct krc_digester digester;
    krc_comparison_list *result;
    size_t done;
    struct krc_replay_progress read;
    krc_error *error;
};

static inline const char *krc_compared_topic(const struct krc_comparison *row, enum krc_side side)
{
    return side == KRC_ORIGINAL ? row->topic : row->to_topic;
}

static inline int64_t krc_uncommitted_end(const struct krc_log_offsets *log)
{
    return log->log_end_offset >= 0 ? log->log_end_offset : log->high_watermark;
}

static inline int64_t krc_compared_until(const struct krc_log_offsets *log)
{
    return log->last_stable_offset >= 0 ? log->last_stable_offset : log->log_end_offset;
}

static inline int64_t krc_compared_offsets(const struct krc_compared *c, enum krc_side side)
{
    int64_t count = krc_compared_until(&c->logs[side]) - c->logs[side].log_start_offset;
    return count > 0 ? count : 0;
}

/* Records why the row's result is uncertain.  The first reason is kept. */
int krc_compare_doubt(struct krc_comparing *c, struct krc_comparison *row, enum krc_side side,
                      const char *why) KRC_MUST_USE;

/* Compares the next partitions, and advances `done`.  A partition that fails has the error in its row. */
int krc_compare_next(struct krc_comparing *c) KRC_MUST_USE;

#endif
