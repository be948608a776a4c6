/* The states of a commit and their transitions, for the state machine in machine.h. */
#ifndef KRC_CONSUMER_COMMIT_TABLE_H
#define KRC_CONSUMER_COMMIT_TABLE_H

#define KRC_JOB_STATES(X)                                                                   \
    X(CHOOSING, "krc chooses its offsets; no call returns while a commit is in this state") \
    X(QUEUED, "it waits for an earlier commit, or for the target of a seek")                \
    X(WRITING, "the caller's thread or a worker writes it to the offset store")             \
    X(CHECKING, "krc fetches the group's offsets before it overwrites them")                \
    X(SENDING, "it is on its way to the group's coordinator")                               \
    X(REPORTING, "it has a result, and its callbacks are due")                              \
    X(OVER, "nothing refers to it any more")

#define KRC_JOB_EVENTS(X)                                               \
    X(DEFER, "it cannot begin yet")                                     \
    X(RESUME, "its turn has come")                                      \
    X(WRITE, "the offset store is its destination")                     \
    X(CHECK, "an offset must first be compared with that of the group") \
    X(SEND, "the group may get its offsets")                            \
    X(END, "it has succeeded or failed, and has callbacks")             \
    X(DROP, "it has no callbacks left, or the consumer is being closed")

/* clang-format off */
#define KRC_JOB_TABLE(T)                                       \
/*  in          on       to          doing            */       \
  T(CHOOSING,   DEFER,   QUEUED,     become_queued)            \
  T(CHOOSING,   WRITE,   WRITING,    become_writer)            \
  T(CHOOSING,   CHECK,   CHECKING,   become_sender)            \
  T(CHOOSING,   SEND,    SENDING,    become_sender)            \
  T(CHOOSING,   END,     REPORTING,  await_report)             \
  T(CHOOSING,   DROP,    OVER,       vacate)                   \
  T(QUEUED,     RESUME,  CHOOSING,   vacate)                   \
  T(QUEUED,     DROP,    OVER,       vacate)                   \
  T(WRITING,    END,     REPORTING,  await_report)             \
  T(WRITING,    DROP,    OVER,       vacate)                   \
  T(CHECKING,   SEND,    SENDING,    become_sender)            \
  T(CHECKING,   END,     REPORTING,  await_report)             \
  T(CHECKING,   DROP,    OVER,       vacate)                   \
  T(SENDING,    END,     REPORTING,  await_report)             \
  T(SENDING,    DROP,    OVER,       vacate)                   \
  T(REPORTING,  DROP,    OVER,       vacate)
/* clang-format on */

#endif
