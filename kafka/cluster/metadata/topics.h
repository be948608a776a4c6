/*
 * The table of topics and partitions, as the cluster's metadata describes them.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_TOPICS_H
#define KRC_KAFKA_CLUSTER_METADATA_TOPICS_H

#include "base/topic_partition.h"
#include "kafka/cluster/broker/backoff.h"
#include "kafka/cluster/broker/node.h"
#include "kafka/cluster/broker/stall.h"
#include "kafka/cluster/metadata/cluster_ids.h"
#include "kafka/cluster/metadata/replicas.h"
#include "kafka/protocol/api.h"

/* The metadata of a partition.  It is kept small, because a cluster may have millions of
 * partitions. */
struct krc_partition_info {
    int32_t leader_id;    /* -1 if there is no leader, or it is unknown */
    int32_t leader_epoch; /* -1: unknown */
    uint32_t replicas;    /* index into the topic's replica lists */
    int16_t error_code;
    bool is_read; /* the partition is being read, so its leader must be known */
    /* This client has seen the partition appear, alone or with its topic. */
    bool was_added;
};

enum krc_cleanup {
    KRC_CLEANUP_UNKNOWN,
    KRC_CLEANUP_DELETE,
    KRC_CLEANUP_COMPACT,
    KRC_CLEANUP_REFUSED /* the broker has refused to describe the topic's configuration */
};

enum { KRC_REFUSAL_KEPT_MS = 180000 }; /* how long readers rely on KRC_CLEANUP_REFUSED */

/* A topic's `error_code` until metadata arrives for it.  Kafka has no such error code. */
enum { KRC_TOPIC_UNANSWERED = INT16_MIN };

/* The metadata of a topic.  It is kept small, because a cluster may have millions of topics. */
struct krc_topic {
    struct krc_uuid id; /* all zero: unknown */
    struct krc_partition_info *partitions;
    struct krc_replicas replicas;
    int32_t partition_count, read_count; /* read_count: partitions that are read */
    struct krc_stall stall;              /* when to report errors of the partitions that are read */
    struct krc_stall absence;            /* when to report that the topic is missing */
    int64_t cleanup_ms;                  /* when `cleanup` was set */
    /* The topic's error code in the newest metadata, or KRC_TOPIC_UNANSWERED before the first
     * response. */
    int16_t error_code;
    uint32_t number;              /* unique among topics */
    uint8_t cleanup;              /* enum krc_cleanup */
    uint8_t recreations;          /* counts how often the topic was recreated, and wraps around */
    uint8_t reported_recreations; /* `recreations` when the application was last told of one */
    bool is_known;                /* some Metadata response has listed the topic */
    bool was_read;                /* a consumer has begun to read one of its partitions */
    bool is_internal;
    bool is_tiered;             /* some of its records were found in remote storage */
    bool has_gap_warning;       /* a gap of unknown cause was reported */
    bool has_gap_warning_ahead; /* the same, for readers that only look ahead */
    bool is_wanted;             /* the topic is to be requested by name */
    bool is_probed;             /* it is only requested to see whether it exists */
    bool was_asked;             /* the newest Metadata request has named the topic */
    bool is_answered;           /* the response that is being handled includes the topic */
    bool is_omitted;            /* missing from the last response, which listed all topics */
    char name[];
};

struct krc_metadata {
    struct krc_link *link;
    struct krc_nodes *nodes;
    /* Called when a partition that is being read gets a new leader. */
    void (*leader_changed)(void *arg, struct krc_topic *topic, int32_t index);
    void *leader_changed_arg;
    struct krc_cluster_ids ids;

    struct krc_topic **list;  /* sorted by name */
    struct krc_topic **by_id; /* topics that have an id, sorted by it */
    size_t count, capacity, id_count;
    size_t sorted;   /* how many of `list` are sorted; the current response added the others */
    bool all_wanted; /* request all topics */
    bool refresh;    /* request metadata as soon as backoff allows */
    /* The value of link->failures at the newest request.  Any later connection failure causes a
     * refresh. */
    uint64_t failures;
    int asking;         /* the number of Metadata requests in flight */
    int64_t again_ms;   /* when to send the request to another broker as well */
    int32_t witness;    /* the broker that gets the next request; -1: any */
    bool has_all;       /* the response being handled has all topics */
    bool is_partial;    /* memory ran out while reading the last response, so it does not count */
    bool has_succeeded; /* the newest request has got a complete and usable response */
    struct krc_backoff backoff; /* spaces out consecutive Metadata requests */
    int64_t asked_at_ms;        /* when the metadata in use was requested */
    int64_t fresh_to_ms;
    /* Since when a topic has been awaited after each response; 0: never. */
    int64_t awaited_since_ms;
    uint64_t awaited_in;         /* the generation in which a topic was last awaited */
    int64_t unanswered_since_ms; /* -1: the last request was answered */
    size_t missing;              /* topics with an error in the last response */
    size_t listed;               /* partitions in the last response */
    const char *fault;           /* why the last response was unusable; NULL if it was usable */
    struct krc_stall stall;
    uint32_t numbers;    /* how many topic numbers have been used */
    uint64_t generation; /* incremented for each complete Metadata response */
    /* The generation of the newest response that listed all topics and had no pending topic; 0:
     * none. */
    uint64_t all_generation;
    uint64_t changes;        /* counts responses that added topics or partitions */
    bool noted_bad_name;     /* an invalid topic name was already reported */
    bool noted_many_brokers; /* an excessive number of brokers was already reported */
};

/* Look up a topic by name or by id.  They return NULL if it is unknown; krc_topic_want adds a
 * topic. */
struct krc_topic *krc_topic_find(const struct krc_metadata *metadata, struct krc_bytes name);
struct krc_topic *krc_topic_find_id(const struct krc_metadata *metadata, const struct krc_uuid *id);

/* Returns whether a topic name that the cluster sent is valid.  The first invalid one is
 * reported. */
bool krc_topic_name_is_valid(struct krc_metadata *metadata, struct krc_bytes name);

/* Includes a topic in metadata requests from now on.  `name` must be valid.  NULL: out of
 * memory. */
struct krc_topic *krc_topic_want(struct krc_metadata *metadata, const char *name);

/* Returns whether access to the topic is denied or its name is invalid.  krc does not wait for such
 * a topic. */
bool krc_topic_is_refused(const struct krc_topic *topic);

/* Clears a refusal when the application tries again, because the permission may have been granted
 * since the last response. */
void krc_topic_forget_refusal(struct krc_metadata *metadata, struct krc_topic *topic);

/* Returns whether the topic may exist, but its partitions are unknown: all responses had temporary
 * errors. */
bool krc_topic_is_pending(const struct krc_topic *topic);

/* Returns whether the last response about the topic was an error. */
bool krc_topic_has_error(const struct krc_topic *topic);

/* Returns whether the newest metadata says that the topic does not exist. */
bool krc_topic_is_gone(const struct krc_topic *topic);

/* Returns how many partitions the topic has now.  `partition_count` never shrinks, because readers
 * refer to the partitions. */
int32_t krc_topic_live_partitions(const struct krc_topic *topic);

/* Returns whether the topic was recreated without this partition. */
bool krc_partition_is_gone(const struct krc_topic *topic, int32_t index);

/* Returns a unique number for a partition. */
static inline uint64_t krc_partition_key(const struct krc_topic *topic, int32_t index)
{
    return (uint64_t)topic->number << 32 | (uint32_t)index;
}

/* Returns the partition's metadata, or NULL if there is no such partition. */
struct krc_partition_info *krc_partition_info(const struct krc_topic *topic, int32_t index);

/* Returns the topic if the metadata contains this partition, else NULL. */
struct krc_topic *krc_topic_with_partition(const struct krc_metadata *metadata, const char *name,
                                           int32_t partition);

/* Requests new metadata, because something is missing from the current metadata or contradicts
 * it. */
void krc_metadata_refresh(struct krc_metadata *metadata);

/* Plans a refresh for a topic that does not exist yet.  A list of all topics may be large, so the pauses
 * double, up to metadata.max.age.ms. */
void krc_metadata_await_topic(struct krc_metadata *metadata);

/* Like krc_metadata_refresh, for a caller that waits for the response.  This is no retry, so the
 * request is sent at once; only after a failed request does it wait for the minimum backoff. */
void krc_metadata_want(struct krc_metadata *metadata);

/* For metadata.c.  krc_topics_append adds a topic at the end of the list (NULL: out of memory), and
 * krc_topics_sort restores the order afterwards. */
struct krc_topic *krc_topics_append(struct krc_metadata *metadata, struct krc_bytes name);
void krc_topics_sort(struct krc_metadata *metadata);

void krc_topics_free(struct krc_metadata *metadata);

#endif
