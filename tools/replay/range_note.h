/*
 * What an output remembers about the range of a partition.  It is the metadata of the stored offset, so
 * each target commits it together with the records.  docs/reference/archive.md describes the text.
 */
#ifndef KRC_REPLAY_RANGE_NOTE_H
#define KRC_REPLAY_RANGE_NOTE_H

#include "admin/settings/deleted_start.h"

/* How many partitions a topic had at an output's first run. */
struct krc_first_count {
    int32_t partitions;  /* 0: unknown */
    bool is_upper_bound; /* a later run has counted them */
};

/* As the log start of a doubt: the source ended before the start time. */
enum { KRC_ENDED_BEFORE_START = 0 };

struct krc_range_note {
    struct krc_first_count first;
    /* The first run's doubt about the start of its range of time. */
    struct krc_doubted_start {
        enum krc_start_doubt doubt;
        int64_t start_ms, end_ms, log_start;
    } start;
    /* A run has read all records before this time, and has ended at this offset.  Time 0: no run has. */
    struct krc_completed_end {
        int64_t time_ms, offset;
    } end;
    char text[192];
};

/* Parses the metadata of this offset.  Other texts, such as a backup's anchors, give an empty note. */
struct krc_range_note krc_range_note_of(const char *metadata, int64_t offset);

/* Returns the metadata for a commit of this offset. */
const char *krc_range_note_print(struct krc_range_note *note, int64_t offset);

#endif
