/*
 * The accounts of a replay: an array to report, and a tree to find its rows.
 */
#include "cmd/replay_accounts.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "base/system.h"
#include "base/vec.h"
#include "cmd/common/report.h"

struct account_entry {
    struct cmd_account key; /* first, for compare_accounts */
    size_t row;
    char topic[];
};

static int compare_accounts(const void *a, const void *b)
{
    const struct cmd_account *x = a, *y = b;
    int64_t from = x->account.from, other = y->account.from;
    int c = strcmp(x->topic, y->topic);
    if (c == 0)
        c = (x->partition > y->partition) - (x->partition < y->partition);
    return c != 0 ? c : (from > other) - (from < other);
}

/* The entry of `key`; a new one gets the next row.  NULL: out of memory. */
static const struct account_entry *entry_of(struct replay_accounts *accounts,
                                            const struct cmd_account *key)
{
    size_t size = strlen(key->topic) + 1;
    struct account_entry *added = malloc(sizeof *added + size);
    if (added == NULL)
        return NULL;
    *added = (struct account_entry){.key = *key, .row = accounts->count};
    added->key.topic = memcpy(added->topic, key->topic, size);
    struct account_entry *const *node = tsearch(added, &accounts->tree, compare_accounts);
    if (node != NULL && *node == added)
        accounts->count++;
    else
        free(added);
    return node != NULL ? *node : NULL;
}

int replay_accounts_add(struct replay_accounts *accounts, const struct krc_replay_result *result,
                        krc_error *error)
{
    struct cmd_account row = {result->topic, result->partition, result->account, result->undecided,
                              .filtered = result->filtered};
    const struct account_entry *entry =
        KRC_GROW(accounts->rows, accounts->count, NULL) < 0 ? NULL : entry_of(accounts, &row);
    if (entry == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory for the account of %s-%d",
                         result->topic, (int)result->partition);
    row.topic = entry->topic;
    accounts->rows[entry->row] = row;
    return KRC_OK;
}

int replay_accounts_finish(struct replay_accounts *accounts, const struct cmd_messages *messages,
                           krc_error *error)
{
    if (accounts->count > 0) /* with --jobs, partitions end in any order */
        qsort(accounts->rows, accounts->count, sizeof *accounts->rows, compare_accounts);
    int rc = cmd_report_accounts(messages, accounts->rows, accounts->count, error);
    krc_tree_free(&accounts->tree, free);
    free(accounts->rows);
    *accounts = (struct replay_accounts){0};
    return rc;
}
