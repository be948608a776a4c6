/*
 * The assignors by name, and the assignments that result from a plan.
 */
#include "kafka/groups/assign.h"

/* ---- The assignors --------------------------------------------------------------------------- */

static int by_id(const void *a, const void *b)
{
    const struct krc_assign_member *const *x = a, *const *y = b;
    return krc_bytes_compare((*x)->id, (*y)->id);
}

/* Static members come first, by instance id, which a restart does not change. */
static int by_instance_or_id(const void *a, const void *b)
{
    const struct krc_assign_member *const *x = a, *const *y = b;
    bool x_static = (*x)->instance_id.data != NULL, y_static = (*y)->instance_id.data != NULL;
    if (x_static && y_static)
        return krc_bytes_compare((*x)->instance_id, (*y)->instance_id);
    return x_static != y_static ? y_static - x_static : by_id(a, b);
}

/* Members of "sticky" revoke all partitions before they join, and report them in the user data. */
static int sticky_data(struct krc_buffer *out, struct krc_claims *owned, krc_error *error)
{
    if (owned->generation == KRC_NO_GENERATION)
        return KRC_OK;
    return krc_sticky_data_write(out, owned, error);
}

static int sticky_claims(const struct krc_subscription *s, struct krc_claims *claims,
                         struct krc_arena *arena, krc_error *error)
{
    return krc_sticky_data_read(s->user_data, claims, arena, error);
}

static int cooperative_data(struct krc_buffer *out, struct krc_claims *owned, krc_error *error)
{
    return krc_cooperative_data_write(out, owned->generation, error);
}

/* Reads the partitions that a member of "cooperative-sticky" owns.  Before v2, the generation is in
 * the user data. */
static int cooperative_claims(const struct krc_subscription *s, struct krc_claims *claims,
                              struct krc_arena *arena, krc_error *error)
{
    (void)arena, (void)error;
    *claims = (struct krc_claims){s->owned, s->owned_count, s->generation};
    if (claims->generation < 0)
        claims->generation = krc_cooperative_data_read(s->user_data);
    return KRC_OK;
}

static const struct krc_assignor assignors[] = {
    {"range", false, NULL, NULL, by_instance_or_id, krc_assign_range},
    {"roundrobin", false, NULL, NULL, by_instance_or_id, krc_assign_round_robin},
    {"sticky", false, sticky_data, sticky_claims, by_id, krc_assign_sticky},
    {"cooperative-sticky", true, cooperative_data, cooperative_claims, by_id, krc_assign_sticky},
};

const struct krc_assignor *krc_assignor_find(struct krc_bytes name)
{
    for (size_t i = 0; i < sizeof assignors / sizeof *assignors; i++)
        if (krc_bytes_are(name, assignors[i].name))
            return &assignors[i];
    return NULL;
}

int krc_assignor_user_data(const struct krc_assignor *assignor, struct krc_claims *owned,
                           struct krc_buffer *out, struct krc_bytes *user_data, krc_error *error)
{
    size_t start = out->len;
    *user_data = (struct krc_bytes){0};
    if (assignor->user_data != NULL)
        KRC_TRY(assignor->user_data(out, owned, error));
    if (out->len > start)
        *user_data = (struct krc_bytes){out->data + start, out->len - start};
    return KRC_OK;
}

/* ---- The assignments ------------------------------------------------------------------------- */

/* The assignment of a member while it is filled. */
struct share {
    struct krc_assignment *assignment;
    const struct krc_plan_topic *topic; /* the topic of the partition that was added last */
    int32_t *partitions;                /* the member's partitions, grouped by topic */
    int32_t partition_count;
};

static void add_partition(struct share *share, const struct krc_plan_topic *topic,
                          int32_t partition)
{
    struct krc_assignment *a = share->assignment;
    if (share->topic != topic)
        a->topics[a->topic_count++] = (struct krc_topic_partitions){
            topic->name, share->partitions + share->partition_count, 0};
    share->topic = topic;
    share->partitions[share->partition_count++] = partition;
    a->topics[a->topic_count - 1].partition_count++;
}

static int alloc_shares(const struct krc_assign_plan *plan, struct share *shares, krc_error *error)
{
    for (int32_t p = 0; p < plan->partition_count; p++)
        if (plan->owner[p] != KRC_NOBODY)
            shares[plan->owner[p]].partition_count++;
    for (int32_t m = 0; m < plan->member_count; m++) {
        struct share *share = &shares[m];
        int32_t topics =
            share->partition_count < plan->topic_count ? share->partition_count : plan->topic_count;
        KRC_TRY(krc_plan_take(plan, &share->partitions, share->partition_count,
                              sizeof *share->partitions, error));
        KRC_TRY(krc_plan_take(plan, &share->assignment->topics, topics,
                              sizeof *share->assignment->topics, error));
        share->partition_count = 0;
    }
    return KRC_OK;
}

static int fill_assignments(const struct krc_assign_plan *plan,
                            const struct krc_assign_member *members,
                            struct krc_assignment *assignments, krc_error *error)
{
    struct share *shares = NULL;
    KRC_TRY(krc_plan_take(plan, &shares, plan->member_count, sizeof *shares, error));
    for (int32_t m = 0; m < plan->member_count; m++) {
        shares[m].assignment = &assignments[plan->members[m] - members];
        *shares[m].assignment = (struct krc_assignment){0};
    }
    KRC_TRY(alloc_shares(plan, shares, error));
    for (int32_t t = 0; t < plan->topic_count; t++) {
        const struct krc_plan_topic *topic = &plan->topics[t];
        for (int32_t i = 0; i < topic->partition_count; i++) {
            int32_t owner = plan->owner[topic->first + i];
            if (owner != KRC_NOBODY)
                add_partition(&shares[owner], topic, i);
        }
    }
    return KRC_OK;
}

int krc_group_assign(const struct krc_assignor *assignor, const struct krc_assign_member *members,
                     int32_t member_count, const struct krc_assign_topic *topics,
                     int32_t topic_count, struct krc_assignment *assignments,
                     struct krc_arena *arena, krc_error *error)
{
    struct krc_assign_plan plan = {
        .assignor = assignor, .member_count = member_count, .arena = arena};
    KRC_TRY(krc_plan_make(&plan, members, topics, topic_count, error));
    if (plan.partition_count > 0)
        KRC_TRY(assignor->assign(&plan, error));
    return fill_assignments(&plan, members, assignments, error);
}
