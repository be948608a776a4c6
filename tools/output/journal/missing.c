/*
 * Completes the uploads of a commit, and handles the files that turn out to be missing.
 *
 * A file that was given up stays in its commit, with "lost":true, so that krc files shows the gap.
 */
#include "output/journal/missing.h"

#include <stdio.h>

#include "archive/expiry.h"

struct completion {
    const struct krc_commit_object *commit;
    struct krc_missing_file *files;
};

/* In a copied archive, only the content shows whether a file is the one that the commit names. */
static int require_content(struct krc_storage *s, const struct krc_stored_file *row,
                           krc_error *error)
{
    enum { PIECE_BYTES = 1 << 20 };
    struct krc_buffer piece = {0};
    uint64_t crc = 0;
    int64_t bytes;
    int rc = row->checksum.is_known ? s->ops->stat(s, row->name, &bytes, error) : 0;
    for (int64_t at = 0; rc == 1 && bytes == row->bytes && at < bytes; at += PIECE_BYTES) {
        piece.len = 0;
        rc = s->ops->read_at(s, row->name, at, PIECE_BYTES, &piece, error);
        crc = krc_crc64(crc, piece.data, piece.len);
    }
    krc_buffer_free(&piece);
    KRC_TRY(rc);
    if (rc == 1 && bytes == row->bytes && crc == row->checksum.value)
        return KRC_PUBLISHED;
    return krc_fail(error, KRC_E_MISMATCH,
                    "cannot publish %s/%s: another object has that name; move it away", s->location,
                    row->name);
}

/* If later commits are lost, the newest one may name a file that a prune has deleted since. */
static int fate_of_gone_file(const struct krc_commit_object *c, const struct krc_stored_file *row,
                             krc_error *error)
{
    const struct krc_expiry_key key = {c->topic, c->partition, row->history, c->origin.id};
    int has_expired =
        krc_expiry_skip_now(c->storage, &key, 0, &(int64_t){row->first_offset}, error);
    KRC_TRY(has_expired);
    return has_expired ? KRC_PUBLISHED : KRC_STAGED_GONE;
}

static int complete_file(void *arg, size_t index, krc_error *error)
{
    const struct completion *c = arg;
    struct krc_file file = {c->commit->storage, .mode = KRC_FILE_SHARED, c->files[index].receipt};
    struct krc_stored_file row = krc_commit_row(c->commit, file.receipt);
    snprintf(file.name, sizeof file.name, "%s", row.name);
    int fate = file.storage->ops->publish(&file, error);
    if (fate == KRC_NAME_TAKEN)
        fate = require_content(file.storage, &row, error);
    if (fate == KRC_STAGED_GONE)
        fate = fate_of_gone_file(c->commit, &row, error);
    KRC_TRY(fate);
    if (fate == KRC_STAGED_GONE && krc_json_member(file.receipt, "damaged") != NULL)
        fate = KRC_STAGED_DAMAGED;
    c->files[index].fate = (enum krc_publication)fate;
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
    struct completion c = {commit, m->files};
    KRC_TRY(krc_storage_run_each(commit->storage, count, complete_file, &c, error));
    for (size_t i = 0; i < count; i++)
        if (m->files[i].fate != KRC_PUBLISHED) {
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
                      int64_t policy, krc_error *error)
{
    struct krc_stored_file first = {0};
    int64_t last_offset = -1;
    size_t gone = 0;
    for (size_t i = 0; i < m->count; i++) {
        const struct krc_stored_file *row = &m->files[i].row;
        if (m->files[i].fate != KRC_STAGED_GONE)
            continue;
        if (gone++ == 0 || row->first_offset < first.first_offset)
            first = *row;
        last_offset = row->last_offset > last_offset ? row->last_offset : last_offset;
    }
    if (gone == 0 || policy != KRC_MISSING_FAIL)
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
                    m->files[0].fate == KRC_STAGED_GONE ? "dropped" : "damaged", commit->topic,
                    (int)commit->partition);
}

/* The items of an array, or the members of an object.  A receipt may have any. */
static void copy_inside(const struct krc_json *json, struct krc_strbuf *to)
{
    static const char *const words[] = {"null", "false", "true"};
    for (const struct krc_json *v = json->first; v != NULL; v = v->next) {
        krc_build_comma(to);
        if (krc_json_is(json, KRC_JSON_OBJECT)) {
            krc_build_json(to, v->name != NULL ? v->name : "");
            krc_build(to, ":");
        }
        if (krc_json_is(v, KRC_JSON_ARRAY) || krc_json_is(v, KRC_JSON_OBJECT)) {
            krc_build(to, krc_json_is(v, KRC_JSON_ARRAY) ? "[" : "{");
            copy_inside(v, to);
            krc_build(to, krc_json_is(v, KRC_JSON_ARRAY) ? "]" : "}");
        } else if (krc_json_is(v, KRC_JSON_STRING)) {
            krc_build_json(to, v->text != NULL ? v->text : "");
        } else {
            krc_build(to, "%s", v->type <= KRC_JSON_TRUE ? words[v->type] : v->text);
        }
    }
}

/* Returns the end of a missing file's JSON object; NULL leaves the file out. */
typedef const char *ending_fn(const struct krc_missing_file *file);

static void copy_files(const struct krc_missing_files *m, ending_fn *ending_of,
                       struct krc_strbuf *files)
{
    size_t next = 0;
    for (const struct krc_json *f = m->all->first; f != NULL; f = f->next) {
        bool is_missing = next < m->count && m->files[next].receipt == f;
        const char *ending = is_missing ? ending_of(&m->files[next++]) : "}";
        if (ending == NULL)
            continue;
        krc_build_comma(files);
        krc_build(files, "{");
        copy_inside(f, files);
        krc_build(files, "%s", ending);
    }
}

static const char *end_as_damaged(const struct krc_missing_file *file)
{
    return file->fate == KRC_STAGED_DAMAGED && krc_json_member(file->receipt, "damaged") == NULL
               ? ",\"damaged\":true}"
               : "}";
}

int krc_missing_mark_damaged(const struct krc_missing_files *m, struct krc_strbuf *files,
                             krc_error *error)
{
    krc_strbuf_free(files);
    copy_files(m, end_as_damaged, files);
    return krc_strbuf_check(files, error);
}

static const char *end_as_lost(const struct krc_missing_file *file)
{
    return file->is_replaced ? NULL : ",\"lost\":true}";
}

void krc_missing_keep_others(const struct krc_missing_files *m, struct krc_strbuf *files)
{
    copy_files(m, end_as_lost, files);
}
