/*
 * Decides which settings a topic gets, and when.  These functions send no request.
 *
 * The wanted settings are the saved ones.  A hold is a looser value for a setting that would spoil
 * the restore; it lasts while records are written.
 */
#ifndef KRC_BACKUP_RESTORE_SETTINGS_H
#define KRC_BACKUP_RESTORE_SETTINGS_H

#include "admin/settings/retention.h"
#include "backup/restore/restore.h"

/* How far topic settings are loosened while records are restored.  A target with a policy is
 * offered these levels in order. */
enum krc_holds {
    /* Lift the limit of every setting that could soon delete or reject records. */
    KRC_HOLDS_AMPLE,
    /* Loosen only the settings that would do harm now, and keep the retention finite. */
    KRC_HOLDS_NEEDED,
    /* Do not loosen the retention, if the restore is forced or gives up the overdue records. */
    KRC_HOLDS_FORCED,
    /* Turn off both retention and compaction. */
    KRC_HOLDS_KEEPING,
};

/* Sets `t->wanted` to the settings that the topic should have after the restore. */
int krc_restore_want_settings(krc_restore *r, struct krc_restore_topic *t) KRC_MUST_USE;

/*
 * Sets `initial` to the `number`-th choice of settings for creating the topic; choice 0 is the
 * best.  Returns 0 if there are no more choices.
 */
int krc_restore_offer_settings(krc_restore *r, struct krc_restore_topic *t,
                               int number) KRC_MUST_USE;

/* Returns whether a setting affects how records are stored, so that it should be applied before the
 * records are written. */
bool krc_restore_setting_is_urgent(const struct krc_restore_topic *t, const char *name);

/*
 * Whether a setting is about old message formats, which Kafka 4.0 has removed with their settings.
 */
static inline bool krc_setting_is_obsolete(const char *name)
{
    return strcmp(name, "message.format.version") == 0 ||
           strcmp(name, "message.downconversion.enable") == 0;
}

/* Whether a setting names brokers.  They belong to the old cluster, so a restore skips it. */
static inline bool krc_setting_names_brokers(const char *name)
{
    return strstr(name, ".throttled.replicas") != NULL;
}

/* Whether a restore sets one of the saved settings on its topic. */
bool krc_setting_is_restored(const struct krc_topic_settings *saved,
                             const struct krc_topic_setting *setting);

/* Whether the topic's own settings are just those that a restore of this backup gives it: 1 or 0. */
int krc_restore_recognise_settings(krc_restore *r, const struct krc_restore_topic *t) KRC_MUST_USE;

/* These functions fill `t->changes`.  The first lists the temporary, looser settings that the topic
 * still needs.  The second lists the changes from `actual` to the wanted settings, in a safe order,
 * and reports a retention that it leaves off. */
int krc_restore_list_holds(krc_restore *r, struct krc_restore_topic *t,
                           enum krc_holds holds) KRC_MUST_USE;
int krc_restore_list_changes(krc_restore *r, struct krc_restore_topic *t,
                             const struct krc_topic_settings *actual) KRC_MUST_USE;

/*
 * Whether the wanted setting `name`, applied without `other`, would delete records that the saved
 * topic kept.
 */
bool krc_restore_setting_needs(const struct krc_restore_topic *t, const char *name,
                               const char *other);

/*
 * The first function reports what the topic's settings would spoil.  The second reports where they
 * differ from the wanted settings.
 */
int krc_restore_check_settings(krc_restore *r, const struct krc_restore_topic *t) KRC_MUST_USE;
int krc_restore_report_differences(krc_restore *r, const struct krc_restore_topic *t) KRC_MUST_USE;

/* Whether the topic's retention.bytes would delete restored records at once. */
bool krc_restore_exceeds_retention_bytes(const struct krc_restore_topic *t);

/* Whether a partition would fill over half of the retention.bytes that the topic has or will get. */
bool krc_restore_nears_retention_bytes(const struct krc_restore_topic *t);

/*
 * The first function tells whether the topic uses CreateTime.  The second tells whether it has a
 * looser retention in place of a wanted retention that would delete restored records.
 */
bool krc_restore_keeps_timestamps(const struct krc_restore_topic *t);
bool krc_restore_holds_retention(const struct krc_restore_topic *t);

/*
 * Whether the topic's settings allow a batch that a leader has rejected.  `bytes` is the size of a
 * batch that was too large.
 */
bool krc_restore_contradicts_settings(const struct krc_restore_topic *t, int16_t code,
                                      size_t bytes);

/* Whether a log that lacks one of `changes` may alter or delete records, and not just reject them. */
bool krc_restore_changes_protect_records(const struct krc_restore_topic *t);

/* The size of the largest batch that a topic with these settings accepts. */
size_t krc_settings_batch_max(const struct krc_topic_settings *settings);

/* Whether the setting `name` is a retention that would delete restored records at once. */
bool krc_retention_would_delete(const struct krc_restore_topic *t,
                                const struct krc_topic_settings *settings, const char *name);

#endif
