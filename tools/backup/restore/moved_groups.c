/*
 * Names the offsets that somebody has committed in a standby, each with the command that undoes it.
 *
 * They are not rewound, because the group's consumers may have processed the records there.
 */
#include "backup/restore/moved_groups.h"

#include "admin/committed.h"
#include "backup/restore/standby.h"
#include "base/shell.h"

int krc_restore_report_moved_group(krc_restore *r, const struct krc_restore_group *g,
                                   int64_t wanted)
{
    const struct krc_change *c = &g->change;
    return krc_report(
        &r->findings, krc_note_if_interim(&r->backup, KRC_FOUND_NOT_CONSISTENT),
        KRC_IN_PARTITION(g->topic->name, c->partition, .group = c->group), r->error,
        "group %s is further on in %s-%d in the standby than in the backup, and would skip "
        "records; %s rewinds all such groups, or run this on the standby cluster: krc offsets "
        "reset %s %s:%d --to-offset %lld --execute",
        c->group, c->topic, (int)c->partition, r->force_label, KRC_SHELL("-g", c->group),
        KRC_SHELL("-t", c->topic), (int)c->partition, (long long)wanted);
}

static const struct krc_restore_topic *topic_of_offset(const krc_restore *r,
                                                       const struct krc_committed *row)
{
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        if (strcmp(t->to_name, row->topic) == 0)
            return t;
    return NULL;
}

int krc_restore_collect_extra_offsets(krc_restore *r, const krc_committed_list *found)
{
    const struct krc_committed *row;
    if (r->extra_offsets == NULL && (r->extra_offsets = krc_committed_list_new()) == NULL)
        return krc_fail_nomem(r->error, sizeof *r->extra_offsets);
    for (size_t i = 0; (row = krc_committed_at(found, i)) != NULL; i++) {
        const struct krc_restore_topic *t = topic_of_offset(r, row);
        if (t != NULL &&
            krc_committed_find(t->saved.offsets, row->group, t->name, row->partition) == NULL)
            KRC_TRY(krc_committed_add(r->extra_offsets, row, r->error));
    }
    return KRC_OK;
}

/* If a restore has committed the offset, the original's has only expired or been deleted since. */
static int report_extra_offset(krc_restore *r, const struct krc_restore_topic *t,
                               const struct krc_restore_partition *p,
                               const struct krc_committed *row)
{
    struct krc_restore_group g = {
        .change = {row->group, row->topic, row->partition, .old_offset = row->offset},
        .topic = t,
        .partition = p};
    KRC_TRY(krc_restore_recall_group(r, &g));
    if (row->offset == g.own_offset || row->offset <= p->log_start)
        return KRC_OK;
    return krc_report(&r->findings, krc_note_if_interim(&r->backup, KRC_FOUND_NOT_CONSISTENT),
                      KRC_IN_PARTITION(t->name, row->partition, .group = row->group), r->error,
                      "group %s has an offset in %s-%d in the standby but none in the backup, and "
                      "may skip records; run this on the standby cluster: krc offsets delete %s "
                      "%s:%d --execute",
                      row->group, row->topic, (int)row->partition, KRC_SHELL("-g", row->group),
                      KRC_SHELL("-t", row->topic), (int)row->partition);
}

int krc_restore_report_extra_offsets(krc_restore *r)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(r->extra_offsets, i)) != NULL; i++) {
        const struct krc_restore_topic *t = topic_of_offset(r, row);
        for (size_t k = 0; t != NULL && k < t->count; k++)
            if (t->partitions[k].row.partition == row->partition)
                KRC_TRY(report_extra_offset(r, t, &t->partitions[k], row));
    }
    return KRC_OK;
}
