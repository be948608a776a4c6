/*
 * Detects rewritten schema ids.  A copier that also moves a schema registry gives keys and values
 * other schema ids: the four bytes after a leading zero.  Other data may begin with a zero, too, so
 * those bytes are left out of a partition's comparisons only after a record has shown that they are
 * rewritten.
 */
#ifndef KRC_MIGRATE_MATCH_SCHEMA_IDS_H
#define KRC_MIGRATE_MATCH_SCHEMA_IDS_H

#include "migrate/match/log.h"

/* Returns 1 if a record of the copy differs only in its schema ids from exactly one record of the
 * original log.  `found` is the result of a search that has compared the ids. */
int krc_schema_ids_differ(struct krc_migrate_log *from, struct krc_migrate_log *to,
                          const struct krc_migration *found, krc_error *error) KRC_MUST_USE;

#endif
