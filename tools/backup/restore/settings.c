/*
 * Decides which settings a topic gets during and after a restore.
 *
 * Only a standby's store records who has created a topic.  Each run works out the wanted settings and the
 * holds from the backup, and compares them with what the topic has.
 */
#include "backup/restore/settings.h"

#include "base/clock.h"

#define OLD_MARKER "9223372036854775806" /* a43ab9e3's limit on timestamps until it had finished */
#define NO_LIMIT "9223372036854775807"
#define BEFORE_MAX "message.timestamp.before.max.ms"
#define AFTER_MAX "message.timestamp.after.max.ms"
#define DIFFERENCE_MAX "message.timestamp.difference.max.ms" /* both, before Kafka 3.6 */
#define LAG_MIN "min.compaction.lag.ms"
#define LAG_MAX "max.compaction.lag.ms"
#define TIME_TYPE "message.timestamp.type"
#define POLICY "cleanup.policy"
#define MESSAGE_MAX "max.message.bytes"

enum { USUAL_MESSAGE_MAX = 1048588, KEEPING = 4, SOON_MS = 3600000 };

/* What decides which records stay.  A restore always sets these, as brokers differ in their defaults. */
static const char *const keeping[KEEPING][2] = {{"retention.ms", "-1"},
                                                {"retention.bytes", "-1"},
                                                {POLICY, "delete"},
                                                {TIME_TYPE, "CreateTime"}};

/* The extremes of its partitions. */
static struct krc_input_part extremes_of(const struct krc_restore_topic *t)
{
    struct krc_input_part all = {.oldest_ms = INT64_MAX, .newest_ms = -1};
    for (size_t i = 0; i < t->count; i++) {
        const struct krc_input_part *part = t->partitions[i].part;
        all.oldest_ms =
            part->oldest_ms < 0 ? all.oldest_ms : krc_least(all.oldest_ms, part->oldest_ms);
        all.newest_ms = krc_greatest(all.newest_ms, part->newest_ms);
        all.bytes = krc_greatest(all.bytes, part->bytes);
        all.largest_batch = krc_greatest(all.largest_batch, part->largest_batch);
        all.largest_record = krc_greatest(all.largest_record, part->largest_record);
    }
    return all;
}

static bool exceeds(int64_t number, const struct krc_topic_settings *settings, const char *name)
{
    int64_t limit = krc_settings_number(settings, name);
    return limit >= 0 && number > limit;
}

bool krc_retention_would_delete(const struct krc_restore_topic *t,
                                const struct krc_topic_settings *settings, const char *name)
{
    struct krc_topic_retention retention = krc_retention_of(settings);
    const struct krc_input_part all = extremes_of(t);
    retention.ms = strcmp(name, "retention.ms") == 0 ? retention.ms : -1;
    retention.bytes = strcmp(name, "retention.bytes") == 0 ? retention.bytes : -1;
    /* The first batch has at least one of the bytes. */
    return krc_is_overdue(&retention, all.oldest_ms, all.bytes - 1, krc_now_ms());
}

/* Like krc_retention_would_delete, but ignores the overdue records that the restore gives up. */
static bool would_delete_needed(const struct krc_restore_topic *t,
                                const struct krc_topic_settings *settings, const char *name)
{
    int64_t saved = krc_settings_number(&t->wanted, name);
    return krc_retention_would_delete(t, settings, name) &&
           (!t->overdue.are_given_up || saved < 0 || exceeds(saved, settings, name));
}

bool krc_restore_exceeds_retention_bytes(const struct krc_restore_topic *t)
{
    return would_delete_needed(t, &t->settings, "retention.bytes");
}

bool krc_restore_nears_retention_bytes(const struct krc_restore_topic *t)
{
    int64_t twice = 2 * extremes_of(t).bytes;
    return exceeds(twice, &t->settings, "retention.bytes") ||
           exceeds(twice, &t->wanted, "retention.bytes");
}

static bool is_limited(const struct krc_topic_settings *settings, const char *name)
{
    return exceeds(INT64_MAX - 1, settings, name);
}

static int64_t message_max_of(const struct krc_topic_settings *settings)
{
    int64_t size = krc_settings_number(settings, MESSAGE_MAX);
    return size > 0 ? size : USUAL_MESSAGE_MAX;
}

/* A batch must also fit into a segment. */
static bool is_segment_size(const char *name)
{
    return strcmp(name, "segment.bytes") == 0 || strcmp(name, "internal.segment.bytes") == 0;
}

size_t krc_settings_batch_max(const struct krc_topic_settings *settings)
{
    int64_t size = message_max_of(settings);
    for (size_t i = 0; i < settings->count; i++) {
        const char *name = settings->list[i].name;
        if (is_segment_size(name) && exceeds(size, settings, name))
            size = krc_settings_number(settings, name);
    }
    return (size_t)size;
}

/* The first value for a name stands. */
static int propose(krc_restore *r, struct krc_topic_settings *to, const char *name,
                   const char *value)
{
    return krc_settings_find(to, name) != NULL
               ? KRC_OK
               : krc_settings_add(to, (struct krc_topic_setting){name, value, true}, r->error);
}

static int propose_number(krc_restore *r, struct krc_topic_settings *to, const char *name,
                          int64_t number)
{
    const char *text;
    KRC_TRY(krc_arena_format(&r->arena, &text, r->error, "%lld", (long long)number));
    return propose(r, to, name, text);
}

static int propose_keeping(krc_restore *r, struct krc_topic_settings *to)
{
    for (int i = 0; i < KEEPING; i++)
        KRC_TRY(propose(r, to, keeping[i][0], keeping[i][1]));
    return KRC_OK;
}

/* ---- The wanted settings --------------------------------------------------------------------- */

/* The order in which settings are applied.  No prefix of it deletes more than the whole does. */
enum stage {
    STAGE_OTHER,
    STAGE_COMPACTION, /* what compaction spares */
    STAGE_POLICY,
    STAGE_RETENTION,
    STAGE_LAG_MAX, /* brokers reject one below the minimum */
    STAGE_LIMITS,  /* last, because of OLD_MARKER */
    STAGE_COUNT
};

static enum stage stage_of(const char *name)
{
    static const struct {
        const char *name;
        enum stage stage;
    } stages[] = {
        {LAG_MIN, STAGE_COMPACTION},
        {"delete.retention.ms", STAGE_COMPACTION},
        {POLICY, STAGE_POLICY},
        {"retention.ms", STAGE_RETENTION},
        {"retention.bytes", STAGE_RETENTION},
        {LAG_MAX, STAGE_LAG_MAX},
        {BEFORE_MAX, STAGE_LIMITS},
        {AFTER_MAX, STAGE_LIMITS},
        {DIFFERENCE_MAX, STAGE_LIMITS},
    };
    for (size_t i = 0; i < sizeof stages / sizeof *stages; i++)
        if (strcmp(name, stages[i].name) == 0)
            return stages[i].stage;
    return STAGE_OTHER;
}

bool krc_restore_setting_needs(const struct krc_restore_topic *t, const char *name,
                               const char *other)
{
    if (stage_of(name) == STAGE_POLICY)
        return stage_of(other) == STAGE_COMPACTION && krc_settings_compact(&t->wanted);
    return stage_of(name) == STAGE_RETENTION && stage_of(other) == STAGE_POLICY &&
           !krc_retention_of(&t->wanted).deletes;
}

/* Whether records depend on it.  Then it is wanted even if the topic had it from its brokers. */
static bool is_essential(const struct krc_topic_settings *settings, const char *name)
{
    for (int i = 0; i < KEEPING; i++)
        if (strcmp(name, keeping[i][0]) == 0)
            return true;
    if (strcmp(name, MESSAGE_MAX) == 0)
        return message_max_of(settings) > USUAL_MESSAGE_MAX;
    return stage_of(name) == STAGE_COMPACTION && krc_settings_compact(settings);
}

bool krc_setting_is_restored(const struct krc_topic_settings *saved,
                             const struct krc_topic_setting *s)
{
    return is_essential(saved, s->name) || (s->is_override && !krc_setting_names_brokers(s->name));
}

int krc_restore_want_settings(krc_restore *r, struct krc_restore_topic *t)
{
    const struct krc_topic_settings *saved = &t->saved.settings;
    for (size_t i = 0; i < saved->count; i++) {
        const struct krc_topic_setting *s = &saved->list[i];
        if (krc_setting_is_obsolete(s->name) && t->settings.count > 0 &&
            krc_settings_find(&t->settings, s->name) == NULL)
            continue;
        if (krc_setting_is_restored(saved, s))
            KRC_TRY(propose(r, &t->wanted, s->name, s->value));
    }
    return propose_keeping(r, &t->wanted);
}

/* ---- Holds ----------------------------------------------------------------------------------- */

static int hold_retention(krc_restore *r, const struct krc_restore_topic *t,
                          const struct krc_topic_settings *s, enum krc_holds holds,
                          struct krc_topic_settings *to)
{
    const struct krc_input_part all = extremes_of(t);
    const struct {
        const char *name;
        int64_t used, margin;
    } kinds[] = {{"retention.ms", krc_now_ms() - all.oldest_ms, SOON_MS},
                 {"retention.bytes", all.bytes, all.bytes}}; /* rebuilt batches may be larger */
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        const char *name = kinds[i].name;
        int64_t soon = kinds[i].used + kinds[i].margin;
        if (holds == KRC_HOLDS_AMPLE && exceeds(soon, s, name))
            KRC_TRY(propose(r, to, name, "-1"));
        else if (exceeds(kinds[i].used, s, name))
            KRC_TRY(propose_number(r, to, name, soon + krc_settings_number(s, name)));
    }
    return KRC_OK;
}

/* Adds the holds for a topic with the settings `s`, except for limits on timestamps.  Compaction
 * loses nothing, but the next run could not compare the log with the backup. */
static int add_holds(krc_restore *r, const struct krc_restore_topic *t,
                     const struct krc_topic_settings *s, enum krc_holds holds,
                     struct krc_topic_settings *to)
{
    const struct krc_input_part all = extremes_of(t);
    if (holds == KRC_HOLDS_KEEPING || (t->lacks_keys && krc_settings_compact(s))) {
        KRC_TRY(propose_keeping(r, to));
    } else if (holds == KRC_HOLDS_AMPLE && krc_settings_compact(s)) {
        KRC_TRY(propose(r, to, LAG_MIN, NO_LIMIT));
        if (is_limited(s, LAG_MAX))
            KRC_TRY(propose(r, to, LAG_MAX, NO_LIMIT));
    }
    if (krc_retention_of(s).deletes &&
        !(holds == KRC_HOLDS_FORCED && (r->forces || t->overdue.are_given_up)))
        KRC_TRY(hold_retention(r, t, s, holds, to));
    if (krc_settings_have(s, TIME_TYPE, "LogAppendTime"))
        KRC_TRY(propose(r, to, TIME_TYPE, "CreateTime"));
    int64_t size = all.largest_record;
    if (holds == KRC_HOLDS_AMPLE && size < USUAL_MESSAGE_MAX &&
        all.largest_batch > message_max_of(s) / 2)
        size = USUAL_MESSAGE_MAX;
    return size > message_max_of(s) ? propose_number(r, to, MESSAGE_MAX, size) : KRC_OK;
}

/* The survey has not seen each timestamp, so any limit on old ones may do harm. */
int krc_restore_list_holds(krc_restore *r, struct krc_restore_topic *t, enum krc_holds holds)
{
    const struct krc_topic_settings *s = &t->settings;
    const struct krc_input_part all = extremes_of(t);
    int64_t lead = all.newest_ms - krc_now_ms();
    int64_t age = holds == KRC_HOLDS_AMPLE ? INT64_MAX - 1 : krc_now_ms() - all.oldest_ms;
    t->changes.count = 0;
    if (exceeds(age, s, BEFORE_MAX))
        KRC_TRY(propose(r, &t->changes, BEFORE_MAX, NO_LIMIT));
    if (exceeds(lead, s, AFTER_MAX))
        KRC_TRY(propose(r, &t->changes, AFTER_MAX, NO_LIMIT));
    if (exceeds(age > lead ? age : lead, s, DIFFERENCE_MAX))
        KRC_TRY(propose(r, &t->changes, DIFFERENCE_MAX, NO_LIMIT));
    return add_holds(r, t, s, holds, &t->changes);
}

/* ---- A new topic ----------------------------------------------------------------------------- */

static bool may_meet_limits(const struct krc_restore_topic *t)
{
    const struct krc_topic_settings *saved = &t->saved.settings;
    return saved->count == 0 || extremes_of(t).newest_ms > krc_now_ms() ||
           is_limited(saved, BEFORE_MAX) || is_limited(saved, DIFFERENCE_MAX);
}

/* Whether the topic might reject records with this wanted setting. */
static bool must_come_last(const struct krc_restore_topic *t, const char *name)
{
    if (is_segment_size(name))
        return exceeds(extremes_of(t).largest_batch, &t->wanted, name);
    if (strcmp(name, "min.insync.replicas") == 0)
        return krc_settings_number(&t->wanted, name) >
               krc_least(t->replicas > 0 ? t->replicas : 1, t->facts.brokers);
    return strcmp(name, "message.format.version") == 0 ||
           (stage_of(name) == STAGE_LIMITS && may_meet_limits(t));
}

bool krc_restore_setting_is_urgent(const struct krc_restore_topic *t, const char *name)
{
    static const char *const prefixes[] = {"compression.", "remote.storage.", "local.retention.",
                                           "min.insync."};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return !must_come_last(t, name);
    return false;
}

/* A rejection does not say which setting is to blame.  So each kind of holds is offered with all
 * wanted settings and with the essential ones, and each of those with each way to lift the limits. */
int krc_restore_offer_settings(krc_restore *r, struct krc_restore_topic *t, int number)
{
    static const char *const limits[][3] = {{BEFORE_MAX, AFTER_MAX}, {DIFFERENCE_MAX}, {NULL}};
    int ways = may_meet_limits(t) ? 3 : 1, holds = number / ways / 2;
    bool has_all = number / ways % 2 == 0;
    if (holds > KRC_HOLDS_KEEPING)
        return 0;
    t->initial.count = 0;
    KRC_TRY(add_holds(r, t, &t->wanted, (enum krc_holds)holds, &t->initial));
    for (const char *const *name = limits[number % ways]; ways > 1 && *name != NULL; name++)
        KRC_TRY(propose(r, &t->initial, *name, NO_LIMIT));
    const struct krc_topic_settings *basis = holds == KRC_HOLDS_KEEPING ? &t->initial : &t->wanted;
    for (size_t i = 0; i < t->wanted.count; i++) {
        const struct krc_topic_setting *s = &t->wanted.list[i];
        if (has_all ? !must_come_last(t, s->name) : is_essential(basis, s->name))
            KRC_TRY(propose(r, &t->initial, s->name, s->value));
    }
    return 1;
}

/* ---- An existing topic ----------------------------------------------------------------------- */

static bool has_old_marker(const struct krc_topic_settings *settings)
{
    return krc_settings_have(settings, BEFORE_MAX, OLD_MARKER) ||
           krc_settings_have(settings, DIFFERENCE_MAX, OLD_MARKER);
}

/* Finite holds depend on the time, and on the size that the backup had. */
static bool is_hold(const struct krc_restore_topic *t, const struct krc_topic_setting *s,
                    const struct krc_topic_settings *ample)
{
    int64_t number = krc_settings_number(&t->settings, s->name);
    if (stage_of(s->name) == STAGE_LIMITS)
        return number == INT64_MAX;
    if (stage_of(s->name) == STAGE_RETENTION && t->others != KRC_OTHERS_EMPTY)
        return number < 0 || exceeds(number, &t->wanted, s->name);
    if (strcmp(s->name, MESSAGE_MAX) == 0)
        return number > message_max_of(&t->wanted) && number <= krc_settings_number(ample, s->name);
    return krc_settings_have(ample, s->name, s->value) ||
           (krc_retention_would_delete(t, &t->wanted, s->name) &&
            exceeds(number, &t->wanted, s->name));
}

static bool overrides_keeping(const struct krc_restore_topic *t)
{
    for (int i = 0; i < KEEPING; i++) {
        const struct krc_topic_setting *s = krc_settings_find(&t->settings, keeping[i][0]);
        if (s == NULL || !s->is_override)
            return false;
    }
    return true;
}

/* By this run.  Some services add settings of their own. */
static bool is_as_created(const struct krc_restore_topic *t)
{
    return t->initial.count > 0 && krc_settings_include(&t->settings, &t->initial);
}

static bool has_only_ours(const struct krc_restore_topic *t, const struct krc_topic_settings *ample)
{
    for (size_t i = 0; i < t->settings.count; i++) {
        const struct krc_topic_setting *s = &t->settings.list[i];
        if (s->is_override && !krc_settings_have(&t->wanted, s->name, s->value) &&
            !is_hold(t, s, ample))
            return false;
    }
    return true;
}

/* As a run leaves it that was interrupted under the last kind of holds, or could not lift them. */
static bool is_kept_from_compaction(const struct krc_restore_topic *t)
{
    for (int i = 0; i < KEEPING; i++)
        if (!krc_settings_have(&t->settings, keeping[i][0], keeping[i][1]))
            return false;
    return krc_settings_compact(&t->wanted);
}

int krc_restore_recognise_settings(krc_restore *r, const struct krc_restore_topic *t)
{
    struct krc_topic_settings ample = {0};
    if (t->saved.settings.count == 0)
        return 0;
    if (has_old_marker(&t->settings) || is_as_created(t) || krc_restore_follows_settings(r, t))
        return 1;
    int rc = add_holds(r, t, &t->wanted, KRC_HOLDS_AMPLE, &ample);
    if (rc >= 0 && is_kept_from_compaction(t))
        rc = propose_keeping(r, &ample);
    if (rc >= 0)
        rc = overrides_keeping(t) && has_only_ours(t, &ample);
    free(ample.list);
    return rc;
}

/* Nothing tells the age and size of records that this run does not restore.  So they get no stricter
 * retention than it has found. */
static bool may_delete_others(const struct krc_restore_topic *t, const char *name)
{
    int64_t found = strcmp(name, "retention.ms") == 0 ? t->found_ms : t->found_bytes;
    return t->others != KRC_OTHERS_EMPTY && stage_of(name) == STAGE_RETENTION &&
           krc_retention_of(&t->wanted).deletes &&
           exceeds(found < 0 ? INT64_MAX : found, &t->wanted, name);
}

static int change_to_wanted(krc_restore *r, struct krc_restore_topic *t,
                            const struct krc_topic_setting *s)
{
    if (may_delete_others(t, s->name))
        return KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                          "topic %s does not get its saved %s=%s, which may delete records in its "
                          "other partitions; set it later, or restore all partitions",
                          t->to_name, s->name, s->value);
    bool is_longer = exceeds(krc_settings_number(&t->wanted, s->name), &t->settings, s->name);
    if (r->forces || is_longer || !would_delete_needed(t, &t->wanted, s->name))
        return propose(r, &t->changes, s->name, s->value);
    if (t->overdue.objection != NULL)
        return KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                          "topic %s does not get its saved %s=%s, which would delete restored "
                          "records at once (%s); set it after the records are consumed",
                          t->to_name, s->name, s->value, t->overdue.objection);
    return KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                      "topic %s does not get its saved %s=%s, which would delete restored records "
                      "at once; set it after the records are consumed; %s sets it if they were "
                      "already past retention, and consumed, at the restore point; %s sets it now, "
                      "and also rewinds groups that are further on in the target",
                      t->to_name, s->name, s->value, r->retention_label, r->force_label);
}

int krc_restore_list_changes(krc_restore *r, struct krc_restore_topic *t,
                             const struct krc_topic_settings *actual)
{
    t->changes.count = 0;
    for (enum stage stage = 0; stage < STAGE_COUNT; stage++) {
        for (size_t i = 0; i < t->wanted.count; i++) {
            const struct krc_topic_setting *s = &t->wanted.list[i];
            if (stage_of(s->name) == stage && !krc_settings_have(actual, s->name, s->value))
                KRC_TRY(change_to_wanted(r, t, s));
        }
        for (size_t i = 0; stage != STAGE_OTHER && i < actual->count; i++) {
            const struct krc_topic_setting *s = &actual->list[i];
            if (stage_of(s->name) == stage && s->is_override && !is_limited(actual, s->name) &&
                krc_settings_find(&t->wanted, s->name) == NULL)
                KRC_TRY(propose(r, &t->changes, s->name, NULL));
        }
    }
    for (size_t i = 0; i < t->dropped.count; i++)
        KRC_TRY(propose(r, &t->changes, t->dropped.list[i].name, NULL));
    return KRC_OK;
}

/* ---- Logs that have other settings than the topic shows -------------------------------------- */

bool krc_restore_keeps_timestamps(const struct krc_restore_topic *t)
{
    return krc_settings_have(&t->settings, TIME_TYPE, "CreateTime");
}

bool krc_restore_holds_retention(const struct krc_restore_topic *t)
{
    static const char *const names[] = {"retention.ms", "retention.bytes"};
    bool holds = false;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        holds |= would_delete_needed(t, &t->wanted, names[i]) &&
                 !krc_retention_would_delete(t, &t->settings, names[i]);
    return holds && t->converges;
}

bool krc_restore_contradicts_settings(const struct krc_restore_topic *t, int16_t code, size_t bytes)
{
    const struct krc_topic_settings *s = &t->settings;
    if (code == KRC_KAFKA_MESSAGE_TOO_LARGE)
        return (int64_t)bytes <= krc_settings_number(s, MESSAGE_MAX);
    if (code == KRC_KAFKA_INVALID_RECORD)
        return t->lacks_keys && s->count > 0 && !krc_settings_compact(s);
    const struct krc_input_part all = extremes_of(t);
    int64_t age = krc_now_ms() - all.oldest_ms, lead = all.newest_ms - krc_now_ms();
    return code == KRC_KAFKA_INVALID_TIMESTAMP && s->count > 0 && !exceeds(age, s, BEFORE_MAX) &&
           !exceeds(lead, s, AFTER_MAX) && !exceeds(krc_greatest(age, lead), s, DIFFERENCE_MAX);
}

bool krc_restore_changes_protect_records(const struct krc_restore_topic *t)
{
    for (int i = 0; i < KEEPING; i++)
        if (krc_settings_find(&t->changes, keeping[i][0]) != NULL)
            return true;
    return false;
}

/* ---- Findings -------------------------------------------------------------------------------- */

static int report_harm(krc_restore *r, const struct krc_restore_topic *t, const char *name,
                       const char *harm)
{
    const char *value = krc_settings_find(&t->settings, name)->value;
    if (!r->forces && r->wants_saved_retention && stage_of(name) == STAGE_RETENTION)
        return KRC_REPORT(r, TARGET_REFUSES, KRC_IN_TOPIC(t->name),
                          "topic %s has %s=%s, which would %s (%s); set it to -1 until the "
                          "records are consumed",
                          t->to_name, name, value, harm,
                          t->overdue.objection != NULL ? t->overdue.objection
                                                       : "the saved retention keeps more records");
    if (!r->forces && stage_of(name) == STAGE_RETENTION &&
        krc_settings_have(&t->wanted, name, value))
        KRC_TRY(KRC_REPORT(r, NOTE, KRC_NOWHERE,
                           "%s accepts a topic's saved retention, if the records that it deletes "
                           "were already past retention, and consumed, at the restore point",
                           r->retention_label));
    return r->forces
               ? KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                            "topic %s has %s=%s, which will %s", t->to_name, name, value, harm)
               : KRC_REPORT(
                     r, TARGET_REFUSES, KRC_IN_TOPIC(t->name),
                     "topic %s has %s=%s, which would %s; change that setting; %s accepts this "
                     "effect, and also rewinds groups that are further on in the target",
                     t->to_name, name, value, harm, r->force_label);
}

int krc_restore_check_settings(krc_restore *r, const struct krc_restore_topic *t)
{
    const struct krc_topic_settings *s = &t->settings;
    const struct krc_input_part all = extremes_of(t);
    int64_t age = krc_now_ms() - all.oldest_ms, lead = all.newest_ms - krc_now_ms();
    const struct {
        const char *name;
        bool does_harm;
        const char *harm;
    } checks[] = {
        {"retention.ms", would_delete_needed(t, s, "retention.ms"), "delete old records at once"},
        {"retention.bytes", would_delete_needed(t, s, "retention.bytes"), "delete records at once"},
        {TIME_TYPE, krc_settings_contain(s, TIME_TYPE, "LogAppendTime"), "replace the timestamps"},
        {BEFORE_MAX, exceeds(age, s, BEFORE_MAX), "reject old records"},
        {AFTER_MAX, exceeds(lead, s, AFTER_MAX), "reject timestamps in the future"},
        {DIFFERENCE_MAX, exceeds(age > lead ? age : lead, s, DIFFERENCE_MAX),
         "reject some timestamps"},
        {MESSAGE_MAX, exceeds(all.largest_record, s, MESSAGE_MAX), "reject the largest record"},
    };
    for (size_t i = 0; i < sizeof checks / sizeof *checks; i++)
        if (checks[i].does_harm)
            KRC_TRY(report_harm(r, t, checks[i].name, checks[i].harm));
    if (!krc_settings_compact(s) || krc_settings_have(s, LAG_MIN, NO_LIMIT))
        return KRC_OK;
    enum krc_found kind =
        krc_settings_compact(&t->wanted) ? KRC_FOUND_NOTE : KRC_FOUND_TARGET_DIFFERS;
    return krc_report(&r->findings, kind, KRC_IN_TOPIC(t->name), r->error,
                      "topic %s is compacted: it rejects records without a key", t->to_name);
}

int krc_restore_report_differences(krc_restore *r, const struct krc_restore_topic *t)
{
    for (size_t i = 0; t->settings.count > 0 && i < t->saved.settings.count; i++) {
        const struct krc_topic_setting *s = &t->saved.settings.list[i];
        const struct krc_topic_setting *actual = krc_settings_find(&t->settings, s->name);
        bool matters = krc_settings_find(&t->wanted, s->name) != NULL ||
                       (actual != NULL && actual->is_override);
        if (matters && !krc_settings_have(&t->settings, s->name, s->value))
            KRC_TRY(KRC_REPORT(
                r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                "topic %s exists, and keeps its own settings: %s is %s, and was saved as %s",
                t->to_name, s->name, actual == NULL ? "not set" : actual->value, s->value));
    }
    return KRC_OK;
}
