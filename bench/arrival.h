/*
 * What a reader prints while it follows a topic: the offset of each record, and when it arrived.
 */
#ifndef BENCH_ARRIVAL_H
#define BENCH_ARRIVAL_H

#include <stdint.h>
#include <stdio.h>
#include <time.h>

/* Seconds since 1970: programs in all languages can read this clock. */
static inline double now(void)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static inline void print_arrival(int64_t offset)
{
    printf("%lld %.6f\n", (long long)offset, now());
}

#endif
