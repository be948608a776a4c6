/*
 * The states, events and transitions of group membership.  A row means: in state IN, on event ON,
 * go to state TO and do DOING.  Other combinations are illegal.  The table serves both of Kafka's
 * protocols: a classic member sends JoinGroup and then SyncGroup (SYNCING), a member of the
 * consumer protocol (KIP-848) only heartbeats.
 *
 * To revoke a partition, its reader finishes, commits and releases it.  A dropped partition may
 * already belong to another member: its reader must not commit any more.
 */
#ifndef KRC_KAFKA_GROUPS_TABLE_H
#define KRC_KAFKA_GROUPS_TABLE_H

#define KRC_MEMBER_STATES(X)                                                           \
    X(OUT, "not in the group, and not joining")                                        \
    X(JOINING, "asks the coordinator to join, or to continue")                         \
    X(SYNCING, "classic protocol: asks for its assignment in this generation")         \
    X(STABLE, "owns the partitions that are assigned to it")                           \
    X(YIELDING, "revokes the partitions that other members will get")                  \
    X(RETURNING, "revokes all partitions before it joins again")                       \
    X(DROPPING, "drops all partitions before it joins again")                          \
    X(AWAY, "has left because the application did not poll; joins again when it does") \
    X(REFUSED, "the coordinator rejects the member for good")

#define KRC_MEMBER_EVENTS(X)                                                                    \
    X(JOIN, "the application joins the group")                                                  \
    X(ACCEPTED, "classic protocol: JoinGroup returned a generation")                            \
    X(NAMED, "classic protocol: JoinGroup returned a member id to join with")                   \
    X(ASSIGNED, "a new assignment has all partitions that the member owns")                     \
    X(REVOKED, "a new assignment lacks partitions that the member owns")                        \
    X(REBALANCE, "classic protocol: a rebalance in which members keep their partitions")        \
    X(REBALANCE_EAGER, "classic protocol: a rebalance before which all partitions are revoked") \
    X(GIVEN_UP, "the partitions are revoked")                                                   \
    X(GIVEN_UP_TO_JOIN, "classic protocol: the partitions are revoked; join again")             \
    X(DROPPED, "the partitions are dropped")                                                    \
    X(FENCED, "the coordinator no longer knows the member; others may own its partitions")      \
    X(EXPIRED, "the coordinator has confirmed no heartbeat for session.timeout.ms")             \
    X(LATE, "the application has not polled for max.poll.interval.ms")                          \
    X(BACK, "the application polls again")                                                      \
    X(DENIED, "an error that does not go away by joining again")                                \
    X(LEAVE, "the application leaves the group")

/* clang-format off */
/* Each row is T(current state, event, next state, action). */
#define KRC_MEMBER_TABLE(T)                                                                     \
  T(OUT,       JOIN,             JOINING,   join)                                               \
                                                                                                \
  T(JOINING,   NAMED,            JOINING,   join)                                               \
  T(JOINING,   ACCEPTED,         SYNCING,   sync)                                               \
  T(JOINING,   ASSIGNED,         STABLE,    reconcile)                                          \
  T(JOINING,   REVOKED,          YIELDING,  reconcile)                                          \
  T(JOINING,   REBALANCE,        JOINING,   join)                                               \
  T(JOINING,   REBALANCE_EAGER,  JOINING,   join)                                               \
                                                                                                \
  T(SYNCING,   ASSIGNED,         STABLE,    reconcile)                                          \
  T(SYNCING,   REVOKED,          YIELDING,  reconcile)                                          \
  T(SYNCING,   REBALANCE,        JOINING,   join)                                               \
  T(SYNCING,   REBALANCE_EAGER,  JOINING,   join)                                               \
                                                                                                \
  T(STABLE,    ASSIGNED,         STABLE,    reconcile)                                          \
  T(STABLE,    REVOKED,          YIELDING,  reconcile)                                          \
  T(STABLE,    REBALANCE,        JOINING,   join)                                               \
  T(STABLE,    REBALANCE_EAGER,  RETURNING, revoke_all)                                         \
                                                                                                \
  T(YIELDING,  ASSIGNED,         YIELDING,  reconcile)                                          \
  T(YIELDING,  REVOKED,          YIELDING,  reconcile)                                          \
  T(YIELDING,  REBALANCE,        YIELDING,  go_on)                                              \
  T(YIELDING,  REBALANCE_EAGER,  RETURNING, revoke_all)                                         \
  T(YIELDING,  GIVEN_UP,         STABLE,    report)                                             \
  T(YIELDING,  GIVEN_UP_TO_JOIN, JOINING,   join)                                               \
                                                                                                \
  T(RETURNING, REBALANCE,        RETURNING, go_on)                                              \
  T(RETURNING, REBALANCE_EAGER,  RETURNING, go_on)                                              \
  T(RETURNING, GIVEN_UP_TO_JOIN, JOINING,   join)                                               \
                                                                                                \
  T(DROPPING,  DROPPED,          JOINING,   join_anew)                                          \
  T(DROPPING,  LEAVE,            OUT,       leave)                                              \
  T(AWAY,      BACK,             DROPPING,  go_on)                                              \
  T(AWAY,      LEAVE,            OUT,       go_on)                                              \
  T(REFUSED,   LEAVE,            OUT,       go_on)                                              \
                                                                                                \
  KRC_MEMBER_TABLE_OF_MEMBERS(T, JOINING)                                                       \
  KRC_MEMBER_TABLE_OF_MEMBERS(T, SYNCING)                                                       \
  KRC_MEMBER_TABLE_OF_MEMBERS(T, STABLE)                                                        \
  KRC_MEMBER_TABLE_OF_MEMBERS(T, YIELDING)                                                      \
  KRC_MEMBER_TABLE_OF_MEMBERS(T, RETURNING)

/* The transitions that all states of an active member share: it can be fenced, poll too late, or
 * leave. */
#define KRC_MEMBER_TABLE_OF_MEMBERS(T, STATE)                                                   \
  T(STATE,     FENCED,           DROPPING,  drop_all)                                           \
  T(STATE,     EXPIRED,          DROPPING,  drop_all)                                           \
  T(STATE,     DENIED,           REFUSED,   drop_all)                                           \
  T(STATE,     LATE,             AWAY,      leave)                                              \
  T(STATE,     LEAVE,            OUT,       leave)
/* clang-format on */

#endif
