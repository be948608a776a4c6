/*
 * Errors: functions return a code; the message and the location go into a krc_error.
 */
#ifndef KRC_BASE_ERROR_H
#define KRC_BASE_ERROR_H

#include <stdlib.h>

#include <krc.h>

#include "base/check.h"
#include "base/kind.h"

/* Optimises a function for size, in a file that also has code that runs for each batch. */
#define KRC_COLD __attribute__((cold))

/* Returns from the calling function if `expr` is an error. */
#define KRC_TRY(expr)             \
    do {                          \
        int krc_try_rc_ = (expr); \
        if (krc_try_rc_ < 0)      \
            return krc_try_rc_;   \
    } while (0)

/* Sets the message and returns `code`.  `error` may be NULL.  Clears the location.  Secrets are
 * hidden, and unprintable characters are escaped (base/printable.h). */
int krc_fail(krc_error *error, int code, const char *format, ...) KRC_PRINTF(3, 4);

/* Like krc_fail, for a failed system call: appends errno's text.  ENOSPC and EDQUOT become
 * KRC_E_NO_SPACE, ENOENT KRC_E_NOT_FOUND, ENOMEM KRC_E_NOMEM, all others KRC_E_IO. */
int krc_fail_errno(krc_error *error, const char *format, ...) KRC_PRINTF(2, 3);

/* Inline, so that the compiler sees that it returns an error.  Otherwise it warns about variables
 * that the failed call did not set. */
static inline int krc_fail_nomem(krc_error *error, size_t bytes)
{
    (void)krc_fail(error, KRC_E_NOMEM, "out of memory: cannot allocate %zu bytes", bytes);
    return KRC_E_NOMEM;
}

/*
 * Each public function that takes a krc_error works with a local krc_error, `why`, and returns
 * through this function.  The library often recovers from an error that it has already described,
 * such as a missing checkpoint file, and such an error must not show in the caller's `error`.
 */
static inline int krc_return(int rc, const krc_error *why, krc_error *error)
{
    KRC_ASSERT(rc >= 0 || (why->code == rc && why->message[0] != '\0'));
    if (rc < 0 && error != NULL)
        *error = *why;
    return rc;
}

/* Puts "where: " before the message.  The code, the kind and the location stay. */
void krc_error_in(krc_error *error, const char *format, ...) KRC_PRINTF(2, 3);

/* Adds a location to the error, without overwriting the fields that are already set. */
void krc_error_at(krc_error *error, const char *topic, int32_t partition, int64_t offset,
                  int64_t file_position);

#endif
