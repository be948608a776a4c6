/*
 * Decides which changes of the saved settings a standby's topic gets.
 *
 * A value that must stay replaces the saved one among the wanted settings.  The restore's usual steps
 * then loosen and set it like any other.
 */
#include "backup/restore/changed_settings.h"

#include "backup/restore/settings.h"

static bool is_setting(const struct krc_topic_setting *s, const char *name)
{
    return strcmp(s->name, name) == 0;
}

static bool is_retention(const struct krc_topic_setting *s)
{
    return is_setting(s, "retention.ms") || is_setting(s, "retention.bytes");
}

static bool is_compaction_lag(const struct krc_topic_setting *s)
{
    return is_setting(s, "min.compaction.lag.ms") || is_setting(s, "max.compaction.lag.ms");
}

static int64_t limit_of(const struct krc_topic_setting *s)
{
    int64_t number = strtoll(s->value, NULL, 10);
    return number < 0 ? INT64_MAX : number;
}

/* Returns the setting as it would be if no run had left a hold on it; NULL: it would not be set. */
static const struct krc_topic_setting *without_hold(const struct krc_restore_topic *t,
                                                    const struct krc_topic_setting *actual)
{
    const struct krc_topic_setting *due = krc_settings_find(&t->earlier.wanted, actual->name);
    bool is_unlimited = actual->is_override && limit_of(actual) == INT64_MAX;
    if (is_compaction_lag(actual) && is_unlimited)
        return due;
    bool is_loosest = is_retention(actual) ? is_unlimited
                                           : is_setting(actual, "cleanup.policy") &&
                                                 strcmp(actual->value, "delete") == 0;
    return t->earlier.may_have_holds && is_loosest && due != NULL ? due : actual;
}

static bool gains_word(const struct krc_topic_setting *now, const struct krc_topic_setting *next,
                       const char *word)
{
    return strstr(next->value, word) != NULL && strstr(now->value, word) == NULL;
}

static bool deletes_more(const struct krc_restore_topic *t, const struct krc_topic_setting *now,
                         const struct krc_topic_setting *next)
{
    if (is_setting(now, "cleanup.policy"))
        return gains_word(now, next, "delete") || gains_word(now, next, "compact");
    if (is_setting(now, "remote.storage.enable"))
        return gains_word(now, next, "false");
    bool is_active = is_retention(now)
                         ? krc_retention_of(&t->wanted).deletes
                         : (is_compaction_lag(now) || is_setting(now, "delete.retention.ms")) &&
                               krc_settings_compact(&t->wanted);
    return is_active && limit_of(next) < limit_of(now);
}

/* Returns NULL if the change may be applied. */
static const char *harm_of_change(const krc_restore *r, const struct krc_restore_topic *t,
                                  const struct krc_topic_setting *now,
                                  const struct krc_topic_setting *next)
{
    if (is_setting(now, "min.insync.replicas") &&
        limit_of(next) > krc_greatest(limit_of(now), t->facts.brokers))
        return "need more brokers";
    return !r->forces && deletes_more(t, now, next) ? "delete more records" : NULL;
}

static int keep_setting(krc_restore *r, struct krc_restore_topic *t,
                        const struct krc_topic_setting *now)
{
    const struct krc_topic_setting *wanted = krc_settings_find(&t->wanted, now->name);
    if (wanted == NULL)
        return krc_settings_add(&t->wanted, *now, r->error);
    t->wanted.list[wanted - t->wanted.list].value = now->value;
    return KRC_OK;
}

/* A setting that neither the backup nor an earlier run has asked for belongs to the operator. */
static int follow_setting(krc_restore *r, struct krc_restore_topic *t,
                          const struct krc_topic_setting *actual)
{
    const char *name = actual->name;
    const struct krc_topic_setting *now = without_hold(t, actual),
                                   *next = krc_settings_find(&t->wanted, name);
    bool is_dropped = next == NULL;
    if (now == NULL || (is_dropped && (!actual->is_override ||
                                       krc_settings_find(&t->earlier.wanted, name) == NULL)))
        return KRC_OK;
    if (is_dropped)
        next = krc_settings_find(&t->saved.settings, name);
    const char *harm = next != NULL ? harm_of_change(r, t, now, next) : NULL;
    if (harm != NULL) {
        KRC_TRY(KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                           "topic %s keeps %s=%s, because the saved %s=%s would %s; to accept "
                           "that, set it in the standby cluster",
                           t->to_name, name, now->value, name, next->value, harm));
        return keep_setting(r, t, now);
    }
    if (is_dropped)
        KRC_TRY(krc_settings_add(&t->dropped, *now, r->error));
    else if (strcmp(now->value, next->value) == 0)
        return KRC_OK;
    return KRC_REPORT(r, NOTE, KRC_IN_TOPIC(t->name),
                      "topic %s follows the backup's settings: %s changes from %s to %s",
                      t->to_name, name, now->value, is_dropped ? "the default" : next->value);
}

/* The advice includes the retention, because the standby's own may be shorter than the saved one. */
static int refuse_compacting_topic(krc_restore *r, const struct krc_restore_topic *t,
                                   const struct krc_topic_setting *saved)
{
    return KRC_REPORT(r, TARGET_REFUSES, KRC_IN_TOPIC(t->name),
                      "it would compact records that the original now keeps; set "
                      "cleanup.policy=%s,retention.ms=%lld,retention.bytes=%lld on topic %s in the "
                      "standby cluster",
                      saved->value, (long long)krc_settings_number(&t->wanted, "retention.ms"),
                      (long long)krc_settings_number(&t->wanted, "retention.bytes"), t->to_name);
}

/* A policy that equals the saved one stays, even if it looks like a hold. */
static int follow_policy(krc_restore *r, struct krc_restore_topic *t,
                         const struct krc_topic_setting *actual)
{
    const struct krc_topic_setting *saved = krc_settings_find(&t->wanted, actual->name);
    bool may_change = r->has_alter_api && (t->facts.rights & KRC_MAY_ALTER_CONFIGS) != 0;
    if (saved != NULL && strcmp(saved->value, actual->value) == 0)
        return KRC_OK;
    bool ends_compaction = saved != NULL && gains_word(saved, actual, "compact");
    if (ends_compaction && (!may_change || harm_of_change(r, t, actual, saved) != NULL))
        return refuse_compacting_topic(r, t, saved);
    return follow_setting(r, t, actual);
}

/* The policy comes first, because it decides which of the other settings delete anything. */
int krc_restore_follow_settings(krc_restore *r, struct krc_restore_topic *t)
{
    const struct krc_topic_setting *policy = krc_settings_find(&t->settings, "cleanup.policy");
    if (!krc_restore_follows_settings(r, t))
        return KRC_OK;
    if (policy != NULL)
        KRC_TRY(follow_policy(r, t, policy));
    for (size_t i = 0; i < t->settings.count; i++)
        if (!is_setting(&t->settings.list[i], "cleanup.policy"))
            KRC_TRY(follow_setting(r, t, &t->settings.list[i]));
    return KRC_OK;
}
