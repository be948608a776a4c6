/*
 * Settles the doubts about a run's end, and writes its warnings.
 *
 * A transaction is reported only if its first record is so old that a broker should have aborted it.
 * Producers may set old timestamps, so the transaction also gets one second in which to end.
 */
#include "consumer/source/ending.h"

#include <stdio.h>
#include <stdlib.h>

#include "consumer/source/cluster_source.h"

enum { CONFIRM_MS = 1000, CONFIRM_EVERY_MS = 250, MINUTE_MS = 60000 };

/* The values of `first_ms`, besides a timestamp. */
enum { NO_TIMESTAMP = -1, NOT_FETCHED = -2 };

struct krc_end_doubt {
    struct krc_records_examiner examiner; /* must be the first member */
    struct krc_end_doubt *next;
    enum doubt_state {
        DOUBT_SETTLED,
        DOUBT_WARNED,
        DOUBT_NAMED_TOPIC,
        DOUBT_FORMER_TOPIC,
        DOUBT_AGE,    /* the first record of the transaction is being fetched */
        DOUBT_STABLE, /* the last stable offset is being requested */
    } state;
    struct krc_partition_query query; /* its partition is -1 for a doubt about a topic */
    /* The transaction begins at `stable`, and the offsets from `position` to `high` wait for it. */
    int64_t stable, position, high;
    int64_t first_ms;
    int64_t confirmed_ms; /* a request from this time on has the last word */
    int64_t sent_ms;      /* the newest request for the last stable offset was not sent earlier */
};

static bool is_doubt_settled(const struct krc_end_doubt *d)
{
    return d->state == DOUBT_SETTLED || d->state == DOUBT_WARNED;
}

static int64_t transaction_age_ms(const struct krc_ending *end, const struct krc_end_doubt *d)
{
    const struct krc_link *link = &end->cluster->link;
    return link->now_ms + link->utc_offset_ms - d->first_ms;
}

/* ---- Warnings -------------------------------------------------------------------------------- */

static const char *why_topic_is_left_out(const struct krc_end_doubt *d)
{
    if (d->state == DOUBT_FORMER_TOPIC)
        return "the output contains this topic, but the cluster now denies it, so it is no longer "
               "copied: grant Read on it; if it has been deleted, a narrower pattern ends this "
               "warning";
    if (d->query.topic->error_code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED)
        return "the topic was not read, because the cluster denies it: check its name, and grant "
               "Read on it";
    if (d->query.topic->is_omitted)
        return "the topic was not read, because the cluster does not list it: check its name, and "
               "grant Read on it";
    return krc_topic_is_pending(d->query.topic)
               ? "the topic was not read, because the cluster has not shown its partitions"
               : "the topic was not read, because it does not exist: check its name";
}

static void describe_transaction(const struct krc_ending *end, const struct krc_end_doubt *d,
                                 char *text, size_t size)
{
    char age[64] = "of unknown age";
    long long count = d->high - d->position, minutes = transaction_age_ms(end, d) / MINUTE_MS;
    bool is_hours = minutes >= 120, is_days = minutes >= 48 * 60;
    if (d->first_ms >= 0)
        snprintf(age, sizeof age, "whose first record is %lld %s old",
                 minutes / (is_days    ? 24 * 60
                            : is_hours ? 60
                                       : 1),
                 is_days    ? "days"
                 : is_hours ? "hours"
                            : "minutes");
    snprintf(text, size,
             "reading has stopped at offset %lld, because %lld offset%s behind an open "
             "transaction %s: krc txns shows its producer, and how to end it",
             (long long)d->position, count, count == 1 ? " waits" : "s wait", age);
}

static void warn_of_doubt(const struct krc_ending *end, const struct krc_end_doubt *d)
{
    char text[256];
    bool is_of_topic = d->query.partition < 0;
    if (!is_of_topic)
        describe_transaction(end, d, text, sizeof text);
    struct krc_event warning = krc_note_event(KRC_KIND_END_INCOMPLETE, d->query.topic->name,
                                              is_of_topic ? why_topic_is_left_out(d) : text);
    warning.partition = d->query.partition;
    warning.from = d->position;
    warning.to = d->high;
    end->warn(end->arg, &warning);
}

/* ---- Recording doubts ------------------------------------------------------------------------ */

/* A doubt replaces an earlier one about the same partition.  Without memory, it is reported at once. */
static void add_doubt(struct krc_ending *end, struct krc_end_doubt doubt)
{
    uint64_t key = krc_partition_key(doubt.query.topic, doubt.query.partition);
    struct krc_end_doubt *d = krc_index_find(&end->by_key, key);
    if (d != NULL && d->stable == doubt.stable) {
        if (d->state != DOUBT_SETTLED)
            return;
        doubt.first_ms = d->first_ms;
    }
    if (d != NULL) {
        krc_query_drop(&d->query);
        end->unsettled -= !is_doubt_settled(d);
        doubt.next = d->next;
    } else if ((d = malloc(sizeof *d)) != NULL && krc_index_put(&end->by_key, key, d, NULL) >= 0) {
        doubt.next = end->doubts;
        end->doubts = d;
    } else {
        free(d);
        warn_of_doubt(end, &doubt);
        return;
    }
    *d = doubt;
    end->unsettled++;
}

static void doubt_topic(struct krc_ending *end, struct krc_topic *topic, enum doubt_state state)
{
    if (!topic->is_known)
        add_doubt(end, (struct krc_end_doubt){.state = state,
                                              .query = {.topic = topic, .partition = -1}});
}

void krc_doubt_named_topic(struct krc_ending *end, struct krc_topic *topic)
{
    doubt_topic(end, topic, DOUBT_NAMED_TOPIC);
}

void krc_doubt_former_topic(struct krc_ending *end, struct krc_topic *topic)
{
    doubt_topic(end, topic, DOUBT_FORMER_TOPIC);
}

/* A follower's responses may have older ends than those that the leader has reported at the start. */
void krc_doubt_present_end(struct krc_ending *end, struct krc_source *source, int64_t position,
                           int64_t known_high)
{
    const struct krc_cluster_source *s = krc_cluster_source_of(source);
    const struct krc_partition_fetch *r = s->fetch;
    int64_t stable =
        krc_greatest(r->last_stable_offset, source->until == KRC_PRESENT_END ? s->end : -1);
    int64_t high = krc_greatest(krc_greatest(r->high_watermark, s->end_high), known_high);
    if (krc_reads_committed(source) && stable >= 0 && stable <= position && position < high)
        add_doubt(end,
                  (struct krc_end_doubt){.state = DOUBT_AGE,
                                         .query = {.topic = r->topic, .partition = r->index},
                                         .stable = stable,
                                         .position = position,
                                         .high = high,
                                         .first_ms = NOT_FETCHED,
                                         .confirmed_ms = end->cluster->link.now_ms + CONFIRM_MS});
}

/* ---- Settling them: each function returns the next state ------------------------------------- */

static bool examine_first_batch(const struct krc_partition_query *query,
                                const struct krc_fetch_partition *p)
{
    struct krc_end_doubt *d = (struct krc_end_doubt *)query->examiner;
    struct krc_bytes rest = p->records;
    struct krc_batch_view batch;
    if (!krc_split_off_batch(&rest, &batch))
        return false;
    const struct krc_batch_header *h = &batch.header;
    bool has_own_times = h->timestamp_type == KRC_CREATE_TIME && !h->has_delete_horizon;
    d->first_ms = krc_greatest(has_own_times ? h->base_timestamp : h->max_timestamp, NO_TIMESTAMP);
    return true;
}

/* The requests are sent at round times, so that all partitions share them. */
static enum doubt_state ask_for_stable(struct krc_ending *end, struct krc_end_doubt *d)
{
    int64_t now_ms = end->cluster->link.now_ms;
    d->query.type = KRC_QUERY_OFFSET;
    d->query.timestamp = KRC_TIMESTAMP_LATEST;
    d->query.read_committed = true;
    d->query.position = 0;
    d->sent_ms = now_ms;
    krc_query_ask(&end->cluster->queries, &d->query);
    if (now_ms < d->confirmed_ms) {
        d->sent_ms += CONFIRM_EVERY_MS - now_ms % CONFIRM_EVERY_MS;
        krc_query_put_off(&d->query, d->sent_ms);
    }
    return DOUBT_STABLE;
}

static enum doubt_state settle_age(struct krc_ending *end, struct krc_end_doubt *d)
{
    struct krc_partition_query *q = &d->query;
    bool has_failed = q->state == KRC_QUERY_DONE && q->rc < 0;
    if (d->first_ms == NOT_FETCHED && !has_failed) {
        /* A response may have had no room for this partition. */
        if (q->state == KRC_QUERY_IDLE || q->state == KRC_QUERY_DONE) {
            d->examiner.examine = examine_first_batch;
            q->type = KRC_QUERY_RECORDS;
            q->position = d->stable;
            q->examiner = &d->examiner;
            krc_query_ask(&end->cluster->queries, q);
        }
        return DOUBT_AGE;
    }
    bool is_young = d->first_ms == NO_TIMESTAMP ||
                    (!has_failed && transaction_age_ms(end, d) <= KRC_STUCK_TRANSACTION_MS);
    return is_young ? DOUBT_SETTLED : ask_for_stable(end, d);
}

static enum doubt_state settle_stable(struct krc_ending *end, struct krc_end_doubt *d)
{
    const struct krc_partition_query *q = &d->query;
    if (q->state != KRC_QUERY_DONE)
        return DOUBT_STABLE;
    if (q->rc >= 0 && q->offset != d->stable)
        return DOUBT_SETTLED;
    return q->rc < 0 || d->sent_ms >= d->confirmed_ms ? DOUBT_WARNED : ask_for_stable(end, d);
}

static enum doubt_state settle_doubt(struct krc_ending *end, struct krc_end_doubt *d)
{
    const struct krc_topic *topic = d->query.topic;
    if (d->query.partition >= 0)
        return krc_topic_is_gone(topic) ? DOUBT_SETTLED
               : d->state == DOUBT_AGE  ? settle_age(end, d)
                                        : settle_stable(end, d);
    /* A list of all topics does not tell a denied topic from a deleted one; a request by name does. */
    if (krc_topic_is_pending(topic) || (d->state == DOUBT_FORMER_TOPIC && topic->is_omitted))
        return d->state;
    bool is_left_out =
        !topic->is_known && (d->state == DOUBT_NAMED_TOPIC || krc_topic_is_refused(topic));
    return is_left_out ? DOUBT_WARNED : DOUBT_SETTLED;
}

bool krc_judge_end(struct krc_ending *end)
{
    int64_t now_ms = end->cluster->link.now_ms;
    if (end->began_ms == 0) {
        end->began_ms = end->called_ms = now_ms;
        end->waited_ms = 0;
    }
    end->waited_ms += krc_least(now_ms - end->called_ms, CONFIRM_MS);
    end->called_ms = now_ms;
    bool is_late = end->waited_ms > end->config->api_timeout_ms + CONFIRM_MS;
    for (struct krc_end_doubt *d = end->doubts; d != NULL && end->unsettled > 0; d = d->next) {
        if (is_doubt_settled(d))
            continue;
        enum doubt_state next = settle_doubt(end, d);
        if (is_late && next != DOUBT_SETTLED)
            next = d->state == DOUBT_FORMER_TOPIC && next != DOUBT_WARNED ? DOUBT_SETTLED
                                                                          : DOUBT_WARNED;
        if (next == DOUBT_WARNED)
            warn_of_doubt(end, d);
        d->state = next;
        if (is_doubt_settled(d)) {
            krc_query_drop(&d->query);
            end->unsettled--;
        }
    }
    if (end->unsettled == 0)
        end->began_ms = 0;
    return end->unsettled == 0;
}

void krc_ending_free(struct krc_ending *end)
{
    for (struct krc_end_doubt *d; (d = end->doubts) != NULL; free(d)) {
        end->doubts = d->next;
        krc_query_drop(&d->query);
    }
    krc_index_free(&end->by_key);
    end->unsettled = 0;
    end->began_ms = 0;
}
