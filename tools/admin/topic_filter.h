/*
 * The topics that a repeatable option names.
 */
#ifndef KRC_ADMIN_TOPIC_FILTER_H
#define KRC_ADMIN_TOPIC_FILTER_H

#include "admin/options.h"
#include "base/pattern.h"

/* Names, and regular expressions with a leading ^. */
struct krc_topic_filter {
    const char *const *texts;
    krc_pattern **patterns; /* NULL for a name */
    size_t count;
};

/* Builds a filter, which borrows the texts of `options`.  Close it after an error, too. */
int krc_topic_filter_open(struct krc_topic_filter *filter, const krc_options *options,
                          enum krc_option option, krc_error *error) KRC_MUST_USE;
void krc_topic_filter_close(struct krc_topic_filter *filter);

/* Whether the i-th entry matches; whether any does.  One thread at a time may ask. */
bool krc_topic_filter_matches_at(const struct krc_topic_filter *filter, size_t i,
                                 const char *topic);
bool krc_topic_filter_matches(const struct krc_topic_filter *filter, const char *topic,
                              bool only_by_name);

#endif
