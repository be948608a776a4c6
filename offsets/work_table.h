/* The state transitions of a delivered batch, for the state machine in offsets/work.h. */
#ifndef KRC_OFFSETS_WORK_TABLE_H
#define KRC_OFFSETS_WORK_TABLE_H

/* The first three states apply to a batch that was delivered since the last seek, retry or
 * truncation.  The other states apply to an older batch, which matters only if it lies below the
 * offset that the position has moved to. */
#define KRC_DELIVERY_STATES(X)                                                            \
    X(OUT, "the application has it")                                                      \
    X(RELEASED, "it is not finished; an acknowledgement may still cover it")              \
    X(DONE, "it is finished, and waits for earlier batches")                              \
    X(REWOUND, "the application has it, and a retry or a truncation has overtaken it")    \
    X(SOUGHT, "the application has it, and a seek has overtaken it")                      \
    X(ABANDONED, "it was overtaken and released, but neither finished nor skipped")       \
    X(FORGOTTEN, "a seek has skipped it; only the variable of a loop still refers to it") \
    X(DOUBTFUL, "the same, unless the application turns out to have workers")             \
    X(GONE, "it no longer matters")

#define KRC_DELIVERY_EVENTS(X)                                                   \
    X(FINISH, "the application has finished it")                                 \
    X(RELEASE, "the application has released it")                                \
    X(GIVE_UP, "the application has released it while the partition is revoked") \
    X(SEEK, "the application has moved the position")                            \
    X(REWIND, "a retry or a truncation has moved the position")

/* clang-format off */
/* Each row has a state, followed by its next state after each of the events FINISH, RELEASE,
 * GIVE_UP, SEEK and REWIND. */
#define KRC_DELIVERY_TABLE(T)                                                                      \
  T(OUT,       DONE,      RELEASED,  RELEASED,  SOUGHT,    REWOUND)                                \
  T(RELEASED,  RELEASED,  RELEASED,  RELEASED,  GONE,      ABANDONED)                              \
  T(DONE,      DONE,      DONE,      DONE,      GONE,      GONE)                                   \
  T(REWOUND,   GONE,      ABANDONED, ABANDONED, SOUGHT,    REWOUND)                                \
  T(SOUGHT,    GONE,      GONE,      ABANDONED, SOUGHT,    SOUGHT)                                 \
  T(ABANDONED, GONE,      ABANDONED, ABANDONED, GONE,      ABANDONED)                              \
  T(FORGOTTEN, GONE,      GONE,      GONE,      FORGOTTEN, FORGOTTEN)                              \
  T(DOUBTFUL,  GONE,      GONE,      GONE,      DOUBTFUL,  DOUBTFUL)
/* clang-format on */

#endif
