/*
 * Reads and writes StreamsGroupDescribe responses.
 */
#include "protocol/streams_group_describe.h"

/* Minimum sizes on the wire. */
enum {
    STRING_MIN = 1,
    PAIR_MIN = 3,
    TOPIC_MIN = 9,
    SUBTOPOLOGY_MIN = 6,
    TASKS_MIN = 3,
    TASK_OFFSET_MIN = 14,
    MEMBER_MIN = 28,
    GROUP_MIN = 20
};

/* Reads or writes the int8 before a nullable struct, which is negative for null.  Returns whether
 * the struct follows. */
static bool is_there(struct krc_wire *w, bool has_it)
{
    int8_t mark = has_it ? 1 : -1;
    krc_wire_i8(w, &mark);
    return mark >= 0;
}

/*
 * A pair:
 *      string  key
 *      string  value
 */
static void skip_pair(struct krc_wire *w, void *unused)
{
    krc_wire_skip_string(w, unused);
    krc_wire_skip_string(w, unused);
    krc_wire_tags(w);
}

/* ---- The topology ---------------------------------------------------------------------------- */

/*
 * An internal topic:
 *      string  name
 *      int32   number of partitions
 *      int16   replication factor
 *      [pair]  configuration
 */
static void topic(struct krc_wire *w, void *element)
{
    struct krc_streams_topic unused = {0}, *t = element != NULL ? element : &unused;
    krc_wire_string(w, &t->name);
    krc_wire_i32(w, &t->partition_count);
    krc_wire_i16(w, &(int16_t){0});
    krc_wire_skip_array(w, PAIR_MIN, skip_pair);
    krc_wire_tags(w);
}

void krc_streams_repartition_topics(struct krc_wire *w, struct krc_subtopology *s)
{
    krc_wire_array(w, &s->repartitions, &s->repartition_count, sizeof *s->repartitions, TOPIC_MIN,
                   topic);
}

void krc_streams_skip_topics(struct krc_wire *w)
{
    krc_wire_skip_array(w, TOPIC_MIN, topic);
}

/*
 * A subtopology:
 *      string    id
 *      [string]  source topics
 *      [string]  repartition topics that it writes
 *      [topic]   changelog topics
 *      [topic]   repartition topics that it reads
 */
static void subtopology(struct krc_wire *w, void *element)
{
    struct krc_subtopology *s = element;
    krc_wire_string(w, &s->id);
    krc_wire_string_array(w, &s->sources, &s->source_count);
    krc_wire_skip_array(w, STRING_MIN, krc_wire_skip_string);
    krc_streams_skip_topics(w);
    krc_streams_repartition_topics(w, s);
    krc_wire_tags(w);
}

/*
 * A topology:
 *      int32          epoch
 *      [subtopology]  nullable
 */
static void topology(struct krc_wire *w, struct krc_topology *t)
{
    krc_wire_i32(w, &t->epoch);
    krc_wire_nullable_array(w, &t->subtopologies, &t->subtopology_count, sizeof *t->subtopologies,
                            SUBTOPOLOGY_MIN, subtopology);
    krc_wire_tags(w);
}

/* ---- Members --------------------------------------------------------------------------------- */

/*
 * Tasks:
 *      string   subtopology id
 *      [int32]  partitions
 */
static void tasks(struct krc_wire *w, void *element)
{
    struct krc_streams_tasks unused = {0}, *t = element != NULL ? element : &unused;
    krc_wire_string(w, &t->subtopology);
    krc_wire_i32_array(w, &t->partitions, &t->partition_count);
    krc_wire_tags(w);
}

void krc_streams_active_tasks(struct krc_wire *w, struct krc_streams_assignment *a)
{
    krc_wire_array(w, &a->tasks, &a->task_count, sizeof *a->tasks, TASKS_MIN, tasks);
}

/*
 * An assignment:
 *      [tasks]  active
 *      [tasks]  standby
 *      [tasks]  warm-up
 */
static void assignment(struct krc_wire *w, struct krc_streams_assignment *a)
{
    krc_streams_active_tasks(w, a);
    krc_wire_skip_array(w, TASKS_MIN, tasks);
    krc_wire_skip_array(w, TASKS_MIN, tasks);
    krc_wire_tags(w);
}

/*
 * A task's offset:
 *      string  subtopology id
 *      int32   partition
 *      int64   offset
 */
static void skip_task_offset(struct krc_wire *w, void *unused)
{
    krc_wire_skip_string(w, unused);
    krc_wire_i32(w, &(int32_t){0});
    krc_wire_i64(w, &(int64_t){0});
    krc_wire_tags(w);
}

/*
 * An endpoint, nullable:
 *      string  host
 *      uint16  port
 */
static void skip_endpoint(struct krc_wire *w)
{
    if (!is_there(w, false))
        return;
    krc_wire_skip_string(w, NULL);
    krc_wire_i16(w, &(int16_t){0});
    krc_wire_tags(w);
}

/*
 * A member:
 *      string         member id
 *      int32          member epoch
 *      string         instance id, nullable
 *      string         rack id, nullable
 *      string         client id
 *      string         host of the client
 *      int32          topology epoch
 *      string         process id
 *      endpoint       for interactive queries
 *      [pair]         tags of the client
 *      [task offset]  in the changelogs
 *      [task offset]  their ends
 *      assignment     current
 *      assignment     target
 *      bool           it uses the classic protocol
 */
static void member(struct krc_wire *w, void *element)
{
    struct krc_streams_member *m = element;
    krc_wire_string(w, &m->member_id);
    krc_wire_i32(w, &m->member_epoch);
    krc_wire_nullable_string(w, &m->instance_id);
    krc_wire_nullable_string(w, &m->rack_id);
    krc_wire_string(w, &m->client_id);
    krc_wire_string(w, &m->client_host);
    krc_wire_i32(w, &(int32_t){0});
    krc_wire_skip_string(w, NULL);
    skip_endpoint(w);
    krc_wire_skip_array(w, PAIR_MIN, skip_pair);
    krc_wire_skip_array(w, TASK_OFFSET_MIN, skip_task_offset);
    krc_wire_skip_array(w, TASK_OFFSET_MIN, skip_task_offset);
    assignment(w, &m->assignment);
    assignment(w, &m->target);
    krc_wire_bool(w, &(bool){false});
    krc_wire_tags(w);
}

/*
 * A group:
 *      int16     error code
 *      string    error message, nullable
 *      string    group id
 *      string    state
 *      int32     group epoch
 *      int32     assignment epoch
 *      topology  nullable
 *      [member]
 *      int32     authorized operations
 */
static void group(struct krc_wire *w, void *element)
{
    struct krc_streams_group *g = element;
    krc_wire_error(w, &g->error_code);
    krc_wire_nullable_string(w, &g->error_message);
    krc_wire_string(w, &g->group);
    krc_wire_string(w, &g->state);
    krc_wire_i32(w, &g->group_epoch);
    krc_wire_i32(w, &g->assignment_epoch);
    bool has_topology = is_there(w, g->has_topology);
    if (!w->writing)
        g->has_topology = has_topology;
    if (has_topology)
        topology(w, &g->topology);
    krc_wire_array(w, &g->members, &g->member_count, sizeof *g->members, MEMBER_MIN, member);
    krc_wire_i32(w, &(int32_t){KRC_OPERATIONS_NOT_REQUESTED});
    krc_wire_tags(w);
}

/*
 * StreamsGroupDescribe response:
 *      int32    throttle time in ms
 *      [group]
 */
void krc_streams_group_describe_response(struct krc_wire *w, void *response)
{
    struct krc_streams_group_describe_response *r = response;
    krc_wire_throttle(w, 0, &r->throttle_time_ms);
    krc_wire_array(w, &r->groups, &r->group_count, sizeof *r->groups, GROUP_MIN, group);
    krc_wire_tags(w);
}
