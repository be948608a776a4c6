/*
 * A small Kafka cluster in memory: brokers, topics, and logs of real batches, which tests change.
 * tests/support/broker.h answers requests from it.
 */
#ifndef KRC_TESTS_WORLD_H
#define KRC_TESTS_WORLD_H

#include "base/arena.h"
#include "base/topic_partition.h"
#include "kafka/protocol/api.h"
#include "tests/support/build.h"

enum { WORLD_NODES = 4, WORLD_TOPICS = 4, WORLD_PARTITIONS = 8, WORLD_PARTS = 16 };

struct world_partition {
    struct krc_buffer log; /* batches, one after the other */
    int64_t start, end;    /* log start offset, log end offset */
    int64_t high;          /* the high watermark; -1: the log end */
    int32_t leader, epoch; /* node, 1..; -1: none */
    int32_t preferred;     /* the preferred read replica for consumers with a rack; -1: none */
    int64_t follower_end;  /* the log end of followers; -1: the same */
    int64_t local_start; /* earlier offsets are in remote storage, which does not answer in time */
    bool is_remote_fast; /* it does */
    int64_t earlier_end; /* the next response with records reports this end; 0: the present one */
    int64_t roll;        /* the second segment begins here; 0: there is only one */
    int64_t hole;        /* the epoch cache still has the epoch of the last hole, from here... */
    int32_t hole_epoch;  /* ...on; 0: none */
    int64_t committed;   /* the group's offset; -1: none */
    int32_t committed_epoch;
    char committed_text[2048]; /* its metadata */
    char restore_mark[288];    /* the metadata of group krc-restore */
    bool is_pending;           /* a newer commit is in an open transaction */
    bool is_in_transaction;    /* of a restore */
    int unloaded; /* of __consumer_offsets: its leader disowns its groups so many more times */
    int64_t expired_to; /* the leader has forgotten the producers of earlier batches */
};

struct world_topic {
    char name[256];
    struct krc_uuid id;  /* all zero: none */
    int16_t error_code;  /* in metadata */
    const char *cleanup; /* cleanup.policy; NULL: the broker does not return it */
    struct world_partition partitions[WORLD_PARTITIONS];
    int32_t count;
    struct world_setting {
        char name[40], value[24];
    } settings[12];
    int setting_count;
    int16_t asked_replicas; /* by CreateTopics; the metadata always has two */
};

/* A partition in a fetch request. */
struct world_part {
    struct krc_uuid id; /* all zero: requested by name */
    char name[256];
    int32_t index, epoch, max_bytes;
    int64_t offset;
    int64_t told_high, told_start; /* last sent in this session; -1: nothing yet */
    enum { WORLD_UNTIMED, WORLD_REMOTE_READ, WORLD_REMOTE_DROPPED, WORLD_REMOTE_FAILED } remote;
};

/* A fetch session. */
struct world_session {
    int32_t id, epoch; /* epoch: expected in the next request */
    bool by_id;
    struct world_part parts[WORLD_PARTS];
    int count;
};

struct world_node {
    bool is_up;
    bool is_mute;                                 /* it never answers */
    struct krc_api_range versions[KRC_API_COUNT]; /* lowest -1: not supported */
    struct world_session session;                 /* id 0: none */
};

/* An error code for the next responses of an API: of a partition, or (-1) of the response. */
struct world_fault {
    enum krc_api_name api;
    int32_t partition;
    int16_t error_code;
    int times;
    int every; /* 2: only every second response, beginning with the second; 1: each */
    int met;
};

/* The SASL settings of all nodes. */
struct world_sasl {
    const char *mechanism;                                 /* NULL: no SASL */
    struct krc_bytes message;                              /* the expected one */
    int64_t lifetime_ms;                                   /* of a session; 0: no limit */
    struct krc_bytes (*respond)(struct krc_bytes message); /* in place of `message` */
};

/* What the client may not do with the topic of a name, whether or not that exists. */
struct world_denial {
    char topic[256];
    enum world_right { WORLD_READ = 1, WORLD_DESCRIBE_CONFIGS, WORLD_DESCRIBE } right; /* 0: none */
};

extern struct world {
    struct world_node nodes[WORLD_NODES]; /* by id; 0 is none */
    int32_t node_count;                   /* 1.. */
    struct world_topic topics[WORLD_TOPICS];
    int topic_count;
    int32_t coordinator;
    size_t metadata_max;     /* offset.metadata.max.bytes; 0: no limit */
    int64_t segment_offsets; /* a new segment begins after so many offsets; 0: see `roll` */
    bool has_sessions;
    struct world_sasl sasl;
    int32_t next_session_id;
    struct world_fault faults[8];
    int fault_count;
    bool is_hasty; /* fetches are answered at once, also without new data */
    bool
        reserves_for_remote; /* Kafka 4.2: a remote read counts with its limit, whatever it brings */
    /* How long remote reads take.  With `read_ms` 0, is_remote_fast decides instead. */
    struct world_remote {
        int64_t read_ms, bytes_per_ms; /* bytes_per_ms 0: the size does not matter */
        int64_t deadline_ms;           /* reads that end later are dropped */
        int threads, queue;            /* further reads fail */
        bool is_down;                  /* all reads fail */
        int reads, dropped;            /* counters */
    } remote;
    int32_t throttle_ms;       /* a quota is exceeded: fetches are answered without partitions */
    bool lists_when_throttled; /* as Event Hubs does: with their ends, but without records */
    const char *cluster_id;
    bool stops_at_fences; /* as in Redpanda, the last stable offset is that of the hidden batch */
    bool is_blind;        /* fetches are not checked, and may have more partitions than exist */
    int creations;        /* how often a request would have created a topic */
    bool denies_cluster;  /* the client has no right on the cluster */
    bool denies_probes;   /* nor to describe groups other than its own */
    struct world_denial denial;
    bool is_hidden;         /* the newest topic is not in metadata yet */
    int64_t missing_stable; /* brokers do not report the last stable offset */
    void (*edit)(enum krc_api_name api,
                 void *response); /* may change a response before it is sent */
    int32_t answering;            /* the node that sends the current response */
    struct krc_arena arena;       /* of the current response */

    /* for broker_produce.h: */
    bool takes_records, denies_transactions;
    size_t batch_max; /* 0: no limit */
    int16_t producer_epoch;
    int32_t transaction_ms;
    int producers;
} world;

/* Two running nodes, and no topics. */
void world_open(void);
void world_close(void);

/* A topic with cleanup.policy delete, led by node 1 in epoch 0. */
struct world_topic *world_topic(const char *name, int32_t partitions);
struct world_topic *world_find(struct krc_bytes name);
struct world_topic *world_find_id(const struct krc_uuid *id);

/* Without Describe, the client has no other right either. */
bool world_denies(struct krc_bytes topic, enum world_right right);

/* "n1" */
const char *world_host(int32_t node);

/* Limits the versions of an API on all nodes, or removes it. */
void world_versions(enum krc_api_name api, int16_t lowest, int16_t highest);

/* The cluster id and the versions of Redpanda.  put_hole(p, 1) is the batch that it hides. */
void world_be_redpanda(void);

void world_fail(enum krc_api_name api, int32_t partition, int16_t error_code, int times);
void world_fail_for_ever(enum krc_api_name api, int32_t partition, int16_t error_code, int every);
int16_t world_fault(enum krc_api_name api, int32_t partition); /* the next error code; 0: none */

/* ---- Changing partitions -------------------------------------------------------------------- */

/* A new leader, in the next epoch. */
void world_lead(struct world_partition *p, int32_t node);
/* Truncates the log; `end` must be the start of a batch. */
void world_truncate(struct world_partition *p, int64_t end);
/* Sets the log start offset. */
void world_delete(struct world_partition *p, int64_t start);
/* Recreates the topic: empty, in epoch 0, with another id. */
void world_recreate(struct world_topic *topic);

/* The number of the segment that has the batch with this base offset. */
static inline int64_t world_segment(const struct world_partition *p, int64_t offset)
{
    return world.segment_offsets > 0 ? offset / world.segment_offsets : offset >= p->roll;
}

int64_t world_high(const struct world_partition *p);
int64_t world_stable(const struct world_partition *p);
/* The aborted transactions that a fetch of [from, to) needs. */
int32_t world_aborted(const struct world_partition *p, int64_t from, int64_t to,
                      struct krc_fetch_aborted **list);
/* The end of an epoch, as a broker reports it. */
void world_epoch_end(const struct world_partition *p, int32_t epoch, int32_t *found, int64_t *end);

/* ---- Appending batches in the leader's epoch ------------------------------------------------- */

void put(struct world_partition *p, struct build_batch batch, int32_t count);
void put_plain(struct world_partition *p, int32_t count);
void put_txn(struct world_partition *p, int64_t producer, int32_t count);
void put_commit(struct world_partition *p, int64_t producer);
void put_abort(struct world_partition *p, int64_t producer);
void put_emptied(struct world_partition *p, int32_t count); /* a header without records */
void put_hole(struct world_partition *p, int32_t count);    /* offsets without a batch */
/* The bytes of a batch, which ends before offset `end`. */
void put_bytes(struct world_partition *p, const struct krc_buffer *batch, int64_t end);

#endif
