/*
 * Group membership as a state machine, without I/O, clock or allocation. kafka/groups/table.h has
 * the states, events and transitions.  The caller picks the event; the table decides the rest.
 * kafka/cluster/membership/member.c drives it.
 */
#ifndef KRC_KAFKA_GROUPS_MEMBERSHIP_H
#define KRC_KAFKA_GROUPS_MEMBERSHIP_H

#include "base/error.h"
#include "kafka/groups/table.h"

enum krc_member_state {
#define KRC_MEMBER_STATE_ENUM(name, meaning) KRC_MEMBER_##name,
    KRC_MEMBER_STATES(KRC_MEMBER_STATE_ENUM)
#undef KRC_MEMBER_STATE_ENUM
        KRC_MEMBER_STATE_COUNT
};

enum krc_member_event {
#define KRC_MEMBER_EVENT_ENUM(name, meaning) KRC_MEMBER_ON_##name,
    KRC_MEMBER_EVENTS(KRC_MEMBER_EVENT_ENUM)
#undef KRC_MEMBER_EVENT_ENUM
        KRC_MEMBER_EVENT_COUNT
};

/* What the caller has to do after a transition: the last column of the table. */
enum krc_member_doing {
    KRC_MEMBER_DO_nothing, /* not in the table: an illegal transition */
    KRC_MEMBER_DO_go_on,
    KRC_MEMBER_DO_join,      /* join, with the member id that we have */
    KRC_MEMBER_DO_join_anew, /* join as a new member */
    KRC_MEMBER_DO_sync,
    KRC_MEMBER_DO_reconcile, /* start new partitions, revoke those that are no longer assigned */
    KRC_MEMBER_DO_report,    /* report to the coordinator which partitions we own */
    KRC_MEMBER_DO_revoke_all,
    KRC_MEMBER_DO_drop_all,
    KRC_MEMBER_DO_leave, /* leave the group, and drop all partitions */
};

/* Applies an event, and returns what the caller must do.  For an illegal transition, returns
 * KRC_MEMBER_DO_nothing and leaves the state unchanged. */
enum krc_member_doing krc_membership_step(enum krc_member_state *state,
                                          enum krc_member_event event);

/* Returns whether a member in this state may commit offsets of its partitions. */
bool krc_membership_owns(enum krc_member_state state);

const char *krc_member_state_name(enum krc_member_state state);
const char *krc_member_event_meaning(enum krc_member_event event);

#endif
