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
#include "base/side.h"

struct krc_compared {
    struct krc_comparison row;
    /* Each side's log offsets, which are zero if the side lacks the partition.  A last stable
     * offset of -1 is determined while reading. */
    struct krc_log_offsets logs[KRC_SIDES];
    enum krc_compared_end {
        KRC_END_WHOLE,
        KRC_END_OPEN,   /* an open transaction hides offsets */
        KRC_END_JUDGED, /* that transaction is harmless, or `stuck` describes it */
    } ends[KRC_SIDES];
    const char *stuck;
    bool has_aborted;          /* in the source */
    int64_t last_before_start; /* the last source offset that `row.before_start` counts */
    int64_t missing_inside;    /* how many of `row.missing` are between two records of the copy */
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
    bool allows_cleanup;
    size_t keys_max; /* the capacity of a table of keys */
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

static inline void krc_compared_see_undecided(struct krc_compared *c, enum krc_side side,
                                              int64_t offsets)
{
    if (offsets > 0 && c->ends[side] == KRC_END_WHOLE)
        c->ends[side] = KRC_END_OPEN;
}

/* Returns a row for the same partition, without any results. */
struct krc_comparison krc_blank_comparison(const struct krc_comparison *row);

/* Names the side in the message of an error.  Returns `rc`. */
static inline int krc_on_side(enum krc_side side, int rc, krc_error *error)
{
    return krc_in_side(side == KRC_ORIGINAL ? KRC_SOURCE : KRC_TARGET, rc, error);
}

static inline bool krc_event_casts_doubt(const struct krc_event *event)
{
    return event->type != KRC_EVENT_NOTE && event->type != KRC_EVENT_INCOMPLETE &&
           event->type != KRC_EVENT_CAUGHT_UP;
}

/* Records why the row's result is uncertain.  The first reason is kept. */
int krc_compare_doubt(struct krc_comparing *c, struct krc_comparison *row, enum krc_side side,
                      const char *why) KRC_MUST_USE;

/* Calls the progress function.  `row` is a finished partition, or NULL. */
void krc_compare_report(const struct krc_comparing *c, const struct krc_comparison *row);

/* Counts records for the progress, and checks for an interrupt now and then. */
int krc_compare_count_records(struct krc_comparing *c, int64_t records) KRC_MUST_USE;

/* Returns how many of the first partitions form a set: at least one. */
size_t krc_compare_set_size(const struct krc_compared *list, size_t available);

/* Compares a set of partitions.  A partition that fails has the error in its row. */
int krc_compare_read(struct krc_comparing *c, struct krc_compared *list, size_t count) KRC_MUST_USE;

#endif
