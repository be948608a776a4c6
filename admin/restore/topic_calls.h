/*
 * Describes, creates and configures topics.
 */
#ifndef KRC_ADMIN_RESTORE_TOPIC_CALLS_H
#define KRC_ADMIN_RESTORE_TOPIC_CALLS_H

#include "consumer/driver/client.h"

struct krc_topic_setting {
    const char *name, *value; /* a NULL value stands for the cluster's default */
    bool is_override;         /* of the topic itself */
};

/* Free the list; the texts belong to an arena. */
struct krc_topic_settings {
    struct krc_topic_setting *list;
    size_t count;
};
int krc_settings_add(struct krc_topic_settings *settings, struct krc_topic_setting setting,
                     krc_error *error) KRC_MUST_USE;
const struct krc_topic_setting *krc_settings_find(const struct krc_topic_settings *settings,
                                                  const char *name);
int64_t krc_settings_number(const struct krc_topic_settings *settings,
                            const char *name); /* -1: none */
bool krc_settings_contain(const struct krc_topic_settings *settings, const char *name,
                          const char *word);

/* Bits of Kafka's authorized operations. */
enum { KRC_MAY_READ = 1 << 3, KRC_MAY_WRITE = 1 << 4, KRC_MAY_ALTER_CONFIGS = 1 << 11 };

struct krc_topic_facts {
    int32_t partitions; /* 0: it does not exist, or we may not describe it */
    struct krc_uuid id;
    int32_t rights; /* all, if the broker does not tell */
    int32_t brokers, controller;
};
int krc_topic_look_up(struct krc_client *client, const char *topic, struct krc_topic_facts *facts,
                      krc_error *error) KRC_MUST_USE;

/* The following fail with KRC_E_REFUSED and the broker's reason, or with KRC_E_INVALID if it does
 * not accept a setting. */

/* Replaces `settings`; after a refusal there are none. */
int krc_topic_read_settings(struct krc_client *client, const char *topic, struct krc_arena *arena,
                            struct krc_topic_settings *settings, krc_error *error) KRC_MUST_USE;

int krc_topic_alter(struct krc_client *client, const char *topic,
                    const struct krc_topic_setting *list, size_t count,
                    krc_error *error) KRC_MUST_USE;

/* It is no error if the topic exists: that may be the work of our own earlier request. */
int krc_topic_create(struct krc_client *client, int32_t controller, struct krc_new_topic *topic,
                     bool only_validates, krc_error *error) KRC_MUST_USE;

#endif
