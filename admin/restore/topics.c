/*
 * A new topic begins with settings that keep every record as it is, and gets its saved ones last.
 * Meanwhile its limit on timestamps has a value that nobody else would choose.  So any later run
 * sees in the cluster itself that the saved settings are still due.
 */
#include "admin/restore/restore.h"
#include "base/clock.h"

#define UNCONFIGURED "9223372036854775806"
#define NO_LIMIT "9223372036854775807"
#define BEFORE_MAX "message.timestamp.before.max.ms"
#define AFTER_MAX "message.timestamp.after.max.ms"
#define DIFFERENCE_MAX "message.timestamp.difference.max.ms" /* both, before Kafka 3.6 */
#define POLICY "cleanup.policy"
#define MESSAGE_MAX "max.message.bytes"

enum { USUAL_MESSAGE_MAX = 1048588, KEEPING = 4 };

static const char *const keeping[KEEPING][2] = {{"retention.ms", "-1"},
                                                {"retention.bytes", "-1"},
                                                {POLICY, "delete"},
                                                {"message.timestamp.type", "CreateTime"}};

/* The extremes of its partitions. */
static struct krc_backup_part extremes_of(const struct krc_restore_topic *t)
{
    struct krc_backup_part all = {.oldest_ms = INT64_MAX, .newest_ms = -1};
    for (size_t i = 0; i < t->count; i++) {
        const struct krc_backup_part *part = t->partitions[i].part;
        all.oldest_ms =
            part->oldest_ms < 0 ? all.oldest_ms : krc_least(all.oldest_ms, part->oldest_ms);
        all.newest_ms = part->newest_ms > all.newest_ms ? part->newest_ms : all.newest_ms;
        all.bytes = part->bytes > all.bytes ? part->bytes : all.bytes;
        all.largest_record =
            part->largest_record > all.largest_record ? part->largest_record : all.largest_record;
    }
    return all;
}

static bool exceeds(int64_t number, const struct krc_topic_settings *settings, const char *name)
{
    int64_t limit = krc_settings_number(settings, name);
    return limit >= 0 && number > limit;
}

/* Kafka's default policy is "delete". */
static bool has_retention(const struct krc_topic_settings *settings)
{
    return krc_settings_find(settings, POLICY) == NULL ||
           krc_settings_contain(settings, POLICY, "delete");
}

/* Whether `name` is a retention that would delete restored records at once. */
static bool would_delete(const struct krc_restore_topic *t,
                         const struct krc_topic_settings *settings, const char *name)
{
    if (!has_retention(settings))
        return false;
    if (strcmp(name, "retention.ms") == 0)
        return exceeds(krc_now_ms() - extremes_of(t).oldest_ms, settings, name);
    return strcmp(name, "retention.bytes") == 0 && exceeds(extremes_of(t).bytes, settings, name);
}

/* ---- Creating -------------------------------------------------------------------------------- */

static void add_config(struct krc_new_topic *topic, const char *name, const char *value)
{
    topic->configs[topic->config_count++] =
        (struct krc_topic_config){krc_bytes_of(name), krc_bytes_of(value)};
}

static int create(krc_restore *r, const struct krc_restore_topic *t, bool only_validates)
{
    struct krc_topic_config configs[KEEPING + 3];
    struct krc_new_topic topic = {krc_bytes_of(t->to_name), t->partition_count, -1,
                                  .configs = configs};
    const char *limit = t->saved.settings.count > 0 ? UNCONFIGURED : NO_LIMIT;
    int64_t size = krc_settings_number(&t->saved.settings, MESSAGE_MAX),
            largest = extremes_of(t).largest_record;
    char text[24];
    krc_error second;
    if (t->saved.replicas > 1)
        topic.replication_factor = (int16_t)krc_least(t->saved.replicas, t->facts.brokers);
    for (int i = 0; i < KEEPING; i++)
        add_config(&topic, keeping[i][0], keeping[i][1]);
    snprintf(text, sizeof text, "%lld", (long long)(size > largest ? size : largest));
    if (size > USUAL_MESSAGE_MAX || largest > USUAL_MESSAGE_MAX)
        add_config(&topic, MESSAGE_MAX, text);
    add_config(&topic, BEFORE_MAX, limit);
    add_config(&topic, AFTER_MAX, limit);
    int rc = krc_topic_create(r->client, t->facts.controller, &topic, only_validates, r->error);
    topic.config_count -= 2;
    add_config(&topic, DIFFERENCE_MAX, limit);
    if (rc == KRC_E_INVALID && (rc = krc_topic_create(r->client, t->facts.controller, &topic,
                                                      only_validates, &second)) != KRC_E_INVALID)
        rc = krc_return(rc, &second, r->error);
    if (rc < 0)
        krc_error_in(r->error, "cannot create topic %s", t->to_name);
    return rc;
}

/* Brokers learn of a new topic one by one. */
static int await_topic(krc_restore *r, const struct krc_restore_topic *t)
{
    int64_t deadline_ms = krc_loop_now_ms() + r->config->api_timeout_ms;
    int rc;
    do
        rc = krc_load_topics(r->logs, &t->to_name, 1, r->error);
    while (rc == KRC_E_NOT_FOUND && krc_loop_now_ms() < deadline_ms);
    return rc;
}

static int learn_settings(krc_restore *r, struct krc_restore_topic *t)
{
    int rc = krc_topic_read_settings(r->client, t->to_name, &r->arena, &t->settings, r->error);
    int64_t size = krc_settings_number(&t->settings, MESSAGE_MAX);
    t->batch_max = size > 0 ? (size_t)size : USUAL_MESSAGE_MAX;
    t->is_unconfigured |= krc_settings_contain(&t->settings, BEFORE_MAX, UNCONFIGURED) ||
                          krc_settings_contain(&t->settings, DIFFERENCE_MAX, UNCONFIGURED);
    if (rc != KRC_E_REFUSED && rc != KRC_E_UNSUPPORTED)
        return rc;
    return KRC_REPORT(r, WARNING, t->name,
                      "cannot check the retention and other settings of topic %s: %s", t->to_name,
                      r->error->message);
}

int krc_restore_prepare_topic(krc_restore *r, struct krc_restore_topic *t)
{
    if (t->facts.partitions > 0)
        return await_topic(r, t);
    KRC_TRY(create(r, t, false));
    KRC_TRY(await_topic(r, t));
    KRC_TRY(learn_settings(r, t));
    /* somebody else may have been faster, such as a consumer that creates topics */
    if (!krc_source_has(r->logs, t->to_name, t->partition_count - 1, &t->facts.id))
        return krc_fail(r->error, KRC_E_MISMATCH,
                        "somebody else has created topic %s meanwhile, with too few partitions",
                        t->to_name);
    t->facts.partitions = t->partition_count;
    KRC_TRY(krc_restore_check_settings(r, t));
    return krc_restore_refuse_obstacle(&r->findings, r->error);
}

/* ---- Checks ---------------------------------------------------------------------------------- */

static int check_new(krc_restore *r, struct krc_restore_topic *t)
{
    int rc = create(r, t, true);
    t->is_unconfigured = true;
    if (rc == KRC_E_REFUSED || rc == KRC_E_INVALID || rc == KRC_E_UNSUPPORTED)
        return KRC_REPORT(r, OBSTACLE, t->name, "%s", r->error->message);
    KRC_TRY(rc);
    if (t->saved.replicas > t->facts.brokers)
        KRC_TRY(KRC_REPORT(r, WARNING, t->name,
                           "topic %s had %d replicas, and gets %d, one for each broker", t->to_name,
                           (int)t->saved.replicas, (int)t->facts.brokers));
    if (t->saved.settings.count > 0)
        return KRC_OK;
    return KRC_REPORT(r, WARNING, "",
                      "topics without saved settings are created with the partitions that the "
                      "backup has, and without retention or compaction");
}

static int report_harm(krc_restore *r, const struct krc_restore_topic *t, const char *name,
                       const char *harm)
{
    const char *value = krc_settings_find(&t->settings, name)->value;
    return r->forces ? KRC_REPORT(r, WARNING, t->name, "topic %s has %s=%s, which will %s",
                                  t->to_name, name, value, harm)
                     : KRC_REPORT(r, OBSTACLE, t->name,
                                  "topic %s has %s=%s, which would %s; change that, or use %s",
                                  t->to_name, name, value, harm, r->force_label);
}

int krc_restore_check_settings(krc_restore *r, const struct krc_restore_topic *t)
{
    const struct krc_topic_settings *s = &t->settings;
    const struct krc_backup_part all = extremes_of(t);
    int64_t age = krc_now_ms() - all.oldest_ms, lead = all.newest_ms - krc_now_ms();
    const struct {
        const char *name;
        bool does_harm;
        const char *harm;
    } checks[] = {
        {"retention.ms", would_delete(t, s, "retention.ms"), "delete old records at once"},
        {"retention.bytes", would_delete(t, s, "retention.bytes"), "delete records at once"},
        {"message.timestamp.type",
         krc_settings_contain(s, "message.timestamp.type", "LogAppendTime"),
         "replace the timestamps"},
        {BEFORE_MAX, exceeds(age, s, BEFORE_MAX), "reject old records"},
        {AFTER_MAX, exceeds(lead, s, AFTER_MAX), "reject timestamps in the future"},
        {DIFFERENCE_MAX, exceeds(age > lead ? age : lead, s, DIFFERENCE_MAX),
         "reject some timestamps"},
        {MESSAGE_MAX, exceeds(all.largest_record, s, MESSAGE_MAX), "reject the largest record"},
    };
    for (size_t i = 0; i < sizeof checks / sizeof *checks; i++)
        if (checks[i].does_harm)
            KRC_TRY(report_harm(r, t, checks[i].name, checks[i].harm));
    if (krc_settings_contain(s, POLICY, "compact"))
        KRC_TRY(KRC_REPORT(r, WARNING, t->name,
                           "topic %s is compacted: it rejects records without a key, and an "
                           "interrupted restore may not be able to continue",
                           t->to_name));
    if (t->saved.settings.count > 0 && !t->is_unconfigured)
        KRC_TRY(KRC_REPORT(r, WARNING, t->name, "topic %s exists, and keeps its own settings",
                           t->to_name));
    return KRC_OK;
}

static int check_existing(krc_restore *r, struct krc_restore_topic *t)
{
    int has = (int)t->facts.partitions, needs = (int)t->partitions[t->count - 1].row.partition + 1;
    if (has < needs)
        KRC_TRY(KRC_REPORT(
            r, OBSTACLE, t->name,
            "topic %s has too few partitions: %d instead of %d; add some, or delete the topic",
            t->to_name, has, (int)t->partition_count));
    else if (t->saved.partitions > 0 && has != t->partition_count)
        KRC_TRY(KRC_REPORT(r, WARNING, t->name,
                           "topic %s has %d partitions instead of %d, so producers will send keys "
                           "to other partitions than before",
                           t->to_name, has, (int)t->partition_count));
    KRC_TRY(await_topic(r, t));
    return learn_settings(r, t);
}

static int check_saved(krc_restore *r, const struct krc_restore_topic *t)
{
    const struct krc_topic_settings *saved = &t->saved.settings;
    if (saved->count > 0 && (t->facts.rights & KRC_MAY_ALTER_CONFIGS) == 0)
        return KRC_REPORT(r, INCOMPLETE, t->name,
                          "topic %s does not get its saved settings: grant AlterConfigs on it",
                          t->to_name);
    for (size_t i = 0; i < saved->count && !r->forces; i++)
        if (would_delete(t, saved, saved->list[i].name))
            KRC_TRY(KRC_REPORT(r, WARNING, t->name,
                               "topic %s does not get its saved %s=%s, which would delete restored "
                               "records at once; set it later, or use %s",
                               t->to_name, saved->list[i].name, saved->list[i].value,
                               r->force_label));
    return KRC_OK;
}

int krc_restore_check_topic(krc_restore *r, struct krc_restore_topic *t)
{
    KRC_TRY(krc_topic_look_up(r->client, t->to_name, &t->facts, r->error));
    if ((t->facts.rights & KRC_MAY_WRITE) == 0)
        KRC_TRY(KRC_REPORT(r, OBSTACLE, t->name, "not authorized for topic %s: grant Write on it",
                           t->to_name));
    if (t->facts.rights == 0)
        return KRC_OK;
    if ((t->facts.rights & KRC_MAY_READ) == 0)
        KRC_TRY(krc_restore_report(
            &r->findings, t->saved.offsets != NULL ? KRC_SEVERITY_INCOMPLETE : KRC_SEVERITY_WARNING,
            t->name, r->error,
            "to continue after an interruption, and to restore groups, krc must "
            "read topic %s: grant Read on it",
            t->to_name));
    KRC_TRY(t->facts.partitions == 0 ? check_new(r, t) : check_existing(r, t));
    return t->is_unconfigured ? check_saved(r, t) : KRC_OK;
}

/* ---- The saved settings ---------------------------------------------------------------------- */

/* The order in which settings are applied.  No prefix of it deletes more than the whole does. */
enum stage {
    STAGE_OTHER,
    STAGE_COMPACTION, /* what compaction spares */
    STAGE_POLICY,
    STAGE_RETENTION,
    STAGE_LIMITS, /* last, as they show that the others are due */
    STAGE_COUNT
};

static enum stage stage_of(const char *name)
{
    static const struct {
        const char *name;
        enum stage stage;
    } stages[] = {
        {"min.compaction.lag.ms", STAGE_COMPACTION},
        {"delete.retention.ms", STAGE_COMPACTION},
        {POLICY, STAGE_POLICY},
        {"retention.ms", STAGE_RETENTION},
        {"retention.bytes", STAGE_RETENTION},
        {BEFORE_MAX, STAGE_LIMITS},
        {AFTER_MAX, STAGE_LIMITS},
        {DIFFERENCE_MAX, STAGE_LIMITS},
    };
    for (size_t i = 0; i < sizeof stages / sizeof *stages; i++)
        if (strcmp(name, stages[i].name) == 0)
            return stages[i].stage;
    return STAGE_OTHER;
}

/* Whether a stage deletes records that the saved topic kept, unless the stage before it is whole. */
static bool needs_previous(const struct krc_topic_settings *saved, enum stage stage)
{
    return stage == STAGE_POLICY ? krc_settings_contain(saved, POLICY, "compact")
                                 : stage == STAGE_RETENTION && !has_retention(saved);
}

/* What decides which records stay is restored even if the topic had it from its brokers: these may
 * have other defaults.  Throttles name the old cluster's brokers. */
static bool is_restored(const krc_restore *r, const struct krc_restore_topic *t,
                        const struct krc_topic_setting *s)
{
    const struct krc_topic_settings *saved = &t->saved.settings;
    int64_t actual = krc_settings_number(&t->settings, s->name);
    for (int i = 0; i < KEEPING; i++)
        if (strcmp(s->name, keeping[i][0]) == 0)
            return r->forces || !would_delete(t, saved, s->name);
    if (stage_of(s->name) == STAGE_COMPACTION && needs_previous(saved, STAGE_POLICY) &&
        actual >= 0 && actual < krc_settings_number(saved, s->name))
        return true;
    return s->is_override && strstr(s->name, ".throttled.replicas") == NULL;
}

static int list_changes(krc_restore *r, const struct krc_restore_topic *t,
                        struct krc_topic_settings *changes)
{
    const struct krc_topic_settings *saved = &t->saved.settings;
    for (enum stage stage = 0; stage < STAGE_COUNT; stage++)
        for (size_t i = 0; i < saved->count; i++)
            if (stage_of(saved->list[i].name) == stage && is_restored(r, t, &saved->list[i]))
                KRC_TRY(krc_settings_add(changes, saved->list[i], r->error));
    for (size_t i = 0; i < t->settings.count; i++) {
        const struct krc_topic_setting *now = &t->settings.list[i];
        if (strcmp(now->value, UNCONFIGURED) == 0 && krc_settings_find(changes, now->name) == NULL)
            KRC_TRY(
                krc_settings_add(changes, (struct krc_topic_setting){.name = now->name}, r->error));
    }
    return KRC_OK;
}

static bool is_rejection(int rc)
{
    return rc == KRC_E_INVALID || rc == KRC_E_REFUSED;
}

/* `lacking` has, for each stage, a setting that the topic did not get. */
static int apply_change(krc_restore *r, const struct krc_restore_topic *t,
                        const struct krc_topic_setting *s, const char *lacking[STAGE_COUNT])
{
    enum stage stage = stage_of(s->name);
    int rc;
    if (!needs_previous(&t->saved.settings, stage) || lacking[stage - 1] == NULL)
        rc = krc_topic_alter(r->client, t->to_name, s, 1, r->error);
    else if (stage == STAGE_RETENTION && krc_settings_number(&t->saved.settings, s->name) < 0)
        rc = KRC_OK; /* as it was created */
    else
        rc = krc_fail(r->error, KRC_E_REFUSED,
                      "without the saved %s, it would delete records that the topic kept; set "
                      "that first",
                      lacking[stage - 1]);
    if (!is_rejection(rc))
        return rc;
    lacking[stage] = s->name;
    return KRC_REPORT(r, INCOMPLETE, t->name, "topic %s does not get its saved %s: %s", t->to_name,
                      s->name, r->error->message);
}

/* The target may not know or allow all settings of the source; then it gets the others one by one. */
static int apply_changes(krc_restore *r, const struct krc_restore_topic *t,
                         const struct krc_topic_setting *list, size_t count)
{
    const char *lacking[STAGE_COUNT] = {0};
    int rc = krc_topic_alter(r->client, t->to_name, list, count, r->error);
    if (!is_rejection(rc))
        return rc;
    for (size_t i = 0; i < count; i++)
        KRC_TRY(apply_change(r, t, &list[i], lacking));
    return KRC_OK;
}

int krc_restore_configure_topic(krc_restore *r, struct krc_restore_topic *t)
{
    struct krc_topic_settings changes = {0};
    if (!t->is_unconfigured || t->saved.settings.count == 0 ||
        (t->facts.rights & KRC_MAY_ALTER_CONFIGS) == 0)
        return KRC_OK;
    int rc = learn_settings(r, t);
    if (rc >= 0)
        rc = list_changes(r, t, &changes);
    if (rc >= 0)
        rc = apply_changes(r, t, changes.list, changes.count);
    free(changes.list);
    t->is_unconfigured = rc < 0;
    return rc;
}
