/*
 * Matches the fields of two versions of a type.
 *
 * Fields are matched in rounds, from the strongest evidence to the weakest, by binary search.
 */
#include "output/schema/match.h"

#include <stdlib.h>
#include <strings.h>

#include "base/vec.h"

size_t krc_count_types(const struct krc_type *first)
{
    size_t count = 0;
    for (; first != NULL; first = first->next)
        count++;
    return count;
}

/* ---- Types ----------------------------------------------------------------------------------- */

bool krc_is_same_record(const struct krc_type *a, const struct krc_type *b)
{
    const struct krc_type_alias of_a = {a->record, a->record_aliases};
    const struct krc_type_alias of_b = {b->record, b->record_aliases};
    for (const struct krc_type_alias *x = &of_a; x != NULL; x = x->next)
        for (const struct krc_type_alias *y = &of_b; y != NULL; y = y->next)
            if (strcmp(krc_short_name(x->name), krc_short_name(y->name)) == 0)
                return true;
    return false;
}

static bool is_any_record(const struct krc_type *type)
{
    return type->kind == KRC_TYPE_RECORD || type->json_fallback_reason >= KRC_NO_FIELDS;
}

bool krc_is_other_record(const struct krc_type *a, const struct krc_type *b)
{
    return is_any_record(a) && is_any_record(b) && !krc_has_branches(a) && !krc_has_branches(b) &&
           !krc_is_same_record(a, b);
}

/* `other` is of a later kind.  Only a decimal holds both signed numbers and those of a UINT64. */
static enum krc_type_kind common_with_integer(enum krc_type_kind kind, const struct krc_type *other)
{
    if (other->kind <= KRC_TYPE_INT64)
        return KRC_TYPE_INT64;
    if (other->kind == KRC_TYPE_UINT64)
        return kind == KRC_TYPE_UINT32 ? KRC_TYPE_UINT64 : KRC_TYPE_DECIMAL;
    if (other->kind <= KRC_TYPE_LOCAL_TIMESTAMP) {
        bool is_message = other->record != NULL && strchr(other->record, '.') != NULL;
        bool is_short =
            other->kind == KRC_TYPE_DATE || (other->kind == KRC_TYPE_TIME && other->scale == 3);
        return is_message ? KRC_TYPE_NOTHING : is_short ? kind : KRC_TYPE_INT64;
    }
    if (other->kind <= KRC_TYPE_DOUBLE)
        return KRC_TYPE_DOUBLE;
    return other->kind == KRC_TYPE_DECIMAL && other->scale == 0 ? other->kind : KRC_TYPE_NOTHING;
}

enum krc_type_kind krc_common_kind(const struct krc_type *a, const struct krc_type *b)
{
    if (a->kind > b->kind)
        return krc_common_kind(b, a);
    if (a->kind == b->kind)
        return a->kind;
    if (a->kind >= KRC_TYPE_INT32 && a->kind <= KRC_TYPE_UINT64)
        return common_with_integer(a->kind, b);
    if (is_any_record(a) && is_any_record(b))
        return KRC_TYPE_RECORD;
    bool is_text = a->kind == KRC_TYPE_UUID || a->kind == KRC_TYPE_STRING;
    bool is_held = (b->kind == KRC_TYPE_DOUBLE && a->kind == KRC_TYPE_FLOAT) ||
                   (b->kind == KRC_TYPE_STRING && (is_text || a->kind == KRC_TYPE_DECIMAL)) ||
                   (b->kind == KRC_TYPE_BYTES && is_text);
    return is_held ? b->kind : KRC_TYPE_NOTHING;
}

bool krc_has_same_unit(const struct krc_type *a, const struct krc_type *b)
{
    return krc_is_temporal(a) == krc_is_temporal(b) &&
           strcmp(a->unit != NULL ? a->unit : "", b->unit != NULL ? b->unit : "") == 0;
}

struct krc_type krc_as_branch(const struct krc_type *type)
{
    return (struct krc_type){type->record != NULL ? type->record : "",
                             type->kind,
                             type->scale,
                             type->record,
                             type->first,
                             .is_branch = true,
                             .precision = type->precision,
                             .aliases = type->record_aliases,
                             .record_aliases = type->record_aliases,
                             .json_fallback_reason = type->json_fallback_reason,
                             .has_mixed_units = type->has_mixed_units,
                             .is_of_connect = type->is_of_connect,
                             .unit = type->unit};
}

bool krc_has_branches(const struct krc_type *type)
{
    const struct krc_type *member;
    KRC_EACH_TYPE (member, type)
        if (member->is_branch)
            return true;
    return false;
}

bool krc_holds_branch(const struct krc_type *type, const struct krc_type *branch)
{
    enum krc_type_kind kind = krc_common_kind(type, branch);
    return !krc_is_union(type) && kind != KRC_TYPE_NOTHING &&
           (kind != KRC_TYPE_RECORD || krc_is_same_record(type, branch));
}

/* ---- Fields ---------------------------------------------------------------------------------- */

enum match_round { BY_NUMBER, BY_NAME, BY_FORMER_NAME, BY_ALIAS, BY_ANY_CASE };

/* A member has one for its number, its name, and each alias. */
struct member_key {
    int32_t number;
    const char *name;
    struct krc_field_match match;
};

struct matching {
    struct member_key *keys; /* NULL: they are only counted */
    size_t count;
    bool *is_taken;
};

static int order_of_keys(const void *left, const void *right)
{
    const struct member_key *a = left, *b = right;
    return a->number != b->number ? (a->number > b->number) - (a->number < b->number)
                                  : strcasecmp(a->name, b->name);
}

static int compare_member_keys(const void *one, const void *other)
{
    const struct member_key *a = one, *b = other;
    int order = order_of_keys(a, b);
    return order != 0 ? order
                      : (a->match.index > b->match.index) - (a->match.index < b->match.index);
}

static struct member_key key_of_name(const struct krc_type *field, const char *name)
{
    return (struct member_key){.name = field->is_branch ? krc_short_name(name) : name};
}

static void add_member_key(struct matching *m, struct member_key key, struct krc_field_match match)
{
    key.match = match;
    if (m->keys != NULL)
        m->keys[m->count] = key;
    m->count++;
}

static void list_member_keys(struct matching *m, const struct krc_type *record)
{
    m->count = 0;
    for (struct krc_field_match at = {record->first, 0}; at.member != NULL;
         at.member = at.member->next, at.index++) {
        const struct krc_type_alias names = {krc_field_name_of(at.member), at.member->aliases};
        if (at.member->variant_of != 0)
            continue;
        if (at.member->number != 0)
            add_member_key(m, (struct member_key){at.member->number, .name = ""}, at);
        for (const struct krc_type_alias *alias = &names; alias != NULL; alias = alias->next)
            add_member_key(m, key_of_name(at.member, alias->name), at);
    }
}

static bool has_same_name(const struct krc_type *a, const struct krc_type *b)
{
    return strcmp(krc_field_name_of(a), krc_field_name_of(b)) == 0;
}

/* A number that comes back with another name and another type is a new field. */
static bool is_evidence(enum match_round round, const struct member_key *key,
                        const struct krc_type *field, const char *name)
{
    const struct krc_type *member = key->match.member;
    if (round == BY_NUMBER)
        return has_same_name(member, field) || krc_common_kind(member, field) != KRC_TYPE_NOTHING;
    if (member->is_branch != field->is_branch || (member->number != 0 && field->number != 0))
        return false;
    return round == BY_NAME ? has_same_name(member, field)
                            : round == BY_ANY_CASE || strcmp(key->name, name) == 0;
}

static struct krc_field_match claim_member(struct matching *m, enum match_round round,
                                           const struct krc_type *field, struct member_key wanted)
{
    size_t low = krc_count_before(&wanted, m->keys, m->count, sizeof *m->keys, order_of_keys);
    for (; low < m->count && order_of_keys(&m->keys[low], &wanted) == 0; low++) {
        const struct member_key *key = &m->keys[low];
        if (!m->is_taken[key->match.index] && is_evidence(round, key, field, wanted.name)) {
            m->is_taken[key->match.index] = true;
            return key->match;
        }
    }
    return (struct krc_field_match){0};
}

static struct krc_field_match match_field(struct matching *m, enum match_round round,
                                          const struct krc_type *field)
{
    struct krc_field_match match = {0};
    if (field->variant_of != 0 || (round == BY_NUMBER && field->number == 0))
        return match;
    if (round == BY_NUMBER)
        return claim_member(m, round, field, (struct member_key){field->number, .name = ""});
    if (round != BY_ALIAS)
        return claim_member(m, round, field, key_of_name(field, krc_field_name_of(field)));
    for (const struct krc_type_alias *a = field->aliases; a != NULL && match.member == NULL;
         a = a->next)
        match = claim_member(m, round, field, key_of_name(field, a->name));
    return match;
}

/* The usual case needs no search. */
static bool match_in_order(struct krc_type *member, const struct krc_type *field,
                           struct krc_field_match *matches)
{
    for (size_t i = 0; field != NULL; field = field->next, member = member->next, i++) {
        if (member == NULL || member->number != field->number || member->variant_of != 0 ||
            field->variant_of != 0 || member->is_branch != field->is_branch ||
            !has_same_name(member, field))
            return false;
        matches[i] = (struct krc_field_match){member, i};
    }
    return true;
}

struct krc_field_match *krc_match_fields(const struct krc_type *record,
                                         const struct krc_type *fields)
{
    struct matching m = {0};
    struct krc_field_match *matches = calloc(krc_count_types(fields) + 1, sizeof *matches);
    if (matches == NULL || match_in_order(record->first, fields, matches))
        return matches;
    list_member_keys(&m, record);
    if ((m.keys = calloc(m.count + 1, sizeof *m.keys + sizeof *m.is_taken)) == NULL) {
        free(matches);
        return NULL;
    }
    m.is_taken = (bool *)(m.keys + m.count);
    list_member_keys(&m, record);
    qsort(m.keys, m.count, sizeof *m.keys, compare_member_keys);
    for (enum match_round round = BY_NUMBER; round <= BY_ANY_CASE; round++) {
        struct krc_field_match *match = matches;
        for (const struct krc_type *field = fields; field != NULL; field = field->next, match++)
            if (round == BY_NUMBER || match->member == NULL)
                *match = match_field(&m, round, field);
    }
    free(m.keys);
    return matches;
}
