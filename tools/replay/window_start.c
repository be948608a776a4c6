/* Checks the start of a window of time, and keeps a doubt in the note of the output's offset. */
#include "replay/window_start.h"

#include "consumer/source/places.h"
#include "scope/scope.h"
#include "util/cleanup.h"
#include "window/backup_window.h"
#include "admin/settings/deleted_start.h"

/* A relative start is never given again. */
static void keep_doubt(struct krc_partition_writer *w, enum krc_start_doubt doubt,
                       int64_t log_start)
{
    const struct krc_replay_range *range = &w->run->range;
    if (krc_until_is_time(w->until) && !range->is_start_relative)
        w->note.start =
            (struct krc_doubted_start){doubt, range->start, krc_until_time(w->until), log_start};
}

/* Whether the offsets from the output's first one to this run's start are known to have no records. */
static bool has_nothing_before_start(const struct krc_partition_writer *w)
{
    const struct krc_log_place *place =
        w->client != NULL ? NULL
                          : krc_log_places_get(&w->run->places, w->place.topic, w->place.partition);
    struct krc_item item = {.to = w->committed.from};
    struct krc_buffer scratch = {0};
    struct krc_source *source;
    krc_error ignored; /* the doubt then stays */
    if (item.to >= w->start || place == NULL ||
        krc_place_source_new(&source, place, w->run->config, w->tracker.source->codecs, &ignored) <
            0)
        return item.to >= w->start;
    struct krc_taker taker = {source, &scratch, .settled = false};
    bool is_empty = true;
    while (is_empty && item.to < w->start)
        is_empty = krc_fetch_item(&taker, item.to, &item, &ignored) > 0 &&
                   item.type == KRC_ITEM_PASSED && item.why[0] == '\0';
    source->ops->close(source);
    krc_buffer_free(&scratch);
    return is_empty;
}

static void report_early_start(const struct krc_partition_writer *w)
{
    struct krc_event note = krc_note_event(
        KRC_KIND_WINDOW_UNPROVEN, w->place.topic,
        "the source had not reached the start time at this output's first run, so the output "
        "begins too early; to get only the range of time, replay it into a new output");
    note.partition = w->place.partition;
    krc_run_report(w->run, &note);
}

static void report_deleted_start(const struct krc_partition_writer *w, enum krc_start_doubt doubt,
                                 int64_t log_start)
{
    const char *advice = doubt != KRC_DOUBT_FOUNDED ? KRC_RETENTION_ADVICE
                         : w->tracker.stored.found
                             ? "they were gone at this output's first run, so read the range from "
                               "an archive into a new output"
                             : KRC_BACKUP_START_ADVICE;
    const struct krc_event note =
        krc_deleted_start_note(krc_kind_of_doubt(w->run->config, doubt), w->place.topic,
                               w->place.partition, log_start, advice);
    krc_run_report(w->run, &note);
}

/* Looking up a time passes markers and aborted records.  If the log has only got those since the first
 * run, the output's start is as good as the new one. */
static void report_doubted_start(struct krc_partition_writer *w)
{
    const struct krc_doubted_start *kept = &w->note.start;
    if (kept->doubt == KRC_DOUBT_NONE || kept->start_ms != w->run->range.start ||
        w->until != KRC_UNTIL_TIME(kept->end_ms))
        return;
    if (kept->log_start != KRC_ENDED_BEFORE_START)
        report_deleted_start(w, kept->doubt, kept->log_start);
    else if (w->tracker.stored.found && !has_nothing_before_start(w))
        report_early_start(w);
    else if (w->tracker.stored.found)
        w->start = krc_least(w->start, w->committed.from);
}

static bool is_new_to_output(const struct krc_partition_writer *w)
{
    return w->rewrite == NULL && !w->tracker.stored.found && !w->tracker.is_added;
}

int krc_find_deleted_starts(struct krc_replay_run *run, krc_error *error)
{
    KRC_AUTO(krc_backup_window_free)
    struct krc_backup_window window = {0, KRC_KIND_WINDOW_UNPROVEN, krc_run_report, .arg = run};
    int64_t start_ms = krc_start_time(&run->range);
    for (size_t i = 0; start_ms >= 0 && i < run->options->partition_count; i++) {
        const struct krc_replay_partition *p = &run->options->partitions[i];
        const struct krc_log_place *at = krc_log_places_get(&run->places, p->topic, p->partition);
        window.until = p->until;
        if (at == NULL)
            continue;
        int verdict = krc_judge_backup_start(&window, at, start_ms, p->start, error);
        KRC_TRY(verdict);
        if (verdict == KRC_OVERDUE_YES)
            KRC_TRY(krc_partition_map_add(&run->deleted_starts, p->topic, p->partition, i, error));
    }
    return KRC_OK;
}

void krc_check_window_in_files(struct krc_partition_writer *w)
{
    struct krc_log_offsets log;
    if (krc_start_time(&w->run->range) < 0)
        return;
    w->tracker.source->ops->log_offsets(w->tracker.source, &log);
    bool is_deleted =
        krc_partition_map_find(&w->run->deleted_starts, w->place.topic, w->place.partition) != NULL;
    if (is_new_to_output(w) && is_deleted && !krc_until_is_time(w->until))
        report_deleted_start(w, KRC_DOUBT_FOUNDED, w->start);
    else if (is_new_to_output(w) && (is_deleted || w->start == log.log_end_offset))
        keep_doubt(w, KRC_DOUBT_FOUNDED, is_deleted ? w->start : KRC_ENDED_BEFORE_START);
    report_doubted_start(w);
}

int krc_check_window_in_cluster(struct krc_replay_job *job, krc_error *error)
{
    int64_t start_ms = krc_start_time(&job->run->range);
    size_t count = 0;
    if (start_ms < 0)
        return KRC_OK;
    struct krc_window_start *starts = calloc(job->count + 1, sizeof *starts);
    if (starts == NULL)
        return krc_fail_nomem(error, job->count * sizeof *starts);
    for (size_t i = 0; i < job->count; i++) {
        struct krc_partition_writer *w = job->writers[i];
        report_doubted_start(w);
        if (is_new_to_output(w))
            starts[count++] = (struct krc_window_start){w->policy.topic, w->place.partition,
                                                        start_ms, w->start, .owner = w};
    }
    int rc = krc_check_deleted_starts(job->client, starts, count, krc_run_report, job->run, error);
    for (int i = 0; i < rc; i++)
        keep_doubt(starts[i].owner, starts[i].doubt, starts[i].log_start);
    free(starts);
    return rc;
}
