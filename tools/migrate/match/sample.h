/*
 * Checks whether two partitions have the same records at all, by samples of each that are searched
 * in the other. A copy that routes keys differently has as many partitions, with some of the same
 * records in each; a place found by those would skip all that is in other partitions.
 *
 * Records may be missing from a copy for good reasons (retention, compaction, not copied yet), and
 * others may be from elsewhere. So missing ones are searched in the topic's other partitions:
 * finding them there is the proof. Without proof, at least two thirds of the samples of one side
 * have to be on the other.
 */
#ifndef KRC_MIGRATE_MATCH_SAMPLE_H
#define KRC_MIGRATE_MATCH_SAMPLE_H

#include "migrate/match/search.h"

enum { KRC_SAMPLES = 64, KRC_MISSES = 16 };

struct krc_copy_sample {
    /* contents of the window, without those before the other log's start or after its end */
    size_t there, missing;
    struct krc_mark misses[KRC_MISSES]; /* some of the missing, evenly spread */
    size_t miss_count, elsewhere;       /* and how many of them are in other partitions */
    size_t reads;                       /* of other partitions */
};

/*
 * What the partitions of a topic have shown.  Looking elsewhere may read all other partitions, so
 * once KRC_ROUTE_READS were read, the remaining partitions rely on the result.
 */
enum { KRC_ROUTE_READS = 64 };
struct krc_routes {
    size_t reads;
    bool differ;
    /* of the partitions that only the copy has (partitions.h) */
    enum { KRC_ADDED_UNKNOWN, KRC_ADDED_EMPTY, KRC_ADDED_WRITTEN } added;
};

/* Searches the window's records in `search->to`. */
int krc_sample_take(struct krc_search *search, struct krc_copy_sample *sample,
                    krc_error *error) KRC_MUST_USE;

/* Searches for the misses in the other side's other partitions, until most are found. */
int krc_sample_look_elsewhere(const struct krc_search *search, struct krc_copy_sample *sample,
                              krc_error *error) KRC_MUST_USE;

/* Whether most of the misses are in other partitions. */
bool krc_sample_is_elsewhere(const struct krc_copy_sample *sample);

/* Whether at least two thirds of the records are on the other side. */
bool krc_sample_agrees(const struct krc_copy_sample *sample);

#endif
