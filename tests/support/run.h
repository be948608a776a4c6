/*
 * Runs the tests of a program, each with its own setup if there is one.
 */
#ifndef KRC_TESTS_RUN_H
#define KRC_TESTS_RUN_H

#include <check.h>
#include <stdlib.h>

/* Returns the number in an environment variable, such as SEEDS. */
static inline unsigned env_number(const char *name, unsigned standard)
{
    const char *text = getenv(name);
    return text != NULL ? (unsigned)strtoul(text, NULL, 10) : standard;
}

/* For a program that also adds tests with tcase_add_loop_test. */
static inline TCase *begin_tests(const char *name, SFun setup, SFun teardown)
{
    TCase *tc = tcase_create(name);
    tcase_set_timeout(tc, 120); /* seconds: machines may be busy, and sanitizers are slow */
    tcase_add_checked_fixture(tc, setup, teardown);
    return tc;
}

static inline int end_tests(const char *name, TCase *tc)
{
    Suite *suite = suite_create(name);
    suite_add_tcase(suite, tc);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}

static inline int run_tests(const char *name, const TTest *const *tests, size_t count, SFun setup,
                            SFun teardown)
{
    TCase *tc = begin_tests(name, setup, teardown);
    for (size_t i = 0; i < count; i++)
        tcase_add_test(tc, tests[i]);
    return end_tests(name, tc);
}

#endif
