/*
 * Counts what a group will miss, and what it will read again, if it continues at a place in the
 * copy.  The unread records of FROM are compared with all that the copy has from that place on.
 *
 *   - An unread record that is not there is missing if a later one is: the copier has passed it.
 *     Otherwise it is not copied yet; or, if the copy continues with other records, it may be
 *     either, unless FROM has as many aborted ones at that point.
 *   - A record there is read again if FROM has it below the committed offset, or if it is a second
 *     copy of an unread one.  If FROM does not have it, it counts wherever it may be the copy of a
 *     processed record that is gone, or of an aborted one that read_uncommitted has delivered.
 *   - The copier is expected to continue after the last record that it has copied.  What it then
 *     copies of the processed records is read again, too; and so are FROM's aborted attempts, which
 *     it may copy besides their retries.
 *   - With read_uncommitted, the group also reads the copier's aborted and open transactions.
 *
 * Records that are equal in everything cannot be told apart.  They count as unread while the copy
 * continues from an exact place as FROM does; otherwise as processed, if one of them is.
 */
#ifndef KRC_MIGRATE_MATCH_AUDIT_H
#define KRC_MIGRATE_MATCH_AUDIT_H

#include "migrate/match/search.h"

struct krc_place {
    int64_t offset; /* in the copy */
    bool is_exact;
    int64_t
        copied_to; /* FROM's records from this offset on are not before the place; -1: unknown */
};

struct krc_audit {
    int64_t compared; /* unread records */
    bool is_partial;  /* there are more than unread_max: the counts are of the first ones */

    int64_t missing;
    int64_t not_copied;
    bool may_be_missing;  /* nothing shows that the `not_copied` records are still to come */
    int64_t first_absent; /* FROM's first missing or uncopied offset; -1: none */
    bool is_behind;       /* the copier has not reached the committed offset */
    bool has_gaps;        /* the copy has offsets without a record, as compaction leaves them */

    int64_t again;   /* at most, with read_committed; -1: unknown */
    int64_t aborted; /* at most so many more with read_uncommitted */

    int64_t extra;       /* records from the place on that FROM does not deliver */
    int64_t next_offset; /* of the first record from the place on; else the last stable offset */
    int64_t leading;     /* records from the place on, before the first unread record */
};

/* Audits the copy from `place` on.  Call it after krc_search_run. */
int krc_audit_run(const struct krc_search *search, const struct krc_place *place,
                  struct krc_audit *audit, krc_error *error) KRC_MUST_USE;

#endif
