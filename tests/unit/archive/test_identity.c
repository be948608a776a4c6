/*
 * What each kind of evidence says about whether two logs are the same.
 */
#include "archive/identity.h"
#include "tests/support/run.h"

static const struct krc_uuid no_id, one_id = {{1}}, other_id = {{2}};

START_TEST(a_missing_id_decides_nothing)
{
    ck_assert_int_eq(krc_identity_by_ids(&one_id, &one_id), KRC_LOG_SAME);
    ck_assert_int_eq(krc_identity_by_ids(&one_id, &other_id), KRC_LOG_RECREATED);
    ck_assert_int_eq(krc_identity_by_ids(&one_id, &no_id), KRC_LOG_UNKNOWN);
    ck_assert_int_eq(krc_identity_by_ids(&no_id, &one_id), KRC_LOG_UNKNOWN);
    ck_assert_int_eq(krc_identity_by_ids(&no_id, &no_id), KRC_LOG_UNKNOWN);
}
END_TEST

static struct krc_batch_header batch_of(int64_t first, int64_t last)
{
    return (struct krc_batch_header){first,
                                     last,
                                     .magic = 2,
                                     .crc = 7,
                                     .leader_epoch = 3,
                                     .base_timestamp = 5,
                                     .count = (int32_t)(last - first + 1)};
}

#define ANCHOR(where, expected, change)                                                     \
    do {                                                                                    \
        struct krc_batch_header live = batch_of(10, 19);                                    \
        change;                                                                             \
        ck_assert_int_eq(krc_identity_##where##_anchor(&saved, &live), KRC_LOG_##expected); \
    } while (0)

START_TEST(only_a_batch_that_no_sound_log_has_is_a_difference)
{
    struct krc_anchor saved = {10, 19, 3, KRC_ANCHOR_PLAIN, 5, 7, -1};
    ANCHOR(at, SAME, live.leader_epoch = 3);
    ANCHOR(at, SAME, live.leader_epoch = -1);
    ANCHOR(at, REPLACED, live.leader_epoch = 0);
    ANCHOR(at, REPLACED, live.leader_epoch--);
    ANCHOR(at, REPLACED, live.crc++);
    ANCHOR(at, REPLACED, live = batch_of(9, 19));
    ANCHOR(at, REPLACED, live = batch_of(10, 15); live.base_timestamp++);
    ANCHOR(at, UNKNOWN, live = batch_of(10, 25); live.crc++);
    ANCHOR(at, UNKNOWN, live = batch_of(20, 25); live.base_timestamp++);
    ANCHOR(at, UNKNOWN, live.count--; live.base_timestamp++; live.crc++);
    ANCHOR(at, UNKNOWN, live.has_delete_horizon = true; live.base_timestamp++; live.crc++);
    ANCHOR(at, SAME, live.magic = 1);
    ANCHOR(at, UNKNOWN, live.magic = 1; live.crc++);
    saved.kind = KRC_ANCHOR_TRANSACTIONAL;
    ANCHOR(at, UNKNOWN, live.crc++);
    saved.kind = KRC_ANCHOR_CLEANED; /* but not yet in this replica */
    ANCHOR(at, UNKNOWN, live.base_timestamp--; live.crc++);
    saved = krc_anchors_at_start(11).list[0];
    ANCHOR(at, REPLACED, live.count--);
}
END_TEST

START_TEST(the_next_batch_can_only_contradict)
{
    struct krc_anchor saved = {0, 9, 3, KRC_ANCHOR_PLAIN, 5, 7, -1};
    ANCHOR(after, UNKNOWN, live.leader_epoch++);
    ANCHOR(after, REPLACED, live.leader_epoch--);
    ANCHOR(after, REPLACED, live.base_offset--);
    saved = krc_anchors_at_start(10).list[0];
    ANCHOR(after, UNKNOWN, live.base_offset--);
}
END_TEST

#define BY_RECORDS(expected, ...)                                                         \
    ck_assert_int_eq(krc_identity_by_records(&(struct krc_record_evidence){__VA_ARGS__}), \
                     KRC_LOG_##expected)

START_TEST(records_must_be_equal_up_to_the_last)
{
    BY_RECORDS(UNKNOWN, .equal_records = 0);
    BY_RECORDS(SAME, .equal_records = 1, .removed_records = 1);
    BY_RECORDS(UNKNOWN, .equal_records = 1, .lacks_last = true);
    BY_RECORDS(SAME, .equal_records = 1, .lacks_last = true, .is_compacted = true);
    BY_RECORDS(TRUNCATED, .equal_records = 1, .is_shorter = true);
    BY_RECORDS(REPLACED, .equal_records = 1, .is_shorter = true, .differs = true);
    BY_RECORDS(SAME, .equal_records = 1, .ends_in_transaction = true);
    BY_RECORDS(SAME, .equal_records = 1, .has_other_producers = true);
    BY_RECORDS(REPLACED, .ends_in_transaction = true, .has_other_producers = true);
}
END_TEST

#define BY_FILE(expected, ...)                                                       \
    ck_assert_int_eq(krc_identity_by_file(&(struct krc_file_evidence){__VA_ARGS__}), \
                     KRC_LOG_##expected)

START_TEST(only_its_checksum_proves_a_file)
{
    BY_FILE(SAME, KRC_BYTES_EQUAL, .anchor = KRC_LOG_REPLACED);
    BY_FILE(REPLACED, KRC_BYTES_UNCHECKED, .has_other_records = true);
    BY_FILE(UNKNOWN, KRC_BYTES_UNCHECKED, .anchor = KRC_LOG_REPLACED);
    BY_FILE(REPLACED, KRC_BYTES_UNCHECKED, .anchor = KRC_LOG_REPLACED, .contains_anchor = true);
    BY_FILE(UNKNOWN, KRC_BYTES_DIFFER, .anchor = KRC_LOG_UNKNOWN);
    BY_FILE(REPLACED, KRC_BYTES_DIFFER, .anchor = KRC_LOG_TRUNCATED);
    BY_FILE(UNKNOWN, KRC_BATCHES_DIFFER, .anchor = KRC_LOG_SAME);
    BY_FILE(REPLACED, KRC_BATCHES_DIFFER, .anchor = KRC_LOG_UNKNOWN);
}
END_TEST

START_TEST(the_history_before_tells_why_one_began)
{
    const struct krc_manifest_history all[] = {
        [KRC_BEGAN_FIRST] = {.cause = KRC_HISTORY_FIRST, .topic_id = one_id},
        [KRC_BEGAN_BY_TRUNCATION] = {.cause = KRC_HISTORY_TRUNCATED, .topic_id = one_id},
        [KRC_BEGAN_BY_RECREATION] = {.cause = KRC_HISTORY_RECREATED, .topic_id = other_id},
        [KRC_BEGAN_AS_FULL_COPY] = {.cause = KRC_HISTORY_RECREATED,
                                    .topic_id = other_id,
                                    .account.lost = 1},
        [KRC_BEGAN_AS_REPAIR] = {.cause = KRC_HISTORY_RECREATED, .topic_id = other_id},
        [KRC_BEGAN_UNKNOWN] = {.cause = KRC_HISTORY_RECREATED, .topic_id = no_id},
    };
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        ck_assert_uint_eq(krc_beginning_of(&all[i]), i);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_missing_id_decides_nothing,       only_a_batch_that_no_sound_log_has_is_a_difference,
        the_next_batch_can_only_contradict, records_must_be_equal_up_to_the_last,
        only_its_checksum_proves_a_file,    the_history_before_tells_why_one_began};
    return run_tests("identity", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
