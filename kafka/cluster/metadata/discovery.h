/*
 * Finds the partitions of a topic, of the topics that match a pattern, or of all topics: first
 * those that exist, then those that are created later.  The consumer's subscriptions, a replay in
 * follow mode and the patterns of a group member all use it.
 *
 * Each partition is reported once, and once more if its topic is recreated and has that partition
 * again.  A run costs nothing until there is new metadata, and then one step for each topic and
 * each new partition.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_DISCOVERY_H
#define KRC_KAFKA_CLUSTER_METADATA_DISCOVERY_H

#include "base/index.h"
#include "base/pattern.h"
#include "kafka/cluster/metadata/topics.h"

struct krc_discovery {
    struct krc_metadata *metadata;
    struct krc_topic *topic; /* the named topic; NULL: all topics that match `pattern` */
    krc_pattern *pattern;    /* NULL matches all topics */
    bool skips_internal;     /* skip internal topics, unless `topic` names an internal topic */
    struct krc_index found;  /* for each topic, how many of its partitions were reported */
    uint64_t unseen;         /* the first metadata generation that krc_discovery_run has not seen */
    uint64_t awaited;        /* the first generation that can satisfy the latest refresh */
    bool is_current;         /* all partitions that existed at the latest refresh were reported */
    bool was_current;        /* is_current has been true, so partitions found now are new */
    krc_error failure;       /* of a match that has hit a limit; all later runs repeat it */
    char unmatched[120];     /* the start of the pattern, until it has matched or was reported */
};

/* Starts a discovery.  `topics` is a valid name, a regular expression with a leading ^
 * (base/pattern.h), or NULL for all topics.  KRC_E_INVALID: the expression is not valid.  After an
 * error there is nothing to close. */
int krc_discovery_open(struct krc_discovery *d, struct krc_metadata *metadata, const char *topics,
                       bool skips_internal, krc_error *error) KRC_MUST_USE;
void krc_discovery_close(struct krc_discovery *d);

/* Requests new metadata, because the cached metadata may be minutes old. */
void krc_discovery_refresh(struct krc_discovery *d);

/* Lets the next run with new metadata report all partitions again. */
static inline void krc_discovery_forget(struct krc_discovery *d)
{
    krc_index_free(&d->found);
}

/* krc_discovery_run calls `found` for each partition that was not reported yet.  `is_new` means
 * that the partition was created after the initial discovery.  After an error, the next run may
 * report some partitions again. */
typedef int krc_found_fn(void *arg, struct krc_topic *topic, int32_t partition, bool is_new,
                         krc_error *error);
int krc_discovery_run(struct krc_discovery *d, krc_found_fn *found, void *arg,
                      krc_error *error) KRC_MUST_USE;

/* Repeats the error of a run whose pattern has hit a limit. */
int krc_discovery_check(const struct krc_discovery *d, krc_error *error) KRC_MUST_USE;

/* Reports, once, that the pattern matches no topic.  Call it after krc_discovery_run. */
void krc_discovery_note_unmatched(struct krc_discovery *discovery);

#endif
