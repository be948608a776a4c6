/*
 * krc offsets list and lag: committed offsets beside the offsets of their logs.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "util/commit_metadata.h"
#include "util/json_writer.h"
#include "cmd/common/run.h"
#include "cmd/common/blockers.h"
#include "cmd/common/report.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"
#include "cmd/common/table.h"
#include "cmd/common/times.h"

struct listing {
    const struct krc_committed *row;
    const struct krc_group *group;   /* NULL: not known */
    const struct krc_member *member; /* the partition's member; NULL: none */
    const struct krc_lag *lag;       /* NULL: no log was named */
    bool is_blocked;
};

/* A number of a row, with its names in tables and in JSON. */
struct number {
    const char *title, *json;
    int64_t (*value)(const struct listing *listing); /* -1: not known */
    unsigned where;                                  /* which outputs have it */
};
enum {
    LIST = 1,
    LAG = 2,
    EXACT_LAG = 4,
    STORE_LIST = 8,
    GROUP_LIST = 16,
    MEMBERS = 32,
    NOTES = 64,
};

static int64_t log_start(const struct listing *l)
{
    return l->lag == NULL ? -1 : l->lag->log.log_start_offset;
}

static int64_t committed(const struct listing *l)
{
    return l->row->offset;
}

static int64_t last_stable(const struct listing *l)
{
    return l->lag == NULL ? -1 : l->lag->log.last_stable_offset;
}

static int64_t high_watermark(const struct listing *l)
{
    return l->lag == NULL ? -1 : l->lag->log.high_watermark;
}

static int64_t log_end(const struct listing *l)
{
    return l->lag == NULL ? -1 : l->lag->log.log_end_offset;
}

static int64_t lag(const struct listing *l)
{
    return l->lag == NULL ? -1 : l->lag->offsets;
}

static int64_t lag_records(const struct listing *l)
{
    return l->lag == NULL ? -1 : l->lag->records;
}

static int64_t undecided(const struct listing *l)
{
    return l->lag == NULL ? -1 : l->lag->undecided;
}

static int64_t leader_epoch(const struct listing *l)
{
    return l->row->leader_epoch;
}

static int64_t history(const struct listing *l)
{
    return l->row->history;
}

static int64_t commit_time(const struct listing *l)
{
    return l->row->commit_time_ms;
}

static const struct number numbers[] = {
    {"LOG-START", "logStartOffset", log_start, LIST | LAG},
    {"COMMITTED", "committedOffset", committed, LIST | LAG},
    {"LAST-STABLE", "lastStableOffset", last_stable, LIST | LAG},
    {"HIGH-WATERMARK", "highWatermark", high_watermark, LIST | LAG},
    {"LOG-END", "logEndOffset", log_end, LIST | LAG},
    {"LAG", "lag", lag, LIST | LAG},
    {"RECORDS", "lagRecords", lag_records, EXACT_LAG},
    {"IN-OPEN-TXN", "undecided", undecided, LIST | LAG},
    {"LEADER-EPOCH", "leaderEpoch", leader_epoch, LIST},
    {"COMMIT-TIME", "commitTime", commit_time, LIST},
    {"HISTORY", "history", history, STORE_LIST},
};
enum { NUMBERS = sizeof numbers / sizeof *numbers };

static const char *state(const struct listing *l)
{
    return l->group == NULL ? NULL : l->group->state;
}

static const char *member_id(const struct listing *l)
{
    return l->member == NULL ? NULL : l->member->id;
}

static const char *client_id(const struct listing *l)
{
    return l->member == NULL ? NULL : l->member->client_id;
}

static const char *host(const struct listing *l)
{
    return l->member == NULL ? NULL : l->member->host;
}

/* What is known of a group, and of the partition's member. */
static const struct {
    const char *title, *json;
    const char *(*value)(const struct listing *listing); /* NULL: not known */
    unsigned where;                                      /* which tables have it */
} texts[] = {
    {"STATE", "groupState", state, GROUP_LIST},
    {"MEMBER-ID", "memberId", member_id, MEMBERS},
    {"CLIENT-ID", "clientId", client_id, MEMBERS},
    {"HOST", "host", host, MEMBERS},
};
enum { TEXTS = sizeof texts / sizeof *texts };

static enum krc_range range(const struct listing *l)
{
    return l->lag == NULL ? KRC_RANGE_UNKNOWN : l->lag->range;
}

static const char *note(const struct listing *l)
{
    const char *text = offsets_note(range(l), l->row->is_pending);
    return text == NULL && l->is_blocked ? "blocked" : text;
}

static bool is_upper_bound(const struct listing *l)
{
    return l->lag != NULL && l->lag->is_upper_bound;
}

/* ---- Output -------------------------------------------------------------------------------- */

static void add_number(struct cmd_table *table, const struct listing *listing, size_t i)
{
    char time[40];
    int64_t value = numbers[i].value(listing);
    if (value == -1 || numbers[i].value != commit_time) {
        cmd_table_add_number(table, value);
        return;
    }
    cmd_format_datetime(value, time);
    cmd_table_add(table, "%s", time);
}

static void add_note(struct cmd_table *table, const struct listing *listing)
{
    const char *text = note(listing);
    if (!is_upper_bound(listing))
        cmd_table_add(table, "%s", text == NULL ? "-" : text);
    else if (text == NULL)
        cmd_table_add(table, OFFSETS_UPPER_BOUND);
    else
        cmd_table_add(table, "%s, " OFFSETS_UPPER_BOUND, text);
}

static void add_row(struct cmd_table *table, const struct listing *listing, unsigned where)
{
    cmd_table_add(table, "%s", listing->row->group);
    cmd_table_add(table, "%s", listing->row->topic);
    cmd_table_add_number(table, listing->row->partition);
    for (size_t i = 0; i < NUMBERS; i++)
        if (numbers[i].where & where)
            add_number(table, listing, i);
    for (size_t i = 0; i < TEXTS; i++) {
        if (!(texts[i].where & where))
            continue;
        const char *value = texts[i].value(listing);
        cmd_table_add(table, "%s", value == NULL ? "-" : value);
    }
    if (where & NOTES)
        add_note(table, listing);
}

static int print_table(const struct listing *listings, size_t count, unsigned where,
                       krc_error *error)
{
    struct cmd_column columns[3 + NUMBERS + TEXTS + 1] = {
        {"GROUP", true}, {"TOPIC", true}, {"PARTITION", false}};
    struct cmd_table table;
    size_t width = 3;
    for (size_t i = 0; i < NUMBERS; i++)
        if (numbers[i].where & where)
            columns[width++] = (struct cmd_column){numbers[i].title, false};
    for (size_t i = 0; i < TEXTS; i++)
        if (texts[i].where & where)
            columns[width++] = (struct cmd_column){texts[i].title, true};
    if (where & NOTES)
        columns[width++] = (struct cmd_column){"NOTE", true};
    cmd_table_init(&table, columns, width);
    for (size_t i = 0; i < count; i++)
        add_row(&table, &listings[i], where);
    int rc = cmd_table_print(&table, stdout, error);
    cmd_table_free(&table);
    return rc;
}

static void print_json(const struct listing *listing, unsigned where)
{
    struct krc_json_line line = krc_line_begin(stdout);
    krc_line_text(&line, "group", listing->row->group);
    krc_line_text(&line, "topic", listing->row->topic);
    krc_line_integer(&line, "partition", listing->row->partition);
    for (size_t i = 0; i < NUMBERS; i++) {
        if (!(numbers[i].where & where))
            continue;
        int64_t value = numbers[i].value(listing);
        if (value == -1)
            krc_line_text(&line, numbers[i].json, NULL);
        else
            krc_line_integer(&line, numbers[i].json, value);
    }
    if (where & LIST)
        krc_commit_metadata_write_json("metadata", listing->row->metadata, krc_line_next(&line));
    for (size_t i = 0; (where & GROUP_LIST) && i < TEXTS; i++)
        krc_line_text(&line, texts[i].json, texts[i].value(listing));
    krc_line_text(&line, "range", krc_range_name(range(listing)));
    krc_line_truth(&line, "pending", listing->row->is_pending);
    if (listing->row->is_pending && listing->row->pending_offset >= 0)
        krc_line_integer(&line, "pendingOffset", listing->row->pending_offset);
    if (is_upper_bound(listing))
        krc_line_truth(&line, "lagIsUpperBound", true);
    krc_line_end(&line);
}

/* ---- What is listed ------------------------------------------------------------------------ */

static struct listing listing_of(const struct offsets_rows *rows, const struct krc_committed *row)
{
    const struct krc_group *group = krc_group_find(rows->groups, row->group);
    return (struct listing){
        .row = row,
        .group = group,
        .member = group == NULL ? NULL : krc_group_owner(group, row->topic, row->partition),
    };
}

int offsets_add_owned(const struct offsets_options *options, const struct offsets_rows *rows,
                      krc_error *error)
{
    const struct krc_group *group;
    const struct krc_member *member;
    int rc = KRC_OK;
    for (size_t g = 0; (group = krc_group_at(rows->groups, g)) != NULL; g++)
        for (size_t m = 0; (member = krc_group_member(group, m)) != NULL; m++)
            for (size_t i = 0; rc == KRC_OK && i < member->owned_count; i++) {
                const struct krc_owned *owned = &member->owned[i];
                if (owned->partition >= 0 &&
                    krc_is_topic_name(owned->topic, strlen(owned->topic)) &&
                    cmd_selects(&options->source.selection, owned->topic, owned->partition))
                    rc = offsets_add_partition(rows->list, group->id, owned->topic,
                                               owned->partition, error);
            }
    return rc;
}

static bool any_member(const struct listing *listings, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (listings[i].member != NULL)
            return true;
    return false;
}

static bool any_note(const struct listing *listings, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (note(&listings[i]) != NULL || is_upper_bound(&listings[i]))
            return true;
    return false;
}

/* Reports members without partitions, which no row shows. */
static void report_idle(const struct krc_group *group)
{
    const struct krc_member *member;
    if (group->type != NULL && strcmp(group->type, "share") == 0)
        return; /* its members never own any */
    for (size_t i = 0; (member = krc_group_member(group, i)) != NULL; i++)
        if (member->owned_count == 0)
            cmd_say("group %s: member %s (%s, %s) has no partition", group->id, member->id,
                    member->client_id, member->host);
}

static void report_groups(const struct offsets_rows *rows, unsigned where)
{
    const struct krc_group *group;
    for (size_t i = 0; (where & GROUP_LIST) && (group = krc_group_at(rows->groups, i)); i++)
        report_idle(group);
}

static int list_rows(const struct offsets_options *options, krc_admin *admin,
                     const struct offsets_rows *rows, unsigned where, bool *failed,
                     krc_error *error)
{
    size_t count = krc_committed_count(rows->list);
    struct listing *listings = calloc(count + 1, sizeof *listings);
    krc_lag_list *lags = NULL;
    int rc = listings == NULL ? cmd_error(error, KRC_E_NOMEM, "out of memory") : KRC_OK;
    for (size_t i = 0; rc == KRC_OK && i < count; i++)
        listings[i] = listing_of(rows, krc_committed_at(rows->list, i));
    if (rc == KRC_OK && offsets_have_log(options))
        rc = offsets_measure(admin, rows->list,
                             CMD_OPTIONS({"exact", CMD_IF(options->exact), NULL}), &lags, error);
    krc_transaction_list *blockers = cmd_find_blockers(&options->source, admin, lags);
    for (size_t i = 0; rc == KRC_OK && lags != NULL && i < count; i++) {
        listings[i].lag = krc_lag_at(lags, i);
        listings[i].is_blocked = cmd_is_blocked(blockers, listings[i].lag);
        *failed |= offsets_report_lag(listings[i].lag);
    }
    if (rc == KRC_OK)
        offsets_report_uncounted(options, admin, rows->list);
    if ((where & GROUP_LIST) && any_member(listings, count))
        where |= MEMBERS;
    if (any_note(listings, count))
        where |= NOTES;
    if (rc == KRC_OK && !options->json)
        rc = print_table(listings, count, where, error);
    for (size_t i = 0; rc == KRC_OK && options->json && i < count; i++)
        print_json(&listings[i], where);
    cmd_explain_blockers(&options->source, blockers, lags);
    krc_transaction_list_free(blockers);
    free(listings);
    krc_lag_list_free(lags);
    return rc;
}

/* If the group cannot be read, that is reported, and the others are still shown. */
static int add_named_group(const struct offsets_options *options, krc_admin *admin,
                           const char *group, krc_committed_list *list, krc_error *error)
{
    struct offsets_options of_one = *options;
    struct offsets_rows rows;
    of_one.group = group;
    int rc = offsets_load_known(&of_one, admin, &rows, error);
    if (rc == KRC_OK)
        rc = offsets_add_owned(options, &rows, error);
    if (rc == KRC_OK)
        rc = offsets_copy_group(list, rows.list, group, error);
    offsets_free(&rows);
    if (rc != KRC_E_NOT_FOUND && rc != KRC_E_REFUSED && rc != KRC_E_UNSUPPORTED)
        return rc;
    cmd_fail(error);
    return KRC_OK;
}

static int load(const struct offsets_options *options, krc_admin *admin, struct offsets_rows *rows,
                krc_error *error)
{
    if (options->file != NULL)
        return offsets_read(options, admin, options->file, "measure", &rows->list, error);
    if (options->group_count <= 1) {
        KRC_TRY(offsets_load_to_show(options, admin, rows, error));
        return offsets_add_owned(options, rows, error);
    }
    if ((rows->list = krc_committed_list_new()) == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    for (size_t i = 0; i < options->group_count; i++)
        KRC_TRY(add_named_group(options, admin, options->groups[i], rows->list, error));
    return KRC_OK;
}

static int list(const struct offsets_options *options, unsigned where)
{
    struct offsets_rows rows = {0};
    krc_admin *admin = NULL;
    krc_error error;
    bool failed = false;
    /* lag counts committed records only: this saves the handle a second connection */
    int rc = krc_config_set(options->source.config, "isolation.level", "read_committed", &error);
    if (rc == KRC_OK)
        rc = offsets_open(options, &admin, &error);
    if (rc == KRC_OK)
        rc = load(options, admin, &rows, &error);
    if (rc == KRC_OK) {
        report_groups(&rows, where);
        failed = offsets_report_failures(&rows) || offsets_report_missing(options, admin, &rows);
        rc = list_rows(options, admin, &rows, where, &failed, &error);
    }
    offsets_free(&rows);
    krc_admin_close(admin);
    if (rc < 0)
        return cmd_fail(&error);
    return cmd_flush() == CMD_DONE && !failed ? CMD_DONE : CMD_FAILED;
}

int offsets_list(const struct offsets_options *options)
{
    return list(options, LIST | (options->store != NULL ? STORE_LIST : GROUP_LIST));
}

int offsets_lag(const struct offsets_options *options)
{
    if (options->file != NULL && options->store != NULL)
        return cmd_usage("offsets lag: --from-file and --store exclude each other");
    return list(options, LAG | (options->exact ? EXACT_LAG : 0));
}
