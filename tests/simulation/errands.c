/*
 * Replaces archive/pool.c.  Without threads, an errand runs at some later point where its owner asks
 * for it, so a replay is ahead of its bucket by any number of commits.
 */
#include <string.h>

#include "archive/pool.h"
#include "tests/simulation/simulation.h"

static struct krc_pool {
    void (*watch)(void *arg);
    void *arg;
} pools[PROCESSES];

int krc_pool_new(struct krc_pool **pool, int threads, void (*watch)(void *arg), void *arg,
                 krc_error *error)
{
    (void)threads, (void)error;
    *(*pool = &pools[self]) = (struct krc_pool){watch, arg};
    return KRC_OK;
}

void krc_pool_free(struct krc_pool *pool)
{
    (void)pool;
}

static void run_if_queued(struct krc_errand *e)
{
    krc_error error = {0};
    if (e->state != KRC_ERRAND_QUEUED)
        return;
    e->state = KRC_ERRAND_RUNNING;
    e->rc = e->run(e->arg, &error);
    e->message = e->rc < 0 ? strdup(error.message) : NULL;
    e->state = KRC_ERRAND_IDLE;
}

bool krc_pool_is_done(struct krc_pool *pool, struct krc_errand *e)
{
    (void)pool;
    if (e->state == KRC_ERRAND_QUEUED && any(3) == 0)
        run_if_queued(e);
    return e->state == KRC_ERRAND_IDLE;
}

void krc_pool_submit(struct krc_pool *pool, struct krc_errand *e)
{
    e->state = KRC_ERRAND_QUEUED;
    krc_pool_is_done(pool, e);
}

int krc_pool_wait(struct krc_pool *pool, struct krc_errand *e, krc_error *error)
{
    (void)pool;
    run_if_queued(e);
    return e->rc < 0 ? krc_fail(error, e->rc, "%s", e->message) : e->rc;
}

int krc_pool_run(struct krc_pool *pool, int (*work)(void *arg, krc_error *error), void *arg,
                 krc_error *error)
{
    return krc_pool_end(pool, &(struct krc_errand){work, arg, .state = KRC_ERRAND_QUEUED}, error);
}

void krc_pool_throttle(struct krc_pool *pool, int64_t weight)
{
    (void)pool, (void)weight;
}

void krc_pool_watch(struct krc_pool *pool)
{
    pool->watch(pool->arg);
}

void krc_pool_sleep(int ms)
{
    process_sleep(ms);
    pools[self].watch(pools[self].arg);
}
