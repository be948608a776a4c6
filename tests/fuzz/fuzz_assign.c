/*
 * A group whose members claim anything.  The input has the assignor, the partitions of the topics
 * "a" to "d", and then members: a byte of flags (1 to 8: its topics; 16: static; 32: its user data
 * are raw bytes), a generation, and claims.  Subscriptions pass through their bytes.
 *
 * Rules: only partitions that exist are assigned, each at most once, and only to a subscriber.  All
 * subscribed partitions are assigned, except that a cooperative assignor may withhold claimed ones.
 */
#include "kafka/groups/assign.h"
#include "tests/fuzz/fuzz.h"

enum { TOPICS = 4, PARTITIONS = 12, MEMBERS = 8, CLAIMS = 6 };

struct group {
    struct krc_cursor in;
    struct krc_arena arena;
    const struct krc_assignor *assignor;
    struct krc_assign_topic topics[TOPICS];
    struct krc_assign_member members[MEMBERS];
    struct krc_buffer subscriptions[MEMBERS];
    unsigned flags[MEMBERS];
    int32_t count;
    bool is_claimed[TOPICS + 1][PARTITIONS];
    int owners[TOPICS][PARTITIONS];
};

static struct krc_bytes letter(size_t i)
{
    return (struct krc_bytes){(const uint8_t *)"abcdefgh" + i, 1};
}

static struct krc_topic_partitions take_claim(struct group *g)
{
    size_t byte = fuzz_number(&g->in, 1), topic = byte % (TOPICS + 1);
    int32_t count = (int32_t)(byte / (TOPICS + 1) % PARTITIONS);
    int32_t *list = krc_arena_take(&g->arena, PARTITIONS * sizeof *list);
    for (int32_t i = 0; i < count; i++) {
        list[i] = (int32_t)fuzz_other_number(&g->in, i, 4);
        if (list[i] >= 0 && list[i] < PARTITIONS)
            g->is_claimed[topic][list[i]] = true;
    }
    return (struct krc_topic_partitions){letter(topic), list, count};
}

static void take_subscription(struct group *g, unsigned flags, struct krc_buffer *out)
{
    struct krc_bytes topics[TOPICS];
    struct krc_topic_partitions owned[CLAIMS];
    struct krc_subscription s = {.topics = topics, .owned = owned};
    struct krc_buffer user_data = {0};
    for (size_t t = 0; t < TOPICS; t++)
        if (flags >> t & 1)
            topics[s.topic_count++] = letter(t);
    s.generation = (int32_t)fuzz_other_number(&g->in, 1, 4);
    for (size_t n = fuzz_number(&g->in, 1) % CLAIMS; n > 0; n--)
        owned[s.owned_count++] = take_claim(g);
    struct krc_claims claims = {owned, s.owned_count, s.generation};
    must(krc_assignor_user_data(g->assignor, &claims, &user_data, &s.user_data, NULL) == KRC_OK);
    if (flags & 32)
        s.user_data = fuzz_take(&g->in, fuzz_number(&g->in, 1));
    must(krc_subscription_write(out, (int16_t)(3 - (flags >> 6)), &s, NULL) == KRC_OK);
    krc_buffer_free(&user_data);
}

static void take_member(struct group *g, size_t m)
{
    struct krc_buffer *bytes = &g->subscriptions[m];
    g->flags[m] = (unsigned)fuzz_number(&g->in, 1);
    g->members[m].id = letter(m);
    if (g->flags[m] & 16)
        g->members[m].instance_id = letter(m % 3);
    take_subscription(g, g->flags[m], bytes);
    must(krc_subscription_read((struct krc_bytes){bytes->data, bytes->len},
                               &g->members[m].subscription, &g->arena, NULL) == KRC_OK);
}

static void count_owner(struct group *g, unsigned flags, const struct krc_topic_partitions *got)
{
    int t = got->topic.data[0] - 'a';
    must(t < TOPICS && (flags >> t & 1));
    for (int32_t i = 0; i < got->partition_count; i++) {
        must(got->partitions[i] >= 0 && got->partitions[i] < g->topics[t].partition_count);
        must(++g->owners[t][got->partitions[i]] == 1);
    }
}

static void check(struct group *g, const struct krc_assignment *assignments)
{
    unsigned subscribed = 0;
    for (int32_t m = 0; m < g->count; m++) {
        subscribed |= g->flags[m];
        for (int32_t i = 0; i < assignments[m].topic_count; i++)
            count_owner(g, g->flags[m], &assignments[m].topics[i]);
    }
    for (int t = 0; t < TOPICS; t++)
        for (int32_t p = 0; (subscribed >> t & 1) && p < g->topics[t].partition_count; p++)
            must(g->owners[t][p] == 1 || (g->assignor->cooperative && g->is_claimed[t][p]));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const names[] = {"range", "roundrobin", "sticky", "cooperative-sticky"};
    struct group g = {.in = krc_cursor(data, size)};
    struct krc_assignment assignments[MEMBERS];
    g.assignor = krc_assignor_find(fuzz_text(names[fuzz_number(&g.in, 1) % COUNT(names)]));
    for (size_t t = 0; t < TOPICS; t++)
        g.topics[t] = (struct krc_assign_topic){letter(t), fuzz_number(&g.in, 1) % PARTITIONS};
    while (g.count < MEMBERS && krc_left(&g.in) > 0)
        take_member(&g, (size_t)g.count++);
    must(krc_group_assign(g.assignor, g.members, g.count, g.topics, TOPICS, assignments, &g.arena,
                          NULL) == KRC_OK);
    check(&g, assignments);
    for (int32_t m = 0; m < g.count; m++)
        krc_buffer_free(&g.subscriptions[m]);
    krc_arena_free(&g.arena);
    return 0;
}
