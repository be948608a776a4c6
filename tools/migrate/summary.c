/*
 * Counts the results of searches, and words the totals.
 */
#include "migrate/summary.h"

#include <string.h>

#include "admin/options.h"
#include "base/findings/findings.h"

#define SUM_UP(findings, ...) krc_tell(findings, KRC_FOUND_WARNING, KRC_NOWHERE, __VA_ARGS__)
#define GETS_ABORTED "would get %lld record%s that the source has aborted, or not yet committed"
#define ABORTED_CURE                                                     \
    "let it catch up in the source first, or copy the topic again with " \
    "isolation.level=read_committed"

const char krc_incomplete_copy[] = "it could miss unread records in the target";
const char krc_offset_not_found[] = "the offset of one of its partitions was not found in the copy";

struct krc_advice krc_advice_of(const krc_options *options)
{
    struct krc_advice a;
    snprintf(a.force, sizeof a.force, "%s", krc_option_label(options, KRC_OPTION_FORCE));
    snprintf(a.unread_max, sizeof a.unread_max, "%s",
             krc_option_label(options, KRC_OPTION_UNREAD_MAX));
    snprintf(a.drop_metadata, sizeof a.drop_metadata, "%s",
             krc_option_label(options, KRC_OPTION_DROP_METADATA));
    return a;
}

struct search_totals {
    size_t all, unfound, timed_out, incomplete, maybe_passing, partial, recalled; /* offsets */
    long long missing, not_copied;                                                /* records */
};

/* Of what an earlier run has found, only missing records cannot have changed. */
static void count_search(struct search_totals *t, const struct krc_migration *m, bool is_earlier)
{
    t->all++;
    t->unfound += m->verdict == KRC_VERDICT_NOT_FOUND;
    t->timed_out += m->error_code == KRC_E_TIMEOUT;
    t->incomplete += is_earlier ? m->missing > 0 : m->is_incomplete;
    t->maybe_passing += m->passed < 0;
    t->partial += m->is_partial;
    t->recalled += is_earlier && (m->is_incomplete || m->not_copied > 0);
    t->missing += m->missing > 0 ? m->missing : 0;
    t->not_copied += !is_earlier && m->not_copied > 0 ? m->not_copied : 0;
}

static void sum_up_timeouts(krc_findings *findings, const struct search_totals *t)
{
    if (t->timed_out > 0)
        SUM_UP(
            findings,
            "krc could not read the logs for %zu of %zu offsets, so their records may well be in "
            "the copy: check the brokers, and their remote storage if a topic is tiered, and run "
            "again",
            t->timed_out, t->all);
}

static void sum_up_passing(krc_findings *findings, const struct search_totals *t)
{
    if (t->maybe_passing > 0)
        SUM_UP(findings,
               "cannot tell for %zu of %zu offsets whether they skip records that exist only in "
               "the target: see the evidence for each partition",
               t->maybe_passing, t->all);
}

/* The records of several offsets cannot be added up: they may be the same. */
static void sum_up_not_copied(krc_findings *findings, const struct search_totals *t,
                              bool may_overlap)
{
    if (t->not_copied > 0 && may_overlap)
        SUM_UP(findings, "the copy does not have all unread records yet: keep the copier running");
    else if (t->not_copied > 0)
        SUM_UP(findings,
               "the copy does not have %lld of the unread records yet: keep the copier running",
               t->not_copied);
}

static void sum_up_incomplete(krc_findings *findings, const struct search_totals *t,
                              bool has_many_groups)
{
    if (t->incomplete > 0 && has_many_groups)
        SUM_UP(findings,
               "the copy is behind, or lacks unread records, for %zu of %zu offsets: see the "
               "evidence for each partition",
               t->incomplete, t->all);
    else if (t->missing > 0)
        SUM_UP(findings,
               "the copy is incomplete in %zu of %zu partitions: it is missing %lld of the group's "
               "unread records",
               t->incomplete, t->all, t->missing);
    else if (t->incomplete > 0)
        SUM_UP(findings,
               "the copy is behind the group, or may lack unread records, in %zu of %zu partitions",
               t->incomplete, t->all);
}

static void name_ahead(krc_findings *findings, const krc_plan *plan, bool has_many_groups,
                       const struct krc_advice *advice)
{
    const struct krc_change *c;
    char group[300] = "";
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++) {
        if (c->status != KRC_CHANGE_AHEAD)
            continue;
        if (has_many_groups)
            snprintf(group, sizeof group, "group %.280s: ", c->group);
        SUM_UP(findings,
               "%s%s-%d stays at offset %lld in the target, beyond the migrated offset %lld; that "
               "is right if the group has already read the records in between; otherwise %s moves "
               "it back, so that it reads them",
               group, c->topic, (int)c->partition, (long long)c->old_offset,
               (long long)c->new_offset, advice->force);
    }
}

static void name_aborted(krc_findings *findings, const krc_plan *plan)
{
    const struct krc_change *c;
    long long records = 0;
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++) {
        const struct krc_change *next = krc_plan_at(plan, i + 1);
        records += c->migration->aborted;
        if (records == 0 || (next != NULL && strcmp(next->group, c->group) == 0 &&
                             strcmp(next->topic, c->topic) == 0))
            continue;
        SUM_UP(findings, "in topic %s, group %s " GETS_ABORTED ": " ABORTED_CURE, c->topic,
               c->group, records, records == 1 ? "" : "s");
        records = 0;
    }
}

static void name_skipped(krc_findings *findings, const krc_plan *plan,
                         const struct krc_advice *advice)
{
    const struct krc_change *c, *last = NULL;
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++)
        if (c->status == KRC_CHANGE_SKIPPED &&
            (last == NULL || strcmp(last->group, c->group) != 0)) {
            if (c->warning == krc_incomplete_copy)
                SUM_UP(findings,
                       "group %s is left alone: %s; remove the cause, and run this again, or "
                       "move the group anyway with %s",
                       c->group, c->warning, advice->force);
            else if (c->warning == krc_offset_not_found)
                SUM_UP(findings,
                       "group %s is left alone: %s; remove the cause, and run this again; to move "
                       "only its other offsets, select their partitions, or add %s",
                       c->group, c->warning, advice->force);
            else
                SUM_UP(findings, "group %s is left alone: %s", c->group, c->warning);
            last = c;
        }
}

void krc_sum_up_migration(krc_findings *findings, const krc_plan *plan, bool has_many_groups,
                          const struct krc_advice *advice)
{
    struct search_totals t = {0};
    const struct krc_change *c;
    for (size_t i = 0; (c = krc_plan_at(plan, i)) != NULL; i++)
        count_search(&t, c->migration, c->status == KRC_CHANGE_APPLIED_EARLIER);
    sum_up_incomplete(findings, &t, has_many_groups);
    sum_up_not_copied(findings, &t, has_many_groups);
    sum_up_passing(findings, &t);
    sum_up_timeouts(findings, &t);
    if (t.partial > 0)
        SUM_UP(findings,
               "the check for missing records was cut short in %zu of %zu partitions: raise %s to "
               "compare all unread records",
               t.partial, t.all, advice->unread_max);
    if (t.recalled > 0)
        SUM_UP(findings,
               "the copy lacked records when an earlier run committed %zu of %zu partitions: to "
               "check and move them again, run without this report before the consumers start "
               "in the target",
               t.recalled, t.all);
    name_aborted(findings, plan);
    name_ahead(findings, plan, has_many_groups, advice);
    name_skipped(findings, plan, advice);
}

void krc_sum_up_undo(krc_findings *findings, const krc_plan *plan, const struct krc_advice *advice)
{
    size_t changed = 0, unknown = 0, count = krc_plan_count(plan);
    for (size_t i = 0; i < count; i++) {
        changed += krc_plan_at(plan, i)->status == KRC_CHANGE_AHEAD;
        unknown += krc_plan_at(plan, i)->status == KRC_CHANGE_NOT_FOUND;
    }
    name_skipped(findings, plan, advice);
    if (changed > 0)
        SUM_UP(findings,
               "%zu of %zu offsets have changed since the migration, and are not reverted; %s "
               "reverts them anyway, which discards any progress that the groups have made since",
               changed, count, advice->force);
    if (unknown > 0)
        SUM_UP(findings, "%zu of %zu offsets cannot be reverted: see the status of each", unknown,
               count);
}

/* A consumer with offsets of its own usually counts on getting each record once.  Like other findings
 * about a partition, this one also gets a warning for the readers of a table. */
static void name_unwanted(krc_findings *findings, const struct krc_translated *row)
{
    const struct krc_migration *m = row->migration;
    long long repeats = m->reprocessed - m->reprocessed_uncommitted;
    char what[128] = "may reprocess records", text[800];
    char cure[160] = "read the evidence before you use the output";
    if (m->verdict == KRC_VERDICT_NOT_FOUND || (m->aborted == 0 && (repeats == 0 || m->is_partial)))
        return;
    if (m->aborted > 0)
        snprintf(what, sizeof what, GETS_ABORTED, (long long)m->aborted,
                 m->aborted == 1 ? "" : "s");
    else if (repeats > 0)
        snprintf(what, sizeof what, "may reprocess up to %lld record%s", repeats,
                 repeats == 1 ? "" : "s");
    if (m->clean_offset >= 0)
        snprintf(cure, sizeof cure,
                 "use offset %lld instead, if the copier has finished, and nobody else has written "
                 "to the copy",
                 (long long)m->clean_offset);
    else if (m->aborted > 0)
        snprintf(cure, sizeof cure, ABORTED_CURE);
    snprintf(text, sizeof text, "%.150s: from offset %lld of %.249s-%d, the consumer %s: %s",
             row->place, (long long)m->offset, m->to_topic, (int)m->partition, what, cure);
    krc_tell(findings, KRC_FOUND_OFFSET_UNSAFE,
             KRC_IN_OFFSETS(m->topic, m->partition, m->committed, -1), "%s", text);
    SUM_UP(findings, "%s", text);
}

void krc_sum_up_translation(krc_findings *findings, const struct krc_translated *rows, size_t count,
                            const struct krc_advice *advice)
{
    struct search_totals t = {0};
    for (size_t i = 0; i < count; i++) {
        count_search(&t, rows[i].migration, false);
        name_unwanted(findings, &rows[i]);
    }
    if (t.unfound > 0)
        SUM_UP(findings, "%zu of %zu offsets were not found: nothing was written", t.unfound,
               count);
    else if (t.incomplete > 0)
        SUM_UP(findings,
               "the copy is behind, or lacks unread records, for %zu of %zu offsets: read the "
               "evidence before you use the output",
               t.incomplete, count);
    sum_up_passing(findings, &t);
    sum_up_timeouts(findings, &t);
    sum_up_not_copied(findings, &t, true);
    if (t.partial > 0)
        SUM_UP(findings,
               "the check for missing records was cut short for %zu of %zu offsets: raise %s to "
               "compare all unread records",
               t.partial, count, advice->unread_max);
}
