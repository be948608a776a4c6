/*
 * A shortcut for searching several offsets in one partition.  At a cutover, a log and its copy
 * usually end with the same records.  The *twins* are the last records of both logs, as far as they
 * are pairwise equal and unique in each log.  Once a search has found an offset among the twins, a
 * later offset needs no search: its record is equally far from the end in both logs.
 */
#ifndef KRC_MIGRATE_MATCH_TWINS_H
#define KRC_MIGRATE_MATCH_TWINS_H

#include "migrate/match/search.h"

/*
 * Sets `twins` of FROM, after krc_migrate_log_hand_over.  The twins begin at that search's offset
 * or later.
 */
int krc_twins_count(struct krc_migrate_log *from, const struct krc_migrate_log *to,
                    const struct krc_migration *found, krc_error *error) KRC_MUST_USE;

/* Fills the result of the search's match, if the next record and its neighbours are twins. */
bool krc_twins_match(struct krc_search *search);

#endif
