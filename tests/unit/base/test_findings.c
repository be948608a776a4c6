/*
 * Lists of findings.  tests/unit/python/test_findings.py makes each kind.
 */
#include <krc-bindings.h>

#include "base/findings/findings.h"
#include "base/kind.h"
#include "tests/support/run.h"

static krc_findings *shared;
static krc_findings own;
static int64_t heard;

static void count_heard(void *arg, const struct krc_finding *finding)
{
    (void)arg, (void)finding;
    heard++;
}

static void setup(void)
{
    heard = 0;
    shared = krc_findings_new();
    krc_findings_listen(shared, count_heard, NULL);
    own = (krc_findings){.parent = shared};
}

static void teardown(void)
{
    krc_findings_clear(&own);
    krc_findings_free(shared);
}

static void report(enum krc_found kind, int number)
{
    if (krc_report(&own, kind, KRC_IN_PARTITION("t", number), NULL, "finding %d", number) < 0)
        ck_abort_msg("out of memory");
}

START_TEST(a_million_are_counted_and_few_are_kept)
{
    enum { MANY = 1000000 };
    for (int i = 0; i < MANY; i++)
        report(KRC_FOUND_FILE_MISSING, i);
    report(KRC_FOUND_FILE_DAMAGED, MANY);
    ck_assert_int_eq(heard, MANY + 1);
    ck_assert_int_eq(krc_findings_count_of(shared, "file-missing"), MANY);
    ck_assert_uint_eq(own.count, KRC_FINDINGS_KEPT + 1);
    ck_assert_str_eq(krc_finding_at(shared, KRC_FINDINGS_KEPT)->name, "file-damaged");
    ck_assert_ptr_null(krc_finding_at(shared, KRC_FINDINGS_KEPT + 1));
    ck_assert_int_eq(krc_findings_verdict(shared, false), KRC_OUTCOME_FAILED);
}
END_TEST

START_TEST(a_result_says_each_thing_once)
{
    report(KRC_FOUND_LEFT_OUT, 1);
    report(KRC_FOUND_LEFT_OUT, 2);
    report(KRC_FOUND_LEFT_OUT, 1);
    ck_assert_int_eq(heard, 2);
    ck_assert_int_eq(krc_findings_count_of(shared, "no-such-kind"), -1);
}
END_TEST

START_TEST(a_doubt_counts_only_if_strict)
{
    report(KRC_FOUND_NO_POINT, 1);
    ck_assert(krc_findings_are_sound(&own) && krc_findings_first_problem(&own) == NULL);
    own.is_strict = true;
    ck_assert(!krc_findings_are_sound(&own) && krc_findings_first_failure(&own) == NULL);
    ck_assert_int_eq(krc_findings_first_problem(&own)->severity, KRC_FINDING_UNPROVEN);
    ck_assert_int_eq(krc_findings_verdict(shared, false), KRC_OUTCOME_COMPLETE);
    ck_assert_int_eq(krc_findings_verdict(shared, true), KRC_OUTCOME_INCOMPLETE);
}
END_TEST

START_TEST(an_account_adds_only_an_unknown_loss)
{
    krc_findings_add_account(shared, "t", 0, &(struct krc_account){.to = 5, .absent = 5});
    ck_assert_int_eq(heard, 0);
    for (int32_t partition = 0; partition < 2; partition++)
        krc_findings_add_account(shared, "t", partition, &(struct krc_account){.to = 5, .lost = 5});
    ck_assert_int_eq(krc_findings_count_of(shared, "offsets-lost"), 1);
}
END_TEST

START_TEST(a_note_that_makes_a_run_incomplete_is_an_error)
{
#define KIND_OF_ROW(kind, level, text) kind,
    static const enum krc_kind kinds[] = {KRC_KINDS(KIND_OF_ROW)};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct krc_event note = krc_note_event(kinds[i], "t", "text");
        const struct krc_finding_kind *row = krc_finding_kind_at(krc_found_of_event(&note));
        if (row->severity >= KRC_FINDING_INCOMPLETE)
            ck_assert_msg(krc_event_level(&note) <= KRC_LEVEL_ERROR, "%s", row->name);
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_million_are_counted_and_few_are_kept,
                                  a_result_says_each_thing_once, a_doubt_counts_only_if_strict,
                                  an_account_adds_only_an_unknown_loss,
                                  a_note_that_makes_a_run_incomplete_is_an_error};
    return run_tests("findings", tests, sizeof tests / sizeof *tests, setup, teardown);
}
