/*
 * The actions of the state machine, its step, and its invariants.
 */
#include "offsets/offsets.h"

#include <stdio.h>

#include "base/check.h"
#include "base/inline.h"

/* ---- The actions in the table's last column ------------------------------------------------ */

typedef void action_fn(struct krc_offsets *o, const struct krc_offset_event *e,
                       struct krc_offset_update *u);

static void ask(struct krc_offsets *o, struct krc_offset_update *u, enum krc_ask what)
{
    u->ask = what;
    u->generation = ++o->generation;
    u->offset = o->position;
    u->epoch = o->asked_epoch;
}

/* Sets a new position, and begins an empty account at it. */
static void begin_seek_generation(struct krc_offsets *o, int64_t offset, int32_t epoch)
{
    o->seek_generation++;
    o->start = o->position = o->delivered_to = o->acknowledged = offset;
    o->committed = -1;
    o->epoch = o->acked_epoch = o->asked_epoch = epoch;
    o->agreed = offset;
    o->account = o->acked = (struct krc_account){.from = offset, .to = offset};
    o->cause = KRC_CAUSE_NONE;
}

/* Offsets without records need no acknowledgement: if all delivered records are acknowledged, the
 * acknowledged offset moves to the position. */
static void acknowledge_passed(struct krc_offsets *o)
{
    o->acknowledged = o->position;
    o->acked_epoch = o->epoch;
    o->acked = o->account;
}

static int64_t *fate_count(struct krc_account *account, enum krc_fate fate)
{
    switch (fate) {
    case KRC_ABORTED:
        return &account->aborted;
    case KRC_CONTROL:
        return &account->control;
    case KRC_ABSENT:
        return &account->absent;
    case KRC_LOST:
        return &account->lost;
    case KRC_SKIPPED:
        break;
    }
    return &account->skipped;
}

static void pass_to(struct krc_offsets *o, int64_t offset, enum krc_fate fate)
{
    bool idle = o->acknowledged == o->position;
    *fate_count(&o->account, fate) += offset - o->position;
    o->account.to = o->position = offset;
    if (idle)
        acknowledge_passed(o);
}

bool krc_cause_starts_history(enum krc_reset_cause cause)
{
    return cause == KRC_CAUSE_BEYOND_END || cause == KRC_CAUSE_TRUNCATED ||
           cause == KRC_CAUSE_REPLACED || cause == KRC_CAUSE_RECREATED ||
           cause == KRC_CAUSE_UNDELETED;
}

/* Moves the position as the reset policy says.  Below the log start offset, the offsets between are
 * lost.  After a truncation or a recreation the offsets have other records, and a new history
 * begins. */
static void reset_to(struct krc_offsets *o, int64_t offset, int32_t epoch,
                     enum krc_reset_cause cause, struct krc_offset_update *u)
{
    u->reset = true;
    u->cause = cause;
    u->from = o->position;
    u->to = offset;
    u->new_history = krc_cause_starts_history(cause);
    if (u->new_history) {
        begin_seek_generation(o, offset, epoch);
    } else {
        o->epoch = -1; /* lost records may be of later epochs */
        pass_to(o, offset, KRC_LOST);
    }
    o->cause = KRC_CAUSE_NONE;
}

static void restart_at(struct krc_offsets *o, int64_t offset)
{
    begin_seek_generation(o, offset, -1);
    o->epochs = (struct krc_epochs){0};
}

static void fetch(struct krc_offsets *o, const struct krc_offset_event *e,
                  struct krc_offset_update *u)
{
    (void)e;
    ask(o, u, KRC_ASK_FETCH);
}

static void ask_range(struct krc_offsets *o, const struct krc_offset_event *e,
                      struct krc_offset_update *u)
{
    (void)e;
    ask(o, u, KRC_ASK_RANGE);
}

static void seek(struct krc_offsets *o, const struct krc_offset_event *e,
                 struct krc_offset_update *u)
{
    restart_at(o, e->offset);
    if (e->epochs != NULL) {
        o->epochs = *e->epochs;
        o->epoch = o->acked_epoch = e->epoch;
    }
    ask(o, u, KRC_ASK_FETCH);
}

/* Resets to the point of divergence or to an end of the log.  Epochs read below that offset are
 * kept. */
static void reset(struct krc_offsets *o, const struct krc_offset_event *e,
                  struct krc_offset_update *u)
{
    struct krc_epochs *read = &o->epochs;
    bool complete = read->count > 0 && !read->incomplete;
    u->unsure = e->unsure;
    u->divergence = e->offset;
    krc_epochs_truncate(read, e->offset);
    int32_t epoch = read->count > 0 ? read->epoch[read->count - 1] : complete ? -1 : e->epoch;
    if (e->cause == KRC_CAUSE_BEYOND_END && read->end < e->offset)
        epoch = -1; /* the log ends inside lost offsets */
    reset_to(o, e->offset, epoch, e->cause, u);
    ask(o, u, KRC_ASK_FETCH);
}

static void start_at_located(struct krc_offsets *o, const struct krc_offset_event *e,
                             struct krc_offset_update *u)
{
    u->divergence = o->agreed;
    if (krc_cause_starts_history(o->cause))
        o->epochs = (struct krc_epochs){0};
    if (o->cause == KRC_CAUSE_NONE)
        restart_at(o, e->offset);
    else
        reset_to(o, e->offset, -1, o->cause, u);
    ask(o, u, KRC_ASK_FETCH);
}

static void resume_at(struct krc_offsets *o, const struct krc_offset_event *e)
{
    begin_seek_generation(o, e->offset, e->epoch);
    o->epochs = e->epochs != NULL ? *e->epochs : krc_epochs_of_offset(e->epoch, e->offset);
    o->committed = e->offset;
    o->cause = e->cause;
}

static void resume(struct krc_offsets *o, const struct krc_offset_event *e,
                   struct krc_offset_update *u)
{
    resume_at(o, e);
    ask(o, u, KRC_ASK_FETCH);
}

static inline void advance(struct krc_offsets *o, const struct krc_offset_event *e,
                           struct krc_offset_update *u)
{
    int64_t from = o->position;
    o->account.delivered += e->delivered;
    o->account.absent += e->offset - from - e->delivered;
    o->account.to = o->position = o->delivered_to = e->offset;
    o->epoch = e->epoch;
    ask(o, u, KRC_ASK_FETCH);
    krc_epochs_add(&o->epochs, e->epoch, from, e->offset);
}

static void pass(struct krc_offsets *o, const struct krc_offset_event *e,
                 struct krc_offset_update *u)
{
    /* Do not keep the previous leader epoch after a gap.  It may end before the position, which
     * would look like a truncation. */
    if (e->epoch >= 0 || (e->fate != KRC_ABORTED && e->fate != KRC_CONTROL))
        o->epoch = e->epoch;
    krc_epochs_add(&o->epochs, e->epoch, o->position, e->offset);
    pass_to(o, e->offset, e->fate);
    ask(o, u, KRC_ASK_FETCH);
}

static void acknowledge(struct krc_offsets *o, const struct krc_offset_event *e,
                        struct krc_offset_update *u)
{
    (void)u;
    if (e->offset >= o->delivered_to) {
        acknowledge_passed(o);
        return;
    }
    o->acknowledged = e->offset;
    o->acked_epoch = e->epoch;
    o->acked = e->account;
}

static void commit(struct krc_offsets *o, const struct krc_offset_event *e,
                   struct krc_offset_update *u)
{
    (void)u;
    o->committed = e->offset;
}

static void forget_position(struct krc_offsets *o)
{
    restart_at(o, -1);
}

static void unassign(struct krc_offsets *o, const struct krc_offset_event *e,
                     struct krc_offset_update *u)
{
    (void)e;
    (void)u;
    forget_position(o);
    o->generation++;
}

static void stop(struct krc_offsets *o, const struct krc_offset_event *e,
                 struct krc_offset_update *u)
{
    (void)u;
    o->cause = e->cause;
    o->generation++;
}

static void ignore(struct krc_offsets *o, const struct krc_offset_event *e,
                   struct krc_offset_update *u)
{
    (void)o;
    (void)e;
    (void)u;
}

/* These macros define the actions that ask for a lookup after a seek, for a reset, or at a
 * committed offset. */
#define ASKS_AFRESH(name, what)                                               \
    static void name(struct krc_offsets *o, const struct krc_offset_event *e, \
                     struct krc_offset_update *u)                             \
    {                                                                         \
        (void)e;                                                              \
        forget_position(o);                                                   \
        o->wanted = what;                                                     \
        ask(o, u, what);                                                      \
    }
#define ASKS_FOR_RESET(name, what)                                            \
    static void name(struct krc_offsets *o, const struct krc_offset_event *e, \
                     struct krc_offset_update *u)                             \
    {                                                                         \
        o->cause = e->cause;                                                  \
        o->agreed = e->offset;                                                \
        o->wanted = what;                                                     \
        ask(o, u, what);                                                      \
    }
#define ASKS_AT_STORED(name, what)                                            \
    static void name(struct krc_offsets *o, const struct krc_offset_event *e, \
                     struct krc_offset_update *u)                             \
    {                                                                         \
        resume_at(o, e);                                                      \
        o->wanted = what;                                                     \
        ask(o, u, what);                                                      \
    }

ASKS_AFRESH(ask_stored, KRC_ASK_STORED)
ASKS_AFRESH(ask_start, KRC_ASK_START)
ASKS_AFRESH(ask_end, KRC_ASK_END)
ASKS_FOR_RESET(ask_start_for_reset, KRC_ASK_START)
ASKS_FOR_RESET(ask_end_for_reset, KRC_ASK_END)
ASKS_FOR_RESET(ask_time_for_reset, KRC_ASK_TIME)
ASKS_AT_STORED(resume_and_ask_start, KRC_ASK_START)
ASKS_AT_STORED(resume_and_ask_end, KRC_ASK_END)
ASKS_AT_STORED(resume_and_ask_time, KRC_ASK_TIME)

int32_t krc_offsets_last_epoch(const struct krc_offsets *o)
{
    return o->epoch < 0 && o->epochs.count > 0 ? o->epochs.epoch[o->epochs.count - 1] : o->epoch;
}

int32_t krc_offsets_epoch_before(const struct krc_offsets *o, int64_t offset)
{
    struct krc_epochs read = o->epochs;
    if (offset == o->acknowledged)
        return o->acked_epoch;
    krc_epochs_truncate(&read, offset);
    bool is_known = read.count > 0 && read.end >= offset && o->epochs.count < KRC_EPOCHS_MAX;
    return is_known ? read.epoch[read.count - 1] : -1;
}

static void request_epoch_end(struct krc_offsets *o, struct krc_offset_update *u, int32_t epoch,
                              int64_t agreed)
{
    o->asked_epoch = epoch;
    o->agreed = agreed;
    ask(o, u, KRC_ASK_EPOCH_END);
}

static void ask_epoch_end(struct krc_offsets *o, const struct krc_offset_event *e,
                          struct krc_offset_update *u)
{
    (void)e;
    request_epoch_end(o, u, krc_offsets_last_epoch(o), o->epoch >= 0 ? o->position : o->epochs.end);
}

static void ask_earlier_epoch_end(struct krc_offsets *o, const struct krc_offset_event *e,
                                  struct krc_offset_update *u)
{
    request_epoch_end(o, u, e->epoch, e->offset);
}

static void ask_next_batch(struct krc_offsets *o, const struct krc_offset_event *e,
                           struct krc_offset_update *u)
{
    o->found_epoch = e->epoch;
    o->found_end = e->offset;
    ask(o, u, KRC_ASK_NEXT_BATCH);
    u->offset = krc_epochs_start_after(&o->epochs, e->epoch, o->agreed);
}

static void resume_and_ask_epoch_end(struct krc_offsets *o, const struct krc_offset_event *e,
                                     struct krc_offset_update *u)
{
    resume_at(o, e);
    ask_epoch_end(o, e, u);
}

static void ask_again(struct krc_offsets *o, const struct krc_offset_event *e,
                      struct krc_offset_update *u)
{
    (void)e;
    ask(o, u, o->wanted);
}

static void resume_and_stop(struct krc_offsets *o, const struct krc_offset_event *e,
                            struct krc_offset_update *u)
{
    (void)u;
    resume_at(o, e);
    o->generation++;
}

/* ---- The step ------------------------------------------------------------------------------ */

struct row {
    action_fn *action; /* NULL: not a valid transition */
    enum krc_offset_state to;
};

/* A duplicate row would override the first one.  This makes it a compile error. */
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Woverride-init"
static const struct row rows[KRC_OFFSET_STATE_COUNT][KRC_OFFSET_EVENT_COUNT] = {
#define ROW(in, on, to, action) [KRC_##in][KRC_ON_##on] = {action, KRC_##to},
    KRC_OFFSET_TABLE(ROW)
#undef ROW
};
#pragma GCC diagnostic pop

enum match { NOTHING, ASK, SEEK };

static const uint8_t matches[KRC_OFFSET_EVENT_COUNT] = {
#define MATCH(name, match, meaning) [KRC_ON_##name] = match,
    KRC_OFFSET_EVENTS(MATCH)
#undef MATCH
};

static bool is_stale(const struct krc_offsets *o, const struct krc_offset_event *e)
{
    switch (matches[e->type]) {
    case ASK:
        return e->match != o->generation;
    case SEEK:
        return e->match != o->seek_generation;
    default:
        return false;
    }
}

/* Checks the event against the position.  Returns NULL, or what is wrong. */
static KRC_INLINE const char *find_error(const struct krc_offsets *o,
                                         const struct krc_offset_event *e)
{
    switch (e->type) {
    case KRC_ON_BATCH:
        if (e->delivered < 0 || e->delivered > e->offset - o->position)
            return "a batch delivers more records than it has offsets";
        /* fall through */
    case KRC_ON_PASSED:
        return e->offset > o->position ? NULL : "the offsets read do not begin at the position";
    case KRC_ON_DIVERGED:
        return e->epoch >= 0 && e->epoch < o->asked_epoch
                   ? NULL
                   : "the next epoch to ask for is not an earlier one";
    case KRC_ON_LOCATED:
        if (o->cause == KRC_CAUSE_BELOW_START && e->offset <= o->position)
            return "the log start offset decreased";
        return e->offset >= 0 ? NULL : "the offset found is negative";
    case KRC_ON_ACK:
        if (e->offset < o->acknowledged || e->offset > o->position)
            return "the acknowledged offset was not delivered";
        if (e->offset < o->delivered_to && krc_account_sum(&e->account) != e->offset - o->start)
            return "the acknowledged account does not match its range";
        return NULL;
    case KRC_ON_COMMITTED:
        return e->offset >= o->committed && e->offset <= o->acknowledged
                   ? NULL
                   : "the committed offset was not acknowledged";
    default:
        return NULL;
    }
}

KRC_COLD static int refuse(struct krc_offsets *o, const struct krc_offset_event *e, const char *why,
                           krc_error *error)
{
    enum krc_offset_state was = o->state;
    o->state = KRC_FAILED;
    o->generation++;
    return krc_fail(error, KRC_E_STATE, "%s while %s, at offset %lld: %s",
                    krc_offset_event_name(e->type), krc_offset_state_name(was),
                    (long long)o->position, why);
}

__attribute__((noinline)) static int step_by_table(struct krc_offsets *offsets,
                                                   const struct krc_offset_event *event,
                                                   struct krc_offset_update *update,
                                                   krc_error *error)
{
    *update = (struct krc_offset_update){.ask = KRC_ASK_NOTHING};
    if (is_stale(offsets, event)) {
        offsets->stale++;
        update->stale = true;
        return KRC_OK;
    }
    const struct row *row = &rows[offsets->state][event->type];
    if (row->action == NULL)
        return refuse(offsets, event, "invalid event in this state", error);
    const char *why = find_error(offsets, event);
    if (why != NULL)
        return refuse(offsets, event, why, error);
    offsets->state = row->to;
    row->action(offsets, event, update);
    why = krc_offsets_invariant(offsets);
    return why == NULL ? KRC_OK : refuse(offsets, event, why, error);
}

/* Nearly all events are valid batches, so the compiler resolves their row. */
int krc_offsets_step(struct krc_offsets *offsets, const struct krc_offset_event *event,
                     struct krc_offset_update *update, krc_error *error)
{
    const struct row *row = &rows[KRC_FETCHING][KRC_ON_BATCH];
    if (event->type != KRC_ON_BATCH || offsets->state != KRC_FETCHING || is_stale(offsets, event) ||
        find_error(offsets, event) != NULL)
        return step_by_table(offsets, event, update, error);
    *update = (struct krc_offset_update){.ask = KRC_ASK_NOTHING};
    offsets->state = row->to;
    row->action(offsets, event, update);
    /* find_error has excluded all that a batch can violate, so a release build does not check. */
    KRC_CHECK(krc_offsets_invariant(offsets));
    return KRC_OK;
}

void krc_offsets_init(struct krc_offsets *offsets)
{
    *offsets = (struct krc_offsets){.state = KRC_UNASSIGNED};
    forget_position(offsets);
}

/* ---- Invariants ---------------------------------------------------------------------------- */

int64_t krc_account_sum(const struct krc_account *a)
{
    return a->delivered + a->aborted + a->control + a->absent + a->lost + a->skipped;
}

struct krc_account krc_account_join(const struct krc_account *earlier,
                                    const struct krc_account *later)
{
    if (earlier->to != later->from)
        return *later;
    return (struct krc_account){
        .from = earlier->from,
        .to = later->to,
        .delivered = earlier->delivered + later->delivered,
        .aborted = earlier->aborted + later->aborted,
        .control = earlier->control + later->control,
        .absent = earlier->absent + later->absent,
        .lost = earlier->lost + later->lost,
        .skipped = earlier->skipped + later->skipped,
    };
}

static inline bool is_consistent(const struct krc_account *a, int64_t from, int64_t to)
{
    return a->from == from && a->to == to && krc_account_sum(a) == to - from &&
           (a->delivered | a->aborted | a->control | a->absent | a->lost | a->skipped) >= 0;
}

const char *krc_offsets_invariant(const struct krc_offsets *o)
{
    if (!(o->start <= o->acknowledged && o->acknowledged <= o->position))
        return "start <= acknowledged <= position does not hold";
    if (!(o->start <= o->delivered_to && o->delivered_to <= o->position))
        return "start <= delivered <= position does not hold";
    if (o->acknowledged >= o->delivered_to && o->acknowledged != o->position)
        return "all delivered records are acknowledged, but not the markers after them";
    if (o->committed > o->acknowledged)
        return "the committed offset was not acknowledged";
    if (!is_consistent(&o->account, o->start, o->position))
        return "the account does not match the offsets read";
    if (!is_consistent(&o->acked, o->start, o->acknowledged))
        return "the account does not match the acknowledged offsets";
    if (o->epochs.count > 0 && o->epochs.end > o->position)
        return "an epoch ends after the position";
    if (o->state == KRC_VALIDATING && o->agreed > o->position)
        return "the histories diverge after the position";
    if (o->position < 0 && (o->state == KRC_FETCHING || o->state == KRC_ENDED ||
                            o->state == KRC_VALIDATING || o->state == KRC_MEASURING))
        return "the position is unknown";
    if (o->state == KRC_UNASSIGNED && o->position != -1)
        return "an unassigned partition has a position";
    return NULL;
}

/* ---- Names --------------------------------------------------------------------------------- */

const char *krc_offset_state_name(enum krc_offset_state state)
{
    static const char *const names[] = {
#define NAME(name, meaning) #name,
        KRC_OFFSET_STATES(NAME)
#undef NAME
    };
    return names[state];
}

const char *krc_offset_event_name(enum krc_offset_event_type type)
{
    static const char *const names[] = {
#define NAME(name, match, meaning) #name,
        KRC_OFFSET_EVENTS(NAME)
#undef NAME
    };
    return names[type];
}
