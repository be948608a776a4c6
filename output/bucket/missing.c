/*
 * A file that was given up stays in its commit, with "lost":true, so that krc files shows the gap.
 */
#include "output/bucket/missing.h"

struct completion {
    struct krc_storage *storage;
    struct krc_missing_file *files;
};

static int complete_file(void *arg, size_t index, krc_error *error)
{
    const struct completion *c = arg;
    int fate = krc_upload_complete(krc_s3_of(c->storage), c->files[index].receipt, error);
    KRC_TRY(fate);
    c->files[index].fate = (enum krc_upload_fate)fate;
    return KRC_OK;
}

static void describe_missing(const struct krc_commit_object *commit, const struct krc_json *all,
                             struct krc_missing_file *file)
{
    file->row = krc_commit_row(commit, file->receipt);
    file->lost = file->row.records;
    file->next_offset = INT64_MAX;
    for (const struct krc_json *f = all->first; f != NULL; f = f->next) {
        struct krc_stored_file other = krc_commit_row(commit, f);
        if (other.history == file->row.history && other.first_offset > file->row.first_offset &&
            other.first_offset < file->next_offset)
            file->next_offset = other.first_offset;
    }
}

int krc_complete_files(const struct krc_commit_object *commit, struct krc_missing_files *m,
                       krc_error *error)
{
    size_t count = 0;
    *m = (struct krc_missing_files){0};
    KRC_TRY(krc_commit_files(commit, &m->all, error));
    if ((m->files = calloc(m->all->count + 1, sizeof *m->files)) == NULL)
        return krc_fail_nomem(error, m->all->count * sizeof *m->files);
    for (const struct krc_json *f = m->all->first; f != NULL; f = f->next)
        if (krc_json_member(f, "lost") == NULL)
            m->files[count++].receipt = f;
    struct completion c = {commit->storage, m->files};
    KRC_TRY(krc_storage_run_each(c.storage, count, complete_file, &c, error));
    for (size_t i = 0; i < count; i++)
        if (m->files[i].fate != KRC_UPLOAD_PUBLISHED) {
            describe_missing(commit, m->all, &m->files[i]);
            m->files[m->count++] = m->files[i];
        }
    return KRC_OK;
}

void krc_missing_free(struct krc_missing_files *m)
{
    krc_json_free(m->all);
    free(m->files);
    *m = (struct krc_missing_files){0};
}

/* Nobody can tell whether an upload has expired, or whether its object was already taken away. */
int krc_missing_check(const struct krc_commit_object *commit, const struct krc_missing_files *m,
                      krc_error *error)
{
    struct krc_stored_file first = {0};
    int64_t last_offset = -1;
    size_t gone = 0;
    for (size_t i = 0; i < m->count; i++) {
        const struct krc_stored_file *row = &m->files[i].row;
        if (m->files[i].fate != KRC_UPLOAD_GONE)
            continue;
        if (gone++ == 0 || row->first_offset < first.first_offset)
            first = *row;
        last_offset = row->last_offset > last_offset ? row->last_offset : last_offset;
    }
    if (gone == 0 || krc_s3_of(commit->storage)->owner.config->s3_missing_files != KRC_MISSING_FAIL)
        return KRC_OK;
    return krc_fail(
        error, KRC_E_CORRUPT,
        "offsets %lld to %lld of %s-%d are committed in %s, but %s%s is neither an upload nor an "
        "object: if nobody has moved it, the server has dropped it, so write it again with -X "
        "s3.missing.files=reread; else move it back, or count it as lost with -X "
        "s3.missing.files=skip",
        (long long)first.first_offset, (long long)last_offset, commit->topic,
        (int)commit->partition, commit->storage->location, first.name,
        gone > 1 ? ", like others that krc files shows," : "");
}

int krc_missing_defer(const struct krc_commit_object *commit, const struct krc_missing_files *m,
                      krc_error *error)
{
    return krc_fail(error, KRC_E_IO,
                    "cannot publish %s/%s: the server has %s its upload; the next replay "
                    "that reads %s-%d repairs that commit, so start one",
                    commit->storage->location, m->files[0].row.name,
                    m->files[0].fate == KRC_UPLOAD_GONE ? "dropped" : "damaged", commit->topic,
                    (int)commit->partition);
}

void krc_missing_keep_others(const struct krc_commit_object *commit,
                             const struct krc_missing_files *m, struct krc_strbuf *files)
{
    size_t next = 0;
    for (const struct krc_json *f = m->all->first; f != NULL; f = f->next) {
        struct krc_stored_file row = krc_commit_row(commit, f);
        bool is_missing = next < m->count && m->files[next].receipt == f;
        next += is_missing;
        if (is_missing && m->files[next - 1].is_replaced)
            continue;
        if (is_missing)
            row.fate = KRC_FILE_LOST;
        krc_commit_begin_file(files, &row);
        krc_copy_receipt(f, files);
        krc_build(files, "}");
    }
}
