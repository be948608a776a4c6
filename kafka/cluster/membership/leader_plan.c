/*
 * Collects subscriptions and runs the assignor.
 */
#include "kafka/cluster/membership/leader_plan.h"

#include <stdlib.h>

#include "base/names.h"

/* All clients support version 0 of the assignment, and later versions add nothing that krc uses. */
enum { ASSIGNMENT_VERSION = 0 };

/* ---- Members -------------------------------------------------------------------------------- */

/* Copies the bytes into the plan's arena.  A null value stays null. */
static int copy(struct krc_leader_plan *leader_plan, struct krc_bytes *bytes, krc_error *error)
{
    if (bytes->data == NULL)
        return KRC_OK;
    bytes->data = (const uint8_t *)krc_arena_text(&leader_plan->arena, *bytes);
    return bytes->data == NULL ? krc_fail_nomem(error, bytes->len) : KRC_OK;
}

static int add_member(struct krc_leader_plan *leader_plan, const struct krc_join_group_member *from,
                      krc_error *error)
{
    struct krc_assign_member *member = &leader_plan->members[leader_plan->member_count++];
    struct krc_bytes metadata = from->metadata;
    *member = (struct krc_assign_member){.id = from->member_id, .instance_id = from->instance_id};
    KRC_TRY(copy(leader_plan, &member->id, error));
    KRC_TRY(copy(leader_plan, &member->instance_id, error));
    KRC_TRY(copy(leader_plan, &metadata, error));
    return krc_subscription_read(metadata, &member->subscription, &leader_plan->arena, error);
}

/* ---- Topics --------------------------------------------------------------------------------- */

static int by_name(const void *left, const void *right)
{
    const struct krc_assign_topic *a = left, *b = right;
    return krc_bytes_compare(a->name, b->name);
}

static int gather_topics(struct krc_leader_plan *leader_plan, krc_error *error)
{
    size_t most = 1, count = 0;
    for (int32_t m = 0; m < leader_plan->member_count; m++)
        most += (size_t)leader_plan->members[m].subscription.topic_count;
    struct krc_assign_topic *topics = krc_arena_take(&leader_plan->arena, most * sizeof *topics);
    if (topics == NULL)
        return krc_fail_nomem(error, most * sizeof *topics);
    for (int32_t m = 0; m < leader_plan->member_count; m++)
        for (int32_t t = 0; t < leader_plan->members[m].subscription.topic_count; t++)
            topics[count++].name = leader_plan->members[m].subscription.topics[t];
    qsort(topics, count, sizeof *topics, by_name);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || by_name(&topics[i], &topics[i - 1]) != 0)
            topics[leader_plan->topic_count++] = topics[i];
    leader_plan->topics = topics;
    return KRC_OK;
}

/* Requests metadata for all topics of the group.  Other members may subscribe to topics that we do
 * not. */
static int want_topics(const struct krc_leader_plan *leader_plan, struct krc_metadata *metadata,
                       krc_error *error)
{
    for (int32_t i = 0; i < leader_plan->topic_count; i++) {
        struct krc_bytes name = leader_plan->topics[i].name;
        if (!krc_topic_name_is_valid(metadata, name))
            continue;
        char *text = strndup((const char *)name.data, name.len);
        bool wanted = text != NULL && krc_topic_want(metadata, text) != NULL;
        free(text);
        if (!wanted)
            return krc_fail_nomem(error, name.len);
    }
    return KRC_OK;
}

int krc_leader_plan_new(struct krc_leader_plan **out, struct krc_metadata *metadata,
                        const struct krc_join_group_response *answer, krc_error *error)
{
    struct krc_leader_plan *leader_plan = calloc(1, sizeof *leader_plan);
    if (leader_plan == NULL)
        return krc_fail_nomem(error, sizeof *leader_plan);
    size_t size = ((size_t)answer->member_count + 1) * sizeof *leader_plan->members;
    leader_plan->members = krc_arena_take(&leader_plan->arena, size);
    int rc = leader_plan->members == NULL ? krc_fail_nomem(error, size) : KRC_OK;
    for (int32_t i = 0; rc >= 0 && i < answer->member_count; i++)
        rc = add_member(leader_plan, &answer->members[i], error);
    if (rc >= 0)
        rc = gather_topics(leader_plan, error);
    if (rc >= 0)
        rc = want_topics(leader_plan, metadata, error);
    if (rc < 0)
        krc_leader_plan_free(leader_plan);
    else
        *out = leader_plan;
    return rc;
}

void krc_leader_plan_free(struct krc_leader_plan *leader_plan)
{
    if (leader_plan != NULL)
        krc_arena_free(&leader_plan->arena);
    free(leader_plan);
}

/* ---- The plan ------------------------------------------------------------------------------- */

/* Returns the topic's partition count: 0 if the topic is missing or invalid, and -1 if it has no
 * metadata yet. */
static int32_t partitions_of(const struct krc_metadata *metadata, struct krc_bytes name)
{
    if (!krc_is_topic_name(name.data, name.len))
        return 0;
    const struct krc_topic *topic = krc_topic_find(metadata, name);
    if (topic == NULL || topic->error_code == KRC_TOPIC_UNANSWERED)
        return -1;
    return krc_topic_live_partitions(topic);
}

bool krc_leader_plan_is_known(const struct krc_leader_plan *leader_plan,
                              const struct krc_metadata *metadata)
{
    for (int32_t i = 0; i < leader_plan->topic_count; i++)
        if (partitions_of(metadata, leader_plan->topics[i].name) < 0)
            return false;
    return true;
}

bool krc_leader_plan_is_old(const struct krc_leader_plan *leader_plan,
                            const struct krc_metadata *metadata)
{
    for (int32_t i = 0; i < leader_plan->topic_count; i++)
        if (partitions_of(metadata, leader_plan->topics[i].name) !=
            leader_plan->topics[i].partition_count)
            return true;
    return false;
}

static int write(const struct krc_leader_plan *leader_plan, struct krc_assignment *plan,
                 struct krc_buffer *bytes, struct krc_sync_group_assignment *list, krc_error *error)
{
    size_t begin = bytes->len;
    for (int32_t m = 0; m < leader_plan->member_count; m++) {
        size_t before = bytes->len;
        KRC_TRY(krc_assignment_write(bytes, ASSIGNMENT_VERSION, &plan[m], error));
        list[m] = (struct krc_sync_group_assignment){.member_id = leader_plan->members[m].id,
                                                     .assignment = {NULL, bytes->len - before}};
    }
    const uint8_t *at = bytes->data + begin; /* the buffer is complete, so pointers stay valid */
    for (int32_t m = 0; m < leader_plan->member_count; m++) {
        list[m].assignment.data = at;
        at += list[m].assignment.len;
    }
    return KRC_OK;
}

int krc_leader_plan_make(struct krc_leader_plan *leader_plan, const struct krc_metadata *metadata,
                         const struct krc_assignor *assignor, struct krc_buffer *bytes,
                         struct krc_sync_group_assignment *list, krc_error *error)
{
    struct krc_arena scratch = {0};
    struct krc_assignment *plan =
        krc_arena_take(&scratch, ((size_t)leader_plan->member_count + 1) * sizeof *plan);
    int rc = plan == NULL ? krc_fail_nomem(error, sizeof *plan) : KRC_OK;
    for (int32_t i = 0; i < leader_plan->topic_count && !leader_plan->has_counts; i++)
        leader_plan->topics[i].partition_count =
            partitions_of(metadata, leader_plan->topics[i].name);
    leader_plan->has_counts = true;
    if (rc >= 0)
        rc = krc_group_assign(assignor, leader_plan->members, leader_plan->member_count,
                              leader_plan->topics, leader_plan->topic_count, plan, &scratch, error);
    if (rc >= 0)
        rc = write(leader_plan, plan, bytes, list, error);
    krc_arena_free(&scratch);
    return rc;
}
