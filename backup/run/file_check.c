/*
 * The damage is kept under the histories of the point's logs, so that it can be judged without a manifest.
 */
#include "backup/run/file_check.h"

#include "archive/load.h"
#include "consumer/config/config.h"

struct damage_search {
    struct krc_damage_list found;
    struct krc_partition_map partitions; /* of that */
    krc_error *error;
};

static bool had_damage(const void *list, const char *topic, int32_t partition)
{
    const struct krc_damage_list *damage = list;
    for (size_t i = 0; i < damage->count; i++)
        if (damage->ranges[i].partition == partition && strcmp(damage->ranges[i].topic, topic) == 0)
            return true;
    return false;
}

static int keep_first_damage(void *arg, const struct krc_flaw *f)
{
    struct damage_search *s = arg;
    if (f->kind == KRC_FLAW_DOUBT || f->kind == KRC_FLAW_TOMBSTONES ||
        (f->kind == KRC_FLAW_LOSS && krc_point_doubt_of(f->point, f->topic) != NULL))
        return 0; /* the point says so itself */
    bool is_gone = f->kind == KRC_FLAW_LOSS || f->kind == KRC_FLAW_EXPIRED;
    const struct krc_damaged_range range = {f->topic,
                                            f->log->partition,
                                            f->log->history,
                                            f->offsets,
                                            is_gone ? KRC_LOST_OFFSETS : KRC_DAMAGED_FILE,
                                            f->damage != NULL ? f->damage->detail : ""};
    int is_known = krc_partition_map_add(&s->partitions, range.topic, range.partition, 0, s->error);
    KRC_TRY(is_known);
    return is_known ? 0 : krc_damage_add(&s->found, range, s->error);
}

/* 1: it has not, because a prune may have deleted files since the manifest's record of expiry. */
static int search_manifest(struct damage_search *s, const struct krc_saved_point *point,
                           const struct krc_manifest *m)
{
    struct krc_damage_list listed = {0};
    const struct krc_point_evidence evidence = {.damage = &listed, .manifest = m};
    int64_t expiry = m->expiry;
    int rc = krc_damage_add_listed(&listed, m, s->error);
    if (rc >= 0 && listed.count > 0)
        rc = krc_series_find(m->storage, KRC_EXPIRY, 0, &expiry, s->error);
    if (rc >= 0)
        rc = expiry > m->expiry ? 1 : krc_judge_point(point, &evidence, keep_first_damage, s);
    krc_damage_free(&listed);
    return rc;
}

int krc_check_files(struct krc_damage_list *damage, enum krc_checked_files which,
                    const struct krc_saved_point *point, const char *archive,
                    const krc_config *config, krc_error *error)
{
    struct damage_search s = {.error = error};
    struct krc_manifest_scope scope = KRC_ALL_FILES;
    scope.selects = which == KRC_CHECK_DAMAGED ? had_damage : NULL;
    scope.selection = damage;
    int rc = which == KRC_CHECK_ALL || damage->count > 0;
    while (rc == 1) {
        struct krc_manifest *m;
        if ((rc = krc_manifest_open_part(&m, archive, config->store_file, config, &scope, error)) >=
            0)
            rc = search_manifest(&s, point, m);
        krc_manifest_close(m);
    }
    krc_partition_map_free(&s.partitions);
    krc_damage_free(rc < 0 ? &s.found : damage);
    if (rc >= 0)
        *damage = s.found;
    return rc;
}
