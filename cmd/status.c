/*
 * krc status: whether a backup is healthy, on one screen.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "util/json_writer.h"
#include "cmd/cmd.h"
#include "cmd/common/admin.h"
#include "cmd/common/library.h"
#include "cmd/common/matches.h"
#include "cmd/common/partitions.h"
#include "cmd/common/progress.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"
#include "util/cleanup.h"

struct status {
    struct cmd_source source;
    struct cmd_matches matches;
    const char *archive;
    int64_t max_age_ms;
    bool json;
};

/* `s` is NULL if the backup cannot be read. */
static void print_status_json(const struct krc_backup_status *s)
{
    struct krc_json_line line = krc_line_begin(stdout);
    krc_line_truth(&line, "ok", s != NULL && s->is_ok);
    krc_line_count(&line, "point", s != NULL ? s->point : -1);
    if (s != NULL) {
        krc_line_count(&line, "pointTime", s->point_ms);
        krc_line_truth(&line, "consistent", s->is_consistent);
        krc_line_count(&line, "confirmed", s->confirmed_ms);
        krc_line_count(&line, "oldestPoint", s->oldest_point);
        krc_line_count(&line, "oldestPointTime", s->oldest_point_ms);
        krc_line_count(&line, "topics", s->topics);
        krc_line_count(&line, "partitions", s->partitions);
        krc_line_count(&line, "groups", s->groups);
        krc_line_count(&line, "files", s->files);
        krc_line_count(&line, "bytes", s->bytes);
        krc_line_count(&line, "runBegun", s->run_begun_ms);
        krc_line_count(&line, "runEnded", s->run_ended_ms);
        krc_line_truth(&line, "running", s->is_running);
        krc_line_text(&line, "failure", s->failure);
        krc_line_text(&line, "loss", s->loss);
        krc_line_count(&line, "lossTime", s->loss_ms);
        krc_line_count(&line, "checked", s->checked_ms);
    }
    krc_line_end(&line);
}

static const char *plural(int64_t count)
{
    return count == 1 ? "" : "s";
}

static void print_points(const struct krc_backup_status *s)
{
    enum { NOTABLE_MS = 60 * 1000 };
    char time[40];
    cmd_format_datetime(s->point_ms >= 0 ? s->point_ms : s->point, time);
    printf("newest point  %s, id %" PRId64 ", %s\n", time, s->point,
           s->is_consistent ? "consistent" : "not proven");
    if (s->confirmed_ms - s->point_ms >= NOTABLE_MS) {
        cmd_format_datetime(s->confirmed_ms, time);
        printf("confirmed     %s, when nothing had changed\n", time);
    }
    cmd_format_datetime(s->oldest_point_ms, time);
    printf("oldest point  %s, id %" PRId64 "\n", time, s->oldest_point);
    printf("covers        %" PRId64 " topic%s, %" PRId64 " partition%s, %" PRId64 " group%s\n",
           s->topics, plural(s->topics), s->partitions, plural(s->partitions), s->groups,
           plural(s->groups));
}

static void print_last_run(const struct krc_backup_status *s)
{
    char time[40];
    cmd_format_datetime(s->run_begun_ms, time);
    if (s->run_begun_ms < 0)
        puts("last run      unknown: only krc backup records its runs");
    else if (s->run_ended_ms < 0)
        printf("last run      %s, %s\n", time, s->is_running ? "still running" : "killed");
    else if (s->failure == NULL && krc_last_run_was_mended(s))
        printf("last run      %s, failed; a repair has mended the backup since\n", time);
    else
        printf("last run      %s, %s after %.1f s\n", time,
               s->failure != NULL ? "failed" : "succeeded",
               (double)(s->run_ended_ms - s->run_begun_ms) / 1000);
}

static void print_status(const struct krc_backup_status *s)
{
    char size[32], time[40];
    if (s->is_ok && krc_last_run_was_mended(s))
        puts("ok: the newest restore point is consistent, and no run has failed since the repair");
    else if (s->is_ok)
        puts("ok: the newest restore point is consistent, and no run has failed since");
    else
        printf("not ok: %s\n", s->problem);
    if (s->point >= 0)
        print_points(s);
    cmd_format_bytes((double)s->bytes, size);
    if (s->files >= 0)
        printf("size          %s in %" PRId64 " files\n", size, s->files);
    else
        puts("size          unknown until krc backup has counted it");
    print_last_run(s);
    cmd_format_datetime(s->checked_ms, time);
    if (s->checked_ms < s->run_begun_ms || s->is_running)
        printf("files checked %s\n", s->checked_ms >= 0 ? time : "not all of them yet");
    cmd_format_datetime(s->loss_ms, time);
    if (s->loss != NULL)
        printf("last loss     %s, %s\n", time, s->loss);
}

static int load_status(struct status *a, struct krc_backup_status **result, krc_error *error)
{
    KRC_AUTO_PTR(krc_options_free) krc_options *options = NULL;
    char age[24];
    snprintf(age, sizeof age, "%" PRId64, a->max_age_ms);
    KRC_TRY(cmd_set_options(
        &options, CMD_OPTIONS({"max-age-ms", a->max_age_ms > 0 ? age : NULL, "--max-age"}), error));
    if (a->source.selection.count > 0) {
        KRC_TRY(cmd_filter_and_match(&a->matches, cmd_wants, &a->source, options, error));
        KRC_TRY(cmd_select_named(&options, &a->source.selection, error));
    }
    return krc_check_backup(a->source.config, a->archive, options, result, error);
}

/* The library requires the topics that are named.  It knows patterns only as a filter. */
static void require_patterns(const struct status *a, struct krc_backup_status *s,
                             krc_error *problem)
{
    const char *pattern;
    for (size_t at = 0; (s->is_ok || s->partitions > 0) &&
                        (pattern = cmd_next_unmatched(&a->matches, &at)) != NULL;) {
        if (pattern[0] != '^' && !s->is_ok)
            continue;
        cmd_error(problem, KRC_E_NOT_FOUND, "the newest point covers no topic that matches %s",
                  pattern);
        CMD_FIND(PARTITION_MISSING, KRC_NOWHERE, "%s", problem->message);
        s->problem = s->is_ok ? problem->message : s->problem;
        s->is_ok = false;
    }
}

static int run_status(void *arg)
{
    struct status *a = arg;
    struct krc_backup_status *result = NULL;
    krc_error error;
    cmd_set_finding_style(a->json ? CMD_JSON : CMD_MARKED);
    cmd_hold_findings();
    int rc = load_status(a, &result, &error);
    if (rc >= 0)
        require_patterns(a, result, &error);
    free(a->matches.found);
    if (a->json)
        print_status_json(result);
    else if (rc >= 0 && !cmd_is_quiet())
        print_status(result);
    fflush(stdout);
    krc_backup_status_free(result);
    return rc < 0 ? cmd_fail(&error) : CMD_DONE;
}

/* The archive's properties may come from the same file as the backup's. */
static int check_status_flags(void *arg)
{
    struct status *a = arg;
    if (a->archive == NULL)
        return cmd_usage("status: name the backup without a flag, as in krc status DIR");
    int status = cmd_choose_source(&a->source, false);
    return status == CMD_DONE ? cmd_configure(a->source.config, "strict", "true") : status;
}

static int start_status(const struct cmd_command *self, int argc, char **argv)
{
    struct status a = {.source = {.any_topic = true}};
    return cmd_run(self, &a, &a.source, argc, argv);
}

static const struct cmd_flag status_flags[] = {
    {0, "max-age", "DURATION",
     "exit with 3 if no run has confirmed the newest point within this time: 90min, 26h",
     .set = cmd_set_duration, .at = offsetof(struct status, max_age_ms),
     .repeat = CMD_REPEAT_REFUSED},
    {'d', "log-dir", "DIR", "name the archive with a flag instead of an argument",
     .set = cmd_set_text, .at = offsetof(struct status, archive), .repeat = CMD_REPEAT_REFUSED},
    {'t', "topic", "TOPIC|^REGEX",
     "require these topics, and ignore problems of other topics; repeatable",
     .set = cmd_set_common},
    {'F', "command-config", "FILE", "load a Java properties file", .set = cmd_set_common},
    {'X', NULL, "NAME=VALUE", "set a property by Kafka's name; -X list prints all",
     .set = cmd_set_common, .repeat = CMD_REPEAT_BY_NAME},
    {0, "strict", NULL, "exit with 3 if krc cannot prove that nothing is missing (always on)",
     .set = cmd_set_common},
    {'J', "json", NULL, "print a JSON line with the state, and then one for each finding",
     .set = cmd_set_true, .at = offsetof(struct status, json)},
    {'q', "quiet", NULL, "print only problems", .set = cmd_set_common},
    {0},
};

static const struct cmd_section status_sections[] = {
    {"Flags", status_flags, 0},
    {NULL, cmd_message_format_flags, 0},
    {0},
};

static const struct cmd_note status_notes[] = {
    {"Exit status", "0 the backup is healthy, 1 it cannot be read, 2 wrong usage, 3 its last run "
                    "has failed, or its newest point is too old or would not restore in full.\n"},
    {0},
};

const struct cmd_command cmd_status = {
    .name = "status",
    .summary = "say whether a backup is healthy",
    .usage = "DIR|s3://BUCKET/PREFIX [--max-age DURATION] [flags]",
    .text =
        "Show the newest and the oldest restore point of a backup, what it covers, its size, and "
        "how its last run has ended. This needs no cluster, and reads only a few small files. "
        "krc verify also checks the records.\n",
    .common = "--max-age|-t|-J|-q",
    .examples = "  krc status s3://backups/kafka --max-age 26h",
    .sections = status_sections,
    .notes = status_notes,
    .operand_flag = "-d",
    .main = start_status,
    .check = check_status_flags,
    .run = run_status,
};
