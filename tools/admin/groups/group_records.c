/*
 * Parses the records of __consumer_offsets.
 *
 * Source of the formats: the message definitions in Kafka's group-coordinator; numbers are
 * big-endian, and strings, arrays and tagged fields are those of kafka/protocol/wire.h.
 */
#include "admin/groups/group_records.h"

#include "base/names.h"
#include "kafka/groups/subscription.h"
#include "protocol/apis.h"

/* The minimum size of an array's element. */
enum {
    CLASSIC_MEMBER_MIN = 15,
    TOPIC_MIN = 6,
    TOPIC_ID_MIN = 18,
    SUBTOPOLOGY_MIN = 8,
    COPARTITION_MIN = 4
};

static struct krc_wire reading(struct krc_bytes bytes, struct krc_arena *arena)
{
    return (struct krc_wire){.in = krc_cursor(bytes.data, bytes.len), .arena = arena};
}

/* What a value begins with:
 *      int16  version */
static int begin(struct krc_wire *w, const char *what, int16_t newest, int16_t flexible_since,
                 krc_error *error)
{
    krc_wire_i16(w, &w->version);
    w->flexible = w->version >= flexible_since;
    if (w->rc == KRC_OK && (w->version < 0 || w->version > newest))
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "%s has version %d; krc supports versions up to %d", what, w->version,
                        newest);
    return KRC_OK;
}

static int finish(const struct krc_wire *w, const char *what, krc_error *error)
{
    switch (w->rc) {
    case KRC_OK:
        return KRC_OK;
    case KRC_E_NOMEM:
        return krc_fail(error, KRC_E_NOMEM, "out of memory for %s", what);
    default:
        return krc_fail(error, KRC_E_CORRUPT, "%s is not valid for its version %d", what,
                        w->version);
    }
}

/*
 * A key:
 *      int16   type, which says what follows
 *      string  group
 *      string  topic      0, 1
 *      int32   partition  0, 1
 *      string  member     5, 8, 10, 19, 22
 */
int krc_group_key_read(struct krc_bytes bytes, struct krc_group_key *key, krc_error *error)
{
    struct krc_wire w = reading(bytes, NULL);
    *key = (struct krc_group_key){0};
    krc_wire_i16(&w, &key->type);
    switch (key->type) {
    case KRC_OFFSET_COMMIT_OLD:
    case KRC_OFFSET_COMMIT:
        krc_wire_string(&w, &key->group);
        krc_wire_string(&w, &key->topic);
        krc_wire_i32(&w, &key->partition);
        break;
    case KRC_CLASSIC_GROUP:
    case KRC_CONSUMER_GROUP:
    case KRC_CONSUMER_TARGET:
    case KRC_SHARE_GROUP:
    case KRC_STREAMS_GROUP:
    case KRC_STREAMS_TARGET:
    case KRC_STREAMS_TOPOLOGY:
        krc_wire_string(&w, &key->group);
        break;
    case KRC_CONSUMER_MEMBER:
    case KRC_CONSUMER_ASSIGNMENT:
    case KRC_SHARE_MEMBER:
    case KRC_STREAMS_MEMBER:
    case KRC_STREAMS_ASSIGNMENT:
        krc_wire_string(&w, &key->group);
        krc_wire_string(&w, &key->member);
        break;
    default:
        return 0;
    }
    if (w.rc < 0)
        return krc_fail(error, KRC_E_CORRUPT, "a key of %zu bytes is not valid for its type %d",
                        bytes.len, key->type);
    return 1;
}

/* ---- Offsets ------------------------------------------------------------------------------- */

/* Tag 0: uuid  topic id */
static bool commit_tag(struct krc_wire *w, uint32_t tag, void *message)
{
    struct krc_offset_commit *commit = message;
    if (tag != 0)
        return false;
    krc_wire_uuid(w, &commit->topic_id);
    return true;
}

/*
 * An offset commit, versions 0 to 4, flexible from 4 on:
 *      int64   offset
 *      int32   leader epoch      v3+
 *      string  metadata
 *      int64   commit time
 *      int64   expiry time       v1
 *      tags    topic id
 */
int krc_offset_commit_read(struct krc_bytes value, struct krc_offset_commit *commit,
                           krc_error *error)
{
    static const char what[] = "an offset commit";
    struct krc_wire w = reading(value, NULL);
    *commit = (struct krc_offset_commit){0};
    KRC_TRY(begin(&w, what, 4, 4, error));
    krc_wire_i64(&w, &commit->offset);
    krc_wire_i32_since(&w, 3, &commit->leader_epoch, -1);
    krc_wire_string(&w, &commit->metadata);
    krc_wire_i64(&w, &commit->commit_time_ms);
    if (w.version == 1)
        krc_wire_i64(&w, &(int64_t){0});
    krc_wire_known_tags(&w, NULL, 0, commit_tag, commit);
    return finish(&w, what, error);
}

/* ---- Classic groups ------------------------------------------------------------------------ */

/*
 * A member of a classic group:
 *      string  member id
 *      string  instance id, nullable  v3+
 *      string  client id
 *      string  client host
 *      int32   rebalance timeout      v1+
 *      int32   session timeout
 *      bytes   subscription
 *      bytes   assignment
 */
static void classic_member(struct krc_wire *w, void *element)
{
    struct krc_classic_member *m = element;
    krc_wire_string(w, &m->id);
    if (w->version >= 3)
        krc_wire_nullable_string(w, &m->instance_id);
    krc_wire_string(w, &m->client_id);
    krc_wire_string(w, &m->host);
    krc_wire_i32_since(w, 1, &(int32_t){0}, -1);
    krc_wire_i32(w, &(int32_t){0});
    krc_wire_bytes(w, &(struct krc_bytes){0});
    krc_wire_bytes(w, &m->assignment);
    krc_wire_tags(w);
}

/*
 * A classic group, versions 0 to 4, flexible from 4 on:
 *      string    protocol type
 *      int32     generation
 *      string    protocol, nullable
 *      string    leader, nullable
 *      int64     time of the state  v2+
 *      [member]
 */
int krc_classic_group_read(struct krc_bytes value, struct krc_classic_group *group,
                           struct krc_arena *arena, krc_error *error)
{
    static const char what[] = "a classic group";
    struct krc_wire w = reading(value, arena);
    *group = (struct krc_classic_group){0};
    KRC_TRY(begin(&w, what, 4, 4, error));
    krc_wire_string(&w, &group->protocol_type);
    krc_wire_i32(&w, &(int32_t){0});
    krc_wire_nullable_string(&w, &group->protocol);
    krc_wire_nullable_string(&w, &(struct krc_bytes){0});
    krc_wire_i64_since(&w, 2, &(int64_t){0}, -1);
    krc_wire_array(&w, &group->members, &group->member_count, sizeof *group->members,
                   CLASSIC_MEMBER_MIN, classic_member);
    krc_wire_tags(&w);
    return finish(&w, what, error);
}

/* ---- KIP-848's groups ---------------------------------------------------------------------- */

/*
 * A group, and a target assignment, version 0, flexible:
 *      int32  epoch
 */
int krc_group_epoch_read(struct krc_bytes value, int32_t *epoch, krc_error *error)
{
    static const char what[] = "a group's epoch";
    struct krc_wire w = reading(value, NULL);
    KRC_TRY(begin(&w, what, 0, 0, error));
    krc_wire_i32(&w, epoch);
    krc_wire_tags(&w);
    return finish(&w, what, error);
}

/*
 * A member, version 0, flexible:
 *      string    instance id, nullable
 *      string    rack, nullable
 *      string    client id
 *      string    client host
 * and what it wants, which is not looked at: topics, a regular expression, a timeout, an assignor.
 */
int krc_consumer_member_read(struct krc_bytes value, struct krc_consumer_member *member,
                             krc_error *error)
{
    static const char what[] = "a group's member";
    struct krc_wire w = reading(value, NULL);
    KRC_TRY(begin(&w, what, 0, 0, error));
    krc_wire_nullable_string(&w, &member->instance_id);
    krc_wire_nullable_string(&w, &(struct krc_bytes){0});
    krc_wire_string(&w, &member->client_id);
    krc_wire_string(&w, &member->host);
    return finish(&w, what, error);
}

/*
 * A topic's partitions:
 *      uuid     topic id
 *      [int32]  partitions
 */
static void identified_topic(struct krc_wire *w, void *element)
{
    struct krc_consumer_group_topic *t = element;
    krc_wire_uuid(w, &t->id);
    krc_wire_i32_array(w, &t->partitions, &t->partition_count);
    krc_wire_tags(w);
}

/*
 * A member's current assignment, version 0, flexible:
 *      int32    member epoch
 *      int32    member epoch before
 *      int8     state
 *      [topic]  assigned
 * and those that it has still to give up, which are not looked at.
 */
int krc_consumer_assignment_read(struct krc_bytes value, struct krc_consumer_assignment *assignment,
                                 struct krc_arena *arena, krc_error *error)
{
    static const char what[] = "a member's assignment";
    struct krc_wire w = reading(value, arena);
    *assignment = (struct krc_consumer_assignment){0};
    KRC_TRY(begin(&w, what, 0, 0, error));
    krc_wire_i32(&w, &assignment->member_epoch);
    krc_wire_i32(&w, &(int32_t){0});
    krc_wire_i8(&w, &assignment->state);
    krc_wire_array(&w, &assignment->topics, &assignment->topic_count, sizeof *assignment->topics,
                   TOPIC_ID_MIN, identified_topic);
    return finish(&w, what, error);
}

/* ---- Share and streams groups -------------------------------------------------------------- */

/* Tag 0: int32  epoch of the validated topology */
static bool epochs_tag(struct krc_wire *w, uint32_t tag, void *message)
{
    struct krc_group_epochs *epochs = message;
    if (tag == 0)
        krc_wire_i32(w, &epochs->validated_topology);
    return tag == 0;
}

/*
 * A streams group, version 0, flexible:
 *      int32  epoch
 *      int64  hash of its topics
 */
int krc_group_epochs_read(struct krc_bytes value, struct krc_group_epochs *epochs, krc_error *error)
{
    static const char what[] = "a group's epoch";
    struct krc_wire w = reading(value, NULL);
    epochs->validated_topology = -1;
    KRC_TRY(begin(&w, what, 0, 0, error));
    krc_wire_i32(&w, &epochs->epoch);
    krc_wire_i64(&w, &(int64_t){0});
    krc_wire_known_tags(&w, NULL, 0, epochs_tag, epochs);
    return finish(&w, what, error);
}

/*
 * A member of a share group, version 0, flexible:
 *      string  rack, nullable
 *      string  client id
 *      string  client host
 * and its topics, which are not looked at.
 */
int krc_share_member_read(struct krc_bytes value, struct krc_consumer_member *member,
                          krc_error *error)
{
    static const char what[] = "a share group's member";
    struct krc_wire w = reading(value, NULL);
    *member = (struct krc_consumer_member){0};
    KRC_TRY(begin(&w, what, 0, 0, error));
    krc_wire_nullable_string(&w, &(struct krc_bytes){0});
    krc_wire_string(&w, &member->client_id);
    krc_wire_string(&w, &member->host);
    return finish(&w, what, error);
}

/*
 * The current assignment of a member of a streams group, version 0, flexible:
 *      int32    member epoch
 *      int32    member epoch before
 *      int8     state
 *      [tasks]  active, as in StreamsGroupDescribe
 * and its other tasks, which are not looked at.
 */
int krc_assigned_tasks_read(struct krc_bytes value, struct krc_assigned_tasks *assigned,
                            struct krc_arena *arena, krc_error *error)
{
    static const char what[] = "a member's tasks";
    struct krc_wire w = reading(value, arena);
    *assigned = (struct krc_assigned_tasks){0};
    KRC_TRY(begin(&w, what, 0, 0, error));
    krc_wire_i32(&w, &assigned->member_epoch);
    krc_wire_i32(&w, &(int32_t){0});
    krc_wire_i8(&w, &assigned->state);
    krc_streams_active_tasks(&w, &assigned->active);
    return finish(&w, what, error);
}

static void skip_index(struct krc_wire *w, void *unused)
{
    (void)unused;
    krc_wire_i16(w, &(int16_t){0});
}

/* Topics that are partitioned alike: three times [int16]. */
static void skip_copartition_group(struct krc_wire *w, void *unused)
{
    (void)unused;
    for (int i = 0; i < 3; i++)
        krc_wire_skip_array(w, sizeof(int16_t), skip_index);
    krc_wire_tags(w);
}

/*
 * A subtopology; topics are as in StreamsGroupDescribe:
 *      string    id
 *      [string]  source topics
 *      [string]  patterns of source topics
 *      [topic]   changelog topics
 *      [string]  repartition topics that it writes
 *      [topic]   repartition topics that it reads
 *      [copartition group]
 */
static void subtopology(struct krc_wire *w, void *element)
{
    struct krc_subtopology *s = element;
    krc_wire_string(w, &s->id);
    krc_wire_string_array(w, &s->sources, &s->source_count);
    krc_wire_skip_array(w, 1, krc_wire_skip_string);
    krc_streams_skip_topics(w);
    krc_wire_skip_array(w, 1, krc_wire_skip_string);
    krc_streams_repartition_topics(w, s);
    krc_wire_skip_array(w, COPARTITION_MIN, skip_copartition_group);
    krc_wire_tags(w);
}

/*
 * A topology, version 0, flexible:
 *      int32          epoch
 *      [subtopology]
 */
int krc_topology_read(struct krc_bytes value, struct krc_topology *topology,
                      struct krc_arena *arena, krc_error *error)
{
    static const char what[] = "a topology";
    struct krc_wire w = reading(value, arena);
    *topology = (struct krc_topology){0};
    KRC_TRY(begin(&w, what, 0, 0, error));
    krc_wire_i32(&w, &topology->epoch);
    krc_wire_array(&w, &topology->subtopologies, &topology->subtopology_count,
                   sizeof *topology->subtopologies, SUBTOPOLOGY_MIN, subtopology);
    krc_wire_tags(&w);
    return finish(&w, what, error);
}

/* ---- Owned partitions ---------------------------------------------------------------------- */

struct krc_owned *krc_owned_of(const struct krc_consumer_group_topic *topics, int32_t topic_count,
                               size_t *count, struct krc_arena *arena)
{
    size_t most = 1;
    for (int32_t t = 0; t < topic_count; t++)
        most += (size_t)topics[t].partition_count;
    struct krc_owned *list = krc_arena_take(arena, most * sizeof *list);
    *count = 0;
    for (int32_t t = 0; list != NULL && t < topic_count; t++) {
        if (topics[t].name.data == NULL)
            continue;
        const char *name = krc_topic_text(arena, topics[t].name);
        if (name == NULL)
            return NULL;
        for (int32_t i = 0; i < topics[t].partition_count; i++)
            list[(*count)++] = (struct krc_owned){name, topics[t].partitions[i]};
    }
    return list;
}

struct krc_owned *krc_owned_of_classic(struct krc_bytes assignment, size_t *count,
                                       struct krc_arena *arena)
{
    struct krc_assignment has = {0};
    if (assignment.len > 0 && krc_assignment_read(assignment, &has, arena, NULL) < 0)
        has.topic_count = 0;
    struct krc_consumer_group_topic *topics =
        krc_arena_take(arena, ((size_t)has.topic_count + 1) * sizeof *topics);
    for (int32_t t = 0; topics != NULL && t < has.topic_count; t++)
        topics[t] =
            (struct krc_consumer_group_topic){.name = has.topics[t].topic,
                                              .partitions = has.topics[t].partitions,
                                              .partition_count = has.topics[t].partition_count};
    return topics == NULL ? NULL : krc_owned_of(topics, has.topic_count, count, arena);
}

/* One without topics if it is not known. */
static struct krc_subtopology subtopology_of(const struct krc_streams_tasks *tasks,
                                             const struct krc_topology *topology)
{
    for (int32_t i = 0; i < topology->subtopology_count; i++) {
        struct krc_bytes id = topology->subtopologies[i].id;
        if (id.len == tasks->subtopology.len &&
            memcmp(id.data, tasks->subtopology.data, id.len) == 0)
            return topology->subtopologies[i];
    }
    return (struct krc_subtopology){0};
}

/* Tasks times topics may be far more than the bytes that name them, so there is a limit. */
struct krc_owned *krc_owned_of_tasks(const struct krc_streams_assignment *assignment,
                                     const struct krc_topology *topology, size_t *count,
                                     struct krc_arena *arena)
{
    enum { OWNED_MAX = 100000 };
    size_t topic_count = 0;
    uint64_t size = 0;
    for (int32_t i = 0; i < assignment->task_count && size <= OWNED_MAX; i++) {
        struct krc_subtopology s = subtopology_of(&assignment->tasks[i], topology);
        size_t more = (size_t)s.source_count + (size_t)s.repartition_count;
        topic_count += more;
        size += (uint64_t)more * ((uint64_t)assignment->tasks[i].partition_count + 1);
    }
    if (size > OWNED_MAX)
        return krc_owned_of(NULL, 0, count, arena);
    struct krc_consumer_group_topic *topics =
                                        krc_arena_take(arena, (topic_count + 1) * sizeof *topics),
                                    *next = topics;
    for (int32_t i = 0; topics != NULL && i < assignment->task_count; i++) {
        const struct krc_streams_tasks *tasks = &assignment->tasks[i];
        struct krc_subtopology s = subtopology_of(tasks, topology);
        for (int32_t t = 0; t < s.source_count + s.repartition_count; t++)
            *next++ = (struct krc_consumer_group_topic){
                .name = t < s.source_count ? s.sources[t] : s.repartitions[t - s.source_count].name,
                .partitions = tasks->partitions,
                .partition_count = tasks->partition_count};
    }
    return topics == NULL ? NULL : krc_owned_of(topics, (int32_t)topic_count, count, arena);
}
