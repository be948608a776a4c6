/* The state of an archive's source, and the remarks that it makes at the end of a partition. */
#ifndef KRC_ARCHIVE_SOURCE_REMARKS_H
#define KRC_ARCHIVE_SOURCE_REMARKS_H

#include "archive/reading/copies.h"
#include "consumer/source/source.h"
#include "consumer/source/stuck_log.h"
#include "txnfilter/lookahead.h"

/* The way of a reader through a partition's full copies, since its last seek. */
struct krc_copy_course {
    enum { KRC_COURSE_OPEN, KRC_COURSE_CHOSEN, KRC_COURSE_CHECKED } state;
    size_t first;     /* the first copy to read; the number of earlier copies means the newest */
    int64_t from;     /* the lowest offset that the reader may have got */
    int64_t last_gap; /* the end of the last compacted offsets that it has passed; 0: none */
    int64_t missed_tombstones;
};

struct archive_source {
    struct krc_source base;
    struct krc_copies copies;
    const struct krc_archived_partition *partition; /* the copy that is being read */
    struct krc_copy_course course;
    int codec;
    int64_t offered; /* the last answer to where the log starts, or where a time is; -1: none */
    enum krc_reader_wish wish;
    int64_t sought; /* where reading has begun; -1: it has not since the last seek */
    int64_t start;  /* of the log; for a reader that has begun at expired offsets, their end */

    struct krc_archive_window *window; /* NULL: the partition has the files that are being read */
    int64_t window_files;              /* of the next one; grows while reading goes on */
    struct krc_batches *batches;       /* NULL: no file has offsets from `expected` to `limit` */
    int64_t expected, limit;           /* -1: the files have to be opened again */
    bool has_batch;                    /* `batch` was read and is not finished */
    krc_error postponed; /* the error of reading ahead for a merged batch; its code may be 0 */
    struct krc_batch_view batch;

    struct krc_lookahead ahead;     /* with a log of its own, if markers decide */
    int64_t stable;                 /* INT64_MAX: no open transaction was found */
    struct krc_log_verdict verdict; /* on the transaction at `stable` */
    int64_t delivered;              /* since the start; -1: reading has left something out */
};

/* Implements the `remark` operation of source.h. */
bool krc_remark_on_archive(const struct krc_source *source, int i, struct krc_event *event);

#endif
