/*
 * Runs libkrc against a simulated cluster, network, disk and clock.  README.md has the overview.
 */
#ifndef KRC_TESTS_SIMULATION_H
#define KRC_TESTS_SIMULATION_H

#include <sqlite3.h>

#include "tests/support/coordinator.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))
#define NEVER INT64_MAX

enum {
    NODES = 3,
    PARTITIONS = 3,
    PROCESSES = 3,
    ACTIONS = 300,
    BATCHES = 120,
    OFFSETS = 4 * BATCHES,
    PRODUCERS = 3,
    BATCH_IDS = 2 * ACTIONS + PARTITIONS * PRODUCERS
};

/* ---- run.c: time, chance and the trace of one run ---- */

enum reader { REPLAY, CONSUMER, JOINED_REPLAY, JOINED_CONSUMER, READERS, RESTORE = READERS };

/* All that decides a run.  Any action can be removed. */
struct plan {
    uint64_t seed;
    enum reader reader;
    int processes, partitions, session_ms;
    bool is_classic, is_static, is_compacted, has_old_brokers, resets_to_start;
    bool is_redpanda;
    bool has_small_buffers; /* a response takes many round trips, so readers add connections */
    bool has_bucket;        /* replays write into it, instead of tables */
    bool damages_uploads, drops_uploads;
    bool hides_policy; /* DescribeConfigs is refused until the faults end */
    bool has_keys, loses_segments;
    bool states_gaps; /* log.gaps=compacted */
    bool commits;     /* to the group: as a member, or after the store */
    bool diverges;    /* there may be unclean elections */
    bool grows;       /* the topic begins with one partition */
    bool has_workers; /* members that are consumers hand their batches to a pool */
    bool uses_read;   /* consumers call krc_read instead of krc_poll */
    bool has_jobs;    /* beside a consumer, a second process runs short jobs */
    bool is_nightly;  /* those jobs continue at stored offsets, and read no events */
    bool follows;     /* otherwise replays end at the present end, and are started again */
    struct action {
        int64_t at_ms;
        int kind;
        uint64_t seed;
    } actions[ACTIONS];
    int count;
};

struct outcome {
    int64_t steps, ms, crashes, delivered, lost, histories, misjudged, restored;
    int64_t fourth_histories;             /* a reader has met three divergences */
    int64_t extra_fetches;                /* on such connections */
    int64_t missing_lost, missing_warned; /* offsets of lost segments, by how they were reported */
    int64_t objects, damaged_uploads;
    int64_t jobs, stuck_ends; /* short jobs that have ended; reports of a stuck transaction */
    int64_t passed_losses;    /* errors after which a job was restarted */
    char violation[1200];     /* "law: details"; "": none */
};

extern struct run {
    const struct plan *plan;
    struct outcome *outcome;
    bool is_traced;
    int64_t now_ms, utc_offset_ms;
    int64_t calm_ms; /* when the last fault or delay ends */
    int64_t api_timeout_ms;
    uint64_t random;
} run;

int draw(uint64_t *random, int below);
int any(int below); /* draws from run.random */
int64_t end_of_delay(void);
bool is_joined(const struct plan *plan);
KRC_PRINTF(1, 2) void trace(const char *format, ...);
KRC_PRINTF(1, 2) _Noreturn void violated(const char *format, ...);

/* ---- plan.c: what happens, and when ---- */

void plan_make(struct plan *plan, uint64_t seed);
void plan_run(void);

/* ---- logs.c: producers, replicas, retention; and the truth ---- */

struct batch {
    enum { PLAIN, IN_TXN, MARKER } kind;
    int id; /* unique among all replicas; the value of its records */
    int partition, base, count, epoch, producer;
    int64_t time_ms, appended_ms; /* its timestamp; the true time */
    int64_t utc_offset_ms;        /* of the clock then */
    bool is_aborted;
    bool is_hidden;      /* a MARKER that begins a transaction, and that no broker returns */
    bool was_compacted;  /* in some replica */
    bool is_missing;     /* its segment was lost; `was_compacted` is set, too */
    bool was_uncopied;   /* some replica does not even know its epoch */
    int64_t unlisted_ms; /* when a response first did not list it as aborted; 0: never */
};

struct truth {
    int highest_start;      /* of any leader so far */
    int elections;          /* unclean ones */
    int lowest_fork;        /* all leaders had the same records below it */
    int64_t group_start;    /* the group answers for the offsets from here on; -1: no commit yet */
    int64_t highest_commit; /* a late request may replace it by a lower one */
    bool starts[OFFSETS + 1]; /* offsets that were the log start offset of some leader */
    bool forks[OFFSETS + 1];  /* offsets where the logs of two leaders diverged */
};
extern struct truth truths[PARTITIONS];
extern bool was_recreated;

struct world_partition *partition_at(int index);
int any_partition(void);
struct batch *batch_at(int partition, int64_t offset); /* of the leader, also if deleted; NULL */
const struct batch *batch_by_id(int id);
void logs_open(void);
void logs_end_transactions(void);
void produce(void), transact(void), delete_records(void), compact(void), move_leader(void),
    replace_leader(void), fall_behind(void), elect_uncleanly(void), recreate_topic(void),
    add_partition(void), lose_segment(void);

/* ---- late.c: what requests that nobody waits for may cause ---- */

struct sender {
    int process;
    int64_t sent_ms;
    bool has_closed; /* the connection, or has died */
};

void late_take_join(const struct sender *from); /* the coordinator has accepted it */
void late_elect(const struct sender *leader);
void late_note_owners(void);
void late_restart(void);
bool late_explains_fencing(void);
bool late_explains_slow_commit(int64_t began_ms);
bool late_explains_foreign_commit(const struct krc_offset_commit_request *commit,
                                  const struct sender *from);

/* ---- brokers.c: what tests/support/broker.h lacks: timeouts, an assignor, bad habits ---- */

void brokers_open(void);
void brokers_begin(struct broker_request *request, struct sender from);
void brokers_answer(struct broker_request *request, struct sender from, struct krc_buffer *frame);
void brokers_tick(void);
void brokers_heal(void);
void freeze_metadata(void), damage_txn_index(void), prefer_follower(void), return_errors(void),
    deny_commit(void), note_ends_early(void), slow_down_remote_storage(void), throttle(void),
    move_coordinator(void), evict_member(void), reassign(void);

/* ---- process.c: readers as coroutines ---- */

extern int self; /* the process that runs */

void processes_open(void (*main)(void), void (*crashed)(bool loses_power));
int64_t processes_tick(void); /* returns the next time */
void processes_heal(void);
void process_step(void); /* a point where it may crash, or be suspended */
void process_sleep(int64_t ms);
void process_wait(int64_t until_ms); /* or until process_wake */
void process_wake(int process, int64_t at_ms);
bool process_is_interrupted(void *unused);
void process_interrupt(void);
void process_kill(void); /* at its next step */
void kill_process(void), cut_power(void), suspend_process(void), interrupt_process(void);

/* ---- network.c: replaces consumer/driver/loop.c ---- */

int64_t network_tick(bool logs_changed); /* returns the next time */
void network_crash(void);
void network_heal(void);
void stop_broker(void), cut_connection(void), spoil_request(void), spoil_commit(void);

/* ---- disk.c: below SQLite ---- */

void disk_open(void);
const char *disk_path(void); /* of the running process's database */
void disk_crash(bool loses_power);
bool disk_has_failed(void);         /* whether the running process ever got an error */
sqlite3 *disk_inspect(int process); /* its database, read-only; NULL: none */
void disk_heal(void);
void fail_disk(void);

/* ---- bucket.c: replaces base/http_session.c ---- */

void bucket_open(void);
sqlite3 *bucket_inspect(void); /* as if it were a store with a table of records; it stays open */
void bucket_heal(void);
void spoil_bucket(void), damage_upload(void), ship_files(void);

/* ---- readers.c: applications of krc.h ---- */

void reader_main(void);
void note_retry(int partition);
void pause_partition(void), seek_back(void);
void check_error(const krc_error *error);
void take_event(const struct krc_event *event);
void check_readable(int partition);
int pause_and_seek(krc *consumer, krc_error *error);
int execute(sqlite3 *db, const char *sql, krc_error *error);
int insert_record(krc *consumer, int partition, const struct krc_record *record, sqlite3 *db,
                  krc_error *error);

/* ---- records.c: the same consumers with krc_read ---- */

int configure_reading(krc_config *config, krc_error *error);
int insert_records(krc *consumer, sqlite3 *db, krc_error *error);
int process_records(krc *consumer, krc_error *error);

/* ---- endings.c: short jobs, and the law of a run's end ---- */

enum { STUCK_MS = 8000, WINDOW_WAIT_MS = 3000 };

void ending_begin(int partitions); /* a run begins that reads these to their present ends */
void ending_take_cause(const struct krc_event *cause);
int ending_stable(int partition);           /* the last stable offset when the run began */
bool is_deliverable(int partition, int at); /* the offset has a committed record */
void ending_judge(void);                    /* it has ended without an error */
int run_job(const krc_config *config, krc_error *error);

/* ---- nightly.c: a job that reads no events, and the laws of its restarts ---- */

int run_nightly(krc_config *config, krc_error *error);

/* ---- pool.c: workers that are slow, fail, and finish in any order ---- */

void pool_open(void);
void pool_add(krc_batch *batch);
void pool_work(krc *consumer);
void pool_drop_some(int partition); /* it is revoked */
void work_slowly(krc *consumer);

/* ---- restore.c: an application that writes, with faults and a judge of its own ---- */

void restore_open(void);
void restore_main(void);
const char *restore_judge(void);
void grow_backup(void), move_target_leader(void), time_out_transaction(void),
    expire_producers(void), fail_produce(void), write_as_stranger(void);

/* ---- judge.c: the law ---- */

void judge_start(int partition); /* a reader begins it at some offset */
void judge_event(void *unused, const struct krc_event *event);
void judge_handed_out(int partition, int64_t from, int64_t to); /* to a worker */
void judge_resumption(int partition, int64_t offset, int epoch);
void judge_commit(int partition, int64_t offset);
void judge_delivery(int partition, const struct krc_record *record);
const char *judge(void); /* NULL: the law holds, and everything was read */

#endif
