/*
 * When a batch or a seek that holds commits back gets a warning.
 */
#include "tests/unit/consumer/bare.h"

enum { SOON = 5000, LATE = 9000, NEVER = -1 };

static struct krc_hold hold;
static bool is_waiting;

FAKE(struct krc_hold, krc_work_hold, const struct krc_work *work, bool needs_account)
{
    ck_assert(needs_account == (handle.store != NULL));
    return hold;
}

FAKE(bool, krc_work_is_waiting, const struct krc_work *work, struct krc_hold given)
{
    return is_waiting;
}

FAKE(void, krc_push_event, krc *h, const struct krc_event *event)
{
    step(NULL, "note");
}

static void begin(void)
{
    begin_bare();
    config.max_poll_interval_ms = LATE;
    krc_assigned_changed(a);
}

/* Returns the partition, which is now held at a new offset. */
static struct krc_assigned_partition *held_by(int cause)
{
    hold = (struct krc_hold){cause, hold.offset + 1};
    return a;
}

static void expect_warning(int cause, int after_ms)
{
    held_by(cause);
    pass_time(LATE);
    RETURNS(krc_watch_holds(&handle, now_ms), after_ms != NEVER, "");
    if (after_ms == NEVER)
        return;
    RETURNS(krc_watch_holds(&handle, now_ms + after_ms - 1), true, "");
    DOES(krc_watch_holds(&handle, now_ms + after_ms), "note");
    RETURNS(krc_watch_holds(&handle, now_ms + after_ms), false, "");
}

START_TEST(a_commit_warns_only_of_a_mistake)
{
    use_store();
    a->tracker.offsets.start = 4;
    DOES(krc_note_mistake(held_by(KRC_HOLD_NONE)), "");
    DOES(krc_note_mistake(held_by(KRC_HOLD_SEEK)), "");
    DOES(krc_note_mistake(held_by(KRC_HOLD_OVERTAKEN)), "note");
    DOES(krc_note_mistake(held_by(KRC_HOLD_OUT)), "");
    DOES(krc_note_mistake(held_by(KRC_HOLD_UNCOUNTED)), "note");
    a->work.has_workers = true;
    DOES(krc_note_mistake(held_by(KRC_HOLD_RELEASED)), "");
    is_waiting = true;
    DOES(krc_note_mistake(held_by(KRC_HOLD_RELEASED)), "note");
    DOES(krc_note_mistake(held_by(KRC_HOLD_OUT)), "");
}
END_TEST

START_TEST(a_released_batch_gets_one_warning_unless_it_is_revoked)
{
    DOES(krc_note_released(held_by(KRC_HOLD_OUT)), "");
    DOES(krc_note_released(held_by(KRC_HOLD_RELEASED)), "note");
    DOES(krc_note_released(a), "");
    a->revocation = KRC_REVOKE_REPORTED;
    DOES(krc_note_released(held_by(KRC_HOLD_RELEASED)), "");
}
END_TEST

START_TEST(patience_depends_on_what_the_program_expects)
{
    expect_warning(KRC_HOLD_OUT, NEVER);
    config.auto_commit = _i == 0;
    a->work.has_workers = _i == 1;
    expect_warning(KRC_HOLD_NONE, NEVER);
    expect_warning(KRC_HOLD_OUT, LATE);
    expect_warning(KRC_HOLD_SEEK, config.auto_commit ? SOON : NEVER);
    expect_warning(KRC_HOLD_RELEASED, a->work.has_workers ? SOON : NEVER);
    is_waiting = true;
    expect_warning(KRC_HOLD_OUT, SOON);
    hold.cause = KRC_HOLD_NONE;
    RETURNS(krc_watch_holds(&handle, now_ms), false, "");
    ck_assert(a->held.offset == -1);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: holds", begin, NULL);
    tcase_add_test(tc, a_commit_warns_only_of_a_mistake);
    tcase_add_test(tc, a_released_batch_gets_one_warning_unless_it_is_revoked);
    tcase_add_loop_test(tc, patience_depends_on_what_the_program_expects, 0, 2);
    return end_tests("commit: holds", tc);
}
