/* Moves commits through the states of table.h, and decides when another one may begin. */
#include "consumer/commit/machine.h"

#include "base/check.h"

/* Takes the job out of the place that its state gives it. */
static void vacate(struct krc_commit_machine *machine, struct krc_commit_job *job)
{
    if (job->state == KRC_JOB_QUEUED) {
        machine->queued = NULL;
        job->deadline_ms = 0;
    } else if (job->state == KRC_JOB_WRITING) {
        machine->writer = NULL;
    } else if (job->state == KRC_JOB_CHECKING || job->state == KRC_JOB_SENDING) {
        machine->sender = NULL;
    } else if (job->state == KRC_JOB_REPORTING) {
        KRC_ASSERT(job == machine->reporting);
        machine->reporting = job->next;
        machine->reporting_count--;
    }
}

static void become_queued(struct krc_commit_machine *machine, struct krc_commit_job *job)
{
    KRC_ASSERT(machine->queued == NULL && job->scope == KRC_COMMIT_ALL);
    machine->queued = job;
}

static void become_writer(struct krc_commit_machine *machine, struct krc_commit_job *job)
{
    KRC_ASSERT(machine->writer == NULL);
    machine->writer = job;
}

static void become_sender(struct krc_commit_machine *machine, struct krc_commit_job *job)
{
    KRC_ASSERT(machine->sender == NULL || machine->sender == job);
    machine->sender = job;
}

static void await_report(struct krc_commit_machine *machine, struct krc_commit_job *job)
{
    KRC_ASSERT(job->caller_count > 0);
    vacate(machine, job);
    if (machine->reporting_count++ == 0)
        machine->reporting = job;
    else
        machine->last_reporting->next = job;
    machine->last_reporting = job;
}

void krc_commit_job_step(struct krc_commit_machine *machine, struct krc_commit_job *job,
                         enum krc_commit_event event)
{
    static const struct {
        enum krc_commit_state to;
        void (*action)(struct krc_commit_machine *machine, struct krc_commit_job *job);
    } table[KRC_JOB_OVER + 1][KRC_JOB_ON_DROP + 1] = {
#define TRANSITION(in, on, to, action) [KRC_JOB_##in][KRC_JOB_ON_##on] = {KRC_JOB_##to, action},
        KRC_JOB_TABLE(TRANSITION)
#undef TRANSITION
    };
    KRC_ASSERT(table[job->state][event].action != NULL);
    table[job->state][event].action(machine, job);
    job->state = table[job->state][event].to;
}

bool krc_has_asked_job(const struct krc_commit_machine *machine)
{
    for (const struct krc_commit_job *job = machine->reporting; job != NULL; job = job->next)
        if (krc_is_asked_for(job->scope))
            return true;
    const struct krc_commit_job *running = krc_running_job(machine);
    return machine->queued != NULL || (running != NULL && krc_is_asked_for(running->scope));
}
