/*
 * A group continues with the first restored record at or after its saved offset, or else at the end.
 * One that cannot be changed does not stop the others.
 */
#include "admin/committed.h"
#include "admin/restore/restore.h"
#include "base/vec.h"

/* ---- The list -------------------------------------------------------------------------------- */

static int by_index(const void *index, const void *partition)
{
    return *(const int32_t *)index -
           ((const struct krc_restore_partition *)partition)->row.partition;
}

static int by_source(const void *left, const void *right)
{
    const struct krc_group_stop *a = left, *b = right;
    return (a->source > b->source) - (a->source < b->source);
}

static int by_group(const void *left, const void *right)
{
    const struct krc_restore_group *a = left, *b = right;
    return krc_committed_compare(a->saved, b->saved);
}

/* An offset counts only as far as its own history has the restored records.  The group has read none
 * of a later leader epoch than its commit's, or than the partition's when it was saved. */
static int64_t shared_offset(const struct krc_backup_part *part, const struct krc_committed *row,
                             const struct krc_saved_topic *saved)
{
    int64_t offset = krc_least(row->offset, part->current_until);
    int32_t epoch = row->leader_epoch;
    if (epoch < 0 && (size_t)row->partition < saved->epoch_count)
        epoch = saved->epochs[row->partition];
    for (size_t i = 0; epoch >= 0 && i < part->epoch_count; i++)
        if (part->epochs[i].epoch > epoch)
            return krc_least(offset, part->epochs[i].from);
    return offset;
}

static int add_offset(krc_restore *r, const struct krc_restore_topic *t,
                      struct krc_restore_partition *p, const struct krc_committed *row)
{
    if (p->part->is_doubtful || krc_uuid_differs(&row->topic_id, &p->part->topic_id))
        return KRC_REPORT(r, INCOMPLETE, t->name,
                          "group %s is not restored in topic %s: its saved offsets may belong to "
                          "another history; set them with krc offsets reset",
                          row->group, t->name);
    int64_t source = shared_offset(p->part, row, &t->saved);
    KRC_TRY(KRC_GROW(p->stops, p->stop_count, r->error));
    KRC_TRY(KRC_GROW(r->groups, r->group_count, r->error));
    p->stops[p->stop_count++] = (struct krc_group_stop){source, -1};
    r->groups[r->group_count++] =
        (struct krc_restore_group){{row->group, t->to_name, row->partition, KRC_CHANGE_PLANNED,
                                    .old_offset = -1, .new_offset = -1, .wanted_offset = -1},
                                   row,
                                   p,
                                   source};
    return source == row->offset
               ? KRC_OK
               : KRC_REPORT(r, WARNING, t->name,
                            "group %s continues at offset %lld of %s-%d, where the log was "
                            "truncated: its offset %lld may belong to another history",
                            row->group, (long long)source, t->name, (int)row->partition,
                            (long long)row->offset);
}

static int add_offsets(krc_restore *r, struct krc_restore_topic *t)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(t->saved.offsets, i)) != NULL; i++) {
        struct krc_restore_partition *p =
            bsearch(&row->partition, t->partitions, t->count, sizeof *p, by_index);
        if (p != NULL && row->offset >= 0)
            KRC_TRY(add_offset(r, t, p, row));
    }
    for (size_t i = 0; i < t->count; i++)
        if (t->partitions[i].stop_count > 0)
            qsort(t->partitions[i].stops, t->partitions[i].stop_count,
                  sizeof(struct krc_group_stop), by_source);
    return KRC_OK;
}

/* ---- One group ------------------------------------------------------------------------------- */

typedef int group_fn(krc_restore *r, struct krc_restore_group *rows, size_t count);

/* Sets the old offsets, and returns the number of members. */
static int read_group(krc_restore *r, struct krc_restore_group *rows, size_t count)
{
    krc_committed_list *offsets;
    krc_group_list *groups;
    int rc =
        krc_admin_fetch_offsets(r->admin, rows->change.group, NULL, &offsets, &groups, r->error);
    const struct krc_group *group = krc_group_find(groups, rows->change.group);
    for (size_t i = 0; i < count; i++) {
        struct krc_change *c = &rows[i].change;
        const struct krc_committed *old =
            krc_committed_find(offsets, c->group, c->topic, c->partition);
        c->old_offset = old == NULL ? -1 : old->offset;
    }
    if (rc >= 0 || rc == KRC_E_NOT_FOUND)
        rc = group == NULL ? 0 : (int)group->member_count;
    krc_committed_list_free(offsets);
    krc_group_list_free(groups);
    return rc;
}

static enum krc_answer_action take_heartbeat(struct krc_request *call,
                                             const struct krc_answer *answer, int16_t *code)
{
    *code = ((const struct krc_heartbeat_response *)answer->response)->error_code;
    call->rc = *code == KRC_KAFKA_GROUP_AUTHORIZATION_FAILED ? KRC_E_REFUSED : KRC_OK;
    return KRC_ANSWER_FINAL;
}

/* The heartbeat of a stranger needs the same right as a commit, and changes nothing. */
static int check_group(krc_restore *r, struct krc_restore_group *rows, size_t count)
{
    const char *id = rows->change.group;
    const struct krc_heartbeat_request body = {.group = krc_bytes_of(id),
                                               .member_id = krc_bytes_of("krc-restore")};
    struct krc_request call = {
        .node_id = -1, .api = &krc_heartbeat_api, .body = &body, .take = take_heartbeat};
    int rc = krc_client_request(r->client, &call, r->error);
    if (rc == KRC_E_REFUSED && call.error_code != 0)
        return krc_fail(r->error, rc, "%s", krc_refusal_text(KRC_API_HEARTBEAT, call.error_code));
    KRC_TRY(rc);
    int members = read_group(r, rows, count);
    return members <= 0
               ? members
               : KRC_REPORT(
                     r, WARNING, "",
                     "group %s has members in the target; stop them, or it cannot be restored", id);
}

static int64_t translate(const struct krc_restore_group *g)
{
    const struct krc_restore_partition *p = g->partition;
    const struct krc_group_stop key = {.source = g->source};
    const struct krc_group_stop *stop =
        bsearch(&key, p->stops, p->done.stops, sizeof key, by_source);
    return stop != NULL ? stop->target : p->end_offset;
}

/* Its consumers may have continued since an earlier run. */
static int add_change(krc_restore *r, struct krc_restore_group *g, krc_committed_list *list)
{
    struct krc_change *c = &g->change;
    c->new_offset = c->wanted_offset = translate(g);
    c->status = c->old_offset == c->new_offset                ? KRC_CHANGE_APPLIED_EARLIER
                : c->old_offset > c->new_offset && !r->forces ? KRC_CHANGE_AHEAD
                                                              : KRC_CHANGE_PLANNED;
    if (c->status == KRC_CHANGE_AHEAD)
        return KRC_REPORT(r, WARNING, g->partition->row.topic,
                          "group %s is further on in topic %s, and stays there; %s rewinds it",
                          c->group, c->topic, r->force_label);
    return c->status != KRC_CHANGE_PLANNED
               ? KRC_OK
               : krc_committed_put_full(list, c->group, c->topic, c->partition, c->new_offset, -1,
                                        g->saved->metadata, NULL, r->error);
}

static int commit_group(krc_restore *r, struct krc_restore_group *rows, size_t count)
{
    KRC_TRY(read_group(r, rows, count));
    krc_committed_list *list = krc_committed_list_new();
    int rc = list == NULL ? krc_fail_nomem(r->error, sizeof *list) : KRC_OK;
    for (size_t i = 0; rc >= 0 && i < count; i++)
        rc = add_change(r, &rows[i], list);
    if (rc >= 0)
        rc = krc_admin_set_offsets(r->admin, list, NULL, r->error);
    for (size_t i = 0; rc >= 0 && i < count; i++)
        if (rows[i].change.status == KRC_CHANGE_PLANNED)
            rows[i].change.status = KRC_CHANGE_APPLIED;
    krc_committed_list_free(list);
    return rc;
}

/* ---- All groups ------------------------------------------------------------------------------ */

static int leave_out(krc_restore *r, struct krc_restore_group *rows, size_t count)
{
    KRC_TRY(KRC_REPORT(r, INCOMPLETE, "", "group %s is not restored: %s", rows->change.group,
                       r->error->message));
    for (size_t i = 0; i < count; i++)
        rows[i].change.warning = r->findings.list[r->findings.count - 1]->message;
    return KRC_OK;
}

static int each_group(krc_restore *r, group_fn *each)
{
    for (size_t first = 0, count; first < r->group_count; first += count) {
        struct krc_restore_group *rows = &r->groups[first];
        count = 1;
        while (first + count < r->group_count &&
               strcmp(rows[count].change.group, rows->change.group) == 0)
            count++;
        int rc = rows->change.warning != NULL ? KRC_OK : each(r, rows, count);
        KRC_TRY(rc == KRC_E_REFUSED || rc == KRC_E_BUSY || rc == KRC_E_UNSUPPORTED
                    ? leave_out(r, rows, count)
                    : rc);
    }
    return KRC_OK;
}

int krc_restore_plan_groups(krc_restore *r)
{
    for (size_t i = 0; i < r->topic_count; i++)
        KRC_TRY(add_offsets(r, &r->topics[i]));
    if (r->group_count > 0)
        qsort(r->groups, r->group_count, sizeof *r->groups, by_group);
    return each_group(r, check_group);
}

int krc_restore_commit_groups(krc_restore *r)
{
    return each_group(r, commit_group);
}
