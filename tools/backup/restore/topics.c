/*
 * Checks, creates and configures the target's topics.  Each step asks for all of them together.
 */
#include "admin/calls.h"
#include "backup/restore/changed_settings.h"
#include "backup/restore/creation.h"
#include "backup/restore/differences.h"
#include "backup/restore/overdue.h"
#include "backup/restore/own_point.h"
#include "backup/restore/packing.h"
#include "backup/restore/settings.h"
#include "backup/restore/standby.h"
#include "consumer/driver/client.h"

enum {
    WATCH_MS = 1000,
    SETTLE_MS = WATCH_MS, /* any longer, and a run that watches would overlook one that waits */
    WAITS_MAX = 6,
};

typedef int topic_step(krc_restore *r, struct krc_restore_topic *t);

static int for_topics(krc_restore *r, topic_step *step)
{
    for (size_t i = 0; i < r->topic_count; i++)
        KRC_TRY(step(r, &r->topics[i]));
    return KRC_OK;
}

static bool may_alter(const krc_restore *r, const struct krc_restore_topic *t)
{
    return t->converges && r->has_alter_api && (t->facts.rights & KRC_MAY_ALTER_CONFIGS) != 0;
}

static bool gains_partitions(const krc_restore *r, const struct krc_restore_topic *t)
{
    return krc_restore_follows(r, t) && t->facts.partitions < t->partition_count;
}

/* ---- Calls ----------------------------------------------------------------------------------- */

/* Returns how many were queued. */
static int send_queued(krc_restore *r)
{
    int count = 0;
    for (size_t i = 0; i < r->topic_count; i++)
        count += r->calls[i].verb != KRC_TOPIC_SKIP;
    KRC_TRY(krc_call_topics(r->client, r->calls, r->topic_count, &r->arena, r->error));
    return count;
}

/* Brokers learn of a new topic one by one, and the client keeps asking for one that it wants. */
static int await_leaders(krc_restore *r, const char *name, uint64_t old_generation)
{
    struct krc_metadata *metadata = &r->client->cluster.metadata;
    int64_t deadline_ms = krc_loop_now_ms() + r->config->api_timeout_ms;
    const struct krc_topic *topic = krc_topic_find(metadata, krc_bytes_of(name));
    int rc = KRC_OK;
    while (metadata->generation == old_generation)
        KRC_TRY(krc_client_wait(r->client, deadline_ms, "there was no response", r->error));
    while (rc >= 0 && krc_topic_has_error(topic) && !krc_topic_is_refused(topic))
        rc = krc_client_wait(r->client, deadline_ms, "a topic is missing", r->error);
    if (rc == KRC_E_TIMEOUT || (rc >= 0 && !krc_source_has(r->logs, name, 0, NULL)))
        return krc_load_topics(r->logs, &name, 1, r->error); /* which says why */
    return rc;
}

/* Sends the queued calls, and with them a request for the topics' leaders. */
static int send_and_await_topics(krc_restore *r, bool also_new)
{
    struct krc_metadata *metadata = &r->client->cluster.metadata;
    uint64_t generation = metadata->generation;
    const struct krc_restore_topic *end = r->topics + r->topic_count;
    for (const struct krc_restore_topic *t = r->topics; t < end; t++)
        if (also_new || !krc_restore_creates(t)) {
            if (krc_topic_want(metadata, t->to_name) == NULL)
                return krc_fail_nomem(r->error, strlen(t->to_name));
            krc_metadata_want(metadata);
        }
    KRC_TRY(send_queued(r));
    for (const struct krc_restore_topic *t = r->topics; t < end; t++)
        if (also_new || !krc_restore_creates(t))
            KRC_TRY(await_leaders(r, t->to_name, generation));
    return KRC_OK;
}

static int report_unchecked(krc_restore *r, const struct krc_restore_topic *t, const char *why)
{
    return KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                      "cannot check the retention and other settings of topic %s: %s", t->to_name,
                      why);
}

/* A query for the last stable offset and one for the end of each partition that is not selected. */
static size_t name_other_partitions(const struct krc_restore_topic *t,
                                    struct krc_offset_query *queries)
{
    size_t count = 0, selected = 0;
    for (int32_t i = 0; i < t->facts.partitions; i++) {
        if (selected < t->count && t->partitions[selected].row.partition == i) {
            selected++;
            continue;
        }
        queries[count++] = (struct krc_offset_query){t->to_name, i, .kind = KRC_LAST_STABLE_OFFSET};
        queries[count++] = (struct krc_offset_query){t->to_name, i, .kind = KRC_HIGH_WATERMARK};
    }
    return count;
}

/* Settings hold for the whole topic, and other runs may restore its other partitions. */
static int look_at_others(krc_restore *r, struct krc_restore_topic *t)
{
    size_t most = 2 * (size_t)t->facts.partitions;
    if (t->saved.settings.count == 0 || t->count >= (size_t)t->facts.partitions)
        return KRC_OK;
    struct krc_offset_query *q = calloc(most, sizeof *q);
    if (q == NULL)
        return krc_fail_nomem(r->error, most * sizeof *q);
    size_t count = name_other_partitions(t, q);
    int rc = krc_list_offsets(r->logs, q, count, r->error);
    bool is_filled = false, is_busy = false;
    t->others_ends = 0;
    for (size_t i = 0; i < count; i += 2) {
        is_filled |= q[i + 1].offset != 0 || q[i + 1].error.code < 0;
        t->others_ends += (uint64_t)q[i + 1].offset;
        is_busy |= q[i].offset >= 0 && q[i].offset < q[i + 1].offset;
    }
    t->others = is_busy ? KRC_OTHERS_BUSY : is_filled ? KRC_OTHERS_FILLED : KRC_OTHERS_EMPTY;
    free(q);
    return rc;
}

static int learn_settings(krc_restore *r, struct krc_restore_topic *t)
{
    t->found_ms = krc_settings_number(&t->settings, "retention.ms");
    t->found_bytes = krc_settings_number(&t->settings, "retention.bytes");
    int rc = krc_restore_recognise_settings(r, t);
    KRC_TRY(rc);
    t->converges = rc;
    t->has_stale_logs = false;
    return t->call->refusal.code < 0 ? report_unchecked(r, t, t->call->refusal.message) : KRC_OK;
}

/* ---- The plan -------------------------------------------------------------------------------- */

static int check_rights(krc_restore *r, struct krc_restore_topic *t)
{
    KRC_TRY(krc_return(t->call->refusal.code, &t->call->refusal, r->error));
    if ((t->facts.rights & KRC_MAY_WRITE) == 0)
        KRC_TRY(KRC_REPORT(r, TARGET_REFUSES, KRC_IN_TOPIC(t->name),
                           "not authorized for topic %s: grant Write on it", t->to_name));
    if ((t->facts.rights & KRC_MAY_READ) == 0)
        KRC_TRY(krc_report(&r->findings,
                           t->saved.offsets != NULL && krc_input_wants_groups(&r->backup)
                               ? KRC_FOUND_GROUPS_MISSING
                               : KRC_FOUND_TARGET_DIFFERS,
                           KRC_IN_TOPIC(t->name), r->error,
                           "to continue after an interruption, and to restore groups, krc must "
                           "read topic %s: grant Read on it",
                           t->to_name));
    if (krc_restore_creates(t) && (t->facts.rights & KRC_MAY_DESCRIBE_CONFIGS) == 0)
        return report_unchecked(r, t, "not authorized for this topic: grant DescribeConfigs on it");
    return KRC_OK;
}

/* Records cannot show either fault for certain, because the target may have deleted or compacted them. */
static int check_standby_topic(krc_restore *r, struct krc_restore_topic *t)
{
    if (!krc_restore_follows(r, t))
        return KRC_OK;
    if (krc_is_other_topic(&t->earlier.original_id, &t->partitions->part->topic_id))
        return KRC_REPORT(r, RECORDS_DIFFER, KRC_IN_TOPIC(t->name),
                          "the original topic %s was deleted and recreated", t->name);
    for (const struct krc_restore_partition *p = t->partitions; p < t->partitions + t->count; p++)
        if (p->part->in_point != NULL && p->part->in_point->may_lack_tombstones)
            return KRC_REPORT(r, TARGET_REFUSES, KRC_IN_TOPIC(t->name),
                              "the backup of topic %s may have missed tombstones; back up with "
                              "--full-every, and restore again",
                              t->name);
    if (gains_partitions(r, t))
        krc_queue_call(t, KRC_TOPIC_VALIDATE_GROWTH, NULL);
    return KRC_OK;
}

static int report_growth(krc_restore *r, const struct krc_restore_topic *t)
{
    if (t->call->refusal.code < 0)
        return KRC_REPORT(r, TARGET_REFUSES, KRC_IN_TOPIC(t->name),
                          "cannot add partitions to topic %s: %s; you can also raise its partition "
                          "count to %d yourself",
                          t->to_name, t->call->refusal.message, (int)t->partition_count);
    return KRC_REPORT(r, NOTE, KRC_IN_TOPIC(t->name), "topic %s grows from %d to %d partitions",
                      t->to_name, (int)t->facts.partitions, (int)t->partition_count);
}

static int check_existing(krc_restore *r, struct krc_restore_topic *t)
{
    int has = (int)t->facts.partitions, needs = (int)t->partitions[t->count - 1].row.partition + 1;
    if (krc_restore_creates(t))
        return KRC_OK;
    if (gains_partitions(r, t))
        KRC_TRY(report_growth(r, t));
    else if (has < needs)
        KRC_TRY(KRC_REPORT(r, TARGET_REFUSES, KRC_IN_TOPIC(t->name),
                           "topic %s has too few partitions: %d instead of %d; add some, or "
                           "restore under another name",
                           t->to_name, has, (int)t->partition_count));
    else if (t->saved.partitions > 0 && has != t->partition_count)
        KRC_TRY(KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                           "topic %s has %d partition%s instead of %d, so producers will send keys "
                           "to other partitions than before",
                           t->to_name, has, has == 1 ? "" : "s", (int)t->partition_count));
    else if (has > t->partition_count && krc_option_text(r->options, KRC_OPTION_JSONL) != NULL)
        KRC_TRY(KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                           "topic %s has %d partitions instead of %d, so producers will send keys "
                           "to other partitions than before, unless the JSON lines lack the "
                           "original's last partitions",
                           t->to_name, has, (int)t->partition_count));
    krc_queue_call(t, KRC_TOPIC_DESCRIBE, &t->settings);
    return KRC_OK;
}

/* A compacted topic may have records without a key from the time before, but takes no new ones.  If
 * it is compacted already, the run that did that has looked, unless it had other partitions. */
static int look_for_keyless(krc_restore *r, struct krc_restore_topic *t)
{
    if (!krc_settings_compact(&t->wanted) ||
        (krc_settings_compact(&t->settings) && krc_settings_compact(&t->saved.settings) &&
         t->count >= (size_t)t->facts.partitions))
        return KRC_OK;
    for (size_t i = 0; i < t->count && !t->lacks_keys; i++) {
        const struct krc_input_part *part = t->partitions[i].part;
        struct krc_input_cursor c;
        struct krc_record record;
        t->lacks_keys = part->keys == KRC_KEYS_LACKING;
        if (part->keys != KRC_KEYS_UNSEEN)
            continue;
        int rc = krc_input_seek(&c, &r->backup, part, part->from, r->error);
        while (rc >= 0 && (rc = krc_input_next(&c, r->error)) == 1 &&
               (rc = krc_input_unpack(&c, r->error)) >= 0)
            while (krc_item_next_record(&c.item, &record))
                t->lacks_keys |= record.key.data == NULL;
        krc_input_end(&c);
        KRC_TRY(rc);
    }
    return KRC_OK;
}

int krc_restore_look_up_topics(krc_restore *r)
{
    if ((r->calls = calloc(r->topic_count, sizeof *r->calls)) == NULL)
        return krc_fail_nomem(r->error, r->topic_count * sizeof *r->calls);
    for (size_t i = 0; i < r->topic_count; i++) {
        r->topics[i].call = &r->calls[i];
        krc_queue_call(&r->topics[i], KRC_TOPIC_LOOK_UP, NULL);
    }
    KRC_TRY(send_queued(r));
    KRC_TRY(for_topics(r, check_rights));
    KRC_TRY(for_topics(r, krc_restore_recall_topic));
    KRC_TRY(for_topics(r, check_standby_topic));
    KRC_TRY(send_queued(r));
    KRC_TRY(for_topics(r, check_existing));
    KRC_TRY(send_and_await_topics(r, false));
    KRC_TRY(for_topics(r, krc_restore_want_settings));
    KRC_TRY(for_topics(r, krc_restore_follow_settings));
    KRC_TRY(for_topics(r, krc_restore_judge_overdue));
    KRC_TRY(for_topics(r, look_at_others));
    KRC_TRY(for_topics(r, look_for_keyless));
    KRC_TRY(for_topics(r, learn_settings));
    return krc_restore_negotiate_topics(r);
}

static int check_changes(krc_restore *r, struct krc_restore_topic *t,
                         const struct krc_topic_settings *actual)
{
    KRC_TRY(krc_restore_list_changes(r, t, actual));
    if (t->changes.count > 0 && (t->facts.rights & KRC_MAY_ALTER_CONFIGS) == 0)
        KRC_TRY(KRC_REPORT(
            r, SETTINGS_MISSING, KRC_IN_TOPIC(t->name),
            "topic %s does not get all its saved settings, such as %s: grant AlterConfigs on it",
            t->to_name, t->changes.list->name));
    if (t->changes.count > 0 && !r->has_alter_api)
        KRC_TRY(KRC_REPORT(r, SETTINGS_MISSING, KRC_IN_TOPIC(t->name),
                           "topic %s does not get all its saved settings, such as %s: the target "
                           "does not support IncrementalAlterConfigs",
                           t->to_name, t->changes.list->name));
    return KRC_OK;
}

static int check_new(krc_restore *r, struct krc_restore_topic *t)
{
    if (t->saved.settings.count > 0)
        return check_changes(r, t, &t->initial);
    return KRC_REPORT(r, TARGET_DIFFERS, KRC_NOWHERE,
                      "topics without saved settings are created with the partitions that the "
                      "source has, and without retention or compaction");
}

int krc_restore_check_topic(krc_restore *r, struct krc_restore_topic *t)
{
    if (t->overdue.are_given_up && t->overdue.records > 0)
        KRC_TRY(KRC_REPORT(r, NOTE, KRC_IN_TOPIC(t->name),
                           "topic %s has %lld overdue record%s (older than its retention), which "
                           "its saved retention may delete at once",
                           t->to_name, (long long)t->overdue.records,
                           t->overdue.records == 1 ? "" : "s"));
    if (krc_restore_creates(t))
        return check_new(r, t);
    if (krc_restore_lacks_records(t) && !may_alter(r, t)) {
        KRC_TRY(krc_restore_pack_to_fit(r, t));
        KRC_TRY(krc_restore_check_settings(r, t));
    }
    KRC_TRY(t->converges ? check_changes(r, t, &t->settings)
                         : krc_restore_report_differences(r, t));
    return krc_restore_report_retention(r, t);
}

/* ---- Before the records ---------------------------------------------------------------------- */

static int check_created(krc_restore *r, struct krc_restore_topic *t)
{
    krc_error *why = &t->call->refusal;
    if (why->code < 0)
        krc_error_in(why, "cannot %s topic %s",
                     krc_restore_creates(t) ? "create" : "add partitions to", t->to_name);
    return krc_return(why->code, why, r->error);
}

/* Somebody else may have been faster, such as a consumer that creates topics. */
static int adopt_created(krc_restore *r, struct krc_restore_topic *t)
{
    if (!krc_restore_creates(t))
        return KRC_OK;
    if (!krc_source_has(r->logs, t->to_name, t->partition_count - 1, &t->facts.id))
        return krc_fail(r->error, KRC_E_MISMATCH,
                        "another client has created topic %s meanwhile, with too few partitions",
                        t->to_name);
    t->facts.partitions = t->partition_count;
    return krc_restore_compare_inherited(r, t); /* the target may not have told the plan */
}

/* Brokers learn of new partitions a moment after the controller has added them. */
static int await_partitions(krc_restore *r, struct krc_restore_topic *t)
{
    int64_t deadline_ms = krc_loop_now_ms() + r->config->api_timeout_ms;
    if (!gains_partitions(r, t))
        return KRC_OK;
    while (!krc_source_has(r->logs, t->to_name, t->partition_count - 1, NULL)) {
        krc_metadata_refresh(&r->client->cluster.metadata);
        KRC_TRY(krc_client_wait(r->client, deadline_ms, "added partitions are missing", r->error));
    }
    t->facts.partitions = t->partition_count;
    return KRC_OK;
}

static int read_all_settings(krc_restore *r)
{
    for (size_t i = 0; i < r->topic_count; i++)
        krc_queue_call(&r->topics[i], KRC_TOPIC_DESCRIBE, &r->topics[i].settings);
    KRC_TRY(send_and_await_topics(r, true));
    return for_topics(r, learn_settings);
}

/* Brokers learn of a change a moment after the controller has accepted it, and their logs later still.
 * No request shows the latter. */
static int await_holds(krc_restore *r)
{
    int64_t deadline_ms = krc_loop_now_ms() + r->config->api_timeout_ms;
    for (;;) {
        for (struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
            if (t->call->refusal.code < 0)
                t->changes.count = 0;
            else if (!krc_settings_include(&t->settings, &t->changes))
                krc_queue_call(t, KRC_TOPIC_DESCRIBE, &t->settings);
            else if (krc_restore_changes_protect_records(t))
                r->settled_ms = krc_loop_now_ms() + SETTLE_MS;
        int rc = send_queued(r);
        if (rc <= 0 || krc_loop_now_ms() >= deadline_ms)
            return rc;
        krc_loop_wait(r->client->loop, krc_loop_now_ms() + 20);
    }
}

/* For a backup that has grown since the holds were lifted, and against the brokers' defaults. */
static int put_holds(krc_restore *r, enum krc_holds holds)
{
    for (struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++) {
        t->changes.count = 0;
        if (may_alter(r, t) && krc_restore_lacks_records(t))
            KRC_TRY(krc_restore_list_holds(r, t, holds));
        if (!krc_settings_include(&t->settings, &t->changes))
            krc_queue_call(t, KRC_TOPIC_ALTER, &t->changes);
        else
            t->changes.count = 0;
    }
    KRC_TRY(send_queued(r));
    return await_holds(r);
}

static int check_prepared(krc_restore *r, struct krc_restore_topic *t)
{
    t->batch_max = krc_settings_batch_max(t->settings.count > 0 ? &t->settings : &t->initial);
    if (!krc_restore_lacks_records(t))
        return KRC_OK;
    KRC_TRY(krc_restore_pack_to_fit(r, t));
    return krc_restore_check_settings(r, t);
}

int krc_restore_prepare_topics(krc_restore *r)
{
    KRC_TRY(krc_restore_record_topics(r)); /* before any topic has a hold */
    for (struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        if (krc_restore_creates(t))
            krc_queue_call(t, KRC_TOPIC_CREATE, &t->initial);
        else
            krc_queue_call(t, gains_partitions(r, t) ? KRC_TOPIC_GROW : KRC_TOPIC_SKIP, NULL);
    KRC_TRY(send_queued(r));
    KRC_TRY(for_topics(r, check_created));
    KRC_TRY(read_all_settings(r));
    KRC_TRY(for_topics(r, adopt_created));
    KRC_TRY(for_topics(r, await_partitions));
    for (enum krc_holds holds = KRC_HOLDS_AMPLE; holds <= KRC_HOLDS_FORCED; holds++)
        KRC_TRY(put_holds(r, holds));
    KRC_TRY(for_topics(r, check_prepared));
    return krc_restore_refuse_obstacle(r);
}

/* 1: they are not those that this run has seen last. */
static int have_settings_changed(krc_restore *r, struct krc_restore_topic *t)
{
    struct krc_topic_settings now = {0};
    struct krc_topic_call call = {KRC_TOPIC_DESCRIBE, t->to_name, .settings = &now};
    int rc = krc_call_topics(r->client, &call, 1, &r->arena, r->error);
    if (rc >= 0)
        rc = now.count > 0 && !krc_settings_include(&now, &t->settings);
    free(now.list);
    return rc;
}

static bool may_be_shared(const krc_restore *r, const struct krc_restore_topic *t)
{
    return may_alter(r, t) && t->count < (size_t)t->facts.partitions;
}

int krc_restore_has_lost_holds(krc_restore *r, int *waits)
{
    int rc = 0;
    bool is_stale = false;
    for (struct krc_restore_topic *t = r->topics; rc == 0 && t < r->topics + r->topic_count; t++) {
        is_stale |= t->has_stale_logs;
        if (may_be_shared(r, t) && krc_restore_lacks_records(t) && t->transactional_id != NULL)
            rc = have_settings_changed(r, t);
    }
    if (rc == 0 && is_stale && *waits < WAITS_MAX) {
        r->settled_ms = krc_loop_now_ms() + (100 << (*waits)++);
        rc = 1;
    }
    if (rc > 0)
        KRC_TRY(for_topics(r, look_at_others));
    return rc;
}

/* ---- After the records ----------------------------------------------------------------------- */

/* A run without transactions cannot undo a replaced timestamp.  Only its mark or its growing logs
 * show it.  Of two runs that end together, at least one sees the other's mark gone. */
static int watch_others(krc_restore *r, struct krc_restore_topic *t)
{
    KRC_TRY(look_at_others(r, t));
    if (t->transactional_id != NULL || !may_be_shared(r, t) ||
        !krc_settings_contain(&t->wanted, "message.timestamp.type", "LogAppendTime"))
        return KRC_OK;
    uint64_t ends = t->others_ends;
    KRC_TRY(krc_restore_unmark_point(r, t));
    KRC_TRY(krc_pause_calls(r->client, krc_loop_now_ms() + WATCH_MS, "restoring", r->error));
    KRC_TRY(look_at_others(r, t));
    KRC_TRY(krc_point_marks_read(&r->marks, r->client, r->error));
    if (t->others_ends != ends || krc_restore_is_marked(r, t))
        t->others = KRC_OTHERS_BUSY;
    return KRC_OK;
}

static int queue_changes(krc_restore *r, struct krc_restore_topic *t)
{
    if (!t->converges)
        return krc_restore_report_differences(r, t);
    KRC_TRY(krc_restore_judge_overdue(r, t)); /* records have aged since the plan */
    KRC_TRY(watch_others(r, t));
    KRC_TRY(check_changes(r, t, &t->settings));
    if (t->changes.count > 0 && t->others == KRC_OTHERS_BUSY)
        return krc_report(
            &r->findings, KRC_FOUND_RESTORE_UNPROVEN, KRC_IN_TOPIC(t->name), r->error,
            "topic %s does not get all its saved settings yet, because another of its partitions "
            "is being written; the restore that ends last applies them",
            t->to_name);
    if (t->changes.count > 0 && may_alter(r, t))
        krc_queue_call(t, KRC_TOPIC_ALTER, &t->changes);
    return KRC_OK;
}

/* Sets the call's refusal.  The first `rejected` changes are those that the topic did not get. */
static int apply_change(krc_restore *r, struct krc_restore_topic *t, struct krc_topic_setting s,
                        size_t rejected)
{
    struct krc_topic_settings one = {&s, 1};
    for (size_t i = 0; i < rejected; i++)
        if (krc_restore_setting_needs(t, s.name, t->changes.list[i].name)) {
            krc_fail(
                &t->call->refusal, KRC_E_REFUSED,
                "without the saved %s, it would delete records that the topic kept; set that first",
                t->changes.list[i].name);
            return KRC_OK;
        }
    krc_queue_call(t, KRC_TOPIC_ALTER, &one);
    int rc = krc_call_topics(r->client, t->call, 1, &r->arena, r->error);
    t->call->settings = NULL;
    return rc;
}

/* The target may not know or allow all settings of the source; then it gets the others one by one. */
static int apply_singly(krc_restore *r, struct krc_restore_topic *t)
{
    const krc_error *why = &t->call->refusal;
    if (why->code == KRC_OK)
        return KRC_OK;
    for (size_t i = 0, rejected = 0; i < t->changes.count; i++) {
        const struct krc_topic_setting s = t->changes.list[i];
        KRC_TRY(apply_change(r, t, s, rejected));
        if (why->code == KRC_OK)
            continue;
        t->changes.list[rejected++] = s;
        KRC_TRY(KRC_REPORT(r, SETTINGS_MISSING, KRC_IN_TOPIC(t->name),
                           "topic %s does not get its saved %s: %s", t->to_name, s.name,
                           why->message));
    }
    return KRC_OK;
}

static int note_if_configured(krc_restore *r, struct krc_restore_topic *t)
{
    t->is_configured = t->changes.count == 0 || (may_alter(r, t) && t->others != KRC_OTHERS_BUSY &&
                                                 t->call->refusal.code == KRC_OK);
    for (size_t i = 0; i < t->wanted.count; i++) {
        const struct krc_topic_setting *s = &t->wanted.list[i];
        t->is_configured &= krc_settings_have(&t->settings, s->name, s->value) ||
                            krc_settings_find(&t->changes, s->name) != NULL;
    }
    return KRC_OK;
}

int krc_restore_configure_topics(krc_restore *r)
{
    KRC_TRY(for_topics(r, queue_changes));
    KRC_TRY(send_queued(r));
    if (!r->is_standby) /* else the newest point follows at once, and may still see the holds */
        KRC_TRY(for_topics(r, note_if_configured));
    KRC_TRY(for_topics(r, apply_singly));
    return krc_restore_record_topics(r);
}
