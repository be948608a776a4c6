/*
 * A run fails for a loss once.  Afterwards, that loss counts only where a point needs its offsets.
 */
#include "backup/verify/points.h"

#include <stdio.h>

#include "archive/load.h"
#include "backup/points/catalog.h"
#include "base/bytes.h"
#include "base/vec.h"

int krc_flaws_add(struct krc_archive_flaws *flaws, struct krc_archive_flaw flaw, krc_error *error)
{
    if (flaw.message != NULL &&
        (flaw.message = krc_arena_text(&flaws->texts, krc_bytes_of(flaw.message))) == NULL)
        return krc_fail_nomem(error, sizeof flaw);
    KRC_TRY(KRC_GROW(flaws->list, flaws->count, error));
    flaws->list[flaws->count++] = flaw;
    return KRC_OK;
}

void krc_flaws_free(struct krc_archive_flaws *flaws)
{
    free(flaws->list);
    krc_arena_free(&flaws->texts);
}

bool krc_is_run_by_backup(const struct krc_manifest *m)
{
    for (size_t i = 0; !m->settings.is_backup && i < m->listing.count; i++)
        if (strncmp(m->listing.entries[i].name, KRC_RUNS, strlen(KRC_RUNS)) == 0)
            return true;
    return m->settings.is_backup;
}

struct point_proving {
    const struct krc_manifest *m;
    const krc_config *config;
    const struct krc_point_checks *checks;
    struct krc_archive_flaws *flaws;
    krc_error *error;
    struct krc_manifest *later; /* loaded after a point that is ahead of the other; NULL: not yet */
    bool has_reported;
    long long count, failing;   /* points */
    long long newest_restoring; /* 0: none */
    char why[600];              /* of the newest that fails */
};

#define POINTS_FINDING(p, kind, spot, ...) \
    krc_report((p)->checks->findings, kind, spot, (p)->error, __VA_ARGS__)

/* ---- Points that are ahead of the manifest --------------------------------------------------- */

/* The first selected log that the point needs more of; NULL: none. */
static const struct krc_point_log *log_ahead(const struct point_proving *p,
                                             const struct krc_saved_point *point)
{
    const struct krc_manifest *m = p->later != NULL ? p->later : p->m;
    for (size_t i = 0; i < point->log_count; i++) {
        const struct krc_point_log *log = &point->logs[i];
        const struct krc_manifest_history *h =
            krc_manifest_find(p->m, log->topic, log->partition, INT32_MAX);
        if (!p->m->is_whole || (h != NULL && h->is_read_as_log) ||
            (krc_point_needs(log) <= 0 && (!p->m->settings.is_backup || log->history == 0)) ||
            !p->checks->selects(p->checks->selection, log->topic, log->partition))
            continue;
        h = krc_manifest_find(m, log->topic, log->partition, INT32_MAX);
        if (h == NULL || h->number < log->history ||
            (h->number == log->history && h->account.to < krc_point_needs(log)))
            return log;
    }
    return NULL;
}

/* A running backup may have saved the point since the manifest was loaded.  The newest comes first. */
static int check_point_is_covered(struct point_proving *p, const struct krc_saved_point *point)
{
    const struct krc_manifest *m = p->m;
    bool is_local_store = m->origin != KRC_FROM_JOURNAL && krc_location_has(m->path, KRC_HAS_PATHS);
    if (p->has_reported || log_ahead(p, point) == NULL)
        return KRC_OK;
    if (p->later == NULL)
        KRC_TRY(krc_manifest_open_part(&p->later, m->storage->location,
                                       is_local_store ? m->path : NULL, p->config, &KRC_NO_FILES,
                                       p->error));
    const struct krc_point_log *log = log_ahead(p, point);
    if ((p->has_reported = log != NULL))
        return krc_report(p->checks->findings, KRC_FOUND_MANIFEST_OUTDATED,
                          KRC_IN_PARTITION(log->topic, log->partition), p->error,
                          "point %lld needs %s-%d up to offset %lld, but %s ends earlier: "
                          "copy the archive again, or choose an earlier point",
                          (long long)point->id, log->topic, (int)log->partition,
                          (long long)krc_point_needs(log), m->path);
    return KRC_OK;
}

/* ---- Points that need what is gone ----------------------------------------------------------- */

/* A restore also reads the files below the log start.  Kafka Streams purges only what it has read, or
 * else the point is not proven. */
static bool is_hit(const struct krc_saved_point *point, const struct krc_archive_flaw *flaw)
{
    const struct krc_manifest_history *h = flaw->history;
    const struct krc_point_log *log = krc_point_find_log(point, h->topic, h->partition);
    if (log == NULL || log->history != h->number || flaw->from >= krc_point_needs(log))
        return false;
    return flaw->message == NULL ||
           (krc_least(flaw->to, krc_point_needs(log)) > log->start &&
            krc_point_doubt_of(point, h->topic) == NULL && !krc_has_repartition_name(h->topic));
}

static const struct krc_point_log *log_without_tombstones(const struct point_proving *p,
                                                          const struct krc_saved_point *point)
{
    for (const struct krc_point_log *log = point->logs; log < point->logs + point->log_count; log++)
        if (log->may_lack_tombstones &&
            p->checks->selects(p->checks->selection, log->topic, log->partition))
            return log;
    return NULL;
}

/* Unless it restores, `why` continues a sentence about it. */
static void explain_failing(const struct point_proving *p, const struct krc_saved_point *point,
                            char *why, size_t size)
{
    const char *doubt = krc_point_doubt_for(point, p->checks->selects, p->checks->selection);
    const struct krc_point_log *ahead = log_ahead(p, point),
                               *bare = log_without_tombstones(p, point);
    const struct krc_archive_flaw *hit = NULL;
    for (struct krc_archive_flaw *f = p->flaws->list; f < p->flaws->list + p->flaws->count; f++)
        if (f->history->manifest == p->m && is_hit(point, f)) {
            f->is_needed = true;
            hit = hit != NULL ? hit : f;
        }
    if (hit != NULL)
        snprintf(why, size, "needs records of %s-%d that are %s", hit->history->topic,
                 (int)hit->history->partition,
                 hit->message != NULL ? "lost" : "damaged or missing; krc repair may mend that");
    else if (ahead != NULL)
        snprintf(why, size, "needs more of %s-%d than there is", ahead->topic,
                 (int)ahead->partition);
    else if (doubt != NULL)
        snprintf(why, size, "may not be consistent: %s", doubt);
    else if (bare != NULL)
        snprintf(why, size, "may lack tombstones of topic %s", bare->topic);
}

/* ---- All points ------------------------------------------------------------------------------ */

/* 0: it has expired meanwhile. */
static int judge_point(struct point_proving *p, int64_t id, char *why, size_t size)
{
    struct krc_saved_point point = {0};
    int rc = krc_point_load(&point, p->m->storage, id, p->error);
    if (rc == 1 && (rc = check_point_is_covered(p, &point)) >= 0) {
        explain_failing(p, &point, why, size);
        rc = 1;
    }
    krc_saved_point_free(&point);
    if (rc != KRC_E_CORRUPT && rc != KRC_E_IO && rc != KRC_E_TOO_LARGE && rc != KRC_E_UNSUPPORTED &&
        rc != KRC_E_INVALID)
        return rc;
    snprintf(why, size, "is damaged");
    KRC_TRY(POINTS_FINDING(p, KRC_FOUND_FILE_DAMAGED, KRC_NOWHERE, "%s", p->error->message));
    return 1;
}

static int check_one_point(void *arg, int64_t id, krc_error *error)
{
    struct point_proving *p = arg;
    char why[sizeof p->why - 40] = "";
    int rc = judge_point(p, id, why, sizeof why);
    (void)error;
    if (rc <= 0)
        return rc;
    if (*why == '\0' && p->newest_restoring == 0)
        p->newest_restoring = id;
    if (*why != '\0' && p->failing++ == 0)
        snprintf(p->why, sizeof p->why, "%lld, %s", (long long)id, why);
    if (p->count++ > 0 || *why == '\0' || !krc_is_run_by_backup(p->m))
        return 0;
    return POINTS_FINDING(p, KRC_FOUND_NOT_CONSISTENT, KRC_NOWHERE, "the newest restore point, %s",
                          p->why);
}

static int report_recorded_losses(const struct point_proving *p)
{
    for (const struct krc_archive_flaw *f = p->flaws->list; f < p->flaws->list + p->flaws->count;
         f++) {
        const struct krc_manifest_history *h = f->history;
        if (f->message == NULL || h->manifest != p->m)
            continue;
        if (krc_has_repartition_name(h->topic))
            KRC_TRY(POINTS_FINDING(p, KRC_FOUND_OFFSETS_PURGED, KRC_IN_TOPIC(h->topic),
                                   "topic %s lacks records that were purged before they were saved",
                                   h->topic));
        else
            KRC_TRY(POINTS_FINDING(p, f->is_needed ? KRC_FOUND_OFFSETS_LOST : KRC_FOUND_LEFT_OUT,
                                   KRC_IN_OFFSETS(h->topic, h->partition, f->from, f->to),
                                   "%s-%d: %s%s", h->topic, (int)h->partition, f->message,
                                   f->is_needed ? "" : "; no restore point needs them"));
    }
    return KRC_OK;
}

static int sum_up_points(const struct point_proving *p)
{
    const char *location = p->m->storage->location;
    char newest[60] = "";
    if (p->newest_restoring > 0)
        snprintf(newest, sizeof newest, "; the newest that does is %lld", p->newest_restoring);
    if (p->failing > 0)
        return POINTS_FINDING(
            p, KRC_FOUND_WARNING, KRC_NOWHERE,
            "%lld of %lld restore points do not restore in full%s; the newest that "
            "does not, %s",
            p->failing, p->count, newest, p->why);
    if (!krc_is_run_by_backup(p->m) || !p->m->is_whole)
        return KRC_OK;
    return p->count == 0 ? POINTS_FINDING(p, KRC_FOUND_BACKUP_STALE, KRC_NOWHERE,
                                          "%s has no restore point yet", location)
                         : POINTS_FINDING(p, KRC_FOUND_NOTE, KRC_NOWHERE,
                                          "all restore points restore (%lld); the newest is %lld",
                                          p->count, p->newest_restoring);
}

int krc_verify_points(const struct krc_manifest *m, const krc_config *config,
                      const struct krc_point_checks *checks, struct krc_archive_flaws *flaws,
                      krc_error *error)
{
    struct point_proving p = {m, config, checks, flaws, .error = error};
    int rc = krc_points_each(m->storage, KRC_LAST_POINT, check_one_point, &p, error);
    krc_manifest_close(p.later);
    KRC_TRY(rc);
    KRC_TRY(report_recorded_losses(&p));
    return sum_up_points(&p);
}
