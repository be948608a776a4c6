/*
 * Reports the partitions that a group's lag does not include.
 *
 * A partition without a committed offset has no row, so a group may seem to have read all of a topic.
 */
#include <string.h>

#include "cmd/common/verdict.h"
#include "cmd/offsets/offsets.h"

/* Lists the selected partitions without a row, of the topics in which a group has one. */
static int list_without_row(const struct krc_topic_set *selection, const krc *logs,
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

struct left_out {
    krc_committed_list *rows;
    krc_lag_list *logs;
    size_t count;                /* the partitions without a row, unless they are empty */
    const struct krc_lag *first; /* NULL if there are none */
};

/* A failure only costs the message. */
static struct left_out find_left_out(const struct offsets_options *options, krc_admin *admin,
                                     const krc_committed_list *list)
{
    struct left_out l = {.rows = krc_committed_list_new()};
    const struct krc_lag *row;
    if (l.rows == NULL ||
        list_without_row(&options->source.selection, krc_admin_source(admin), list, l.rows) < 0 ||
        krc_committed_count(l.rows) == 0 ||
        krc_admin_measure_lag(admin, l.rows, NULL, &l.logs, NULL) < 0)
        return l;
    for (size_t i = 0; (row = krc_lag_at(l.logs, i)) != NULL; i++)
        if ((row->error.code < 0 || row->log.high_watermark != row->log.log_start_offset) &&
            l.count++ == 0)
            l.first = row;
    return l;
}

static void free_left_out(struct left_out *l)
{
    krc_lag_list_free(l->logs);
    krc_committed_list_free(l->rows);
}

void offsets_report_uncounted(const struct offsets_options *options, krc_admin *admin,
                              const krc_committed_list *list)
{
    if (krc_admin_source(admin) == NULL || options->file != NULL)
        return;
    struct left_out l = find_left_out(options, admin, list);
    if (l.first != NULL)
        CMD_FIND(NOTE, KRC_IN_GROUP(l.first->group),
                 "the lag leaves out %zu partition%s without a committed offset, first in topic %s "
                 "of group \"%s\"; krc read -g GROUP -t TOPIC --count counts all unread records",
                 l.count, l.count == 1 ? "" : "s", l.first->topic, l.first->group);
    free_left_out(&l);
}
