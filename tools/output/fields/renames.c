/*
 * Follows the paths of record.drop through two versions of a schema at once.
 */
#include "output/fields/renames.h"

#include <strings.h>

#include "base/hash.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "output/decode/avro.h"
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

/* ---- Aliases --------------------------------------------------------------------------------- */

/* A version often lists only the previous name of a field, so the aliases of all versions are joined.  In
 * this index, a name leads to another name of its field.  Following those ends at one that stands for all. */
static uint64_t common_name(const struct krc_index *names, const struct krc_type *record,
                            const char *name)
{
    uint64_t key = (uint64_t)krc_hash(krc_bytes_of(krc_short_name(record->record))) << 32 |
                   krc_hash(krc_bytes_of(name));
    for (const int64_t *next; (next = krc_index_number(names, key)) != NULL;)
        key = (uint64_t)*next;
    return key;
}

static int join_aliases(struct krc_index *names, const struct krc_type *type, krc_error *error)
{
    const struct krc_type *member;
    KRC_EACH_TYPE (member, type) {
        for (auto alias = member->is_branch ? NULL : member->aliases; alias != NULL;
             alias = alias->next) {
            uint64_t key = common_name(names, type, alias->name);
            uint64_t common = common_name(names, type, member->name);
            if (key != common)
                KRC_TRY(krc_index_put_number(names, key, (int64_t)common, error));
        }
        KRC_TRY(join_aliases(names, member, error));
    }
    return KRC_OK;
}

/* ---- Two versions ---------------------------------------------------------------------------- */

/* A type in one of the versions, with the paths that continue in it. */
struct version_place {
    const struct krc_type *type;
    struct krc_drop_cursor *cursor;
    uint64_t set;
    const struct version_place *outer; /* the nearest record around it */
};

struct version_comparison {
    const struct krc_drop_paths *drops;
    const struct krc_type *own;
    struct krc_writer_schema *versions;
    size_t count;
    struct krc_index names; /* for common_name */
    struct krc_strbuf path; /* of the field in the record's schema */
    int dropped_as;         /* the path that drops it from another version, or -1 */
};

static void free_comparison(struct version_comparison *c)
{
    free(c->versions);
    krc_index_free(&c->names);
    krc_strbuf_free(&c->path);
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

static bool has_member_named(const struct krc_type *record, const char *name)
{
    const struct krc_type *member;
    KRC_EACH_TYPE (member, record)
        if (strcmp(member->name, name) == 0)
            return true;
    return false;
}

static bool are_aliases(const struct version_comparison *c, const struct krc_type *record,
                        const char *name, const char *other_name)
{
    return common_name(&c->names, record, name) == common_name(&c->names, record, other_name);
}

/*
 * A field of Protobuf may also have become repeated, which gives it other columns but not other data.  One
 * that the other version has under another number is not renamed: Kafka Connect numbers fields by their
 * positions.
 */
static bool is_same_field(const struct version_comparison *c, struct version_place own,
                          struct version_place other)
{
    const struct krc_type *a = own.type, *b = other.type;
    if (a->is_branch)
        return krc_is_same_record(a, b) || krc_is_same_record(item_of(a), item_of(b));
    if (strcmp(a->name, b->name) == 0)
        return a->number == b->number || a->number == 0 || b->number == 0;
    bool is_renamed =
        a->number != 0 && b->number != 0
            ? a->number == b->number && krc_common_kind(item_of(a), item_of(b)) != KRC_TYPE_NOTHING
            : strcasecmp(a->name, b->name) == 0 ||
                  are_aliases(c, own.outer->type, a->name, b->name) ||
                  are_aliases(c, other.outer->type, a->name, b->name);
    return is_renamed && !has_member_named(other.outer->type, a->name);
}

static bool is_on_a_path(struct version_place member)
{
    uint64_t entered = krc_drop_enter_type(member.cursor, member.set, member.type);
    krc_drop_leave(member.cursor, entered);
    return entered != 0 || member.type->is_branch;
}

static int compare_records(struct version_comparison *c, struct version_place own,
                           struct version_place other, krc_error *error)
{
    const struct version_place record = own, other_record = other;
    const size_t len = c->path.buffer.len;
    own.outer = &record;
    other.outer = &other_record;
    KRC_EACH_TYPE (other.type, other_record.type) {
        if (!is_on_a_path(other))
            continue;
        KRC_EACH_TYPE (own.type, record.type) {
            c->path.buffer.len = len;
            int rc = is_same_field(c, own, other) ? compare_members(c, own, other, error) : 0;
            if (rc != 0)
                return rc;
        }
    }
    return 0;
}

/* One of the types may have become a branch of the other.  No path names it as a branch. */
static int compare_with_union(struct version_comparison *c, struct version_place own,
                              struct version_place other, krc_error *error)
{
    struct version_place *plain = krc_is_union(own.type) ? &other : &own;
    struct krc_type branch = krc_as_branch(plain->type);
    branch.name = "";
    const struct krc_type alone = {.kind = KRC_TYPE_RECORD, .first = &branch};
    plain->type = &alone;
    return compare_records(c, own, other, error);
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
        int rc = compare_members(
            c, (struct version_place){&value, own.cursor, own.set, own.outer},
            (struct version_place){&other_value, other.cursor, other.set, other.outer}, error);
        if (rc != 0)
            return rc;
    }
    return 0;
}

/* A record that contains itself has its members only at its outermost place. */
static const struct krc_type *unfolded(const struct krc_type *type,
                                       const struct version_place *outer)
{
    if (type->kind != KRC_TYPE_JSON || type->record == NULL)
        return type;
    for (; outer != NULL; outer = outer->outer)
        if (outer->type->record != NULL && strcmp(outer->type->record, type->record) == 0)
            return outer->type;
    return type;
}

/* Returns 1 if it has found one. */
static int find_kept_field(struct version_comparison *c, struct version_place own,
                           struct version_place other, krc_error *error)
{
    for (; own.type->kind == KRC_TYPE_LIST; own.type = own.type->first)
        krc_build(&c->path, "[]");
    own.type = unfolded(own.type, own.outer);
    other.type = unfolded(item_of(other.type), other.outer);
    if (other.set != 0 && krc_is_union(own.type) != krc_is_union(other.type))
        return compare_with_union(c, own, other, error);
    if (other.set == 0 || own.type->kind != other.type->kind)
        return 0;
    return own.type->kind == KRC_TYPE_RECORD ? compare_records(c, own, other, error)
           : own.type->kind == KRC_TYPE_MAP  ? compare_maps(c, own, other, error)
                                             : 0;
}

static int add_compared_version(void *arg, enum krc_record_field,
                                const struct krc_writer_schema *schema, krc_error *error)
{
    struct version_comparison *c = arg;
    KRC_TRY(KRC_GROW(c->versions, c->count, error));
    c->versions[c->count++] = *schema;
    if (schema->describe != krc_describe_avro)
        return KRC_OK;
    KRC_AUTO(krc_described_free) struct krc_described version = {};
    KRC_TRY(krc_describe_schema(&version, schema, error));
    return join_aliases(&c->names, &version.root, error);
}

static int compare_with_version(struct version_comparison *c,
                                const struct krc_writer_schema *schema, krc_error *error)
{
    struct krc_drop_cursor own = {.paths = c->drops}, other = own;
    KRC_AUTO(krc_described_free) struct krc_described version = {};
    KRC_TRY(krc_describe_schema(&version, schema, error));
    c->path.buffer.len = 0;
    if (krc_is_other_record(c->own, &version.root))
        return 0;
    return find_kept_field(c, (struct version_place){c->own, &own, .set = c->drops->all},
                           (struct version_place){&version.root, &other, .set = c->drops->all},
                           error);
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
    /* A schema with all the paths can only be wrong if it also uses a listed name for another field.  That
     * is too rare to stop a run whose registry lists no versions. */
    bool is_suspect = lacks_a_path(r, &own);
    if (!is_suspect && schema->describe == krc_describe_json)
        return KRC_OK;
    KRC_AUTO(free_comparison)
    struct version_comparison c = {krc_field_decoder_drops(r->decoder, r->which), &own.root,
                                   .dropped_as = -1};
    KRC_TRY(join_aliases(&c.names, &own.root, error));
    int rc = krc_each_known_schema(r->decoder, r->which, place->topic, schema, is_suspect,
                                   add_compared_version, &c, error);
    for (size_t i = 0; rc == 0 && i < c.count; i++)
        rc = compare_with_version(&c, &c.versions[i], error);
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
