/*
 * Finds out why records are not in the copy: whether it has them with one field changed.
 */
#ifndef KRC_MIGRATE_MATCH_HINT_H
#define KRC_MIGRATE_MATCH_HINT_H

#include "migrate/match/search.h"

/* Searches the copy for a few records of the original log, from this offset on.  `text` names the
 * fields that differ in the copy, and the flags that ignore them; "": the copy has nothing like
 * these records. */
int krc_hint_find(const struct krc_search *search, int64_t offset, char *text, size_t size,
                  krc_error *error) KRC_MUST_USE;

#endif
