/*
 * Where the batches of a partition come from: a log directory (folder_source.h), an archive
 * (archive_source.h) or a cluster (cluster_source.h).
 *
 * A source answers the questions of the offset-tracking state machine (offsets/offsets.h).  If it
 * has to ask a broker first, it returns KRC_NOT_YET, and is asked again.
 *
 * tracker.h drives the machine with a source, and taking.h describes the path of a batch from a
 * source to its reader.  Nothing here knows the application: the consumer and the replay read through the
 * same tracker.
 */
#ifndef KRC_CONSUMER_SOURCE_SOURCE_H
#define KRC_CONSUMER_SOURCE_SOURCE_H

#include "base/topic_partition.h"
#include "consumer/config/config.h"
#include "txnfilter/batch_filter.h"

/* A committed offset at which reading continues. */
struct krc_start {
    bool found;
    int64_t offset;
    int32_t epoch; /* -1: unknown */
    /* The leader epochs of the records before `offset`; empty if unknown. */
    struct krc_epochs epochs;
    struct krc_uuid topic_id; /* all zero: unknown */
    bool settled;             /* no transaction that began before `offset` is open */
    int64_t absent;           /* how many compacted offsets earlier runs have passed */
    /* The offset is from another log, whatever the topic ids say, so a new history begins. */
    bool is_of_other_log;
};

/* Changes that a source reports by itself. */
enum krc_notice {
    KRC_NOTICE_NONE,
    KRC_NOTICE_NEW_EPOCH, /* there is a new leader epoch */
    KRC_NOTICE_RECREATED, /* there is a new topic with the same name */
};

/* A reader looks ahead to get more records, or to pass markers before it commits. */
enum krc_peek { KRC_PEEK_TO_READ, KRC_PEEK_TO_COMMIT };

/* Whether `until` is a KRC_UNTIL_TIME, and which time that is. */
static inline bool krc_until_is_time(int64_t until)
{
    return until < KRC_STORED;
}

static inline int64_t krc_until_time(int64_t until)
{
    return until - INT64_MIN;
}

struct krc_source {
    const struct krc_source_ops *ops;
    struct krc_filter filter;
    const krc_config *config;
    struct krc_codecs *codecs;
    struct krc_uuid topic_id; /* the topic's current id, or all zero if unknown */
    int64_t until;            /* where to stop reading, as passed to krc_assign */
    bool is_sated;            /* the reader wants no more records, so it ends where it is */
    bool is_look_ahead;       /* the records are not delivered to the application */
    bool has_judged_end;      /* the run fails if an open transaction makes it leave records out */
    bool asks_group;          /* the committed offset is in the group, not in a store */
    struct krc_resumption {
        bool is_stored;         /* the reader continues at a committed offset of this log */
        int64_t offset, absent; /* as in struct krc_start */
    } resumed;
};

static inline struct krc_source krc_source_with(const struct krc_source_ops *ops,
                                                const struct krc_filter_ops *filter_ops,
                                                const krc_config *config, struct krc_codecs *codecs,
                                                struct krc_uuid topic_id)
{
    return (struct krc_source){
        .ops = ops,
        .filter = {filter_ops, config->read_uncommitted, config->skip_corrupt},
        .config = config,
        .codecs = codecs,
        .topic_id = topic_id,
        .until = KRC_NO_END};
}

static inline bool krc_reads_committed(const struct krc_source *source)
{
    return !source->config->read_uncommitted;
}

/* The `notice` operation of sources that read files, which never report a change. */
static inline enum krc_notice krc_no_notice(struct krc_source *source)
{
    (void)source;
    return KRC_NOTICE_NONE;
}

/* Functions with a krc_error return KRC_ANSWERED, KRC_NOT_YET or an error. */
struct krc_source_ops {
    enum krc_notice (*notice)(struct krc_source *source);

    /* Gets the group's committed offset.  This operation is NULL for a source without groups. */
    int (*stored)(struct krc_source *source, struct krc_start *start, krc_error *error);

    /* Gets the end offset of leader epoch `epoch`, or of the latest epoch before it.  `*found` and
     * `*end` are -1 if unknown. */
    int (*epoch_end)(struct krc_source *source, int32_t epoch, int32_t *found, int64_t *end,
                     krc_error *error);

    /* Gets the base offset of the first batch that ends at or after `from`, or the log's end if there
     * is none.  This operation is NULL for a source that knows no leader epochs. */
    int (*next_batch)(struct krc_source *source, int64_t from, int64_t *base_offset,
                      krc_error *error);

    /* Gets the log's start and end offsets.  `*end` may be INT64_MAX if `position` is before the
     * start. */
    int (*range)(struct krc_source *source, int64_t position, int64_t *start, int64_t *end,
                 krc_error *error);

    /* The offset for KRC_ASK_START, _END or _TIME (the first record at or after
     * `timestamp_ms`). */
    int (*where)(struct krc_source *source, enum krc_ask ask, int64_t timestamp_ms, int64_t *offset,
                 krc_error *error);

    /*
     * Makes a new item (krc_item_begin) SHOWN, with the batch at item->from, or else the gap or end
     * that is there.  `settled` says that no transaction that began before this offset is open; this
     * matters only if the offset is not the end of the last item.
     */
    int (*show)(struct krc_source *source, bool settled, struct krc_item *item, krc_error *error);

    /*
     * Moves past the item that a shown batch has become.  The batch is used up if the item still
     * has it.  `rc` is the result of judging and opening it, and is returned unless this fails.
     */
    int (*take)(struct krc_source *source, struct krc_item *item, int rc, krc_error *error);

    /*
     * Returns the header of a valid batch at `position`, if `show` could reach the batch without
     * waiting, and the source allows it for this purpose; otherwise NULL.  `position` must be the
     * end of the last item.  Only the sources of a consumer need this operation.
     */
    const struct krc_batch_header *(*peek)(struct krc_source *source, int64_t position,
                                           enum krc_peek purpose);

    /* Gets the known offsets of the log.  Unknown offsets are -1. */
    void (*log_offsets)(const struct krc_source *source, struct krc_log_offsets *log);

    /* How many offsets before `until` are not visible yet, because transactions are open. */
    int64_t (*undecided)(const struct krc_source *source);

    /* Whether no transaction that began before the position is open. */
    bool (*settled)(const struct krc_source *source);

    /*
     * Gets the i-th note about the end of the log, or returns false if there are no more.  Sets
     * `from` and `message`.  The event is preset as a warning up to the position; the source may
     * change `type`, `to` and the kind.
     */
    bool (*remark)(const struct krc_source *source, int i, struct krc_event *event);

    /* `moved` is called after a seek, and `reset` after an offset reset.  Both may be NULL. */
    void (*moved)(struct krc_source *source);
    void (*reset)(struct krc_source *source);

    void (*close)(struct krc_source *source);
};

#endif
