/*
 * The *scope* of a run says which topics it reads, and where their partitions start and end.  This
 * module turns it into partitions and offsets, for the command, C programs and Python alike.
 */
#ifndef KRC_SCOPE_SCOPE_H
#define KRC_SCOPE_SCOPE_H

#include "base/arena.h"
#include "util/topic_set.h"

/* What the caller does with the partitions. */
enum krc_scope_use {
    KRC_SCOPE_INSPECTED, /* each selected topic must exist, and a time is only looked up */
    /* The other topics are read although a cluster lacks or denies a named one, and what is missing
     * of the range is reported. */
    KRC_SCOPE_READ,
    KRC_SCOPE_REPLAYED, /* the same, but only the output knows whether a deleted start matters */
};

struct krc_scope {
    const struct krc_topic_set *topics;
    struct krc_replay_range range;
    enum krc_scope_use use;
    bool ends_at_high_watermark; /* instead of `range.until` */
    bool follows;                /* topics that match a pattern may be created later */
    bool needs_all;              /* a missing topic stops the others in any case */
    bool may_be_empty;           /* accept a cluster without topics */
    /* Receives the failures of single topics and partitions, which are left out.  If it is NULL, the
     * first one fails the call. */
    void (*fail)(void *arg, const krc_error *error);
    void *arg;
};

/* The default start, and no end. */
#define KRC_WHOLE_RANGE ((struct krc_replay_range){.until = KRC_NO_END})

struct krc_ranges {
    struct krc_replay_partition *list;
    size_t count;
    struct krc_arena names;
    char cluster_id[64]; /* krc_scope_resolve sets it to the cluster that has these offsets */
};

/* Whether the start is relative to the end of the log or to the clock, so that each run has another. */
static inline bool krc_start_is_relative(const struct krc_replay_range *range)
{
    return range->start_kind == KRC_START_BEFORE_END ||
           range->start_kind == KRC_START_LAST_RECORDS ||
           (range->start_kind == KRC_START_TIME && range->is_start_relative);
}

/* Returns the time at which the range starts, or -1 if its start is no time. */
static inline int64_t krc_start_time(const struct krc_replay_range *range)
{
    return range->start_kind == KRC_START_TIME ? range->start : -1;
}

/* Refuses a range that is not valid, or that ends before it starts. */
int krc_check_range(const struct krc_replay_range *range, krc_error *error) KRC_MUST_USE;

/* Returns 1 if a run with these topics reads the partition, or else 0.  Internal topics have to be
 * named. */
int krc_is_in_scope(const struct krc_topic_set *topics, const krc_config *config,
                    const struct krc_partition *partition, krc_error *error) KRC_MUST_USE;

/* Passes a failure to the scope's `fail`, or returns it if there is no such function. */
int krc_scope_fail(const struct krc_scope *scope, const krc_error *failure,
                   krc_error *error) KRC_MUST_USE;

/* Loads the selected topics, and lists their partitions without looking up any offsets.  The names
 * belong to the handle.  KRC_E_NOT_FOUND: nothing is selected. */
int krc_scope_load(const struct krc_scope *scope, krc *handle, struct krc_ranges *ranges,
                   krc_error *error) KRC_MUST_USE;

/* Like krc_scope_load, with the offsets that krc_assign takes.  The handle must have no assignments. */
int krc_scope_list(const struct krc_scope *scope, krc *handle, struct krc_ranges *ranges,
                   krc_error *error) KRC_MUST_USE;

/* Like krc_scope_list, with a consumer of its own.  It deducts the time that it has waited for open
 * transactions from the configuration's "window.wait.ms". */
int krc_scope_resolve(const struct krc_scope *scope, krc_config *config, struct krc_ranges *ranges,
                      krc_error *error) KRC_MUST_USE;

/* Call it also after an error. */
void krc_ranges_free(struct krc_ranges *ranges);

#endif
