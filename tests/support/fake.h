/*
 * Lets a unit test take the place of the functions that a file calls in other files.  So it can
 * reach each decision of that file directly, without threads, clocks or a cluster.
 *
 * tests.mk looks for lines that begin with FAKE in the test's own source, and has the linker
 * redirect these functions.  The original is then called __real_NAME.
 */
#ifndef KRC_TESTS_FAKE_H
#define KRC_TESTS_FAKE_H

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "tests/support/run.h"

/* Begins the definition of a fake, which need not use its parameters. */
#define FAKE(type, name, ...)                      \
    __typeof__(name) __wrap_##name, __real_##name; \
    type __wrap_##name(ANY(__VA_ARGS__))
#define FAKE_VARIADIC(type, name, ...) \
    __typeof__(name) __wrap_##name;    \
    type __wrap_##name(ANY(__VA_ARGS__), ...)

#define ANY(...) NINTH(__VA_ARGS__, ANY8, ANY7, ANY6, ANY5, ANY4, ANY3, ANY2, ANY1, )(__VA_ARGS__)
#define NINTH(a, b, c, d, e, f, g, h, i, ...) i
#define ANY1(first) first __attribute__((unused))
#define ANY2(first, ...) ANY1(first), ANY1(__VA_ARGS__)
#define ANY3(first, ...) ANY1(first), ANY2(__VA_ARGS__)
#define ANY4(first, ...) ANY1(first), ANY3(__VA_ARGS__)
#define ANY5(first, ...) ANY1(first), ANY4(__VA_ARGS__)
#define ANY6(first, ...) ANY1(first), ANY5(__VA_ARGS__)
#define ANY7(first, ...) ANY1(first), ANY6(__VA_ARGS__)
#define ANY8(first, ...) ANY1(first), ANY7(__VA_ARGS__)

/* Defines a fake of a function without parameters. */
#define FAKE_VALUE(type, name, value) \
    __typeof__(name) __wrap_##name;   \
    type __wrap_##name(void)          \
    {                                 \
        return value;                 \
    }

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

static char steps[2000]; /* what the fakes have done, separated by "; " */
static const char *failing_step;
static int failing_code;

/* Lets the next step fail that begins with these words. */
static inline void fail_at(const char *words, int code)
{
    failing_step = words;
    failing_code = code;
}

static inline bool fails(const char *text)
{
    if (failing_step == NULL || strncmp(text, failing_step, strlen(failing_step)) != 0)
        return false;
    failing_step = NULL;
    return true;
}

/* Records a step of a fake, and returns its result. */
KRC_PRINTF(2, 3) static inline int step(krc_error *why, const char *format, ...)
{
    char text[200];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    ck_assert(strlen(steps) + strlen(text) + 2 < sizeof steps);
    strcat(strcat(steps, steps[0] != '\0' ? "; " : ""), text);
    return fails(text) ? krc_fail(why, failing_code, "%s has failed", text) : KRC_OK;
}

static inline void check_steps(int line, int rc, int expected_rc, const char *expected)
{
    ck_assert_msg(rc == expected_rc && strcmp(steps, expected) == 0,
                  "line %d: %d after \"%s\", expected %d after \"%s\"", line, rc, steps,
                  expected_rc, expected);
    steps[0] = '\0';
}

/* These make a call, and compare all steps since the last comparison. */
#define RETURNS(call, rc, expected) check_steps(__LINE__, call, rc, expected)
#define DOES(call, expected) RETURNS(((call), 0), 0, expected)

#define SAYS(text, part) ck_assert_msg(strstr(text, part) != NULL, "it says: %s", text)

#endif
