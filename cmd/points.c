/*
 * krc points: the restore points of a backup.
 */
#include <inttypes.h>
#include <string.h>

#include "util/json_writer.h"
#include "cmd/cmd.h"
#include "cmd/common/admin.h"
#include "cmd/common/library.h"
#include "cmd/common/partitions.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/table.h"
#include "cmd/common/times.h"
#include "cmd/common/verdict.h"
#include "util/cleanup.h"

struct points {
    struct cmd_source source;
    const char *archive;
    bool json;
};

static void print_json(const krc_restore_point_list *list)
{
    const struct krc_restore_point *p;
    for (size_t i = 0; (p = krc_restore_point_at(list, i)) != NULL; i++) {
        struct krc_json_line line = krc_line_begin(stdout);
        krc_line_integer(&line, "id", p->id);
        krc_line_integer(&line, "time", p->time_ms);
        krc_line_truth(&line, "consistent", p->is_consistent);
        krc_line_text(&line, "reason", p->reason);
        if (p->gone_topics != NULL)
            krc_line_text(&line, "goneTopics", p->gone_topics);
        krc_line_end(&line);
    }
}

static int print_table(const krc_restore_point_list *list, krc_error *error)
{
    static const struct cmd_column columns[] = {{"ID", false},
                                                {"TIME", true},
                                                {"CONSISTENT", true},
                                                {"REASON", true},
                                                {"GONE-TOPICS", true}};
    const struct krc_restore_point *p;
    struct cmd_table table;
    char time[40];
    bool has_gone_topics = false;
    for (size_t i = 0; (p = krc_restore_point_at(list, i)) != NULL; i++)
        has_gone_topics |= p->gone_topics != NULL;
    cmd_table_init(&table, columns, sizeof columns / sizeof *columns - !has_gone_topics);
    for (size_t i = 0; (p = krc_restore_point_at(list, i)) != NULL; i++) {
        cmd_format_datetime(p->time_ms, time);
        cmd_table_add_number(&table, p->id);
        cmd_table_add(&table, "%s", time);
        cmd_table_add(&table, "%s",
                      p->is_consistent ? "yes"
                      : p->is_damaged  ? "damaged"
                                       : "unproven");
        cmd_table_add(&table, "%s", p->reason != NULL ? p->reason : "-");
        if (has_gone_topics)
            cmd_table_add(&table, "%s", p->gone_topics != NULL ? p->gone_topics : "-");
    }
    int rc = cmd_table_print(&table, stdout, error);
    cmd_table_free(&table);
    return rc;
}

static int load(const struct points *a, krc_restore_point_list **list, krc_error *error)
{
    KRC_AUTO_PTR(krc_options_free) krc_options *options = NULL;
    for (size_t i = 0; i < a->source.selection.count; i++)
        KRC_TRY(cmd_select_option(&options, krc_topic_set_name(&a->source.selection, i),
                                  KRC_ALL_PARTITIONS, error));
    return krc_list_points(a->source.config, a->archive, options, list, error);
}

static int run(void *arg)
{
    const struct points *a = arg;
    krc_restore_point_list *list = NULL;
    krc_error error;
    cmd_hold_findings();
    int rc = load(a, &list, &error);
    if (rc >= 0 && a->json)
        print_json(list);
    else if (rc >= 0)
        rc = print_table(list, &error);
    if (rc >= 0 && krc_restore_point_count(list) == 0)
        cmd_remark("%s has no restore points: krc backup saves them", a->archive);
    krc_restore_point_list_free(list);
    return rc < 0 ? cmd_fail(&error) : CMD_DONE;
}

static int is_named(void *arg, const char *topic, int32_t partition)
{
    (void)arg, (void)topic;
    return partition >= 0;
}

static int check(void *arg)
{
    struct points *a = arg;
    bool has_more_than_names = krc_topic_set_each_named(&a->source.selection, is_named, NULL) != 0;
    if ((a->archive == NULL) == (a->source.log_dir == NULL))
        return cmd_usage("points: name one archive: the directory or bucket that a backup or a "
                         "replay has written (its --to)");
    if (a->archive == NULL)
        a->archive = a->source.log_dir;
    for (size_t i = 0; i < a->source.selection.count; i++)
        has_more_than_names |= krc_topic_set_name(&a->source.selection, i)[0] == '^';
    return has_more_than_names ? cmd_usage("points: -t takes only the name of a topic") : CMD_DONE;
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct points a = {.source = {.any_topic = true}};
    return cmd_run(self, &a, &a.source, argc, argv);
}

static const struct cmd_flag flags[] = {
    {'J', "json", NULL, "print one JSON object per line", .set = cmd_set_true,
     .at = offsetof(struct points, json)},
    {0},
};

static const struct cmd_section sections[] = {
    {"Flags", flags, 0},
    CMD_SOURCE(struct points, source),
    {0},
};

static const struct cmd_note notes[] = {
    {"Exit status", "0 done, 1 failed, 2 wrong usage, 3 done, but a point is damaged.\n"},
    {0},
};

const struct cmd_command cmd_points = {
    .name = "points",
    .summary = "list the restore points of a backup",
    .usage = "DIR|s3://BUCKET/PREFIX [flags]",
    .text = "List the restore points that krc backup has saved, oldest first. A consistent point "
            "contains each transaction completely or not at all, and group offsets that match its "
            "records. "
            "krc restore --point restores a point. GONE-TOPICS were deleted or recreated since the "
            "previous point. -t NAME lists only the points that cover this topic.\n",
    .common = "-t|-J",
    .examples = "  krc points s3://backups/kafka",
    .sections = sections,
    .notes = notes,
    .operand = offsetof(struct points, archive),
    .main = start,
    .check = check,
    .run = run,
};
