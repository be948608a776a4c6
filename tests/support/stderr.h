/*
 * Collects what the library prints to standard error.
 */
#ifndef KRC_TESTS_STDERR_H
#define KRC_TESTS_STDERR_H

#include <check.h>
#include <stdio.h>
#include <unistd.h>

static FILE *stderr_file;
static int stderr_before;

static inline void stderr_begin(void)
{
    ck_assert_ptr_nonnull(stderr_file = tmpfile());
    stderr_before = dup(STDERR_FILENO);
    dup2(fileno(stderr_file), STDERR_FILENO);
}

/* Returns all that was printed so far.  The text is valid until the next call. */
static inline const char *stderr_text(void)
{
    static char text[8192];
    ssize_t len = pread(fileno(stderr_file), text, sizeof text - 1, 0);
    text[len > 0 ? len : 0] = '\0';
    return text;
}

static inline int stderr_lines(void)
{
    int count = 0;
    for (const char *c = stderr_text(); *c != '\0'; c++)
        count += *c == '\n';
    return count;
}

static inline void stderr_end(void)
{
    dup2(stderr_before, STDERR_FILENO);
    close(stderr_before);
    fclose(stderr_file);
}

#endif
