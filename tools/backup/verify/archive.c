/*
 * Verifies archives against their manifests.
 *
 * It uses the restore's own source, and its checks of saved settings, so the two cannot disagree.
 */
#include "backup/verify/archive.h"

#include "archive/source/archive_source.h"
#include "backup/points/catalog.h"
#include "backup/points/verified.h"
#include "backup/restore/archived.h"
#include "backup/restore/at_point.h"
#include "backup/restore/saved_topics.h"
#include "backup/verify/points.h"
#include "backup/verify/strays.h"
#include "archive/commit.h"
#include "archive/left_out.h"
#include "archive/reading/segments.h"
#include "archive/saved_schemas.h"
#include "base/bytes.h"
#include "base/vec.h"
#include "consumer/source/tracker.h"
#include "backup/points/origin.h"
#include "util/cleanup.h"

struct proving {
    struct krc_archive_checks checks;
    struct krc_archives *archives;
    krc_config *config;
    struct krc_codecs *codecs;
    struct krc_buffer scratch;
    struct krc_checksum last_schema; /* that was checked */
    const struct krc_archived_partition *partition;
    struct krc_archive_summary summary;
    bool is_damaged;                     /* that partition */
    bool was_cut_short;                  /* its reading, so later files are not proven yet */
    struct krc_damage_list *damage;      /* of each archive */
    const struct krc_manifest *manifest; /* of that partition */
    bool leaves_losses_to_points;
    krc_error failure; /* in an event */
    krc_error *error;
};

#define FINDING(v, kind, spot, ...) \
    krc_report((v)->checks.findings, KRC_FOUND_##kind, spot, (v)->error, __VA_ARGS__)

/* Whether a prune has expired the file with this offset since the manifest was loaded: 1 or 0.  If so, the
 * offset moves past that file. */
static int passes_expired_file(const struct proving *v, int64_t *offset, krc_error *error)
{
    const struct krc_manifest_history *h = v->partition->history;
    size_t next = 1;
    if (h->file_count == 0 || *offset >= v->partition->end)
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
    while (v->archives->manifests[i] != h->manifest)
        i++;
    return krc_damage_add(&v->damage[i], range, error);
}

/* Turns an error about one file into a finding, so that the others are still checked. */
static int keep_going(struct proving *v, struct krc_spot spot, int rc)
{
    if (rc != KRC_E_CORRUPT && rc != KRC_E_IO && rc != KRC_E_TOO_LARGE && rc != KRC_E_UNSUPPORTED &&
        rc != KRC_E_INVALID && rc != KRC_E_MISMATCH)
        return rc;
    if (spot.from >= 0 && passes_expired_file(v, &(int64_t){spot.from}, NULL) == 1)
        return KRC_OK;
    v->is_damaged = true;
    if (spot.partition >= 0)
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
    return krc_input_report_event(v->checks.findings, kind, v->partition, event, &v->failure);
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
    KRC_TRY(krc_archive_source_new(&source, log, v->config, v->codecs, v->error));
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
    return krc_report_left_out(v->partition->history, v->checks.findings, v->error);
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
    if (file->row.is_finished || file->manifest->origin == KRC_FROM_JOURNAL)
        return FINDING(v, FILE_DAMAGED, krc_spot_of_file(file),
                       "%s has %lld bytes too many: run krc repair on a backup, or truncate the "
                       "file to %lld bytes",
                       file->path, extra, (long long)file->size - extra);
    return FINDING(v, WARNING, krc_spot_of_file(file),
                   "%s ends with %lld bytes that are not committed yet", file->path, extra);
}

static int check_columns(struct proving *v, const struct krc_manifest_file *file)
{
    struct krc_checksum id = file->row.schema;
    if (!id.is_known || file->manifest->origin != KRC_FROM_JOURNAL ||
        (v->last_schema.is_known && v->last_schema.value == id.value))
        return KRC_OK;
    v->last_schema = id;
    int rc = krc_columns_read(file->manifest->storage, id, &v->scratch, v->error);
    return rc == KRC_E_CORRUPT && v->scratch.len == 0 ? KRC_OK
                                                      : rc; /* no reader needs a missing one */
}

static int check_sums(struct proving *v, struct krc_extents files)
{
    KRC_AUTO(krc_checked_close) struct krc_checked_reader reader = {0};
    KRC_TRY(
        krc_checked_open(&reader, v->partition->prefetch, files, &v->config->interrupt, v->error));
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
    bool is_readable =
        krc_manifest_check_readable(p->history->manifest, !v->config->read_uncommitted, NULL) >= 0;
    int rc = is_readable ? read_all_records(v) : report_lacks(v);
    v->was_cut_short = rc == KRC_E_IO;
    KRC_TRY(keep_going(v, KRC_IN_PARTITION(p->place.topic, p->place.partition), rc));
    KRC_TRY(krc_input_report_unplaced(v->checks.findings, p, v->error));
    rc = check_all_files(v, &unproven);
    free(unproven.list);
    KRC_TRY(rc);
    if (v->summary.unchecked > 0)
        KRC_TRY(FINDING(
            v, FILE_UNCHECKED, KRC_IN_PARTITION(p->place.topic, p->place.partition),
            "%s-%d: %lld of %lld files are unchecked: an earlier release stored no checksum",
            p->place.topic, (int)p->place.partition, (long long)v->summary.unchecked,
            (long long)v->summary.files));
    return v->checks.checked != NULL ? v->checks.checked(v->checks.arg, &v->summary, v->error)
                                     : KRC_OK;
}

static bool is_due(const struct proving *v, const struct krc_archived_partition *p, int32_t number)
{
    return p->history->number == number &&
           v->checks.selects(v->checks.selection, p->place.topic, p->place.partition);
}

static int check_view(struct proving *v, struct krc_archive_view *view, int32_t number)
{
    for (size_t i = 0; i < view->count; i++)
        if (is_due(v, &view->partitions[i], number))
            KRC_TRY(krc_archived_expect(&view->partitions[i],
                                        (struct krc_offset_range){0, KRC_NO_END}, v->error));
    for (size_t i = 0; i < view->count; i++)
        if (is_due(v, &view->partitions[i], number))
            KRC_TRY(check_history(v, &view->partitions[i]));
    return KRC_OK;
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

static int check_all_histories(struct proving *v)
{
    struct krc_history_choice choice = {.mixes_topics = true};
    int rc = KRC_OK;
    while (rc >= 0 && (choice.number = next_number(v->archives, choice.number)) > 0) {
        struct krc_archive_view *view;
        if ((rc = krc_archive_view_open(&view, v->archives, &choice, v->error)) >= 0)
            rc = check_view(v, view, choice.number);
        krc_archive_view_close(view);
    }
    return rc;
}

/* ---- Saved settings and groups --------------------------------------------------------------- */

/* Those of deleted topics, and of topics without partitions here.  A restore of a point may read them. */
static int check_topics_without_parts(struct proving *v, struct krc_restore_input *b,
                                      const struct krc_manifest *m)
{
    static const char prefix[] = KRC_SAVED_DELETED;
    char topic[KRC_TOPIC_NAME_MAX + 1];
    for (size_t i = 0; i < m->listing.count; i++) {
        struct krc_saved_topic saved = {0};
        const char *name = m->listing.entries[i].name;
        bool is_deleted = krc_has_prefix(name, prefix) && !krc_is_staged_name(name);
        if (!is_deleted && !(m->is_whole && krc_topic_of_saved_name(name, topic) &&
                             krc_input_lacks_topic(b, topic)))
            continue;
        int rc = krc_input_read_saved(b, name, &saved, v->error);
        krc_saved_topic_free(&saved);
        KRC_TRY(keep_going(v, KRC_NOWHERE, rc));
    }
    return KRC_OK;
}

static int check_saved_schemas(struct proving *v, struct krc_storage *storage)
{
    KRC_AUTO(krc_listing_free) struct krc_listing l = {KRC_LIST_FILES, .prefix = KRC_SAVED_SCHEMAS};
    KRC_AUTO(krc_buffer_free) struct krc_buffer text = {0};
    KRC_TRY(krc_storage_list(storage, &l, v->error));
    for (size_t i = 0; i < l.count; i++) {
        if (krc_is_staged_name(l.entries[i].name))
            continue;
        int result = krc_saved_schema_read(storage, l.entries[i].name, &text, v->error);
        KRC_TRY(keep_going(v, KRC_NOWHERE, result == KRC_E_STORE ? KRC_E_CORRUPT : result));
    }
    return KRC_OK;
}

static int add_unlisted_parts(struct proving *v, struct krc_restore_input *b,
                              const struct krc_manifest *m)
{
    struct krc_input_part *part;
    for (size_t i = 0; i < m->history_count; i++)
        if (m->histories[i].is_read_as_log)
            KRC_TRY(krc_input_part(b, m->histories[i].topic, m->histories[i].partition, &part,
                                   v->error));
    return KRC_OK;
}

static int check_saved_files(struct proving *v, struct krc_restore_input *b)
{
    KRC_TRY(krc_input_add_archived(b, v->error));
    for (size_t i = 0; i < v->archives->count; i++)
        KRC_TRY(add_unlisted_parts(v, b, v->archives->manifests[i]));
    krc_input_sort(b);
    for (size_t first = 0, count; first < b->count; first += count) {
        struct krc_saved_topic saved = {0};
        count = krc_input_parts_of_topic(b, first);
        int rc = krc_input_load_saved(b, &b->parts[first], count, &saved, v->error);
        if (rc >= 0 && saved.partitions > 0 && !saved.is_checked)
            rc = krc_report(v->checks.findings, KRC_FOUND_FILE_UNCHECKED,
                            KRC_IN_TOPIC(b->parts[first].topic), v->error,
                            KRC_SAVED_NAME " is unchecked: it has no checksum",
                            b->parts[first].topic);
        krc_saved_topic_free(&saved);
        KRC_TRY(keep_going(v, KRC_IN_TOPIC(b->parts[first].topic), rc));
    }
    for (size_t i = 0; i < v->archives->count; i++) {
        const struct krc_point_evidence evidence = {b->selects, b->selection, &v->damage[i],
                                                    .manifest = v->archives->manifests[i]};
        KRC_TRY(check_topics_without_parts(v, b, v->archives->manifests[i]));
        KRC_TRY(krc_verify_points(&evidence, v->config, v->checks.findings, v->error));
        KRC_TRY(check_saved_schemas(v, v->archives->manifests[i]->storage));
    }
    KRC_TRY(krc_input_check_newest_point(b, v->error));
    return krc_input_check_saved_names(b, v->error);
}

/* A backup's points have their own groups, and say if they may lack some.  A topic's file may be of an
 * earlier topic, or of a run with fewer rights.  The points also say which partitions are needed, whereas
 * that file may be ahead of the commits. */
static int is_left_to_points(const struct proving *v, struct krc_saved_point *newest,
                             const struct krc_finding *f)
{
    if (!v->leaves_losses_to_points)
        return 0;
    if (f->kind != KRC_FOUND_PARTITION_MISSING || f->topic == NULL || f->topic[0] == '\0')
        return f->kind == KRC_FOUND_GROUPS_MISSING;
    int rc = newest->id > 0
                 ? 1
                 : krc_points_load_last(newest, v->manifest->storage, KRC_LAST_POINT, v->error);
    KRC_TRY(rc == KRC_E_CORRUPT ? KRC_OK : rc);
    const struct krc_point_log *first = krc_point_find_log(newest, f->topic, 0);
    return first != NULL ? first->partitions > 0
                         : krc_point_find_deleted(newest, f->topic) != NULL ||
                               (krc_point_knows_what_it_lacks(newest) && !newest->omits_topics);
}

/* A restore's warnings are about its choices, not about the archive. */
static int check_as_backup(struct proving *v)
{
    KRC_AUTO(krc_findings_clear) struct krc_findings found = {.is_strict = v->config->is_strict};
    KRC_AUTO(krc_input_free_parts)
    struct krc_restore_input b = {.config = v->config,
                                  .findings = &found,
                                  .selects = v->checks.selects,
                                  .selection = v->checks.selection,
                                  .archives = v->archives};
    KRC_AUTO(krc_saved_point_free) struct krc_saved_point newest = {0};
    KRC_TRY(check_saved_files(v, &b));
    for (size_t i = 0; i < found.count; i++) {
        const struct krc_finding *f = found.list[i];
        if (!krc_is_problem(&found, f))
            continue;
        int is_left = is_left_to_points(v, &newest, f);
        KRC_TRY(is_left);
        if (!is_left)
            KRC_TRY(
                krc_report(v->checks.findings, f->kind,
                           KRC_IN_OFFSETS(f->topic, f->partition, f->from, f->to, .file = f->file),
                           v->error, "%s", f->message));
    }
    return KRC_OK;
}

/* ---- All of it ------------------------------------------------------------------------------- */

/* A loss without a place is reported once, not for each gap. */
static int prove(struct proving *v)
{
    if (v->config == NULL || v->codecs == NULL || v->damage == NULL)
        return krc_fail_nomem(v->error, sizeof *v->config);
    KRC_TRY(krc_config_set(v->config, "skip.corrupt.batches", "true", v->error));
    KRC_TRY(krc_config_set(v->config, "log.gaps", "compacted", v->error));
    KRC_TRY(check_all_histories(v));
    for (size_t i = 0; i < v->archives->count; i++)
        KRC_TRY(krc_verify_strays(v->archives->manifests[i], v->checks.selects, v->checks.selection,
                                  v->checks.findings, v->error));
    KRC_TRY(check_as_backup(v));
    return v->checks.saves_result ? krc_verified_save(v->archives->manifests[0]->storage,
                                                      &(struct krc_verified_change){
                                                          v->checks.selects, v->checks.selection,
                                                          v->checks.findings, .ranges = v->damage},
                                                      v->error)
                                  : KRC_OK;
}

void krc_verify_only(krc_config *config, const struct krc_archive_checks *checks)
{
    config->archived.selects = checks->selects;
    config->archived.selection = checks->selection;
}

int krc_verify_archives(struct krc_archives *archives, const struct krc_archive_checks *checks,
                        krc_error *error)
{
    if (checks->saves_result && (archives->count != 1 || !archives->manifests[0]->is_whole ||
                                 !archives->manifests[0]->settings.has_segments))
        return krc_fail(error, KRC_E_INVALID,
                        "cannot save the result: name the top directory of exactly one backup");
    struct proving v = {*checks,
                        archives,
                        krc_config_copy(archives->config),
                        krc_codecs_new(),
                        .damage = calloc(archives->count + 1, sizeof *v.damage),
                        .error = error};
    int rc = prove(&v);
    for (size_t i = 0; v.damage != NULL && i < archives->count; i++)
        krc_damage_free(&v.damage[i]);
    free(v.damage);
    krc_buffer_free(&v.scratch);
    krc_codecs_free(v.codecs);
    krc_config_free(v.config);
    return rc < 0 ? rc : KRC_OK;
}
