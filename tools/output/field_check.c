/*
 * Collects what records and schemas show about a list of paths, and judges it.
 */
#include "output/field_check.h"

#include <stdio.h>

#include "output/decode/path_types.h"
#include "util/cleanup.h"

#define ESCAPE "-X record.filter.check.paths=false"

void krc_field_check_close(struct krc_field_check *c)
{
    krc_flat_object_free(&c->object);
}

/* A whole key or value needs no proof. */
static uint64_t unproven_paths(const struct krc_field_check *c)
{
    uint64_t unproven = c->expected & ~c->sightings.present & ~c->declared;
    KRC_EACH_PATH (i, unproven)
        if (c->paths->list[i].count == 0)
            unproven &= ~KRC_PATH_BIT(i);
    return unproven;
}

/* A null on the way to a field says nothing against its path. */
static uint64_t doubted_paths(const struct krc_field_check *c)
{
    return unproven_paths(c) & (c->sightings.absent | c->undeclared);
}

uint64_t krc_field_check_untested(const struct krc_field_check *c)
{
    uint64_t untested = unproven_paths(c);
    KRC_KEY_AND_VALUE (which)
        if (c->has_readable[which])
            untested &= ~c->paths->of_root[which];
    return untested;
}

static uint64_t stars_without_schema(const struct krc_field_check *c)
{
    return c->needs_schemas ? c->paths->stars & ~c->with_members : 0;
}

/* ---- Schemas --------------------------------------------------------------------------------- */

struct declaration {
    bool is_allowed, is_declared, has_members;
};

static void note_declaration(void *arg, const struct krc_type *type, bool is_declared)
{
    struct declaration *d = arg;
    d->is_allowed = true;
    d->is_declared |= is_declared;
    d->has_members |= is_declared && type->kind == KRC_TYPE_RECORD;
}

static int add_schema(void *arg, enum krc_record_field which,
                      const struct krc_writer_schema *schema, krc_error *error)
{
    struct krc_field_check *c = arg;
    KRC_AUTO(krc_described_free) struct krc_described types = {};
    KRC_TRY(krc_describe_schema(&types, schema, error));
    KRC_EACH_PATH (i, c->expected & c->paths->of_root[which]) {
        struct declaration d = {};
        krc_each_type_at(&types, &c->paths->list[i], note_declaration, &d);
        c->declared |= d.is_declared ? KRC_PATH_BIT(i) : 0;
        c->undeclared |= !d.is_allowed ? KRC_PATH_BIT(i) : 0;
        c->with_members |= d.has_members ? KRC_PATH_BIT(i) : 0;
    }
    return (unproven_paths(c) | stars_without_schema(c)) == 0;
}

int krc_field_check_versions(struct krc_field_check *c, struct krc_field_decoder *decoder,
                             const char *topic, krc_error *error)
{
    KRC_KEY_AND_VALUE (which)
        if (((unproven_paths(c) | stars_without_schema(c)) & c->paths->of_root[which]) != 0)
            KRC_TRY(krc_each_known_schema(decoder, which, topic, &c->latest[which], false,
                                          add_schema, c, error));
    return KRC_OK;
}

/* ---- Records --------------------------------------------------------------------------------- */

/* In Parquet, a star stands only for the members that the record's schema declares. */
static bool is_member_declared(const struct krc_described *schema, const struct krc_path *star,
                               struct krc_bytes name)
{
    struct krc_path_step steps[KRC_PATH_STEPS_MAX + 1];
    struct declaration d = {};
    for (int i = 0; i < star->count; i++)
        steps[i] = star->steps[i];
    steps[star->count] = (struct krc_path_step){name, KRC_STEP_MEMBER};
    krc_each_type_at(schema, &(struct krc_path){.count = star->count + 1, .steps = steps},
                     note_declaration, &d);
    return d.is_declared;
}

/* The sample still has its dropped fields.  A member that another column shares only with such a field
 * does not clash. */
static int look_for_clash(struct krc_field_check *c, struct krc_field_finder *finder,
                          krc_error *error)
{
    const struct krc_column_list *list = c->columns;
    struct krc_flat_object *o = &c->object;
    size_t kept = 0;
    int clashes = krc_flat_object_fill(o, list, finder, error);
    if (clashes <= 0)
        return clashes;
    KRC_AUTO(krc_described_free) struct krc_described key = {}, value = {};
    KRC_TRY(krc_describe_schema(&key, &finder->found.parts[KRC_RECORD_KEY].schema, error));
    KRC_TRY(krc_describe_schema(&value, &finder->found.parts[KRC_RECORD_VALUE].schema, error));
    for (const struct krc_flat_name *n = o->names; n < o->names + o->count; n++) {
        const struct krc_bytes name = n->first_name.data != NULL ? n->first_name : n->name;
        const struct krc_path *path = krc_path_of_column(list, n->of);
        if (!n->is_member ||
            (krc_drops_find(list->drops, path, &name) == NULL &&
             (!c->needs_schemas ||
              is_member_declared(path->root == KRC_PATH_KEY ? &key : &value, path, name))))
            o->names[kept++] = (struct krc_flat_name){name, n->of, .is_member = n->is_member};
    }
    KRC_TRY(krc_rename_clashes(list, o->names, kept, &o->arena, error));
    for (const struct krc_flat_name *n = o->names; n < o->names + kept; n++)
        if (n->clashes)
            (void)krc_fail(&c->clash, KRC_E_INVALID,
                           "two columns of " KRC_COLUMNS_FLAG
                           " have the name \"%.*s\", which is also "
                           "a member of %.150s: give the other one a name, as in NAME=PATH, or "
                           "remove the member with --drop",
                           (int)krc_least((int64_t)n->first_name.len, 100),
                           (const char *)n->first_name.data, krc_path_of_column(list, n->of)->text);
    return KRC_OK;
}

static int add_field_of_record(struct krc_field_check *c, struct krc_field_finder *finder, int path,
                               krc_error *error)
{
    int state = krc_finder_find(finder, path, error);
    KRC_TRY(state);
    const struct krc_path *p = &c->paths->list[path];
    krc_sightings_add(&c->sightings, finder, path);
    c->with_value |= state == KRC_FIELD_HAS_VALUE ? KRC_PATH_BIT(path) : 0;
    if (p->root > KRC_PATH_VALUE)
        return KRC_OK;
    enum krc_record_field which = (enum krc_record_field)p->root;
    bool needs_reading = p->count > 0 || p->has_star ||
                         (c->columns != NULL && krc_is_searched_decoded(finder->decoder, which));
    if (!needs_reading ||
        (which == KRC_RECORD_KEY ? finder->record->key : finder->record->value).data == NULL)
        return KRC_OK;
    if (state == KRC_FIELD_IS_UNREADABLE)
        snprintf(c->why_unreadable[which], sizeof c->why_unreadable[which], "%s",
                 krc_finder_reason(finder, which));
    c->has_readable[which] |= state != KRC_FIELD_IS_UNREADABLE;
    const struct krc_writer_schema *schema = &finder->found.parts[which].schema;
    if (schema->self == NULL || schema->self == c->latest[which].self)
        return KRC_OK;
    KRC_TRY(add_schema(c, which, schema, error));
    if (!schema->is_temporary)
        c->latest[which] = *schema;
    return KRC_OK;
}

int krc_field_check_record(struct krc_field_check *c, struct krc_field_finder *finder,
                           bool is_written, krc_error *error)
{
    KRC_EACH_PATH (i, c->expected)
        KRC_TRY(add_field_of_record(c, finder, (int)i, error));
    return is_written && c->paths->stars != 0 && c->clash.code == KRC_OK
               ? look_for_clash(c, finder, error)
               : KRC_OK;
}

/* ---- Verdicts -------------------------------------------------------------------------------- */

static bool is_blind_to(const struct krc_field_check *c, enum krc_record_field which)
{
    return c->why_unreadable[which][0] != '\0' && !c->has_readable[which];
}

static bool is_blind(const struct krc_field_check *c)
{
    return is_blind_to(c, KRC_RECORD_KEY) || is_blind_to(c, KRC_RECORD_VALUE);
}

bool krc_field_check_is_proven(const struct krc_field_check *c)
{
    return unproven_paths(c) == 0;
}

bool krc_field_check_is_settled(const struct krc_field_check *c)
{
    return (c->columns == NULL ? unproven_paths(c) : doubted_paths(c)) == 0 && !is_blind(c);
}

bool krc_field_check_needs_all_records(const struct krc_field_check *c)
{
    return doubted_paths(c) != 0 && !is_blind(c);
}

int krc_field_check_refuse(const struct krc_field_check *c, krc_error *error)
{
    const char *flag = c->columns != NULL ? "--columns" : "--drop";
    KRC_KEY_AND_VALUE (which)
        if (is_blind_to(c, which))
            return krc_fail(
                error, KRC_E_INVALID,
                "none of the sampled %ss can be decoded (%s), so %s would keep nothing of "
                "them: check their type in --decode; if only later records can be "
                "decoded, add " ESCAPE,
                which == KRC_RECORD_KEY ? "key" : "value", c->why_unreadable[which], flag);
    KRC_EACH_PATH (i, doubted_paths(c))
        return krc_fail(
            error, KRC_E_INVALID,
            "no record and no schema has the path %.200s of %s: check its spelling, and "
            "write [] after an array; krc read -J -c 1 shows a record; if the path is "
            "right, add " ESCAPE,
            c->paths->list[i].text, flag);
    KRC_EACH_PATH (i, stars_without_schema(c) & c->with_value)
        return krc_fail(
            error, KRC_E_INVALID,
            "%.200s needs a schema in Parquet, and no schema declares its members: give "
            "JSON one with --decode json:FILE, list the fields in --columns, or use "
            "--format jsonl",
            c->paths->list[i].text);
    return krc_return(c->clash.code, &c->clash, error);
}
