/*
 * Processes, whose threads are coroutines.  A thread runs until it waits, and the seed chooses the next.
 * The clock moves only when all are waiting.
 */
#ifndef KRC_TESTS_LIVES_SCHEDULER_H
#define KRC_TESTS_LIVES_SCHEDULER_H

#include "tests/lives/life.h"

struct process {
    int id;
    int threads;        /* that have not ended */
    int effects;        /* its requests and flushes so far */
    int64_t resumes_ms; /* it is suspended until then */
};

/* ---- For the steps ---- */

void process_start(struct process *process, void *(*main)(void *arg), void *arg);
void process_kill(struct process *process);

/* All processes run: for a time; until this one has ended, or is about to have so many effects. */
void run_for(int64_t ms);
void run_until_effect(const struct process *process, int effect);

/* ---- For threads ---- */

struct process *this_process(void); /* NULL outside the simulation */
bool process_exists(int id);

int thread_self(void);
int thread_start(void *(*main)(void *arg), void *arg);
void thread_join(int thread);

/* Returns at that time, or after a thread_wake for the same `event`. */
void thread_wait(const void *event, int64_t until_ms);
void thread_wake(const void *event);
void thread_sleep(int64_t ms);

/* The process may be killed here, and the cluster may change. */
void thread_before_effect(void);

/* ---- system.c ---- */

void release_locks_of(const struct process *process);

#endif
