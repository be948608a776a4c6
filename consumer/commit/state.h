/* The state of a consumer's commits.  Only the files of this directory use its fields. */
#ifndef KRC_CONSUMER_COMMIT_STATE_H
#define KRC_CONSUMER_COMMIT_STATE_H

#include "consumer/commit/machine.h"

struct krc_commit_timer {
    bool is_running; /* a consumer starts it when it may have something to commit */
    /* krc_begin_staging replaces these.  One begins a timed commit, and one ends krc_commits_close. */
    int (*commit)(krc *handle, krc_error *error);
    void (*close)(krc *handle);
    void (*store_positions)(krc *handle); /* a pointer for the same reason as `join_writer` */
    /* When the next commit is due, and when to check next whether commits are held back. */
    int64_t commit_ms, watch_ms;
    int64_t passed_ms; /* when to store the offsets without records that follow a commit */
    bool is_watching;  /* commits are held back, which may have to be reported later */
    enum {
        KRC_FINISHING_UNKNOWN, /* no timed commit has seen a released batch yet */
        KRC_FINISHING_AWAITED, /* a timed commit has seen a released, unfinished batch */
        /* The application has finished records, or krc has warned that it finishes no records. */
        KRC_FINISHING_KNOWN,
    } finishing;
    int64_t finishing_since_ms; /* when the timer first saw KRC_FINISHING_KNOWN, or 0 */
    /* When the application first asked for a commit of batches that it had not finished, or 0. */
    int64_t vain_commit_ms;
};

struct krc_commits {
    /* A partition's code calls it, and commits call that code.  The pointer avoids a circle. */
    void (*join_writer)(krc *handle);
    struct krc_commit_machine machine;
    struct krc_commit_timer timer;
    struct krc_staging *staging; /* NULL unless krc_begin_staging was called */
    struct krc_mirror *mirror;   /* NULL until the first commit with commit.to.group */
    bool has_had_job;            /* until then, polls need not look at the machine */
    bool has_committed;          /* there was a commit, apart from positions and renewals */
    bool noted_rewind;
    /* krc has chosen positions that it has not tried to store; and when to retry, or 0. */
    bool are_positions_due;
    int64_t positions_retry_ms;
    /* A partition has begun since the last renewal; and when to renew all offsets, or 0. */
    bool is_renewal_due;
    int64_t renew_all_ms;
    struct krc_group_inquiry *inquiry; /* NULL until a renewal asks for the kind of the group */
};

#endif
