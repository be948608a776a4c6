/*
 * Checks which restore points of an archive can still be restored.
 *
 * A run fails for a loss once.  Afterwards, that loss counts only where a point needs its offsets.
 */
#include "backup/verify/points.h"

#include <stdio.h>

#include "archive/load.h"
#include "backup/points/catalog.h"
#include "backup/points/origin.h"

struct point_proving {
    const struct krc_manifest *m;
    struct krc_point_evidence evidence;
    const krc_config *config;
    krc_findings *findings;
    krc_error *error;
    bool *is_needed;            /* by a point: for each range of the damage */
    struct krc_manifest *later; /* loaded after a point that is ahead of the other; NULL: not yet */
    bool is_outdated;           /* that one, too */
    long long count, failing;   /* points */
    long long newest_restoring, newest_failing; /* 0: none */
    struct krc_flaw_text why;                   /* of the latter */
};

#define POINTS_FINDING(p, kind, spot, ...) \
    krc_report((p)->findings, kind, spot, (p)->error, __VA_ARGS__)

/* ---- One point ------------------------------------------------------------------------------- */

/* Once is enough, because the newest point comes first. */
static int catch_up_with(struct point_proving *p, const struct krc_saved_point *point)
{
    const struct krc_manifest *m = p->m;
    bool is_local_store = m->origin != KRC_FROM_JOURNAL && krc_location_has(m->path, KRC_HAS_PATHS);
    if (p->later != NULL || !krc_point_is_ahead(point, &p->evidence))
        return KRC_OK;
    KRC_TRY(krc_manifest_open_part(&p->later, m->storage->location, is_local_store ? m->path : NULL,
                                   p->config, &KRC_NO_FILES, p->error));
    p->evidence.manifest = p->later;
    return KRC_OK;
}

/* Such a backup has published a point's files before the point.  No point needs a range at the end. */
static int look_for_unpublished(const struct point_proving *p)
{
    struct krc_storage *storage = p->m->storage;
    for (size_t i = 0; p->count == 0 && i < p->evidence.damage->count; i++) {
        struct krc_damaged_range *d = &p->evidence.damage->ranges[i];
        int64_t bytes;
        int rc = d->cause == KRC_UNPUBLISHED
                     ? storage->ops->stat(storage, d->detail, &bytes, p->error)
                     : 0;
        KRC_TRY(rc);
        if (rc == 1)
            d->offsets.from = INT64_MAX;
    }
    return KRC_OK;
}

/* A loss that a point names in a doubt has been reported before. */
static int note_verified_flaw(void *arg, const struct krc_flaw *f)
{
    struct point_proving *p = arg;
    if (f->damage != NULL && krc_point_doubt_of(f->point, f->topic) == NULL)
        p->is_needed[f->damage - p->evidence.damage->ranges] = true;
    bool is_given_up = f->kind == KRC_FLAW_NO_LOG && krc_point_doubt_of(f->point, f->topic) != NULL;
    if (p->is_outdated || is_given_up ||
        (f->kind != KRC_FLAW_NO_LOG && f->kind != KRC_FLAW_SHORT_LOG))
        return 0;
    p->is_outdated = true;
    return POINTS_FINDING(p, KRC_FOUND_MANIFEST_OUTDATED,
                          KRC_IN_PARTITION(f->topic, f->log->partition),
                          "point %lld needs %s-%d up to offset %lld, but %s ends earlier: "
                          "copy the archive again, or choose an earlier point",
                          (long long)f->point->id, f->topic, (int)f->log->partition,
                          (long long)f->offsets.to, p->m->path);
}

static int count_failing_point(struct point_proving *p, long long id, struct krc_flaw_text why)
{
    if (p->failing++ == 0) {
        p->newest_failing = id;
        p->why = why;
    }
    if (p->count++ > 0 || !krc_is_run_by_backup(p->m))
        return 0;
    return POINTS_FINDING(p, KRC_FOUND_NOT_CONSISTENT, KRC_NOWHERE,
                          "the newest restore point does not restore in full: %s", why.text);
}

static int check_loaded_point(struct point_proving *p, const struct krc_saved_point *point)
{
    struct krc_flaw flaw;
    KRC_TRY(catch_up_with(p, point));
    KRC_TRY(look_for_unpublished(p));
    KRC_TRY(krc_judge_point(point, &p->evidence, note_verified_flaw, p));
    if (!krc_point_is_good(point, &p->evidence, &flaw))
        return count_failing_point(p, point->id, krc_describe_flaw(&flaw));
    p->newest_restoring = krc_greatest(p->newest_restoring, point->id);
    p->count++;
    return 0;
}

/* It may have expired meanwhile. */
static int check_one_point(void *arg, int64_t id, krc_error *error)
{
    struct point_proving *p = arg;
    struct krc_saved_point point = {0};
    int rc = krc_point_load(&point, p->m->storage, id, error);
    if (rc == 1)
        rc = check_loaded_point(p, &point);
    krc_saved_point_free(&point);
    if (rc != KRC_E_CORRUPT && rc != KRC_E_IO && rc != KRC_E_TOO_LARGE && rc != KRC_E_UNSUPPORTED &&
        rc != KRC_E_INVALID)
        return rc;
    KRC_TRY(POINTS_FINDING(p, KRC_FOUND_FILE_DAMAGED, KRC_NOWHERE, "%s", error->message));
    return count_failing_point(p, id, (struct krc_flaw_text){"its file is damaged"});
}

/* ---- All points ------------------------------------------------------------------------------ */

static int report_recorded_loss(const struct point_proving *p, const struct krc_damaged_range *d,
                                bool is_needed)
{
    if (d->cause == KRC_UNPUBLISHED)
        return POINTS_FINDING(p, is_needed ? KRC_FOUND_FILE_MISSING : KRC_FOUND_NOTE,
                              KRC_IN_PARTITION(d->topic, d->partition), "%s/%s %s",
                              p->m->storage->location, d->detail,
                              is_needed ? "is missing; run the backup again, or else krc repair"
                                        : "was not published yet, so it is not checked");
    if (d->cause != KRC_LOST_OFFSETS)
        return KRC_OK;
    if (krc_has_repartition_name(d->topic))
        return POINTS_FINDING(p, KRC_FOUND_OFFSETS_PURGED, KRC_IN_TOPIC(d->topic),
                              "topic %s lacks records that were purged before they were saved",
                              d->topic);
    return POINTS_FINDING(p, is_needed ? KRC_FOUND_OFFSETS_LOST : KRC_FOUND_NOTE,
                          KRC_IN_OFFSETS(d->topic, d->partition, d->offsets.from, d->offsets.to),
                          "%s-%d: %s%s", d->topic, (int)d->partition, d->detail,
                          is_needed ? "" : "; no consistent restore point needs them");
}

static int sum_up_points(const struct point_proving *p)
{
    const char *location = p->m->storage->location;
    char newest[60] = "";
    if (p->newest_restoring > 0)
        snprintf(newest, sizeof newest, "; the newest that restores in full is %lld",
                 p->newest_restoring);
    if (p->failing > 0)
        return POINTS_FINDING(
            p, KRC_FOUND_WARNING, KRC_NOWHERE,
            "%lld of %lld restore points do not restore in full%s; the newest that "
            "does not is %lld: %s",
            p->failing, p->count, newest, p->newest_failing, p->why.text);
    if (!krc_is_run_by_backup(p->m) || !p->m->is_whole)
        return KRC_OK;
    return p->count == 0
               ? POINTS_FINDING(p, KRC_FOUND_BACKUP_STALE, KRC_NOWHERE,
                                "%s has no restore point yet", location)
               : POINTS_FINDING(p, KRC_FOUND_NOTE, KRC_NOWHERE,
                                "all restore points can be restored (%lld); the newest is %lld",
                                p->count, p->newest_restoring);
}

int krc_verify_points(const struct krc_point_evidence *e, const krc_config *config,
                      krc_findings *findings, krc_error *error)
{
    struct point_proving p = {e->manifest, *e,
                              config,      findings,
                              error,       .is_needed = calloc(e->damage->count + 1, sizeof(bool))};
    if (p.is_needed == NULL)
        return krc_fail_nomem(error, e->damage->count);
    if (!p.m->is_whole) /* the paths leave partitions out */
        p.evidence.manifest = NULL;
    int rc = krc_points_each(p.m->storage, KRC_LAST_POINT, check_one_point, &p, error);
    for (size_t i = 0; rc >= 0 && i < e->damage->count; i++)
        rc = report_recorded_loss(&p, &e->damage->ranges[i], p.is_needed[i]);
    krc_manifest_close(p.later);
    free(p.is_needed);
    return rc < 0 ? rc : sum_up_points(&p);
}
