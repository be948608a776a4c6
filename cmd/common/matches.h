/*
 * Detects -t flags that match no partition, for commands that leave the listing of partitions to
 * the library.
 */
#ifndef KRC_CMD_MATCHES_H
#define KRC_CMD_MATCHES_H

#include <krc-bindings.h>

#include "cmd/common/admin.h"
#include "cmd/common/source.h"
#include "cmd/common/verdict.h"

struct cmd_matches {
    krc_wants_fn *wants;
    struct cmd_source *source;
    bool *found; /* for each -t, whether it has matched; the caller frees the array */
};

/*
 * Installs `wants` as the filter of `options`, with `source` as its argument.  `matches` must
 * outlive the options.
 */
int cmd_filter_and_match(struct cmd_matches *matches, krc_wants_fn *wants,
                         struct cmd_source *source, krc_options *options,
                         krc_error *error) KRC_MUST_USE;

/* Returns the next -t from index `*at` on that matched nothing, or NULL.  Advances `*at`. */
const char *cmd_next_unmatched(const struct cmd_matches *matches, size_t *at);

/* Adds a finding for each -t that matched nothing. */
void cmd_report_unmatched(const struct cmd_matches *matches, enum krc_found kind);

#endif
