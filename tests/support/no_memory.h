/*
 * Lets one allocation fail.  For one file of a program that is listed in NO_MEMORY in tests.mk.
 */
#ifndef KRC_TESTS_NO_MEMORY_H
#define KRC_TESTS_NO_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

static int failing_allocation; /* 1: the next one; 0: none, or it has failed */

static bool allocation_fails(void)
{
    return failing_allocation > 0 && --failing_allocation == 0;
}

#define MAY_FAIL(type, name, parameters, arguments, failure)             \
    type __real_##name parameters;                                       \
    type __wrap_##name parameters;                                       \
    type __wrap_##name parameters                                        \
    {                                                                    \
        return allocation_fails() ? (failure) : __real_##name arguments; \
    }

MAY_FAIL(void *, malloc, (size_t size), (size), NULL)
MAY_FAIL(void *, calloc, (size_t count, size_t size), (count, size), NULL)
MAY_FAIL(void *, realloc, (void *old, size_t size), (old, size), NULL)

#endif
