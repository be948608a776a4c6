/*
 * A copy with another number of partitions.  With more, each record may still be in its old one, as
 * MirrorMaker 2 leaves it.
 */
#ifndef KRC_MIGRATE_MATCH_PARTITIONS_H
#define KRC_MIGRATE_MATCH_PARTITIONS_H

#include "migrate/match/evidence.h"

/* Concludes that records are in other partitions.  Returns KRC_OK. */
int krc_refuse_partitions(struct migrating *g);

/* After the search in a copy with more partitions.  No offset covers what the added ones have. */
int krc_check_added_partitions(struct migrating *g) KRC_MUST_USE;

#endif
