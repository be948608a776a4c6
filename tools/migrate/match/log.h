/*
 * A partition on one side of a migration, with a cache of what was read from it.
 *
 * The search is written as if it read one partition at a time, which would cost a dozen round trips
 * for each.  So a log caches the marks (content.h) of its last records, and the broker's responses
 * about its offsets.  A call that misses the cache notes what it needs in `want`, and returns
 * KRC_MIGRATE_WAITS. load.h then fills the caches of many logs with shared requests, and their
 * searches are run again.
 *
 * A range that is too large to cache is read directly.  From then on, neither log of that search
 * returns KRC_MIGRATE_WAITS, because a rerun would read the range a second time.
 *
 * The groups of a partition are searched one after the other, from the lowest offset on, in the
 * same two logs.  So the first group's search loads what all of them need.
 */
#ifndef KRC_MIGRATE_MATCH_LOG_H
#define KRC_MIGRATE_MATCH_LOG_H

#include "migrate/match/content.h"

enum {
    /* The call needs data that is not cached yet.  This is not an error, and no message is set. */
    KRC_MIGRATE_WAITS = -1000,
    KRC_KEPT_OFFSETS = 1 << 18, /* the most offsets that one log caches */
    /* The maximum number of cached offsets if further groups will search the same log. */
    KRC_SHARED_OFFSETS = 1 << 21,
    KRC_KEPT_TIMES = 8,
};

/* Offsets without a delivered record, other than markers. */
struct krc_unseen {
    int64_t aborted;
    /* The number of offsets that were compacted, lost or skipped. */
    int64_t gone;
    int64_t gone_to; /* no `gone` offset is at or after this offset */
};

/* Counts the offsets in [from, until) that deliver no record, other than markers.  The aborted
 * offsets are before `first`. */
struct krc_unseen_range {
    struct krc_unseen unseen;
    int64_t from, first, until;
};

/* The cache: everything in a log from offset `from` to the last stable offset. */
struct krc_log_tail {
    int64_t from;
    struct krc_mark *marks;
    struct krc_unseen_range *ranges;
    size_t count, range_count;
};

struct krc_time_offset {
    int64_t time_ms, offset;
};

/* The offsets that reading has found lost or skipped lie in [from, to).  All zero: none. */
struct krc_log_losses {
    int64_t from, to;
    char last[384]; /* the consumer's message about the loss that ends at `to` */
};

/* Records of the original log in [from, end), which the copy has one by one in [place, copy_end). */
struct krc_step {
    int64_t from, place, end, copy_end;
    int64_t records, first_copy;
    struct krc_unseen unseen; /* in the copy */
    bool is_timed;
};

enum krc_foreign_doubt { KRC_FOREIGN_SURE, KRC_FOREIGN_OLDER, KRC_FOREIGN_TOO_FAR };

/* What is known about the records that only the copy has (foreign.h).  A zeroed struct means that
 * nothing is known. */
struct krc_foreign_records {
    /* The result is valid for searches up to these offsets, in the original log and in the copy. */
    int64_t committed_to, place_to;
    struct krc_foreign_range {
        int64_t offset, count;
    } *list;
    size_t count;
    int64_t
        trusted_after; /* 1 + the first offset that is taken for a lost record's copy; 0: none */
    /* The offset of the first record that is assumed to be a copy but may exist only in the copy
     * (writers.h), or INT64_MAX. */
    int64_t first_suspect;
    enum krc_foreign_doubt doubt;
    struct {
        int64_t by;
        bool is_tried, holds;
    } shift;
};

struct krc_migrate_log {
    /* A read_committed consumer of this side. */
    krc *handle;
    const char *topic;
    int32_t partition;
    const struct krc_migrate_options *options;
    bool *is_direct; /* a cache miss is read at once; both logs of a search share this flag */
    bool is_copy;
    bool is_shared;         /* the log serves searches for several committed offsets */
    int64_t last_committed; /* the highest committed offset that is searched for */

    struct krc_partition found;
    bool has_offsets;
    bool has_schema_ids; /* a record that was read may begin with a schema id */
    struct krc_log_offsets log;
    struct krc_log_tail tail;
    struct krc_log_losses losses;
    struct krc_time_offset times[KRC_KEPT_TIMES];
    size_t time_count;
    bool has_floor;
    /* A time that an earlier search has looked up; later times are found in `tail`. */
    struct krc_time_offset floor;
    /* How many of the last cached records are unique, and equal in both logs (twins.h). */
    size_t twins;
    /* The explanation of the last search's result, or NULL. */
    const char *evidence;
    /* The cached hint about which field the copier changes (hint.h), or NULL if no search has
     * needed it. */
    const char *hint;
    struct krc_foreign_records foreign;
    struct krc_step *steps; /* what audits have compared, for the partition's later groups */
    size_t step_count;

    enum { KRC_WANTS_NOTHING, KRC_WANTS_OFFSETS, KRC_WANTS_TIME, KRC_WANTS_RECORDS } want;
    /* The timestamp to look up, or the offset from which records should be cached, depending on
     * `want`. */
    int64_t wanted;
};

/* Forgets the records, and everything derived from them. */
void krc_migrate_log_trim(struct krc_migrate_log *side);

/* Ends a search, and keeps what the next one can use. */
void krc_migrate_log_hand_over(struct krc_migrate_log *side);

/* Returns the cached record digests from an offset to the log end, or NULL if the range is empty or
 * not fully cached. */
const struct krc_mark *krc_migrate_log_kept(const struct krc_migrate_log *side, int64_t from,
                                            size_t *count);

/* Finds the partition and its log offsets. KRC_E_NOT_FOUND: it does not exist. */
int krc_migrate_log_find(struct krc_migrate_log *side, krc_error *error) KRC_MUST_USE;
void krc_migrate_log_set_offsets(struct krc_migrate_log *side, struct krc_log_offsets offsets);

/* Whether these are a replay's segments without their manifest.  They lack aborted transactions, also
 * at both ends. */
bool krc_migrate_log_is_replay(const struct krc_migrate_log *side);

/* The last offset that a group can have committed; after krc_migrate_log_find. */
int64_t krc_migrate_log_end(const struct krc_migrate_log *side);

/* The topic's number of partitions; only in a cluster, after krc_migrate_log_find. */
int32_t krc_migrate_log_partitions(const struct krc_migrate_log *side);

/*
 * Finds an offset before which no record has this timestamp or a later one.  It is the offset of
 * the first such record, or an earlier offset if there seems to be no such record.  A negative time
 * yields the log start, so that records without a timestamp are included.
 */
int krc_migrate_log_find_time(struct krc_migrate_log *side, int64_t timestamp_ms, int64_t *offset,
                              krc_error *error) KRC_MUST_USE;

/* Announces a read from this offset on.  KRC_MIGRATE_WAITS or KRC_OK. */
int krc_migrate_log_expect(struct krc_migrate_log *side, int64_t from) KRC_MUST_USE;

/*
 * Calls `each` for every record delivered in [from, until), until it returns nonzero.  A negative
 * number is an error, which is returned.  `unseen`, if not NULL, counts at least the unseen offsets
 * that were passed.  `each` may be NULL.
 */
typedef int krc_mark_fn(void *arg, const struct krc_mark *mark, krc_error *error);
int krc_migrate_log_read(struct krc_migrate_log *side, int64_t from, int64_t until,
                         krc_mark_fn *each, void *arg, struct krc_unseen *unseen,
                         krc_error *error) KRC_MUST_USE;

/* A read from the cache counts the unseen offsets up to its `until`, even if `each` has ended it before.
 * This counts them anew for [from, until), unless that range is not cached. */
void krc_migrate_log_recount(const struct krc_migrate_log *side, int64_t from, int64_t until,
                             struct krc_unseen *unseen);

/* Reads a log directly with another handle, or its own, without an effect on its search. */
int krc_migrate_log_read_aside(const struct krc_migrate_log *side, krc *handle, int64_t from,
                               int64_t until, krc_mark_fn *each, void *arg,
                               krc_error *error) KRC_MUST_USE;

/* Like krc_migrate_log_read, with whole records, which are always read directly. */
typedef int krc_migrate_record_fn(void *arg, const struct krc_record *record,
                                  const krc_batch *batch, krc_error *error);
int krc_migrate_log_stream(struct krc_migrate_log *side, int64_t from, int64_t until,
                           krc_migrate_record_fn *each, void *arg, struct krc_unseen *unseen,
                           krc_error *error) KRC_MUST_USE;

/* ---- For load.c ------------------------------------------------------------------------------ */

/* Handles a consumer's event, as a callback of struct krc_scan_ops.  `owner` is a struct
 * krc_migrate_log. */
int krc_migrate_log_take_event(void *arg, void *owner, const struct krc_event *event,
                               krc_error *error) KRC_MUST_USE;

/* Returns the counts of the aborted and the vanished offsets that were passed since the partition
 * was assigned. */
struct krc_unseen krc_migrate_log_unseen(const struct krc_migrate_log *side);

int krc_migrate_log_mark(struct krc_migrate_log *side, const struct krc_record *record,
                         const krc_batch *batch, struct krc_buffer *scratch, struct krc_mark *mark,
                         krc_error *error) KRC_MUST_USE;

#endif
