/*
 * krc_list_files: a copy of a manifest's rows, which keeps no storage open.
 */
#include "backup/selection.h"
#include "base/findings/findings.h"
#include "archive/left_out.h"
#include "archive/load.h"
#include "base/bytes.h"
#include "base/vec.h"
#include "consumer/config/findings.h"
#include "util/cleanup.h"

struct krc_archive_file_list {
    struct krc_archive_file *rows;
    size_t count;
    struct krc_findings findings;
    struct krc_arena texts;
};

size_t krc_archive_file_count(const krc_archive_file_list *files)
{
    return files == NULL ? 0 : files->count;
}

const struct krc_archive_file *krc_archive_file_at(const krc_archive_file_list *files, size_t i)
{
    return files != NULL && i < files->count ? &files->rows[i] : NULL;
}

const struct krc_finding *krc_archive_file_finding_at(const krc_archive_file_list *files, size_t i)
{
    return files != NULL ? krc_finding_at(&files->findings, i) : NULL;
}

void krc_archive_file_list_free(krc_archive_file_list *files)
{
    if (files == NULL)
        return;
    krc_findings_clear(&files->findings);
    krc_arena_free(&files->texts);
    free(files->rows);
    free(files);
}

const char *krc_presence_name(enum krc_presence presence)
{
    static const char *const names[] = {"present", "staged", "missing", "short"};
    return (size_t)presence < sizeof names / sizeof *names ? names[presence] : "unknown";
}

static int add_file(krc_archive_file_list *files, const struct krc_manifest_file *file,
                    krc_error *error)
{
    static const enum krc_presence presences[] = {[KRC_ARCHIVED_PRESENT] = KRC_PRESENCE_PRESENT,
                                                  [KRC_ARCHIVED_STAGED] = KRC_PRESENCE_STAGED,
                                                  [KRC_ARCHIVED_MISSING] = KRC_PRESENCE_MISSING,
                                                  [KRC_ARCHIVED_SHORT] = KRC_PRESENCE_SHORT};
    const struct krc_stored_file *stored = &file->row;
    if (file->state == KRC_ARCHIVED_UNLISTED)
        return krc_report(&files->findings, KRC_FOUND_FILE_MISSING,
                          KRC_IN_PARTITION(stored->topic, stored->partition), error,
                          "%s lacks commit %lld of %s-%d, so the files of offsets %lld to "
                          "%lld are unknown: restore _krc/, or expire them with krc prune",
                          file->manifest->storage->location, (long long)file->span.last_commit,
                          stored->topic, (int)stored->partition, (long long)stored->first_offset,
                          (long long)stored->last_offset);
    const struct krc_checksum_text checksum = krc_checksum_text(stored->checksum);
    struct krc_archive_file row = {
        .path = file->path,
        .name = stored->name,
        .topic = stored->topic,
        .partition = stored->partition,
        .history = stored->history,
        .first_offset = stored->first_offset,
        .last_offset = stored->last_offset,
        .records = stored->records,
        .bytes = stored->bytes,
        .min_time_ms = stored->min_time_ms,
        .max_time_ms = stored->max_time_ms,
        .checksum = stored->checksum.is_known ? checksum.text : NULL,
        .presence = presences[file->state],
        .is_finished = stored->is_finished && file->state != KRC_ARCHIVED_STAGED,
    };
    const char **texts[] = {&row.path, &row.name, &row.topic, &row.checksum};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        KRC_TRY(krc_arena_keep(&files->texts, texts[i], *texts[i], error));
    KRC_TRY(KRC_GROW(files->rows, files->count, error));
    files->rows[files->count++] = row;
    return KRC_OK;
}

static int report_left_out(krc_archive_file_list *files, const struct krc_manifest_history *h,
                           krc_error *error)
{
    const struct krc_manifest *m = h->manifest;
    const struct krc_spot spot = KRC_IN_PARTITION(h->topic, h->partition);
    if (h->stray != NULL) /* a script would not ship the files that the list lacks */
        KRC_TRY(
            krc_report(&files->findings,
                       m->origin == KRC_FROM_JOURNAL ? KRC_FOUND_ERROR : KRC_FOUND_ARCHIVE_UNPROVEN,
                       spot, error, KRC_STRAY_FORMAT, m->path, h->stray));
    return krc_report_left_out(h, &files->findings, error);
}

static int report_unlisted(krc_archive_file_list *files, const struct krc_manifest *m,
                           const char *archive, const krc_options *options, krc_error *error)
{
    if (m->origin == KRC_FROM_NAMES && m->file_count > 0)
        return krc_report(&files->findings, KRC_FOUND_ARCHIVE_UNPROVEN, KRC_NOWHERE, error,
                          "an earlier release wrote %s, and kept no list of its files, so krc "
                          "cannot tell whether a file was removed",
                          archive);
    for (size_t i = 0; i < m->history_count; i++)
        if (krc_options_cover(options, m->histories[i].topic, m->histories[i].partition))
            KRC_TRY(report_left_out(files, &m->histories[i], error));
    return KRC_OK;
}

/* The rows say this to those who have no list of findings. */
static void report_lacking(const krc_archive_file_list *files, const char *archive,
                           bool are_shipped)
{
    const struct krc_archive_file *first = NULL;
    size_t count = 0;
    for (size_t i = 0; i < files->count; i++) {
        const struct krc_archive_file *file = &files->rows[i];
        bool lacks =
            file->presence == KRC_PRESENCE_SHORT ||
            (file->presence == KRC_PRESENCE_MISSING && !(are_shipped && file->is_finished));
        if (lacks && count++ == 0)
            first = file;
    }
    if (first != NULL)
        krc_tell(files->findings.parent, KRC_FOUND_FILE_MISSING,
                 KRC_IN_PARTITION(first->topic, first->partition, .file = first->path),
                 "%s lacks %zu of its %zu committed files: %s %s", archive, count, files->count,
                 first->name,
                 first->presence == KRC_PRESENCE_SHORT ? "is too short" : "was moved or deleted");
}

static int list_archive(krc_archive_file_list *files, const krc_config *config, const char *archive,
                        const krc_options *options, krc_error *error)
{
    KRC_AUTO_PTR(krc_manifest_close) struct krc_manifest *m = NULL;
    KRC_TRY(krc_manifest_open(&m, archive, krc_config_get(config, "archive.store.file"), config,
                              error));
    KRC_TRY(krc_check_archived(options, archive, &m, 1, error));
    for (size_t i = 0; i < m->file_count; i++)
        if (krc_options_cover(options, m->files[i].row.topic, m->files[i].row.partition))
            KRC_TRY(add_file(files, &m->files[i], error));
    KRC_TRY(report_unlisted(files, m, archive, options, error));
    report_lacking(files, archive, krc_option_number(options, KRC_OPTION_SHIPPED));
    return KRC_OK;
}

int krc_list_files(const krc_config *config, const char *archive, const krc_options *options,
                   krc_archive_file_list **files, krc_error *error)
{
    krc_error why = {0};
    *files = NULL;
    KRC_TRY(krc_options_check(options, __func__, error));
    if (archive == NULL || archive[0] == '\0')
        return krc_fail(error, KRC_E_INVALID, "nothing to list: name an archive");
    krc_archive_file_list *result = calloc(1, sizeof *result);
    if (result == NULL)
        return krc_fail_nomem(error, sizeof *result);
    result->findings = krc_findings_for(config);
    int rc = list_archive(result, config, archive, options, &why);
    if (rc < 0)
        krc_archive_file_list_free(result);
    else
        *files = result;
    return krc_return(rc, &why, error);
}
