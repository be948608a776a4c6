/*
 * Exports the types of columns as an Arrow schema.
 *
 * A map is a list of structs.  UUIDs and JSON are Arrow's canonical extension types.
 */
#include <stdio.h>
#include <stdlib.h>

#include "output/arrow/export.h"

struct owned_schema {
    char format[16], metadata[96], *name;
    struct ArrowSchema children[];
};

static void release_schema(struct ArrowSchema *schema)
{
    struct owned_schema *owned = schema->private_data;
    for (int64_t i = 0; i < schema->n_children; i++)
        if (owned->children[i].release != NULL)
            owned->children[i].release(&owned->children[i]);
    free(schema->children);
    free(owned->name);
    free(owned);
    schema->release = NULL;
}

static void write_format(char text[16], const struct krc_type *type)
{
    static const char *const formats[] = {
        [KRC_TYPE_NOTHING] = "n", [KRC_TYPE_BOOLEAN] = "b",
        [KRC_TYPE_INT32] = "i",   [KRC_TYPE_INT64] = "l",
        [KRC_TYPE_UINT64] = "L",  [KRC_TYPE_DATE] = "tdD",
        [KRC_TYPE_TIME] = "tt?",  [KRC_TYPE_TIMESTAMP] = "ts?:UTC",
        [KRC_TYPE_FLOAT] = "f",   [KRC_TYPE_DOUBLE] = "g",
        [KRC_TYPE_UUID] = "w:16", [KRC_TYPE_STRING] = "u",
        [KRC_TYPE_JSON] = "u",    [KRC_TYPE_BYTES] = "z",
        [KRC_TYPE_LIST] = "+l",   [KRC_TYPE_MAP] = "+m",
        [KRC_TYPE_RECORD] = "+s", [KRC_TYPE_LOCAL_TIMESTAMP] = "ts?:",
        [KRC_TYPE_UINT32] = "l"};
    if (type->kind == KRC_TYPE_DECIMAL)
        snprintf(text, 16, "d:%d,%d", (uint8_t)type->precision, (uint8_t)type->scale);
    else
        snprintf(text, 16, "%s", formats[type->kind]);
    char *unit = strchr(text, '?');
    if (unit != NULL)
        *unit = "smun"[type->scale / 3];
}

/* The number of pairs, and each text after its length, in the machine's byte order. */
static const char *write_extension(char *metadata, const char *name)
{
    const char *texts[] = {"ARROW:extension:name", name, "ARROW:extension:metadata", ""};
    char *end = (char *)memcpy(metadata, &(int32_t){2}, 4) + 4;
    for (int i = 0; i < 4; i++)
        end = stpcpy((char *)memcpy(end, &(int32_t){(int32_t)strlen(texts[i])}, 4) + 4, texts[i]);
    return metadata;
}

static bool begin_schema(struct ArrowSchema *out, const struct krc_type *type, size_t children)
{
    struct owned_schema *owned = calloc(1, sizeof *owned + children * sizeof *out);
    if (owned == NULL)
        return false;
    owned->name = strdup(type->name);
    write_format(owned->format, type);
    *out = (struct ArrowSchema){owned->format,
                                owned->name,
                                .flags = type->is_required ? 0 : KRC_ARROW_NULLABLE,
                                .n_children = (int64_t)children,
                                .children = calloc(children + 1, sizeof(struct ArrowSchema *)),
                                .release = release_schema,
                                .private_data = owned};
    if (type->kind == KRC_TYPE_UUID || type->kind == KRC_TYPE_JSON)
        out->metadata = write_extension(owned->metadata,
                                        type->kind == KRC_TYPE_UUID ? "arrow.uuid" : "arrow.json");
    for (size_t i = 0; out->children != NULL && i < children; i++)
        out->children[i] = &owned->children[i];
    return out->children != NULL && out->name != NULL;
}

static bool put_schema(const struct krc_column *c, const struct krc_type *type,
                       struct ArrowSchema *out)
{
    static const struct krc_type entries = {"entries", KRC_TYPE_RECORD, .is_required = true};
    if (type->kind == KRC_TYPE_MAP)
        return begin_schema(out, type, 1) && put_schema(c, &entries, out->children[0]);
    if (!begin_schema(out, type, c->members))
        return false;
    const struct krc_column *member = c + 1;
    for (size_t i = 0; i < c->members; i++, member += member->span)
        if (!put_schema(member, &member->type, out->children[i]))
            return false;
    return true;
}

bool krc_export_schema(const struct krc_column *row, struct ArrowSchema *out)
{
    out->release = NULL;
    if (!put_schema(row, &row->type, out) && out->release != NULL)
        out->release(out);
    return out->release != NULL;
}
