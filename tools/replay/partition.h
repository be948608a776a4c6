/* The partition writer of a replay: its state, and the functions that work on it. */
#ifndef KRC_REPLAY_PARTITION_H
#define KRC_REPLAY_PARTITION_H

#include "kafka/cluster/cluster.h"
#include "batches/unpacker.h"
#include "replay/health.h"
#include "replay/range_note.h"
#include "store_tables/pending.h"

struct krc_commit_entry;

/* What the group says of a partition that it has assigned. */
struct krc_joined {
    struct krc_start start;     /* the group's committed offset */
    struct krc_lineage lineage; /* which members' outputs have the records before `start` */
    /* The offset at which this output took the partition over, or -1 for the offset at which
     * reading begins. */
    int64_t owned_from;
};

/* Tracks how much of a partition's output is durable, for metrics.  Times are on the monotonic
 * clock. */
struct krc_durability {
    struct krc_commit_tally submitted, durable;
    /* The number of bytes written. */
    int64_t written;
    /* All records that had arrived by this time have been read.  It is 0 if unknown. */
    int64_t read_ms;
    int64_t waiting_ms; /* since when no submitted commit has become durable */
    struct {
        int64_t end, seen_ms;
    } goal; /* once the position reaches `end`, `seen_ms` becomes the next `read_ms` */
    bool has_reached_end; /* a commit was made while the writer was caught up */
};

struct krc_patient_ops {
    const struct krc_source_ops *plain;
    struct krc_source_ops own;
};

struct krc_partition_writer {
    size_t at; /* the writer's index in the job's list */
    struct krc_replay_run *run;
    /* The decompressor, which belongs to the job. */
    struct krc_unpacker *unpacker;
    /* The start and the end offset, as the caller requested them. */
    int64_t start, until;
    /* The job's connections to the cluster, or NULL for a log directory. */
    struct krc_client *client;
    /* `has_noted` is set once the writer has tried to commit its offset to the group, and
     * `cannot_note` after such a commit has failed (replay/store_protocol.c). */
    bool has_noted, cannot_note;
    /* The group's committed offset when the run began (replay/start_notes.h); 0 or -1: unknown. */
    int64_t group_offset;
    struct krc_range_note note;
    bool has_other_metadata; /* the stored offset has a backup's anchors instead of a note */
    struct krc_topic_partition place;
    struct krc_topic *topic; /* in the client's metadata; NULL for a log directory */
    struct krc_tracker tracker;
    struct krc_commit_position before; /* the position at which the last item began */
    int64_t records_left; /* the reader ends after this many records; KRC_NO_END: no limit */
    struct krc_sink sink;
    struct krc_history history;
    struct krc_incidents incidents;
    int64_t unknown_ms;      /* since when the cluster has not known its topic; 0: known */
    int32_t unchecked_epoch; /* as in struct krc_durable */
    /* The number of this history's first commit, as `durability` counts; 0: an earlier run made
     * it. */
    int64_t history_begun_commit;
    int64_t lost_until;             /* the offset at which this history's last loss ends */
    int64_t plain_from, earlier_to; /* as in struct krc_durable */
    /* Fetches the topic's cleanup.policy, which a prune needs. */
    struct krc_partition_query policy;
    /* The cleanup.policy that is stored for the current history. */
    enum krc_stored_policy stored_policy;
    /* Whether records arrived while no broker told the policy, and whether any such record of the
     * history may have a key. */
    bool has_new_records, may_have_keys;
    struct krc_joined joined;
    struct krc_health *health; /* NULL: the replay does not follow */
    struct krc_patient_ops patient;
    /* Detects that the log's records were replaced.  It is NULL unless the replay is a backup. */
    struct krc_anchor_check *anchor;
    struct krc_durability durability;
    struct krc_account committed; /* covers all committed output of this history */
    /* How many delivered records in `committed` the filter has dropped. */
    int64_t committed_filtered;
    /* KRC_EVENT_TRUNCATED or KRC_EVENT_RECREATED if the log has diverged and --new-history is not
     * given.  Otherwise KRC_EVENT_NOTE. */
    enum krc_event_type diverged;
    int rc;        /* < 0: a write or a commit has failed, so nothing more is committed */
    krc_error why; /* the error that goes with `rc` */
    /* This writer's share of the run's `progress`: offsets done, and offsets in total. */
    int64_t reported, total;
    struct krc_journal *journal; /* this and the next three are for replay/journal/ */
    struct krc_journal_mark confirmed;
    int64_t noted_offset; /* the offset last committed to the group; -1: none */
    /* The rewrite of missing files that is under way (replay/journal/rewrite.h), or NULL. */
    struct krc_rewrite *rewrite;
    struct krc_partition_writer *next_ended;
    /* The next commit is due although the position may not have moved: the output lacks that position,
     * the history's topic id, its first anchor (archive/anchors.h), or a part of its note. */
    bool has_unstored_facts;
    /* The writer has read everything, and waits for its last commit. */
    bool is_done;
    /* For a cluster: the writer has reached the end of the log. */
    bool is_caught_up;
    /* The run has reported that it cannot read the rest of the partition. */
    bool is_given_up;
    /* For a cluster: when the writer began, or when its output last grew. */
    int64_t wrote_ms;
    /* For a cluster: when the first and the last item since the last commit arrived, or 0 if no
     * item has arrived. */
    struct {
        int64_t first_ms, last_ms;
    } taken;
};

/* ---- From begin to end: replay/partition_writer.c -------------------------------------------- */

/*
 * Begins the partition, and takes ownership of the source even on failure.  It is safe to call
 * krc_writer_close whatever the result.
 */
int krc_writer_begin(struct krc_partition_writer *writer, struct krc_source *source,
                     krc_error *error) KRC_MUST_USE;

/* Reads the next item and writes it, with the commits that are due. */
int krc_writer_next(struct krc_partition_writer *writer, struct krc_buffer *scratch,
                    struct krc_item *item, krc_error *error) KRC_MUST_USE;

/* Commits what was written. */
int krc_writer_commit(struct krc_partition_writer *writer, krc_error *error) KRC_MUST_USE;
bool krc_writer_has_uncommitted(const struct krc_partition_writer *writer);

/* Whether krc_writers_commit can commit this partition together with others.  A member's commits
 * are decided one by one, as are those in a bucket. */
bool krc_writer_shares_commits(const struct krc_partition_writer *writer);

/* Commits what several writers have written, with one transaction.  A failure is kept in each
 * writer's `rc`.  krc_writer_commit has to follow for each: it returns the failure, or informs the
 * group. */
enum { KRC_WRITERS_PER_COMMIT = 64 };
void krc_writers_commit(struct krc_partition_writer *const *writers, size_t count,
                        enum krc_commit_reason reason);

/* Makes the commit of krc_writer_finish in advance.  A failure is kept in `rc`. */
void krc_writer_commit_last(struct krc_partition_writer *writer);

/*
 * Commits what was read, and fills in the result.  `rc` and `error` are what ended the reading;
 * returns the overall result.
 */
int krc_writer_finish(struct krc_partition_writer *writer, int rc, struct krc_replay_result *result,
                      krc_error *error) KRC_MUST_USE;

/* For a cluster: whether the topic is no longer the one that the writer has read. */
bool krc_writer_topic_is_recreated(const struct krc_partition_writer *writer);

/* Whether the newest metadata shows the topic as deleted or recreated. */
bool krc_writer_has_lost_topic(const struct krc_partition_writer *writer);

/* Whether the next run may be unable to read the uncommitted records again.  However the run ends,
 * it then commits them. */
bool krc_writer_may_hold_only_copy(const struct krc_partition_writer *writer);

/* Whether the other partitions go on after this failure. */
bool krc_writer_fails_alone(const struct krc_partition_writer *writer, int rc);
void krc_writer_close(struct krc_partition_writer *writer);

static inline bool krc_writer_has_position(const struct krc_partition_writer *writer)
{
    return writer->tracker.offsets.position >= 0 && writer->diverged == KRC_EVENT_NOTE;
}

/* ---- For restore points: replay/point_reports.c ---------------------------------------------- */

/* Loads `lost_until`, along with the writer's last commit. */
int krc_writer_load_losses(struct krc_partition_writer *writer, krc_error *error) KRC_MUST_USE;

/* Updates `unchecked_epoch`.  Call it after each step of the tracker. */
void krc_writer_note_leader(struct krc_partition_writer *writer);

/* Reports to the supervisor's `durable` function, if there is anything to report. */
void krc_writer_report_durable(const struct krc_partition_writer *writer);

/*
 * Reports that the writer's history is about to end, when no leader epoch would show that to the
 * restore points.
 */
void krc_writer_report_replaced(const struct krc_partition_writer *writer);

/* ---- What is durable: replay/durability.c ---------------------------------------------------- */

/*
 * The first function records that a commit of this offset begins.  The second records that the
 * commits of a tally have become durable.
 */
void krc_durability_submit(struct krc_partition_writer *writer, int64_t offset);
void krc_durability_confirm(struct krc_partition_writer *writer, struct krc_commit_tally tally);
void krc_durability_show_bytes(const struct krc_partition_writer *writer);

/* Updates the durability metrics and the health.  Call it often, between items. */
void krc_durability_look(struct krc_partition_writer *writer, bool has_uncommitted);

static inline bool krc_durability_waits(const struct krc_durability *d)
{
    return d->submitted.commits > d->durable.commits;
}

/* ---- replay/limits.c ------------------------------------------------------------------------- */

/* These are the functions of a writer's taker.  A backup and a following replay build on them. */
KRC_MUST_USE krc_show_fn krc_show_within_limits;
KRC_MUST_USE krc_take_fn krc_take_within_limits;
int krc_open_in_parallel(struct krc_taker *taker, struct krc_item *item,
                         krc_error *error) KRC_MUST_USE;

/* ---- replay/patient_source.c ----------------------------------------------------------------- */

/*
 * Makes a cluster's source pause instead of failing when a permission or a schema is missing.  Its
 * owner must be a writer with `health`.
 */
void krc_source_pause_on_faults(struct krc_source *source);
KRC_MUST_USE krc_show_fn krc_show_patiently;
KRC_MUST_USE krc_take_fn krc_take_patiently;

/* ---- After its last commit: replay/end_markers.c --------------------------------------------- */

int krc_append_end_markers(struct krc_partition_writer *writer, krc_error *error) KRC_MUST_USE;

/* ---- A member's partition: replay/group/take_over.c ------------------------------------------------ */

/*
 * Compares the group's offset with the store's in `start`, which becomes where reading begins.
 * Returns 1 if the output continues, or 0 if it continues with another file.  KRC_E_MISMATCH:
 * records would be, or are, written twice, or not at all.  KRC_E_RECREATED.
 */
int krc_writer_take_over(struct krc_partition_writer *writer, struct krc_start *start,
                         krc_error *error) KRC_MUST_USE;

/* ---- A member's commit: replay/group/commit_decision.c --------------------------------------------- */

/* Checks that a commit may succeed.  Fails with KRC_E_FENCED. */
int krc_writer_may_commit(const struct krc_partition_writer *writer, krc_error *error) KRC_MUST_USE;

/*
 * Fills `pending` with what the store keeps of a commit of `offset` until the group has decided;
 * its texts are valid until the next call of any function here.
 */
int krc_writer_note_pending(const struct krc_partition_writer *writer, int64_t offset,
                            struct krc_pending *pending, krc_error *error) KRC_MUST_USE;

/*
 * Commits to the group what the store keeps as pending.  KRC_OK: the group has accepted the commit,
 * or it counts without the group, because the topic was deleted or recreated.
 * After KRC_E_FENCED or another error, either the group has not, and the output is truncated; or
 * the result is unknown, the commit stays pending, and the error says so.
 */
int krc_writer_decide(struct krc_partition_writer *writer, const struct krc_pending *pending,
                      int32_t epoch, krc_error *error) KRC_MUST_USE;

/*
 * Sends an OffsetCommit, as the member if a group is joined, and waits for the response.  Fills in
 * the entry's topic and partition.
 */
int krc_writer_send_commit(struct krc_partition_writer *writer, struct krc_commit_entry *entry,
                           krc_error *error) KRC_MUST_USE;

#endif
