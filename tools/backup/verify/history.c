/*
 * Reads each history as a restore would, and checks the files that reading has not proven.
 */
#include "backup/verify/history.h"

#include "archive/commit.h"
#include "archive/left_out.h"
#include "archive/proof.h"
#include "archive/reading/segments.h"
#include "archive/source/archive_source.h"
#include "backup/points/origin.h"
#include "backup/restore/archived.h"
#include "base/bytes.h"
#include "base/vec.h"
#include "consumer/source/tracker.h"
#include "util/capacity.h"
#include "util/cleanup.h"
#include "util/turns.h"

/* What one thread knows. */
struct proving {
    struct krc_history_checks *all;
    const struct krc_turn *turn;
    struct krc_findings findings; /* passes each one on, in the history's turn */
    struct krc_codecs *codecs;
    struct krc_buffer scratch;
    struct krc_checksum last_schema; /* that was sound */
    const struct krc_archived_partition *partition;
    struct krc_archive_summary summary;
    bool is_damaged;                     /* that partition */
    bool was_cut_short;                  /* its reading, so later files are not proven yet */
    const struct krc_manifest *manifest; /* of that partition */
    bool leaves_losses_to_points;
    krc_error failure; /* in an event or a finding */
    krc_error *error;
};

#define FINDING(v, kind, spot, ...) \
    krc_report(&(v)->findings, KRC_FOUND_##kind, spot, (v)->error, __VA_ARGS__)

static void report_in_turn(void *proving, const struct krc_finding *f)
{
    struct proving *v = proving;
    if (krc_await_turn(v->turn))
        (void)!krc_report(v->all->checks->findings, f->kind,
                          KRC_IN_OFFSETS(f->topic, f->partition, f->from, f->to, .file = f->file),
                          &v->failure, "%s", f->message);
}

/* Whether a prune has expired the file with this offset since the manifest was loaded: 1 or 0.  If so, the
 * offset moves past that file. */
static int passes_expired_file(const struct proving *v, int64_t *offset, krc_error *error)
{
    const struct krc_manifest_history *h = v->partition->history;
    size_t next = 1;
    if (h->file_count == 0 || *offset >= v->partition->end || !krc_await_turn(v->turn))
        return 0;
    while (next < h->file_count && h->files[next].row.first_offset <= *offset)
        next++;
    int rc = krc_has_expired_meanwhile(h, &(int64_t){h->files[next - 1].row.first_offset}, error);
    if (rc == 1)
        *offset = next < h->file_count ? h->files[next].row.first_offset : v->partition->end;
    return rc;
}

static int note_damage(struct proving *v, struct krc_offset_range offsets,
                       enum krc_damage_cause cause, const char *detail, krc_error *error)
{
    const struct krc_manifest_history *h = v->partition->history;
    const struct krc_damaged_range range = {h->topic, h->partition, h->number,
                                            offsets,  cause,        detail};
    size_t i = 0;
    while (v->all->archives->manifests[i] != h->manifest)
        i++;
    return krc_await_turn(v->turn) ? krc_damage_add(&v->all->damage[i], range, error) : KRC_OK;
}

/* Turns an error about one file into a finding, so that the others are still checked. */
static int keep_going(struct proving *v, struct krc_spot spot, int rc)
{
    if (!krc_is_fault_of_file(rc))
        return rc;
    if (spot.from >= 0 && passes_expired_file(v, &(int64_t){spot.from}, NULL) == 1)
        return KRC_OK;
    v->is_damaged = true;
    KRC_TRY(note_damage(v, (struct krc_offset_range){spot.from, spot.to}, KRC_DAMAGED_FILE, "",
                        v->error));
    return FINDING(v, FILE_DAMAGED, spot, "%s", v->error->message);
}

/* ---- Records --------------------------------------------------------------------------------- */

static int take_event(struct proving *v, enum krc_found kind, const struct krc_event *event)
{
    const struct krc_offset_range offsets = {event->from, event->to};
    const struct krc_manifest_file *unpublished = v->partition->unpublished;
    if (kind == KRC_FOUND_FILE_MISSING && event->from == event->to && unpublished != NULL &&
        v->leaves_losses_to_points)
        return note_damage(v, (struct krc_offset_range){event->from, INT64_MAX}, KRC_UNPUBLISHED,
                           unpublished->row.name, &v->failure);
    if (kind == KRC_FOUND_FILE_MISSING || kind == KRC_FOUND_FILE_DAMAGED) {
        int has_expired = passes_expired_file(v, &(int64_t){event->from}, &v->failure);
        if (has_expired != 0)
            return has_expired;
        v->is_damaged |= kind == KRC_FOUND_FILE_DAMAGED;
        KRC_TRY(note_damage(v, offsets, KRC_DAMAGED_FILE, "", &v->failure));
    } else if (kind == KRC_FOUND_OFFSETS_LOST && v->leaves_losses_to_points) {
        return note_damage(v, offsets, KRC_LOST_OFFSETS, event->message, &v->failure);
    }
    return krc_input_report_event(&v->findings, kind, v->partition, event, &v->failure);
}

static void keep_event(void *arg, const struct krc_event *event,
                       const struct krc_offset_update *reset)
{
    (void)reset;
    if (event->type != KRC_EVENT_CAUGHT_UP)
        (void)take_event(arg,
                         event->type == KRC_EVENT_SKIPPED ? KRC_FOUND_FILE_DAMAGED
                                                          : krc_found_of_event(event),
                         event);
}

static int count_items(struct proving *v, struct krc_tracker *tracker, int64_t from)
{
    struct krc_item item;
    KRC_TRY(krc_tracker_assign(tracker, from, NULL, v->error));
    for (;;) {
        KRC_TRY(krc_tracker_next(tracker, &v->scratch, &item, v->error));
        KRC_TRY(krc_return(v->failure.code, &v->failure, v->error));
        if (item.type == KRC_ITEM_END)
            return KRC_OK;
        v->summary.batches += item.batch.bytes != NULL;
        v->summary.records += item.type == KRC_ITEM_RECORDS ? item.count : 0;
        v->summary.markers += item.type == KRC_ITEM_PASSED && item.fate == KRC_CONTROL;
    }
}

/* Files do not show why an offset has no record, but the replay has counted that for the whole history.
 * If some files were not read, its counts are only upper bounds, and markers may count as aborted. */
static void explain_absent(struct krc_account *read, const struct krc_manifest_history *h)
{
    const struct krc_account *saved = &h->account;
    if ((h->manifest->settings.has_segments && !krc_was_begun_by_backup(h->manifest)) ||
        read->from < saved->from || read->to > saved->to || read->aborted > 0 ||
        saved->aborted < 0 || saved->absent < 0 || saved->control < read->control)
        return;
    int64_t not_compacted = krc_greatest(read->absent - saved->absent, 0);
    read->aborted = krc_least(not_compacted, saved->aborted);
    int64_t markers = krc_least(not_compacted - read->aborted, saved->control - read->control);
    read->control += markers;
    read->absent -= read->aborted + markers;
}

/* `*from` moves to where it has ended. */
static int read_records_from(struct proving *v, int64_t *from)
{
    const struct krc_log_place *log = &v->partition->place;
    struct krc_topic_partition place = {log->topic, log->partition, log->topic_id};
    struct krc_tracker tracker;
    struct krc_source *source;
    KRC_TRY(krc_archive_source_new(&source, log, v->all->config, v->codecs, v->error));
    krc_tracker_open(&tracker, &place, source, keep_event, v);
    int rc = count_items(v, &tracker, *from);
    *from = krc_greatest(tracker.offsets.position, krc_greatest(*from, v->partition->start));
    v->summary.account = tracker.offsets.account;
    explain_absent(&v->summary.account, v->partition->history);
    v->summary.undecided = source->ops->undecided(source);
    krc_tracker_close(&tracker);
    return rc;
}

/* A prune may delete a file under its reader. */
static int read_all_records(struct proving *v)
{
    int64_t from = KRC_EARLIEST;
    int rc = read_records_from(v, &from);
    while (rc < 0 && rc != KRC_E_INTERRUPTED && passes_expired_file(v, &from, NULL) == 1)
        rc = from < v->partition->end ? read_records_from(v, &from) : KRC_OK;
    return rc;
}

/* What a reader would report, for formats that have none. */
static int report_lacks(struct proving *v)
{
    const struct krc_archived_partition *p = v->partition;
    KRC_TRY(krc_history_check_readable(p->history, v->error));
    for (size_t i = 0; i < p->extents.count; i++) {
        const struct krc_manifest_file *file = p->extents.list[i].file;
        if (krc_file_lack(file) != NULL)
            KRC_TRY(FINDING(v, FILE_MISSING, krc_spot_of_file(file), "%s %s", file->path,
                            krc_file_lack(file)));
        else if (file->row.records > 0)
            v->summary.records += krc_least(file->row.records, INT64_MAX - v->summary.records);
    }
    for (int64_t at = p->start, to; at < p->end; at = to)
        if (!krc_archived_was_read(p, at, &to))
            KRC_TRY(FINDING(
                v, OFFSETS_LOST,
                KRC_IN_OFFSETS(p->place.topic, p->place.partition, at, krc_least(to, p->end)),
                "%s lacks offsets %lld to %lld of %s-%d: the replay that wrote the archive did not "
                "read them",
                p->place.folder, (long long)at, (long long)krc_least(to, p->end) - 1,
                p->place.topic, (int)p->place.partition));
    if (p->unpublished != NULL)
        KRC_TRY(FINDING(v, FILE_MISSING, krc_spot_of_file(p->unpublished), "%s %s",
                        p->unpublished->path, krc_file_lack(p->unpublished)));
    if (p->outdated != NULL)
        KRC_TRY(FINDING(v, MANIFEST_OUTDATED, KRC_IN_PARTITION(p->place.topic, p->place.partition),
                        KRC_STRAY_FORMAT, p->outdated->manifest->path, p->outdated->stray));
    return krc_report_left_out(v->partition->history, &v->findings, v->error);
}

/* ---- Files ----------------------------------------------------------------------------------- */

/* krc ignores what follows the committed bytes, but other programs do not. */
static int check_length(struct proving *v, const struct krc_manifest_file *file)
{
    v->scratch.len = 0;
    if (file->manifest->settings.has_segments)
        KRC_TRY(krc_load_end_markers(file, &v->scratch, v->error));
    long long extra = file->size - file->row.bytes - (int64_t)v->scratch.len;
    if (extra <= 0)
        return KRC_OK;
    if (!file->row.is_finished && file->manifest->origin != KRC_FROM_JOURNAL)
        return FINDING(v, WARNING, krc_spot_of_file(file),
                       "%s ends with %lld bytes that are not committed yet", file->path, extra);
    int has_original = file->row.checksum.is_known
                           ? krc_has_checksum(file->storage, file->name, file->row.bytes,
                                              file->row.checksum, v->error)
                           : 0;
    KRC_TRY(has_original);
    if (has_original)
        return FINDING(v, FILE_DAMAGED, krc_spot_of_file(file),
                       "%s has %lld bytes too many: run krc repair on a backup, or truncate the "
                       "file to %lld bytes",
                       file->path, extra, (long long)file->size - extra);
    return FINDING(v, FILE_DAMAGED, krc_spot_of_file(file),
                   "%s has %lld bytes too many, and another program may have rewritten it: run krc "
                   "repair on a backup, or replace the file with the original",
                   file->path, extra);
}

static int check_columns(struct proving *v, const struct krc_manifest_file *file)
{
    struct krc_checksum id = file->row.schema;
    if (!id.is_known || file->manifest->origin != KRC_FROM_JOURNAL ||
        (v->last_schema.is_known && v->last_schema.value == id.value))
        return KRC_OK;
    int rc = krc_columns_read(file->manifest->storage, id, &v->scratch, v->error);
    if (rc < 0 && (rc != KRC_E_CORRUPT || v->scratch.len > 0)) /* no reader needs a missing one */
        return rc;
    v->last_schema = id;
    return KRC_OK;
}

static int check_sums(struct proving *v, struct krc_extents files)
{
    KRC_AUTO(krc_checked_close) struct krc_checked_reader reader = {0};
    KRC_TRY(krc_checked_open(&reader, v->partition->prefetch, files, &v->all->config->interrupt,
                             v->error));
    for (size_t i = 0; i < files.count; i++)
        KRC_TRY(keep_going(v, krc_spot_of_file(files.list[i].file),
                           krc_checked_finish(&reader, i, v->error)));
    return KRC_OK;
}

/* Sums up the files that reading has not proven, unless it has found damage. */
static int check_all_files(struct proving *v, struct krc_extents *unproven)
{
    const struct krc_extents *all = &v->partition->extents;
    bool was_damaged = v->is_damaged && !v->was_cut_short;
    for (size_t i = 0; i < all->count; i++) {
        const struct krc_manifest_file *file = all->list[i].file;
        if (file->storage == NULL)
            continue;
        v->summary.files++;
        v->summary.bytes += file->size;
        v->summary.unchecked += !file->row.checksum.is_known;
        KRC_TRY(keep_going(v, krc_spot_of_file(file), check_length(v, file)));
        KRC_TRY(keep_going(v, krc_spot_of_file(file), check_columns(v, file)));
        if (was_damaged || !krc_has_unproven_stretch(file))
            continue;
        KRC_TRY(KRC_GROW(unproven->list, unproven->count, v->error));
        unproven->list[unproven->count++] = all->list[i];
    }
    return check_sums(v, *unproven);
}

/* ---- Partitions ------------------------------------------------------------------------------ */

static int check_history(struct proving *v, const struct krc_archived_partition *p)
{
    struct krc_extents unproven = {0};
    if (v->manifest != p->history->manifest)
        v->leaves_losses_to_points = krc_is_run_by_backup(v->manifest = p->history->manifest);
    v->partition = p;
    v->is_damaged = false;
    v->summary =
        (struct krc_archive_summary){p->history, p->start, p->end, .account = p->history->account};
    bool is_readable = krc_manifest_check_readable(p->history->manifest,
                                                   !v->all->config->read_uncommitted, NULL) >= 0;
    int rc = is_readable ? read_all_records(v) : report_lacks(v);
    v->was_cut_short = rc == KRC_E_IO;
    KRC_TRY(keep_going(v, KRC_IN_PARTITION(p->place.topic, p->place.partition), rc));
    KRC_TRY(krc_input_report_unplaced(&v->findings, p, v->error));
    rc = check_all_files(v, &unproven);
    free(unproven.list);
    KRC_TRY(rc);
    if (v->summary.unchecked > 0)
        KRC_TRY(FINDING(
            v, FILE_UNCHECKED, KRC_IN_PARTITION(p->place.topic, p->place.partition),
            "%s-%d: %lld of %lld files are unchecked: an earlier release stored no checksum",
            p->place.topic, (int)p->place.partition, (long long)v->summary.unchecked,
            (long long)v->summary.files));
    return krc_return(v->failure.code, &v->failure, v->error);
}

/* ---- Threads --------------------------------------------------------------------------------- */

/* The histories with one number. */
struct due_histories {
    struct krc_history_checks *all;
    struct due_history {
        const struct krc_archived_partition *partition;
        struct krc_archive_summary summary;
        bool is_of_backup;
    } *list;
    size_t count;
    struct proving *threads;
    size_t thread_count;
};

static void free_due(struct due_histories *due)
{
    for (size_t i = 0; due->threads != NULL && i < due->thread_count; i++) {
        krc_findings_clear(&due->threads[i].findings);
        krc_buffer_free(&due->threads[i].scratch);
        krc_codecs_free(due->threads[i].codecs);
    }
    free(due->threads);
    free(due->list);
}

static int check_due_history(void *arg, const struct krc_turn *turn, krc_error *error)
{
    const struct due_histories *due = arg;
    struct due_history *h = &due->list[turn->item];
    struct proving *v = &due->threads[turn->thread];
    if (v->all == NULL)
        *v = (struct proving){due->all,
                              turn,
                              {.only_counts = true, .listener = report_in_turn, .listener_arg = v},
                              krc_codecs_new(),
                              .error = error};
    if (v->codecs == NULL)
        return krc_fail(error, KRC_E_NOMEM, "out of memory for decompression");
    KRC_TRY(check_history(v, h->partition));
    h->summary = v->summary;
    h->is_of_backup = v->leaves_losses_to_points;
    return KRC_OK;
}

static int report_checked(void *arg, size_t item, krc_error *error)
{
    const struct due_histories *due = arg;
    const struct due_history *h = &due->list[item];
    const struct krc_archive_checks *checks = due->all->checks;
    due->all->backup = h->is_of_backup ? h->partition->history->manifest : NULL;
    return checks->checked != NULL ? checks->checked(checks->arg, &h->summary, error) : KRC_OK;
}

static int check_view(struct krc_history_checks *all, const struct krc_archive_view *view,
                      int32_t number, krc_error *error)
{
    KRC_AUTO(free_due) struct due_histories due = {.all = all};
    for (size_t i = 0; i < view->count; i++) {
        const struct krc_archived_partition *p = &view->partitions[i];
        if (p->history->number != number ||
            !all->checks->selects(all->checks->selection, p->place.topic, p->place.partition))
            continue;
        KRC_TRY(krc_archived_expect(p, (struct krc_offset_range){0, KRC_NO_END}, error));
        KRC_TRY(KRC_GROW(due.list, due.count, error));
        due.list[due.count++] = (struct due_history){.partition = p};
    }
    due.thread_count = krc_count_threads(all->checks->jobs, due.count);
    if ((due.threads = calloc(due.thread_count, sizeof *due.threads)) == NULL)
        return krc_fail_nomem(error, due.thread_count * sizeof *due.threads);
    return krc_work_in_turns(&(struct krc_work_in_turns){due.count, due.thread_count,
                                                         check_due_history, report_checked, &due},
                             error);
}

/* 0: no history has a higher number. */
static int32_t next_number(const struct krc_archives *a, int32_t after)
{
    int32_t next = 0;
    for (size_t i = 0; i < a->count; i++)
        for (size_t k = 0; k < a->manifests[i]->history_count; k++) {
            int32_t number = a->manifests[i]->histories[k].number;
            if (number > after && (next == 0 || number < next))
                next = number;
        }
    return next;
}

int krc_verify_histories(struct krc_history_checks *all, krc_error *error)
{
    struct krc_history_choice choice = {.mixes_topics = true};
    int rc = KRC_OK;
    while (rc >= 0 && (choice.number = next_number(all->archives, choice.number)) > 0) {
        struct krc_archive_view *view;
        if ((rc = krc_archive_view_open(&view, all->archives, &choice, error)) >= 0)
            rc = check_view(all, view, choice.number, error);
        krc_archive_view_close(view);
    }
    return rc;
}
