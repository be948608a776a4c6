/*
 * Runs blocking work in another thread, so that a libuv loop can go on.  Each job has a thread of
 * its own.  libuv's pool would stay for the life of the process, and libuv 1.44 crashes when a
 * forked child of such a process exits.
 */
#ifndef KRC_CONSUMER_DRIVER_WORK_H
#define KRC_CONSUMER_DRIVER_WORK_H

#include "base/error.h"

struct uv_loop_s;

/* Runs `work` in a new thread, then `done` in the loop's thread.  The loop is alive until then. */
int krc_thread_job_start(struct uv_loop_s *uv, void (*work)(void *arg), void (*done)(void *arg),
                         void *arg, krc_error *error) KRC_MUST_USE;

#endif
