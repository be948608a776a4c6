/*
 * The logs of topic "t".  Each partition has the leader's log, and two replicas that are out of sync.
 * An unclean election swaps one of them with the leader's, so histories can diverge many times, and
 * come back.  A transaction has the same outcome in all replicas.
 */
#include <stdio.h>
#include <string.h>

#include "tests/simulation/simulation.h"

enum { LEADER = 0 };

static struct log {
    struct batch *batches[BATCHES]; /* including the deleted ones */
    bool is_compacted[BATCHES];
    bool is_uncopied[BATCHES]; /* it was gone before this replica was made */
    int count, start, end;
    const struct batch *open[PRODUCERS + 1]; /* a batch of each producer's open transaction */
} logs[PARTITIONS][NODES];

static struct batch batches[BATCH_IDS];
static int batch_count;
struct truth truths[PARTITIONS];
bool was_recreated;

struct world_partition *partition_at(int index)
{
    return &world.topics[0].partitions[index];
}

int any_partition(void)
{
    return any(world.topics[0].count);
}

struct batch *batch_at(int partition, int64_t offset)
{
    const struct log *log = &logs[partition][LEADER];
    for (int i = 0; i < log->count; i++)
        if (offset < log->batches[i]->base + log->batches[i]->count)
            return log->batches[i];
    return NULL;
}

const struct batch *batch_by_id(int id)
{
    return id >= 0 && id < batch_count ? &batches[id] : NULL;
}

void logs_open(void)
{
    memset(logs, 0, sizeof logs);
    for (int p = 0; p < PARTITIONS; p++) {
        truths[p] = (struct truth){.lowest_fork = OFFSETS, .group_start = -1, .starts = {true}};
        partition_at(p)->leader = run.plan->has_small_buffers ? 1 : 1 + any(NODES);
    }
}

/* ---- The bytes that brokers serve ---- */

static void encode_records(struct world_partition *to, const struct batch *b, int count)
{
    struct build_record records[OFFSETS / BATCHES];
    char value[16];
    snprintf(value, sizeof value, "%d", b->id);
    const struct krc_bytes key = run.plan->has_keys ? build_text("k") : (struct krc_bytes){0};
    for (int i = 0; i < count; i++)
        records[i] =
            (struct build_record){.offset_delta = i, .key = key, .value = build_text(value)};
    build_batch(&to->log, &(struct build_batch){.base_offset = b->base,
                                                .last_delta = b->count - 1,
                                                .leader_epoch = b->epoch,
                                                .base_timestamp = b->time_ms,
                                                .max_timestamp = b->time_ms,
                                                .transactional = b->kind == IN_TXN,
                                                .producer_id = b->producer,
                                                .records = records,
                                                .count = count});
}

static bool begins_epoch(const struct log *log, int index)
{
    int before = index - 1;
    while (before >= 0 && log->is_uncopied[before])
        before--;
    return before < 0 || log->batches[before]->epoch != log->batches[index]->epoch;
}

/* Compaction leaves the header of an epoch's first batch: the brokers have no epoch cache. */
static void encode(struct world_partition *to, const struct log *log, int index)
{
    const struct batch *b = log->batches[index];
    size_t at = to->log.len;
    if (b->is_hidden || log->is_uncopied[index])
        return;
    if (b->kind == MARKER) {
        build_marker_at(&to->log, b->base, b->producer, 0, !b->is_aborted, b->time_ms);
        krc_put_be32(to->log.data + at + KRC_BATCH_PREFIX, (uint32_t)b->epoch);
    } else if (!log->is_compacted[index]) {
        encode_records(to, b, b->count);
    } else if (at == 0 || begins_epoch(log, index)) {
        encode_records(to, b, 0);
    }
}

static void publish(int p)
{
    const struct log *log = &logs[p][LEADER];
    struct world_partition *to = partition_at(p);
    to->log.len = 0;
    to->earlier_end = 0;
    to->start = log->start;
    to->end = log->end;
    for (int i = 0; i < log->count; i++)
        if (log->batches[i]->base + log->batches[i]->count > log->start)
            encode(to, log, i);
}

/* ---- Producers ---- */

static void append(int p, struct batch b)
{
    static const char *const kinds[] = {"records", "transactional records", "a marker"};
    struct log *log = &logs[p][LEADER];
    if (b.kind != MARKER && log->count >= BATCHES - PRODUCERS)
        return; /* the rest is for the markers of open transactions */
    b.id = batch_count++;
    b.partition = p;
    b.base = log->end;
    b.count = b.kind == MARKER ? 1 : 1 + any(OFFSETS / BATCHES);
    b.epoch = partition_at(p)->epoch;
    b.utc_offset_ms = run.utc_offset_ms;
    b.appended_ms = run.now_ms + run.utc_offset_ms;
    b.time_ms = b.producer == 1 || b.kind == MARKER ? b.appended_ms : 0; /* the others backfill */
    batches[b.id] = b;
    log->open[b.producer] = b.kind == IN_TXN ? &batches[b.id] : NULL;
    log->batches[log->count++] = &batches[b.id];
    partition_at(p)->end = log->end += b.count;
    encode(partition_at(p), log, log->count - 1);
    trace("t-%d: [%d, %d) is batch %d: %s of producer %d in epoch %d%s", p, b.base, log->end, b.id,
          b.is_hidden ? "a hidden batch" : kinds[b.kind], b.producer, b.epoch,
          b.is_aborted ? ", aborted" : "");
}

void produce(void)
{
    append(any_partition(), (struct batch){.kind = PLAIN});
}

static void end_transaction(int p, const struct batch *open)
{
    append(p, (struct batch){
                  .kind = MARKER, .producer = open->producer, .is_aborted = open->is_aborted});
}

void transact(void)
{
    int p = any_partition(), producer = 1 + any(PRODUCERS);
    const struct batch *open = logs[p][LEADER].open[producer];
    bool is_aborted = open != NULL ? open->is_aborted : any(3) == 0;
    if (open == NULL && run.plan->is_redpanda) {
        if (logs[p][LEADER].count + 1 >= BATCHES - PRODUCERS)
            return;
        append(p, (struct batch){.kind = MARKER, .producer = producer, .is_hidden = true});
    }
    if (open != NULL && any(3) > 0)
        end_transaction(p, open);
    else
        append(p, (struct batch){.kind = IN_TXN, .producer = producer, .is_aborted = is_aborted});
}

void logs_end_transactions(void)
{
    for (int p = 0; p < PARTITIONS; p++)
        for (int producer = 1; producer <= PRODUCERS; producer++)
            if (logs[p][LEADER].open[producer] != NULL)
                end_transaction(p, logs[p][LEADER].open[producer]);
}

/* ---- Retention ---- */

void delete_records(void)
{
    int p = any_partition();
    int start = (int)world_stable(partition_at(p)) - any(1 << any(6));
    const struct batch *first = batch_at(p, start);
    if (start <= logs[p][LEADER].start || (first != NULL && first->is_missing))
        return; /* Kafka's retention moves the log start offset to a segment that exists */
    trace("t-%d: the log start offset is %d", p, start);
    logs[p][LEADER].start = start;
    truths[p].starts[start] = true;
    if (truths[p].highest_start < start)
        truths[p].highest_start = start;
    publish(p);
}

void compact(void)
{
    int p = any_partition();
    struct log *log = &logs[p][LEADER];
    int64_t stable = world_stable(partition_at(p));
    if (partition_at(p)->local_start > 0)
        return; /* Kafka does not compact tiered topics */
    for (int i = 0; i < log->count && log->batches[i]->base < stable; i++)
        if (log->batches[i]->kind != MARKER && !log->is_compacted[i] && any(3) == 0) {
            trace("t-%d: batch %d is compacted away", p, log->batches[i]->id);
            log->is_compacted[i] = log->batches[i]->was_compacted = true;
        }
    publish(p);
}

/* Deletes a segment of plain records between two others.  It keeps the first batch of each epoch. */
void lose_segment(void)
{
    int p = any_partition(), from = 1, to;
    struct log *log = &logs[p][LEADER];
    int64_t segment = world_segment(partition_at(p), log->end - any(1 << any(6)));
    while (from < log->count && world_segment(partition_at(p), log->batches[from]->base) < segment)
        from++;
    for (to = from; to < log->count; to++) {
        const struct batch *b = log->batches[to];
        if (world_segment(partition_at(p), b->base) > segment)
            break;
        if (b->kind != PLAIN || b->base <= log->start || begins_epoch(log, to))
            return;
    }
    if (to >= log->count || world_segment(partition_at(p), log->batches[from - 1]->base) == segment)
        return;
    for (int i = from; i < to; i++) {
        trace("t-%d: batch %d is lost with its segment", p, log->batches[i]->id);
        log->is_uncopied[i] = log->batches[i]->was_compacted = log->batches[i]->is_missing = true;
    }
    publish(p);
}

void recreate_topic(void)
{
    trace("t is recreated");
    was_recreated = true;
    world_recreate(&world.topics[0]);
    logs_open();
}

void add_partition(void)
{
    if (world.topics[0].count < run.plan->partitions)
        trace("t-%d is added", world.topics[0].count++);
}

/* ---- Elections ---- */

static void elect(int p)
{
    struct world_partition *partition = partition_at(p);
    world_lead(partition, 1 + any(NODES));
    partition->follower_end = partition->preferred = -1;
    trace("t-%d: n%d leads [%d, %d) in epoch %d", p, (int)partition->leader, (int)partition->start,
          (int)partition->end, (int)partition->epoch);
}

void move_leader(void)
{
    elect(any_partition());
}

/* A new replica knows only the epochs of the batches that it has copied.  The cleaner keeps the last one. */
void replace_leader(void)
{
    int p = any_partition();
    struct log *log = &logs[p][LEADER];
    int last = log->count - 1;
    while (last > 0 && log->batches[last]->is_hidden)
        last--;
    for (int i = 0; i < last; i++)
        if (log->is_compacted[i])
            log->is_uncopied[i] = log->batches[i]->was_uncopied = true;
    trace("t-%d: a new replica has copied the log", p);
    publish(p);
    elect(p);
}

void fall_behind(void)
{
    int p = any_partition();
    logs[p][1 + any(NODES - 1)] = logs[p][LEADER];
}

void elect_uncleanly(void)
{
    int p = any_partition(), fork = 0;
    struct log old = logs[p][LEADER], *next = &logs[p][1 + any(NODES - 1)];
    for (int i = 0; i < old.count && old.batches[i] == next->batches[i]; i++)
        fork += old.batches[i]->count;
    logs[p][LEADER] = *next;
    *next = old;
    partition_at(p)->local_start = 0;
    truths[p].elections++;
    truths[p].forks[fork] = truths[p].forks[logs[p][LEADER].end] = true;
    if (truths[p].lowest_fork > fork)
        truths[p].lowest_fork = fork;
    trace("t-%d: an unclean election; the logs diverge at %d", p, fork);
    publish(p);
    elect(p);
}
