/* A partition in a log directory as a source. */
#ifndef KRC_CONSUMER_SOURCE_FOLDER_SOURCE_H
#define KRC_CONSUMER_SOURCE_FOLDER_SOURCE_H

#include "txnfilter/lookahead.h"
#include "consumer/source/source.h"
#include "consumer/source/stuck_log.h"

struct krc_folder_source {
    struct krc_source base;
    struct krc_log *log;
    struct krc_reader *reader;
    struct krc_lookahead ahead;
    int64_t log_end;
    int64_t batch_end; /* the end of the last batch; may be before the log start offset */
    /* The offset that the log must reach according to the broker's checkpoint files, or -1 if
     * unknown. */
    int64_t checkpointed_end;
    int64_t expected; /* the offset that the reader is at, or -1 if it has to seek */
    int64_t stable;   /* the last stable offset; INT64_MAX: not reached yet */
    bool settled;     /* no transaction that began before the position is open */
    bool has_batch;   /* `batch` was read and is not finished */
    struct krc_log_batch batch;
    bool reported_end; /* krc has reported that the end of the log is missing */
    /* How many records were returned at or after the high watermark. */
    int64_t beyond_high_watermark;
    struct krc_log_verdict verdict; /* on the transaction at `stable` */
    /* A restore sets `is_wanted`, because no broker will end the open transactions of a dead disk.
     * Their batches then count as aborted, and reading continues behind them. */
    struct krc_open_batches {
        bool is_wanted;
        int64_t first, last; /* the base offsets of the first and the last such batch */
        int64_t records;
    } passed;
};

/* Allocates and opens a source.  Its `close` operation frees it. */
int krc_folder_source_new(struct krc_source **source, const struct krc_log_place *place,
                          const krc_config *config, struct krc_codecs *codecs,
                          krc_error *error) KRC_MUST_USE;

/* Casts a source, or returns NULL if it does not read a log directory. */
struct krc_folder_source *krc_folder_source_of(struct krc_source *source);

/* Finds the last stable offset.  No scan is needed once a fetch has reached it. */
int krc_folder_source_stable(struct krc_folder_source *source, int64_t *stable,
                             krc_error *error) KRC_MUST_USE;

/* Reads the batch with `offset`; does not change the position of fetches. */
int krc_folder_source_batch_at(struct krc_folder_source *source, int64_t offset,
                               struct krc_log_batch *batch, krc_error *error) KRC_MUST_USE;

#endif
