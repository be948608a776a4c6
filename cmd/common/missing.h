/* Builds errors for topics and partitions that do not exist, and suggests the closest matches. */
#ifndef KRC_CMD_MISSING_H
#define KRC_CMD_MISSING_H

#include "cmd/common/library.h"
#include "cmd/common/selection.h"

/* Where the topics were looked for. */
struct cmd_known {
    const char *has_no; /* how the message begins, such as "the cluster has no" */
    /* The consumer whose metadata lists the existing partitions, or NULL to use `list` instead. */
    const krc *handle;
    const krc_committed_list *list; /* the partitions that have committed offsets */
};

/* Whether a topic has any partition. */
bool cmd_knows_topic(const struct cmd_known *known, const char *topic);

/* Lists the indexes of the selected topics that match no existing partition.  The caller frees the
 * list. */
int cmd_find_unknown(const struct cmd_known *known, const struct cmd_selection *selection,
                     size_t **unknown, size_t *count, krc_error *error) KRC_MUST_USE;

/* These functions fill `error` with KRC_E_NOT_FOUND.  The first says that the i-th topic of a
 * selection matches nothing.  The second says that the listed partitions of a topic do not exist,
 * or the whole topic if `partitions` is NULL. */
int cmd_missing_selected(const struct cmd_known *known, const struct cmd_selection *selection,
                         size_t i, krc_error *error);
int cmd_missing_topic(const struct cmd_known *known, const char *topic, const char *partitions,
                      krc_error *error);

#endif
