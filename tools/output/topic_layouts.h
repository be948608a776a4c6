/*
 * One layout of columns for each topic of an archive, which all partitions, jobs and members share.  It
 * is in the manifest before a file has it.  docs/internals/archives.md explains how they agree.
 */
#ifndef KRC_OUTPUT_TOPIC_LAYOUTS_H
#define KRC_OUTPUT_TOPIC_LAYOUTS_H

#include "output/read_ahead.h"

struct krc_topic_layouts;

struct krc_topic_layouts *krc_topic_layouts_new(const struct krc_output *out); /* NULL: no memory */
void krc_topic_layouts_free(struct krc_topic_layouts *all);

/* What a commit has of one topic.  Starts zeroed, except for `spans.topic`. */
struct krc_layout_request {
    struct krc_commit_spans spans;
    struct krc_census census[2];
    /* The commit begins a later history, so the topic may have been recreated. */
    bool begins_history;
};

int krc_layout_request_add(struct krc_layout_request *request, int32_t partition,
                           const struct krc_census census[2], krc_error *error) KRC_MUST_USE;
void krc_layout_request_clear(struct krc_layout_request *request);

/*
 * Fills `text` with a stored layout that has columns for these schemas, and a NUL.  Any thread that
 * is not using the store may call it.
 */
int krc_topic_layout_for(struct krc_topic_layouts *all, const struct krc_layout_request *request,
                         struct krc_buffer *text, krc_error *error) KRC_MUST_USE;

#endif
