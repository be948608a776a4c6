/* The state of krc_read, and what the rest of the consumer knows of it. */
#ifndef KRC_CONSUMER_READ_STATE_H
#define KRC_CONSUMER_READ_STATE_H

#include "base/error.h"

struct krc_assigned_partition;
struct krc_partition_query;

/* Whether a commit includes the record that the application holds. */
enum krc_last_record { KRC_WITHOUT_LAST_RECORD, KRC_WITH_LAST_RECORD };

/* The first krc_read sets this table, so a program that polls links none of these functions. */
struct krc_reader_hooks {
    /* Flushes the application's output, and then acknowledges all finished records. */
    int (*acknowledge)(krc *handle, enum krc_last_record last, krc_error *error);
    int (*before_ack)(struct krc_assigned_partition *assigned, int64_t next_offset,
                      krc_error *error);
    void (*before_seek)(struct krc_assigned_partition *assigned);
    void (*before_rollback)(krc *handle);
    void (*lost)(krc *handle, const struct krc_event *loss);
    int (*leave)(krc *handle, krc_error *error); /* krc_leave for a reader that has not joined */
    /* Acknowledges all finished records without a flush, when no commit can follow any more. */
    void (*after_commits)(krc *handle);
    void (*close)(krc *handle);
};

struct krc_partition_reading {
    krc_batch *batch; /* the batch whose records krc_read is returning, or NULL */
    /* The end of the last finished batch, until that is acknowledged; otherwise -1. */
    int64_t finished_to;
    /* The offset of the last record that was returned before the latest poll, or -1. */
    int64_t last_offset;
    int64_t acked_to;   /* the highest offset of a krc_ack since the last seek */
    bool has_late_acks; /* such an offset was below a finished record */
    int64_t first_end;  /* the offset at which the partition has caught up; -1: not known yet */
    int64_t first_high; /* the high watermark that `end_query` has found, or 0 */
    int64_t refused_at; /* the position at which a refusal was returned; INT64_MIN: none */
    /* The query for `first_end`, or NULL if fetches show the end.  krc_catching_up owns it. */
    struct krc_partition_query *end_query;
};

/* The state of KRC_CATCH_UP. */
struct krc_catching_up {
    bool is_running;
    bool has_read_before;   /* partitions were open at the beginning, or it is not the first one */
    bool has_counted;       /* `partition_count` is from this catching up */
    bool has_asked_leaders; /* for the ends of partitions that were opened meanwhile */
    bool has_timed_out;     /* the brokers have not responded */
    bool has_succeeded;     /* an earlier catching up has reached its ends */
    struct krc_partition_query *queries;
    size_t query_count;
    krc_error failure;           /* of one of the queries, if its code is negative */
    uint64_t awaited_generation; /* of the metadata */
    int64_t examined_ms;         /* the event loop's time when all partitions were last examined */
    /* How many partitions a member's topics had at the last look, and, after that number has grown,
     * its epoch and until when it waits for a new one. */
    int64_t partition_count;
    int32_t old_epoch;
    int64_t rebalance_ms;
};

struct krc_record_reader {
    const struct krc_reader_hooks *hooks; /* NULL until the first krc_read */

    /* The last record. */
    krc_batch *batch; /* NULL if the last call has returned no record */
    struct krc_batch_info info;
    int64_t offset;
    bool is_unfinished;
    /* Until this time, the next record of `batch` may be returned without a poll.  It is INT64_MAX
     * if nothing ever becomes due, and 0 if the next call must poll. */
    int64_t poll_ms;

    bool (*flush)(void *arg);
    void *flush_arg;
    bool has_removed_flush; /* krc_set_flush has replaced a function with NULL */
    bool needs_flush;       /* a record has been finished since the last flush, or will be */
    /* Once finished records are known to be unsaved, nothing more is read or committed. */
    enum { KRC_NOTHING_UNSAVED, KRC_FLUSH_FAILED, KRC_ACKED_LATE } unsaved;
    /* Only krc_read's default asks for automatic commits, and they would include records whose
     * transaction may still be aborted. */
    bool yields_to_producer;
    bool is_manual_by_file; /* only a properties file's enable.auto.commit=false prevents commits */
    bool is_commit_overdue; /* such a program has been reading for max.poll.interval.ms */
    bool needs_no_checks;   /* krc_read has begun, and the properties cannot lead to a refusal */

    /* The losses that krc_read has not returned yet, and the errors that follow them. */
    struct krc_pending_loss *losses, **last_loss;
    bool has_unlisted_loss; /* there was no memory for an entry */

    struct krc_catching_up catching_up;

    bool has_ended; /* the last call has seen the end of reading */
};

#define KRC_LATE_ACK \
    "krc_ack cannot hold commits back, because krc_read finishes each record at its next call"
#define KRC_LATE_ACK_ADVICE "wait for your queue in the function of krc_set_flush, or use krc_poll"

static inline int krc_check_saved(const struct krc_record_reader *reader, krc_error *error)
{
    if (reader->unsaved == KRC_NOTHING_UNSAVED)
        return KRC_OK;
    if (reader->unsaved == KRC_ACKED_LATE)
        return krc_fail(error, KRC_E_STATE,
                        KRC_LATE_ACK "; nothing more is read or committed: " KRC_LATE_ACK_ADVICE);
    return krc_fail(error, KRC_E_IO,
                    "the program's output could not be flushed, so nothing more is read or "
                    "committed; the next run gets the uncommitted records again");
}

#endif
