/*
 * Describes, creates and configures topics.
 */
#ifndef KRC_BACKUP_RESTORE_TOPIC_CALLS_H
#define KRC_BACKUP_RESTORE_TOPIC_CALLS_H

#include "admin/settings/topic_settings.h"
#include "consumer/driver/client.h"

/* Bits of Kafka's authorized operations. */
enum {
    KRC_MAY_READ = 1 << 3,
    KRC_MAY_WRITE = 1 << 4,
    KRC_MAY_DESCRIBE_CONFIGS = 1 << 10,
    KRC_MAY_ALTER_CONFIGS = 1 << 11,
};

struct krc_topic_facts {
    /* The partition count, or 0 if the topic does not exist or krc may not describe it. */
    int32_t partitions;
    struct krc_uuid id;
    int32_t rights; /* KRC_MAY_ bits; all are set if the broker does not report them */
    int32_t brokers, controller;
};

/* The replication factor and settings that a new topic would get.  The struct is zeroed if the
 * target does not report them. */
struct krc_topic_preview {
    int32_t replicas;
    struct krc_topic_settings settings;
};

enum krc_topic_verb {
    KRC_TOPIC_SKIP,
    /* Fetch the topic's metadata into `facts`. */
    KRC_TOPIC_LOOK_UP,
    /* Fetch the topic's configuration into `settings`, which is empty if the broker refuses. */
    KRC_TOPIC_DESCRIBE,
    /* Like DESCRIBE; KRC_E_NOT_FOUND once the metadata lacks the topic, too. */
    KRC_TOPIC_DESCRIBE_LISTED,
    KRC_TOPIC_ALTER,
    /* Check whether the topic could be created, and if so, fill `preview`. */
    KRC_TOPIC_VALIDATE,
    /* Create the topic.  An existing topic is not an error, because an earlier attempt may have
     * created it. */
    KRC_TOPIC_CREATE,
    /* Check whether the topic could get `partitions` partitions, or add those that it lacks.  It is
     * not an error if the topic has them already. */
    KRC_TOPIC_VALIDATE_GROWTH,
    KRC_TOPIC_GROW,
};

struct krc_topic_call {
    enum krc_topic_verb verb;
    const char *topic;
    struct krc_topic_settings *settings;
    /* The topic's metadata.  KRC_TOPIC_CREATE takes the controller's id from it. */
    struct krc_topic_facts *facts;
    int32_t partitions;
    int16_t replicas;
    /* Receives the settings that a new topic would get.  May be NULL. */
    struct krc_topic_preview *preview;
    int16_t error_code; /* Kafka's error code, if the request was refused */
    /* KRC_E_INVALID: the broker or its policy rejects a setting or the replicas.  KRC_E_REFUSED: it
     * has another reason.  KRC_E_UNSUPPORTED: it lacks the API. */
    krc_error refusal;
};

/*
 * Sends the calls together, and sets their verbs to KRC_TOPIC_SKIP.  A refusal is not an error of
 * this function.
 */
int krc_call_topics(struct krc_client *client, struct krc_topic_call *calls, size_t count,
                    struct krc_arena *texts, krc_error *error) KRC_MUST_USE;

#endif
