/*
 * Collects the accounts of a replay's partitions, and reports them at its end.
 */
#ifndef KRC_CMD_REPLAY_ACCOUNTS_H
#define KRC_CMD_REPLAY_ACCOUNTS_H

#include "cmd/common/account.h"

/* The accounts of offsets that were collected so far.  A zeroed struct is empty. */
struct replay_accounts {
    struct cmd_account *rows;
    size_t count;
    void *tree; /* finds rows, and owns their topics' names */
};

/* Replaces the partition's row that begins at the same offset, if there is one: a group may assign
 * a partition more than once. */
int replay_accounts_add(struct replay_accounts *accounts, const struct krc_replay_result *result,
                        krc_error *error) KRC_MUST_USE;

/* Reports the accounts as cmd_report_accounts does, and frees them. */
int replay_accounts_finish(struct replay_accounts *accounts, const struct cmd_messages *messages,
                           krc_error *error) KRC_MUST_USE;

#endif
