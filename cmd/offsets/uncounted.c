/*
 * Reports the partitions that a group's lag does not include.
 *
 * A partition without a committed offset has no row, so a group may seem to have read all of a topic.
 */
#include <string.h>
#include <unistd.h>

#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

/* The selected partitions of the row's topic in which its group has no row. */
static size_t count_without_row(const struct cmd_selection *selection, const krc *logs,
                                const krc_committed_list *list, const struct krc_committed *row)
{
    size_t count = 0;
    for (int32_t p = 0; krc_source_has(logs, row->topic, p, NULL); p++)
        count += cmd_selects(selection, row->topic, p) &&
                 krc_committed_find(list, row->group, row->topic, p) == NULL;
    return count;
}

void offsets_report_uncounted(const struct offsets_options *options, const krc_admin *admin,
                              const krc_committed_list *list)
{
    const struct krc_committed *row, *last = NULL, *example = NULL;
    const krc *logs = krc_admin_source(admin);
    size_t count = 0;
    bool is_lag_in_cluster =
        strcmp(options->action->command.name, "offsets lag") == 0 && options->source.has_servers;
    /* Elsewhere, released scripts expect an empty stderr. */
    if (logs == NULL || options->file != NULL || !(is_lag_in_cluster || isatty(STDERR_FILENO)))
        return;
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; i++, last = row) {
        if (last == NULL || strcmp(last->topic, row->topic) != 0 ||
            strcmp(last->group, row->group) != 0)
            count += count_without_row(&options->source.selection, logs, list, row);
        if (example == NULL && count > 0)
            example = row;
    }
    if (example != NULL)
        CMD_FIND(NOTE, KRC_IN_GROUP(example->group),
                 "the lag leaves out %zu partition%s without a committed offset, first in topic %s "
                 "of group \"%s\"; krc read -g GROUP -t TOPIC --count counts all unread records",
                 count, count == 1 ? "" : "s", example->topic, example->group);
}
