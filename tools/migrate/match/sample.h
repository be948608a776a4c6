/*
 * Checks whether two partitions have the same records at all, by searching each for samples of the
 * other.  A copy that routes keys differently may have the same number of partitions, each with
 * some of its original records.  An offset that is found by those records would skip all records
 * that went to other partitions.
 *
 * A copy may lack records for good reasons (retention, compaction, not copied yet), and may have
 * records from elsewhere.  So missing samples are searched for in the topic's other partitions:
 * finding them there proves that the routing differs.  Without that proof, at least two thirds of
 * one side's samples must be on the other side.
 */
#ifndef KRC_MIGRATE_MATCH_SAMPLE_H
#define KRC_MIGRATE_MATCH_SAMPLE_H

#include "migrate/match/search.h"

enum { KRC_SAMPLES = 64, KRC_MISSES = 16 };

struct krc_copy_sample {
    /* How many distinct records of the window the other log has, and lacks.  Records that may be
     * before its start or after its end do not count as missing. */
    size_t there, missing;
    struct krc_mark misses[KRC_MISSES]; /* an evenly spread selection of the missing records */
    /* The number of `misses`, and how many of them are in other partitions. */
    size_t miss_count, elsewhere;
    size_t reads; /* how many other partitions were read */
};

/*
 * What is known about how a topic's copy routes records to partitions.  A search for missing
 * samples may read all other partitions.  So after KRC_ROUTE_READS such reads, the remaining
 * partitions rely on the result so far.
 */
enum { KRC_ROUTE_READS = 64 };
struct krc_routes {
    size_t reads;
    bool differ;
    /* Whether the partitions that only the copy has contain records (partitions.h). */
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
