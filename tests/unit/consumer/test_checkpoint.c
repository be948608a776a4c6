/*
 * Checkpoints: what they pass, what a seek to one detects, and their text.
 */
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

#include "consumer/checkpoint_text.h"
#include "tests/support/online.h"

#define CHANGE(...) (serve_lock(), __VA_ARGS__, serve_unlock())

static struct krc_checkpoint saved;

static int64_t save(void)
{
    ck_assert_msg(krc_checkpoint(handle, "t", 0, &saved, &error) == 0, "%s", error.message);
    return saved.next_offset;
}

static void start_at(int64_t offset)
{
    krc_close(handle);
    set("fetch.max.wait.ms", "5");
    set("retry.backoff.ms", "5");
    open_consumer();
    consume_assign(handle, "t", 0, offset, KRC_NO_END);
}

static int seek(void)
{
    return krc_seek_checkpoint(handle, "t", 0, &saved, &error);
}

static void restart(void)
{
    start_at(KRC_LATEST);
    ck_assert_int_eq(seek(), KRC_OK);
}

/* Reads offsets 0 to 4 in epoch 0, and 5 to 9 in epoch 1. */
static void read_ten(void)
{
    CHANGE(world.cluster_id = "one", put_plain(p0, 5), world_lead(p0, 1), put_plain(p0, 5));
    start_at(KRC_EARLIEST);
    take_batch(0, 0, 4);
    take_batch(0, 5, 9);
    ck_assert_int_eq(save(), 10);
}

static void expect_events(const char *expected)
{
    char text[200] = "";
    for (struct krc_event e; krc_event_next(handle, &e) == 1;)
        if (e.type != KRC_EVENT_CAUGHT_UP)
            snprintf(text + strlen(text), sizeof text - strlen(text), "%s %d %d;",
                     krc_event_name(e.type), (int)e.from, (int)e.to);
    ck_assert_str_eq(text, expected);
}

START_TEST(it_passes_markers_and_aborted_records_only)
{
    CHANGE(put_txn(p0, 7, 3), put_commit(p0, 7), put_txn(p0, 7, 2), put_abort(p0, 7),
           put_plain(p0, 4));
    start_at(KRC_EARLIEST);
    ck_assert_int_eq(save(), 0);
    krc_set_max_poll_records(handle, 2);
    krc_done(next_batch(0, 0, 1));
    ck_assert_int_eq(save(), 2);
    krc_batch *batch = next_batch(0, 2, 2);
    ck_assert_int_eq(krc_checkpoint_before(batch, &saved, &error), KRC_OK);
    ck_assert_int_eq(saved.next_offset, 2);
    ck_assert_int_eq(save(), 7);
    krc_retry(batch);
    ck_assert_int_eq(save(), 2);
    ck_assert_int_eq(krc_checkpoint(handle, "t", 1, &saved, &error), KRC_E_NOT_FOUND);
}
END_TEST

START_TEST(it_stays_the_same_and_can_be_committed)
{
    set("group.id", "g");
    read_ten();
    struct krc_checkpoint first = saved;
    restart();
    save();
    ck_assert_str_eq(saved.text, first.text);
    wait_for(KRC_EVENT_CAUGHT_UP);
    save();
    ck_assert_str_eq(saved.text, first.text);
    ck_assert_int_eq(krc_commit(handle, &error), KRC_OK);
    start_at(KRC_STORED);
    ck_assert_int_eq(save(), 10);
    CHANGE(world_truncate(p0, 5), world_lead(p0, 1), put_plain(p0, 8));
    restart();
    take_batch(0, 5, 12);
}
END_TEST

START_TEST(the_epoch_of_a_groups_offset_is_an_incomplete_list)
{
    set("group.id", "g");
    read_ten();
    check_says(saved.text, "epoch=1 epochs=0@0,1@5, end=10 incomplete=0 compacted=0;");
    for (int epoch = -1; epoch <= 0; epoch++) {
        krc_close(handle);
        handle = NULL;
        CHANGE(p0->committed = 1, p0->committed_epoch = epoch);
        start_at(KRC_STORED);
        ck_assert_int_eq(save(), 1);
        check_says(saved.text, epoch < 0 ? "epoch=-1 epochs= end=0 incomplete=0"
                                         : "epoch=0 epochs=0@0, end=1 incomplete=1");
    }
    start_at(0);
    ck_assert_int_eq(save(), 0);
    restart();
    take_batch(0, 0, 4);
    save();
    check_says(saved.text, "epochs=0@0, end=5 incomplete=0");
}
END_TEST

START_TEST(compaction_is_remembered_until_the_topic_is_recreated)
{
    CHANGE(topic->cleanup = "compact", put_plain(p0, 2), put_hole(p0, 1), put_plain(p0, 2),
           put_plain(p0, 2));
    start_at(KRC_EARLIEST);
    take_batch(0, 0, 1);
    take_batch(0, 3, 4);
    save();
    restart();
    take_batch(0, 5, 6);
    save();
    check_says(saved.text, "compacted=1");
    CHANGE(world_recreate(topic), put_plain(p0, 9));
    restart();
    take_batch(0, 0, 8);
    save();
    check_says(saved.text, "compacted=0");
}
END_TEST

START_TEST(unknown_ids_fit_any_cluster_and_topic)
{
    read_ten();
    krc_checkpoint_format(&(struct krc_checkpoint_facts){.start = {.offset = 5, .epoch = -1}},
                          &saved);
    ck_assert_int_eq(seek(), KRC_OK);
    take_batch(0, 5, 9);
    save();
    CHANGE(world_recreate(topic), put_plain(p0, 12));
    restart();
    take_batch(0, 0, 11);
}
END_TEST

START_TEST(an_unassigned_partition_has_no_checkpoint)
{
    CHANGE(put_plain(p0, 5));
    start_at(KRC_EARLIEST);
    krc_batch *batch = next_batch(0, 0, 4);
    save();
    ck_assert_int_eq(krc_unassign(handle, "t", 0), KRC_OK);
    ck_assert_int_eq(seek(), KRC_E_NOT_FOUND);
    consume_assign(handle, "t", 0, 5, KRC_NO_END);
    ck_assert_int_eq(krc_checkpoint_before(batch, &saved, &error), KRC_E_NOT_FOUND);
    krc_release(batch);
}
END_TEST

START_TEST(deleted_records_are_reported)
{
    read_ten();
    CHANGE(put_plain(p0, 5), put_plain(p0, 5), world_delete(p0, 15));
    restart();
    take_batch(0, 15, 19);
    expect_events("reset 10 15;");
}
END_TEST

START_TEST(a_truncation_is_found_unless_the_offset_was_changed)
{
    read_ten();
    CHANGE(world_truncate(p0, 5), world_lead(p0, 1), put_plain(p0, 8));
    restart();
    take_batch(0, 5, 12);
    expect_events("truncated 10 5;");
    saved.next_offset = 11;
    ck_assert_int_eq(seek(), KRC_OK);
    take_batch(0, 11, 12);
    expect_events("");
}
END_TEST

START_TEST(a_recreation_is_found_after_each_seek)
{
    read_ten();
    CHANGE(world_recreate(topic), put_plain(p0, 12));
    restart();
    for (int i = 0; i < 2; i++) {
        take_batch(0, 0, 11);
        expect_events("recreated 10 0;");
        ck_assert_int_eq(seek(), KRC_OK);
    }
    krc_batch *batch;
    int64_t offset;
    set("auto.offset.reset", "none");
    restart();
    ck_assert_int_eq(krc_locate(handle, "t", 0, &offset, &error), KRC_OK);
    ck_assert_int_eq(offset, 10);
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), KRC_E_RECREATED);
    saved.text[0] = '\0';
    ck_assert_int_eq(seek(), KRC_OK);
    take_batch(0, 10, 11);
}
END_TEST

START_TEST(outdated_metadata_is_no_recreation)
{
    read_ten();
    krc *frozen = handle;
    handle = NULL;
    CHANGE(world_recreate(topic), put_plain(p0, 3), put_plain(p0, 3));
    start_at(KRC_EARLIEST);
    take_batch(0, 0, 2);
    save();
    krc_close(handle);
    handle = frozen;
    ck_assert_int_eq(seek(), KRC_OK);
    take_batch(0, 3, 5);
    expect_events("");
}
END_TEST

START_TEST(another_cluster_is_refused)
{
    krc_batch *batch;
    read_ten();
    CHANGE(world.cluster_id = "two", world_recreate(topic), put_plain(p0, 12));
    restart();
    ck_assert_int_eq(krc_poll(handle, SOON_MS, &batch), KRC_E_MISMATCH);
    ck_assert_int_eq(seek(), KRC_E_MISMATCH);
    set("offset.store.moved.cluster", "true");
    restart();
    take_batch(0, 10, 11);
    expect_events("");
}
END_TEST

START_TEST(a_rollback_checks_it_again)
{
    sqlite3 *db;
    read_ten();
    krc_close(handle);
    open_consumer();
    ck_assert_int_eq(sqlite3_open(":memory:", &db), SQLITE_OK);
    ck_assert_int_eq(krc_store_sqlite_attach(handle, db, &error), KRC_OK);
    consume_assign(handle, "t", 0, 0, KRC_NO_END);
    CHANGE(world_truncate(p0, 5), world_lead(p0, 1), put_plain(p0, 8));
    ck_assert_int_eq(seek(), KRC_OK);
    for (int i = 0; i < 2; i++) {
        ck_assert_int_eq(krc_rollback(handle, &error), KRC_OK);
        take_batch(0, 5, 12);
        expect_events("truncated 10 5;");
    }
    CHANGE(world_recreate(topic), put_plain(p0, 12));
    ck_assert_int_eq(krc_rollback(handle, &error), KRC_OK);
    take_batch(0, 0, 11);
    expect_events("recreated 10 0;");
    krc_close(handle);
    handle = NULL;
    sqlite3_close(db);
}
END_TEST

static void save_at_loss(void *arg, krc *consumer, const struct krc_event *event)
{
    (void)arg;
    if (event->type != KRC_EVENT_LOST)
        return;
    save();
    krc_close(consumer);
    handle = NULL;
}

START_TEST(an_embedded_consumer_stops_before_the_next_batch)
{
    uv_loop_t loop;
    struct krc_callbacks callbacks = {.event = save_at_loss};
    CHANGE(put_plain(p0, 2), put_hole(p0, 3), put_plain(p0, 5));
    uv_loop_init(&loop);
    ck_assert_int_eq(krc_open_embedded(&handle, config, &loop, &callbacks, &error), KRC_OK);
    consume_assign(handle, "t", 0, 0, KRC_NO_END);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_loop_close(&loop);
    ck_assert_int_eq(saved.next_offset, 5);
}
END_TEST

START_TEST(version_1_is_read_and_damage_is_refused)
{
    const struct krc_checkpoint stored = {
        70, "krc1 offset=70 topic=AQAAAAAAAAAAAAAAAAAAAA cluster=a%20b%C3 epoch=5 epochs=3@0,5@42, "
            "end=70 incomplete=0 compacted=1;"};
    struct krc_checkpoint_facts facts;
    ck_assert_int_eq(krc_checkpoint_parse(&stored, &facts), KRC_OK);
    ck_assert_str_eq(facts.cluster_id, "a b\xC3");
    ck_assert(facts.start.epochs.first[1] == 42 && facts.start.absent > 0);
    start_at(0);
    for (size_t i = 1; i < strlen(stored.text); i++) {
        saved = stored;
        saved.text[i] = '\0';
        ck_assert_int_eq(seek(), KRC_E_INVALID);
        for (const char *c = "9-%, "; *c != '\0'; c++) {
            saved.text[i] = *c;
            ck_assert(krc_checkpoint_parse(&saved, &facts) < 0 || facts.start.epochs.end <= 70);
        }
    }
    memset(saved.text, 'k', sizeof saved.text);
    ck_assert_int_eq(seek(), KRC_E_INVALID);
    check_says(error.message, "is damaged");
    saved = (struct krc_checkpoint){70, "krc2 whatever"};
    ck_assert_int_eq(seek(), KRC_E_UNSUPPORTED);
    check_says(error.message, "upgrade");
    saved = stored;
    saved.next_offset = -1;
    ck_assert_int_eq(seek(), KRC_E_INVALID);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        it_passes_markers_and_aborted_records_only,
        it_stays_the_same_and_can_be_committed,
        the_epoch_of_a_groups_offset_is_an_incomplete_list,
        compaction_is_remembered_until_the_topic_is_recreated,
        unknown_ids_fit_any_cluster_and_topic,
        an_unassigned_partition_has_no_checkpoint,
        deleted_records_are_reported,
        a_truncation_is_found_unless_the_offset_was_changed,
        a_recreation_is_found_after_each_seek,
        outdated_metadata_is_no_recreation,
        another_cluster_is_refused,
        a_rollback_checks_it_again,
        an_embedded_consumer_stops_before_the_next_batch,
        version_1_is_read_and_damage_is_refused,
    };
    return run_tests("consumer/checkpoint", tests, sizeof tests / sizeof *tests, begin, end);
}
