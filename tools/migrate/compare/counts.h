/*
 * Counts the paired and the unpaired (*lone*) records of a partition, in order, into its result
 * row.
 *
 * Lone records of the source before the first pair mean that the copy begins later; after the last
 * pair, that it is behind.  But they are missing if the copy has records of unknown origin there.
 * The origin of the copy's lone records shows when the source is read again.
 */
#ifndef KRC_MIGRATE_COMPARE_COUNTS_H
#define KRC_MIGRATE_COMPARE_COUNTS_H

#include "migrate/compare/digest.h"
#include "migrate/compare/tally.h"

/* Beyond these, extra records are of unknown origin. */
enum { KRC_LONE_COPIES_MAX = 250000, KRC_LONE_RANGES_MAX = 250000 };

/* The unpaired records between two consecutive pairs of matching records. */
struct krc_lone_run {
    int64_t count[KRC_SIDES];
    int64_t first, last; /* the offsets of the run's first and last record in the source */
};

struct krc_counts {
    struct krc_comparison *row;
    /* The source offset after the last paired record, or initially the source's log start
     * offset. */
    int64_t next_offset;
    struct krc_lone_run leading, current;
    struct krc_tally lone; /* the identities of the copy's unpaired records, up to a limit */
    struct krc_lone_range {
        int64_t first, last;
    } *ranges; /* the offsets of the source's unpaired records, up to a limit */
    size_t range_count;
};

void krc_count_pair(struct krc_counts *counts, const struct krc_record_digest *original,
                    const struct krc_record_digest *copy);

/* Counts `count` consecutive equal pairs; `count` is at least 1. */
void krc_count_equal(struct krc_counts *counts, const struct krc_record_digest *originals,
                     size_t count);

int krc_count_lone(struct krc_counts *counts, enum krc_side side,
                   const struct krc_record_digest *digest, krc_error *error) KRC_MUST_USE;

/* Counts a source record when the source is read again, at either isolation level. */
void krc_count_origin(struct krc_counts *counts, const struct krc_record_digest *digest,
                      bool reads_uncommitted);

/* Completes the row's counts and offsets. */
void krc_counts_finish(struct krc_counts *counts, const struct krc_log_offsets logs[KRC_SIDES]);

#endif
