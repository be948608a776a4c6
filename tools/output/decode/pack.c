/*
 * Decodes binary numbers that are described by letters, as for kcat's -s.
 */
#include "output/decode/pack.h"

#define INTEGERS "bhiqBHIQ"
#define VALUES INTEGERS "fdcs"

bool krc_pack_is_valid(const char *letters)
{
    return letters[strspn(letters, VALUES "<>$ ")] == '\0' && strpbrk(letters, VALUES) != NULL;
}

static void decode_integer(struct krc_decoding *d, char letter, bool little_endian)
{
    static const char integers[] = INTEGERS;
    int at = (int)(strchr(integers, letter) - integers), len = 1 << at % 4;
    uint64_t bits = krc_decoding_take_fixed(d, len, little_endian);
    uint64_t sign = UINT64_C(1) << (8 * len - 1);
    if (at < 4)
        KRC_VISIT(d, INTEGER, .integer = (int64_t)((bits ^ sign) - sign));
    else
        KRC_VISIT(d, UNSIGNED, .integer = (int64_t)bits);
}

void krc_decode_pack(struct krc_decoding *d, const char *letters)
{
    bool is_list = strpbrk(strpbrk(letters, VALUES) + 1, VALUES) != NULL, little_endian = false;
    if (is_list)
        KRC_VISIT(d, LIST);
    for (const char *at = letters; *at != '\0'; at++) {
        if (*at == '<' || *at == '>')
            little_endian = *at == '<';
        else if (*at == 's')
            KRC_VISIT(d, STRING, .bytes = krc_decoding_take_rest(d));
        else if (*at == 'c')
            KRC_VISIT(d, STRING, .bytes = krc_decoding_take(d, 1));
        else if (*at == 'f' || *at == 'd')
            krc_visit_real(d, *at == 'f' ? 4 : 8, little_endian);
        else if (*at != '$' && *at != ' ')
            decode_integer(d, *at, little_endian);
    }
    if (is_list)
        KRC_VISIT(d, END_LIST);
}

void krc_describe_pack(const void *letters, struct krc_types *types, struct krc_type *type)
{
    static const enum krc_type_kind kinds[] = {KRC_TYPE_INT32,  KRC_TYPE_INT32,  KRC_TYPE_INT32,
                                               KRC_TYPE_INT64,  KRC_TYPE_INT32,  KRC_TYPE_INT32,
                                               KRC_TYPE_INT64,  KRC_TYPE_UINT64, KRC_TYPE_FLOAT,
                                               KRC_TYPE_DOUBLE, KRC_TYPE_STRING, KRC_TYPE_STRING};
    static const char values[] = VALUES;
    const char *first = strpbrk(letters, values);
    (void)types;
    type->kind =
        strpbrk(first + 1, values) != NULL ? KRC_TYPE_JSON : kinds[strchr(values, *first) - values];
}
