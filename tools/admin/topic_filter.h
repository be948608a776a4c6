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

/* The first function returns 1 if the i-th entry matches the topic, and the second if any entry
 * does; else 0, or the error of krc_pattern_match.  They are not thread-safe. */
int krc_topic_filter_match_at(const struct krc_topic_filter *filter, size_t i, const char *topic,
                              krc_error *error) KRC_MUST_USE;
int krc_topic_filter_match(const struct krc_topic_filter *filter, const char *topic,
                           bool only_by_name, krc_error *error) KRC_MUST_USE;

#endif
