/*
 * Reads groups, logs, transactions and a store into a snapshot.
 */
#include "cmd/views/gather.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/common/blockers.h"
#include "cmd/common/partitions.h"
#include "cmd/common/report.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"
#include "util/cleanup.h"

#define LIVE_READ_MAX "100"

struct taking {
    struct gather *gather;
    const struct offsets_options *options;
    struct snapshot *snapshot;
    struct past *past;
    struct offsets_rows rows;
    krc_error *error;
};

static int out_of_memory(const struct taking *t)
{
    return cmd_error(t->error, KRC_E_NOMEM, "out of memory");
}

static bool keep_note(void *arg, const char *text)
{
    struct taking *t = arg;
    struct snapshot *s = t->snapshot;
    char note[sizeof *s->notes] = "";
    bool is_whole = krc_printable(note, sizeof note, text, strlen(text)) < sizeof note;
    for (size_t i = 0; is_whole && i < s->note_count && i < SNAPSHOT_NOTES; i++)
        if (strcmp(s->notes[i], note) == 0)
            return false; /* a log fails once for each of its groups */
    if (s->note_count < SNAPSHOT_NOTES)
        memcpy(s->notes[s->note_count], note, sizeof note);
    s->note_count++;
    return !t->gather->is_live;
}

static void go_on_after(struct taking *t, const krc_error *error)
{
    t->snapshot->is_incomplete = cmd_fail(error);
}

void gather_close(struct gather *gather)
{
    krc_admin_close(gather->admin);
    gather->admin = NULL;
}

static int64_t count_lacks(void)
{
    return krc_findings_count_from(cmd_findings(), KRC_FINDING_FAILED) +
           krc_findings_count_of(cmd_findings(), "partition-missing");
}

static int open_logs(struct taking *t)
{
    const struct cmd_source *source = &t->options->source;
    struct gather *gather = t->gather;
    size_t count;
    int rc = gather->admin != NULL ? KRC_OK
                                   : cmd_open_admin(source->config, t->options->store,
                                                    gather->has_log, &gather->admin, t->error);
    if (rc < 0 || !gather->has_log)
        return rc;
    int64_t lacks = count_lacks();
    rc = cmd_load_partitions(source, krc_admin_source(gather->admin), &count, t->error);
    if (rc == KRC_OK)
        cmd_report_absent(source, krc_admin_source(gather->admin));
    t->snapshot->is_incomplete |= count_lacks() > lacks;
    return rc;
}

/* ---- Rows ------------------------------------------------------------------------------------ */

static bool names_offsets(const struct offsets_options *options)
{
    return options->group != NULL || options->store != NULL;
}

/* Folders need not have a group log, and one that is corrupt does not hide the others. */
static int load_groups(struct taking *t)
{
    krc_admin *admin = t->gather->admin;
    int rc = offsets_load_known(t->options, admin, &t->rows, t->error);
    if (rc == KRC_OK) {
        t->snapshot->is_incomplete |= offsets_report_failures(&t->rows);
        if (!t->gather->has_log)
            t->snapshot->is_incomplete |= offsets_report_missing(t->options, admin, &t->rows);
        rc = offsets_add_owned(t->options, &t->rows, t->error);
    } else if (!names_offsets(t->options) && (rc == KRC_E_NOT_FOUND || rc == KRC_E_CORRUPT)) {
        if (rc == KRC_E_CORRUPT)
            go_on_after(t, t->error);
        rc = KRC_OK;
    }
    return rc < 0 ? rc
                  : offsets_select(&t->options->source.selection, t->rows.list, &t->snapshot->names,
                                   t->error);
}

/* They get the group "". */
static int list_without_group(struct taking *t)
{
    const krc *source = krc_admin_source(t->gather->admin);
    KRC_AUTO(krc_partition_map_free) struct krc_partition_map seen = {0};
    const struct krc_committed *row;
    struct krc_partition p;
    for (size_t i = 0; (row = krc_committed_at(t->rows.list, i)) != NULL; i++)
        KRC_TRY(krc_partition_map_add(&seen, row->topic, row->partition, 0, t->error));
    for (size_t i = 0; cmd_next_partition(&t->options->source, source, &i, &p);)
        if (krc_partition_map_find(&seen, p.topic, p.partition) == NULL)
            KRC_TRY(krc_committed_put(t->snapshot->names, "", p.topic, p.partition, -1, t->error));
    return KRC_OK;
}

/* `measured`: NULL if no log was named. */
static struct view_row row_of(const struct taking *t, const struct krc_committed *row,
                              const struct krc_lag *measured)
{
    bool has_group = krc_committed_find(t->rows.list, row->group, row->topic, row->partition);
    struct krc_lag lag = {
        .partition = row->partition, .committed = row->offset, .log = {-1, -1, -1, -1}};
    if (measured != NULL)
        lag = *measured;
    lag.topic = row->topic; /* the snapshot's own copy */
    return view_row_of(has_group ? row->group : NULL, &lag);
}

static void mark_blocked(struct taking *t, const krc_lag_list *lags)
{
    struct view_rows rows = t->snapshot->rows[VIEW_PARTITIONS];
    krc_transaction_list *blockers = cmd_find_blockers(&t->options->source, t->gather->admin, lags);
    for (size_t i = 0; i < rows.count; i++)
        if (rows.list[i].state == STATE_CAUGHT_UP && cmd_is_blocked(blockers, krc_lag_at(lags, i)))
            rows.list[i].state = STATE_BLOCKED;
    cmd_explain_blockers(&t->options->source, blockers, lags);
    krc_transaction_list_free(blockers);
}

static int measure(struct taking *t)
{
    struct snapshot *s = t->snapshot;
    struct view_rows *rows = &s->rows[VIEW_PARTITIONS];
    bool reads_less = t->gather->is_live && t->options->source.has_servers;
    const struct krc_committed *row;
    const struct krc_lag *lag;
    krc_lag_list *lags = NULL;
    size_t without_log = 0;
    rows->list = calloc(krc_committed_count(s->names) + 1, sizeof *rows->list);
    int rc = rows->list == NULL ? out_of_memory(t) : KRC_OK;
    s->has_log = t->gather->has_log;
    s->time_ms = cmd_now_ms();
    s->clock_ms = cmd_clock_ms();
    if (rc == KRC_OK && s->has_log)
        rc = offsets_measure(t->gather->admin, s->names,
                             CMD_OPTIONS({"read-max", reads_less ? LIVE_READ_MAX : NULL, NULL}),
                             &lags, t->error);
    for (size_t i = 0; rc == KRC_OK && (row = krc_committed_at(s->names, i)) != NULL; i++)
        rows->list[rows->count++] = row_of(t, row, krc_lag_at(lags, i));
    for (size_t i = 0; (lag = krc_lag_at(lags, i)) != NULL; i++) {
        s->is_incomplete |= offsets_report_lag(lag);
        without_log += lag->error.code == KRC_E_NOT_FOUND;
    }
    mark_blocked(t, lags);
    if (without_log > 0)
        cmd_say("sums of lag leave out %s without a log", view_count(without_log, "row").text);
    krc_lag_list_free(lags);
    return rc;
}

static int read_rows(struct taking *t, const struct snapshot *before)
{
    bool wants_all = !names_offsets(t->options) || t->options->source.selection.count > 0;
    int rc = open_logs(t);
    if (rc == KRC_OK && t->gather->has_log &&
        krc_source_is_outdated(krc_admin_source(t->gather->admin))) {
        gather_close(t->gather); /* so that a deleted topic is reported */
        rc = open_logs(t);
    }
    if (rc == KRC_OK)
        rc = load_groups(t);
    if (rc == KRC_OK && t->gather->has_log && wants_all)
        rc = list_without_group(t);
    if (rc == KRC_OK)
        rc = measure(t);
    offsets_free(&t->rows);
    return rc < 0 || snapshot_finish(t->snapshot, before) ? rc : out_of_memory(t);
}

/* ---- Transactions ---------------------------------------------------------------------------- */

static void take_transaction(void *arg, const struct krc_progress *progress)
{
    struct taking *t = arg;
    const struct krc_transaction *found = progress->transaction;
    bool by_topic = t->snapshot->logs.count > PAST_LANES;
    if (found->state == KRC_TRANSACTION_HANGING && found->id == NULL)
        cmd_say("a hanging transaction without a transactional id may be alive, unless krc has the "
                "Describe permission on all transactional ids");
    if (found->state == KRC_TRANSACTION_COMMITTED || found->state == KRC_TRANSACTION_ABORTED)
        past_add_ended(t->past, view_partition(found->topic, by_topic ? -1 : found->partition).text,
                       found);
    else
        past_add_open(t->past, view_partition(found->topic, found->partition),
                      found->id == NULL ? NULL : found->id->name, found);
}

static void report_unlisted(struct taking *t, const krc_transaction_list *list)
{
    const struct krc_transaction_summary *s;
    const krc_error *id_error;
    for (size_t i = 0; (id_error = krc_transaction_id_error_at(list, i)) != NULL; i++)
        go_on_after(t, id_error);
    for (size_t i = 0; (s = krc_transaction_summary_at(list, i)) != NULL; i++) {
        t->past->lacks_open |= s->error.code < 0 && t->options->source.has_servers;
        if (s->is_denied)
            cmd_say("open transactions of topic %s are not listed: grant Read on it", s->topic);
        else if (s->error.code < 0)
            go_on_after(t, &s->error);
    }
}

/* A cluster is only asked where offsets are undecided. */
static void read_transactions(struct taking *t)
{
    struct view_rows logs = t->snapshot->logs;
    bool is_cluster = t->options->source.has_servers;
    krc_options *selection = NULL;
    krc_transaction_list *list = NULL;
    int rc = KRC_OK;
    for (const struct view_row *log = logs.list; rc >= 0 && log < logs.list + logs.count; log++)
        if (is_cluster ? view_undecided(log) > 0 : log->end >= 0)
            rc = cmd_select_option(&selection, log->topic, log->partition, t->error);
    if (rc == KRC_OK && selection != NULL) {
        krc_options_set_progress(selection, take_transaction, t);
        rc = krc_admin_list_transactions(t->gather->admin, selection, &list, t->error);
    }
    report_unlisted(t, list);
    if (is_cluster)
        past_add_time(t->past, cmd_now_ms());
    if (rc < 0)
        go_on_after(t, t->error);
    t->past->has_folders = !is_cluster;
    t->past->has_transactions = rc == KRC_OK;
    krc_transaction_list_free(list);
    krc_options_free(selection);
}

/* ---- A store --------------------------------------------------------------------------------- */

static bool is_selected(const struct offsets_options *options, struct krc_survey_key key)
{
    return (options->group == NULL || strcmp(options->group, key.group) == 0) &&
           cmd_selects(&options->source.selection, key.topic, key.partition);
}

static void take_account(void *arg, struct krc_survey_key key, const struct krc_account *account)
{
    struct taking *t = arg;
    if (is_selected(t->options, key))
        past_add_account(t->past, key, account);
}

static void take_reset(void *arg, struct krc_survey_key key, const struct krc_past_reset *reset,
                       const char *reason)
{
    struct taking *t = arg;
    if (is_selected(t->options, key))
        past_add_reset(t->past, key, reset, reason);
}

static void take_sample(void *arg, const struct krc_throughput *sample)
{
    past_add_sample(((struct taking *)arg)->past, sample);
}

static int read_past(struct taking *t)
{
    const struct krc_survey survey = {take_account, take_reset, take_sample, t};
    if (t->gather->has_log)
        read_transactions(t);
    t->past->has_store = t->options->store != NULL;
    return t->past->has_store ? krc_survey_store(t->options->store, &survey, t->error) : KRC_OK;
}

struct snapshot *gather_snapshot(struct gather *gather, const struct snapshot *before,
                                 struct past *past, krc_error *error)
{
    struct snapshot *snapshot = calloc(1, sizeof *snapshot);
    struct taking t = {gather, &gather->options, snapshot, past, .error = error};
    cmd_listen(keep_note, &t);
    int rc = snapshot == NULL ? out_of_memory(&t) : read_rows(&t, before);
    if (rc == KRC_OK && past != NULL)
        rc = read_past(&t);
    if (rc < 0 || !gather->options.source.has_servers) /* folders are listed when they are opened */
        gather_close(gather);
    cmd_listen(NULL, NULL);
    if (rc == KRC_OK)
        return snapshot;
    snapshot_free(snapshot);
    return NULL;
}

/* ---- The command line ------------------------------------------------------------------------ */

#define AT(field) .at = offsetof(struct offsets_options, field)

const struct cmd_flag gather_flags[] = {
    {'g', "group", "GROUP", "show one group (default: all)", .set = cmd_set_text, AT(group),
     .property = "group.id", .repeat = CMD_REPEAT_REFUSED},
    {0, "store", "FILE", "show the groups of an offset store, such as a replay's DIR/krc.db",
     .set = cmd_set_text, AT(store), .property = "offset.store.file", .repeat = CMD_REPEAT_REFUSED},
    {0, "moved-cluster", NULL, "use the store's offsets although they belong to another cluster",
     .set = cmd_set_property, AT(source.config), .property = "offset.store.moved.cluster"},
    {0, "skip-corrupt", NULL, "skip batches that fail their checks", .set = cmd_set_property,
     AT(source.config), .property = "skip.corrupt.batches"},
    {0, "timeout-ms", "N", "wait at most N ms for each response from the cluster",
     .set = cmd_set_number, AT(source.timeout_ms), .most = INT32_MAX},
    {0},
};

const struct cmd_note gather_notes[] = {
    {"Environment", "KRC_BOOTSTRAP names a cluster (HOST:PORT) if no flag names a source. "
                    "KRC_CONFIG names a properties file if -F is not given."},
    {"Exit status", "0 done, whatever lag and losses it shows; 1 failed, or the output is missing "
                    "something that could not be read; 2 wrong usage."},
    {NULL, NULL},
};

int gather_check(struct gather *gather, const char *command)
{
    struct cmd_source *source = &gather->options.source;
    const char *store = gather->options.store;
    int status = cmd_choose_source(source, store == NULL);
    if (status != CMD_DONE)
        return status;
    source->has_servers = cmd_source_is_cluster(source);
    source->any_topic = source->may_be_empty = true;
    const char *log = source->has_servers ? krc_config_get(source->config, "bootstrap.servers")
                      : source->log_dir != NULL ? source->log_dir
                                                : krc_config_get(source->config, "log.dirs");
    if (log == NULL && store == NULL)
        return cmd_usage("%s: no source: name a cluster with -b, a log directory with -d or an "
                         "offset store with --store",
                         command);
    gather->has_log = log != NULL;
    gather->title = log != NULL && store != NULL ? view_format("%s, %s", log, store)
                                                 : view_format("%s", log != NULL ? log : store);
    status = gather->has_log ? cmd_source_check(source, command) : CMD_DONE;
    return status != CMD_DONE ? status
                              : cmd_configure(source->config, "isolation.level", "read_committed");
}
