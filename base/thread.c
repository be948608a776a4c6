/*
 * Starts threads.
 */
#include "base/thread.h"

#include <errno.h>
#include <signal.h>

int krc_thread_start(pthread_t *thread, void *(*run)(void *arg), void *arg, krc_error *error)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    int failure = pthread_create(thread, NULL, run, arg);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    errno = failure;
    return failure == 0 ? KRC_OK
                        : krc_fail_errno(
                              error, "cannot start a thread (out of memory, or too many threads)");
}
