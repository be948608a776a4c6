/*
 * A storage in memory: the shortest statement of what a back end does.
 */
#include <pthread.h>
#include <stdio.h>

#include "archive/storage.h"

struct memory_file {
    struct memory_file *next;
    char upload[24]; /* that has made it */
    bool is_staged;
    struct krc_buffer bytes;
    char name[];
};

struct memory {
    struct krc_storage storage;
    pthread_mutex_t mutex;
    struct memory_file *files;
    unsigned long long uploads;
};

static struct memory *lock_memory(struct krc_storage *s)
{
    pthread_mutex_lock(&((struct memory *)s)->mutex);
    return (struct memory *)s;
}

static int unlock_memory(struct memory *m, int rc)
{
    pthread_mutex_unlock(&m->mutex);
    return rc;
}

/* The link to the published file (`upload` NULL) or a staged one, or else the list's end. */
static struct memory_file **link_to(struct memory *m, const char *name, const char *upload)
{
    struct memory_file **link = &m->files, *f;
    while ((f = *link) != NULL && (strcmp(f->name, name) != 0 || f->is_staged != (upload != NULL) ||
                                   (upload != NULL && strcmp(f->upload, upload) != 0)))
        link = &f->next;
    return link;
}

static void drop_file(struct memory_file **link)
{
    struct memory_file *f = *link;
    if (f == NULL)
        return;
    *link = f->next;
    krc_buffer_free(&f->bytes);
    free(f);
}

static int replace_file(struct memory *m, const char *name, const char *upload,
                        struct krc_bytes content, krc_error *error)
{
    struct memory_file *f = calloc(1, sizeof *f + strlen(name) + 1);
    if (f == NULL || krc_buffer_append(&f->bytes, content.data, content.len, error) < 0) {
        free(f);
        return krc_fail_nomem(error, content.len);
    }
    stpcpy(f->name, name);
    stpcpy(f->upload, upload != NULL ? upload : "");
    f->is_staged = upload != NULL;
    drop_file(link_to(m, name, upload));
    f->next = m->files;
    m->files = f;
    return 1;
}

/* ---- Whole files ----------------------------------------------------------------------------- */

static int list_directory_of(struct krc_listing *l, const char *name, krc_error *error)
{
    char directory[KRC_FILE_NAME_MAX];
    const char *slash = strchr(name + strnlen(name, strlen(l->prefix)), '/');
    if (slash == NULL)
        return KRC_OK;
    snprintf(directory, sizeof directory, "%.*s/", (int)(slash - name), name);
    for (size_t i = 0; i < l->count; i++)
        if (strcmp(l->entries[i].name, directory) == 0)
            return KRC_OK;
    return krc_listing_add(l, (struct krc_entry){.name = directory}, error);
}

static int list_memory(struct krc_storage *s, struct krc_listing *l, krc_error *error)
{
    struct memory *m = lock_memory(s);
    int rc = KRC_OK;
    for (const struct memory_file *f = m->files; rc >= 0 && f != NULL; f = f->next) {
        struct krc_entry entry = {f->name, f->upload, (int64_t)f->bytes.len};
        if (f->is_staged == (l->kind == KRC_LIST_STAGED))
            rc = l->kind == KRC_LIST_DIRECTORIES ? list_directory_of(l, f->name, error)
                                                 : krc_listing_add(l, entry, error);
    }
    return unlock_memory(m, rc);
}

static int stat_memory(struct krc_storage *s, const char *name, int64_t *bytes, krc_error *error)
{
    struct memory *m = lock_memory(s);
    const struct memory_file *f = *link_to(m, name, NULL);
    (void)error;
    *bytes = f != NULL ? (int64_t)f->bytes.len : 0;
    return unlock_memory(m, f != NULL);
}

static int read_memory(struct krc_storage *s, const char *name, int64_t at, size_t len,
                       struct krc_buffer *to, krc_error *error)
{
    struct memory *m = lock_memory(s);
    const struct memory_file *f = *link_to(m, name, NULL);
    if (f == NULL || at >= (int64_t)f->bytes.len)
        return unlock_memory(m, f != NULL);
    size_t left = f->bytes.len - (size_t)at;
    int rc = krc_buffer_append(to, f->bytes.data + at, left < len ? left : len, error);
    return unlock_memory(m, rc < 0 ? rc : 1);
}

static int put_memory(struct krc_storage *s, const char *name, struct krc_bytes content,
                      enum krc_put_condition condition, krc_error *error)
{
    struct memory *m = lock_memory(s);
    bool is_refused = condition == KRC_IF_ABSENT && *link_to(m, name, NULL) != NULL;
    return unlock_memory(m, is_refused ? 0 : replace_file(m, name, NULL, content, error));
}

static void abandon_memory(struct krc_storage *s, const char *name, const char *upload)
{
    struct memory *m = lock_memory(s);
    drop_file(link_to(m, name, upload));
    unlock_memory(m, KRC_OK);
}

static int remove_memory(struct krc_storage *s, const char *name, krc_error *error)
{
    (void)error;
    abandon_memory(s, name, NULL);
    return KRC_OK;
}

/* ---- Files in steps: the `state` is a struct memory_file outside the list -------------------- */

static int begin_memory(struct krc_file *file, krc_error *error)
{
    struct memory_file *f = file->state = calloc(1, sizeof *f);
    if (f == NULL)
        return krc_fail_nomem(error, sizeof *f);
    struct memory *m = lock_memory(file->storage);
    if (file->mode == KRC_FILE_SHARED)
        snprintf(f->upload, sizeof f->upload, "%llu", ++m->uploads);
    return unlock_memory(m, KRC_OK);
}

static int write_memory(struct krc_file *file, struct krc_bytes bytes, krc_error *error)
{
    struct memory_file *f = file->state;
    file->length += (int64_t)bytes.len;
    return krc_buffer_append(&f->bytes, bytes.data, bytes.len, error);
}

static int stage_memory(struct krc_file *files, krc_error *error)
{
    for (; files != NULL; files = files->next) {
        const struct memory_file *f = files->state;
        struct krc_bytes content = {f->bytes.data, f->bytes.len};
        struct memory *m = lock_memory(files->storage);
        KRC_TRY(unlock_memory(m, replace_file(m, files->name, f->upload, content, error)));
    }
    return KRC_OK;
}

static int receipt_memory(struct krc_file *file, struct krc_strbuf *json, krc_error *error)
{
    krc_begin_receipt(json, file->name, ((const struct memory_file *)file->state)->upload);
    return krc_strbuf_check(json, error);
}

static void end_memory(struct krc_file *file, bool abandons)
{
    struct memory_file *f = file->state;
    if (f != NULL && abandons && file->mode == KRC_FILE_SHARED)
        abandon_memory(file->storage, file->name, f->upload);
    drop_file(&f);
}

static int publish_one(struct memory *m, const char *name, const char *upload)
{
    struct memory_file *found = *link_to(m, name, NULL), *staged = *link_to(m, name, upload);
    if (found != NULL)
        return strcmp(found->upload, upload) == 0 ? KRC_PUBLISHED : KRC_NAME_TAKEN;
    if (staged == NULL)
        return KRC_STAGED_GONE;
    staged->is_staged = false;
    return KRC_PUBLISHED;
}

static int publish_memory(struct krc_file *files, krc_error *error)
{
    int rc = KRC_PUBLISHED;
    (void)error;
    for (; rc == KRC_PUBLISHED && files != NULL; files = files->next) {
        struct memory *m = lock_memory(files->storage);
        rc = unlock_memory(m, publish_one(m, files->name, krc_upload_of(files)));
    }
    return rc;
}

/* ---- The table ------------------------------------------------------------------------------- */

static void close_memory(struct krc_storage *s)
{
    struct memory *m = (struct memory *)s;
    while (m->files != NULL)
        drop_file(&m->files);
    pthread_mutex_destroy(&m->mutex);
}

int krc_storage_open_memory(struct krc_storage **storage, krc_error *error)
{
    static const struct krc_storage_ops ops = {
        .close = close_memory,
        .list = list_memory,
        .stat = stat_memory,
        .read_at = read_memory,
        .put = put_memory,
        .remove = remove_memory,
        .begin = begin_memory,
        .write = write_memory,
        .stage = stage_memory,
        .receipt = receipt_memory,
        .end = end_memory,
        .publish = publish_memory,
        .abandon = abandon_memory,
    };
    KRC_TRY(krc_storage_new(storage, sizeof(struct memory), &ops, "memory", error));
    pthread_mutex_init(&((struct memory *)*storage)->mutex, NULL);
    return KRC_OK;
}
