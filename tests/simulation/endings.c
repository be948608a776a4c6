/*
 * Short jobs, and the law of their ends: a run that succeeds has delivered every committed record that it
 * was asked for, apart from those behind a transaction that is young or has ended since.  A run that fails
 * has a cause.
 */
#include <string.h>

#include "tests/simulation/simulation.h"

/* What the process's current run has found at its start, and what it has got since. */
static struct ending {
    int64_t began_ms, utc_offset_ms;
    struct krc_uuid topic_id;
    int partitions;
    bool misses_topic;
    bool has_given_up; /* the brokers have sent nothing new, or have not shown the topic */
    struct asked {
        int64_t stable, high;
        int64_t earlier_end; /* the next fetch shows this end, as if its records had just arrived */
        int elections;
        bool is_stuck;
        bool was_delivered[OFFSETS];
    } asked[PARTITIONS];
} endings[PROCESSES];

void ending_begin(int partitions)
{
    struct ending *e = &endings[self];
    *e = (struct ending){run.now_ms, run.utc_offset_ms, world.topics[0].id,
                         .partitions = partitions};
    for (int p = 0; p < partitions; p++)
        e->asked[p] =
            (struct asked){world_stable(partition_at(p)), world_high(partition_at(p)),
                           partition_at(p)->earlier_end, .elections = truths[p].elections};
}

static bool is_same_log_and_clock(int p)
{
    const struct ending *e = &endings[self];
    return e->asked[p].elections == truths[p].elections && e->utc_offset_ms == run.utc_offset_ms &&
           krc_uuid_equal(&e->topic_id, &world.topics[0].id);
}

int ending_stable(int p)
{
    const struct asked *a = &endings[self].asked[p];
    return (int)(a->earlier_end > 0 && a->earlier_end < a->stable ? a->earlier_end : a->stable);
}

bool is_deliverable(int p, int at)
{
    const struct batch *b = batch_at(p, at);
    return b->kind != MARKER && !b->is_aborted && !b->was_compacted;
}

static int64_t age_of(const struct batch *b)
{
    return run.now_ms + run.utc_offset_ms - b->appended_ms;
}

/* Redpanda's last stable offset is that of a hidden batch before the transaction.  A backfill's transaction
 * gets only its time to end, and so does any other if the brokers do not respond. */
static bool may_look_stuck(int p, int64_t offset)
{
    const struct batch *b = batch_at(p, offset + run.plan->is_redpanda);
    if (b == NULL || b->kind != IN_TXN)
        return false;
    return b->utc_offset_ms != run.utc_offset_ms ||
           age_of(b) >= (b->time_ms == 0 ? WINDOW_WAIT_MS : STUCK_MS) ||
           run.now_ms - endings[self].began_ms > run.api_timeout_ms;
}

/* Returns whether the first marker behind the transaction was old when the run began. */
static bool is_provably_stuck(int p, const struct asked *a)
{
    for (int64_t at = a->stable; at < a->high; at++) {
        const struct batch *b = batch_at(p, at);
        if (b->kind == MARKER && !b->is_hidden)
            return age_of(b) - (run.now_ms - endings[self].began_ms) > STUCK_MS;
    }
    return false;
}

void ending_take_cause(const struct krc_event *cause)
{
    struct ending *e = &endings[self];
    int p = strstr(cause->message, "has sent nothing new") == NULL ? cause->partition : -1;
    if (strcmp(cause->topic, "misspelt") == 0) {
        e->misses_topic = true;
        return;
    }
    if (p < 0 ? run.now_ms - e->began_ms < run.api_timeout_ms
              : is_same_log_and_clock(p) && !may_look_stuck(p, cause->from) &&
                    !may_look_stuck(p, e->asked[p].stable))
        violated("an incomplete end without a cause: t-%d: %s", p, cause->message);
    if (p >= 0)
        e->asked[p].is_stuck = true;
    e->has_given_up |= p < 0;
    run.outcome->stuck_ends += p >= 0;
}

void ending_judge(void)
{
    const struct ending *e = &endings[self];
    for (int p = 0; p < e->partitions; p++) {
        const struct asked *a = &e->asked[p];
        if (is_same_log_and_clock(p) && !a->is_stuck &&
            world_stable(partition_at(p)) == a->stable && is_provably_stuck(p, a))
            violated("a silent end at a stuck transaction: t-%d@%d", p, (int)a->stable);
    }
}

/* ---- A job that reads the topic to its present end, and stores nothing ---- */

static void judge_job(bool names_misspelt, bool has_failed)
{
    const struct ending *e = &endings[self];
    bool has_cause = names_misspelt;
    ending_judge();
    if (names_misspelt != e->misses_topic)
        violated("a silent end without a topic: p%d", self);
    for (int p = 0; p < e->partitions; p++) {
        has_cause |= e->asked[p].is_stuck;
        for (int at = truths[p].highest_start; at < e->asked[p].stable; at++)
            if (is_same_log_and_clock(p) && is_deliverable(p, at) && !e->asked[p].was_delivered[at])
                violated("an end before a committed record: t-%d@%d", p, at);
    }
    if (has_cause && !has_failed)
        violated("an incomplete end without an error: p%d", self);
    run.outcome->jobs += !has_failed;
}

static int read_to_the_end(krc *consumer, krc_error *error)
{
    while (!krc_ended(consumer)) {
        krc_batch *batch;
        struct krc_batch_info info;
        int rc = krc_poll(consumer, 500, &batch);
        *error = *krc_last_error(consumer);
        for (struct krc_event event; krc_event_next(consumer, &event) == 1;) {
            trace("p%d: %s-%d: %s", self, event.topic, (int)event.partition, event.message);
            if (krc_event_kind(&event) == KRC_KIND_END_INCOMPLETE)
                ending_take_cause(&event);
        }
        KRC_TRY(rc);
        if (batch == NULL)
            continue;
        krc_batch_info(batch, &info);
        for (struct krc_record record; krc_next(batch, &record) == 1;)
            endings[self].asked[info.partition].was_delivered[record.offset] = true;
        krc_release(batch);
    }
    return KRC_OK;
}

int run_job(const krc_config *config, krc_error *error)
{
    krc *consumer;
    bool names_misspelt = any(4) == 0;
    ending_begin(run.plan->partitions);
    KRC_TRY(krc_open(&consumer, config, error));
    int rc = krc_subscribe(consumer, "t", KRC_EARLIEST, KRC_PRESENT_END, error);
    if (rc >= 0 && names_misspelt)
        rc = krc_subscribe(consumer, "misspelt", KRC_EARLIEST, KRC_PRESENT_END, error);
    if (rc >= 0)
        rc = read_to_the_end(consumer, error);
    if (rc >= 0 || (error->kind == KRC_KIND_END_INCOMPLETE && !endings[self].has_given_up))
        judge_job(names_misspelt, rc < 0);
    krc_close(consumer);
    return rc;
}
