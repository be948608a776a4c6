/*
 * Which topics and partitions the user selects: -t TOPIC, -t ^REGEX, -t TOPIC:0,2-4, -p LIST.
 */
#ifndef KRC_CMD_SELECTION_H
#define KRC_CMD_SELECTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/partition_map.h"

struct cmd_topic;

struct cmd_selection {
    struct cmd_topic *topics;
    /* The number of entries in `topics`.  If it is 0, every topic is selected. */
    size_t count;
    /* The index in `topics` of the first entry with each name, and of the first regex. */
    struct krc_partition_map chains;
    /* The partition list of -p, or NULL to select every partition. */
    const char *partitions;
    char why[400]; /* what is wrong with a regular expression */
};

/* These functions add a value of -t or -p to the selection.  They return NULL on success, or else
 * an error text.  The strings must outlive the selection. */
const char *cmd_select_topic(struct cmd_selection *selection, const char *text);
const char *cmd_select_partitions(struct cmd_selection *selection, const char *list);

bool cmd_selects(const struct cmd_selection *selection, const char *topic, int32_t partition);

/* Sets found[i] if the i-th topic selects the partition. */
void cmd_mark_selecting(const struct cmd_selection *selection, const char *topic, int32_t partition,
                        bool *found);

/* The first function returns whether the i-th -t selects the partition.  The second returns the
 * topic name or regular expression of the i-th -t. */
bool cmd_selects_by(const struct cmd_selection *selection, size_t i, const char *topic,
                    int32_t partition);
const char *cmd_selected_topic(const struct cmd_selection *selection, size_t i);

/* The list of partitions that the i-th topic is selected with; NULL: all. */
const char *cmd_selected_partitions(const struct cmd_selection *selection, size_t i);

/* Returns the names of all selected topics; the caller frees the list.  NULL: out of memory. */
const char **cmd_selected_topics(const struct cmd_selection *selection);

/* Whether a topic is selected by its name, not by a regular expression. */
bool cmd_selects_by_name(const struct cmd_selection *selection, const char *topic);

/* The first function returns whether the i-th -t selects all partitions of its topic, including
 * partitions that are added later.  The second returns whether any -t does. */
bool cmd_selects_all_of(const struct cmd_selection *selection, size_t i);
bool cmd_selects_more(const struct cmd_selection *selection);

/* Whether future partitions or topics may be selected. */
bool cmd_selects_unknown(const struct cmd_selection *selection);

/*
 * Calls `each` for every partition that is given by name and number.  Stops at the first nonzero
 * result, and returns it.
 */
int cmd_each_named(const struct cmd_selection *selection,
                   int (*each)(void *arg, const char *topic, int32_t partition), void *arg);

void cmd_selection_free(struct cmd_selection *selection);

#endif
