/*
 * krc_list_window_starts: finds where a window of time starts, so that it fits the window before it.
 */
#include "window/window.h"

#include <krc-bindings.h>
#include <stdlib.h>

#include "archive/reading/partition.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "scan/derive.h"
#include "consumer/private.h"
#include "consumer/source/places.h"
#include "util/cleanup.h"
#include "window/backup_window.h"
#include "admin/settings/deleted_start.h"

static bool has_found_time(const struct krc_offset_query *q)
{
    return q->kind == KRC_OFFSET_FOR_TIME && q->error.code == KRC_OK;
}

void krc_tell_of_range(void *arg, const struct krc_event *note)
{
    krc *handle = arg;
    const krc_config *config = handle->config;
    bool is_queued = config->note == NULL && config->findings == NULL;
    if (krc_event_kind(note) == KRC_KIND_WINDOW_UNPROVEN || (krc_fails_end(note) && !is_queued))
        krc_shortfall_add(&handle->end.shortfall, note);
    if (is_queued)
        krc_push_event(handle, note);
    else if (config->note != NULL)
        config->note(config->note_arg, note);
    else /* unlike the events, the findings can report a wait while it lasts */
        krc_findings_add_event(config->findings, note);
}

/* ---- Open transactions ----------------------------------------------------------------------- */

/* If the transaction stays open, the reader of the window warns of it. */
static void tell_of_wait(void *handle, const struct krc_event *note)
{
    if (krc_event_kind(note) != KRC_KIND_WINDOW_UNPROVEN)
        krc_tell_of_range(handle, note);
}

static void ignore_range_failure(void *arg, void *owner, const krc_error *failure)
{
    (void)arg, (void)owner, (void)failure; /* the reader of the window meets it, too */
}

static int open_waiter(krc **waiter, krc *handle, krc_error *error)
{
    static const struct krc_override overrides[] = {{"offset.store.file", ""},
                                                    {"commit.to.group", "false"},
                                                    {"enable.auto.commit", "false"},
                                                    {"group.id", ""},
                                                    {0}};
    krc_config *config;
    KRC_TRY(krc_config_derive(&config, handle->config, overrides, error));
    krc_config_set_stats(config, NULL);
    krc_config_set_note(config, tell_of_wait, handle);
    config->findings = NULL;
    config->ignored[0] = '\0';
    int rc = krc_open(waiter, config, error);
    krc_config_free(config);
    return rc;
}

/* The window starts where a reader ends that waits for all records before its start time.  `ends` has
 * the high watermark and the last stable offset of each query's partition. */
static int settle_starts(krc *handle, struct krc_offset_query *queries,
                         const struct krc_offset_query *ends, size_t count, krc_error *error)
{
    static const struct krc_scan_ops ops = {.failure = ignore_range_failure};
    const krc_config *config = handle->config;
    KRC_AUTO_PTR(krc_close) krc *waiter = NULL;
    KRC_AUTO(krc_scan_clear)
    struct krc_scan scan = {.ops = &ops,
                            .timeout_ms = config->window_wait_ms + config->api_timeout_ms};
    struct krc_position at;
    for (size_t i = 0; i < count; i++) {
        const struct krc_offset_query *q = &queries[i];
        if (!has_found_time(q) || ends[2 * i].offset <= ends[2 * i + 1].offset ||
            q->timestamp_ms <= 0 || q->timestamp_ms > krc_now_ms())
            continue;
        if (waiter == NULL)
            KRC_TRY(open_waiter(&waiter, handle, error));
        scan.handle = waiter;
        KRC_TRY(krc_scan_add(&scan, q->topic, q->partition, q->offset,
                             KRC_UNTIL_TIME(q->timestamp_ms), NULL, error));
    }
    if (waiter == NULL)
        return KRC_OK;
    KRC_TRY(krc_scan_run(&scan, error));
    for (struct krc_offset_query *q = queries; q < queries + count; q++)
        if (has_found_time(q) && krc_position(waiter, q->topic, q->partition, &at) == KRC_OK &&
            at.read.delivered > 0)
            q->offset = at.position;
    return KRC_OK;
}

static void spend_window_wait(krc_config *config, int64_t begun_ms)
{
    config->window_wait_ms =
        krc_greatest(0, config->window_wait_ms - (krc_monotonic_ms() - begun_ms));
}

struct note_receiver {
    krc_note_fn *note;
    void *arg;
};

static void tell_of_search(void *arg, const struct krc_event *note)
{
    const struct note_receiver *to = arg;
    if (to->note != NULL && krc_event_kind(note) != KRC_KIND_WINDOW_UNPROVEN)
        to->note(to->arg, note);
}

int krc_scan_before_window(struct krc_scan *scan, krc_error *error)
{
    krc *handle = scan->handle;
    KRC_HOLD(handle);
    struct note_receiver to = {handle->config->note, handle->config->note_arg};
    int64_t begun_ms = krc_monotonic_ms();
    krc_config_set_note(handle->config, tell_of_search, &to);
    int rc = krc_scan_run(scan, error);
    krc_config_set_note(handle->config, to.note, to.arg);
    spend_window_wait(handle->config, begun_ms);
    return rc;
}

/* The ends are requested first, because a transaction may end after it has misled the look-up. */
static int list_settled_starts(krc *handle, struct krc_offset_query *queries, size_t count,
                               krc_error *error)
{
    int64_t begun_ms = krc_monotonic_ms();
    struct krc_offset_query *ends = calloc(2 * count + 1, sizeof *ends);
    if (ends == NULL)
        return krc_fail_nomem(error, 2 * count * sizeof *ends);
    for (size_t i = 0; i < 2 * count; i++)
        ends[i] = (struct krc_offset_query){queries[i / 2].topic, queries[i / 2].partition,
                                            .kind = i % 2 == 0 ? KRC_HIGH_WATERMARK
                                                               : KRC_LAST_STABLE_OFFSET};
    int rc = krc_list_offsets(handle, ends, 2 * count, error);
    if (rc >= 0)
        rc = krc_list_offsets(handle, queries, count, error);
    if (rc >= 0)
        rc = settle_starts(handle, queries, ends, count, error);
    spend_window_wait(handle->config, begun_ms);
    free(ends);
    return rc;
}

/* ---- Deleted records ------------------------------------------------------------------------- */

static int check_cluster_starts(krc *handle, const struct krc_offset_query *queries, size_t count,
                                krc_error *error)
{
    struct krc_window_start *starts = calloc(count + 1, sizeof *starts);
    size_t found = 0;
    if (starts == NULL)
        return krc_fail_nomem(error, count * sizeof *starts);
    for (const struct krc_offset_query *q = queries; q < queries + count; q++) {
        struct krc_topic *topic =
            krc_topic_with_partition(&handle->client->cluster.metadata, q->topic, q->partition);
        if (has_found_time(q) && topic != NULL)
            starts[found++] = (struct krc_window_start){topic, q->partition, q->timestamp_ms,
                                                        .offset = q->offset};
    }
    int rc =
        krc_check_deleted_starts(handle->client, starts, found, krc_tell_of_range, handle, error);
    free(starts);
    return rc < 0 ? rc : KRC_OK;
}

/* ---- Log directories and archives ------------------------------------------------------------ */

/* In a backup with several full copies, the end of the window decides which copy has its start. */
static int find_start_in_archive(krc *handle, const struct krc_log_place *place,
                                 struct krc_offset_query *q, int64_t until, krc_error *error)
{
    struct krc_source *source;
    KRC_TRY(krc_place_source_new(&source, place, handle->config, handle->codecs, error));
    source->until = until;
    int rc = source->ops->where(source, KRC_ASK_TIME, q->timestamp_ms, &q->offset, error);
    source->ops->close(source);
    return rc;
}

/* Without the topic's settings, deleted records get only a note, and only in the first partition. */
static int check_starts_in_files(krc *handle, struct krc_offset_query *queries, size_t count,
                                 struct krc_backup_window *window, bool is_replayed,
                                 krc_error *error)
{
    size_t unknown = 0;
    for (struct krc_offset_query *q = queries; q < queries + count; q++) {
        if (!has_found_time(q))
            continue;
        const struct krc_log_place *place =
            krc_log_places_get(&handle->places, q->topic, q->partition);
        if (place->provider != NULL &&
            krc_beginning_of(krc_archived(place)->history) == KRC_BEGAN_AS_FULL_COPY)
            KRC_TRY(find_start_in_archive(handle, place, q, window->until, error));
        KRC_TRY(krc_check_backup_end(window, place, q->timestamp_ms, error));
        int verdict = krc_judge_backup_start(window, place, q->timestamp_ms, q->offset, error);
        KRC_TRY(verdict);
        bool is_short = verdict == KRC_OVERDUE_YES && !is_replayed;
        const struct krc_event note =
            krc_deleted_start_note(is_short ? KRC_KIND_WINDOW_UNPROVEN : KRC_KIND_REMARK, q->topic,
                                   q->partition, q->offset, KRC_BACKUP_START_ADVICE);
        if (is_short || (verdict == KRC_OVERDUE_UNKNOWN && unknown++ == 0))
            krc_tell_of_range(handle, &note);
    }
    return KRC_OK;
}

int krc_find_window_starts(krc *handle, struct krc_offset_query *queries, size_t count,
                           struct krc_window_end end, krc_error *error)
{
    KRC_HOLD(handle);
    const krc_config *config = handle->config;
    bool ends_at_time = krc_until_is_time(end.until);
    bool waits = handle->client != NULL && ends_at_time && config->window_wait_ms > 0 &&
                 !config->read_uncommitted;
    KRC_TRY((waits ? list_settled_starts : krc_list_offsets)(handle, queries, count, error));
    if (handle->client != NULL)
        return end.is_replayed ? KRC_OK : check_cluster_starts(handle, queries, count, error);
    handle->config->has_window_starts = true;
    enum krc_kind doubt =
        ends_at_time && !end.is_relative ? KRC_KIND_WINDOW_UNPROVEN : KRC_KIND_REMARK;
    struct krc_backup_window window = {end.until, doubt, krc_tell_of_range, .arg = handle};
    int rc = check_starts_in_files(handle, queries, count, &window, end.is_replayed, error);
    krc_backup_window_free(&window);
    return rc;
}

int krc_list_window_starts(krc *handle, struct krc_offset_query *queries, size_t count,
                           int64_t until, krc_error *error)
{
    krc_error why = {0};
    const struct krc_window_end end = {.until = until};
    return krc_return(krc_find_window_starts(handle, queries, count, end, &why), &why, error);
}
