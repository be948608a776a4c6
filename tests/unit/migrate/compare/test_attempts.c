/*
 * Which review a partition gets, and when it is compared again.  The reviews are fakes.
 */
#include "migrate/compare/aborted.h"
#include "migrate/compare/cleanup.h"
#include "migrate/compare/counts.h"
#include "migrate/compare/ends.h"
#include "migrate/compare/keys.h"
#include "migrate/compare/retention.h"
#include "tests/support/fake.h"

#define AGAIN "; measure; compare; retention"
#define EXCUSE(...) \
    excuse((struct krc_comparison){.is_in_source = true, .is_in_target = true, __VA_ARGS__})

static krc_error error;
static krc_comparison_list list;
static struct krc_comparing c = {.result = &list, .error = &error};
static struct krc_compared compared;
static const struct krc_comparison *const row = &compared.row;
static struct krc_cleanup_policy policy = {.origin = KRC_SETTINGS_OF_SOURCE};
static bool is_cluster, is_refused, has_aborted;
static int changes;
static int64_t starts[KRC_SIDES];

FAKE(bool, krc_admin_has_cluster, const krc_admin *admin)
{
    return is_cluster;
}

FAKE(int, krc_cleanup_policy_load, struct krc_cleanup_policy *p, struct krc_comparing *comparing,
     const struct krc_comparison *r)
{
    return fails("policy") ? krc_fail(&error, failing_code, "no policy") : KRC_OK;
}

FAKE(int, krc_review_aborted, struct krc_review *review)
{
    return step(&error, "aborted");
}

FAKE(int, krc_review_keys, struct krc_review *review)
{
    return step(&error, "keys");
}

FAKE(int, krc_review_retention, struct krc_review *review)
{
    review->changes = changes;
    review->compared->row.not_excused = is_refused ? "refused" : NULL;
    return step(&error, "retention");
}

FAKE(int, krc_compare_measure, struct krc_comparing *comparing, struct krc_compared *fresh,
     size_t count)
{
    ck_assert(count == 1);
    for (int side = 0; side < KRC_SIDES; side++)
        fresh->logs[side].log_start_offset = starts[side];
    return step(&error, "measure");
}

FAKE(void, krc_compare_expect, struct krc_comparing *comparing, const struct krc_compared *fresh,
     size_t count)
{
    ck_assert(count == 1);
}

FAKE(int, krc_compare_read, struct krc_comparing *comparing, struct krc_compared *fresh,
     size_t count)
{
    ck_assert(count == 1);
    return step(&error, "compare");
}

/* Returns whether the partition is found sound, or an error. */
static int excuse(struct krc_comparison given)
{
    compared = (struct krc_compared){given, .has_aborted = has_aborted};
    KRC_TRY(krc_excuse_cleanup(&c, &compared, &policy));
    return row->is_sound;
}

static void end(void)
{
    krc_arena_free(&list.texts);
}

START_TEST(only_a_difference_between_two_whole_logs_is_reviewed)
{
    RETURNS(EXCUSE(.is_equal = true, .is_sound = true), true, "");
    RETURNS(EXCUSE(.doubt = "lost"), false, "measure");
    RETURNS(EXCUSE(.error.code = KRC_E_IO), false, "measure");
    RETURNS(excuse((struct krc_comparison){.is_in_source = true}), false, "");
    RETURNS(excuse((struct krc_comparison){.is_in_target = true}), false, "");
}
END_TEST

START_TEST(without_a_policy_nothing_is_excused)
{
    policy.origin = KRC_SETTINGS_UNKNOWN;
    RETURNS(EXCUSE(.not_copied = 1), false, "");
    ck_assert(row->is_behind && row->not_excused == NULL);
    is_cluster = _i == 1;
    RETURNS(EXCUSE(.extra = 1), false, "");
    SAYS(row->not_excused, is_cluster ? "grant DescribeConfigs" : "use a cluster");
}
END_TEST

START_TEST(aborted_records_are_sought_if_the_counts_may_have_missed_them)
{
    has_aborted = true;
    RETURNS(EXCUSE(.aborted = 1), false, "");
    RETURNS(EXCUSE(.changed = 1), true, "retention");
    policy.retention.compacts = true;
    RETURNS(EXCUSE(.changed = 1), true, "aborted; keys");
    RETURNS(EXCUSE(.extra = KRC_LONE_COPIES_MAX), true, "keys");
    RETURNS(EXCUSE(.extra = KRC_LONE_COPIES_MAX + 1), true, "aborted; keys");
    RETURNS(EXCUSE(.missing = KRC_LONE_RANGES_MAX), true, "keys");
    RETURNS(EXCUSE(.missing = KRC_LONE_RANGES_MAX, .extra = 1), true, "aborted; keys");
    has_aborted = false;
    RETURNS(EXCUSE(.changed = 1), true, "keys");
}
END_TEST

START_TEST(most_failures_concern_only_their_partition)
{
    const int fatal[] = {KRC_E_NOMEM, KRC_E_INTERRUPTED, KRC_E_TIMEOUT};
    for (int i = 0; i < COUNT(fatal); i++) {
        fail_at("retention", fatal[i]);
        RETURNS(EXCUSE(.extra = 1), fatal[i], "retention");
    }
    fail_at("policy", KRC_E_CORRUPT);
    RETURNS(EXCUSE(.extra = 1), false, "measure");
    ck_assert(row->error.code == KRC_E_CORRUPT);
    RETURNS(EXCUSE(.extra = 1), true, "retention");
}
END_TEST

START_TEST(a_bad_result_is_checked_again_if_a_log_has_changed)
{
    changes = 1;
    RETURNS(EXCUSE(.extra = 1), true, "retention");
    is_refused = true;
    RETURNS(EXCUSE(.extra = 1), false, "retention" AGAIN AGAIN AGAIN);
    changes = 0;
    starts[_i] = 1;
    RETURNS(EXCUSE(.doubt = "lost"), false, "measure; compare; retention");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("compare: attempts", NULL, end);
    tcase_add_test(tc, only_a_difference_between_two_whole_logs_is_reviewed);
    tcase_add_loop_test(tc, without_a_policy_nothing_is_excused, 0, 2);
    tcase_add_test(tc, aborted_records_are_sought_if_the_counts_may_have_missed_them);
    tcase_add_test(tc, most_failures_concern_only_their_partition);
    tcase_add_loop_test(tc, a_bad_result_is_checked_again_if_a_log_has_changed, 0, COUNT(starts));
    return end_tests("compare: attempts", tc);
}
