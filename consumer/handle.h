/*
 * The state of a consumer: its handle, its assigned partitions and its batches.
 */
#ifndef KRC_CONSUMER_HANDLE_H
#define KRC_CONSUMER_HANDLE_H

#include <stdatomic.h>

#include "consumer/cluster_check.h"
#include "consumer/commit/mode_table.h"
#include "consumer/commit/state.h"
#include "consumer/driver/client.h"
#include "consumer/origin.h"
#include "consumer/pace.h"
#include "consumer/read/state.h"
#include "consumer/source/ending.h"
#include "consumer/source/folder_source.h"
#include "consumer/source/history.h"
#include "offsets/work.h"

/* The newest position that krc has chosen for a partition, which commit/positions.c stores. */
struct krc_chosen_position {
    struct krc_work_mark mark;
    /* The mark is valid only while the partition has these values.  `opening` is 0 without a mark. */
    uint64_t opening;
    uint32_t seek_generation;
    enum krc_commit_occasion occasion; /* KRC_AT_START, KRC_AT_IDLE or KRC_AT_LOSS */
    bool awaits_step; /* a loss was reported, and the position is about to pass it */
    bool is_step;     /* the mark passes a loss, and no batch was delivered before it */
    bool is_returned; /* krc_read has returned that loss */
    /* Whether the first batch waits until the partition's start is stored. */
    enum { KRC_START_FREE, KRC_START_DUE, KRC_START_STORING, KRC_START_TRIED } start;
};

/* An assigned partition. */
struct krc_assigned_partition {
    krc *krc;
    struct krc_assigned_partition *next, **back; /* in the handle's list */
    struct krc_topic_partition place;
    const struct krc_log_place *log; /* the partition's files, or NULL in a cluster */
    struct krc_topic *topic;         /* the topic's metadata, or NULL in a log directory */
    enum {
        KRC_ASSIGNED_WAITING, /* the partition is not open for reading yet */
        KRC_ASSIGNED_OPEN,
        KRC_ASSIGNED_DONE,
    } state;
    int failure; /* the code of the error that has made the partition DONE, or 0 */
    bool paused;
    bool is_named; /* the application has assigned the partition itself */
    /* A later subscription has another end, which applies once the partition has reached `until`. */
    bool has_next_until;
    int64_t next_until;
    bool resumes;       /* the partition was assigned at KRC_STORED */
    bool is_new;        /* the partition appeared after reading had begun */
    bool is_added;      /* the offset store has recorded fewer partitions in an earlier run */
    bool was_committed; /* a commit or a renewal has included it, even if that has failed */
    bool is_deleted;    /* the last commit to the group showed that its topic is deleted */
    bool has_begun;     /* the partition's first position is known, and reading may begin */
    /* The number of the topic's partitions that the next commit records in the offset store, or -1. */
    int32_t count_to_record;
    struct krc_chosen_position chosen;
    /* How often the application has finished records, and that count when the last commit of its work
     * began.  Offsets cannot tell this, because a retry or a truncation starts their account anew. */
    uint64_t finishes, committed_finishes;
    int64_t last_commit; /* this consumer's last committed offset, in any history, or -1 */
    uint32_t seeks;
    /* The last seek was to an offset or to an end of the log, not to the committed offset. */
    bool has_target;
    /* How far the revocation of the partition has progressed. */
    enum {
        KRC_REVOKE_NONE,
        KRC_REVOKE_REPORTED,
        /* Acknowledged offsets must be committed before the partition is removed. */
        KRC_REVOKE_WILL_COMMIT,
        KRC_REVOKE_COMMITTING,
        KRC_REVOKE_TRIED,
    } revocation;
    bool loaded; /* the stored offset was looked up */
    /*
     * A number that is unique in the consumer for each time that a partition is opened.  The
     * tracker's generations cannot serve for this, because each opening restarts them.
     */
    uint64_t opening;
    struct krc_tracker tracker;
    int64_t start, until;
    struct krc_start stored;
    struct krc_history history;
    struct krc_reading_origin origin;
    /* Set while the partition is WAITING after a rollback, but its source is still open. */
    struct krc_suspended *suspended;
    /*
     * After a rollback or a seek to a checkpoint, this function opens the partition, and `start` is
     * unused.  It may leave the partition WAITING for newer metadata.  Otherwise NULL.
     */
    int (*open_again)(struct krc_assigned_partition *assigned, krc_error *error);
    /* The links in handle->changed.  `back_changed` is NULL if the partition is not in this
     * list. */
    struct krc_assigned_partition *next_changed, **back_changed;
    struct krc_work work;
    /* During krc_commit_exactly, the last of its arguments that names this partition. */
    const struct krc_exact_offset *named;
    bool is_temporary; /* the partition is assigned only for that call */
    /* The offset that krc_stage_offset has set for the next timed commit. */
    struct krc_staged_offset {
        int64_t offset;
        char *metadata; /* the metadata to commit, or NULL */
        /* The history that the offset belongs to.  The offset is not committed if the log was
         * truncated or recreated since. */
        int32_t history;
        bool is_set, sends_nul;
    } staged;
    /* The heartbeat thread has failed to start the partition, so only polls try again. */
    bool is_left_to_polls;
    int64_t divergence; /* the lowest offset that a truncation has replaced; -1: none */
    /* The offset at which commits are held back, since when, and the last such offset that was
     * reported.  An offset is -1 if it does not apply. */
    struct {
        int64_t offset, since_ms;
        int64_t noted;
    } held;
    /* While the application may not know of a loss, timed commits stop at its first offset.  That
     * offset is 0 if the history has changed, so that they commit nothing. */
    bool has_untold_loss;
    int64_t untold_loss;
    struct krc_partition_reading reading;

    /* These fields keep the results for krc_position after the partition is DONE. */
    struct krc_log_offsets log_offsets;
    int64_t undecided;
    struct krc_resumption resumed;
    bool settled;
};

/* The `retried_from` of a batch that was delivered before a krc_rollback. */
enum { KRC_ROLLED_BACK = -1 };

struct krc_batch {
    krc *krc;
    struct krc_assigned_partition *assigned; /* NULL: the partition was unassigned */
    struct krc_topic_partition place;
    struct krc_item item;
    struct krc_buffer scratch;
    struct krc_buffer copies; /* the records of a merged batch; otherwise empty */
    size_t counted;           /* bytes of both buffers that count for buffered.max.bytes */
    uint32_t seeks;           /* the partition's `seeks` when the batch was read */
    /* As long as item.records.left has this value, the application is not walking through the
     * records with krc_next. */
    int32_t unwalked;
    /* The batch's entry among the unacknowledged batches in assigned->work, or NULL if the entry
     * was removed.  A merged batch has a list of entries. */
    struct krc_delivery *delivery;
    /* The lowest offset that a krc_retry has rewound to since this batch was delivered, or
     * INT64_MAX. */
    int64_t retried_from;
    /* The offsets of the records that krc_drop_records has freed.  It is NULL if the batch still
     * has its records, or if its offsets have no gaps. */
    struct krc_dropped *dropped;
    struct krc_batch *next, **back; /* in handle->out; handle->reuse has no `back` */

    /* The following fields are used after krc_done or krc_retry has returned the batch. */
    struct krc_batch *next_returned;
    void (*take_back)(struct krc_batch *batch);
    bool has_failed;
};

/* What consumer/merge.h keeps from poll to poll. */
struct krc_merger {
    int64_t records;           /* a batch with this many records is complete */
    struct krc_buffer copies;  /* the keys, values and headers of the batch that is being merged */
    struct krc_buffer views;   /* its records, which do not point into `copies` yet */
    struct krc_buffer scratch; /* the stored batch that is being appended, decompressed */
};

/*
 * The operations of a subscription or a group, which assign partitions without krc_assign.  The
 * first call of such a feature sets this table, so a program links only the features that it calls.
 */
struct krc_assigner {
    /* Called in each poll, to assign and revoke partitions. */
    int (*follow)(krc *handle, krc_error *error);
    /* Called when all partitions have reached their end.  It may be NULL. */
    void (*ended)(krc *handle);
    /* Looks for new partitions, and makes `is_complete` false meanwhile.  It may be NULL. */
    void (*refresh)(krc *handle);
    /* Returns whether no more partitions are expected. */
    bool (*is_complete)(const krc *handle);
    /* Returns whether the run ends although it has no partition.  It may be NULL. */
    bool (*has_end)(const krc *handle);
    /* Returns whether partitions may be assigned that have no end.  NULL: while the consumer is
     * joined. */
    bool (*is_endless)(const krc *handle);
    /* Records the doubts about the topics that the run has asked for.  It may be NULL. */
    void (*doubt)(krc *handle);
    void (*close)(krc *handle);
    /* Returns whether the delivery of batches must pause.  It may be NULL. */
    bool (*withholds)(const krc *handle);
    /* `set_topics` and `leave` are set only for a group member.  The operations after them are set
     * only if the group has a coordinator. */
    int (*set_topics)(krc *handle, const char *const *topics, size_t count, krc_error *error);
    int (*leave)(krc *handle, krc_error *error);
    /* Called when the application has finished records. */
    void (*progressed)(krc *handle);
    void (*heartbeat)(krc *handle); /* sends a heartbeat if one is due */
    /* Returns whether the application's event loop must keep running after `close`. */
    bool (*lingers)(const krc *handle);
};

/* What a consumer knows of the transactions that SQLite has rolled back in an attached database.
 * krc_store_sqlite_attach sets the functions, so other programs do not link them. */
struct krc_rollbacks {
    /* Judges new rollbacks.  Call it before more records are delivered, and before a commit. */
    void (*judge)(krc *handle);
    void (*close)(krc *handle);
    struct krc_rollback_watch *watch;
    unsigned judged; /* the watch's count at the last judgement */
    enum {
        KRC_RESULTS_INTACT,
        /* The application held batches, but had not begun to read them with krc_next. */
        KRC_RESULTS_IN_DOUBT,
        KRC_RESULTS_UNDONE, /* commits fail until krc_rollback */
    } results;
};

/* The end of a run, or of a catching up. */
struct krc_run_end {
    /* Each change of the unfinished partitions returns to the first step. */
    enum {
        KRC_RUN_READS,
        KRC_RUN_IS_JUDGED, /* the doubts are being settled */
        KRC_RUN_FAILS,     /* the application has yet to get KRC_E_INCOMPLETE */
        KRC_RUN_COMMITS,   /* the same, and the last timed commit has been requested */
        KRC_RUN_IS_OVER,
    } step;
    bool has_absent;          /* the newest metadata did not show an unfinished partition */
    bool is_in_other_cluster; /* a poll has returned that error, which all later ones repeat */
    bool has_given_up; /* so the run no longer waits for the partitions of its subscriptions */
    struct krc_shortfall shortfall;
};

/* The state of group membership that the application has asked for. */
enum krc_joining {
    KRC_NOT_JOINED,
    KRC_JOINED,
    KRC_UNSUBSCRIBING, /* all partitions are being revoked; the next state is NOT_JOINED */
    KRC_REJOINING,     /* all partitions are being revoked; the next state is JOINED */
    KRC_LEFT,          /* the consumer has left the group permanently */
};

/* Starts the thread of work.between.polls.  It is NULL if the program does not link this
 * feature. */
extern int (*krc_linked_work_between_polls)(krc *handle, krc_error *error);

/* Queues the events of the heartbeat thread, which must not call the application. */
struct krc_event_keeper {
    void (*keep)(void *arg, const struct krc_event *event);
    void *arg;
};

/* The likely bugs of an application that krc warns of, once each. */
enum krc_slip {
    KRC_SLIP_UNREAD_DONE, /* krc_done finishes records that krc_next has not returned */
    KRC_SLIP_NO_COMMIT,   /* the application never commits, or finishes nothing before it does */
    KRC_SLIP_NOT_STORED,  /* polls are expected to finish records (enable.auto.offset.store) */
    KRC_SLIP_LATE_START,  /* KRC_LATEST is looked up long after the assignment */
    KRC_SLIP_COUNT
};

struct krc {
    krc_config *config;
    struct krc_client *client;    /* NULL if the consumer reads log directories */
    struct krc_log_places places; /* the partitions in log directories */
    struct krc_codecs *codecs;
    krc_error error;
    atomic_bool woken;
    atomic_bool is_stopped;              /* set by krc_stop, and by leaving the group */
    const struct krc_assigner *assigner; /* NULL without a subscription or a group */
    struct krc_commits commits;
    struct krc_record_reader reader;
    struct krc_run_end end;
    bool has_polled;  /* krc_poll was called, so krc_read is refused */
    bool is_of_tool;  /* krc_open_for_tool has opened it */
    bool is_scanning; /* a tool reads for its own purposes, and not for the application */
    /* record.filter or record.drop is set, and whoever polls has not said that it applies them. */
    bool has_unapplied_filter;
    /* An optional callback for offsets that have no records to deliver, such as markers. */
    struct {
        int (*take)(void *scan, const struct krc_topic_partition *place,
                    const struct krc_item *item, krc_error *error);
        void *scan;
    } passed;

    /* The offset store. */
    struct krc_store *store; /* NULL if the consumer has no offset store */
    bool is_attached;        /* the store is in the application's own database */
    struct krc_rollbacks rollbacks;
    /* The store's offsets were checked, as far as possible, to belong to this cluster. */
    bool cluster_checked;
    bool claims_cluster; /* the next commit stores the cluster's id */
    /* The topic whose number of partitions was looked up last, or NULL; and that number, or -1. */
    struct {
        const struct krc_topic *topic;
        int32_t count;
    } recorded;
    bool has_counts_to_record; /* a partition may have a `count_to_record` */
    /* The backoff after the last failed read of the store, or 0 if the last read has succeeded. */
    int64_t store_backoff_ms;

    /* The assigned partitions. */
    struct krc_assigned_partition *assigned, **last_assigned; /* in the order of their assignment */
    size_t assigned_count, most_assigned;
    uint64_t openings;
    bool has_stored_start; /* a partition or a topic was assigned at KRC_STORED */
    size_t unfinished;     /* the number of assigned partitions that are not DONE */
    /* Finds assigned partitions by krc_partition_key or, in log directories, by the address of
     * their krc_log_place. */
    struct krc_index by_key;
    struct krc_assigned_partition *last_found; /* krc_find_assigned tries this partition first */
    /* With log directories, the partition that is being read, or NULL to begin with the first
     * partition. */
    struct krc_assigned_partition *current;
    struct krc_assigned_partition *changed; /* partitions that may have something to commit */

    /* Batches and events. */
    struct krc_batch *out, *reuse;
    int reuse_count;
    struct krc_delivery *spare_deliveries; /* the partitions share them */
    struct krc_merger merger;
    /* The batches that worker threads have returned, newest first. */
    _Atomic(struct krc_batch *) returned;
    atomic_int retries_due; /* how many of `returned` came from krc_retry */
    /* The polling thread will check `returned` before it waits, so workers need not wake it. */
    atomic_bool is_delivering;
    struct krc_pace pace;
    bool has_released; /* a batch was released since the last check that the member is alive */
    struct krc_event *events; /* a ring buffer */
    size_t event_capacity, event_first, event_count, events_dropped;
    struct krc_arena event_files; /* the paths in events, which outlive their sources */
    /* Queues events while the heartbeat thread holds the client, and is NULL at other times. */
    const struct krc_event_keeper *event_keeper;
    size_t minor_events; /* the number of queued NOTE and CAUGHT_UP events */
    /* Whether the ring may contain an urgent event that nobody has been told of. */
    enum {
        KRC_NOTHING_URGENT,
        KRC_URGENT_RAISED,  /* no poll has returned since the event */
        KRC_URGENT_OFFERED, /* the application has had its chance to read the event */
    } urgency;
    size_t events_told; /* how many of the oldest events krc_tell_urgent has seen */
    /* The losses in the ring that a polling program has neither read nor got as errors. */
    struct {
        size_t from;  /* none is among this many of the oldest events */
        size_t count; /* all of them */
        size_t due;   /* those that were there when the last poll returned */
    } untaken;
    /* Each flag records a warning that is given only once. */
    bool noted_unprotected;
    bool noted_slips[KRC_SLIP_COUNT];
    /* When a partition was first assigned at KRC_LATEST since the last poll, or 0. */
    int64_t latest_since_ms;

    /* The state of a group member. */
    enum krc_joining joining;
    struct krc_sole_member *alone; /* NULL unless krc_join_alone was called */
    struct {
        struct krc_assignment_entry *entries;
        size_t count;
        enum { KRC_SET_GIVEN_UP, KRC_SET_ASSIGNED, KRC_SET_GROWING } state;
        /* The member's count of `resignations` when the last set of assigned partitions was
         * reported. */
        uint64_t resignations;
    } set; /* the newest set of partitions that was reported under rebalance.sets */
    struct krc_arena answers; /* holds the results of krc_list_committed */

    /* The state for reading from a cluster. */
    struct krc_topic_subscription *subscriptions;
    struct krc_ending ending;
    /* The metadata generation that was last processed; 0: process the metadata again. */
    uint64_t seen_generation;
    /* The member's count of assignment `changes` that polls have fully processed. */
    uint64_t followed_changes;
    bool has_group_events;       /* the assignment has changed: krc_poll returns at once */
    struct krc_stall absence;    /* for reporting assigned partitions that do not exist */
    struct krc_leaving *leaving; /* the state of a running krc_leave_async, or NULL */
    char *member_id;             /* the copy that krc_group_metadata returns */

    /* The state of a consumer that runs in the application's event loop. */
    bool is_embedded, in_callback, close_asked;
    /* Which of krc_poll, krc_poll_events and krc_descriptor was called last. */
    enum {
        KRC_POLLED_FOR_RECORDS,
        KRC_POLLED_FOR_EVENTS,
        KRC_GAVE_DESCRIPTOR,
    } last_call;
    /* The consumer is closed, but its client lives on until the coordinator knows that the member
     * has left. */
    bool is_closed;
    bool reported_refusal, reported_end;
    struct krc_callbacks callbacks;
    /* During callbacks for events, the batch that was read and follows them; otherwise NULL. */
    const struct krc_batch *next_batch;
};

static inline void krc_end_hold(struct krc_client *const *client)
{
    krc_client_let_go(*client);
}

/* Each public function that uses the client begins with this: it keeps the heartbeat thread out until
 * the function returns. */
#define KRC_HOLD(handle)                                                           \
    struct krc_client *const held __attribute__((cleanup(krc_end_hold), unused)) = \
        krc_client_hold((handle)->client)

#endif
