/*
 * The states, events and moves of a partition's health in a following replay.  A row means: in state
 * IN, on event ON, go to state TO and do DOING.  Other events change nothing.
 */
#ifndef KRC_REPLAY_HEALTH_TABLE_H
#define KRC_REPLAY_HEALTH_TABLE_H

/* The states, each with its value in the metric krc_sink_health.  For -1, the metric has no
 * sample. */
#define KRC_HEALTH_STATES(X)                                                                     \
    X(OUT, -1, "not begun, read to its end, or another member's")                                \
    X(WRITING, 0, "reads and commits")                                                           \
    X(PAUSED, 1, "does not read until its backoff ends; what it has read is still committed")    \
    X(PROBING, 1, "reads again, but has not got past the fault yet")                             \
    X(CLOSED, 1, "has dropped what was not committed, and has no writer until its backoff ends") \
    X(UNCONFIRMED, 1, "writes, but the bucket has not confirmed a commit since the fault")       \
    X(FAILED, 2, "needs a person; the other partitions go on")                                   \
    X(GONE, -1, "its topic was deleted")

#define KRC_HEALTH_EVENTS(X)                                                                   \
    X(BEGUN, "a writer begins at the last commit")                                             \
    X(UNREADABLE, "a right on the topic is missing, or the registry does not supply a schema") \
    X(MISSING, "the cluster lacks the partition, whose topic was asked for by name")           \
    X(UNWRITABLE, "the bucket refuses or fails its requests or uploads, or credentials fail")  \
    X(STUCK, "no commit was confirmed within request.timeout.ms")                              \
    X(DUE, "the backoff has ended")                                                            \
    X(READ, "a batch was read, or a fetch has shown that there is none")                       \
    X(SAFE, "a commit became durable, or there is nothing to commit")                          \
    X(BROKEN, "any other error")                                                               \
    X(TAKEN, "another replay owns the journal, and this one is not a member of a group")       \
    X(DELETED, "the cluster lacks the partition, whose topic was found by a pattern")          \
    X(LISTED, "the cluster has the partition")                                                 \
    X(ENDED, "the writer has ended without an error, or the group has taken the partition")

#define KRC_HEALTH_ACTIONS(X) \
    X(nothing) X(show) X(warn) X(back_off) X(resume) X(begin) X(recover) X(let_go) X(end_run)

/* clang-format off */
#define KRC_HEALTH_WITH_WRITER(T, in)                  \
    T(in,          UNREADABLE, PAUSED,      back_off)  \
    T(in,          UNWRITABLE, CLOSED,      back_off)  \
    T(in,          BROKEN,     FAILED,      show)      \
    T(in,          TAKEN,      FAILED,      end_run)   \
    T(in,          DELETED,    GONE,        let_go)    \
    T(in,          ENDED,      OUT,         show)

#define KRC_HEALTH_TABLE(T)                            \
    /* in          on          to           doing */   \
    T(OUT,         BEGUN,      WRITING,     show)      \
    T(WRITING,     MISSING,    PROBING,     warn)      \
    T(WRITING,     STUCK,      UNCONFIRMED, warn)      \
    KRC_HEALTH_WITH_WRITER(T, WRITING)                 \
    T(PAUSED,      DUE,        PROBING,     resume)    \
    KRC_HEALTH_WITH_WRITER(T, PAUSED)                  \
    T(PROBING,     READ,       WRITING,     recover)   \
    KRC_HEALTH_WITH_WRITER(T, PROBING)                 \
    T(CLOSED,      DUE,        CLOSED,      begin)     \
    T(CLOSED,      BEGUN,      UNCONFIRMED, show)      \
    T(CLOSED,      ENDED,      OUT,         show)      \
    T(UNCONFIRMED, SAFE,       WRITING,     recover)   \
    KRC_HEALTH_WITH_WRITER(T, UNCONFIRMED)             \
    T(FAILED,      DELETED,    GONE,        let_go)    \
    T(FAILED,      BEGUN,      WRITING,     show)      \
    T(GONE,        LISTED,     GONE,        begin)     \
    T(GONE,        BEGUN,      WRITING,     show)      \
    T(GONE,        TAKEN,      FAILED,      end_run)
/* clang-format on */

#endif
