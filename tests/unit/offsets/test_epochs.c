/*
 * The list of leader epochs that were read.
 */
#include "offsets/epochs.h"
#include "tests/support/run.h"

static void check_floor(const struct krc_epochs *epochs, int32_t asked, int32_t epoch, int64_t end)
{
    int64_t found_end;
    ck_assert_int_eq(krc_epochs_floor(epochs, asked, &found_end), epoch);
    ck_assert_int_eq(found_end, end);
}

/* The log has 100 epochs; every third was read. */
START_TEST(too_many_epochs_are_merged_safely)
{
    struct krc_epochs epochs = {0};
    int64_t end;
    for (int32_t e = 0; e < 99; e += 3)
        krc_epochs_add(&epochs, e, 10 * e, 10 * e + 30);
    ck_assert_int_eq(epochs.count, KRC_EPOCHS_MAX);
    for (int32_t e = 0; e < 99; e += 3) {
        int32_t floor = krc_epochs_floor(&epochs, e, &end);
        ck_assert_int_le(floor, e);
        ck_assert_int_le(end, 10 * e + 30);
        ck_assert(floor == e || end <= 10 * e); /* a merged epoch begins earlier */
    }
    ck_assert_int_eq(krc_epochs_floor(&epochs, 96, &end), 96);
    ck_assert_int_eq(end, 990);
    krc_epochs_truncate(&epochs, 975);
    ck_assert_int_eq(krc_epochs_floor(&epochs, 1000, &end), 96);
    ck_assert_int_eq(end, 975);
    krc_epochs_truncate(&epochs, 960);
    ck_assert_int_eq(krc_epochs_floor(&epochs, 96, &end), 93);
    ck_assert_int_eq(end, 960);
    krc_epochs_add(&epochs, 93, 960, 961); /* continues */
    krc_epochs_add(&epochs, 90, 961, 962); /* a lower epoch is ignored */
    krc_epochs_add(&epochs, 97, 970, 980); /* after missing offsets */
    ck_assert_int_eq(krc_epochs_floor(&epochs, 96, &end), 93);
    ck_assert_int_eq(end, 962);
}
END_TEST

START_TEST(the_epoch_of_a_committed_offset)
{
    struct krc_epochs epochs = krc_epochs_of_offset(0, 50);
    ck_assert(epochs.incomplete);
    check_floor(&epochs, 0, 0, 50);
    epochs = krc_epochs_of_offset(-1, 50);
    check_floor(&epochs, 0, -1, INT64_MAX);
}
END_TEST

START_TEST(one_entry_for_each_epoch)
{
    struct krc_epochs epochs = {0};
    krc_epochs_add(&epochs, 2, 10, 20);
    krc_epochs_add(&epochs, 2, 20, 30);
    krc_epochs_add(&epochs, 4, 35, 40);
    krc_epochs_add(&epochs, 4, 40, 50);
    ck_assert_int_eq(epochs.count, 2);
    check_floor(&epochs, 1, -1, 10);
    check_floor(&epochs, 3, 2, 30);
    krc_epochs_truncate(&epochs, 60);
    check_floor(&epochs, 4, 4, 50);
    krc_epochs_truncate(&epochs, 10);
    check_floor(&epochs, 4, -1, INT64_MAX);
}
END_TEST

/* Adds one epoch too many.  All have ten offsets, but `shortest` has nine. */
static void check_merged(int32_t shortest, int32_t merged)
{
    struct krc_epochs epochs = {0};
    for (int32_t e = 0; e <= KRC_EPOCHS_MAX; e++)
        krc_epochs_add(&epochs, e, epochs.end, epochs.end + 10 - (e == shortest));
    check_floor(&epochs, merged, merged - 1, 10 * merged);
}

START_TEST(the_shortest_epoch_is_merged)
{
    for (int32_t e = 0; e < KRC_EPOCHS_MAX - 1; e++)
        check_merged(e, e);
    check_merged(KRC_EPOCHS_MAX - 1, 0); /* not the last one; of equal ones the oldest */
}
END_TEST

/* The odd epochs have ten offsets each.  In a full list, an even one may hide in the next entry. */
START_TEST(where_later_epochs_certainly_begin)
{
    struct krc_epochs epochs = {0};
    ck_assert_int_eq(krc_epochs_start_after(&epochs, 3, 999), 999);
    for (int32_t count = 1; count <= KRC_EPOCHS_MAX; count++) {
        krc_epochs_add(&epochs, 2 * count - 1, epochs.end, epochs.end + 10);
        for (int32_t i = 0; i < count; i++) {
            bool is_last = i == count - 1, may_hide = count == KRC_EPOCHS_MAX && !is_last;
            ck_assert_int_eq(krc_epochs_start_after(&epochs, 2 * i, 999), 10 * (i + may_hide));
            ck_assert_int_eq(krc_epochs_start_after(&epochs, 2 * i + 1, 999),
                             is_last ? 999 : 10 * i + 10);
        }
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        too_many_epochs_are_merged_safely,  the_epoch_of_a_committed_offset,
        one_entry_for_each_epoch,           the_shortest_epoch_is_merged,
        where_later_epochs_certainly_begin,
    };
    return run_tests("offsets: epochs", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
