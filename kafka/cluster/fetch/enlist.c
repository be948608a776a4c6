/* Lists the partitions that a Fetch request adds to its session, changes or removes. */
#include "kafka/cluster/fetch/enlist.h"

#include <stdlib.h>

#include "kafka/cluster/fetch/sizing.h"

static int32_t leader_epoch(const struct krc_partition_fetch *r)
{
    return krc_partition_info(r->topic, r->index)->leader_epoch;
}

/* Returns whether the partition's fetch parameters are unchanged since they were sent.  A change of
 * the adaptive size limit (window.h) alone is ignored, because the request would then list every
 * idle partition again. */
static bool is_as_sent(const struct krc_partition_fetch *r)
{
    return r->sent_offset == krc_fetch_next_offset(r) && r->sent_epoch == leader_epoch(r) &&
           r->sent_max_bytes == r->max_bytes && krc_uuid_equal(&r->sent_topic_id, &r->topic->id);
}

static struct krc_fetch_request_partition describe(const struct krc_partition_fetch *r,
                                                   int32_t max_bytes)
{
    bool needs_more = r->max_bytes > r->fetching->link->settings.partition_max_bytes;
    return (struct krc_fetch_request_partition){
        .index = r->index,
        .current_leader_epoch = leader_epoch(r),
        .fetch_offset = krc_fetch_next_offset(r),
        .last_fetched_epoch = -1,
        .log_start_offset = -1,
        .max_bytes = needs_more && r->max_bytes > max_bytes ? r->max_bytes : max_bytes,
    };
}

/* Lists partitions that are new or changed in the session, grouped by topic. */
static int name_partitions(struct krc_arena *arena, struct krc_fetch_request *request,
                           struct krc_partition_fetch **list, size_t count,
                           const struct krc_session *known)
{
    struct krc_fetch_request_partition *parts = krc_arena_take(arena, (count + 1) * sizeof *parts);
    request->topics = krc_arena_take(arena, (count + 1) * sizeof *request->topics);
    if (parts == NULL || request->topics == NULL)
        return KRC_E_NOMEM;
    const struct krc_topic *last = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct krc_partition_fetch *r = list[i];
        if (known->id != 0 && r->session == known && is_as_sent(r))
            continue;
        if (r->topic != last)
            request->topics[request->topic_count++] = (struct krc_fetch_request_topic){
                .name = krc_bytes_of(r->topic->name), .id = r->topic->id, .partitions = parts};
        last = r->topic;
        request->topics[request->topic_count - 1].partition_count++;
        *parts++ = describe(r, krc_sizing_partition_bytes(known));
    }
    return KRC_OK;
}

static int name_forgotten(struct krc_arena *arena, struct krc_fetch_request *request,
                          struct krc_session *session)
{
    size_t count = session->forgotten_count;
    request->forgotten = krc_arena_take(arena, (count + 1) * sizeof *request->forgotten);
    if (request->forgotten == NULL)
        return KRC_E_NOMEM;
    for (size_t i = 0; i < count; i++) {
        struct krc_forgotten *f = &session->forgotten[i];
        request->forgotten[request->forgotten_count++] =
            (struct krc_fetch_forgotten_topic){.name = krc_bytes_of(f->topic->name),
                                               .id = f->topic_id,
                                               .partitions = &f->index,
                                               .partition_count = 1};
    }
    return KRC_OK;
}

/* Removes partitions that are not requested now, or whose topic id changed. */
static int forget_members(struct krc_session *session, uint32_t mark)
{
    for (size_t i = 0; i < session->count; i++) {
        struct krc_partition_fetch *r = session->members[i];
        if (r == NULL)
            continue;
        bool renamed = session->by_id && !krc_uuid_equal(&r->sent_topic_id, &r->topic->id);
        if (r->mark == mark && !renamed)
            continue;
        r->session = NULL;
        if (session->id != 0 && krc_session_forget(session, r) < 0)
            return KRC_E_NOMEM;
    }
    return KRC_OK;
}

static int set_members(struct krc_session *session, struct krc_partition_fetch **list, size_t count)
{
    if (count > session->capacity) {
        struct krc_partition_fetch **members = realloc(session->members, count * sizeof *members);
        if (members == NULL)
            return KRC_E_NOMEM;
        session->members = members;
        session->capacity = count;
    }
    for (size_t i = 0; i < count; i++) {
        struct krc_partition_fetch *r = list[i];
        session->members[i] = r;
        r->member_at = i;
        r->session = session;
        r->in_flight = true;
        r->sent_generation = r->fetch_generation;
        r->sent_offset = krc_fetch_next_offset(r);
        r->sent_epoch = leader_epoch(r);
        r->sent_max_bytes = r->max_bytes;
        r->sent_topic_id = r->topic->id;
    }
    session->count = count;
    return KRC_OK;
}

/* Marks the listed partitions and removes them from other sessions.  A partition can be in only one
 * session, and may have moved from another broker. */
static void leave_others(struct krc_session *session, struct krc_partition_fetch **list,
                         size_t count, uint32_t mark)
{
    for (size_t i = 0; i < count; i++) {
        if (list[i]->session != NULL && list[i]->session != session)
            krc_session_leave(list[i]->session, list[i]);
        list[i]->mark = mark;
    }
    krc_session_check_returned(session, mark);
}

int krc_session_enlist(struct krc_session *session, struct krc_fetch_request *request,
                       struct krc_partition_fetch **list, size_t count, krc_error *error)
{
    struct krc_fetching *fetching = session->fetching;
    uint32_t mark = ++fetching->mark;
    leave_others(session, list, count, mark);
    if (forget_members(session, mark) < 0 ||
        name_partitions(&fetching->link->arena, request, list, count, session) < 0 ||
        name_forgotten(&fetching->link->arena, request, session) < 0 ||
        set_members(session, list, count) < 0)
        return krc_fail_nomem(error, count * sizeof *list);
    return KRC_OK;
}
