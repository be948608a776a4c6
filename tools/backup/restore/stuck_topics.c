/*
 * Takes stuck topics out of a standby's plan.
 *
 * There are no separate rules for being stuck: a topic is stuck if the plan's checks have found that the
 * target refuses it, or that it would end with other records than the backup.
 */
#include "backup/restore/stuck_topics.h"

#include "backup/restore/settings.h"
#include "util/cleanup.h"

static int by_topic_name(const void *name, const void *topic)
{
    return strcmp(name, ((const struct krc_restore_topic *)topic)->name);
}

static struct krc_restore_topic *topic_of_finding(const krc_restore *r, const struct krc_finding *f)
{
    return f->topic == NULL
               ? NULL
               : bsearch(f->topic, r->topics, r->topic_count, sizeof *r->topics, by_topic_name);
}

static bool stops_topic(const struct krc_finding *f)
{
    return f->kind == KRC_FOUND_TARGET_REFUSES || f->kind == KRC_FOUND_RECORDS_DIFFER;
}

/* ---- Findings -------------------------------------------------------------------------------- */

/* A run that only finishes an interrupted point leaves the verdict to the newest point. */
static int name_stuck_topic(krc_restore *r, const struct krc_restore_topic *t,
                            const struct krc_finding *why)
{
    bool is_final = !r->backup.is_interim;
    bool needs_deletion = why->kind == KRC_FOUND_RECORDS_DIFFER;
    return krc_report(&r->findings, is_final ? KRC_FOUND_NOT_CONSISTENT : KRC_FOUND_WARNING,
                      KRC_IN_TOPIC(t->name), r->error,
                      "topic %s cannot follow the backup, and is left as it is, with its groups' "
                      "offsets: %s%s",
                      t->to_name, why->message,
                      needs_deletion ? "; if you no longer need its records, delete the topic in "
                                       "the standby cluster, and the next run restores it anew"
                                     : "");
}

/* Notes and warnings about a stuck topic describe work that will not be done. */
static int report_again(krc_restore *r, const struct krc_finding *f)
{
    const struct krc_restore_topic *t = topic_of_finding(r, f);
    const struct krc_spot spot = {f->topic, f->partition, f->from, f->to, f->file, f->group};
    if (t != NULL && t->is_stuck && (stops_topic(f) || f->severity < KRC_FINDING_INCOMPLETE))
        return KRC_OK;
    return krc_report(&r->findings, (enum krc_found)f->kind, spot, r->error, "%s", f->message);
}

/* ---- The plan -------------------------------------------------------------------------------- */

/* The groups still point into the old lists of topics and partitions. */
static void drop_stuck_offsets(krc_restore *r)
{
    size_t count = 0;
    for (size_t i = 0; i < r->group_count; i++) {
        struct krc_restore_group g = r->groups[i];
        ptrdiff_t index = g.partition - g.topic->partitions;
        g.topic = bsearch(g.topic->name, r->topics, r->topic_count, sizeof *g.topic, by_topic_name);
        if (g.topic == NULL)
            continue;
        g.partition = &g.topic->partitions[index];
        r->groups[count++] = g;
    }
    r->group_count = count;
}

static int move_stuck_topics_to_end(krc_restore *r)
{
    const struct krc_restore_topic *old = r->topics;
    size_t total = r->topic_count;
    struct krc_restore_topic *topics = krc_arena_take(&r->arena, total * sizeof *topics);
    struct krc_restore_partition *all = krc_arena_take(&r->arena, r->count * sizeof *all);
    if (topics == NULL || all == NULL)
        return krc_fail_nomem(r->error, r->count * sizeof *all);
    r->topics = topics;
    r->partitions = all;
    r->topic_count = r->count = 0;
    for (size_t i = 0; i < total; i++) {
        size_t place = old[i].is_stuck ? total - ++r->stuck_count : r->topic_count++;
        struct krc_restore_topic *t = &topics[place];
        *t = old[i];
        t->call = &r->calls[place];
        if (!t->is_stuck) {
            t->partitions = memcpy(&all[r->count], t->partitions, t->count * sizeof *all);
            r->count += t->count;
        }
    }
    drop_stuck_offsets(r);
    return KRC_OK;
}

int krc_restore_leave_stuck_topics(krc_restore *r)
{
    if (!krc_restore_conflicts_with_target(r))
        return KRC_OK;
    KRC_AUTO(krc_findings_clear) struct krc_findings before = r->findings;
    r->findings = (struct krc_findings){before.parent, .is_strict = before.is_strict};
    krc_findings_clear(&r->held);
    const struct krc_finding *f;
    for (size_t i = 0; (f = krc_finding_at(&before, i)) != NULL; i++) {
        struct krc_restore_topic *t = topic_of_finding(r, f);
        if (t != NULL && !t->is_stuck && stops_topic(f)) {
            t->is_stuck = true;
            KRC_TRY(name_stuck_topic(r, t, f));
        }
    }
    for (size_t i = 0; (f = krc_finding_at(&before, i)) != NULL; i++)
        KRC_TRY(report_again(r, f));
    return move_stuck_topics_to_end(r);
}

int krc_restore_suggest_standby(krc_restore *r)
{
    const struct krc_finding *f;
    for (size_t i = 0; (f = krc_finding_at(&r->findings, i)) != NULL; i++) {
        const struct krc_restore_topic *t = topic_of_finding(r, f);
        if (t != NULL && t->earlier.was_restored && stops_topic(f))
            return KRC_REPORT(r, WARNING, KRC_NOWHERE,
                              "if the target is a standby, add %s: topics then follow added "
                              "partitions, changed settings and new full copies, and a topic that "
                              "cannot follow does not stop the others",
                              r->standby_label);
    }
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        if (t->earlier.was_restored && !t->converges &&
            !krc_settings_include(&t->settings, &t->wanted))
            return KRC_REPORT(r, NOTE, KRC_NOWHERE,
                              "with %s, restored topics follow the backup's settings",
                              r->standby_label);
    return KRC_OK;
}
