/*
 * What a cluster's metadata and responses say about gaps (offsets/gaps.h).
 */
#ifndef KRC_CONSUMER_SOURCE_CLUSTER_FACTS_H
#define KRC_CONSUMER_SOURCE_CLUSTER_FACTS_H

#include <string.h>

#include "consumer/config/config.h"
#include "kafka/cluster/cluster.h"
#include "kafka/records/records.h"
#include "offsets/gaps.h"

static inline unsigned krc_fact_of_vendor(const struct krc_metadata *metadata)
{
    static const char prefix[] = "redpanda.";
    return strncmp(metadata->ids.id, prefix, sizeof prefix - 1) == 0 ? KRC_FACT_REDPANDA : 0;
}

static inline unsigned krc_fact_of_policy(const struct krc_topic *topic)
{
    static const unsigned facts[] = {[KRC_CLEANUP_UNKNOWN] = KRC_FACT_UNASKED,
                                     [KRC_CLEANUP_DELETE] = KRC_FACT_DELETE,
                                     [KRC_CLEANUP_COMPACT] = KRC_FACT_COMPACT,
                                     [KRC_CLEANUP_REFUSED] = KRC_FACT_REFUSED};
    return facts[topic->cleanup];
}

/* Only a backup steers its replay by a policy. */
static inline unsigned krc_fact_of_reader(const krc_config *config)
{
    return config->policy != NULL ? KRC_FACT_BACKUP : 0;
}

/*
 * Returns whether cleanup.policy was refused so recently that krc does not ask again, because brokers
 * log each denied request.  A backup always asks, because it counts an unexplained gap as lost.
 */
static inline bool krc_policy_stays_refused(const struct krc_topic *topic, const krc_config *config,
                                            int64_t now_ms)
{
    return topic->cleanup == KRC_CLEANUP_REFUSED && krc_fact_of_reader(config) == 0 &&
           now_ms - topic->cleanup_ms < KRC_REFUSAL_KEPT_MS;
}

/* Returns whether offsets are missing between two batches of a response. */
static inline bool krc_has_gap_between_batches(struct krc_bytes records)
{
    bool has_gap = false;
    int64_t last_offset = -1;
    for (struct krc_batch_view batch; krc_split_off_batch(&records, &batch);) {
        const struct krc_batch_header *h = &batch.header;
        if (h->base_offset <= last_offset)
            return false; /* a base offset is damaged */
        /* A compressed batch of magic 0 or 1 has no count, and does not show its first offset. */
        has_gap |= last_offset >= 0 && h->count >= 0 && h->base_offset - 1 > last_offset;
        last_offset = h->last_offset;
    }
    return has_gap;
}

#endif
