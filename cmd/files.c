/*
 * krc files: the files of a replay, and which of them are finished.
 */
#include "cmd/cmd.h"
#include "cmd/common/library.h"
#include "cmd/common/partitions.h"
#include "cmd/common/report.h"
#include "cmd/common/run.h"
#include "cmd/common/table.h"

struct listing {
    struct cmd_source source;
    const char *directory;
    bool json, only_finished;
};

static bool is_file_selected(const struct listing *l, const struct krc_manifest_file *file)
{
    struct krc_partition partition = {.topic = file->row.topic, .partition = file->row.partition};
    return cmd_is_selected(&l->source, &partition);
}

static bool is_finished(const struct krc_manifest_file *file)
{
    return file->row.is_finished && file->state != KRC_ARCHIVED_STAGED;
}

static const char *state_of(const struct krc_manifest_file *file)
{
    static const char *const names[] = {[KRC_ARCHIVED_PRESENT] = "present",
                                        [KRC_ARCHIVED_STAGED] = "staged",
                                        [KRC_ARCHIVED_MISSING] = "missing",
                                        [KRC_ARCHIVED_SHORT] = "short"};
    return names[file->state];
}

static void print_json(const struct krc_manifest_file *file)
{
    const struct krc_stored_file *row = &file->row;
    putchar('{');
    krc_write_json_text("path", file->path, stdout);
    cmd_print_json_text("topic", row->topic);
    cmd_print_json_number("partition", row->partition);
    cmd_print_json_number("history", row->history);
    cmd_print_json_number("firstOffset", row->first_offset);
    cmd_print_json_number("lastOffset", row->last_offset);
    cmd_print_json_number("records", row->records);
    cmd_print_json_number("bytes", row->bytes);
    printf(",\"finished\":%s", is_finished(file) ? "true" : "false");
    cmd_print_json_text("state", state_of(file));
    cmd_print_json_number("minTimestamp", row->min_time_ms);
    cmd_print_json_number("maxTimestamp", row->max_time_ms);
    const struct krc_checksum_text checksum = krc_checksum_text(row->checksum);
    cmd_print_json_text("checksum", row->checksum.is_known ? checksum.text : NULL);
    puts("}");
}

static void add_row(struct cmd_table *table, const struct krc_manifest_file *file)
{
    const struct krc_stored_file *row = &file->row;
    cmd_table_add(table, "%s", file->path);
    cmd_table_add(table, "%s", row->topic);
    cmd_table_add_number(table, row->partition);
    cmd_table_add_number(table, row->first_offset);
    cmd_table_add_number(table, row->last_offset);
    cmd_table_add_number(table, row->records);
    cmd_table_add_number(table, row->bytes);
    cmd_table_add(table, "%s", is_finished(file) ? "yes" : "no");
    cmd_table_add(table, "%s", state_of(file));
}

static int print_files(const struct listing *l, const struct krc_manifest *archive,
                       krc_error *error)
{
    static const struct cmd_column columns[] = {
        {"PATH", true},          {"TOPIC", true},        {"PARTITION", false},
        {"FIRST-OFFSET", false}, {"LAST-OFFSET", false}, {"RECORDS", false},
        {"BYTES", false},        {"FINISHED", true},     {"STATE", true}};
    struct cmd_table table;
    cmd_table_init(&table, columns, sizeof columns / sizeof *columns);
    for (size_t i = 0; i < archive->file_count; i++) {
        const struct krc_manifest_file *file = &archive->files[i];
        bool can_ship = is_finished(file) && file->state == KRC_ARCHIVED_PRESENT;
        if (!is_file_selected(l, file) || (l->only_finished && !can_ship))
            continue;
        if (l->json)
            print_json(file);
        else if (l->only_finished)
            puts(file->path);
        else
            add_row(&table, file);
    }
    int rc = l->json || l->only_finished || l->source.messages.quiet
                 ? KRC_OK
                 : cmd_table_print(&table, stdout, error);
    cmd_table_free(&table);
    return rc;
}

/* A mistyped topic must not look like one that has nothing to ship. */
static int check_selection(const struct listing *l, const struct krc_manifest *archive,
                           krc_error *error)
{
    for (size_t i = 0; i < archive->file_count; i++)
        if (is_file_selected(l, &archive->files[i]))
            return KRC_OK;
    return archive->file_count == 0
               ? KRC_OK
               : cmd_error(
                     error, KRC_E_NOT_FOUND,
                     "%s has no file of the selected partitions: leave out -t and -p to see all",
                     l->directory);
}

/* The list would lack files, and a script would not ship them. */
static int refuse_strays(const struct krc_manifest *archive, krc_error *error)
{
    for (size_t i = 0; archive->origin == KRC_FROM_JOURNAL && i < archive->history_count; i++)
        if (archive->histories[i].stray != NULL)
            return cmd_error(error, KRC_E_CORRUPT, KRC_STRAY_FORMAT, archive->path,
                             archive->histories[i].stray);
    return KRC_OK;
}

/* Names the first, and returns whether there is one.  Whoever ships files expects them to be gone. */
static bool report_lacking(const struct listing *l, const struct krc_manifest *archive)
{
    const struct krc_manifest_file *first = NULL;
    size_t count = 0;
    for (size_t i = 0; i < archive->file_count; i++) {
        const struct krc_manifest_file *file = &archive->files[i];
        bool is_shipped = l->only_finished && file->row.is_finished;
        bool lacks = file->state == KRC_ARCHIVED_SHORT ||
                     (file->state == KRC_ARCHIVED_MISSING && !is_shipped);
        if (lacks && is_file_selected(l, file) && count++ == 0)
            first = file;
    }
    if (first != NULL)
        cmd_say("%s lacks %zu of its %zu committed files: %s %s", l->directory, count,
                archive->file_count, first->row.name,
                first->state == KRC_ARCHIVED_SHORT ? "is too short" : "was moved or deleted");
    return first != NULL;
}

static int list(void *arg)
{
    const struct listing *l = arg;
    struct krc_manifest *archive;
    krc_error error;
    const char *store = krc_config_get(l->source.config, "offset.store.file");
    if (store == NULL)
        store = krc_config_get(l->source.config, "archive.store.file");
    int rc = krc_manifest_open(&archive, l->directory, store, l->source.config, &error);
    if (rc >= 0)
        rc = check_selection(l, archive, &error);
    if (rc >= 0)
        rc = print_files(l, archive, &error);
    if (rc >= 0)
        rc = refuse_strays(archive, &error);
    if (rc >= 0 && archive->origin == KRC_FROM_NAMES && archive->file_count > 0 &&
        !l->source.messages.quiet)
        cmd_say("an earlier release wrote %s, and kept no list: a file that was removed would go "
                "unnoticed",
                l->directory);
    bool lacks = rc >= 0 && report_lacking(l, archive);
    krc_manifest_close(archive);
    if (rc < 0)
        return cmd_fail(&error);
    return lacks ? CMD_LOSS : CMD_DONE;
}

#define AT(field) .at = offsetof(struct listing, field)

static const struct cmd_flag flags[] = {
    {0, "finished", NULL, "print only the paths of the finished files that are still there",
     .set = cmd_set_true, AT(only_finished)},
    {'J', "json", NULL, "print one JSON object per line", .set = cmd_set_true, AT(json)},
    {0},
};

static int check(void *arg)
{
    struct listing *l = arg;
    if (l->source.has_servers)
        return cmd_usage("files: a replay's files are listed without a cluster: leave out -b");
    if ((l->directory == NULL) == (l->source.log_dir == NULL))
        return cmd_usage("files: name one directory, the --to of a replay");
    if (l->directory == NULL)
        l->directory = l->source.log_dir;
    if (krc_is_s3_url(l->directory) &&
        krc_config_get(l->source.config, "offset.store.file") != NULL)
        return cmd_usage("files: a bucket has its own list: leave out --store");
    return CMD_DONE;
}

static int start(const struct cmd_command *self, int argc, char **argv)
{
    struct listing l = {.source = {.any_topic = true}};
    return cmd_run(self, &l, &l.source, argc, argv);
}

static const struct cmd_section sections[] = {
    {"Flags", flags, 0, NULL},
    CMD_SOURCE(struct listing, source,
               " topic partition store command-config log-format log-level quiet "),
    {0},
};

const struct cmd_command cmd_files = {
    .name = "files",
    .summary = "list the files of a replay, and which are finished",
    .usage = "DIR|s3://BUCKET/PREFIX [--finished] [flags]",
    .text = "List every file that a replay has committed, also while it runs. A finished file is "
            "never written again: you may move or delete it, and the replay goes on. It stays in "
            "the list as missing, and the exit status is then 3, except with --finished.\n"
            "Parquet files, those of --partition-by and those in a bucket are finished when they "
            "appear. Other files "
            "are finished by --rotate.\n",
    .examples = "  krc files archive\n"
                "  krc files archive --finished | xargs -r mv -t /mnt/cold",
    .sections = sections,
    .notes = cmd_exit_notes,
    .operand = offsetof(struct listing, directory),
    .main = start,
    .check = check,
    .run = list,
};
