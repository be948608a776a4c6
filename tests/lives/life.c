/*
 * Time, chance and the trace of one life.
 */
#include "tests/lives/life.h"

#include <check.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "util/crc64.h"
#include "base/random.h"

struct life life;

/* SplitMix64: neighbouring seeds give unrelated numbers. */
static uint64_t next_random(void)
{
    uint64_t x = life.random += UINT64_C(0x9e3779b97f4a7c15);
    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
    return x ^ x >> 31;
}

int any(int below)
{
    return below > 0 ? (int)(next_random() % (uint64_t)below) : 0;
}

bool one_in(int chances)
{
    return any(chances) == 0;
}

static int weight_of(const struct choice *choice)
{
    enum { FREQUENT_WEIGHT = 60 };
    for (char **name = life.frequent; *name != NULL; name++)
        if (strcmp(*name, choice->name) == 0) {
            life.outcome->known_names |= UINT64_C(1) << (name - life.frequent);
            return FREQUENT_WEIGHT;
        }
    return choice->weight;
}

const struct choice *any_of(const struct choice *choices, int count)
{
    int total = 0;
    for (int i = 0; i < count; i++)
        total += weight_of(&choices[i]);
    for (int left = any(total); left >= weight_of(choices); choices++)
        left -= weight_of(choices);
    return choices;
}

void trace(const char *format, ...)
{
    char line[1400];
    va_list args;
    size_t len = (size_t)snprintf(line, sizeof line, "%lld  ", (long long)life.now_ms);
    va_start(args, format);
    vsnprintf(line + len, sizeof line - len, format, args);
    va_end(args);
    life.outcome->digest = krc_crc64(life.outcome->digest, line, strlen(line));
    if (life.is_traced)
        puts(line);
}

void violated(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(life.outcome->violation, sizeof life.outcome->violation, format, args);
    va_end(args);
    _exit(1);
}

/* ---- Instead of the system's clocks and random numbers ---- */

int64_t krc_now_ms(void)
{
    return life.now_ms;
}

int64_t krc_monotonic_ms(void)
{
    return life.now_ms - BIRTH_MS + HOUR_MS;
}

int krc_random_seed(uint64_t *seed, krc_error *error)
{
    (void)error;
    *seed = next_random();
    return KRC_OK;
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
