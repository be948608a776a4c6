/*
 * A member for each way of committing in docs/consume/librdkafka.md, for reading.py.  It saves a record
 * by printing its partition and offset.  At the offset FAIL_AT it kills itself with SIGKILL; the ways
 * "leave" and "close" first end as the page says for a failed save.  SIGTERM stops it.
 *
 *     porting WAY TOPIC FAIL_AT [NAME VALUE]...
 */
#include <err.h>
#include <krc.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { GROUP_OF = 40, RECORD_MS = 5 };

static krc *consumer;
static krc_error error;
static int64_t fail_at;
static int queue[2]; /* a pipe to the worker */
static atomic_int queued;

struct job {
    int64_t offset;
    krc_batch *batch; /* NULL for a single record */
};

static void check(int rc)
{
    if (rc < 0)
        errx(1, "%s", error.message);
}

static void stop(int number)
{
    (void)number;
    krc_stop(consumer); /* NOLINT(bugprone-signal-handler): krc.h allows it in a signal handler */
}

static bool flush(void *unused)
{
    (void)unused;
    return fflush(stdout) == 0;
}

static void save(int64_t offset, bool is_buffered)
{
    if (offset == fail_at)
        raise(SIGKILL);
    poll(NULL, 0, RECORD_MS);
    printf("0 %lld\n", (long long)offset);
    if (!is_buffered)
        flush(NULL);
}

static void *work(void *unused)
{
    for (struct job job; read(queue[0], &job, sizeof job) == sizeof job; queued--) {
        for (struct krc_record record; krc_next(job.batch, &record) == 1;)
            save(record.offset, false);
        if (job.batch != NULL)
            krc_done(job.batch);
        else
            save(job.offset, false);
    }
    return unused;
}

static bool drain(void *unused)
{
    (void)unused;
    while (queued > 0)
        poll(NULL, 0, 1);
    return true;
}

static void enqueue(struct job job)
{
    while (queued >= GROUP_OF)
        poll(NULL, 0, 1);
    queued++;
    if (write(queue[1], &job, sizeof job) != sizeof job)
        err(1, "cannot write to the queue");
}

static void poll_batches(void)
{
    for (krc_batch *batch; !krc_ended(consumer);) {
        if (krc_poll(consumer, 100, &batch) < 0)
            errx(1, "%s", krc_last_error(consumer)->message);
        if (batch != NULL)
            enqueue((struct job){.batch = batch});
    }
    drain(NULL);
    check(krc_leave(consumer, &error));
}

static void end_after_failed_save(bool leaves)
{
    if (leaves)
        check(krc_leave(consumer, &error));
    krc_close(consumer);
    raise(SIGKILL);
}

static void read_records(const char *way)
{
    bool leaves = strcmp(way, "leave") == 0, closes = strcmp(way, "close") == 0;
    bool commits = closes || strcmp(way, "manual") == 0, queues = strcmp(way, "queue") == 0;
    bool flushes = strcmp(way, "flush") == 0;
    int rc;
    if (flushes || queues)
        krc_set_flush(consumer, queues ? drain : flush, NULL);
    for (struct krc_message m; (rc = krc_read(consumer, -1, &m, &error)) == 1;) {
        if ((leaves || closes) && m.record.offset == fail_at)
            end_after_failed_save(leaves);
        if (queues)
            enqueue((struct job){.offset = m.record.offset});
        else
            save(m.record.offset, commits || flushes);
        if (commits && (m.record.offset + 1) % GROUP_OF == 0 && flush(NULL))
            check(krc_commit(consumer, &error));
    }
    check(rc);
}

int main(int argc, char **argv)
{
    pthread_t worker;
    if (argc < 4 || pipe(queue) != 0 || pthread_create(&worker, NULL, work, NULL) != 0)
        errx(2, "too few arguments, or no worker");
    fail_at = strtoll(argv[3], NULL, 10);
    check(krc_open_with(&consumer, (const char *const *)argv + 4, &error));
    check(krc_join(consumer, (const char *[]){argv[2]}, 1, &error));
    signal(SIGTERM, stop);
    if (strcmp(argv[1], "poll") == 0)
        poll_batches();
    else
        read_records(argv[1]);
    krc_close(consumer);
}
