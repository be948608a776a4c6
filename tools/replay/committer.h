/*
 * Groups the commits of several threads: while one transaction goes to disk, the next commits
 * gather and form one transaction.
 */
#ifndef KRC_REPLAY_COMMITTER_H
#define KRC_REPLAY_COMMITTER_H

#include <pthread.h>

#include "consumer/source/history.h"
#include "output/output.h"
#include "store_tables/compacted.h"
#include "store_tables/losses.h"
#include "store_tables/pending.h"

/* What has happened to a partition since its last commit. */
struct krc_incidents {
    enum krc_history_cause began; /* why a new history began; KRC_HISTORY_FIRST: none did */
    struct krc_stored_loss *losses;
    size_t loss_count;
};

struct krc_commit {
    struct krc_history *history;
    struct krc_commit_position point;
    /* The sink whose output is committed.  The output must already be prepared. */
    struct krc_sink *sink;
    struct krc_incidents incidents;
    bool settled;
    /* The topic's cleanup.policy, or KRC_POLICY_UNKNOWN to keep the stored value. */
    enum krc_stored_policy policy;
    int64_t filtered; /* how many of the history's records the filter has dropped, up to `point` */
    struct krc_pending pending; /* only for a group member's commit; otherwise its topic is NULL */
    /* The next commit in the same transaction, or NULL. */
    struct krc_commit *next;
    /* private */
    bool done;
    int rc;
    krc_error error;
};

struct krc_committer {
    struct krc_output *output;
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    struct krc_commit *first, **last; /* waiting commits */
    bool busy;                        /* a thread is using the store */
};

void krc_committer_init(struct krc_committer *committer, struct krc_output *output);
void krc_committer_free(struct krc_committer *committer);

/*
 * Stores a commit and the commits linked by `next`.  After KRC_OK, all of them are on disk; after
 * an error, none is.
 */
int krc_committer_commit(struct krc_committer *committer, struct krc_commit *commit,
                         krc_error *error) KRC_MUST_USE;

/* Stores the id of the source cluster, unless a commit has already stored it. */
int krc_committer_store_cluster(struct krc_committer *committer, krc_error *error) KRC_MUST_USE;

/* Stores a topic's policy in a transaction of its own. */
int krc_committer_store_policy(struct krc_committer *committer, const struct krc_policy_key *key,
                               enum krc_stored_policy policy, krc_error *error) KRC_MUST_USE;

/* Between these calls no commit runs: the caller may use the store. */
void krc_committer_pause(struct krc_committer *committer);
void krc_committer_resume(struct krc_committer *committer);

/* Records in the lock file a group member's commit, which is final once its group has accepted
 * it. */
int krc_lock_note_stored_commit(const struct krc_output *out,
                                const struct krc_topic_partition *place,
                                krc_error *error) KRC_MUST_USE;

#endif
