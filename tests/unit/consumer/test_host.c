/*
 * A consumer inside a service: it neither harms its host nor stalls without a word.
 */
#include <krc-bindings.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "tests/support/online.h"

static void read_p0(void)
{
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, KRC_NO_END);
}

static struct krc_event wait_for_note(enum krc_kind kind)
{
    struct krc_event note;
    do
        note = wait_for(KRC_EVENT_NOTE);
    while (krc_event_kind(&note) != kind);
    return note;
}

START_TEST(standard_input_is_closed)
{
    put_plain(p0, 1);
    close(STDIN_FILENO);
    read_p0();
    take_batch(0, 0, 0);
}
END_TEST

START_TEST(a_forked_child_exits_after_a_look_up)
{
    char address[64];
    int status;
    snprintf(address, sizeof address, "localhost%s", strchr(serve_address(), ':'));
    set("bootstrap.servers", address);
    put_plain(p0, 1);
    read_p0();
    take_batch(0, 0, 0);
    pid_t child = fork();
    if (child == 0) {
        alarm(10);
        exit(0);
    }
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert(WIFEXITED(status)); /* a sanitizer may choose the status */
}
END_TEST

START_TEST(a_pause_keeps_what_was_fetched)
{
    for (int i = 0; i < 50; i++)
        put_plain(p0, 1);
    open_consumer();
    consume_assign(handle, "t", 0, 0, 50);
    for (int i = 0; i < 50; i++) {
        take_batch(0, i, i);
        ck_assert_int_eq(krc_pause(handle, "t", 0), 0);
        nothing_within(0);
        ck_assert_int_eq(krc_resume(handle, "t", 0), 0);
    }
    ck_assert_int_eq(serve_requests(KRC_API_FETCH), 1);
}
END_TEST

START_TEST(a_pause_gives_way_to_other_partitions)
{
    set("buffered.max.bytes", "1");
    put_plain(p0, 1);
    put_plain(p0, 1);
    put_plain(p1, 1);
    read_p0();
    take_batch(0, 0, 0);
    ck_assert_int_eq(krc_pause(handle, "t", 0), 0);
    consume_assign(handle, "t", 1, KRC_EARLIEST, KRC_NO_END);
    take_batch(1, 0, 0);
    ck_assert_int_eq(krc_resume(handle, "t", 0), 0);
    take_batch(0, 1, 1);
}
END_TEST

START_TEST(small_compressed_batches_count_with_their_size)
{
    set("buffered.max.bytes", "200000");
    set("fetch.max.bytes", "1000");
    for (int i = 0; i < 100; i++)
        put(p0, (struct build_batch){.codec = KRC_ZSTD}, 1);
    read_p0();
    for (int i = 0; i < 100; i++)
        next_batch(0, i, i);
}
END_TEST

START_TEST(a_full_buffer_is_reported)
{
    set("buffered.max.bytes", "1");
    put_plain(p0, 1);
    read_p0();
    krc_batch *batch = next_batch(0, 0, 0);
    serve_lock();
    put_plain(p0, 1);
    serve_unlock();
    struct krc_event note = wait_for_note(KRC_KIND_BUFFER_FULL);
    ck_assert_int_eq(krc_event_level(&note), KRC_LEVEL_WARNING);
    krc_drop_records(batch);
    take_batch(0, 1, 1);
}
END_TEST

START_TEST(a_partition_that_was_just_added_is_found)
{
    put_plain(p0, 1);
    put_plain(p1, 1);
    topic->count = 1;
    read_p0();
    take_batch(0, 0, 0);
    serve_lock();
    topic->count = 2;
    serve_unlock();
    consume_assign(handle, "t", 1, KRC_EARLIEST, KRC_NO_END);
    take_batch(1, 0, 0);
}
END_TEST

START_TEST(harmless_properties_are_accepted_with_a_note)
{
    set("enable.auto.commit", "false");
    set("enable.auto.offset.store", "false");
    set("socket.keepalive.enable", "true");
    set("check.crcs", "false");
    set("enable.metrics.push", "false");
    open_consumer();
    struct krc_event note = wait_for_note(KRC_KIND_PROPERTY_IGNORED);
    ck_assert_ptr_nonnull(strstr(note.message, "socket.keepalive.enable, check.crcs"));
    set("enable.auto.commit", "true");
    ck_assert_int_eq(krc_open(&(krc *){NULL}, config, &error), KRC_E_INVALID);
}
END_TEST

static void count_lines(void *counts, enum krc_level level, const char *line)
{
    ((int *)counts)[level] += strncmp(line, "t-0: ", 5) == 0;
}

START_TEST(errors_have_kinds_and_go_to_the_log)
{
    static int counts[8];
    krc_batch *batch;
    krc_config_set_log(config, count_lines, counts);
    read_p0();
    wait_for(KRC_EVENT_CAUGHT_UP);
    ck_assert_int_eq(counts[KRC_LEVEL_DEBUG], 0); /* a live topic catches up after each batch */
    serve_lock();
    world_fail(KRC_API_FETCH, 0, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 1);
    serve_unlock();
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), KRC_E_REFUSED);
    error = *krc_last_error(handle);
    ck_assert_int_eq(krc_error_kind(&error), KRC_KIND_TOPIC_DENIED);
    ck_assert_int_eq(counts[KRC_LEVEL_ERROR], 1);
    ck_assert_int_eq(krc_seek(handle, "t", 9, 0, &error), KRC_E_NOT_FOUND);
    ck_assert_int_eq(krc_error_kind(&error), KRC_KIND_OTHER);
}
END_TEST

static bool supply_token(void *calls, char *text, size_t size, int64_t *expires_ms)
{
    bool has_one = ++*(int *)calls > 3;
    snprintf(text, size, "%s", has_one ? "abc" : "the vault is sealed");
    *expires_ms = krc_now_ms() + 3600000;
    return has_one;
}

START_TEST(the_application_supplies_a_token_after_failures)
{
    static int calls;
    set("security.protocol", "SASL_PLAINTEXT");
    set("sasl.mechanism", "OAUTHBEARER");
    set("sasl.login.retry.backoff.ms", "1");
    krc_config_set_token(config, supply_token, &calls);
    world.sasl.mechanism = "OAUTHBEARER";
    world.sasl.message = krc_bytes_of("n,,\1auth=Bearer abc\1\1");
    put_plain(p0, 1);
    read_p0();
    take_batch(0, 0, 0);
    ck_assert_int_eq(calls, 4);
}
END_TEST

int main(void)
{
    const TTest *const cases[] = {standard_input_is_closed,
                                  a_forked_child_exits_after_a_look_up,
                                  a_pause_keeps_what_was_fetched,
                                  a_pause_gives_way_to_other_partitions,
                                  small_compressed_batches_count_with_their_size,
                                  a_full_buffer_is_reported,
                                  a_partition_that_was_just_added_is_found,
                                  harmless_properties_are_accepted_with_a_note,
                                  errors_have_kinds_and_go_to_the_log,
                                  the_application_supplies_a_token_after_failures};
    return run_tests("consumer/host", cases, sizeof cases / sizeof *cases, begin, end);
}
