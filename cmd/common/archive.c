/*
 * Reports the first file that is lacking, and counts the others.
 */
#include "cmd/common/archive.h"

#include "cmd/common/partitions.h"
#include "cmd/common/report.h"

bool cmd_is_file_selected(const struct cmd_source *source, const struct krc_archived_file *file)
{
    struct krc_partition partition = {.topic = file->row.topic, .partition = file->row.partition};
    return cmd_is_selected(source, &partition);
}

bool cmd_report_lacking_files(const struct cmd_source *source, const struct krc_archive *archive,
                              bool is_shipping)
{
    const struct krc_archived_file *first = NULL;
    size_t count = 0;
    for (size_t i = 0; i < archive->count; i++) {
        const struct krc_archived_file *file = &archive->files[i];
        bool is_shipped = is_shipping && file->row.is_finished;
        bool lacks = file->state == KRC_ARCHIVED_SHORT ||
                     (file->state == KRC_ARCHIVED_MISSING && !is_shipped);
        if (lacks && cmd_is_file_selected(source, file) && count++ == 0)
            first = file;
    }
    if (first != NULL)
        cmd_say("%s lacks %zu of its %zu committed files: %s %s", archive->directory, count,
                archive->count, first->row.name, krc_archived_loss(first));
    return first != NULL;
}

bool cmd_report_lacking_segments(const struct cmd_source *source, bool *failed)
{
    bool lacks = false;
    const char *directory;
    for (size_t i = 0; (directory = krc_config_log_dir(source->config, i)) != NULL; i++) {
        struct krc_archive archive;
        krc_error error;
        if (krc_archive_of_log(&archive, directory, &error) >= 0)
            lacks |= cmd_report_lacking_files(source, &archive, false);
        else
            *failed = cmd_fail(&error);
        krc_archive_close(&archive);
    }
    return lacks;
}
