/* Requests metadata and handles the responses. */
#ifndef KRC_KAFKA_CLUSTER_METADATA_METADATA_H
#define KRC_KAFKA_CLUSTER_METADATA_METADATA_H

#include "kafka/cluster/metadata/topics.h"

/* Applies a leader that was named by a response other than Metadata.  Returns false if its epoch is
 * not newer, or the broker or partition is unknown. */
bool krc_metadata_leader(struct krc_metadata *metadata, struct krc_topic *topic, int32_t index,
                         int32_t leader_id, int32_t leader_epoch);

/* Forgets the partition's leader epoch, so that the next response is accepted even with an older
 * epoch. */
void krc_metadata_forget_epoch(struct krc_metadata *metadata, struct krc_topic *topic,
                               int32_t index);

/* Returns whether all other replicas that are alive have been asked who leads the partition, at or
 * after `since_ms`.  If not, it asks one of them.  A broker that was suspended or cut off can
 * believe that it is still the leader, and say so in its own metadata. */
bool krc_metadata_confirms(struct krc_metadata *metadata, const struct krc_topic *topic,
                           int32_t index, int64_t since_ms);

/* Sends what is due; returns when to call again. */
int64_t krc_metadata_tick(struct krc_metadata *metadata);

/* Reports missing topics and useless responses. */
void krc_metadata_look(struct krc_metadata *metadata, struct krc_stall_scan *scan);

#endif
