/*
 * Runs blocking requests (errands) in a pool of threads.
 *
 * A thread of the pool that waits for a queued errand runs it itself, so there is no deadlock with any
 * number of threads.
 */
#include "archive/pool.h"

#include <poll.h>
#include <string.h>

#include "base/clock.h"
#include "base/thread.h"

enum { WATCH_MS = 50, ERRAND_STACK_BYTES = 1 << 20 };

struct krc_pool {
    void (*watch)(void *arg);
    void *arg;
    pthread_mutex_t mutex;
    pthread_cond_t submitted, ended;
    struct krc_errand *first, **last;
    int64_t weight;
    int unfinished, started, threads_max;
    bool is_closing;
    pthread_t threads[];
};

static void run_errand(struct krc_pool *p, struct krc_errand *e)
{
    krc_error error = {0};
    struct krc_errand **link = &p->first;
    while (*link != e)
        link = &(*link)->next;
    if ((*link = e->next) == NULL)
        p->last = link;
    e->state = KRC_ERRAND_RUNNING;
    pthread_mutex_unlock(&p->mutex);
    e->rc = e->run(e->arg, &error);
    e->message = e->rc < 0 ? strdup(error.message) : NULL;
    pthread_mutex_lock(&p->mutex);
    e->state = KRC_ERRAND_IDLE;
    p->weight -= e->weight;
    p->unfinished--;
    pthread_cond_broadcast(&p->ended);
}

static void *work(void *arg)
{
    struct krc_pool *p = arg;
    pthread_mutex_lock(&p->mutex);
    while (!p->is_closing)
        if (p->first != NULL)
            run_errand(p, p->first);
        else
            pthread_cond_wait(&p->submitted, &p->mutex);
    pthread_mutex_unlock(&p->mutex);
    return NULL;
}

static void add_thread(struct krc_pool *p)
{
    if (krc_thread_start_sized(&p->threads[p->started], ERRAND_STACK_BYTES, work, p, NULL) >= 0)
        p->started++;
}

int krc_pool_new(struct krc_pool **pool, int threads, void (*watch)(void *arg), void *arg,
                 krc_error *error)
{
    struct krc_pool *p = *pool = calloc(1, sizeof *p + (size_t)threads * sizeof *p->threads);
    if (p == NULL)
        return krc_fail_nomem(error, sizeof *p);
    *p = (struct krc_pool){watch, arg, .last = &p->first, .threads_max = threads};
    pthread_mutex_init(&p->mutex, NULL);
    pthread_cond_init(&p->submitted, NULL);
    pthread_cond_init(&p->ended, NULL);
    add_thread(p);
    return p->started > 0 ? KRC_OK
                          : krc_fail(error, KRC_E_NOMEM,
                                     "cannot start a thread (out of memory, or too many threads)");
}

void krc_pool_free(struct krc_pool *p)
{
    if (p == NULL)
        return;
    pthread_mutex_lock(&p->mutex);
    KRC_ASSERT(p->unfinished == 0);
    p->is_closing = true;
    pthread_cond_broadcast(&p->submitted);
    pthread_mutex_unlock(&p->mutex);
    for (int i = 0; i < p->started; i++)
        pthread_join(p->threads[i], NULL);
    pthread_cond_destroy(&p->submitted);
    pthread_cond_destroy(&p->ended);
    pthread_mutex_destroy(&p->mutex);
    free(p);
}

void krc_pool_submit(struct krc_pool *p, struct krc_errand *e)
{
    pthread_mutex_lock(&p->mutex);
    e->state = KRC_ERRAND_QUEUED;
    e->next = NULL;
    *p->last = e;
    p->last = &e->next;
    p->weight += e->weight;
    if (++p->unfinished > p->started && p->started < p->threads_max)
        add_thread(p);
    pthread_cond_signal(&p->submitted);
    pthread_mutex_unlock(&p->mutex);
}

static bool is_own_thread(const struct krc_pool *p)
{
    for (int i = 0; i < p->started; i++)
        if (pthread_equal(p->threads[i], pthread_self()))
            return true;
    return false;
}

void krc_pool_watch(struct krc_pool *p)
{
    if (p->watch != NULL)
        p->watch(p->arg);
}

static void wait_and_watch(struct krc_pool *p)
{
    int64_t until_ms = krc_now_ms() + WATCH_MS;
    struct timespec until = {.tv_sec = until_ms / 1000, .tv_nsec = until_ms % 1000 * 1000000};
    pthread_cond_timedwait(&p->ended, &p->mutex, &until);
    pthread_mutex_unlock(&p->mutex);
    krc_pool_watch(p);
    pthread_mutex_lock(&p->mutex);
}

int krc_pool_wait(struct krc_pool *p, struct krc_errand *e, krc_error *error)
{
    pthread_mutex_lock(&p->mutex);
    while (e->state != KRC_ERRAND_IDLE)
        if (!is_own_thread(p))
            wait_and_watch(p);
        else if (e->state == KRC_ERRAND_QUEUED)
            run_errand(p, e);
        else
            pthread_cond_wait(&p->ended, &p->mutex);
    pthread_mutex_unlock(&p->mutex);
    if (e->rc >= 0)
        return e->rc;
    return krc_fail(error, e->rc, "%s", e->message != NULL ? e->message : krc_code_text(e->rc));
}

int krc_pool_run(struct krc_pool *p, int (*run)(void *arg, krc_error *error), void *arg,
                 krc_error *error)
{
    struct krc_errand errand = {run, .arg = arg};
    krc_error ignored;
    pthread_mutex_lock(&p->mutex);
    bool is_inside = is_own_thread(p);
    pthread_mutex_unlock(&p->mutex);
    if (is_inside)
        return run(arg, error != NULL ? error : &ignored);
    krc_pool_submit(p, &errand);
    return krc_pool_end(p, &errand, error);
}

bool krc_pool_is_done(struct krc_pool *p, struct krc_errand *e)
{
    pthread_mutex_lock(&p->mutex);
    bool is_done = e->state == KRC_ERRAND_IDLE;
    pthread_mutex_unlock(&p->mutex);
    return is_done;
}

void krc_pool_throttle(struct krc_pool *p, int64_t weight)
{
    pthread_mutex_lock(&p->mutex);
    while (p->weight > weight)
        wait_and_watch(p);
    pthread_mutex_unlock(&p->mutex);
}

void krc_pool_sleep(int ms)
{
    poll(NULL, 0, ms);
}
