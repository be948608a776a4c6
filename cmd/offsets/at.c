/*
 * krc offsets at: where topics begin and end, and their offsets by time, without a group.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "util/json_writer.h"
#include "cmd/common/library.h"
#include "cmd/common/partitions.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/table.h"
#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

enum { AT_A_TIME = 1000 }; /* partitions: queries need much more memory than answers */

/* What can be asked for, by the names of kafka-get-offsets.sh. */
struct spot {
    const char *name, *title, *json;
    enum krc_offset_kind kind;
};
static const struct spot spots[] = {
    {"earliest", "EARLIEST", "earliest", KRC_LOG_START_OFFSET},
    {"latest", "LATEST", "latest", KRC_HIGH_WATERMARK},
    {"max-timestamp", "MAX-TIMESTAMP", "maxTimestamp", KRC_MAX_TIMESTAMP_OFFSET},
    {"earliest-local", "EARLIEST-LOCAL", "earliestLocal", KRC_EARLIEST_LOCAL_OFFSET},
    {"latest-tiered", "LATEST-TIERED", "latestTiered", KRC_LATEST_TIERED_OFFSET},
};
enum { SPOTS = sizeof spots / sizeof *spots };

struct listing {
    const struct offsets_options *options;
    krc *krc;
    krc *uncommitted; /* for times in open transactions; NULL: not opened yet */
    struct spot wanted[SPOTS];
    size_t width; /* how many are wanted */
    int64_t timestamp_ms;
    struct krc_replay_partition *parts;
    size_t count;
    struct cmd_table table;
    bool reported[SPOTS]; /* the broker is too old for it, which was reported */
    bool failed;
};

/* ---- Which offsets --------------------------------------------------------------------------- */

/* One offset is called just that. */
static void want_one(struct listing *l, const char *name, enum krc_offset_kind kind)
{
    l->wanted[0] = (struct spot){name, "OFFSET", "offset", kind};
    l->width = 1;
}

static int choose(struct listing *l, const char *where)
{
    struct cmd_offset_spec time = {0};
    l->width = SPOTS;
    memcpy(l->wanted, spots, sizeof spots);
    for (size_t i = 0; where != NULL && i < SPOTS; i++)
        if (strcmp(where, spots[i].name) == 0)
            want_one(l, where, spots[i].kind);
    if (where == NULL || l->width == 1)
        return CMD_DONE;
    if (!cmd_parse_time(where, &time))
        return cmd_usage("offsets at \"%s\": use earliest, latest, max-timestamp, earliest-local, "
                         "latest-tiered, @MS, @YYYY-MM-DD[Thh:mm:ss], @now or @-10m",
                         where);
    if (cmd_check_time_unit("offsets at", &time) != CMD_DONE)
        return CMD_USAGE;
    want_one(l, where, KRC_OFFSET_FOR_TIME);
    l->timestamp_ms = time.number;
    return CMD_DONE;
}

/* ---- Output ---------------------------------------------------------------------------------- */

/* If a broker is too old for a column, that is reported once, and the others are shown. */
static void report_old(struct listing *l, size_t i, const krc_error *error)
{
    if (!l->reported[i])
        cmd_say("%s: %s", l->wanted[i].name, error->message);
    l->reported[i] = true;
    l->failed |= l->width == 1;
}

/* Reports the first error of a partition. */
static void report(struct listing *l, const struct krc_offset_query *answers)
{
    for (size_t i = 0; i < l->width; i++)
        if (answers[i].error.code == KRC_E_UNSUPPORTED) {
            report_old(l, i, &answers[i].error);
        } else if (answers[i].error.code < 0) {
            l->failed = true;
            cmd_fail(&answers[i].error);
            return;
        }
}

static void print_json(const struct listing *l, const struct krc_offset_query *answers)
{
    struct krc_json_line line = krc_line_begin(stdout);
    krc_line_text(&line, "topic", answers->topic);
    krc_line_integer(&line, "partition", answers->partition);
    for (size_t i = 0; i < l->width; i++)
        krc_line_count(&line, l->wanted[i].json, answers[i].offset);
    krc_line_end(&line);
}

static void add_row(struct listing *l, const struct krc_offset_query *answers)
{
    cmd_table_add(&l->table, "%s", answers->topic);
    cmd_table_add_number(&l->table, answers->partition);
    for (size_t i = 0; i < l->width; i++)
        cmd_table_add_number(&l->table, answers[i].offset);
}

/* ---- Queries --------------------------------------------------------------------------------- */

static int ask_uncommitted(struct listing *l, struct krc_offset_query *query, krc_error *error)
{
    krc_config *config = l->options->source.config;
    if (l->uncommitted == NULL) {
        KRC_TRY(krc_config_set(config, "isolation.level", "read_uncommitted", error));
        KRC_TRY(krc_open(&l->uncommitted, config, error));
    }
    if (!krc_source_has(l->uncommitted, query->topic, query->partition, NULL))
        KRC_TRY(krc_load_topics(l->uncommitted, &query->topic, 1, error));
    return krc_list_offsets(l->uncommitted, query, 1, error);
}

/* Asks again where a reader of committed records fails, or stops at an open transaction. */
static int search_unstable(struct listing *l, struct krc_offset_query *found,
                           const struct krc_offset_query ends[2], krc_error *error)
{
    bool is_held = found->offset >= ends[0].offset && found->offset < ends[1].offset;
    struct krc_offset_query again = *found;
    if (found->error.code < 0 ? l->options->source.has_servers : !is_held)
        return KRC_OK;
    int rc = ask_uncommitted(l, &again, error);
    if (again.error.code < 0 || again.offset > found->offset || found->error.code < 0)
        *found = again;
    return rc;
}

/* Aborted records do not count for a time, but those of open transactions do. */
static int list_times(struct listing *l, struct krc_offset_query *queries, size_t count,
                      krc_error *error)
{
    struct krc_offset_query(*all)[3] = calloc(count, sizeof *all);
    if (all == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    for (size_t i = 0; i < count; i++) {
        all[i][0] = all[i][1] = all[i][2] = queries[i];
        all[i][1].kind = KRC_LAST_STABLE_OFFSET;
        all[i][2].kind = l->options->source.has_servers ? KRC_HIGH_WATERMARK : KRC_LOG_END_OFFSET;
    }
    int rc = krc_list_offsets(l->krc, (struct krc_offset_query *)all, 3 * count, error);
    for (size_t i = 0; rc == KRC_OK && i < count; i++) {
        queries[i] = all[i][0];
        rc = search_unstable(l, &queries[i], &all[i][1], error);
    }
    free(all);
    return rc;
}

/* Asks for the offsets of some partitions, and shows them. */
static int list_some(struct listing *l, const struct krc_replay_partition *parts, size_t count,
                     struct krc_offset_query *queries, krc_error *error)
{
    bool is_folder = !l->options->source.has_servers;
    for (size_t i = 0; i < count * l->width; i++) {
        enum krc_offset_kind kind = l->wanted[i % l->width].kind;
        queries[i] = (struct krc_offset_query){
            .topic = parts[i / l->width].topic,
            .partition = parts[i / l->width].partition,
            .kind = is_folder && kind == KRC_HIGH_WATERMARK ? KRC_LOG_END_OFFSET : kind,
            .timestamp_ms = l->timestamp_ms};
    }
    int rc = l->wanted->kind == KRC_OFFSET_FOR_TIME
                 ? list_times(l, queries, count, error)
                 : krc_list_offsets(l->krc, queries, count * l->width, error);
    if (rc == KRC_OK)
        rc = krc_report_left_out_answers(l->krc, queries, count * l->width, error);
    for (size_t i = 0; rc == KRC_OK && i < count; i++) {
        report(l, &queries[i * l->width]);
        if (l->options->json)
            print_json(l, &queries[i * l->width]);
        else
            add_row(l, &queries[i * l->width]);
    }
    return rc;
}

static int list_all(struct listing *l, krc_error *error)
{
    struct cmd_column columns[2 + SPOTS] = {{"TOPIC", true}, {"PARTITION", false}};
    struct krc_offset_query *queries = calloc(AT_A_TIME * l->width, sizeof *queries);
    int rc = queries == NULL ? cmd_error(error, KRC_E_NOMEM, "out of memory") : KRC_OK;
    for (size_t i = 0; i < l->width; i++)
        columns[2 + i] = (struct cmd_column){l->wanted[i].title, false};
    cmd_table_init(&l->table, columns, 2 + l->width);
    for (size_t i = 0; rc == KRC_OK && i < l->count; i += AT_A_TIME)
        rc = list_some(l, &l->parts[i], l->count - i < AT_A_TIME ? l->count - i : AT_A_TIME,
                       queries, error);
    if (rc == KRC_OK && !l->options->json)
        rc = cmd_table_print(&l->table, stdout, error);
    cmd_table_free(&l->table);
    free(queries);
    return rc;
}

int offsets_at(const struct offsets_options *options)
{
    struct listing l = {.options = options};
    krc_error error;
    int status = choose(&l, options->where);
    if (status == CMD_DONE && l.wanted->kind != KRC_OFFSET_FOR_TIME) /* as Kafka's tool */
        status = cmd_configure(options->source.config, "isolation.level", "read_uncommitted");
    if (status != CMD_DONE)
        return status;
    cmd_advise_for(KRC_API_METADATA);
    int rc = krc_open(&l.krc, options->source.config, &error);
    if (rc == KRC_OK)
        rc = cmd_list_partitions(&options->source, KRC_SCOPE_INSPECTED, l.krc, &l.parts, &l.count,
                                 &error);
    if (rc == KRC_OK)
        rc = list_all(&l, &error);
    free(l.parts);
    krc_close(l.krc);
    krc_close(l.uncommitted);
    if (rc < 0)
        return cmd_fail(&error);
    return cmd_flush() == CMD_DONE && !l.failed ? CMD_DONE : CMD_FAILED;
}
