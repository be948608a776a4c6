/*
 * What the cluster has, and has had.  It shares no code with krc.
 */
#ifndef KRC_TESTS_LIVES_MODEL_H
#define KRC_TESTS_LIVES_MODEL_H

#include "tests/lives/life.h"

#define SETTING "flush.messages"
#define RETENTION_MS (6 * HOUR_MS)

enum { TOPICS = 3, COMPACTED_TOPIC = 1, PARTITIONS = 3, KEYS = 3 };
enum { LOG_RECORDS_MAX = 100, RECORDS_MAX = 4000 };

extern const char *const topic_names[TOPICS];

/* A record's number is its index here, and the last digits of its timestamp. */
extern struct record {
    int key;
    bool is_tombstone;
    int64_t timestamp_ms;
    int64_t stable_ms;  /* since when the cleaner can see it; 0: not yet */
    int64_t cleaned_ms; /* when it has removed it; the same */
} records[RECORDS_MAX];

/* A record in a log.  It stays in the model when the brokers lose it. */
struct entry {
    int record, offset;
    int producer, marker; /* 0: it is in no transaction; the offset of that transaction's end */
    enum { OPEN, ABORTED, COMMITTED, COMPACTED, TRUNCATED } fate;
};

struct log {
    struct entry entries[LOG_RECORDS_MAX];
    int count;
    int start, group_offset; /* -1: the group has none */
};

struct state {
    struct topic {
        int partitions; /* 0: it does not exist */
        int setting;
        bool is_compacted, has_retention, has_compaction_lag;
        struct log logs[PARTITIONS];
    } topics[TOPICS];
};

extern struct state model;

/* After each change. */
void model_remember(void);

/* What the scripted brokers have after a restore. */
void read_brokers(struct state *restored);

/* Adds what a restore has written since.  The state keeps the records that the brokers have removed. */
void read_brokers_again(struct state *restored);

/* When a point may have seen the cluster. */
struct period {
    int64_t from_ms, to_ms;
    bool is_extended[TOPICS][PARTITIONS]; /* this log is of another moment than the rest */
};

/* What is wrong with it, if the model was never like that in the period; else NULL. */
const char *compare_with_past(const struct state *restored, struct period period);

/*
 * Whether just those topics have their saved retention in which it deletes no needed record.  The
 * restore had the option saved-retention, and has run from `begun_ms` until now.
 */
bool has_right_retention(const struct state *restored, struct period period, int64_t begun_ms);

/* What is wrong with a standby's log, compared with a fresh restore of the model's `log`; else NULL. */
const char *compare_standby(const struct log *got, const struct log *fresh, const struct log *log,
                            bool is_compacted);

/* Whether a key would have a wrong value after appending the records that the standby lacks. */
bool would_spoil_key(const struct log *got, const struct log *fresh);

/* How many records at the start of a restored log are older than the retention at this time. */
int count_overdue(const struct log *log, int64_t time_ms);

bool is_superseded(const struct log *log, const struct entry *e); /* by a later record of its key */
bool have_same_records(const struct log *a, const struct log *b);
void trace_state(const char *whose, const struct state *state);
int count_topics(void);
int count_records(const struct state *state); /* from the log start offsets on */

/* Whether it had any at all of those times. */
bool had_records(int64_t from_ms, int64_t to_ms);

#endif
