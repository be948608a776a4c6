/* Builds OffsetCommit requests, and decides what follows from the responses. */
#include "kafka/cluster/membership/group_commit.h"

#include "base/index.h"
#include "kafka/protocol/rights.h"

/* ---- The response --------------------------------------------------------------------------- */

static bool still_owned(const struct krc_group_commit *commit)
{
    const struct krc_membership *member = commit->member;
    if (member == NULL)
        return true;
    if (member->losses != commit->losses)
        return false; /* others may have owned our partitions in between */
    for (const struct krc_commit_entry *e = commit->entries; e < commit->entries + commit->count;
         e++)
        if (e->is_unowned ? !krc_membership_owns(member->state) || member->member_id == NULL
                          : !krc_member_owns(member, e->topic, e->partition))
            return false;
    return true;
}

/* Returns whether the error code means that our generation is not the current one.  The coordinator
 * may be one generation ahead, and we may keep our partitions in it.  Then we commit again with the
 * new generation. */
static bool is_of_another_generation(int16_t code)
{
    return code == KRC_KAFKA_ILLEGAL_GENERATION || code == KRC_KAFKA_STALE_MEMBER_EPOCH ||
           code == KRC_KAFKA_REBALANCE_IN_PROGRESS;
}

static bool is_fenced(int16_t code)
{
    return code == KRC_KAFKA_UNKNOWN_MEMBER_ID || code == KRC_KAFKA_FENCED_INSTANCE_ID ||
           code == KRC_KAFKA_FENCED_MEMBER_EPOCH || code == KRC_KAFKA_GROUP_ID_NOT_FOUND;
}

/* Returns whether the member has, or may soon get, a newer generation than the commit used. */
static bool may_catch_up(const struct krc_group_commit *commit, int16_t code)
{
    const struct krc_membership *member = commit->member;
    return code != KRC_KAFKA_ILLEGAL_GENERATION || member->epoch != commit->body.member_epoch ||
           member->state == KRC_MEMBER_JOINING || member->state == KRC_MEMBER_SYNCING;
}

/* Returns whether the error code says that the topic is unknown.  It may have been recreated. */
static bool is_gone(int16_t code)
{
    return code == KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION || code == KRC_KAFKA_UNKNOWN_TOPIC_ID;
}

static enum krc_response_action action_for(struct krc_group_commit *commit, int16_t code)
{
    struct krc_membership *member = commit->member;
    if (is_gone(code))
        krc_metadata_refresh(commit->requests->metadata);
    if (commit->once && is_gone(code)) {
        commit->request.rc = KRC_E_REFUSED;
        return KRC_RESPONSE_FINAL;
    }
    if (member != NULL && is_of_another_generation(code) && may_catch_up(commit, code)) {
        krc_member_heartbeat_now(member);
        return KRC_RESPONSE_RETRY;
    }
    if (member != NULL && (is_fenced(code) || is_of_another_generation(code))) {
        krc_member_heartbeat_now(member); /* a heartbeat gets the same error */
        commit->request.rc = KRC_E_FENCED;
        return KRC_RESPONSE_FINAL;
    }
    return krc_request_action(&commit->request, code);
}

/* Indexes the entries by partition.  The index is incomplete if memory runs out. */
static struct krc_index index_entries(const struct krc_group_commit *commit)
{
    struct krc_index index = {0};
    for (size_t i = 0; i < commit->count; i++) {
        struct krc_commit_entry *entry = &commit->entries[i];
        if (krc_index_put(&index, krc_partition_key(entry->topic, entry->partition), entry, NULL) <
            0)
            break;
    }
    return index;
}

static struct krc_commit_entry *entry_of(const struct krc_group_commit *commit,
                                         const struct krc_index *index,
                                         const struct krc_topic *topic, int32_t partition)
{
    if (topic == NULL)
        return NULL;
    if (index->count == commit->count)
        return krc_index_find(index, krc_partition_key(topic, partition));
    for (size_t i = 0; i < commit->count; i++)
        if (commit->entries[i].topic == topic && commit->entries[i].partition == partition)
            return &commit->entries[i];
    return NULL;
}

/* Combines the error codes of two entries.  A retriable error takes precedence over a final one. */
static int16_t worse(int16_t a, int16_t b)
{
    if (a == 0 || b == 0)
        return a != 0 ? a : b;
    return krc_kafka_error_retriable(b) && !krc_kafka_error_retriable(a) ? b : a;
}

static int16_t take_entries(struct krc_group_commit *commit, const struct krc_metadata *metadata,
                            const struct krc_offset_commit_response *r, int16_t version)
{
    struct krc_index index = index_entries(commit);
    /* Preset the error code, for the entries that the response omits. */
    for (size_t i = 0; i < commit->count; i++)
        if (!commit->entries[i].is_dropped)
            commit->entries[i].error_code = KRC_KAFKA_UNKNOWN_SERVER_ERROR;
    for (int32_t t = 0; t < r->topic_count; t++) {
        const struct krc_topic *topic = version >= 10
                                            ? krc_topic_find_id(metadata, &r->topics[t].id)
                                            : krc_topic_find(metadata, r->topics[t].name);
        for (int32_t i = 0; i < r->topics[t].partition_count; i++) {
            const struct krc_offset_commit_partition *p = &r->topics[t].partitions[i];
            struct krc_commit_entry *entry = entry_of(commit, &index, topic, p->index);
            if (entry != NULL)
                entry->error_code = p->error_code;
        }
    }
    krc_index_free(&index);
    int16_t worst = 0;
    for (size_t i = 0; i < commit->count; i++)
        if (!commit->entries[i].is_dropped)
            worst = worse(worst, commit->entries[i].error_code);
    return worst;
}

static enum krc_response_action committed(struct krc_request *request,
                                          const struct krc_response *answer, int16_t *code)
{
    struct krc_group_commit *commit = request->arg;
    commit->is_answered = true;
    *code = take_entries(commit, commit->requests->metadata, answer->response, answer->version);
    if (*code == 0 && commit->has_dropped)
        request->rc = KRC_E_REFUSED;
    if (*code == 0)
        return KRC_RESPONSE_FINAL;
    enum krc_response_action action = action_for(commit, *code);
    if (action != KRC_RESPONSE_FINAL && !still_owned(commit)) {
        request->rc = KRC_E_FENCED;
        return KRC_RESPONSE_FINAL;
    }
    if (commit->member != NULL)
        commit->body.member_epoch = commit->member->epoch;
    return action;
}

int krc_group_commit_explain(const struct krc_group_commit *commit, krc_error *error)
{
    const struct krc_request *request = &commit->request;
    if (request->rc == KRC_E_FENCED)
        return krc_fail(error, request->rc,
                        "partitions were revoked before their offsets were committed (%s)",
                        krc_kafka_error_name(request->error_code));
    if (commit->member == NULL && request->error_code == KRC_KAFKA_UNKNOWN_MEMBER_ID)
        return krc_fail(error, request->rc,
                        "group %s has active members, and rejects commits from non-members",
                        commit->coordinator->key);
    for (size_t i = 0; i < commit->count; i++) {
        const struct krc_commit_entry *e = &commit->entries[i];
        if (e->error_code == 0)
            continue;
        (void)krc_fail(error, request->rc, "%s-%d: cannot commit offset %lld to group %s: %s (%s)",
                       e->topic->name, (int)e->partition, (long long)e->offset,
                       commit->coordinator->key, krc_kafka_error_name(e->error_code),
                       krc_refusal_text(KRC_API_OFFSET_COMMIT, e->error_code));
        krc_error_at(error, e->topic->name, e->partition, e->offset, -1);
        return krc_error_set_kind(krc_refusal_kind(e->error_code), request->rc, error);
    }
    return krc_request_explain(request, error);
}

/* ---- The request ---------------------------------------------------------------------------- */

static size_t same_topic(const struct krc_group_commit *commit, size_t from)
{
    size_t i = from;
    while (i < commit->count && commit->entries[i].topic == commit->entries[from].topic)
        i++;
    return i - from;
}

static bool put_entries(struct krc_group_commit *commit)
{
    struct krc_offset_commit_request *r = &commit->body;
    size_t count = commit->count + 1;
    r->topics = krc_arena_take(&commit->arena, count * sizeof *r->topics);
    struct krc_offset_commit_request_partition *partitions =
        krc_arena_take(&commit->arena, count * sizeof *partitions);
    if (r->topics == NULL || partitions == NULL)
        return false;
    for (size_t i = 0; i < commit->count; i++) {
        const struct krc_commit_entry *e = &commit->entries[i];
        partitions[i] = (struct krc_offset_commit_request_partition){
            .index = e->partition,
            .committed_offset = e->offset,
            .committed_leader_epoch = e->epoch,
            .metadata = e->metadata.data == NULL ? krc_bytes_of("") : e->metadata};
    }
    for (size_t i = 0; i < commit->count; i += same_topic(commit, i))
        r->topics[r->topic_count++] = (struct krc_offset_commit_request_topic){
            .name = krc_bytes_of(commit->entries[i].topic->name),
            .id = commit->entries[i].topic->id,
            .partitions = &partitions[i],
            .partition_count = (int32_t)same_topic(commit, i)};
    return true;
}

/* Returns whether the entry's topic was deleted.  The coordinator's error alone is not proof,
 * because its metadata may lag. */
static bool is_deleted(const struct krc_commit_entry *entry, const struct krc_uuid *id)
{
    return krc_uuid_differs(id, &entry->topic->id) ||
           (is_gone(entry->error_code) && krc_topic_is_gone(entry->topic));
}

/* Removes deleted topics from the request.  Before version 10, a new topic of the same name would
 * accept the deleted topic's offsets, and so would another cluster.  Returns true if nothing is left to send. */
static bool drop_deleted(struct krc_request *request)
{
    struct krc_group_commit *commit = request->arg;
    struct krc_offset_commit_request *r = &commit->body;
    struct krc_metadata *metadata = commit->requests->metadata;
    int32_t kept = 0;
    if (metadata->ids.has_old_topics)
        krc_metadata_refresh(metadata);
    for (size_t at = 0, t = 0, count; at < commit->count; at += count) {
        struct krc_commit_entry *entries = &commit->entries[at];
        count = same_topic(commit, at);
        if (entries->is_dropped)
            continue;
        bool drops = metadata->ids.has_old_topics || is_deleted(entries, &r->topics[t].id);
        for (size_t i = 0; drops && i < count; i++) {
            entries[i].is_dropped = commit->has_dropped = true;
            entries[i].error_code = KRC_KAFKA_UNKNOWN_TOPIC_ID;
        }
        r->topics[kept] = r->topics[t++];
        kept += !drops;
    }
    r->topic_count = kept;
    return kept == 0;
}

/* Returns whether every topic has an id, which version 10 and later require. */
static bool all_have_ids(const struct krc_group_commit *commit)
{
    for (size_t i = 0; i < commit->count; i++)
        if (krc_uuid_is_zero(&commit->entries[i].topic->id))
            return false;
    return true;
}

/* Copies the member id, which may change before the response. */
static bool put_member(struct krc_group_commit *commit)
{
    const struct krc_membership *member = commit->member;
    if (member == NULL)
        return true;
    const char *id = krc_arena_text(&commit->arena, krc_bytes_of(member->member_id));
    if (id == NULL)
        return false;
    commit->body.member_id = krc_bytes_of(id);
    commit->body.member_epoch = member->epoch;
    commit->body.instance_id = krc_bytes_or_null(member->settings.instance_id);
    return true;
}

int krc_group_commit_begin(struct krc_group_commit *commit, struct krc_requests *requests,
                           krc_error *error)
{
    struct krc_membership *member = commit->member;
    commit->requests = requests;
    commit->losses = member == NULL ? 0 : member->losses;
    if (!still_owned(commit))
        return krc_fail(error, KRC_E_FENCED,
                        "partitions were revoked before their offsets were committed");
    commit->body =
        (struct krc_offset_commit_request){.group = krc_bytes_of(commit->coordinator->key),
                                           .member_epoch = -1,
                                           .member_id = krc_bytes_of("")};
    if (!put_member(commit) || !put_entries(commit))
        return krc_fail_nomem(error, commit->count * sizeof *commit->entries);
    commit->request =
        (struct krc_request){.coordinator = commit->coordinator,
                             .node_id = -1,
                             .purpose = KRC_FOR_REQUESTS,
                             .api = &krc_offset_commit_api,
                             .highest = all_have_ids(commit) ? 0 : 9,
                             .body = &commit->body,
                             .resend = commit->once ? KRC_RESEND_IF_ANSWERED : KRC_RESEND_ALWAYS,
                             .take = committed,
                             .is_obsolete = drop_deleted,
                             .arg = commit};
    krc_request_begin(requests, &commit->request);
    return KRC_OK;
}

void krc_group_commit_end(struct krc_group_commit *commit)
{
    krc_request_drop(&commit->request);
    krc_arena_free(&commit->arena);
}
