/*
 * Each decision about taking a checkpoint and continuing at one.  test_checkpoint.c has whole consumers.
 */
#include "consumer/checkpoint_text.h"
#include "tests/unit/consumer/bare.h"

static struct krc_source source;
static struct krc_metadata *const metadata = &client.cluster.metadata;
static struct krc_offsets *const offsets = &parts[0].tracker.offsets;
static struct krc_checkpoint_facts facts;
static struct krc_checkpoint saved;
static int markers_ahead;

FAKE(void *, malloc, size_t size)
{
    return fails("malloc") ? NULL : __real_malloc(size);
}

FAKE(struct krc_assigned_partition *, krc_find_assigned, const krc *h, const char *topic,
     int32_t partition)
{
    return find_part(partition);
}

FAKE(int, krc_seek, krc *h, const char *topic, int32_t partition, int64_t offset, krc_error *why)
{
    free(a->origin.sought);
    a->origin.sought = NULL;
    return step(why, "seek %d", (int)offset);
}

FAKE(void, krc_assigned_end, struct krc_assigned_partition *assigned)
{
    step(NULL, "end");
}

FAKE(int, krc_assigned_reopen, struct krc_assigned_partition *assigned, krc_error *why)
{
    return step(why, "reopen");
}

FAKE(int, krc_assigned_open_at, struct krc_assigned_partition *assigned, int64_t start,
     krc_error *why)
{
    return step(why, "open %d", (int)start);
}

FAKE(void, krc_note_unprotected, krc *h, const struct krc_topic_partition *place)
{
    step(NULL, "note");
}

FAKE(void, krc_metadata_want, struct krc_metadata *m)
{
    step(NULL, "refresh");
}

FAKE(int, krc_tracker_assign, struct krc_tracker *tracker, int64_t start,
     const struct krc_start *stored, krc_error *why)
{
    ck_assert(start == KRC_STORED);
    return step(why, "reset");
}

FAKE(int, krc_tracker_recall, struct krc_tracker *tracker, struct krc_epochs read, int32_t epoch,
     krc_error *why)
{
    offsets->epochs = read;
    return step(why, "epoch %d", (int)epoch);
}

FAKE(int, krc_locate, krc *h, const char *topic, int32_t partition, int64_t *offset, krc_error *why)
{
    *offset = offsets->position;
    return step(why, "locate");
}

FAKE(void, krc_tracker_pass_ahead, struct krc_tracker *tracker, bool tries_any)
{
    ck_assert(tries_any == (handle.client != NULL));
    offsets->position += markers_ahead;
}

static void begin(void)
{
    begin_bare();
    a->tracker.source = &source;
    offsets->position = 10;
    facts =
        (struct krc_checkpoint_facts){.start = {.offset = 10, .epoch = 3, .topic_id = t.topic.id}};
}

static void end(void)
{
    free(a->origin.sought);
}

static int seek(void)
{
    return krc_seek_checkpoint(&handle, "t", 0, &saved, &error);
}

static int reopen(void)
{
    return a->origin.open_sought(a, &error);
}

static int continue_at_facts(void)
{
    krc_checkpoint_format(&facts, &saved);
    RETURNS(seek(), KRC_OK, "seek 10; end; reopen");
    return reopen();
}

static int64_t take(void)
{
    RETURNS(krc_checkpoint(&handle, "t", 0, &saved, &error), KRC_OK, "locate");
    return saved.next_offset;
}

START_TEST(a_seek_that_fails_changes_nothing)
{
    RETURNS(seek(), KRC_OK, "seek 0");
    saved = (struct krc_checkpoint){0, "k"};
    RETURNS(seek(), KRC_E_INVALID, "");
    SAYS(error.message, "damaged");
    saved = (struct krc_checkpoint){0, "krc2"};
    RETURNS(seek(), KRC_E_UNSUPPORTED, "");
    SAYS(error.message, "upgrade");
    krc_checkpoint_format(&facts, &saved);
    fail_at("malloc", 0);
    RETURNS(seek(), KRC_E_NOMEM, "");
    fail_at("seek", KRC_E_STATE);
    RETURNS(seek(), KRC_E_STATE, "seek 10");
    saved.next_offset = -1;
    RETURNS(seek(), KRC_E_INVALID, "");
    unassign(0);
    fail_at("seek", KRC_E_NOT_FOUND);
    RETURNS(seek(), KRC_E_NOT_FOUND, "seek -1");
    ck_assert(a->open_again == NULL);
}
END_TEST

START_TEST(only_two_known_clusters_can_differ)
{
    strcpy(facts.cluster_id, "x");
    RETURNS(continue_at_facts(), KRC_OK, "open 10; epoch 3");
    ck_assert(source.resumed.is_stored && a->history.number == 1);
    strcpy(metadata->ids.id, "x");
    RETURNS(reopen(), KRC_OK, "open 10; epoch 3");
    strcpy(metadata->ids.id, "y");
    RETURNS(reopen(), KRC_E_MISMATCH, "");
    RETURNS(seek(), KRC_E_MISMATCH, "");
    ck_assert(error.offset == 10 && error.file_position == -1);
    config.moved_cluster = true;
    RETURNS(reopen(), KRC_OK, "open 10; epoch -1");
    strcpy(facts.cluster_id, "");
    RETURNS(continue_at_facts(), KRC_OK, "open 10; epoch 3");
}
END_TEST

START_TEST(another_topic_id_waits_for_metadata_that_is_certainly_newer)
{
    a->opening = (uint64_t)_i;
    facts.start.topic_id.bytes[0] = 2;
    RETURNS(continue_at_facts(), KRC_OK, "refresh");
    ck_assert(a->history.number == 1 + _i && a->place.topic_id.bytes[0] == 2);
    struct krc_checkpoint meanwhile;
    RETURNS(krc_checkpoint(&handle, "t", 0, &meanwhile, &error), KRC_OK, "");
    ck_assert_str_eq(meanwhile.text, saved.text);
    metadata->generation++;
    RETURNS(reopen(), KRC_OK, "refresh");
    metadata->generation++;
    RETURNS(reopen(), KRC_OK, "open 10; epoch 3");
}
END_TEST

START_TEST(a_missing_topic_id_gets_a_warning)
{
    if (_i == 0)
        t.topic.id = a->place.topic_id = (struct krc_uuid){{0}};
    else
        facts.start.topic_id = (struct krc_uuid){{0}};
    RETURNS(continue_at_facts(), KRC_OK, "open 10; note; epoch 3");
    ck_assert(krc_uuid_equal(&a->place.topic_id, &t.topic.id));
}
END_TEST

START_TEST(a_recreated_log_directory_is_reset)
{
    handle.client = NULL;
    a->topic = NULL;
    facts.start.topic_id.bytes[0] = 2;
    RETURNS(continue_at_facts(), KRC_OK, "open 10; reset");
    ck_assert(take() == 10);
}
END_TEST

static int64_t first_read(struct krc_epochs epochs)
{
    facts.start.epochs = epochs;
    RETURNS(continue_at_facts(), KRC_OK, "open 10; epoch 3");
    return offsets->epochs.first[0];
}

START_TEST(the_one_offset_of_a_groups_epoch_was_not_read)
{
    ck_assert(first_read((struct krc_epochs){{9}, {3}, 1, true, 10}) == 10);
    ck_assert(first_read((struct krc_epochs){{9}, {3}, 1, false, 10}) == 9);
    ck_assert(first_read((struct krc_epochs){{8}, {3}, 1, true, 10}) == 8);
    ck_assert(first_read((struct krc_epochs){{4, 5}, {2, 3}, 2, true, 10}) == 5);
    ck_assert(first_read((struct krc_epochs){.incomplete = true, .end = 1}) == 0);
}
END_TEST

static bool is_compacted(void)
{
    take();
    return strstr(saved.text, "compacted=1") != NULL;
}

START_TEST(compaction_counts_if_any_run_has_seen_it_in_this_topic)
{
    a->stored.topic_id = t.topic.id;
    ck_assert(!is_compacted());
    a->stored.absent = 1;
    ck_assert(is_compacted());
    a->stored.topic_id.bytes[0] = 2;
    ck_assert(!is_compacted());
    offsets->account.absent = 1;
    ck_assert(is_compacted());
    offsets->account.absent = 0;
    facts.start.absent = 1;
    RETURNS(continue_at_facts(), KRC_OK, "open 10; epoch 3");
    ck_assert(is_compacted());
}
END_TEST

static const char *text_at(int64_t position, int32_t epoch)
{
    offsets->position = position;
    offsets->epoch = epoch;
    take();
    return saved.text;
}

START_TEST(a_lone_epoch_becomes_a_list)
{
    SAYS(text_at(1, -1), "epochs= end=0 incomplete=0");
    SAYS(text_at(0, 0), "epochs= end=0 incomplete=1");
    SAYS(text_at(1, 0), "epochs=0@0, end=1 incomplete=1");
    krc_epochs_add(&offsets->epochs, 3, 2, 10);
    SAYS(text_at(10, 3), "epochs=3@2, end=10 incomplete=0");
}
END_TEST

START_TEST(passed_markers_are_left_for_the_next_commit)
{
    markers_ahead = 2;
    a->state = KRC_ASSIGNED_DONE;
    ck_assert(take() == 10 && handle.changed == NULL);
    a->state = KRC_ASSIGNED_OPEN;
    ck_assert(take() == 12 && handle.changed == a);
}
END_TEST

START_TEST(it_stays_before_a_batch_of_its_own_log_that_is_not_saved)
{
    krc_batch batch = {&handle, a, a->place, .item.from = 6};
    handle.next_batch = &batch;
    offsets->acked_epoch = 2;
    SAYS(text_at(6, 3), "epoch=3");
    SAYS(text_at(10, 3), "epoch=-1");
    offsets->acknowledged = 6;
    SAYS(text_at(10, 3), "epoch=2");
    ck_assert(saved.next_offset == 6);
    batch.assigned = &parts[1];
    ck_assert(take() == 10);
    batch.assigned = a;
    a->seeks++;
    ck_assert(take() == 10);
    RETURNS(krc_checkpoint_before(&batch, &saved, &error), KRC_OK, "locate");
    ck_assert(saved.next_offset == 6);
    batch.item.from = 11; /* the seek went back */
    RETURNS(krc_checkpoint_before(&batch, &saved, &error), KRC_OK, "locate");
    ck_assert(saved.next_offset == 10);
    batch.item.from = 6;
    batch.place.topic_id.bytes[0] = 2;
    RETURNS(krc_checkpoint_before(&batch, &saved, &error), KRC_OK, "locate");
    ck_assert(saved.next_offset == 10);
    batch.assigned = NULL;
    RETURNS(krc_checkpoint_before(&batch, &saved, &error), KRC_E_NOT_FOUND, "");
    unassign(0);
    fail_at("locate", KRC_E_NOT_FOUND);
    RETURNS(krc_checkpoint(&handle, "t", 0, &saved, &error), KRC_E_NOT_FOUND, "locate");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer: rules of checkpoints", begin, end);
    tcase_add_test(tc, a_seek_that_fails_changes_nothing);
    tcase_add_test(tc, only_two_known_clusters_can_differ);
    tcase_add_loop_test(tc, another_topic_id_waits_for_metadata_that_is_certainly_newer, 0, 2);
    tcase_add_loop_test(tc, a_missing_topic_id_gets_a_warning, 0, 2);
    tcase_add_test(tc, a_recreated_log_directory_is_reset);
    tcase_add_test(tc, the_one_offset_of_a_groups_epoch_was_not_read);
    tcase_add_test(tc, compaction_counts_if_any_run_has_seen_it_in_this_topic);
    tcase_add_test(tc, a_lone_epoch_becomes_a_list);
    tcase_add_test(tc, passed_markers_are_left_for_the_next_commit);
    tcase_add_test(tc, it_stays_before_a_batch_of_its_own_log_that_is_not_saved);
    return end_tests("consumer: rules of checkpoints", tc);
}
