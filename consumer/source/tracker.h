/*
 * Reads one partition: answers the state machine (offsets/offsets.h) with a source, and returns the
 * items that it finds.  The consumer and the replay both read through it.
 */
#ifndef KRC_CONSUMER_SOURCE_TRACKER_H
#define KRC_CONSUMER_SOURCE_TRACKER_H

#include "consumer/source/slices.h"
#include "consumer/source/taking.h"
#include "base/metrics/stats.h"
#include "offsets/work.h"

/* Called for each event.  For RESET, TRUNCATED and RECREATED, `reset` is the state machine's
 * update, which must be stored with the new offset.  For other events it is NULL. */
typedef void krc_tracker_event_fn(void *arg, const struct krc_event *event,
                                  const struct krc_offset_update *reset);

/* A position, with all that a commit stores. */
struct krc_commit_position {
    struct krc_uuid topic_id;
    int64_t offset;
    int32_t epoch;
    struct krc_epochs epochs; /* the leader epochs of the records before the position */
    /* Counts the delivered, aborted and other offsets before the position. */
    struct krc_account account;
    const char *metadata; /* the metadata to commit, or NULL */
};

/* The offsets that auto.offset.reset has chosen in one history of a partition. */
struct krc_chosen_reset {
    int32_t history; /* 0: there was no reset */
    struct krc_uuid topic_id;
    int64_t start;  /* the target of the reset that began this history, or -1 */
    int64_t newest; /* the target of the newest reset */
};

struct krc_tracker {
    struct krc_offsets offsets;
    struct krc_offset_update todo;
    struct krc_source *source; /* owned by the tracker */
    /* The partition, which the caller owns.  The tracker updates its topic_id if the topic is
     * recreated. */
    struct krc_topic_partition *place;
    const krc_config *config;
    krc_stats *stats; /* the partition's metrics, or NULL */
    int64_t now_ms;   /* the current time, for auto.offset.reset=by_duration */
    bool has_sought;  /* the application has moved the position since it was assigned */
    /* The partition was created after reading began, so without a committed offset it starts at the
     * log start offset. */
    bool is_new;
    /* A store proves that, so it starts at offset 0, and records that are gone are lost. */
    bool is_added;
    bool has_no_commit; /* the group had no committed offset, and nothing was committed since */
    /*
     * the owner sets the committed-offset metric, because the tracker's committed offset may differ
     * from the durable offset
     */
    bool commits_later;
    struct krc_taker taker; /* the owner may set its functions, and `reader` */
    struct krc_start stored;
    struct krc_chosen_reset earlier_reset; /* resets that may recur after a rollback */
    struct krc_slices slices;
    krc_tracker_event_fn *on_event;
    void *arg;
    /* The position at which the last item other than END began, after any offset reset. */
    struct krc_work_mark before;
    /* Reused for each batch, because clearing a new event is slow. */
    struct krc_offset_event item_event;
    struct krc_commit_position left; /* the position before the last offset reset */
    int64_t reported_end;            /* the offset of the last CAUGHT_UP event; -1: none */
    int64_t earliest; /* the log start offset, if reading has started there; else -1 */
    /* The offsets that the last reset has reported as lost, except any that are available again. */
    int64_t lost_from, lost_to;
};

/* Fills and returns the note for a committed offset or a topic that has no topic id. */
const struct krc_event *krc_unprotected(struct krc_event *note,
                                        const struct krc_topic_partition *place, int64_t offset);

/* The present position. */
struct krc_commit_position krc_tracker_point(const struct krc_tracker *tracker);

/* The tracker owns the source from now on. */
void krc_tracker_open(struct krc_tracker *tracker, struct krc_topic_partition *place,
                      struct krc_source *source, krc_tracker_event_fn *on_event, void *arg);
void krc_tracker_close(struct krc_tracker *tracker);

/* Starts reading at `start`, or seeks to it.  `start` is an offset, KRC_EARLIEST, KRC_LATEST or
 * KRC_STORED.  `stored` is the offset store's committed offset, or NULL if there is no such offset
 * or the group has it. */
int krc_tracker_assign(struct krc_tracker *tracker, int64_t start, const struct krc_start *stored,
                       krc_error *error) KRC_MUST_USE;

/*
 * After a seek back to offsets that were read: restores their leader epochs, so that a truncation
 * below the position is still detected.  `epoch` is the epoch of the record before the position.
 */
int krc_tracker_recall(struct krc_tracker *tracker, struct krc_epochs read, int32_t epoch,
                       krc_error *error) KRC_MUST_USE;

/* Resets a fetching partition to the log start offset, regardless of auto.offset.reset. */
int krc_tracker_start_over(struct krc_tracker *tracker, enum krc_reset_cause cause,
                           krc_error *error) KRC_MUST_USE;

/*
 * Gets the next item, whose type is RECORDS, PASSED, CAUGHT_UP, WAIT or END.  The first two types
 * move the position past the item.  After an error, only END is returned.
 */
int krc_tracker_next(struct krc_tracker *tracker, struct krc_buffer *scratch, struct krc_item *item,
                     krc_error *error) KRC_MUST_USE;

/*
 * Right after an item with records: gets the next records that `taker` takes.  It goes on after
 * offsets that the taker passes.  An error is left to krc_tracker_next.
 */
bool krc_tracker_next_by(struct krc_tracker *tracker, struct krc_taker *taker,
                         struct krc_item *item);

/* Looks up the position if it is unknown, without reading records.  Returns 1 if the position is
 * known, and 0 if the lookup continues.  After an error, krc_tracker_next repeats the lookup. */
int krc_tracker_locate(struct krc_tracker *tracker, krc_error *error) KRC_MUST_USE;

/*
 * Like krc_tracker_locate, but it also validates the position.  1: the next step is a fetch; 0: not
 * yet, or only krc_tracker_next may go on, because auto.offset.reset could make the partition fail.
 */
int krc_tracker_prepare(struct krc_tracker *tracker, krc_error *error) KRC_MUST_USE;

/*
 * Moves the position past markers that the source already has, and past aborted batches that follow
 * a marker.  With `tries_any`, it also passes aborted batches before the first marker; in a log
 * directory, this would need a search for their marker.
 */
void krc_tracker_pass_ahead(struct krc_tracker *tracker, bool tries_any);

/*
 * Acknowledges everything below `next_offset`.  `account` covers this range, and is used only if
 * some delivered records remain unacknowledged.
 */
int krc_tracker_ack(struct krc_tracker *tracker, int64_t next_offset, int32_t epoch,
                    const struct krc_account *account, krc_error *error) KRC_MUST_USE;

/* Records a commit.  Ignored if the partition was seeked since `seek_generation`. */
int krc_tracker_committed(struct krc_tracker *tracker, uint32_t seek_generation, int64_t offset,
                          krc_error *error) KRC_MUST_USE;

/* Whether no transaction that began before the position is open (krc_stored.settled). */
bool krc_tracker_settled(const struct krc_tracker *tracker);

/* ---- tracker_events.c: the functions that raise events for tracker.c ------------------------- */

void krc_tracker_report_reset(struct krc_tracker *t, const struct krc_offset_update *u);
void krc_tracker_report_passed(struct krc_tracker *t, const struct krc_item *item);

/* Reports the end, at most once for each offset. */
void krc_tracker_report_end(struct krc_tracker *t);

/*
 * Reports that the log start offset went back after a loss, because a new leader has deleted less.
 */
void krc_tracker_report_returned(struct krc_tracker *t);

/* Reports that a seek has led into a recreated topic. */
void krc_tracker_report_recreated(struct krc_tracker *t);

#endif
