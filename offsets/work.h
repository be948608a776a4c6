/*
 * Tracks, for one partition, which batches the application holds, which it has finished, and so
 * which offset a commit may store.  It has no I/O, clock or allocation, and serves groups and
 * offset stores alike.
 *
 * The position's state machine (offsets.h) restarts at each jump: a seek, a retry, or a new
 * history.  The state in this file survives jumps.  It has a *delivery* for each batch that is not
 * acknowledged; work_table.h lists a delivery's states.  Only this module sends acknowledgements to
 * the position's state machine.
 *
 * A merged batch has a delivery for each of its stored batches, because the markers and aborted
 * records between these *parts* belong in the account of an offset inside the batch.
 *
 *     work.c          deliver, release, jumps: what every reader needs
 *     work_finish.c   acknowledge, done, seek, retry
 *     work_commit.c   what may be committed, and what holds commits back
 */
#ifndef KRC_OFFSETS_WORK_H
#define KRC_OFFSETS_WORK_H

#include "offsets/finished.h"
#include "offsets/offsets.h"
#include "offsets/work_table.h"

enum krc_delivery_state {
#define KRC_DELIVERY_STATE_ENUM(name, meaning) KRC_DELIVERY_##name,
    KRC_DELIVERY_STATES(KRC_DELIVERY_STATE_ENUM)
#undef KRC_DELIVERY_STATE_ENUM
};

enum krc_delivery_event {
#define KRC_DELIVERY_EVENT_ENUM(name, meaning) KRC_DELIVERY_ON_##name,
    KRC_DELIVERY_EVENTS(KRC_DELIVERY_EVENT_ENUM)
#undef KRC_DELIVERY_EVENT_ENUM
        KRC_DELIVERY_EVENT_COUNT
};

/* An offset that a commit could store. */
struct krc_work_mark {
    int64_t offset; /* -1 if there is no offset to commit */
    int32_t epoch;  /* the leader epoch of the record before `offset`, or -1 if unknown */
    struct krc_account account;
};

static inline struct krc_work_mark krc_position_mark(const struct krc_offsets *o)
{
    return (struct krc_work_mark){o->position, o->epoch, o->account};
}

struct krc_delivery {
    struct krc_delivery *next, **back;
    /* The address of the pointer to this struct, in the batch or in the previous part.  It is NULL
     * once the application has released the batch. */
    struct krc_delivery **holder;
    struct krc_delivery *next_part; /* NULL unless the application holds a merged batch */
    const void *records; /* the argument for krc_count_fn, or NULL once the batch is released */
    enum krc_delivery_state state;
    int32_t epoch;
    int64_t from, to;
    int64_t delivered; /* how many of the batch's offsets have records */
    /* The batch's first offset that is neither acknowledged nor being delivered again. */
    int64_t unfinished;
    /* The highest offset, at most `unfinished`, up to which the number of delivered records is
     * known. */
    struct krc_work_mark marked;
};

/* How many of the offsets in [from, to) have records.  It is called only for a batch with gaps. */
typedef int64_t krc_count_fn(const void *records, int64_t from, int64_t to);

/* What krc may commit without being asked. */
enum krc_progress_state {
    /* Nothing is finished: commit the start offset, if the group has no other offset. */
    KRC_PROGRESS_NONE,
    KRC_PROGRESS_SOUGHT,  /* like NONE, but after a seek, whose target does not count as progress */
    KRC_PROGRESS_FOREIGN, /* nothing is finished, and another client commits: commit nothing */
    /* All finished work is from before the last seek: commit up to `limit`. */
    KRC_PROGRESS_BEFORE_SEEK,
    KRC_PROGRESS_SINCE_SEEK, /* commit everything that is acknowledged */
};

struct krc_work {
    struct krc_offsets *offsets;
    /* The unacknowledged batches that were delivered since the last seek, retry or truncation, in
     * order. */
    struct krc_delivery *current, **last;
    /* The unfinished batches from before the last seek, retry or truncation, sorted by `from`. */
    struct krc_delivery *overtaken;
    struct krc_delivery **spare; /* the owner's list of unused entries */
    /* The number of batches in `current`, and the number at which the released ones are merged. */
    size_t count, merge_at;
    size_t abandoned; /* how many of `overtaken` the application has released */
    enum krc_progress_state progress;
    bool has_delivered;
    bool has_workers;           /* the application has called krc_done or krc_retry */
    struct krc_work_mark limit; /* the end of the finished offsets at the time of the last seek */
    /* What became of the offsets between the last seek and the offset that the last retry rewound
     * to. */
    struct krc_account base;
    /* In KRC_PROGRESS_SOUGHT, the offset at which reading started if nothing was committed;
     * otherwise -1. */
    int64_t origin;
    /* The last offset that the application has acknowledged since the last seek, retry or
     * truncation. */
    int64_t last_ack;
    int64_t committed; /* the committed offset, which is kept across seeks; -1 if unknown */
    /*
     * The committed offset if the position's state machine could not record it, because it is
     * not the acknowledged offset; otherwise -1.  Until a seek, commits only move forward from
     * this offset.
     */
    int64_t pinned;
    /* The offsets that retries deliver again.  The range matters only while the position is before
     * `to`. */
    struct {
        int64_t from, to;
    } retried;
    int64_t read_to; /* the highest position reached before any seek, retry or truncation */
    /* The newest range in which every offset had a record.  The number of delivered records is
     * known for any offset in this range, even after its batches are acknowledged. */
    struct {
        struct krc_work_mark from;
        int64_t to; /* -1 if the range is empty */
    } gapless;
    struct krc_finished finished; /* krc_rollback judges seeks by it */
};

/* ---- work.c --------------------------------------------------------------------------------- */

/* Initializes the struct, which must not move afterwards. */
void krc_work_init(struct krc_work *work, struct krc_offsets *offsets, struct krc_delivery **spare);

/* Returns a description of the violated invariant, or NULL if all invariants hold. */
const char *krc_work_check(const struct krc_work *work);

/*
 * Returns whether krc_work_give must supply memory to track the next batch.  If more than `kept`
 * batches are tracked, adjacent released batches are merged first, so that memory stays bounded for
 * an application that never acknowledges.
 */
bool krc_work_needs_memory(struct krc_work *work, size_t kept);
void krc_work_give(struct krc_work *work, struct krc_delivery *memory);

/* Stops tracking all batches, and moves their entries to the list of unused ones. */
void krc_work_close(struct krc_work *work);

/*
 * Records the delivery of a batch that began at `before`, and that the position has just passed.
 * `*holder` points to the delivery until it is removed or the batch is released.
 */
void krc_work_deliver(struct krc_work *work, const struct krc_work_mark *before,
                      const void *records, struct krc_delivery **holder);

/* Like krc_work_deliver, for the stored batch that follows the part `last` in a merged batch. */
void krc_work_deliver_part(struct krc_work *work, const struct krc_work_mark *before,
                           struct krc_delivery *last);

/* Saves memory before a merged batch is released: one entry then stands for all of its parts. */
void krc_work_join_parts(struct krc_work *work, struct krc_delivery *first);

/* Releases a batch's first part.  The batch then points to its next part, or to NULL. */
void krc_work_release(struct krc_work *work, struct krc_delivery *delivery, bool is_revoked);

/* Handles the move of the position after a log truncation.  `read` is the account from before the
 * move. */
void krc_work_truncated(struct krc_work *work, const struct krc_account *read);
void krc_work_recreated(struct krc_work *work);

/* These functions are for work_finish.c and work_commit.c. */
void krc_work_step(struct krc_work *work, struct krc_delivery *delivery,
                   enum krc_delivery_event event);
void krc_work_remove(struct krc_work *work, struct krc_delivery *delivery);
void krc_work_jump(struct krc_work *work, const struct krc_account *read,
                   enum krc_delivery_event event);

static inline bool krc_delivery_is_current(const struct krc_delivery *delivery)
{
    return delivery->state <= KRC_DELIVERY_DONE;
}

/*
 * Returns the target of the last seek, retry or truncation.  While the target is being looked up,
 * the end of the log counts as beyond all batches, and any other target as before them.
 */
static inline int64_t krc_work_target(const struct krc_work *work)
{
    const struct krc_offsets *o = work->offsets;
    return o->start < 0 && o->state == KRC_LOCATING && o->wanted == KRC_ASK_END ? INT64_MAX
                                                                                : o->start;
}

/*
 * Returns the offset below which everything delivered since the last seek, retry or truncation is
 * finished.  Inside a released batch, this offset is higher than the acknowledged offset in
 * krc_offsets.
 */
static inline int64_t krc_work_finished(const struct krc_work *work)
{
    return work->current != NULL ? work->current->unfinished : work->offsets->acknowledged;
}

/* Records that the application has declared all records below `offset` as finished.  An offset up to
 * the target of the last seek can only mean the records that this seek has passed. */
static inline void krc_work_finish_passed(struct krc_work *work, int64_t offset)
{
    if (work->limit.offset >= 0 && offset <= krc_work_target(work))
        krc_interval_add(&work->finished.late, work->limit.offset,
                         offset < work->read_to ? offset : work->read_to);
}

static inline bool krc_delivery_has_gaps(const struct krc_delivery *delivery)
{
    return delivery->delivered != delivery->to - delivery->from;
}

/* Advances a committable offset inside a batch, and counts `delivered` more records for it. */
static inline void krc_work_mark_move(struct krc_work_mark *mark, int64_t offset, int32_t epoch,
                                      int64_t delivered)
{
    mark->account.delivered += delivered;
    mark->account.absent += offset - mark->offset - delivered;
    mark->account.to = mark->offset = offset;
    mark->epoch = epoch;
}

/* ---- work_finish.c -------------------------------------------------------------------------- */

/*
 * Marks everything below `offset` as finished, except records that a pending retry will deliver
 * again.  Returns KRC_E_INVALID, without a message, if `offset` is outside the range of delivered
 * but unacknowledged offsets.
 */
int krc_work_ack(struct krc_work *work, int64_t offset, krc_count_fn *count,
                 krc_error *error) KRC_MUST_USE;

/*
 * Acknowledges an offset inside a released batch.  Call it after krc_work_ack, which stops before
 * such a batch.  Returns 1, and does nothing, unless every offset of the batch had a record.
 */
int krc_work_ack_released(struct krc_work *work, int64_t offset, krc_error *error) KRC_MUST_USE;

int krc_work_done(struct krc_work *work, struct krc_delivery *delivery,
                  krc_error *error) KRC_MUST_USE;

/*
 * Records a seek; call it before the position jumps.  `is_garbage_collected` means that the application
 * cannot release batches explicitly.  Unless it has workers, it is then assumed to no longer need
 * the newest batch.
 */
void krc_work_seek(struct krc_work *work, int64_t target, bool is_garbage_collected);

/* Discards all work, because the store has lost commits.  Call it before the position jumps. */
void krc_work_roll_back(struct krc_work *work);

/* Continues after a rollback at the position that the partition had, because no record was delivered
 * beyond `committed`, the offset that the store has kept (-1: none). */
void krc_work_resume(struct krc_work *work, const struct krc_offsets *before, int64_t committed);

/* Records a retry of the batch.  Returns the offset that the position must move back to, or -1 if
 * the position need not move. */
int64_t krc_work_retry(struct krc_work *work, struct krc_delivery *delivery);

/* ---- work_commit.c -------------------------------------------------------------------------- */

struct krc_commit_rules {
    /*
     * The application asked for the commit, so it may store a start offset or the target of a seek.
     */
    bool is_asked;
    bool needs_account; /* the commit goes to an offset store */
    /* Commit the start offset, because auto.offset.reset may choose a different start next
     * time. */
    bool keeps_start;
    /* Commit even if the position has passed only offsets without records, such as markers. */
    bool keeps_passed;
};

struct krc_choice {
    struct krc_work_mark mark; /* offset -1: there is nothing to commit */
    bool is_tentative;         /* commit only if the group still has krc_work_committed_offset */
};

struct krc_choice krc_work_choose(const struct krc_work *work, struct krc_commit_rules rules);

/*
 * Returns what a commit stores for an offset that the application has chosen.  The result includes
 * the account up to the offset, if it is known.
 */
struct krc_work_mark krc_work_mark_at(const struct krc_work *work, int64_t offset,
                                      krc_count_fn *count);

/* The last offset that was loaded or committed; -1: none, or unknown. */
static inline int64_t krc_work_committed_offset(const struct krc_work *work)
{
    return work->offsets->committed >= 0 && work->pinned < 0 ? work->offsets->committed
                                                             : work->committed;
}

enum krc_commit_origin {
    KRC_CHOSEN, /* krc_work_choose chose the offset since the last seek, retry or truncation */
    KRC_CHOSEN_BEFORE_JUMP,
    KRC_NAMED, /* the application chose the offset */
};

/* Records a successful commit.  Returns true if krc_offsets must be told about it, too. */
bool krc_work_committed(struct krc_work *work, int64_t offset, enum krc_commit_origin origin);

/* Records that another client has committed an offset to the group, as the check before a tentative
 * commit has shown. */
void krc_work_foreign(struct krc_work *work);

/* Returns whether all batches since the last seek, retry or truncation are acknowledged, and
 * nothing is left to commit. */
bool krc_work_is_fully_committed(const struct krc_work *work);

/* What keeps commits from reaching the position. */
struct krc_hold {
    enum {
        KRC_HOLD_NONE,
        KRC_HOLD_OUT,       /* a batch that the application holds */
        KRC_HOLD_OVERTAKEN, /* the application holds a batch that the position has jumped past */
        KRC_HOLD_RELEASED,  /* a batch that was released unfinished */
        KRC_HOLD_SEEK,      /* nothing is finished since a seek */
        /* An offset inside a released batch was acknowledged, but the number of records before it
         * is unknown. */
        KRC_HOLD_UNCOUNTED,
    } cause;
    int64_t offset;
};
struct krc_hold krc_work_hold(const struct krc_work *work, bool needs_account);

/* Returns whether a later batch is finished, but cannot be committed because of `hold`. */
bool krc_work_is_waiting(const struct krc_work *work, struct krc_hold hold);

#endif
