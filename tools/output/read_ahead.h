/*
 * Finds the schemas of records that a commit does not have, with a consumer of its own.  What cannot be
 * read is left out: whoever needs those records will report why.
 */
#ifndef KRC_OUTPUT_READ_AHEAD_H
#define KRC_OUTPUT_READ_AHEAD_H

#include "output/output.h"
#include "output/schema/census.h"

/* Opens a consumer of a replay's source that has no group, store, metrics or notes. */
int krc_open_own_consumer(krc **consumer, const krc_config *replays, krc_error *error) KRC_MUST_USE;

/* The offsets that a commit has of one topic. */
struct krc_commit_spans {
    const char *topic;
    struct krc_commit_span {
        int32_t partition;
        int64_t from, to;
    } *list;
    size_t count;
};

/* Counts the schemas of the records that the replay has yet to write and that exist now, and the
 * last records of its partitions.  Producers move on to newer versions, so `with_others` also adds
 * the last records of the topic's other partitions. */
int krc_census_add_unwritten(struct krc_census both[2], const struct krc_output *out,
                             const struct krc_commit_spans *commit, bool with_others,
                             krc_error *error) KRC_MUST_USE;

/* Counts the schemas of the last records before the commit. */
int krc_census_add_written(struct krc_census both[2], const struct krc_output *out,
                           const struct krc_commit_spans *commit, krc_error *error) KRC_MUST_USE;

#endif
