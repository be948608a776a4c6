/*
 * The clocks, and what else makes two equal runs write different bytes (KRC_FAULT_MOMENT).
 */
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "shim.h"

enum { UNUSED_PID = 1 << 22 }; /* Linux has only smaller ones */

static long long moment_ms; /* 0: none */

__attribute__((constructor(101))) static void read_moment(void)
{
    const char *text = getenv("KRC_FAULT_MOMENT");
    moment_ms = text == NULL ? 0 : atoll(text);
}

/* SIGSTOP seems to have lasted two seconds longer. */
int clock_gettime(clockid_t clock, struct timespec *now)
{
    int rc = REAL(clock_gettime)(clock, now);
    if (rc == 0 && clock != CLOCK_REALTIME && shim_was_stopped())
        now->tv_sec += 2;
    if (rc == 0 && clock == CLOCK_REALTIME && moment_ms != 0)
        *now = (struct timespec){.tv_sec = moment_ms / 1000, .tv_nsec = moment_ms % 1000 * 1000000};
    return rc;
}

int getentropy(void *buffer, size_t len)
{
    static atomic_uint calls;
    if (moment_ms == 0)
        return REAL(getentropy)(buffer, len);
    unsigned seed = (unsigned)moment_ms + calls++;
    for (size_t i = 0; i < len; i++)
        ((uint8_t *)buffer)[i] = (uint8_t)rand_r(&seed);
    return 0;
}

pid_t getpid(void)
{
    return moment_ms == 0 ? REAL(getpid)() : UNUSED_PID;
}
