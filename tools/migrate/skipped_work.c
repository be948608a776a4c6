/*
 * Checks a migration's plan for the remains of a rehearsal, and for metadata that counts offsets.
 *
 * A rehearsal leaves the same state as a real move whose consumers have started.  Only the user can
 * tell them apart, so these checks make the plan incomplete, and change no offset.
 */
#include "migrate/skipped_work.h"

#include <string.h>

#include "admin/groups/offset_map.h"
#include "migrate/applying.h"
#include "migrate/match/settings.h"

/* A group that has passed more offsets than this is assumed to have passed records, too. */
enum { PASSED_MARKERS_MAX = 16 };

#define DOUBT(m, row, error, ...)                                                              \
    krc_report(&(m)->doubts, KRC_FOUND_OFFSET_UNSAFE,                                          \
               KRC_IN_PARTITION((row)->topic, (row)->partition, .group = (row)->group), error, \
               __VA_ARGS__)

static const char *metadata_in_target(const krc_plan *plan, const struct krc_change *c)
{
    const struct krc_committed *old =
        krc_committed_find(plan->old_offsets, c->group, c->topic, c->partition);
    return old != NULL && old->metadata != NULL ? old->metadata : "";
}

/* ---- Offsets that an earlier run has moved --------------------------------------------------- */

static int has_passed_records(krc *logs, const struct krc_change *c, krc_error *error)
{
    int64_t passed = c->old_offset - c->new_offset;
    struct krc_spacing spacing = {c->new_offset, .span = passed};
    if (passed <= 0 || passed > PASSED_MARKERS_MAX || logs == NULL)
        return passed > 0;
    KRC_TRY(krc_spacing_read_copy(&spacing, logs, c->topic, c->partition, error));
    return spacing.records > 0 || spacing.copied < passed;
}

/* Parallel Consumer also makes progress while its committed offset stands still. */
static int has_other_map(const krc_plan *plan, const struct krc_planned *p, krc_error *error)
{
    const char *metadata = metadata_in_target(plan, &p->change);
    int64_t span;
    if (p->change.old_offset != p->change.new_offset ||
        (p->metadata != NULL && strcmp(metadata, p->metadata) == 0))
        return 0;
    KRC_TRY(krc_offset_map_span(metadata, &span, error));
    return span > 0;
}

static int check_moved_earlier(krc *logs, const krc_plan *plan, const struct krc_planned *p,
                               krc_error *error)
{
    struct krc_migration_state *m = plan->state;
    const struct krc_change *c = &p->change;
    if (strstr(c->migration->evidence, KRC_LOG_END_IS_RIGHT) != NULL)
        return KRC_OK; /* krc has advised moving it on */
    int rc = krc_doubt_if_unreadable(has_passed_records(logs, c, error));
    if (rc == 0)
        rc = has_other_map(plan, p, error);
    if (rc <= 0)
        return rc;
    return DOUBT(m, c, error,
                 "group %s is at offset %lld of %s-%d in the target%s, but an earlier run moved it "
                 "to %lld; if that was a rehearsal, the group will skip what it has read since: "
                 "stop it, and migrate it again with %s and a new report",
                 c->group, (long long)c->old_offset, c->topic, (int)c->partition,
                 c->old_offset == c->new_offset ? " with later records marked as finished" : "",
                 (long long)c->new_offset, m->advice.force);
}

/* ---- Offsets that only the target has -------------------------------------------------------- */

struct leftover_check {
    krc_admin *source;
    const krc_plan *plan;
    /* For each group and topic in the target, the index of a change, as the offset of partition 0. */
    krc_committed_list *topics;
    const char *group; /* the source's group that `offsets` belong to, or NULL */
    krc_committed_list *offsets;
    krc_error *error;
};

static int index_moved_topics(struct leftover_check *l)
{
    if ((l->topics = krc_committed_list_new()) == NULL)
        return krc_fail_nomem(l->error, sizeof *l->topics);
    for (size_t i = 0; i < l->plan->count; i++) {
        const struct krc_change *c = &l->plan->list[i].change;
        const struct krc_committed row = krc_committed_of(c->group, c->topic, 0, (int64_t)i);
        if (c->status != KRC_CHANGE_SKIPPED && c->status != KRC_CHANGE_NOT_FOUND)
            KRC_TRY(krc_committed_add(l->topics, &row, l->error));
    }
    return KRC_OK;
}

/* The caller may have selected only some of the group's offsets, so the source is asked.  It can tell
 * only if it has the offset that is being moved. */
static int lacks_offset_in_source(struct leftover_check *l, const struct krc_migration *moved,
                                  int32_t partition)
{
    if (l->group == NULL || strcmp(l->group, moved->group) != 0) {
        krc_committed_list_free(l->offsets);
        l->group = moved->group;
        KRC_TRY(krc_doubt_if_unreadable(
            krc_admin_fetch_offsets(l->source, l->group, NULL, &l->offsets, NULL, l->error)));
    }
    const struct krc_committed *row =
        krc_committed_find(l->offsets, l->group, moved->topic, partition);
    return (row == NULL || row->offset < 0) &&
           krc_committed_find(l->offsets, l->group, moved->topic, moved->partition) != NULL;
}

static int check_leftover(struct leftover_check *l, const struct krc_committed *old)
{
    struct krc_migration_state *m = l->plan->state;
    if (old->offset <= 0 ||
        krc_planned_find(l->plan, old->group, old->topic, old->partition) != NULL)
        return KRC_OK;
    if (l->topics == NULL)
        KRC_TRY(index_moved_topics(l));
    const struct krc_committed *moved = krc_committed_find(l->topics, old->group, old->topic, 0);
    int rc = moved == NULL
                 ? 0
                 : lacks_offset_in_source(l, &m->entries[moved->offset].found, old->partition);
    if (rc <= 0)
        return rc;
    struct krc_suggested s = {0};
    char command[KRC_COMMAND_SIZE];
    (void)krc_suggested_add(&s, old->group, old->topic, old->partition);
    return DOUBT(m, old, l->error,
                 "group %s is at offset %lld of %s-%d in the target, but has no offset for that "
                 "partition in the source; if a rehearsal has left it, the group will skip the "
                 "earlier records: remove it with %s",
                 old->group, (long long)old->offset, old->topic, (int)old->partition,
                 krc_suggest_delete(&s, &m->target, command));
}

int krc_check_rehearsal(krc_admin *source, const krc_admin *target, const krc_plan *plan,
                        krc_error *error)
{
    const struct krc_migration_state *m = plan->state;
    if (m->stays_in_store)
        return KRC_OK;
    for (const struct krc_planned *p = plan->list; p < plan->list + plan->count; p++)
        if (p->change.status == KRC_CHANGE_APPLIED_EARLIER)
            KRC_TRY(check_moved_earlier(target->logs[KRC_READ_COMMITTED], plan, p, error));
    struct leftover_check l = {source, plan, .error = error};
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < krc_committed_count(plan->old_offsets); i++)
        rc = check_leftover(&l, krc_committed_at(plan->old_offsets, i));
    krc_committed_list_free(l.topics);
    krc_committed_list_free(l.offsets);
    return rc;
}

/* ---- Offset maps ----------------------------------------------------------------------------- */

static bool gets_source_metadata(const krc_plan *plan, const struct krc_planned *p)
{
    const struct krc_change *c = &p->change;
    if (p->metadata == NULL || c->status == KRC_CHANGE_NOT_FOUND)
        return false;
    return c->status != KRC_CHANGE_APPLIED_EARLIER ||
           (c->old_offset == c->new_offset &&
            strcmp(metadata_in_target(plan, c), p->metadata) == 0);
}

static int is_map_misplaced(const krc_admin *source, const krc_admin *target,
                            const struct krc_planned *p, krc_error *error)
{
    const struct krc_migration *found = p->change.migration;
    struct krc_spacing copy = {.from = found->offset};
    KRC_TRY(krc_offset_map_span(p->metadata, &copy.span, error));
    if (copy.span == 0)
        return 0;
    if (found->verdict == KRC_VERDICT_SAME || source->logs[KRC_READ_COMMITTED] == NULL ||
        target->logs[KRC_READ_COMMITTED] == NULL)
        return found->offset != found->committed;
    KRC_TRY(krc_spacing_read_copy(&copy, target->logs[KRC_READ_COMMITTED], found->to_topic,
                                  found->partition, error));
    struct krc_spacing original = {found->committed, copy.span, .copied = copy.copied};
    KRC_TRY(krc_spacing_read(&original, source->logs[KRC_READ_COMMITTED], found->topic,
                             found->partition, error));
    return krc_spacing_differs(&original, &copy);
}

/* The consumer then repeats the finished records, instead of skipping unfinished ones. */
static void drop_offset_map(const krc_admin *source, struct krc_planned *p)
{
    const struct krc_change *c = &p->change;
    p->metadata = "";
    krc_admin_report(
        source->config, KRC_FOUND_NOTE, KRC_IN_PARTITION(c->topic, c->partition, .group = c->group),
        "group %s gets its offset of %s-%d without Parallel Consumer's map of finished "
        "offsets, which may not fit the copy, so it may repeat finished records",
        c->group, c->topic, (int)c->partition);
}

int krc_check_offset_maps(const krc_admin *source, const krc_admin *target, krc_plan *plan,
                          krc_error *error)
{
    struct krc_migration_state *m = plan->state;
    for (struct krc_planned *p = plan->list; p < plan->list + plan->count; p++) {
        const struct krc_change *c = &p->change;
        int rc = gets_source_metadata(plan, p)
                     ? krc_doubt_if_unreadable(is_map_misplaced(source, target, p, error))
                     : 0;
        if (rc == 1 && m->is_of_file)
            rc = krc_report(&m->doubts, KRC_FOUND_OFFSET_UNSAFE,
                            KRC_IN_PARTITION(c->topic, c->partition), error,
                            "%s: the metadata is Parallel Consumer's map of finished offsets, and "
                            "the offsets of %s-%d are spaced differently in the copy: make it "
                            "empty in the output, or that consumer may skip records",
                            c->group, c->topic, (int)c->partition);
        else if (rc == 1 && c->status != KRC_CHANGE_APPLIED_EARLIER)
            drop_offset_map(source, p);
        else if (rc == 1)
            rc = DOUBT(m, c, error, KRC_OFFSET_MAP_WARNING, c->group, c->topic, (int)c->partition,
                       m->advice.drop_metadata);
        KRC_TRY(rc);
    }
    return KRC_OK;
}
