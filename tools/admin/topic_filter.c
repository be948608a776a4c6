/*
 * Matches topics against names and regular expressions.
 *
 * A filter has a few entries, so they are tried one by one.
 */
#include "admin/topic_filter.h"

#include <stdlib.h>
#include <string.h>

int krc_topic_filter_open(struct krc_topic_filter *f, const krc_options *options,
                          enum krc_option option, krc_error *error)
{
    size_t count;
    f->texts = krc_option_values(options, option, &count);
    if ((f->patterns = (krc_pattern **)calloc(count + 1, sizeof(krc_pattern *))) == NULL)
        return krc_fail_nomem(error, count * sizeof(krc_pattern *));
    for (f->count = 0; f->count < count; f->count++)
        KRC_TRY(f->texts[f->count][0] == '^'
                    ? krc_pattern_new(&f->patterns[f->count], f->texts[f->count], error)
                    : krc_check_topic_name(f->texts[f->count], error));
    return KRC_OK;
}

void krc_topic_filter_close(struct krc_topic_filter *f)
{
    for (size_t i = 0; i < f->count; i++)
        krc_pattern_free(f->patterns[i]);
    free((void *)f->patterns);
}

int krc_topic_filter_match_at(const struct krc_topic_filter *f, size_t i, const char *topic,
                              krc_error *error)
{
    return f->patterns[i] != NULL ? krc_pattern_match(f->patterns[i], topic, error)
                                  : strcmp(f->texts[i], topic) == 0;
}

int krc_topic_filter_match(const struct krc_topic_filter *f, const char *topic, bool only_by_name,
                           krc_error *error)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < f->count; i++)
        if (f->patterns[i] == NULL || !only_by_name)
            rc = krc_topic_filter_match_at(f, i, topic, error);
    return rc;
}
