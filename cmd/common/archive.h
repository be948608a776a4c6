/*
 * Says when the directory of a replay lacks files.
 */
#ifndef KRC_CMD_ARCHIVE_H
#define KRC_CMD_ARCHIVE_H

#include "cmd/common/library.h"
#include "cmd/common/source.h"

bool cmd_is_file_selected(const struct cmd_source *source, const struct krc_archived_file *file);

/* Both return whether a selected file is missing or too short.  `is_shipping`: finished files are
 * expected to be gone. */
bool cmd_report_lacking_files(const struct cmd_source *source, const struct krc_archive *archive,
                              bool is_shipping);

/* For log directories that a replay wrote: their gaps look like compaction.  Sets `failed` if
 * a list cannot be read. */
bool cmd_report_lacking_segments(const struct cmd_source *source, bool *failed);

#endif
