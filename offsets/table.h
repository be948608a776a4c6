/*
 * The table of the offset-tracking state machine.  Each row: in state IN, event ON leads to state
 * TO and runs ACTION.  All other transitions are invalid.
 */
#ifndef KRC_OFFSETS_TABLE_H
#define KRC_OFFSETS_TABLE_H

#define KRC_OFFSET_STATES(X)                                                                \
    X(UNASSIGNED, "the partition is not read")                                              \
    X(LOADING, "looking up the committed offset")                                           \
    X(VALIDATING, "checking where the leader epochs that were read end in the log")         \
    X(MEASURING, "the position was out of range; looking up the log start and end offsets") \
    X(LOCATING, "looking up the offset to start at")                                        \
    X(FETCHING, "fetching at the position")                                                 \
    X(ENDED, "the requested end is reached")                                                \
    X(FAILED, "stopped by an error; the position stays until the application seeks")

/*
 * X(name, match, meaning).  `match` says which generation the event carries.  If that is not the
 * current one, the event is stale: it is counted and ignored.
 *   NOTHING  none
 *   ASK      the event answers a request: the generation of that request
 *   SEEK     the event is about delivered offsets: the seek generation
 */
#define KRC_OFFSET_EVENTS(X)                                                                     \
    X(ASSIGN_OFFSET, NOTHING, "read from a given offset (a seek)")                               \
    X(ASSIGN_START, NOTHING, "read from the log start offset")                                   \
    X(ASSIGN_END, NOTHING, "read from the log end offset (or the last stable offset)")           \
    X(ASSIGN_STORED, NOTHING, "read from the committed offset")                                  \
    X(UNASSIGN, NOTHING, "stop reading the partition")                                           \
    X(STORED, ASK, "the committed offset, with its leader epoch")                                \
    X(STORED_NO_EPOCH, ASK, "the committed offset, without a leader epoch")                      \
    X(VALID, ASK, "the log agrees with the records that were read")                              \
    X(EPOCH_UNKNOWN, ASK,                                                                        \
      "the log does not know the epoch; the fetch will show whether the position is valid")      \
    X(DIVERGED, ASK,                                                                             \
      "the log has another epoch there, of which nothing was read; ask for an earlier one")      \
    X(EPOCH_MISSING, ASK,                                                                        \
      "an earlier epoch reaches the position, after either compaction or a truncation")          \
    X(OUT_OF_RANGE, ASK, "the position is outside the log")                                      \
    X(INSIDE, ASK, "the position is inside the log after all")                                   \
    X(NEW_EPOCH, NOTHING, "there is a new leader epoch; only sent if the position has an epoch") \
    X(RESET_HERE, ASK, "continue at a known offset")                                             \
    X(RESET_START, ASK, "continue at the log start offset")                                      \
    X(RESET_END, ASK, "continue at the log end offset")                                          \
    X(RESET_TIME, ASK, "continue at a timestamp")                                                \
    X(RESET_REFUSED, ASK, "the reset policy is `none`")                                          \
    X(LOCATED, ASK, "the offset to start at")                                                    \
    X(BATCH, ASK, "a batch at the position was delivered")                                       \
    X(PASSED, ASK, "a range at the position has no records to deliver")                          \
    X(CAUGHT_UP, ASK, "no more records for now")                                                 \
    X(END, ASK, "the requested end is reached")                                                  \
    X(RETRY, ASK, "the request failed; try again")                                               \
    X(ERROR, ASK, "the position cannot be read")                                                 \
    X(ACK, SEEK, "the application has processed everything before an offset")                    \
    X(COMMITTED, SEEK, "an acknowledged offset was committed")

/* clang-format off */
/* Each row is T(current state, event, next state, action). */
#define KRC_OFFSET_TABLE(T)                                                                       \
  T(UNASSIGNED, ASSIGN_OFFSET,   FETCHING,   seek)                                                \
  T(UNASSIGNED, ASSIGN_START,    LOCATING,   ask_start)                                           \
  T(UNASSIGNED, ASSIGN_END,      LOCATING,   ask_end)                                             \
  T(UNASSIGNED, ASSIGN_STORED,   LOADING,    ask_stored)                                          \
                                                                                                  \
  T(LOADING,    STORED,          VALIDATING, resume_and_ask_epoch_end)                            \
  T(LOADING,    STORED_NO_EPOCH, FETCHING,   resume)                                              \
  T(LOADING,    RESET_START,     LOCATING,   resume_and_ask_start)                                \
  T(LOADING,    RESET_END,       LOCATING,   resume_and_ask_end)                                  \
  T(LOADING,    RESET_TIME,      LOCATING,   resume_and_ask_time)                                 \
  T(LOADING,    RESET_REFUSED,   FAILED,     resume_and_stop)                                     \
  T(LOADING,    RETRY,           LOADING,    ask_stored)                                          \
                                                                                                  \
  T(VALIDATING, VALID,           FETCHING,   fetch)                                               \
  T(VALIDATING, EPOCH_UNKNOWN,   FETCHING,   fetch)                                               \
  T(VALIDATING, DIVERGED,        VALIDATING, ask_earlier_epoch_end)                               \
  T(VALIDATING, EPOCH_MISSING,   VALIDATING, ask_next_batch)                                      \
  T(VALIDATING, RESET_HERE,      FETCHING,   reset)                                               \
  T(VALIDATING, RESET_START,     LOCATING,   ask_start_for_reset)                                 \
  T(VALIDATING, RESET_END,       LOCATING,   ask_end_for_reset)                                   \
  T(VALIDATING, RESET_TIME,      LOCATING,   ask_time_for_reset)                                  \
  T(VALIDATING, RESET_REFUSED,   FAILED,     stop)                                                \
  T(VALIDATING, NEW_EPOCH,       VALIDATING, ask_epoch_end)                                       \
  T(VALIDATING, RETRY,           VALIDATING, ask_epoch_end)                                       \
                                                                                                  \
  T(MEASURING,  INSIDE,          FETCHING,   fetch)                                               \
  T(MEASURING,  RESET_HERE,      FETCHING,   reset)                                               \
  T(MEASURING,  RESET_START,     LOCATING,   ask_start_for_reset)                                 \
  T(MEASURING,  RESET_END,       LOCATING,   ask_end_for_reset)                                   \
  T(MEASURING,  RESET_TIME,      LOCATING,   ask_time_for_reset)                                  \
  T(MEASURING,  RESET_REFUSED,   FAILED,     stop)                                                \
  T(MEASURING,  NEW_EPOCH,       VALIDATING, ask_epoch_end)                                       \
  T(MEASURING,  RETRY,           MEASURING,  ask_range)                                           \
                                                                                                  \
  T(LOCATING,   LOCATED,         FETCHING,   start_at_located)                                    \
  T(LOCATING,   RESET_START,     LOCATING,   ask_start_for_reset)                                 \
  T(LOCATING,   RESET_END,       LOCATING,   ask_end_for_reset)                                   \
  T(LOCATING,   RESET_TIME,      LOCATING,   ask_time_for_reset)                                  \
  T(LOCATING,   RESET_REFUSED,   FAILED,     stop)                                                \
  T(LOCATING,   NEW_EPOCH,       LOCATING,   ask_again)                                           \
  T(LOCATING,   RETRY,           LOCATING,   ask_again)                                           \
                                                                                                  \
  T(FETCHING,   BATCH,           FETCHING,   advance)                                             \
  T(FETCHING,   PASSED,          FETCHING,   pass)                                                \
  T(FETCHING,   CAUGHT_UP,       FETCHING,   fetch)                                               \
  T(FETCHING,   RETRY,           FETCHING,   fetch)                                               \
  T(FETCHING,   END,             ENDED,      stop)                                                \
  T(FETCHING,   OUT_OF_RANGE,    MEASURING,  ask_range)                                           \
  T(FETCHING,   NEW_EPOCH,       VALIDATING, ask_epoch_end)                                       \
  T(FETCHING,   RESET_START,     LOCATING,   ask_start_for_reset)                                 \
  T(FETCHING,   RESET_END,       LOCATING,   ask_end_for_reset)                                   \
  T(FETCHING,   RESET_TIME,      LOCATING,   ask_time_for_reset)                                  \
  T(FETCHING,   RESET_REFUSED,   FAILED,     stop)                                                \
                                                                                                  \
  T(ENDED,      NEW_EPOCH,       ENDED,      ignore)                                              \
  T(FAILED,     NEW_EPOCH,       FAILED,     ignore)                                              \
                                                                                                  \
  T(LOADING,    ERROR,           FAILED,     stop)                                                \
  KRC_OFFSET_TABLE_OF_ASSIGNED(T, LOADING)                                                        \
  KRC_OFFSET_TABLE_OF_READ(T, VALIDATING)                                                         \
  KRC_OFFSET_TABLE_OF_READ(T, MEASURING)                                                          \
  KRC_OFFSET_TABLE_OF_READ(T, LOCATING)                                                           \
  KRC_OFFSET_TABLE_OF_READ(T, FETCHING)                                                           \
  KRC_OFFSET_TABLE_OF_STARTED(T, ENDED)                                                           \
  KRC_OFFSET_TABLE_OF_STARTED(T, FAILED)

/* The transitions of all states in which a partition is being read, and so can fail. */
#define KRC_OFFSET_TABLE_OF_READ(T, STATE)                                                        \
  T(STATE,      ERROR,           FAILED,     stop)                                                \
  KRC_OFFSET_TABLE_OF_STARTED(T, STATE)

/* After records were delivered, they can be acknowledged in any state. */
#define KRC_OFFSET_TABLE_OF_STARTED(T, STATE)                                                     \
  T(STATE,      ACK,             STATE,      acknowledge)                                         \
  T(STATE,      COMMITTED,       STATE,      commit)                                              \
  KRC_OFFSET_TABLE_OF_ASSIGNED(T, STATE)

/* In every state of an assigned partition the application can seek and unassign. */
#define KRC_OFFSET_TABLE_OF_ASSIGNED(T, STATE)                                                    \
  T(STATE,      ASSIGN_OFFSET,   FETCHING,   seek)                                                \
  T(STATE,      ASSIGN_START,    LOCATING,   ask_start)                                           \
  T(STATE,      ASSIGN_END,      LOCATING,   ask_end)                                             \
  T(STATE,      ASSIGN_STORED,   LOADING,    ask_stored)                                          \
  T(STATE,      UNASSIGN,        UNASSIGNED, unassign)
/* clang-format on */

#endif
