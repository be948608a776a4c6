/*
 * krc txns and krc txns abort: select partitions, and print transactions as tables and as JSON.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "util/json_writer.h"
#include "cmd/common/partitions.h"
#include "cmd/common/run.h"
#include "cmd/common/times.h"
#include "cmd/txns.h"

/* A cluster does not know how many transactions have ended. */
static const struct cmd_column partition_columns[] = {
    {"TOPIC", true},       {"PARTITION", false}, {"COMMITTED", false},   {"ABORTED", false},
    {"OPEN", false},       {"LOG-START", false}, {"LAST-STABLE", false}, {"LOG-END", false},
    {"BLOCKED-BY", false}, {"SINCE", true},
};
static const struct cmd_column cluster_partition_columns[] = {
    {"TOPIC", true},           {"PARTITION", false},  {"OPEN", false},
    {"HANGING", false},        {"LOG-START", false},  {"LAST-STABLE", false},
    {"HIGH-WATERMARK", false}, {"BLOCKED-BY", false}, {"SINCE", true},
};

/* Without a cluster, the last column is left out. */
static const struct cmd_column transaction_columns[] = {
    {"TOPIC", true},        {"PARTITION", false}, {"STATE", true},   {"PRODUCER-ID", false},
    {"EPOCH", false},       {"FIRST", false},     {"LAST", false},   {"MARKER", false},
    {"RECORDS", false},     {"SINCE", true},      {"AGE-MS", false}, {"TRANSACTIONAL-ID", true},
    {"COORDINATOR", false},
};
static const struct cmd_column cluster_transaction_columns[] = {
    {"TOPIC", true},
    {"PARTITION", false},
    {"STATE", true},
    {"PRODUCER-ID", false},
    {"EPOCH", false},
    {"FIRST", false},
    {"SINCE", true},
    {"AGE-MS", false},
    {"LAST-WRITE", true},
    {"TIMEOUT-MS", false},
    {"COORDINATOR", false},
    {"COORDINATOR-STATE", true},
    {"TRANSACTIONAL-ID", true},
};
#define WIDTH(columns) (sizeof(columns) / sizeof *(columns))

int txns_open(const struct cmd_source *source, krc_admin **admin, krc_options **options,
              size_t *count, krc_error *error)
{
    struct krc_replay_partition *parts = NULL;
    int rc = cmd_open_admin(source->config, NULL, true, admin, error);
    if (rc == KRC_OK)
        rc = cmd_list_partitions(source, KRC_SCOPE_INSPECTED, krc_admin_source(*admin), &parts,
                                 count, error);
    for (size_t i = 0; rc == KRC_OK && i < *count; i++)
        rc = cmd_select_option(options, parts[i].topic, parts[i].partition, error);
    free(parts);
    return rc;
}

void txns_begin(struct txns_rows *rows)
{
    rows->now_ms = cmd_now_ms();
    if (rows->is_cluster) {
        cmd_table_init(&rows->partitions, cluster_partition_columns,
                       WIDTH(cluster_partition_columns));
        cmd_table_init(&rows->transactions, cluster_transaction_columns,
                       WIDTH(cluster_transaction_columns));
        rows->transactions.keeps_rows_whole = true;
    } else {
        cmd_table_init(&rows->partitions, partition_columns, WIDTH(partition_columns));
        cmd_table_init(&rows->transactions, transaction_columns,
                       WIDTH(transaction_columns) - !rows->asks_cluster);
    }
}

void txns_end(struct txns_rows *rows)
{
    cmd_table_free(&rows->partitions);
    cmd_table_free(&rows->transactions);
}

/* ---- A transaction ------------------------------------------------------------------------- */

static bool is_ended(const struct krc_transaction *t)
{
    return t->state == KRC_TRANSACTION_COMMITTED || t->state == KRC_TRANSACTION_ABORTED;
}

/* How long it has been open; -1: it is not, or not known. */
static int64_t age_of(const struct txns_rows *rows, const struct krc_transaction *t)
{
    bool is_open = t->state == KRC_TRANSACTION_OPEN || t->state == KRC_TRANSACTION_HANGING;
    if (!is_open || t->first_time_ms < 0)
        return -1;
    int64_t age = rows->now_ms - t->first_time_ms;
    return age < 0 ? 0 : age;
}

static struct krc_transactional_id id_of(const struct krc_transaction *t)
{
    return t->id != NULL ? *t->id
                         : (struct krc_transactional_id){
                               .coordinator = -1, .timeout_ms = -1, .start_time_ms = -1};
}

static void add_time(struct cmd_table *table, int64_t time_ms)
{
    char text[40] = "-";
    if (time_ms >= 0)
        cmd_format_datetime(time_ms, text);
    cmd_table_add(table, "%s", text);
}

static void add_text(struct cmd_table *table, const char *text)
{
    cmd_table_add(table, "%s", text == NULL ? "-" : text);
}

static void add_row(struct txns_rows *rows, const struct krc_transaction *t)
{
    struct cmd_table *table = &rows->transactions;
    struct krc_transactional_id id = id_of(t);
    cmd_table_add_number(table, t->last_offset);
    cmd_table_add_number(table, t->marker_offset);
    cmd_table_add_number(table, t->records);
    add_time(table, t->first_time_ms);
    cmd_table_add_number(table, age_of(rows, t));
    add_text(table, id.name);
    if (rows->asks_cluster)
        cmd_table_add_number(table, id.coordinator);
}

static void add_cluster_row(struct txns_rows *rows, const struct krc_transaction *t)
{
    struct cmd_table *table = &rows->transactions;
    struct krc_transactional_id id = id_of(t);
    add_time(table, t->first_time_ms);
    cmd_table_add_number(table, age_of(rows, t));
    add_time(table, t->last_time_ms);
    cmd_table_add_number(table, id.timeout_ms);
    cmd_table_add_number(table, id.coordinator);
    add_text(table, id.state);
    add_text(table, id.name);
}

static void print_json(const struct txns_rows *rows, const struct krc_transaction *t)
{
    struct krc_transactional_id id = id_of(t);
    struct krc_json_line line = krc_line_begin(stdout);
    krc_line_text(&line, "topic", t->topic);
    krc_line_integer(&line, "partition", t->partition);
    krc_line_text(&line, "state", krc_transaction_state_name(t->state));
    krc_line_count(&line, "producerId", t->producer_id);
    krc_line_count(&line, "producerEpoch", t->producer_epoch);
    krc_line_text(&line, "transactionalId", id.name);
    krc_line_count(&line, "firstOffset", t->first_offset);
    krc_line_count(&line, "lastOffset", t->last_offset);
    krc_line_count(&line, "markerOffset", t->marker_offset);
    krc_line_count(&line, "records", t->records);
    krc_line_count(&line, "startTime", t->first_time_ms);
    krc_line_count(&line, "lastTime", t->last_time_ms);
    krc_line_count(&line, "markerTime", t->marker_time_ms);
    krc_line_count(&line, "ageMs", age_of(rows, t));
    krc_line_truth(&line, "holdsLastStableOffset", t->blocks_last_stable_offset);
    krc_line_count(&line, "coordinator", id.coordinator);
    krc_line_text(&line, "coordinatorState", id.state);
    krc_line_count(&line, "timeoutMs", id.timeout_ms);
    krc_line_end(&line);
}

void txns_add(struct txns_rows *rows, const struct krc_transaction *t)
{
    struct cmd_table *table = &rows->transactions;
    if (rows->json) {
        print_json(rows, t);
        return;
    }
    if (is_ended(t) && !rows->all)
        return;
    cmd_table_add(table, "%s", t->topic);
    cmd_table_add_number(table, t->partition);
    cmd_table_add(table, "%s", krc_transaction_state_name(t->state));
    cmd_table_add_number(table, t->producer_id);
    cmd_table_add_number(table, t->producer_epoch);
    cmd_table_add_number(table, t->first_offset);
    if (rows->is_cluster)
        add_cluster_row(rows, t);
    else
        add_row(rows, t);
}

/* ---- A partition --------------------------------------------------------------------------- */

/* The transaction that blocks the last stable offset; NULL: none. */
static const struct krc_transaction *holder_of(const krc_transaction_list *list,
                                               const struct krc_transaction_summary *s)
{
    for (size_t i = s->first; i < s->first + s->count; i++)
        if (krc_transaction_at(list, i)->blocks_last_stable_offset)
            return krc_transaction_at(list, i);
    return NULL;
}

void txns_add_partition(struct txns_rows *rows, const krc_transaction_list *list,
                        const struct krc_transaction_summary *s)
{
    const struct krc_transaction *holder = holder_of(list, s);
    struct cmd_table *table = &rows->partitions;
    cmd_table_add(table, "%s", s->topic);
    cmd_table_add_number(table, s->partition);
    if (!rows->is_cluster) {
        cmd_table_add_number(table, s->committed);
        cmd_table_add_number(table, s->aborted);
    }
    cmd_table_add_number(table, s->open);
    if (rows->is_cluster)
        cmd_table_add_number(table, s->hanging);
    cmd_table_add_number(table, s->log_start_offset);
    cmd_table_add_number(table, s->last_stable_offset);
    cmd_table_add_number(table, rows->is_cluster ? s->high_watermark : s->log_end_offset);
    cmd_table_add_number(table, holder == NULL ? -1 : holder->producer_id);
    add_time(table, holder == NULL ? -1 : holder->first_time_ms);
}

int txns_print(const struct txns_rows *rows, krc_error *error)
{
    if (rows->json)
        return KRC_OK;
    int rc = cmd_table_print(&rows->partitions, stdout, error);
    if (rc < 0 || rows->transactions.count == 0)
        return rc;
    if (rows->left_out > 0)
        printf("%zu other partition%s no open transaction.\n", rows->left_out,
               rows->left_out == 1 ? " has" : "s have");
    putchar('\n');
    return cmd_table_print(&rows->transactions, stdout, error);
}
