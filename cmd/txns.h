/*
 * krc txns: the tables and JSON that it prints.
 */
#ifndef KRC_CMD_TXNS_H
#define KRC_CMD_TXNS_H

#include "cmd/common/admin.h"
#include "cmd/common/library.h"
#include "cmd/common/source.h"
#include "cmd/common/table.h"

struct txns_rows {
    bool json, all;
    bool is_cluster;   /* the partitions are read from a cluster */
    bool asks_cluster; /* a cluster is available, so the coordinators are shown */
    size_t left_out;   /* partitions without a transaction that the table does not show */
    int64_t now_ms;
    struct cmd_table partitions, transactions;
};

/* Opens the source, and adds the partitions that -t and -p select to `*options`; `*count` is their
 * number.  Partitions that do not exist are reported as errors. */
int txns_open(const struct cmd_source *source, krc_admin **admin, krc_options **options,
              size_t *count, krc_error *error) KRC_MUST_USE;

/* Initialises the tables.  The caller must have set all other fields. */
void txns_begin(struct txns_rows *rows);
void txns_end(struct txns_rows *rows);

/* These functions add a row to the output.  JSON rows are printed at once, and table rows by
 * txns_print. */
void txns_add(struct txns_rows *rows, const struct krc_transaction *transaction);
void txns_add_partition(struct txns_rows *rows, const krc_transaction_list *list,
                        const struct krc_transaction_summary *summary);
int txns_print(const struct txns_rows *rows, krc_error *error) KRC_MUST_USE;

#endif
