/*
 * Finds stray copies of an archive's files, whose records a query engine would count twice.
 *
 * Other replays and other programs may share the directory.  So a file is a stray only if it has the
 * extension and the size of a listed file, and also its name or its checksum.
 */
#include "backup/verify/strays.h"

#include "archive/proof.h"
#include "base/files.h"
#include "base/findings/findings.h"
#include "base/names.h"
#include "base/vec.h"

typedef bool selects_fn(const void *selection, const char *topic, int32_t partition);

typedef const struct krc_manifest_file *file_pointer;

static int by_size(const void *left, const void *right)
{
    return krc_order_int64(&(*(const file_pointer *)left)->size,
                           &(*(const file_pointer *)right)->size);
}

static int by_size_and_name(const void *left, const void *right)
{
    int order = by_size(left, right);
    return order != 0 ? order
                      : strcmp((*(const file_pointer *)left)->row.name,
                               (*(const file_pointer *)right)->row.name);
}

static bool has_extension_of(const char *name, const struct krc_manifest_file *file)
{
    const char *extension = strrchr(name, '.'), *own = strrchr(file->row.name, '.');
    return extension != NULL && own != NULL && strcmp(extension, own) == 0;
}

static bool is_id_of(const struct krc_file_id *id, const struct krc_stored_file *row)
{
    return strcmp(id->topic, row->topic) == 0 && id->partition == row->partition &&
           id->history == row->history && id->first_offset == row->first_offset;
}

/* Kafka Connect writes TOPIC+PARTITION+OFFSET.EXTENSION.  It may have too many files to read them. */
static bool is_name_of_connect(const char *name)
{
    const char *plus = strchr(name, '+');
    return plus != NULL && plus[1 + strspn(plus + 1, "0123456789")] == '+';
}

/* Returns the one of `count` files with the entry's size that it is a copy of, or NULL.  A file that krc
 * cannot read is another program's. */
static const struct krc_manifest_file *find_original(const struct krc_entry *entry,
                                                     const struct krc_manifest_file *const *files,
                                                     size_t count)
{
    const char *name = krc_last_part(entry->name);
    struct krc_file_id id;
    bool has_id =
        krc_parse_any_file_name(name, &id) >= 0 && krc_is_topic_name(id.topic, strlen(id.topic));
    bool is_read = false;
    uint64_t checksum = 0;
    krc_error ignored;
    for (size_t i = 0; i < count && !is_name_of_connect(name); i++) {
        const struct krc_stored_file *row = &files[i]->row;
        if (!has_extension_of(name, files[i]) || (has_id && !is_id_of(&id, row)))
            continue;
        if (has_id || !row->checksum.is_known || row->bytes != entry->bytes)
            return files[i];
        if (!is_read && krc_compute_checksum(files[i]->storage, entry->name, row->bytes, &checksum,
                                             &ignored) != 1)
            return NULL;
        is_read = true;
        if (checksum == row->checksum.value)
            return files[i];
    }
    return NULL;
}

/* `files` are sorted by size and name.  Returns NULL if the entry is listed, or is no copy. */
static file_pointer original_of(const struct krc_entry *entry, file_pointer *files, size_t count)
{
    struct krc_manifest_file like = {.row.name = entry->name, .size = entry->bytes};
    const file_pointer key = &like;
    if (krc_find_sorted(&key, files, count, sizeof *files, by_size_and_name) != NULL)
        return NULL;
    size_t first = krc_count_before(&key, files, count, sizeof *files, by_size);
    like.size++;
    size_t end = krc_count_before(&key, files, count, sizeof *files, by_size);
    return find_original(entry, files + first, end - first);
}

static int report_strays(const struct krc_manifest *m, file_pointer *files, size_t count,
                         krc_findings *findings, krc_error *error)
{
    for (size_t i = 0; i < m->listing.count; i++) {
        const struct krc_entry *entry = &m->listing.entries[i];
        if (krc_has_prefix(entry->name, "_krc/") || krc_is_system_name(entry->name))
            continue;
        const struct krc_manifest_file *original = original_of(entry, files, count);
        if (original != NULL)
            KRC_TRY(krc_report(
                findings, KRC_FOUND_MANIFEST_OUTDATED,
                KRC_IN_PARTITION(original->row.topic, original->row.partition), error,
                "%s/%s is not in the list of files, and looks like a copy of %s: a query of the "
                "directory gets those records twice; move the copy away",
                m->storage->location, entry->name, original->row.name));
    }
    return KRC_OK;
}

/* These files are named like the archive's own, but no commit has written them. */
static int report_unknown_files(const struct krc_manifest *m, selects_fn *selects,
                                const void *selection, krc_findings *findings, krc_error *error)
{
    for (const struct krc_manifest_history *h = m->histories; h < m->histories + m->history_count;
         h++)
        if (h->left_out[KRC_LEFT_UNKNOWN].count > 0 && selects(selection, h->topic, h->partition))
            KRC_TRY(krc_report(findings, KRC_FOUND_MANIFEST_OUTDATED,
                               KRC_IN_PARTITION(h->topic, h->partition), error,
                               "%s/%s is not in the list of files, but other programs read it as a "
                               "part of the archive; move it away",
                               m->storage->location, h->left_out[KRC_LEFT_UNKNOWN].first));
    return KRC_OK;
}

int krc_verify_strays(const struct krc_manifest *m, selects_fn *selects, const void *selection,
                      krc_findings *findings, krc_error *error)
{
    size_t count = 0;
    if (!m->is_whole)
        return KRC_OK;
    KRC_TRY(report_unknown_files(m, selects, selection, findings, error));
    if (m->settings.has_segments)
        return KRC_OK;
    const struct krc_manifest_file **files = calloc(m->file_count + 1, sizeof *files);
    if (files == NULL)
        return krc_fail_nomem(error, m->file_count * sizeof *files);
    for (const struct krc_manifest_file *f = m->files; f < m->files + m->file_count; f++)
        if (f->storage == m->storage && f->state == KRC_ARCHIVED_PRESENT && f->size > 0 &&
            selects(selection, f->row.topic, f->row.partition))
            files[count++] = f;
    krc_sort(files, count, sizeof *files, by_size_and_name);
    int rc = report_strays(m, files, count, findings, error);
    free(files);
    return rc;
}
