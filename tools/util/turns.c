/*
 * Hands out items in order, and finishes them in order, under one mutex.
 */
#include "util/turns.h"

#include <pthread.h>
#include <stdlib.h>

#include "util/cleanup.h"

struct krc_turns {
    const struct krc_work_in_turns *work;
    pthread_mutex_t mutex;
    pthread_cond_t moved;
    size_t threads, begun, finished;
    bool *is_worked; /* by item */
    int rc;
    krc_error error;
};

static bool await_locked(const struct krc_turn *turn)
{
    struct krc_turns *t = turn->all;
    while (t->rc >= 0 && t->finished < turn->item)
        pthread_cond_wait(&t->moved, &t->mutex);
    return t->rc >= 0;
}

bool krc_await_turn(const struct krc_turn *turn)
{
    pthread_mutex_lock(&turn->all->mutex);
    bool has_turn = await_locked(turn);
    pthread_mutex_unlock(&turn->all->mutex);
    return has_turn;
}

/* The caller has locked the mutex, and this unlocks it. */
static void work_on_items(struct krc_turns *t)
{
    const struct krc_work_in_turns *w = t->work;
    struct krc_turn turn = {t, .thread = t->threads++};
    krc_error error = {};
    while (t->rc >= 0 && t->begun < w->items) {
        turn.item = t->begun++;
        pthread_mutex_unlock(&t->mutex);
        int rc = w->work(w->arg, &turn, &error);
        pthread_mutex_lock(&t->mutex);
        if (rc < 0 && await_locked(&turn))
            t->rc = krc_return(rc, &error, &t->error);
        t->is_worked[turn.item] = true;
        for (; t->rc >= 0 && t->is_worked[t->finished]; t->finished++)
            t->rc = w->finish != NULL ? w->finish(w->arg, t->finished, &t->error) : KRC_OK;
        pthread_cond_broadcast(&t->moved);
    }
    pthread_mutex_unlock(&t->mutex);
}

static void *run_thread(void *turns)
{
    pthread_mutex_lock(&((struct krc_turns *)turns)->mutex);
    work_on_items(turns);
    return NULL;
}

int krc_work_in_turns(const struct krc_work_in_turns *work, krc_error *error)
{
    KRC_AUTO_PTR(free) bool *is_worked = calloc(work->items + 1, sizeof *is_worked);
    KRC_AUTO_PTR(free) pthread_t *others = calloc(work->threads + 1, sizeof *others);
    if (is_worked == NULL || others == NULL)
        return krc_fail_nomem(error, work->items + work->threads * sizeof *others);
    struct krc_turns t = {work, PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER,
                          .is_worked = is_worked};
    size_t started = 0;
    pthread_mutex_lock(&t.mutex);
    while (started + 1 < work->threads && started + 1 < work->items &&
           pthread_create(&others[started], NULL, run_thread, &t) == 0)
        started++;
    work_on_items(&t);
    while (started > 0)
        pthread_join(others[--started], NULL);
    pthread_cond_destroy(&t.moved);
    pthread_mutex_destroy(&t.mutex);
    return t.rc < 0 ? krc_return(t.rc, &t.error, error) : KRC_OK;
}
