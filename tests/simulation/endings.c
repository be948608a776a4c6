/*
 * Short jobs, and the law of their ends: a run that ends without a warning has delivered every committed
 * record that it was asked for, apart from those behind a transaction that is young or has ended since.
 */
#include <string.h>

#include "tests/simulation/simulation.h"

enum { OLD_MS = 16 * 60000 };

/* What the process's current run has found at its start, and what it has got since. */
static struct ending {
    int64_t utc_offset_ms;
    struct krc_uuid topic_id;
    int partitions;
    bool has_topic_warning;
    struct asked {
        int64_t stable, high;
        int elections;
        bool has_warning;
        bool was_delivered[OFFSETS];
    } asked[PARTITIONS];
} endings[PROCESSES];

void ending_begin(int partitions)
{
    struct ending *e = &endings[self];
    *e = (struct ending){run.utc_offset_ms, world.topics[0].id, .partitions = partitions};
    for (int p = 0; p < partitions; p++)
        e->asked[p] = (struct asked){world_stable(partition_at(p)), world_high(partition_at(p)),
                                     .elections = truths[p].elections};
}

static bool is_same_log_and_clock(int p)
{
    const struct ending *e = &endings[self];
    return e->asked[p].elections == truths[p].elections && e->utc_offset_ms == run.utc_offset_ms &&
           krc_uuid_equal(&e->topic_id, &world.topics[0].id);
}

/* Redpanda's last stable offset is that of a hidden batch before the transaction. */
static bool is_old_transaction(int p, int64_t offset)
{
    const struct batch *b = batch_at(p, offset + run.plan->is_redpanda);
    return b != NULL && b->kind == IN_TXN && run.now_ms + run.utc_offset_ms - b->time_ms > OLD_MS;
}

void ending_take_warning(const struct krc_event *warning)
{
    struct ending *e = &endings[self];
    int p = warning->partition;
    if (p < 0) {
        if (e->has_topic_warning || strcmp(warning->topic, "misspelt") != 0)
            violated("a warning without a cause: %s: %s", warning->topic, warning->message);
        e->has_topic_warning = true;
        return;
    }
    bool is_unsure = strstr(warning->message, "unknown age") != NULL;
    if (is_same_log_and_clock(p) && !is_unsure && !is_old_transaction(p, warning->from))
        violated("a warning without a cause: t-%d: %s", p, warning->message);
    e->asked[p].has_warning = true;
    run.outcome->stuck_ends++;
}

void ending_judge(void)
{
    const struct ending *e = &endings[self];
    for (int p = 0; p < e->partitions; p++) {
        const struct asked *a = &e->asked[p];
        if (is_same_log_and_clock(p) && !a->has_warning && a->stable < a->high &&
            world_stable(partition_at(p)) == a->stable && is_old_transaction(p, a->stable))
            violated("a silent end at an old transaction: t-%d@%d", p, (int)a->stable);
    }
}

/* ---- A job that reads the topic to its present end, and stores nothing ---- */

static void judge_job(bool names_misspelt)
{
    const struct ending *e = &endings[self];
    ending_judge();
    if (names_misspelt != e->has_topic_warning)
        violated("a silent end without a topic: p%d", self);
    for (int p = 0; p < e->partitions; p++)
        for (int at = truths[p].highest_start; at < e->asked[p].stable; at++) {
            const struct batch *b = batch_at(p, at);
            if (is_same_log_and_clock(p) && b->kind != MARKER && !b->is_aborted &&
                !b->was_compacted && !e->asked[p].was_delivered[at])
                violated("an end before a committed record: t-%d@%d", p, at);
        }
    run.outcome->jobs++;
}

static int read_to_the_end(krc *consumer, krc_error *error)
{
    while (!krc_ended(consumer)) {
        krc_batch *batch;
        struct krc_batch_info info;
        if (krc_poll(consumer, 500, &batch) < 0) {
            *error = *krc_last_error(consumer);
            return error->code;
        }
        for (struct krc_event event; krc_event_next(consumer, &event) == 1;) {
            trace("p%d: %s-%d: %s", self, event.topic, (int)event.partition, event.message);
            if (krc_event_kind(&event) == KRC_KIND_END_INCOMPLETE)
                ending_take_warning(&event);
        }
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
    if (rc >= 0 && (rc = read_to_the_end(consumer, error)) >= 0)
        judge_job(names_misspelt);
    krc_close(consumer);
    return rc;
}
