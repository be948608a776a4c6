/*
 * Gives the scripted brokers a life of their own: session timeouts, an assignor for the consumer
 * protocol, and the answers of a cluster in trouble.
 */
#include <string.h>

#include "kafka/cluster/cluster.h"
#include "tests/simulation/simulation.h"
#include "tests/support/apis.h"

static struct {
    int64_t until_ms;
    struct world_topic topic;
} frozen;
static int64_t slow_until_ms, throttled_until_ms;
static int damaged_index; /* the broker that has one; 0: none */
static int answering;     /* the broker whose response is edited */
static int16_t commit_error;
static bool is_refused;                  /* the last request: it does not extend a session */
static bool is_elected;                  /* its sender leads the group */
static int64_t expiry_ms[GROUP_MEMBERS]; /* 0: no member */

/* ---- Misleading answers ---- */

/* Some brokers have not heard of newer leaders and partitions yet. */
static void use_frozen_metadata(struct krc_metadata_topic *topic)
{
    if (!krc_uuid_equal(&frozen.topic.id, &world.topics[0].id))
        return; /* krc would report another recreation: see README.md */
    if (topic->partition_count > frozen.topic.count)
        topic->partition_count = frozen.topic.count;
    for (int i = 0; i < topic->partition_count; i++) {
        topic->partitions[i].leader_id = frozen.topic.partitions[i].leader;
        topic->partitions[i].leader_epoch = frozen.topic.partitions[i].epoch;
    }
    trace("    the metadata is old");
}

/* The look-up in the transaction index stops too early. */
static void unlist_aborted(struct krc_fetch_partition *p)
{
    if (answering != damaged_index || p->aborted_count <= 0)
        return;
    const struct krc_fetch_aborted *last = &p->aborted[--p->aborted_count];
    for (struct batch *b = batch_at(p->index, last->first_offset);
         b->kind != MARKER || b->producer != last->producer_id;
         b = batch_at(p->index, b->base + b->count))
        if (b->producer == last->producer_id && b->unlisted_ms == 0)
            b->unlisted_ms = run.now_ms;
}

/* The coordinator has written the offsets, but not seen them replicated. */
static void deny(struct krc_offset_commit_topic *topic)
{
    for (int i = 0; i < topic->partition_count; i++)
        topic->partitions[i].error_code = commit_error;
    trace("    the commit is answered with error %d", commit_error);
    commit_error = 0;
}

static void edit(enum krc_api_name api, void *response)
{
    struct krc_metadata_response *metadata = response;
    struct krc_fetch_response *fetch = response;
    const struct krc_consumer_group_heartbeat_response *heartbeat = response;
    const struct krc_join_group_response *join = response;
    is_elected = api == KRC_API_JOIN_GROUP && join->error_code == 0 &&
                 krc_bytes_compare(join->leader, join->member_id) == 0;
    is_refused = api == KRC_API_CONSUMER_GROUP_HEARTBEAT && heartbeat->error_code != 0;
    if (api == KRC_API_METADATA && metadata->topic_count > 0 && run.now_ms < frozen.until_ms &&
        any(2))
        use_frozen_metadata(metadata->topics);
    for (int i = 0; api == KRC_API_FETCH && i < fetch->topic_count; i++)
        unlist_aborted(fetch->topics[i].partitions);
    if (api == KRC_API_OFFSET_COMMIT && commit_error != 0)
        deny(((struct krc_offset_commit_response *)response)->topics);
}

void freeze_metadata(void)
{
    frozen.until_ms = end_of_delay();
    frozen.topic = world.topics[0];
}

void damage_txn_index(void)
{
    damaged_index = 1 + any(NODES);
    trace("n%d leaves aborted transactions out of its lists", damaged_index);
}

void note_ends_early(void)
{
    int p = any_partition();
    partition_at(p)->earlier_end = world_stable(partition_at(p));
    trace("t-%d: the next records come with the present end", p);
}

void slow_down_remote_storage(void)
{
    int p = any_partition();
    const struct batch *last = batch_at(p, partition_at(p)->end - 1);
    if (last == NULL || last->was_compacted)
        return; /* see README.md */
    slow_until_ms = end_of_delay();
    int64_t start = any((int)partition_at(p)->end + 1);
    if (partition_at(p)->local_start < start) /* a broker does not get segments back */
        partition_at(p)->local_start = start;
    trace("t-%d: remote storage does not answer below %d", p, (int)partition_at(p)->local_start);
}

void throttle(void)
{
    throttled_until_ms = end_of_delay();
    world.lists_when_throttled = any(2);
    trace("fetches are throttled%s",
          world.lists_when_throttled ? ", and list their partitions" : "");
}

void deny_commit(void)
{
    static const int16_t codes[] = {KRC_KAFKA_REQUEST_TIMED_OUT, KRC_KAFKA_NOT_COORDINATOR,
                                    KRC_KAFKA_COORDINATOR_NOT_AVAILABLE};
    commit_error = codes[any(COUNT(codes))];
}

void prefer_follower(void)
{
    int index = any_partition();
    struct world_partition *p = partition_at(index);
    p->preferred = 1 + any(NODES);
    p->follower_end = any(2) ? -1 : any((int)p->end + 1);
    trace("t-%d: n%d is the preferred replica, up to offset %d", index, (int)p->preferred,
          (int)p->follower_end);
}

void return_errors(void)
{
    static const struct {
        enum krc_api_name api;
        bool is_of_partition;
        int16_t code;
    } errors[] = {
        {KRC_API_FETCH, false, KRC_KAFKA_FETCH_SESSION_ID_NOT_FOUND},
        {KRC_API_FETCH, true, KRC_KAFKA_NOT_LEADER_OR_FOLLOWER},
        {KRC_API_FETCH, true, KRC_KAFKA_UNKNOWN_LEADER_EPOCH},
        {KRC_API_FETCH, true, KRC_KAFKA_OFFSET_OUT_OF_RANGE},
        {KRC_API_LIST_OFFSETS, true, KRC_KAFKA_OFFSET_NOT_AVAILABLE},
        {KRC_API_OFFSET_FOR_LEADER_EPOCH, true, KRC_KAFKA_UNKNOWN_LEADER_EPOCH},
        {KRC_API_METADATA, true, KRC_KAFKA_LEADER_NOT_AVAILABLE},
        {KRC_API_FIND_COORDINATOR, false, KRC_KAFKA_COORDINATOR_NOT_AVAILABLE},
        {KRC_API_OFFSET_FETCH, true, KRC_KAFKA_UNSTABLE_OFFSET_COMMIT},
        {KRC_API_OFFSET_COMMIT, false, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS},
        {KRC_API_JOIN_GROUP, false, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS},
        {KRC_API_LEAVE_GROUP, false, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS},
        {KRC_API_CONSUMER_GROUP_HEARTBEAT, false, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS},
    };
    int i = any(COUNT(errors)), times = 1 + any(4);
    int partition = errors[i].is_of_partition ? any_partition() : -1;
    trace("%s will return error %d %d times", krc_apis[errors[i].api].name, errors[i].code, times);
    world_fail(errors[i].api, partition, errors[i].code, times);
}

/* ---- The group ---- */

void move_coordinator(void)
{
    int node = 1 + (world.coordinator + any(NODES - 1)) % NODES;
    trace("n%d is the coordinator", node);
    group_move(node);
}

static void notice_members(void);

static void remove_member(int index)
{
    trace("the coordinator removes m%d", index + 1);
    group_remove(index + 1);
    notice_members(); /* before another one takes its place */
}

void evict_member(void)
{
    int index = any(PROCESSES);
    if (group.members[index].is_there)
        remove_member(index);
}

/* In the classic protocol, a member of krc assigns the partitions. */
void reassign(void)
{
    struct group_member *members[GROUP_MEMBERS];
    int count = 0;
    for (int i = 0; i < GROUP_MEMBERS; i++) {
        group.members[i].target = 0;
        if (group.members[i].is_there)
            members[count++] = &group.members[i];
    }
    for (int p = 0; p < world.topics[0].count && count > 0; p++)
        members[any(count)]->target |= 1u << p;
    if (group.is_classic)
        group_rebalance();
    else
        group.epoch++;
}

static struct krc_bytes sender_of(const struct broker_request *r)
{
    if (r->frame.api == KRC_API_HEARTBEAT)
        return ((const struct krc_heartbeat_request *)r->frame.body)->member_id;
    if (r->frame.api == KRC_API_CONSUMER_GROUP_HEARTBEAT)
        return ((const struct krc_consumer_group_heartbeat_request *)r->frame.body)->member_id;
    return build_text(r->member_id);
}

static void notice_members(void)
{
    static int partitions;
    bool have_changed = partitions != world.topics[0].count;
    partitions = world.topics[0].count;
    for (int i = 0; i < GROUP_MEMBERS; i++)
        if (group.members[i].is_there != (expiry_ms[i] != 0)) {
            expiry_ms[i] = group.members[i].is_there ? run.now_ms + run.plan->session_ms : 0;
            have_changed = true;
        }
    if (have_changed && !group.is_classic)
        reassign();
}

void brokers_begin(struct broker_request *request, struct sender from)
{
    broker_begin(request);
    if (request->frame.api == KRC_API_JOIN_GROUP && request->error_code == 0)
        late_take_join(&from);
}

static void answer(struct broker_request *request, const struct sender *from,
                   struct krc_buffer *frame)
{
    const struct krc_consumer_group_heartbeat_request *heartbeat = request->frame.body;
    int foreign_commits = group.foreign_commits;
    answering = request->node;
    late_note_owners();
    broker_answer(request, frame);
    if (request->frame.api == KRC_API_CONSUMER_GROUP_HEARTBEAT && !is_refused &&
        heartbeat->member_epoch == KRC_MEMBER_JOINS)
        late_take_join(from);
    if (is_elected)
        late_elect(from);
    if (group.foreign_commits > foreign_commits &&
        late_explains_foreign_commit(request->frame.body, from))
        group.foreign_commits = foreign_commits;
}

void brokers_answer(struct broker_request *request, struct sender from, struct krc_buffer *frame)
{
    answer(request, &from, frame);
    const struct group_member *sender = group_find(sender_of(request));
    notice_members();
    for (int p = 0; p < PARTITIONS; p++) {
        if (request->frame.api == KRC_API_OFFSET_FETCH && is_joined(run.plan))
            judge_resumption(p, partition_at(p)->committed, partition_at(p)->committed_epoch);
        if (request->frame.api == KRC_API_OFFSET_FETCH && run.plan->reader == JOINED_REPLAY)
            judge_start(p);            /* it has no event for an assignment */
        if (truths[p].group_start < 0) /* until it commits, it begins anew at the log start */
            truths[p].group_start = partition_at(p)->committed < truths[p].highest_start
                                        ? partition_at(p)->committed
                                        : truths[p].highest_start;
        judge_commit(p, partition_at(p)->committed);
        if (truths[p].highest_commit < partition_at(p)->committed)
            truths[p].highest_commit = partition_at(p)->committed;
    }
    if (sender != NULL && !is_refused && request->node == world.coordinator)
        expiry_ms[sender - group.members] = run.now_ms + run.plan->session_ms;
}

/* Members in the last places expire at once, so that there is always room for more. */
void brokers_tick(void)
{
    world.throttle_ms = run.now_ms < throttled_until_ms ? 300 : 0;
    for (int p = 0; p < PARTITIONS; p++)
        partition_at(p)->is_remote_fast = run.now_ms >= slow_until_ms;
    notice_members();
    for (int i = 0; i < GROUP_MEMBERS; i++) {
        const struct group_member *m = &group.members[i];
        if (m->joins || m->syncs)
            expiry_ms[i] = run.now_ms + run.plan->session_ms;
        if (m->is_there && (expiry_ms[i] <= run.now_ms || i >= GROUP_MEMBERS - PROCESSES))
            remove_member(i);
    }
}

/* ---- Begin and end ---- */

/* Kafka 2.5 has no topic ids, and does not name new leaders in a Fetch response. */
static void use_old_versions(void)
{
    world_versions(KRC_API_FETCH, 0, 11);
    world_versions(KRC_API_METADATA, 0, 9);
    world_versions(KRC_API_LIST_OFFSETS, 0, 5);
    world_versions(KRC_API_OFFSET_FETCH, 0, 7);
    world_versions(KRC_API_OFFSET_COMMIT, 0, 8);
    world_versions(KRC_API_JOIN_GROUP, 0, 7);
}

static const char *cleanup_policy(void)
{
    return run.plan->is_compacted ? "compact,delete" : "delete";
}

void brokers_open(void)
{
    world_open();
    world.node_count = NODES;
    world.has_sessions = any(4) > 0;
    world.edit = edit;
    if (run.plan->hides_policy || run.plan->loses_segments)
        world.segment_offsets = 2 + (int64_t)(run.plan->seed % 13);
    world_topic("t", run.plan->grows ? 1 : run.plan->partitions)->cleanup =
        run.plan->hides_policy ? NULL : cleanup_policy();
    if (run.plan->has_old_brokers)
        use_old_versions();
    if (run.plan->is_redpanda)
        world_be_redpanda();
    group_open(run.plan->is_classic);
}

void brokers_heal(void)
{
    commit_error = 0;
    if (!run.plan->states_gaps)
        world.topics[0].cleanup = cleanup_policy();
    memset(world.faults, 0, sizeof world.faults);
    for (int p = 0; p < PARTITIONS; p++)
        partition_at(p)->follower_end = -1;
}
