/*
 * Tells the user when a replay ignores its start offset, because it continues its output.
 *
 * The command of a first run must be quiet when it is repeated.  Its start may then be any later
 * offset, as with "an hour ago", and the log may start later than the output.
 */
#include "replay/start_notes.h"

#include <krc-bindings.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/clock.h"
#include "output/policy.h"
#include "replay/window_start.h"
#include "scope/scope.h"

enum { START_QUERIES_MS = 5000 };

KRC_PRINTF(4, 5)
static void tell_of_start(const struct krc_partition_writer *w, enum krc_run_once once,
                          enum krc_kind kind, const char *format, ...)
{
    char text[440];
    va_list args;
    if (!krc_run_is_first(w->run, once))
        return;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    struct krc_event note = krc_note_event(kind, w->place.topic, text);
    note.partition = w->place.partition;
    krc_run_report(w->run, &note);
}

/* ---- The start that was given ---------------------------------------------------------------- */

/* A time to come means the present end, which moves. */
static bool is_start_fixed(const struct krc_replay_range *range)
{
    return !krc_start_is_relative(range) &&
           (range->start_kind != KRC_START_TIME || range->start <= krc_now_ms());
}

static bool may_ignore_start(const struct krc_partition_writer *w)
{
    int64_t start = w->start == KRC_EARLIEST ? 0 : w->start, from = w->committed.from;
    if (!w->tracker.stored.found || w->history.number != 1 ||
        krc_policy_of(w->run->config)->omits_start_notes)
        return false;
    return start >= 0 && (start < from || (start > from && is_start_fixed(&w->run->range)));
}

static void explain_ignored_start(const struct krc_partition_writer *w, int64_t log_start)
{
    long long asked = krc_greatest(w->start, log_start);
    long long from = w->committed.from, next = w->tracker.stored.offset;
    if (asked < from)
        tell_of_start(
            w, KRC_ONCE_START_IGNORED, KRC_KIND_OTHER_START,
            "the start (-o, --from-beginning) is ignored in each partition that the output already "
            "has: this partition began at offset %lld and continues at %lld, so it lacks offsets "
            "%lld to %lld; to get them, replay into a new output",
            from, next, asked, from - 1);
    else if (w->start > log_start && asked != next)
        tell_of_start(w, asked > next ? KRC_ONCE_START_IGNORED : KRC_ONCE_START_PASSED,
                      asked > next ? KRC_KIND_OTHER_START : KRC_KIND_REMARK,
                      "the start (-o) is ignored in each partition that the output already has: "
                      "this partition began at offset %lld and continues at %lld; to start at "
                      "%lld, replay into a new output",
                      from, next, asked);
}

void krc_explain_start_in_files(const struct krc_partition_writer *w)
{
    struct krc_log_offsets log;
    w->tracker.source->ops->log_offsets(w->tracker.source, &log);
    if (may_ignore_start(w))
        explain_ignored_start(w, log.log_start_offset);
}

static bool may_be_added(const struct krc_partition_writer *w)
{
    bool moves = w->start == KRC_LATEST ||
                 (w->start >= 0 && krc_start_is_relative(&w->run->range)) ||
                 (w->start == KRC_STORED && krc_config_skips_existing(w->run->config));
    return w->rewrite == NULL && !w->tracker.stored.found && moves && w->note.first.is_upper_bound;
}

static void warn_if_added(const struct krc_partition_writer *w, int64_t log_start)
{
    if (!may_be_added(w) || (w->start >= 0 && w->start <= log_start))
        return;
    struct krc_event note = krc_note_event(KRC_KIND_WINDOW_UNPROVEN, w->place.topic,
                                           "the output does not have this partition yet, and has "
                                           "not recorded whether it existed at the first run; "
                                           "it begins at the start of this run, so it lacks any "
                                           "records between the first run's start and this one; "
                                           "to get them, replay the partition into a new output");
    note.partition = w->place.partition;
    krc_run_report(w->run, &note);
}

/* ---- The group ------------------------------------------------------------------------------- */

static bool may_ignore_group(const struct krc_partition_writer *w)
{
    return krc_config_selects_group(w->run->config) && w->start == KRC_STORED &&
           !w->tracker.stored.found && !krc_policy_of(w->run->config)->omits_start_notes;
}

static void explain_ignored_group(const struct krc_partition_writer *w, int64_t log_start)
{
    if (w->group_offset > log_start)
        tell_of_start(w, KRC_ONCE_GROUP_IGNORED, KRC_KIND_REMARK,
                      "group %.100s is at offset %lld, but a replay keeps its own offsets, so it "
                      "starts %s; to start at the group's offsets, copy the group with krc offsets "
                      "export and krc offsets import -g COPY, and replay with -g COPY --join into "
                      "a new output; --join moves the group that -g names",
                      w->run->config->group_id, (long long)w->group_offset,
                      krc_config_skips_existing(w->run->config) ? "by auto.offset.reset"
                                                                : "at the earliest offset");
}

void krc_warn_if_group_moves_back(const struct krc_partition_writer *w, int64_t offset)
{
    if (offset < w->group_offset)
        tell_of_start(w, KRC_ONCE_GROUP_MOVED_BACK, KRC_KIND_OTHER_START,
                      "--commit moves group %.150s back from offset %lld to %lld, and does so "
                      "wherever the output is behind the group; if an application uses that group, "
                      "give the replay a group of its own",
                      w->run->config->group_id, (long long)w->group_offset, (long long)offset);
}

/* ---- Asking a cluster ------------------------------------------------------------------------ */

struct start_queries {
    struct krc_partition_query log_start, committed;
};

static void ask_about_start(const struct krc_partition_writer *w, struct start_queries *q)
{
    const krc_config *config = w->run->config;
    struct krc_queries *queries = &w->client->cluster.queries;
    q->log_start = q->committed = (struct krc_partition_query){
        KRC_QUERY_OFFSET, w->policy.topic, w->place.partition, .timestamp = KRC_TIMESTAMP_EARLIEST};
    q->committed.type = KRC_QUERY_COMMITTED;
    if (may_ignore_start(w) || may_ignore_group(w) || may_be_added(w))
        krc_query_ask(queries, &q->log_start);
    if (may_ignore_group(w) || (config->group_commit && *config->group_id != '\0'))
        krc_query_ask(queries, &q->committed);
}

/* -1: it was not asked, has failed, or is late. */
static int64_t await_start_query(struct krc_replay_job *job, struct krc_partition_query *q,
                                 int64_t deadline_ms)
{
    while ((q->state == KRC_QUERY_OPEN || q->state == KRC_QUERY_SENT) &&
           krc_loop_now_ms() < deadline_ms && !krc_run_is_stopped(job->run))
        krc_loop_wait(job->client->loop, krc_client_look_ms(job->client, deadline_ms));
    int64_t offset = q->state == KRC_QUERY_DONE && q->rc >= 0 ? q->offset : -1;
    krc_query_drop(q);
    return offset;
}

static bool needs_start_queries(const struct krc_replay_job *job)
{
    for (size_t i = 0; i < job->count; i++)
        if (may_ignore_start(job->writers[i]) || may_be_added(job->writers[i]) ||
            *job->run->config->group_id != '\0')
            return true;
    return false;
}

int krc_explain_starts_in_cluster(struct krc_replay_job *job, krc_error *error)
{
    KRC_TRY(krc_check_window_in_cluster(job, error));
    int64_t deadline_ms =
        krc_loop_now_ms() + krc_least(START_QUERIES_MS, job->run->config->api_timeout_ms / 4);
    if (!needs_start_queries(job))
        return KRC_OK;
    struct start_queries *queries = calloc(job->count, sizeof *queries);
    if (queries == NULL)
        return krc_fail_nomem(error, job->count * sizeof *queries);
    for (size_t i = 0; i < job->count; i++)
        if (job->writers[i]->rewrite == NULL)
            ask_about_start(job->writers[i], &queries[i]);
    for (size_t i = 0; i < job->count; i++) {
        struct krc_partition_writer *w = job->writers[i];
        int64_t log_start = await_start_query(job, &queries[i].log_start, deadline_ms);
        w->group_offset = await_start_query(job, &queries[i].committed, deadline_ms);
        if (log_start >= 0 && may_ignore_start(w))
            explain_ignored_start(w, log_start);
        else if (log_start >= 0 && may_ignore_group(w))
            explain_ignored_group(w, log_start);
        warn_if_added(w, log_start);
    }
    free(queries);
    return KRC_OK;
}
