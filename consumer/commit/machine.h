/*
 * The state machine that all commits of a consumer pass through.  It has no I/O, clock or
 * allocation.
 *
 * Each commit is a *job*.  At any time, at most one job writes to the offset store, one talks to
 * the group, and one is queued.  With an offset store, the group gets only copies, so a slow
 * coordinator never delays the store.
 */
#ifndef KRC_CONSUMER_COMMIT_MACHINE_H
#define KRC_CONSUMER_COMMIT_MACHINE_H

#include "base/error.h"
#include "consumer/commit/table.h"

enum krc_commit_state {
#define KRC_JOB_STATE_ENUM(name, meaning) KRC_JOB_##name,
    KRC_JOB_STATES(KRC_JOB_STATE_ENUM)
#undef KRC_JOB_STATE_ENUM
};

enum krc_commit_event {
#define KRC_JOB_EVENT_ENUM(name, meaning) KRC_JOB_ON_##name,
    KRC_JOB_EVENTS(KRC_JOB_EVENT_ENUM)
#undef KRC_JOB_EVENT_ENUM
};

/* Which offsets a commit covers. */
enum krc_commit_scope {
    KRC_COMMIT_ALL,          /* finished work, and also a start offset or a seek's target */
    KRC_COMMIT_ACKNOWLEDGED, /* only finished work */
    KRC_COMMIT_REVOKED,      /* finished work of the partitions in KRC_REVOKE_WILL_COMMIT */
    KRC_COMMIT_NAMED,        /* the offsets that were passed to krc_commit_exactly */
    KRC_COMMIT_STAGED,       /* the offsets that were passed to krc_stage_offset */
    KRC_COMMIT_COPY,         /* durable offsets of the offset store, for commit.to.group */
    KRC_COMMIT_POSITIONS,    /* starts and steps over losses, which krc has chosen */
    KRC_COMMIT_RENEWAL,      /* the group's own offsets, so that they do not expire */
};

/* Returns whether the application has asked for the commit, so that the callbacks are its own. */
static inline bool krc_is_asked_for(enum krc_commit_scope scope)
{
    return scope == KRC_COMMIT_ALL || scope == KRC_COMMIT_NAMED;
}

static inline bool krc_is_named(enum krc_commit_scope scope)
{
    return scope == KRC_COMMIT_NAMED || scope == KRC_COMMIT_STAGED;
}

/* Returns whether krc makes the commit for its own purposes, and not for the application's work. */
static inline bool krc_is_upkeep(enum krc_commit_scope scope)
{
    return scope == KRC_COMMIT_POSITIONS || scope == KRC_COMMIT_RENEWAL;
}

struct krc_commit_caller {
    krc_committed_fn *done;
    void *arg;
};

struct krc_commit_job {
    enum krc_commit_state state;
    enum krc_commit_scope scope;
    struct krc_chosen_offset *offsets;
    size_t count;
    struct krc_commit_caller *callers; /* all calls that are queued together share one job */
    size_t caller_count, called;
    int64_t deadline_ms;           /* QUEUED, CHECKING, SENDING: when to give up; 0: not set yet */
    uint64_t losses;               /* QUEUED: how often the member had lost its partitions before */
    struct krc_store_write *write; /* WRITING */
    struct krc_group_send *send;   /* CHECKING, SENDING */
    struct krc_commit_job *next;   /* REPORTING: the job that has ended after this one */
    krc_error result;
};

/* A zeroed machine is idle. */
struct krc_commit_machine {
    struct krc_commit_job *queued, *writer, *sender;
    struct krc_commit_job *reporting, *last_reporting; /* the oldest and the newest */
    size_t reporting_count;
    int waiters; /* the number of calls that wait for earlier commits, and must be next */
};

void krc_commit_job_step(struct krc_commit_machine *machine, struct krc_commit_job *job,
                         enum krc_commit_event event);

/* Returns the job that is changing the committed offsets, or NULL.  A copy changes none. */
static inline struct krc_commit_job *krc_running_job(const struct krc_commit_machine *machine)
{
    bool sends = machine->sender != NULL && machine->sender->scope != KRC_COMMIT_COPY;
    return sends ? machine->sender : machine->writer;
}

/* Returns whether a commit may begin in the background. */
static inline bool krc_commit_job_may_begin(const struct krc_commit_machine *machine)
{
    return krc_running_job(machine) == NULL && machine->waiters == 0;
}

/* Returns whether a commit that the application has asked for is not over yet. */
bool krc_has_asked_job(const struct krc_commit_machine *machine);

#endif
