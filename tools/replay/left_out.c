/* Tells the judge of a run's end what a replay waits for, and which topics it may have missed. */
#include "replay/left_out.h"

#include "base/clock.h"
#include "consumer/source/former_topics.h"
#include "output/policy.h"
#include "output/stored_topics.h"
#include "replay/writer_fetch.h"

/* ---- Before the end -------------------------------------------------------------------------- */

static bool awaits_remote_storage(const struct krc_partition_writer *w)
{
    const struct krc_partition_fetch *f = krc_writer_fetch(w);
    return krc_fetch_is_remote(f) ||
           (f->query.state != KRC_QUERY_IDLE && krc_query_reads_remote(&f->query));
}

/* A backup needs a failure for each partition, so that the other topics still get their point. */
static void fail_unsaved(const struct krc_partition_writer *w, const krc_error *cause)
{
    krc_error why;
    int rc =
        krc_fail(&why, cause->code, "%s-%d is not saved to its end%s: %.700s", w->place.topic,
                 (int)w->place.partition,
                 awaits_remote_storage(w) ? " in its leader's remote storage" : "", cause->message);
    krc_error_at(&why, w->place.topic, w->place.partition, -1, -1);
    krc_run_fail(w->run, rc, &why);
}

static void give_up(struct krc_replay_job *job, const struct krc_wait *wait)
{
    krc_error cause;
    bool fails_each = wait->is_impatient && wait->partitions > 0;
    if (fails_each)
        (void)krc_explain_wait(&job->ending, wait, &cause);
    else
        krc_report_giving_up(&job->ending, wait);
    for (size_t i = 0; i < job->count; i++) {
        job->writers[i]->is_given_up = true;
        if (fails_each && !job->writers[i]->is_done)
            fail_unsaved(job->writers[i], &cause);
    }
    job->has_given_up = true;
}

void krc_job_judge_wait(struct krc_replay_job *job)
{
    const struct krc_replay_run *run = job->run;
    if (job->has_given_up || run->state != KRC_RUN_GOES_ON || !krc_is_wait_due(&job->ending))
        return;
    struct krc_wait wait = {.is_endless = run->options->follow && run->options->follow_until == 0,
                            .is_impatient =
                                !run->options->follow && krc_policy_of(run->config)->gives_up_early,
                            .awaits_partitions = run->options->join};
    for (size_t i = 0; i < job->count && !wait.is_endless; i++) {
        const struct krc_partition_writer *w = job->writers[i];
        if (w->is_done || krc_health_is(w->health, KRC_HEALTH_PAUSED))
            continue;
        /* A follower waits for a deleted topic until its end time. */
        if (!run->options->follow || !krc_writer_has_lost_topic(w) ||
            krc_now_ms() >= krc_until_time(run->options->follow_until))
            krc_wait_for_partition(&wait, &w->place, w->tracker.source, w->until);
    }
    if (krc_judge_wait(&job->ending, &wait))
        give_up(job, &wait);
}

/* ---- At the end ------------------------------------------------------------------------------ */

struct former_topics {
    struct krc_replay_job *job;
    krc_pattern **patterns;
    size_t count;
};

static int doubt_if_unseen(void *arg, const char *name, krc_error *error)
{
    const struct former_topics *f = arg;
    for (size_t i = 0; i < f->count; i++)
        KRC_TRY(krc_doubt_former_topic(&f->job->ending, name, f->patterns[i], error));
    return KRC_OK;
}

static int doubt_former_topics(struct krc_replay_job *job, krc_error *error)
{
    struct krc_replay_run *run = job->run;
    const krc_replay_options *options = run->options;
    struct former_topics f = {job, calloc(options->topic_count + 1, sizeof *f.patterns), 0};
    int rc = f.patterns == NULL ? krc_fail_nomem(error, options->topic_count) : KRC_OK;
    for (size_t i = 0; rc >= 0 && i < options->topic_count; i++)
        if (options->topics[i][0] == '^' &&
            (rc = krc_pattern_new(&f.patterns[f.count], options->topics[i], error)) >= 0)
            f.count++;
    if (rc >= 0 && f.count > 0) {
        krc_committer_pause(&run->committer);
        rc = krc_output_each_topic(&run->output, doubt_if_unseen, &f, error);
        krc_committer_resume(&run->committer);
    }
    while (f.count > 0)
        krc_pattern_free(f.patterns[--f.count]);
    free(f.patterns);
    return rc;
}

/* A backup compares the cluster's topics with its restore points instead. */
static bool looks_for_former_topics(const struct krc_replay_job *job)
{
    const struct krc_replay_run *run = job->run;
    return job->number == 0 && !run->options->follow && run->config->policy == NULL &&
           run->partitions == run->options->partitions;
}

void krc_job_judge_end(struct krc_replay_job *job)
{
    struct krc_replay_run *run = job->run;
    krc_error error;
    bool is_at_end = run->state == KRC_RUN_GOES_ON && !job->has_given_up;
    if (is_at_end && run->options->join && !run->options->follow)
        krc_job_doubt_unassigned(job);
    if (is_at_end && looks_for_former_topics(job) && doubt_former_topics(job, &error) < 0) {
        krc_error_in(&error, "cannot check whether the cluster denies a topic of the output");
        krc_run_fail(run, error.code, &error);
    }
    while (is_at_end && run->state == KRC_RUN_GOES_ON && !krc_judge_end(&job->ending)) {
        int64_t now_ms = krc_loop_now_ms();
        if (now_ms < krc_ending_grace_ms(&job->ending) || !krc_run_is_stopped(run))
            krc_loop_run(job->client->loop, now_ms + KRC_REPLAY_LOOK_MS);
        krc_run_end_if_failed(run, krc_client_check(job->client, &error), &error);
    }
    krc_ending_free(&job->ending);
}
