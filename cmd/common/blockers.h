/*
 * Answers why a consumer is stuck: finds the old transactions that hold back last stable offsets in
 * a cluster, and explains each in one note.
 */
#ifndef KRC_CMD_BLOCKERS_H
#define KRC_CMD_BLOCKERS_H

#include "cmd/common/library.h"
#include "cmd/common/partitions.h"

/*
 * Lists the open transactions of the partitions in which these rows have undecided offsets.  The
 * caller frees the list.  Returns NULL if there are none, or the source cannot tell: the lag is
 * right without them, so that is no failure.
 */
krc_transaction_list *cmd_find_blockers(const struct cmd_source *source, krc_admin *admin,
                                        const krc_lag_list *lags);

/* Whether the row's group has read all that it can, and waits for an old transaction. */
bool cmd_is_blocked(const krc_transaction_list *open, const struct krc_lag *lag);

/* Adds a note for each old transaction.  `lags` is NULL in krc txns, which knows no groups. */
void cmd_explain_blockers(const struct cmd_source *source, const krc_transaction_list *open,
                          const krc_lag_list *lags);

#endif
