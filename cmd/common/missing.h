/* Builds errors for topics and partitions that do not exist, and suggests the closest matches. */
#ifndef KRC_CMD_MISSING_H
#define KRC_CMD_MISSING_H

#include "cmd/common/library.h"
#include "cmd/common/selection.h"

/* Where the topics were looked for. */
struct cmd_known {
    const char *has_no;             /* how the message begins, such as "the cluster has no" */
    const krc *handle;              /* has the known partitions; if NULL, `list` has them */
    const krc_committed_list *list; /* the partitions that have committed offsets */
};

/* Whether a topic has any partition. */
bool cmd_knows_topic(const struct cmd_known *known, const char *topic);

/* The indexes of a selection's topics that match nothing; the caller frees them. */
int cmd_find_unknown(const struct cmd_known *known, const struct cmd_selection *selection,
                     size_t **unknown, size_t *count, krc_error *error) KRC_MUST_USE;

/*
 * These fill `error` with KRC_E_NOT_FOUND: the i-th topic of a selection matches nothing; or a
 * topic, or some of its partitions (NULL: all), do not exist.
 */
int cmd_missing_selected(const struct cmd_known *known, const struct cmd_selection *selection,
                         size_t i, krc_error *error);
int cmd_missing_topic(const struct cmd_known *known, const char *topic, const char *partitions,
                      krc_error *error);

#endif
