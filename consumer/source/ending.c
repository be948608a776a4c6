/* Settles the doubts about a run's end, and reports what it has left out. */
#include "consumer/source/ending.h"

#include <stdio.h>
#include <stdlib.h>

#include "consumer/source/cluster_source.h"

enum {
    LOOK_EVERY_MS = 250,
    LONGEST_STEP_MS = 1000,
    LAGGING_BROKER_MS = 10000, /* a broker that has just started may not know a topic yet */
};

enum doubt_subject { DOUBT_UNLISTED, DOUBT_MATCHED, DOUBT_NAMED, DOUBT_TRANSACTION };
enum doubt_verdict { VERDICT_OPEN, VERDICT_HARMLESS, VERDICT_LEFT_OUT };

struct krc_end_doubt {
    struct krc_end_doubt *next;
    enum doubt_subject subject;
    enum doubt_verdict verdict;
    struct krc_topic *topic;
    int32_t partition; /* -1 for a doubt about a whole topic */
    int64_t position;  /* where the transaction has stopped the reader */
    struct krc_stuck_search search;
    char text[512]; /* the message for an unlisted topic */
};

void krc_ending_init(struct krc_ending *end, struct krc_cluster *cluster, const krc_config *config,
                     void (*report)(void *arg, const struct krc_event *cause), void *arg)
{
    *end = (struct krc_ending){cluster, config, report, arg,
                               .clock.timeout_ms = config->api_timeout_ms};
}

bool krc_is_absent(const struct krc_topic *topic, int32_t partition)
{
    return !topic->is_known || krc_topic_is_gone(topic) ||
           (partition >= 0 && (krc_partition_info(topic, partition) == NULL ||
                               krc_partition_is_gone(topic, partition)));
}

/* ---- Reports --------------------------------------------------------------------------------- */

static const char *why_named_is_left_out(const struct krc_end_doubt *d)
{
    if (d->partition >= 0)
        return "the partition was not read, because it does not exist: check its number";
    if (d->topic->error_code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED)
        return "the topic was not read, because the cluster denies it: check its name, and grant "
               "Read on it";
    if (d->topic->is_known)
        return "the topic was not read to its end, because it has been deleted";
    if (d->topic->is_omitted)
        return "the topic was not read, because the cluster does not list it: check its name, and "
               "grant Read on it";
    return krc_topic_is_pending(d->topic)
               ? "the topic was not read, because the cluster has not shown its partitions"
               : "the topic was not read, because it does not exist: check its name";
}

static void report_doubt(const struct krc_ending *end, const struct krc_end_doubt *d)
{
    struct krc_event cause = krc_note_event(KRC_KIND_END_INCOMPLETE, d->topic->name, "");
    cause.partition = d->partition;
    if (d->subject == DOUBT_TRANSACTION)
        cause = krc_stuck_search_note(&d->search, d->position);
    else
        snprintf(cause.message, sizeof cause.message, "%s",
                 d->subject == DOUBT_UNLISTED ? d->text : why_named_is_left_out(d));
    end->report(end->arg, &cause);
}

static void report_unmatched(const struct krc_ending *end)
{
    struct krc_event cause = krc_note_event(KRC_KIND_END_INCOMPLETE, "",
                                            "no topic matches the pattern: check it, and grant "
                                            "Read on the topics that it should match");
    end->report(end->arg, &cause);
}

void krc_shortfall_add(struct krc_shortfall *shortfall, const struct krc_event *cause)
{
    char place[300] = "";
    if (shortfall->causes++ > 0)
        return;
    if (cause->partition >= 0)
        snprintf(place, sizeof place, "%s-%d: ", cause->topic, (int)cause->partition);
    else if (cause->topic[0] != '\0')
        snprintf(place, sizeof place, "%s: ", cause->topic);
    (void)krc_fail(&shortfall->first, KRC_E_INCOMPLETE, "%s%s", place, cause->message);
    krc_error_at(&shortfall->first, cause->topic, cause->partition,
                 cause->to > cause->from ? cause->from : -1, -1);
}

int krc_shortfall_take(struct krc_shortfall *shortfall, krc_error *error)
{
    const krc_error *first = &shortfall->first;
    char others[48] = "";
    if (shortfall->causes == 0)
        return KRC_OK;
    if (shortfall->causes > 1)
        snprintf(others, sizeof others, " in %zu places, such as", shortfall->causes);
    shortfall->causes = 0;
    int rc =
        krc_fail(error, KRC_E_INCOMPLETE, "records are left out%s: %.900s", others, first->message);
    krc_error_at(error, first->topic, first->partition, first->offset, -1);
    return krc_error_set_kind(KRC_KIND_END_INCOMPLETE, rc, error);
}

/* ---- Recording doubts ------------------------------------------------------------------------ */

static struct krc_end_doubt *find_doubt(const struct krc_ending *end, const struct krc_topic *topic,
                                        int32_t partition)
{
    return krc_index_find(&end->by_key, krc_partition_key(topic, partition));
}

/* A doubt replaces an earlier one about the same partition.  Without memory, it is reported at once. */
static void add_doubt(struct krc_ending *end, struct krc_end_doubt doubt)
{
    uint64_t key = krc_partition_key(doubt.topic, doubt.partition);
    struct krc_end_doubt *d = krc_index_find(&end->by_key, key);
    if (d != NULL) {
        krc_query_drop(&d->search.query);
        end->unsettled -= d->verdict == VERDICT_OPEN;
        doubt.next = d->next;
    } else if ((d = malloc(sizeof *d)) != NULL && krc_index_put(&end->by_key, key, d, NULL) >= 0) {
        doubt.next = end->doubts;
        end->doubts = d;
    } else {
        free(d);
        report_doubt(end, &doubt);
        return;
    }
    *d = doubt;
    end->unsettled++;
}

void krc_doubt_named(struct krc_ending *end, struct krc_topic *topic, int32_t partition)
{
    if (krc_is_absent(topic, partition))
        add_doubt(end,
                  (struct krc_end_doubt){.subject = DOUBT_NAMED,
                                         .topic = topic,
                                         .partition = krc_is_absent(topic, -1) ? -1 : partition});
}

void krc_doubt_matched(struct krc_ending *end, struct krc_topic *topic)
{
    if (krc_is_absent(topic, -1) && find_doubt(end, topic, -1) == NULL)
        add_doubt(
            end, (struct krc_end_doubt){.subject = DOUBT_MATCHED, .topic = topic, .partition = -1});
}

void krc_doubt_unassigned(struct krc_ending *end, struct krc_topic *topic)
{
    end->awaited_generation = end->cluster->metadata.generation + 1;
    krc_metadata_want(&end->cluster->metadata);
    add_doubt(end, (struct krc_end_doubt){.subject = DOUBT_NAMED, .topic = topic, .partition = -1});
}

bool krc_has_asked_about(const struct krc_ending *end, const struct krc_topic *topic)
{
    const struct krc_end_doubt *d = find_doubt(end, topic, -1);
    return d != NULL && (d->verdict == VERDICT_OPEN ||
                         (d->subject == DOUBT_UNLISTED && d->verdict == VERDICT_HARMLESS));
}

/* A list of all topics does not tell a denied topic from a deleted one; a request by name does. */
void krc_doubt_unlisted(struct krc_ending *end, struct krc_topic *topic, const char *text)
{
    struct krc_metadata *metadata = &end->cluster->metadata;
    struct krc_end_doubt doubt = {.subject = DOUBT_UNLISTED, .topic = topic, .partition = -1};
    snprintf(doubt.text, sizeof doubt.text, "%s", text);
    topic->is_probed = true;
    end->asks_by_name |= metadata->all_wanted;
    metadata->all_wanted = false;
    krc_metadata_want(metadata);
    add_doubt(end, doubt);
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
    if (!krc_reads_committed(source) || stable < 0 || stable > position || position >= high)
        return;
    struct krc_stuck_search search =
        krc_stuck_search_at(&end->cluster->queries, end->config, r->topic, r->index, stable, high);
    const struct krc_end_doubt *d = find_doubt(end, r->topic, r->index);
    if (d != NULL && d->search.step == KRC_STUCK_PROVEN && d->search.stable == stable)
        search.deadline_ms = d->search.deadline_ms; /* it has had its time to end */
    add_doubt(end, (struct krc_end_doubt){.subject = DOUBT_TRANSACTION,
                                          .topic = r->topic,
                                          .partition = r->index,
                                          .position = position,
                                          .search = search});
}

/* For an end offset or an end time, the source has had to settle the doubt before it could end. */
void krc_doubt_end(struct krc_ending *end, struct krc_source *source, int64_t position)
{
    struct krc_event cause;
    if (!source->has_judged_end || source->is_sated)
        return;
    if (source->until == KRC_PRESENT_END)
        krc_doubt_present_end(end, source, position, 0);
    else if (krc_source_ends_short(krc_cluster_source_of(source), position, &cause))
        end->report(end->arg, &cause);
}

/* ---- Settling them --------------------------------------------------------------------------- */

static enum doubt_verdict judge_transaction(const struct krc_ending *end, struct krc_end_doubt *d)
{
    if (krc_topic_is_gone(d->topic))
        return VERDICT_HARMLESS;
    if (krc_stuck_search_advance(&d->search))
        return d->search.step == KRC_STUCK_PROVEN ? VERDICT_LEFT_OUT : VERDICT_HARMLESS;
    int64_t wait_ms = d->search.deadline_ms != 0 ? end->config->window_wait_ms : 0;
    return end->waited_ms > end->config->api_timeout_ms + wait_ms ? VERDICT_LEFT_OUT : VERDICT_OPEN;
}

static enum doubt_verdict judge_unlisted(const struct krc_ending *end,
                                         const struct krc_end_doubt *d)
{
    bool is_unanswered = krc_topic_is_pending(d->topic) || d->topic->is_omitted;
    if (is_unanswered && end->waited_ms <= end->config->api_timeout_ms)
        return VERDICT_OPEN;
    d->topic->is_wanted = d->topic->is_probed = false;
    return krc_topic_is_refused(d->topic) ? VERDICT_LEFT_OUT : VERDICT_HARMLESS;
}

/* A run that has read other topics does not wait for one that the cluster has never shown. */
static enum doubt_verdict judge_absent(const struct krc_ending *end, const struct krc_end_doubt *d)
{
    int64_t wait_ms = end->config->api_timeout_ms;
    if (end->cluster->metadata.generation < end->awaited_generation && end->waited_ms < wait_ms)
        return VERDICT_OPEN;
    if (!krc_is_absent(d->topic, d->partition))
        return VERDICT_HARMLESS;
    if (!end->has_nothing_else && !krc_topic_is_pending(d->topic))
        wait_ms = d->topic->is_known ? krc_least(wait_ms, LAGGING_BROKER_MS) : 0;
    if (end->waited_ms < wait_ms)
        return VERDICT_OPEN;
    return d->subject == DOUBT_NAMED ? VERDICT_LEFT_OUT : VERDICT_HARMLESS;
}

static void settle(struct krc_ending *end, struct krc_end_doubt *d, enum doubt_verdict verdict)
{
    d->verdict = verdict;
    krc_query_drop(&d->search.query);
    end->unsettled--;
    if (verdict == VERDICT_LEFT_OUT)
        report_doubt(end, d);
}

static void stop_waiting(struct krc_ending *end)
{
    end->cluster->metadata.all_wanted |= end->asks_by_name;
    end->cluster->end_alarm_ms = end->began_ms = 0;
    end->asks_by_name = end->awaits_match = false;
    krc_restart_wait(end);
}

bool krc_judge_end(struct krc_ending *end)
{
    int64_t now_ms = end->cluster->link.now_ms;
    if (end->began_ms == 0) {
        end->began_ms = end->called_ms = now_ms;
        end->waited_ms = 0;
    }
    end->waited_ms += krc_least(now_ms - end->called_ms, LONGEST_STEP_MS);
    end->called_ms = now_ms;
    end->cluster->end_alarm_ms = now_ms + LOOK_EVERY_MS;
    for (struct krc_end_doubt *d = end->doubts; d != NULL && end->unsettled > 0; d = d->next) {
        if (d->verdict != VERDICT_OPEN)
            continue;
        enum doubt_verdict verdict = d->subject == DOUBT_TRANSACTION ? judge_transaction(end, d)
                                     : d->subject == DOUBT_UNLISTED  ? judge_unlisted(end, d)
                                                                     : judge_absent(end, d);
        if (verdict != VERDICT_OPEN)
            settle(end, d, verdict);
    }
    if (end->unsettled > 0 || (end->awaits_match && end->waited_ms < end->config->api_timeout_ms))
        return false;
    if (end->awaits_match)
        report_unmatched(end);
    stop_waiting(end);
    return true;
}

void krc_ending_interrupt(struct krc_ending *end)
{
    if (end->began_ms == 0)
        return;
    for (struct krc_end_doubt *d = end->doubts; d != NULL; d = d->next)
        if (d->verdict == VERDICT_OPEN && d->subject != DOUBT_TRANSACTION) {
            d->subject = DOUBT_MATCHED; /* nothing is known about it yet */
            settle(end, d, VERDICT_HARMLESS);
        }
    stop_waiting(end);
}

void krc_ending_free(struct krc_ending *end)
{
    krc_ending_interrupt(end);
    for (struct krc_end_doubt *d; (d = end->doubts) != NULL; free(d)) {
        end->doubts = d->next;
        krc_query_drop(&d->search.query);
    }
    krc_index_free(&end->by_key);
    end->unsettled = 0;
}
