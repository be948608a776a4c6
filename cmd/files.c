/*
 * krc files: the files of a replay, and which of them are finished.
 */
#include "util/json_writer.h"
#include "cmd/cmd.h"
#include "cmd/common/admin.h"
#include "cmd/common/library.h"
#include "cmd/common/partitions.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/table.h"
#include "cmd/common/verdict.h"

struct listing {
    struct cmd_source source;
    const char *directory;
    bool json, only_finished;
    bool has_others; /* partitions that are not selected */
};

static bool wants(void *arg, const char *topic, int32_t partition)
{
    struct listing *l = arg;
    bool is_selected = cmd_is_selected(
        &l->source, &(struct krc_partition){.topic = topic, .partition = partition});
    l->has_others |= !is_selected;
    return is_selected;
}

static void print_json(const struct krc_archive_file *file)
{
    struct krc_json_line line = krc_line_begin(stdout);
    krc_line_text(&line, "path", file->path);
    krc_line_text(&line, "topic", file->topic);
    krc_line_count(&line, "partition", file->partition);
    krc_line_count(&line, "history", file->history);
    krc_line_count(&line, "firstOffset", file->first_offset);
    krc_line_count(&line, "lastOffset", file->last_offset);
    krc_line_count(&line, "records", file->records);
    krc_line_count(&line, "bytes", file->bytes);
    krc_line_truth(&line, "finished", file->is_finished);
    krc_line_text(&line, "state", krc_presence_name(file->presence));
    krc_line_count(&line, "minTimestamp", file->min_time_ms);
    krc_line_count(&line, "maxTimestamp", file->max_time_ms);
    krc_line_text(&line, "checksum", file->checksum);
    krc_line_end(&line);
}

static void add_row(struct cmd_table *table, const struct krc_archive_file *file)
{
    cmd_table_add(table, "%s", file->path);
    cmd_table_add(table, "%s", file->topic);
    cmd_table_add_number(table, file->partition);
    cmd_table_add_number(table, file->first_offset);
    cmd_table_add_number(table, file->last_offset);
    cmd_table_add_number(table, file->records);
    cmd_table_add_number(table, file->bytes);
    cmd_table_add(table, "%s", file->is_finished ? "yes" : "no");
    cmd_table_add(table, "%s", krc_presence_name(file->presence));
}

static int print_files(const struct listing *l, const krc_archive_file_list *archive,
                       krc_error *error)
{
    static const struct cmd_column columns[] = {
        {"PATH", true},          {"TOPIC", true},        {"PARTITION", false},
        {"FIRST-OFFSET", false}, {"LAST-OFFSET", false}, {"RECORDS", false},
        {"BYTES", false},        {"FINISHED", true},     {"STATE", true}};
    struct cmd_table table;
    cmd_table_init(&table, columns, sizeof columns / sizeof *columns);
    for (size_t i = 0; i < krc_archive_file_count(archive); i++) {
        const struct krc_archive_file *file = krc_archive_file_at(archive, i);
        bool can_ship = file->is_finished && file->presence == KRC_PRESENCE_PRESENT;
        if (l->only_finished && !can_ship)
            continue;
        if (l->json)
            print_json(file);
        else if (l->only_finished)
            puts(file->path);
        else
            add_row(&table, file);
    }
    int rc = l->json || l->only_finished || cmd_is_quiet() ? KRC_OK
                                                           : cmd_table_print(&table, stdout, error);
    cmd_table_free(&table);
    return rc;
}

static int load(struct listing *l, krc_options **options, krc_archive_file_list **archive,
                krc_error *error)
{
    const char *store = krc_config_get(l->source.config, "offset.store.file");
    if (store != NULL)
        KRC_TRY(krc_config_set(l->source.config, "archive.store.file", store, error));
    KRC_TRY(cmd_set_options(
        options, CMD_OPTIONS({"shipped", CMD_IF(l->only_finished), "--finished"}), error));
    krc_options_set_filter(*options, wants, l);
    KRC_TRY(krc_list_files(l->source.config, l->directory, *options, archive, error));
    if (krc_archive_file_count(*archive) == 0 && l->has_others) /* perhaps a mistyped topic */
        return cmd_error(
            error, KRC_E_NOT_FOUND,
            "%s has no file for the selected partitions: leave out -t and -p to see all",
            l->directory);
    return KRC_OK;
}

static int list(void *arg)
{
    krc_options *options = NULL;
    krc_archive_file_list *archive = NULL;
    krc_error error;
    cmd_hold_findings();
    int rc = load(arg, &options, &archive, &error);
    if (rc >= 0)
        rc = print_files(arg, archive, &error);
    krc_archive_file_list_free(archive);
    krc_options_free(options);
    return rc < 0 ? cmd_fail(&error) : CMD_DONE;
}

#define AT(field) .at = offsetof(struct listing, field)

static const struct cmd_flag flags[] = {
    {0, "finished", NULL, "print only the paths of the finished files that still exist",
     .set = cmd_set_true, AT(only_finished)},
    {'J', "json", NULL, "print one JSON object per line", .set = cmd_set_true, AT(json)},
    {0},
};

static int check(void *arg)
{
    struct listing *l = arg;
    if ((l->directory == NULL) == (l->source.log_dir == NULL))
        return cmd_usage("files: name one directory: the one that krc replay --to has written");
    if (l->directory == NULL)
        l->directory = l->source.log_dir;
    if (!krc_location_has(l->directory, KRC_HAS_PATHS) &&
        krc_config_get(l->source.config, "offset.store.file") != NULL)
        return cmd_usage("files: a bucket holds its own list of files: leave out --store");
    return CMD_DONE;
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct listing l = {.source = {.any_topic = true}};
    return cmd_run(self, &l, &l.source, argc, argv);
}

static const struct cmd_section sections[] = {
    {"Flags", flags, 0},
    CMD_SOURCE(struct listing, source),
    {0},
};

const struct cmd_command cmd_files = {
    .name = "files",
    .summary = "list the files of a replay, and show which are finished",
    .usage = "DIR|s3://BUCKET/PREFIX [--finished] [flags]",
    .text = "List every file that a replay has committed. The replay may be running. A finished "
            "file is "
            "never written again: you may move or delete it, and the replay continues. It stays in "
            "the list as missing until krc prune expires it, and the exit status is then 3, except "
            "with --finished.\n"
            "Parquet files, files written with --partition-by, and files in a bucket are finished "
            "as soon as they appear. Other files are finished by --rotate.\n",
    .common = "--finished|-t|-J",
    .examples = "  krc files archive\n"
                "  krc files archive --finished | xargs -r mv -t /mnt/cold",
    .sections = sections,
    .notes = cmd_archive_notes,
    .operand = offsetof(struct listing, directory),
    .main = start,
    .check = check,
    .run = list,
};
