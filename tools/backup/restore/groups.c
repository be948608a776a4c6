/*
 * Translates the saved offsets of groups, and commits them in the target.
 *
 * A group continues with the first restored record at or after its saved offset, or else at the end.
 * One that cannot be changed does not stop the others.
 */
#include "admin/calls.h"
#include "admin/committed.h"
#include "admin/groups/group_cluster.h"
#include "backup/restore/moved_groups.h"
#include "backup/restore/services.h"
#include "backup/restore/standby.h"
#include "util/commit_metadata.h"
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

/* The partition's leader epoch when the offsets were saved; -1: unknown. */
static int32_t epoch_when_saved(const struct krc_restore_input *b,
                                const struct krc_input_part *part,
                                const struct krc_saved_topic *saved)
{
    if (b->keeps_to_point && part->in_point != NULL)
        return part->in_point->leader_epoch;
    return (size_t)part->partition < saved->epoch_count ? saved->epochs[part->partition] : -1;
}

/* An offset counts only as far as its own history has the restored records.  The group has read none
 * of a later leader epoch than its commit's, or than the partition's when it was saved. */
static int64_t shared_offset(const struct krc_restore_input *b, const struct krc_input_part *part,
                             const struct krc_committed *row, const struct krc_saved_topic *saved)
{
    bool is_of_history = /* as a point's offsets are, whatever has happened since */
        b->keeps_to_point && part->in_point != NULL && part->in_point->history == part->history;
    int64_t offset = is_of_history ? row->offset : krc_least(row->offset, part->current_until);
    int32_t epoch = row->leader_epoch >= 0 ? row->leader_epoch : epoch_when_saved(b, part, saved);
    for (size_t i = 0; epoch >= 0 && i < part->epoch_count; i++)
        if (part->epochs[i].epoch > epoch)
            return krc_least(offset, part->epochs[i].from);
    return offset;
}

/* Kafka Streams purges nothing that it has not read, so there the records have surely existed. */
static int check_first_unread(krc_restore *r, const struct krc_restore_topic *t,
                              const struct krc_input_part *part, const struct krc_committed *row)
{
    const struct krc_point_log *log = r->backup.keeps_to_point ? part->in_point : NULL;
    int64_t start = log != NULL ? log->start : -1;
    int64_t lacks_until = /* what came after the point is no part of it */
        log != NULL ? krc_least(part->saved_from, krc_log_needed_until(log)) : part->saved_from;
    bool is_purged = krc_saved_is_purged(&t->saved, t->name);
    if (row->offset >= lacks_until || start >= lacks_until || (start < 0 && !is_purged))
        return KRC_OK;
    return krc_report(
        &r->findings, is_purged ? KRC_FOUND_NOT_CONSISTENT : KRC_FOUND_RESTORE_UNPROVEN,
        KRC_IN_PARTITION(t->name, row->partition, .group = row->group), r->error,
        "group %s skips records of %s-%d: it was at offset %lld, but the backup begins at %lld",
        row->group, t->name, (int)row->partition, (long long)row->offset,
        (long long)part->saved_from);
}

static int add_offset(krc_restore *r, const struct krc_restore_topic *t,
                      struct krc_restore_partition *p, const struct krc_committed *row)
{
    if (p->part->is_doubtful || krc_is_other_topic(&row->topic_id, &p->part->topic_id))
        return KRC_REPORT(
            r, GROUPS_MISSING, KRC_IN_TOPIC(t->name, .group = row->group),
            "group %s is not restored in topic %s: its saved offsets may belong to another history "
            "(the log before a truncation or recreation); set them with krc offsets reset",
            row->group, t->name);
    int64_t source = shared_offset(&r->backup, p->part, row, &t->saved);
    if (source < p->part->expired_until)
        KRC_TRY(KRC_REPORT(r, GROUP_OFFSET, KRC_IN_TOPIC(t->name, .group = row->group),
                           "group %s has not read records of topic %s that have expired, and "
                           "continues after them",
                           row->group, t->name));
    KRC_TRY(check_first_unread(r, t, p->part, row));
    KRC_TRY(KRC_GROW(p->stops, p->stop_count, r->error));
    KRC_TRY(KRC_GROW(r->groups, r->group_count, r->error));
    int64_t next = krc_greatest(source, p->part->deleted_until);
    p->stops[p->stop_count++] = (struct krc_group_stop){next, -1};
    r->groups[r->group_count++] =
        (struct krc_restore_group){{row->group, t->to_name, row->partition, KRC_CHANGE_PLANNED,
                                    .old_offset = -1, .new_offset = -1, .wanted_offset = -1},
                                   row,
                                   t,
                                   p,
                                   .source = next};
    return source == row->offset
               ? KRC_OK
               : KRC_REPORT(r, GROUP_OFFSET,
                            KRC_IN_PARTITION(t->name, row->partition, .group = row->group),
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
        krc_sort(t->partitions[i].stops, t->partitions[i].stop_count, sizeof(struct krc_group_stop),
                 by_source);
    return KRC_OK;
}

/* ---- One group ------------------------------------------------------------------------------- */

struct target_group {
    struct krc_restore_group *rows;
    size_t count;
    struct krc_heartbeat_request heartbeat;
    struct krc_group_commit commit;
};

/* Groups whose requests travel together. */
struct group_set {
    krc_restore *r;
    struct target_group list[KRC_TOGETHER_MAX];
    struct krc_request heartbeats[KRC_TOGETHER_MAX];
    size_t count;
    krc_committed_list *names, *offsets;
    krc_group_list *found;
    struct krc_arena arena;
};

/* Sets the old offsets, and returns the number of members. */
static int read_group(struct group_set *w, struct target_group *g)
{
    const struct krc_group *group = krc_group_find(w->found, g->rows->change.group);
    for (size_t i = 0; i < g->count; i++) {
        struct krc_change *c = &g->rows[i].change;
        const struct krc_committed *old =
            krc_committed_find(w->offsets, c->group, c->topic, c->partition);
        c->old_offset = old == NULL ? -1 : old->offset;
        g->rows[i].exists = group != NULL;
        g->rows[i].reads_original =
            krc_committed_find(w->offsets, c->group, g->rows[i].topic->name, c->partition) != NULL;
    }
    if (group == NULL)
        return 0;
    KRC_TRY(krc_return(group->error.code, &group->error, w->r->error));
    KRC_TRY(krc_group_check_offsets(group, w->r->error));
    g->rows->is_in_use = g->rows->has_members = group->member_count > 0;
    return (int)group->member_count;
}

static enum krc_response_action take_heartbeat(struct krc_request *call,
                                               const struct krc_response *answer, int16_t *code)
{
    *code = ((const struct krc_heartbeat_response *)answer->response)->error_code;
    call->rc = *code == KRC_KAFKA_GROUP_AUTHORIZATION_FAILED ? KRC_E_REFUSED : KRC_OK;
    return KRC_RESPONSE_FINAL;
}

static int check_group(struct group_set *w, struct target_group *g)
{
    krc_restore *r = w->r;
    const char *id = g->rows->change.group;
    const struct krc_request *call = &w->heartbeats[g - w->list];
    if (call->rc == KRC_E_REFUSED && call->error_code != 0)
        return krc_fail(r->error, call->rc, "%s",
                        krc_refusal_text(KRC_API_HEARTBEAT, call->error_code));
    if (call->rc < 0)
        return krc_request_explain(call, r->error);
    int members = read_group(w, g);
    return members <= 0
               ? members
               : KRC_REPORT(
                     r, GROUP_OFFSET, KRC_IN_GROUP(id),
                     "group %s has members in the target; stop them, or it cannot be restored", id);
}

int64_t krc_restore_translate(const struct krc_restore_group *g)
{
    const struct krc_restore_partition *p = g->partition;
    const struct krc_group_stop key = {.source = g->source};
    const struct krc_group_stop *stop =
        bsearch(&key, p->stops, p->done.stops, sizeof key, by_source);
    return stop != NULL ? stop->target : p->end_offset;
}

/* Below the log start, auto.offset.reset might skip the records that a standby still has. */
static int64_t offset_to_commit(const krc_restore *r, const struct krc_restore_group *g)
{
    return krc_greatest(krc_restore_translate(g), r->follows ? g->partition->log_start : 0);
}

static int report_deleted_unread(krc_restore *r, const struct krc_restore_group *g)
{
    const struct krc_point_log *log = g->partition->part->in_point;
    if (g->next_offset == krc_restore_translate(g) ||
        (log != NULL && g->saved->offset < log->start))
        return KRC_OK;
    KRC_TRY(KRC_REPORT(r, TARGET_WEAKER, KRC_IN_TOPIC(g->topic->name),
                       "topic %s lacks records in the standby that a group still needs",
                       g->topic->to_name));
    return KRC_REPORT(
        r, GROUP_OFFSET, KRC_IN_TOPIC(g->topic->name, .group = g->change.group),
        "group %s has not read records of topic %s that the standby's retention has "
        "deleted, and continues after them; to get them back, delete the topic in the "
        "standby cluster",
        g->change.group, g->topic->to_name);
}

/* Sets `is_in_use` in all rows of the group that begins at `first`, and returns their number. */
static size_t note_use(const krc_restore *r, struct krc_restore_group *first)
{
    struct krc_restore_group *g = first;
    for (; g < r->groups + r->group_count && strcmp(g->change.group, first->change.group) == 0; g++)
        first->is_in_use |= g->own_offset >= 0 && g->change.old_offset >= 0 &&
                            g->change.old_offset != g->own_offset;
    for (struct krc_restore_group *row = first; row < g; row++)
        row->is_in_use = first->is_in_use;
    return (size_t)(g - first);
}

static bool is_unmoved(const struct krc_restore_group *g)
{
    return !g->is_in_use && g->change.old_offset == g->own_offset;
}

static bool may_rewind(const krc_restore *r, const struct krc_restore_group *g)
{
    return r->forces || (r->follows && is_unmoved(g));
}

/* A map that the group's consumers have committed in the target fits there. */
static bool has_unwanted_metadata(const krc_restore *r, const struct krc_restore_group *g,
                                  const struct krc_committed *old)
{
    if (old == NULL || old->metadata == NULL || old->metadata[0] == '\0')
        return false;
    return r->drops_metadata ||
           (g->has_misplaced_map && strcmp(old->metadata, g->saved->metadata) == 0);
}

/* Its consumers may have continued since an earlier run.  Without members an offset expires, so an
 * unchanged one is committed again, as it is. */
static int add_change(struct group_set *w, struct krc_restore_group *g, int members,
                      struct krc_group_commit *commit)
{
    krc_restore *r = w->r;
    struct krc_change *c = &g->change;
    c->new_offset = c->wanted_offset = g->next_offset;
    c->status = c->old_offset == c->new_offset                       ? KRC_CHANGE_APPLIED_EARLIER
                : c->old_offset > c->new_offset && !may_rewind(r, g) ? KRC_CHANGE_AHEAD
                                                                     : KRC_CHANGE_PLANNED;
    const struct krc_committed *old =
        krc_committed_find(w->offsets, c->group, c->topic, c->partition);
    if (c->status == KRC_CHANGE_APPLIED_EARLIER && has_unwanted_metadata(r, g, old))
        c->status = KRC_CHANGE_PLANNED;
    if (c->status == KRC_CHANGE_AHEAD && r->follows)
        return krc_restore_report_moved_group(r, g, c->new_offset);
    if (c->status == KRC_CHANGE_AHEAD)
        return KRC_REPORT(r, GROUP_OFFSET, KRC_IN_TOPIC(g->partition->row.topic, .group = c->group),
                          "group %s is further on in topic %s in the target than in the backup, so "
                          "it keeps its offsets; krc offsets reset moves only this group, whereas "
                          "%s rewinds it and every other group that is ahead",
                          c->group, c->topic, r->force_label);
    if (c->status != KRC_CHANGE_PLANNED && members > 0)
        return KRC_OK;
    const struct krc_committed *same = c->status == KRC_CHANGE_PLANNED ? NULL : old;
    struct krc_commit_entry *entry = &commit->entries[commit->count++];
    const char *metadata = same != NULL                                ? same->metadata
                           : r->drops_metadata || g->has_misplaced_map ? ""
                                                                       : g->saved->metadata;
    KRC_TRY(krc_restore_mark_service(r, g, krc_restore_translate(g), &w->arena, &metadata));
    *entry = (struct krc_commit_entry){
        krc_topic_with_partition(&r->client->cluster.metadata, c->topic, c->partition),
        c->partition, c->new_offset, .epoch = same != NULL ? same->leader_epoch : -1};
    if (entry->topic == NULL)
        return krc_fail(r->error, KRC_E_NOT_FOUND,
                        "%s-%d was deleted during the restore; run it again", c->topic,
                        (int)c->partition);
    if (metadata != NULL &&
        (entry->metadata = krc_commit_metadata_bytes(&w->arena, metadata)).data == NULL)
        return krc_fail_nomem(r->error, strlen(metadata));
    return KRC_OK;
}

static int begin_group_commit(struct group_set *w, struct target_group *g)
{
    struct krc_client *client = w->r->client;
    const char *id = g->rows->change.group;
    int members = read_group(w, g);
    KRC_TRY(members);
    note_use(w->r, g->rows);
    g->commit.coordinator = krc_coordinator_of(&client->cluster.coordinators, KRC_GROUP, id);
    g->commit.entries = krc_arena_take(&w->arena, g->count * sizeof *g->commit.entries);
    if (g->commit.coordinator == NULL || g->commit.entries == NULL)
        return krc_fail_nomem(w->r->error, g->count * sizeof *g->commit.entries);
    for (size_t i = 0; i < g->count; i++)
        KRC_TRY(add_change(w, &g->rows[i], members, &g->commit));
    if (g->commit.count == 0)
        return KRC_OK;
    if (members > 0)
        KRC_TRY(krc_group_check_idle(client, id, w->r->error));
    return krc_group_commit_begin(&g->commit, &client->cluster.requests, w->r->error);
}

static int await_group_commit(struct group_set *w, struct target_group *g)
{
    krc_restore *r = w->r;
    const struct krc_request *call = &g->commit.request;
    int64_t deadline_ms = krc_loop_now_ms() + r->config->api_timeout_ms;
    if (g->commit.count == 0)
        return KRC_OK;
    while (call->state != KRC_REQUEST_DONE)
        KRC_TRY(krc_client_finish(r->client, deadline_ms, "the group coordinator did not answer",
                                  r->error));
    krc_client_finished(r->client);
    if (call->error_code == KRC_KAFKA_UNKNOWN_MEMBER_ID) /* members have joined since */
        KRC_TRY(krc_group_check_idle(r->client, g->rows->change.group, r->error));
    if (call->rc < 0)
        return krc_group_commit_explain(&g->commit, r->error);
    for (size_t i = 0; i < g->count; i++)
        if (g->rows[i].change.status == KRC_CHANGE_PLANNED)
            g->rows[i].change.status = KRC_CHANGE_APPLIED;
    return KRC_OK;
}

/* ---- All groups ------------------------------------------------------------------------------ */

static int leave_out(krc_restore *r, struct krc_restore_group *rows, size_t count)
{
    KRC_TRY(KRC_REPORT(r, GROUPS_MISSING, KRC_IN_GROUP(rows->change.group),
                       "group %s is not restored: %s", rows->change.group, r->error->message));
    for (size_t i = 0; i < count; i++)
        rows[i].change.warning = r->findings.list[r->findings.count - 1]->message;
    return KRC_OK;
}

static int each_group(struct group_set *w, int (*each)(struct group_set *w, struct target_group *g))
{
    for (struct target_group *g = w->list; g < w->list + w->count; g++) {
        int rc = g->rows->change.warning != NULL ? KRC_OK : each(w, g);
        KRC_TRY(rc == KRC_E_REFUSED || rc == KRC_E_BUSY || rc == KRC_E_UNSUPPORTED
                    ? leave_out(w->r, g->rows, g->count)
                    : rc);
    }
    return KRC_OK;
}

static int read_group_set(struct group_set *w)
{
    return krc_groups_read_listed(w->r->client, w->names, w->offsets, w->found, w->r->error);
}

/* The heartbeat of a stranger needs the same right as a commit, and changes nothing. */
static int check_group_set(struct group_set *w)
{
    for (size_t i = 0; i < w->count; i++) {
        struct target_group *g = &w->list[i];
        g->heartbeat = (struct krc_heartbeat_request){.group = krc_bytes_of(g->rows->change.group),
                                                      .member_id = krc_bytes_of("krc-restore")};
        w->heartbeats[i] = (struct krc_request){.node_id = -1,
                                                .api = &krc_heartbeat_api,
                                                .body = &g->heartbeat,
                                                .take = take_heartbeat};
        krc_request_begin(&w->r->client->cluster.requests, &w->heartbeats[i]);
    }
    int rc = read_group_set(w);
    KRC_TRY(krc_finish_calls(w->r->client, w->heartbeats, w->count, rc, w->r->error));
    if (w->r->follows)
        KRC_TRY(krc_restore_collect_extra_offsets(w->r, w->offsets));
    return each_group(w, check_group);
}

static int commit_group_set(struct group_set *w)
{
    KRC_TRY(read_group_set(w));
    int rc = each_group(w, begin_group_commit);
    if (rc >= 0)
        rc = each_group(w, await_group_commit);
    for (size_t i = 0; i < w->count; i++)
        krc_group_commit_end(&w->list[i].commit);
    return rc;
}

/* Takes the groups from the row `*next` on, as many as fit. */
static int fill_group_set(struct group_set *w, size_t *next)
{
    krc_restore *r = w->r;
    w->names = krc_committed_list_new();
    w->offsets = krc_committed_list_new();
    w->found = krc_group_list_new();
    if (w->names == NULL || w->offsets == NULL || w->found == NULL)
        return krc_fail_nomem(r->error, sizeof *w->names);
    while (*next < r->group_count && w->count < KRC_TOGETHER_MAX) {
        struct target_group *g = &w->list[w->count++];
        g->rows = &r->groups[*next];
        for (; *next < r->group_count &&
               strcmp(r->groups[*next].change.group, g->rows->change.group) == 0;
             ++*next)
            g->count++;
        KRC_TRY(krc_committed_add(w->names, g->rows->saved, r->error));
    }
    return KRC_OK;
}

static int each_group_set(krc_restore *r, int (*job)(struct group_set *w))
{
    int rc = KRC_OK;
    for (size_t next = 0; rc >= 0 && next < r->group_count;) {
        struct group_set *w = calloc(1, sizeof *w);
        if (w == NULL)
            return krc_fail_nomem(r->error, sizeof *w);
        w->r = r;
        if ((rc = fill_group_set(w, &next)) >= 0)
            rc = job(w);
        krc_committed_list_free(w->names);
        krc_committed_list_free(w->offsets);
        krc_group_list_free(w->found);
        krc_arena_free(&w->arena);
        free(w);
    }
    return rc;
}

int krc_restore_plan_groups(krc_restore *r)
{
    for (size_t i = 0; i < r->topic_count; i++)
        KRC_TRY(add_offsets(r, &r->topics[i]));
    krc_sort(r->groups, r->group_count, sizeof *r->groups, by_group);
    return each_group_set(r, check_group_set);
}

/* A kill may come before or after a commit, so the store has both offsets meanwhile. */
int krc_restore_commit_groups(krc_restore *r)
{
    for (size_t i = 0; i < r->group_count; i++) {
        r->groups[i].next_offset = offset_to_commit(r, &r->groups[i]);
        KRC_TRY(report_deleted_unread(r, &r->groups[i]));
    }
    KRC_TRY(krc_restore_record_groups(r));
    KRC_TRY(each_group_set(r, commit_group_set));
    for (size_t i = 0; i < r->group_count; i++) {
        struct krc_restore_group *g = &r->groups[i];
        if (g->change.status == KRC_CHANGE_APPLIED ||
            g->change.status == KRC_CHANGE_APPLIED_EARLIER)
            g->own_offset = g->next_offset;
    }
    return krc_restore_record_groups(r);
}

/* ---- Groups that are ahead ------------------------------------------------------------------- */

static bool is_original(const struct krc_restore_topic *t)
{
    const struct krc_uuid *id = &t->partitions->part->topic_id;
    return t->facts.partitions > 0 && !krc_uuid_is_zero(id) &&
           krc_same_or_unknown(id, &t->facts.id);
}

bool krc_restore_is_translated(const struct krc_restore_group *g)
{
    const struct krc_restore_partition *p = g->partition;
    return g->topic->facts.partitions > 0 &&
           (p->row.restored == p->row.records ||
            (p->done.stops > 0 && g->source <= p->stops[p->done.stops - 1].source));
}

/* A group cannot be ahead of records that the target still lacks. */
static bool will_stay_ahead(const krc_restore *r, const struct krc_restore_group *g)
{
    return krc_restore_is_translated(g) && g->change.old_offset > offset_to_commit(r, g);
}

static int report_rewind(krc_restore *r, const struct krc_restore_group *g)
{
    const struct krc_spot spot = KRC_IN_TOPIC(g->topic->name, .group = g->change.group);
    if (r->forces || !will_stay_ahead(r, g))
        return KRC_OK;
    if (!is_unmoved(g))
        return r->follows ? krc_restore_report_moved_group(r, g, offset_to_commit(r, g)) : KRC_OK;
    if (r->follows)
        return KRC_REPORT(r, NOTE, spot, "group %s is rewound in topic %s, as in the backup",
                          g->change.group, g->topic->to_name);
    return KRC_REPORT(
        r, GROUP_OFFSET, spot,
        "group %s has gone back in the backup, and nobody has moved it in the target: "
        "%s rewinds such groups",
        g->change.group, r->standby_label);
}

static int plan_rewinds(krc_restore *r)
{
    for (size_t i = 0; i < r->group_count; i++)
        KRC_TRY(krc_restore_recall_group(r, &r->groups[i]));
    for (size_t i = 0; i < r->group_count;)
        i += note_use(r, &r->groups[i]);
    for (size_t i = 0; i < r->group_count; i++)
        KRC_TRY(report_rewind(r, &r->groups[i]));
    return KRC_OK;
}

/* If the group's topic is the original, the group has got ahead beside the other original topics, and
 * every repetition can tell.  Otherwise it may only have gone on since an earlier restore. */
int krc_restore_check_groups_ahead(krc_restore *r)
{
    const struct krc_restore_topic *replaced = NULL, *untouched = NULL;
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++) {
        replaced = replaced == NULL && !is_original(t) ? t : replaced;
        untouched = untouched == NULL && krc_restore_is_untouched(t) ? t : untouched;
    }
    KRC_TRY(plan_rewinds(r));
    KRC_TRY(krc_restore_report_extra_offsets(r));
    for (size_t i = 0; i < r->group_count; i++) {
        const struct krc_restore_group *g = &r->groups[i];
        const struct krc_restore_topic *lost = is_original(g->topic) ? replaced : untouched;
        if (lost == NULL || lost == g->topic || !will_stay_ahead(r, g) || may_rewind(r, g))
            continue;
        if (krc_restore_follows(r, g->topic) && !is_original(g->topic))
            continue; /* new topics are routine in a standby, and each run names the moved group */
        bool is_sure = is_original(g->topic) || r->backup.keeps_to_point;
        KRC_TRY(krc_report(
            &r->findings, is_sure ? KRC_FOUND_NOT_CONSISTENT : KRC_FOUND_RESTORE_UNPROVEN,
            KRC_IN_TOPIC(g->topic->name, .group = g->change.group), r->error,
            "group %s is further on in topic %s than in the backup, so topic %s would lack what it "
            "has made of the records in between (its output); krc offsets reset moves only this "
            "group, whereas %s rewinds it and every other group that is ahead",
            g->change.group, g->topic->to_name, lost->to_name, r->force_label));
    }
    return KRC_OK;
}
