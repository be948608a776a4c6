/*
 * Decides whether a restore point would restore with exit status 0.  Whatever the caller has not
 * examined is assumed to be sound.
 */
#include "backup/points/judge.h"

#include "base/topic_partition.h"

struct trial {
    const struct krc_saved_point *point;
    const struct krc_point_evidence *evidence;
    krc_flaw_fn *each;
    void *arg;
    int result; /* of `each` */
};

static void pass_flaw(struct trial *t, struct krc_flaw flaw)
{
    flaw.point = t->point;
    if (t->result == 0)
        t->result = t->each(t->arg, &flaw);
}

static bool is_judged(const struct trial *t, const char *topic, int32_t partition)
{
    const struct krc_point_evidence *e = t->evidence;
    return e->selects == NULL || e->selects(e->selection, topic, partition);
}

/* ---- Doubts ---------------------------------------------------------------------------------- */

/* A point may have no log of a topic that it doubts. */
static bool is_topic_judged(const struct trial *t, const char *topic)
{
    for (size_t i = 0; i < t->point->log_count; i++)
        if (strcmp(t->point->logs[i].topic, topic) == 0 &&
            is_judged(t, topic, t->point->logs[i].partition))
            return true;
    return is_judged(t, topic, 0);
}

static void judge_doubts(struct trial *t)
{
    const struct krc_saved_point *p = t->point;
    bool is_whole =
        p->scope > (t->evidence->ignores_groups ? KRC_DOUBTS_GROUPS : KRC_DOUBTS_TOPICS);
    if (is_whole)
        pass_flaw(t, (struct krc_flaw){KRC_FLAW_DOUBT, .reason = p->reason});
    for (size_t i = 0; i < p->doubt_count; i++) {
        const struct krc_doubt *d = &p->doubts[i];
        if (is_whole ? strstr(p->reason, d->reason) != NULL : krc_is_every_topic(d->topic))
            continue;
        if (krc_is_every_topic(d->topic))
            pass_flaw(t, (struct krc_flaw){KRC_FLAW_DOUBT, .reason = d->reason});
        else if (is_topic_judged(t, d->topic))
            pass_flaw(t, (struct krc_flaw){KRC_FLAW_DOUBT, .topic = d->topic, .reason = d->reason});
    }
}

/* ---- Logs ------------------------------------------------------------------------------------ */

static struct krc_found_log find_judged_log(const struct krc_point_evidence *e,
                                            const struct krc_point_log *log)
{
    if (e->find != NULL)
        return e->find(e->logs, log);
    if (e->manifest == NULL)
        return (struct krc_found_log){NULL, KRC_NO_END};
    const struct krc_manifest_history *h = krc_history_of_log(e->manifest, log);
    if (h == NULL)
        return (struct krc_found_log){NULL, KRC_NO_LOG};
    return (struct krc_found_log){h, h->is_read_as_log || h->unreadable != NULL ? KRC_NO_END
                                                                                : h->account.to};
}

/* To expire a point's oldest records is like retention.  To expire those after it, too, leaves a state
 * that the cluster never had. */
static bool has_expired_beyond(const struct krc_manifest_history *h, int64_t until)
{
    for (size_t i = 0; i < h->expired.count; i++)
        if (h->expired.list[i].from < until && until < h->expired.list[i].reach)
            return true;
    return false;
}

static void pass_log_flaw(struct trial *t, enum krc_flaw_kind kind, const struct krc_point_log *log,
                          int64_t from)
{
    pass_flaw(t,
              (struct krc_flaw){kind, .topic = log->topic, log, {from, krc_log_needed_until(log)}});
}

static void judge_log(struct trial *t, const struct krc_point_log *log)
{
    const struct krc_found_log found = find_judged_log(t->evidence, log);
    const struct krc_offset_range needs = krc_log_needs(log);
    if (log->may_lack_tombstones)
        pass_log_flaw(t, KRC_FLAW_TOMBSTONES, log, needs.from);
    if (found.end == KRC_NO_LOG && krc_log_needed_until(log) > 0)
        pass_log_flaw(t, KRC_FLAW_NO_LOG, log, needs.from);
    if (found.end >= 0 && found.end < needs.to)
        pass_log_flaw(t, KRC_FLAW_SHORT_LOG, log, found.end);
    if (found.history != NULL && needs.from < needs.to &&
        has_expired_beyond(found.history, needs.to))
        pass_log_flaw(t, KRC_FLAW_EXPIRED, log, needs.from);
}

/* ---- Damage ---------------------------------------------------------------------------------- */

static bool find_needs(const struct trial *t, const struct krc_point_log *log, int32_t history,
                       struct krc_offset_range *needs)
{
    const struct krc_manifest *m = t->evidence->manifest;
    const struct krc_manifest_history *h =
        m != NULL ? krc_manifest_find(m, log->topic, log->partition, history) : NULL;
    if (h != NULL)
        return krc_point_needs_of(t->point, h, needs);
    *needs = krc_log_needs(log);
    return history == log->history;
}

/* A restore also reads the files below the log start.  A loss that spoils a point is a doubt already if
 * it is in a repartition topic, which Kafka Streams purges all the time (late_losses.h). */
static void judge_damage(struct trial *t, const struct krc_damaged_range *d)
{
    const struct krc_point_log *log = krc_point_find_log(t->point, d->topic, d->partition);
    struct krc_offset_range needs;
    if (log == NULL || !is_judged(t, d->topic, d->partition) ||
        !find_needs(t, log, d->history, &needs))
        return;
    bool is_file = d->cause == KRC_DAMAGED_FILE || d->cause == KRC_UNPUBLISHED;
    if (is_file ? d->offsets.from < needs.to
                : krc_ranges_overlap(d->offsets, needs) &&
                      (d->cause == KRC_LOST_FILE || !krc_has_repartition_name(d->topic)))
        pass_flaw(t, (struct krc_flaw){is_file ? KRC_FLAW_FILE : KRC_FLAW_LOSS, .topic = log->topic,
                                       log, d->offsets, d});
}

/* ---- Points ---------------------------------------------------------------------------------- */

int krc_judge_point(const struct krc_saved_point *point, const struct krc_point_evidence *e,
                    krc_flaw_fn *each, void *arg)
{
    struct trial t = {point, e, each, .arg = arg};
    judge_doubts(&t);
    for (size_t i = 0; i < point->log_count; i++)
        if (is_judged(&t, point->logs[i].topic, point->logs[i].partition))
            judge_log(&t, &point->logs[i]);
    for (size_t i = 0; e->damage != NULL && i < e->damage->count; i++)
        judge_damage(&t, &e->damage->ranges[i]);
    return t.result;
}

static int keep_first_flaw(void *first, const struct krc_flaw *flaw)
{
    *(struct krc_flaw *)first = *flaw;
    return true;
}

bool krc_point_is_good(const struct krc_saved_point *point, const struct krc_point_evidence *e,
                       struct krc_flaw *first)
{
    return krc_judge_point(point, e, keep_first_flaw, first) == 0;
}

static bool needs_staged_file(const struct krc_manifest_history *h, int64_t until)
{
    for (size_t i = 0; i < h->file_count; i++)
        if (h->files[i].state == KRC_ARCHIVED_STAGED && h->files[i].row.first_offset < until)
            return true;
    return false;
}

bool krc_point_is_ahead(const struct krc_saved_point *point, const struct krc_point_evidence *e)
{
    const struct trial t = {point, .evidence = e};
    for (size_t i = 0; i < point->log_count; i++) {
        const struct krc_point_log *log = &point->logs[i];
        const struct krc_found_log found = find_judged_log(e, log);
        int64_t until = krc_log_needed_until(log);
        if (log->history > 0 && is_judged(&t, log->topic, log->partition) &&
            (found.end < until ||
             (found.history != NULL && needs_staged_file(found.history, until))))
            return true;
    }
    return false;
}

static bool is_good_by_itself(const struct krc_saved_point *point, const struct krc_point_log *log)
{
    return !log->may_lack_tombstones && krc_point_is_proven_in(point, log->topic);
}

bool krc_point_supersedes(const struct krc_saved_point *later,
                          const struct krc_saved_point *earlier)
{
    for (size_t i = 0; i < earlier->log_count; i++) {
        const struct krc_point_log *then = &earlier->logs[i];
        const struct krc_point_log *now = krc_point_find_log(later, then->topic, then->partition);
        if (!krc_point_continues(later, then) || now->history != then->history ||
            (is_good_by_itself(earlier, then) && !is_good_by_itself(later, now)))
            return false;
    }
    return later->reason[0] == '\0' || earlier->reason[0] != '\0';
}
