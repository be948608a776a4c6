/*
 * Finds each -t that selects nothing, for a command whose partitions only the library lists.
 */
#ifndef KRC_CMD_MATCHES_H
#define KRC_CMD_MATCHES_H

#include "cmd/common/admin.h"
#include "cmd/common/source.h"
#include "cmd/common/verdict.h"

struct cmd_matches {
    krc_wants_fn *wants;
    struct cmd_source *source;
    bool *found; /* for each -t; free it */
};

/* Makes `wants`, with the source, the filter of the options, which `matches` must outlive. */
int cmd_filter_and_match(struct cmd_matches *matches, krc_wants_fn *wants,
                         struct cmd_source *source, krc_options *options,
                         krc_error *error) KRC_MUST_USE;

/* The next -t from `*at` on that the filter has not met, which `*at` moves past; NULL: none. */
const char *cmd_next_unmatched(const struct cmd_matches *matches, size_t *at);

/* Adds a finding for each of those. */
void cmd_report_unmatched(const struct cmd_matches *matches, enum krc_found kind);

#endif
