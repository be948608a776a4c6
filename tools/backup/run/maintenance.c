/*
 * Keeps a backup's run record up to date, and prunes its archive.
 *
 * Only one thread at a time uses the record and the storage: the caller's, except between
 * krc_maintenance_start and krc_maintenance_finish.
 */
#include "backup/run/maintenance.h"

#include "backup/run/privacy.h"

#include <krc-bindings.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <time.h>

#include "archive/commit.h"
#include "backup/points/catalog.h"
#include "backup/prune/request.h"
#include "backup/run/disk_room.h"
#include "backup/run/file_check.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/files.h"
#include "base/thread.h"
#include "consumer/config/config.h"
#include "util/cleanup.h"

enum {
    MAINTENANCE_NAP_MS = 20,
    DISK_LOOK_MS = 10000,
    MINUTE_IN_MS = 60 * 1000,
    HOUR_IN_MS = 60 * MINUTE_IN_MS,
    DAY_IN_MS = 24 * HOUR_IN_MS,
    FEW_FILES = 3000,    /* are counted each time; more, once a day */
    FEW_PAGES = 3,       /* list those */
    MANY_FILES = 100000, /* are checked by one run, roughly */
};

static int open_maintenance_storage(struct krc_maintenance *s, krc_error *error)
{
    if (s->storage != NULL)
        return KRC_OK;
    int rc = krc_storage_open(&s->storage, s->archive, s->config, error);
    if (rc < 0) {
        krc_storage_close(s->storage);
        s->storage = NULL;
    } else {
        s->storage->stop_silence_ms = KRC_METADATA_SILENCE_MS;
    }
    return rc;
}

static void fail_for_shared_loss(struct krc_maintenance *s)
{
    struct krc_run_record *r = &s->record;
    if (r->failure[0] != '\0' || s->shared_loss_ms == 0 ||
        krc_now_ms() - s->shared_loss_ms > DAY_IN_MS)
        return;
    snprintf(r->failure, sizeof r->failure, "%s", r->loss);
    r->cause = KRC_FAILED_RUN;
}

/* Only the newest record counts, so a member carries on the loss that another one has found. */
static int share_loss_of_members(struct krc_maintenance *s, krc_error *error)
{
    struct krc_run_record other, *own = &s->record;
    int rc = krc_run_record_read(&other, s->storage, error);
    if (other.loss_ms > own->loss_ms) {
        memcpy(own->loss, other.loss, sizeof own->loss);
        own->loss_ms = other.loss_ms;
    }
    if (other.loss_ms >= other.begun_ms && other.written_ms >= own->begun_ms)
        s->shared_loss_ms = other.loss_ms;
    krc_run_record_free(&other);
    fail_for_shared_loss(s);
    return rc == KRC_E_CORRUPT ? KRC_OK : rc;
}

/* A storage is of no use after a timeout. */
static int write_run_record(struct krc_maintenance *s, krc_error *error)
{
    if (s->point > 0) {
        s->record.point = s->point;
        s->record.confirmed_ms = s->confirmed_ms;
    }
    KRC_TRY(open_maintenance_storage(s, error));
    int rc = s->is_member ? share_loss_of_members(s, error) : KRC_OK;
    if (rc >= 0)
        rc = krc_run_record_write(&s->record, s->storage, error);
    if (rc < 0) {
        krc_storage_close(s->storage);
        s->storage = NULL;
    }
    return rc;
}

int krc_maintenance_open(struct krc_maintenance *s, krc_error *error)
{
    struct stat status;
    if ((s->config = krc_config_copy(s->given)) == NULL)
        return krc_fail_nomem(error, sizeof *s->config);
    krc_config_set_stats(s->config, NULL);
    int rc = krc_location_has(s->archive, KRC_HAS_PATHS)
                 ? krc_path_status(s->archive, &status, error)
                 : 1;
    if (rc == 1 && (rc = open_maintenance_storage(s, error)) >= 0)
        rc = krc_archive_layout_read(&s->layout, s->storage, s->given, error);
    KRC_TRY(rc);
    if (s->layout.exists && (rc = krc_run_record_read(&s->record, s->storage, error)) < 0)
        KRC_TRY(rc == KRC_E_CORRUPT ? KRC_OK : rc); /* a new record is the cure */
    s->had_record = rc > 0 || !s->layout.exists;
    s->had_succeeded =
        s->record.ended_ms > 0 && s->record.failure[0] == '\0' && s->record.mended_ms == 0;
    s->mended_ms = s->record.mended_ms;
    s->is_archive = s->layout.exists;
    if (s->record.confirmed_ms == 0)
        s->record.confirmed_ms = s->layout.exists ? s->record.begun_ms : krc_now_ms();
    krc_run_record_begin(&s->record);
    return s->is_archive ? write_run_record(s, error) : KRC_OK;
}

void krc_maintenance_close(struct krc_maintenance *s)
{
    krc_run_record_free(&s->record);
    krc_storage_close(s->storage);
    krc_config_free(s->config);
}

void krc_maintenance_note_point(struct krc_maintenance *s, int64_t point, int64_t time_ms,
                                bool is_proven)
{
    if (is_proven) {
        s->confirmed_ms = time_ms;
        s->point = point;
    }
    s->newest_point = point;
}

/* ---- Chores ---------------------------------------------------------------------------------- */

static int prune_with(struct krc_maintenance *s, krc_config *config, krc_options *options,
                      krc_error *error)
{
    const struct krc_pruned *row;
    krc_pruning *pruning;
    char keep[24];
    long long files = 0, bytes = 0;
    snprintf(keep, sizeof keep, "%lld", (long long)s->keep_ms);
    krc_config_set_stats(config, NULL);
    KRC_TRY(krc_config_set(config, "archive.store.file", s->given->store_file, error));
    KRC_TRY(krc_options_set(options, "keep-ms", keep, error));
    const struct krc_prune_request request = {config, s->archive, .options = options,
                                              .trusts_files = s->record.damage.count == 0};
    KRC_TRY(krc_prune_as(&request, &pruning, error));
    for (size_t i = 0; (row = krc_pruning_at(pruning, i)) != NULL; i++) {
        files += row->files;
        bytes += row->bytes;
    }
    if (files > 0 || krc_pruning_points(pruning) > 0)
        krc_tell(s->outcome->findings, KRC_FOUND_NOTE, KRC_NOWHERE,
                 "expired %zu restore point%s, and %lld file%s with %lld bytes",
                 krc_pruning_points(pruning), krc_pruning_points(pruning) == 1 ? "" : "s", files,
                 files == 1 ? "" : "s", bytes);
    s->record.growth.is_mature |= files > 0 || s->keep_ms <= DAY_IN_MS;
    krc_pruning_free(pruning);
    return KRC_OK;
}

/* If another prune has come between, the next run does what that has left. */
static int prune_by_points(struct krc_maintenance *s, krc_error *error)
{
    krc_config *config = krc_config_copy(s->given);
    krc_options *options = krc_options_new();
    int rc = config == NULL || options == NULL ? krc_fail_nomem(error, sizeof *config)
                                               : prune_with(s, config, options, error);
    krc_options_free(options);
    krc_config_free(config);
    if (rc < 0)
        krc_error_in(error, "the backup is saved, but not pruned");
    return rc == KRC_E_BUSY ? KRC_OK : rc;
}

static bool is_check_cheap(const struct krc_maintenance *s)
{
    return s->record.size.files < FEW_FILES && !krc_location_has(s->archive, KRC_HAS_SERVER);
}

static bool is_of_other_day(const struct krc_archive_size *size)
{
    return size->measured_ms / DAY_IN_MS != krc_now_ms() / DAY_IN_MS;
}

/* Unless that is cheap, files are checked once a day, after a failure, and before the points that were
 * good at the last check expire.  Such a pass over many files takes several runs. */
static struct krc_file_slice files_to_check(const struct krc_maintenance *s)
{
    const struct krc_run_record *r = &s->record;
    bool is_due = r->checked_ms / DAY_IN_MS != krc_now_ms() / DAY_IN_MS ||
                  (s->keep_ms > 0 && krc_now_ms() - r->checked_ms >= s->keep_ms) ||
                  (r->failure[0] != '\0' && r->cause == KRC_FAILED_RUN);
    if (!s->layout.exists && r->size.measured_ms == 0 &&
        krc_outcome_is_harmless(s->outcome, INT64_MAX))
        return KRC_CHECK_DAMAGED; /* this run has just written them, and has met no loss */
    if (is_check_cheap(s) || r->cause == KRC_FAILED_ARCHIVE)
        return KRC_CHECK_ALL;
    if (!is_due && r->pass.position == 0)
        return KRC_CHECK_DAMAGED;
    int64_t width = KRC_SLICE_END / (r->size.files / MANY_FILES + 1) + 1;
    return (struct krc_file_slice){r->pass.position,
                                   krc_least(r->pass.position + width, KRC_SLICE_END)};
}

static void advance_pass(struct krc_run_record *r, struct krc_file_slice checked)
{
    if (checked.from == 0)
        r->pass.begun_ms = krc_now_ms();
    if (checked.to == KRC_SLICE_END)
        r->checked_ms = r->pass.begun_ms;
    r->pass.position = checked.to % KRC_SLICE_END;
}

/* The round has reported the doubts. */
static int note_point_flaw(void *arg, const struct krc_flaw *flaw)
{
    struct krc_maintenance *s = arg;
    struct krc_findings told = {.parent = s->outcome->passed.parent};
    if (flaw->kind == KRC_FLAW_DOUBT)
        return 0;
    if (s->flaw.code == KRC_OK)
        (void)krc_fail(&s->flaw, KRC_E_INCOMPLETE, "%s", krc_describe_flaw(flaw).text);
    int rc = krc_report_flaw(&told, flaw, &s->flaw);
    krc_findings_clear(&told);
    return rc;
}

static void note_flaws_of_newest(struct krc_maintenance *s, const struct krc_saved_point *newest)
{
    const struct krc_point_evidence evidence = {.damage = &s->record.damage};
    s->flaw.code = KRC_OK;
    (void)krc_judge_point(newest, &evidence, note_point_flaw, s);
}

/* A prune may expire the files that are missing, so their partitions are checked again. */
static int check_and_prune(struct krc_maintenance *s, const struct krc_saved_point *newest,
                           int64_t memory_ms, krc_error *error)
{
    struct krc_damage_list *damage = &s->record.damage;
    struct krc_file_slice which = files_to_check(s);
    KRC_TRY(krc_check_files(damage, which, newest, s->archive, s->config, error));
    if (which.to > 0)
        advance_pass(&s->record, which);
    if (s->record.size.measured_ms == 0)
        s->record.checked_ms = krc_now_ms();
    if (s->keep_ms == 0 || !krc_outcome_is_harmless(s->outcome, memory_ms))
        return KRC_OK;
    KRC_TRY(prune_by_points(s, error));
    return krc_check_files(damage, KRC_CHECK_DAMAGED, newest, s->archive, s->config, error);
}

static int look_after_points(struct krc_maintenance *s, int64_t memory_ms, krc_error *error)
{
    struct krc_saved_point newest = {0};
    int64_t id = s->newest_point;
    if (id == 0 && !krc_outcome_is_harmless(s->outcome, memory_ms))
        return KRC_OK;
    KRC_TRY(open_maintenance_storage(s, error));
    int rc = id > 0 ? krc_point_load(&newest, s->storage, id, error)
                    : krc_points_load_last(&newest, s->storage, KRC_LAST_POINT, error);
    if (rc == 1) {
        rc = check_and_prune(s, &newest, memory_ms, error);
        note_flaws_of_newest(s, &newest);
    }
    krc_saved_point_free(&newest);
    return rc;
}

/* This may take minutes, so it uses a storage of its own, whose requests end soon after a stop. */
static int measure_whole_archive(const struct krc_maintenance *s, struct krc_archive_size *size,
                                 krc_error *error)
{
    KRC_AUTO_PTR(krc_storage_close) struct krc_storage *storage = NULL;
    KRC_TRY(krc_storage_open(&storage, s->archive, s->config, error));
    return krc_archive_measure(size, storage, INT_MAX, error);
}

/* Sets `*fresh` if it has listed the files. */
static int take_stock(struct krc_maintenance *s, struct krc_archive_size *fresh, krc_error *error)
{
    struct krc_archive_size *size = &s->record.size;
    int64_t newest;
    if (size->files < FEW_FILES || is_of_other_day(size)) {
        KRC_TRY(measure_whole_archive(s, size, error));
        *fresh = *size;
    }
    KRC_TRY(open_maintenance_storage(s, error));
    return size->files < FEW_FILES
               ? KRC_OK
               : krc_points_span(s->storage, &newest, &s->record.oldest_point, error);
}

/* A follower gives this at most 1 % of its time, and warns once a day.  Other chores report a failure to
 * list the files.  `size` is all zero unless they have just been listed. */
static void watch_disk(struct krc_maintenance *s, struct krc_archive_size size)
{
    int64_t now_ms = krc_monotonic_ms();
    struct statvfs disk;
    krc_error ignored;
    if (s->newest_point == 0 || now_ms < s->disk_look_ms ||
        !krc_location_has(s->archive, KRC_HAS_PATHS))
        return;
    int rc = size.measured_ms > 0 ? KRC_OK : measure_whole_archive(s, &size, &ignored);
    s->disk_look_ms = now_ms + krc_greatest(DISK_LOOK_MS, 100 * (krc_monotonic_ms() - now_ms));
    if (rc < 0 || statvfs(s->archive, &disk) != 0)
        return;
    struct krc_shortage shortage = krc_predict_shortage(&s->record.growth, &size, &disk);
    if (shortage.of == NULL || now_ms < s->disk_warning_ms)
        return;
    s->disk_warning_ms = now_ms + DAY_IN_MS;
    krc_tell(s->outcome->findings, KRC_FOUND_WARNING, KRC_NOWHERE,
             "at the backup's present rate of growth, the disk of %s will run out of %s within "
             "%lld h: enlarge the disk, shorten --keep, or write fewer files by %s",
             s->archive, shortage.of, (long long)shortage.in_ms / HOUR_IN_MS + 1,
             s->follows ? "raising commit.max.delay.ms" : "backing up less often");
}

/* Returns whether that is news. */
static bool note_verdict(struct krc_maintenance *s, int64_t memory_ms)
{
    struct krc_run_record *r = &s->record;
    bool had_failed = r->failure[0] != '\0';
    krc_outcome_record(s->outcome, memory_ms, r);
    fail_for_shared_loss(s);
    if (r->failure[0] == '\0' && s->flaw.code < 0) {
        snprintf(r->failure, sizeof r->failure, "%s", s->flaw.message);
        r->cause = KRC_FAILED_POINT;
    }
    return had_failed != (r->failure[0] != '\0');
}

/* 1: a file has gone, or is back. */
static int has_damage_changed(struct krc_maintenance *s, krc_error *error)
{
    struct krc_damage_list now = {0};
    struct krc_saved_point newest = {0};
    KRC_TRY(open_maintenance_storage(s, error));
    int rc = krc_point_load(&newest, s->storage, s->newest_point, error);
    if (rc == 1 &&
        (rc = krc_check_files(&now, KRC_CHECK_ALL, &newest, s->archive, s->config, error)) >= 0)
        rc = now.count != s->record.damage.count;
    krc_damage_free(&now);
    krc_saved_point_free(&newest);
    return rc;
}

/* Looks between prunes get at most 1 % of the time. */
static bool are_chores_due(struct krc_maintenance *s, int64_t now_ms)
{
    int64_t period_ms = s->keep_ms > 0 ? krc_least(s->keep_ms, HOUR_IN_MS) : HOUR_IN_MS;
    krc_error ignored; /* the chores report it when their time has come */
    if (s->pruned_ms == 0 || now_ms - s->pruned_ms >= period_ms)
        return true;
    if (now_ms < krc_greatest(s->pruned_ms + MINUTE_IN_MS, s->look_ms) || s->newest_point == 0 ||
        !is_check_cheap(s))
        return false;
    bool has_changed = has_damage_changed(s, &ignored) == 1;
    s->look_ms = now_ms + krc_greatest(MINUTE_IN_MS, 100 * (krc_monotonic_ms() - now_ms));
    return has_changed;
}

/* Until a follower has a point or a failure, the verdict of the run before it stands. */
static bool has_own_verdict(const struct krc_maintenance *s, int64_t memory_ms)
{
    return !s->follows || s->newest_point > 0 || !krc_outcome_is_sound(s->outcome, memory_ms);
}

/* A backup that follows has no end, so a loss spoils it for a day. */
static void do_chores_of_follower(struct krc_maintenance *s, int64_t *due_ms)
{
    int64_t now_ms = krc_monotonic_ms();
    struct krc_archive_size size = {0};
    krc_error error;
    if (!has_own_verdict(s, DAY_IN_MS))
        return;
    if (are_chores_due(s, now_ms)) {
        int rc = look_after_points(s, DAY_IN_MS, &error);
        if (rc >= 0)
            rc = take_stock(s, &size, &error);
        if (rc < 0 && rc != KRC_E_INTERRUPTED)
            krc_tell(s->outcome->findings, KRC_FOUND_WARNING, KRC_NOWHERE, "%s", error.message);
        *due_ms = s->pruned_ms = krc_monotonic_ms();
    }
    watch_disk(s, size);
    if (note_verdict(s, DAY_IN_MS))
        *due_ms = now_ms;
}

static void *keep_watch(void *arg)
{
    struct krc_maintenance *s = arg;
    int64_t due_ms = s->layout.exists ? krc_monotonic_ms() + KRC_RUN_RECORD_EVERY_MS : 0;
    krc_error ignored; /* the replay meets the same trouble, and the last record is checked */
    while (!s->is_ending) {
        nanosleep(&(struct timespec){.tv_nsec = MAINTENANCE_NAP_MS * 1000000L}, NULL);
        if (s->is_archive && s->follows)
            do_chores_of_follower(s, &due_ms);
        if (s->is_archive && !s->is_ending && krc_monotonic_ms() >= due_ms) {
            if (krc_is_interrupted(&s->config->interrupt))
                break; /* the last record follows */
            (void)!write_run_record(s, &ignored);
            due_ms = krc_monotonic_ms() + KRC_RUN_RECORD_EVERY_MS;
        }
    }
    return NULL;
}

/* ---- Beginning and end ----------------------------------------------------------------------- */

/* A first run that was killed may have left the beginning of its settings. */
static int prepare_directory(struct krc_maintenance *s, krc_error *error)
{
    KRC_TRY(krc_make_private_directory(s->archive, error));
    KRC_TRY(krc_flush_parent(s->archive, error));
    KRC_TRY(open_maintenance_storage(s, error));
    return s->storage->ops->remove(s->storage, KRC_SETTINGS_OBJECT KRC_STAGED, error);
}

/* A check reads every commit, but a few listings show whether anything has changed between two runs. */
static int compare_size_with_last_run(struct krc_maintenance *s, krc_error *error)
{
    struct krc_archive_size now = {0};
    if (s->record.size.lasting_bytes == 0 || s->record.size.files >= FEW_FILES ||
        !krc_location_has(s->archive, KRC_HAS_SERVER))
        return KRC_OK;
    KRC_TRY(krc_archive_measure(&now, s->storage, FEW_PAGES, error));
    if (now.lasting_bytes != s->record.size.lasting_bytes)
        s->record.checked_ms = 0;
    return KRC_OK;
}

int krc_maintenance_start(struct krc_maintenance *s, krc_error *error)
{
    if (!s->layout.exists && krc_location_has(s->archive, KRC_HAS_PATHS))
        KRC_TRY(prepare_directory(s, error));
    KRC_TRY(compare_size_with_last_run(s, error));
    KRC_TRY(krc_thread_start(&s->thread, keep_watch, s, error));
    s->has_thread = true;
    return KRC_OK;
}

static void report_chore(struct krc_maintenance *s, int rc, const krc_error *error)
{
    if (rc < 0)
        krc_findings_add_error(s->outcome->findings, error);
    krc_outcome_settle(s->outcome);
}

/* A follower has published points since its last chores.  It checks no files when it is asked to stop. */
static int judge_point_at_stop(struct krc_maintenance *s, krc_error *error)
{
    struct krc_saved_point newest = {0};
    KRC_TRY(open_maintenance_storage(s, error));
    int rc = krc_point_load(&newest, s->storage, s->newest_point, error);
    if (rc == 1)
        note_flaws_of_newest(s, &newest);
    krc_saved_point_free(&newest);
    return rc;
}

static void do_last_chores(struct krc_maintenance *s)
{
    struct krc_archive_size size = {0};
    krc_error error;
    if (s->has_thread && !krc_is_interrupted(&s->given->interrupt)) {
        report_chore(s, look_after_points(s, INT64_MAX, &error), &error);
        report_chore(s, take_stock(s, &size, &error), &error);
        watch_disk(s, size);
    } else if (s->newest_point > 0) {
        report_chore(s, judge_point_at_stop(s, &error), &error);
        if (!s->follows)
            krc_tell(s->outcome->findings, KRC_FOUND_NOTE, KRC_NOWHERE,
                     "stopped before the older files were checked%s; a later run does that",
                     s->keep_ms > 0 ? " and pruned" : "");
    }
    if (has_own_verdict(s, INT64_MAX))
        (void)note_verdict(s, INT64_MAX);
    else
        s->record.mended_ms = s->mended_ms;
    s->record.ended_ms = krc_now_ms();
    report_chore(s, write_run_record(s, &error), &error);
}

/* A backup whose settings are damaged, unreadable or gone is known only by its records of runs. */
static void record_failed_start(struct krc_maintenance *s)
{
    krc_error error;
    int rc = krc_outcome_judge(s->outcome, INT64_MAX, &error);
    bool is_unreadable = krc_location_fails_in_part(s->archive, rc);
    if (s->storage == NULL ||
        (rc != KRC_E_CORRUPT && rc != KRC_E_STORE && rc != KRC_E_MISMATCH && !is_unreadable))
        return;
    krc_run_record_free(&s->record);
    if (krc_run_record_read(&s->record, s->storage, &error) <= 0)
        return; /* the run has failed for the better reason */
    krc_run_record_begin(&s->record);
    (void)note_verdict(s, INT64_MAX);
    s->record.cause = is_unreadable ? KRC_FAILED_RUN : KRC_FAILED_ARCHIVE;
    s->record.ended_ms = krc_now_ms();
    report_chore(s, write_run_record(s, &error), &error);
}

/* Without a record, a loss is from before the first run of krc_run_backup.  A member cannot tell
 * whether another one has reported it. */
int krc_maintenance_finish(struct krc_maintenance *s, krc_error *error)
{
    enum krc_found kind =
        s->had_record && !s->is_member ? KRC_FOUND_OFFSETS_LOST : KRC_FOUND_WARNING;
    s->is_ending = true;
    if (s->has_thread)
        pthread_join(s->thread, NULL);
    krc_outcome_set_refusal(s->outcome, NULL); /* the last round has the last word */
    report_chore(s, krc_outcome_check_losses(s->outcome, &s->record.reported, kind, error), error);
    if (s->is_archive)
        do_last_chores(s);
    else
        record_failed_start(s);
    KRC_TRY(krc_outcome_judge(s->outcome, INT64_MAX, error));
    return krc_return(s->flaw.code, &s->flaw, error);
}
