/*
 * krc txns abort: ends hanging transactions, which no coordinator ends.
 */
#include <stdio.h>

#include "cmd/cmd.h"
#include "cmd/common/library.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/verdict.h"
#include "cmd/txns.h"

struct aborting {
    struct cmd_source source;
    krc_admin *admin;
    bool execute, dry_run, include_open;
    int64_t start_offset; /* -1: all */
    size_t count;         /* transactions in the plan */
    struct txns_rows rows;
};

static void abort_one(struct aborting *a, const krc_options *options,
                      const struct krc_transaction *t)
{
    krc_error error;
    if (a->start_offset >= 0 && t->first_offset != a->start_offset)
        return;
    int rc = krc_admin_abort_transaction(a->admin, t->topic, t->partition, t->first_offset, options,
                                         &error);
    if (rc == KRC_E_BUSY || rc == KRC_E_NOT_FOUND) { /* it may be alive, or has ended since */
        cmd_say("%s", error.message);
        return;
    }
    a->count++;
    if (rc < 0)
        cmd_fail(&error);
    else
        txns_add(&a->rows, t);
}

static int abort_all(struct aborting *a, const krc_transaction_list *list, krc_error *error)
{
    const struct krc_transaction_summary *s;
    krc_options *options = NULL;
    int rc =
        cmd_set_options(&options,
                        CMD_OPTIONS({"dry-run", CMD_IF(!a->execute), NULL},
                                    {"include-open", CMD_IF(a->include_open), "--include-open"}),
                        error);
    for (size_t i = 0; rc == KRC_OK && (s = krc_transaction_summary_at(list, i)) != NULL; i++) {
        if (s->error.code < 0)
            cmd_fail(&s->error);
        for (size_t n = s->first; n < s->first + s->count; n++)
            abort_one(a, options, krc_transaction_at(list, n));
    }
    krc_options_free(options);
    if (rc == KRC_OK && a->count == 0 && !cmd_has_failed())
        rc = cmd_error(error, KRC_E_NOT_FOUND,
                       "nothing to abort: no such hanging transaction in these partitions");
    return rc;
}

static int print(const struct aborting *a, krc_error *error)
{
    int rc = a->rows.json || a->rows.transactions.count == 0
                 ? KRC_OK
                 : cmd_table_print(&a->rows.transactions, stdout, error);
    if (rc == KRC_OK && !a->execute)
        cmd_say_dry_run("dry run: nothing changed; use --execute to apply");
    return rc;
}

static int run(void *arg)
{
    struct aborting *a = arg;
    krc_options *selection = NULL;
    krc_transaction_list *list = NULL;
    size_t count = 0;
    krc_error error;
    a->rows.is_cluster = a->rows.asks_cluster = true;
    txns_begin(&a->rows);
    int rc = txns_open(&a->source, &a->admin, &selection, &count, &error);
    if (rc == KRC_OK && !cmd_has_failed() && count > 0) /* what is misspelled may be meant */
        rc = krc_admin_list_transactions(a->admin, selection, &list, &error);
    if (rc == KRC_OK)
        rc = abort_all(a, list, &error);
    if (rc == KRC_OK)
        rc = print(a, &error);
    if (rc < 0)
        cmd_fail(&error);
    txns_end(&a->rows);
    krc_transaction_list_free(list);
    krc_options_free(selection);
    krc_admin_close(a->admin);
    return cmd_flush();
}

/* ---- The command line ---------------------------------------------------------------------- */

#define AT(field) .at = offsetof(struct aborting, field)

static const struct cmd_flag flags[] = {
    {0, "execute", NULL, "abort what the plan shows", .set = cmd_set_true, AT(execute)},
    {0, "dry-run", NULL, "change nothing, only show the plan (the default)", .set = cmd_set_true,
     AT(dry_run)},
    {0, "start-offset", "N", "select the transaction that begins at offset N",
     .set = cmd_set_number, AT(start_offset)},
    {0, "include-open", NULL,
     "also abort transactions that may be alive: their producers lose records without notice",
     .set = cmd_set_true, AT(include_open)},
    {'J', "json", NULL, "print one JSON object per transaction and line", .set = cmd_set_true,
     AT(rows.json)},
    {0},
};

static int check(void *arg)
{
    struct aborting *a = arg;
    if (a->execute && a->dry_run)
        return cmd_usage("txns abort: --execute and --dry-run exclude each other");
    int status = cmd_source_check(&a->source, "txns abort");
    if (status == CMD_DONE && !cmd_source_is_cluster(&a->source))
        return cmd_usage("txns abort: cannot change a log directory: name a cluster with -b");
    return status == CMD_DONE
               ? cmd_configure(a->source.config, "isolation.level", "read_uncommitted")
               : status;
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct aborting a = {.start_offset = -1};
    return cmd_run(self, &a, &a.source, argc, argv);
}

static const struct cmd_section sections[] = {
    {"Flags", flags, 0},
    {"Cluster and partitions", cmd_log_flags, offsetof(struct aborting, source)},
    {NULL, cmd_reading_flags, offsetof(struct aborting, source)},
    {"Messages, on stderr", cmd_message_flags, offsetof(struct aborting, source)},
    {0},
};

const struct cmd_command cmd_txns_abort = {
    .name = "txns abort",
    .summary = "end hanging transactions",
    .usage = "-b HOST:PORT -t TOPIC:PARTITION [flags]",
    .text =
        "Show the hanging transactions of partitions; --execute writes an abort marker for "
        "each, so that consumers can continue. This requires the ALTER permission on the cluster.\n"
        "\n"
        "A transaction is hanging if it is open in a partition, but no coordinator is going to "
        "end it. Other transactions are left alone, because they end by themselves. A cluster does "
        "not list "
        "transactional "
        "ids that you may not DESCRIBE. So a transaction without a known id is also left alone, "
        "unless "
        "you may DESCRIBE all ids, and it is older than transaction.stuck.ms.\n",
    .common = "-b|-t|--start-offset|--execute|-F",
    .examples = "  krc txns abort -b localhost:9092 -t orders:3\n"
                "  krc txns abort -b localhost:9092 -t orders:3 --execute",
    .sections = sections,
    .notes = cmd_exit_notes,
    .main = start,
    .check = check,
    .run = run,
};
