/*
 * Which topics a backup saves, and which of them the cluster has now.
 */
#ifndef KRC_BACKUP_RUN_COVERAGE_H
#define KRC_BACKUP_RUN_COVERAGE_H

#include <pthread.h>

#include "admin/options.h"
#include "base/strbuf.h"
#include "util/topic_set.h"
#include "base/findings/findings.h"
#include "base/partition_map.h"

struct krc_coverage {
    struct krc_topic_set included, excluded;
    const char *exclude_label;
    bool skips_internal;
    /* Guards the filters, because matching a pattern changes the pattern's state. */
    pthread_mutex_t mutex;
};

/* Builds the coverage, which `options` must outlive.  Close it after an error, too. */
int krc_coverage_open(struct krc_coverage *coverage, const krc_config *config,
                      const krc_options *options, krc_error *error) KRC_MUST_USE;
void krc_coverage_close(struct krc_coverage *coverage);

/* Returns 1 if the backup saves this topic; else 0, or the error of krc_pattern_match.  Any thread
 * may call it. */
int krc_covers(struct krc_coverage *coverage, const char *topic, bool is_internal,
               krc_error *error) KRC_MUST_USE;

/* The cluster's partitions that a backup saves.  A zeroed struct is empty. */
struct krc_covered_partitions {
    /* Sorted by topic and partition. */
    struct krc_replay_partition *list;
    /* The topic id of each entry in `list`. */
    struct krc_uuid *ids;
    size_t count, topic_count;
    struct krc_partition_map by_name;
    struct krc_arena names;
    char cluster_id[64]; /* "": unknown */
    /* The first exclusion that matches no topic of the cluster; NULL: none. */
    const char *idle_exclusion;
    struct krc_strbuf excluded; /* the names of the first `named_count` topics that are excluded */
    size_t excluded_count, named_count;
};

/* Lists the cluster's covered partitions.  Free the list after an error, too. */
int krc_coverage_list(struct krc_coverage *coverage, const krc_config *config,
                      struct krc_covered_partitions *found, krc_error *error) KRC_MUST_USE;
void krc_covered_free(struct krc_covered_partitions *found);

/* Adds an error for each name or expression that selects nothing.  `may_come`: a topic that matches an
 * expression may still be created.  KRC_E_NOT_FOUND: there is nothing to save. */
int krc_coverage_check(struct krc_coverage *coverage, const struct krc_covered_partitions *found,
                       bool may_come, krc_findings *findings, krc_error *error) KRC_MUST_USE;

/*
 * The first function tells whether a topic was neither deleted nor recreated.  The second tells
 * whether that holds for all topics, and nothing was added.
 */
bool krc_covered_keeps(const struct krc_covered_partitions *before,
                       const struct krc_covered_partitions *now, const char *topic);
bool krc_covered_are_same(const struct krc_covered_partitions *before,
                          const struct krc_covered_partitions *now);

#endif
