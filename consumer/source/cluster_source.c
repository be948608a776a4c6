/*
 * Implements the operations of source.h for a partition in a cluster, except fetching, which is in
 * cluster_fetch.c.
 */
#include "consumer/source/cluster_source.h"

#include <krc-bindings.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"

static const struct krc_cluster_source *net_of(const struct krc_source *source)
{
    return (const struct krc_cluster_source *)source;
}

/* ---- Questions ------------------------------------------------------------------------------ */

/* The message is the same for all partitions.  Whoever starts at a group's offsets usually commits. */
KRC_COLD static int refuse_group(const struct krc_cluster_source *s, int rc, krc_error *error)
{
    int16_t code = KRC_KAFKA_GROUP_AUTHORIZATION_FAILED;
    (void)krc_fail(error, rc, "cannot fetch the offsets of group %s: %s (%s)",
                   s->base.config->group_id, krc_kafka_error_name(code),
                   krc_refusal_text(KRC_API_OFFSET_COMMIT, code));
    return krc_error_set_kind(KRC_KIND_GROUP_DENIED, rc, error);
}

/* Returns whether the group's offset stands in for one that is missing from the offset store. */
KRC_COLD static bool falls_back_to_group(const krc_config *config)
{
    return config->asks_group && config->group_id[0] != '\0' && krc_config_skips_existing(config);
}

/* A consumer with an offset store needs no ACL on its group.  But only a policy that the user has
 * chosen may skip what could be the group's backlog. */
KRC_COLD static int start_without_group(const struct krc_cluster_source *s, int rc,
                                        krc_error *error)
{
    if (!s->base.config->resets_start_only)
        return KRC_ANSWERED;
    (void)krc_fail(
        error, rc,
        "the offset store has no offset yet, and those of group %s cannot be fetched: %s; "
        "grant Describe on the group, or set auto.offset.reset to start without them",
        s->base.config->group_id, krc_kafka_error_name(KRC_KAFKA_GROUP_AUTHORIZATION_FAILED));
    return krc_error_set_kind(KRC_KIND_GROUP_DENIED, rc, error);
}

KRC_COLD static int stored(struct krc_source *source, struct krc_start *start, krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    if (!source->asks_group && !falls_back_to_group(source->config))
        return KRC_ANSWERED;
    int rc = krc_source_ask(s, (struct krc_partition_query){.type = KRC_QUERY_COMMITTED}, error);
    const struct krc_partition_query *q = &s->fetch->query;
    if (rc < 0 && q->last_error == KRC_KAFKA_GROUP_AUTHORIZATION_FAILED)
        return source->asks_group ? refuse_group(s, rc, error) : start_without_group(s, rc, error);
    if (rc <= 0)
        return rc;
    *start = (struct krc_start){.found = q->offset >= 0,
                                .offset = q->offset,
                                .epoch = q->found_epoch,
                                .topic_id = q->topic_id};
    return KRC_ANSWERED;
}

KRC_COLD static int epoch_end(struct krc_source *source, int32_t epoch, int32_t *found,
                              int64_t *end, krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    s->batch_search.step = KRC_BATCH_SEARCH_NEW; /* each validation searches afresh */
    int rc = krc_source_ask(
        s, (struct krc_partition_query){.type = KRC_QUERY_EPOCH_END, .epoch = epoch}, error);
    if (rc <= 0)
        return rc;
    *found = s->fetch->query.found_epoch;
    *end = s->fetch->query.offset;
    return KRC_ANSWERED;
}

/* Requests the log start, and, only if the position is not before it, the high watermark: clients
 * cannot request the log end. */
KRC_COLD static int range(struct krc_source *source, int64_t position, int64_t *start, int64_t *end,
                          krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    if (s->range_start < 0) {
        int rc = krc_source_ask_offset(s, KRC_TIMESTAMP_EARLIEST, false, &s->range_start, error);
        if (rc <= 0)
            return rc;
        s->fetch->log_start_offset = s->range_start;
    }
    *start = s->range_start;
    *end = INT64_MAX;
    if (position >= *start) {
        struct krc_partition_query query = {
            .type = KRC_QUERY_OFFSET, .timestamp = KRC_TIMESTAMP_LATEST, .position = position};
        int rc = krc_source_ask(s, query, error);
        if (rc <= 0)
            return rc;
        s->fetch->high_watermark = *end = s->fetch->query.offset;
    }
    s->range_start = -1;
    s->fetch->out_of_range = false;
    krc_fetch_back_off(s->fetch);
    return KRC_ANSWERED;
}

KRC_COLD static int where(struct krc_source *source, enum krc_ask what, int64_t timestamp_ms,
                          int64_t *offset, krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    if (what == KRC_ASK_TIME)
        return krc_source_find_start(s, timestamp_ms, offset, error);
    return krc_source_ask_offset(
        s, what == KRC_ASK_START ? KRC_TIMESTAMP_EARLIEST : KRC_TIMESTAMP_LATEST,
        krc_reads_committed(source), offset, error);
}

static int fate_in_cluster(struct krc_source *source, const struct krc_batch_header *header,
                           krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    return krc_txn_fates_of(&s->fates, s->fetch, header, error);
}

/* ---- The rest ------------------------------------------------------------------------------- */

static void forget_end(struct krc_cluster_source *s, int64_t earlier_end)
{
    s->earlier_end = earlier_end;
    s->end = s->present_end = -1;
    s->unstable.hidden_to = 0;
    krc_source_cancel_search(s);
    krc_source_cancel_hidden_search(s);
    krc_source_cancel_stuck_search(s);
}

/*
 * Makes the source request its end offset again.  An unclean election may have removed offsets
 * before the end, and the reader must not wait for new records to replace them.  The end can only
 * decrease, unless a transaction has held it back.
 */
static void doubt_end(struct krc_cluster_source *s)
{
    krc_query_drop(&s->fetch->side_query);
    bool is_held_back = krc_source_ends_at_transaction(s) || krc_source_is_stuck(s);
    forget_end(s, s->end >= 0 && !is_held_back ? s->end : s->earlier_end);
}

KRC_COLD __attribute__((noinline)) static enum krc_notice follow_change(struct krc_source *source)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    struct krc_partition_fetch *r = s->fetch;
    const struct krc_uuid *id = &r->topic->id;
    bool recreated = !krc_uuid_equal(id, &r->seen_topic_id);
    bool new_epoch = r->new_epoch;
    bool was_known = !krc_uuid_is_zero(&r->seen_topic_id);
    r->new_epoch = false;
    r->seen_topic_id = *id;
    if (new_epoch && r->completed_count > 0)
        /* The position may be inside a batch that this source has already consumed. */
        krc_fetch_discard(r);
    s->range_start = -1;
    s->has_new_leader = true;
    krc_source_forget_tail(s);
    doubt_end(s);
    if (recreated && was_known) {
        r->log_start_offset = r->last_stable_offset = r->high_watermark = -1;
        s->gaps.traces_to = 0;
        if (r->query.examiner == &s->gaps.inquiry.examiner)
            krc_query_drop(&r->query);
        s->gaps.inquiry = KRC_NEW_GAP_INQUIRY;
        source->resumed = (struct krc_resumption){0};
        return KRC_NOTICE_RECREATED;
    }
    return new_epoch ? KRC_NOTICE_NEW_EPOCH : KRC_NOTICE_NONE;
}

static enum krc_notice notice(struct krc_source *source)
{
    source->topic_id = net_of(source)->fetch->topic->id;
    return krc_source_has_notice(net_of(source)) ? follow_change(source) : KRC_NOTICE_NONE;
}

static void log_offsets(const struct krc_source *source, struct krc_log_offsets *log)
{
    const struct krc_partition_fetch *r = net_of(source)->fetch;
    *log = (struct krc_log_offsets){.log_start_offset = r->log_start_offset,
                                    .last_stable_offset = r->last_stable_offset,
                                    .high_watermark = r->high_watermark,
                                    .log_end_offset = -1};
}

/* Clients cannot request the log end: the high watermark is used instead. */
static int64_t undecided(const struct krc_source *source)
{
    const struct krc_cluster_source *s = net_of(source);
    const struct krc_partition_fetch *r = s->fetch;
    bool is_present_end = source->until == KRC_PRESENT_END || s->present_end >= 0;
    int64_t end = is_present_end || s->end < 0 ? INT64_MAX : s->end;
    if (!krc_reads_committed(&s->base) || r->last_stable_offset < 0 || r->high_watermark < 0)
        return 0;
    end = krc_least(end, r->high_watermark);
    return end > r->last_stable_offset ? end - r->last_stable_offset : 0;
}

/* Under read_committed, the position is at most the last stable offset, so no transaction before it
 * is open. */
static bool settled(const struct krc_source *source)
{
    return krc_reads_committed(source);
}

static bool remark(const struct krc_source *source, int i, struct krc_event *event)
{
    const struct krc_cluster_source *s = net_of(source);
    if (s->crossed_to > 0 && event->from <= s->crossed_to && i-- == 0) {
        snprintf(event->message, sizeof event->message,
                 "the batch that ends at offset %lld crosses the broker's high watermark, so its "
                 "offsets may be damaged: check that log with krc verify",
                 (long long)s->crossed_to - 1);
        event->kind = KRC_KIND_BEYOND_END;
        return true;
    }
    event->from = s->fetch->log_start_offset;
    if (i > 0 || s->fates.unlisted == 0)
        return false;
    snprintf(event->message, sizeof event->message,
             "the broker's list of aborted transactions was incomplete: %llu more batches were "
             "left out because their markers show that they were aborted",
             (unsigned long long)s->fates.unlisted);
    event->kind = KRC_KIND_REMARK;
    return true;
}

/* Handles an offset reset.  The end offset may have changed, so it is requested again. */
static void reset(struct krc_source *source)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    if (source->until == KRC_PRESENT_END || krc_until_is_time(source->until))
        forget_end(s, KRC_NO_END);
    s->fetch->last_error = 0; /* the position is no longer out of range */
    s->caught_up_at = -1;
    s->fetched = false;
    krc_txn_fates_forget(&s->fates);
}

static void moved(struct krc_source *source)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    krc_source_forget_tail(s);
    krc_query_drop(&s->fetch->query);
    krc_fetch_seek(s->fetch);
    s->fetch->rc = KRC_OK;
    s->fetch->until = INT64_MAX;
    s->fetch->end_kind = KRC_END_NONE;
    s->completed = s->bytes = NULL;
    s->range_start = -1;
    forget_end(s, KRC_NO_END);
    reset(source);
    krc_fetch_ready(s->fetch);
}

static void close_source(struct krc_source *source)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    krc_frame_drop(s->frame);
    krc_txn_fates_free(&s->fates);
    krc_index_free(&s->gaps.producers);
    krc_source_cancel_search(s);
    krc_source_cancel_hidden_search(s);
    krc_source_cancel_stuck_search(s);
    krc_fetch_close(s->fetch);
    free(s);
}

static const struct krc_filter_ops filter_ops = {
    .gap = krc_cluster_source_gap, .fate = fate_in_cluster, .explain = krc_cluster_source_explain};

static const struct krc_source_ops ops = {
    .notice = notice,
    .stored = stored,
    .epoch_end = epoch_end,
    .next_batch = krc_cluster_source_next_batch,
    .range = range,
    .where = where,
    .show = krc_cluster_source_show,
    .take = krc_cluster_source_take,
    .peek = krc_cluster_source_peek,
    .log_offsets = log_offsets,
    .undecided = undecided,
    .settled = settled,
    .remark = remark,
    .moved = moved,
    .reset = reset,
    .close = close_source,
};

int krc_cluster_source_new(struct krc_source **source, struct krc_cluster *cluster,
                           struct krc_topic *topic, int32_t partition, const krc_config *config,
                           struct krc_codecs *codecs, void *owner, krc_error *error)
{
    krc_stats *stats;
    KRC_TRY(krc_stats_partition(config->stats, topic->name, partition, &stats, error));
    struct krc_cluster_source *s = malloc(sizeof *s);
    if (s == NULL)
        return krc_fail_nomem(error, sizeof *s);
    *s = (struct krc_cluster_source){
        .base = krc_source_with(&ops, &filter_ops, config, codecs, topic->id),
        .end = -1,
        .earlier_end = KRC_NO_END,
        .present_end = -1,
        .unstable_at = -1,
        .caught_up_at = -1,
        .range_start = -1,
        .gaps.inquiry = KRC_NEW_GAP_INQUIRY,
    };
    krc_txn_fates_init(&s->fates);
    int rc = krc_fetch_open(&s->fetch, &cluster->fetching, topic, partition, owner, error);
    if (rc < 0) {
        free(s);
        return rc;
    }
    s->fetch->stats = stats;
    krc_stats_restart(stats, KRC_STAT_FETCH_AGE);
    *source = &s->base;
    return KRC_OK;
}

void krc_cluster_source_expect(struct krc_source *source, const struct krc_uuid *topic_id)
{
    source->topic_id = krc_cluster_source_of(source)->fetch->seen_topic_id = *topic_id;
}
