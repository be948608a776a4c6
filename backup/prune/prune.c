/*
 * krc_prune: plans, records the expiry, and only then deletes (tests/models/spin/prune.pml).
 */
#include "backup/selection.h"
#include "backup/points/shelf.h"
#include "backup/prune/plan.h"
#include "backup/prune/rows.h"
#include "backup/prune/sweep.h"
#include "archive/load.h"
#include "consumer/config/findings.h"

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

const struct krc_restore_finding *krc_pruning_finding_at(const krc_pruning *pruning, size_t i)
{
    return pruning != NULL ? krc_findings_released_at(&pruning->findings, i) : NULL;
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
    krc_strbuf_free(&ranges);
    return rc;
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
    return krc_points_expire(m->storage, r->before_ms,
                             !krc_option_number(r->options, KRC_OPTION_DRY_RUN), &result->points,
                             error);
}

/* Earlier points still serve the partitions that are not selected. */
static int prune_manifest(const struct krc_prune_request *r, struct krc_manifest *m,
                          krc_pruning *result, krc_error *error)
{
    bool executes = !krc_option_number(r->options, KRC_OPTION_DRY_RUN);
    size_t selected = 0;
    for (size_t i = 0; i < m->history_count; i++)
        selected += krc_options_cover(r->options, m->histories[i].topic, m->histories[i].partition);
    KRC_TRY(krc_check_archived(r->options, r->archive, &m, 1, error));
    if (selected == 0 && m->history_count > 0)
        return krc_fail(error, KRC_E_NOT_FOUND,
                        "%s has none of the selected partitions: krc topics -d lists those it has",
                        r->archive);
    KRC_TRY(krc_prune_plan(r, m, result, error));
    if (executes && result->count > 0)
        KRC_TRY(record_expiry(m, error));
    if (krc_option_number(r->options, KRC_OPTION_MISSING_ONLY))
        return KRC_OK;
    int rc = executes ? krc_prune_sweep(r, m, error) : KRC_OK;
    if (rc < 0)
        krc_error_in(error, "the files have expired, but are not all deleted, so prune again");
    else if (selected == m->history_count)
        rc = expire_points(r, m, result, error);
    return rc;
}

static int prune_archive(const struct krc_prune_request *r, krc_pruning *result, krc_error *error)
{
    if (r->archive == NULL || r->archive[0] == '\0' || r->before_ms < 0)
        return krc_fail(error, KRC_E_INVALID,
                        "nothing to prune: name an archive, and a time after 1970");
    const struct krc_manifest_scope scope = {
        KRC_ALL_FILES.offsets, .until_ms = r->before_ms, krc_options_cover, r->options,
        .has_expired = !krc_option_number(r->options, KRC_OPTION_MISSING_ONLY) ||
                       !krc_location_has(r->archive, KRC_HAS_SERVER)};
    struct krc_manifest *m;
    KRC_TRY(krc_manifest_open_part(&m, r->archive, krc_config_get(r->config, "archive.store.file"),
                                   r->config, &scope, error));
    int rc = prune_manifest(r, m, result, error);
    if (rc >= 0 && !krc_option_number(r->options, KRC_OPTION_DRY_RUN))
        rc = krc_prune_rows(r, m, error);
    krc_manifest_close(m);
    return rc < 0 ? rc : KRC_OK;
}

int krc_prune(const krc_config *config, const char *archive, int64_t before_ms,
              const krc_options *options, krc_pruning **pruning, krc_error *error)
{
    const struct krc_prune_request request = {config, archive, before_ms, options};
    krc_error why = {0};
    *pruning = NULL;
    KRC_TRY(krc_options_check(options,
                              KRC_USES(FILTER) | KRC_USES(SELECTION) | KRC_USES(PROGRESS) |
                                  KRC_USES(DRY_RUN) | KRC_USES(MISSING_ONLY) | KRC_USES(FORCE),
                              "krc_prune", error));
    krc_pruning *result = calloc(1, sizeof *result);
    if (result == NULL)
        return krc_fail_nomem(error, sizeof *result);
    result->findings = krc_findings_for(config);
    int rc = prune_archive(&request, result, &why);
    if (rc < 0)
        krc_pruning_free(result);
    else
        *pruning = result;
    return krc_return(rc, &why, error);
}
