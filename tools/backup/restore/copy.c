/*
 * Writes a topic in rounds.  Each round fences, catches up with the target's log, writes to some
 * partitions, and commits.  So a round after a failure or a kill is like any other.
 *
 * Small topics form a set, and take each step together.  Each has its own transaction.
 */
#include "admin/calls.h"
#include "backup/restore/own_point.h"
#include "backup/restore/packing.h"
#include "backup/restore/producer.h"
#include "backup/restore/settings.h"
#include "base/check.h"
#include "consumer/private.h"
#include "batches/builder.h"

enum {
    ROUND_BYTES_MAX = 256 << 20,
    ROUND_MS = 5000,
    FAR_BUILT_BYTES_MAX = 1 << 20,
    ROUND_TRIPS_MIN = 100, /* that a round may write for, as its other steps take about five */
    SET_BYTES_MAX = 16 << 20,
    SET_FILES_MAX = 512,        /* that a round can download from far away */
    SPREAD_BYTES_MIN = 2 << 20, /* of a set, for further connections to pay */
    SPREAD_TRIP_MS_MIN = 5,
    SETBACKS_MAX = 6,
    FENCINGS_MAX = 2, /* by delayed requests; more of them are another restore's */
};

struct writer {
    struct krc_restore_walk walk;
    struct krc_queue *queue;
    struct krc_builder builder;
    int codec; /* of the batch that is being built */
};

struct copy {
    krc_restore *r;
    struct krc_restore_topic *t;
    struct krc_restore_txn txn;
    size_t finished,
        seen; /* partitions, from the first on: that are complete; that the round has looked at */
    struct topic_set *set;
    bool is_nearly_full;
    bool is_fenced;  /* in this round */
    int quiet_epoch; /* a fence that gives this one has had nothing to abort; -1: not known */
    int32_t partitions[KRC_QUEUES_MAX];
    struct krc_producer producer;
    struct writer writers[KRC_QUEUES_MAX];
};

struct topic_set {
    krc_restore *r;
    struct copy *first, *end;
    size_t finished; /* partitions, with those of earlier sets */
    int64_t trip_ms; /* 0: the brokers are near */
    int64_t round_bytes, began_ms;
    int64_t bytes, largest_batch; /* of all its partitions */
    struct krc_send_rate *rate;
    int setbacks, fencings; /* since the last commit */
    struct krc_buffer scratch;
};

static int note_fencing(struct copy *c, int rc)
{
    c->is_fenced |= rc == KRC_E_FENCED;
    return rc;
}

/* ---- Batches --------------------------------------------------------------------------------- */

static bool needs_gzip(const struct copy *c, size_t plain_bytes)
{
    return c->t->packs || plain_bytes > c->t->batch_max;
}

static int send_built(struct copy *c, struct writer *w)
{
    struct krc_bytes batch;
    int32_t count = w->builder.count;
    if (count == 0)
        return KRC_OK;
    int codec = w->codec == KRC_NONE && needs_gzip(c, w->builder.plain.len) ? KRC_GZIP : w->codec;
    KRC_TRY(krc_builder_finish(&w->builder, c->r->backup.codecs, codec, &c->set->scratch, &batch,
                               c->r->error));
    return krc_producer_send(&c->producer, w->queue, batch, count, c->r->error);
}

/* What is being built must be sent in this round, too. */
static int64_t built_bytes_max(const struct copy *c)
{
    return krc_least(krc_send_rate_batch_limit(c->set->rate, c->producer.queue_count),
                     c->set->trip_ms > 0 ? FAR_BUILT_BYTES_MAX : KRC_BUILT_BYTES_MAX);
}

/* A request has only one batch of each partition, and a broker may flush or replicate after each.  So
 * batches are joined, as far as their codec is faster than that.  Joining can add a few percent to
 * their size, so a topic near its retention.bytes gets only what is sure to shrink. */
static int64_t joined_below(const struct copy *c, int codec)
{
    enum { PLAIN_BYTES = 8 << 10, PACKED_BYTES = 512, GZIP_BYTES = 4 << 10, FAST_BYTES = 32 << 10 };
    if (c->is_nearly_full || codec == KRC_SNAPPY)
        return codec == KRC_NONE ? PLAIN_BYTES : PACKED_BYTES;
    return codec == KRC_NONE   ? KRC_BUILT_BYTES_MAX / 4
           : codec == KRC_GZIP ? GZIP_BYTES
                               : FAST_BYTES;
}

/* A partition takes five batches for each round trip.  Joining is faster than that for 16 KB a batch and
 * millisecond.  Compressing again does not pay for a few batches. */
static bool is_worth_joining(const struct copy *c, const struct krc_restore_walk *w)
{
    enum { BYTES_PER_MS = 16 << 10, FEW_BATCHES = 10 };
    const struct krc_batch_header *h = &w->cursor.item.batch.header;
    int64_t far_bytes = krc_least(c->set->trip_ms * BYTES_PER_MS,
                                  built_bytes_max(c) / (h->codec == KRC_NONE ? 2 : 8));
    return (h->codec == KRC_NONE || w->partition->row.records / FEW_BATCHES > h->count) &&
           h->size < krc_greatest(joined_below(c, h->codec), far_bytes);
}

static size_t builder_limit(const struct copy *c)
{
    return (size_t)krc_least((int64_t)c->t->batch_max, built_bytes_max(c));
}

/* Built batches are cut by their size before compression.  A large one would be split instead of joined,
 * and each part would repeat what its records have in common. */
static int is_large_when_unpacked(const struct copy *c, struct krc_restore_walk *w)
{
    enum { NUMBERS_BYTES = 16 };
    KRC_TRY(krc_input_unpack(&w->cursor, c->r->error));
    size_t bytes = 0;
    struct krc_item rest = w->cursor.item;
    for (struct krc_record record; krc_item_next_record(&rest, &record);)
        bytes += NUMBERS_BYTES + record.key.len + record.value.len + record.headers.len;
    return bytes > builder_limit(c) / 4;
}

/* Brokers take no batch with gaps, and would ignore an append time in its header. */
static bool can_pass_on(const struct copy *c, const struct krc_restore_walk *w)
{
    const struct krc_batch_header *h = &w->cursor.item.batch.header;
    if (h->count > 1 && krc_send_rate_splits(c->set->rate, h->size))
        return false;
    return h->magic == 2 && w->left == h->count &&
           h->count - 1 == h->last_offset - h->base_offset &&
           h->timestamp_type == KRC_CREATE_TIME &&
           (h->codec == KRC_NONE ? !needs_gzip(c, (size_t)h->size)
                                 : (size_t)h->size <= c->t->batch_max || h->count == 1);
}

static int stays_whole(const struct copy *c, struct krc_restore_walk *w)
{
    if (!can_pass_on(c, w))
        return 0;
    if (!is_worth_joining(c, w))
        return 1;
    return w->cursor.item.batch.header.codec == KRC_NONE ? 0 : is_large_when_unpacked(c, w);
}

static int pass_on(struct copy *c, struct writer *w)
{
    const struct krc_batch_view *batch = &w->walk.cursor.item.batch;
    KRC_TRY(send_built(c, w));
    KRC_TRY(krc_restore_walk_pass(&w->walk, batch->header.base_offset, w->queue->end_offset,
                                  batch->header.count, c->r->error));
    return krc_producer_send(&c->producer, w->queue,
                             (struct krc_bytes){batch->bytes, (size_t)batch->header.size},
                             batch->header.count, c->r->error);
}

/* krc does not write Snappy, and all consumers that read it also read gzip. */
static int rebuild(struct copy *c, struct writer *w)
{
    int codec = w->walk.cursor.item.batch.header.codec;
    size_t limit = builder_limit(c);
    struct krc_record record;
    while (w->walk.left > 0) {
        KRC_TRY(krc_restore_walk_record(&w->walk, &record, c->r->error));
        if (!krc_builder_fits(&w->builder, &record, limit))
            KRC_TRY(send_built(c, w));
        if (w->builder.count == 0 || codec != KRC_NONE)
            w->codec = codec == KRC_SNAPPY ? KRC_GZIP : codec;
        KRC_TRY(krc_restore_walk_pass(&w->walk, record.offset,
                                      w->queue->end_offset + w->builder.count, 1, c->r->error));
        KRC_TRY(krc_builder_add(&w->builder, &record, c->r->error));
    }
    return KRC_OK;
}

/* The size of the item; 0: there is none, or the application interrupts, which the next round sees. */
static int write_item(struct copy *c, struct writer *w)
{
    if (w->walk.at.records == w->walk.partition->row.records || w->queue->state == KRC_QUEUE_ENDED)
        return 0;
    int rc = krc_restore_walk_item(&w->walk, c->r->error);
    if (rc <= 0)
        return rc == KRC_E_INTERRUPTED ? 0 : rc;
    KRC_TRY(rc = stays_whole(c, &w->walk));
    KRC_TRY(rc == 1 ? pass_on(c, w) : rebuild(c, w));
    return w->walk.cursor.item.batch.header.size;
}

/* The next batch would have to wait out a quota's pause. */
static bool has_room(const struct topic_set *set, int64_t bytes)
{
    int64_t ms = krc_greatest(krc_loop_now_ms(), set->rate->excused_ms) - set->began_ms;
    return ms < ROUND_MS &&
           (bytes < set->round_bytes ||
            (set->setbacks == 0 && bytes < ROUND_BYTES_MAX && ms < ROUND_TRIPS_MIN * set->trip_ms));
}

static int write_batches(struct copy *c)
{
    int64_t bytes = 0, before;
    for (int i = 0; i < c->producer.queue_count; i++) {
        struct krc_restore_partition *p = c->writers[i].walk.partition;
        KRC_TRY(krc_input_read_ahead(&c->r->backup, p->part, p->done.source, c->r->error));
        KRC_TRY(krc_restore_walk_begin(c->r, p, &c->writers[i].walk));
    }
    do {
        before = bytes;
        for (int i = 0; i < c->producer.queue_count; i++) {
            if (bytes > 0 && !has_room(c->set, 0))
                break;
            int size = write_item(c, &c->writers[i]);
            KRC_TRY(size);
            bytes += size;
        }
    } while (bytes > before && has_room(c->set, bytes));
    for (int i = 0; i < c->producer.queue_count; i++)
        KRC_TRY(send_built(c, &c->writers[i]));
    return KRC_OK;
}

/* Only one topic at a time has files open. */
static int queue_batches(struct copy *c)
{
    int rc = write_batches(c);
    for (int i = 0; i < c->producer.queue_count; i++) {
        krc_input_end(&c->writers[i].walk.cursor);
        krc_buffer_free(&c->writers[i].builder.plain);
        c->writers[i].builder.count = 0;
    }
    return rc;
}

static int expect_set(const struct topic_set *set)
{
    for (const struct copy *c = set->first; c < set->end; c++)
        for (int i = 0; i < c->producer.queue_count; i++) {
            const struct krc_restore_partition *p = c->writers[i].walk.partition;
            KRC_TRY(krc_input_expect(&set->r->backup, p->part, p->done.source, set->r->error));
        }
    return KRC_OK;
}

/* Topics for which no time is left commit nothing, so that no transaction times out. */
static int write_set(struct topic_set *set)
{
    bool has_time = true;
    set->began_ms = krc_greatest(krc_loop_now_ms(), set->rate->excused_ms);
    if (set->end - set->first > 1)
        KRC_TRY(expect_set(set));
    for (struct copy *c = set->first; c < set->end; c++) {
        for (int i = 0; !has_time && i < c->producer.queue_count; i++)
            c->producer.queues[i].state = KRC_QUEUE_ENDED;
        if (has_time && c->producer.queue_count > 0) {
            KRC_TRY(note_fencing(c, queue_batches(c)));
            has_time = has_room(set, 0);
        }
    }
    for (struct copy *c = set->end; c > set->first; c--)
        KRC_TRY(note_fencing(c - 1, krc_producer_flush(&c[-1].producer, set->r->error)));
    return KRC_OK;
}

/* ---- A round --------------------------------------------------------------------------------- */

static void report_progress(const struct copy *c, const struct krc_restore_partition *p)
{
    krc_options_report(c->r->options,
                       &(struct krc_progress){c->set->finished, c->r->count, .restored = &p->row});
}

/* Gives a queue to the first partitions that lack records.  Large batches take memory in each. */
static int open_queues(struct copy *c)
{
    int64_t bytes_max = c->producer.connections > 1 ? 8 << 20 : 4 << 20;
    size_t first = c->finished;
    int64_t bytes = 0;
    for (c->seen = first;
         c->seen < c->t->count && c->producer.queue_count < KRC_QUEUES_MAX && bytes < bytes_max;
         c->seen++) {
        struct krc_restore_partition *p = &c->t->partitions[c->seen];
        struct writer *w = &c->writers[c->producer.queue_count];
        if (!p->is_complete) {
            KRC_TRY(krc_restore_catch_up(c->r, c->t, p));
            p->is_complete = p->done.records == p->row.records;
            /* the original may end later, although no record has moved */
            p->row.changes_offsets |=
                p->is_complete && p->part->place != NULL && p->part->read_until > p->end_offset;
        }
        if (p->is_complete && c->finished == c->seen) {
            c->finished++;
            c->set->finished++;
        }
        report_progress(c, p);
        if (p->is_complete)
            continue;
        bytes += p->part->largest_batch;
        c->partitions[c->producer.queue_count] = p->row.partition;
        w->queue = krc_producer_add_queue(&c->producer, p->row.partition, p->end_offset);
        w->walk.partition = p;
    }
    return krc_restore_save_progress(c->r, c->t, &c->t->partitions[first], c->seen - first);
}

/* Where a queue has ended early, the next round finds in the log. */
static int take_commit(struct copy *c)
{
    c->quiet_epoch = c->txn.epoch + 1;
    for (int i = 0; i < c->producer.queue_count; i++) {
        struct writer *w = &c->writers[i];
        if (w->queue->state == KRC_QUEUE_ENDED) {
            c->quiet_epoch = -1;
            continue;
        }
        w->walk.at.target = w->queue->end_offset;
        krc_restore_walk_keep(&w->walk);
        w->walk.partition->markers = c->txn.id != NULL;
    }
    if (c->producer.rejected_count == 1)
        return krc_return(c->producer.error.code, &c->producer.error, c->r->error);
    if (c->producer.rejected_count > 1)
        c->t->batch_max = c->producer.rejected_bytes / 2;
    return KRC_OK;
}

/* After a failure, the requests of the other topics may or may not take effect. */
static int await_set(struct topic_set *set, krc_error *error)
{
    int rc = KRC_OK;
    for (struct copy *c = set->first; c < set->end; c++) {
        if (rc >= 0)
            rc = note_fencing(c, krc_restore_txn_await(&c->txn, error));
        krc_restore_txn_drop(&c->txn);
    }
    return rc;
}

static int commit_set(struct topic_set *set)
{
    for (struct copy *c = set->first; c < set->end; c++)
        if (c->producer.queue_count > 0) {
            KRC_ASSERT(c->producer.queued_count == 0); /* the brokers have confirmed each batch */
            krc_restore_txn_commit(&c->txn);
        }
    KRC_TRY(await_set(set, set->r->error));
    set->setbacks = set->fencings = 0;
    set->round_bytes = krc_least(4 * set->round_bytes, ROUND_BYTES_MAX);
    int rc = KRC_OK;
    for (struct copy *c = set->first; c < set->end; c++) {
        int taken = take_commit(c);
        rc = taken < 0 ? taken : rc;
    }
    return rc;
}

static int list_set(const struct topic_set *set)
{
    return krc_restore_list_logs(set->r, set->first->t, (size_t)(set->end - set->first),
                                 4 * KRC_QUEUES_MAX);
}

/* It has changed no log if the id is new, or if its last transaction was our own and had its markers
 * there.  Should that be wrong, the first batch gets an unexpected offset, and is aborted. */
static bool was_fence_quiet(const struct copy *c)
{
    return c->txn.epoch == c->quiet_epoch && krc_restore_logs_are_as_left(c->t);
}

/* The logs are listed while the fence is under way, and again if it may have changed them.  Without
 * transactions nothing can be aborted, so they are listed as late as possible. */
static int fence_and_list(struct topic_set *set)
{
    bool is_listed = set->first->txn.id != NULL;
    if (!is_listed) /* nothing fences the requests of a failed round */
        KRC_TRY(krc_producers_await_turn(set->r->client, set->r->error));
    for (struct copy *c = set->first; c < set->end; c++)
        if (c->finished < c->t->count)
            krc_restore_txn_fence(&c->txn);
    int rc = is_listed ? list_set(set) : KRC_OK;
    if (rc >= 0)
        rc = await_set(set, set->r->error);
    else if (rc != KRC_E_TIMEOUT) /* the fence may end a transaction that blocks consumers */
        (void)await_set(set, &(krc_error){0});
    for (struct copy *c = set->first; c < set->end; c++) {
        if (c->finished < c->t->count)
            is_listed &= was_fence_quiet(c);
        c->quiet_epoch = -1;
        krc_restore_txn_drop(&c->txn);
    }
    return rc < 0 || is_listed ? rc : list_set(set);
}

static bool is_set_finished(const struct topic_set *set)
{
    const struct krc_restore_topic *last = set->end[-1].t;
    return set->finished == (size_t)(last->partitions - set->r->partitions) + last->count;
}

static int run_round(struct topic_set *set)
{
    krc_restore *r = set->r;
    KRC_TRY(krc_check_interrupt(&r->config->interrupt, "restoring", r->error));
    KRC_TRY(krc_restore_renew_marks(r));
    KRC_TRY(fence_and_list(set));
    for (struct copy *c = set->first; c < set->end; c++)
        if (c->finished < c->t->count)
            KRC_TRY(open_queues(c));
    if (!is_set_finished(set) && set->first->txn.id != NULL)
        KRC_TRY(krc_producers_await_turn(r->client, r->error));
    for (struct copy *c = set->first; c < set->end; c++)
        if (c->producer.queue_count > 0)
            krc_restore_txn_begin(&c->txn, c->t->to_name, c->partitions, c->producer.queue_count);
    KRC_TRY(await_set(set, r->error));
    int rc = write_set(set);
    set->rate->longest_round_ms =
        krc_greatest(set->rate->longest_round_ms, krc_loop_now_ms() - set->began_ms);
    return rc < 0 ? rc : commit_set(set);
}

/* ---- Failures -------------------------------------------------------------------------------- */

static bool may_try_again(struct topic_set *set, int rc)
{
    bool can_abort = false;
    if (rc == KRC_E_FENCED)
        return ++set->fencings <= FENCINGS_MAX;
    for (const struct copy *c = set->first; c < set->end; c++)
        can_abort |= c->producer.stop == KRC_PRODUCER_SURPRISED && c->txn.id != NULL;
    return (can_abort || rc == KRC_E_BUSY || rc == KRC_E_TRUNCATED) &&
           ++set->setbacks <= SETBACKS_MAX;
}

/* The next round sees an interrupt. */
static void back_off(struct topic_set *set)
{
    set->round_bytes = KRC_FIRST_ROUND_BYTES;
    (void)!krc_pause_calls(set->r->client, krc_loop_now_ms() + (50 << set->setbacks), "restoring",
                           &(krc_error){0});
}

static void note_stale_logs(struct copy *c, int rc)
{
    const struct krc_producer *p = &c->producer;
    if (p->stop != KRC_PRODUCER_RETIMED) {
        c->t->has_stale_logs =
            p->stop != KRC_PRODUCER_SURPRISED &&
            krc_restore_contradicts_settings(c->t, p->rejected_code, p->rejected_bytes);
    } else if (rc == KRC_E_MISMATCH && krc_restore_keeps_timestamps(c->t)) {
        c->t->has_stale_logs = c->txn.id != NULL;
        krc_fail(
            c->r->error, rc,
            "topic %s has replaced timestamps (LogAppendTime), although it showed CreateTime; %s",
            c->t->to_name,
            c->txn.id != NULL ? "run the restore again"
                              : "without transactions, krc cannot undo this: delete the "
                                "topic to begin again");
    }
}

/* Aborts the transactions if the cluster responds, so that consumers need not wait for their timeout. */
static int give_up(struct topic_set *set, int rc)
{
    krc_error ignored;
    for (struct copy *c = set->first; c < set->end; c++) {
        if (c->txn.id != NULL && c->producer.queue_count > 0 && !c->is_fenced &&
            rc != KRC_E_TIMEOUT)
            krc_restore_txn_fence(&c->txn);
        if (c->txn.id == NULL && c->producer.stop == KRC_PRODUCER_SURPRISED)
            krc_error_in(set->r->error, "without transactions, krc cannot undo this");
        note_stale_logs(c, rc);
    }
    (void)await_set(set, &ignored);
    return rc;
}

/* ---- Sets ------------------------------------------------------------------------------------ */

/* A clock of milliseconds may measure 1 on loopback. */
static int64_t shortest_trip_ms(const struct krc_nodes *nodes)
{
    int64_t ms = INT64_MAX;
    for (const struct krc_conn *conn = nodes->conns; conn != NULL; conn = conn->next)
        ms = krc_least(ms, conn->round_trip_ms);
    return ms > 1 && ms < INT64_MAX ? ms : 0;
}

static void prepare_round(struct topic_set *set)
{
    krc_restore *r = set->r;
    set->trip_ms = shortest_trip_ms(&r->client->cluster.nodes);
    bool spreads = set->trip_ms >= SPREAD_TRIP_MS_MIN && set->bytes >= SPREAD_BYTES_MIN;
    for (struct copy *c = set->first; c < set->end; c++) {
        c->is_fenced = false;
        c->txn.tag = r->tag;
        c->txn.timeout_ms = krc_send_rate_transaction_ms(set->rate, set->largest_batch);
        c->producer = (struct krc_producer){
            .txn = &c->txn,
            .topic = krc_topic_find(&r->client->cluster.metadata, krc_bytes_of(c->t->to_name)),
            .unit = r->backup.unit,
            .accepts_append_time = r->forces && !krc_restore_keeps_timestamps(c->t),
            .is_far = set->trip_ms > 0,
            .connections = spreads ? r->client->cluster.link.settings.fetch_connections_max : 1,
            .rate = set->rate,
            .previous = c > set->first ? &c[-1].producer : NULL};
    }
}

static int run_rounds(struct topic_set *set)
{
    while (!is_set_finished(set)) {
        prepare_round(set);
        int rc = run_round(set);
        for (struct copy *c = set->first; c < set->end; c++)
            krc_producer_close(&c->producer);
        if (rc < 0 && (is_set_finished(set) || !may_try_again(set, rc)))
            return give_up(set, rc);
        if (rc < 0)
            back_off(set);
    }
    return KRC_OK;
}

static void add_sizes(struct topic_set *set, const struct krc_restore_topic *t)
{
    for (const struct krc_restore_partition *p = t->partitions; p < t->partitions + t->count; p++) {
        set->bytes += p->part->bytes - p->part->checkpoint.bytes;
        set->largest_batch = krc_greatest(set->largest_batch, p->part->largest_batch);
    }
}

static int copy_set(krc_restore *r, struct krc_restore_topic *topics, size_t count,
                    struct krc_send_rate *rate)
{
    struct copy *copies = calloc(count, sizeof *copies);
    if (copies == NULL)
        return krc_fail_nomem(r->error, count * sizeof *copies);
    struct topic_set set = {r,
                            copies,
                            copies + count,
                            (size_t)(topics->partitions - r->partitions),
                            .round_bytes = KRC_FIRST_ROUND_BYTES,
                            .rate = rate};
    for (size_t i = 0; i < count; i++) {
        add_sizes(&set, &topics[i]);
        copies[i].r = r;
        copies[i].t = &topics[i];
        copies[i].set = &set;
        copies[i].is_nearly_full = krc_restore_nears_retention_bytes(&topics[i]);
        copies[i].txn =
            (struct krc_restore_txn){.client = r->client, .id = topics[i].transactional_id};
    }
    int rc = run_rounds(&set);
    krc_buffer_free(&set.scratch);
    free(copies);
    return rc;
}

/* All records of a set may be in memory at once, and its sources stay open between rounds.  A topic without transactions goes alone: the
 * failure of another one would leave its requests in flight, and nothing fences those. */
static size_t set_size(const struct krc_restore_topic *topics, size_t left)
{
    size_t count = 0;
    size_t parked = 0;
    for (int64_t bytes = 0, files = 0; count < left && count < KRC_TOGETHER_MAX; count++) {
        int64_t before = bytes, files_before = files;
        for (size_t i = 0; i < topics[count].count; i++) {
            const struct krc_input_part *part = topics[count].partitions[i].part;
            bytes += part->bytes - part->checkpoint.bytes;
            files += krc_input_downloads(part);
        }
        parked += bytes - before > KRC_FIRST_ROUND_BYTES && files > files_before
                      ? topics[count].count
                      : 0;
        if (bytes > SET_BYTES_MAX || files > SET_FILES_MAX || parked > KRC_PARKED_MAX ||
            topics[count].transactional_id == NULL)
            break;
    }
    return count > 0 ? count : 1;
}

void krc_restore_connect_ahead(krc_restore *r)
{
    struct krc_cluster *cluster = &r->client->cluster;
    const struct krc_restore_topic *end = r->topics + set_size(r->topics, r->topic_count);
    int64_t ignored_ms = cluster->link.now_ms = krc_loop_now_ms();
    for (const struct krc_restore_topic *t = r->topics; t < end; t++) {
        struct krc_coordinator *c =
            t->transactional_id == NULL
                ? NULL
                : krc_coordinator_of(&cluster->coordinators, KRC_TRANSACTION, t->transactional_id);
        if (c != NULL)
            (void)krc_coordinator_conn(c, KRC_FOR_REQUESTS, &ignored_ms);
        for (size_t i = 0; i < t->count && i < KRC_QUEUES_MAX; i++) {
            struct krc_partition p;
            struct krc_node *leader;
            if (krc_source_find(r->logs, t->to_name, t->partitions[i].row.partition, &p) &&
                (leader = krc_node_find(&cluster->nodes, p.leader)) != NULL) {
                (void)krc_node_conn(leader, KRC_FOR_REQUESTS);
                (void)krc_node_conn(leader, KRC_FOR_PRODUCING);
            }
        }
    }
}

int krc_restore_copy(krc_restore *r)
{
    struct krc_send_rate rate = {0};
    krc_restore_connect_ahead(r);
    for (size_t first = 0, count; first < r->topic_count; first += count) {
        count = set_size(&r->topics[first], r->topic_count - first);
        KRC_TRY(copy_set(r, &r->topics[first], count, &rate));
    }
    return KRC_OK;
}
