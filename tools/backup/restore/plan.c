/*
 * Lists what a restore will write where, and finds what would go wrong.  It changes nothing.
 */
#include "backup/restore/agreement.h"
#include "backup/restore/at_point.h"
#include "backup/restore/differences.h"
#include "backup/restore/earlier_point.h"
#include "backup/restore/early_expiry.h"
#include "backup/restore/new_copy.h"
#include "backup/restore/overdue.h"
#include "backup/restore/saved_topics.h"
#include "backup/restore/side_effects.h"
#include "backup/restore/stuck_topics.h"
#include "backup/restore/survey.h"
#include "backup/restore/transaction.h"
#include "backup/restore/services.h"
#include "base/names.h"
#include "protocol/apis.h"

/* ---- Topics and partitions ------------------------------------------------------------------- */

static bool is_written_by_brokers(const char *topic)
{
    return strcmp(topic, "__consumer_offsets") == 0 || strcmp(topic, "__transaction_state") == 0;
}

static int name_topic(krc_restore *r, struct krc_restore_topic *t)
{
    char name[KRC_TARGET_NAME_SIZE];
    const char *prefix = krc_option_text(r->options, KRC_OPTION_TRANSACTIONAL_ID_PREFIX);
    krc_name_in_target(r->options, t->name, name);
    KRC_TRY(krc_check_topic_name(name, r->error));
    if (is_written_by_brokers(name))
        return krc_fail(
            r->error, KRC_E_INVALID,
            "cannot restore %s: it is internal to a cluster, and only its brokers may write to it",
            name);
    for (const struct krc_restore_topic *other = r->topics; other < t; other++)
        if (strcmp(other->to_name, name) == 0)
            return krc_fail(r->error, KRC_E_INVALID,
                            "topics %s and %s would both be %s in the target", other->name, t->name,
                            name);
    KRC_TRY(krc_arena_keep(&r->arena, &t->to_name, name, r->error));
    return krc_option_number(r->options, KRC_OPTION_NO_TRANSACTIONS)
               ? KRC_OK
               : krc_arena_format(&r->arena, &t->transactional_id, r->error, "%s%s",
                                  prefix != NULL ? prefix : "krc-restore-", name);
}

/* A broker's directory has internal topics anyway, but an archive has what somebody chose to save. */
static int name_unselected_topic(krc_restore *r, const char *topic)
{
    if (strncmp(topic, "__", 2) != 0 || is_written_by_brokers(topic) ||
        r->backup.archives->count == 0 || krc_options_selection(r->options) != NULL ||
        krc_topic_set_lists(&r->excluded, topic, NULL) > 0)
        return KRC_OK;
    return KRC_REPORT(
        r, WARNING, KRC_IN_TOPIC(topic),
        "topic %s is left out, as its name begins with __: select it by name to restore it", topic);
}

/* Kafka Streams deletes what it has read, which may be before a backup gets to it. */
static int check_purged(krc_restore *r, const struct krc_restore_topic *t,
                        const struct krc_input_part *part)
{
    const struct krc_committed *row;
    int64_t lowest = -1;
    if (part->purged_until == 0)
        return KRC_OK;
    for (size_t i = 0; (row = krc_committed_at(t->saved.offsets, i)) != NULL; i++)
        if (row->partition == part->partition && (lowest < 0 || row->offset < lowest))
            lowest = row->offset;
    if (lowest >= part->purged_until && krc_saved_is_purged(&t->saved, t->name))
        return KRC_REPORT(
            r, OFFSETS_PURGED, KRC_IN_TOPIC(t->name),
            "topic %s lacks records that Kafka Streams had read and purged; no group needs them",
            t->name);
    return KRC_REPORT(r, OFFSETS_LOST, KRC_IN_PARTITION(t->name, part->partition),
                      "%s-%d: offsets before %lld are lost, and a group may need them; krc verify "
                      "lists the missing offsets",
                      t->name, (int)part->partition, (long long)part->purged_until);
}

/* `parts`: all that the backup has of one topic. */
static int add_topic(krc_restore *r, const struct krc_input_part *parts, size_t count)
{
    struct krc_restore_topic *t = &r->topics[r->topic_count];
    *t = (struct krc_restore_topic){
        .name = parts->topic,
        .partitions = &r->partitions[r->count],
        .partition_count = (int32_t)krc_least(parts[count - 1].partition + INT64_C(1), INT32_MAX)};
    for (const struct krc_input_part *part = parts; part < parts + count; part++)
        if (part->is_selected)
            t->partitions[t->count++] =
                (struct krc_restore_partition){.row = {.topic = part->topic,
                                                       .partition = part->partition,
                                                       .records = part->records,
                                                       .bytes = part->bytes},
                                               .part = part,
                                               .done = {.source = part->from}};
    if (t->count == 0)
        return name_unselected_topic(r, t->name);
    r->count += t->count;
    r->topic_count++;
    KRC_TRY(name_topic(r, t));
    KRC_TRY(krc_input_load_saved(&r->backup, parts, count, &t->saved, r->error));
    KRC_TRY(krc_input_adjust_settings(&r->backup, t->partitions->part, &t->saved, r->error));
    KRC_TRY(krc_input_adjust_groups(&r->backup, t->name, &t->saved, r->error));
    for (size_t i = 0; i < t->count; i++) {
        t->partitions[i].row.to_topic = t->to_name;
        KRC_TRY(check_purged(r, t, t->partitions[i].part));
    }
    if (t->partition_count < t->saved.partitions)
        t->partition_count = t->saved.partitions;
    bool is_reported = krc_input_lacking_partition(&r->backup, parts, count, &t->saved) >= 0;
    return count >= (size_t)t->partition_count || is_reported
               ? KRC_OK
               : KRC_REPORT(r, WARNING, KRC_IN_TOPIC(t->name),
                            "the backup has only %zu of the %d partitions of topic %s", count,
                            (int)t->partition_count, t->name);
}

static int add_topics(krc_restore *r)
{
    const struct krc_restore_input *b = &r->backup;
    r->topics = krc_arena_take(&r->arena, (b->count + 1) * sizeof *r->topics);
    r->partitions = krc_arena_take(&r->arena, (b->count + 1) * sizeof *r->partitions);
    if (r->topics == NULL || r->partitions == NULL)
        return krc_fail_nomem(r->error, b->count * sizeof *r->partitions);
    for (size_t first = 0, count; first < b->count; first += count) {
        count = krc_input_parts_of_topic(b, first);
        KRC_TRY(add_topic(r, &b->parts[first], count));
    }
    return KRC_OK;
}

static bool has_named(const struct krc_restore_input *b, const struct krc_committed *row)
{
    for (size_t i = 0; i < b->count; i++)
        if (strcmp(b->parts[i].topic, row->topic) == 0 &&
            (row->partition < 0 || b->parts[i].partition == row->partition))
            return true;
    return false;
}

/* A misspelt exclusion would let its topic be restored, but a standby outlives the topics that it
 * excludes.  With named topics, the others are not even listed, and only a point knows them. */
static int check_exclusions(krc_restore *r)
{
    const struct krc_saved_point *point = &r->backup.point;
    bool lists_all = krc_options_selection(r->options) == NULL;
    for (size_t k = 0; k < r->backup.count; k++)
        KRC_TRY(krc_topic_set_lists(&r->excluded, r->backup.parts[k].topic, r->error));
    if (!lists_all && point->id == 0)
        return KRC_OK;
    for (size_t i = 0; i < r->excluded.count; i++) {
        int match = 0;
        for (size_t k = 0; match == 0 && k < r->backup.count; k++)
            match = krc_topic_set_match_at(&r->excluded, i, r->backup.parts[k].topic, r->error);
        for (size_t k = 0; match == 0 && k < point->log_count; k++)
            match = krc_topic_set_match_at(&r->excluded, i, point->logs[k].topic, r->error);
        KRC_TRY(match);
        if (match > 0)
            continue;
        krc_error why;
        int rc = krc_fail(&why, KRC_E_NOT_FOUND,
                          "%s %s matches no topic of the %s: correct it, or leave it out",
                          r->exclude_label, krc_topic_set_name(&r->excluded, i),
                          lists_all ? "backup" : "restore point");
        if (!r->follows || !krc_input_has_checkpoints(&r->backup))
            return krc_return(rc, &why, r->error);
        KRC_TRY(KRC_REPORT(r, WARNING, KRC_NOWHERE, "%s", why.message));
    }
    return KRC_OK;
}

/* A topic is not listed if none of its partitions is selected, so missing partitions come first. */
static int check_named_parts(krc_restore *r)
{
    const struct krc_committed *row;
    const char *topic = NULL;
    for (size_t i = 0; (row = krc_committed_at(krc_options_selection(r->options), i)) != NULL;
         i++) {
        if (has_named(&r->backup, row))
            continue;
        if (krc_topic_set_lists(&r->excluded, row->topic, NULL) > 0)
            return krc_fail(r->error, KRC_E_NOT_FOUND,
                            "topic %s is named, but %s leaves it out: drop one of the two",
                            row->topic, krc_option_label(r->options, KRC_OPTION_EXCLUDE));
        if (row->partition >= 0)
            return krc_fail(r->error, KRC_E_NOT_FOUND, "the backup has no partition %s-%d",
                            row->topic, (int)row->partition);
        topic = topic != NULL ? topic : row->topic;
    }
    return topic == NULL
               ? KRC_OK
               : krc_fail(r->error, KRC_E_NOT_FOUND, "the backup has no topic \"%s\"", topic);
}

/* A mistyped name would leave a topic out, or restore it under its old name. */
static int check_names(krc_restore *r)
{
    size_t count, k;
    const char *const *pairs = krc_option_values(r->options, KRC_OPTION_MAP_TOPIC, &count);
    KRC_TRY(check_named_parts(r));
    for (size_t i = 0; i < count; i++) {
        for (k = 0; k < r->backup.count; k++)
            if (krc_mapped_name(pairs[i], r->backup.parts[k].topic,
                                strlen(r->backup.parts[k].topic)) != NULL)
                break;
        if (k == r->backup.count)
            return krc_fail(r->error, KRC_E_NOT_FOUND, "%s %s: the backup has no such topic",
                            krc_option_label(r->options, KRC_OPTION_MAP_TOPIC), pairs[i]);
    }
    return r->count > 0
               ? KRC_OK
               : krc_fail(r->error, KRC_E_NOT_FOUND, "nothing to restore: the backup has no %s",
                          r->backup.count == 0 ? "records" : "selected partition");
}

/* ---- The target ------------------------------------------------------------------------------ */

static int forgo_transactions(krc_restore *r, const struct krc_api *lacking)
{
    for (size_t i = 0; i < r->topic_count; i++)
        r->topics[i].transactional_id = NULL;
    if (krc_option_number(r->options, KRC_OPTION_NO_TRANSACTIONS))
        return KRC_OK;
    return KRC_REPORT(r, TARGET_DIFFERS, KRC_NOWHERE,
                      "the target does not support %s: topics are written without transactions, so "
                      "a delayed request could write duplicate records",
                      lacking->name);
}

/* Those that the plan does not try out. */
static int check_apis(krc_restore *r)
{
    const struct krc_api *const writing[] = {&krc_init_producer_id_api, &krc_produce_api, NULL};
    const struct krc_api *const atomic[] = {&krc_add_partitions_to_txn_api, &krc_end_txn_api, NULL};
    int64_t deadline_ms = krc_loop_now_ms() + r->config->api_timeout_ms;
    struct krc_conn *conn;
    while ((conn = krc_any_conn(&r->client->cluster.nodes)) == NULL)
        KRC_TRY(krc_client_wait(r->client, deadline_ms, "there was no response", r->error));
    for (size_t i = 0; writing[i] != NULL; i++)
        if (krc_conn_version(conn, writing[i]) < 0)
            KRC_TRY(KRC_REPORT(r, TARGET_REFUSES, KRC_NOWHERE,
                               "the target does not support %s in a version that krc can use",
                               writing[i]->name));
    for (size_t i = 0; atomic[i] != NULL; i++)
        if (krc_conn_version(conn, atomic[i]) < 0)
            KRC_TRY(forgo_transactions(r, atomic[i]));
    if (r->group_count > 0 && krc_conn_version(conn, &krc_offset_commit_api) < 0)
        KRC_TRY(KRC_REPORT(r, GROUPS_MISSING, KRC_NOWHERE,
                           "the target does not support OffsetCommit: no group is restored"));
    r->has_alter_api = krc_conn_version(conn, &krc_incremental_alter_configs_api) >= 0;
    return KRC_OK;
}

static int await_probe(krc_restore *r, struct krc_restore_topic *t, struct krc_restore_txn *txn)
{
    int rc = krc_restore_txn_await(txn, r->error);
    if (rc != KRC_E_REFUSED && rc != KRC_E_UNSUPPORTED)
        return rc;
    t->transactional_id = NULL;
    return KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                      "topic %s is written without transactions, so a delayed request could write "
                      "duplicate records; grant Write on transactional id %s",
                      t->to_name, txn->id);
}

/* The first probes travel with the look-up of all topics. */
static int check_transactions(krc_restore *r, struct krc_restore_topic *topics, size_t count)
{
    struct krc_restore_txn *txns = calloc(count, sizeof *txns);
    int32_t partition = 0;
    int rc = KRC_OK;
    if (txns == NULL)
        return krc_fail_nomem(r->error, count * sizeof *txns);
    for (size_t i = 0; i < count; i++) {
        txns[i] = (struct krc_restore_txn){.client = r->client, .id = topics[i].transactional_id};
        krc_restore_txn_probe(&txns[i], topics[i].to_name, &partition);
    }
    if (topics == r->topics)
        rc = krc_restore_look_up_topics(r);
    for (size_t i = 0; i < count; i++) {
        if (rc >= 0)
            rc = await_probe(r, &topics[i], &txns[i]);
        krc_restore_txn_drop(&txns[i]);
    }
    free(txns);
    return rc;
}

static int report_other_records(krc_restore *r, const struct krc_restore_partition *p)
{
    const struct krc_point_log *log = p->part->in_point;
    if (p->part->is_saved_anew && r->store_path != NULL)
        return KRC_REPORT(r, TARGET_REFUSES, KRC_IN_TOPIC(p->row.topic),
                          "%s-%d was backed up again in full, so a standby cluster that has the "
                          "earlier copy must delete topic %s first: %s",
                          p->row.topic, (int)p->row.partition, p->row.to_topic, r->error->message);
    if (!r->backup.keeps_to_point || log == NULL || log->start <= p->part->from ||
        p->row.found > 0 || krc_option_number(r->options, KRC_OPTION_AS_IT_WAS))
        return KRC_REPORT(r, TARGET_REFUSES, KRC_IN_TOPIC(p->row.topic), "%s", r->error->message);
    return KRC_REPORT(r, TARGET_REFUSES, KRC_IN_TOPIC(p->row.topic),
                      "%s; if an earlier restore had %s, use that option again", r->error->message,
                      krc_option_label(r->options, KRC_OPTION_AS_IT_WAS));
}

/* An open transaction is probably that of a run that was killed, which the first round ends. */
static int check_logs(krc_restore *r, struct krc_restore_topic *t)
{
    for (size_t i = 0; i < t->count && t->partitions[i].row.partition < t->facts.partitions; i++) {
        struct krc_restore_partition *p = &t->partitions[i];
        int rc = p->part->checkpoint.meets_new_copy ? krc_restore_compare_keys(r, t, p) : KRC_OK;
        if (rc >= 0)
            rc = krc_restore_find_progress(r, t, p);
        p->row.found = p->row.restored;
        if (rc == KRC_E_REFUSED)
            krc_error_in(r->error, "cannot compare topic %s, which is not empty, with the backup",
                         t->to_name);
        if (rc == KRC_E_MISMATCH && krc_restore_follows(r, t))
            return KRC_REPORT(r, RECORDS_DIFFER, KRC_IN_TOPIC(t->name), "%s", r->error->message);
        if (rc == KRC_E_MISMATCH)
            return report_other_records(r, p);
        if (rc == KRC_E_REFUSED)
            return KRC_REPORT(r, TARGET_REFUSES, KRC_IN_TOPIC(t->name), "%s", r->error->message);
        if (rc == KRC_E_BUSY)
            rc = KRC_REPORT(r, TARGET_DIFFERS, KRC_IN_TOPIC(t->name),
                            "topic %s has an open transaction; the restore aborts it if it was "
                            "left by an earlier run",
                            t->to_name);
        KRC_TRY(rc);
        if (p->part->checkpoint.is_deleted &&
            !krc_restore_gives_up(t, p, p->part->checkpoint.records_end))
            KRC_TRY(KRC_REPORT(
                r, RECORDS_DIFFER, KRC_IN_PARTITION(t->name, p->row.partition),
                "%s-%d: restored records were deleted, up to offset %lld; check the topic's "
                "retention%s",
                t->to_name, (int)p->row.partition, (long long)p->log_start,
                krc_restore_advice(r, ", and delete the topic to begin again")));
        if (p->has_earlier_copy)
            KRC_TRY(KRC_REPORT(
                r, RECORDS_DIFFER, KRC_IN_TOPIC(t->name),
                "topic %s was backed up again in full, and the standby may keep keys that were "
                "deleted; delete topic %s in the standby cluster, and restore again",
                t->name, t->to_name));
    }
    return KRC_OK;
}

static int check_target(krc_restore *r, struct krc_restore_topic *t)
{
    KRC_TRY(check_logs(r, t));
    KRC_TRY(krc_restore_check_early_expiry(r, t));
    for (size_t i = 0; i < t->count; i++) {
        struct krc_restored *row = &t->partitions[i].row;
        row->creates_topic = t->facts.partitions == 0;
        row->transactional_id = t->transactional_id;
    }
    KRC_TRY(krc_restore_compare_policy(r, t));
    return krc_restore_check_topic(r, t);
}

static int check_targets(krc_restore *r, struct krc_restore_topic *topics, size_t count)
{
    KRC_TRY(check_transactions(r, topics, count));
    KRC_TRY(krc_restore_list_logs(r, topics, count, SIZE_MAX));
    for (size_t i = 0; i < count; i++)
        KRC_TRY(check_target(r, &topics[i]));
    return KRC_OK;
}

static int keep_label(krc_restore *r, enum krc_option option, const char **label)
{
    return krc_arena_keep(&r->arena, label, krc_option_label(r->options, option), r->error);
}

int krc_restore_make_plan(krc_restore *r)
{
    const char *store = krc_option_text(r->options, KRC_OPTION_STORE);
    r->forces = krc_option_number(r->options, KRC_OPTION_FORCE);
    KRC_TRY(keep_label(r, KRC_OPTION_FORCE, &r->force_label));
    KRC_TRY(keep_label(r, KRC_OPTION_EXCLUDE, &r->exclude_label));
    r->wants_saved_retention = krc_option_number(r->options, KRC_OPTION_SAVED_RETENTION);
    KRC_TRY(keep_label(r, KRC_OPTION_SAVED_RETENTION, &r->retention_label));
    r->drops_metadata = krc_option_number(r->options, KRC_OPTION_DROP_METADATA);
    r->allows_members = krc_option_number(r->options, KRC_OPTION_ALLOW_MEMBERS);
    KRC_TRY(keep_label(r, KRC_OPTION_ALLOW_MEMBERS, &r->members_label));
    KRC_TRY(keep_label(r, KRC_OPTION_STANDBY, &r->standby_label));
    KRC_TRY(krc_arena_keep(&r->arena, &r->store_path, store, r->error));
    KRC_TRY(krc_restore_open_store(r, false));
    KRC_TRY(krc_restore_load_checkpoints(r));
    KRC_TRY(krc_input_survey(&r->backup, r->error));
    KRC_TRY(krc_input_report_gone_topics(&r->backup, r->error));
    KRC_TRY(add_topics(r));
    KRC_TRY(check_names(r));
    KRC_TRY(check_exclusions(r));
    KRC_TRY(r->backup.keeps_to_point ? krc_input_check_point(&r->backup, r->error)
                                     : krc_input_check_agreement(&r->backup, r->error));
    if (krc_input_wants_groups(&r->backup))
        KRC_TRY(krc_restore_plan_groups(r));
    KRC_TRY(krc_restore_begin_at_checkpoints(r));
    KRC_TRY(check_apis(r));
    for (size_t i = 0; i < r->topic_count; i += KRC_TOGETHER_MAX)
        KRC_TRY(check_targets(r, &r->topics[i],
                              (size_t)krc_least((int64_t)(r->topic_count - i), KRC_TOGETHER_MAX)));
    KRC_TRY(r->follows ? krc_restore_leave_stuck_topics(r) : krc_restore_suggest_standby(r));
    KRC_TRY(krc_restore_compare_topics(r));
    KRC_TRY(krc_restore_report_side_effects(r));
    KRC_TRY(krc_restore_check_groups_ahead(r));
    KRC_TRY(krc_restore_name_services(r));
    return krc_restore_check_offset_maps(r);
}
