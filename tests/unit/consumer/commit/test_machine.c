/* Tests where the machine keeps a commit in each state, and when another one may begin. */
#include "consumer/commit/machine.h"
#include "tests/support/run.h"

#define STEP(job, event) krc_commit_job_step(&machine, &(job), KRC_JOB_ON_##event)
#define MAY_BEGIN() krc_commit_job_may_begin(&machine)

static struct krc_commit_machine machine;
static struct krc_commit_job asked, automatic, copy;

static void begin(void)
{
    machine = (struct krc_commit_machine){0};
    asked = (struct krc_commit_job){.scope = KRC_COMMIT_ALL, .caller_count = 1};
    automatic = (struct krc_commit_job){.scope = KRC_COMMIT_ACKNOWLEDGED, .caller_count = 1};
    copy = (struct krc_commit_job){.scope = KRC_COMMIT_COPY};
}

START_TEST(a_queued_commit_counts_as_asked_for)
{
    asked.deadline_ms = 5;
    STEP(asked, DEFER);
    ck_assert(krc_has_asked_job(&machine));
    ck_assert_ptr_eq(machine.queued, &asked);
    STEP(asked, RESUME);
    ck_assert(asked.deadline_ms == 0 && !krc_has_asked_job(&machine));
    STEP(asked, DROP);
    ck_assert(MAY_BEGIN());
}
END_TEST

START_TEST(results_are_reported_in_order)
{
    STEP(automatic, CHECK);
    ck_assert(!MAY_BEGIN() && !krc_has_asked_job(&machine));
    STEP(automatic, END);
    ck_assert(MAY_BEGIN() && !krc_has_asked_job(&machine));
    STEP(asked, SEND);
    ck_assert(!MAY_BEGIN() && krc_has_asked_job(&machine));
    STEP(asked, END);
    ck_assert(MAY_BEGIN() && krc_has_asked_job(&machine));
    ck_assert_ptr_eq(machine.reporting, &automatic);
    STEP(automatic, DROP);
    ck_assert_ptr_eq(machine.reporting, &asked);
    STEP(asked, DROP);
    ck_assert(machine.reporting_count == 0 && !krc_has_asked_job(&machine));
}
END_TEST

START_TEST(a_copy_delays_no_commit_to_the_store)
{
    STEP(asked, WRITE);
    STEP(copy, SEND);
    ck_assert(!MAY_BEGIN());
    STEP(asked, END);
    ck_assert(MAY_BEGIN());
    machine.waiters++;
    ck_assert(!MAY_BEGIN());
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_queued_commit_counts_as_asked_for,
                                  results_are_reported_in_order,
                                  a_copy_delays_no_commit_to_the_store};
    return run_tests("commit/machine", tests, sizeof tests / sizeof *tests, begin, NULL);
}
