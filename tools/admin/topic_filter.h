/*
 * Matches topics against the values of a repeatable option, such as "exclude".
 */
#ifndef KRC_ADMIN_TOPIC_FILTER_H
#define KRC_ADMIN_TOPIC_FILTER_H

#include "admin/options.h"
#include "base/pattern.h"

/* Names, and regular expressions with a leading ^. */
struct krc_topic_filter {
    const char *const *texts;
    /* The compiled regular expression of each entry, or NULL if the entry is a plain name. */
    krc_pattern **patterns;
    size_t count;
};

/* Builds a filter, which borrows the texts of `options`.  Close it after an error, too. */
int krc_topic_filter_open(struct krc_topic_filter *filter, const krc_options *options,
                          enum krc_option option, krc_error *error) KRC_MUST_USE;
void krc_topic_filter_close(struct krc_topic_filter *filter);

/* The first function returns whether the i-th entry matches the topic, and the second whether any
 * entry does.  They are not thread-safe. */
bool krc_topic_filter_matches_at(const struct krc_topic_filter *filter, size_t i,
                                 const char *topic);
bool krc_topic_filter_matches(const struct krc_topic_filter *filter, const char *topic,
                              bool only_by_name);

#endif
