/*
 * A shortcut for searching several offsets in one partition.  At a cutover, a log and its copy
 * usually end with the same records.  The *twins* are the last records of both logs, as far as they
 * are pairwise equal and unique in each log.  Once a search has found an offset among the twins, a
 * later offset needs no search: its record is equally far from the end in both logs.
 */
#ifndef KRC_MIGRATE_MATCH_TWINS_H
#define KRC_MIGRATE_MATCH_TWINS_H

#include "migrate/match/search.h"

/* Counts the last records that are unique and equal in both logs, back to at most the offset in
 * `found`, and stores the count in `from->twins`.  Call it after krc_migrate_log_hand_over. */
int krc_twins_count(struct krc_migrate_log *from, const struct krc_migrate_log *to,
                    const struct krc_migration *found, krc_error *error) KRC_MUST_USE;

/* Fills the search's result without reading, if the group's next record and its neighbours are
 * among the last records that are equal in both logs. */
bool krc_twins_match(struct krc_search *search);

#endif
