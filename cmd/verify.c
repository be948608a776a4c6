/*
 * krc verify: checks all that log folders and archives hold.
 */
#include <krc-bindings.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/vec.h"
#include "cmd/cmd.h"
#include "cmd/common/left_out.h"
#include "cmd/common/library.h"
#include "cmd/common/partitions.h"
#include "cmd/common/progress.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/verdict.h"
#include "util/capacity.h"
#include "util/cleanup.h"
#include "util/turns.h"

struct verifying {
    struct cmd_source source;
    enum krc_dump dump;
    krc *krc;
    struct krc_replay_partition *parts;
    size_t count;
    struct log_result {
        struct krc_verify_summary summary;
        bool has_summary;
        struct cmd_account account; /* without a topic if there is none */
    } *results;                     /* by part */
    int64_t jobs;
    struct cmd_account *accounts;
    size_t account_count;
    struct krc_findings findings; /* in archives */
    int64_t faults, remarks;      /* of those, in the histories that were reported */
    struct cmd_progress progress;
    int64_t checked, total, records; /* partitions, and their records */
    bool json, saves_result;
};

/* ---- The log and its other files ------------------------------------------------------------- */

/* A terminal has no room for a line and an account of each. */
static bool are_too_many(const struct verifying *v)
{
    enum { PARTITIONS_SHOWN = 20 };
    return v->total > PARTITIONS_SHOWN && cmd_sums_up();
}

static void report_summary(struct verifying *v, const char *name,
                           const struct krc_verify_summary *s, bool has_segments)
{
    char line[768], batches[40] = "", markers[40] = "";
    if (has_segments) {
        snprintf(batches, sizeof batches, ", batches %" PRId64, s->batches);
        snprintf(markers, sizeof markers, ", markers %" PRId64, s->markers);
    }
    snprintf(line, sizeof line,
             "%s: offsets %" PRId64 " to %" PRId64 "; %s %" PRId64 ", bytes %" PRId64
             "%s, records %" PRId64 "%s, faults %" PRId64 ", notes %" PRId64,
             name, s->log_start_offset, s->log_end_offset, has_segments ? "segments" : "files",
             s->segments, s->bytes, batches, s->records, markers, s->faults, s->notes);
    if (!are_too_many(v))
        cmd_report_line(line);
    v->records += s->records;
    v->checked++;
    cmd_progress_count(&v->progress, (size_t)v->checked,
                       (size_t)(v->total > v->checked ? v->total : v->checked),
                       "partitions checked");
}

static enum krc_log_kind kind_of_part(const struct verifying *v, size_t index)
{
    return krc_log_kind(v->krc, v->parts[index].topic, v->parts[index].partition);
}

static void tell_in_turn(void *turn, const struct krc_finding *finding)
{
    if (krc_await_turn(turn))
        krc_findings_add(cmd_findings(), finding->kind, *finding);
}

/* An archive is read only once, unless it is also dumped. */
static int verify_partition(void *arg, const struct krc_turn *turn, krc_error *error)
{
    const struct verifying *v = arg;
    const struct krc_replay_partition *part = &v->parts[turn->item];
    struct log_result *result = &v->results[turn->item];
    enum krc_log_kind kind = kind_of_part(v, turn->item);
    KRC_AUTO(krc_findings_clear)
    krc_findings findings = {.only_counts = true,
                             .listener = tell_in_turn,
                             .listener_arg =
                                 &(struct krc_turn){turn->all, turn->thread, turn->item}};
    const struct krc_verify_options options = {v->dump, stdout, &findings};
    if (kind == KRC_LOG_OF_ARCHIVE && options.dump == KRC_DUMP_NOTHING)
        return KRC_OK;
    if (kind == KRC_LOG_WITHOUT_MANIFEST)
        krc_tell(&findings, KRC_FOUND_FILE_MISSING,
                 KRC_IN_PARTITION(part->topic, part->partition, .file = "krc.db"),
                 "%s-%" PRId32
                 " has no krc.db, so krc cannot check that it is complete: put krc.db back, or "
                 "name the replay's --store with -X archive.store.file=FILE",
                 part->topic, part->partition);
    int rc = krc_verify(v->krc, part->topic, part->partition, &options, &result->summary, error);
    if (rc < 0 && rc != KRC_E_INTERRUPTED)
        krc_tell(&findings, krc_found_of_failure(error),
                 KRC_IN_PARTITION(part->topic, part->partition), "%s", error->message);
    result->has_summary = rc >= 0 && kind != KRC_LOG_OF_ARCHIVE;
    return KRC_OK;
}

static int report_partition(void *arg, size_t index, krc_error *)
{
    struct verifying *v = arg;
    char name[272];
    snprintf(name, sizeof name, "%s-%" PRId32, v->parts[index].topic, v->parts[index].partition);
    if (v->results[index].has_summary)
        report_summary(v, name, &v->results[index].summary, true);
    return KRC_OK;
}

/* ---- Archives -------------------------------------------------------------------------------- */

static void count_new_findings(struct verifying *v, struct krc_verify_summary *s)
{
    int64_t faults = krc_findings_count_from(
        &v->findings, cmd_is_strict() ? KRC_FINDING_UNPROVEN : KRC_FINDING_INCOMPLETE);
    int64_t remarks = krc_findings_count_from(&v->findings, KRC_FINDING_NOTE) - faults;
    s->faults = faults - v->faults;
    s->notes = remarks - v->remarks;
    v->faults = faults;
    v->remarks = remarks;
}

/* As in a log, a marker counts as a record. */
static int report_history(void *arg, const struct krc_archive_summary *a, krc_error *error)
{
    struct verifying *v = arg;
    const struct krc_manifest_history *h = a->history;
    struct krc_verify_summary s = {a->files,
                                   a->bytes,
                                   a->batches,
                                   a->records + a->markers,
                                   a->markers,
                                   a->start,
                                   .log_end_offset = a->end};
    char name[288];
    int len = snprintf(name, sizeof name, "%s-%" PRId32, h->topic, h->partition);
    if (h->number > 1)
        snprintf(name + len, sizeof name - (size_t)len, ".h%" PRId32, h->number);
    count_new_findings(v, &s);
    report_summary(v, name, &s, h->manifest->settings.has_segments);
    if (!h->is_newest && !h->is_named)
        return KRC_OK;
    KRC_TRY(KRC_GROW(v->accounts, v->account_count, error));
    v->accounts[v->account_count++] =
        (struct cmd_account){h->topic, h->partition, a->account, a->undecided, 0};
    return KRC_OK;
}

static bool is_to_be_verified(const void *source, const char *topic, int32_t partition)
{
    return cmd_is_selected(source, &(struct krc_partition){.topic = topic, .partition = partition});
}

/* A dump is printed while it is read.  Afterwards, the parts of archives are no longer in the list. */
static int verify_all(struct verifying *v, krc_error *error)
{
    const struct krc_archive_checks checks = {
        is_to_be_verified, &v->source, &v->findings, report_history, v, v->saves_result, v->jobs};
    size_t threads = v->dump == KRC_DUMP_NOTHING ? krc_count_threads(v->jobs, v->count) : 1;
    size_t kept = 0;
    v->total = (int64_t)v->count;
    if ((v->results = calloc(v->count + 1, sizeof *v->results)) == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    KRC_TRY(krc_work_in_turns(
        &(struct krc_work_in_turns){v->count, threads, verify_partition, report_partition, v},
        error));
    for (size_t i = 0; i < v->count; i++)
        if (kind_of_part(v, i) != KRC_LOG_OF_ARCHIVE)
            v->parts[kept++] = v->parts[i];
    v->count = kept;
    KRC_TRY(krc_verify_archives(krc_archives_of(v->krc), &checks, error));
    return krc_verify_unlisted(v->krc, &checks, error);
}

/* ---- The account: what a reader would see -------------------------------------------------- */

struct accounting {
    const struct verifying *v;
    krc **consumers; /* by thread; the first is the command's own */
};

struct accounted_part {
    const struct krc_turn *turn;
    bool is_verbose;
};

static int report_event(void *arg, void *, const struct krc_event *event, krc_error *)
{
    const struct accounted_part *part = arg;
    if ((event->type != KRC_EVENT_CAUGHT_UP || part->is_verbose) && krc_await_turn(part->turn))
        cmd_report_event(event);
    return KRC_OK;
}

/* What cannot be read was usually reported as a fault already. */
static void report_failure(void *arg, void *, const krc_error *failure)
{
    if (krc_await_turn(((const struct accounted_part *)arg)->turn) && !cmd_has_failed())
        cmd_fail(failure);
}

static int account_for_partition(void *arg, const struct krc_turn *turn, krc_error *error)
{
    static const struct krc_scan_ops ops = {.event = report_event, .failure = report_failure};
    const struct accounting *a = arg;
    const struct krc_replay_partition *part = &a->v->parts[turn->item];
    krc **consumer = &a->consumers[turn->thread];
    struct krc_position p;
    if (*consumer == NULL) {
        KRC_TRY(krc_open_own_consumer(consumer, a->v->source.config, error));
        cmd_drop_events(*consumer);
    }
    KRC_AUTO(krc_scan_clear)
    struct krc_scan scan = {*consumer, &ops,
                            &(struct accounted_part){turn, a->v->source.messages.verbose},
                            .timeout_ms = KRC_SCAN_FOREVER};
    if (krc_scan_add(&scan, part->topic, part->partition, KRC_EARLIEST, KRC_NO_END, NULL, error) ==
        KRC_E_NOMEM)
        return KRC_E_NOMEM;
    KRC_TRY(krc_scan_run(&scan, error));
    if (krc_position(*consumer, part->topic, part->partition, &p) == KRC_OK && p.position >= 0)
        a->v->results[turn->item].account =
            (struct cmd_account){part->topic, part->partition, p.read, p.undecided, 0};
    return KRC_OK;
}

/* Reads again, as krc read does.  A further consumer would have to load the manifests of archives again. */
static int read_all(struct verifying *v, krc_error *error)
{
    size_t threads = krc_archives_of(v->krc)->count > 0 ? 1 : krc_count_threads(v->jobs, v->count);
    KRC_AUTO_PTR(free) krc **consumers = calloc(threads, sizeof *consumers);
    if (consumers == NULL)
        return cmd_error(error, KRC_E_NOMEM, "out of memory");
    consumers[0] = v->krc;
    for (struct krc_event event; krc_event_next(v->krc, &event) == 1;)
        cmd_report_event(&event);
    int rc =
        krc_work_in_turns(&(struct krc_work_in_turns){v->count, threads, account_for_partition,
                                                      .arg = &(struct accounting){v, consumers}},
                          error);
    while (--threads > 0)
        krc_close(consumers[threads]);
    return rc;
}

static int report_accounts(struct verifying *v, krc_error *error)
{
    size_t judged = v->account_count; /* the library has reported what archives lack */
    for (size_t i = 0; i < v->count; i++) {
        KRC_TRY(KRC_GROW(v->accounts, v->account_count, error));
        if (v->results[i].account.topic != NULL)
            v->accounts[v->account_count++] = v->results[i].account;
    }
    cmd_wipe_progress();
    cmd_set_summary("checked %" PRId64 " record%s in %" PRId64 " partition%s", v->records,
                    v->records == 1 ? "" : "s", v->checked, v->checked == 1 ? "" : "s");
    struct cmd_messages messages = v->source.messages;
    messages.quiet |= are_too_many(v);
    for (const struct cmd_account *a = v->accounts + judged; a < v->accounts + v->account_count;
         a++)
        krc_findings_add_account(cmd_findings(), a->topic, a->partition, &a->account);
    return cmd_report_accounts(&messages, v->accounts, v->account_count, error);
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
    cmd_report_left_out(&left_out, cmd_remark, "name internal topics with -t to check them");
}

static int verify(struct verifying *v, krc_error *error)
{
    int rc = krc_config_set(v->source.config, "skip.corrupt.batches", "true", error);
    if (v->source.selection.count > 0)
        krc_verify_only(v->source.config,
                        &(struct krc_archive_checks){is_to_be_verified, .selection = &v->source});
    if (rc == KRC_OK)
        rc = krc_open(&v->krc, v->source.config, error);
    if (rc == KRC_OK)
        cmd_report_absent(&v->source, v->krc);
    if (!v->json) /* the report begins */
        cmd_set_finding_style(v->dump == KRC_DUMP_NOTHING ? CMD_REPORT : CMD_REPORT_ON_STDERR);
    if (rc == KRC_OK)
        rc = cmd_list_partitions(&v->source, KRC_SCOPE_INSPECTED, v->krc, &v->parts, &v->count,
                                 error);
    if (rc == KRC_OK)
        rc = verify_all(v, error);
    if (rc == KRC_OK)
        report_left_out(v);
    return rc;
}

static int run(void *arg)
{
    struct verifying *v = arg;
    krc_error error;
    cmd_set_finding_style(v->json ? CMD_JSON : CMD_PLAIN);
    cmd_progress_begin(&v->progress, v->dump == KRC_DUMP_NOTHING);
    v->findings.parent = cmd_findings();
    int rc = verify(v, &error);
    bool written = cmd_flush() == CMD_DONE; /* before the account */
    if (rc == KRC_OK && written)
        rc = read_all(v, &error);
    if (rc == KRC_OK && written)
        rc = report_accounts(v, &error);
    if (rc < 0)
        cmd_fail(&error);
    krc_close(v->krc);
    krc_findings_clear(&v->findings);
    free(v->accounts);
    free(v->results);
    free(v->parts);
    cmd_wipe_progress();
    return written ? CMD_DONE : CMD_FAILED;
}

/* ---- The command line ---------------------------------------------------------------------- */

static int set_dump(void *target, const struct cmd_flag *flag, const char *typed, char *value)
{
    (void)typed;
    (void)value;
    ((struct verifying *)target)->dump = (enum krc_dump)flag->least;
    return CMD_DONE;
}

static const struct cmd_flag flags[] = {
    {0, "batches", NULL, "print batches as Kafka's DumpLogSegments does; errors go to stderr",
     .set = set_dump, .least = KRC_DUMP_BATCHES},
    {0, "records", NULL, "also print the records, and decode those of internal topics",
     .set = set_dump, .least = KRC_DUMP_RECORDS},
    {0, "save-result", NULL,
     "save the result in the backup, so that krc status reports any damage until it is repaired",
     .set = cmd_set_true, .at = offsetof(struct verifying, saves_result)},
    {0, "jobs", "N",
     "use N threads (default: one for each partition, as far as processors and memory allow)",
     .set = cmd_set_number, .at = offsetof(struct verifying, jobs), .least = 1, .most = 1024},
    {'J', "json", NULL,
     "print each finding as a line of JSON, and nothing else, on standard output",
     .set = cmd_set_true, .at = offsetof(struct verifying, json)},
    {0},
};

static int check(void *arg)
{
    struct verifying *v = arg;
    struct cmd_source *source = &v->source;
    if (v->json && v->dump != KRC_DUMP_NOTHING)
        return cmd_usage(
            "verify: -J prints only JSON on standard output: leave out --batches and --records");
    if (krc_config_get(source->config, "offset.store.file") != NULL ||
        krc_config_get(source->config, "group.id") != NULL)
        return cmd_usage(
            "verify: uses no stored offsets: leave out the properties offset.store.file "
            "and group.id");
    const char *dropped = krc_config_get(source->config, "record.drop");
    if (v->dump >= KRC_DUMP_RECORDS && dropped != NULL && *dropped != '\0')
        return cmd_usage("verify: --records cannot apply record.drop: leave out one of the two");
    int status = cmd_source_check(source, "verify"); /* it needs all files of an archive: */
    return status == CMD_DONE ? cmd_configure(source->config, "archive.start.ms", "0") : status;
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct verifying v = {.source = {.only_folders = true}, .jobs = KRC_AUTO_JOBS};
    return cmd_run(self, &v, &v.source, argc, argv);
}

static const struct cmd_section sections[] = {
    {"Flags", flags, 0},
    CMD_SOURCE(struct verifying, source),
    {0},
};

const struct cmd_command cmd_verify = {
    .name = "verify",
    .summary = "check log directories and archives; print their batches",
    .usage = "[-d] DIR [flags]\n[-d] s3://BUCKET/PREFIX [flags]",
    .text =
        "Read everything and check it: lengths, checksums, records and offsets; indexes, producer "
        "snapshots, leader epochs and checkpoints against the log. Print a line for each error, "
        "note and partition, and the account.\n"
        "An archive of any format is checked against its manifest, with its checksums and saved "
        "groups. The exit status is 1 if a file is damaged, and 3 if something is missing.\n",
    .common = "-d|-t|--batches|--records|-J",
    .examples = "  krc verify -d /var/lib/kafka\n"
                "  krc verify -d s3://backups/kafka\n"
                "  krc verify -d /var/lib/kafka/orders-0 --batches\n"
                "  krc verify -d /var/lib/kafka -t __consumer_offsets --records",
    .sections = sections,
    .notes = cmd_exit_notes,
    .operand_flag = "-d",
    .main = start,
    .check = check,
    .run = run,
};
