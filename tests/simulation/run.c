/*
 * Time, chance and the trace of one run, and replacements for what libkrc would take from outside.
 */
#include <check.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/random.h"
#include "base/thread.h"
#include "consumer/driver/loop.h"
#include "tests/simulation/simulation.h"

struct run run;

/* SplitMix64: neighbouring seeds give unrelated numbers. */
int draw(uint64_t *random, int below)
{
    uint64_t x = *random += UINT64_C(0x9e3779b97f4a7c15);
    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
    return (int)((x ^ x >> 31) % (uint64_t)below);
}

int any(int below)
{
    return draw(&run.random, below);
}

/* Delays are shorter or longer than each timeout: up to 32 seconds. */
int64_t end_of_delay(void)
{
    int64_t end_ms = run.now_ms + 1 + any(250 << any(8));
    if (run.calm_ms < end_ms)
        run.calm_ms = end_ms;
    return end_ms;
}

bool is_joined(const struct plan *plan)
{
    return plan->reader == JOINED_REPLAY || plan->reader == JOINED_CONSUMER;
}

void trace(const char *format, ...)
{
    va_list args;
    if (!run.is_traced)
        return;
    va_start(args, format);
    printf("%8.3f  ", (double)run.now_ms / 1000);
    vprintf(format, args);
    putchar('\n');
    va_end(args);
}

void violated(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(run.outcome->violation, sizeof run.outcome->violation, format, args);
    va_end(args);
    _exit(1);
}

/* ---- Instead of the system's clocks and random numbers ---- */

int64_t krc_loop_coarse_ms(void)
{
    return run.now_ms;
}

int64_t krc_loop_now_ms(void)
{
    return run.now_ms;
}

int64_t krc_now_ms(void)
{
    return run.now_ms + run.utc_offset_ms;
}

int64_t krc_monotonic_ms(void)
{
    return run.now_ms;
}

int krc_random_seed(uint64_t *seed, krc_error *error)
{
    (void)error;
    *seed = (uint64_t)any(INT32_MAX);
    *seed = *seed << 31 | (uint64_t)any(INT32_MAX);
    return KRC_OK;
}

/* ---- Instead of threads: a store's writer runs at once, in the process that starts it.
 * So there is nothing to join, and ASan would abort if the caller joined itself. ---- */

int pthread_join(pthread_t thread, void **result)
{
    (void)thread, (void)result;
    return 0;
}

int krc_thread_start(pthread_t *thread, void *(*work)(void *arg), void *arg, krc_error *error)
{
    (void)error;
    *thread = pthread_self();
    work(arg);
    return KRC_OK;
}

int krc_thread_start_sized(pthread_t *thread, size_t stack_bytes, void *(*work)(void *arg),
                           void *arg, krc_error *error)
{
    (void)stack_bytes;
    return krc_thread_start(thread, work, arg, error);
}

/* ---- Instead of libcheck, whose assertions tests/support uses ---- */

void _mark_point(const char *file, int line)
{
    (void)file, (void)line;
}

void _ck_assert_failed(const char *file, int line, const char *expr, const char *msg, ...)
{
    (void)msg;
    violated("the broker gave up: %s:%d: %s", file, line, expr);
}
