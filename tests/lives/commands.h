/*
 * krc's commands, as processes that call krc-admin.h.
 */
#ifndef KRC_TESTS_LIVES_COMMANDS_H
#define KRC_TESTS_LIVES_COMMANDS_H

#include <krc-admin.h>

#include "tests/lives/model.h"
#include "tests/lives/scheduler.h"

#define KEEP_MS (12 * HOUR_MS)

enum verb { BACKUP, REPLAY, STATUS, POINTS, VERIFY, PRUNE, REPAIR, RESTORE, READ, COMPARE };

enum flag {
    FOLLOW = 1 << 0,
    KEEP = 1 << 1,
    TWO_JOBS = 1 << 2,
    MOVED_CLUSTER = 1 << 3,
    DRY_RUN = 1 << 4,
    OF_COPY = 1 << 5, /* instead of the archive */
    FULL_EVERY = 1 << 6,
    WITH_STORE = 1 << 7,
    ALL_RECORDS = 1 << 8, /* also in a life whose restores have --as-it-was */
    STANDBY = 1 << 9,
};

enum { KILLED = -1, DONE = 0, FAILED = 1, INCOMPLETE = 3 }; /* statuses */

/* Set the first ones.  It stays in place while it runs. */
struct command {
    enum verb verb;
    unsigned flags;
    int64_t point;      /* for RESTORE, where 0 is the default; from STATUS */
    bool *is_readable;  /* for READ to set, by the numbers of records */
    struct state *read; /* or to append the records to */
    int history;        /* to read or compare; 0: the default */

    struct process process;
    bool is_interrupted;
    int64_t begun_ms;
    int status;
    char complaint[600];            /* the first */
    bool blames[TOPICS];            /* a finding about this topic has spoiled the status */
    bool is_stuck[TOPICS];          /* a standby has named it as unable to follow */
    bool has_expired_early[TOPICS]; /* a standby's retention has deleted records that are needed */
    bool blames_group;              /* a finding about the group has spoiled the status */
    int later_history[TOPICS][PARTITIONS]; /* that a warning of READ names; 0: none */
    bool is_equal[TOPICS][PARTITIONS];     /* from COMPARE */
    int64_t checked_ms, files;             /* from STATUS */
    int repair_steps;
    bool warns_of_gone_topics;
    krc_restore_point_list *points; /* from POINTS; free it */
};

void command_start(struct command *command);

/* These return the status. */
int command_finish(struct command *command);
int command_run(struct command *command);
int command_stop(struct command *command); /* as with SIGTERM */
int command_kill(struct command *command); /* unless it has ended */

/* Lets all commands run, until this one is anywhere in its work. */
void command_run_in_part(struct command *command);

const char *command_name(const struct command *command);

#endif
