/*
 * Checks of krc's own state.  All builds but the release build have them; a failed check prints the
 * invariant and aborts the process.
 *
 * A struct with a lifecycle has a function KIND_check() that returns NULL, or the invariant that is
 * broken.  Its public functions begin with KRC_CHECK of this function's result.
 */
#ifndef KRC_BASE_CHECK_H
#define KRC_BASE_CHECK_H

#include <stddef.h>

__attribute__((noreturn, cold)) void krc_check_failed(const char *invariant, const char *file,
                                                      int line);

#ifdef KRC_CHECKED
#define KRC_CHECK(check)                                          \
    do {                                                          \
        const char *krc_invariant_ = (check);                     \
        if (krc_invariant_ != NULL)                               \
            krc_check_failed(krc_invariant_, __FILE__, __LINE__); \
    } while (0)
#define KRC_ASSERT(invariant) KRC_CHECK((invariant) ? NULL : #invariant)
#else
#define KRC_CHECK(check) ((void)0)
#define KRC_ASSERT(invariant) ((void)0)
#endif

#endif
