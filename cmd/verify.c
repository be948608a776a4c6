/*
 * krc verify: checks all that log folders hold.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/cmd.h"
#include "cmd/common/archive.h"
#include "cmd/common/left_out.h"
#include "cmd/common/library.h"
#include "cmd/common/partitions.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"

struct verifying {
    struct cmd_source source;
    struct krc_verify_options options;
    krc *krc;
    struct krc_replay_partition *parts;
    size_t count;
    FILE *report; /* stdout; stderr if the dump goes to stdout */
    bool failed, lossy;
};

/* ---- The log and its other files ------------------------------------------------------------- */

/* Whether the report goes to stderr as JSON lines. */
static bool is_logged(const struct verifying *v)
{
    return v->report == stderr && cmd_log_is_json();
}

static void report_finding(void *arg, bool fault, const char *sentence)
{
    struct verifying *v = arg;
    if (is_logged(v))
        cmd_log(&(struct cmd_log_line){.level = fault ? "error" : "info"}, "%s", sentence);
    else
        fprintf(v->report, "%s: %s\n", fault ? "fault" : "note", sentence);
    v->failed |= fault;
}

static void verify_partition(struct verifying *v, const struct krc_replay_partition *part)
{
    struct krc_verify_summary s;
    krc_error error;
    if (krc_verify(v->krc, part->topic, part->partition, &v->options, &s, &error) < 0) {
        if (error.code != KRC_E_INTERRUPTED)
            report_finding(v, true, error.message);
        return;
    }
    char line[640];
    snprintf(line, sizeof line,
             "%s-%" PRId32 ": offsets %" PRId64 " to %" PRId64 "; segments %" PRId64
             ", bytes %" PRId64 ", batches %" PRId64 ", records %" PRId64 ", markers %" PRId64
             ", faults %" PRId64 ", notes %" PRId64,
             part->topic, part->partition, s.log_start_offset, s.log_end_offset, s.segments,
             s.bytes, s.batches, s.records, s.markers, s.faults, s.notes);
    if (is_logged(v))
        report_finding(v, false, line);
    else
        fprintf(v->report, "%s\n", line);
}

/* ---- The account: what a reader would see -------------------------------------------------- */

static int report_event(void *arg, void *owner, const struct krc_event *event, krc_error *error)
{
    struct verifying *v = arg;
    (void)owner;
    (void)error;
    v->lossy |= cmd_report_event(&v->source.messages, event);
    return KRC_OK;
}

/* What cannot be read was usually reported as a fault already. */
static void report_failure(void *arg, void *owner, const krc_error *failure)
{
    struct verifying *v = arg;
    (void)owner;
    if (!v->failed)
        v->failed = cmd_fail(failure);
}

/* Reads again, as krc read does, for the account. */
static int read_all(struct verifying *v, struct krc_scan *scan, krc_error *error)
{
    static const struct krc_scan_ops ops = {.event = report_event, .failure = report_failure};
    *scan = (struct krc_scan){v->krc, &ops, v, .timeout_ms = KRC_SCAN_FOREVER};
    for (size_t i = 0; i < v->count; i++)
        if (krc_scan_add(scan, v->parts[i].topic, v->parts[i].partition, KRC_EARLIEST, KRC_NO_END,
                         NULL, error) == KRC_E_NOMEM)
            return KRC_E_NOMEM;
    return krc_scan_run(scan, error);
}

static int report_accounts(struct verifying *v, krc_error *error)
{
    size_t count = 0;
    struct cmd_account *accounts = calloc(v->count + 1, sizeof *accounts);
    if (accounts == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    for (size_t i = 0; i < v->count; i++) {
        const struct krc_replay_partition *part = &v->parts[i];
        struct krc_position p;
        if (krc_position(v->krc, part->topic, part->partition, &p) == KRC_OK && p.position >= 0)
            accounts[count++] =
                (struct cmd_account){part->topic, part->partition, p.read, p.undecided, 0};
    }
    int rc = cmd_report_accounts(&v->source.messages, accounts, count, &v->lossy, error);
    free(accounts);
    return rc;
}

/* ---- From begin to end --------------------------------------------------------------------- */

/* Without -t, Kafka's own topics are not checked. */
static void report_left_out(const struct verifying *v)
{
    struct cmd_left_out left_out = {.more = 0};
    struct krc_partition p;
    for (size_t i = 0; v->source.selection.count == 0 && krc_source_partition(v->krc, i, &p); i++)
        if (strncmp(p.topic, "__", 2) == 0)
            cmd_leave_out(&left_out, p.topic);
    if (!v->source.messages.quiet)
        cmd_report_left_out(&left_out, "name internal topics with -t to check them");
}

static int verify(struct verifying *v, krc_error *error)
{
    int rc = krc_config_set(v->source.config, "skip.corrupt.batches", "true", error);
    if (rc == KRC_OK)
        rc = krc_open(&v->krc, v->source.config, error);
    if (rc == KRC_OK)
        v->lossy |= cmd_report_lost_partitions(&v->source, v->krc);
    if (rc == KRC_OK)
        v->lossy |= cmd_report_lacking_segments(&v->source, &v->failed);
    if (rc == KRC_OK)
        rc = cmd_list_partitions(&v->source, v->krc, &v->parts, &v->count, &v->failed, error);
    for (size_t i = 0; rc == KRC_OK && i < v->count; i++)
        verify_partition(v, &v->parts[i]);
    if (rc == KRC_OK)
        report_left_out(v);
    return rc;
}

static int run(void *arg)
{
    struct verifying *v = arg;
    struct krc_scan scan = {0};
    krc_error error;
    v->report = v->options.dump == KRC_DUMP_NOTHING ? stdout : stderr;
    v->options.out = stdout;
    v->options.finding = report_finding;
    v->options.arg = v;
    int rc = verify(v, &error);
    bool written = cmd_flush() == CMD_DONE; /* before the account */
    if (rc == KRC_OK && written)
        rc = read_all(v, &scan, &error);
    if (rc == KRC_OK && written)
        rc = report_accounts(v, &error);
    if (rc < 0)
        v->failed = cmd_fail(&error);
    krc_scan_clear(&scan);
    krc_close(v->krc);
    free(v->parts);
    return !written || v->failed ? CMD_FAILED : v->lossy ? CMD_LOSS : CMD_DONE;
}

/* ---- The command line ---------------------------------------------------------------------- */

static int set_dump(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    (void)typed;
    (void)value;
    ((struct verifying *)target)->options.dump = (enum krc_dump)flag->least;
    return CMD_DONE;
}

static const struct cmd_flag flags[] = {
    {0, "batches", NULL, "print batches as Kafka's DumpLogSegments does; faults go to stderr",
     .set = set_dump, .least = KRC_DUMP_BATCHES},
    {0, "records", NULL, "also print records, those of internal topics decoded", .set = set_dump,
     .least = KRC_DUMP_RECORDS},
    {0},
};

static int check(void *arg)
{
    struct cmd_source *source = &((struct verifying *)arg)->source;
    if (source->from.kind != CMD_NOT_GIVEN || source->until.kind != CMD_NOT_GIVEN ||
        source->max_messages > 0)
        return cmd_usage("verify: reads everything: leave out -o, --until, -e and -c");
    if (krc_config_get(source->config, "offset.store.file") != NULL ||
        krc_config_get(source->config, "group.id") != NULL)
        return cmd_usage("verify: uses no stored offsets: leave out --store and -g");
    return cmd_source_check(source, "verify");
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct verifying v = {.source = {.only_folders = true}};
    return cmd_run(self, &v, &v.source, argc, argv);
}

static const struct cmd_section sections[] = {
    {"Flags", flags, 0, NULL},
    CMD_SOURCE(struct verifying, source,
               " log-dir kafka-0.7 topic partition isolation-level log-format account quiet "),
    {0},
};

const struct cmd_command cmd_verify = {
    .name = "verify",
    .summary = "check log folders, and print their batches and records",
    .usage = "-d DIR [flags]",
    .text =
        "Read everything and check it: lengths, checksums, records and offsets; indexes, producer "
        "snapshots, leader epochs and checkpoints against the log. Print a line for each fault, "
        "note and partition, and the account.\n",
    .examples = "  krc verify -d /var/lib/kafka\n"
                "  krc verify -d /var/lib/kafka/orders-0 --batches\n"
                "  krc verify -d /var/lib/kafka -t __consumer_offsets --records",
    .sections = sections,
    .notes = cmd_exit_notes,
    .main = start,
    .check = check,
    .run = run,
};
