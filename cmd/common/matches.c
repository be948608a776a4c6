/*
 * Detects -t flags that match nothing.  The library calls the filter for each of its partitions, so
 * the filter records which flags have matched.
 */
#include "cmd/common/matches.h"

#include <krc-bindings.h>
#include <stdlib.h>

#include "cmd/common/partitions.h"
#include "cmd/common/report.h"

static bool want_and_mark(void *arg, const char *topic, int32_t partition)
{
    const struct cmd_matches *m = arg;
    if (!m->wants(m->source, topic, partition))
        return false;
    cmd_mark_selecting(&m->source->selection, topic, partition, m->found);
    return true;
}

int cmd_filter_and_match(struct cmd_matches *m, krc_wants_fn *wants, struct cmd_source *source,
                         krc_options *options, krc_error *error)
{
    *m = (struct cmd_matches){wants, source, calloc(source->selection.count + 1, sizeof *m->found)};
    if (m->found == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    krc_options_set_filter(options, want_and_mark, m);
    return KRC_OK;
}

const char *cmd_next_unmatched(const struct cmd_matches *m, size_t *at)
{
    while (m->found != NULL && *at < m->source->selection.count)
        if (!m->found[(*at)++])
            return krc_topic_set_name(&m->source->selection, *at - 1);
    return NULL;
}

void cmd_report_unmatched(const struct cmd_matches *m, enum krc_found kind)
{
    const char *topic;
    for (size_t at = 0; (topic = cmd_next_unmatched(m, &at)) != NULL;)
        krc_tell(cmd_findings(), kind, KRC_NOWHERE,
                 "-t %s selects nothing in the archive: check its spelling", topic);
}
