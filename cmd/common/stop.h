/*
 * Ending cleanly within some seconds after Ctrl-C, SIGTERM, SIGHUP or --timeout-ms.
 */
#ifndef KRC_CMD_STOP_H
#define KRC_CMD_STOP_H

#include <stdbool.h>
#include <stdint.h>

/* Lets the stop signals end krc when it is process 1 of a container, for which the kernel drops any
 * signal without a handler.  Call this function first. */
void cmd_stop_init(void);

/* Installs the handlers for SIGINT, SIGTERM and SIGHUP.  A second signal ends the process at
 * once. */
void cmd_stop_begin(void);

/*
 * Allows half a minute instead of four seconds between two calls of cmd_stop_goes_on, for a command
 * that commits a backlog when it stops.  Call it before cmd_stop_begin.
 */
void cmd_stop_allow_backlog(void);

bool cmd_stop_asked(void);

/* Returns whether the command should end, because a signal has arrived or because `timeout_ms` has
 * passed since `last_data_ms`.  A timeout sets `*gave_up`.  A `timeout_ms` of 0 or less means no
 * limit. */
bool cmd_stop_is_due(int64_t last_data_ms, int64_t timeout_ms, bool *gave_up);

/*
 * Starts a watchdog: if the command does not end within four seconds, the process exits.  A system
 * call may block for ever: a pipe that nobody reads, a lock, a name look-up.
 */
void cmd_stop_watch(void);

/*
 * Reports that stopping takes longer, and restarts its time limit.  Call it after a stop signal,
 * when a necessary step (`doing`) has made progress.
 */
void cmd_stop_goes_on(const char *doing);

/* Returns whether the shutdown should skip optional steps, because several seconds have passed
 * since its last necessary step. */
bool cmd_stop_is_late(void);

#endif
