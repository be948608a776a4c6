#include "tests/support/owner.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kafka/groups/assign.h"

struct owner owner;

static const char *name_of(const struct krc_topic *topic, int32_t partition)
{
    static char texts[2][48];
    static int turn;
    char *text = texts[turn++ % 2];
    snprintf(text, sizeof texts[0], "%s-%d", topic->name, (int)partition);
    return text;
}

static int place_of(const struct krc_topic *topic, int32_t partition)
{
    return group_bit(world_find(krc_bytes_of(topic->name)), partition);
}

/* ---- Committing ----------------------------------------------------------------------------- */

static void add_entry(struct krc_topic *topic, int32_t partition)
{
    ck_assert_uint_lt(owner.commit.count, OWNER_ENTRIES);
    owner.entries[owner.commit.count++] =
        (struct krc_commit_entry){.topic = topic,
                                  .partition = partition,
                                  .offset = owner.positions[place_of(topic, partition)],
                                  .epoch = 0};
}

static void begin_commit(void)
{
    owner.commit.member = owner.member;
    owner.commit.coordinator = owner.member->coordinator;
    owner.commit.entries = owner.entries;
}

static void tell_commit(int rc)
{
    for (size_t i = 0; i < owner.commit.count; i++) {
        const struct krc_commit_entry *e = &owner.entries[i];
        bool done = rc >= 0 || (rc == KRC_E_REFUSED && e->error_code == 0);
        if (done)
            owner.committed[place_of(e->topic, e->partition)] = e->offset;
        sim_say("%s %s:%lld%s%s", done ? "committed" : "commit", name_of(e->topic, e->partition),
                (long long)e->offset, done ? "" : " ", done ? "" : krc_code_name(rc));
    }
    krc_group_commit_end(&owner.commit);
    owner.commits = false;
}

static void send_commit(void)
{
    krc_error error;
    int rc = krc_group_commit_begin(&owner.commit, &sim.cluster.requests, &error);
    owner.commits = true;
    if (rc < 0)
        tell_commit(rc);
}

void owner_commits(const char *partitions)
{
    ck_assert(!owner.commits);
    owner.commit = (struct krc_group_commit){.member = NULL};
    begin_commit();
    for (; *partitions != '\0'; partitions += strspn(partitions, " ")) {
        char name[16];
        size_t len = strcspn(partitions, "-");
        snprintf(name, sizeof name, "%.*s", (int)len, partitions);
        struct krc_topic *topic = krc_topic_find(&sim.cluster.metadata, krc_bytes_of(name));
        ck_assert_ptr_nonnull(topic);
        add_entry(topic, atoi(partitions + len + 1));
        partitions += strcspn(partitions, " ");
    }
    send_commit();
}

/* ---- Partitions ----------------------------------------------------------------------------- */

static void begin(struct krc_owned_partition *owned)
{
    struct world_topic *topic = world_find(krc_bytes_of(owned->topic->name));
    int place = place_of(owned->topic, owned->partition);
    int64_t from = topic->partitions[owned->partition].committed;
    ck_assert_int_eq(owner.positions[place], -1);
    owner.yields[place] = false;
    owner.positions[place] = owner.committed[place] = from < 0 ? 0 : from;
    sim_say("has %s from %lld", name_of(owned->topic, owned->partition),
            (long long)owner.positions[place]);
    krc_member_confirm(owned);
}

static void let_go(struct krc_owned_partition *owned, const char *how)
{
    sim_say("%s %s", how, name_of(owned->topic, owned->partition));
    owner.positions[place_of(owned->topic, owned->partition)] = -1;
    krc_member_release(owned);
    krc_member_sweep(owner.member);
}

/* Commits the position first, and tries that once. */
static void give_up(struct krc_owned_partition *owned)
{
    int place = place_of(owned->topic, owned->partition);
    if (!owner.yields[place])
        sim_say("yields %s", name_of(owned->topic, owned->partition));
    owner.yields[place] = true;
    if (owner.is_slow || owner.commits)
        return;
    if (owner.positions[place] == owner.committed[place]) {
        let_go(owned, "gave up");
        return;
    }
    owner.commit = (struct krc_group_commit){.member = NULL};
    begin_commit();
    add_entry(owned->topic, owned->partition);
    owner.committed[place] = owner.positions[place];
    send_commit();
}

static void look_at(struct krc_owned_partition *owned)
{
    switch (owned->phase) {
    case KRC_PARTITION_ASSIGNED:
        if (!owner.is_unready)
            begin(owned);
        break;
    case KRC_PARTITION_REVOKING:
        give_up(owned);
        break;
    case KRC_PARTITION_LOST:
        let_go(owned, "lost");
        break;
    case KRC_PARTITION_OWNED:
        break;
    }
}

static void turn(void)
{
    struct krc_membership *member = owner.member;
    if (member == NULL)
        return;
    if (owner.commits && owner.commit.request.state == KRC_REQUEST_DONE)
        tell_commit(owner.commit.request.rc);
    if (member->state != owner.state && !owner.is_quiet)
        sim_say("in %s", krc_member_state_name(member->state));
    owner.state = member->state;
    if (owner.is_absent)
        return;
    krc_member_polled(member);
    for (size_t i = 0; i < member->owned_count; i++) { /* a release changes the list */
        size_t count = member->owned_count;
        look_at(&member->owned[i]);
        if (member->owned_count != count)
            i = SIZE_MAX; /* start again */
    }
}

/* ---- For tests ------------------------------------------------------------------------------ */

void owner_open(bool is_classic)
{
    world_open();
    sim_open();
    group_open(is_classic);
    world_topic("t", 4);
    world_topic("u", 4);
    sim.each_turn = turn;
    owner = (struct owner){.settings = {.group = "g",
                                        .instance_id = "",
                                        .rack = "",
                                        .server_assignor = "",
                                        .is_classic = is_classic,
                                        .session_timeout_ms = 45000,
                                        .heartbeat_interval_ms = 3000,
                                        .max_poll_interval_ms = 300000}};
    for (int i = 0; i < WORLD_TOPICS * WORLD_PARTITIONS; i++)
        owner.positions[i] = owner.committed[i] = -1;
    owner_assignors("cooperative-sticky");
}

void owner_close(void)
{
    if (owner.commits)
        krc_group_commit_end(&owner.commit);
    sim_close();
    ck_assert_int_eq(group.foreign_commits, 0);
    group_close();
    world_close();
}

void owner_assignors(const char *names)
{
    owner.settings.assignor_count = 0;
    for (; *names != '\0'; names += strspn(names, " ")) {
        struct krc_bytes name = {(const uint8_t *)names, strcspn(names, " ")};
        const struct krc_assignor *assignor = krc_assignor_find(name);
        ck_assert_ptr_nonnull(assignor);
        owner.settings.assignors[owner.settings.assignor_count++] = assignor;
        names += name.len;
    }
}

void owner_join(const char *topics)
{
    char name[16];
    krc_error error;
    if (!sim.is_open)
        sim_start("n1");
    ck_assert_int_eq(
        krc_member_open(&sim.cluster.member, &sim.cluster.requests, &owner.settings, &error), 0);
    owner.member = sim.cluster.member;
    for (; *topics != '\0'; topics += strspn(topics, " ")) {
        snprintf(name, sizeof name, "%.*s", (int)strcspn(topics, " "), topics);
        ck_assert_int_eq(krc_member_subscribe(owner.member, name, &error), KRC_OK);
        topics += strcspn(topics, " ");
    }
    krc_member_join(owner.member);
}

void owner_reads(const char *partition, int64_t position)
{
    group_parts set = group_set(partition);
    for (int i = 0; i < WORLD_TOPICS * WORLD_PARTITIONS; i++)
        if (set >> i & 1) {
            ck_assert_int_ge(owner.positions[i], 0);
            owner.positions[i] = position;
        }
}

const char *owner_has(void)
{
    group_parts set = 0;
    for (size_t i = 0; i < owner.member->owned_count; i++) {
        const struct krc_owned_partition *owned = &owner.member->owned[i];
        if (owned->phase == KRC_PARTITION_OWNED || owned->phase == KRC_PARTITION_REVOKING)
            set |= (group_parts)1 << place_of(owned->topic, owned->partition);
    }
    return krc_membership_owns(owner.member->state) ? group_text(set) : "-";
}

void owner_until(enum krc_member_state state)
{
    enum { MOST_MS = 60000 };
    for (int ms = 0; owner.member->state != state; ms++) {
        ck_assert_msg(ms < MOST_MS, "it is not %s, but %s:\n%s", krc_member_state_name(state),
                      krc_member_state_name(owner.member->state), sim.trace);
        sim_run(1);
    }
    sim_run(0);
}
