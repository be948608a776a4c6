/*
 * Reads and writes checksummed metadata objects, and numbered series of such objects.
 *
 * The names of a series count down, so a listing begins with the newest.  A directory has at most
 * 1,000, because servers that keep objects as files read a whole directory.
 */
#include "archive/sealed.h"

#include <stdio.h>

#include "archive/file_names.h"
#include "base/crc.h"
#include "util/cleanup.h"

#define SEAL ",\"crc32\":"
#define NOT_SEALED "it is damaged, or not krc's; restore _krc/, or run krc repair on a backup"

int krc_sealed_put(struct krc_storage *s, const char *name, const struct krc_strbuf *head,
                   const char *rest, enum krc_put_condition condition, krc_error *error)
{
    return krc_sealed_put_as(KRC_BUCKET_VERSION, s, name, head, rest, condition, error);
}

int krc_sealed_put_as(int version, struct krc_storage *s, const char *name,
                      const struct krc_strbuf *head, const char *rest,
                      enum krc_put_condition condition, krc_error *error)
{
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf text = {.has_failed = head->has_failed};
    krc_build(&text, "{\"version\":%d,%s", version, krc_built(head));
    uint32_t crc = krc_crc32(krc_crc32(0, krc_built(&text), text.buffer.len), rest, strlen(rest));
    krc_build(&text, SEAL "%lu}\n%s", (unsigned long)crc, rest);
    KRC_TRY(krc_strbuf_check(&text, error));
    return s->ops->put(s, name, krc_built_bytes(&text), condition, error);
}

/* In version 1, the checksum covers only the other lines, and settings have none. */
static bool is_sealed(struct krc_bytes head, struct krc_bytes rest, int version)
{
    char expected[32];
    const uint8_t *at = memmem(head.data, head.len, SEAL, strlen(SEAL));
    if (at == NULL)
        return version == 1 && rest.len == 0;
    uint32_t crc = version == 1 ? 0 : krc_crc32(0, head.data, (size_t)(at - head.data));
    int len = sprintf(expected, SEAL "%lu}\n", (unsigned long)krc_crc32(crc, rest.data, rest.len));
    return len == rest.data - at && memcmp(at, expected, (size_t)len) == 0;
}

static int parse_sealed(struct krc_bytes text, struct krc_json **head, krc_error *error)
{
    const uint8_t *newline = memchr(text.data, '\n', text.len);
    struct krc_bytes line = {text.data,
                             newline != NULL ? (size_t)(newline - text.data) + 1 : text.len};
    if (krc_json_parse(head, line, error) == KRC_E_NOMEM)
        return KRC_E_NOMEM;
    int version = (int)krc_json_natural_of(*head, "version", INT32_MAX);
    if (version > KRC_COMPRESSED_VERSION)
        return krc_fail(error, KRC_E_UNSUPPORTED, "it has version %d; use a newer krc", version);
    struct krc_bytes rest = {text.data + line.len, text.len - line.len};
    if (version > 0 && is_sealed(line, rest, version))
        return version;
    return krc_fail(error, KRC_E_CORRUPT,
                    version > KRC_BUCKET_VERSION
                        ? "it is damaged, or needs a newer krc; restore _krc/, or run krc repair"
                        : NOT_SEALED);
}

int krc_sealed_get(struct krc_storage *s, const char *name, struct krc_buffer *text,
                   struct krc_json **head, krc_error *error)
{
    *head = NULL;
    int rc = krc_storage_get(s, name, text, error);
    if (rc > 0 && (rc = parse_sealed((struct krc_bytes){text->data, text->len}, head, error)) < 0)
        krc_error_in(error, "cannot use %s/%s", s->location, name);
    return rc;
}

int krc_sealed_refuse(const struct krc_storage *s, const char *name, krc_error *error)
{
    return krc_fail(error, KRC_E_CORRUPT, "cannot use %s/%s: " NOT_SEALED, s->location, name);
}

/* ---- Series ----------------------------------------------------------------------------------- */

struct krc_object_name krc_series_name(const char *directory, int64_t number)
{
    struct krc_object_name name;
    long long down = KRC_SERIES_MAX - number;
    snprintf(name.text, sizeof name.text, "%.500s%09lld/%03lld", directory, down / 1000,
             down % 1000);
    return name;
}

int64_t krc_series_number(const char *directory, const char *name)
{
    long long high, low;
    size_t len = strlen(directory);
    if (strncmp(name, directory, len) != 0 || sscanf(name + len, "%9lld/%3lld", &high, &low) != 2 ||
        high < 0 || low < 0)
        return 0;
    int64_t number = KRC_SERIES_MAX - (high * 1000 + low);
    return strcmp(krc_series_name(directory, number).text, name) == 0 ? number : 0;
}

/* A directory, or its copy, may have the staged files of objects that were never made. */
static bool is_beside_series(const char *directory, const char *name)
{
    return *name != '\0' && (krc_is_staged_name(name) || krc_is_system_name(krc_last_part(name)) ||
                             krc_is_system_name(name + strlen(directory)));
}

int krc_series_find(struct krc_storage *s, const char *directory, int64_t below, int64_t *number,
                    krc_error *error)
{
    struct krc_object_name name = krc_series_name(directory, below);
    const char *after = below > 0 ? name.text : NULL;
    do {
        struct krc_listing l = {KRC_LIST_FILES, directory, after, .enough = 1};
        int rc = krc_storage_list(s, &l, error);
        snprintf(name.text, sizeof name.text, "%s", l.count > 0 ? l.entries[0].name : "");
        krc_listing_free(&l);
        KRC_TRY(rc);
        after = name.text;
    } while (is_beside_series(directory, name.text) && strlen(name.text) < sizeof name.text - 1);
    *number = krc_series_number(directory, name.text);
    return *number > 0 || name.text[0] == '\0' ? KRC_OK : krc_sealed_refuse(s, name.text, error);
}
