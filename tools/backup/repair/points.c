/*
 * Reads the restore points for a repair, and updates the points that need lost records.
 *
 * Points are a second record of what the archive had: its partitions, their topics, and their offsets.
 */
#include <stdio.h>

#include "backup/points/catalog.h"
#include "backup/repair/changes.h"
#include "backup/restore/saved.h"
#include "base/bytes.h"
#include "store_tables/snapshot.h"
#include "store_tables/sinks.h"
#include "util/cleanup.h"

typedef int sound_point_fn(struct krc_repairing *r, struct krc_saved_point *point, bool is_newest);

/* The newest comes first. */
static int each_sound_point(struct krc_repairing *r, sound_point_fn *each)
{
    const struct krc_listing names =
        krc_listing_part(&r->listing, (struct krc_listing){.prefix = KRC_POINTS});
    int rc = 0;
    for (size_t i = 0, count = 0; rc == 0 && i < names.count; i++) {
        struct krc_saved_point point = {0};
        int64_t id = krc_point_id_of(names.entries[i].name);
        if (id > 0 && krc_listing_find(&r->damaged, names.entries[i].name) == NULL &&
            (rc = krc_point_load(&point, r->storage, id, r->error)) == 1)
            rc = each(r, &point, count++ == 0);
        krc_saved_point_free(&point);
    }
    return rc;
}

/* ---- What they say --------------------------------------------------------------------------- */

/* 1: its newest sound commit is from another cluster than the archive is now.  If the settings are lost and
 * the commits name several clusters, the archive has none. */
static int has_lost_its_move(struct krc_repairing *r, const struct krc_mended_partition *p)
{
    KRC_AUTO(krc_commit_free)
    struct krc_commit_object c = krc_no_commit(r->manifest->storage, p->topic, p->partition);
    KRC_AUTO_PTR(krc_store_close) struct krc_store *rows = NULL;
    const char *now = "";
    char then[256] = "";
    KRC_TRY(krc_commit_read_newest(&c, r->error));
    KRC_TRY(krc_store_open_in_memory(&rows, r->storage->location, r->error));
    KRC_TRY(krc_commit_restore(&c, rows, "default", then, r->error));
    KRC_TRY(krc_store_get_setting(r->store, "cluster.id", &now, r->error));
    return *then != '\0' && strcmp(then, now) != 0;
}

/* A history that continues in another cluster gets that topic's id, and earlier points lose the old one. */
static int take_moved_id(struct krc_repairing *r, struct krc_mended_partition *p,
                         struct krc_mended_history *h, const struct krc_point_log *log)
{
    if (h->listed == NULL || !h->listed->is_newest ||
        krc_same_or_unknown(&h->topic_id, &log->topic_id))
        return KRC_OK;
    int rc = has_lost_its_move(r, p);
    if (rc == 1) {
        h->topic_id = log->topic_id;
        p->is_changed = true;
    }
    return rc;
}

static int take_epoch_bound(struct krc_repairing *r, struct krc_mended_history *h,
                            const struct krc_point_log *log)
{
    struct krc_epoch_bound *later = h->points.epochs;
    if (log->leader_epoch < 0 || (later != NULL && later->epoch <= log->leader_epoch))
        return KRC_OK;
    if ((h->points.epochs = krc_arena_take(&r->texts, sizeof *later)) == NULL)
        return krc_fail_nomem(r->error, sizeof *later);
    *h->points.epochs =
        (struct krc_epoch_bound){krc_log_needed_until(log), log->leader_epoch, later};
    return KRC_OK;
}

static int take_point_log(struct krc_repairing *r, const struct krc_saved_point *point,
                          const struct krc_point_log *log, bool is_newest)
{
    struct krc_mended_partition *p;
    struct krc_mended_history *h;
    KRC_TRY(krc_repair_partition(r, log->topic, log->partition, &p));
    KRC_TRY(krc_repair_history(r, p, log->history, &h));
    if (h->listed == NULL && h->points.needs < 0) {
        h->topic_id = log->topic_id;
        h->is_compacted = krc_is_log_compacted(point, log);
    }
    if (h->points.needs < 0)
        KRC_TRY(take_moved_id(r, p, h, log));
    if (krc_is_other_topic(&h->topic_id, &log->topic_id))
        return KRC_OK; /* after a lost commit, another topic has got the history's number */
    if (is_newest) {
        h->points.newest_start = krc_greatest(log->start, 0);
        h->needs_successor = log->may_lack_tombstones;
    }
    if (krc_log_needed_until(log) > h->points.needs) {
        h->points.needs = krc_log_needed_until(log);
        h->points.absent = log->absent;
    }
    if (log->start >= 0 && (h->points.lowest_start < 0 || log->start < h->points.lowest_start))
        h->points.lowest_start = log->start;
    return take_epoch_bound(r, h, log);
}

/* A log without a history was in trouble, and was not saved. */
static int take_point_logs(struct krc_repairing *r, struct krc_saved_point *point, bool is_newest)
{
    for (const struct krc_point_log *log = point->logs; log < point->logs + point->log_count; log++)
        if (log->history > 0)
            KRC_TRY(take_point_log(r, point, log, is_newest));
    return 0;
}

int krc_repair_read_points(struct krc_repairing *r)
{
    return each_sound_point(r, take_point_logs);
}

/* ---- Doubts ---------------------------------------------------------------------------------- */

/* After a lost commit, a backup may have recorded a loss of offsets that earlier points need.  A point
 * without the log's start may never have had them. */
static bool is_beyond_repair(const struct krc_flaw *f)
{
    return f->kind == KRC_FLAW_NO_LOG ||
           (f->kind == KRC_FLAW_LOSS && (f->damage->cause == KRC_LOST_FILE || f->log->start >= 0));
}

/* True: there was no memory for that. */
static int doubt_lost_records(void *point, const struct krc_flaw *f)
{
    if (!is_beyond_repair(f))
        return false;
    if (f->kind == KRC_FLAW_NO_LOG)
        krc_point_doubt_topic(point, f->topic, KRC_LASTING,
                              "the list of the files of %s-%d was damaged or lost", f->topic,
                              (int)f->log->partition);
    else
        krc_point_doubt_topic(point, f->topic, KRC_LASTING,
                              "the file with offsets %lld to %lld of %s-%d was damaged or lost",
                              (long long)f->offsets.from, (long long)f->offsets.to - 1, f->topic,
                              (int)f->log->partition);
    return krc_point_doubt_of(point, f->topic) == NULL;
}

static bool is_being_repaired(const void *repairing, const char *topic, int32_t partition)
{
    const struct krc_repairing *r = repairing;
    const size_t *at = krc_partition_map_find(&r->by_name, topic, partition);
    return at != NULL && !r->partitions[*at].is_left;
}

/* Each mended history reaches as far as its points need. */
static struct krc_found_log find_mended_log(const void *repairing, const struct krc_point_log *log)
{
    const struct krc_repairing *r = repairing;
    const struct krc_mended_partition *p =
        &r->partitions[*krc_partition_map_find(&r->by_name, log->topic, log->partition)];
    for (const struct krc_mended_history *h = p->histories; h < p->histories + p->count; h++)
        if (h->number == log->history && krc_is_other_topic(&h->topic_id, &log->topic_id))
            return (struct krc_found_log){NULL, KRC_NO_LOG};
    return (struct krc_found_log){NULL, KRC_NO_END};
}

static int doubt_if_hit(struct krc_repairing *r, struct krc_saved_point *point, bool is_newest)
{
    const struct krc_point_evidence evidence = {is_being_repaired, r, &r->damage,
                                                .find = find_mended_log, r};
    const struct krc_point_name name = krc_point_name(point->id);
    size_t known = point->doubt_count;
    KRC_AUTO_PTR(free) char *text = NULL;
    (void)is_newest;
    if (krc_judge_point(point, &evidence, doubt_lost_records, point))
        return krc_fail_nomem(r->error, sizeof *point->doubts);
    if (point->doubt_count == known)
        return 0;
    const char *first = point->doubts[known].topic;
    KRC_TRY(krc_point_print(point, &text, r->error));
    KRC_TRY(krc_repair_put(r, name.text, krc_bytes_of(text)));
    KRC_TRY(krc_repair_step(r, KRC_IN_TOPIC(first, .file = krc_repair_path(r, name.text).text),
                            "put a note into point %lld that it lacks records of topic %s",
                            (long long)point->id, first));
    return 0;
}

static int note_mended_losses(struct krc_repairing *r, const struct krc_mended_partition *p,
                              const struct krc_mended_history *h)
{
    for (const struct krc_mended_loss *loss = h->losses; loss < h->losses + h->loss_count; loss++) {
        char text[KRC_TOPIC_NAME_MAX + 200];
        const struct krc_damaged_range range = {h->topic,
                                                h->partition,
                                                h->number,
                                                {loss->from, loss->to},
                                                loss->is_new ? KRC_LOST_FILE : KRC_LOST_OFFSETS,
                                                text};
        snprintf(text, sizeof text,
                 "offsets %lld to %lld of %s-%d are gone: no sound file has them, and the cluster "
                 "no longer has them as they were",
                 (long long)loss->from, (long long)loss->to - 1, h->topic, (int)h->partition);
        KRC_TRY(krc_repair_note_damage(r, &r->damage, p, range));
        if (loss->is_new)
            KRC_TRY(KRC_REPAIR_FINDS(r, OFFSETS_LOST,
                                     KRC_IN_OFFSETS(h->topic, h->partition, loss->from, loss->to),
                                     "%s", text));
    }
    return KRC_OK;
}

/* ---- The mark of the newest point ------------------------------------------------------------ */

static int64_t newest_listed_point(const struct krc_repairing *r, bool must_be_sound)
{
    const struct krc_listing names =
        krc_listing_part(&r->listing, (struct krc_listing){.prefix = KRC_POINTS});
    for (const struct krc_entry *e = names.entries; e < names.entries + names.count; e++)
        if (krc_point_id_of(e->name) > 0 &&
            (!must_be_sound || krc_listing_find(&r->damaged, e->name) == NULL))
            return krc_point_id_of(e->name);
    return 0;
}

/* "latest" must not silently mean an earlier point. */
static int mend_mark(struct krc_repairing *r)
{
    char text[sizeof(struct krc_point_name) + 80];
    struct krc_point_mark mark;
    KRC_TRY(krc_points_read_mark(r->storage, &mark, r->error));
    int64_t sound = newest_listed_point(r, true);
    int64_t newest = krc_greatest(mark.id, newest_listed_point(r, false));
    if (newest == sound)
        return KRC_OK;
    snprintf(text, sizeof text, "%s\nthe later point %lld was damaged or lost",
             sound > 0 ? krc_point_name(sound).text : "", (long long)newest);
    KRC_TRY(krc_repair_put(r, KRC_NEWEST_POINT, krc_bytes_of(text)));
    return krc_repair_step(r, KRC_IN_TOPIC("", .file = krc_repair_path(r, KRC_NEWEST_POINT).text),
                           "put a note into %s that point %lld is gone",
                           krc_repair_path(r, KRC_NEWEST_POINT).text, (long long)newest);
}

static int report_lost_points(struct krc_repairing *r)
{
    struct krc_point_mark mark;
    KRC_TRY(krc_points_read_mark(r->storage, &mark, r->error));
    for (size_t i = 0; i <= r->damaged.count; i++) {
        int64_t id = i < r->damaged.count ? krc_point_id_of(r->damaged.entries[i].name) : mark.id;
        if (id > 0 && (i < r->damaged.count || id > newest_listed_point(r, false)))
            KRC_TRY(KRC_REPAIR_FINDS(
                r, POINT_DAMAGED, KRC_NOWHERE,
                "restore point %lld is gone, but its records are still in the backup",
                (long long)id));
    }
    if (newest_listed_point(r, true) > 0 || (r->manifest != NULL && mark.id == 0))
        return KRC_OK;
    return KRC_REPAIR_FINDS(r, WARNING, KRC_NOWHERE,
                            "no restore point is left, so --keep will delete the records that the "
                            "cluster no longer has; to restore them first, use --point none");
}

/* ---- Saved settings and groups --------------------------------------------------------------- */

/* Nothing says how many replicas the topic had. */
static int print_from_point(const struct krc_saved_point *point, const struct krc_point_log *log,
                            char **text, krc_error *error)
{
    struct krc_saved_topic saved = {log->topic, log->partitions, .id = log->topic_id,
                                    .settings = *krc_point_settings(point, log)};
    int rc = krc_saved_add_offsets(&saved, log->topic, point->offsets, error);
    if (rc >= 0)
        rc = krc_saved_topic_print(&saved, text, error);
    krc_committed_list_free(saved.offsets);
    return rc;
}

static int restore_saved_file(struct krc_repairing *r, const struct krc_saved_point *point,
                              const struct krc_point_log *log)
{
    char name[KRC_FILE_NAME_MAX];
    KRC_AUTO_PTR(free) char *text = NULL;
    const size_t *at = krc_partition_map_find(&r->by_name, log->topic, log->partition);
    if (at == NULL || !r->partitions[*at].lacks_saved_file || log->partitions == 0 ||
        krc_point_settings(point, log) == NULL)
        return KRC_OK;
    r->partitions[*at].lacks_saved_file = false;
    snprintf(name, sizeof name, KRC_SAVED_NAME, log->topic);
    KRC_TRY(print_from_point(point, log, &text, r->error));
    KRC_TRY(krc_repair_put(r, name, krc_bytes_of(text)));
    return krc_repair_step(r, KRC_IN_TOPIC(log->topic, .file = krc_repair_path(r, name).text),
                           "%s %s from point %lld", krc_rebuilding(r),
                           krc_repair_path(r, name).text, (long long)point->id);
}

static int restore_saved_files(struct krc_repairing *r, struct krc_saved_point *point,
                               bool is_newest)
{
    (void)is_newest;
    for (size_t i = 0; i < point->log_count; i++)
        KRC_TRY(restore_saved_file(r, point, &point->logs[i]));
    return 0;
}

/* The marker of a topic's file, if that is gone; else "". */
static struct krc_object_name marker_of_lost(const struct krc_repairing *r, const char *topic)
{
    struct krc_object_name name = krc_saved_name(topic), marker;
    snprintf(marker.text, sizeof marker.text, KRC_SAVED_MARKER, topic);
    if (krc_is_sound_object(r, name.text) ||
        (!krc_is_sound_object(r, marker.text) && krc_listing_find(&r->damaged, name.text) == NULL))
        marker.text[0] = '\0';
    return marker;
}

static int mend_saved_files(struct krc_repairing *r)
{
    bool lacks_any = false;
    for (struct krc_mended_partition *p = r->partitions; p < r->partitions + r->count; p++)
        lacks_any |= p->lacks_saved_file =
            !p->is_left && p->partition == 0 && marker_of_lost(r, p->topic).text[0] != '\0';
    KRC_TRY(lacks_any ? each_sound_point(r, restore_saved_files) : KRC_OK);
    for (const struct krc_mended_partition *p = r->partitions; p < r->partitions + r->count; p++) {
        if (!p->lacks_saved_file)
            continue;
        KRC_TRY(krc_repair_set_aside(r, marker_of_lost(r, p->topic).text, "its file is gone"));
        KRC_TRY(
            KRC_REPAIR_FINDS(r, SETTINGS_MISSING, KRC_IN_TOPIC(p->topic),
                             "the saved settings of topic %s are gone, and no point has them; if "
                             "the topic exists, the next backup saves them again",
                             p->topic));
    }
    return KRC_OK;
}

int krc_repair_points(struct krc_repairing *r)
{
    for (const struct krc_mended_partition *p = r->partitions; p < r->partitions + r->count; p++)
        for (size_t i = 0; !p->is_left && i < p->count; i++)
            KRC_TRY(note_mended_losses(r, p, &p->histories[i]));
    KRC_TRY(each_sound_point(r, doubt_if_hit));
    KRC_TRY(report_lost_points(r));
    KRC_TRY(mend_mark(r));
    return mend_saved_files(r);
}
