/*
 * What the tests of krc_read share, on top of a member's fixture.
 */
#ifndef KRC_TESTS_READING_H
#define KRC_TESTS_READING_H

#include "tests/support/member.h"
#include "tests/support/stderr.h"

static struct krc_message m;

static inline void set_up(void)
{
    stderr_begin();
    begin(false);
    krc_config_free(config); /* it has properties that krc would warn of */
    ck_assert_ptr_nonnull(config = krc_config_new());
    set("bootstrap.servers", serve_address());
    set("group.id", "g");
    set("group.protocol", "consumer");
    set("retry.backoff.ms", "10");
    set("fetch.max.wait.ms", "5");
}

static inline void tear_down(void)
{
    end();
    stderr_end();
}

#define LOCKED(call) (serve_lock(), (call), serve_unlock())

static inline int read_within(int timeout_ms)
{
    return krc_read(handle, timeout_ms, &m, &error);
}

static inline void expect(int partition, int64_t offset)
{
    int rc = read_within(SOON_MS);
    ck_assert_msg(rc == 1 && m.partition == partition && m.record.offset == offset,
                  "expected t-%d@%d, got %d: t-%d@%d %s", partition, (int)offset, rc,
                  (int)m.partition, (int)m.record.offset, rc < 0 ? error.message : "");
    ck_assert(strcmp(m.topic, "t") == 0 && m.info->partition == partition);
}

/* Expects the records [from, to). */
static inline void expect_all(int partition, int64_t from, int64_t to)
{
    for (; from < to; from++)
        expect(partition, from);
}

static inline void expect_loss(int partition, int64_t from)
{
    ck_assert_int_eq(read_within(SOON_MS), KRC_E_LOST);
    ck_assert(strcmp(error.topic, "t") == 0 && error.partition == partition);
    ck_assert_int_eq(error.offset, from);
}

static inline void idle(void)
{
    ck_assert_int_eq(read_within(10), 0);
}

static inline void stop_cleanly(void)
{
    krc_stop(handle);
    ck_assert(!krc_ended(handle)); /* a loop on krc_ended must still make the last commit */
    OK(read_within(-1));
    ck_assert(krc_ended(handle));
}

static inline void close_consumer(void)
{
    krc_close(handle);
    handle = NULL;
}

static inline void assign(int partition, int64_t start)
{
    open_consumer();
    consume_assign(handle, "t", partition, start, KRC_NO_END);
}

static inline void subscribe(int64_t start, int64_t until)
{
    open_consumer();
    OK(krc_subscribe(handle, "t", start, until, &error));
}

static inline void use_classic_protocol(bool is_classic)
{
    LOCKED(group.is_classic = is_classic);
    if (!is_classic)
        return;
    set("group.protocol", "classic");
    set("heartbeat.interval.ms", "20");
}

/* Joins as the only member, which will get both partitions. */
static inline void become_member(void)
{
    LOCKED(group.first_target = group_set("t-0 t-1"));
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
}

#endif
