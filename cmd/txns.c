/*
 * krc txns: lists transactions, and which one blocks the last stable offset.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/cmd.h"
#include "cmd/common/blockers.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/verdict.h"
#include "cmd/txns.h"

#include "cmd/common/library.h"

struct txns {
    struct cmd_source source;
    char *servers; /* with log folders: the cluster to ask for transactional ids; NULL: none */
    krc_admin *admin;
    krc_options *options;
    struct txns_rows rows;
};

static void take_transaction(void *arg, const struct krc_progress *progress)
{
    txns_add(arg, progress->transaction);
}

/* A cluster leaves out transactional ids without the DESCRIBE permission, and does not say so. */
static void report_doubt(const struct krc_transaction *transaction)
{
    if (transaction->state == KRC_TRANSACTION_HANGING && transaction->id == NULL)
        cmd_remark(
            "producer %" PRId64
            " has no transactional id that krc is allowed to see: its transaction may not be "
            "hanging if the DESCRIBE permission is missing",
            transaction->producer_id);
}

/* If a partition or the ids cannot be read, the rest is still listed.  On a terminal, a cluster's
 * partitions without a transaction give way to those that have one. */
static void add_partitions(struct txns *t, const krc_transaction_list *list)
{
    const struct krc_transaction_summary *s;
    const krc_error *id_error;
    bool shows_all =
        !t->rows.is_cluster || krc_transaction_count(list) == 0 || !isatty(STDOUT_FILENO);
    for (size_t i = 0; (id_error = krc_transaction_id_error_at(list, i)) != NULL; i++)
        cmd_fail(id_error);
    for (size_t i = 0; (s = krc_transaction_summary_at(list, i)) != NULL; i++) {
        if (s->error.code < 0)
            cmd_fail(&s->error);
        else if (shows_all || s->count > 0)
            txns_add_partition(&t->rows, list, s);
        else
            t->rows.left_out++;
        for (size_t n = s->first; n < s->first + s->count; n++)
            report_doubt(krc_transaction_at(list, n));
    }
}

static int list(struct txns *t, krc_error *error)
{
    krc_transaction_list *found = NULL;
    size_t count = 0;
    int rc = cmd_set_options(&t->options, CMD_OPTIONS({"coordinators", t->servers, "-b"}), error);
    if (rc == KRC_OK)
        rc = txns_open(&t->source, &t->admin, &t->options, &count, error);
    if (rc == KRC_OK && count > 0) { /* no selection would mean all */
        krc_options_set_progress(t->options, take_transaction, &t->rows);
        rc = krc_admin_list_transactions(t->admin, t->options, &found, error);
    }
    add_partitions(t, found);
    if (rc >= 0)
        rc = txns_print(&t->rows, error);
    if (t->rows.is_cluster)
        cmd_explain_blockers(&t->source, found, NULL);
    krc_transaction_list_free(found);
    return rc;
}

static int run(void *arg)
{
    struct txns *t = arg;
    krc_error error;
    t->rows.is_cluster = cmd_source_is_cluster(&t->source);
    t->rows.asks_cluster = t->rows.is_cluster || t->servers != NULL;
    cmd_advise_for(KRC_API_DESCRIBE_PRODUCERS);
    txns_begin(&t->rows);
    if (list(t, &error) < 0)
        cmd_fail(&error);
    txns_end(&t->rows);
    krc_options_free(t->options);
    krc_admin_close(t->admin);
    return cmd_flush();
}

/* ---- The command line ---------------------------------------------------------------------- */

static const struct cmd_flag flags[] = {
    {0, "all", NULL, "also list ended transactions", .set = cmd_set_true,
     .at = offsetof(struct txns, rows.all)},
    {'J', "json", NULL, "print one JSON object per transaction and line", .set = cmd_set_true,
     .at = offsetof(struct txns, rows.json)},
    {0},
};

/* With log folders, -b names no source of partitions: it is only asked for transactional ids. */
static int set_servers_aside(struct txns *t)
{
    krc_error error;
    t->servers = strdup(krc_config_get(t->source.config, "bootstrap.servers"));
    if (t->servers == NULL) {
        cmd_error(&error, KRC_E_NOMEM, "out of memory");
        return cmd_fail(&error);
    }
    t->source.has_servers = false;
    return CMD_DONE;
}

static int check(void *arg)
{
    struct txns *t = arg;
    struct cmd_source *source = &t->source;
    int status = CMD_DONE;
    if (source->log_dir != NULL && source->has_servers)
        status = set_servers_aside(t);
    if (status == CMD_DONE)
        status = cmd_source_check(source, "txns");
    if (status != CMD_DONE || !cmd_source_is_cluster(source))
        return status;
    if (t->rows.all)
        return cmd_usage(
            "txns --all: a cluster reports open transactions only: name a log directory with -d");
    return cmd_configure(source->config, "isolation.level", "read_uncommitted");
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct txns t = {.source = {.any_topic = true, .may_be_empty = true}};
    int status = cmd_run(self, &t, &t.source, argc, argv);
    free(t.servers);
    return status;
}

static const struct cmd_section sections[] = {
    {"Flags", flags, 0},
    CMD_SOURCE(struct txns, source),
    {0},
};

const struct cmd_command cmd_txns = {
    .name = "txns",
    .summary = "list transactions that block consumers",
    .usage = "-d DIR [-b HOST:PORT] [-t TOPIC] [flags]\n"
             "-b HOST:PORT [-t TOPIC] [flags]",
    .text =
        "List open transactions. The first one in a partition blocks its last stable offset: no "
        "later record is delivered until the transaction ends.\n\n"
        "In a log directory, krc also counts the transactions that have ended. If only a "
        "transaction's "
        "marker is left, its first and last offsets are not known. Times are the timestamps that "
        "producers gave their batches. Transactional ids come from the log directory's "
        "__transaction_state, or from the cluster that -b names, which adds the coordinator.\n\n"
        "A cluster reports open transactions only, without last offset and record count. A "
        "transaction is hanging if it is open in a partition, but no coordinator is going to end "
        "it. Without a visible transactional id, it is called hanging only if it is stuck, as a "
        "reader judges that, and its producer has written nothing for transaction.stuck.ms. Use "
        "krc txns abort to end it.\n",
    .common = "-b|-d|-t|--all|-J|-F",
    .examples = "  krc txns -b localhost:9092\n"
                "  krc txns -d /var/lib/kafka --all -J",
    .sections = sections,
    .notes = cmd_exit_notes,
    .main = start,
    .check = check,
    .run = run,
};
