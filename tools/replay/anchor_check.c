/*
 * Checks that a log still has the batches that a backup has saved last (its anchors).
 *
 * The queries of all partitions of a broker share a request.  An anchor that has expired shows nothing.
 */
#include "replay/anchor_check.h"

#include "consumer/driver/client.h"
#include "replay/writer_fetch.h"

struct krc_anchor_check {
    struct krc_records_examiner examiner; /* the first member */
    enum {
        KRC_ANCHOR_UNCHECKED,
        KRC_ANCHOR_FETCHING,  /* its time has not confirmed it */
        KRC_ANCHOR_ADOPTING,  /* the batch before the position, as the last one */
        KRC_ANCHOR_CHECKED,   /* the next batch may still contradict it */
        KRC_ANCHOR_CONTINUED, /* that batch has not */
        KRC_ANCHOR_DIFFERS,
    } state;
    struct krc_anchors anchors;
    struct krc_batch_header found;          /* by the query; size 0: nothing */
    bool has_answer;                        /* if so, `found` is final */
    bool asks_why_empty;                    /* the open query is that of ask_why_empty */
    uint64_t failures, metadata_generation; /* of the client, at that answer */
    int64_t rejected_ms; /* since when the leader has not known the client's epoch; 0: it does */
    const struct krc_source_ops *plain;
    struct krc_source_ops own;
    char text[KRC_ANCHORS_TEXT_SIZE];
};

/* ---- Keeping --------------------------------------------------------------------------------- */

int krc_writer_load_anchors(struct krc_partition_writer *w, krc_error *error)
{
    const struct krc_output *out = &w->run->output;
    struct krc_stored row;
    if (w->anchor == NULL)
        return KRC_OK;
    int rc = krc_store_load(out->db, krc_store_group(out->config), w->place.topic,
                            w->place.partition, &row, error);
    if (rc == 1)
        w->anchor->anchors = krc_anchors_parse(row.metadata);
    return rc;
}

void krc_writer_note_anchor(struct krc_partition_writer *w, const struct krc_item *item)
{
    if (item->batch.bytes != NULL && item->batch.header.last_offset < item->to)
        krc_anchors_add(&w->anchor->anchors, &item->batch.header);
}

void krc_writer_cut_anchors(struct krc_partition_writer *w, int64_t offset)
{
    if (w->anchor == NULL)
        return;
    krc_anchors_cut(&w->anchor->anchors, offset);
    w->anchor->state = KRC_ANCHOR_UNCHECKED;
}

const char *krc_writer_print_anchors(struct krc_partition_writer *w)
{
    krc_anchors_print(&w->anchor->anchors, w->anchor->text);
    return w->anchor->text;
}

/* ---- Asking ---------------------------------------------------------------------------------- */

/* A response without a whole batch may only have lacked the room for it. */
static bool examine_for_anchor(const struct krc_partition_query *query,
                               const struct krc_fetch_partition *p)
{
    struct krc_anchor_check *c = (struct krc_anchor_check *)query->examiner;
    struct krc_batch_view batch;
    c->found.size = 0;
    c->has_answer = p->high_watermark <= query->position;
    for (struct krc_bytes rest = p->records;
         !c->has_answer && krc_split_off_batch(&rest, &batch);) {
        c->has_answer = batch.header.last_offset >= query->position;
        if (c->has_answer && krc_batch_check_crc(batch.bytes, &batch.header, NULL) >= 0)
            c->found = batch.header;
    }
    c->metadata_generation =
        ((struct krc_partition_fetch *)query->owner)->fetching->metadata->generation;
    return c->has_answer;
}

/* Continues after empty responses.  KRC_E_INCOMPLETE: the offset is in the local log, which has no batch
 * from there on.  Otherwise the batch is requested again, because remote storage is only slow. */
static int ask_why_empty(struct krc_partition_writer *w, int64_t offset, krc_error *error)
{
    int64_t *local_start = &w->anchor->examiner.local_start;
    int rc = krc_source_ask_offset(krc_cluster_source_of(w->tracker.source),
                                   KRC_TIMESTAMP_EARLIEST_LOCAL, false, local_start, error);
    w->anchor->asks_why_empty = rc == KRC_NOT_YET;
    return rc == KRC_ANSWERED && offset >= *local_start ? KRC_E_INCOMPLETE : rc;
}

/* Sets `found`, and `refusal` to Kafka's error code, or 0.  If the log cannot be read, the fetch of its new
 * records fails, too. */
static int ask_for_batch(struct krc_partition_writer *w, int64_t offset, int16_t *refusal,
                         krc_error *error)
{
    struct krc_anchor_check *c = w->anchor;
    const struct krc_partition_query query = {KRC_QUERY_RECORDS, .position = offset,
                                              .examiner = &c->examiner};
    int rc;
    do {
        rc = c->asks_why_empty
                 ? KRC_E_INCOMPLETE
                 : krc_source_ask(krc_cluster_source_of(w->tracker.source), query, error);
        if (rc == KRC_E_INCOMPLETE)
            rc = ask_why_empty(w, offset, error);
    } while (rc == KRC_ANSWERED && !c->has_answer);
    *refusal = rc == KRC_E_REFUSED ? krc_writer_fetch(w)->query.last_error : 0;
    if (rc >= 0 || rc == KRC_E_TIMEOUT || rc == KRC_E_NOMEM)
        return rc;
    c->found.size = 0;
    return KRC_ANSWERED;
}

static bool has_empty_history(const struct krc_partition_writer *w)
{
    const struct krc_account all = krc_history_account(&w->history, &w->tracker.offsets.account);
    return all.from == all.to;
}

/* A move, a repair or an earlier release leaves no anchor, and a truncation an early one.  No new batch may
 * come for long. */
static void pass_anchor(struct krc_partition_writer *w, int64_t position)
{
    const struct krc_anchor *last = krc_last_anchor(&w->anchor->anchors);
    bool needs_one =
        last == NULL ? position > 0 : last->last < position - 1 && has_empty_history(w);
    w->anchor->failures = w->client->cluster.link.failures;
    w->anchor->state = needs_one ? KRC_ANCHOR_ADOPTING : KRC_ANCHOR_CHECKED;
}

static int adopt_anchor(struct krc_partition_writer *w, int64_t position, krc_error *error)
{
    struct krc_anchor_check *c = w->anchor;
    int16_t refusal;
    int rc = ask_for_batch(w, position - 1, &refusal, error);
    if (rc <= 0)
        return rc;
    c->state = KRC_ANCHOR_CHECKED;
    if (c->found.size > 0 && c->found.last_offset == position - 1)
        krc_anchors_add(&c->anchors, &c->found);
    else if (refusal == KRC_KAFKA_OFFSET_OUT_OF_RANGE && c->anchors.count == 0 &&
             has_empty_history(w))
        c->anchors = krc_anchors_at_start(position);
    const struct krc_anchor *last = krc_last_anchor(&c->anchors);
    w->has_unstored_facts |= last != NULL && last->last == position - 1;
    return KRC_OK;
}

/* A broker sends only whole batches, and counts them against quotas.  So for a large one it is enough that
 * the log first reaches its newest time within it, to the millisecond. */
static int look_up_last_anchor(struct krc_partition_writer *w, int64_t position, krc_error *error)
{
    const struct krc_anchor *last = krc_last_anchor(&w->anchor->anchors);
    int64_t offset = -1;
    bool is_large = last != NULL && last->newest_ms >= 0 && last->last < position;
    int rc = is_large ? krc_source_ask_offset(krc_cluster_source_of(w->tracker.source),
                                              last->newest_ms, false, &offset, error)
                      : KRC_ANSWERED;
    if (rc == KRC_NOT_YET || rc == KRC_E_TIMEOUT)
        return rc;
    if (last == NULL || (is_large && offset >= last->first && offset <= last->last &&
                         krc_writer_fetch(w)->query.found_timestamp == last->newest_ms))
        pass_anchor(w, position);
    else
        w->anchor->state = KRC_ANCHOR_FETCHING;
    return KRC_OK;
}

/* A single run needs no right to read a log without new records, so it succeeds.  A follower pauses, and
 * compares again. */
static int fetch_last_anchor(struct krc_partition_writer *w, int64_t position, krc_error *error)
{
    struct krc_anchor_check *c = w->anchor;
    const struct krc_anchor *last = krc_last_anchor(&c->anchors);
    int16_t refusal;
    int rc = ask_for_batch(w, last->first, &refusal, error);
    if (rc <= 0)
        return rc;
    if (refusal == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED && w->health == NULL)
        krc_run_note(w->run, KRC_KIND_NOT_AS_ASKED, &w->place, 0, 0,
                     "it is not compared with its backup: grant Read on the topic");
    pass_anchor(w, position);
    bool is_split = last->last >= position; /* no truncation does that */
    if (is_split ||
        (c->found.size > 0 && krc_is_other_log(krc_identity_at_anchor(last, &c->found))))
        c->state = KRC_ANCHOR_DIFFERS;
    return KRC_OK;
}

/* The present epoch ends with the log, which says nothing about where a shorter log has diverged. */
static int end_anchored_epoch(struct krc_source *source, int32_t epoch, int32_t *found,
                              int64_t *end, krc_error *error)
{
    const struct krc_partition_fetch *f = krc_cluster_source_of(source)->fetch;
    int rc = krc_writer_of(source)->anchor->plain->epoch_end(source, epoch, found, end, error);
    if (rc == KRC_ANSWERED && *found == f->topic->partitions[f->index].leader_epoch)
        *end = *found = -1;
    return rc;
}

/* ---- When to ask again ----------------------------------------------------------------------- */

static bool has_passed_anchor(const struct krc_anchor_check *c)
{
    return c->state == KRC_ANCHOR_CHECKED || c->state == KRC_ANCHOR_CONTINUED;
}

/* A failure alone is no reason: what was fetched from a cluster that has died must still be saved. */
static bool has_reconnected(const struct krc_partition_writer *w)
{
    const struct krc_partition_fetch *f = krc_writer_fetch(w);
    if (!has_passed_anchor(w->anchor) || w->anchor->failures == f->fetching->link->failures)
        return false;
    const struct krc_node *node =
        krc_node_find(f->fetching->nodes,
                      f->preferred >= 0 ? f->preferred : f->topic->partitions[f->index].leader_id);
    const struct krc_conn *conn = node != NULL ? node->conns[KRC_FOR_FETCHING] : NULL;
    return conn != NULL && conn->link_failures > w->anchor->failures;
}

/* Such a leader usually catches up at once.  One that has gone back to a snapshot never does. */
static void accept_older_epoch(struct krc_partition_writer *w, int64_t now_ms)
{
    struct krc_partition_fetch *f = krc_writer_fetch(w);
    int16_t code = f->query.state != KRC_QUERY_IDLE ? f->query.last_error : f->last_error;
    if (code != KRC_KAFKA_UNKNOWN_LEADER_EPOCH) {
        w->anchor->rejected_ms = 0;
    } else if (w->anchor->rejected_ms == 0) {
        w->anchor->rejected_ms = now_ms;
    } else if (now_ms - w->anchor->rejected_ms >= w->run->config->request_timeout_ms) {
        w->anchor->rejected_ms = 0;
        krc_metadata_forget_epoch(f->fetching->metadata, f->topic, f->index);
    }
}

void krc_writer_watch_anchor(struct krc_partition_writer *w, int64_t now_ms)
{
    if (w->anchor == NULL)
        return;
    accept_older_epoch(w, now_ms);
    if (has_reconnected(w))
        krc_fetch_ready(krc_writer_fetch(w));
}

static const struct krc_source_ops *doubt_anchor(struct krc_source *source)
{
    struct krc_anchor_check *c = krc_writer_of(source)->anchor;
    c->state = KRC_ANCHOR_UNCHECKED;
    c->examiner = (struct krc_records_examiner){.examine = examine_for_anchor};
    c->asks_why_empty = false;
    return c->plain;
}

static enum krc_notice notice_anchored(struct krc_source *source)
{
    enum krc_notice notice = krc_writer_of(source)->anchor->plain->notice(source);
    if (notice != KRC_NOTICE_NONE)
        doubt_anchor(source);
    return notice;
}

static void move_anchored(struct krc_source *source)
{
    doubt_anchor(source)->moved(source);
}

static void reset_anchored(struct krc_source *source)
{
    doubt_anchor(source)->reset(source);
}

/* ---- Reading --------------------------------------------------------------------------------- */

static void check_next_batch(struct krc_anchor_check *c, const struct krc_item *item)
{
    const struct krc_anchor *last = krc_last_anchor(&c->anchors);
    if ((item->type == KRC_ITEM_RECORDS || item->type == KRC_ITEM_PASSED) &&
        item->batch.bytes != NULL)
        c->state =
            last != NULL && krc_is_other_log(krc_identity_after_anchor(last, &item->batch.header))
                ? KRC_ANCHOR_DIFFERS
                : KRC_ANCHOR_CONTINUED;
}

/* A rewrite of missing files has checksums of its own. */
int krc_show_anchored(struct krc_taker *taker, struct krc_item *item, krc_error *error)
{
    struct krc_partition_writer *w = taker->reader;
    struct krc_anchor_check *c = w->anchor;
    if (w->rewrite != NULL)
        return krc_show_within_limits(taker, item, error);
    if (has_reconnected(w)) {
        krc_fetch_discard(krc_writer_fetch(w)); /* it may have responses of both logs */
        doubt_anchor(taker->source);
    }
    if (c->state == KRC_ANCHOR_UNCHECKED)
        KRC_TRY(look_up_last_anchor(w, item->from, error));
    if (c->state == KRC_ANCHOR_FETCHING)
        KRC_TRY(fetch_last_anchor(w, item->from, error));
    if (c->state == KRC_ANCHOR_ADOPTING)
        KRC_TRY(adopt_anchor(w, item->from, error));
    return has_passed_anchor(c) ? krc_show_within_limits(taker, item, error)
                                : krc_leave_batch(item);
}

int krc_take_anchored(struct krc_taker *taker, struct krc_item *item, int rc, krc_error *error)
{
    struct krc_partition_writer *w = taker->reader;
    rc = krc_take_within_limits(taker, item, rc, error);
    if (rc < 0 || w->rewrite != NULL || w->anchor->state != KRC_ANCHOR_CHECKED)
        return rc;
    check_next_batch(w->anchor, item);
    if (!has_passed_anchor(w->anchor))
        *item = (struct krc_item){.type = KRC_ITEM_WAIT};
    return rc;
}

bool krc_writer_has_replaced_log(const struct krc_partition_writer *w)
{
    return w->anchor->state == KRC_ANCHOR_DIFFERS;
}

/* A broker that crashes soon after a purge gets those records back.  That contradicts nothing saved. */
static enum krc_reset_cause cause_of_difference(const struct krc_anchor_check *c)
{
    return krc_last_anchor(&c->anchors)->kind == KRC_ANCHOR_EXPIRED ? KRC_CAUSE_UNDELETED
                                                                    : KRC_CAUSE_REPLACED;
}

/* The query names its topic, so it may have met a recreated one.  Newer metadata tells. */
int krc_writer_leave_replaced_log(struct krc_partition_writer *w, krc_error *error)
{
    const struct krc_partition_fetch *f = krc_writer_fetch(w);
    int rc = w->anchor->metadata_generation == w->client->cluster.metadata.generation
                 ? krc_client_load_topics(w->client, &w->place.topic, 1, error)
                 : KRC_OK;
    w->tracker.source->ops->moved(w->tracker.source);
    if (rc < 0 || f->new_epoch || !krc_same_or_both_unknown(&f->topic->id, &f->seen_topic_id))
        return rc == KRC_E_INTERRUPTED || rc == KRC_E_NOMEM ? rc : KRC_OK; /* it compares again */
    return krc_tracker_start_over(&w->tracker, cause_of_difference(w->anchor), error);
}

int krc_writer_keep_anchors(struct krc_partition_writer *w, krc_error *error)
{
    w->anchor = calloc(1, sizeof *w->anchor);
    return w->anchor != NULL ? KRC_OK : krc_fail_nomem(error, sizeof *w->anchor);
}

void krc_source_check_anchors(struct krc_source *source)
{
    struct krc_anchor_check *c = krc_writer_of(source)->anchor;
    *c = (struct krc_anchor_check){.examiner.examine = examine_for_anchor,
                                   .state = KRC_ANCHOR_UNCHECKED,
                                   .plain = source->ops,
                                   .own = *source->ops};
    c->own.notice = notice_anchored;
    c->own.epoch_end = end_anchored_epoch;
    c->own.moved = move_anchored;
    c->own.reset = reset_anchored;
    source->ops = &c->own;
}
