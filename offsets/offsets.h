/*
 * The offset-tracking state machine of one partition.
 *
 * krc_offsets_step(machine, event) returns an update: no I/O, no clock, no allocation.  The driver
 * does what the update asks for (look up a committed offset, ask where a leader epoch ends, fetch)
 * and answers with an event.  krc_offset_event_for_* choose the event's type from the answer, so
 * that the rows of the table need no conditions.
 *
 * All state changes are in the table (offsets/table.h).  Any other transition is invalid and fails
 * the partition with KRC_E_STATE. krc_offsets_invariant holds after each step.  docs/internals/states.md is
 * generated from the same table.
 */
#ifndef KRC_OFFSETS_OFFSETS_H
#define KRC_OFFSETS_OFFSETS_H

#include "base/error.h"
#include "offsets/epochs.h"
#include "offsets/table.h"

enum krc_offset_state {
#define KRC_STATE_ENUM(name, meaning) KRC_##name,
    KRC_OFFSET_STATES(KRC_STATE_ENUM)
#undef KRC_STATE_ENUM
        KRC_OFFSET_STATE_COUNT
};

enum krc_offset_event_type {
#define KRC_OFFSET_EVENT_ENUM(name, match, meaning) KRC_ON_##name,
    KRC_OFFSET_EVENTS(KRC_OFFSET_EVENT_ENUM)
#undef KRC_OFFSET_EVENT_ENUM
        KRC_OFFSET_EVENT_COUNT
};

/* What the state machine asks its driver to find out.  The driver replies with an event that
 * carries the update's generation. */
enum krc_ask {
    KRC_ASK_NOTHING,
    /* Look up the committed offset.  Reply with STORED, STORED_NO_EPOCH or a RESET_ event. */
    KRC_ASK_STORED,
    /* Look up where leader epoch `epoch` ends.  Reply with VALID, EPOCH_UNKNOWN, EPOCH_MISSING,
     * DIVERGED or a RESET_ event. */
    KRC_ASK_EPOCH_END,
    /* Look up where the first batch at or after `offset` begins.  Reply with VALID, DIVERGED or a
     * RESET_ event. */
    KRC_ASK_NEXT_BATCH,
    /* Look up the log's start and end offsets.  Reply with INSIDE or a RESET_ event. */
    KRC_ASK_RANGE,
    /* Look up the log start offset.  Reply with LOCATED. */
    KRC_ASK_START,
    /* Look up the end offset that is visible at the isolation level.  Reply with LOCATED. */
    KRC_ASK_END,
    /* Look up the offset for auto.offset.reset=by_duration.  Reply with LOCATED. */
    KRC_ASK_TIME,
    /* Fetch the batches at `offset`.  Reply with BATCH, PASSED, CAUGHT_UP, END or OUT_OF_RANGE. */
    KRC_ASK_FETCH,
};

enum krc_fate { KRC_ABORTED, KRC_CONTROL, KRC_ABSENT, KRC_LOST, KRC_SKIPPED };

/* Why the position was reset. */
enum krc_reset_cause {
    KRC_CAUSE_NONE,        /* no committed offset yet: a start, not a reset */
    KRC_CAUSE_BELOW_START, /* the position is below the log start offset */
    KRC_CAUSE_BEYOND_END,  /* the position is after the log end offset, and has no leader epoch */
    KRC_CAUSE_TRUNCATED,   /* the leader epoch of the last record read ends before the position */
    KRC_CAUSE_RECREATED,   /* the topic was deleted and created again */
    KRC_CAUSE_REPLACED,    /* the log has other records before the position (archive/anchors.h) */
    KRC_CAUSE_UNDELETED,   /* nothing was read yet, and the log start offset has decreased */
};

/* The values of the property auto.offset.reset. */
enum krc_reset_policy {
    KRC_RESET_NEAREST,
    KRC_RESET_EARLIEST,
    KRC_RESET_LATEST,
    KRC_RESET_NONE,
    KRC_RESET_BY_DURATION,
    /* Only backups use this policy.  It is like NEAREST, but a position beyond the log end is reset
     * to the log start, because nothing shows where the logs have diverged. */
    KRC_RESET_WHOLE,
    KRC_RESET_POLICIES /* number of policies */
};

struct krc_offset_event {
    enum krc_offset_event_type type;
    /* The generation or seek generation that the event belongs to, which reveals stale events
     * (table.h). */
    uint32_t match;
    /* Depending on the event, the new position, the end of a batch or range, or the acknowledged
     * offset.  For DIVERGED, and for a reset after a truncation, the logs diverge at or before this
     * offset.  For EPOCH_MISSING, the end of `epoch` in the log. */
    int64_t offset;
    /* For BATCH, PASSED, STORED and RESET_HERE, the leader epoch that goes with `offset`, or -1.
     * For DIVERGED, the next epoch whose end must be looked up.  For EPOCH_MISSING, the epoch that
     * the log has instead. */
    int32_t epoch;
    /* For STORED and ASSIGN_OFFSET, the leader epochs read before `offset`, or NULL if unknown. */
    const struct krc_epochs *epochs;
    /* For BATCH, the number of delivered records.  The batch's other offsets count as absent. */
    int64_t delivered;
    enum krc_fate fate;         /* for PASSED, why the offsets have no records to deliver */
    enum krc_reset_cause cause; /* for the RESET_ events, why the position is reset */
    /* For the RESET_ events, records below the new position may have been replaced too. */
    bool unsure;
    struct krc_account account; /* for ACK, what became of the offsets in [start, offset) */
};

struct krc_offset_update {
    enum krc_ask ask;
    uint32_t generation; /* the driver copies this value to `match` in its reply */
    int64_t offset;      /* for KRC_ASK_FETCH and KRC_ASK_NEXT_BATCH, where to begin */
    int32_t epoch;       /* for KRC_ASK_EPOCH_END, the leader epoch to look up */
    bool stale;          /* the event answered an older request and was ignored */
    bool reset;          /* the position was reset, and the following fields describe the reset */
    enum krc_reset_cause cause;
    int64_t from, to;
    int64_t
        divergence; /* after a truncation, where the logs diverge; the policy may choose another `to` */
    bool unsure; /* records below `to` may have been replaced too: their leader epochs are
                         unknown */
    /* The same offsets now hold different records, so the counts in the account restart. */
    bool new_history;
};

struct krc_offsets {
    enum krc_offset_state state;
    enum krc_reset_cause cause; /* in LOCATING and FAILED, why the position needs a reset */
    enum krc_ask wanted;        /* in LOCATING, which offset is being looked up */
    uint32_t generation;        /* identifies the request that the driver is working on */
    uint32_t seek_generation;   /* incremented by each seek and each new history */
    int32_t epoch;              /* leader epoch of the record before `position`; -1: unknown */
    int32_t asked_epoch;        /* VALIDATING: the epoch whose end was requested */
    int32_t found_epoch;        /* after EPOCH_MISSING, the epoch that the log has instead */
    int32_t acked_epoch;        /* leader epoch of the record before `acknowledged` */
    /* The offset at which `account` begins, which each seek and each new history sets. */
    int64_t start;
    int64_t position;  /* next offset to read; -1: unknown */
    int64_t agreed;    /* in VALIDATING and its reset, the logs diverge at or before this offset */
    int64_t found_end; /* the end of `found_epoch` in the log */
    int64_t delivered_to; /* end of the last delivered batch */
    int64_t acknowledged;
    int64_t committed;          /* the last offset committed since `start` was set, or -1 */
    struct krc_account account; /* what became of the offsets in [start, position) */
    struct krc_account acked;   /* what became of the offsets in [start, acknowledged) */
    struct krc_epochs epochs;   /* leader epochs read before `position` */
    uint64_t stale;             /* the number of events that were ignored as outdated */
};

void krc_offsets_init(struct krc_offsets *offsets);

/*
 * Applies an event.  Returns KRC_E_STATE, and enters FAILED, if the event is invalid in this state.
 */
int krc_offsets_step(struct krc_offsets *offsets, const struct krc_offset_event *event,
                     struct krc_offset_update *update, krc_error *error) KRC_MUST_USE;

/* Returns the leader epoch of the last record read, even if lost offsets follow; -1: unknown. */
int32_t krc_offsets_last_epoch(const struct krc_offsets *offsets);

/*
 * Returns the leader epoch of the record before `offset`, or -1 if the epoch is unknown or may have
 * been merged with a later epoch.
 */
int32_t krc_offsets_epoch_before(const struct krc_offsets *offsets, int64_t offset);

/* Returns a description of the violated invariant, or NULL if all invariants hold. */
const char *krc_offsets_invariant(const struct krc_offsets *offsets);

/* Returns the sum of an account's counts (delivered, aborted, lost and so on).  In a complete
 * account, the sum equals `to` - `from`. */
int64_t krc_account_sum(const struct krc_account *account);

/* Returns the sum of both accounts if `later` begins where `earlier` ends; otherwise `later`. */
struct krc_account krc_account_join(const struct krc_account *earlier,
                                    const struct krc_account *later);

/* ---- From answers to events ---------------------------------------------------------------- */

/*
 * Returns the event that answers KRC_ASK_STORED.  `found` says whether there is a committed offset,
 * and `same_topic` whether it belongs to the current topic.  `epoch` is -1 if the offset has no
 * leader epoch.
 */
struct krc_offset_event krc_offset_event_for_stored(enum krc_reset_policy policy, bool found,
                                                    bool same_topic, int64_t offset, int32_t epoch);

/* Returns the event that answers KRC_ASK_RANGE, for a log with offsets [log_start, log_end). */
struct krc_offset_event krc_offset_event_for_range(const struct krc_offsets *offsets,
                                                   enum krc_reset_policy policy, int64_t log_start,
                                                   int64_t log_end);

/*
 * Returns the event that answers KRC_ASK_EPOCH_END.  `found` is the log's highest epoch that is at
 * most the requested one, and ends at `end`; -1: unknown.
 *
 * If the requested epoch was not found, this log has none of its records.  Then the histories
 * diverge at the lower of two offsets: `end`, and where `found` ended in the records read.  If no
 * record of `found` was read, the driver has to ask for the last earlier epoch in which records
 * were read.
 *
 * But if `end` reaches the position, the log may be sound.  A new replica knows only the epochs of the
 * batches that it has copied, and every replica forgets an epoch in which nothing was written.
 */
struct krc_offset_event krc_offset_event_for_epoch_end(const struct krc_offsets *offsets,
                                                       enum krc_reset_policy policy, int32_t found,
                                                       int64_t end);

/*
 * Returns the event that answers KRC_ASK_NEXT_BATCH.  Without a batch, `base_offset` is the log's end.  The
 * log was truncated if it has a batch of the earlier epoch where a later one had already begun.
 */
struct krc_offset_event krc_offset_event_for_next_batch(const struct krc_offsets *offsets,
                                                        enum krc_reset_policy policy,
                                                        int64_t base_offset);

const char *krc_offset_state_name(enum krc_offset_state state);
const char *krc_offset_event_name(enum krc_offset_event_type type);
/* Returns whether the same offsets may hold different records after a reset with this cause. */
bool krc_cause_starts_history(enum krc_reset_cause cause);

const char *krc_reset_cause_text(enum krc_reset_cause cause);

#endif
