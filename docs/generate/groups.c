/*
 * Prints a section of docs/internals/states.md from the table of the group membership state machine.
 */
#include "docs/generate/transitions.h"
#include "kafka/groups/membership.h"

static const struct transition table[] = {
#define TRANSITION(from, event, to, action) {#from, #event, #to, #action},
    KRC_MEMBER_TABLE(TRANSITION)
#undef TRANSITION
};

enum { TRANSITIONS = sizeof table / sizeof *table };

static void introduction(void)
{
    puts("# Group membership\n\n<!-- Generated from kafka/groups/table.h by `make docs`; do not "
         "edit. -->"
         "\n\n`krc_membership_step(state, event)` changes the state of a group member, without "
         "I/O, clock or allocation\n(`kafka/groups/membership.h`). "
         "`kafka/cluster/membership/member.c` drives "
         "it. An event that is not in the table for a\nstate changes nothing.\n\n"
         "Both of Kafka's protocols use the same table:\n\n"
         "- consumer (KIP-848): all requests are ConsumerGroupHeartbeat. In JOINING, its epoch is "
         "0. A response with an\n  assignment is ASSIGNED or REVOKED. Revoked partitions are "
         "released before the next heartbeat reports the\n  owned ones (`report`). "
         "UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH and, after joining,\n  GROUP_ID_NOT_FOUND are "
         "FENCED. LEAVE and LATE send epoch -1,\n  "
         "or -2 for a static member.\n"
         "- classic: JOINING sends JoinGroup, SYNCING SyncGroup, other states Heartbeat. "
         "MEMBER_ID_REQUIRED is NAMED.\n  REBALANCE_IN_PROGRESS is REBALANCE, or REBALANCE_EAGER "
         "if one of our assignors is not cooperative.\n  UNKNOWN_MEMBER_ID and ILLEGAL_GENERATION "
         "are FENCED, and so is a generation that a static member has\n  missed while it owned "
         "partitions. LEAVE and LATE send LeaveGroup, except for a static member.\n\n"
         "After a retriable error, the request is sent again, and the state does not change. Other "
         "errors are DENIED.\n");
}

static void states(void)
{
    puts("## States\n\nIn states with \"yes\", the member may commit offsets of its partitions.\n\n"
         "| state | commits | meaning |\n|---|---|---|");
#define STATE(name, meaning)                                                                 \
    printf("| %s | %s | %s |\n", #name, krc_membership_owns(KRC_MEMBER_##name) ? "yes" : "", \
           meaning);
    KRC_MEMBER_STATES(STATE)
#undef STATE
}

static void events(void)
{
    puts("\n## Events\n\n| event | meaning |\n|---|---|");
#define EVENT(name, meaning) printf("| %s | %s |\n", #name, meaning);
    KRC_MEMBER_EVENTS(EVENT)
#undef EVENT
}

int main(void)
{
    introduction();
    states();
    events();
    print_table(table, TRANSITIONS);
    return 0;
}
