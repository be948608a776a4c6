/*
 * Explains why sessions and partitions make no progress.
 */
#include "kafka/cluster/fetch/stalled.h"

#include <stdio.h>
#include <string.h>

#include "kafka/cluster/fetch/request.h"
#include "kafka/cluster/fetch/session.h"

static void look_at_session(struct krc_stall_scan *scan, struct krc_session *session,
                            const struct krc_node *node)
{
    char name[240];
    bool is_throttled = session->is_throttled && session->sizing.fetchable_count > 0;
    if ((session->error_code == 0 && !is_throttled) || node == NULL) {
        krc_stall_clear(scan, &session->stall);
        return;
    }
    krc_node_name(node, name, sizeof name);
    if (session->error_code == 0) {
        krc_stall_found(scan, &session->stall, "", "%s: fetches are throttled: a quota is exceeded",
                        name);
        return;
    }
    krc_stall_found(scan, &session->stall, "", "%s: Fetch failed: %s (%s)", name,
                    krc_kafka_error_name(session->error_code),
                    krc_kafka_error_text(session->error_code));
}

/* ---- Partitions ----------------------------------------------------------------------------- */

/* Why a partition makes no progress. */
enum cause {
    NOTHING,
    NO_LEADER,
    NO_REPLICA,
    NO_RESULT,
    DOUBTED,
    OLDER_RECORDS,
    NO_RECORDS,
    EARLIER_END,
    FETCH_ERROR,
    QUERY_ERROR
};

static const char *const cause_texts[] = {
    [NO_LEADER] = "no leader",
    [NO_REPLICA] = "the broker names a replica to read from that krc cannot use",
    [NO_RESULT] = "the broker responds to an offset query without a result",
    [DOUBTED] = ("the leader is behind the position; asking the other replicas whether there is a "
                 "new leader"),
    [OLDER_RECORDS] = "the broker returns only records before the position",
    [NO_RECORDS] = "the broker returns no records, but its log ends later",
    [EARLIER_END] = "the broker's log ends before the end that the leader has reported",
};

/* Returns whether the partition has no known leader.  If no broker can be reached, all brokers are
 * removed, so an empty broker list says nothing about leaders. */
static bool lacks_leader(struct krc_nodes *nodes, const struct krc_partition_info *p)
{
    return p->leader_id < 0 || (nodes->count > 0 && krc_node_find(nodes, p->leader_id) == NULL);
}

static enum cause cause_of(const struct krc_partition_fetch *r, int16_t *code)
{
    const struct krc_partition_info *p = krc_partition_info(r->topic, r->index);
    bool asks = (r->query.state == KRC_QUERY_OPEN && !r->query.is_put_off) ||
                r->query.state == KRC_QUERY_SENT;
    *code = 0;
    if (r->rc < 0 || r->paused || (r->wanted < 0 && !asks))
        return NOTHING;
    if (p != NULL && lacks_leader(r->fetching->nodes, p))
        return NO_LEADER;
    if (asks && r->query.is_doubted)
        return DOUBTED;
    asks &= r->query.last_error != 0 || r->last_error != KRC_KAFKA_OFFSET_OUT_OF_RANGE;
    *code = asks ? r->query.last_error : r->last_error;
    if (*code == KRC_KAFKA_UNSTABLE_OFFSET_COMMIT)
        return NOTHING; /* committed_query.c reports this case */
    if (*code != 0)
        return asks ? QUERY_ERROR : FETCH_ERROR;
    if (asks && r->query.had_response)
        return r->query.type == KRC_QUERY_RECORDS ? NO_RECORDS : NO_RESULT;
    if (r->is_misdirected)
        return NO_REPLICA;
    enum krc_probe_state probe =
        r->completed_count == 0 ? krc_probe_at(&r->probe, r->wanted) : KRC_PROBE_NONE;
    if (probe >= KRC_PROBE_SILENT)
        return NO_RECORDS;
    if (probe == KRC_PROBE_AT_END && r->end_kind == KRC_END_REPORTED && r->probe.end >= 0)
        return EARLIER_END;
    return r->gets_older ? OLDER_RECORDS : NOTHING;
}

/* A list for a message such as "partitions 0, 2, 5 and 3 more". */
struct partitions {
    char text[80];
    int count;
    const char *advice; /* advice that applies to one of the partitions, or NULL */
};

static void add_partition(struct partitions *list, int32_t index)
{
    size_t len = strlen(list->text);
    if (list->count++ < 3)
        snprintf(list->text + len, sizeof list->text - len, "%s%d", len > 0 ? ", " : "",
                 (int)index);
}

static void end_partitions(struct partitions *list)
{
    size_t len = strlen(list->text);
    if (list->count > 3)
        snprintf(list->text + len, sizeof list->text - len, " and %d more", list->count - 3);
}

static void report_partitions(struct krc_stall_scan *scan, struct krc_topic *topic,
                              enum cause cause, int16_t code, const struct partitions *list)
{
    const char *plural = list->count > 1 ? "s" : "";
    if (code == 0)
        krc_stall_found(scan, &topic->stall, topic->name, "partition%s %s: %s%s%s", plural,
                        list->text, cause_texts[cause], list->advice != NULL ? "; " : "",
                        list->advice != NULL ? list->advice : "");
    else
        krc_stall_found(scan, &topic->stall, topic->name, "partition%s %s: %s failed: %s (%s)",
                        plural, list->text, cause == FETCH_ERROR ? "Fetch" : "a query",
                        krc_kafka_error_name(code), krc_kafka_error_text(code));
}

/* Reports one sentence for the topic, which lists the partitions that share the first cause
 * found. */
static void look_at_topic(const struct krc_fetching *fetching, struct krc_stall_scan *scan,
                          struct krc_topic *topic)
{
    struct partitions list = {.text = ""};
    enum cause cause = NOTHING, its;
    int16_t code = 0, its_code = 0;
    for (int32_t i = 0; i < topic->partition_count; i++) {
        const struct krc_partition_fetch *r =
            topic->partitions[i].is_read ? krc_fetch_find(fetching, topic, i) : NULL;
        its = r == NULL ? NOTHING : cause_of(r, &its_code);
        if (cause == NOTHING && its != NOTHING) {
            cause = its;
            code = its_code;
        }
        if (its != NOTHING && its == cause && its_code == code)
            add_partition(&list, i);
        if (its == NO_RECORDS && cause == NO_RECORDS && list.advice == NULL)
            list.advice = krc_fetch_is_remote(r) ? KRC_SLOW_REMOTE_ADVICE : r->tail_advice;
    }
    end_partitions(&list);
    if (cause == NOTHING)
        krc_stall_clear(scan, &topic->stall);
    else
        report_partitions(scan, topic, cause, code, &list);
}

/* Returns true once, when an open transaction has kept records from the reader for half a minute.  A long
 * transaction is not an error, so only the reader's judge can decide on a warning. */
static bool track_blocking(struct krc_partition_fetch *r, int64_t now_ms)
{
    enum { HALF_A_MINUTE_MS = 30000 };
    int64_t stable = r->last_stable_offset, blocked_ms = now_ms - r->blocked_since_ms;
    if (r->paused || stable < 0 || r->wanted < stable || r->wanted >= r->until ||
        r->high_watermark <= r->wanted) {
        r->blocked_since_ms = 0;
        r->blocked = KRC_BLOCKED_BRIEFLY;
    } else if (r->blocked_since_ms == 0 || r->blocked_at != stable) {
        r->blocked_at = stable;
        r->blocked_since_ms = now_ms;
        r->blocked = KRC_BLOCKED_BRIEFLY;
    } else if (r->blocked == KRC_BLOCKED_BRIEFLY && blocked_ms >= HALF_A_MINUTE_MS) {
        r->blocked = KRC_BLOCKED_NOTED;
        return true;
    } else if (r->blocked == KRC_BLOCKED_NOTED &&
               blocked_ms > r->fetching->link->settings.transaction_stuck_ms) {
        r->blocked = KRC_BLOCKED_LONG;
        krc_fetch_ready(r);
    }
    return false;
}

/* One note names the first partition, because a transaction may block thousands. */
static void look_for_transactions(const struct krc_fetching *fetching)
{
    const struct krc_partition_fetch *first = NULL;
    char text[320], others[48] = "";
    int count = 0;
    for (struct krc_partition_fetch *r = fetching->list; r != NULL; r = r->next)
        if (track_blocking(r, fetching->link->now_ms) && count++ == 0)
            first = r;
    if (first == NULL)
        return;
    if (count > 1)
        snprintf(others, sizeof others, " (%d partitions are blocked)", count);
    snprintf(text, sizeof text,
             "partition %d: an open transaction has blocked offsets %lld to %lld for half a "
             "minute%s: reading goes on when it ends; krc txns shows its producer",
             (int)first->index, (long long)first->wanted, (long long)first->high_watermark - 1,
             others);
    krc_note(fetching->link, KRC_KIND_OPEN_TRANSACTION, first->topic->name, text);
}

static void look_at_memory(struct krc_fetching *fetching, struct krc_stall_scan *scan)
{
    const struct krc_session *s = fetching->sessions;
    while (s != NULL && !krc_session_lacks_memory(s))
        s = s->next;
    if (s == NULL) {
        krc_stall_clear(scan, &fetching->full);
        return;
    }
    scan->kind = KRC_KIND_BUFFER_FULL;
    krc_stall_found(scan, &fetching->full, "",
                    "nothing is fetched: unreleased batches hold %zu bytes; release some, or raise "
                    "buffered.max.bytes (%lld)",
                    fetching->link->frames->held,
                    (long long)fetching->link->settings.buffered_max_bytes);
    scan->kind = KRC_KIND_STALLED;
}

void krc_fetching_look(struct krc_fetching *fetching, struct krc_stall_scan *scan)
{
    look_at_memory(fetching, scan);
    if (scan->text == NULL && fetching->link->settings.read_committed)
        look_for_transactions(fetching);
    for (struct krc_session *s = fetching->sessions; s != NULL; s = s->next) {
        const struct krc_node *node = krc_node_find(fetching->nodes, s->node_id);
        look_at_session(scan, s, node);
        if (s->remote.lane != NULL)
            look_at_session(scan, s->remote.lane, node);
    }
    for (size_t i = 0; i < fetching->metadata->count; i++)
        if (fetching->metadata->list[i]->read_count > 0)
            look_at_topic(fetching, scan, fetching->metadata->list[i]);
}
