/*
 * Tracks, for one partition, which batches the application holds, which it has finished, and so
 * which offset a commit may store.  It has no I/O, clock or allocation, and serves groups and
 * offset stores alike.
 *
 * The machine of the position (offsets.h) begins anew at each jump: a seek, a retry, or a new history.
 * This one outlasts jumps.  It keeps a *delivery* for each batch that is not acknowledged, whose
 * states are in work_table.h, and it alone acknowledges in the machine of the position.
 *
 *     work.c          deliver, release, jumps: what every reader needs
 *     work_finish.c   acknowledge, done, seek, retry
 *     work_commit.c   what may be committed, and what holds commits back
 */
#ifndef KRC_OFFSETS_WORK_H
#define KRC_OFFSETS_WORK_H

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
    int64_t offset; /* -1: none */
    int32_t epoch;  /* of the record before it; -1: unknown */
    struct krc_account account;
};

struct krc_delivery {
    struct krc_delivery *next, **back;
    struct krc_delivery **holder; /* set to NULL when the delivery is gone; NULL: it is released */
    const void *records;          /* for krc_count_fn; NULL: it is released */
    enum krc_delivery_state state;
    int32_t epoch;
    int64_t from, to;
    int64_t delivered;  /* how many of its offsets have records */
    int64_t unfinished; /* its first offset that is neither acknowledged nor delivered again */
    struct krc_work_mark marked; /* the last offset up to `unfinished` whose account is known */
};

/* How many of the offsets in [from, to) have records. */
typedef int64_t krc_count_fn(const void *records, int64_t from, int64_t to);

/* What krc may commit without being asked. */
enum krc_progress_state {
    KRC_PROGRESS_NONE,        /* nothing is finished: the start, if the group has no other offset */
    KRC_PROGRESS_SOUGHT,      /* the same after a seek, whose target is no progress */
    KRC_PROGRESS_FOREIGN,     /* nothing is finished, and another client commits: nothing */
    KRC_PROGRESS_BEFORE_SEEK, /* all finished work is from before the last seek: up to `limit` */
    KRC_PROGRESS_SINCE_SEEK,  /* all that is acknowledged */
};

struct krc_work {
    struct krc_offsets *offsets;
    struct krc_delivery *current, **last; /* since the last jump, in their order */
    struct krc_delivery *overtaken;       /* sorted by `from` */
    struct krc_delivery *spare;
    size_t count, merge_at; /* of `current` */
    size_t abandoned;       /* how many of `overtaken` the application has released */
    enum krc_progress_state progress;
    bool has_delivered;
    bool has_workers;           /* a batch was returned as done, or to be retried */
    struct krc_work_mark limit; /* how far the work had come at the last seek */
    struct krc_account base;    /* of what retries have left behind since the last seek */
    int64_t origin;             /* SOUGHT: the start, if none was stored; else -1 */
    int64_t last_ack;           /* as the application gave it, since the last jump */
    int64_t committed;          /* also before the last jump; -1: unknown */
    int64_t
        pinned; /* the same, if the machine of the position could not take it, because it is not the
                       acknowledged offset; else -1.  Until a seek, commits only go forward from it */
    struct {
        int64_t from, to;
    } retried;       /* what retries deliver again; it matters while the position is before `to` */
    int64_t read_to; /* the highest position before any jump */
    struct {
        struct krc_work_mark from;
        int64_t to; /* -1: there are none */
    } gapless; /* the newest offsets that all had records: their accounts outlast acknowledgements */
};

/* ---- work.c --------------------------------------------------------------------------------- */

/* The struct must not move afterwards. */
void krc_work_init(struct krc_work *work, struct krc_offsets *offsets);

/* NULL, or the invariant that is broken. */
const char *krc_work_check(const struct krc_work *work);

/* Whether the next delivery needs memory from krc_work_give.  Released neighbours are merged first
 * if there are more than `kept`, so that an application that never acknowledges needs a bounded number. */
bool krc_work_needs_memory(struct krc_work *work, size_t kept);
void krc_work_give(struct krc_work *work, struct krc_delivery *memory);

/* Ends all deliveries, and returns all memory as a list. */
struct krc_delivery *krc_work_close(struct krc_work *work);

/* The position has just passed a batch that began at `before`.  `*holder` refers to its delivery for
 * as long as that matters. */
void krc_work_deliver(struct krc_work *work, const struct krc_work_mark *before,
                      const void *records, struct krc_delivery **holder);

void krc_work_release(struct krc_work *work, struct krc_delivery *delivery, bool is_revoked);

/* The log was truncated, and the position has jumped.  `read`: what was read before. */
void krc_work_truncated(struct krc_work *work, const struct krc_account *read);
void krc_work_recreated(struct krc_work *work);

/* For the machine's other files. */
void krc_work_step(struct krc_work *work, struct krc_delivery *delivery,
                   enum krc_delivery_event event);
void krc_work_remove(struct krc_work *work, struct krc_delivery *delivery);
void krc_work_jump(struct krc_work *work, const struct krc_account *read,
                   enum krc_delivery_event event);

static inline bool krc_delivery_is_current(const struct krc_delivery *delivery)
{
    return delivery->state <= KRC_DELIVERY_DONE;
}

/* Where the position has jumped to.  While that is being looked up, the end of the log counts as
 * beyond all batches, and any other target as before them. */
static inline int64_t krc_work_target(const struct krc_work *work)
{
    const struct krc_offsets *o = work->offsets;
    return o->start < 0 && o->state == KRC_LOCATING && o->wanted == KRC_ASK_END ? INT64_MAX
                                                                                : o->start;
}

/* Since the last jump, all below it is finished.  Inside a released batch, that is more than the machine
 * of the position has acknowledged. */
static inline int64_t krc_work_finished(const struct krc_work *work)
{
    return work->current != NULL ? work->current->unfinished : work->offsets->acknowledged;
}

static inline bool krc_delivery_has_gaps(const struct krc_delivery *delivery)
{
    return delivery->delivered != delivery->to - delivery->from;
}

/* Moves a mark inside a batch, past `delivered` records. */
static inline void krc_work_mark_move(struct krc_work_mark *mark, int64_t offset, int32_t epoch,
                                      int64_t delivered)
{
    mark->account.delivered += delivered;
    mark->account.absent += offset - mark->offset - delivered;
    mark->account.to = mark->offset = offset;
    mark->epoch = epoch;
}

/* ---- work_finish.c -------------------------------------------------------------------------- */

/* All below `offset` is finished, except what a retry is still to deliver again.  KRC_E_INVALID, without
 * a message: it is outside what was delivered and is not acknowledged yet. */
int krc_work_ack(struct krc_work *work, int64_t offset, krc_count_fn *count,
                 krc_error *error) KRC_MUST_USE;

/* After krc_work_ack, which stops before a released batch: acknowledges inside it if
 * each of its offsets had a record.  1: some had none. */
int krc_work_ack_released(struct krc_work *work, int64_t offset, krc_error *error) KRC_MUST_USE;

int krc_work_done(struct krc_work *work, struct krc_delivery *delivery,
                  krc_error *error) KRC_MUST_USE;

/* Call it before the position jumps.  `is_collected`: the application cannot release batches, so
 * unless it has workers, it no longer needs the newest one. */
void krc_work_seek(struct krc_work *work, int64_t target, bool is_collected);

/* The store has lost commits, so all work since then is void.  Call it before the position jumps. */
void krc_work_roll_back(struct krc_work *work);

/* Returns the offset that the position must jump to; -1: the batch is delivered again anyway. */
int64_t krc_work_retry(struct krc_work *work, struct krc_delivery *delivery);

/* ---- work_commit.c -------------------------------------------------------------------------- */

struct krc_commit_rules {
    bool is_asked;      /* by the application, which may mean a start or the target of a seek */
    bool needs_account; /* it goes to an offset store */
    bool keeps_start;   /* the reset policy would choose another start each time */
    bool keeps_passed;  /* offsets without records count as progress by themselves */
};

struct krc_choice {
    struct krc_work_mark mark; /* offset -1: there is nothing to commit */
    bool is_tentative;         /* only if the group still has krc_work_committed_offset */
};

struct krc_choice krc_work_choose(const struct krc_work *work, struct krc_commit_rules rules);

/* For an offset that the application has named.  It has the account up to there if that is known. */
struct krc_work_mark krc_work_mark_at(const struct krc_work *work, int64_t offset,
                                      krc_count_fn *count);

/* The last offset that was loaded or committed; -1: none, or unknown. */
static inline int64_t krc_work_committed_offset(const struct krc_work *work)
{
    return work->offsets->committed >= 0 && work->pinned < 0 ? work->offsets->committed
                                                             : work->committed;
}

enum krc_commit_origin {
    KRC_CHOSEN, /* by krc_work_choose, since the last jump */
    KRC_CHOSEN_BEFORE_JUMP,
    KRC_NAMED, /* by the application */
};

/* A commit has succeeded.  True: the machine of the position has to be told, too. */
bool krc_work_committed(struct krc_work *work, int64_t offset, enum krc_commit_origin origin);

/* The check of a tentative commit has found another offset. */
void krc_work_foreign(struct krc_work *work);

/* Whether nothing is out, and nothing is left to commit. */
bool krc_work_is_settled(const struct krc_work *work);

/* What keeps commits from reaching the position. */
struct krc_hold {
    enum {
        KRC_HOLD_NONE,
        KRC_HOLD_OUT,       /* a batch that the application has */
        KRC_HOLD_OVERTAKEN, /* the same, although the position has jumped past it */
        KRC_HOLD_RELEASED,  /* a batch that it has released unfinished */
        KRC_HOLD_SEEK,      /* nothing is finished since a seek */
        KRC_HOLD_UNCOUNTED, /* an acknowledgement in a released batch, whose account is unknown */
    } cause;
    int64_t offset;
};
struct krc_hold krc_work_hold(const struct krc_work *work, bool needs_account);

/* Whether a batch after that hold is finished. */
bool krc_work_is_waiting(const struct krc_work *work, struct krc_hold hold);

#endif
