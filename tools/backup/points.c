/*
 * krc_list_points: lists the restore points of an archive.  It needs the manifest only to tell an
 * archive without points from a wrong path.
 */
#include "backup/selection.h"
#include "backup/points/catalog.h"
#include "backup/points/gone_topics.h"
#include "backup/points/judge.h"
#include "backup/points/run_record.h"
#include "backup/points/verified.h"
#include "archive/load.h"
#include "base/findings/findings.h"
#include "base/vec.h"
#include "consumer/config/config.h"

struct krc_restore_point_list {
    struct listed_point {
        struct krc_restore_point point;
        char *reason;
        struct krc_point_topics topics;
    } *rows; /* the newest first */
    size_t count;
};

struct point_listing {
    struct krc_storage *storage;
    const krc_committed_list *selection;
    krc_restore_point_list *points;
    struct krc_run_record last_run;
};

size_t krc_restore_point_count(const krc_restore_point_list *points)
{
    return points == NULL ? 0 : points->count;
}

const struct krc_restore_point *krc_restore_point_at(const krc_restore_point_list *points, size_t i)
{
    return points != NULL && i < points->count ? &points->rows[points->count - 1 - i].point : NULL;
}

void krc_restore_point_list_free(krc_restore_point_list *points)
{
    if (points == NULL)
        return;
    for (size_t i = 0; i < points->count; i++) {
        free(points->rows[i].reason);
        free(points->rows[i].topics.gone);
    }
    free(points->rows);
    free(points);
}

static bool has_selected_logs(const struct krc_saved_point *point,
                              const krc_committed_list *selection)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(selection, i)) != NULL; i++) {
        bool is_found = false;
        for (size_t k = 0; !is_found && k < point->log_count; k++)
            is_found = strcmp(point->logs[k].topic, row->topic) == 0 &&
                       (row->partition < 0 || row->partition == point->logs[k].partition);
        if (!is_found)
            return false;
    }
    return true;
}

static int explain_listed_point(struct listed_point *row, const char *reason, krc_error *error)
{
    row->point.reason = row->reason = strdup(reason);
    return row->reason == NULL ? krc_fail_nomem(error, strlen(reason)) : KRC_OK;
}

static int judge_listed_point(const struct point_listing *l, struct listed_point *row,
                              const struct krc_saved_point *point, krc_error *error)
{
    const struct krc_point_evidence evidence = {.damage = &l->last_run.damage};
    struct krc_flaw flaw;
    if ((row->point.is_consistent = krc_point_is_good(point, &evidence, &flaw)))
        return KRC_OK;
    const struct krc_flaw_text why = krc_describe_flaw(&flaw);
    return explain_listed_point(row, flaw.kind == KRC_FLAW_DOUBT ? point->reason : why.text, error);
}

/* A row that is not to be listed gets the id 0. */
static int describe_point(void *arg, size_t index, krc_error *error)
{
    const struct point_listing *l = arg;
    struct krc_restore_point *row = &l->points->rows[index].point;
    struct krc_saved_point point = {0};
    int rc = krc_point_load_part(&point, l->storage, row->id, KRC_POINT_LOGS, error);
    l->points->rows[index].topics =
        (struct krc_point_topics){row->id, .digest = krc_digest_of_topics(&point)};
    row->time_ms = rc == 1 ? point.time_ms : row->id;
    row->is_damaged = rc == KRC_E_CORRUPT;
    if (rc == 0 || (rc == 1 && !has_selected_logs(&point, l->selection)))
        row->id = 0;
    else if (row->is_damaged)
        rc = explain_listed_point(&l->points->rows[index], error->message, error);
    else if (rc == 1)
        rc = judge_listed_point(l, &l->points->rows[index], &point, error);
    krc_saved_point_free(&point);
    return rc < 0 ? rc : KRC_OK;
}

static int add_listed_point(void *arg, int64_t id, krc_error *error)
{
    krc_restore_point_list *points = arg;
    KRC_TRY(KRC_GROW(points->rows, points->count, error));
    points->rows[points->count++] = (struct listed_point){.point.id = id};
    return 0;
}

static int mark_listed_points(struct point_listing *l, krc_error *error)
{
    struct listed_point *rows = l->points->rows;
    struct krc_point_topics *intact = calloc(l->points->count + 1, sizeof *intact);
    size_t count = 0;
    if (intact == NULL)
        return krc_fail_nomem(error, l->points->count * sizeof *intact);
    for (size_t i = 0; i < l->points->count; i++)
        if (!rows[i].point.is_damaged)
            intact[count++] = rows[i].topics;
    int rc = krc_mark_gone_topics(intact, count, l->storage, error);
    for (size_t i = 0, k = 0; k < count; i++)
        if (!rows[i].point.is_damaged)
            rows[i].point.gone_topics = rows[i].topics.gone = intact[k++].gone;
    free(intact);
    return rc;
}

static int list_point_files(struct point_listing *l, const krc_options *options,
                            krc_findings *findings, krc_error *error)
{
    krc_restore_point_list *points = l->points;
    size_t kept = 0;
    int rc = krc_run_record_read(&l->last_run, l->storage, error);
    KRC_TRY(rc == KRC_E_CORRUPT ? KRC_OK : rc); /* krc status reports that */
    KRC_TRY(krc_verified_add_damage(l->storage, options, &l->last_run.damage, findings, error));
    KRC_TRY(krc_points_each(l->storage, KRC_LAST_POINT, add_listed_point, points, error));
    KRC_TRY(krc_storage_run_each(l->storage, points->count, describe_point, l, error));
    for (size_t i = 0; i < points->count; i++)
        if (points->rows[i].point.id != 0)
            points->rows[kept++] = points->rows[i];
    points->count = kept;
    return mark_listed_points(l, error);
}

static int require_archive(const krc_config *config, const char *archive,
                           const krc_options *options, krc_error *error)
{
    struct krc_manifest *m;
    KRC_TRY(krc_manifest_open_part(&m, archive, krc_config_get(config, "archive.store.file"),
                                   config, &KRC_NO_FILES, error));
    int rc = krc_check_archived(options, archive, &m, 1, error);
    krc_manifest_close(m);
    return rc;
}

int krc_list_points(const krc_config *config, const char *archive, const krc_options *options,
                    krc_restore_point_list **points, krc_error *error)
{
    krc_error why = {0};
    *points = NULL;
    KRC_TRY(krc_options_check(options, __func__, error));
    if (archive == NULL || archive[0] == '\0')
        return krc_fail(error, KRC_E_INVALID, "nothing to list: name an archive");
    struct point_listing l = {NULL, krc_options_selection(options),
                              .points = calloc(1, sizeof *l.points)};
    if (l.points == NULL)
        return krc_fail_nomem(error, sizeof *l.points);
    int rc = krc_storage_open(&l.storage, archive, config, &why);
    if (rc >= 0)
        rc = list_point_files(&l, options, config->findings, &why);
    krc_run_record_free(&l.last_run);
    krc_storage_close(l.storage);
    if (rc >= 0 && l.points->count == 0)
        rc = require_archive(config, archive, options, &why);
    for (size_t i = 0; rc >= 0 && i < l.points->count; i++)
        if (l.points->rows[i].point.is_damaged)
            krc_tell(config->findings, KRC_FOUND_POINT_DAMAGED, KRC_NOWHERE, "%s",
                     l.points->rows[i].point.reason);
    if (rc < 0)
        krc_restore_point_list_free(l.points);
    else
        *points = l.points;
    return krc_return(rc, &why, error);
}
