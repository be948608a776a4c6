/*
 * Starts threads.
 */
#include "base/thread.h"

#include <errno.h>
#include <signal.h>

int krc_thread_start(pthread_t *thread, void *(*run)(void *arg), void *arg, krc_error *error)
{
    return krc_thread_start_sized(thread, 0, run, arg, error);
}

int krc_thread_start_sized(pthread_t *thread, size_t stack_bytes, void *(*run)(void *arg),
                           void *arg, krc_error *error)
{
    pthread_attr_t attributes;
    sigset_t all, before;
    if (pthread_attr_init(&attributes) != 0)
        return krc_fail_nomem(error, sizeof attributes);
    if (stack_bytes > 0)
        pthread_attr_setstacksize(&attributes, stack_bytes);
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    int failure = pthread_create(thread, &attributes, run, arg);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&attributes);
    errno = failure;
    return failure == 0 ? KRC_OK
                        : krc_fail_errno(
                              error, "cannot start a thread (out of memory, or too many threads)");
}
