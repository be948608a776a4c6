/*
 * What krc watch and krc report show: partitions with the positions of their groups, at one moment.
 * Nothing here does I/O.  A negative number means "unknown".  Numbers that are summed are doubles,
 * because offsets come from outside krc, and may be so large that their sum overflows an int64_t.
 */
#ifndef KRC_CMD_VIEWS_SNAPSHOT_H
#define KRC_CMD_VIEWS_SNAPSHOT_H

#include "cmd/common/library.h"

/* The parts of a bar, from the log start to the log end. */
enum view_part { PART_COMMITTED, PART_LAG, PART_NO_GROUP, PART_UNDECIDED, PARTS };

/* Ordered from good to bad.  A sum of rows has the worst of their states. */
enum view_state {
    STATE_NONE,
    STATE_CAUGHT_UP,
    STATE_KEEPS_UP,
    STATE_CATCHING_UP,
    STATE_BEHIND, /* there is lag, and it is too early to tell its trend */
    STATE_NEVER,
    STATE_STALLED,
    STATE_BLOCKED, /* the group waits for an old transaction */
    STATE_NO_LOG,
    STATE_RECREATED,
    STATE_PAST_END,
    STATE_LOST,
};

struct view_mark {
    int64_t clock_ms, end, committed;
};

/* A group in a partition, or a sum of such rows. */
struct view_row {
    /* Each name is NULL if the row has no group or topic, or sums up several. */
    const char *group, *topic;
    int32_t partition;
    /* The partition's offsets.  In a row that sums up other rows, they only tell whether `end` is
     * known. */
    int64_t start, committed, stable, end;
    /* Two samples of the offsets.  Rates are measured from the older sample. */
    struct view_mark older, newer;
    int64_t lag_since_ms; /* when the row last had no lag, or was first seen */
    size_t count;         /* how many rows this row sums up */
    double parts[PARTS], lag;
    bool is_upper_bound; /* the true lag may be less than `lag` */
    double in, out;      /* offsets per second */
    double catch_up_s;
    enum view_state state;
};

struct view_rows {
    struct view_row *list;
    size_t count;
};

enum view_kind { VIEW_PARTITIONS, VIEW_GROUPS, VIEW_TOPICS, VIEW_KINDS };
enum view_order { BY_NAME, BY_LAG, BY_OPEN, BY_IN, BY_OUT, BY_CATCH_UP, VIEW_ORDERS };
enum { SNAPSHOT_NOTES = 8 };

struct snapshot {
    int64_t time_ms, clock_ms;
    struct view_rows rows[VIEW_KINDS]; /* sorted by name */
    /* One row for each partition, with its slowest group and the worst state of its groups. */
    struct view_rows logs;
    double lag, undecided; /* totals */
    bool is_upper_bound;   /* the true total may be less than `lag` */
    bool has_log;          /* a cluster or directories were named */
    /* Some data could not be read, and `notes` says why. */
    bool is_incomplete;
    char notes[SNAPSHOT_NOTES][400]; /* only the first notes are kept */
    size_t note_count;               /* also counts the notes that were not kept */
    krc_committed_list *names;       /* owns the texts of the rows */
};

/* Builds a row.  `group` may be NULL.  If no log was named, the log offsets in `lag` are -1. */
struct view_row view_row_of(const char *group, const struct krc_lag *lag);

/*
 * Computes the sums of the partitions' rows, and their rates since `before`, which may be NULL.
 * Returns false if out of memory.
 */
bool snapshot_finish(struct snapshot *snapshot, const struct snapshot *before);
void snapshot_free(struct snapshot *snapshot);

/* Sorts rows: in ascending order by name, or in descending order by a number. */
void view_sort(struct view_rows rows, enum view_order order);
double view_undecided(const struct view_row *row);
double view_size(const struct view_row *row);

/* ---- Texts ----------------------------------------------------------------------------------- */

struct view_text {
    char text[280];
};

struct view_text view_format(const char *format, ...) KRC_PRINTF(1, 2);
/* Formats a count with its noun, such as "2 groups". */
struct view_text view_count(size_t count, const char *noun);
/* Formats a number briefly, such as "999" or "12.3k", or "-" if it is unknown. */
struct view_text view_number(double number);
/* Formats a lag, such as "40", or "<=40" for an upper bound. */
struct view_text view_lag(double lag, bool is_upper_bound);
struct view_text view_duration(double seconds);
/* Formats a partition's name, or only the topic if `partition` is negative. */
struct view_text view_partition(const char *topic, int32_t partition);
struct view_text view_state(const struct view_row *row);
extern const char *const view_part_names[PARTS];

#endif
