/*
 * The workers of a member.  They run between its polls, in an order that the seed chooses.
 */
#include <krc-bindings.h>
#include <stdlib.h>

#include "tests/simulation/simulation.h"

enum { JOBS_MAX = 6 };

static struct pool {
    krc_batch *jobs[JOBS_MAX];
    int count;
} pools[PROCESSES];

static struct krc_batch_info info_of(const krc_batch *batch)
{
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    return info;
}

static krc_batch *take_job(int i)
{
    struct pool *pool = &pools[self];
    krc_batch *batch = pool->jobs[i];
    pool->jobs[i] = pool->jobs[--pool->count];
    return batch;
}

void pool_open(void)
{
    pools[self].count = 0;
}

void pool_add(krc_batch *batch)
{
    struct krc_batch_info info = info_of(batch);
    struct krc_record_spans *spans = calloc((size_t)info.records, sizeof *spans);
    krc_batch_spans(batch, spans);
    for (int i = 0; i < info.records; i++)
        judge_handed_out(info.partition, spans[i].offset, spans[i].offset + 1);
    free(spans);
    pools[self].jobs[pools[self].count++] = batch;
}

/* Half a session needs no help.  Longer work is a fault if it exceeds max.poll.interval.ms. */
void work_slowly(krc *consumer)
{
    int session_ms = run.plan->session_ms;
    if (run.now_ms + 2 * (int64_t)session_ms > run.calm_ms || any(16) > 0) {
        process_sleep(any(50));
    } else if (any(2) == 0) {
        process_sleep(session_ms / 2);
    } else {
        trace("p%d works for long", self);
        for (int ms = any(2 * session_ms); ms > 0 && krc_keep_alive(consumer, NULL) >= 0; ms -= 300)
            process_sleep(300);
    }
}

static void end_job(krc_batch *batch)
{
    struct krc_batch_info info = info_of(batch);
    bool fails = any(12) == 0;
    trace("p%d %s t-%d@%d", self, fails ? "retries" : "finishes", (int)info.partition,
          (int)info.base_offset);
    process_step();
    if (fails) {
        judge_start(info.partition);
        note_retry(info.partition);
        krc_retry(batch);
        return;
    }
    for (struct krc_record record; krc_next(batch, &record) == 1;)
        judge_delivery(info.partition, &record);
    krc_done(batch);
}

void pool_work(krc *consumer)
{
    const struct pool *pool = &pools[self];
    while (pool->count == JOBS_MAX || (pool->count > 0 && any(2) == 0)) {
        work_slowly(consumer);
        end_job(take_job(any(pool->count)));
    }
}

void pool_drop_some(int partition)
{
    for (int i = pools[self].count; i-- > 0;)
        if (info_of(pools[self].jobs[i]).partition == partition && any(2) == 0)
            krc_release(take_job(i));
}
