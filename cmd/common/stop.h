/*
 * Ending cleanly within some seconds after Ctrl-C, SIGTERM, SIGHUP or --timeout-ms.
 */
#ifndef KRC_CMD_STOP_H
#define KRC_CMD_STOP_H

#include <stdbool.h>
#include <stdint.h>

/* Call it first.  Lets these signals end process 1 of a container, for which the kernel drops any
 * signal that has no handler. */
void cmd_stop_init(void);

/* Begins to handle these signals. A second one ends the process at once. */
void cmd_stop_begin(void);

/*
 * Allows half a minute instead of four seconds between two calls of cmd_stop_goes_on, for a command
 * that commits a backlog when it stops.  Call it before cmd_stop_begin.
 */
void cmd_stop_allow_backlog(void);

bool cmd_stop_asked(void);

/* Whether the command should end: a signal has come, or no data since `last_data_ms` for
 * `timeout_ms` (0 or less: no limit), which sets `*gave_up`. */
bool cmd_stop_is_due(int64_t last_data_ms, int64_t timeout_ms, bool *gave_up);

/*
 * Starts a watchdog: if the command does not end within four seconds, the process exits.  A system
 * call may block for ever: a pipe that nobody reads, a lock, a name look-up.
 */
void cmd_stop_watch(void);

/*
 * Reports that stopping takes longer, and restarts its time limit.  Call it after a stop signal,
 * when a necessary step (`doing`) has made progress.  If `doing` is NULL, it prints nothing.
 */
void cmd_stop_goes_on(const char *doing);

/* Whether optional steps should be skipped by now: the last necessary one was seconds ago. */
bool cmd_stop_is_late(void);

#endif
