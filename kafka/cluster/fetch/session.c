/*
 * Creates fetch sessions and tracks their partitions.
 */
#include "kafka/cluster/fetch/session.h"

#include <stdlib.h>

#include "base/vec.h"

static uint64_t key_of(int32_t node_id)
{
    return (uint32_t)node_id;
}

struct krc_session *krc_session_of(struct krc_fetching *fetching, int32_t node_id)
{
    struct krc_session *session = krc_index_find(&fetching->sessions_by_id, key_of(node_id));
    if (session != NULL)
        return session;
    session = calloc(1, sizeof *session);
    if (session == NULL ||
        krc_index_put(&fetching->sessions_by_id, key_of(node_id), session, NULL) < 0) {
        free(session);
        return NULL;
    }
    session->fetching = fetching;
    session->node_id = node_id;
    session->first_lane = session;
    session->sizing.lanes = 1;
    session->sizing.partition_bytes = 16 << 10; /* a guess: one batch of a producer with defaults */
    *fetching->last_session = session;
    fetching->last_session = &session->next;
    return session;
}

const char *krc_session_check(const struct krc_session *session)
{
    if (session != session->first_lane && session->id != 0)
        return "only the first lane has a session at the broker";
    if (session->count > session->capacity)
        return "a session has room for its partitions";
    for (size_t i = 0; i < session->count; i++) {
        const struct krc_partition_fetch *fetch = session->members[i];
        if (fetch != NULL && (fetch->session != session || fetch->member_at != i))
            return "a partition knows its session, and its place there";
    }
    return NULL;
}

/* After an error or a lost request, the state of the broker's session is unknown. */
void krc_session_reset(struct krc_session *session, int32_t id)
{
    KRC_CHECK(krc_session_check(session));
    for (size_t i = 0; i < session->count; i++)
        if (session->members[i] != NULL) {
            session->members[i]->session = NULL;
            krc_fetch_answered(session->members[i]);
        }
    session->count = 0;
    session->forgotten_count = 0;
    session->id = id;
    session->epoch = 0;
}

/* Clears the pointers to the session in responses that are still being read. */
static void forget_frames(struct krc_session *session)
{
    for (struct krc_partition_fetch *r = session->fetching->list; r != NULL; r = r->next)
        for (int k = 0; k < r->completed_count; k++) {
            struct krc_frame *frame = r->completed[k].frame;
            if (frame->undrained == &session->undrained)
                frame->undrained = NULL;
        }
}

static void free_lane(struct krc_session *lane)
{
    krc_session_reset(lane, 0);
    forget_frames(lane);
    free(lane->members);
    free(lane->forgotten);
    free(lane);
}

static void free_session(struct krc_session *session)
{
    for (struct krc_session *lane; (lane = session->next_lane) != NULL;) {
        session->next_lane = lane->next_lane;
        free_lane(lane);
    }
    if (session->remote.lane != NULL)
        free_lane(session->remote.lane);
    free_lane(session);
}

void krc_sessions_sweep(struct krc_fetching *fetching)
{
    for (struct krc_session **at = &fetching->sessions, *session; (session = *at) != NULL;) {
        if (krc_node_find(fetching->nodes, session->node_id) != NULL) {
            at = &session->next;
            continue;
        }
        *at = session->next;
        if (*at == NULL)
            fetching->last_session = at;
        krc_index_remove(&fetching->sessions_by_id, key_of(session->node_id));
        free_session(session);
    }
}

int krc_session_forget(struct krc_session *session, const struct krc_partition_fetch *fetch)
{
    KRC_TRY(KRC_GROW(session->forgotten, session->forgotten_count, NULL));
    session->forgotten[session->forgotten_count++] = (struct krc_forgotten){
        .topic = fetch->topic, .topic_id = fetch->sent_topic_id, .index = fetch->index};
    return KRC_OK;
}

/* Returns whether the request that `mark` identifies includes a partition that is waiting to be
 * removed from the session.  With a new topic id it is a different partition, and the old one is
 * still removed. */
static bool is_named(const struct krc_session *session, const struct krc_forgotten *f,
                     uint32_t mark)
{
    const struct krc_partition_fetch *r = krc_fetch_find(session->fetching, f->topic, f->index);
    return r != NULL && r->mark == mark &&
           (!session->by_id || krc_uuid_equal(&f->topic_id, &f->topic->id));
}

void krc_session_check_returned(struct krc_session *session, uint32_t mark)
{
    for (size_t i = 0; i < session->forgotten_count; i++)
        if (is_named(session, &session->forgotten[i], mark)) {
            krc_session_reset(session, session->id);
            return;
        }
}

void krc_session_leave(struct krc_session *session, struct krc_partition_fetch *fetch)
{
    session->members[fetch->member_at] = NULL;
    fetch->session = NULL;
    krc_fetch_answered(fetch);
    if ((session->id != 0 || session->in_flight) && krc_session_forget(session, fetch) < 0)
        krc_session_reset(session, session->id);
}
