/*
 * The state of one partition in an offset store: the committed offset, its history (offsets mean
 * the same records only within one history) with the account, the leader epochs of the records
 * before it, and resets that are not committed yet.
 */
#ifndef KRC_CONSUMER_SOURCE_HISTORY_H
#define KRC_CONSUMER_SOURCE_HISTORY_H

#include "consumer/source/tracker.h"
#include "store/store.h"

/* One extra row is for the records after the last known leader epoch. */
enum { KRC_EPOCH_ROWS = KRC_EPOCHS_MAX + 1 };

struct krc_history_reset {
    struct krc_store_reset row; /* row.reason is set to `reason` when it is stored */
    /* The history that this reset ends, with its account.  `ended.history` is 0 if no history
     * ends. */
    struct krc_stored ended;
    char reason[512];
};

struct krc_history {
    const struct krc_topic_partition *place;
    /* The number of the current history, which grows when the log is truncated or recreated. */
    int32_t number;
    /* The counts of delivered, aborted and other offsets that earlier runs have stored for this
     * history. */
    struct krc_account base;
    struct krc_epochs epochs; /* the leader epochs that are stored with stored_offset */
    int64_t stored_offset;    /* the offset that was last loaded or committed; -1: none */
    int64_t stored_ms;        /* the newest commit time that was read or written */
    int32_t stored_history;   /* the number of the history that stored_offset belongs to, or 0 */
    struct krc_history_reset *resets; /* offset resets that the next commit must store */
    size_t reset_count;
    /* An offset reset could not be recorded for lack of memory, so commits fail rather than hide
     * it. */
    bool forgotten;
};

void krc_history_init(struct krc_history *history, const struct krc_topic_partition *place);
void krc_history_free(struct krc_history *history);

/*
 * Loads the stored offset into `start`.  Returns 1 if it was found, otherwise 0.  `follows` says
 * that reading begins at the stored offset.  If `follows` is false and the topic was recreated, a
 * new history begins.
 */
int krc_history_load(struct krc_history *history, struct krc_store *store, const char *group,
                     bool follows, struct krc_start *start, krc_error *error) KRC_MUST_USE;

/* Begins a new history, with an empty account. */
void krc_history_begin(struct krc_history *history);

/* Forgets the topic id and leader epochs, after the topic was moved to this cluster. */
void krc_history_move(struct krc_history *history, struct krc_start *start);

/* Whether a topic id is missing, so that a recreated topic cannot be recognised. */
bool krc_history_unprotected(const struct krc_history *history, const struct krc_start *start);

/*
 * Keeps a reset for the next commit.  If the reset begins a new history, the account restarts;
 * event->account, of the old history, is stored with the reset.
 */
void krc_history_reset(struct krc_history *history, const struct krc_event *event,
                       const struct krc_offset_update *update,
                       const struct krc_commit_position *left);

/* Returns the history's earlier account joined with the account of this run. */
struct krc_account krc_history_account(const struct krc_history *history,
                                       const struct krc_account *run);

/* Stores a position and the pending resets, inside a transaction.  Returns KRC_E_MISMATCH if
 * somebody else has changed the stored offset since this consumer last loaded or committed it. */
int krc_history_put(struct krc_history *history, struct krc_store *store, const char *group,
                    const struct krc_commit_position *point, int64_t commit_time_ms, bool settled,
                    krc_error *error) KRC_MUST_USE;

/* Records that `point` was committed.  `put` is the history, or its copy, that was stored. */
void krc_history_committed(struct krc_history *history, const struct krc_history *put,
                           const struct krc_commit_position *point);

/* Makes a copy that another thread can store.  Free it with krc_history_free. */
int krc_history_copy(struct krc_history *copy, const struct krc_history *history,
                     const struct krc_topic_partition *place, krc_error *error) KRC_MUST_USE;

/* group.id, or its default for offset stores. */
const char *krc_store_group(const krc_config *config);

#define KRC_COPY_NEEDS_GROUP \
    "commit.to.group has no group to commit to: set group.id, or remove commit.to.group"

#endif
