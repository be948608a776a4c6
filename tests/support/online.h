/*
 * The public consumer of a cluster with topic t, against brokers on local sockets.
 */
#ifndef KRC_TESTS_ONLINE_H
#define KRC_TESTS_ONLINE_H

#include "tests/support/consume.h"
#include "tests/support/run.h"
#include "tests/support/serve.h"
#include "tests/support/tempdir.h"

enum { SOON_MS = 10000 }; /* the limit for each wait */

static struct world_topic *topic;
static struct world_partition *p0, *p1;
static krc *handle;
static krc_config *config;
static krc_error error;

static inline void begin(void)
{
    tempdir_make();
    world_open();
    topic = world_topic("t", 2);
    p0 = &topic->partitions[0];
    p1 = &topic->partitions[1];
    serve_begin();
    config = krc_config_new();
    ck_assert_ptr_nonnull(config);
    ck_assert_int_eq(krc_config_set(config, "bootstrap.servers", serve_address(), &error), 0);
    handle = NULL;
}

static inline void end(void)
{
    krc_close(handle);
    krc_config_free(config);
    serve_end();
    world_close();
    tempdir_remove();
}

static inline void set(const char *name, const char *value)
{
    ck_assert_msg(krc_config_set(config, name, value, &error) == 0, "%s", error.message);
}

static inline void open_consumer(void)
{
    ck_assert_msg(krc_open(&handle, config, &error) == 0, "%s", error.message);
}

static inline void change_store(const char *path)
{
    set("offset.store.file", path);
}

/* The next batch; it must have this partition, and these first and last offsets. */
static inline krc_batch *next_batch(int32_t partition, int64_t first, int64_t last)
{
    krc_batch *batch;
    struct krc_batch_info info;
    struct krc_record record, at_last = {.offset = -1};
    int64_t from = -1;
    ck_assert_int_eq(consume_poll(handle, SOON_MS, &batch), 1);
    krc_batch_info(batch, &info);
    while (krc_next(batch, &record) == 1) {
        if (from < 0)
            from = record.offset;
        at_last = record;
    }
    ck_assert_int_eq(info.partition, partition);
    ck_assert_int_eq(from, first);
    ck_assert_int_eq(at_last.offset, last);
    return batch;
}

static inline void take_batch(int32_t partition, int64_t first, int64_t last)
{
    krc_release(next_batch(partition, first, last));
}

static inline void nothing_within(int timeout_ms)
{
    krc_batch *batch;
    ck_assert_int_eq(krc_poll(handle, timeout_ms, &batch), 0);
    ck_assert_ptr_null(batch);
}

/* Polls until there is such an event; no batch may arrive before it. */
static inline struct krc_event wait_for(enum krc_event_type type)
{
    struct krc_event event;
    krc_batch *batch;
    for (int i = 0; i < SOON_MS / 10; i++) {
        ck_assert_int_eq(krc_poll(handle, 10, &batch), 0);
        while (krc_event_next(handle, &event) == 1)
            if (event.type == type)
                return event;
    }
    ck_abort_msg("no event %d", (int)type);
}

static inline struct krc_position position(int32_t partition)
{
    return consume_position(handle, "t", partition);
}

#endif
