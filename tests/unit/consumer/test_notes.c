/* Tests that a consumer says why it gets no records, or other records than expected. */
#include <unistd.h>

#include "tests/support/member.h"

static void begin_consumer(void)
{
    begin(false);
}

static struct krc_event await_note(enum krc_kind kind)
{
    for (int i = 0; i < 2 * SOON_MS / 10; i++) {
        poll_once();
        for (struct krc_event event; krc_event_next(handle, &event) == 1;)
            if (krc_event_kind(&event) == kind && event.type == KRC_EVENT_NOTE)
                return event;
    }
    ck_abort_msg("no note of the kind %d", (int)kind);
}

/* ---- Another cluster ------------------------------------------------------------------------- */

static void (*edit_of_server)(enum krc_api_name api, void *response);

static void answer_as_other_cluster(enum krc_api_name api, void *response)
{
    edit_of_server(api, response);
    if (api == KRC_API_METADATA && world.answering == 2)
        ((struct krc_metadata_response *)response)->cluster_id = build_text("elsewhere");
}

START_TEST(a_coordinator_of_another_cluster)
{
    serve_lock();
    world.coordinator = 2;
    edit_of_server = world.edit;
    world.edit = answer_as_other_cluster;
    serve_unlock();
    bool is_tool = _i == 1;
    OK((is_tool ? krc_open_for_tool : krc_open)(&handle, config, &error));
    int rc =
        krc_commit_exactly(handle, &(struct krc_exact_offset){.topic = t, .offset = 0}, 1, &error);
    ck_assert_int_eq(rc, KRC_E_MISMATCH);
    ck_assert_int_eq(committed(0), -1);
    check_says(error.message, "is cluster \"world\"");
    check_says(error.message, "to cluster \"elsewhere\"");
    ck_assert_int_eq(krc_error_level(&error), KRC_LEVEL_FATAL);
}
END_TEST

START_TEST(no_record_is_read_from_another_cluster)
{
    krc_batch *batch;
    serve_lock();
    world.coordinator = 2;
    edit_of_server = world.edit;
    world.edit = answer_as_other_cluster;
    put_plain(&p[0], 5);
    serve_unlock();
    open_consumer();
    OK(krc_assign(handle, t, 0, KRC_STORED, KRC_NO_END, &error));
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), KRC_E_MISMATCH);
    ck_assert_int_eq(krc_last_error(handle)->kind, KRC_KIND_OTHER_CLUSTER);
    ck_assert(!was_noted(KRC_KIND_OTHER_CLUSTER));
    ck_assert(krc_ended(handle));
}
END_TEST

/* ---- Nothing arrives ------------------------------------------------------------------------- */

START_TEST(a_pattern_without_a_topic)
{
    open_consumer();
    OK(krc_subscribe(handle, "^t", KRC_EARLIEST, KRC_NO_END, &error));
    OK(krc_subscribe(handle, "^none.*", KRC_EARLIEST, KRC_NO_END, &error));
    check_says(await_note(KRC_KIND_IDLE).message, "no topic matches the pattern \"^none.*\"");
    OK(krc_load_topics(handle, NULL, 0, &error));
    poll_once();
    ck_assert(!was_noted(KRC_KIND_IDLE));
}
END_TEST

START_TEST(a_member_without_partitions)
{
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    check_says(await_note(KRC_KIND_IDLE).message, "group g has assigned no partitions");
}
END_TEST

START_TEST(a_slow_batch_names_its_cure)
{
    set("max.poll.interval.ms", "1500");
    set("heartbeat.thread", "true");
    join_with_batches(1);
    krc_batch *batch = next_batch(1, 0);
    UNTIL(!is_there(1), usleep(10000));
    krc_done(batch);
    ck_assert_int_eq(krc_commit(handle, &error), KRC_E_FENCED);
    check_says(error.message, "a batch of 10 records took");
    check_says(error.message, "set max.poll.records");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/notes", begin_consumer, end);
    tcase_add_loop_test(tc, a_coordinator_of_another_cluster, 0, 2);
    tcase_add_test(tc, no_record_is_read_from_another_cluster);
    tcase_add_test(tc, a_pattern_without_a_topic);
    tcase_add_test(tc, a_member_without_partitions);
    tcase_add_test(tc, a_slow_batch_names_its_cure);
    return end_tests("consumer/notes", tc);
}
