/*
 * krc_check_backup: judges a backup by its newest point and the record of its last run.  It reads no
 * journal, so its cost does not grow with the archive.
 */
#include "backup/run/status.h"

#include <stdio.h>

#include "admin/options.h"
#include "backup/points/catalog.h"
#include "backup/points/judge.h"
#include "backup/points/run_record.h"
#include "backup/points/verified.h"
#include "backup/run/layout.h"
#include "backup/run/privacy.h"
#include "base/clock.h"
#include "consumer/config/config.h"
#include "consumer/config/findings.h"
#include "util/cleanup.h"

enum { CLOCKS_DIFFER_MS = 10 * 60 * 1000, PAGES_WITHOUT_RECORD = 2 };

struct checked_backup {
    struct krc_backup_status status; /* first: it is what the caller gets */
    struct krc_run_record record;
    struct krc_findings findings;
};

struct backup_check {
    struct checked_backup *result;
    const krc_config *config;
    const krc_options *options;
    struct krc_storage *storage;
    struct krc_saved_point point; /* the newest */
    krc_error *error;
};

#define STATUS_FINDING(c, kind, spot, ...) \
    krc_report(&(c)->result->findings, KRC_FOUND_##kind, spot, (c)->error, __VA_ARGS__)

void krc_backup_status_free(struct krc_backup_status *status)
{
    struct checked_backup *result = (struct checked_backup *)status;
    if (result == NULL)
        return;
    krc_run_record_free(&result->record);
    krc_findings_clear(&result->findings);
    free(result);
}

bool krc_last_run_was_mended(const struct krc_backup_status *status)
{
    return ((const struct checked_backup *)status)->record.mended_ms > 0;
}

struct age_text {
    char text[32];
};

static struct age_text describe_age(int64_t ms)
{
    static const struct {
        const char *unit;
        int64_t ms;
    } units[] = {{"d", 86400000}, {"h", 3600000}, {"min", 60000}, {"s", 1000}};
    struct age_text age;
    size_t i = 0;
    while (i < 3 && ms < 3 * units[i].ms)
        i++;
    snprintf(age.text, sizeof age.text, "%lld %s", (long long)(ms / units[i].ms), units[i].unit);
    return age;
}

/* ---- The last run ---------------------------------------------------------------------------- */

/* Flaws of its point do not count: the point itself shows which topics they concern. */
static bool has_failed_by_itself(const struct krc_run_record *r)
{
    return r->failure[0] != '\0' && r->cause != KRC_FAILED_POINT;
}

static int check_last_run(struct backup_check *c)
{
    struct krc_backup_status *s = &c->result->status;
    struct krc_run_record *r = &c->result->record;
    int rc = krc_run_record_read(r, c->storage, c->error);
    if (rc == KRC_E_CORRUPT)
        return STATUS_FINDING(c, RUN_FAILED, KRC_NOWHERE, "%s", c->error->message);
    if (rc <= 0)
        return rc;
    s->run_begun_ms = r->begun_ms;
    s->run_ended_ms = r->ended_ms > 0 ? r->ended_ms : -1;
    s->is_running = r->ended_ms == 0 && !krc_run_note_kill(r);
    s->loss = r->loss_ms > 0 ? r->loss : NULL;
    s->loss_ms = r->loss_ms > 0 ? r->loss_ms : -1;
    s->checked_ms = r->checked_ms > 0 ? r->checked_ms : -1;
    s->failure = r->failure[0] != '\0' ? r->failure : NULL;
    if (r->growth.full_ms > 0)
        KRC_TRY(
            STATUS_FINDING(c, WARNING, KRC_NOWHERE,
                           "a run has predicted that the backup's disk will run out of space "
                           "or inodes within %s: enlarge the disk, or shorten --keep",
                           describe_age(krc_greatest(r->growth.full_ms - krc_now_ms(), 0)).text));
    if (!has_failed_by_itself(r))
        return KRC_OK;
    return STATUS_FINDING(
        c, RUN_FAILED, KRC_NOWHERE, "the last run failed: %s%s", r->failure,
        s->is_running && r->loss_ms >= r->begun_ms
            ? "; a backup with --follow reports a loss for a day, or until it is restarted"
            : "");
}

/* After the points, which have usually said the same. */
static int report_damage_of_run(struct backup_check *c)
{
    const struct krc_run_record *r = &c->result->record;
    const struct krc_finding *f;
    if (r->failure[0] == '\0' || r->cause != KRC_FAILED_POINT || r->damage.count == 0)
        return KRC_OK;
    for (size_t i = 0; (f = krc_finding_at(&c->result->findings, i)) != NULL; i++)
        if (strcmp(f->message, r->failure) == 0)
            return KRC_OK;
    return STATUS_FINDING(c, RUN_FAILED, KRC_NOWHERE, "the last run failed: %s", r->failure);
}

/* ---- The points ------------------------------------------------------------------------------ */

static int count_groups(struct backup_check *c)
{
    KRC_AUTO(krc_partition_map_free) struct krc_partition_map seen = {0};
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(c->point.offsets, i)) != NULL; i++) {
        if (!krc_options_cover(c->options, row->topic, row->partition))
            continue;
        int was_seen = krc_partition_map_add(&seen, row->group, 0, 0, c->error);
        KRC_TRY(was_seen);
        if (!was_seen)
            c->result->status.groups++;
    }
    return KRC_OK;
}

static int check_coverage(struct backup_check *c)
{
    struct krc_backup_status *s = &c->result->status;
    const struct krc_committed *row;
    const char *last = "";
    for (const struct krc_point_log *log = c->point.logs; log < c->point.logs + c->point.log_count;
         log++)
        if (krc_options_cover(c->options, log->topic, log->partition)) {
            s->partitions++;
            s->topics += strcmp(last, log->topic) != 0;
            last = log->topic;
        }
    for (size_t i = 0; (row = krc_committed_at(krc_options_selection(c->options), i)) != NULL; i++)
        if (krc_point_find_log(&c->point, row->topic, row->partition < 0 ? 0 : row->partition) ==
            NULL)
            KRC_TRY(STATUS_FINDING(c, PARTITION_MISSING, KRC_IN_TOPIC(row->topic),
                                   "the newest point does not cover %stopic %s",
                                   row->partition > 0 ? "all named partitions of " : "",
                                   row->topic));
    if (s->partitions == 0 && krc_options_selection(c->options) == NULL)
        KRC_TRY(STATUS_FINDING(c, PARTITION_MISSING, KRC_NOWHERE,
                               "the newest point covers none of the selected topics"));
    return count_groups(c);
}

static int check_newest_point(struct backup_check *c, int64_t id)
{
    struct krc_backup_status *s = &c->result->status;
    const struct krc_point_evidence evidence = {krc_options_cover, c->options,
                                                .damage = &c->result->record.damage};
    int rc = krc_point_load(&c->point, c->storage, id, c->error);
    s->point = id;
    if (rc == KRC_E_CORRUPT)
        return STATUS_FINDING(c, POINT_DAMAGED, KRC_NOWHERE, "%s", c->error->message);
    if (rc <= 0)
        return rc < 0 ? rc
                      : STATUS_FINDING(c, POINT_DAMAGED, KRC_NOWHERE, "the newest point is gone");
    s->point_ms = c->point.time_ms;
    s->is_consistent = krc_point_is_good(&c->point, &evidence, &(struct krc_flaw){0});
    KRC_TRY(krc_report_flaws(&c->result->findings, &c->point, &evidence, c->error));
    return check_coverage(c);
}

static int date_oldest_point(struct backup_check *c, int64_t id)
{
    struct krc_backup_status *s = &c->result->status;
    struct krc_saved_point oldest = {0};
    int rc =
        id == s->point ? 0 : krc_point_load_part(&oldest, c->storage, id, KRC_POINT_HEAD, c->error);
    s->oldest_point = id;
    s->oldest_point_ms = id == s->point ? s->point_ms : rc == 1 ? oldest.time_ms : id;
    krc_saved_point_free(&oldest);
    return rc == KRC_E_CORRUPT
               ? STATUS_FINDING(c, POINT_DAMAGED, KRC_NOWHERE, "%s", c->error->message)
               : rc;
}

static int report_no_points(struct backup_check *c)
{
    struct krc_archive_layout layout = {.exists = c->result->record.written_ms > 0};
    if (!layout.exists)
        KRC_TRY(krc_archive_layout_read(&layout, c->storage, c->config, c->error));
    if (!layout.exists)
        return krc_fail(c->error, KRC_E_NOT_FOUND,
                        "%s holds no backup: it is not the output (--to) of krc backup, or no run "
                        "has saved anything there yet; if its _krc/ is lost, run krc repair",
                        c->storage->location);
    return STATUS_FINDING(c, BACKUP_STALE, KRC_NOWHERE, "%s has no restore point yet",
                          c->storage->location);
}

/* The record and the mark are read first, because a running backup writes them last. */
static int check_points_of_backup(struct backup_check *c)
{
    const struct krc_run_record *r = &c->result->record;
    struct krc_point_mark mark;
    int64_t newest, oldest = r->oldest_point;
    KRC_TRY(krc_points_read_mark(c->storage, &mark, c->error));
    KRC_TRY(krc_points_span(c->storage, &newest, &oldest, c->error));
    int64_t named = mark.id > r->point ? mark.id : r->point;
    if (newest < named)
        KRC_TRY(STATUS_FINDING(c, POINT_DAMAGED, KRC_NOWHERE,
                               "the newest point, %s/%s, is missing: put it back, or back up again",
                               c->storage->location, krc_point_name(named).text));
    if (mark.id == newest && mark.why_outdated[0] != '\0' && !has_failed_by_itself(r))
        KRC_TRY(STATUS_FINDING(c, RUN_FAILED, KRC_NOWHERE, "%s: %s",
                               c->result->status.is_running
                                   ? "the backup is running, but cannot create a restore point"
                                   : "the last run failed",
                               mark.why_outdated));
    if (newest == 0)
        return report_no_points(c);
    KRC_TRY(check_newest_point(c, newest));
    return date_oldest_point(c, oldest);
}

/* A run that finds nothing new writes no point, but confirms the last one. */
static int check_age(struct backup_check *c)
{
    struct krc_backup_status *s = &c->result->status;
    const struct krc_run_record *r = &c->result->record;
    int64_t limit_ms = krc_option_number(c->options, KRC_OPTION_MAX_AGE_MS);
    s->confirmed_ms = r->point == s->point ? r->confirmed_ms : s->point_ms;
    int64_t age_ms = krc_now_ms() - s->confirmed_ms;
    if (limit_ms == 0 || s->confirmed_ms < 0)
        return KRC_OK;
    if (age_ms < -CLOCKS_DIFFER_MS)
        return STATUS_FINDING(
            c, BACKUP_STALE, KRC_NOWHERE,
            "the newest point is dated %s in the future, so its age is unknown: check the clocks "
            "of this machine and of the machine that runs the backup",
            describe_age(-age_ms).text);
    return age_ms <= limit_ms ? KRC_OK
                              : STATUS_FINDING(c, BACKUP_STALE, KRC_NOWHERE,
                                               "the backup is too old: no run has confirmed the "
                                               "newest point for %s, and %s allows %s",
                                               describe_age(age_ms).text,
                                               krc_option_label(c->options, KRC_OPTION_MAX_AGE_MS),
                                               describe_age(limit_ms).text);
}

static int check_whole_backup(struct backup_check *c, const char *archive)
{
    struct krc_backup_status *s = &c->result->status;
    struct krc_archive_size *size = &c->result->record.size;
    KRC_TRY(krc_storage_open(&c->storage, archive, c->config, c->error));
    KRC_TRY(check_last_run(c));
    KRC_TRY(check_points_of_backup(c));
    KRC_TRY(report_damage_of_run(c));
    KRC_TRY(krc_verified_report(c->storage, &c->point, c->options, &c->result->findings, c->error));
    KRC_TRY(check_age(c));
    if (krc_storage_has(c->storage, KRC_HAS_PATHS))
        KRC_TRY(krc_check_private_directory(archive, &c->result->findings, c->error));
    if (size->measured_ms == 0)
        KRC_TRY(krc_archive_measure(size, c->storage, PAGES_WITHOUT_RECORD, c->error));
    s->files = size->measured_ms > 0 ? size->files : -1;
    s->bytes = size->measured_ms > 0 ? size->bytes : -1;
    const struct krc_finding *problem = krc_findings_first_problem(&c->result->findings);
    s->is_ok = problem == NULL;
    s->problem = problem != NULL ? problem->message : NULL;
    return KRC_OK;
}

int krc_check_backup(const krc_config *config, const char *archive, const krc_options *options,
                     struct krc_backup_status **status, krc_error *error)
{
    krc_error why = {0};
    *status = NULL;
    KRC_TRY(krc_options_check(options, __func__, error));
    if (archive == NULL || archive[0] == '\0')
        return krc_fail(error, KRC_E_INVALID, "nothing to check: name an archive");
    struct backup_check c = {calloc(1, sizeof *c.result), config, options, .error = &why};
    if (c.result == NULL)
        return krc_fail_nomem(error, sizeof *c.result);
    c.result->findings = krc_findings_for(config);
    c.result->status = (struct krc_backup_status){.point = -1,
                                                  .point_ms = -1,
                                                  .confirmed_ms = -1,
                                                  .oldest_point = -1,
                                                  .oldest_point_ms = -1,
                                                  .run_begun_ms = -1,
                                                  .run_ended_ms = -1,
                                                  .loss_ms = -1,
                                                  .checked_ms = -1};
    int rc = check_whole_backup(&c, archive);
    krc_saved_point_free(&c.point);
    krc_storage_close(c.storage);
    if (rc < 0)
        krc_backup_status_free(&c.result->status);
    else
        *status = &c.result->status;
    return krc_return(rc, &why, error);
}
