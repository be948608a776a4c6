/*
 * Follows the paths of record.drop through two versions of a schema at once.
 */
#include "output/fields/renames.h"

#include "base/strbuf.h"
#include "output/decode/dropping.h"
#include "output/decode/path_types.h"
#include "output/decode/protobuf.h"
#include "output/schema/match.h"
#include "util/cleanup.h"

void krc_renames_close(struct krc_renames *r)
{
    krc_index_free(&r->passed);
    pthread_mutex_destroy(&r->mutex);
}

/* ---- Two versions ---------------------------------------------------------------------------- */

/* A type in one of the versions, with the paths that continue in it. */
struct version_place {
    const struct krc_type *type;
    struct krc_drop_cursor *cursor;
    uint64_t set;
};

struct version_comparison {
    const struct krc_drop_paths *drops;
    const struct krc_type *own;
    struct krc_strbuf path; /* of the field in the record's schema */
    int dropped_as;         /* the path that drops it from another version, or -1 */
};

static bool has_member_named(const struct krc_type *record, const char *name)
{
    const struct krc_type *member;
    KRC_EACH_TYPE (member, record)
        if (strcmp(member->name, name) == 0)
            return true;
    return false;
}

static int find_kept_field(struct version_comparison *c, struct version_place own,
                           struct version_place other, krc_error *error);

static int compare_members(struct version_comparison *c, struct version_place own,
                           struct version_place other, krc_error *error)
{
    uint64_t in_own = krc_drop_enter_type(own.cursor, own.set, own.type);
    uint64_t in_other = krc_drop_enter_type(other.cursor, other.set, other.type);
    uint64_t dropping = krc_drop_ending(other.cursor, in_other);
    int rc = 0;
    if (!own.type->is_branch) {
        krc_build_path_step(&c->path, krc_bytes_of(own.type->name));
        own.set = in_own;
        other.set = in_other;
    }
    if (krc_drop_ending(own.cursor, in_own) == 0) {
        c->dropped_as = dropping != 0 ? (int)krc_first_path(dropping) : -1;
        rc = dropping != 0 ? 1 : find_kept_field(c, own, other, error);
    }
    krc_drop_leave(own.cursor, in_own);
    krc_drop_leave(other.cursor, in_other);
    return rc;
}

static const struct krc_type *item_of(const struct krc_type *type)
{
    return type->kind == KRC_TYPE_LIST ? item_of(type->first) : type;
}

/* A field of Protobuf may also have become repeated, which gives it other columns but not other data. */
static const struct krc_type *find_by_number(const struct krc_type *record,
                                             const struct krc_type *field)
{
    const struct krc_type *member;
    KRC_EACH_TYPE (member, record)
        if (field->number != 0 && member->number == field->number &&
            krc_common_kind(item_of(member), item_of(field)) != KRC_TYPE_NOTHING)
            return member;
    return NULL;
}

/* A field that the other version has under another number is not renamed. */
static int compare_records(struct version_comparison *c, struct version_place own,
                           struct version_place other, krc_error *error)
{
    const struct krc_type *record = own.type, *other_record = other.type;
    KRC_AUTO_PTR(free)
    struct krc_field_match *matches = krc_match_fields(other_record, record->first);
    const struct krc_field_match *match = matches;
    const size_t len = c->path.buffer.len;
    if (matches == NULL)
        return krc_fail_nomem(error, sizeof *matches);
    KRC_EACH_TYPE (own.type, record) {
        if ((other.type = match++->member) == NULL)
            other.type = find_by_number(other_record, own.type);
        if (other.type == NULL || (strcmp(own.type->name, other.type->name) != 0 &&
                                   has_member_named(other_record, own.type->name)))
            continue;
        c->path.buffer.len = len;
        int rc = compare_members(c, own, other, error);
        if (rc != 0)
            return rc;
    }
    return 0;
}

/* The next name of each path is a key. */
static int compare_maps(struct version_comparison *c, struct version_place own,
                        struct version_place other, krc_error *error)
{
    const size_t len = c->path.buffer.len;
    for (uint64_t rest = other.set, with_name; rest != 0; rest &= ~with_name) {
        const uint64_t i = krc_first_path(rest);
        const struct krc_bytes name = c->drops->list[i].names[other.cursor->taken[i]];
        with_name = krc_drop_enter(other.cursor, rest, name);
        krc_drop_leave(other.cursor, with_name);
        struct krc_type value = *own.type->first, other_value = *other.type->first;
        value.name = other_value.name = (const char *)name.data;
        c->path.buffer.len = len;
        int rc =
            compare_members(c, (struct version_place){&value, own.cursor, own.set},
                            (struct version_place){&other_value, other.cursor, other.set}, error);
        if (rc != 0)
            return rc;
    }
    return 0;
}

/* Returns 1 if it has found one. */
static int find_kept_field(struct version_comparison *c, struct version_place own,
                           struct version_place other, krc_error *error)
{
    for (; own.type->kind == KRC_TYPE_LIST; own.type = own.type->first)
        krc_build(&c->path, "[]");
    other.type = item_of(other.type);
    if (other.set == 0 || own.type->kind != other.type->kind)
        return 0;
    return own.type->kind == KRC_TYPE_RECORD ? compare_records(c, own, other, error)
           : own.type->kind == KRC_TYPE_MAP  ? compare_maps(c, own, other, error)
                                             : 0;
}

static int compare_with_version(void *arg, enum krc_record_field,
                                const struct krc_writer_schema *schema, krc_error *error)
{
    struct version_comparison *c = arg;
    struct krc_drop_cursor own = {.paths = c->drops}, other = own;
    KRC_AUTO(krc_described_free) struct krc_described version = {};
    KRC_TRY(krc_describe_schema(&version, schema, error));
    c->path.buffer.len = 0;
    if (krc_is_other_record(c->own, &version.root))
        return 0;
    return find_kept_field(c, (struct version_place){c->own, &own, c->drops->all},
                           (struct version_place){&version.root, &other, c->drops->all}, error);
}

/* ---- Records --------------------------------------------------------------------------------- */

static void note_allowed(void *is_allowed, const struct krc_type *, bool)
{
    *(bool *)is_allowed = true;
}

static bool lacks_a_path(const struct krc_renames *r, const struct krc_described *schema)
{
    KRC_EACH_PATH (i, r->paths->of_root[r->which]) {
        bool is_allowed = false;
        krc_each_type_at(schema, &r->paths->list[i], note_allowed, &is_allowed);
        if (!is_allowed)
            return true;
    }
    return false;
}

static int check_new_schema(const struct krc_renames *r, const struct krc_topic_partition *place,
                            int64_t offset, const struct krc_writer_schema *schema,
                            krc_error *error)
{
    KRC_AUTO(krc_described_free) struct krc_described own = {};
    KRC_TRY(krc_describe_schema(&own, schema, error));
    /* A schema with all the paths can only be wrong if Protobuf has given a name to another number.  That
     * is too rare to stop a run whose registry lists no versions. */
    bool is_suspect = lacks_a_path(r, &own);
    if (!is_suspect && schema->describe != krc_describe_protobuf)
        return KRC_OK;
    struct version_comparison c = {krc_field_decoder_drops(r->decoder, r->which), &own.root,
                                   .dropped_as = -1};
    int rc = krc_each_known_schema(r->decoder, r->which, place->topic, schema, is_suspect,
                                   compare_with_version, &c, error);
    if (krc_is_failure_of_registry(rc))
        krc_error_in(error,
                     "cannot check whether a field of --drop has another name in \"%s\" (if none "
                     "has, add -X record.filter.check.paths=false)",
                     place->topic);
    if (rc >= 0 && c.dropped_as >= 0 && (rc = krc_strbuf_check(&c.path, error)) >= 0)
        rc = krc_fail(
            error, KRC_E_MISMATCH,
            "%s-%d: the schema of the record at offset %lld has another name for %.200s of "
            "--drop: add %s%.200s to --drop; if that is a different field, add -X "
            "record.filter.check.paths=false",
            place->topic, (int)place->partition, (long long)offset,
            r->paths->list[c.dropped_as].text, r->which == KRC_RECORD_KEY ? "key" : "value",
            krc_built(&c.path));
    krc_strbuf_free(&c.path);
    return rc;
}

int krc_renames_check(struct krc_renames *r, const struct krc_topic_partition *place,
                      const struct krc_record *record, const struct krc_writer_schema *schema,
                      krc_error *error)
{
    const uintptr_t address = (uintptr_t)schema->self;
    auto recent = &r->recent[address % (sizeof r->recent / sizeof *r->recent)];
    if (atomic_load_explicit(recent, memory_order_relaxed) == schema->self)
        return KRC_OK;
    pthread_mutex_lock(&r->mutex);
    bool has_passed = krc_index_number(&r->passed, address) != NULL;
    pthread_mutex_unlock(&r->mutex);
    if (!has_passed) {
        KRC_TRY(check_new_schema(r, place, record->offset, schema, error));
        pthread_mutex_lock(&r->mutex);
        int rc = krc_index_put_number(&r->passed, address, 1, error);
        pthread_mutex_unlock(&r->mutex);
        KRC_TRY(rc);
    }
    atomic_store_explicit(recent, schema->self, memory_order_relaxed);
    return KRC_OK;
}

int krc_renames_prepare(struct krc_renames *r, const struct krc_topic_partition *place,
                        const struct krc_record *record, krc_error *error)
{
    struct krc_writer_schema schema;
    int rc =
        krc_field_decoder_find_schema(r->decoder, r->which, place, record, &schema, NULL, error);
    if (rc == 1 && schema.self != NULL)
        rc = krc_renames_check(r, place, record, &schema, error);
    return krc_is_failure_of_registry(rc) ? rc : KRC_OK;
}
