/*
 * Collects the evidence about an open transaction.  A consumer's permissions allow all requests to the
 * partition's leader.  The coordinators are asked only about a transaction that would otherwise be stuck.
 * A request that fails proves nothing, so the search takes its next step.
 */
#include "consumer/source/stuck_search.h"

#include <stdio.h>
#include <string.h>

#include "base/kind.h"

enum { WATCH_EVERY_MS = 250, NOTE_AFTER_MS = 2000 };

static int64_t utc_ms(const struct krc_stuck_search *s)
{
    return s->queries->link->now_ms + s->queries->link->utc_offset_ms;
}

static bool examine_behind(const struct krc_partition_query *query,
                           const struct krc_fetch_partition *p)
{
    struct krc_txn_evidence *e = &((struct krc_stuck_search *)query->examiner)->evidence;
    struct krc_batch_view batch;
    /* The log may have been truncated, or its end may not be known yet. */
    if ((p->records.len == 0 || e->end == INT64_MAX) && p->high_watermark >= 0)
        e->end = krc_least(e->end, p->high_watermark);
    for (struct krc_bytes rest = p->records;
         krc_evidence_needs_more(e) && krc_split_off_batch(&rest, &batch);)
        krc_evidence_add(e, &batch.header);
    return e->next > query->position || e->next >= e->end;
}

struct krc_stuck_search krc_stuck_search_at(struct krc_queries *queries, const krc_config *config,
                                            struct krc_topic *topic, int32_t partition,
                                            int64_t stable, int64_t high)
{
    return (struct krc_stuck_search){.examiner.examine = examine_behind,
                                     .queries = queries,
                                     .config = config,
                                     .query = {.topic = topic, .partition = partition},
                                     .stable = stable,
                                     .began_ms = queries->link->now_ms,
                                     .evidence = krc_evidence_between(stable, high)};
}

/* ---- Requests: each function returns the step that waits for the response --------------------- */

static enum krc_stuck_step ask_for_batches(struct krc_stuck_search *s)
{
    s->query.type = KRC_QUERY_RECORDS;
    s->query.read_committed = false;
    s->query.position = s->evidence.next;
    s->query.examiner = &s->examiner;
    krc_query_ask(s->queries, &s->query);
    return KRC_STUCK_EXAMINING;
}

static void ask_for_offset(struct krc_stuck_search *s, int64_t timestamp)
{
    s->query.type = KRC_QUERY_OFFSET;
    s->query.timestamp = timestamp;
    s->query.read_committed = !s->needs_only_age;
    s->query.position = 0;
    krc_query_ask(s->queries, &s->query);
}

static enum krc_stuck_step ask_for_recent(struct krc_stuck_search *s)
{
    ask_for_offset(s, krc_greatest(0, utc_ms(s) - s->config->transaction_stuck_ms));
    return KRC_STUCK_DATING;
}

/* While it waits, the requests are sent at round times, so that all partitions share them. */
static enum krc_stuck_step ask_for_stable(struct krc_stuck_search *s, enum krc_stuck_step step)
{
    if (s->needs_only_age)
        return KRC_STUCK_PROVEN;
    s->sent_ms = s->queries->link->now_ms;
    ask_for_offset(s, KRC_TIMESTAMP_LATEST);
    if (s->sent_ms < s->deadline_ms || step == KRC_STUCK_ASKING) {
        s->sent_ms += WATCH_EVERY_MS - s->sent_ms % WATCH_EVERY_MS;
        krc_query_put_off(&s->query, s->sent_ms);
    }
    return step;
}

/* ---- Responses: each function returns the next step ------------------------------------------- */

/* An old marker may be the transaction's own, so even a proof needs a look at the last stable offset. */
static enum krc_stuck_step take_batches(struct krc_stuck_search *s)
{
    if (krc_evidence_needs_more(&s->evidence) && s->query.rc >= 0)
        return ask_for_batches(s);
    enum krc_txn_age age =
        krc_evidence_age(&s->evidence, utc_ms(s), s->config->transaction_stuck_ms);
    if (age == KRC_TXN_YOUNG || (krc_evidence_hides_nothing(&s->evidence) && !s->needs_offsets))
        return KRC_STUCK_HARMLESS;
    return age == KRC_TXN_STUCK ? ask_for_stable(s, KRC_STUCK_WATCHING) : ask_for_recent(s);
}

static enum krc_stuck_step take_recent(struct krc_stuck_search *s)
{
    const struct krc_partition_query *q = &s->query;
    bool precedes = q->rc >= 0 && q->offset >= 0 && (q->read_committed || q->offset < s->stable);
    if (precedes && !krc_timestamp_is_future(q->found_timestamp, utc_ms(s)))
        return KRC_STUCK_HARMLESS;
    if (!s->evidence.reads_on && !s->needs_offsets) { /* it may be a backfill's first transaction */
        s->evidence.reads_on = true;
        if (krc_evidence_needs_more(&s->evidence))
            return ask_for_batches(s);
    }
    if (s->deadline_ms == 0)
        s->deadline_ms = s->queries->link->now_ms + s->config->window_wait_ms;
    return ask_for_stable(s, KRC_STUCK_WATCHING);
}

/* One note stands for all partitions that wait. */
static void note_waiting(const struct krc_stuck_search *s)
{
    int64_t now_ms = s->queries->link->now_ms, left_ms = s->deadline_ms - now_ms;
    char text[160];
    if (now_ms < s->queries->search_note_ms || s->config->window_wait_ms - left_ms < NOTE_AFTER_MS)
        return;
    s->queries->search_note_ms = s->deadline_ms + NOTE_AFTER_MS;
    snprintf(
        text, sizeof text,
        "partition %d: waiting up to %lld s to see whether the open transaction at offset %lld "
        "ends",
        (int)s->query.partition, (long long)(left_ms + 999) / 1000, (long long)s->stable);
    krc_note(s->queries->link, KRC_KIND_OPEN_TRANSACTION, s->query.topic->name, text);
}

/* A run waits default.api.timeout.ms for its verdict, so the coordinators get only half of that. */
static enum krc_stuck_step consult_coordinators(struct krc_stuck_search *s)
{
    const struct krc_txn_question question = {s->evidence.producer_id, s->query.topic,
                                              s->query.partition, s->began_ms,
                                              s->config->api_timeout_ms / 2};
    struct krc_txn_report report = krc_look_up_transaction(&s->queries->transactions, &question);
    if (krc_is_within_timeout(&s->evidence, &report, utc_ms(s)))
        return KRC_STUCK_HARMLESS;
    s->is_unlisted = report.state == KRC_TXN_REPORT_UNLISTED;
    return ask_for_stable(s, report.state == KRC_TXN_REPORT_PENDING ? KRC_STUCK_ASKING
                                                                    : KRC_STUCK_RECHECKING);
}

static enum krc_stuck_step take_stable(struct krc_stuck_search *s)
{
    if (s->query.rc >= 0 && s->query.offset != s->stable)
        return KRC_STUCK_HARMLESS;
    if (s->query.rc >= 0 && s->sent_ms < s->deadline_ms && s->step == KRC_STUCK_WATCHING) {
        note_waiting(s);
        return ask_for_stable(s, KRC_STUCK_WATCHING);
    }
    return s->step == KRC_STUCK_RECHECKING || s->evidence.producer_id < 0 ? KRC_STUCK_PROVEN
                                                                          : consult_coordinators(s);
}

bool krc_stuck_search_advance(struct krc_stuck_search *s)
{
    if (s->step < KRC_STUCK_HARMLESS &&
        (s->query.state == KRC_QUERY_IDLE || s->query.state == KRC_QUERY_DONE))
        s->step = s->step == KRC_STUCK_EXAMINING ? take_batches(s)
                  : s->step == KRC_STUCK_DATING  ? take_recent(s)
                                                 : take_stable(s);
    return s->step >= KRC_STUCK_HARMLESS;
}

struct krc_event krc_stuck_search_note(const struct krc_stuck_search *s, int64_t position)
{
    struct krc_event note = krc_note_event(KRC_KIND_END_INCOMPLETE, s->query.topic->name, "");
    note.partition = s->query.partition;
    note.from = position;
    note.to = s->evidence.end;
    if (s->step == KRC_STUCK_PROVEN)
        krc_describe_stuck(&s->evidence, position, utc_ms(s), note.message, sizeof note.message);
    else
        snprintf(note.message, sizeof note.message,
                 "reading has stopped at an open transaction at offset %lld, and the brokers did "
                 "not respond when krc asked whether it is stuck: try again",
                 (long long)position);
    size_t len = strlen(note.message);
    if (s->step == KRC_STUCK_PROVEN && s->is_unlisted)
        snprintf(note.message + len, sizeof note.message - len,
                 "; if its timeout is that long, grant Describe on its transactional id");
    return note;
}
