/*
 * The four workers of bench/pool.c and bench/peers/rdkafka_pool.c, and the queue that feeds them.
 */
#ifndef BENCH_QUEUE_H
#define BENCH_QUEUE_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

enum { WORKERS = 4, QUEUE_MAX = 64 };

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t has_work, has_room;
    pthread_t threads[WORKERS];
    void *jobs[QUEUE_MAX];
    size_t taken, added;
    atomic_ullong sum;
} queue = {.mutex = PTHREAD_MUTEX_INITIALIZER,
           .has_work = PTHREAD_COND_INITIALIZER,
           .has_room = PTHREAD_COND_INITIALIZER};

/* Returns the sum of sum_of over its records. */
static uint64_t process(void *job);

static uint64_t sum_of(int64_t offset, const void *value, size_t len)
{
    return (uint64_t)offset * (len > 0 ? len + *(const uint8_t *)value : 1);
}

static void *work(void *arg)
{
    for (;;) {
        pthread_mutex_lock(&queue.mutex);
        while (queue.taken == queue.added)
            pthread_cond_wait(&queue.has_work, &queue.mutex);
        void *job = queue.jobs[queue.taken++ % QUEUE_MAX];
        pthread_mutex_unlock(&queue.mutex);
        pthread_cond_signal(&queue.has_room);
        if (job == NULL)
            return arg;
        queue.sum += process(job);
    }
}

static void queue_add(void *job)
{
    pthread_mutex_lock(&queue.mutex);
    while (queue.added - queue.taken == QUEUE_MAX)
        pthread_cond_wait(&queue.has_room, &queue.mutex);
    queue.jobs[queue.added++ % QUEUE_MAX] = job;
    pthread_mutex_unlock(&queue.mutex);
    pthread_cond_signal(&queue.has_work);
}

static void queue_open(void)
{
    for (int i = 0; i < WORKERS; i++)
        if (pthread_create(&queue.threads[i], NULL, work, NULL) != 0)
            abort();
}

/* Waits for all jobs, and prints the sum. */
static void queue_close(void)
{
    for (int i = 0; i < WORKERS; i++)
        queue_add(NULL);
    for (int i = 0; i < WORKERS; i++)
        pthread_join(queue.threads[i], NULL);
    printf("%llu\n", (unsigned long long)queue.sum);
}

#endif
