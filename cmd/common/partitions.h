/* Works out from a command's flags which partitions it reads, and their start and end offsets. */
#ifndef KRC_CMD_PARTITIONS_H
#define KRC_CMD_PARTITIONS_H

#include <krc-bindings.h>

#include "cmd/common/source.h"

/*
 * Loads the topics that are selected, and counts their partitions.  A named topic or partition that
 * does not exist is reported as an error.  KRC_E_NOT_FOUND: no partition is left.
 */
int cmd_load_partitions(const struct cmd_source *source, krc *handle, size_t *count,
                        krc_error *error) KRC_MUST_USE;

/*
 * Finds the next selected partition from index `*at` on, and advances `*at` past it.  While the
 * source waits, new partitions may be inserted in order, but no partition disappears.
 */
bool cmd_next_partition(const struct cmd_source *source, const krc *handle, size_t *at,
                        struct krc_partition *partition);

/* Whether -t and -p select the partition.  Internal topics have to be named. */
bool cmd_is_selected(const struct cmd_source *source, const struct krc_partition *partition);

/* Whether the set has the partition, also if its topic is internal. */
bool cmd_selects(const struct krc_topic_set *selection, const char *topic, int32_t partition);

/* Sets found[i] if the i-th topic selects the partition. */
void cmd_mark_selecting(const struct krc_topic_set *selection, const char *topic, int32_t partition,
                        bool *found);

/* Returns what the flags select.  Topics and partitions that fail are reported as errors. */
struct krc_scope cmd_scope_of(const struct cmd_source *source, enum krc_scope_use use);

/* Calls krc_scope_list for that scope.  The caller frees the list. */
int cmd_list_partitions(const struct cmd_source *source, enum krc_scope_use use, krc *handle,
                        struct krc_replay_partition **list, size_t *count,
                        krc_error *error) KRC_MUST_USE;

/* Makes --until @TIME wait for open transactions.  Returns a status of the command. */
int cmd_configure_window(const struct cmd_source *source);

/* cmd_is_selected for a partition that no source lists: a topic named __* counts as internal.  Its
 * argument is a cmd_source. */
krc_wants_fn cmd_wants;

/* Reports selected partitions that have no directory, although the checkpoints list them. */
void cmd_report_absent(const struct cmd_source *source, const krc *handle);

/* Prints a hint, only once, if the event shows that the command is waiting for a partition to reach
 * --until. */
void cmd_explain_waiting(const struct cmd_source *source, const struct krc_event *event);

#endif
