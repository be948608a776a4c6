/*
 * Reports the partitions that a group's lag does not include.
 *
 * A partition without a committed offset has no row, so a group may seem to have read all of a topic.
 */
#include <string.h>
#include <unistd.h>

#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

/* Lists the selected partitions without a row, of the topics in which a group has one. */
static int list_without_row(const struct cmd_selection *selection, const krc *logs,
                            const krc_committed_list *list, krc_committed_list *without)
{
    const struct krc_committed *row, *last = NULL;
    int rc = KRC_OK;
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; i++, last = row) {
        if (last != NULL && strcmp(last->topic, row->topic) == 0 &&
            strcmp(last->group, row->group) == 0)
            continue;
        for (int32_t p = 0; rc >= 0 && krc_source_has(logs, row->topic, p, NULL); p++)
            if (cmd_selects(selection, row->topic, p) &&
                krc_committed_find(list, row->group, row->topic, p) == NULL)
                rc = krc_committed_put(without, row->group, row->topic, p, -1, NULL);
    }
    return rc;
}

static void report_unless_empty(const krc_lag_list *logs)
{
    const struct krc_lag *row, *example = NULL;
    size_t count = 0;
    for (size_t i = 0; (row = krc_lag_at(logs, i)) != NULL; i++)
        if ((row->error.code < 0 || row->log.high_watermark != row->log.log_start_offset) &&
            count++ == 0)
            example = row;
    if (example != NULL)
        CMD_FIND(NOTE, KRC_IN_GROUP(example->group),
                 "the lag leaves out %zu partition%s without a committed offset, first in topic %s "
                 "of group \"%s\"; krc read -g GROUP -t TOPIC --count counts all unread records",
                 count, count == 1 ? "" : "s", example->topic, example->group);
}

void offsets_report_uncounted(const struct offsets_options *options, krc_admin *admin,
                              const krc_committed_list *list)
{
    const krc *source = krc_admin_source(admin);
    bool is_lag_in_cluster =
        strcmp(options->action->command.name, "offsets lag") == 0 && options->source.has_servers;
    /* Elsewhere, released scripts expect an empty stderr. */
    if (source == NULL || options->file != NULL || !(is_lag_in_cluster || isatty(STDERR_FILENO)))
        return;
    krc_committed_list *without = krc_committed_list_new();
    krc_lag_list *logs = NULL;
    if (without != NULL &&
        list_without_row(&options->source.selection, source, list, without) == KRC_OK &&
        krc_committed_count(without) > 0 &&
        krc_admin_measure_lag(admin, without, NULL, &logs, NULL) == KRC_OK)
        report_unless_empty(logs);
    krc_lag_list_free(logs);
    krc_committed_list_free(without);
}
