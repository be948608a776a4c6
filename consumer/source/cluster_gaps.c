/*
 * Collects the facts about offsets that a broker does not return, and acts on the verdict of
 * offsets/gaps.h.
 */
#include "base/bytes.h"
#include "consumer/source/cluster_facts.h"
#include "consumer/source/cluster_source.h"

static const struct krc_gap_rule *decide(const struct krc_cluster_source *s,
                                         enum krc_gap_place place, unsigned facts)
{
    return krc_gap_decide(place, facts, (enum krc_gap_setting)s->base.config->log_gaps);
}

static bool is_redpanda(const struct krc_cluster_source *s)
{
    return krc_fact_of_vendor(s->fetch->fetching->metadata) == KRC_FACT_REDPANDA;
}

/*
 * Returns what the log shows about a gap at `from`.  The cleaner works from the start of a log, so
 * it has processed all offsets before a trace of compaction.  Only a backup can trust its stored
 * account, because other readers also count unproven gaps as absent.
 */
static unsigned facts_of_log(const struct krc_cluster_source *s, int64_t from)
{
    unsigned reader = krc_fact_of_reader(s->base.config);
    unsigned facts = reader | (is_redpanda(s) ? KRC_FACT_REDPANDA : 0) |
                     (from >= s->gaps.inquiry.cleaned_from ? KRC_FACT_CLEANED : 0);
    if (from < s->gaps.traces_to)
        return facts | KRC_FACT_TRACES;
    bool was_compacted = reader == KRC_FACT_BACKUP && s->base.resumed.absent > 0;
    return facts | (s->gaps.traces_to > 0 || was_compacted ? KRC_FACT_EARLIER_TRACES : 0);
}

static int ask_policy(struct krc_cluster_source *s, krc_error *error)
{
    const struct krc_partition_fetch *r = s->fetch;
    if (!krc_policy_stays_refused(r->topic, s->base.config, r->fetching->link->now_ms))
        return krc_source_ask(s, (struct krc_partition_query){.type = KRC_QUERY_CLEANUP}, error);
    if (r->query.type == KRC_QUERY_CLEANUP)
        krc_query_drop(&s->fetch->query); /* its result must not pass for a new one later */
    return KRC_ANSWERED;
}

/* ---- A gap before a batch -------------------------------------------------------------------- */

/*
 * Counts the transactional producers of a response.  Redpanda begins each transaction with a batch
 * that takes an offset, and that no client sees.
 */
static int count_producers(struct krc_cluster_source *s, struct krc_bytes records, krc_error *error)
{
    enum { PRODUCERS_MAX = 1024 };
    for (struct krc_batch_view batch; krc_split_off_batch(&records, &batch);)
        if (batch.header.transactional && s->gaps.producers.count < PRODUCERS_MAX)
            KRC_TRY(krc_index_put_number(&s->gaps.producers, batch.header.producer_id, 0, error));
    return KRC_OK;
}

/* Examines each buffered response once, because the evidence that explains a gap may follow it. */
static int examine_responses(struct krc_cluster_source *s, krc_error *error)
{
    const struct krc_partition_fetch *r = s->fetch;
    for (int i = 0; i < r->completed_count; i++)
        if (r->completed[i].end > s->gaps.examined_to) {
            if (is_redpanda(s))
                KRC_TRY(count_producers(s, r->completed[i].records, error));
            krc_source_find_traces(s, r->completed[i].records);
            s->gaps.examined_to = r->completed[i].end;
        }
    return KRC_OK;
}

/*
 * Returns the facts about a gap before a batch.  A topic that was compacted at any time may have
 * gaps.  Any policy other than `compact` must have been fetched after the response with the gap,
 * because the policy may have changed.
 */
static unsigned facts_inside(const struct krc_cluster_source *s, int64_t from, int64_t to)
{
    unsigned policy = krc_fact_of_policy(s->fetch->topic);
    bool is_old = policy != KRC_FACT_COMPACT && to > s->gaps.policy_to;
    bool fits = (uint64_t)(to - from) <= s->gaps.producers.count;
    bool is_keyless = s->gaps.inquiry.from == from && s->gaps.inquiry.is_keyless;
    return facts_of_log(s, from) | (is_old ? KRC_FACT_UNASKED : policy) |
           (fits ? KRC_FACT_FENCES : 0) | (is_keyless ? KRC_FACT_KEYLESS : 0);
}

/* Only the topic's first unproven gap gets a warning.  A look-ahead must not use that warning up. */
static void limit_warnings(const struct krc_cluster_source *s, struct krc_item *item)
{
    struct krc_topic *topic = s->fetch->topic;
    item->was_warned =
        s->base.is_look_ahead ? &topic->has_gap_warning_ahead : &topic->has_gap_warning;
    if (*item->was_warned)
        item->why[0] = '\0';
}

int krc_cluster_source_gap(struct krc_source *source, struct krc_item *item, int64_t to,
                           krc_error *error)
{
    struct krc_cluster_source *s = krc_cluster_source_of(source);
    const struct krc_gap_rule *rule;
    item->type = KRC_ITEM_WAIT;
    KRC_TRY(examine_responses(s, error));
    while ((rule = decide(s, KRC_GAP_INSIDE, facts_inside(s, item->from, to)))->verdict ==
           KRC_GAP_ASK) {
        int rc = ask_policy(s, error);
        if (rc <= 0)
            return rc;
        int64_t end = s->fetch->completed[0].end; /* may be below `to` after a corrupt batch */
        s->gaps.policy_to = end > to ? end : to;
    }
    if (rule->verdict == KRC_GAP_UNPROVEN) {
        int rc = krc_source_inquire(s, item->from, error);
        if (rc <= 0)
            return rc;
        rule = decide(s, KRC_GAP_INSIDE, facts_inside(s, item->from, to));
    }
    if (rule->verdict != KRC_GAP_HIDDEN)
        s->fates.gap_end = to;
    krc_pass_gap(item, to, rule, "are missing on", "the broker");
    if (rule->verdict == KRC_GAP_UNPROVEN)
        limit_warnings(s, item);
    return KRC_ANSWERED;
}

/* ---- An empty tail --------------------------------------------------------------------------- */

void krc_source_forget_tail(struct krc_cluster_source *s)
{
    enum krc_tail_step step = s->gaps.tail.step;
    if (step != KRC_TAIL_NONE && step != KRC_TAIL_KNOWN)
        krc_query_drop(&s->fetch->query);
    s->gaps.tail = (struct krc_tail){0};
    s->fetch->tail_advice = NULL;
}

/*
 * Requests cleanup.policy, and then the local log start offset.  Only the leader reports this
 * offset, and a broker that is too old does not report it.  If the policy is refused, the start of
 * the log may show compaction.
 */
static int ask_about_tail(struct krc_cluster_source *s, krc_error *error)
{
    struct krc_tail *tail = &s->gaps.tail;
    if (tail->step == KRC_TAIL_NONE) {
        krc_query_drop(&s->fetch->query); /* the query may have a stale result */
        tail->step = KRC_TAIL_POLICY;
    }
    if (tail->step == KRC_TAIL_POLICY) {
        int rc = ask_policy(s, error);
        if (rc <= 0)
            return rc;
        tail->policy = krc_fact_of_policy(s->fetch->topic);
        tail->step = KRC_TAIL_LOCAL_START;
    }
    if (tail->step == KRC_TAIL_LOCAL_START) {
        tail->local_start = -1;
        int rc = krc_source_ask_offset(s, KRC_TIMESTAMP_EARLIEST_LOCAL, false, &tail->local_start,
                                       error);
        if (rc <= 0 && rc != KRC_E_UNSUPPORTED)
            return rc;
        s->gaps.inquiry.local_start = tail->local_start;
        tail->step = KRC_TAIL_LOG_START;
    }
    if (tail->policy == KRC_FACT_REFUSED && krc_fact_of_reader(s->base.config) == 0 &&
        krc_source_sample_log_start(s, s->fetch->probe.offset) == KRC_NOT_YET)
        return KRC_NOT_YET;
    tail->step = KRC_TAIL_KNOWN;
    return KRC_ANSWERED;
}

static unsigned facts_of_tail(const struct krc_cluster_source *s)
{
    const struct krc_partition_fetch *r = s->fetch;
    const struct krc_probe *probe = &r->probe;
    const struct krc_tail *tail = &s->gaps.tail;
    int32_t leader = krc_partition_info(r->topic, r->index)->leader_id;
    unsigned facts = facts_of_log(s, probe->offset) |
                     (probe->node != leader ? KRC_FACT_FOLLOWER : 0) |
                     (probe->state == KRC_PROBE_THROTTLED ? KRC_FACT_THROTTLED : 0) |
                     (probe->state < KRC_PROBE_SILENT ? KRC_FACT_UNPROBED : 0) |
                     (probe->state < KRC_PROBE_LASTING ? KRC_FACT_RECENT : 0);
    if (tail->step < KRC_TAIL_KNOWN)
        return facts | KRC_FACT_UNASKED;
    return facts | tail->policy | (tail->local_start < 0 ? KRC_FACT_MAYBE_REMOTE : 0) |
           (probe->offset < tail->local_start ? KRC_FACT_REMOTE : 0);
}

/*
 * Finds the leader epoch of the offset before `to`; the leader still knows the epochs of batches
 * that are gone.  tail->epoch is -1 if the leader does not report it.
 */
static int find_tail_epoch(struct krc_cluster_source *s, int64_t to, krc_error *error)
{
    const struct krc_partition_fetch *r = s->fetch;
    struct krc_tail *tail = &s->gaps.tail;
    if (tail->step != KRC_TAIL_EPOCH)
        tail->epoch = krc_partition_info(r->topic, r->index)->leader_epoch;
    tail->step = KRC_TAIL_EPOCH;
    while (tail->epoch > 0) {
        struct krc_partition_query before = {.type = KRC_QUERY_EPOCH_END, .epoch = tail->epoch - 1};
        int rc = krc_source_ask(s, before, error);
        if (rc <= 0 || (r->query.offset >= 0 && r->query.offset < to))
            return rc;
        tail->epoch = r->query.found_epoch <= before.epoch ? r->query.found_epoch : -1;
    }
    return KRC_ANSWERED;
}

static int pass_tail(struct krc_cluster_source *s, struct krc_item *item, int64_t to,
                     const struct krc_gap_rule *rule, krc_error *error)
{
    int rc = find_tail_epoch(s, to, error);
    if (rc <= 0)
        return rc;
    item->epoch = s->gaps.tail.epoch;
    krc_pass_gap(item, to, rule, "are not returned by", krc_fetch_broker(s->fetch));
    s->fates.gap_end = s->fetch->probe.end;
    krc_source_forget_tail(s);
    return KRC_ANSWERED;
}

/*
 * Keeps the position before offsets that cannot be explained.  A later batch would explain them, so
 * the reader waits, and fails only if its end offset is not beyond the visible end of the log.
 */
static int stay_before_tail(struct krc_cluster_source *s, int64_t to,
                            const struct krc_gap_rule *rule, krc_error *error)
{
    struct krc_partition_fetch *r = s->fetch;
    r->tail_advice = rule->why;
    if (s->end > krc_fetch_visible_end(r))
        return KRC_NOT_YET;
    int rc = krc_fail(error, KRC_E_INCOMPLETE,
                      "%s-%d: offsets %lld to %lld were not read, because %s returns no records "
                      "for them: %s",
                      r->topic->name, (int)r->index, (long long)r->probe.offset, (long long)to - 1,
                      krc_fetch_broker(r), rule->why);
    krc_error_at(error, r->topic->name, r->index, r->probe.offset, -1);
    return rc;
}

/* The facts about the missing offsets are requested again after each stage of the probe (probe.h),
 * so that they are never stale. */
int krc_cluster_source_tail(struct krc_cluster_source *s, struct krc_item *item, krc_error *error)
{
    const struct krc_probe *probe = &s->fetch->probe;
    const struct krc_gap_rule *rule;
    if (s->gaps.tail.stage != probe->stage)
        krc_source_forget_tail(s);
    s->gaps.tail.stage = probe->stage;
    while ((rule = decide(s, KRC_GAP_TAIL, facts_of_tail(s)))->verdict == KRC_GAP_ASK) {
        int rc = ask_about_tail(s, error);
        if (rc <= 0)
            return rc;
    }
    int64_t to = krc_least(probe->end, s->end);
    switch (rule->verdict) {
    case KRC_GAP_WAIT:
        return KRC_NOT_YET;
    case KRC_GAP_UNKNOWN:
        return stay_before_tail(s, to, rule, error);
    default:
        return pass_tail(s, item, to, rule, error);
    }
}
