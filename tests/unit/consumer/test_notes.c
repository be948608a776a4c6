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
    ck_assert_int_eq(rc, is_tool ? KRC_E_MISMATCH : KRC_OK);
    ck_assert_int_eq(committed(0), is_tool ? -1 : 0);
    struct krc_event note = await_note(KRC_KIND_OTHER_CLUSTER);
    check_says(is_tool ? error.message : note.message, "is cluster \"world\"");
    check_says(is_tool ? error.message : note.message, "to cluster \"elsewhere\"");
}
END_TEST

/* ---- Partitions that are added under auto.offset.reset=latest -------------------------------- */

static void set_partitions(int32_t count)
{
    serve_lock();
    world.topics[0].count = count;
    put_plain(&p[count - 1], 30);
    serve_unlock();
}

static void check_skipped(void)
{
    struct krc_event note = await_note(KRC_KIND_PASSED_OVER);
    ck_assert_int_eq(note.partition, 1);
    check_says(note.message, "skips offsets 0 to 29");
}

START_TEST(a_partition_is_added_between_two_runs)
{
    set("auto.offset.reset", "latest");
    set("offset.store.file", _i == 0 ? tempdir_path("store.db") : "");
    for (int run = 1; run <= 3; run++) {
        if (run < 3)
            set_partitions(run);
        krc_close(handle);
        open_consumer();
        OK(krc_subscribe(handle, t, KRC_STORED, KRC_PRESENT_END, &error));
        UNTIL(krc_ended(handle), poll_once());
        if (run == 2 && _i == 0) /* a group may lack an offset because it has expired */
            check_skipped();
        ck_assert(!was_noted(KRC_KIND_PASSED_OVER));
        OK(krc_commit(handle, &error));
    }
}
END_TEST

START_TEST(a_partition_is_added_under_a_member)
{
    set("auto.offset.reset", "latest");
    set_partitions(1);
    open_consumer();
    OK(krc_join(handle, &t, 1, &error));
    poll_until(we_are_there);
    give(1, "t-0");
    wait_for(KRC_EVENT_CAUGHT_UP, 0);
    set_partitions(2);
    give(1, "t-0 t-1");
    check_skipped();
    give(1, "t-0");
    wait_for(KRC_EVENT_REVOKED, 1);
    UNTIL(krc_list_assignment(handle, NULL, 0) == 1, poll_once());
    serve_lock();
    p[1].committed = -1; /* as if the member had read without committing */
    serve_unlock();
    give(1, "t-0 t-1");
    struct krc_position at;
    UNTIL(krc_position(handle, t, 1, &at) == KRC_OK && at.lag == 0, poll_once());
    poll_once();
    ck_assert(!was_noted(KRC_KIND_PASSED_OVER));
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
    tcase_add_loop_test(tc, a_partition_is_added_between_two_runs, 0, 2);
    tcase_add_test(tc, a_partition_is_added_under_a_member);
    tcase_add_test(tc, a_pattern_without_a_topic);
    tcase_add_test(tc, a_member_without_partitions);
    tcase_add_test(tc, a_slow_batch_names_its_cure);
    return end_tests("consumer/notes", tc);
}
