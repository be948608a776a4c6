/*
 * Decides which files a prune expires.
 *
 * Each file expires by its own timestamps, so one with a wrong clock keeps no other.
 */
#include "backup/prune/plan.h"

#include "admin/options.h"
#include "backup/points/policy.h"
#include "backup/prune/topics.h"
#include "archive/proof.h"
#include "archive/reading/segments.h"
#include "archive/reading/times.h"
#include "base/bytes.h"
#include "base/vec.h"
#include "kafka/records/codec.h"
#include "backup/points/origin.h"
#include "util/cleanup.h"

struct prune_planner {
    const struct krc_prune_request *request;
    krc_pruning *result;
    struct krc_pruned_topics *topics;
    bool forces, takes_only_missing;
    krc_error *error;

    /* of the present topic: */
    struct krc_saved_topic saved;
    enum { POLICY_UNKNOWN, POLICY_DELETE, POLICY_COMPACT } policy;
    int64_t floor; /* of the present history: the points need no offset below it */
};

#define PRUNE_FINDING(p, kind, spot, ...) \
    krc_report(&(p)->result->findings, KRC_FOUND_##kind, spot, (p)->error, __VA_ARGS__)

static const char *force_label(const struct prune_planner *p)
{
    return krc_option_label(p->request->options, KRC_OPTION_FORCE);
}

/* ---- One file -------------------------------------------------------------------------------- */

enum file_age { AGE_NEW, AGE_OLD, AGE_UNKNOWN };

static int read_age(const struct prune_planner *p, const struct krc_manifest_history *h,
                    struct krc_manifest_file *file)
{
    const krc_config *config = p->request->config;
    struct krc_prefetch prefetch = KRC_NEW_PREFETCH;
    struct krc_archived_partition log = {.config = config, .prefetch = &prefetch, .history = h};
    const struct krc_archive_search search = {&log, config, krc_codecs_new()};
    int64_t ms = -1;
    int rc = search.codecs != NULL ? krc_archived_finish(&log, p->error)
                                   : krc_fail_nomem(p->error, sizeof search);
    if (rc >= 0)
        rc = krc_archived_date_file(&search, file, &ms, p->error);
    krc_prefetch_free(&prefetch);
    krc_archived_free(&log);
    krc_codecs_free(search.codecs);
    KRC_TRY(rc);
    return ms < 0 ? AGE_UNKNOWN : ms < p->request->before_ms ? AGE_OLD : AGE_NEW;
}

/* A stand-in has only bounds of its times.  Files of earlier releases have no times in the
 * manifest, and are read up to the first that is kept. */
static int age_of(const struct prune_planner *p, const struct krc_manifest_history *h,
                  struct krc_manifest_file *file, bool follows_kept)
{
    bool is_gone = file->storage == NULL;
    int64_t before_ms = p->request->before_ms;
    if (file->span.max_time_ms < before_ms)
        return AGE_OLD;
    if (file->row.max_time_ms >= 0 &&
        (!krc_is_stand_in(file) || file->row.min_time_ms >= before_ms))
        return AGE_NEW;
    if (is_gone)
        return p->forces ? AGE_OLD : AGE_UNKNOWN;
    if (file->row.checksum.is_known || file->state == KRC_ARCHIVED_SHORT ||
        krc_manifest_check_readable(h->manifest, false, NULL) < 0)
        return AGE_UNKNOWN;
    return follows_kept ? AGE_NEW : read_age(p, h, file);
}

/* A later offset may be the tombstone or the marker of a record that is kept. */
static bool needs_order(const struct prune_planner *p, const struct krc_manifest *m)
{
    return p->policy == POLICY_COMPACT || p->request->retention != NULL ||
           (m->settings.has_segments && !m->settings.is_committed);
}

/* A row speaks only for the file that it describes.  A bucket's files are not fetched for this. */
static int is_as_committed(const struct prune_planner *p, const struct krc_manifest_file *file)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer markers = {0};
    const struct krc_stored_file *row = &file->row;
    if (file->storage == NULL)
        return 1;
    KRC_TRY(krc_check_interrupt(&p->request->config->interrupt, "pruning", p->error));
    if (file->manifest->settings.has_segments)
        KRC_TRY(krc_load_end_markers(file, &markers, p->error));
    int rc = file->size == row->bytes + (int64_t)markers.len;
    if (rc == 1 && !krc_storage_has(file->storage, KRC_HAS_SERVER))
        rc = krc_has_checksum(file->storage, file->name, row->bytes, row->checksum, p->error);
    if (rc == 0)
        KRC_TRY(PRUNE_FINDING(
            p, FILES_SPARED, KRC_IN_TOPIC(row->topic, .file = file->path),
            "%s is kept: it is not the file that the manifest describes, so its age is unknown; "
            "check it with krc verify before you use %s, which deletes it",
            file->path, force_label(p)));
    return rc;
}

/* No point that is kept needs it.  A journal's files never change, so their names say which offsets they
 * have. */
static int is_below_points(const struct prune_planner *p, const struct krc_manifest_history *h,
                           const struct krc_manifest_file *file)
{
    if (krc_range_of_file(h, (size_t)(file - h->files)).to > p->floor)
        return 0;
    return p->forces || h->manifest->origin == KRC_FROM_JOURNAL ? 1 : is_as_committed(p, file);
}

/* 1: it is spared. */
static int spare_for_point(const struct prune_planner *p, const struct krc_manifest_history *h,
                           const struct krc_manifest_file *file)
{
    if (p->takes_only_missing || krc_range_of_file(h, (size_t)(file - h->files)).to <= p->floor ||
        krc_option_number(p->request->options, KRC_OPTION_IGNORE_POINTS))
        return 0;
    if (!krc_was_begun_by_backup(h->manifest))
        return PRUNE_FINDING(p, WARNING, KRC_IN_TOPIC(h->topic),
                             "the newest restore point loses records of topic %s that the cluster "
                             "still had at that point; to expire only whole restore points, use %s",
                             h->topic, krc_option_label(p->request->options, KRC_OPTION_KEEP_MS));
    KRC_TRY(PRUNE_FINDING(
        p, FILES_SPARED, KRC_IN_TOPIC(h->topic),
        "topic %s keeps old files that the newest restore point needs; a prune with --keep expires "
        "whole points, whereas %s deletes these files, so that the point lacks their records",
        h->topic, krc_option_label(p->request->options, KRC_OPTION_IGNORE_POINTS)));
    return 1;
}

/* A backup by krc replay into a directory extends one file for each partition. */
static int name_unfinished(const struct prune_planner *p, const struct krc_manifest_history *h,
                           const struct krc_manifest_file *file)
{
    bool is_due = p->request->retention != NULL
                      ? file->row.first_offset < p->floor
                      : p->topics->point.id > 0 && file->row.min_time_ms >= 0 &&
                            file->row.min_time_ms < p->request->before_ms;
    if (!is_due || h->manifest->origin == KRC_FROM_JOURNAL || p->takes_only_missing ||
        krc_runs_as_backup(p->request->config))
        return KRC_OK;
    return PRUNE_FINDING(p, FILES_SPARED, KRC_IN_TOPIC(h->topic),
                         "topic %s has old records in a file that is not finished, so they cannot "
                         "expire; krc backup begins a new file in each run",
                         h->topic);
}

static int is_old_enough(const struct prune_planner *p, const struct krc_manifest_history *h,
                         struct krc_manifest_file *file, bool follows_kept)
{
    int age = age_of(p, h, file, follows_kept);
    KRC_TRY(age);
    if (age == AGE_UNKNOWN)
        KRC_TRY(PRUNE_FINDING(p, FILES_SPARED, KRC_IN_TOPIC(h->topic),
                              "topic %s keeps files whose record times are unknown; to expire "
                              "them, move or delete them yourself, and then prune with %s",
                              h->topic, force_label(p)));
    if (age != AGE_OLD)
        return 0;
    if (p->policy == POLICY_COMPACT && !p->forces)
        return PRUNE_FINDING(p, FILES_SPARED, KRC_IN_TOPIC(h->topic),
                             "topic %s is spared from pruning: it is compacted, so an old file may "
                             "have a key's only value; a backup with --full-every frees old files "
                             "safely, whereas %s deletes such values",
                             h->topic, force_label(p));
    if (p->policy == POLICY_UNKNOWN && !p->forces && file->storage != NULL)
        return PRUNE_FINDING(
            p, POLICY_UNKNOWN, KRC_IN_TOPIC(h->topic),
            "topic %s is spared from pruning: the archive does not know whether it "
            "is compacted, so an old file may have a key's only value; add %s if it is "
            "not compacted, or name its cluster (-b), unless the topic was deleted or recreated",
            h->topic, krc_option_label(p->request->options, KRC_OPTION_NOT_COMPACTED));
    int is_spared = spare_for_point(p, h, file);
    KRC_TRY(is_spared);
    if (is_spared)
        return 0;
    return p->forces ? 1 : is_as_committed(p, file);
}

/* 1 or 0.  A record of expiry may have come from another copy, so it condemns no file that is there. */
static int is_to_expire(const struct prune_planner *p, const struct krc_manifest_history *h,
                        struct krc_manifest_file *file, bool follows_kept)
{
    if (p->takes_only_missing && file->storage != NULL)
        return 0;
    if (file->storage == NULL && krc_file_has_expired(h, file))
        return 1;
    if (!file->row.is_finished)
        return name_unfinished(p, h, file);
    if (file->state == KRC_ARCHIVED_STAGED || file->state == KRC_ARCHIVED_SKIPPED ||
        (needs_order(p, h->manifest) && follows_kept))
        return 0;
    return p->request->retention != NULL ? is_below_points(p, h, file)
                                         : is_old_enough(p, h, file, follows_kept);
}

/* ---- One history ----------------------------------------------------------------------------- */

static void count_pruned(struct krc_pruned *row, const struct krc_manifest_file *file,
                         int64_t reach)
{
    row->last_offset = krc_greatest(row->last_offset, reach - 1);
    if (krc_is_stand_in(file))
        return;
    row->files++;
    row->missing += file->storage == NULL;
    row->records += krc_least(krc_greatest(file->row.records, 0), INT64_MAX - row->records);
    row->bytes += krc_least(file->row.bytes, INT64_MAX - row->bytes);
}

static int64_t next_file_at(const struct krc_manifest_history *h, size_t i)
{
    return i + 1 < h->file_count ? h->files[i + 1].span.from : h->account.to;
}

/* Files by time overlap.  A range has to go on across those that have expired before, because a reader
 * takes the offsets between two ranges for a file's once their commit is deleted. */
static int64_t next_kept_file_at(const struct krc_manifest_history *h, size_t i)
{
    while (i + 1 < h->file_count && krc_file_has_expired(h, &h->files[i + 1]))
        i++;
    return next_file_at(h, i);
}

static int64_t reach_of_file(const struct krc_manifest_history *h, size_t i)
{
    const struct krc_manifest_file *file = &h->files[i];
    return file->row.last_offset < 0 && file->row.records != 0 ? next_file_at(h, i) : file->span.to;
}

/* Consecutive files that expire only together. */
struct expiring_files {
    size_t first, end;
    int64_t from; /* where the files before them end, so that neighbouring ranges join */
};

/* A file that an interrupted prune has left counts again. */
static int expire_together(struct krc_manifest_history *h, struct expiring_files some,
                           struct krc_pruned *row, krc_error *error)
{
    int64_t reach = -1;
    for (size_t i = some.first; i < some.end; i++)
        if (h->files[i].storage != NULL || !krc_file_has_expired(h, &h->files[i])) {
            h->files[i].is_doomed = true;
            count_pruned(row, &h->files[i], reach_of_file(h, i));
            reach = krc_greatest(reach, reach_of_file(h, i));
            h->expired.newest_ms = krc_greatest(h->expired.newest_ms, h->files[i].row.max_time_ms);
        }
    return reach < 0
               ? KRC_OK
               : krc_expired_add(&h->expired, krc_least(some.from, h->files[some.first].span.from),
                                 next_kept_file_at(h, some.end - 1), reach, error);
}

/* A file waits for the next if it has only markers, whose age is unknown, or if the two overlap where the
 * order counts.  The last file of a history that has ended has none to wait for. */
static int expire_files(const struct prune_planner *p, struct krc_manifest_history *h,
                        struct krc_pruned *row)
{
    struct expiring_files some = {0};
    int64_t reached = 0;
    bool follows_kept = false, keeps_any = false;
    while (some.end < h->file_count) {
        size_t i = some.end++;
        struct krc_manifest_file *file = &h->files[i];
        bool is_spared = p->request->retention != NULL &&
                         krc_retention_spares(p->request->retention, h, krc_range_of_file(h, i));
        int expires = is_spared ? 0 : is_to_expire(p, h, file, follows_kept);
        KRC_TRY(expires);
        follows_kept = !expires && !is_spared;
        keeps_any |= !expires;
        reached = krc_greatest(reached, reach_of_file(h, i));
        bool waits = p->request->retention == NULL &&
                     (file->row.records == 0 ||
                      (needs_order(p, h->manifest) && reached > next_file_at(h, i)));
        bool ends_history = some.end == h->file_count && !h->is_newest && !keeps_any;
        if (expires && waits && !ends_history && file->storage != NULL)
            continue;
        if (expires)
            KRC_TRY(expire_together(h, some, row, p->error));
        some = (struct expiring_files){some.end, some.end, reached};
    }
    return KRC_OK;
}

static int name_slow_groups(const struct prune_planner *p, const struct krc_manifest_history *h,
                            int64_t last_offset)
{
    const struct krc_committed *group;
    int64_t end = krc_least(last_offset + 1, krc_history_kept_until(h, krc_last_of_log(h)));
    if (krc_is_other_topic(&p->saved.id, &h->topic_id))
        return KRC_OK;
    for (size_t i = 0; (group = krc_committed_at(p->saved.offsets, i)) != NULL; i++)
        if (group->partition == h->partition && group->offset >= 0 && group->offset < end)
            KRC_TRY(PRUNE_FINDING(p, GROUP_OFFSET,
                                  KRC_IN_PARTITION(h->topic, h->partition, .group = group->group),
                                  "group %s has not read the records that expire in %s-%d: it is "
                                  "at offset %lld, and offsets up to %lld expire",
                                  group->group, h->topic, (int)h->partition,
                                  (long long)group->offset, (long long)end - 1));
    return KRC_OK;
}

static int plan_history(const struct prune_planner *p, struct krc_manifest_history *h)
{
    struct krc_pruned row = {NULL, h->partition, h->number, .last_offset = -1};
    KRC_TRY(expire_files(p, h, &row));
    if (row.last_offset < 0)
        return KRC_OK;
    KRC_TRY(krc_arena_keep(&p->result->texts, &row.topic, h->topic, p->error));
    KRC_TRY(KRC_GROW(p->result->rows, p->result->count, p->error));
    p->result->rows[p->result->count++] = row;
    return p->request->retention != NULL ? KRC_OK : name_slow_groups(p, h, row.last_offset);
}

/* ---- One topic ------------------------------------------------------------------------------- */

/* All histories of one name, and the one whose topic the planner has loaded. */
struct named_histories {
    struct krc_manifest_history *first, *end;
    const struct krc_manifest_history *loaded;
    bool is_live;
};

static bool shows_compaction(const struct named_histories *all,
                             const struct krc_manifest_history *h)
{
    for (const struct krc_manifest_history *other = all->first; other < all->end; other++)
        if (other->account.absent > 0 && krc_same_or_unknown(&other->topic_id, &h->topic_id))
            return true;
    return h->policy == KRC_POLICY_ONCE_COMPACT;
}

/* A policy belongs to the whole topic, but an idle partition may have stored none, or an outdated
 * one.  So the safest one counts.  Another partition's "delete" may only mean that it has no keys. */
static enum krc_stored_policy stored_policy_of(const struct named_histories *all,
                                               const struct krc_manifest_history *h)
{
    enum krc_stored_policy policy = h->policy;
    for (const struct krc_manifest_history *other = all->first; other < all->end; other++) {
        enum krc_identity identity = krc_identity_by_ids(&other->topic_id, &h->topic_id);
        bool is_same_topic = identity == KRC_LOG_SAME ||
                             (identity == KRC_LOG_UNKNOWN && other->is_newest && h->is_newest);
        if (!is_same_topic || (h->policy == KRC_POLICY_DELETE && !other->is_newest))
            continue;
        if (other->policy == KRC_POLICY_COMPACT)
            return KRC_POLICY_COMPACT;
        if (other->policy == KRC_POLICY_UNCONFIRMED)
            policy = other->policy;
    }
    return policy;
}

/* The saved settings and the replay's note may each be the older one, so either spares the topic. */
static void choose_policy(struct prune_planner *p, const struct named_histories *all,
                          const struct krc_manifest_history *h)
{
    const struct krc_topic_setting *saved = krc_settings_find(&p->saved.settings, "cleanup.policy");
    enum krc_stored_policy stored = stored_policy_of(all, h);
    if (saved != NULL && (all->is_live || h->policy != KRC_POLICY_COMPACT))
        p->policy = strstr(saved->value, "compact") != NULL ? POLICY_COMPACT : POLICY_DELETE;
    else if (stored == KRC_POLICY_COMPACT || shows_compaction(all, h))
        p->policy = POLICY_COMPACT;
    else if (stored == KRC_POLICY_DELETE ||
             krc_option_number(p->request->options, KRC_OPTION_NOT_COMPACTED))
        p->policy = POLICY_DELETE;
    else
        p->policy = POLICY_UNKNOWN;
}

static int load_topic_of(struct prune_planner *p, struct named_histories *all,
                         const struct krc_manifest_history *h)
{
    if (all->loaded != NULL && all->loaded->is_newest == h->is_newest &&
        krc_same_or_both_unknown(&all->loaded->topic_id, &h->topic_id))
        return KRC_OK;
    krc_saved_topic_free(&p->saved);
    p->saved = (struct krc_saved_topic){0};
    int rc = krc_pruned_topic(p->topics, h, &p->saved, p->error);
    all->loaded = h;
    all->is_live = rc == 1;
    return rc;
}

static int plan_topic_prune(struct prune_planner *p, struct krc_manifest_history *histories,
                            size_t count)
{
    const struct krc_prune_request *r = p->request;
    struct named_histories all = {histories, .end = histories + count};
    for (struct krc_manifest_history *h = all.first; h < all.end; h++) {
        if (!krc_options_cover(r->options, h->topic, h->partition))
            continue;
        if (r->retention != NULL) {
            p->floor = krc_retention_floor(r->retention, h);
        } else {
            KRC_TRY(load_topic_of(p, &all, krc_last_of_log(h)));
            choose_policy(p, &all, krc_last_of_log(h));
            p->floor = krc_point_floor(&p->topics->point, h);
        }
        KRC_TRY(plan_history(p, h));
    }
    return KRC_OK;
}

int krc_prune_plan(const struct krc_prune_request *r, struct krc_manifest *m, krc_pruning *result,
                   krc_error *error)
{
    struct krc_pruned_topics topics = {0};
    int rc =
        r->retention != NULL ? 0 : krc_pruned_topics_open(&topics, m->storage, r->config, error);
    if (rc == 1)
        rc = krc_report(&result->findings, KRC_FOUND_NOTE, KRC_NOWHERE, error,
                        "groups that have yet to read the expiring records may be hidden from krc: "
                        "grant Describe on the cluster");
    for (size_t first = 0, end; rc >= 0 && first < m->history_count; first = end) {
        struct prune_planner p = {r,
                                  result,
                                  &topics,
                                  krc_option_number(r->options, KRC_OPTION_FORCE),
                                  krc_option_number(r->options, KRC_OPTION_MISSING_ONLY),
                                  .error = error};
        end = krc_manifest_count_up_to(m, m->histories[first].topic, INT32_MAX, INT32_MAX);
        rc = plan_topic_prune(&p, &m->histories[first], end - first);
        krc_saved_topic_free(&p.saved);
    }
    krc_pruned_topics_close(&topics);
    return rc;
}
