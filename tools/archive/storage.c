/*
 * The functions that all storage back ends share.
 */
#include "archive/storage.h"

#include <stdatomic.h>

#include "archive/pool.h"
#include "base/bytes.h"
#include "base/json.h"
#include "base/vec.h"

int krc_storage_new(struct krc_storage **storage, size_t size, const struct krc_storage_ops *ops,
                    const char *location, krc_error *error)
{
    size_t len = strlen(location);
    while (len > 1 && location[len - 1] == '/')
        len--;
    struct krc_storage *s = *storage = calloc(1, size + len + 1);
    if (s == NULL)
        return krc_fail_nomem(error, size);
    s->ops = ops;
    s->location = memcpy((char *)s + size, location, len);
    return KRC_OK;
}

void krc_storage_close(struct krc_storage *s)
{
    if (s != NULL)
        s->ops->close(s);
    free(s);
}

int krc_storage_get(struct krc_storage *s, const char *name, struct krc_buffer *content,
                    krc_error *error)
{
    content->len = 0;
    int found = s->ops->read_at(s, name, 0, KRC_WHOLE_FILE, content, error);
    KRC_TRY(found);
    KRC_TRY(krc_buffer_append(content, "", 1, error));
    content->len--;
    return found;
}

void krc_begin_receipt(struct krc_strbuf *json, const char *name, const char *upload)
{
    krc_build(json, "\"name\":\"%s\",\"upload\":", name);
    krc_build_json(json, upload);
}

const char *krc_upload_of(const struct krc_file *file)
{
    const char *upload = krc_json_text_of(file->receipt, "upload");
    return upload != NULL ? upload : "";
}

/* ---- Listings -------------------------------------------------------------------------------- */

int krc_listing_add(struct krc_listing *l, struct krc_entry entry, krc_error *error)
{
    if (!krc_has_prefix(entry.name, l->prefix) ||
        (l->after != NULL && strcmp(entry.name, l->after) <= 0))
        return KRC_OK;
    KRC_TRY(krc_arena_keep(&l->texts, &entry.name, entry.name, error));
    KRC_TRY(krc_arena_keep(&l->texts, &entry.upload, entry.upload, error));
    entry.upload = entry.upload != NULL ? entry.upload : "";
    KRC_TRY(KRC_GROW(l->entries, l->count, error));
    l->entries[l->count++] = entry;
    return KRC_OK;
}

static int compare_entries(const void *a, const void *b)
{
    return strcmp(((const struct krc_entry *)a)->name, ((const struct krc_entry *)b)->name);
}

void krc_listing_sort(struct krc_listing *l)
{
    krc_sort(l->entries, l->count, sizeof *l->entries, compare_entries);
}

int krc_storage_list(struct krc_storage *s, struct krc_listing *l, krc_error *error)
{
    KRC_TRY(s->ops->list(s, l, error));
    krc_listing_sort(l);
    return KRC_OK;
}

const struct krc_entry *krc_listing_find(const struct krc_listing *l, const char *name)
{
    struct krc_entry key = {.name = name};
    return krc_find_sorted(&key, l->entries, l->count, sizeof key, compare_entries);
}

static bool precedes_part(const char *name, const struct krc_listing *part)
{
    return strcmp(name, part->prefix) < 0 ||
           (part->after != NULL && strcmp(name, part->after) <= 0);
}

struct krc_listing krc_listing_part(const struct krc_listing *l, struct krc_listing part)
{
    size_t low = 0, len = strlen(part.prefix);
    for (size_t high = l->count; low < high;)
        if (precedes_part(l->entries[low + (high - low) / 2].name, &part))
            low += (high - low) / 2 + 1;
        else
            high = low + (high - low) / 2;
    while (low + part.count < l->count && (part.enough == 0 || part.count < part.enough) &&
           strncmp(l->entries[low + part.count].name, part.prefix, len) == 0)
        part.count++;
    part.entries = part.count > 0 ? &l->entries[low] : NULL;
    return part;
}

void krc_listing_free(struct krc_listing *l)
{
    free(l->entries);
    krc_arena_free(&l->texts);
}

/* ---- Many requests at once ------------------------------------------------------------------- */

struct shared_indexes {
    krc_storage_each_fn *run;
    void *arg;
    size_t count;
    atomic_size_t next;
};

static int take_indexes(void *arg, krc_error *error)
{
    struct shared_indexes *s = arg;
    int rc = KRC_OK;
    for (size_t i; rc >= 0 && (i = s->next++) < s->count;)
        rc = s->run(s->arg, i, error);
    s->next = s->count;
    return rc < 0 ? rc : KRC_OK;
}

int krc_storage_run_each(struct krc_storage *s, size_t count, krc_storage_each_fn *run, void *arg,
                         krc_error *error)
{
    struct shared_indexes shared = {run, arg, .count = count};
    struct krc_errand errands[KRC_CONNECTIONS_MAX];
    int64_t used = krc_least((int64_t)count, s->connections);
    int rc = s->pool == NULL ? take_indexes(&shared, error) : KRC_OK;
    for (int i = 0; i < used; i++) {
        errands[i] = (struct krc_errand){take_indexes, .arg = &shared};
        krc_pool_submit(s->pool, &errands[i]);
    }
    for (int i = 0; i < used; i++) {
        int ended = krc_pool_end(s->pool, &errands[i], rc < 0 ? NULL : error);
        rc = rc >= 0 && ended < 0 ? ended : rc;
    }
    return rc;
}
