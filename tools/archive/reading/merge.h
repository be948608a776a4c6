/*
 * Merges the records of files of JSON lines, in the order of their offsets.  Directories by time,
 * and the members of a group, each have only some of a partition's records.
 */
#ifndef KRC_ARCHIVE_READING_MERGE_H
#define KRC_ARCHIVE_READING_MERGE_H

#include "archive/reading/batches.h"
#include "archive/reading/json_record.h"
#include "archive/reading/line_reader.h"
#include "util/heap.h"

struct krc_merge {
    struct krc_extents extents;
    struct krc_checked_reader bytes;
    /* How many files at the start of `extents` have been opened. */
    size_t begun;
    /* The files that are partly read.  The first has the next record. */
    struct krc_heap files;
    /* Those of them that are open, and whose readers are not parked. */
    struct krc_merged_file *unparked[KRC_UNPARKED_READERS_MAX];
    size_t unparked_count;
    struct krc_scratch *scratch;
    int64_t last_offset;
    int64_t earliest_ms; /* of the plan */
};

/* Opens a merge, and takes ownership of the list of extents.  Close it after an error, too. */
int krc_merge_open(struct krc_merge *merge, const struct krc_batches_plan *plan,
                   krc_error *error) KRC_MUST_USE;
void krc_merge_close(struct krc_merge *merge);

/*
 * Reads the next record, valid until the next call.  Returns 1, or 0 at the end.  After
 * KRC_E_CORRUPT, another call goes on without the rest of that file.
 */
int krc_merge_next(struct krc_merge *merge, const struct krc_json_record **record,
                   krc_error *error) KRC_MUST_USE;

/* Whether the next call would begin another file, with the present one at its end. */
bool krc_merge_is_between_files(const struct krc_merge *merge);

#endif
