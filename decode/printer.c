/*
 * The simple values of JSON.
 */
#include "decode/printer.h"

#include <float.h>
#include <math.h>
#include <stdio.h>

#include "base/json_string.h"
#include "base/json_value.h"

/* A few bytes can stand for endless JSON, such as an array of 2^60 nulls.  Each step of a decoder
 * reads or prints something, so this also limits its time. */
enum { JSON_BASE = 64 << 10, JSON_PER_BYTE = 256, JSON_MOST = 64 << 20 };

struct krc_printer krc_printer(struct krc_bytes in, struct krc_buffer *out, krc_error *error)
{
    uint64_t limit = JSON_BASE + JSON_PER_BYTE * (uint64_t)in.len;
    out->len = 0;
    return (struct krc_printer){.in = krc_cursor(in.data, in.len),
                                .out = out,
                                .limit = limit < JSON_MOST ? (size_t)limit : JSON_MOST,
                                .error = error};
}

static bool has_room(struct krc_printer *p, size_t len)
{
    if (p->out->len + len > p->limit)
        krc_printer_refuse(p, "the JSON would be too large");
    return krc_printer_ok(p);
}

int krc_printer_end(struct krc_printer *p)
{
    (void)has_room(p, 0); /* escapes may have made the last string too long */
    KRC_TRY(p->rc);
    if (p->in.failed)
        return krc_fail(p->error, KRC_E_CORRUPT, "the data ends too early");
    if (krc_left(&p->in) > 0)
        return krc_fail(p->error, KRC_E_CORRUPT, "bytes left over: %zu", krc_left(&p->in));
    return KRC_OK;
}

void krc_printer_refuse(struct krc_printer *p, const char *why)
{
    if (krc_printer_ok(p))
        p->rc = krc_fail(p->error, KRC_E_CORRUPT, "%s", why);
}

/* ---- Reading ------------------------------------------------------------------------------- */

struct krc_bytes krc_printer_take(struct krc_printer *p, int64_t len)
{
    if (len < 0)
        krc_printer_refuse(p, "a length is negative");
    p->in.failed |= (uint64_t)len > krc_left(&p->in);
    const uint8_t *data = krc_take(&p->in, (size_t)len);
    return data == NULL ? krc_bytes_of("") : (struct krc_bytes){data, (size_t)len};
}

struct krc_bytes krc_printer_take_rest(struct krc_printer *p)
{
    return krc_printer_take(p, (int64_t)krc_left(&p->in));
}

uint64_t krc_printer_take_fixed(struct krc_printer *p, int len, bool little_endian)
{
    struct krc_bytes bytes = krc_printer_take(p, len);
    uint64_t number = 0;
    for (size_t i = 0; i < bytes.len; i++)
        number = number << 8 | bytes.data[little_endian ? bytes.len - 1 - i : i];
    return number;
}

int64_t krc_printer_take_varlong(struct krc_printer *p)
{
    struct krc_cursor after = p->in;
    int64_t number = krc_get_varlong(&after);
    if (after.p - p->in.p == 10 && after.p[-1] > 1)
        krc_printer_refuse(p, "a number has more than 64 bits");
    p->in = after;
    return number;
}

/* ---- Printing ------------------------------------------------------------------------------ */

void krc_print(struct krc_printer *p, const char *text)
{
    size_t len = strlen(text);
    if (has_room(p, len))
        p->rc = krc_buffer_append(p->out, text, len, p->error);
}

void krc_print_digits(struct krc_printer *p, uint64_t number, int width)
{
    char text[21] = "", *first = text + 20;
    for (; number > 0 || width > 0; number /= 10, width--)
        *--first = (char)('0' + number % 10);
    krc_print(p, first);
}

void krc_print_integer(struct krc_printer *p, int64_t number)
{
    if (number < 0)
        krc_print(p, "-");
    krc_print_digits(p, number < 0 ? -(uint64_t)number : (uint64_t)number, 1);
}

/* With as many digits as it takes to read the same number back. */
static void print_finite(struct krc_printer *p, double number, bool is_float)
{
    char text[40];
    for (int digits = is_float ? FLT_DIG : DBL_DIG; digits <= DBL_DECIMAL_DIG; digits++) {
        snprintf(text, sizeof text, "%.*g", digits, number);
        if ((is_float ? strtof(text, NULL) : strtod(text, NULL)) == number)
            break;
    }
    char *point = text + strspn(text, "0123456789+-e"); /* as the application's locale has it */
    const char *fraction = strpbrk(point, "0123456789");
    if (fraction != NULL) {
        *point = '.';
        memmove(point + 1, fraction, strlen(fraction) + 1);
    }
    krc_print(p, text);
}

void krc_print_real(struct krc_printer *p, uint64_t bits, int len)
{
    float narrow;
    double wide;
    memcpy(&narrow, &(uint32_t){(uint32_t)bits}, sizeof narrow);
    memcpy(&wide, &bits, sizeof wide);
    double number = len == 4 ? narrow : wide;
    if (isfinite(number))
        print_finite(p, number, len == 4);
    else
        krc_print(p, isnan(number) ? "\"NaN\"" : number < 0 ? "\"-Infinity\"" : "\"Infinity\"");
}

void krc_print_string(struct krc_printer *p, struct krc_bytes text)
{
    if (has_room(p, text.len) && (p->rc = krc_json_quote(p->out, text, p->error)) == 0)
        krc_printer_refuse(p, "a string is not valid UTF-8");
}

void krc_print_base64(struct krc_printer *p, struct krc_bytes bytes)
{
    if (has_room(p, bytes.len))
        p->rc = krc_json_base64(p->out, bytes, p->error);
}

void krc_print_json(struct krc_printer *p, struct krc_bytes json)
{
    if (has_room(p, json.len) && (p->rc = krc_json_copy(p->out, json, p->error)) == 0)
        krc_printer_refuse(p, "not valid JSON");
}
