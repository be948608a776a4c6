/*
 * krc_migrate: runs the searches of many partitions side by side.  In each round, every search runs
 * until it has its verdict or waits (log.h); then each side loads what its logs want.
 */
#include "migrate/match/migrate.h"

#include <stdlib.h>

#include "migrate/match/load.h"
#include "migrate/match/schema_ids.h"
#include "migrate/match/twins.h"
#include "migrate/match/verdict.h"
#include "base/bytes.h"
#include "base/topic_partition.h"
#include "consumer/private.h"

enum {
    JOB_SET_MAX = 1024,      /* partitions that are searched side by side */
    SEARCHES_PER_CHECK = 16, /* for an interrupt, which may take longer than a search */
    STEP_OFFSETS = 1 << 18,
    /* The earliest searches are served first, so that they end and release their marks. */
    ROUND_OFFSETS = 1 << 16,
    KEPT_MARKS = 2 * ROUND_OFFSETS,
};

/* The searches of one partition. */
struct job {
    struct krc_migration *const *migrations;
    size_t count, done;
    struct krc_migrate_log from, to;
    struct krc_routes *routes;
    const struct krc_migrate_options *without_ids; /* NULL once schema ids were compared */
    bool is_direct;
};

struct job_set {
    struct krc_migrate_options options, without_ids;
    struct job *jobs;
    size_t count, reported;
    struct krc_migrate_log **loading; /* room for one side's logs */
};

/* ---- A round --------------------------------------------------------------------------------- */

static bool is_waiting(const struct job *job)
{
    return job->from.want != KRC_WANTS_NOTHING || job->to.want != KRC_WANTS_NOTHING;
}

/* Whether the search of `m` would end as the one before it has. */
static bool has_same_result(const struct krc_migration *m, const struct krc_migration *before)
{
    int code = before->error_code;
    return krc_uuid_equal(&m->topic_id, &before->topic_id) &&
           (m->committed == before->committed || code == KRC_E_REFUSED || code == KRC_E_TIMEOUT);
}

/* Searches again if rewritten schema ids have spoilt the result. */
static int find_verdict(struct job *job, struct krc_migration *m, krc_error *error)
{
    const struct krc_migrate_options *without_ids = job->without_ids;
    KRC_TRY(krc_verdict_find(&job->from, &job->to, job->routes, m, error));
    if (m->verdict >= KRC_VERDICT_EXACT || m->error_code < 0 || without_ids == NULL ||
        !job->from.has_schema_ids)
        return KRC_OK;
    job->without_ids = NULL;
    int differ = krc_schema_ids_differ(&job->from, &job->to, m, error);
    if (differ <= 0)
        return differ;
    krc_migrate_log_trim(&job->from);
    krc_migrate_log_trim(&job->to);
    job->from.options = job->to.options = without_ids;
    job->is_direct = false;
    return krc_verdict_find(&job->from, &job->to, job->routes, m, error);
}

static int run_search(struct job *job, krc_error *error)
{
    struct krc_migration *m = job->migrations[job->done];
    if (job->done > 0 && has_same_result(m, job->migrations[job->done - 1])) {
        struct krc_migration same = *job->migrations[job->done - 1];
        same.group = m->group;
        same.committed = m->committed;
        *m = same;
        return KRC_OK;
    }
    if (job->done % SEARCHES_PER_CHECK == 1 && job->from.handle != NULL)
        KRC_TRY(krc_check_interrupt(&job->from.handle->config->interrupt, "migrating", error));
    job->from.last_committed = job->migrations[job->count - 1]->committed;
    job->from.is_shared = job->to.is_shared =
        job->from.last_committed != job->migrations[0]->committed;
    return find_verdict(job, m, error);
}

static void report_beyond_end(const struct krc_migrate_log *from, const struct krc_migration *m)
{
    if (from->options->beyond_end != NULL && from->has_offsets && m->verdict != KRC_VERDICT_SAME &&
        m->committed > krc_migrate_log_end(from))
        from->options->beyond_end(from->options->arg, m, krc_migrate_log_end(from));
}

static int run_job(struct job *job, krc_error *error)
{
    for (; job->done < job->count; job->done++) {
        int rc = run_search(job, error);
        if (rc < 0)
            return rc == KRC_MIGRATE_WAITS ? KRC_OK : rc;
        report_beyond_end(&job->from, job->migrations[job->done]);
        krc_migrate_log_hand_over(&job->from);
        krc_migrate_log_hand_over(&job->to);
        job->is_direct = false;
        if (job->from.twins == 0 &&
            job->migrations[job->done]->committed < job->migrations[job->count - 1]->committed)
            KRC_TRY(krc_twins_count(&job->from, &job->to, job->migrations[job->done], error));
    }
    krc_migrate_log_trim(&job->from);
    krc_migrate_log_trim(&job->to);
    return KRC_OK;
}

static int run_jobs(struct job_set *set, krc_error *error)
{
    for (size_t i = set->reported; i < set->count; i++) {
        struct job *job = &set->jobs[i];
        if (job->done < job->count && !is_waiting(job))
            KRC_TRY(run_job(job, error));
        if (job->done < job->count || i != set->reported)
            continue;
        set->reported++;
        for (size_t k = 0; set->options.done != NULL && k < job->count; k++)
            KRC_TRY(set->options.done(set->options.arg, job->migrations[k], error));
    }
    return KRC_OK;
}

static int64_t wanted_offsets(const struct krc_migrate_log *side)
{
    return side->want == KRC_WANTS_RECORDS ? side->tail.from - side->wanted : 0;
}

/* Returns the index after the last job that is served in this round.  The first one always is. */
static size_t choose_jobs(const struct job_set *set)
{
    int64_t room = KEPT_MARKS;
    size_t end = set->reported;
    for (size_t i = set->reported; i < set->count; i++)
        room -= (int64_t)(set->jobs[i].from.tail.count + set->jobs[i].to.tail.count);
    room = room < 0 ? 0 : krc_least(room, ROUND_OFFSETS);
    for (; end < set->count; end++) {
        room -= wanted_offsets(&set->jobs[end].from) + wanted_offsets(&set->jobs[end].to);
        if (room < 0 && end > set->reported)
            break;
    }
    return end;
}

static int load_side(struct job_set *set, size_t end, bool is_copy, krc_error *error)
{
    size_t count = 0;
    for (size_t i = set->reported; i < end; i++) {
        struct krc_migrate_log *side = is_copy ? &set->jobs[i].to : &set->jobs[i].from;
        if (side->want != KRC_WANTS_NOTHING)
            set->loading[count++] = side;
    }
    return krc_migrate_load(set->loading, count, error);
}

/* The copy's end is requested first: then FROM has the originals of all records before it, also
 * while producers and the copier are running. */
static int run_job_set(struct job_set *set, krc_error *error)
{
    for (;;) {
        KRC_TRY(run_jobs(set, error));
        if (set->reported == set->count)
            return KRC_OK;
        size_t end = choose_jobs(set);
        KRC_TRY(load_side(set, end, true, error));
        KRC_TRY(load_side(set, end, false, error));
    }
}

/* ---- All partitions -------------------------------------------------------------------------- */

/* Returns how many of the `left` migrations are of the first one's partition. */
static size_t add_job(struct job_set *set, krc *from, krc *to, struct krc_migration *const *all,
                      size_t left, struct krc_routes *routes)
{
    struct job *job = &set->jobs[set->count++];
    const struct krc_migration *m = all[0];
    struct krc_migrate_log side = {.handle = from,
                                   .topic = m->topic,
                                   .partition = m->partition,
                                   .options = &set->options,
                                   .is_direct = &job->is_direct};
    *job = (struct job){.migrations = all,
                        .from = side,
                        .to = side,
                        .routes = routes,
                        .without_ids = &set->without_ids};
    job->to.handle = to;
    job->to.is_copy = true;
    job->to.topic = m->to_topic != NULL ? m->to_topic : m->topic;
    while (job->count < left && all[job->count]->partition == m->partition &&
           strcmp(all[job->count]->topic, m->topic) == 0)
        job->count++;
    return job->count;
}

static int run_job_sets(struct job_set *set, krc *from, krc *to,
                        struct krc_migration *const *migrations, size_t count,
                        struct krc_routes *routes, krc_error *error)
{
    for (size_t i = 0; i < count;) {
        for (set->count = set->reported = 0; i < count && set->count < JOB_SET_MAX;) {
            routes += i > 0 && strcmp(migrations[i]->topic, migrations[i - 1]->topic) != 0;
            i += add_job(set, from, to, &migrations[i], count - i, routes);
        }
        KRC_TRY(run_job_set(set, error));
    }
    return KRC_OK;
}

int krc_migrate(krc *from, krc *to, const struct krc_migrate_options *options,
                struct krc_migration *const *migrations, size_t count, krc_error *error)
{
    krc_error own; /* also of what only concerns one partition */
    size_t topics = 1, partitions = 1;
    for (size_t i = 1; i < count; i++) {
        bool is_new_topic = strcmp(migrations[i]->topic, migrations[i - 1]->topic) != 0;
        topics += is_new_topic;
        partitions += is_new_topic || migrations[i]->partition != migrations[i - 1]->partition;
    }
    size_t size = partitions < JOB_SET_MAX ? partitions : JOB_SET_MAX;
    struct krc_routes *routes = calloc(topics, sizeof *routes);
    struct job_set set = {.options = *options,
                          .jobs = calloc(size, sizeof *set.jobs),
                          .loading = calloc(size, sizeof *set.loading)};
    set.options.step_offsets = options->step_offsets > 0 ? options->step_offsets : STEP_OFFSETS;
    set.without_ids = set.options;
    set.without_ids.ignores_schema_ids = true;
    int rc = routes == NULL || set.jobs == NULL || set.loading == NULL
                 ? krc_fail_nomem(&own, size * sizeof *set.jobs)
                 : run_job_sets(&set, from, to, migrations, count, routes, &own);
    for (size_t i = 0; i < set.count; i++) {
        krc_migrate_log_trim(&set.jobs[i].from);
        krc_migrate_log_trim(&set.jobs[i].to);
    }
    free(routes);
    free(set.jobs);
    free(set.loading);
    if (rc < 0 && error != NULL)
        *error = own;
    return rc;
}
