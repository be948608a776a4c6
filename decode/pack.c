/*
 * Binary numbers.
 */
#include "decode/pack.h"

#define INTEGERS "bhiqBHIQ"
#define VALUES INTEGERS "fdcs"

bool krc_pack_is_valid(const char *letters)
{
    return letters[strspn(letters, VALUES "<>$ ")] == '\0' && strpbrk(letters, VALUES) != NULL;
}

static void print_integer(struct krc_printer *p, char letter, bool little_endian)
{
    static const char integers[] = INTEGERS;
    int at = (int)(strchr(integers, letter) - integers), len = 1 << at % 4;
    uint64_t bits = krc_printer_take_fixed(p, len, little_endian);
    uint64_t sign = UINT64_C(1) << (8 * len - 1);
    if (at < 4)
        krc_print_integer(p, (int64_t)((bits ^ sign) - sign));
    else
        krc_print_digits(p, bits, 1);
}

static void print_value(struct krc_printer *p, char letter, bool little_endian)
{
    if (letter == 's')
        krc_print_string(p, krc_printer_take_rest(p));
    else if (letter == 'c')
        krc_print_string(p, krc_printer_take(p, 1));
    else if (letter == 'f')
        krc_print_real(p, krc_printer_take_fixed(p, 4, little_endian), 4);
    else if (letter == 'd')
        krc_print_real(p, krc_printer_take_fixed(p, 8, little_endian), 8);
    else
        print_integer(p, letter, little_endian);
}

void krc_print_pack(struct krc_printer *p, const char *letters)
{
    const char *first = strpbrk(letters, VALUES);
    bool is_array = strpbrk(first + 1, VALUES) != NULL, little_endian = false;
    for (const char *at = letters; *at != '\0'; at++) {
        if (*at == '<' || *at == '>')
            little_endian = *at == '<';
        if (strchr(VALUES, *at) == NULL)
            continue;
        if (is_array)
            krc_print(p, at == first ? "[" : ",");
        print_value(p, *at, little_endian);
    }
    if (is_array)
        krc_print(p, "]");
}
