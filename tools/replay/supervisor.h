/*
 * How a caller inside the library, such as a backup, follows a replay and decides about its histories.
 */
#ifndef KRC_REPLAY_SUPERVISOR_H
#define KRC_REPLAY_SUPERVISOR_H

#include "base/partition_map.h"
#include "consumer/config/config.h"

/* What a replay of a cluster has made durable of a partition. */
struct krc_durable {
    const char *topic;
    int32_t partition, history;
    struct krc_uuid topic_id;
    int64_t to;
    int64_t absent;     /* compacted offsets that this run has met, also beyond `to` */
    int64_t all_absent; /* `absent` plus the compacted offsets that earlier runs have met */
    int64_t kept_from;  /* where the history begins, or its last loss ends */
    bool has_loss;      /* `kept_from` is the end of a loss */
    /* How far earlier runs have read, if they met compacted offsets; else 0. */
    int64_t earlier_gaps_to;
    /* A leader with this epoch or a later epoch may have truncated the log.  It is 0 if unknown. */
    int32_t unchecked_epoch;
    int32_t last_epoch;      /* the leader epoch of the last records that were read */
    int64_t last_epoch_from; /* the offset from which the records read have `last_epoch` */
    /* The offset up to which the replay has read. */
    int64_t position;
    /* From this offset on, the replay has seen no transaction and no gap.  It is INT64_MAX if
     * unknown. */
    int64_t plain_from;
    /* The offset at which this run ended the previous history; 0: it ended none. */
    int64_t earlier_to;
    bool had_records; /* earlier runs have saved records in this history */
};

struct krc_history_end {
    const char *topic;
    int32_t partition, history;
    int64_t offset;
};

/* Each member may be NULL.  The functions are called from any thread. */
struct krc_supervisor {
    /* These two get the `arg` of the replay's options.  `why` is NULL when a topic is resumed. */
    void (*durable)(void *arg, const struct krc_durable *durable);
    void (*paused)(void *arg, const char *topic, const krc_error *why);

    /* Whether the cluster's log continues a history without a topic id: 1 or 0.  It reads records. */
    int (*continues)(void *arg, const struct krc_history_end *end, krc_error *error);
    void *continues_arg;

    /* The partitions that keep their histories after a move to another cluster. */
    const struct krc_partition_map *continued;
    /* The partitions that begin a new history, each with the number of the one that ends. */
    const struct krc_partition_map *renewed;
    /* With `commits_together`: setting the flag makes all partitions commit, and the replay clears it. */
    _Atomic bool *wants_commit;
};

static inline const struct krc_supervisor *krc_supervisor_of(const krc_config *config)
{
    static const struct krc_supervisor nobody;
    return config->supervisor != NULL ? config->supervisor : &nobody;
}

#endif
