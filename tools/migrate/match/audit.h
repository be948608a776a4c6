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

#include "migrate/match/counts.h"
#include "migrate/match/search.h"

/* Counts what the group will miss or read again if it continues at `place` in the copy.  Call it
 * after krc_search_run. */
int krc_audit_run(const struct krc_search *search, const struct krc_place *place,
                  struct krc_audit *audit, krc_error *error) KRC_MUST_USE;

#endif
