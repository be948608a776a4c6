/* Finds the topics that a replay by pattern no longer sees, and waits for the verdict on its end. */
#include "replay/left_out.h"

#include "consumer/source/former_topics.h"
#include "output/policy.h"
#include "output/stored_topics.h"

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
    if (run->state == KRC_RUN_GOES_ON && looks_for_former_topics(job) &&
        doubt_former_topics(job, &error) < 0) {
        krc_error_in(&error, "cannot check whether the cluster denies a topic of the output");
        krc_run_fail(run, error.code, &error);
    }
    while (run->state == KRC_RUN_GOES_ON && !krc_judge_end(&job->ending)) {
        int64_t now_ms = krc_loop_now_ms();
        if (now_ms < krc_ending_grace_ms(&job->ending) || !krc_run_is_stopped(run))
            krc_loop_run(job->client->loop, now_ms + KRC_REPLAY_LOOK_MS);
    }
    krc_ending_free(&job->ending);
}
