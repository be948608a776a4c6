/*
 * krc_check_archives.  It is a call of its own, so that a plain consumer links no code of replays.
 */
#include "consumer/config/config.h"
#include "output/archive.h"

static int check_files(const struct krc_archive *a, const char *const *topics, size_t count,
                       krc_error *error)
{
    for (size_t i = 0; i < a->count; i++) {
        const struct krc_archived_file *file = &a->files[i];
        size_t at = 0;
        if (file->state == KRC_ARCHIVED_PRESENT)
            continue;
        while (at < count && strcmp(topics[at], file->row.topic) != 0)
            at++;
        if (at < count || count == 0)
            return krc_fail(error, KRC_E_INCOMPLETE,
                            "%s was committed, but is missing or too short (krc files lists all)",
                            file->path);
    }
    return KRC_OK;
}

int krc_check_archives(const krc_config *config, const char *const *topics, size_t count,
                       krc_error *error)
{
    krc_error why = {0};
    int rc = KRC_OK;
    for (size_t i = 0; rc == KRC_OK && i < config->log_dir_count; i++) {
        struct krc_archive archive;
        rc = krc_archive_of_log(&archive, config->log_dirs[i], &why);
        if (rc >= 0)
            rc = check_files(&archive, topics, count, &why);
        krc_archive_close(&archive);
    }
    return krc_return(rc, &why, error);
}
