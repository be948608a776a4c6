/*
 * Resolves the references between the documents of a JSON Schema.
 *
 * A file is known by its real path, and a registry's document by the name of its reference or its $id.
 */
#include "output/decode/json_references.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/index.h"
#include "output/decode/fingerprint.h"
#include "output/decode/schema_text.h"

enum { SCHEMA_FILES_MAX = 1000 };
enum { INDEXED_MEMBERS_MIN = 32 }; /* a smaller object is searched from its start */

struct krc_json_documents {
    struct krc_json_documents *next;
    struct krc_json *root;
    struct krc_index members; /* of the large objects, by member_key */
    char name[];
};

static uint64_t member_key(const struct krc_json *object, const char *name)
{
    return krc_fingerprint(KRC_FINGERPRINT_EMPTY, name, strlen(name)) + object->at;
}

static bool is_indexed(const struct krc_json *node)
{
    return krc_json_is(node, KRC_JSON_OBJECT) && node->count >= INDEXED_MEMBERS_MIN;
}

/* Of several members with one key, the first is kept. */
static int index_members(struct krc_index *index, const struct krc_json *node, krc_error *error)
{
    for (const struct krc_json *member = node->first; member != NULL; member = member->next) {
        KRC_TRY(index_members(index, member, error));
        if (!is_indexed(node) || member->name == NULL)
            continue;
        uint64_t key = member_key(node, member->name);
        if (krc_index_find(index, key) == NULL)
            KRC_TRY(krc_index_put(index, key, (void *)(uintptr_t)member, error));
    }
    return KRC_OK;
}

struct krc_subschema krc_subschema_member(struct krc_subschema at, const char *name)
{
    if (is_indexed(at.node)) {
        const struct krc_json *found =
            krc_index_find(&at.document->members, member_key(at.node, name));
        if (found == NULL || strcmp(found->name, name) == 0)
            return (struct krc_subschema){found, at.document};
    }
    return (struct krc_subschema){krc_json_member(at.node, name), at.document};
}

int krc_json_documents_add(struct krc_json_documents **all, const char *name, const char *text,
                           krc_error *error)
{
    struct krc_json_documents *added = calloc(1, sizeof *added + strlen(name) + 1);
    if (added == NULL)
        return krc_fail_nomem(error, sizeof *added);
    stpcpy(added->name, name);
    added->next = *all;
    *all = added;
    KRC_TRY(krc_json_parse(&added->root, krc_bytes_of(text), error));
    if (added->root->type != KRC_JSON_OBJECT && added->root->type != KRC_JSON_TRUE)
        return krc_fail(error, KRC_E_CORRUPT, "it is not an object");
    return index_members(&added->members, added->root, error);
}

void krc_json_documents_free(struct krc_json_documents *all)
{
    for (struct krc_json_documents *next; all != NULL; all = next) {
        next = all->next;
        krc_json_free(all->root);
        krc_index_free(&all->members);
        free(all);
    }
}

struct krc_subschema krc_json_document_root(const struct krc_json_documents *document)
{
    return (struct krc_subschema){document->root, document};
}

static const struct krc_json_documents *read_document(struct krc_schema_reading *r,
                                                      const char *path)
{
    struct krc_buffer text = {0};
    if (r->rc >= 0 && r->files == SCHEMA_FILES_MAX)
        r->rc = krc_fail(r->error, KRC_E_CORRUPT, "too many references");
    if (r->rc >= 0 && (r->rc = krc_read_schema_text(path, &text, r->error)) >= 0) {
        r->files++;
        if ((r->rc = krc_json_documents_add(&r->documents, path, (char *)text.data, r->error)) < 0)
            krc_error_in(r->error, "%s", path);
    }
    krc_buffer_free(&text);
    return r->rc >= 0 ? r->documents : NULL;
}

/* A relative reference matches the end of a URL. */
static bool is_reference_to(const char *reference, const char *name)
{
    size_t len = strlen(reference), all = name != NULL ? strlen(name) : 0;
    return name != NULL && all >= len && strcmp(name + all - len, reference) == 0 &&
           (all == len || name[all - len - 1] == '/');
}

static const struct krc_json_documents *find_document(struct krc_schema_reading *r,
                                                      const char *from, const char *reference)
{
    char joined[4096], path[4096];
    const char *slash = *reference != '/' ? strrchr(from, '/') : NULL;
    bool is_file = r->files > 0 && strchr(reference, ':') == NULL;
    reference += krc_has_prefix(reference, "./") ? 2 : 0;
    snprintf(joined, sizeof joined, "%.*s%s", slash != NULL ? (int)(slash + 1 - from) : 0, from,
             reference);
    const char *file = is_file && realpath(joined, path) != NULL ? path : joined;
    for (const struct krc_json_documents *d = r->documents; d != NULL; d = d->next)
        if (is_file ? strcmp(d->name, file) == 0
                    : is_reference_to(reference, d->name) ||
                          is_reference_to(reference, krc_json_text_of(d->root, "$id")))
            return d;
    return is_file ? read_document(r, file) : NULL;
}

/* RFC 6901, in the fragment of a URL.  Overwrites the token. */
static const struct krc_json *follow_token(struct krc_subschema from, char *token)
{
    char *out = token;
    for (const char *at = token; *at != '\0'; at++, out++)
        if (*at == '~' && (at[1] == '0' || at[1] == '1')) {
            *out = *++at == '0' ? '~' : '/';
        } else if (*at == '%' && at[1] != '\0' && at[2] != '\0') {
            *out = (char)strtol((char[]){at[1], at[2], '\0'}, NULL, 16);
            at += 2;
        } else {
            *out = *at;
        }
    *out = '\0';
    const struct krc_json *item = krc_json_items(from.node);
    for (long index = strtol(token, NULL, 10); item != NULL && index > 0; index--)
        item = item->next;
    return item != NULL ? item : krc_subschema_member(from, token).node;
}

/* The path that a URL stands for; else the reference as it is. */
static const char *as_local_path(const struct krc_json_documents *from, const char *reference)
{
    static const char *const prefixes[] = {"file://localhost", "file://", "file:"};
    const char *id = krc_json_text_of(from->root, "$id");
    const char *slash = id != NULL && strchr(id, ':') != NULL ? strrchr(id, '/') : NULL;
    if (slash != NULL && strcmp(reference, id) != 0 &&
        strncmp(reference, id, (size_t)(slash + 1 - id)) == 0)
        return reference + (slash + 1 - id);
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (krc_has_prefix(reference, prefixes[i]))
            return reference + strlen(prefixes[i]);
    return reference;
}

/* Not inline, to keep the arrays out of the recursion. */
__attribute__((noinline)) static struct krc_subschema
resolve_reference(struct krc_schema_reading *r, struct krc_subschema at, bool takes_urls)
{
    char text[1024], *rest = text;
    const char *reference = krc_json_text_of(at.node, "$ref");
    const struct krc_json_documents *from = at.document;
    if (reference == NULL || snprintf(text, sizeof text, "%s", reference) >= (int)sizeof text)
        return (struct krc_subschema){0};
    if (*strsep(&rest, "#") != '\0')
        at.document = find_document(r, from->name, text);
    if (at.document == NULL && takes_urls && r->files > 0 && r->rc >= 0)
        at.document = find_document(r, from->name, as_local_path(from, text));
    if (at.document == NULL || (rest != NULL && *strsep(&rest, "/") != '\0' /* an anchor */))
        return (struct krc_subschema){0};
    for (at.node = at.document->root; rest != NULL;)
        at.node = follow_token(at, strsep(&rest, "/"));
    return at;
}

struct krc_subschema krc_follow_reference(struct krc_schema_reading *r, struct krc_subschema at)
{
    return resolve_reference(r, at, false);
}

struct krc_subschema krc_try_reference(struct krc_schema_reading *r, struct krc_subschema at,
                                       bool takes_urls)
{
    if (r->rc < 0)
        return (struct krc_subschema){0};
    at = resolve_reference(r, at, takes_urls);
    r->rc = r->rc == KRC_E_NOMEM ? r->rc : KRC_OK;
    return at;
}
