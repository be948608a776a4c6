/*
 * Opens and closes an output, and does what all kinds of sinks have in common.
 */
#include "output/output.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/metrics/stats.h"
#include "base/names.h"
#include "base/system.h"
#include "consumer/source/history.h"
#include "output/file_guard.h"
#include "output/policy.h"
#include "output/rotation.h"
#include "store_tables/files.h"
#include "store_tables/filtered.h"
#include "store_tables/snapshot.h"
#include "store_tables/sinks.h"

int64_t krc_file_commit_delay_ms(const krc_config *config, const char *to, int64_t period_ms)
{
    enum { FILE_MS = 10 * 60 * 1000, LOCAL_BACKUP_MS = 60 * 1000 };
    if (krc_config_given(config, "commit.max.delay.ms") != NULL)
        return config->commit_max_delay_ms;
    bool has_free_requests =
        krc_policy_of(config)->commits_often_on_disk && !krc_location_has(to, KRC_HAS_SERVER);
    int64_t file_ms = has_free_requests ? LOCAL_BACKUP_MS : FILE_MS;
    return period_ms > 0 ? krc_least(period_ms, file_ms) : file_ms;
}

/*
 * A commit within a period of --rotate would split its file.  So records wait for a whole period, unless
 * the next period ends their file earlier.  A backup keeps its pace, on which its restore points depend.
 */
static int64_t whole_file_delay_ms(const struct krc_output *out)
{
    enum { LONGEST_WAIT_MS = 60 * 60 * 1000 };
    const krc_config *config = out->config;
    bool is_backup = config->policy != NULL || config->supervisor != NULL;
    if (out->period_ms == 0 || !out->options.follow || is_backup ||
        krc_config_given(config, "commit.max.delay.ms") != NULL)
        return krc_file_commit_delay_ms(config, out->options.to, out->period_ms);
    return krc_commit_delay_ms(krc_least(out->period_ms, LONGEST_WAIT_MS));
}

/* If each commit ends files, the defaults that suit growing files would leave them tiny. */
static void choose_commits(struct krc_output *out)
{
    enum { FILE_BYTES = 128 << 20 };
    const krc_config *config = out->config;
    int64_t rotate = out->options.rotate_bytes, bytes = config->commit_interval_bytes;
    out->commit_delay_ms = config->commit_max_delay_ms;
    if (out->kind.sink->commit_ends_files) {
        if (krc_config_given(config, "commit.interval.bytes") == NULL)
            bytes = rotate > 0 ? rotate : FILE_BYTES;
        out->commit_delay_ms = whole_file_delay_ms(out);
        if (out->kind.encoder->file_bytes > 0)
            bytes = krc_least(bytes, out->kind.encoder->file_bytes);
    }
    out->commit_interval = rotate > 0 ? krc_least(rotate, bytes) : bytes;
    if (out->options.follow)
        krc_stats_set(config->stats, KRC_STAT_SINK_DELAY, out->commit_delay_ms);
}

static void init(struct krc_output *out, struct krc_output_kind kind, krc_config *config,
                 const krc_replay_options *options)
{
    int64_t hours = options->rotate_hours;
    *out = (struct krc_output){.config = config,
                               .options = *options,
                               .kind = kind,
                               .period_ms =
                                   hours > 0 ? hours * 3600 * 1000 : config->rotate_interval_ms,
                               .lock.fd = -1};
    choose_commits(out);
    out->path = options->to + strlen(out->kind.prefix);
    if (options->delimiter.data == NULL)
        out->options.delimiter = krc_bytes_of("\n");
    if (options->compression_level == 0)
        out->options.compression_level = 1;
}

static int name_store(struct krc_output *out, krc_error *error)
{
    const char *named = out->kind.sink->is_in_store ? out->path : out->config->store_file;
    snprintf(out->store, sizeof out->store, *named ? "%s" : "%s/krc.db",
             *named ? named : out->path);
    if (!out->options.recover || access(out->store, F_OK) == 0)
        return KRC_OK;
    return errno != ENOENT ? krc_fail_errno(error, "cannot access %s", out->store)
                           : krc_fail(error, KRC_E_NOT_FOUND,
                                      "%s does not exist: no replay to recover", out->store);
}

/* A run that is refused leaves an older store as it is. */
static int open_on_disk(struct krc_output *out, const struct krc_cluster_here *here,
                        krc_error *error)
{
    const struct krc_sink_ops *ops = out->kind.sink;
    enum krc_store_mode mode = ops->is_in_store ? KRC_STORE_CREATE_FOR_RECORDS : KRC_STORE_CREATE;
    struct stat st;
    KRC_TRY(name_store(out, error));
    bool was_missing = krc_is_missing(out->store); /* locking creates a SQLite file */
    int rc = ops->claim(out, error);
    out->is_store_new = (rc >= 0 || out->lock.is_held) && was_missing &&
                        (stat(out->store, &st) == 0 ? st.st_size == 0 : errno == ENOENT);
    KRC_TRY(rc);
    char log[sizeof out->store + 16];
    snprintf(log, sizeof log, "%s-wal", out->store);
    bool had_log = stat(log, &st) == 0 && st.st_size > 0;
    KRC_TRY(krc_store_open_as_it_is(&out->db, out->store, mode, &out->config->interrupt, error));
    if (out->kind.target != NULL && out->lock.is_held) {
        KRC_TRY(krc_file_guard_open(&out->guard, &out->target, out->db, had_log, error));
        KRC_TRY(out->is_store_new ? KRC_OK : krc_file_guard_check_store(out->guard, error));
    }
    KRC_TRY(krc_output_check_settings(out, here, error));
    KRC_TRY(krc_store_upgrade(out->db, error));
    krc_store_was_upgraded(out->db, out->upgrade_note);
    if (out->period_ms > 0)
        KRC_TRY(krc_store_create_late_batches(out->db, error));
    if (out->selection != NULL)
        KRC_TRY(krc_store_create_filtered(out->db, error));
    if (out->has_avro_file)
        KRC_TRY(krc_store_create_first_schemas(out->db, error));
    return KRC_OK;
}

/* Of several replays that begin at once, one creates the settings, and the others compare theirs. */
static int agree_on_settings(struct krc_output *out, const struct krc_cluster_here *here,
                             krc_error *error)
{
    int found = krc_journals_load_settings(out->journals, error);
    KRC_TRY(found);
    KRC_TRY(krc_output_check_settings(out, here, error));
    int rc = found ? 1 : krc_journals_create_settings(out->journals, error);
    if (rc != 0)
        return rc;
    KRC_TRY(krc_journals_load_settings(out->journals, error));
    return krc_output_check_settings(out, here, error);
}

/* Each commit object names its cluster, so partitions move to a new one by themselves. */
static int open_in_bucket(struct krc_output *out, const struct krc_cluster_here *here,
                          krc_error *error)
{
    snprintf(out->store, sizeof out->store, "%s", out->path);
    KRC_TRY(krc_store_open_in_memory(&out->db, out->path, error));
    KRC_TRY(out->kind.sink->claim(out, error));
    struct krc_journal_site site = {out->target.storage, .naming = &out->naming,
                                    out->config->s3_missing_files, .yields = !out->options.join,
                                    .fences_late = krc_policy_of(out->config)->fences_late &&
                                                   !out->options.join && !out->options.follow};
    site.storage->patience = out->options.follow ? KRC_WAITS_FOREVER : KRC_WAITS_FOR_TIMEOUT;
    if (out->options.follow || krc_policy_of(out->config)->finishes_after_stop)
        site.storage->stop_silence_ms = KRC_RECORDS_SILENCE_MS;
    KRC_TRY(krc_journals_open(&out->journals, &site, out->db, error));
    out->target.state = out->journals;
    KRC_TRY(agree_on_settings(out, here, error));
    KRC_TRY(krc_journals_check_server(out->journals, error));
    KRC_TRY(krc_journals_upgrade(out->journals, out->upgrade_note, error));
    if (out->single_group[0] != '\0') /* the journals have all that the members need */
        KRC_TRY(krc_output_become_group(out, error));
    if (out->cluster.id[0] == '\0')
        return KRC_OK;
    memset(&out->cluster, 0, sizeof out->cluster);
    return krc_journals_change_setting(out->journals, KRC_CLUSTER_SETTING, out->cluster_id, error);
}

/* A borrowed file names the group of an application, whose offsets this run would move. */
static int check_group(const krc_config *config, const krc_replay_options *options,
                       krc_error *error)
{
    bool moves_group = (options->join || config->group_commit) && !options->recover;
    if (!moves_group || krc_config_selects_group(config))
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "cannot commit to group \"%.200s\": only a properties file names it, and it "
                    "may be an application's; name the group with -g, or set group.id in code",
                    config->group_id);
}

static void pass_note(void *arg, enum krc_kind kind, const char *topic, const char *text)
{
    const krc_config *config = arg;
    const struct krc_event note = krc_note_event(kind, topic, text);
    config->note(config->note_arg, &note);
}

/* A usual line of JSON must keep its members, so that it can be read back.  Engines would show such a
 * directory in their place. */
static int check_level(const struct krc_output *out, const struct krc_directory_level *level,
                       krc_error *error)
{
    static const char *const members[] = {"topic",     "partition",     "offset",
                                          "timestamp", "timestampType", "leaderEpoch",
                                          "key",       "value",         "headers"};
    KRC_TRY(krc_drops_refuse_use(out->drops, level->path, "--partition-by", error));
    if (out->columns != NULL || strcmp(out->kind.format->name, "jsonl") != 0 ||
        strcmp(level->name, level->path->text) == 0)
        return KRC_OK;
    for (size_t i = 0; i < sizeof members / sizeof *members; i++)
        if (strcasecmp(level->name, members[i]) == 0)
            return krc_fail(error, KRC_E_INVALID,
                            "the directories of %.200s would hide the member %s of each line: give "
                            "them another name in --partition-by, as in NAME=PATH",
                            level->path->text, members[i]);
    return KRC_OK;
}

/* Parses the properties that name fields. */
static int open_fields(struct krc_output *out, krc_error *error)
{
    const struct krc_field_decoder_owner owner = {out->config, pass_note, .arg = out->config};
    KRC_TRY(krc_selection_new(&out->selection, &owner, out->decoder, error));
    KRC_TRY(krc_partitioning_new(&out->partitioning, out->config, error));
    KRC_TRY(krc_time_field_new(&out->time_field, out->config, out->partitioning, error));
    KRC_TRY(krc_drops_new(&out->drops, &owner, out->decoder, error));
    const struct krc_column_context context = {out->decoder, out->drops, out->partitioning,
                                               out->kind.format->has_columns};
    KRC_TRY(krc_column_list_new(&out->columns, &owner, context, error));
    for (int i = 0; out->partitioning != NULL && i < out->partitioning->count; i++)
        if (out->partitioning->levels[i].path != NULL)
            KRC_TRY(check_level(out, &out->partitioning->levels[i], error));
    return KRC_OK;
}

int krc_output_open(struct krc_output *out, struct krc_output_kind kind, krc_config *config,
                    const krc_replay_options *options, enum krc_start_kind start_kind,
                    struct krc_field_decoder *decoder, const struct krc_cluster_here *here,
                    krc_error *error)
{
    init(out, kind, config, options);
    out->decoder = decoder;
    out->has_avro_file = krc_output_has_avro_file(out);
    snprintf(out->cluster_id, sizeof out->cluster_id, "%s", krc_cluster_id_here(here));
    KRC_TRY(check_group(config, options, error));
    KRC_TRY(open_fields(out, error));
    KRC_TRY(krc_output_is_shared(&out->kind) ? open_in_bucket(out, here, error)
                                             : open_on_disk(out, here, error));
    KRC_TRY(krc_output_check_range(out, start_kind, here, error));
    KRC_TRY(krc_output_accept_changes(out, error));
    return KRC_OPTIONAL(out->kind.sink->start, out, error);
}

/* After a failed commit, only the next run can know which files are committed. */
int krc_output_recover(const struct krc_output *out, const struct krc_topic_partition *only,
                       krc_error *error)
{
    return krc_store_is_in_doubt(out->db) ? KRC_OK
                                          : KRC_OPTIONAL(out->kind.sink->recover, out, only, error);
}

static int stop_at_progress(void *arg, const char *group, const char *topic, int32_t partition,
                            const struct krc_stored *stored)
{
    (void)arg, (void)group, (void)topic, (void)partition;
    return stored->account.to > stored->account.from;
}

/* Whether the next run could start elsewhere without the store: the end of a log moves. */
static bool keeps_a_start(struct krc_output *out, krc_error *error)
{
    int64_t policy = out->config->reset_policy;
    bool is_at_end = policy == KRC_RESET_LATEST || policy == KRC_RESET_BY_DURATION;
    for (size_t i = 0; i < out->options.partition_count; i++) {
        const struct krc_replay_partition *p = &out->options.partitions[i];
        struct krc_stored stored;
        if (p->start == KRC_EARLIEST || (p->start == KRC_STORED && !is_at_end))
            continue;
        int rc = krc_store_load(out->db, krc_store_group(out->config), p->topic, p->partition,
                                &stored, error);
        if (rc < 0 || (rc > 0 && p->start != stored.offset))
            return true;
    }
    return false;
}

/* Whether this run has created the output and committed nothing.  The lock is held, so nobody else
 * uses it. */
static bool is_unused(struct krc_output *out)
{
    krc_error error;
    if (!out->is_store_new || out->db == NULL)
        return out->is_store_new;
    return krc_store_each(out->db, NULL, stop_at_progress, NULL, &error) == 0 &&
           !keeps_a_start(out, &error) && krc_output_recover(out, NULL, &error) >= 0 &&
           KRC_OPTIONAL(out->kind.sink->check_empty, out, &error) >= 0;
}

/* After a failed checkpoint, the main file is damaged without its log.  So it must not come back
 * after a crash once that is gone. */
static void remove_store(const struct krc_output *out)
{
    static const char *const suffixes[] = {"-wal", "-shm", "-journal"};
    char path[sizeof out->store + 16];
    stpcpy(path, out->store);
    unlink(path);
    int directory = open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory >= 0) {
        (void)krc_sync_folder(directory);
        close(directory);
    }
    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++) {
        snprintf(path, sizeof path, "%s%s", out->store, suffixes[i]);
        unlink(path);
    }
}

void krc_output_close(struct krc_output *out, bool discards)
{
    bool removes = discards && is_unused(out);
    krc_journals_close(out->journals);
    out->kind.sink->stop(out);
    krc_store_close(out->db);
    krc_selection_free(out->selection);
    krc_time_field_report(out->time_field, false);
    krc_time_field_free(out->time_field);
    krc_column_list_free(out->columns);
    krc_drops_report(out->drops);
    krc_drops_free(out->drops);
    krc_partitioning_free(out->partitioning);
    krc_strbuf_free(&out->changes);
    free(out->guard);
    if (removes)
        remove_store(out);
    krc_lock_release(&out->lock, removes || (discards && !out->lock.is_held));
}

/* ---- Sinks ----------------------------------------------------------------------------------- */

static int refuse_row(const struct krc_stored_file *file, const char *what, krc_error *error)
{
    return krc_fail(error, KRC_E_STORE,
                    "the store's table files has invalid %s for %s: restore the store, or start "
                    "again in a new target",
                    what, file->name);
}

static int take_file(void *arg, const struct krc_stored_file *file, krc_error *error)
{
    struct krc_sink *sink = arg;
    sink->is_finished = file->is_finished;
    if (!file->is_finished) {
        if (file->checksum.is_known &&
            (file->bytes != sink->at.length || !krc_are_marks_of(file->marks, file->bytes)))
            return refuse_row(file, "length or marks", error);
        sink->proof = (struct krc_proof){file->checksum, .bytes = file->bytes};
        if (file->marks != NULL && (sink->proof.marks = strdup(file->marks)) == NULL)
            return krc_fail_nomem(error, strlen(file->marks));
    }
    return KRC_OK;
}

int krc_sink_load(struct krc_sink *sink, const struct krc_output *out, krc_error *error)
{
    const char *topic = sink->place->topic;
    int32_t partition = sink->place->partition;
    KRC_TRY(krc_first_schemas_load(sink, out, error));
    int found = krc_store_load_sink(out->db, topic, partition, &sink->at, error);
    sink->late.newest_ms = -1; /* if there is no row */
    if (found <= 0)
        return found;
    if (out->period_ms > 0)
        KRC_TRY(krc_store_load_late_batches(out->db, topic, partition, &sink->late, error));
    if (out->selection != NULL)
        KRC_TRY(krc_store_load_filtered(out->db, krc_store_group(out->config), topic, partition,
                                        &sink->filtered, error));
    struct krc_stored_file key = {topic, partition, sink->at.history,
                                  .first_offset = sink->at.file_offset};
    if (out->kind.target != NULL && key.first_offset >= 0)
        KRC_TRY(krc_store_find_file(out->db, &key, take_file, sink, error));
    return 1;
}

int krc_sink_open(struct krc_sink *sink, const struct krc_output *out, int32_t history,
                  krc_error *error)
{
    sink->output = out;
    if (sink->at.history != history) {
        sink->at = (struct krc_stored_sink){history, .file_offset = -1, .max_timestamp_ms = -1};
        sink->filtered = 0;
    }
    if (sink->at.max_timestamp_ms < 0)
        sink->late = (struct krc_late_batches){.newest_ms = -1};
    KRC_TRY(krc_check_topic_name(sink->place->topic, error)); /* the name becomes a file name */
    return KRC_OPTIONAL(out->kind.sink->open, sink, error);
}

void krc_sink_close(struct krc_sink *sink)
{
    if (sink->output != NULL)
        sink->output->kind.sink->close(sink);
    sink->output = NULL;
    free(sink->proof.marks);
    sink->proof.marks = NULL;
}

/* A sample begins at the last commit, unless the partition has been idle since.  A table gets no
 * samples: its dump must not depend on the clock. */
static void add_to_sample(struct krc_sink *sink, int32_t records)
{
    enum { IDLE_MS = 5000 };
    if (sink->output->kind.sink->is_in_store)
        return;
    if (sink->sample.records == 0 && krc_now_ms() - sink->sample.since_ms > IDLE_MS)
        sink->sample.since_ms = krc_now_ms();
    sink->sample.records += records;
}

int krc_sink_write(struct krc_sink *sink, struct krc_item *item, krc_error *error)
{
    const struct krc_output *out = sink->output;
    if (item->type == KRC_ITEM_RECORDS && out->has_avro_file)
        krc_first_schemas_take(sink, item);
    if (item->type == KRC_ITEM_RECORDS || out->kind.format->whole_batches)
        KRC_TRY(out->kind.sink->write(sink, item, error));
    if (item->type == KRC_ITEM_RECORDS) {
        (void)krc_rotation_take(out->period_ms, &sink->at.max_timestamp_ms, &sink->late, item);
        add_to_sample(sink, item->count);
    }
    return KRC_OK;
}

int krc_sink_free_buffers(struct krc_sink *sink, krc_error *error)
{
    return KRC_OPTIONAL(sink->output->kind.sink->free_buffers, sink, error);
}

enum krc_commit_reason krc_sink_due(const struct krc_sink *sink, const struct krc_item *next)
{
    if (next == NULL && sink->uncommitted >= sink->output->commit_interval)
        return KRC_COMMIT_SIZE;
    return KRC_OPTIONAL(sink->output->kind.sink->due, sink, next);
}
