/*
 * The public consumer as a member of group g, with topics t and u, against brokers on local sockets.
 */
#ifndef KRC_TESTS_MEMBER_H
#define KRC_TESTS_MEMBER_H

#include <krc-bindings.h>

#include "consumer/private.h"
#include "tests/support/consume.h"
#include "tests/support/coordinator.h"
#include "tests/support/run.h"
#include "tests/support/serve.h"
#include "tests/support/tempdir.h"

enum { SOON_MS = 10000 }; /* the limit for each wait */

static struct world_partition *p;
static krc *handle;
static krc_config *config;
static krc_error error;
static const char *const t = "t";

static inline void set(const char *name, const char *value)
{
    ck_assert_msg(krc_config_set(config, name, value, &error) == 0, "%s", error.message);
}

static inline void begin(bool is_classic)
{
    tempdir_make();
    world_open();
    group_open(is_classic);
    group.interval_ms = 20;
    p = world_topic("t", 2)->partitions;
    world_topic("u", 2);
    serve_begin();
    config = krc_config_new();
    ck_assert_ptr_nonnull(config);
    set("bootstrap.servers", serve_address());
    set("group.id", "g");
    set("group.protocol", is_classic ? "classic" : "consumer");
    set("partition.assignment.strategy", "cooperative-sticky");
    set("heartbeat.interval.ms", "20");
    set("retry.backoff.ms", "10");
    handle = NULL;
}

static inline void end(void)
{
    krc_close(handle);
    krc_config_free(config);
    serve_end();
    ck_assert_int_eq(group.foreign_commits, 0);
    group_close();
    world_close();
    tempdir_remove();
}

static inline void nothing(void)
{
}

static inline void open_consumer(void)
{
    ck_assert_msg(krc_open(&handle, config, &error) == 0, "%s", error.message);
}

/* ---- The group, which the brokers' thread also uses ------------------------------------------ */

static inline bool is_there(int number)
{
    serve_lock();
    bool there = group_m(number)->is_there;
    serve_unlock();
    return there;
}

static inline group_parts has(int number)
{
    serve_lock();
    group_parts set = group_m(number)->has;
    serve_unlock();
    return set;
}

static inline void give(int number, const char *set)
{
    serve_lock();
    if (!group.is_classic)
        group_target(number, set);
    serve_unlock();
}

static inline int another(const char *set)
{
    serve_lock();
    int number = group_join("t");
    if (!group.is_classic)
        group_target(number, set);
    serve_unlock();
    return number;
}

static inline int64_t committed(int partition)
{
    serve_lock();
    int64_t offset = p[partition].committed;
    serve_unlock();
    return offset;
}

/* ---- Polling -------------------------------------------------------------------------------- */

static krc_batch *came; /* arrived while a test waited for an event; or NULL */

static inline void poll_once(void)
{
    krc_batch *batch;
    int rc = krc_poll(handle, 10, &batch);
    ck_assert_msg(rc >= 0, "%s", krc_last_error(handle)->message);
    ck_assert(batch == NULL || came == NULL);
    came = batch != NULL ? batch : came;
}

/* Polls until there is such an event of the partition; keeps one batch that arrives meanwhile. */
static inline struct krc_event wait_for(enum krc_event_type type, int32_t partition)
{
    struct krc_event event;
    for (int i = 0; i < SOON_MS / 10; i++) {
        poll_once();
        while (krc_event_next(handle, &event) == 1)
            if (event.type == type && event.partition == partition)
                return event;
    }
    ck_abort_msg("no event %d of partition %d", (int)type, (int)partition);
}

/* The next batch; it must be of this partition and begin at this offset. */
static inline krc_batch *next_batch(int32_t partition, int64_t first)
{
    krc_batch *batch = came;
    struct krc_batch_info info;
    struct krc_record record;
    came = NULL;
    for (int i = 0; i < SOON_MS / 10 && batch == NULL; i++)
        ck_assert_int_ge(consume_poll(handle, 10, &batch), 0);
    ck_assert_ptr_nonnull(batch);
    krc_batch_info(batch, &info);
    ck_assert_int_eq(info.partition, partition);
    ck_assert_int_eq(krc_next(batch, &record), 1);
    ck_assert_int_eq(record.offset, first);
    struct krc_record_spans *rest = calloc((size_t)info.records, sizeof *rest);
    krc_batch_spans(batch, rest); /* or krc_done would warn of records that nobody has read */
    free(rest);
    return batch;
}

static inline void poll_until(bool (*over)(void))
{
    for (int i = 0; !over(); i++) {
        ck_assert_int_lt(i, SOON_MS / 10);
        poll_once();
    }
}

static inline bool we_are_there(void)
{
    return is_there(1);
}

/* Joins as the only member, and gets both partitions. */
static inline void join(void)
{
    open_consumer();
    ck_assert_msg(krc_join(handle, &t, 1, &error) == 0, "%s", error.message);
    poll_until(we_are_there);
    give(1, "t-0 t-1");
    wait_for(KRC_EVENT_ASSIGNED, 1);
    struct krc_position position;
    ck_assert_int_eq(krc_position(handle, "t", 0, &position), KRC_OK);
}

#define OK(call) ck_assert_msg((call) == 0, "%s", error.message)

/* Repeats `step` until the condition holds. */
#define UNTIL(condition, step)                       \
    for (int tries = 0; !(condition); tries++, step) \
    ck_assert_msg(tries < SOON_MS / 10, "never: " #condition)

/* Whether such a note is among the events, all of which it reads. */
static inline bool was_noted(enum krc_kind kind)
{
    bool any = false;
    for (struct krc_event event; krc_event_next(handle, &event) == 1;)
        any |= krc_event_kind(&event) == kind;
    return any;
}

/* Joins; t-1 has this many batches of ten records. */
static inline void join_with_batches(int count)
{
    for (int i = 0; i < count; i++)
        put_plain(&p[1], 10);
    join();
}

#endif
