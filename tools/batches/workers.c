/*
 * A queue of tasks under one mutex, which the static functions expect to be locked.
 */
#include "batches/workers.h"

#include "base/list.h"

void krc_workers_init(struct krc_workers *w)
{
    *w = (struct krc_workers){.last = &w->first};
    pthread_mutex_init(&w->mutex, NULL);
    pthread_cond_init(&w->queued, NULL);
    pthread_cond_init(&w->finished, NULL);
}

void krc_workers_free(struct krc_workers *w)
{
    KRC_ASSERT(w->first == NULL);
    pthread_mutex_destroy(&w->mutex);
    pthread_cond_destroy(&w->queued);
    pthread_cond_destroy(&w->finished);
}

static void dequeue(struct krc_workers *w, struct krc_task *task)
{
    if (task->next == NULL)
        w->last = task->back;
    KRC_LIST_REMOVE(task, next, back);
    task->state = KRC_TASK_IDLE;
}

static void run_task(const struct krc_worker *self, struct krc_task *task)
{
    struct krc_workers *w = self->all;
    dequeue(w, task);
    task->state = KRC_TASK_RUNNING;
    pthread_mutex_unlock(&w->mutex);
    task->run(task, self->codecs);
    pthread_mutex_lock(&w->mutex);
    task->state = KRC_TASK_IDLE;
    pthread_cond_broadcast(&w->finished);
}

void krc_workers_help(const struct krc_worker *self)
{
    struct krc_workers *w = self->all;
    pthread_mutex_lock(&w->mutex);
    w->helpers++;
    while (!w->dismissed) {
        if (w->first != NULL)
            run_task(self, w->first);
        else
            pthread_cond_wait(&w->queued, &w->mutex);
    }
    pthread_mutex_unlock(&w->mutex);
}

void krc_workers_dismiss(struct krc_workers *w)
{
    pthread_mutex_lock(&w->mutex);
    w->dismissed = true;
    pthread_cond_broadcast(&w->queued);
    pthread_mutex_unlock(&w->mutex);
}

void krc_task_submit(const struct krc_worker *self, struct krc_task *task)
{
    struct krc_workers *w = self->all;
    pthread_mutex_lock(&w->mutex);
    KRC_ASSERT(task->state == KRC_TASK_IDLE);
    task->state = KRC_TASK_QUEUED;
    KRC_LIST_INSERT(w->last, task, next, back);
    w->last = &task->next;
    pthread_mutex_unlock(&w->mutex);
    pthread_cond_signal(&w->queued);
}

void krc_task_wait(const struct krc_worker *self, struct krc_task *task)
{
    struct krc_workers *w = self->all;
    pthread_mutex_lock(&w->mutex);
    while (task->state != KRC_TASK_IDLE) {
        if (task->state == KRC_TASK_QUEUED)
            run_task(self, task);
        else if (w->first != NULL)
            run_task(self, w->first);
        else
            pthread_cond_wait(&w->finished, &w->mutex);
    }
    pthread_mutex_unlock(&w->mutex);
}

void krc_task_cancel(const struct krc_worker *self, struct krc_task *task)
{
    struct krc_workers *w = self->all;
    pthread_mutex_lock(&w->mutex);
    if (task->state == KRC_TASK_QUEUED)
        dequeue(w, task);
    while (task->state != KRC_TASK_IDLE)
        pthread_cond_wait(&w->finished, &w->mutex);
    pthread_mutex_unlock(&w->mutex);
}
