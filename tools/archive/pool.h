/*
 * A thread pool for blocking requests to a server.  An *errand* is a function that makes requests
 * one after the other; many run at once.  Errands never call the application.
 */
#ifndef KRC_ARCHIVE_POOL_H
#define KRC_ARCHIVE_POOL_H

#include "base/error.h"

/* A task for the thread pool.  The caller sets `run`, `arg` and `weight`, and zeroes the other
 * fields. */
struct krc_errand {
    int (*run)(void *arg, krc_error *error);
    void *arg;
    /* How many bytes the task holds until it ends. */
    int64_t weight;
    enum { KRC_ERRAND_IDLE, KRC_ERRAND_QUEUED, KRC_ERRAND_RUNNING } state;
    int rc;
    char *message;
    struct krc_errand *next;
};

/* A pool of threads.  While a thread of the pool's owner waits for a task, it periodically calls
 * `watch`, which may be NULL. */
struct krc_pool;
int krc_pool_new(struct krc_pool **pool, int threads, void (*watch)(void *arg), void *arg,
                 krc_error *error) KRC_MUST_USE;
/* Frees a pool whose tasks have all ended.  `pool` may be NULL. */
void krc_pool_free(struct krc_pool *pool);

/* Calls the pool's `watch` function, for an owner that does not wait. */
void krc_pool_watch(struct krc_pool *pool);

/* Queues an errand.  It must be new, or have been waited for with success. */
void krc_pool_submit(struct krc_pool *pool, struct krc_errand *errand);

/* Waits for an errand and returns its result; may be repeated.  Errands may call it, too. */
int krc_pool_wait(struct krc_pool *pool, struct krc_errand *errand, krc_error *error) KRC_MUST_USE;
bool krc_pool_is_done(struct krc_pool *pool, struct krc_errand *errand);

/* Runs a function in a thread of the pool, which may be the calling one, and waits for it. */
int krc_pool_run(struct krc_pool *pool, int (*run)(void *arg, krc_error *error), void *arg,
                 krc_error *error) KRC_MUST_USE;

/* Waits until the total `weight` of the unfinished errands is within this limit. */
void krc_pool_throttle(struct krc_pool *pool, int64_t weight);
void krc_pool_sleep(int ms);

/* Waits for an errand for the last time, and frees its message. */
static inline int krc_pool_end(struct krc_pool *pool, struct krc_errand *errand, krc_error *error)
{
    int rc = krc_pool_wait(pool, errand, error);
    free(errand->message);
    *errand = (struct krc_errand){0};
    return rc;
}

#endif
