/*
 * Reports how restored topics will differ from the originals.
 *
 * Most settings that a topic had from its brokers are named, not set: they are the operator's choice
 * for a cluster, and an override would hide a later change of the default.
 */
#include "backup/restore/differences.h"

#include "admin/settings/describe.h"
#include "backup/restore/archived.h"
#include "backup/restore/settings.h"
#include "consumer/private.h"

/* ---- The target's defaults ------------------------------------------------------------------- */

struct broker_settings {
    struct krc_topic_settings settings;
    struct krc_arena texts;
};

/* A refusal leaves the list empty. */
static int take_broker_settings(void *arg, struct krc_description *broker, krc_error *error)
{
    struct broker_settings *b = arg;
    return krc_settings_add_all(&b->settings, &broker->settings, &b->texts, error);
}

/* A preview has the defaults of the controller, whose file may differ from those of the brokers.  The
 * controller that the metadata names is always a broker. */
static int describe_a_broker(krc_restore *r, struct broker_settings *b)
{
    const struct krc_restore_topic *t = r->topics, *end = t + r->topic_count;
    while (t < end && (t->preview.settings.count == 0 || t->saved.settings.count == 0))
        t++;
    if (t == end || t->facts.controller < 0)
        return KRC_OK;
    char id[12];
    snprintf(id, sizeof id, "%d", (int)t->facts.controller);
    struct krc_describe_configs_resource broker = {KRC_RESOURCE_BROKER, krc_bytes_of(id), NULL, -1};
    struct krc_describing d = {{&broker, 1}, take_broker_settings, .arg = b};
    struct krc_request call = krc_describe_request(&d);
    call.node_id = t->facts.controller;
    int rc = krc_client_request(r->client, &call, r->error);
    return rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED
               ? rc
               : krc_return(d.failure.code, &d.failure, r->error);
}

/* By the name of a topic's setting. */
static const struct krc_topic_setting *find_broker_default(const struct broker_settings *b,
                                                           const char *name)
{
    static const char *const prefixes[] = {"", "log.", "log.cleaner."};
    static const char *const irregular[][2] = {
        {"max.message.bytes", "message.max.bytes"},
        {"segment.ms", "log.roll.ms"},
        {"segment.jitter.ms", "log.roll.jitter.ms"},
        {"segment.index.bytes", "log.index.size.max.bytes"},
        {"flush.messages", "log.flush.interval.messages"},
        {"flush.ms", "log.flush.interval.ms"},
        {"file.delete.delay.ms", "log.segment.delete.delay.ms"},
        {"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio"},
    };
    const struct krc_topic_setting *found = NULL;
    for (size_t i = 0; i < sizeof irregular / sizeof *irregular; i++)
        if (strcmp(name, irregular[i][0]) == 0)
            return krc_settings_find(&b->settings, irregular[i][1]);
    for (size_t i = 0; found == NULL && i < sizeof prefixes / sizeof *prefixes; i++) {
        char synonym[128];
        snprintf(synonym, sizeof synonym, "%s%s", prefixes[i], name);
        found = krc_settings_find(&b->settings, synonym);
    }
    return found;
}

/* ---- Inherited settings ---------------------------------------------------------------------- */

/* The message has no topic, so that it appears once for all. */
static int compare_default(krc_restore *r, const struct krc_restore_topic *t,
                           const struct krc_topic_setting *saved,
                           const struct krc_topic_setting *actual)
{
    if (saved->is_override && *saved->value != '\0' && krc_setting_names_brokers(saved->name))
        return KRC_REPORT(r, NOTE, KRC_IN_TOPIC(t->name),
                          "%s is not restored, because it names the old cluster's brokers",
                          saved->name);
    if (actual == NULL || actual->is_override || saved->is_override ||
        strcmp(saved->value, actual->value) == 0 || krc_setting_is_obsolete(saved->name) ||
        krc_settings_find(&t->wanted, saved->name) != NULL)
        return KRC_OK;
    return KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                      "topics that had %s=%s from their brokers get the target's default, %s; to "
                      "keep the old value, set it on the brokers or the topics",
                      saved->name, saved->value, actual->value);
}

int krc_restore_compare_inherited(krc_restore *r, const struct krc_restore_topic *t)
{
    for (size_t i = 0; i < t->saved.settings.count; i++) {
        const struct krc_topic_setting *s = &t->saved.settings.list[i];
        KRC_TRY(compare_default(r, t, s, krc_settings_find(&t->settings, s->name)));
    }
    return KRC_OK;
}

static int compare_preview(krc_restore *r, const struct krc_restore_topic *t,
                           const struct broker_settings *broker)
{
    for (size_t i = 0; i < t->saved.settings.count; i++) {
        const struct krc_topic_setting *s = &t->saved.settings.list[i];
        const struct krc_topic_setting *actual = find_broker_default(broker, s->name);
        if (actual == NULL && krc_settings_find(&t->initial, s->name) == NULL)
            actual = krc_settings_find(&t->preview.settings, s->name);
        KRC_TRY(compare_default(r, t, s, actual));
    }
    return KRC_OK;
}

/* ---- Replicas and policies ------------------------------------------------------------------- */

/* Below 1: not known. */
static int replicas_in_target(const krc_restore *r, const struct krc_restore_topic *t)
{
    struct krc_partition first;
    if (krc_restore_creates(t))
        return t->preview.replicas > 0 ? t->preview.replicas : t->replicas;
    return krc_source_find(r->logs, t->to_name, 0, &first) ? first.replica_count : 0;
}

static int compare_replica_counts(krc_restore *r, const struct krc_restore_topic *t)
{
    const char *label = krc_option_label(r->options, KRC_OPTION_REPLICATION_FACTOR);
    int64_t asked = krc_option_number(r->options, KRC_OPTION_REPLICATION_FACTOR);
    int had = t->saved.replicas, gets = replicas_in_target(r, t);
    if (gets < 1 && had > 1 && asked == 0 && krc_restore_creates(t))
        return KRC_REPORT(
            r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
            "topic %s had %d replicas, and gets the target's default; to accept that, use %s -1",
            t->to_name, had, label);
    if (asked > 0 && gets > 0 && gets != asked)
        KRC_TRY(KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                           "topic %s has %d replica%s in the target, despite %s %d", t->to_name,
                           gets, gets == 1 ? "" : "s", label, (int)asked));
    if (had < 1 || gets < 1 || gets == had)
        return KRC_OK;
    if (gets > had || (asked != 0 && gets >= asked))
        return KRC_REPORT(r, NOTE, KRC_IN_TOPIC(t->name),
                          "topics that had a replication factor of %d get %d in the target", had,
                          gets);
    return krc_report(
        &r->findings, krc_restore_creates(t) ? KRC_FOUND_TARGET_WEAKER : KRC_FOUND_TARGET_DIFFERS,
        KRC_IN_TOPIC(t->name), r->error,
        "topic %s had %d replicas, and gets %d, %s, or accept that with %s %d", t->to_name, had,
        gets,
        !krc_restore_creates(t) ? "because the topic already exists; reassign its partitions"
        : t->replicas == gets   ? "one for each broker that is up; start the others"
                                : "as the target dictates; change its policy",
        label, gets);
}

static int check_in_sync_replicas(krc_restore *r, const struct krc_restore_topic *t)
{
    long long needs = krc_settings_number(&t->wanted, "min.insync.replicas");
    int gets = replicas_in_target(r, t);
    if (gets < 1 || needs <= gets || needs > t->saved.replicas)
        return KRC_OK;
    return KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                      "topic %s gets fewer replicas than its saved min.insync.replicas=%lld, so "
                      "producers with acks=all may fail; lower that after the restore",
                      t->to_name, needs);
}

static const struct krc_manifest_history *history_of(const struct krc_input_part *part)
{
    return part->place != NULL && part->place->provider != NULL ? krc_archived(part->place)->history
                                                                : NULL;
}

/* Without saved settings, the replay's note, a record without a key or a cleaned log may tell. */
static enum krc_stored_policy traced_policy(const struct krc_restore_topic *t)
{
    enum krc_stored_policy policy = KRC_POLICY_UNKNOWN;
    for (const struct krc_restore_partition *p = t->partitions; p < t->partitions + t->count; p++) {
        const struct krc_manifest_history *h = history_of(p->part);
        if (h != NULL && h->policy == KRC_POLICY_COMPACT)
            return KRC_POLICY_COMPACT;
        if ((h != NULL && h->policy == KRC_POLICY_DELETE) || p->part->keys == KRC_KEYS_LACKING)
            return KRC_POLICY_DELETE;
        if (h != NULL ? h->policy == KRC_POLICY_ONCE_COMPACT || h->account.absent > 0
                      : p->part->place != NULL && p->part->place->cleaned_to > 0)
            policy = KRC_POLICY_COMPACT;
    }
    return policy;
}

/* Once records are restored, nothing that the user could do would settle the doubt. */
static int doubt_compaction(krc_restore *r, const struct krc_restore_topic *t)
{
    if (t->converges || !krc_settings_compact(&t->settings))
        return KRC_OK;
    bool refuses = !r->forces && !krc_restore_has_found_records(t) && krc_restore_lacks_records(t);
    return krc_report(&r->findings, refuses ? KRC_FOUND_TARGET_REFUSES : KRC_FOUND_TARGET_DIFFERS,
                      KRC_IN_TOPIC(t->name), r->error,
                      "topic %s will keep only the last record of each key, and krc cannot tell "
                      "whether the original was compacted, too; if it was not, set the "
                      "cleanup.policy to \"delete\"; otherwise add %s, which also rewinds groups "
                      "that are further on in the target",
                      t->to_name, r->force_label);
}

/* NULL: the target's policy removes nothing that the original's kept. */
static const char *harm_of_policy(const struct krc_topic_settings *target, const char *original)
{
    bool has_limit = !krc_settings_have(target, "retention.ms", "-1") ||
                     krc_settings_number(target, "retention.bytes") >= 0;
    if (krc_settings_compact(target) && strstr(original, "compact") == NULL)
        return "compaction will keep only the last record of each key";
    if (krc_settings_contain(target, "cleanup.policy", "delete") && has_limit &&
        strstr(original, "delete") == NULL)
        return "retention may remove the only value of a key";
    return NULL;
}

/* A restore that has begun is finished, because a refusal would not protect its records. */
int krc_restore_compare_policy(krc_restore *r, const struct krc_restore_topic *t)
{
    const struct krc_topic_setting *saved = krc_settings_find(&t->saved.settings, "cleanup.policy");
    if (saved == NULL && traced_policy(t) == KRC_POLICY_COMPACT) /* perhaps with "delete" */
        return KRC_OK;
    if (saved == NULL && traced_policy(t) == KRC_POLICY_UNKNOWN)
        return doubt_compaction(r, t);
    const char *original = saved != NULL ? saved->value : "delete";
    const char *harm = harm_of_policy(t->converges ? &t->wanted : &t->settings, original);
    if (harm == NULL)
        return KRC_OK;
    enum krc_found kind = KRC_FOUND_TARGET_DIFFERS;
    if (!r->forces && krc_restore_has_found_records(t))
        kind = KRC_FOUND_TARGET_WEAKER;
    else if (!r->forces && krc_restore_lacks_records(t))
        kind = KRC_FOUND_TARGET_REFUSES;
    return krc_report(&r->findings, kind, KRC_IN_TOPIC(t->name), r->error,
                      "topic %s exists with another cleanup policy, so %s; set its cleanup.policy "
                      "to \"%s\", or accept that with %s, which also rewinds groups that are "
                      "further on in the target",
                      t->to_name, harm, original, r->force_label);
}

/* ---- All topics ------------------------------------------------------------------------------ */

/* A standby's first run has reported the differences of its topics. */
static int compare_each_topic(krc_restore *r, const struct broker_settings *broker)
{
    bool is_standby = krc_input_has_checkpoints(&r->backup);
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++) {
        if (krc_restore_creates(t) || !is_standby)
            KRC_TRY(compare_replica_counts(r, t));
        if (krc_restore_creates(t)) {
            KRC_TRY(check_in_sync_replicas(r, t));
            KRC_TRY(compare_preview(r, t, broker));
        } else if (krc_restore_is_untouched(t)) {
            KRC_TRY(krc_restore_compare_inherited(r, t));
        }
    }
    return KRC_OK;
}

int krc_restore_compare_topics(krc_restore *r)
{
    struct broker_settings broker = {0};
    int rc = describe_a_broker(r, &broker);
    if (rc >= 0)
        rc = compare_each_topic(r, &broker);
    free(broker.settings.list);
    krc_arena_free(&broker.texts);
    return rc;
}
