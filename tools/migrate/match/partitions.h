/*
 * Handles a copy with another number of partitions.  If it has more, each record may still be in
 * its old partition, as MirrorMaker 2 leaves it.
 */
#ifndef KRC_MIGRATE_MATCH_PARTITIONS_H
#define KRC_MIGRATE_MATCH_PARTITIONS_H

#include "migrate/match/evidence.h"

/* Concludes that records are in other partitions.  Returns KRC_OK. */
int krc_refuse_partitions(struct migrating *g);

/*
 * Checks the partitions that only the copy has, after the search.  No offset covers their records.
 */
int krc_check_added_partitions(struct migrating *g) KRC_MUST_USE;

#endif
