/* Tests where the machine keeps a commit in each state, and when it admits another one. */
#include "consumer/commit/machine.h"
#include "tests/support/run.h"

#define STEP(job, event) krc_commit_job_step(&machine, &(job), KRC_JOB_ON_##event)
#define ADMIT(...) krc_commit_job_admit(&machine, (struct krc_commit_request){__VA_ARGS__})

static struct krc_commit_machine machine;
static struct krc_commit_job asked, automatic, copy;

static void begin(void)
{
    machine = (struct krc_commit_machine){0};
    asked = (struct krc_commit_job){.scope = KRC_COMMIT_ALL, .caller_count = 1};
    automatic = (struct krc_commit_job){.scope = KRC_COMMIT_ACKNOWLEDGED, .caller_count = 1};
    copy = (struct krc_commit_job){.scope = KRC_COMMIT_COPY};
}

START_TEST(a_queued_commit_is_not_overtaken)
{
    ck_assert(ADMIT(.awaits_seeks = true) == KRC_ADMIT_LATER);
    asked.deadline_ms = 5;
    STEP(asked, DEFER);
    ck_assert(krc_has_asked_job(&machine));
    ck_assert(ADMIT(0) == KRC_ADMIT_NOT && ADMIT(.may_queue = true) == KRC_ADMIT_LATER);
    STEP(asked, RESUME);
    ck_assert(asked.deadline_ms == 0 && !krc_has_asked_job(&machine));
    STEP(asked, DROP);
    ck_assert(ADMIT(0) == KRC_ADMIT_NOW);
}
END_TEST

START_TEST(results_are_reported_in_order)
{
    STEP(automatic, CHECK);
    ck_assert(ADMIT(0) == KRC_ADMIT_LATER && !krc_has_asked_job(&machine));
    STEP(automatic, END);
    ck_assert(ADMIT(0) == KRC_ADMIT_NOW && !krc_has_asked_job(&machine));
    STEP(asked, SEND);
    ck_assert(ADMIT(0) == KRC_ADMIT_NOT && krc_has_asked_job(&machine));
    STEP(asked, END);
    ck_assert(ADMIT(0) == KRC_ADMIT_NOW && krc_has_asked_job(&machine));
    ck_assert_ptr_eq(machine.reporting, &automatic);
    STEP(automatic, DROP);
    ck_assert_ptr_eq(machine.reporting, &asked);
    STEP(asked, DROP);
    ck_assert(machine.reporting_count == 0 && !krc_has_asked_job(&machine));
}
END_TEST

START_TEST(a_copy_does_not_change_what_a_store_admits)
{
    STEP(asked, WRITE);
    STEP(copy, SEND);
    ck_assert(ADMIT(.has_store = true) == KRC_ADMIT_NOT);
    STEP(asked, END);
    ck_assert(ADMIT(.has_store = true) == KRC_ADMIT_NOW);
    machine.waiters++;
    ck_assert(ADMIT(.has_store = true) == KRC_ADMIT_LATER);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_queued_commit_is_not_overtaken, results_are_reported_in_order,
                                  a_copy_does_not_change_what_a_store_admits};
    return run_tests("commit/machine", tests, sizeof tests / sizeof *tests, begin, NULL);
}
