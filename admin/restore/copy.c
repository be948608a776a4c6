/*
 * Writes a topic in rounds.  Each round fences, catches up with the target's log, writes to some
 * partitions, and commits.  So a round after a failure or a kill is like any other.
 */
#include "admin/restore/producer.h"
#include "admin/restore/restore.h"
#include "kafka/records/builder.h"

enum {
    FIRST_ROUND_BYTES = 1 << 20, /* rounds grow, so that short runs make progress, too */
    ROUND_BYTES_MAX = 256 << 20,
    ROUND_MS = 5000,
    BUILT_BYTES_MAX = 128 << 10,
    SETBACKS_MAX = 6,
    FENCINGS_MAX = 2, /* by delayed requests; more of them are another restore's */
};

struct writer {
    struct krc_restore_walk walk;
    struct krc_lane *lane;
    struct krc_builder builder;
    int codec; /* of the batch that is being built */
};

struct copy {
    krc_restore *r;
    struct krc_restore_topic *t;
    struct krc_restore_txn txn;
    size_t finished,
        seen; /* partitions, from the first on: that are complete; that the round has looked at */
    int64_t round_bytes;
    int setbacks, fencings; /* since the last commit */
    struct krc_producer producer;
    struct writer writers[KRC_LANES_MAX];
    struct krc_buffer scratch;
};

/* ---- Batches --------------------------------------------------------------------------------- */

static int send_built(struct copy *c, struct writer *w)
{
    struct krc_bytes batch;
    int32_t count = w->builder.count;
    if (count == 0)
        return KRC_OK;
    KRC_TRY(krc_builder_finish(&w->builder, c->r->backup.codecs, w->codec, &c->scratch, &batch,
                               c->r->error));
    return krc_producer_send(&c->producer, w->lane, batch, count, c->r->error);
}

/* Brokers take no batch with gaps, and would ignore an append time in its header.  Small plain
 * batches are valid, but it is cheaper to join them. */
static bool can_pass_on(const struct copy *c, const struct krc_restore_walk *w)
{
    enum { SMALL_BYTES = 8 << 10 };
    const struct krc_batch_header *h = &w->cursor.item.batch.header;
    return h->magic == 2 && w->left == h->count &&
           h->count - 1 == h->last_offset - h->base_offset &&
           h->timestamp_type == KRC_CREATE_TIME &&
           ((size_t)h->size <= c->t->batch_max || h->count == 1) &&
           (h->codec != KRC_NONE || h->size >= SMALL_BYTES);
}

static int pass_on(struct copy *c, struct writer *w)
{
    const struct krc_batch_view *batch = &w->walk.cursor.item.batch;
    KRC_TRY(send_built(c, w));
    krc_restore_walk_pass(&w->walk, batch->header.base_offset, w->lane->end_offset,
                          batch->header.count);
    return krc_producer_send(&c->producer, w->lane,
                             (struct krc_bytes){batch->bytes, (size_t)batch->header.size},
                             batch->header.count, c->r->error);
}

/* krc writes neither Snappy nor LZ4, and all consumers that read those also read gzip. */
static int rebuild(struct copy *c, struct writer *w)
{
    int codec = w->walk.cursor.item.batch.header.codec;
    size_t limit = c->t->batch_max < BUILT_BYTES_MAX ? c->t->batch_max : BUILT_BYTES_MAX;
    struct krc_record record;
    while (w->walk.left > 0) {
        KRC_TRY(krc_restore_walk_record(&w->walk, &record, c->r->error));
        if (!krc_builder_fits(&w->builder, &record, limit))
            KRC_TRY(send_built(c, w));
        w->codec = codec == KRC_NONE || codec == KRC_ZSTD ? codec : KRC_GZIP;
        krc_restore_walk_pass(&w->walk, record.offset, w->lane->end_offset + w->builder.count, 1);
        KRC_TRY(krc_builder_add(&w->builder, &record, c->r->error));
    }
    return KRC_OK;
}

/* The size of the item; 0: there is none, or the application interrupts, which the next round sees. */
static int write_item(struct copy *c, struct writer *w)
{
    if (w->walk.at.records == w->walk.partition->row.records || w->lane->state == KRC_LANE_ENDED)
        return 0;
    int rc = krc_restore_walk_item(&w->walk, c->r->error);
    if (rc <= 0)
        return rc == KRC_E_INTERRUPTED ? 0 : rc;
    KRC_TRY(can_pass_on(c, &w->walk) ? pass_on(c, w) : rebuild(c, w));
    return w->walk.cursor.item.batch.header.size;
}

static int write_batches(struct copy *c)
{
    int64_t bytes = 0, before, until_ms = krc_loop_now_ms() + ROUND_MS;
    do {
        before = bytes;
        for (int i = 0; i < c->producer.lane_count; i++) {
            int size = write_item(c, &c->writers[i]);
            KRC_TRY(size);
            bytes += size;
        }
    } while (bytes > before && bytes < c->round_bytes && krc_loop_now_ms() < until_ms);
    for (int i = 0; i < c->producer.lane_count; i++)
        KRC_TRY(send_built(c, &c->writers[i]));
    return krc_producer_flush(&c->producer, c->r->error);
}

/* ---- A round --------------------------------------------------------------------------------- */

static void report_progress(const struct copy *c, const struct krc_restore_partition *p)
{
    size_t done = (size_t)(c->t->partitions - c->r->partitions) + c->finished;
    krc_options_report(c->r->options,
                       &(struct krc_progress){done, c->r->count, .restored = &p->row});
}

/* Gives a lane to the first partitions that lack records.  Large batches take memory in each. */
static int open_lanes(struct copy *c)
{
    enum { LANES_BYTES_MAX = 4 << 20 };
    size_t first = c->finished;
    int64_t bytes = 0;
    for (c->seen = first;
         c->seen < c->t->count && c->producer.lane_count < KRC_LANES_MAX && bytes < LANES_BYTES_MAX;
         c->seen++) {
        struct krc_restore_partition *p = &c->t->partitions[c->seen];
        struct writer *w = &c->writers[c->producer.lane_count];
        if (!p->is_complete) {
            KRC_TRY(krc_restore_catch_up(c->r, c->t, p));
            p->is_complete = p->done.records == p->row.records;
        }
        c->finished += p->is_complete && c->finished == c->seen;
        report_progress(c, p);
        if (p->is_complete)
            continue;
        bytes += p->part->largest_batch;
        w->lane = krc_producer_add_lane(&c->producer, p->row.partition, p->end_offset);
        KRC_TRY(krc_restore_walk_begin(c->r, p, &w->walk));
    }
    return krc_restore_save_progress(c->r, c->t, &c->t->partitions[first], c->seen - first);
}

static void close_lanes(struct copy *c)
{
    krc_producer_close(&c->producer);
    for (int i = 0; i < c->producer.lane_count; i++) {
        krc_backup_end(&c->writers[i].walk.cursor);
        krc_buffer_free(&c->writers[i].builder.plain);
        c->writers[i].builder.count = 0;
    }
}

/* Where a lane has ended early, the next round finds in the log. */
static int take_commit(struct copy *c)
{
    for (int i = 0; i < c->producer.lane_count; i++) {
        struct writer *w = &c->writers[i];
        if (w->lane->state == KRC_LANE_ENDED)
            continue;
        w->walk.at.target = w->lane->end_offset;
        krc_restore_walk_keep(&w->walk);
        w->walk.partition->markers = c->txn.id != NULL;
    }
    c->setbacks = c->fencings = 0;
    c->round_bytes = krc_least(4 * c->round_bytes, ROUND_BYTES_MAX);
    if (c->producer.rejected_count == 1)
        return krc_return(c->producer.error.code, &c->producer.error, c->r->error);
    if (c->producer.rejected_count > 1)
        c->t->batch_max = c->producer.rejected_bytes / 2;
    return KRC_OK;
}

static int run_round(struct copy *c)
{
    int32_t partitions[KRC_LANES_MAX];
    krc_error *error = c->r->error;
    KRC_TRY(krc_check_interrupt(&c->r->config->interrupt, "restoring", error));
    KRC_TRY(krc_restore_txn_fence(&c->txn, error));
    KRC_TRY(open_lanes(c));
    if (c->producer.lane_count == 0)
        return KRC_OK;
    for (int i = 0; i < c->producer.lane_count; i++)
        partitions[i] = c->producer.lanes[i].partition;
    KRC_TRY(
        krc_restore_txn_begin(&c->txn, c->t->to_name, partitions, c->producer.lane_count, error));
    KRC_TRY(write_batches(c));
    KRC_TRY(krc_restore_txn_commit(&c->txn, error));
    return take_commit(c);
}

/* ---- Failures -------------------------------------------------------------------------------- */

static bool may_try_again(struct copy *c, int rc)
{
    if (rc == KRC_E_FENCED)
        return ++c->fencings <= FENCINGS_MAX;
    bool can_abort = c->producer.stop == KRC_PRODUCER_SURPRISED && c->txn.id != NULL;
    return (can_abort || rc == KRC_E_BUSY || rc == KRC_E_TRUNCATED) &&
           ++c->setbacks <= SETBACKS_MAX;
}

static void back_off(struct copy *c)
{
    int64_t until_ms = krc_loop_now_ms() + (50 << c->setbacks);
    c->round_bytes = FIRST_ROUND_BYTES;
    while (krc_loop_now_ms() < until_ms && !krc_is_interrupted(&c->r->config->interrupt))
        krc_loop_wait(c->r->client->loop, krc_client_look_ms(c->r->client, until_ms));
}

/* Aborts the transaction if the cluster responds, so that consumers need not wait for its timeout. */
static int give_up(struct copy *c, int rc)
{
    krc_error ignored;
    if (c->txn.id != NULL && c->producer.lane_count > 0 && rc != KRC_E_FENCED &&
        rc != KRC_E_TIMEOUT)
        (void)!krc_restore_txn_fence(&c->txn, &ignored);
    if (c->txn.id == NULL && c->producer.stop == KRC_PRODUCER_SURPRISED)
        krc_error_in(c->r->error, "without transactions, krc cannot undo this");
    return rc;
}

static int run_rounds(struct copy *c)
{
    struct krc_topic *topic =
        krc_topic_find(&c->r->client->cluster.metadata, krc_bytes_of(c->t->to_name));
    while (c->finished < c->t->count) {
        c->producer = (struct krc_producer){.txn = &c->txn,
                                            .topic = topic,
                                            .unit = c->r->backup.unit,
                                            .accepts_append_time = c->r->forces};
        int rc = run_round(c);
        close_lanes(c);
        if (rc < 0 && (c->finished == c->t->count || !may_try_again(c, rc)))
            return give_up(c, rc);
        if (rc < 0)
            back_off(c);
    }
    return KRC_OK;
}

int krc_restore_copy(krc_restore *r, struct krc_restore_topic *t)
{
    struct copy *c = calloc(1, sizeof *c);
    if (c == NULL)
        return krc_fail_nomem(r->error, sizeof *c);
    c->r = r;
    c->t = t;
    c->txn = (struct krc_restore_txn){.client = r->client, .id = t->transactional_id};
    c->round_bytes = FIRST_ROUND_BYTES;
    int rc = run_rounds(c);
    krc_buffer_free(&c->scratch);
    free(c);
    return rc;
}
