/* Each flaw alone keeps a migration from being exact. */
#include "migrate/exactness.h"
#include "tests/support/run.h"

#define IS_EXACT(...) krc_is_exact_migration(&(struct krc_migration){__VA_ARGS__})
#define FOUND .verdict = KRC_VERDICT_EXACT

START_TEST(the_counts_decide)
{
    ck_assert(IS_EXACT(FOUND));
    ck_assert(IS_EXACT(.verdict = KRC_VERDICT_BY_TIMESTAMP));
    ck_assert(IS_EXACT(FOUND, .reprocessed = 2, .reprocessed_uncommitted = 2));
    ck_assert(IS_EXACT(FOUND, .extra = 2, .not_copied = 2));
    ck_assert(!IS_EXACT(FOUND, .reprocessed = 1));
    ck_assert(!IS_EXACT(FOUND, .missing = 1));
    ck_assert(!IS_EXACT(FOUND, .aborted = 1));
    ck_assert(!IS_EXACT(FOUND, .is_incomplete = true));
}
END_TEST

START_TEST(what_is_unknown_proves_nothing)
{
    ck_assert(!IS_EXACT(.verdict = KRC_VERDICT_NOT_FOUND));
    ck_assert(!IS_EXACT(.verdict = KRC_VERDICT_SAME));
    ck_assert(!IS_EXACT(FOUND, .reprocessed = -1, .reprocessed_uncommitted = -1));
    ck_assert(!IS_EXACT(FOUND, .missing = -1));
    ck_assert(!IS_EXACT(FOUND, .passed = -1));
    ck_assert(!IS_EXACT(FOUND, .is_partial = true));
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("migrate: exactness", NULL, NULL);
    tcase_add_test(tc, the_counts_decide);
    tcase_add_test(tc, what_is_unknown_proves_nothing);
    return end_tests("migrate: exactness", tc);
}
