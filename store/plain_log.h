/*
 * Gives a consumer that links no code for archives a minimal check of an archive's manifest.
 */
#ifndef KRC_STORE_PLAIN_LOG_H
#define KRC_STORE_PLAIN_LOG_H

#include "base/error.h"

/* What a reader finds in a partition's directory. */
struct krc_plain_log {
    const char *topic; /* a valid name */
    int32_t partition;
    int64_t segments, bytes, last_base, end;
    /* The offset in cleaner-offset-checkpoint, which a replay writes when a run ends, or -1. */
    int64_t checkpoint;
};

/*
 * Returns 1 if the store at `path` confirms that the log has all its records and their markers, and
 * 0 if some may be missing.  Returns KRC_E_NOT_FOUND if the store does not exist, or has not
 * written the partition.
 */
int krc_store_confirms_log(const char *path, const struct krc_plain_log *log,
                           krc_error *error) KRC_MUST_USE;

#endif
