/*
 * The table of topics and partitions, as the cluster's metadata describes them.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_TOPICS_H
#define KRC_KAFKA_CLUSTER_METADATA_TOPICS_H

#include "base/topic_partition.h"
#include "kafka/cluster/broker/backoff.h"
#include "kafka/cluster/broker/node.h"
#include "kafka/cluster/broker/stall.h"
#include "kafka/cluster/metadata/replicas.h"
#include "kafka/protocol/api.h"

/* Clusters may have millions of these. */
struct krc_partition_info {
    int32_t leader_id;    /* -1: none, or unknown */
    int32_t leader_epoch; /* -1: unknown */
    uint32_t replicas;    /* index into the topic's replica lists */
    int16_t error_code;
    bool is_read; /* a reader needs its leader */
};

enum krc_cleanup {
    KRC_CLEANUP_UNKNOWN,
    KRC_CLEANUP_DELETE,
    KRC_CLEANUP_COMPACT,
    KRC_CLEANUP_REFUSED /* the broker refused to describe it */
};

enum { KRC_TOPIC_UNANSWERED = INT16_MIN }; /* not an error code of Kafka */

/* Clusters may have millions of these, too. */
struct krc_topic {
    struct krc_uuid id; /* all zero: unknown */
    struct krc_partition_info *partitions;
    struct krc_replicas replicas;
    int32_t partition_count, read_count; /* read_count: partitions that are read */
    struct krc_stall stall;              /* of its partitions that are read... */
    struct krc_stall absence;            /* ...and of the topic, when it is missing */
    int16_t error_code;  /* in the newest metadata; KRC_TOPIC_UNANSWERED before any */
    uint32_t number;     /* unique among topics */
    uint8_t cleanup;     /* enum krc_cleanup */
    uint8_t recreations; /* wraps around */
    bool is_known;       /* some metadata listed it */
    bool is_internal;
    bool is_wanted;   /* requested by name */
    bool was_asked;   /* by name, in the newest request */
    bool is_answered; /* in the answer being handled */
    bool is_omitted;  /* by the last answer, which had all topics */
    char name[];
};

struct krc_metadata {
    struct krc_link *link;
    struct krc_nodes *nodes;
    void (*leader_changed)(
        void *arg, struct krc_topic *topic,
        int32_t index); /* called when a partition that is read gets another leader */
    void *leader_changed_arg;
    char cluster_id[64];   /* "": unknown */
    bool is_other_cluster; /* than the settings' only_cluster; no later metadata is taken */

    struct krc_topic **list;  /* sorted by name */
    struct krc_topic **by_id; /* topics that have an id, sorted by it */
    size_t count, capacity, id_count;
    size_t sorted;     /* how many of `list` are sorted; the current answer added the others */
    bool all_wanted;   /* request all topics */
    bool refresh;      /* request metadata as soon as backoff allows */
    uint64_t failures; /* link->failures at the newest request: another failure also refreshes */
    int asking;        /* requests in flight... */
    int64_t again_ms;  /* ...and when to ask another broker as well */
    int32_t witness;   /* the broker that gets the next request; -1: any */
    bool has_all;      /* the answer being handled has all topics */
    bool is_partial;   /* memory ran out while the last answer was read: it does not count */
    struct krc_backoff backoff; /* of consecutive requests */
    int64_t asked_at_ms;        /* when the metadata in use was requested */
    int64_t fresh_to_ms;
    int64_t unanswered_since_ms; /* -1: the last request was answered */
    size_t missing;              /* topics with an error in the last answer */
    size_t listed;               /* partitions in the last answer */
    const char *fault;           /* why the last answer was useless; NULL: it was not */
    struct krc_stall stall;
    uint32_t numbers;        /* of topics, used so far */
    uint64_t generation;     /* counts answers */
    uint64_t all_generation; /* of the newest answer with all topics, none pending; 0: none */
    uint64_t changes;        /* counts answers that added topics or partitions */
    bool noted_bad_name;     /* reported an invalid topic name */
    bool noted_many_brokers; /* reported too many brokers */
};

/* NULL: unknown; krc_topic_want adds a topic. */
struct krc_topic *krc_topic_find(const struct krc_metadata *metadata, struct krc_bytes name);
struct krc_topic *krc_topic_find_id(const struct krc_metadata *metadata, const struct krc_uuid *id);

/* Whether a topic name that the cluster sent is valid.  The first invalid one is reported. */
bool krc_topic_name_is_valid(struct krc_metadata *metadata, struct krc_bytes name);

/* Requests a topic from now on.  `name` is valid.  NULL: out of memory. */
struct krc_topic *krc_topic_want(struct krc_metadata *metadata, const char *name);

/* Whether it is not authorized, or has an invalid name: nothing waits for it. */
bool krc_topic_is_refused(const struct krc_topic *topic);

/* For an application that tries again: the right may have been granted since the last answer. */
void krc_topic_forget_refusal(struct krc_metadata *metadata, struct krc_topic *topic);

/* Whether it may exist, but its partitions are unknown: all answers had temporary errors. */
bool krc_topic_is_pending(const struct krc_topic *topic);

/* Whether the last answer about it was an error. */
bool krc_topic_is_missing(const struct krc_topic *topic);

/* Whether the newest metadata says that it does not exist. */
bool krc_topic_is_gone(const struct krc_topic *topic);

/* How many partitions it has now.  `partition_count` never shrinks, because readers refer to them. */
int32_t krc_topic_live_partitions(const struct krc_topic *topic);

/* Whether the topic was recreated without this partition. */
bool krc_partition_is_gone(const struct krc_topic *topic, int32_t index);

/* A unique number for a partition. */
static inline uint64_t krc_partition_key(const struct krc_topic *topic, int32_t index)
{
    return (uint64_t)topic->number << 32 | (uint32_t)index;
}

/* NULL: metadata has no such partition. */
struct krc_partition_info *krc_partition_info(const struct krc_topic *topic, int32_t index);

/* The topic, if metadata has that partition of it; else NULL. */
struct krc_topic *krc_topic_with_partition(const struct krc_metadata *metadata, const char *name,
                                           int32_t partition);

/* Requests new metadata, because something is missing or contradicts it. */
void krc_metadata_refresh(struct krc_metadata *metadata);

/* The same with the least backoff, because the application needs more topics. */
void krc_metadata_want(struct krc_metadata *metadata);

/* For metadata.c: adds topics at the end (NULL: out of memory), and sorts them in afterwards. */
struct krc_topic *krc_topics_append(struct krc_metadata *metadata, struct krc_bytes name);
void krc_topics_sort(struct krc_metadata *metadata);

void krc_topics_free(struct krc_metadata *metadata);

#endif
