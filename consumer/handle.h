/*
 * The state of a consumer: its handle, its assigned partitions and its batches.
 */
#ifndef KRC_CONSUMER_HANDLE_H
#define KRC_CONSUMER_HANDLE_H

#include <stdatomic.h>

#include "consumer/cluster_check.h"
#include "consumer/driver/client.h"
#include "consumer/origin.h"
#include "consumer/pace.h"
#include "consumer/source/folder_source.h"
#include "consumer/source/history.h"
#include "offsets/work.h"

/* An assigned partition. */
struct krc_assigned_partition {
    krc *krc;
    struct krc_assigned_partition *next, **back; /* in the handle's list */
    struct krc_topic_partition place;
    const struct krc_log_place *log; /* its place in a log directory; NULL: it is in a cluster */
    struct krc_topic *topic;         /* its topic in a cluster; NULL: it is in a log directory */
    enum {
        KRC_ASSIGNED_WAITING, /* it has no source yet */
        KRC_ASSIGNED_OPEN,
        KRC_ASSIGNED_DONE,
    } state;
    bool paused;
    bool is_new;     /* a subscription has found it after its first metadata */
    bool is_deleted; /* the last commit to the group showed that its topic is deleted */
    uint32_t seeks;
    bool has_target; /* its last jump was to an offset, or to an end of the log */
    enum {
        KRC_REVOKE_NONE,
        KRC_REVOKE_REPORTED,
        KRC_REVOKE_WILL_COMMIT, /* acknowledged offsets must be committed before it is removed */
        KRC_REVOKE_COMMITTING,
        KRC_REVOKE_TRIED,
    } revocation;            /* while the group takes it away */
    int64_t mirrored_offset; /* the last offset copied to the group (commit.to.group); -1: none */
    bool was_compared;       /* the group's offset was checked, before the first such copy */
    bool loaded;             /* the stored offset was looked up */
    /*
     * Identifies this opening of the tracker within the handle, because each opening restarts the
     * tracker's generations.
     */
    uint64_t opening;
    struct krc_tracker tracker;
    int64_t start, until;
    struct krc_start stored;
    struct krc_history history;
    struct krc_reading_origin origin;
    /*
     * After a rollback, this function opens the partition, and `start` is unused.  Otherwise NULL.
     */
    int (*open_again)(struct krc_assigned_partition *assigned, krc_error *error);
    struct krc_assigned_partition *next_changed,
        **back_changed; /* in handle->changed; NULL: it is not */
    struct krc_work work;
    struct krc_choice committing; /* see krc_choose_commits */
    struct {
        struct krc_work_mark mark; /* offset -1: none */
        const char *metadata;
        bool sends_nul;
        bool is_temporary; /* the partition is assigned only for this commit */
    } named;               /* during krc_commit_exactly */
    struct krc_staged_offset {
        int64_t offset;
        char *metadata;  /* NULL: none */
        int32_t history; /* the offset is void once another history has begun */
        bool is_set, sends_nul;
    } staged;              /* by krc_stage_offset */
    bool is_left_to_polls; /* the heartbeat thread has failed to start it */
    int64_t divergence;    /* the lowest offset that a truncation has replaced; -1: none */
    struct {
        int64_t offset, since_ms;
        int64_t noted;
    } held; /* where commits are held back, and where that was last reported; -1: nowhere */

    /* when it is DONE, for krc_position: */
    struct krc_log_offsets log_offsets;
    int64_t undecided;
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
    size_t counted;                /* bytes of `scratch` that count for buffered.max.bytes */
    uint32_t seeks;                /* the partition's `seeks` when the batch was read */
    struct krc_delivery *delivery; /* in assigned->work; NULL: the delivery was removed */
    int64_t retried_from;        /* the lowest target of a retry since the delivery; or INT64_MAX */
    struct krc_dropped *dropped; /* see krc_drop_records; NULL: it has its records, or no gaps */
    struct krc_batch *next, **back; /* in handle->out, or handle->reuse */

    /* After krc_done or krc_retry: */
    struct krc_batch *next_returned;
    void (*take_back)(struct krc_batch *batch);
    bool has_failed;
};

/*
 * krc_poll and krc_close reach subscriptions, groups and commits only through the following tables,
 * which the first call of such a feature sets.  So a program links only the features that it calls.
 */

/* What assigns partitions besides krc_assign: subscriptions, or a group. */
struct krc_assigner {
    int (*follow)(krc *handle, krc_error *error); /* in each poll: assigns and revokes */
    void (*ended)(krc *handle);                   /* all partitions have ended; may be NULL */
    bool (*is_complete)(const krc *handle);       /* it waits for no more partitions */
    void (*close)(krc *handle);
    bool (*withholds)(const krc *handle); /* no batch may be delivered for now; may be NULL */
    /* Only a member has set_topics, and only a member with a coordinator has the rest. */
    int (*set_topics)(krc *handle, const char *const *topics, size_t count, krc_error *error);
    void (*progressed)(krc *handle);    /* the application has finished records */
    void (*heartbeat)(krc *handle);     /* sends a heartbeat if one is due */
    bool (*lingers)(const krc *handle); /* after `close`: the application's loop has to go on */
};

/* What the application wants of its group. */
enum krc_joining {
    KRC_NOT_JOINED,
    KRC_JOINED,
    KRC_UNSUBSCRIBING, /* all partitions are revoked, and then it is NOT_JOINED */
    KRC_REJOINING,     /* all partitions are revoked, and then it is JOINED */
    KRC_LEFT,          /* for good */
};

enum krc_commit_scope {
    KRC_COMMIT_ALL,          /* an explicit commit: also stores a start offset or a seek's target */
    KRC_COMMIT_ACKNOWLEDGED, /* an automatic commit: stores only finished work */
    KRC_COMMIT_REVOKED,      /* finished work of the partitions in KRC_REVOKE_WILL_COMMIT */
    KRC_COMMIT_NAMED,        /* only the offsets of krc_commit_exactly */
};

static inline bool krc_is_asked_for(enum krc_commit_scope scope)
{
    return scope == KRC_COMMIT_ALL || scope == KRC_COMMIT_NAMED;
}

struct krc_commit_timer {
    void (*tick)(krc *handle); /* in each poll; NULL: the timer is not started */
    void (*close)(krc *handle);
    int64_t commit_ms, watch_ms; /* when the next commit and the next check of holds are due */
    bool is_watching;            /* a hold may have to be reported later */
    enum {
        KRC_FINISHING_UNKNOWN, /* no timed commit has seen a released batch yet */
        KRC_FINISHING_AWAITED, /* a timed commit has seen a released, unfinished batch */
        KRC_FINISHING_KNOWN,   /* the application finishes records, or was told that it does not */
    } finishing;
};

#define KRC_NOTHING_FINISHED                                                                     \
    "enable.auto.commit commits only finished records, and the program has finished none: call " \
    "ack or done for each batch (in C, krc_ack or krc_done)"

/* krc_commit_timer_start; NULL: the program has no code that acknowledges. */
extern void (*krc_linked_commit_timer)(krc *handle);

/* Starts the thread of work.between.polls; NULL: the program has no code for it. */
extern int (*krc_linked_work_between_polls)(krc *handle, krc_error *error);

/* Queues the events of the heartbeat thread, which must not call the application. */
struct krc_event_keeper {
    void (*keep)(void *arg, const struct krc_event *event);
    void *arg;
};

struct krc_staging {
    int (*commit)(krc *handle, krc_error *error); /* begins a timed commit of the staged offsets */
    bool is_committing;
};

struct krc_commit_queue {
    void (*advance)(krc *handle); /* begins the queued commit, if possible */
    void (*close)(krc *handle);
    bool awaits_seeks; /* the commit waits until the targets of seeks are looked up */
};

struct krc_group_job_ops {
    void (*advance)(krc *handle); /* in each poll: ends the commit, or begins the next copy */
    /*
     * Whether the commit in progress has an offset for the partition, and is not just a copy of the
     * offset store.
     */
    bool (*has)(const struct krc_assigned_partition *assigned);
    void (*forget)(krc *handle);
};

/* Both wait for the commits in progress.  Their callbacks come later, or, after `forget`, never. */
struct krc_store_job_ops {
    void (*wait)(krc *handle);
    void (*forget)(krc *handle);
};

/* Copies offsets from an attached database to the group. */
struct krc_mirror {
    void (*mark)(krc *handle); /* after each commit to the database */
    void (*send)(krc *handle); /* begins a commit to the group, unless a transaction is open */
    void (*close)(krc *handle);
};

struct krc {
    krc_config *config;
    struct krc_client *client;    /* the cluster; NULL: log directories */
    struct krc_log_places places; /* the partitions in log directories */
    struct krc_codecs *codecs;
    krc_error error;
    atomic_bool woken;
    atomic_bool is_stopped;              /* by krc_stop, or by leaving the group */
    const struct krc_assigner *assigner; /* these three are NULL until they are needed */
    const struct krc_group_job_ops *group_job_ops;
    const struct krc_store_job_ops *store_job_ops;
    struct {
        int (*take)(void *scan, const struct krc_topic_partition *place,
                    const struct krc_item *item, krc_error *error);
        void *scan;
    } passed; /* the receiver of items without records; NULL: no receiver */
    struct krc_commit_timer timer;
    struct krc_staging *staging;           /* NULL: the timer commits finished work */
    struct krc_commit_queue *commit_queue; /* NULL: no commit has had to wait */
    enum krc_commit_scope last_scope;      /* of the last commit that began in the background */

    /* the offset store */
    struct krc_store *store;          /* NULL: none */
    bool is_attached;                 /* it is in the application's database */
    bool cluster_checked;             /* as far as the source tells, its rows are of this cluster */
    bool claims_cluster;              /* the next commit stores the cluster's id */
    struct krc_store_job *store_jobs; /* commits whose callbacks are to come, the newest first */
    int64_t store_backoff_ms;  /* the pause after the last failed read; 0: it has succeeded */
    struct krc_mirror *mirror; /* NULL: not attached, or commit.to.group is off */

    /* partitions */
    struct krc_assigned_partition *assigned, **last_assigned; /* in the order of their assignment */
    size_t assigned_count, most_assigned;
    uint64_t openings;
    size_t unfinished;       /* how many are not DONE */
    struct krc_index by_key; /* by krc_partition_key, or by the address of their krc_log_place */
    struct krc_assigned_partition *last_found; /* krc_find_assigned tries this partition first */
    /* Log directories: the partition being read; NULL: the first. */
    struct krc_assigned_partition *current;
    struct krc_assigned_partition *changed; /* partitions that may have something to commit */

    /* batches and events */
    struct krc_batch *out, *reuse;
    int reuse_count;
    _Atomic(struct krc_batch *) returned; /* by workers, the newest first */
    atomic_int retries_due;               /* how many of `returned` came from krc_retry */
    /* The polling thread will check `returned` before it waits, so workers need not wake it. */
    atomic_bool is_delivering;
    struct krc_pace pace;
    bool has_released; /* a batch was released since the last check that the member is alive */
    struct krc_event *events; /* a ring */
    size_t event_capacity, event_first, event_count, events_dropped;
    const struct krc_event_keeper *event_keeper; /* NULL: the application has the client */
    size_t minor_events;                         /* NOTE and CAUGHT_UP */
    bool noted_unprotected, noted_lack_of_times, noted_rewind; /* each is reported once */

    /* a member */
    enum krc_joining joining;
    struct krc_sole_member *alone; /* NULL: it has a coordinator */
    struct {
        struct krc_assignment_entry *entries;
        size_t count;
        enum { KRC_SET_GIVEN_UP, KRC_SET_ASSIGNED, KRC_SET_GROWING } state;
        uint64_t resignations; /* the member's `resignations` at the last assigned set */
    } set; /* the newest set of partitions that was reported under rebalance.sets */
    struct krc_arena answers; /* holds the results of krc_list_committed */

    /* a cluster */
    struct krc_topic_subscription *subscriptions;
    /* The metadata generation that was last processed; 0: process the metadata again. */
    uint64_t seen_generation;
    uint64_t followed_changes;       /* the member's `changes` when all of them were processed */
    struct krc_group_job *group_job; /* the commit to the group in progress; NULL: none */
    bool awaits_commit;              /* krc_commit is waiting for `group_job`, and commits next */
    bool must_mirror;                /* the store has newer offsets than `group_job` */
    bool mirror_was_interrupted;     /* the last krc_commit has reported an interrupted copy */
    bool has_group_events;           /* the assignment has changed: krc_poll returns at once */
    struct krc_stall absence;        /* for reporting assigned partitions that do not exist */
    struct krc_leaving *leaving;     /* krc_leave_async is in progress; NULL: it is not */
    char *member_id;                 /* the copy that krc_group_metadata returns */

    /* in the application's event loop */
    bool is_embedded, in_callback, close_asked;
    enum {
        KRC_POLLED_FOR_RECORDS,
        KRC_POLLED_FOR_EVENTS,
        KRC_GAVE_DESCRIPTOR,
    } last_call;    /* of krc_poll, krc_poll_events and krc_descriptor */
    bool is_closed; /* only the client is left, until the group has heard that the member leaves */
    bool reported_refusal, reported_end;
    struct krc_callbacks callbacks;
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
