/*
 * Threads of the library.
 */
#ifndef KRC_BASE_THREAD_H
#define KRC_BASE_THREAD_H

#include <pthread.h>

#include "base/error.h"

/* Starts a thread with all signals blocked, because signals belong to the application. */
int krc_thread_start(pthread_t *thread, void *(*run)(void *arg), void *arg,
                     krc_error *error) KRC_MUST_USE;

/* Like krc_thread_start, with a stack of this size.  0 stands for the system's default. */
int krc_thread_start_sized(pthread_t *thread, size_t stack_bytes, void *(*run)(void *arg),
                           void *arg, krc_error *error) KRC_MUST_USE;

#endif
