/*
 * A member of a consumer group with four workers, which finish batches in any order.  They print the
 * partition and offset of each record; the value "sleep N" stands for N seconds of work.  The group's
 * offset never passes a record that is not printed or set aside.  SIGTERM ends it cleanly.
 *
 * With DEAD_LETTERS, the value "fail N" stands for a record that fails N times.  Its worker tries it
 * again at once, and after three failures appends it to that file.
 *
 *     [DEAD_LETTERS=FILE] worker_pool TOPIC bootstrap.servers=HOST:PORT group.id=GROUP [NAME=VALUE]...
 */
#ifndef _POSIX_C_SOURCE
#define _POSIX_C_SOURCE 200809L
#endif
#include <pthread.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "service.h"

enum { WORKERS = 4, QUEUED_RECORDS_MAX = 200, ATTEMPTS_MAX = 3 };

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t has_work, has_room;
    krc_batch *queue[QUEUED_RECORDS_MAX];
    int queued, queued_records, running;
    bool is_closed, has_failed;
} pool = {.mutex = PTHREAD_MUTEX_INITIALIZER,
          .has_work = PTHREAD_COND_INITIALIZER,
          .has_room = PTHREAD_COND_INITIALIZER};

static FILE *dead_letters;

static int count_records(const krc_batch *batch)
{
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    return info.records;
}

/* The caller holds the mutex. */
static krc_batch *dequeue(int i)
{
    krc_batch *batch = pool.queue[i];
    pool.queued_records -= count_records(batch);
    for (pool.queued--; i < pool.queued; i++)
        pool.queue[i] = pool.queue[i + 1];
    return batch;
}

/* ---- The workers: they never use the consumer's handle ---- */

/* Stands for the application's work.  Returns false if it has failed. */
static bool process_record(const struct krc_batch_info *info, const struct krc_record *record,
                           int failures)
{
    char text[16] = "";
    if (record->value.data != NULL && record->value.len < sizeof text)
        memcpy(text, record->value.data, record->value.len);
    if (strncmp(text, "sleep ", 6) == 0) {
        long ms = (long)(1000 * strtod(text + 6, NULL));
        nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000}, NULL);
    }
    if (dead_letters != NULL && strncmp(text, "fail ", 5) == 0 &&
        failures < strtol(text + 5, NULL, 10))
        return false;
    printf("%d %lld\n", (int)info->partition, (long long)record->offset);
    return true;
}

/* Appends "TOPIC PARTITION OFFSET HEX".  The line must be on disk before its batch is done.  As with
 * all other work, a crash may repeat it. */
static bool write_dead_letter(const struct krc_batch_info *info, const struct krc_record *record)
{
    FILE *file = dead_letters;
    flockfile(file);
    fprintf(file, "%s %d %lld ", info->topic, (int)info->partition, (long long)record->offset);
    for (size_t i = 0; i < record->value.len; i++)
        fprintf(file, "%02x", record->value.data[i]);
    fputc('\n', file);
    bool is_written = fflush(file) == 0 && !ferror(file) && fsync(fileno(file)) == 0;
    funlockfile(file);
    return is_written;
}

/* Retries a record in place, because krc_retry would repeat its whole batch, and all later ones.
 * Returns false if the output cannot be written. */
static bool process(krc_batch *batch)
{
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    for (struct krc_record record; krc_next(batch, &record) == 1;) {
        int failures = 0;
        while (failures < ATTEMPTS_MAX && !process_record(&info, &record, failures))
            failures++;
        if (failures == ATTEMPTS_MAX && !write_dead_letter(&info, &record))
            return false;
    }
    return fflush(stdout) == 0 && !ferror(stdout);
}

static void *work(void *arg)
{
    pthread_mutex_lock(&pool.mutex);
    while (!pool.is_closed) {
        if (pool.queued == 0 || stopped) {
            pthread_cond_wait(&pool.has_work, &pool.mutex);
            continue;
        }
        krc_batch *batch = dequeue(0);
        pool.running++;
        pthread_cond_signal(&pool.has_room);
        pthread_mutex_unlock(&pool.mutex);
        bool is_finished = process(batch);
        if (is_finished)
            krc_done(batch);
        else
            krc_retry(batch); /* it stays unfinished, and the program ends */
        pthread_mutex_lock(&pool.mutex);
        pool.has_failed |= !is_finished;
        pool.running--;
        pthread_cond_signal(&pool.has_room);
    }
    pthread_mutex_unlock(&pool.mutex);
    return arg;
}

/* ---- The main thread ---- */

/* Heartbeats and commits continue meanwhile.  Returns false if the partitions are lost. */
static bool wait_a_second(krc *consumer)
{
    struct timespec until;
    timespec_get(&until, TIME_UTC);
    until.tv_sec++;
    pthread_cond_timedwait(&pool.has_room, &pool.mutex, &until);
    return krc_keep_alive(consumer, NULL) >= 0;
}

static void enqueue(krc *consumer, krc_batch *batch)
{
    while (pool.queued_records >= QUEUED_RECORDS_MAX)
        if (!wait_a_second(consumer) || stopped) {
            krc_release(batch);
            return;
        }
    pool.queue[pool.queued++] = batch;
    pool.queued_records += count_records(batch);
    pthread_cond_signal(&pool.has_work);
}

/* A rebalance waits for the batches that workers have begun, but should not wait for the others. */
static void drop_queued(const struct krc_event *event)
{
    struct krc_batch_info info;
    for (int i = pool.queued; i-- > 0;) {
        krc_batch_info(pool.queue[i], &info);
        if (info.partition == event->partition && strcmp(info.topic, event->topic) == 0)
            krc_release(dequeue(i));
    }
}

static int dispatch(krc *consumer, krc_error *error)
{
    krc_batch *batch;
    int rc = poll_batch(consumer, &batch, error);
    pthread_mutex_lock(&pool.mutex);
    for (struct krc_event event; next_event(consumer, &event);)
        if (event.type == KRC_EVENT_REVOKED || event.type == KRC_EVENT_FENCED)
            drop_queued(&event);
    if (rc == 1)
        enqueue(consumer, batch);
    if (pool.has_failed)
        stopped = true;
    pthread_mutex_unlock(&pool.mutex);
    return rc;
}

/* Only log directories end.  Their queued batches are still processed. */
static bool is_drained(krc *consumer)
{
    if (!krc_ended(consumer))
        return false;
    pthread_mutex_lock(&pool.mutex);
    while (pool.queued > 0 && !stopped)
        wait_a_second(consumer);
    pthread_mutex_unlock(&pool.mutex);
    return true;
}

/* Queued batches stay unfinished; krc_close releases them. */
static void close_pool(krc *consumer, const pthread_t *workers, int count)
{
    pthread_mutex_lock(&pool.mutex);
    pool.is_closed = true;
    pthread_cond_broadcast(&pool.has_work);
    while (pool.running > 0 && wait_a_second(consumer))
        continue;
    pthread_mutex_unlock(&pool.mutex);
    for (int i = 0; i < count; i++)
        pthread_join(workers[i], NULL);
}

int main(int argc, char **argv)
{
    /* Handing a batch to a thread costs more than a quick record, so small batches are merged.  But a
     * stop or a rebalance waits for the batches that have begun, so no batch may be large. */
    const char *const own[] = {"enable.auto.commit=true", "batch.merge.records=25",
                               "max.poll.records=25", NULL};
    pthread_t workers[WORKERS];
    int count = 0;
    krc *consumer = NULL;
    krc_error error;
    if (argc < 2) {
        fprintf(stderr, "usage: %s TOPIC NAME=VALUE...\n", argv[0]);
        return 2;
    }
    const char *path = getenv("DEAD_LETTERS");
    if (path != NULL && (dead_letters = fopen(path, "a")) == NULL) {
        perror(path);
        return 1;
    }
    int rc = join(&consumer, argv[1], own, argv + 2, &error);
    while (rc >= 0 && count < WORKERS)
        if (pthread_create(&workers[count], NULL, work, NULL) == 0)
            count++;
        else
            rc = fail(&error, KRC_E_NOMEM, "cannot start a worker");
    while (rc >= 0 && !stopped && !is_drained(consumer))
        rc = dispatch(consumer, &error);
    close_pool(consumer, workers, count);
    if (rc >= 0 && pool.has_failed)
        rc = fail(&error, KRC_E_IO, "cannot write");
    return finish(consumer, rc, &error);
}
