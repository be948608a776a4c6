/*
 * The trace callback of krc.h.  tests/kafka/traces.py has the diagnoses with a real broker.
 */
#include <pthread.h>
#include <unistd.h>

#include "base/strbuf.h"
#include "tests/support/member.h"

static struct krc_strbuf lines;
static pthread_t application;

static void keep_line(void *arg, const char *line)
{
    ck_assert(pthread_equal(pthread_self(), application));
    for (const char *c = line; *c != '\0'; c++)
        ck_assert_int_ge(*c, ' ');
    krc_build(arg, "%s\n", line);
}

static void trace(const char *categories)
{
    application = pthread_self();
    krc_strbuf_free(&lines);
    set("trace", categories);
    krc_config_set_trace(config, keep_line, &lines);
}

static bool is_traced(const char *text)
{
    return strstr(krc_built(&lines), text) != NULL;
}

#define EXPECT(text) \
    ck_assert_msg(is_traced(text), "no \"%s\" in:\n%.3000s", text, krc_built(&lines))

BOTH(it_follows_a_member_from_connecting_to_leaving)
{
    trace("all");
    join_with_batches(1);
    krc_done(next_batch(1, 0));
    OK(krc_leave(handle, &error));
    EXPECT("#1] connecting to 127.0.0.1\n");
    EXPECT("broker 1 advertises 127.0.0.1:");
    EXPECT("t: partition 0 on broker 1, partition 1 on broker 1\n");
    EXPECT(is_classic ? "MEMBER_ID_REQUIRED" : "epoch 0 (joins)");
    EXPECT("t-1 is assigned\n");
    EXPECT("t-1: no committed offset\n");
    EXPECT("fetch: [t-1] LOCATING -> FETCHING on LOCATED, position 0\n");
    EXPECT("last stable offset 10, high watermark 10\n");
    EXPECT("OffsetCommit response");
    EXPECT("-> OUT: the application leaves the group\n");
}

BOTH(the_lines_of_the_heartbeat_thread_wait_for_the_application)
{
    trace("group");
    set("heartbeat.thread", "true");
    set("max.poll.interval.ms", "1000");
    join();
    UNTIL(!is_there(1), usleep(10000));
    (void)krc_cluster_name(handle);
    EXPECT("-> AWAY: the application has not polled for max.poll.interval.ms\n");
    EXPECT(is_classic ? "LeaveGroup request" : "(leaves)");
    ck_assert(!is_traced(" broker: ") && !is_traced(" metadata: ") && !is_traced(" fetch: "));
}

START_TEST(it_names_the_cause_of_each_rebalance)
{
    begin(true);
    trace("group");
    join();
    another("");
    UNTIL(is_traced("REBALANCE_IN_PROGRESS"), poll_once());
    UNTIL(is_traced(" member member-2"), poll_once()); /* the leader lists the members */
    serve_lock();
    group_remove(1);
    serve_unlock();
    UNTIL(is_traced("UNKNOWN_MEMBER_ID"), poll_once());
    end();
}
END_TEST

START_TEST(it_shows_that_heartbeats_are_not_confirmed)
{
    begin(true);
    trace("group");
    set("session.timeout.ms", "1000");
    join();
    serve_lock();
    world_fail_for_ever(KRC_API_HEARTBEAT, -1, KRC_KAFKA_COORDINATOR_NOT_AVAILABLE, 1);
    serve_unlock();
    UNTIL(is_traced("the coordinator has confirmed no heartbeat"), poll_once());
    end();
}
END_TEST

START_TEST(foreign_text_is_escaped_and_long_lines_are_cut)
{
    char id[2000] = "";
    begin(true);
    trace(" Broker, metadata");
    set("client.id", memset(id, '\a', sizeof id - 1));
    serve_lock();
    world.cluster_id = "\033[2J\nforged";
    serve_unlock();
    open_consumer();
    OK(krc_load_topics(handle, &t, 1, &error));
    EXPECT("cluster \\x1b[2J\\x0aforged\n");
    EXPECT("\\x07\\x07...\n");
    end();
}
END_TEST

static void quote_password(enum krc_api_name api, void *response)
{
    if (api == KRC_API_SASL_AUTHENTICATE)
        ((struct krc_sasl_authenticate_response *)response)->error_message =
            build_text("not s3cret");
}

START_TEST(a_server_that_quotes_the_password_is_not_quoted)
{
    begin(true);
    trace("all");
    serve_lock();
    world.sasl = (struct world_sasl){.mechanism = "PLAIN", .message = build_text("another")};
    world.edit = quote_password;
    serve_unlock();
    set("security.protocol", "SASL_PLAINTEXT");
    set("sasl.mechanism", "PLAIN");
    set("sasl.username", "alice");
    set("sasl.password", "s3cret");
    open_consumer();
    ck_assert_int_eq(krc_load_topics(handle, &t, 1, &error), KRC_E_REFUSED);
    EXPECT("SASL_AUTHENTICATION_FAILED");
    ck_assert(!is_traced("s3cret"));
    end();
}
END_TEST

START_TEST(it_shows_no_part_of_a_record)
{
    struct krc_header header = {build_text("private-name"), build_text("private-header")};
    struct build_record record = {.key = build_text("private-key"),
                                  .value = build_text("private-value"),
                                  .headers = &header,
                                  .header_count = 1};
    struct krc_buffer batch = {0};
    begin(true);
    trace("all");
    build_batch(&batch, &(struct build_batch){.records = &record, .count = 1});
    put_bytes(&p[1], &batch, 1);
    krc_buffer_free(&batch);
    join();
    krc_release(next_batch(1, 0));
    EXPECT("high watermark 1\n");
    ck_assert(!is_traced("private") && !is_traced("cHJpdmF0") && !is_traced("70726976"));
    end();
}
END_TEST

START_TEST(a_commit_in_the_background_is_traced_in_the_applications_thread)
{
    begin(true);
    trace("store");
    set("offset.store.file", tempdir_path("offsets.db"));
    put_plain(&p[1], 10);
    open_consumer();
    OK(krc_assign(handle, t, 1, KRC_STORED, KRC_NO_END, &error));
    krc_done(next_batch(1, 0));
    OK(krc_commit_async(handle, NULL, NULL, &error));
    OK(krc_commit(handle, &error));
    EXPECT("[t-1] no offset is stored\n");
    EXPECT("store: a commit took ");
    EXPECT("[t-1] wrote offset 10\n");
    end();
}
END_TEST

START_TEST(the_property_is_checked_and_needs_a_callback)
{
    begin(true);
    ck_assert_int_eq(krc_config_set(config, "trace", "broker,cgrp", &error), KRC_E_INVALID);
    set("trace", "all");
    open_consumer();
    ck_assert(was_noted(KRC_KIND_PROPERTY_IGNORED));
    end();
}
END_TEST

int main(void)
{
    const TTest *const cases[] = {it_follows_a_member_from_connecting_to_leaving,
                                  the_lines_of_the_heartbeat_thread_wait_for_the_application,
                                  it_names_the_cause_of_each_rebalance,
                                  it_shows_that_heartbeats_are_not_confirmed,
                                  foreign_text_is_escaped_and_long_lines_are_cut,
                                  a_server_that_quotes_the_password_is_not_quoted,
                                  a_commit_in_the_background_is_traced_in_the_applications_thread,
                                  it_shows_no_part_of_a_record,
                                  the_property_is_checked_and_needs_a_callback};
    return run_tests("consumer/trace", cases, sizeof cases / sizeof *cases, nothing, nothing);
}
