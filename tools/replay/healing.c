/*
 * Watches the partitions of a job: finds the events that no writer reports, and acts on them.
 */
#include "base/clock.h"
#include "output/policy.h"
#include "replay/anchor_check.h"
#include "replay/job.h"
#include "replay/writer_fetch.h"

/* ---- Deleted topics -------------------------------------------------------------------------- */

static bool says_unknown(int16_t code)
{
    return code == KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION || code == KRC_KAFKA_UNKNOWN_TOPIC_ID;
}

/* A recreated topic may have fewer partitions. */
static bool is_unlisted(const struct krc_topic *topic, int32_t partition)
{
    return says_unknown(topic->error_code) || topic->error_code == KRC_TOPIC_UNANSWERED ||
           says_unknown(topic->partitions[partition].error_code);
}

/* Metadata also omits a topic that may not be described, so its leader has to agree.  `writer` may be
 * NULL. */
static bool is_deleted(const struct krc_topic *topic, int32_t partition,
                       const struct krc_partition_writer *writer)
{
    if (!is_unlisted(topic, partition))
        return false;
    return writer == NULL || topic->partitions[partition].leader_id < 0 ||
           says_unknown(krc_writer_fetch(writer)->last_error) ||
           says_unknown(krc_writer_fetch(writer)->query.last_error);
}

/* To a backup, a topic that is gone before it has seen new records is like one that was deleted just
 * before the run. */
static void end_deleted_writer(struct krc_replay_job *job, struct krc_partition_writer *w)
{
    int64_t position = w->tracker.offsets.position;
    bool has_unread = position >= 0 && position < krc_writer_fetch(w)->last_stable_offset;
    krc_error why;
    (void)krc_fail(
        &why,
        has_unread || !krc_policy_of(job->run->config)->expects_deleted_topics ? KRC_E_INCOMPLETE
                                                                               : KRC_E_NOT_FOUND,
        "%s-%d: the topic was deleted before it was read to its end; what is archived of "
        "it stays",
        w->place.topic, (int)w->place.partition);
    krc_error_at(&why, w->place.topic, w->place.partition, -1, -1);
    krc_run_fail(job->run, why.code, &why);
    w->is_given_up = true;
    krc_job_end_soon(job, w);
}

/* A replay that ends by itself would wait for ever.  It cannot take a partition up again, as a follower
 * does, so it first gives a broker that is behind the time to learn of the topic.  A backup has another
 * round for that. */
static void end_deleted_writers(struct krc_replay_job *job, int64_t now_ms)
{
    enum { UNKNOWN_MS = 10000, UNKNOWN_IN_ROUND_MS = 500 };
    const krc_config *config = job->run->config;
    int64_t patience_ms =
        krc_least(krc_policy_of(config)->expects_deleted_topics ? UNKNOWN_IN_ROUND_MS : UNKNOWN_MS,
                  config->api_timeout_ms);
    for (size_t i = job->count; i-- > 0;) {
        if (i >= job->count) /* several writers have ended together */
            continue;
        struct krc_partition_writer *w = job->writers[i];
        if (w->is_done || !is_deleted(krc_writer_fetch(w)->topic, w->place.partition, w))
            w->unknown_ms = 0;
        else if (w->unknown_ms == 0)
            w->unknown_ms = now_ms;
        if (w->unknown_ms != 0 && now_ms - w->unknown_ms >= patience_ms)
            end_deleted_writer(job, w);
    }
}

static bool is_asked_by_name(const krc_replay_options *options, const char *topic)
{
    for (size_t i = 0; i < options->topic_count; i++)
        if (strcmp(options->topics[i], topic) == 0)
            return true;
    return options->wants == NULL;
}

static void let_go_of(struct krc_replay_job *job, struct krc_health *h)
{
    if (h->topic->error_code != 0) { /* the client stops waiting for it */
        h->topic->is_wanted = h->topic->was_asked = false;
        h->topic->error_code = KRC_TOPIC_UNANSWERED;
    }
    krc_run_note(job->run, KRC_KIND_REMARK, &h->place, 0, 0,
                 "the topic was deleted; what is archived of it stays");
    if (h->writer == NULL)
        return;
    int64_t from = h->writer->tracker.offsets.position,
            to = krc_writer_fetch(h->writer)->last_stable_offset;
    if (from >= 0 && from < to) {
        krc_stats_set(h->stats, KRC_STAT_LOSS_TIME, krc_now_ms());
        krc_run_event(job->run, KRC_EVENT_LOST, &h->place, from, to,
                      "offsets %lld to %lld were not read before the topic was deleted",
                      (long long)from, (long long)to - 1);
    }
    krc_job_end_soon(job, h->writer);
}

static void note_deletion(struct krc_replay_job *job, struct krc_health *h)
{
    krc_error why;
    if (h->topic->error_code != 0 && is_asked_by_name(job->run->options, h->place.topic)) {
        (void)krc_fail(&why, KRC_E_NOT_FOUND, "the cluster no longer has the topic");
        krc_health_step(h, KRC_HEALTH_ON_MISSING, &why);
    } else if (krc_health_step(h, KRC_HEALTH_ON_DELETED, NULL) == KRC_HEALTH_DO_let_go) {
        let_go_of(job, h);
    }
}

/* ---- Retries --------------------------------------------------------------------------------- */

static bool comes_due(struct krc_health *h, int64_t now_ms, enum krc_health_doing doing)
{
    return now_ms >= h->setback.retry_ms && krc_health_step(h, KRC_HEALTH_ON_DUE, NULL) == doing;
}

/* Upgraded brokers give their topics ids, which a backup's points compare with its commits.  The source
 * sees the id at its next turn. */
static void learn_topic_id(struct krc_partition_writer *w, const struct krc_topic *topic)
{
    if (!krc_policy_of(w->run->config)->learns_ids || !krc_uuid_is_zero(&w->place.topic_id) ||
        krc_uuid_is_zero(&topic->id))
        return;
    if (w->tracker.todo.ask == KRC_ASK_FETCH &&
        krc_same_or_both_unknown(&w->tracker.source->topic_id, &topic->id)) {
        w->place.topic_id = topic->id;
        w->has_unstored_facts = true;
    }
    krc_fetch_ready(krc_writer_fetch(w));
}

static void watch_writer(struct krc_health *h, int64_t now_ms)
{
    struct krc_partition_writer *w = h->writer;
    krc_error why;
    if (comes_due(h, now_ms, KRC_HEALTH_DO_resume)) {
        krc_fetch_ready(krc_writer_fetch(w));
        if (krc_topic_is_refused(h->topic)) /* the client does not ask for it by itself */
            krc_metadata_refresh(&w->client->cluster.metadata);
    }
    if (w->is_caught_up && krc_writer_fetch(w)->reported_high >= 0 &&
        krc_health_step(h, KRC_HEALTH_ON_READ, NULL) == KRC_HEALTH_DO_recover)
        krc_stats_set_position(h->stats, w->tracker.offsets.position);
    if (krc_health_is(h, KRC_HEALTH_PROBING))
        krc_stats_set(h->stats, KRC_STAT_LAG, -1);
    learn_topic_id(w, h->topic);
    krc_writer_watch_anchor(w, now_ms);
    krc_durability_look(w, krc_writer_has_uncommitted(w));
    if (krc_durability_waits(&w->durability) &&
        krc_monotonic_ms() - w->durability.waiting_ms > h->run->config->request_timeout_ms) {
        (void)krc_fail(&why, KRC_E_TIMEOUT, "a commit takes longer than request.timeout.ms");
        krc_health_step(h, KRC_HEALTH_ON_STUCK, &why);
    }
}

/* A member begins its partitions where it follows its group. */
static void watch_without_writer(struct krc_replay_job *job, struct krc_health *h, int64_t now_ms)
{
    struct krc_membership *member = job->client->cluster.member;
    if (member != NULL && krc_member_find(member, h->topic, h->place.partition) == NULL)
        krc_health_step(h, KRC_HEALTH_ON_ENDED, NULL);
    bool begins = comes_due(h, now_ms, KRC_HEALTH_DO_begin) ||
                  (!is_unlisted(h->topic, h->place.partition) &&
                   krc_health_step(h, KRC_HEALTH_ON_LISTED, NULL) == KRC_HEALTH_DO_begin);
    if (begins && member != NULL)
        job->retake_ms = now_ms;
    else if (begins)
        krc_job_begin(job, h->topic, h->place.partition, KRC_EARLIEST, h->until, NULL);
}

/* With commit.to.group.  Rarely, because an attempt may block for default.api.timeout.ms. */
static void try_group_again(struct krc_replay_job *job, int64_t now_ms)
{
    enum { TIMEOUTS_APART = 10 };
    if (job->health == NULL || now_ms < job->group_retry_ms)
        return;
    job->group_retry_ms = now_ms + TIMEOUTS_APART * job->run->config->api_timeout_ms;
    job->run->group_unreachable = false;
    for (size_t i = 0; i < job->count; i++)
        job->writers[i]->cannot_note = false;
}

void krc_job_heal(struct krc_replay_job *job, int64_t now_ms)
{
    if (!job->run->options->follow)
        end_deleted_writers(job, now_ms);
    try_group_again(job, now_ms);
    for (struct krc_health *h = job->health; h != NULL && job->run->state == KRC_RUN_GOES_ON;
         h = h->next) {
        if (h->writer != NULL && h->writer->is_done)
            continue;
        if (!job->run->options->join && is_deleted(h->topic, h->place.partition, h->writer))
            note_deletion(job, h);
        else if (h->writer != NULL)
            watch_writer(h, now_ms);
        if (h->writer == NULL)
            watch_without_writer(job, h, now_ms);
    }
}
