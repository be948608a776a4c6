/* Decides when a run with an end has waited long enough for its cluster (consumer/source/ending.h). */
#include <stdio.h>

#include "consumer/source/cluster_source.h"
#include "consumer/source/ending.h"
#include "kafka/cluster/cluster.h"
#include "kafka/cluster/fetch/session.h"

enum {
    TIMEOUTS_WITHOUT_PROGRESS = 5, /* long enough for the restart of a partition's only broker */
    STEPS_PER_TIMEOUT = 50,
    SHORTEST_STEP_MS = 20,
    LONGEST_STEP_MS = 1000,
};

/* ---- Waits that are no fault of the cluster -------------------------------------------------- */

/* The leader responds, and has no more records. */
static bool is_caught_up(const struct krc_partition_fetch *r)
{
    const struct krc_session *s = r->session;
    int64_t end = krc_fetch_visible_end(r);
    if (s == NULL || r->last_error != 0 || end < 0 || r->wanted < end)
        return false;
    return !s->in_flight ||
           r->fetching->link->now_ms < s->sent_at_ms + s->wait_ms + KRC_CONN_PATIENCE_MS;
}

/* An open transaction hides records from before the end time, and window.wait.ms limits that wait. */
static bool awaits_hidden_records(const struct krc_cluster_source *s)
{
    return s->unstable.search != NULL && s->fetch->fetching->link->now_ms < s->unstable.deadline_ms;
}

/* The application holds so many batches that nothing is fetched. */
static bool lacks_memory(const struct krc_fetching *fetching)
{
    for (const struct krc_session *s = fetching->sessions; s != NULL; s = s->next)
        if (krc_session_lacks_memory(s))
            return true;
    return false;
}

/* The coordinator responds, but waits for other members.  It has its own limit for them. */
static bool awaits_rebalance(const struct krc_cluster *cluster)
{
    const struct krc_membership *member = cluster->member;
    if (member == NULL || member->last_error != 0 || member->unresolved > 0)
        return false;
    const struct krc_node *node = krc_node_find(&cluster->nodes, member->coordinator->node_id);
    const struct krc_conn *conn = node != NULL ? node->conns[KRC_FOR_GROUP] : NULL;
    return conn != NULL && conn->state == KRC_CONN_READY && !krc_conn_is_overdue(conn);
}

static bool is_excused(const struct krc_cluster *cluster, const struct krc_wait *wait)
{
    if (wait->is_endless || wait->awaits_producers || lacks_memory(&cluster->fetching))
        return true;
    return wait->partitions == 0 && (!wait->awaits_partitions || awaits_rebalance(cluster));
}

/* ---- The clock ------------------------------------------------------------------------------- */

void krc_wait_for_partition(struct krc_wait *wait, const struct krc_topic_partition *place,
                            struct krc_source *source, int64_t until)
{
    wait->first = wait->partitions++ == 0 ? place : wait->first;
    wait->is_endless |= until == KRC_NO_END;
    if (source == NULL)
        return;
    const struct krc_cluster_source *s = krc_cluster_source_of(source);
    const struct krc_partition_fetch *fetch = s->fetch;
    wait->offsets += (uint64_t)fetch->wanted + (uint64_t)krc_fetch_next_offset(fetch);
    wait->awaits_producers |=
        until != KRC_PRESENT_END && (is_caught_up(fetch) || awaits_hidden_records(s));
}

/* The owner may have been busy or suspended since its last call, so no more than this counts. */
static int64_t longest_step_ms(const struct krc_wait_clock *c)
{
    return krc_greatest(SHORTEST_STEP_MS,
                        krc_least(c->timeout_ms / STEPS_PER_TIMEOUT, LONGEST_STEP_MS));
}

static bool has_started(const struct krc_ending *end)
{
    return end->cluster->metadata.generation > 0;
}

static int64_t limit_ms(const struct krc_ending *end, const struct krc_wait *wait)
{
    bool is_patient = has_started(end) && !wait->is_impatient;
    return end->clock.timeout_ms * (is_patient ? TIMEOUTS_WITHOUT_PROGRESS : 1);
}

bool krc_judge_wait(struct krc_ending *end, const struct krc_wait *wait)
{
    struct krc_wait_clock *c = &end->clock;
    int64_t now_ms = end->cluster->link.now_ms, step_ms = longest_step_ms(c);
    bool has_progress = !c->is_waiting || wait->partitions != c->partitions ||
                        wait->offsets != c->offsets || has_started(end) != c->had_started;
    bool is_stalled = !is_excused(end->cluster, wait);
    c->stalled_ms =
        is_stalled && !has_progress ? c->stalled_ms + krc_least(now_ms - c->judged_ms, step_ms) : 0;
    c->partitions = wait->partitions;
    c->offsets = wait->offsets;
    c->had_started = has_started(end);
    c->judged_ms = now_ms;
    c->due_ms = now_ms + step_ms / 2;
    bool gives_up = c->stalled_ms > limit_ms(end, wait);
    c->is_waiting = is_stalled && !gives_up;
    bool may_stall = !wait->is_endless && (wait->partitions > 0 || wait->awaits_partitions);
    end->cluster->end_alarm_ms = may_stall && !gives_up ? c->due_ms : 0;
    return gives_up;
}

bool krc_is_wait_due(const struct krc_ending *end)
{
    return end->cluster->link.now_ms >= end->clock.due_ms;
}

int krc_explain_wait(const struct krc_ending *end, const struct krc_wait *wait, krc_error *error)
{
    char causes[500], others[60] = "";
    krc_cluster_describe(end->cluster, causes, sizeof causes);
    if (wait->partitions > 1)
        snprintf(others, sizeof others, " of %zu partitions", wait->partitions);
    return krc_fail(error, KRC_E_TIMEOUT, "%s%s for %lld ms (%sdefault.api.timeout.ms)%s%s",
                    has_started(end) ? "the cluster has sent nothing new"
                                     : "the cluster has not responded",
                    others, (long long)limit_ms(end, wait),
                    limit_ms(end, wait) > end->clock.timeout_ms ? "five times " : "",
                    causes[0] != '\0' ? ": " : "", causes);
}

int krc_check_started(const struct krc_ending *end, krc_error *error)
{
    return has_started(end) ? KRC_OK : krc_explain_wait(end, &(struct krc_wait){0}, error);
}

void krc_report_giving_up(const struct krc_ending *end, const struct krc_wait *wait)
{
    const struct krc_topic_partition *place = wait->partitions == 1 ? wait->first : NULL;
    struct krc_event cause =
        krc_note_event(KRC_KIND_END_INCOMPLETE, place != NULL ? place->topic : "", "");
    krc_error why;
    (void)krc_explain_wait(end, wait, &why);
    cause.partition = place != NULL ? place->partition : -1;
    snprintf(cause.message, sizeof cause.message, "%s, because %.450s",
             wait->is_impatient ? "newer records may exist" : "the end was not reached",
             why.message);
    end->report(end->arg, &cause);
}
