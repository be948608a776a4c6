/*
 * krc_replay and krc_replay_topics: check the options, open source and target, and run the jobs.
 */
#include "replay/replay.h"

#include <stdlib.h>
#include <sys/resource.h>

#include "base/names.h"
#include "base/partition_map.h"
#include "consumer/source/places.h"
#include "output/file_guard.h"
#include "output/policy.h"
#include "replay/added.h"
#include "replay/job.h"
#include "replay/later_topics.h"
#include "replay/move_check.h"
#include "replay/publish.h"
#include "replay/reported.h"
#include "replay/window_start.h"
#include "store_tables/filtered.h"
#include "util/capacity.h"

/* ---- Threads ------------------------------------------------------------------------------- */

/* Runs a job if one is left, and then helps the other jobs until the last one ends. */
static void *work(void *arg)
{
    struct krc_replay_run *run = arg;
    struct krc_replay_job job;
    krc_error error = {0};
    pthread_mutex_lock(&run->mutex); /* until the number of jobs is settled */
    size_t number = run->threads++;
    pthread_mutex_unlock(&run->mutex);
    int rc = krc_job_open(&job, run, number, &error);
    bool has_job = job.number < run->jobs;
    if (rc < 0) {
        krc_run_fail(run, rc, &error);
        krc_run_end(run);
    } else if (has_job && run->client != NULL) {
        krc_replay_cluster(&job);
    } else if (has_job) {
        krc_replay_folders(&job);
    }
    if (has_job && ++run->ended_jobs == run->jobs)
        krc_workers_dismiss(&run->workers);
    if (rc >= 0)
        krc_workers_help(&job.worker);
    krc_job_close(&job);
    return NULL;
}

/* A follower mostly waits, and would hold the connections and the memory of its threads for good.  The
 * first commit of a topic decides its typed columns, and that must not be a race. */
static int choose_threads(const struct krc_replay_run *run)
{
    const krc_replay_options *o = run->options;
    krc_replay_options with_jobs = *o;
    with_jobs.jobs = 2;
    bool keeps_one =
        o->follow || o->join || o->max_records > 0 ||
        (run->kind.format->has_columns && krc_field_decoder_has_schemas(run->decoder)) ||
        KRC_OPTIONAL(run->kind.format->objection, run->config, &with_jobs) != NULL;
    return (int)krc_count_threads(o->jobs, keeps_one ? 1 : o->partition_count);
}

static size_t count_jobs(const krc_replay_options *options)
{
    size_t threads = (size_t)options->jobs, partitions = options->partition_count;
    return threads > partitions && partitions > 0 ? partitions : threads;
}

/* Runs the threads; the calling one is one of them.  If the system gives fewer, so many do the work. */
static void work_together(struct krc_replay_run *run, const struct krc_replay_partition *partitions,
                          size_t count)
{
    size_t wanted = (size_t)run->options->jobs, started = 0;
    pthread_t *threads = calloc(wanted, sizeof *threads);
    run->partitions = partitions;
    run->partition_count = count;
    run->threads = run->begun_jobs = run->ended_jobs = run->caught_up_jobs = 0;
    run->next_partition = 0;
    krc_workers_init(&run->workers);
    pthread_mutex_lock(&run->mutex);
    while (threads != NULL && started + 1 < wanted &&
           pthread_create(&threads[started], NULL, work, run) == 0)
        started++;
    if (started + 1 < run->jobs)
        run->jobs = started + 1;
    pthread_mutex_unlock(&run->mutex);
    work(run);
    for (size_t i = 0; i < started; i++)
        pthread_join(threads[i], NULL);
    krc_workers_free(&run->workers);
    free(threads);
}

/* ---- Options, source and target ------------------------------------------------------------ */

/* Only the output knows where the partition goes on. */
static int check_place(const struct krc_replay_run *run, const struct krc_replay_partition *p,
                       krc_error *error)
{
    const struct krc_log_place *place = krc_log_places_get(&run->places, p->topic, p->partition);
    if (place == NULL)
        return krc_fail(error, KRC_E_NOT_FOUND, "the log directories have no partition %s-%d",
                        p->topic, (int)p->partition);
    return krc_place_expect(place, KRC_STORED, p->until, error);
}

static int check_partitions(const struct krc_replay_run *run, krc_error *error)
{
    struct krc_partition_map seen = {0};
    int rc = KRC_OK;
    for (size_t i = 0; rc == KRC_OK && i < run->options->partition_count; i++) {
        const struct krc_replay_partition *p = &run->options->partitions[i];
        rc = krc_check_interrupt(&run->config->interrupt, "partitions were looked up", error);
        if (rc == KRC_OK && run->client == NULL)
            rc = check_place(run, p, error);
        if (rc == KRC_OK &&
            (rc = krc_partition_map_add(&seen, p->topic, p->partition, i, error)) == 1)
            rc = krc_fail(error, KRC_E_INVALID, "%s-%d is listed twice", p->topic,
                          (int)p->partition);
    }
    krc_partition_map_free(&seen);
    return rc;
}

static int check_options(const struct krc_replay_run *run, krc_error *error)
{
    const krc_config *config = run->config;
    const krc_replay_options *options = run->options;
    const struct krc_replay_range *range = &run->range;
    const struct krc_output_kind kind = run->kind;
    const char *objection = KRC_OPTIONAL(kind.format->objection, config, options);
    bool has_jobs = options->jobs > 1, joins = options->join,
         is_shared = krc_output_is_shared(&kind);
    int level = options->compression_level;
    const struct {
        bool applies;
        const char *text;
    } faults[] = {
        {objection != NULL, objection},
        {joins && kind.format->whole_batches && !is_shared,
         "a member of a group cannot write segments: the marker that ends a transaction may be in "
         "another member's output"},
        {options->rotate_hours > 0 && config->rotate_interval_ms > 0,
         "rotate_hours and rotate.interval.ms exclude each other: set one of them"},
        {options->max_records > 0 && has_jobs,
         "a record limit (-c) needs a single job: with several jobs, each run could write "
         "different records"},
        {joins && (config->bootstrap_servers[0] == '\0' || config->group_id[0] == '\0'),
         "to join a group, set bootstrap.servers and group.id"},
        {config->group_commit && config->group_id[0] == '\0', KRC_COPY_NEEDS_GROUP},
        {is_shared && config->store_file[0] != '\0',
         "a replay into a bucket keeps its offsets in the bucket: use no other store"},
        {joins && config->store_file[0] != '\0',
         "a member's output has its own offsets: use no other store"},
        {joins && (has_jobs || options->max_records > 0 || (options->new_history && !is_shared)),
         "a member of a group runs as one job: leave out --jobs, -c and (except in a bucket) "
         "--new-history"},
        {options->compression == KRC_REPLAY_LZ4 && !kind.format->compresses,
         "lz4 is only for Parquet: use gzip or zstd"},
        {level < 0 || level > kind.compression->highest_level,
         "the compression level is out of range: use 1 to 9 with gzip, or 1 to 19 with zstd"},
        {config->saves_schemas && !kind.format->whole_batches,
         "save.schemas is only for segments: other formats can be decoded as they are written"},
        {joins && !options->recover &&
             (range->start_kind != KRC_START_DEFAULT || range->until != KRC_NO_END),
         "join cannot be combined with start or until: a member continues at the group's offsets"},
        {options->delimiter.len > 32, "the delimiter is too long: use at most 32 bytes"},
    };
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++)
        if (faults[i].applies)
            return krc_fail(error, KRC_E_INVALID, "%s", faults[i].text);
    return krc_output_check_options(kind.format, config, error);
}

static int check_names(const krc_replay_options *options, krc_error *error)
{
    for (size_t i = 0; i < options->partition_count; i++)
        KRC_TRY(krc_check_topic_name(options->partitions[i].topic, error));
    for (size_t i = 0; i < options->topic_count; i++)
        if (options->topics[i][0] != '^')
            KRC_TRY(krc_check_topic_name(options->topics[i], error));
    return KRC_OK;
}

/* Records that the output already has count against the limit. */
static int count_records(struct krc_replay_run *run, krc_error *error)
{
    const krc_replay_options *options = run->options;
    const char *group = krc_store_group(run->config);
    run->records_left = options->max_records > 0 ? options->max_records : KRC_NO_END;
    for (size_t i = 0; options->max_records > 0 && i < options->partition_count; i++) {
        const struct krc_replay_partition *p = &options->partitions[i];
        struct krc_stored row;
        int64_t filtered = 0;
        KRC_TRY(KRC_OPTIONAL(run->protocol->claim, run, p->topic, p->partition, error));
        int rc = krc_store_load(run->output.db, group, p->topic, p->partition, &row, error);
        KRC_TRY(rc);
        if (run->output.selection != NULL)
            KRC_TRY(krc_store_load_filtered(run->output.db, group, p->topic, p->partition,
                                            &filtered, error));
        if (rc == 1)
            run->records_left -= row.account.delivered - filtered;
    }
    return KRC_OK;
}

static struct krc_cluster_here cluster_of_run(const struct krc_replay_run *run)
{
    return (struct krc_cluster_here){run->client, &run->places, run->config->moved_cluster};
}

static int open_output(struct krc_replay_run *run, krc_error *error)
{
    const struct krc_cluster_here here = cluster_of_run(run);
    int rc = krc_output_open(&run->output, run->kind, run->config, run->options,
                             run->range.start_kind, run->decoder, &here, error);
    if (run->output.upgrade_note[0] != '\0')
        krc_run_note_kind(run, KRC_KIND_STORE_UPGRADED, "", run->output.upgrade_note);
    KRC_TRY(rc);
    if (run->client != NULL) /* the output may have chosen the level */
        run->client->cluster.link.settings.read_committed = !run->config->read_uncommitted;
    if (run->config->ignored[0] != '\0')
        krc_run_note_kind(run, KRC_KIND_PROPERTY_IGNORED, "", run->config->ignored);
    if (krc_cluster_id_here(&here)[0] == '\0')
        krc_run_note_kind(
            run, KRC_KIND_REMARK, "",
            "the logs do not say which cluster they are of (there is no cluster.id in a "
            "meta.properties): only topic ids can show whether a later run reads the same cluster");
    return KRC_OK;
}

static const struct krc_commit_ops *protocol_of(const struct krc_output *out)
{
    if (krc_output_is_shared(&out->kind))
        return &krc_journal_protocol;
    return out->options.join ? &krc_group_protocol : &krc_store_protocol;
}

static int take_guard_step(struct krc_replay_run *run,
                           int (*step)(struct krc_file_guard *, char *, krc_error *),
                           krc_error *error)
{
    char note[KRC_FILE_GUARD_NOTE_MAX];
    int rc = step(run->output.guard, note, error);
    if (*note != '\0')
        krc_run_note_kind(run, KRC_KIND_UNPROVEN, "", note);
    return rc;
}

/* Before anything is written or recovered. */
static int check_spellings(struct krc_replay_run *run, krc_error *error)
{
    KRC_TRY(krc_spellings_load(&run->spellings, &run->output, error));
    for (size_t i = 0; i < run->options->partition_count; i++)
        KRC_TRY(krc_spellings_admit(&run->spellings, run->options->partitions[i].topic, error));
    return KRC_OK;
}

static int prepare(struct krc_replay_run *run, krc_error *error)
{
    run->protocol = protocol_of(&run->output);
    KRC_TRY(check_partitions(run, error));
    KRC_TRY(check_spellings(run, error));
    if (!run->options->recover)
        KRC_TRY(krc_field_decoder_use_store(run->decoder, run->output.db, error));
    if (!run->options->recover && run->output.journals != NULL)
        KRC_TRY(krc_field_decoder_use_output(run->decoder, run->options->to, error));
    KRC_TRY(take_guard_step(run, krc_file_guard_begin, error));
    KRC_TRY(run->protocol->recover(run, error));
    KRC_TRY(krc_run_record_first_topics(run, error));
    KRC_TRY(krc_run_count_partitions(run, error));
    return count_records(run, error);
}

/* Each job needs a few file descriptors. */
static void raise_descriptor_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        setrlimit(RLIMIT_NOFILE, &limit);
    }
}

/* A writer that waits for its commit keeps up to four descriptors; they get half of the spare ones.
 * A limit of records needs commits in the order of the partitions, so that each run ends alike. */
static size_t count_writers_per_commit(const struct krc_replay_run *run)
{
    enum { RESERVED = 16 };
    struct rlimit limit;
    if (run->options->max_records > 0 || getrlimit(RLIMIT_NOFILE, &limit) != 0 ||
        limit.rlim_cur < RESERVED)
        return 1;
    rlim_t most = (limit.rlim_cur - RESERVED) / 2 / 4 / run->jobs;
    return most < KRC_WRITERS_PER_COMMIT ? (size_t)most : KRC_WRITERS_PER_COMMIT;
}

static int check_source(const krc_config *config, const krc_replay_options *options,
                        krc_error *error)
{
    KRC_TRY(krc_config_check_source(config, error));
    if (config->log_dir_count > 0 && options->follow)
        return krc_fail(
            error, KRC_E_INVALID,
            "cannot follow a log directory: only a cluster can be followed for new records");
    return KRC_OK;
}

static void lock_store(void *run, bool locked)
{
    struct krc_committer *committer = &((struct krc_replay_run *)run)->committer;
    if (locked)
        krc_committer_pause(committer);
    else
        krc_committer_resume(committer);
}

static int open_decoder(struct krc_replay_run *run, krc_error *error)
{
    struct krc_field_decoder_owner owner = {run->config, krc_run_note_kind, lock_store, .arg = run};
    owner.has_column_list = *krc_config_text(run->config, "replay.columns") != '\0';
    KRC_TRY(krc_field_decoder_open(&run->decoder, &owner, error));
    if (run->decoder != NULL && !run->kind.format->decodes)
        return krc_fail(error, KRC_E_INVALID,
                        "--decode needs JSON lines, Parquet or a SQLite table");
    return run->config->saves_schemas
               ? krc_schema_saver_open(&run->schema_saver, &owner, run->options->to, error)
               : KRC_OK;
}

static int find_source(struct krc_replay_run *run, krc_error *error)
{
    const krc_config *config = run->config;
    if (config->log_dir_count == 0) {
        KRC_TRY(krc_replay_connect(run, &run->client, error));
        memcpy(run->cluster_id, run->client->cluster.metadata.ids.id, sizeof run->cluster_id);
        return KRC_OK;
    }
    krc_use_archives();
    KRC_TRY(krc_places_open(&run->places, config, error));
    krc_log_places_report(&run->places, krc_run_note_kind, run);
    return krc_find_deleted_starts(run, error);
}

static int work_until_done(struct krc_replay_run *run, krc_error *error)
{
    int rc = KRC_OK;
    work_together(run, run->options->partitions, run->options->partition_count);
    while (rc >= 0 && run->postponed_count > 0 && run->state == KRC_RUN_GOES_ON) {
        struct krc_replay_partition *partitions = run->postponed;
        size_t count = run->postponed_count;
        run->postponed = NULL;
        run->postponed_count = 0;
        if ((rc = count_records(run, error)) >= 0)
            work_together(run, partitions, count);
        free(partitions);
    }
    free(run->postponed);
    return rc;
}

static int prepare_and_work(struct krc_replay_run *run, krc_error *error)
{
    KRC_TRY(prepare(run, error));
    int rc = run->options->recover ? KRC_OK : work_until_done(run, error);
    if (rc >= 0 && run->rc < 0 && error != NULL)
        *error = run->error;
    if (rc >= 0)
        rc = run->rc;
    if (rc >= 0)
        rc = krc_committer_store_cluster(&run->committer, error);
    if (rc >= 0 && !run->options->recover)
        rc = krc_output_store_checked_drops(&run->output, error);
    if (rc >= 0)
        rc = take_guard_step(run, krc_file_guard_end, error);
    if (rc >= 0)
        return krc_output_checkpoint(&run->output, false, error);
    krc_error ignored; /* the other partitions must be readable; the first failure is reported */
    (void)!krc_output_checkpoint(&run->output, true, &ignored);
    krc_file_guard_note_failure(run->output.guard);
    return rc;
}

static int run_all(struct krc_replay_run *run, krc_error *error)
{
    const struct krc_cluster_here here = cluster_of_run(run);
    const char *cluster_id = krc_cluster_id_here(&here);
    bool may_move =
        here.moved && *cluster_id != '\0' && !krc_policy_of(run->config)->moves_each_partition;
    int is_checked = may_move ? krc_check_move(run, cluster_id, error) : 1;
    KRC_TRY(is_checked);
    run->jobs = count_jobs(run->options);
    run->writers_per_commit = count_writers_per_commit(run);
    krc_committer_init(&run->committer, &run->output);
    int rc = open_output(run, error);
    if (rc >= 0 && run->output.cluster.moved && !is_checked)
        krc_warn_of_unchecked_move(run, "the output");
    bool stays = rc >= 0 && run->options->join; /* a member's output, for its next run */
    if (rc >= 0)
        rc = prepare_and_work(run, error);
    if (rc >= 0)
        krc_note_reported_losses(run);
    krc_spellings_free(&run->spellings);
    krc_committer_free(&run->committer);
    krc_output_close(&run->output, rc < 0 && !stays);
    KRC_TRY(rc);
    KRC_TRY(krc_shortfall_take(&run->shortfall, error));
    return krc_return(run->wrong_value.code, &run->wrong_value, error);
}

/* ---- From topics to partitions -------------------------------------------------------------- */

/* The options of a run, with the partitions that it has found and the threads that it has chosen. */
struct resolved_options {
    struct krc_scope scope;
    struct krc_ranges ranges;
    krc_replay_options options;
};

static void fail_unresolved(void *run, const krc_error *error)
{
    krc_run_fail(run, error->code, error);
}

static bool wants_any(void *arg, const struct krc_partition *partition)
{
    (void)arg, (void)partition;
    return true;
}

static int resolve_scope(struct krc_replay_run *run, struct resolved_options *r, krc_error *error)
{
    krc_replay_options *options = &r->options;
    *options = *run->options;
    r->scope.use = KRC_SCOPE_REPLAYED;
    r->scope.follows = options->follow;
    r->scope.fail = fail_unresolved;
    r->scope.arg = run;
    KRC_TRY(krc_scope_resolve(&r->scope, run->config, &r->ranges, error));
    memcpy(run->cluster_id, r->ranges.cluster_id, sizeof run->cluster_id);
    options->partitions = r->ranges.list;
    options->partition_count = r->ranges.count;
    options->follow_until =
        options->follow && run->range.until != KRC_NO_END ? run->range.until : 0;
    if (!krc_topic_set_may_grow(r->scope.topics))
        options->wants = NULL;
    else if (options->wants == NULL)
        options->wants = wants_any;
    run->options = options;
    run->topics = r->scope.topics;
    return r->ranges.count == 0 ? krc_return(run->rc, &run->error, error) : KRC_OK;
}

/* ---- The calls ------------------------------------------------------------------------------ */

static void confine_if_ending(struct krc_replay_run *run)
{
    bool has_end =
        !run->options->follow || run->options->follow_until != 0 || run->range.until != KRC_NO_END;
    const char **only = &run->config->confinement.cluster_id;
    if (has_end && (*only == NULL || **only == '\0'))
        *only = run->cluster_id;
}

static int check_and_run(struct krc_replay_run *run, struct resolved_options *resolved,
                         krc_error *error)
{
    if (run->config->borrower == KRC_NOT_BORROWED)
        KRC_TRY(krc_config_borrow(run->config, KRC_BORROWED_BY_REPLAY, error));
    KRC_TRY(krc_output_kind_of(&run->kind, run->config, run->options, error));
    int is_done = run->options->recover ? krc_replay_publish(run, error) : 0;
    if (is_done != 0)
        return is_done < 0 ? is_done : KRC_OK;
    KRC_TRY(check_source(run->config, run->options, error));
    KRC_TRY(check_names(run->options, error));
    KRC_TRY(check_options(run, error));
    KRC_TRY(open_decoder(run, error));
    confine_if_ending(run);
    if (resolved->scope.topics != NULL && !run->options->join)
        KRC_TRY(resolve_scope(run, resolved, error));
    run->config->has_window_starts = run->range.start_kind == KRC_START_TIME;
    KRC_TRY(find_source(run, error));
    raise_descriptor_limit();
    resolved->options = *run->options;
    resolved->options.jobs = choose_threads(run);
    run->options = &resolved->options;
    return run_all(run, error);
}

/* If the scope has no topics, the options list the partitions. */
static int replay(const krc_config *config, const krc_replay_options *options,
                  const struct krc_scope *scope, krc_error *error)
{
    struct resolved_options resolved = {.scope = *scope};
    krc_config *copy = krc_config_copy(config);
    if (copy == NULL)
        return krc_fail_nomem(error, sizeof *copy);
    struct krc_replay_run run = {.config = copy,
                                 .options = options,
                                 .range = scope->range,
                                 .interrupt = config->interrupt,
                                 .losses = {.findings = config->findings}};
    if (options->stop != NULL || config->interrupt.is_asked != NULL)
        copy->interrupt = (struct krc_interrupt){krc_run_ask, &run};
    krc_config_set_note(copy, krc_run_report, &run);
    pthread_mutex_init(&run.mutex, NULL); /* finding the source reports notes */
    int rc = check_and_run(&run, &resolved, error);
    krc_field_decoder_report(run.decoder);
    krc_field_decoder_close(run.decoder);
    krc_schema_saver_close(run.schema_saver);
    krc_client_close(run.client); /* before the run that its callbacks use */
    krc_places_close(&run.places);
    krc_partition_map_free(&run.deleted_starts);
    free(run.member_id);
    krc_topic_set_free(&run.first_topics);
    free(run.counted.list);
    krc_partition_map_free(&run.counted.indexes);
    krc_losses_end(&run.losses, config->new_losses_only);
    pthread_mutex_destroy(&run.mutex);
    krc_ranges_free(&resolved.ranges);
    krc_config_free(copy);
    return rc;
}

int krc_replay_scope(const krc_config *config, const krc_replay_options *options,
                     const struct krc_scope *scope, krc_error *error)
{
    krc_error why = {0};
    return krc_return(replay(config, options, scope, &why), &why, error);
}

int krc_replay_resolved(const krc_config *config, const krc_replay_options *options,
                        const struct krc_replay_range *range, krc_error *error)
{
    return krc_replay_scope(config, options, &(struct krc_scope){.range = *range}, error);
}

int krc_replay(const krc_config *config, const krc_replay_options *options, krc_error *error)
{
    return krc_replay_resolved(config, options, &KRC_WHOLE_RANGE, error);
}

int krc_replay_topics(const krc_config *config, const krc_replay_options *options,
                      const struct krc_replay_range *range, krc_error *error)
{
    krc_error why = {0};
    struct krc_topic_set topics = {0};
    const struct krc_scope scope = {&topics, .range = range != NULL ? *range : KRC_WHOLE_RANGE};
    int rc = options->topic_count > 0
                 ? krc_check_range(&scope.range, &why)
                 : krc_fail(&why, KRC_E_INVALID, "a replay needs at least one topic");
    if (rc >= 0)
        rc = krc_topic_set_add_whole(&topics, options->topics, options->topic_count, &why);
    if (rc >= 0)
        rc = replay(config, options, &scope, &why);
    krc_topic_set_free(&topics);
    return krc_return(rc, &why, error);
}
