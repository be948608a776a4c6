/*
 * The bare state of a consumer with group g and three open partitions of topic t, for tests with
 * fakes.  It owns no resources.
 */
#ifndef KRC_TESTS_CONSUMER_BARE_H
#define KRC_TESTS_CONSUMER_BARE_H

#include "consumer/commit/private.h"
#include "tests/support/fake.h"

enum { TIMEOUT_MS = 600 };

static krc_config config;
static struct krc_client client;
static krc handle;
static krc_stats stats;
static struct krc_membership member;
static union topic_with_name {
    struct krc_topic topic;
    char room[sizeof(struct krc_topic) + 2];
} t;
static struct krc_assigned_partition parts[3], *const a = parts;
static krc_error error __attribute__((unused));
static struct krc_event note; /* the last one */
static int64_t now_ms;

static inline void take_note(void *arg, const struct krc_event *event)
{
    (void)arg;
    note = *event;
    step(NULL, "note");
}

static inline void pass_time(int64_t ms)
{
    client.cluster.link.now_ms = now_ms += ms;
}

static inline void begin_bare(void)
{
    static char group[] = "g";
    config = (krc_config){
        .group_id = group, .api_timeout_ms = TIMEOUT_MS, .note = take_note, .stats = &stats};
    handle = (krc){.config = &config, .client = &client, .assigned = parts};
    t.topic.id.bytes[0] = 1;
    t.topic.partition_count = COUNT(parts);
    t.topic.name[0] = 't';
    for (int i = 0; i < COUNT(parts); i++) {
        parts[i] = (struct krc_assigned_partition){.krc = &handle,
                                                   .place = {"t", i, t.topic.id},
                                                   .topic = &t.topic,
                                                   .state = KRC_ASSIGNED_OPEN,
                                                   .count_to_record = -1,
                                                   .last_commit = -1,
                                                   .opening = 1};
        krc_offsets_init(&parts[i].tracker.offsets);
        krc_work_init(&parts[i].work, &parts[i].tracker.offsets, &handle.spare_deliveries);
        krc_history_init(&parts[i].history, &parts[i].place);
    }
    pass_time(100000);
}

/* Only fakes may get this store. */
static inline void use_store(void)
{
    handle.store = (void *)&handle;
}

static inline void join_group(void)
{
    handle.joining = KRC_JOINED;
    client.cluster.member = &member;
}

static inline void unassign(int partition)
{
    parts[partition].krc = NULL;
}

/* For a fake of krc_find_assigned. */
static inline struct krc_assigned_partition *find_part(int32_t partition)
{
    return parts[partition].krc != NULL ? &parts[partition] : NULL;
}

#endif
