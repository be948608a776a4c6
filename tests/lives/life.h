/*
 * The life of a backup: libkrc against a simulated cluster, bucket and clock.  README.md has the overview.
 */
#ifndef KRC_TESTS_LIVES_LIFE_H
#define KRC_TESTS_LIVES_LIFE_H

#include "base/error.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))
#define NEVER INT64_MAX
#define HOUR_MS INT64_C(3600000)
#define BIRTH_MS INT64_C(1790000000000)

enum { STEPS = 10, CHANGES_PER_STEP_MAX = 8, ACTIONS_MAX = STEPS * (1 + CHANGES_PER_STEP_MAX) };

/* All that decides a life.  Any action can be removed. */
struct plan {
    uint64_t seed;
    bool has_bucket, begins_as_replay, is_compressed;
    bool is_old;   /* topics have a retention, and records that are older */
    bool is_large; /* the archive exceeds krc's limits on files */
    bool has_standby, restores_as_it_was;
    struct action {
        bool is_step; /* else one change of the cluster */
        uint64_t seed;
    } actions[ACTIONS_MAX];
    int count;
};

enum tally {
    COMMANDS,
    KILLS,
    RESTORES,
    LOSSES,
    REPAIRS,
    MOVES,
    EXPIRED_POINTS,
    OVERDUE_TOPICS,
    STANDBY_UPDATES,
    FOLLOWED_PARTITIONS,
    FOLLOWED_SETTINGS,
    FOLLOWED_COPIES,
    FOLLOWED_REWINDS,
    STUCK_TOPICS,
    COMPARISONS,
    TALLIES
};

struct outcome {
    int64_t tallies[TALLIES];
    uint64_t known_names; /* a bit for each of `frequent` that a table had */
    uint64_t digest;      /* of the trace */
    char violation[1200]; /* "rule: details"; "": none */
};

extern struct life {
    const struct plan *plan;
    struct outcome *outcome;
    bool is_traced;
    char **frequent; /* names of steps and changes that get more weight, up to a NULL */
    int64_t now_ms;  /* since 1970 */
    uint64_t random;
    const char *unwritable; /* paths and keys that contain this; NULL: none */
    int write_error;        /* what errno they give in a directory */
} life;

/* ---- life.c ---- */

int any(int below);
bool one_in(int chances);
KRC_PRINTF(1, 2) void trace(const char *format, ...);
KRC_PRINTF(1, 2) _Noreturn void violated(const char *format, ...);

/* Something that may happen, and how often compared with the others of its table. */
struct choice {
    void (*run)(void);
    const char *name;
    int weight;
};
#define CHOICE(run, weight) {run, #run, weight}
const struct choice *any_of(const struct choice *choices, int count);

/* ---- steps.c ---- */

void live(void);

#endif
