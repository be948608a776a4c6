/*
 * The state machine: valid steps, invalid events, stale events, and the choice of events.
 */
#include <check.h>
#include <string.h>

#include "offsets/offsets.h"
#include "tests/support/run.h"

static struct krc_offsets machine;
static struct krc_offset_update update;
static krc_error error;

static void setup(void)
{
    krc_offsets_init(&machine);
    update = (struct krc_offset_update){0};
}

static void teardown(void)
{
    ck_assert_ptr_null(krc_offsets_invariant(&machine));
}

/* Sends an event that answers the open request. */
static int step(struct krc_offset_event event)
{
    event.match = machine.generation;
    return krc_offsets_step(&machine, &event, &update, &error);
}

static void must(struct krc_offset_event event, enum krc_offset_state state, enum krc_ask ask)
{
    ck_assert_msg(step(event) == KRC_OK, "%s", error.message);
    ck_assert_str_eq(krc_offset_state_name(machine.state), krc_offset_state_name(state));
    ck_assert_int_eq(update.ask, ask);
    ck_assert(!update.stale);
    if (ask != KRC_ASK_NOTHING)
        ck_assert_uint_eq(update.generation, machine.generation);
}

#define ON(name)              \
    (struct krc_offset_event) \
    {                         \
        .type = KRC_ON_##name \
    }
#define EVENT(name, ...)                   \
    (struct krc_offset_event)              \
    {                                      \
        .type = KRC_ON_##name, __VA_ARGS__ \
    }

static int ack(int64_t offset, struct krc_account account)
{
    struct krc_offset_event event = EVENT(ACK, .match = machine.seek_generation, .offset = offset,
                                          .epoch = 4, .account = account);
    return krc_offsets_step(&machine, &event, &update, &error);
}

static int commit(int64_t offset)
{
    struct krc_offset_event event =
        EVENT(COMMITTED, .match = machine.seek_generation, .offset = offset);
    return krc_offsets_step(&machine, &event, &update, &error);
}

static void start_at(int64_t offset)
{
    must(EVENT(ASSIGN_OFFSET, .offset = offset), KRC_FETCHING, KRC_ASK_FETCH);
    ck_assert_int_eq(update.offset, offset);
}

/* Reads ten offsets with eight records, then two markers. */
static void read_some(void)
{
    int64_t at = machine.position;
    must(EVENT(BATCH, .offset = at + 10, .delivered = 8, .epoch = 4), KRC_FETCHING, KRC_ASK_FETCH);
    must(EVENT(PASSED, .offset = at + 12, .fate = KRC_CONTROL, .epoch = 5), KRC_FETCHING,
         KRC_ASK_FETCH);
}

static void check_failed(int rc, const char *what)
{
    ck_assert_int_eq(rc, KRC_E_STATE);
    ck_assert_int_eq(machine.state, KRC_FAILED);
    ck_assert_msg(strstr(error.message, what) != NULL, "%s", error.message);
}

/* ---- Valid steps ---------------------------------------------------------------------------- */

START_TEST(reading_from_an_offset)
{
    start_at(100);
    read_some();
    ck_assert_int_eq(machine.position, 112);
    ck_assert_int_eq(machine.delivered_to, 110);
    ck_assert_int_eq(machine.acknowledged, 100);
    ck_assert_int_eq(machine.epoch, 5);
    ck_assert_int_eq(machine.account.delivered, 8);
    ck_assert_int_eq(machine.account.absent, 2);
    ck_assert_int_eq(machine.account.control, 2);
    must(ON(END), KRC_ENDED, KRC_ASK_NOTHING);
    must(ON(NEW_EPOCH), KRC_ENDED, KRC_ASK_NOTHING);
}
END_TEST

START_TEST(each_fate_is_counted)
{
    start_at(0);
    for (int fate = KRC_ABORTED; fate <= KRC_SKIPPED; fate++)
        must(EVENT(PASSED, .offset = machine.position + fate + 1, .fate = (enum krc_fate)fate,
                   .epoch = -1),
             KRC_FETCHING, KRC_ASK_FETCH);
    ck_assert_int_eq(machine.account.aborted, 1);
    ck_assert_int_eq(machine.account.control, 2);
    ck_assert_int_eq(machine.account.absent, 3);
    ck_assert_int_eq(machine.account.lost, 4);
    ck_assert_int_eq(machine.account.skipped, 5);
    ck_assert_int_eq(krc_account_sum(&machine.account), 15);
    ck_assert_int_eq(machine.acknowledged, 15); /* these offsets need no acknowledgement */
    ck_assert_int_eq(krc_account_sum(&machine.acked), 15);
}
END_TEST

START_TEST(acknowledging)
{
    start_at(0);
    read_some();
    struct krc_account part = {.to = 5, .delivered = 4, .absent = 1};
    ck_assert_int_eq(ack(5, part), KRC_OK);
    ck_assert_int_eq(machine.acknowledged, 5);
    ck_assert_int_eq(machine.acked_epoch, 4);
    ck_assert_int_eq(machine.acked.delivered, 4);
    ck_assert_int_eq(commit(5), KRC_OK);
    ck_assert_int_eq(ack(10, (struct krc_account){0}), KRC_OK);
    ck_assert_int_eq(machine.acknowledged, 12); /* also acknowledges the markers after it */
    ck_assert_int_eq(machine.acked_epoch, 5);
    ck_assert_int_eq(machine.committed, 5);
    ck_assert_int_eq(commit(12), KRC_OK);
    must(EVENT(PASSED, .offset = 20, .fate = KRC_ABORTED, .epoch = -1), KRC_FETCHING,
         KRC_ASK_FETCH);
    ck_assert_int_eq(machine.acknowledged, 20);
    ck_assert_int_eq(machine.acked_epoch, 5);
}
END_TEST

START_TEST(starting_at_an_end_of_the_log)
{
    must(ON(ASSIGN_START), KRC_LOCATING, KRC_ASK_START);
    must(ON(RETRY), KRC_LOCATING, KRC_ASK_START);
    must(EVENT(LOCATED, .offset = 7), KRC_FETCHING, KRC_ASK_FETCH);
    ck_assert_int_eq(machine.start, 7);
    ck_assert(!update.reset);
    must(ON(ASSIGN_END), KRC_LOCATING, KRC_ASK_END);
    ck_assert_int_eq(machine.position, -1);
    must(ON(NEW_EPOCH), KRC_LOCATING, KRC_ASK_END);
    must(EVENT(LOCATED, .offset = 90), KRC_FETCHING, KRC_ASK_FETCH);
    ck_assert_int_eq(machine.position, 90);
}
END_TEST

START_TEST(a_committed_offset_with_its_epoch)
{
    must(ON(ASSIGN_STORED), KRC_LOADING, KRC_ASK_STORED);
    must(EVENT(STORED, .offset = 100, .epoch = 5), KRC_VALIDATING, KRC_ASK_EPOCH_END);
    ck_assert_int_eq(update.epoch, 5);
    ck_assert_int_eq(update.offset, 100);
    ck_assert_int_eq(machine.committed, 100);
    must(ON(VALID), KRC_FETCHING, KRC_ASK_FETCH);
    ck_assert_int_eq(update.offset, 100);
}
END_TEST

START_TEST(a_truncation_begins_a_new_history)
{
    must(ON(ASSIGN_STORED), KRC_LOADING, KRC_ASK_STORED);
    must(EVENT(STORED, .offset = 100, .epoch = 5), KRC_VALIDATING, KRC_ASK_EPOCH_END);
    uint32_t seek_generation = machine.seek_generation;
    must(EVENT(RESET_HERE, .offset = 80, .epoch = 5, .cause = KRC_CAUSE_TRUNCATED), KRC_FETCHING,
         KRC_ASK_FETCH);
    ck_assert(update.reset && update.new_history);
    ck_assert_int_eq(update.from, 100);
    ck_assert_int_eq(update.to, 80);
    ck_assert_int_eq(machine.start, 80);
    ck_assert_int_eq(machine.committed, -1);
    ck_assert_uint_ne(machine.seek_generation, seek_generation);
}
END_TEST

START_TEST(offsets_before_the_log_start_are_lost)
{
    must(ON(ASSIGN_STORED), KRC_LOADING, KRC_ASK_STORED);
    must(EVENT(STORED_NO_EPOCH, .offset = 5, .epoch = -1), KRC_FETCHING, KRC_ASK_FETCH);
    must(ON(OUT_OF_RANGE), KRC_MEASURING, KRC_ASK_RANGE);
    must(ON(RETRY), KRC_MEASURING, KRC_ASK_RANGE);
    must(EVENT(RESET_HERE, .offset = 15, .epoch = -1, .cause = KRC_CAUSE_BELOW_START), KRC_FETCHING,
         KRC_ASK_FETCH);
    ck_assert(update.reset && !update.new_history);
    ck_assert_int_eq(machine.account.lost, 10);
    ck_assert_int_eq(machine.start, 5);
    ck_assert_int_eq(machine.position, 15);
    ck_assert_int_eq(machine.acknowledged, 15);
    ck_assert_int_eq(machine.committed, 5);
}
END_TEST

/* Delivered records can still be acknowledged after a reset. */
START_TEST(a_reset_with_unacknowledged_records)
{
    start_at(0);
    read_some();
    must(ON(OUT_OF_RANGE), KRC_MEASURING, KRC_ASK_RANGE);
    must(EVENT(RESET_HERE, .offset = 40, .cause = KRC_CAUSE_BELOW_START), KRC_FETCHING,
         KRC_ASK_FETCH);
    ck_assert_int_eq(machine.acknowledged, 0);
    ck_assert_int_eq(ack(10, (struct krc_account){0}), KRC_OK);
    ck_assert_int_eq(machine.acknowledged, 40);
    ck_assert_int_eq(machine.acked.lost, 28);
}
END_TEST

START_TEST(inside_the_log_after_all)
{
    start_at(5);
    must(ON(OUT_OF_RANGE), KRC_MEASURING, KRC_ASK_RANGE);
    must(ON(INSIDE), KRC_FETCHING, KRC_ASK_FETCH);
    ck_assert_int_eq(update.offset, 5);
}
END_TEST

START_TEST(a_refused_reset_keeps_the_position)
{
    start_at(5);
    must(ON(OUT_OF_RANGE), KRC_MEASURING, KRC_ASK_RANGE);
    must(EVENT(RESET_REFUSED, .cause = KRC_CAUSE_BELOW_START), KRC_FAILED, KRC_ASK_NOTHING);
    ck_assert_int_eq(machine.position, 5);
    ck_assert_int_eq(machine.cause, KRC_CAUSE_BELOW_START);
    start_at(20); /* a seek is the way out */
}
END_TEST

START_TEST(unassigning)
{
    start_at(5);
    read_some();
    must(ON(UNASSIGN), KRC_UNASSIGNED, KRC_ASK_NOTHING);
    ck_assert_int_eq(machine.position, -1);
}
END_TEST

/* ---- Stale events --------------------------------------------------------------------------- */

static void must_be_stale(struct krc_offset_event event)
{
    struct krc_offsets before = machine;
    ck_assert_int_eq(krc_offsets_step(&machine, &event, &update, &error), KRC_OK);
    ck_assert(update.stale && !update.reset);
    ck_assert_int_eq(update.ask, KRC_ASK_NOTHING);
    before.stale++;
    ck_assert_mem_eq(&before, &machine, sizeof machine);
}

START_TEST(answers_from_before_a_seek)
{
    start_at(5);
    struct krc_offset_event fetched =
        EVENT(BATCH, .match = update.generation, .offset = 15, .delivered = 10);
    start_at(100);
    must_be_stale(fetched);
    must(ON(OUT_OF_RANGE), KRC_MEASURING, KRC_ASK_RANGE);
    struct krc_offset_event reset =
        EVENT(RESET_HERE, .match = update.generation, .offset = 0, .cause = KRC_CAUSE_BEYOND_END);
    start_at(50);
    must_be_stale(reset);
    must(ON(NEW_EPOCH), KRC_VALIDATING, KRC_ASK_EPOCH_END);
    struct krc_offset_event truncated =
        EVENT(RESET_HERE, .match = update.generation, .offset = 3, .cause = KRC_CAUSE_TRUNCATED);
    start_at(60);
    must_be_stale(truncated);
    ck_assert_uint_eq(machine.stale, 3);
    ck_assert_int_eq(machine.position, 60);
}
END_TEST

START_TEST(acknowledgements_from_before_a_seek)
{
    start_at(0);
    read_some();
    struct krc_offset_event late_ack = EVENT(ACK, .match = machine.seek_generation, .offset = 10);
    struct krc_offset_event late_commit =
        EVENT(COMMITTED, .match = machine.seek_generation, .offset = 0);
    start_at(4);
    must_be_stale(late_ack);
    must_be_stale(late_commit);
    ck_assert_int_eq(machine.committed, -1);
}
END_TEST

START_TEST(answers_after_the_end)
{
    start_at(5);
    struct krc_offset_event fetched =
        EVENT(BATCH, .match = update.generation, .offset = 15, .delivered = 10);
    must(ON(UNASSIGN), KRC_UNASSIGNED, KRC_ASK_NOTHING);
    must_be_stale(fetched);
    start_at(5);
    must_be_stale(fetched); /* although the batch would fit the position */
    fetched.match = update.generation;
    must(ON(ERROR), KRC_FAILED, KRC_ASK_NOTHING);
    must_be_stale(fetched);
}
END_TEST

/* ---- Invalid events ------------------------------------------------------------------------- */

START_TEST(events_that_are_not_in_the_table)
{
    check_failed(step(EVENT(BATCH, .offset = 5, .delivered = 5)),
                 "BATCH while UNASSIGNED, at offset -1: invalid event in this state");
    start_at(0);
    check_failed(step(EVENT(LOCATED, .offset = 5)), "LOCATED while FETCHING, at offset 0");
    start_at(0);
    must(ON(END), KRC_ENDED, KRC_ASK_NOTHING);
    check_failed(step(EVENT(BATCH, .offset = 5, .delivered = 5)), "BATCH while ENDED");
    ck_assert_int_eq(machine.position, 0);
    start_at(0); /* a seek is the way out */
}
END_TEST

START_TEST(invalid_batches)
{
    start_at(10);
    check_failed(step(EVENT(BATCH, .offset = 15, .delivered = 6)),
                 "a batch delivers more records than it has offsets");
    start_at(10);
    check_failed(step(EVENT(BATCH, .offset = 15, .delivered = -1)), "more records than");
    start_at(10);
    check_failed(step(EVENT(BATCH, .offset = 10)), "the offsets read do not begin at the position");
    start_at(10);
    check_failed(step(EVENT(PASSED, .offset = 9)), "the offsets read do not begin at the position");
    ck_assert_int_eq(machine.position, 10);
    must(ON(ASSIGN_START), KRC_LOCATING, KRC_ASK_START);
    check_failed(step(EVENT(LOCATED, .offset = -1)), "the offset found is negative");
}
END_TEST

START_TEST(invalid_acknowledgements)
{
    start_at(10);
    read_some();
    check_failed(ack(9, (struct krc_account){0}), "the acknowledged offset was not delivered");
    start_at(10);
    read_some();
    check_failed(ack(23, (struct krc_account){0}), "the acknowledged offset was not delivered");
    start_at(10);
    read_some();
    check_failed(ack(15, (struct krc_account){.from = 10, .to = 15, .delivered = 4}),
                 "the acknowledged account does not match its range");
    start_at(10);
    read_some();
    check_failed(commit(15), "the committed offset was not acknowledged");
    ck_assert_int_eq(machine.committed, -1);
}
END_TEST

START_TEST(acknowledgements_and_commits_may_repeat_but_not_go_back)
{
    start_at(10);
    read_some();
    for (int i = 0; i < 2; i++) {
        ck_assert_int_eq(ack(22, (struct krc_account){0}), KRC_OK);
        ck_assert_int_eq(commit(22), KRC_OK);
    }
    check_failed(commit(21), "the committed offset was not acknowledged");
}
END_TEST

START_TEST(a_decreasing_log_start_offset)
{
    start_at(10);
    must(EVENT(RESET_START, .cause = KRC_CAUSE_BELOW_START), KRC_LOCATING, KRC_ASK_START);
    check_failed(step(EVENT(LOCATED, .offset = 10)), "the log start offset decreased");
}
END_TEST

/* ---- From answers to events ----------------------------------------------------------------- */

static void check_event(struct krc_offset_event event, enum krc_offset_event_type type,
                        enum krc_reset_cause cause, int64_t offset, int32_t epoch)
{
    ck_assert_str_eq(krc_offset_event_name(event.type), krc_offset_event_name(type));
    ck_assert_int_eq(event.cause, cause);
    ck_assert_int_eq(event.offset, offset);
    ck_assert_int_eq(event.epoch, epoch);
}

static const struct {
    enum krc_reset_policy policy;
    enum krc_offset_event_type event;
} policies[] = {{KRC_RESET_EARLIEST, KRC_ON_RESET_START},
                {KRC_RESET_LATEST, KRC_ON_RESET_END},
                {KRC_RESET_NONE, KRC_ON_RESET_REFUSED},
                {KRC_RESET_BY_DURATION, KRC_ON_RESET_TIME}};

START_TEST(events_for_a_stored_offset)
{
    check_event(krc_offset_event_for_stored(KRC_RESET_NEAREST, false, false, 0, 0),
                KRC_ON_RESET_START, KRC_CAUSE_NONE, -1, -1);
    check_event(krc_offset_event_for_stored(KRC_RESET_NONE, true, true, 100, 5), KRC_ON_STORED,
                KRC_CAUSE_NONE, 100, 5);
    check_event(krc_offset_event_for_stored(KRC_RESET_NONE, true, true, 100, -1),
                KRC_ON_STORED_NO_EPOCH, KRC_CAUSE_NONE, 100, -1);
    check_event(krc_offset_event_for_stored(KRC_RESET_NEAREST, true, false, 100, 5),
                KRC_ON_RESET_START, KRC_CAUSE_RECREATED, 100, 5);
    for (int i = 0; i < 4; i++) {
        check_event(krc_offset_event_for_stored(policies[i].policy, false, false, 0, 0),
                    policies[i].event, KRC_CAUSE_NONE, -1, -1);
        check_event(krc_offset_event_for_stored(policies[i].policy, true, false, 100, 5),
                    policies[i].event, KRC_CAUSE_RECREATED, 100, 5);
    }
}
END_TEST

START_TEST(resets_of_a_committed_offset)
{
    static const enum krc_ask asks[] = {KRC_ASK_START, KRC_ASK_END, KRC_ASK_NOTHING, KRC_ASK_TIME};
    for (int i = 0; i < 4; i++) {
        must(ON(ASSIGN_STORED), KRC_LOADING, KRC_ASK_STORED);
        must(krc_offset_event_for_stored(policies[i].policy, true, false, 100, 5),
             asks[i] == KRC_ASK_NOTHING ? KRC_FAILED : KRC_LOCATING, asks[i]);
        ck_assert_int_eq(machine.position, 100);
        ck_assert_int_eq(machine.cause, KRC_CAUSE_RECREATED);
    }
}
END_TEST

START_TEST(each_cause_has_its_text)
{
    static const char *const words[] = {"no committed", "before",   "after",    "truncated",
                                        "recreated",    "snapshot", "went back"};
    for (enum krc_reset_cause cause = KRC_CAUSE_NONE; cause <= KRC_CAUSE_UNDELETED; cause++)
        ck_assert_ptr_nonnull(strstr(krc_reset_cause_text(cause), words[cause]));
}
END_TEST

START_TEST(events_for_a_range)
{
    struct krc_offsets o = {.position = 15};
    ck_assert_int_eq(krc_offset_event_for_range(&o, KRC_RESET_NONE, 15, 20).type, KRC_ON_INSIDE);
    ck_assert_int_eq(krc_offset_event_for_range(&o, KRC_RESET_NONE, 0, 15).type, KRC_ON_INSIDE);
    check_event(krc_offset_event_for_range(&o, KRC_RESET_NEAREST, 16, 20), KRC_ON_RESET_HERE,
                KRC_CAUSE_BELOW_START, 16, -1);
    check_event(krc_offset_event_for_range(&o, KRC_RESET_NEAREST, 0, 14), KRC_ON_RESET_HERE,
                KRC_CAUSE_BEYOND_END, 14, -1);
    check_event(krc_offset_event_for_range(&o, KRC_RESET_LATEST, 16, 20), KRC_ON_RESET_END,
                KRC_CAUSE_BELOW_START, -1, -1);
    check_event(krc_offset_event_for_range(&o, KRC_RESET_EARLIEST, 2, 14), KRC_ON_RESET_HERE,
                KRC_CAUSE_BEYOND_END, 2, -1);
    check_event(krc_offset_event_for_range(&o, KRC_RESET_WHOLE, 2, 14), KRC_ON_RESET_HERE,
                KRC_CAUSE_BEYOND_END, 2, -1);
    check_event(krc_offset_event_for_range(&o, KRC_RESET_WHOLE, 16, 20), KRC_ON_RESET_HERE,
                KRC_CAUSE_BELOW_START, 16, -1);
    check_event(krc_offset_event_for_range(&o, KRC_RESET_NONE, 16, 20), KRC_ON_RESET_REFUSED,
                KRC_CAUSE_BELOW_START, -1, -1);
    check_event(krc_offset_event_for_range(&o, KRC_RESET_BY_DURATION, 16, 20), KRC_ON_RESET_TIME,
                KRC_CAUSE_BELOW_START, -1, -1);
}
END_TEST

START_TEST(events_for_an_epoch_end)
{
    struct krc_offsets o = {.position = 100, .epoch = 5, .asked_epoch = 5, .agreed = 100};
    ck_assert_int_eq(krc_offset_event_for_epoch_end(&o, KRC_RESET_NONE, 5, 100).type, KRC_ON_VALID);
    ck_assert_int_eq(krc_offset_event_for_epoch_end(&o, KRC_RESET_NONE, 5, 101).type, KRC_ON_VALID);
    ck_assert_int_eq(krc_offset_event_for_epoch_end(&o, KRC_RESET_NONE, -1, 80).type,
                     KRC_ON_EPOCH_UNKNOWN);
    ck_assert_int_eq(krc_offset_event_for_epoch_end(&o, KRC_RESET_NONE, 5, -1).type,
                     KRC_ON_EPOCH_UNKNOWN);
    ck_assert_int_eq(krc_offset_event_for_epoch_end(&o, KRC_RESET_NONE, 6, 100).type,
                     KRC_ON_EPOCH_UNKNOWN); /* the log has no later epoch */
    ck_assert(!krc_offset_event_for_epoch_end(&o, KRC_RESET_NEAREST, 5, 80).unsure);
    ck_assert(krc_offset_event_for_epoch_end(&o, KRC_RESET_NEAREST, 4, 80).unsure);
    check_event(krc_offset_event_for_epoch_end(&o, KRC_RESET_NEAREST, 4, 80), KRC_ON_RESET_HERE,
                KRC_CAUSE_TRUNCATED, 80, 4);
    for (int i = 0; i < 4; i++)
        check_event(krc_offset_event_for_epoch_end(&o, policies[i].policy, 4, 80),
                    policies[i].event, KRC_CAUSE_TRUNCATED, 80, 4);
}
END_TEST

/* Epochs of the records read: e1 [0, 10), e2 [10, 20), e4 [20, 100). */
static struct krc_offsets three_epochs(void)
{
    struct krc_offsets o = {.position = 100, .epoch = 4, .asked_epoch = 4, .agreed = 100};
    krc_epochs_add(&o.epochs, 1, 0, 10);
    krc_epochs_add(&o.epochs, 2, 10, 20);
    krc_epochs_add(&o.epochs, 4, 20, 100);
    return o;
}

START_TEST(an_epoch_that_the_log_does_not_have)
{
    struct krc_offsets o = three_epochs();
    /* the log's e1 ends at 90, but the records read of it end at 10 */
    check_event(krc_offset_event_for_epoch_end(&o, KRC_RESET_NEAREST, 1, 90), KRC_ON_RESET_HERE,
                KRC_CAUSE_TRUNCATED, 10, 1);
    /* if it reaches the position, its batches decide */
    check_event(krc_offset_event_for_epoch_end(&o, KRC_RESET_NEAREST, 1, 100), KRC_ON_EPOCH_MISSING,
                KRC_CAUSE_NONE, 100, 1);
    o.found_epoch = 1;
    o.found_end = 200;
    check_event(krc_offset_event_for_next_batch(&o, KRC_RESET_NEAREST, 199), KRC_ON_RESET_HERE,
                KRC_CAUSE_TRUNCATED, 10, 1);
    ck_assert_int_eq(krc_offset_event_for_next_batch(&o, KRC_RESET_NONE, 200).type, KRC_ON_VALID);
    ck_assert_int_eq(krc_offset_event_for_epoch_end(&o, KRC_RESET_NONE, 3, 50).type,
                     krc_offset_event_for_epoch_end(&o, KRC_RESET_NONE, 1, 90).type);
    /* nothing was read of the missing epoch */
    struct krc_offsets resumed = o;
    resumed.epochs = krc_epochs_of_offset(o.asked_epoch, 100);
    ck_assert_int_eq(krc_offset_event_for_epoch_end(&resumed, KRC_RESET_NONE, 1, 100).type,
                     KRC_ON_VALID);
    /* no records of e3 were read, so e2 decides */
    check_event(krc_offset_event_for_epoch_end(&o, KRC_RESET_NEAREST, 3, 50), KRC_ON_DIVERGED,
                KRC_CAUSE_TRUNCATED, 20, 2);
    o.asked_epoch = 2;
    o.agreed = 20;
    check_event(krc_offset_event_for_epoch_end(&o, KRC_RESET_NEAREST, 2, 15), KRC_ON_RESET_HERE,
                KRC_CAUSE_TRUNCATED, 15, 2);
    check_event(krc_offset_event_for_epoch_end(&o, KRC_RESET_NEAREST, 2, 30), KRC_ON_RESET_HERE,
                KRC_CAUSE_TRUNCATED, 20, 2);
    check_event(krc_offset_event_for_epoch_end(&o, KRC_RESET_NEAREST, 1, 15), KRC_ON_RESET_HERE,
                KRC_CAUSE_TRUNCATED, 10, 1);
    check_event(krc_offset_event_for_epoch_end(&o, KRC_RESET_NEAREST, 0, 15), KRC_ON_RESET_HERE,
                KRC_CAUSE_TRUNCATED, 0, -1);
    /* the histories diverge, but where is unknown */
    check_event(krc_offset_event_for_epoch_end(&o, KRC_RESET_NEAREST, -1, -1), KRC_ON_RESET_HERE,
                KRC_CAUSE_TRUNCATED, 20, 2);
}
END_TEST

/* ---- Leader epochs -------------------------------------------------------------------------- */

static void fetches_after(struct krc_offset_event event)
{
    must(event, KRC_FETCHING, KRC_ASK_FETCH);
}

/* A new leader must be asked whether `epoch` goes on to `offset`. */
static void validates(int32_t epoch, int64_t offset)
{
    must(ON(NEW_EPOCH), KRC_VALIDATING, KRC_ASK_EPOCH_END);
    ck_assert_int_eq(update.epoch, epoch);
    ck_assert_int_eq(machine.agreed, offset);
}

static void truncates(int64_t offset, int32_t epoch_in_log, int32_t epoch)
{
    must(ON(NEW_EPOCH), KRC_VALIDATING, KRC_ASK_EPOCH_END);
    fetches_after(
        EVENT(RESET_HERE, .offset = offset, .epoch = epoch_in_log, .cause = KRC_CAUSE_TRUNCATED));
    ck_assert_int_eq(machine.epoch, epoch);
}

START_TEST(a_new_leader_is_asked_about_the_last_record)
{
    start_at(0);
    fetches_after(EVENT(PASSED, .offset = 5, .epoch = -1));
    ck_assert_int_eq(krc_offsets_last_epoch(&machine), -1);
    fetches_after(EVENT(PASSED, .offset = 8, .epoch = 0));
    fetches_after(EVENT(PASSED, .offset = 9, .epoch = -1, .fate = KRC_CONTROL));
    validates(0, 9);
    fetches_after(ON(VALID));
    fetches_after(EVENT(PASSED, .offset = 10, .epoch = 0));
    fetches_after(EVENT(PASSED, .offset = 12, .epoch = -1, .fate = KRC_ABSENT));
    validates(0, 10); /* the gap may be of a later epoch */
    ck_assert_int_eq(machine.epoch, -1);
    must(EVENT(RESET_END, .cause = KRC_CAUSE_BELOW_START), KRC_LOCATING, KRC_ASK_END);
    fetches_after(EVENT(LOCATED, .offset = 40));
    ck_assert_int_eq(machine.account.lost, 28);
    validates(0, 10);
    fetches_after(ON(VALID));
    read_some();
    fetches_after(EVENT(BATCH, .offset = 60, .epoch = 0)); /* epochs in a log may decrease */
    validates(0, 60);
}
END_TEST

START_TEST(the_epoch_after_a_truncation)
{
    start_at(10);
    read_some();
    truncates(21, 3, 5);
    truncates(20, 3, 4);
    truncates(10, 3, -1); /* no record that was read is left */
    truncates(5, 3, 3);   /* no epochs are known, so the log decides */
    start_at(10);
    truncates(5, 3, 3); /* also after a seek */
    must(ON(ASSIGN_STORED), KRC_LOADING, KRC_ASK_STORED);
    must(EVENT(STORED, .offset = 100, .epoch = 5), KRC_VALIDATING, KRC_ASK_EPOCH_END);
    truncates(80, 3, 3); /* earlier records were read, in unknown epochs */
}
END_TEST

START_TEST(stored_epochs_are_used)
{
    struct krc_epochs epochs = three_epochs().epochs;
    must(ON(ASSIGN_STORED), KRC_LOADING, KRC_ASK_STORED);
    must(EVENT(STORED, .offset = 100, .epoch = 4, .epochs = &epochs), KRC_VALIDATING,
         KRC_ASK_EPOCH_END);
    truncates(15, 3, 2);
}
END_TEST

START_TEST(a_new_history_at_a_located_offset_has_no_epochs)
{
    for (enum krc_reset_cause cause = KRC_CAUSE_BEYOND_END; cause <= KRC_CAUSE_UNDELETED; cause++) {
        start_at(10);
        read_some();
        must(EVENT(RESET_TIME, .cause = cause), KRC_LOCATING, KRC_ASK_TIME);
        fetches_after(EVENT(LOCATED, .offset = 0));
        ck_assert(update.reset && update.new_history);
        ck_assert_int_eq(krc_offsets_last_epoch(&machine), -1);
    }
}
END_TEST

START_TEST(only_an_earlier_epoch_is_asked_for_next)
{
    for (int32_t epoch = -1; epoch <= 5; epoch++) {
        start_at(0);
        read_some();
        validates(5, 12);
        int rc = step(EVENT(DIVERGED, .offset = 7, .epoch = epoch));
        if (epoch == -1 || epoch == 5)
            check_failed(rc, "not an earlier one");
        else
            ck_assert(rc == KRC_OK && update.epoch == epoch && machine.agreed == 7);
    }
}
END_TEST

static struct krc_offset_event epoch_ends(int32_t found, int64_t end)
{
    return krc_offset_event_for_epoch_end(&machine, KRC_RESET_NEAREST, found, end);
}

START_TEST(zero_is_an_epoch_and_an_end)
{
    ck_assert_int_eq(krc_offset_event_for_stored(KRC_RESET_NONE, true, true, 9, 0).type,
                     KRC_ON_STORED);
    must(ON(ASSIGN_STORED), KRC_LOADING, KRC_ASK_STORED);
    must(EVENT(STORED, .offset = 9, .epoch = 0), KRC_VALIDATING, KRC_ASK_EPOCH_END);
    check_event(epoch_ends(0, 0), KRC_ON_RESET_HERE, KRC_CAUSE_TRUNCATED, 0, 0);
    fetches_after(ON(VALID));
    read_some();
    validates(5, 21);
    check_event(epoch_ends(2, 7), KRC_ON_DIVERGED, KRC_CAUSE_TRUNCATED, 7, 0);
    ck_assert(!epoch_ends(0, 7).unsure);
}
END_TEST

START_TEST(a_truncation_is_unsure_only_below_the_known_epochs)
{
    start_at(10);
    read_some();
    validates(5, 22);
    ck_assert(!epoch_ends(3, 15).unsure);
    machine.epochs.incomplete = true;
    ck_assert(epoch_ends(3, 15).unsure);
}
END_TEST

/* ---- Invariants ----------------------------------------------------------------------------- */

static void check_broken(const struct krc_offsets *o, const char *what)
{
    const char *why = krc_offsets_invariant(o);
    ck_assert_msg(why != NULL && strstr(why, what) != NULL, "expected: %s", what);
}
#define BREAKS(what, ...) (o = machine, __VA_ARGS__, check_broken(&o, what))

START_TEST(each_invariant_is_checked)
{
    struct krc_offsets o;
    BREAKS("position is unknown", o.state = KRC_FETCHING);
    BREAKS("position is unknown", o.state = KRC_ENDED);
    BREAKS("position is unknown", o.state = KRC_VALIDATING);
    BREAKS("position is unknown", o.state = KRC_MEASURING);
    start_at(10);
    read_some();
    BREAKS("start <= acknowledged", o.acknowledged = 9);
    BREAKS("start <= acknowledged", o.acknowledged = 23);
    BREAKS("start <= delivered", o.delivered_to = 9);
    BREAKS("start <= delivered", o.delivered_to = 23);
    BREAKS("not the markers after them", o.acknowledged = 20);
    BREAKS("was not acknowledged", o.committed = 11);
    BREAKS("the offsets read", o.account.from++);
    BREAKS("the offsets read", o.account.to++);
    BREAKS("the offsets read", o.account.lost++);
    BREAKS("the offsets read", o.account.lost++, o.account.skipped--);
    BREAKS("the acknowledged offsets", o.acked.lost++);
    BREAKS("an epoch ends after", o.epochs.count = 1, o.epochs.end = 23);
    BREAKS("unassigned partition has a position", o.state = KRC_UNASSIGNED);
    machine.agreed = 23; /* has a meaning in one state only */
    ck_assert_ptr_null(krc_offsets_invariant(&machine));
    BREAKS("diverge after the position", o.state = KRC_VALIDATING);
}
END_TEST

START_TEST(a_step_that_breaks_an_invariant_fails)
{
    check_failed(step(EVENT(ASSIGN_OFFSET, .offset = -1)), "the position is unknown");
}
END_TEST

/* The last epoch that was read may end before them, which would seem to be a truncation. */
START_TEST(offsets_that_were_not_read_have_no_epoch)
{
    const struct krc_offset_event passes[] = {
        EVENT(PASSED, .offset = 30, .fate = KRC_SKIPPED, .epoch = -1),
        EVENT(PASSED, .offset = 30, .fate = KRC_LOST, .epoch = -1)};
    for (int i = 0; i < 2; i++) {
        int64_t log_end = 12 + i;
        start_at(0);
        read_some();
        must(passes[i], KRC_FETCHING, KRC_ASK_FETCH);
        ck_assert_int_eq(machine.epoch, -1);
        must(ON(NEW_EPOCH), KRC_VALIDATING, KRC_ASK_EPOCH_END);
        must(krc_offset_event_for_epoch_end(&machine, KRC_RESET_NONE, 5, 12), KRC_FETCHING,
             KRC_ASK_FETCH);
        must(ON(OUT_OF_RANGE), KRC_MEASURING, KRC_ASK_RANGE);
        must(krc_offset_event_for_range(&machine, KRC_RESET_NEAREST, 0, log_end), KRC_FETCHING,
             KRC_ASK_FETCH);
        ck_assert_int_eq(machine.epoch, log_end == 12 ? 5 : -1);
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        reading_from_an_offset,
        each_fate_is_counted,
        acknowledging,
        starting_at_an_end_of_the_log,
        a_committed_offset_with_its_epoch,
        a_truncation_begins_a_new_history,
        offsets_before_the_log_start_are_lost,
        a_reset_with_unacknowledged_records,
        inside_the_log_after_all,
        a_refused_reset_keeps_the_position,
        unassigning,
        answers_from_before_a_seek,
        acknowledgements_from_before_a_seek,
        answers_after_the_end,
        events_that_are_not_in_the_table,
        invalid_batches,
        invalid_acknowledgements,
        a_decreasing_log_start_offset,
        events_for_a_stored_offset,
        events_for_a_range,
        events_for_an_epoch_end,
        an_epoch_that_the_log_does_not_have,
        offsets_that_were_not_read_have_no_epoch,
        a_new_leader_is_asked_about_the_last_record,
        the_epoch_after_a_truncation,
        stored_epochs_are_used,
        a_new_history_at_a_located_offset_has_no_epochs,
        only_an_earlier_epoch_is_asked_for_next,
        zero_is_an_epoch_and_an_end,
        a_truncation_is_unsure_only_below_the_known_epochs,
        each_invariant_is_checked,
        a_step_that_breaks_an_invariant_fails,
        acknowledgements_and_commits_may_repeat_but_not_go_back,
        resets_of_a_committed_offset,
        each_cause_has_its_text,
    };
    return run_tests("offsets", tests, sizeof tests / sizeof *tests, setup, teardown);
}
