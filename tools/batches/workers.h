/*
 * Lets idle threads decompress, compress and write for busy ones.
 *
 * This file starts no thread: a thread without work of its own calls krc_workers_help.  A thread
 * that waits for a task runs tasks, too.  So the same code works with no helper at all.
 */
#ifndef KRC_BATCHES_WORKERS_H
#define KRC_BATCHES_WORKERS_H

#include <pthread.h>
#include <stdatomic.h>

#include "kafka/records/codec.h"

/* The first member of a struct with the task's input and result.  Its owner does not touch the
 * input or the result between krc_task_submit and krc_task_wait or krc_task_cancel. */
struct krc_task {
    /* Runs the task.  `codecs` belongs to the thread that runs it. */
    void (*run)(struct krc_task *task, struct krc_codecs *codecs);
    /* The remaining fields are private to workers.c. */
    enum { KRC_TASK_IDLE, KRC_TASK_QUEUED, KRC_TASK_RUNNING } state;
    struct krc_task *next, **back;
};

struct krc_workers {
    pthread_mutex_t mutex;
    pthread_cond_t queued, finished;
    struct krc_task *first, **last; /* the queue */
    atomic_size_t helpers;          /* threads that have called krc_workers_help */
    bool dismissed;
};

/* What one thread needs to use the workers. */
struct krc_worker {
    struct krc_workers *all;
    struct krc_codecs *codecs;
};

void krc_workers_init(struct krc_workers *workers);
void krc_workers_free(struct krc_workers *workers);

/* Runs the tasks of other threads until krc_workers_dismiss. */
void krc_workers_help(const struct krc_worker *self);
void krc_workers_dismiss(struct krc_workers *workers);

void krc_task_submit(const struct krc_worker *self, struct krc_task *task);

/* Returns when the task has run. */
void krc_task_wait(const struct krc_worker *self, struct krc_task *task);

/* Returns when the task has run, or will never run. */
void krc_task_cancel(const struct krc_worker *self, struct krc_task *task);

#endif
