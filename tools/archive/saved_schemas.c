/*
 * Stores a schema registry's responses in an archive, and loads them.
 *
 * A file has the checksum of its rest, the path and the response, with newlines between them.  Its name
 * is the checksum of the path.
 */
#include "archive/saved_schemas.h"

#include <limits.h>
#include <stdio.h>

#include "util/cleanup.h"
#include "util/crc64.h"
#include "base/files.h"
#include "base/vec.h"
#include "consumer/config/config.h"

enum { SCHEMA_DIGITS = 16 };

struct schema_name {
    char text[sizeof KRC_SAVED_SCHEMAS + SCHEMA_DIGITS];
};

static struct krc_checksum_text schema_checksum(const void *data, size_t len)
{
    return krc_checksum_text((struct krc_checksum){true, krc_crc64(0, data, len)});
}

static struct schema_name name_of_schema(const char *path)
{
    struct schema_name name;
    snprintf(name.text, sizeof name.text, KRC_SAVED_SCHEMAS "%.16s",
             schema_checksum(path, strcspn(path, "\n")).text);
    return name;
}

/* NULL: the file is damaged, or has another's name. */
static const char *saved_response(const char *name, const char *text, size_t len)
{
    if (len <= SCHEMA_DIGITS ||
        memcmp(text, schema_checksum(text + SCHEMA_DIGITS, len - SCHEMA_DIGITS).text,
               SCHEMA_DIGITS) != 0)
        return NULL;
    const char *path = text + SCHEMA_DIGITS + 1, *end = strchr(path, '\n');
    return end != NULL && strcmp(name, name_of_schema(path).text) == 0 ? end + 1 : NULL;
}

int krc_saved_schema_read(struct krc_storage *storage, const char *name, struct krc_buffer *answer,
                          krc_error *error)
{
    int rc = krc_storage_get(storage, name, answer, error);
    if (rc <= 0)
        return rc;
    const char *response = saved_response(name, (const char *)answer->data, answer->len);
    if (response == NULL)
        return krc_fail(
            error, KRC_E_STORE,
            "the saved schema %s/%s is damaged: put back a copy, or remove it and use the registry",
            storage->location, name);
    answer->len = strlen(response) + 1;
    memmove(answer->data, response, answer->len);
    return 1;
}

int krc_saved_schema_load(struct krc_storage *storage, const char *path, struct krc_buffer *answer,
                          krc_error *error)
{
    return krc_saved_schema_read(storage, name_of_schema(path).text, answer, error);
}

int krc_saved_schema_put(struct krc_storage *storage, const char *path, const char *answer,
                         krc_error *error)
{
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf text = {0};
    krc_build(&text, "%0*d\n%s\n%s", SCHEMA_DIGITS, 0, path, answer);
    KRC_TRY(krc_strbuf_check(&text, error));
    memcpy(text.buffer.data,
           schema_checksum(text.buffer.data + SCHEMA_DIGITS, text.buffer.len - SCHEMA_DIGITS).text,
           SCHEMA_DIGITS);
    return storage->ops->put(storage, name_of_schema(path).text, krc_built_bytes(&text),
                             *answer != '\0' ? KRC_REPLACE : KRC_IF_ABSENT, error);
}

/* ---- The archives that are read --------------------------------------------------------------- */

/* 1: it has schemas.  The reader of a local path says what is wrong with that. */
static int add_schema_archive(struct krc_schema_archives *a, const char *location,
                              const krc_config *config, krc_error *error)
{
    KRC_AUTO_PTR(krc_storage_close) struct krc_storage *storage = NULL;
    KRC_AUTO(krc_listing_free)
    struct krc_listing l = {KRC_LIST_FILES, KRC_SAVED_SCHEMAS, .enough = 1};
    if (krc_location_has(location, KRC_HAS_PATHS) &&
        krc_has_file(location, KRC_SAVED_SCHEMAS, NULL) != 1)
        return 0;
    KRC_TRY(KRC_GROW(a->list, a->count, error));
    KRC_TRY(krc_storage_open(&storage, location, config, error));
    KRC_TRY(krc_storage_list(storage, &l, error));
    if (l.count == 0)
        return 0;
    a->list[a->count++] = storage;
    storage = NULL;
    return 1;
}

/* A path may be that of a partition's directory. */
int krc_schema_archives_open(struct krc_schema_archives *a, const krc_config *config,
                             krc_error *error)
{
    char above[PATH_MAX];
    for (size_t i = 0; i < config->log_dir_count; i++) {
        const char *path = config->log_dirs[i];
        int rc = add_schema_archive(a, path, config, error);
        if (rc == 0 && krc_location_has(path, KRC_HAS_PATHS) &&
            snprintf(above, sizeof above, "%s/..", path) < PATH_MAX)
            rc = add_schema_archive(a, above, config, error);
        KRC_TRY(rc);
    }
    return KRC_OK;
}

void krc_schema_archives_close(struct krc_schema_archives *a)
{
    for (size_t i = 0; i < a->count; i++)
        krc_storage_close(a->list[i]);
    free(a->list);
}
