/*
 * krc_prune: plans, records the expiry, and only then deletes (tests/models/spin/prune.pml).
 */
#include "backup/selection.h"
#include "backup/points/catalog.h"
#include "backup/points/verified.h"
#include "backup/prune/plan.h"
#include "backup/prune/rows.h"
#include "backup/prune/sweep.h"
#include "archive/load.h"
#include "base/clock.h"
#include "consumer/config/findings.h"
#include "util/cleanup.h"

size_t krc_pruning_count(const krc_pruning *pruning)
{
    return pruning == NULL ? 0 : pruning->count;
}

const struct krc_pruned *krc_pruning_at(const krc_pruning *pruning, size_t i)
{
    return i < krc_pruning_count(pruning) ? &pruning->rows[i] : NULL;
}

size_t krc_pruning_points(const krc_pruning *pruning)
{
    return pruning == NULL ? 0 : pruning->points;
}

const struct krc_finding *krc_pruning_finding_at(const krc_pruning *pruning, size_t i)
{
    return pruning != NULL ? krc_finding_at(&pruning->findings, i) : NULL;
}

void krc_pruning_free(krc_pruning *pruning)
{
    if (pruning == NULL)
        return;
    krc_findings_clear(&pruning->findings);
    krc_arena_free(&pruning->texts);
    free(pruning->rows);
    free(pruning);
}

/* On a full disk, files that expire make room for the record.  If the prune is killed just then, readers
 * miss them until the next one. */
static int record_expiry(const struct krc_manifest *m, krc_error *error)
{
    struct krc_strbuf ranges = {0};
    for (size_t i = 0; i < m->history_count; i++) {
        const struct krc_manifest_history *h = &m->histories[i];
        krc_expiry_print(&ranges,
                         &(struct krc_expiry_key){h->topic, h->partition, h->number, h->journal.id},
                         &h->expired);
    }
    int rc = krc_expiry_write(m->storage, m->expiry + 1, &ranges, error);
    for (size_t i = 0; rc == KRC_E_NO_SPACE && i < m->file_count; i++)
        if (m->files[i].is_doomed && m->files[i].storage == m->storage &&
            (rc = m->storage->ops->remove(m->storage, m->files[i].name, error)) >= 0)
            rc = krc_expiry_write(m->storage, m->expiry + 1, &ranges, error);
    krc_strbuf_free(&ranges);
    return rc;
}

/* Each record has all earlier ones.  A few stay, for readers that have just listed them, and so that a
 * slow prune does not find its number free. */
static int remove_old_records(const struct krc_manifest *m, krc_error *error)
{
    enum { RECORDS_KEPT = 16 };
    int64_t newest;
    KRC_TRY(krc_series_find(m->storage, KRC_EXPIRY, 0, &newest, error));
    if (newest > m->expiry + RECORDS_KEPT)
        return krc_fail(error, KRC_E_BUSY,
                        "other prunes have changed %s since this prune was planned: run it again",
                        m->storage->location);
    return m->expiry <= RECORDS_KEPT
               ? KRC_OK
               : m->storage->ops->remove(
                     m->storage, krc_series_name(KRC_EXPIRY, m->expiry - RECORDS_KEPT).text, error);
}

/* NULL: nothing shows that the manifest is older than its files. */
static const struct krc_manifest_history *outdated_history(const struct krc_manifest *m)
{
    for (size_t i = 0; i < m->history_count; i++)
        if (m->histories[i].stray != NULL)
            return &m->histories[i];
    return NULL;
}

/* With an old manifest, only the old points can be restored. */
static int expire_points(const struct krc_prune_request *r, const struct krc_manifest *m,
                         krc_pruning *result, krc_error *error)
{
    const struct krc_manifest_history *h = outdated_history(m);
    if (h != NULL)
        return krc_report(&result->findings, KRC_FOUND_ARCHIVE_UNPROVEN,
                          KRC_IN_PARTITION(h->topic, h->partition), error,
                          "no restore point expires, because " KRC_STRAY_FORMAT, m->path, h->stray);
    bool executes = !krc_option_number(r->options, KRC_OPTION_DRY_RUN);
    if (r->retention == NULL)
        return krc_points_expire(m->storage, r->before_ms, executes, &result->points, error);
    result->points = r->retention->expiring_count;
    return krc_points_remove(m->storage, r->retention->expiring, executes ? result->points : 0,
                             error);
}

static int expire_files_of(const struct krc_prune_request *r, struct krc_manifest *m,
                           krc_pruning *result, krc_error *error)
{
    bool executes = !krc_option_number(r->options, KRC_OPTION_DRY_RUN);
    KRC_TRY(krc_prune_plan(r, m, result, error));
    if (executes && result->count > 0) {
        KRC_TRY(record_expiry(m, error));
        KRC_TRY(r->retention != NULL ? remove_old_records(m, error) : KRC_OK);
    }
    if (!executes || krc_option_number(r->options, KRC_OPTION_MISSING_ONLY))
        return KRC_OK;
    int rc = krc_prune_sweep(r, m, error);
    if (rc < 0)
        krc_error_in(error, "the files have expired, but are not all deleted, so prune again");
    else if (krc_option_number(r->options, KRC_OPTION_IGNORE_POINTS) &&
             (result->count > 0 || m->expiry > 0))
        rc = krc_verified_save(m->storage, &(struct krc_verified_change){.pruned = m}, error);
    if (rc < 0 || !m->storage->keeps_versions)
        return rc;
    return krc_report(&result->findings, KRC_FOUND_WARNING, KRC_NOWHERE, error,
                      "%s is in a versioned bucket, so deleted files take their space until a "
                      "lifecycle rule expires noncurrent versions",
                      m->storage->location);
}

/* Points go before the files that only they need.  If they still serve other partitions, they stay, and
 * so do those files. */
static int prune_by_points(const struct krc_prune_request *r, struct krc_manifest *m, bool is_whole,
                           krc_pruning *result, krc_error *error)
{
    if (!is_whole)
        return krc_fail(error, KRC_E_INVALID,
                        "%s expires whole restore points, so it cannot be limited to some topics",
                        krc_option_label(r->options, KRC_OPTION_KEEP_MS));
    KRC_TRY(expire_points(r, m, result, error));
    return result->points < r->retention->expiring_count ? KRC_OK
                                                         : expire_files_of(r, m, result, error);
}

/* Earlier points still serve the partitions that are not selected. */
static int prune_manifest(const struct krc_prune_request *r, struct krc_manifest *m,
                          krc_pruning *result, krc_error *error)
{
    size_t selected = 0;
    for (size_t i = 0; i < m->history_count; i++)
        selected += krc_options_cover(r->options, m->histories[i].topic, m->histories[i].partition);
    KRC_TRY(krc_check_archived(r->options, r->archive, &m, 1, error));
    if (selected == 0 && m->history_count > 0)
        return krc_fail(error, KRC_E_NOT_FOUND,
                        "%s has none of the selected partitions: krc topics -d lists the "
                        "partitions that it has",
                        r->archive);
    if (r->retention != NULL)
        return prune_by_points(r, m, selected == m->history_count, result, error);
    KRC_TRY(expire_files_of(r, m, result, error));
    return selected < m->history_count || krc_option_number(r->options, KRC_OPTION_MISSING_ONLY)
               ? KRC_OK
               : expire_points(r, m, result, error);
}

static int load_and_prune(const struct krc_prune_request *r, krc_pruning *result, krc_error *error)
{
    const struct krc_manifest_scope scope = {
        KRC_ALL_FILES.offsets,
        .until_ms = r->retention != NULL ? INT64_MAX : r->before_ms,
        krc_options_cover,
        r->options,
        .has_expired = !krc_option_number(r->options, KRC_OPTION_MISSING_ONLY) ||
                       !krc_location_has(r->archive, KRC_HAS_SERVER),
        .until_in = r->retention != NULL ? krc_retention_floor : NULL,
        .bounds = r->retention};
    KRC_AUTO_PTR(krc_manifest_close) struct krc_manifest *m = NULL;
    KRC_TRY(krc_manifest_open_part(&m, r->archive, krc_config_get(r->config, "archive.store.file"),
                                   r->config, &scope, error));
    KRC_TRY(prune_manifest(r, m, result, error));
    if (!krc_option_number(r->options, KRC_OPTION_DRY_RUN))
        KRC_TRY(krc_prune_rows(r, m, error));
    return KRC_OK;
}

/* The manifest is loaded after the points were listed, so that it has all that they need. */
static int spare_good_points(const struct krc_prune_request *r, struct krc_retention *retention,
                             struct krc_storage *storage, krc_error *error)
{
    KRC_AUTO_PTR(krc_manifest_close) struct krc_manifest *m = NULL;
    KRC_AUTO(krc_damage_free) struct krc_damage_list damage = {0};
    if (!r->trusts_files)
        KRC_TRY(krc_manifest_open(&m, r->archive, krc_config_get(r->config, "archive.store.file"),
                                  r->config, error));
    const struct krc_point_evidence evidence = {.damage = &damage, .manifest = m};
    if (m != NULL)
        KRC_TRY(krc_damage_add_listed(&damage, m, error));
    return krc_retention_spare(retention, storage, &evidence, error);
}

/* Without log starts, nothing shows which files the points need, so the points stay, too. */
static int find_retention(const struct krc_prune_request *r, struct krc_retention *retention,
                          krc_pruning *result, krc_error *error)
{
    struct krc_storage *storage = NULL;
    int rc = krc_storage_open(&storage, r->archive, r->config, error);
    if (rc >= 0)
        rc = krc_retention_find(retention, storage,
                                krc_option_number(r->options, KRC_OPTION_KEEP_MS), error);
    if (rc >= 0 && retention->expiring_count > 0)
        rc = spare_good_points(r, retention, storage, error);
    krc_storage_close(storage);
    for (size_t i = 0; rc >= 0 && i < retention->spared_count; i++)
        rc =
            krc_report(&result->findings, KRC_FOUND_NOTE, KRC_NOWHERE, error,
                       "restore point %lld is kept: no later point restores all its topics in full",
                       (long long)retention->spared[i].id);
    if (rc < 0 || krc_point_knows_what_it_lacks(&retention->oldest))
        return rc;
    if (retention->oldest.id == 0 || !krc_point_knows_what_it_lacks(&retention->newest))
        retention->expiring_count = 0;
    return krc_report(
        &result->findings, KRC_FOUND_FILES_SPARED, KRC_NOWHERE, error, "no file expires: %s",
        retention->newest.id == 0 ? "the archive has no proven restore point; krc backup saves one"
        : retention->oldest.id == 0 ? "the oldest restore point that is kept is damaged"
                                    : "the oldest restore point that is kept was written by an "
                                      "earlier release, and has no log start offsets");
}

static int prune_archive(struct krc_prune_request r, krc_pruning *result, krc_error *error)
{
    KRC_AUTO(krc_retention_free) struct krc_retention retention = {0};
    if (r.archive == NULL || r.archive[0] == '\0' || r.before_ms < 0)
        return krc_fail(error, KRC_E_INVALID,
                        "nothing to prune: name an archive, and a time after 1970");
    if (r.before_ms > krc_now_ms())
        return krc_fail(error, KRC_E_INVALID,
                        "cannot prune before %lld ms since 1970: that time is in the future, so "
                        "even the newest files would expire; pass a time in the past",
                        (long long)r.before_ms);
    if (krc_option_number(r.options, KRC_OPTION_KEEP_MS) == 0)
        return load_and_prune(&r, result, error);
    if (r.before_ms != 0 || krc_option_number(r.options, KRC_OPTION_MISSING_ONLY) ||
        krc_option_number(r.options, KRC_OPTION_IGNORE_POINTS))
        return krc_fail(error, KRC_E_INVALID, "%s cannot be combined with a cutoff time, %s or %s",
                        krc_option_label(r.options, KRC_OPTION_KEEP_MS),
                        krc_option_label(r.options, KRC_OPTION_MISSING_ONLY),
                        krc_option_label(r.options, KRC_OPTION_IGNORE_POINTS));
    r.retention = &retention;
    KRC_TRY(find_retention(&r, &retention, result, error));
    return load_and_prune(&r, result, error);
}

int krc_prune_as(const struct krc_prune_request *request, krc_pruning **pruning, krc_error *error)
{
    krc_error why = {0};
    krc_pruning *result = calloc(1, sizeof *result);
    if (result == NULL)
        return krc_fail_nomem(error, sizeof *result);
    result->findings = krc_findings_for(request->config);
    int rc = prune_archive(*request, result, &why);
    if (rc < 0)
        krc_pruning_free(result);
    else
        *pruning = result;
    return krc_return(rc, &why, error);
}

int krc_prune(const krc_config *config, const char *archive, int64_t before_ms,
              const krc_options *options, krc_pruning **pruning, krc_error *error)
{
    const struct krc_prune_request request = {config, archive, before_ms, .options = options};
    *pruning = NULL;
    KRC_TRY(krc_options_check(options, __func__, error));
    return krc_prune_as(&request, pruning, error);
}
