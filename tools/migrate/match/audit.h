/*
 * Counts what a group will miss, and what it will read again, if it continues at a given offset in
 * the copy (the *place*).  The unread records of the original log (FROM) are compared with all
 * records of the copy from the place on.
 *
 * - An unread record that the copy lacks is *missing* if the copy has a later unread record,
 *   because the copier has skipped it.  Otherwise it is *not copied yet*.  If the copy continues
 *   with other records, it may be either, unless FROM has at least as many aborted records at that
 *   point.
 * - A record of the copy is *read again* if FROM has it below the committed offset, or if it is a
 *   second copy of an unread record.  A record that FROM lacks counts too, if it may be the copy of
 *   a processed record that FROM has lost, or of an aborted record that read_uncommitted has
 *   delivered.
 * - The copier is expected to continue after the last record that it has copied.  So the processed
 *   records that it has yet to copy count as read again.  So do FROM's aborted records, which it
 *   may copy in addition to their retries.
 * - A record of the copy is an *aborted copy* if FROM delivers it only with read_uncommitted.
 * - With read_uncommitted, the group also reads the copier's aborted and open transactions.
 *
 * Identical records cannot be told apart.  They count as unread as long as the place is exact and
 * the copy matches FROM record by record.  Otherwise they count as processed if any of them is.
 */
#ifndef KRC_MIGRATE_MATCH_AUDIT_H
#define KRC_MIGRATE_MATCH_AUDIT_H

#include "migrate/match/search.h"

struct krc_place {
    /* The offset in the copy at which the group continues. */
    int64_t offset;
    bool is_exact;
    /* No record of the original log from this offset on has a copy before `offset`; -1: unknown. */
    int64_t copied_to;
};

struct krc_audit {
    int64_t compared; /* how many unread records were compared */
    /* There are more unread records than unread_max; the counts cover only the first. */
    bool is_partial;

    int64_t missing;
    int64_t not_copied;
    bool may_be_missing; /* nothing shows that the `not_copied` records are still to come */
    /* The first offset of the original log whose record is missing or not copied yet, or -1. */
    int64_t first_absent;
    bool is_behind; /* the copier has not reached the committed offset */
    bool has_gaps;  /* the copy has offsets without a record, as compaction leaves them */

    int64_t again;     /* upper bound of the records read again with read_committed; -1: unknown */
    int64_t suspected; /* how many of `again` are records that FROM does not deliver */
    int64_t aborted;   /* upper bound of the additional records read with read_uncommitted */

    /* How many records the copy has from the new offset on that the original log does not
     * deliver. */
    int64_t extra;
    int64_t aborted_copies;
    int64_t unexplained; /* how many of the `extra` records are not aborted copies */
    /* The offset after the last copy of a processed or an aborted record; 0: there is none. */
    int64_t unwanted_end;
    /* The offset of the copy's first record from the group's new offset on; if there is none, the
     * last stable offset. */
    int64_t next_offset;
    /* How many records lie between the group's new offset and its first unread record. */
    int64_t leading;
};

/* Counts what the group will miss or read again if it continues at `place` in the copy.  Call it
 * after krc_search_run. */
int krc_audit_run(const struct krc_search *search, const struct krc_place *place,
                  struct krc_audit *audit, krc_error *error) KRC_MUST_USE;

#endif
