/*
 * Gives columns names that query engines accept and can tell apart.
 *
 * Sorting brings equal names together, and puts the field first that keeps its name.
 */
#include "output/schema/names.h"

#include <locale.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <wctype.h>
#ifdef __APPLE__
#include <xlocale.h>
#endif

#include "base/utf8.h"
#include "output/schema/match.h"

struct named_field {
    const char *name;   /* before it gets a number */
    const char *folded; /* for strcasecmp */
    struct krc_type *field;
    size_t position;
};

/* Returns the new name, a copy with room for a number; NULL: no memory. */
static char *begin_renaming(struct krc_types *types, struct krc_type *field)
{
    char *name = krc_arena_take(&types->arena, strlen(field->name) + sizeof "_-2147483648");
    types->has_failed |= name == NULL;
    if (name != NULL) {
        field->renamed_from = krc_field_name_of(field);
        field->name = memcpy(name, field->name, strlen(field->name));
    }
    return name;
}

/* Iceberg and fastparquet take a dot for nesting, and Delta refuses the others. */
static void replace_characters(struct krc_types *types, struct krc_type *field, bool is_portable)
{
    const uint8_t *name = (const uint8_t *)field->name;
    size_t len = strlen(field->name);
    char *copy = NULL;
    if (len == 0 && (copy = begin_renaming(types, field)) != NULL)
        *copy = '_';
    for (size_t at = 0, n; at < len; at += n > 0 ? n : 1) {
        n = name[at] < 0x80 ? 1 : krc_utf8_sequence(name + at, len - at);
        bool is_refused = n == 0 || (is_portable && strchr(". ,;{}()=\n\t", name[at]) != NULL);
        if (is_refused && (copy != NULL || (copy = begin_renaming(types, field)) != NULL))
            copy[at] = '_';
    }
}

static locale_t unicode_locale; /* 0: the system has none */

static void open_unicode_locale(void)
{
    unicode_locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
}

/* Spark also ignores the case of letters beyond ASCII, as Java's equalsIgnoreCase does. */
static const char *folded_name(struct krc_types *types, const char *name, bool is_portable)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    const uint8_t *text = (const uint8_t *)name;
    size_t len = strlen(name), ascii = 0;
    while (ascii < len && text[ascii] < 0x80)
        ascii++;
    if (!is_portable || ascii == len || pthread_once(&once, open_unicode_locale) != 0 ||
        unicode_locale == (locale_t)0)
        return name;
    char *folded = krc_arena_take(&types->arena, 2 * len + 1), *end = folded;
    types->has_failed |= folded == NULL;
    if (folded == NULL || types->has_failed) /* then the name may still be invalid */
        return name;
    for (size_t at = 0, n; at < len; at += n) {
        n = text[at] < 0x80 ? 1 : krc_utf8_sequence(text + at, len - at);
        wint_t upper = towupper_l((wint_t)krc_utf8_decode(text + at, n), unicode_locale);
        end += krc_utf8_encode(end, (uint32_t)towlower_l(upper, unicode_locale));
    }
    return folded;
}

static int compare_any_case(const void *a, const void *b)
{
    return strcasecmp(((const struct named_field *)a)->folded,
                      ((const struct named_field *)b)->folded);
}

static int claim_to_name(const struct krc_type *field)
{
    return 2 * field->is_stored + (field->renamed_from == NULL && field->variant_of == 0);
}

static int compare_claims(const void *one, const void *other)
{
    const struct named_field *a = one, *b = other;
    int order = compare_any_case(a, b);
    if (order == 0)
        order = claim_to_name(b->field) - claim_to_name(a->field);
    if (order == 0)
        order = strcmp(b->name, a->name);
    return order != 0 ? order : (a->position < b->position) - (a->position > b->position);
}

static void number_duplicates(struct krc_types *types, struct named_field *all, size_t count,
                              bool is_portable)
{
    qsort(all, count, sizeof *all, compare_claims);
    for (size_t i = 1, rank = 0; i < count; i++) {
        rank = compare_any_case(&all[i - 1], &all[i]) == 0 ? rank + 1 : 0;
        char *name = rank > 0 ? begin_renaming(types, all[i].field) : NULL;
        for (int number = (int)rank; name != NULL; number += KRC_TYPES_MAX /* beyond all ranks */) {
            sprintf(name + strlen(all[i].name), "_%d", number);
            struct named_field wanted = {.folded = folded_name(types, name, is_portable)};
            if (bsearch(&wanted, all, count, sizeof *all, compare_any_case) == NULL)
                break;
        }
    }
}

void krc_name_columns(struct krc_types *types, struct krc_type *type, bool is_portable)
{
    struct krc_type *member;
    size_t count = 0;
    KRC_EACH_TYPE (member, type)
        krc_name_columns(types, member, is_portable);
    if (type->kind != KRC_TYPE_RECORD)
        return;
    struct named_field *all = malloc(krc_count_types(type->first) * sizeof *all);
    if (all == NULL) {
        types->has_failed = true;
        return;
    }
    for (member = type->first; member != NULL; member = member->next, count++) {
        replace_characters(types, member, is_portable);
        all[count] = (struct named_field){
            member->name, folded_name(types, member->name, is_portable), member, count};
    }
    number_duplicates(types, all, count, is_portable);
    free(all);
}
