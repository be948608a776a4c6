/*
 * krc topics: lists partitions with leaders, replicas and offsets.
 */
#include <krc-bindings.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/json_writer.h"
#include "cmd/cmd.h"
#include "cmd/common/library.h"
#include "cmd/common/partitions.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/table.h"
#include "cmd/common/verdict.h"

/* AT_A_TIME: queries need much more memory than answers, so offsets are queried for so many
 * partitions at a time. */
enum { IDS_MAX = 512, OFFSETS = 4, AT_A_TIME = 1000, SILENT_MAX = 64 };

static const enum krc_offset_kind kinds[OFFSETS] = {KRC_LOG_START_OFFSET, KRC_LAST_STABLE_OFFSET,
                                                    KRC_HIGH_WATERMARK, KRC_LOG_END_OFFSET};

struct listing {
    struct cmd_source source;
    krc *krc;
    bool json;
    bool failed;
    size_t count; /* partitions */
    struct cmd_table table;
    int32_t silent[SILENT_MAX]; /* leaders that did not answer in time; -1: no leader */
    size_t silent_count;
};

/* "1,2,3"; "-": none */
static void format_ids(const int32_t *ids, int32_t count, char text[IDS_MAX])
{
    int len = 0;
    snprintf(text, IDS_MAX, "-");
    for (int32_t i = 0; i < count && len < IDS_MAX - 16; i++)
        len += snprintf(text + len, (size_t)(IDS_MAX - len), i == 0 ? "%" PRId32 : ",%" PRId32,
                        ids[i]);
}

static const char *rack_of(const krc *handle, int32_t id)
{
    struct krc_broker broker;
    for (size_t i = 0; krc_source_broker(handle, i, &broker); i++)
        if (broker.id == id)
            return broker.rack;
    return NULL;
}

/* A line of the list. */
struct row {
    struct krc_partition partition;
    struct krc_offset_query *offsets; /* NULL: not queried */
    const char *rack;                 /* the leader's; NULL: not known */
};

static const struct cmd_column columns[] = {
    {"TOPIC", true},      {"PARTITION", false},   {"LEADER", true},          {"PREFERRED", true},
    {"REPLICAS", true},   {"IN-SYNC", true},      {"ELIGIBLE", true},        {"RACK", true},
    {"LOG-START", false}, {"LAST-STABLE", false}, {"HIGH-WATERMARK", false}, {"LOG-END", false},
};

static int32_t preferred(const struct krc_partition *p)
{
    return p->replica_count > 0 ? p->replicas[0] : -1;
}

static void add_ids(struct cmd_table *table, const int32_t *ids, int32_t count)
{
    char text[IDS_MAX];
    format_ids(ids, count, text);
    cmd_table_add(table, "%s", text);
}

static void add_row(struct cmd_table *table, const struct row *row)
{
    const struct krc_partition *p = &row->partition;
    cmd_table_add(table, "%s", p->topic);
    cmd_table_add_number(table, p->partition);
    cmd_table_add_number(table, p->leader);
    cmd_table_add_number(table, preferred(p));
    add_ids(table, p->replicas, p->replica_count);
    add_ids(table, p->in_sync, p->in_sync_count);
    add_ids(table, p->eligible, p->eligible_count);
    cmd_table_add(table, "%s", row->rack == NULL ? "-" : row->rack);
    for (int i = 0; i < OFFSETS; i++)
        cmd_table_add_number(table, row->offsets == NULL ? -1 : row->offsets[i].offset);
}

static void print_json_ids(struct krc_json_line *line, const char *name, const int32_t *ids,
                           int32_t count)
{
    if (count < 0) {
        krc_line_text(line, name, NULL);
        return;
    }
    krc_line_open(line, name, '[');
    for (int32_t i = 0; i < count; i++)
        krc_line_integer(line, NULL, ids[i]);
    krc_line_close(line, ']');
}

static void print_json(const struct row *row)
{
    static const char *const names[OFFSETS] = {"logStartOffset", "lastStableOffset",
                                               "highWatermark", "logEndOffset"};
    const struct krc_partition *p = &row->partition;
    struct krc_json_line line = krc_line_begin(stdout);
    krc_line_text(&line, "topic", p->topic);
    krc_line_integer(&line, "partition", p->partition);
    krc_line_count(&line, "leader", p->leader);
    krc_line_count(&line, "leaderEpoch", p->leader_epoch);
    krc_line_count(&line, "preferredLeader", preferred(p));
    print_json_ids(&line, "replicas", p->replicas, p->replica_count);
    print_json_ids(&line, "inSync", p->in_sync, p->in_sync_count);
    print_json_ids(&line, "eligibleLeaders", p->eligible, p->eligible_count);
    krc_line_text(&line, "rack", row->rack);
    for (int i = 0; i < OFFSETS; i++)
        krc_line_count(&line, names[i], row->offsets == NULL ? -1 : row->offsets[i].offset);
    krc_line_end(&line);
}

/* ---- Offsets ------------------------------------------------------------------------------- */

static bool is_silent(const struct listing *l, int32_t leader)
{
    for (size_t i = 0; i < l->silent_count; i++)
        if (l->silent[i] == leader)
            return true;
    return false;
}

/* A broker that does not answer is not asked again. */
static void note_silent(struct listing *l, int32_t leader)
{
    if (l->silent_count < SILENT_MAX && !is_silent(l, leader))
        l->silent[l->silent_count++] = leader;
}

static void report_unasked(const struct krc_partition *p)
{
    krc_error error;
    char why[64] = "it has no leader";
    if (p->leader >= 0)
        snprintf(why, sizeof why, "broker %" PRId32 " does not respond", p->leader);
    (void)cmd_error(&error, KRC_E_TIMEOUT, "%s-%" PRId32 ": not asked for its offsets: %s",
                    p->topic, p->partition, why);
    cmd_fail(&error);
}

/* Reports that a partition's offsets are missing; it is listed all the same. */
static void report_errors(struct listing *l, const struct row *row)
{
    for (int i = 0; row->offsets != NULL && i < OFFSETS; i++) {
        if (row->offsets[i].error.code >= 0)
            continue;
        if (row->offsets[i].error.code == KRC_E_TIMEOUT)
            note_silent(l, row->partition.leader);
        l->failed = true;
        cmd_fail(&row->offsets[i].error);
        return;
    }
    l->failed |= row->offsets == NULL;
    if (row->offsets == NULL)
        report_unasked(&row->partition);
}

/* Begins the next rows, from the source's partition `at` on; returns their number. */
static size_t begin_rows(const struct listing *l, size_t at, struct row *rows,
                         struct krc_offset_query *queries, size_t *asked)
{
    size_t count = 0;
    *asked = 0;
    while (count < AT_A_TIME &&
           cmd_next_partition(&l->source, l->krc, &at, &rows[count].partition)) {
        struct row *row = &rows[count++];
        row->offsets = NULL;
        if (is_silent(l, row->partition.leader))
            continue;
        row->offsets = &queries[*asked];
        *asked += OFFSETS;
        for (int i = 0; i < OFFSETS; i++)
            row->offsets[i] = (struct krc_offset_query){.topic = row->partition.topic,
                                                        .partition = row->partition.partition,
                                                        .kind = kinds[i]};
    }
    return count;
}

/* A timeout is the error of these partitions, unless there are no others. */
static int ask_offsets(const struct listing *l, struct krc_offset_query *queries, size_t asked,
                       krc_error *error)
{
    int rc = krc_list_offsets(l->krc, queries, asked, error);
    if (rc >= 0)
        return krc_ask_other_histories(l->krc, queries, asked, NULL, error);
    if (rc != KRC_E_TIMEOUT || l->count <= AT_A_TIME)
        return rc;
    for (size_t i = 0; i < asked; i++)
        queries[i].error = *error;
    return KRC_OK;
}

/* Prints the rows with the source's present metadata, which may have changed while we waited. */
static void end_rows(struct listing *l, size_t *at, struct row *rows, size_t count)
{
    struct krc_partition now;
    for (size_t i = 0; i < count && cmd_next_partition(&l->source, l->krc, at, &now);) {
        struct row *row = &rows[i];
        if (now.partition != row->partition.partition ||
            strcmp(now.topic, row->partition.topic) != 0)
            continue;
        i++;
        row->partition = now;
        row->rack = rack_of(l->krc, now.leader);
        report_errors(l, row);
        if (l->json)
            print_json(row);
        else
            add_row(&l->table, row);
    }
}

static int print_rows(struct listing *l, struct row *rows, struct krc_offset_query *queries,
                      krc_error *error)
{
    size_t at = 0, count, asked;
    while ((count = begin_rows(l, at, rows, queries, &asked)) > 0) {
        int rc = ask_offsets(l, queries, asked, error);
        if (rc < 0)
            return rc;
        end_rows(l, &at, rows, count);
    }
    return l->json ? KRC_OK : cmd_table_print(&l->table, stdout, error);
}

static int print_all(struct listing *l, krc_error *error)
{
    struct krc_offset_query *queries = calloc(AT_A_TIME * OFFSETS, sizeof *queries);
    struct row *rows = calloc(AT_A_TIME, sizeof *rows);
    int rc =
        queries == NULL || rows == NULL ? cmd_error(error, KRC_E_NOMEM, "out of memory") : KRC_OK;
    cmd_table_init(&l->table, columns, sizeof columns / sizeof *columns);
    if (rc == KRC_OK)
        rc = print_rows(l, rows, queries, error);
    cmd_table_free(&l->table);
    free(rows);
    free(queries);
    return rc;
}

static int list(void *arg)
{
    struct listing *l = arg;
    krc_error error;
    cmd_advise_for(KRC_API_METADATA);
    int rc = krc_open(&l->krc, l->source.config, &error);
    if (rc == KRC_OK)
        rc = cmd_load_partitions(&l->source, l->krc, &l->count, &error);
    if (rc == KRC_OK)
        rc = krc_load_eligible_leaders(l->krc, &error);
    if (rc == KRC_OK)
        rc = print_all(l, &error);
    if (rc < 0)
        cmd_fail(&error);
    krc_close(l->krc);
    int flushed = cmd_flush();
    return rc < 0 || l->failed ? CMD_FAILED : flushed;
}

static const struct cmd_flag flags[] = {
    {'J', "json", NULL, "print one JSON object per line", .set = cmd_set_true,
     .at = offsetof(struct listing, json)},
    {0},
};

static int check(void *arg)
{
    return cmd_source_check(&((struct listing *)arg)->source, "topics");
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct listing l = {.source = {.any_topic = true, .may_be_empty = true}};
    return cmd_run(self, &l, &l.source, argc, argv);
}

static const struct cmd_section sections[] = {
    {"Flags", flags, 0},
    CMD_SOURCE(struct listing, source),
    {0},
};

const struct cmd_command cmd_topics = {
    .name = "topics",
    .summary = "list partitions with leaders, replicas and offsets",
    .task = "See what a cluster is doing",
    .usage = "-b HOST:PORT|-d DIR [-t TOPIC] [flags]",
    .text =
        "List partitions: leader, preferred leader, replicas, in-sync replicas, eligible leader "
        "replicas, the leader's rack, log start offset, last stable offset, high watermark, and "
        "for log directories the log end offset. A dash stands for an unknown value.\n",
    .common = "-b|-d|-t|-J|-F",
    .examples = "  krc topics -b localhost:9092\n"
                "  krc topics -d /var/lib/kafka -t orders -J | jq .highWatermark",
    .sections = sections,
    .notes = cmd_exit_notes,
    .main = start,
    .check = check,
    .run = list,
};
