/* What an audit starts from, and what it counts.  audit.h defines the terms. */
#ifndef KRC_MIGRATE_MATCH_COUNTS_H
#define KRC_MIGRATE_MATCH_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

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
    int64_t unexplained; /* how many of the `extra` records are not surely aborted copies */
    /* The offset after the last copy of a processed or an aborted record; 0: there is none. */
    int64_t unwanted_end;
    /* The offset of the copy's first record from the group's new offset on; if there is none, the
     * last stable offset. */
    int64_t next_offset;
    /* How many records lie between the group's new offset and its first unread record. */
    int64_t leading;
};

#endif
