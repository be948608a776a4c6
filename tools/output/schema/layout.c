/*
 * Builds, prints and parses a layout: the types of a topic's key and value columns.
 *
 * The text of a layout has two lines: the type of keys, and that of values.  If it has variants, which
 * earlier releases would take for fields, a line with the format's number comes first.
 */
#include "output/schema/layout.h"

#include "output/schema/match.h"
#include "output/schema/merge.h"
#include "output/schema/names.h"
#include "output/schema/text.h"
#include "output/schema/variants.h"
#include "util/cleanup.h"

enum { FORMAT_WITH_VARIANTS = 2 };

static void clear_side(struct krc_layout_side *side)
{
    krc_arena_free(&side->types.arena);
    *side = (struct krc_layout_side){.types.has_failed = side->types.has_failed};
}

void krc_layout_free(struct krc_layout *layout)
{
    KRC_KEY_AND_VALUE (which)
        clear_side(&layout->sides[which]);
}

static struct krc_layout_side side_of(const struct krc_writer_schema *schema)
{
    struct krc_layout_side side = {0};
    if (schema->self != NULL)
        schema->describe(schema->self, &side.types, &side.type);
    return side;
}

/* Frees a side that was made for the sake of `owner`. */
static void drop_side(struct krc_layout_side *owner, struct krc_layout_side *side)
{
    owner->types.has_failed |= side->types.has_failed;
    clear_side(side);
}

/* Merges `other` if it is a version of the type `family`, and frees it.  True: they conflict. */
static bool absorb(struct krc_layout_side *side, struct krc_layout_side other,
                   const struct krc_type *family, enum krc_merge_mode mode)
{
    bool conflicts = other.type.kind != KRC_TYPE_NOTHING &&
                     !krc_is_other_record(family, &other.type) &&
                     krc_type_merge(&side->types, &side->type, &other.type, mode);
    drop_side(side, &other);
    return conflicts;
}

/* ---- Texts ----------------------------------------------------------------------------------- */

static int add_stored_side(struct krc_layout_side *side, const struct krc_json *json,
                           krc_error *error)
{
    struct krc_layout_side stored = {0};
    struct krc_type_marks marks;
    if (!krc_type_parse(&stored.types, &stored.type, &marks, json)) {
        clear_side(&stored);
        return stored.types.has_failed ? krc_fail_nomem(error, sizeof stored)
                                       : krc_fail(error, KRC_E_CORRUPT, "a type is not valid");
    }
    stored.has_units = marks.has_units;
    stored.is_settled = !marks.is_provisional && stored.type.kind != KRC_TYPE_NOTHING;
    if (side->type.kind == KRC_TYPE_NOTHING || (stored.is_settled && !side->is_settled)) {
        drop_side(&stored, side);
        *side = stored;
    } else if (stored.is_settled) {
        side->has_units &= stored.has_units;
        (void)absorb(side, stored, &side->type, KRC_MERGE_EXTEND);
    } else {
        clear_side(&stored);
    }
    return KRC_OK;
}

static int add_stored_sides(struct krc_layout *layout, const struct krc_json *line,
                            krc_error *error)
{
    int64_t format = krc_json_natural(line, INT32_MAX);
    if (format > FORMAT_WITH_VARIANTS)
        return krc_fail(error, KRC_E_UNSUPPORTED,
                        "a newer krc has stored the columns, in format %d; upgrade krc",
                        (int)format);
    if (format == FORMAT_WITH_VARIANTS)
        line = line->next;
    KRC_TRY(add_stored_side(&layout->sides[KRC_RECORD_KEY], line, error));
    return add_stored_side(&layout->sides[KRC_RECORD_VALUE], line->next, error);
}

int krc_layout_add_text(struct krc_layout *layout, const char *text, krc_error *error)
{
    KRC_AUTO_PTR(krc_json_free) struct krc_json *json = NULL;
    KRC_TRY(krc_json_parse_sequence(&json, krc_bytes_of(text), error));
    return add_stored_sides(layout, json->first, error);
}

int krc_layout_print(const struct krc_layout *layout, struct krc_strbuf *text, krc_error *error)
{
    if (krc_has_variants(&layout->sides[KRC_RECORD_KEY].type) ||
        krc_has_variants(&layout->sides[KRC_RECORD_VALUE].type))
        krc_build(text, "%d\n", FORMAT_WITH_VARIANTS);
    KRC_KEY_AND_VALUE (which) {
        const struct krc_layout_side *side = &layout->sides[which];
        krc_type_print(&side->type, (struct krc_type_marks){!side->is_settled, side->has_units},
                       text);
        krc_build(text, "\n");
    }
    return krc_strbuf_check(text, error);
}

/* ---- Schemas --------------------------------------------------------------------------------- */

static struct krc_layout_side side_of_version(const struct krc_versions *versions, size_t index,
                                              const char *record)
{
    struct krc_writer_schema schema = krc_version_at(versions, index, record);
    return side_of(&schema);
}

/* Collects the names that a record has had in all versions.  An alias may link just two neighbours, so
 * this goes forth and back. */
static void trace_renames(struct krc_layout_side *family, const struct krc_versions *v)
{
    for (size_t i = 0; i < 2 * v->count; i++) {
        struct krc_layout_side version =
            side_of_version(v, i < v->count ? i : 2 * v->count - 1 - i, family->type.record);
        const struct krc_type_alias names = {version.type.record, version.type.record_aliases};
        if (names.name != NULL && krc_is_same_record(&family->type, &version.type))
            for (const struct krc_type_alias *alias = &names; alias != NULL; alias = alias->next)
                krc_types_add_alias(&family->types, &family->type.record_aliases, alias->name);
        drop_side(family, &version);
    }
}

/* The newest has the last word if types are taken over, and else the first. */
static void absorb_versions(struct krc_layout_side *side, const struct krc_versions *v,
                            const struct krc_type *family, enum krc_merge_mode mode)
{
    for (; v != NULL; v = v->next)
        for (size_t i = 0; i < v->count; i++) {
            size_t index = mode == KRC_MERGE_RESHAPE ? i : v->count - 1 - i;
            (void)absorb(side, side_of_version(v, index, family->record), family, mode);
        }
}

static void absorb_used(struct krc_layout_side *side, const struct krc_writer_schema *anchor,
                        const struct krc_census *used, const struct krc_type *family,
                        enum krc_merge_mode mode)
{
    for (size_t i = 0; i < used->count; i++)
        if (used->seen[i].schema.self != anchor->self)
            (void)absorb(side, side_of(&used->seen[i].schema), family, mode);
    (void)absorb(side, side_of(anchor), family, mode);
}

struct seed {
    struct krc_known_schemas known;
    struct krc_writer_schema anchor;
    enum { USED_VERSIONS_DECIDE, NEWEST_VERSION_DECIDES } rule;
};

static bool decides(const struct seed *s, const struct krc_writer_schema *version)
{
    return version->self == s->anchor.self || krc_census_has(s->known.census, version) ||
           (s->known.elsewhere != NULL && krc_census_has(s->known.elsewhere, version));
}

/* Takes back the names and types that unused versions have changed.  Those that are not listed go first. */
static void reclaim(struct krc_layout_side *side, const struct seed *s,
                    const struct krc_type *family)
{
    absorb_used(side, &s->anchor, s->known.census, family, KRC_MERGE_RECLAIM);
    for (const struct krc_versions *v = s->known.versions; v != NULL; v = v->next)
        for (size_t i = 0; i < v->count; i++) {
            struct krc_writer_schema version = krc_version_at(v, i, family->record);
            if (decides(s, &version))
                (void)absorb(side, side_of(&version), family, KRC_MERGE_RECLAIM);
        }
}

/* The versions give the fields their names and their order, the used ones give them their types, and
 * the others widen those.  If all can do so without loss, it does not matter which are used. */
static void seed_side(struct krc_layout_side *side, const struct seed *s)
{
    const struct krc_versions *versions = s->known.versions;
    struct krc_layout_side family = {0};
    clear_side(side);
    (void)absorb(&family, side_of(&s->anchor), &family.type, KRC_MERGE_EXTEND);
    for (const struct krc_versions *v = versions; v != NULL; v = v->next)
        trace_renames(&family, v);
    absorb_versions(side, versions, &family.type, KRC_MERGE_RESHAPE);
    if (side->type.kind != KRC_TYPE_NOTHING) {
        if (s->rule != NEWEST_VERSION_DECIDES)
            reclaim(side, s, &family.type);
        absorb_used(side, &s->anchor, s->known.census, &family.type, KRC_MERGE_PREVAIL);
        absorb_used(side, &s->anchor, s->known.census, &family.type, KRC_MERGE_UNITE);
        absorb_versions(side, versions, &family.type, KRC_MERGE_LOSSLESS);
    }
    if (side->types.is_full) /* the room is for fields that records have */
        clear_side(side);
    if (side->type.kind == KRC_TYPE_NOTHING)
        (void)absorb(side, side_of(&s->anchor), &family.type, KRC_MERGE_EXTEND);
    drop_side(side, &family);
}

static bool needs_seed(const struct krc_layout_side *side, const struct krc_known_schemas *known)
{
    if (known->census->count > 0)
        return !side->is_settled;
    return side->type.kind == KRC_TYPE_NOTHING && known->versions->count > 0;
}

/* The portable form follows the registry, whatever records use.  Without any record, so does the other. */
static struct seed seed_of(const struct krc_layout *layout, const struct krc_known_schemas *known)
{
    struct seed s = {*known,
                     .rule = layout->is_portable ? NEWEST_VERSION_DECIDES : USED_VERSIONS_DECIDE};
    s.anchor = known->census->count > 0
                   ? *krc_census_most_frequent(known->census)
                   : krc_version_at(known->versions, known->versions->count - 1, NULL);
    return s;
}

static bool is_of_connect(const struct krc_type *type)
{
    const struct krc_type *member;
    KRC_EACH_TYPE (member, type)
        if (is_of_connect(member))
            return true;
    return type->is_of_connect;
}

/* Avro's and Protobuf's own rules promote a type even if that costs digits.  A database's ALTER TABLE,
 * which Connect reports, has no such rules. */
static void extend_side(struct krc_layout_side *side, const struct krc_writer_schema *schema,
                        bool has_files)
{
    struct krc_layout_side version = side_of(schema);
    bool has_units = is_of_connect(&version.type);
    side->has_units |= has_units;
    (void)absorb(side, version, &side->type,
                 has_files && has_units ? KRC_MERGE_EXACT : KRC_MERGE_EXTEND);
}

static void add_variants_for(struct krc_layout_side *side, const struct krc_writer_schema *schema,
                             bool is_portable)
{
    struct krc_layout_side version = side_of(schema);
    if (!krc_is_other_record(&side->type, &version.type))
        krc_add_variants(&side->types, &side->type, &version.type, is_portable);
    drop_side(side, &version);
}

/* Which variants are needed is known only when all columns have their final types. */
static void add_used(struct krc_layout_side *side, const struct krc_known_schemas *known,
                     bool has_files, bool is_portable)
{
    const struct krc_census *const all[] = {known->census, known->elsewhere, NULL};
    for (const struct krc_census *const *c = all; *c != NULL; c++)
        for (size_t i = 0; i < (*c)->count; i++)
            extend_side(side, &(*c)->seen[i].schema, has_files);
    for (const struct krc_census *const *c = all; *c != NULL; c++)
        for (size_t i = 0; i < (*c)->count; i++)
            add_variants_for(side, &(*c)->seen[i].schema, is_portable);
}

void krc_layout_add(struct krc_layout *layout, enum krc_record_field which,
                    const struct krc_known_schemas *known)
{
    struct krc_layout_side *side = &layout->sides[which];
    struct krc_known_schemas used = *known;
    bool has_files = side->is_settled;
    if (used.census->count == 0 && used.elsewhere != NULL)
        used.census = used.elsewhere;
    if (needs_seed(side, &used)) {
        struct seed s = seed_of(layout, &used);
        seed_side(side, &s);
        side->is_settled = used.census->count > 0;
    }
    add_used(side, &used, has_files, layout->is_portable);
}

/* ---- Whether it matters which versions are used ---------------------------------------------- */

/* False: one is of another type, or there is no memory. */
static bool list_unused(struct krc_layout_side *owner, const struct seed *s,
                        struct krc_census *unused)
{
    struct krc_layout_side usual = side_of(&s->anchor);
    const struct krc_versions *v = s->known.versions;
    bool ok = true;
    for (size_t i = 0; ok && i < v->count; i++) {
        struct krc_schema_count one = {krc_version_at(v, i, usual.type.record), 1};
        if (krc_census_has(s->known.census, &one.schema))
            continue;
        struct krc_layout_side version = side_of(&one.schema);
        ok = !krc_is_other_record(&usual.type, &version.type) &&
             (one.schema.self == NULL || krc_census_add(unused, one, NULL) >= 0);
        drop_side(owner, &version);
    }
    drop_side(owner, &usual);
    return ok;
}

static void print_seeded(struct krc_layout_side *owner, const struct seed *s, bool is_portable,
                         struct krc_strbuf *text)
{
    struct krc_layout_side side = {0};
    seed_side(&side, s);
    add_used(&side, &s->known, false, is_portable);
    krc_name_columns(&side.types, &side.type, false);
    krc_type_print(&side.type, (struct krc_type_marks){0}, text);
    side.types.has_failed |= text->has_failed;
    drop_side(owner, &side);
}

bool krc_layout_depends_on_use(struct krc_layout *layout, enum krc_record_field which,
                               const struct krc_known_schemas *known)
{
    struct krc_layout_side *side = &layout->sides[which];
    struct krc_strbuf by_few = {0}, by_all = {0};
    struct krc_census unused[2] = {0};
    if (known->versions->count == 0 || !needs_seed(side, known))
        return false;
    if (known->census->count == 0)
        return known->versions->count > 1;
    struct seed s = seed_of(layout, known);
    bool differs = !list_unused(side, &s, unused);
    if (!differs && unused->count > 0) {
        print_seeded(side, &s, layout->is_portable, &by_few);
        s.known.elsewhere = unused;
        print_seeded(side, &s, layout->is_portable, &by_all);
        differs = strcmp(krc_built(&by_few), krc_built(&by_all)) != 0;
    }
    krc_census_clear(unused);
    krc_strbuf_free(&by_few);
    krc_strbuf_free(&by_all);
    return differs;
}

/* ---- A side that has files ------------------------------------------------------------------- */

bool krc_layout_lacks_units(struct krc_layout *layout, enum krc_record_field which,
                            const struct krc_census *census)
{
    struct krc_layout_side *side = &layout->sides[which];
    bool lacks = false;
    for (size_t i = 0; side->is_settled && !side->has_units && !lacks && i < census->count; i++) {
        struct krc_layout_side version = side_of(&census->seen[i].schema);
        lacks = is_of_connect(&version.type);
        drop_side(side, &version);
    }
    return lacks;
}

void krc_layout_add_units(struct krc_layout *layout, enum krc_record_field which,
                          const struct krc_census *written, const struct krc_census *next)
{
    struct krc_layout_side *side = &layout->sides[which];
    for (size_t i = written->count; i-- > 0;)
        (void)absorb(side, side_of(&written->seen[i].schema), &side->type, KRC_MERGE_WRITTEN_UNITS);
    for (size_t i = 0; i < next->count; i++)
        (void)absorb(side, side_of(&next->seen[i].schema), &side->type, KRC_MERGE_UNITS);
}

void krc_layout_reconsider(struct krc_layout *layout, enum krc_record_field which,
                           const struct krc_census *census)
{
    struct krc_layout_side *side = &layout->sides[which];
    if (census->count == 0 || !side->is_settled)
        return;
    struct krc_layout_side usual = side_of(krc_census_most_frequent(census));
    bool is_other = krc_is_other_record(&side->type, &usual.type);
    side->is_settled = !absorb(side, usual, &side->type, KRC_MERGE_EXTEND) && !is_other;
}

bool krc_layout_is_foreign(struct krc_layout *layout, enum krc_record_field which,
                           const struct krc_census *census)
{
    struct krc_layout_side *side = &layout->sides[which];
    if (census->count == 0 || !side->is_settled || krc_has_branches(&side->type))
        return false;
    struct krc_layout_side usual = side_of(krc_census_most_frequent(census));
    bool is_foreign = !krc_is_union(&usual.type) &&
                      (krc_is_other_record(&side->type, &usual.type) ||
                       krc_common_kind(&side->type, &usual.type) == KRC_TYPE_NOTHING);
    drop_side(side, &usual);
    return is_foreign;
}

int krc_layout_finish(struct krc_layout *layout, krc_error *error)
{
    KRC_KEY_AND_VALUE (which) {
        struct krc_layout_side *side = &layout->sides[which];
        struct krc_writer_schema schema;
        if (layout->decoder != NULL && krc_field_decoder_has_fixed_schema(layout->decoder, which))
            clear_side(side); /* the file may have changed since the layout was stored */
        if (!krc_field_decoder_decodes(layout->decoder, which, &schema))
            side->type = (struct krc_type){.kind = KRC_TYPE_BYTES};
        else if (side->type.kind == KRC_TYPE_NOTHING)
            (void)absorb(side, side_of(&schema), &side->type, KRC_MERGE_EXTEND);
        krc_name_columns(&side->types, &side->type, layout->is_portable);
        if (side->types.has_failed)
            return krc_fail_nomem(error, sizeof side->type);
    }
    return KRC_OK;
}
