/*
 * Verifies archives against their manifests.
 *
 * It uses the restore's own source, and its checks of saved settings, so the two cannot disagree.
 */
#include "backup/verify/archive.h"

#include "archive/saved_schemas.h"
#include "backup/points/catalog.h"
#include "backup/points/verified.h"
#include "backup/restore/archived.h"
#include "backup/restore/at_point.h"
#include "backup/restore/saved_topics.h"
#include "backup/verify/points.h"
#include "backup/verify/strays.h"
#include "util/cleanup.h"

struct archive_check {
    struct krc_archive_checks checks;
    struct krc_archives *archives;
    krc_config *config;
    struct krc_damage_list *damage;    /* of each archive */
    const struct krc_manifest *backup; /* see struct krc_history_checks */
    krc_error *error;
};

static int report_if_damaged(const struct archive_check *v, struct krc_spot spot, int rc)
{
    return krc_is_fault_of_file(rc) ? krc_report(v->checks.findings, KRC_FOUND_FILE_DAMAGED, spot,
                                                 v->error, "%s", v->error->message)
                                    : rc;
}

/* ---- Saved settings and groups --------------------------------------------------------------- */

/* Those of deleted topics, and of topics without partitions here.  A restore of a point may read them. */
static int check_topics_without_parts(struct archive_check *v, struct krc_restore_input *b,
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
        KRC_TRY(report_if_damaged(v, KRC_NOWHERE, rc));
    }
    return KRC_OK;
}

static int check_saved_schemas(struct archive_check *v, struct krc_storage *storage)
{
    KRC_AUTO(krc_listing_free) struct krc_listing l = {KRC_LIST_FILES, .prefix = KRC_SAVED_SCHEMAS};
    KRC_AUTO(krc_buffer_free) struct krc_buffer text = {0};
    KRC_TRY(krc_storage_list(storage, &l, v->error));
    for (size_t i = 0; i < l.count; i++) {
        if (krc_is_staged_name(l.entries[i].name))
            continue;
        int result = krc_saved_schema_read(storage, l.entries[i].name, &text, v->error);
        KRC_TRY(report_if_damaged(v, KRC_NOWHERE, result == KRC_E_STORE ? KRC_E_CORRUPT : result));
    }
    return KRC_OK;
}

static int add_unlisted_parts(struct archive_check *v, struct krc_restore_input *b,
                              const struct krc_manifest *m)
{
    struct krc_input_part *part;
    for (size_t i = 0; i < m->history_count; i++)
        if (m->histories[i].is_read_as_log)
            KRC_TRY(krc_input_part(b, m->histories[i].topic, m->histories[i].partition, &part,
                                   v->error));
    return KRC_OK;
}

static int check_saved_files(struct archive_check *v, struct krc_restore_input *b)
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
        KRC_TRY(report_if_damaged(v, KRC_IN_TOPIC(b->parts[first].topic), rc));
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
static int is_left_to_points(const struct archive_check *v, struct krc_saved_point *newest,
                             const struct krc_finding *f)
{
    if (v->backup == NULL)
        return 0;
    if (f->kind != KRC_FOUND_PARTITION_MISSING || f->topic == NULL || f->topic[0] == '\0')
        return f->kind == KRC_FOUND_GROUPS_MISSING;
    int rc = newest->id > 0
                 ? 1
                 : krc_points_load_last(newest, v->backup->storage, KRC_LAST_POINT, v->error);
    KRC_TRY(rc == KRC_E_CORRUPT ? KRC_OK : rc);
    const struct krc_point_log *first = krc_point_find_log(newest, f->topic, 0);
    return first != NULL ? first->partitions > 0
                         : krc_point_find_deleted(newest, f->topic) != NULL ||
                               (krc_point_knows_what_it_lacks(newest) && !newest->omits_topics);
}

/* A restore's warnings are about its choices, not about the archive. */
static int check_as_backup(struct archive_check *v)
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
static int prove(struct archive_check *v)
{
    if (v->config == NULL || v->damage == NULL)
        return krc_fail_nomem(v->error, sizeof *v->config);
    KRC_TRY(krc_config_set(v->config, "skip.corrupt.batches", "true", v->error));
    KRC_TRY(krc_config_set(v->config, "log.gaps", "compacted", v->error));
    struct krc_history_checks histories = {&v->checks, v->archives, v->config, .damage = v->damage};
    KRC_TRY(krc_verify_histories(&histories, v->error));
    v->backup = histories.backup;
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
    struct archive_check v = {*checks, archives, krc_config_copy(archives->config),
                              .damage = calloc(archives->count + 1, sizeof *v.damage),
                              .error = error};
    int rc = prove(&v);
    for (size_t i = 0; v.damage != NULL && i < archives->count; i++)
        krc_damage_free(&v.damage[i]);
    free(v.damage);
    krc_config_free(v.config);
    return rc < 0 ? rc : KRC_OK;
}
