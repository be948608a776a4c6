/*
 * What instrument.py puts into the copy of a source file.  A mutant counts as reached only where it
 * would change a value.
 */
#ifndef KRC_TESTS_MUTANT_H
#define KRC_TESTS_MUTANT_H

#include <stdbool.h>

/* `*known` is 0 at first, and keeps the answer. */
bool mutant_is_chosen(const char *file, int number, _Atomic char *known);

#define MUTANT(n) mutant_is_chosen(__FILE__, n, &mutants_known[n])
#define MUTANT_CONDITION(never, always, ...) ((__VA_ARGS__) ? !MUTANT(never) : MUTANT(always))
#define MUTANT_NUMBER(n, value) ((value) + MUTANT(n))
#define MUTANT_BOOL(n, value) ((value) != MUTANT(n))
#define MUTANT_BOUND(n, left, compared, right)               \
    ({                                                       \
        __auto_type a##n = (left);                           \
        __auto_type b##n = (right);                          \
        (a##n compared b##n) != (a##n == b##n && MUTANT(n)); \
    })

#endif
