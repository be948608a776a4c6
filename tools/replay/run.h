/*
 * A replay writes topics to files or a SQLite table, each record exactly once.  A run of it has
 * jobs, a thread each, and writes each partition by a partition writer.  This module may use
 * consumer/'s sources, store/ and output/.  This header has the state that the whole run shares,
 * which krc_replay owns.
 */
#ifndef KRC_REPLAY_RUN_H
#define KRC_REPLAY_RUN_H

#include "archive/identity.h"
#include "base/partition_map.h"
#include "consumer/driver/client.h"
#include "consumer/source/ending.h"
#include "replay/losses.h"
#include "replay/protocol.h"
#include "replay/group/lineage.h"
#include "output/decode/schema_saver.h"
#include "output/letter_case.h"
#include "replay/supervisor.h"
#include "util/topic_set.h"

enum krc_run_state {
    KRC_RUN_GOES_ON,
    KRC_RUN_FAILED, /* begin no more partitions: they would fail, too */
    /* The application has stopped the run, which also ends all waits. */
    KRC_RUN_STOPPED,
};

struct krc_replay_run {
    /* A copy of the configuration, whose interrupt function ends all waits and scans once the run
     * is stopped.  It does not change once the output is open. */
    krc_config *config;
    /* The application's own interrupt function. */
    struct krc_interrupt interrupt;
    const krc_replay_options *options;
    /* How the starts and ends in the options were found.  It is KRC_WHOLE_RANGE if the
     * application has listed them. */
    struct krc_replay_range range;
    /* The topics from which the partitions were found, or NULL if the application has listed them. */
    const struct krc_topic_set *topics;
    /* The partitions to replay: at first the partitions in the options, and later the postponed
     * partitions. */
    const struct krc_replay_partition *partitions;
    size_t partition_count;
    /* The partitions that were found, if the source is log directories. */
    struct krc_log_places places;
    struct krc_partition_map deleted_starts; /* the places that may lack a window's first records */
    /* The first job's connections to the cluster, or NULL if the source is log directories. */
    struct krc_client *client;
    char cluster_id[64]; /* of the cluster in which a run with an end stays; "": not known yet */
    /* The decoder of keys and values, or NULL if they are not decoded. */
    struct krc_field_decoder *decoder;
    /* Copies the records' schemas into the archive, or is NULL if schemas are not saved. */
    struct krc_schema_saver *schema_saver;
    struct krc_output_kind kind; /* is chosen once, before the output is opened */
    struct krc_output output;
    /* Detects topics whose names differ only in case.  `mutex` guards it. */
    struct krc_topic_spellings spellings;
    /* How many partitions the topics have, and had when the output began (replay/added.h). */
    struct krc_counted_topics {
        struct krc_counted_topic *list;
        size_t count;
        struct krc_partition_map indexes;
    } counted;
    /* The output's patterns, and the topics that they have matched at first (replay/later_topics.h). */
    struct krc_topic_set first_topics;
    const struct krc_commit_ops *protocol;
    struct krc_committer committer;
    /* The writer whose turn it is, if the output is a SQLite table. */
    struct krc_partition_writer *inserting;
    struct krc_workers workers; /* threads without a job, or whose job has ended, help the others */
    size_t jobs;
    size_t writers_per_commit; /* how many writers of a job may wait for their last commit */
    atomic_size_t threads;     /* how many threads have started */
    atomic_size_t begun_jobs;  /* for a cluster: how many jobs have their first writers */
    atomic_size_t ended_jobs;
    /* The number of partition writers in all jobs. */
    atomic_size_t writers;
    atomic_size_t closed; /* partitions that wait for a new writer */
    /* How many writers are rewriting missing files; the record limit must not end them. */
    atomic_size_t rewrites;
    atomic_size_t next_partition; /* for log directories: the next partition for a job to take */
    /* Collects the lost offsets for findings.  `mutex` guards it. */
    struct krc_replay_losses losses;
    struct krc_shortfall shortfall;
    krc_error wrong_value; /* about the first record that was not written as it is; code 0: none */
    pthread_mutex_t mutex; /* guards the fields below, and the callbacks */
    _Atomic(enum krc_run_state) state;
    /* The group's coordinator does not respond, so no more offsets are sent to it. */
    atomic_bool group_unreachable;
    /* A writer has waited in vain for a cleanup.policy or its confirmation (replay/policy.h). */
    atomic_bool is_policy_overdue;
    atomic_int notes; /* a bit for each note that was reported and must not be repeated */
    atomic_size_t caught_up_jobs;
    _Atomic int64_t
        all_due_ms;       /* whatever any job has read before this time is due for its commit */
    int64_t records_left; /* how many more records the output may take; KRC_NO_END: no limit */
    int unanswered;       /* how many consecutive commits of a group member got no response */
    /* The id of this output, if the replay is a group member (replay/group/lineage.h). */
    char sink_id[KRC_SINK_ID + 1];
    char *member_id; /* the member id that is saved in the store (replay/group/predecessor.h) */
    /* Partitions to begin again after all jobs have ended. */
    struct krc_replay_partition *postponed;
    size_t postponed_count;
    struct krc_replay_progress progress;
    int rc; /* the first failure */
    krc_error error;
};

/* Notes that a run reports once, besides those of enum krc_json_base64_field. */
enum krc_run_once {
    KRC_ONCE_UNPROTECTED = 1 << 2,
    KRC_ONCE_START_IGNORED = 1 << 3,
    KRC_ONCE_START_PASSED = 1 << 4,
    KRC_ONCE_GROUP_IGNORED = 1 << 5,
    KRC_ONCE_GROUP_MOVED_BACK = 1 << 6,
    KRC_ONCE_DELIMITER = 1 << 7,
    KRC_ONCE_GROUP_REFUSES = 1 << 8,
};

static inline bool krc_run_is_first(struct krc_replay_run *run, int note)
{
    return (note & ~run->notes) != 0 && (atomic_fetch_or(&run->notes, note) & note) == 0;
}

/* Reports, once per run, that a sink has written something that its readers may not expect. */
void krc_run_report_encoding(struct krc_replay_run *run, const struct krc_sink *sink);

/*
 * Calls the application's interrupt function again if the run is stopped.  Call it between the steps
 * of stopping, so that the application can tell a long stop from one that is blocked.
 */
void krc_run_show_life(const struct krc_replay_run *run);

/* Passes the result to the application, unless it is empty, and clears it. */
void krc_run_report_result(struct krc_replay_run *run, struct krc_replay_result *result);

/* Whether a partition begins again at its last commit after this error of its output. */
bool krc_run_retries(const struct krc_replay_run *run, int rc);

/*
 * Whether the other partitions continue after this failure to write a partition.  A backup may lack
 * permission for that partition only.
 */
bool krc_run_isolates(const struct krc_replay_run *run, int rc);

int krc_run_postpone(struct krc_replay_run *run, const struct krc_topic_partition *place,
                     krc_error *error) KRC_MUST_USE;

/* Hands an event to the application.  It also serves as a krc_note_fn. */
void krc_run_report(void *run, const struct krc_event *event);

/* Like krc_run_report, with a message about offsets [from, to) of a partition. */
void krc_run_event(struct krc_replay_run *run, enum krc_event_type type,
                   const struct krc_topic_partition *place, int64_t from, int64_t to,
                   const char *format, ...) KRC_PRINTF(6, 7);

/* Like krc_run_event, for a note. */
void krc_run_note(struct krc_replay_run *run, enum krc_kind kind,
                  const struct krc_topic_partition *place, int64_t from, int64_t to,
                  const char *format, ...) KRC_PRINTF(6, 7);

/* Reports a note about a topic, or a general note if `topic` is ""; `run` is a struct
 * krc_replay_run. */
krc_noted_fn krc_run_note_kind;

/* Reports the failure of a partition, and keeps the first; an interrupt only ends the run. */
void krc_run_fail(struct krc_replay_run *run, int rc, const krc_error *error);

/* Ends the run after a failure that all partitions would have. */
void krc_run_end(struct krc_replay_run *run);

/* If `rc` is an error, reports it and ends the run: the whole job has failed, not one partition. */
void krc_run_end_if_failed(struct krc_replay_run *run, int rc, const krc_error *error);

/* Stores a setting in the run's own store, in a transaction of its own.  For a bucket, that store is only
 * in memory; see krc_output_store_setting. */
int krc_run_store_setting(struct krc_replay_run *run, const char *name, const char *value,
                          krc_error *error) KRC_MUST_USE;

/*
 * krc_run_ask asks the application whether to stop; it serves as krc_config.interrupt.
 * krc_run_is_stopped asks through that interrupt; the run's mutex must not be held.
 */
bool krc_run_ask(void *run);
bool krc_run_is_stopped(const struct krc_replay_run *run);

/* How often the application is asked whether to stop. */
enum { KRC_REPLAY_LOOK_MS = 50 };

#endif
