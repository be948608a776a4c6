/*
 * Computes the fingerprint of an Avro schema from its canonical form.
 *
 * The canonical form has full names, no blanks, and only the attributes that affect the encoding.
 */
#include "output/decode/fingerprint.h"

#include <stdio.h>
#include <string.h>

enum { DEPTH_MAX = 500 };

uint64_t krc_fingerprint(uint64_t before, const void *data, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        before ^= ((const uint8_t *)data)[i];
        for (int bit = 0; bit < 8; bit++)
            before = before >> 1 ^ (KRC_FINGERPRINT_EMPTY & -(before & 1));
    }
    return before;
}

struct form {
    uint64_t fingerprint;
    struct krc_partition_map defined;
    krc_error *error;
    bool has_logical_types;
};

static void put(struct form *f, const char *before, const char *text, const char *after)
{
    f->fingerprint = krc_fingerprint(f->fingerprint, before, strlen(before));
    f->fingerprint = krc_fingerprint(f->fingerprint, text, strlen(text));
    f->fingerprint = krc_fingerprint(f->fingerprint, after, strlen(after));
}

static int put_type(struct form *f, const struct krc_avro_type *type, int depth);

static int put_members(struct form *f, const struct krc_avro_type *type, int depth)
{
    bool is_record = type->kind == KRC_AVRO_RECORD;
    put(f, "[", "", "");
    for (int i = 0; i < type->count; i++) {
        const struct krc_avro_member *member = &type->members[i];
        put(f, i > 0 ? "," : "", is_record ? "{\"name\":" : "", "");
        if (member->name != NULL)
            put(f, "\"", member->name, is_record ? "\",\"type\":" : "\"");
        if (member->type != NULL)
            KRC_TRY(put_type(f, member->type, depth));
        put(f, is_record ? "}" : "", "", "");
    }
    put(f, "]", "", "");
    return KRC_OK;
}

static int put_definition(struct form *f, const struct krc_avro_type *type, int depth)
{
    char size[16];
    put(f, "{\"name\":\"", type->name, "\",\"type\":");
    if (type->kind == KRC_AVRO_FIXED) {
        snprintf(size, sizeof size, "%d", (int)type->count);
        put(f, "\"fixed\",\"size\":", size, "");
    } else {
        put(f, type->kind == KRC_AVRO_ENUM ? "\"enum\",\"symbols\":" : "\"record\",\"fields\":", "",
            "");
        KRC_TRY(put_members(f, type, depth));
    }
    put(f, "}", "", "");
    return KRC_OK;
}

static int put_type(struct form *f, const struct krc_avro_type *type, int depth)
{
    if (++depth > DEPTH_MAX)
        return krc_fail(f->error, KRC_E_CORRUPT, "types are nested over %d deep", DEPTH_MAX);
    if (f->has_logical_types) {
        const int32_t meaning[] = {(int32_t)type->logical, type->scale};
        f->fingerprint = krc_fingerprint(f->fingerprint, meaning, sizeof meaning);
    }
    if (type->kind == KRC_AVRO_UNION)
        return put_members(f, type, depth);
    if (type->items != NULL) {
        put(f, "{\"type\":\"", type->name,
            type->kind == KRC_AVRO_MAP ? "\",\"values\":" : "\",\"items\":");
        KRC_TRY(put_type(f, type->items, depth));
        put(f, "}", "", "");
        return KRC_OK;
    }
    int is_known = type->kind < KRC_AVRO_RECORD
                       ? 1
                       : krc_partition_map_add(&f->defined, type->name, 0, 0, f->error);
    KRC_TRY(is_known);
    if (!is_known)
        return put_definition(f, type, depth);
    put(f, "\"", type->name, "\"");
    return KRC_OK;
}

static int fingerprint_of(struct form f, const struct krc_avro_type *type, uint64_t *fingerprint)
{
    int rc = put_type(&f, type, 0);
    krc_partition_map_free(&f.defined);
    *fingerprint = f.fingerprint;
    return rc;
}

int krc_avro_fingerprint(const struct krc_avro_type *type, uint64_t *fingerprint, krc_error *error)
{
    return fingerprint_of((struct form){KRC_FINGERPRINT_EMPTY, .error = error}, type, fingerprint);
}

int krc_avro_checksum(const struct krc_avro_type *type, uint64_t *checksum, krc_error *error)
{
    const struct form f = {KRC_FINGERPRINT_EMPTY, .error = error, .has_logical_types = true};
    return fingerprint_of(f, type, checksum);
}
