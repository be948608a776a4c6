/*
 * The *summary* in a commit describes the files of all earlier commits, in a few *spans*.  Two
 * adjacent spans with equally many commits are merged, so a million commits need at most 20 spans.
 * The last commit of a span has the spans that it was made of, so a reader can descend to any time
 * or offset.
 */
#ifndef KRC_ARCHIVE_SUMMARY_H
#define KRC_ARCHIVE_SUMMARY_H

#include "base/json.h"
#include "base/strbuf.h"
#include "store_tables/files.h"

/* The files that some commits have published in one history. */
struct krc_file_span {
    /* The number of commits in the span. 0 stands for all commits up to `last_commit`, which were
     * written without summaries. */
    int64_t commits;
    int64_t last_commit; /* the number of the span's last commit */
    int64_t history, from, to;
    /* The range of the records' timestamps.  It is [0, INT64_MAX] if a file's times are unknown,
     * and [INT64_MAX, 0] if the files have no records. */
    int64_t min_time_ms, max_time_ms;
    int64_t lost; /* how many records were in files that were given up as lost */
};

/* Describes the files of all earlier commits, as spans in ascending order.  A zeroed struct is
 * empty. */
struct krc_summary {
    struct krc_file_span *spans;
    size_t count;
};

struct krc_file_span krc_span_of(const struct krc_stored_file *file, int64_t commit);

/* To extend a summary, add each file of a commit, history by history, and then fold. */
int krc_summary_add(struct krc_summary *summary, struct krc_file_span span,
                    krc_error *error) KRC_MUST_USE;
void krc_summary_fold(struct krc_summary *summary);

void krc_summary_print(const struct krc_summary *summary, struct krc_strbuf *json);

/* Parses a summary.  Returns 0 if the array is not a valid summary for this commit number. */
int krc_summary_parse(struct krc_summary *summary, const struct krc_json *array, int64_t commit,
                      krc_error *error) KRC_MUST_USE;

#endif
