/*
 * Who commits, and when.  A consumer is in one mode, and this table leads from the mode and an
 * occasion to what krc commits without being asked.  The tables of docs/reference/commits.md
 * are generated from it.
 */
#ifndef KRC_CONSUMER_COMMIT_MODE_TABLE_H
#define KRC_CONSUMER_COMMIT_MODE_TABLE_H

/* X(name, title, meaning).  The last mode that fits applies. */
#define KRC_COMMIT_MODES(X)                                                                     \
    X(OUTSIDER, "outsider", "It polls, with a `group.id` that it has not joined.")              \
    X(STORE, "store", "It polls, with `offset.store.file`.")                                    \
    X(MEMBER, "member", "It polls as a member.")                                                \
    X(READER, "reader",                                                                         \
      "It calls `krc_read` with `enable.auto.commit=false`, as a member or with "               \
      "`offset.store.file`.")                                                                   \
    X(AUTOMATIC, "automatic",                                                                   \
      "It calls `krc_read` with the defaults, or has `enable.auto.commit=true`.")               \
    X(TRANSACTIONAL, "transactional", "It has called `krc_group_metadata`.")                    \
    X(MIXED, "mixed", "It has `enable.auto.commit=true`, and has called `krc_group_metadata`.") \
    X(MANUAL, "manual",                                                                         \
      "It has `commit.manual=true`, or an attached database. Or it calls `krc_read` with "      \
      "`enable.auto.commit=false`, is no member, and has no offset store.")                     \
    X(TIMED, "timed", "It polls with both `commit.manual=true` and `enable.auto.commit=true`.") \
    X(CONFLUENT, "confluent",                                                                   \
      "It uses `krc.confluent` with `latest` and without transactions, and has automatic "      \
      "commits or an offset store.")

/* X(name, title, meaning). */
#define KRC_COMMIT_OCCASIONS(X)                                                                 \
    X(TIMER, "timer", "`auto.commit.interval.ms` has passed.")                                  \
    X(END, "end",                                                                               \
      "`krc_read` is about to report its end or a loss, or a poll is about to fail with "       \
      "`KRC_E_INCOMPLETE`.")                                                                    \
    X(CLOSE, "close", "The program calls `krc_close`.")                                         \
    X(REVOCATION, "revocation", "The group takes a partition away.")                            \
    X(LEAVE, "leave", "The program calls `krc_leave` or `krc_leave_async`.")                    \
    X(START, "start",                                                                           \
      "`latest` or `by_duration` has chosen a start, and no record is delivered yet. The next " \
      "run would choose a later one, and skip records.")                                        \
    X(IDLE, "idle",                                                                             \
      "A partition without an offset has no records, so the next run could not tell what "      \
      "retention has deleted meanwhile. Or only markers and aborted records follow the last "   \
      "commit, whose deletion would look like a loss; krc checks that once a minute, and when " \
      "closing.")                                                                               \
    X(LOSS, "loss", "The program has been told of a loss, which the next run would meet again.")

/* X(name, title, meaning). */
#define KRC_COMMIT_ACTIONS(X)                                                                 \
    X(NOTHING, "–", "nothing")                                                                \
    X(WORK, "work", "the [finished records](#what-is-finished)")                              \
    X(PLACE, "position", "the partition's position, unless uncommitted records precede it")   \
    X(PASS, "work and position",                                                              \
      "the position after the loss, once all records before it are finished")                 \
    X(FIRST, "first position",                                                                \
      "the position after the loss, if the partition has delivered no record before it")      \
    X(LATER, "first position, after work",                                                    \
      "the same, but only once the program has finished a record. Until then it may only be " \
      "looking, and the group's own application must still learn of the loss")

/* clang-format off */
#define KRC_COMMIT_TABLE(T)                                                                   \
/*  mode           timer    end      close    revoked  leave    start    idle     loss     */ \
  T(OUTSIDER,      NOTHING, NOTHING, NOTHING, NOTHING, NOTHING, NOTHING, NOTHING, LATER)      \
  T(STORE,         NOTHING, NOTHING, NOTHING, NOTHING, NOTHING, PLACE,   PLACE,   PLACE)      \
  T(MEMBER,        NOTHING, NOTHING, NOTHING, WORK,    WORK,    PLACE,   PLACE,   PASS)       \
  T(READER,        NOTHING, NOTHING, NOTHING, NOTHING, NOTHING, PLACE,   NOTHING, FIRST)      \
  T(AUTOMATIC,     WORK,    WORK,    WORK,    WORK,    WORK,    PLACE,   PLACE,   PASS)       \
  T(TRANSACTIONAL, NOTHING, NOTHING, NOTHING, NOTHING, NOTHING, PLACE,   NOTHING, FIRST)      \
  T(MIXED,         WORK,    WORK,    WORK,    WORK,    WORK,    PLACE,   NOTHING, FIRST)      \
  T(MANUAL,        NOTHING, NOTHING, NOTHING, NOTHING, NOTHING, NOTHING, NOTHING, NOTHING)    \
  T(TIMED,         WORK,    WORK,    WORK,    NOTHING, NOTHING, NOTHING, NOTHING, NOTHING)    \
  T(CONFLUENT,     NOTHING, NOTHING, NOTHING, NOTHING, NOTHING, PLACE,   PLACE,   PLACE)
/* clang-format on */

#define KRC_AS_MODE(name, title, meaning) KRC_MODE_##name,
#define KRC_AS_OCCASION(name, title, meaning) KRC_AT_##name,
#define KRC_AS_ACTION(name, title, meaning) KRC_COMMITS_##name,
enum krc_commit_mode { KRC_COMMIT_MODES(KRC_AS_MODE) KRC_MODE_COUNT };
enum krc_commit_occasion { KRC_COMMIT_OCCASIONS(KRC_AS_OCCASION) KRC_OCCASION_COUNT };
enum krc_commit_action { KRC_COMMIT_ACTIONS(KRC_AS_ACTION) };

#endif
