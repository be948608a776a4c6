/*
 * A topic's settings: as brokers describe them, and as a backup stores them.
 */
#ifndef KRC_ADMIN_SETTINGS_TOPIC_SETTINGS_H
#define KRC_ADMIN_SETTINGS_TOPIC_SETTINGS_H

#include <stdio.h>

#include "base/json.h"
#include "kafka/protocol/describe_configs.h"

struct krc_topic_setting {
    const char *name, *value; /* a NULL value stands for the cluster's default */
    bool is_override;         /* set on the topic itself, and not inherited from the broker */
};

/* A topic's settings.  The caller frees `list`; the strings belong to an arena. */
struct krc_topic_settings {
    struct krc_topic_setting *list;
    size_t count;
};
int krc_settings_add(struct krc_topic_settings *settings, struct krc_topic_setting setting,
                     krc_error *error) KRC_MUST_USE;
int krc_settings_add_copy(struct krc_topic_settings *settings, struct krc_bytes name,
                          struct krc_bytes value, bool is_override, struct krc_arena *texts,
                          krc_error *error) KRC_MUST_USE;
const struct krc_topic_setting *krc_settings_find(const struct krc_topic_settings *settings,
                                                  const char *name);
/* Returns a setting as a number, or -1 if the setting is absent. */
int64_t krc_settings_number(const struct krc_topic_settings *settings, const char *name);
bool krc_settings_contain(const struct krc_topic_settings *settings, const char *name,
                          const char *word);
/* Whether the setting has exactly this value. */
bool krc_settings_have(const struct krc_topic_settings *settings, const char *name,
                       const char *value);
/* Whether `settings` has all values of `some`. */
bool krc_settings_include(const struct krc_topic_settings *settings,
                          const struct krc_topic_settings *some);
/* Whether cleanup.policy is known, and has "compact". */
bool krc_settings_compact(const struct krc_topic_settings *settings);

/* Adds copies of all settings in `more`, each of which must have a value. */
int krc_settings_add_all(struct krc_topic_settings *settings, const struct krc_topic_settings *more,
                         struct krc_arena *texts, krc_error *error) KRC_MUST_USE;

/* These write and read the members "settings" and "defaults" of a JSON object. */
void krc_settings_write_json(const struct krc_topic_settings *settings, FILE *out);
int krc_settings_read_json(struct krc_topic_settings *settings, const struct krc_json *object,
                           struct krc_arena *texts, krc_error *error) KRC_MUST_USE;

#endif
