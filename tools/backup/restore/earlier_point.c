/*
 * Suggests an earlier restore point if the newest point lacks topics.
 *
 * An interrupted restore may have left no mark of its point.  But a plan for the earlier point shows
 * whether the target is what a restore of that point would have left.
 */
#include "backup/restore/earlier_point.h"

#include "backup/restore/fitting_points.h"
#include "backup/restore/point_tags.h"
#include "backup/restore/standby.h"
#include "base/clock.h"
#include "consumer/private.h"

enum { GONE_RECENTLY_MS = 7 * 24 * 60 * 60 * 1000 };

static bool has_gone_recently(const struct krc_gone_topic *topic)
{
    return krc_now_ms() - topic->gone_ms < GONE_RECENTLY_MS;
}

int krc_input_report_gone_topics(struct krc_restore_input *b, krc_error *error)
{
    const char *label = krc_option_label(b->options, KRC_OPTION_POINT);
    int64_t records = 0, better_point = 0;
    for (size_t i = 0; i < b->count; i++)
        records += b->parts[i].is_selected ? b->parts[i].records : 0;
    for (size_t i = 0; i < b->gone.count; i++) {
        const struct krc_gone_topic *t = &b->gone.list[i];
        if (t->had_records && t->last_point > better_point &&
            (t->fate != KRC_TOPIC_WAS_TRUNCATED || has_gone_recently(t)))
            better_point = t->last_point;
        bool warns = has_gone_recently(t) && /* a standby names other topics while they are stuck */
                     (t->fate == KRC_TOPIC_WAS_DELETED ||
                      !krc_option_number(b->options, KRC_OPTION_STANDBY));
        KRC_TRY(krc_report(
            b->findings, warns ? KRC_FOUND_WARNING : KRC_FOUND_NOTE, KRC_IN_TOPIC(t->name), error,
            "topic %s %s before point %lld; %s %lld restores it as it was before", t->name,
            t->fate == KRC_TOPIC_WAS_TRUNCATED   ? "was truncated"
            : t->fate == KRC_TOPIC_WAS_RECREATED ? "was recreated"
            : b->keeps_to_point                  ? "is left out: it was deleted"
                                                 : "was deleted",
            (long long)b->point.id, label, (long long)t->last_point));
    }
    if (records > 0 || better_point == 0)
        return KRC_OK;
    return krc_report(b->findings, KRC_FOUND_HISTORY_CHANGED, KRC_NOWHERE, error,
                      "the newest point has no record of the selected topics, because they were "
                      "truncated, deleted or recreated: use %s %lld",
                      label, (long long)better_point);
}

/* ---- An interrupted restore ------------------------------------------------------------------ */

struct trial_selection {
    const struct krc_restore_input *backup;
    int64_t point;
};

static bool is_in_trial(const void *selection, const char *topic, int32_t partition)
{
    const struct trial_selection *s = selection;
    const struct krc_gone_topic *gone = krc_gone_topic_named(&s->backup->gone, topic);
    return gone != NULL && gone->last_point == s->point &&
           s->backup->selects(s->backup->selection, topic, partition);
}

static bool has_other_records(const krc_restore *trial, const struct krc_restore_topic *t)
{
    const struct krc_finding *f;
    for (size_t i = 0; (f = krc_finding_at(&trial->findings, i)) != NULL; i++)
        if (f->topic != NULL && strcmp(f->topic, t->name) == 0 &&
            (f->kind == KRC_FOUND_TARGET_REFUSES || f->kind == KRC_FOUND_RECORDS_DIFFER))
            return true;
    return false;
}

/* Only a point of the target's own topic shows that. */
static bool lacks_its_groups(const struct krc_saved_point *newest, const krc_restore *trial,
                             const struct krc_restore_topic *t)
{
    const struct krc_point_log *log = krc_point_find_log(newest, t->to_name, 0);
    const struct krc_committed *row;
    bool has_groups = false;
    for (size_t i = 0; (row = krc_committed_at(newest->offsets, i)) != NULL; i++)
        if (strcmp(row->topic, t->to_name) == 0)
            return false;
    for (size_t i = 0; i < trial->group_count; i++)
        has_groups |= trial->groups[i].topic == t;
    return has_groups && log != NULL && krc_same_or_both_unknown(&log->topic_id, &t->facts.id);
}

/* Whether a restore of the newest point would have left the topic like this, too.  If that point has the
 * target's topic id, the topic is older than any such restore. */
static bool fits_newest_point(const krc_restore *r, const char *name)
{
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        if (strcmp(t->name, name) == 0)
            return krc_is_other_topic(&t->partitions->part->topic_id, &t->facts.id) &&
                   !has_other_records(r, t);
    return false;
}

/* A checkpoint shows that the restore has ended, as that of a standby has. */
static bool is_half_restored(const krc_restore *r, const krc_restore *trial,
                             const struct krc_restore_topic *t)
{
    bool has_begun = t->converges && !fits_newest_point(r, t->name);
    bool is_unfinished =
        t->converges && (t->changes.count > 0 || lacks_its_groups(&r->backup.point, trial, t));
    for (const struct krc_restore_partition *p = t->partitions; p < t->partitions + t->count; p++) {
        has_begun |= p->row.found > 0;
        is_unfinished |= p->row.found < p->row.records && !krc_has_checkpoint(p->part);
    }
    return !t->partitions->row.creates_topic && has_begun && is_unfinished &&
           !has_other_records(trial, t);
}

/* Repeated restores may have missed the last records of a topic that is deleted now. */
static int report_half_restored(krc_restore *r, krc_restore *trial)
{
    const char *label = krc_option_label(r->options, KRC_OPTION_POINT);
    struct krc_fitting_points fitting = {0};
    for (size_t i = 0; i < trial->topic_count; i++) {
        const struct krc_restore_topic *t = &trial->topics[i];
        int was_completed = krc_restore_was_completed(trial, t);
        KRC_TRY(was_completed);
        if (was_completed || !is_half_restored(r, trial, t))
            continue;
        if (fitting.count == 0)
            KRC_TRY(krc_restore_find_fitting_points(trial, 0, &fitting));
        if (fitting.is_finished && krc_restore_lacks_records(t) &&
            krc_gone_topic_named(&r->backup.gone, t->name)->fate == KRC_TOPIC_WAS_DELETED)
            continue;
        r->needs_point = true;
        if (fits_newest_point(r, t->name))
            KRC_TRY(KRC_REPORT(r, HISTORY_CHANGED, KRC_IN_TOPIC(t->name),
                               "topic %s seems to have an unfinished restore of point %lld or %s: "
                               "choose the point with %s",
                               t->to_name, (long long)r->backup.point.id, fitting.ids, label));
        else
            KRC_TRY(
                KRC_REPORT(r, HISTORY_CHANGED, KRC_IN_TOPIC(t->name),
                           "topic %s seems to have an unfinished restore, which the newest point "
                           "cannot continue: use %s %s, or whichever point that restore used",
                           t->to_name, label, fitting.ids));
    }
    return KRC_OK;
}

/* Until its first record, a restore has done nothing that binds the next one to its point. */
static bool continues_without_checkpoint(const krc_restore *r)
{
    bool has_begun = false, lacks_records = false;
    for (const struct krc_restore_partition *p = r->partitions; p < r->partitions + r->count; p++) {
        if (krc_has_checkpoint(p->part))
            return false;
        has_begun |= p->row.found > 0;
        lacks_records |= p->row.found < p->row.records;
    }
    return has_begun && lacks_records;
}

/* Without a tag, an interrupted restore of the newest point looks the same, and its command must continue it.
 * That does not apply with the option no-groups, which rules marks out. */
static int report_other_points(krc_restore *r)
{
    struct krc_fitting_points fitting;
    if (r->needs_point || !r->backup.keeps_to_point ||
        krc_option_text(r->options, KRC_OPTION_POINT) != NULL || !continues_without_checkpoint(r) ||
        krc_findings_first_failure(&r->findings) != NULL)
        return KRC_OK;
    int tag = krc_restore_read_tag(r);
    if (tag < 0 || tag == krc_tag_of_point(r->backup.point.id))
        return tag;
    KRC_TRY(krc_restore_find_fitting_points(r, tag, &fitting));
    if (fitting.count == 0) { /* its point has expired */
        tag = 0;
        KRC_TRY(krc_restore_find_fitting_points(r, tag, &fitting));
    }
    if (tag == 0 && (fitting.is_finished || fitting.count == 1))
        return KRC_OK;
    r->needs_point = tag != 0 || !krc_input_wants_groups(&r->backup);
    if (r->needs_point)
        return KRC_REPORT(
            r, HISTORY_CHANGED, KRC_NOWHERE,
            "the target has an unfinished restore of point %s: choose the point with %s",
            fitting.ids, krc_option_label(r->options, KRC_OPTION_POINT));
    return KRC_REPORT(r, TARGET_DIFFERS, KRC_NOWHERE,
                      "the target may have an unfinished restore of point %s; this run continues "
                      "to the newest point, unless you choose a point with %s",
                      fitting.ids, krc_option_label(r->options, KRC_OPTION_POINT));
}

/* 1: the target has the topic. */
static int is_in_target(krc_restore *r, const struct krc_gone_topic *topic)
{
    char name[KRC_TARGET_NAME_SIZE];
    struct krc_topic_facts facts = {0};
    struct krc_topic_call call = {KRC_TOPIC_LOOK_UP, name, .facts = &facts};
    for (size_t i = 0; i < r->topic_count; i++)
        if (strcmp(r->topics[i].name, topic->name) == 0)
            return !r->topics[i].partitions->row.creates_topic;
    krc_name_in_target(r->options, topic->name, name);
    KRC_TRY(krc_call_topics(r->client, &call, 1, &r->arena, r->error));
    return facts.partitions > 0;
}

/* The lowest point above `after` that is worth a trial, or 0. */
static int64_t next_trial_point(krc_restore *r, int64_t after)
{
    int64_t next = 0;
    for (size_t i = 0; i < r->backup.gone.count; i++) {
        const struct krc_gone_topic *t = &r->backup.gone.list[i];
        if (t->fate == KRC_TOPIC_WAS_TRUNCATED || t->last_point <= after ||
            (next > 0 && t->last_point >= next) || !has_gone_recently(t))
            continue;
        int is_there = is_in_target(r, t);
        KRC_TRY(is_there);
        next = is_there ? t->last_point : next;
    }
    return next;
}

/* A damaged earlier point is no fault of this restore. */
static bool is_fault_of_point(int rc)
{
    return rc == KRC_E_CORRUPT || rc == KRC_E_NOT_FOUND || rc == KRC_E_MISMATCH;
}

int krc_restore_check_interrupted(krc_restore *r, int (*plan)(krc_restore *trial),
                                  void (*discard)(krc_restore *trial))
{
    struct trial_selection selection = {&r->backup, 0};
    while ((selection.point = next_trial_point(r, selection.point)) > 0) {
        krc_restore *trial = malloc(sizeof *trial);
        if (trial == NULL)
            return krc_fail_nomem(r->error, sizeof *trial);
        *trial = (krc_restore){.backup = {.selects = is_in_trial,
                                          .selection = &selection,
                                          .given_point = selection.point},
                               .admin = r->admin,
                               .options = r->options,
                               .error = r->error};
        int rc = plan(trial);
        if (rc >= 0)
            rc = report_half_restored(r, trial);
        krc_store_close(trial->store);
        discard(trial);
        KRC_TRY(is_fault_of_point(rc) ? KRC_OK : rc);
    }
    return selection.point < 0 ? (int)selection.point : report_other_points(r);
}
