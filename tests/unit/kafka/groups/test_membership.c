/*
 * The table of group membership: its rows, that all other moves are illegal, and what must be true
 * of every path through it.
 */
#include "kafka/groups/membership.h"
#include "tests/support/run.h"

static const struct row {
    enum krc_member_state in, to;
    enum krc_member_event on;
    enum krc_member_doing doing;
} rows[] = {
#define ROW(in, on, to, doing) \
    {KRC_MEMBER_##in, KRC_MEMBER_##to, KRC_MEMBER_ON_##on, KRC_MEMBER_DO_##doing},
    KRC_MEMBER_TABLE(ROW)
#undef ROW
};

enum { ROWS = sizeof rows / sizeof *rows };

static const struct row *row_of(int state, int event)
{
    for (int i = 0; i < ROWS; i++)
        if ((int)rows[i].in == state && (int)rows[i].on == event)
            return &rows[i];
    return NULL;
}

START_TEST(only_moves_in_the_table_are_legal)
{
    int legal = 0;
    for (int s = 0; s < KRC_MEMBER_STATE_COUNT; s++)
        for (int e = 0; e < KRC_MEMBER_EVENT_COUNT; e++) {
            enum krc_member_state state = (enum krc_member_state)s;
            enum krc_member_doing doing = krc_membership_step(&state, (enum krc_member_event)e);
            const struct row *row = row_of(s, e);
            ck_assert_int_eq(doing, row == NULL ? KRC_MEMBER_DO_nothing : row->doing);
            ck_assert_int_eq(state, row == NULL ? s : (int)row->to);
            legal += row != NULL;
        }
    ck_assert_int_eq(legal, ROWS);
}
END_TEST

START_TEST(names)
{
    ck_assert_str_eq(krc_member_state_name(KRC_MEMBER_OUT), "OUT");
    ck_assert_str_eq(krc_member_state_name(KRC_MEMBER_REFUSED), "REFUSED");
}
END_TEST

/* Marks the states that can follow `from`. */
static void reach(int from, bool *reached)
{
    reached[from] = true;
    for (int i = 0; i < ROWS; i++)
        if ((int)rows[i].in == from && !reached[rows[i].to])
            reach((int)rows[i].to, reached);
}

START_TEST(each_state_can_be_reached_and_left)
{
    for (int s = 0; s < KRC_MEMBER_STATE_COUNT; s++) {
        bool from_out[KRC_MEMBER_STATE_COUNT] = {false}, onward[KRC_MEMBER_STATE_COUNT] = {false};
        reach(KRC_MEMBER_OUT, from_out);
        reach(s, onward);
        ck_assert_msg(from_out[s], "%s is not reached",
                      krc_member_state_name((enum krc_member_state)s));
        ck_assert(onward[KRC_MEMBER_OUT]);
        ck_assert(onward[KRC_MEMBER_STABLE]);
    }
}
END_TEST

START_TEST(a_member_can_leave_in_every_state)
{
    for (int s = 0; s < KRC_MEMBER_STATE_COUNT; s++) {
        enum krc_member_state state = (enum krc_member_state)s;
        enum krc_member_doing doing = krc_membership_step(&state, KRC_MEMBER_ON_LEAVE);
        ck_assert_int_eq(state, KRC_MEMBER_OUT);
        if (krc_membership_owns((enum krc_member_state)s))
            ck_assert_int_eq(doing, KRC_MEMBER_DO_leave); /* sends LeaveGroup */
    }
}
END_TEST

/* An owner can lose its partitions at any time.  In other states these events are illegal. */
START_TEST(partitions_can_be_lost_in_every_state)
{
    static const struct {
        enum krc_member_event on;
        enum krc_member_state to;
    } losses[] = {{KRC_MEMBER_ON_FENCED, KRC_MEMBER_DROPPING},
                  {KRC_MEMBER_ON_DENIED, KRC_MEMBER_REFUSED},
                  {KRC_MEMBER_ON_LATE, KRC_MEMBER_AWAY}};
    for (int s = 0; s < KRC_MEMBER_STATE_COUNT; s++)
        for (size_t i = 0; i < sizeof losses / sizeof *losses; i++) {
            enum krc_member_state state = (enum krc_member_state)s;
            bool owns = krc_membership_owns(state);
            (void)krc_membership_step(&state, losses[i].on);
            ck_assert_int_eq(state, owns ? losses[i].to : (enum krc_member_state)s);
            ck_assert(!owns || !krc_membership_owns(state));
        }
}
END_TEST

START_TEST(only_members_own_partitions)
{
    ck_assert(!krc_membership_owns(KRC_MEMBER_OUT));
    ck_assert(!krc_membership_owns(KRC_MEMBER_DROPPING));
    ck_assert(!krc_membership_owns(KRC_MEMBER_AWAY));
    ck_assert(!krc_membership_owns(KRC_MEMBER_REFUSED));
    ck_assert(krc_membership_owns(KRC_MEMBER_JOINING)); /* in a cooperative group */
    ck_assert(krc_membership_owns(KRC_MEMBER_RETURNING));
}
END_TEST

/* After partitions were dropped, a member owns none until it has joined again. */
START_TEST(lost_partitions_are_dropped_before_joining)
{
    for (int i = 0; i < ROWS; i++)
        if (!krc_membership_owns(rows[i].in) && krc_membership_owns(rows[i].to)) {
            ck_assert_int_eq(rows[i].to, KRC_MEMBER_JOINING);
            ck_assert(rows[i].on == KRC_MEMBER_ON_JOIN || rows[i].on == KRC_MEMBER_ON_DROPPED);
        } else if (krc_membership_owns(rows[i].in) && !krc_membership_owns(rows[i].to)) {
            ck_assert(rows[i].doing == KRC_MEMBER_DO_drop_all ||
                      rows[i].doing == KRC_MEMBER_DO_leave);
        }
}
END_TEST

START_TEST(partitions_are_revoked_before_joining)
{
    static const enum krc_member_state revoking[] = {KRC_MEMBER_YIELDING, KRC_MEMBER_RETURNING};
    for (int i = 0; i < ROWS; i++)
        for (size_t k = 0; k < sizeof revoking / sizeof *revoking; k++)
            if (rows[i].in == revoking[k] &&
                (rows[i].to == KRC_MEMBER_JOINING || rows[i].to == KRC_MEMBER_STABLE))
                ck_assert(rows[i].on == KRC_MEMBER_ON_GIVEN_UP ||
                          rows[i].on == KRC_MEMBER_ON_GIVEN_UP_TO_JOIN);
}
END_TEST

static void nothing(void)
{
}

int main(void)
{
    const TTest *const tests[] = {
        only_moves_in_the_table_are_legal,          names,
        each_state_can_be_reached_and_left,         a_member_can_leave_in_every_state,
        partitions_can_be_lost_in_every_state,      only_members_own_partitions,
        lost_partitions_are_dropped_before_joining, partitions_are_revoked_before_joining};
    return run_tests("groups/membership", tests, sizeof tests / sizeof *tests, nothing, nothing);
}
