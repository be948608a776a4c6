/*
 * A sink writes one partition's records: into files (an encoder and a target), or as rows of a SQLite
 * table.  It says when a commit is due, which depends on the data alone.  A commit is
 * krc_sink_ops.prepare, a transaction that stores `at` with the position, and krc_sink_ops.publish
 * (docs/internals/archives.md).
 */
#ifndef KRC_OUTPUT_SINK_H
#define KRC_OUTPUT_SINK_H

#include "output/encoders/encoder.h"
#include "store_tables/first_schemas.h"
#include "store_tables/sinks.h"

struct krc_output;
struct krc_stored_file;

enum krc_commit_reason {
    KRC_COMMIT_NOT_DUE,
    KRC_COMMIT_SIZE,     /* enough was written since the last commit, or to fill the file */
    KRC_COMMIT_NEW_FILE, /* the next batch belongs into another file */
    /* The log was truncated or recreated, so the current history ends. */
    KRC_COMMIT_HISTORY_END,
    /* Requested by a timer, at an end, or because it is another partition's turn. */
    KRC_COMMIT_ASKED,
};

struct krc_written {
    int64_t records, last_offset;
    int64_t min_time_ms, max_time_ms; /* -1: no record has a time */
};
#define KRC_NOTHING_WRITTEN ((struct krc_written){0, -1, -1, -1})

/* Extends the range of times.  Compared as unsigned, a negative time never becomes the minimum. */
static inline void krc_written_add_time(struct krc_written *w, int64_t time_ms)
{
    time_ms |= -(int64_t)(time_ms < 0);
    w->min_time_ms = (uint64_t)time_ms < (uint64_t)w->min_time_ms ? time_ms : w->min_time_ms;
    w->max_time_ms = time_ms > w->max_time_ms ? time_ms : w->max_time_ms;
}

/* Its owner sets `place`, `worker` and `decoded`; the rest starts zeroed. */
struct krc_sink {
    /* The output that the sink writes to, or NULL while the sink is closed. */
    const struct krc_output *output;
    const struct krc_topic_partition *place;
    /* `worker` and `decoded` belong to the thread that uses the sink. */
    struct krc_worker worker;
    struct krc_decoded *decoded;
    /* The partition's newest file and its committed length, which each commit stores. */
    struct krc_stored_sink at;
    /* The state of rotation by time (output/rotation.h), which is stored with `at`. */
    struct krc_late_batches late;
    /* Of keys and of values (output/first_schemas.c). */
    struct krc_first_schema first_schemas[2];
    int64_t uncommitted;   /* bytes of output since the last commit */
    int64_t filtered;      /* how many of the history's delivered records the filter has dropped */
    struct krc_sink *next; /* the next sink in the same commit */
    /* For a SQLite table: the rows that the next commit inserts. */
    struct krc_buffer rows;
    int64_t row_count;
    struct krc_sink_sample {
        int64_t records, since_ms;
    } sample; /* for files: the throughput sample of the next commit */
    /* Where the records came from.  The sink's owner sets this before each commit. */
    struct krc_origin origin;

    /* The remaining fields are used only for output to files. */
    struct krc_encoder encoder;
    /* What was written to the current file since the last commit. */
    struct krc_written written;
    bool is_finished; /* the file in `at` was finished as of the last commit */
    /* The checksums of the file in `at`, until the stream takes them over. */
    struct krc_proof proof;
    struct krc_whole_files *whole;
    /* A missing file that is being written again: records of other directories are left out;
     * NULL: none. */
    const struct krc_stored_file *only_file;
};

/* Call these through KRC_OPTIONAL, unless they are marked as required. */
#define KRC_OPTIONAL(function, ...) ((function) != NULL ? (function)(__VA_ARGS__) : 0)

/* For a SQLite table: how much memory the rows of partitions that wait may take together. */
enum { KRC_WAITING_ROWS_BYTES = 8 << 20 };

struct krc_sink_ops {
    /* The output is in the store's own SQLite file, and waits in memory for its commit. */
    bool is_in_store;
    /* Each commit finishes the current files, so commits must be rare. */
    bool commit_ends_files;

    /* ---- The whole output.  `claim` (required) creates and locks it; then the store is opened. */
    int (*claim)(struct krc_output *out, krc_error *error);
    int (*start)(struct krc_output *out, krc_error *error);
    void (*stop)(struct krc_output *out); /* required; called even if `claim` or `start` failed */
    int (*check_empty)(const struct krc_output *out, krc_error *error);
    /* Completes the stored commits of a partition (NULL: of all), and removes what else a run left;
     * none of its sinks is written to afterwards. */
    int (*recover)(const struct krc_output *out, const struct krc_topic_partition *only,
                   krc_error *error);
    /* In the transaction that undoes a pending commit: takes back the records from an offset on. */
    int (*withdraw)(const struct krc_output *out, const struct krc_topic_partition *place,
                    int64_t from, krc_error *error);

    /* ---- One partition.  `open` continues at `at`; `write` and `close` are required. */
    int (*open)(struct krc_sink *sink, krc_error *error);
    void (*close)(struct krc_sink *sink); /* drops what is not committed */
    int (*write)(struct krc_sink *sink, struct krc_item *item, krc_error *error);
    int (*free_buffers)(struct krc_sink *sink,
                        krc_error *error); /* frees buffers while other sinks have their turn */
    /* Whether the output needs a commit before `next`, or (NULL) after the last item. */
    enum krc_commit_reason (*due)(const struct krc_sink *sink, const struct krc_item *next);

    /* ---- A list of sinks.  After a failure, none of them may be committed again. */
    int (*prepare)(struct krc_sink *sinks, enum krc_commit_reason reason, krc_error *error);
    /* Called for each sink, in the transaction, before the sink's `at` is stored. */
    int (*store)(const struct krc_sink *sink, krc_error *error);
    int (*publish)(struct krc_sink *sinks, krc_error *error); /* required */
};

extern const struct krc_sink_ops krc_growing_sink, krc_whole_sink, krc_table_sink;
extern const struct krc_format krc_table_format;

/* Describes the file that was written in place of the missing `only_file`.  Returns false if it got
 * no records.  Call it after `prepare`. */
bool krc_whole_sink_ended(const struct krc_sink *sink, struct krc_stored_file *row);

/* Makes the next batch begin a new file.  Everything written must be committed. */
static inline void krc_sink_end_file(struct krc_sink *sink)
{
    if (sink->encoder.stream.state == KRC_STREAM_OPEN)
        sink->encoder.stream.state = KRC_STREAM_FULL;
}

#endif
