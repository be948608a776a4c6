/*
 * Checks that the files which a backup's restore points need still exist.
 *
 * The damage is kept under the histories of the point's logs, so that it can be judged without a manifest.
 */
#include "backup/run/file_check.h"

#include "archive/load.h"
#include "base/crc.h"
#include "consumer/config/config.h"
#include "util/cleanup.h"

struct damage_search {
    struct krc_file_slice slice;
    const struct krc_damage_list *known;
    struct krc_damage_list found;
    struct krc_partition_map partitions; /* of that */
    krc_error *error;
};

static bool is_to_check(const void *search, const char *topic, int32_t partition)
{
    const struct damage_search *s = search;
    const struct krc_damage_list *damage = s->known;
    for (size_t i = 0; i < damage->count; i++)
        if (damage->ranges[i].partition == partition && strcmp(damage->ranges[i].topic, topic) == 0)
            return true;
    int64_t hash = krc_crc32((uint32_t)partition, topic, strlen(topic)) % KRC_SLICE_END;
    return hash >= s->slice.from && hash < s->slice.to;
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

/* So `krc points` still knows of a missing file when its topic is deleted or saved anew.  Later histories
 * of a truncated log may need that file, too. */
static int keep_for_earlier_points(struct damage_search *s, const struct krc_saved_point *newest,
                                   const struct krc_manifest *m, struct krc_damaged_range d)
{
    const struct krc_point_log *log = krc_point_find_log(newest, d.topic, d.partition);
    const struct krc_manifest_history *own = krc_manifest_find(m, d.topic, d.partition, d.history);
    for (const struct krc_manifest_history *h = own; h <= krc_last_of_log(own); h++) {
        d.history = h->number;
        if ((log == NULL || h->number < log->history) &&
            d.offsets.from < krc_history_kept_until(own, h))
            KRC_TRY(krc_damage_add(&s->found, d, s->error));
    }
    return KRC_OK;
}

static bool is_first_file_of_history(const struct krc_damage_list *listed, size_t i)
{
    const struct krc_damaged_range *d = &listed->ranges[i];
    return d->cause == KRC_DAMAGED_FILE &&
           (i == 0 || d[-1].history != d->history || d[-1].partition != d->partition ||
            strcmp(d[-1].topic, d->topic) != 0);
}

/* 1: it has not, because a prune may have deleted files since the manifest's record of expiry. */
static int search_manifest(struct damage_search *s, const struct krc_saved_point *point,
                           const struct krc_manifest *m)
{
    KRC_AUTO(krc_damage_free) struct krc_damage_list listed = {0};
    const struct krc_point_evidence evidence = {.damage = &listed, .manifest = m};
    int64_t expiry = m->expiry;
    KRC_TRY(krc_damage_add_listed(&listed, m, s->error));
    if (listed.count > 0)
        KRC_TRY(krc_series_find(m->storage, KRC_EXPIRY, 0, &expiry, s->error));
    int rc = expiry > m->expiry ? 1 : krc_judge_point(point, &evidence, keep_first_damage, s);
    for (size_t i = 0; rc == 0 && i < listed.count; i++)
        if (is_first_file_of_history(&listed, i))
            rc = keep_for_earlier_points(s, point, m, listed.ranges[i]);
    return rc;
}

int krc_check_files(struct krc_damage_list *damage, struct krc_file_slice which,
                    const struct krc_saved_point *point, const char *archive,
                    const krc_config *config, krc_error *error)
{
    struct damage_search s = {which, damage, .error = error};
    struct krc_manifest_scope scope = KRC_ALL_FILES;
    scope.selects = which.to - which.from < KRC_SLICE_END ? is_to_check : NULL;
    scope.selection = &s;
    int rc = which.from < which.to || damage->count > 0;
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
