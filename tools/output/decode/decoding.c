/*
 * What the decoders of all types share.
 */
#include "output/decode/decoding.h"

#include <ctype.h>

int krc_decoding_end(struct krc_decoding *d)
{
    KRC_TRY(d->rc);
    if (d->in.failed)
        return krc_fail(d->error, KRC_E_CORRUPT, "the data ends too early");
    if (krc_left(&d->in) > 0)
        return krc_fail(d->error, KRC_E_CORRUPT, "bytes left over: %zu", krc_left(&d->in));
    return KRC_OK;
}

void krc_decoding_refuse(struct krc_decoding *d, const char *why)
{
    if (krc_decoding_ok(d))
        d->rc = krc_fail(d->error, KRC_E_CORRUPT, "%s", why);
}

struct krc_bytes krc_decoding_take_rest(struct krc_decoding *d)
{
    return krc_decoding_take(d, (int64_t)krc_left(&d->in));
}

uint64_t krc_decoding_take_fixed(struct krc_decoding *d, int len, bool little_endian)
{
    struct krc_bytes bytes = krc_decoding_take(d, len);
    uint64_t number = 0;
    if (bytes.len == sizeof number)
        return little_endian ? __builtin_bswap64(krc_be64(bytes.data)) : krc_be64(bytes.data);
    for (size_t i = 0; i < bytes.len; i++)
        number = number << 8 | bytes.data[little_endian ? bytes.len - 1 - i : i];
    return number;
}

int64_t krc_decoding_take_long_varlong(struct krc_decoding *d)
{
    struct krc_cursor after = d->in;
    int64_t number = krc_get_varlong(&after);
    if (after.p - d->in.p == 10 && after.p[-1] > 1)
        krc_decoding_refuse(d, "a number has more than 64 bits");
    d->in = after;
    return number;
}

void krc_visit_real(struct krc_decoding *d, int len, bool little_endian)
{
    uint64_t bits = krc_decoding_take_fixed(d, len, little_endian);
    float narrow;
    double wide;
    memcpy(&narrow, &(uint32_t){(uint32_t)bits}, sizeof narrow);
    memcpy(&wide, &bits, sizeof wide);
    len == 4 ? KRC_VISIT(d, FLOAT, .real = narrow) : KRC_VISIT(d, DOUBLE, .real = wide);
}

bool krc_is_uuid_text(struct krc_bytes uuid)
{
    static const char form[] = "........-....-....-....-............";
    bool is_text = uuid.len == strlen(form);
    for (size_t i = 0; is_text && i < uuid.len; i++)
        is_text = form[i] == '-' ? uuid.data[i] == '-' : isxdigit(uuid.data[i]) != 0;
    return is_text;
}

void krc_visit_uuid(struct krc_decoding *d, struct krc_bytes uuid)
{
    if (!krc_is_uuid_text(uuid) && uuid.len != 16)
        krc_decoding_refuse(d, "not a UUID of 16 bytes or 36 characters");
    KRC_VISIT(d, UUID, .bytes = uuid);
}

void krc_uuid_text(char text[KRC_UUID_TEXT_SIZE], const uint8_t bytes[16])
{
    memcpy(text, "........-....-....-....-............", KRC_UUID_TEXT_SIZE);
    for (size_t i = 0; i < 32; i++)
        *strchr(text, '.') = "0123456789abcdef"[bytes[i / 2] >> (i % 2 == 0 ? 4 : 0) & 15];
}

static void negate(uint8_t *number, size_t len)
{
    for (unsigned carry = 1; len-- > 0; carry >>= 8) {
        carry += (uint8_t)~number[len];
        number[len] = (uint8_t)carry;
    }
}

/* Divides the number by ten, and drops its leading zeros. */
static char take_digit(uint8_t **first, const uint8_t *end)
{
    unsigned rest = 0;
    for (uint8_t *byte = *first; byte < end; byte++) {
        rest = rest << 8 | *byte;
        *byte = (uint8_t)(rest / 10);
        rest %= 10;
    }
    while (*first < end && **first == 0)
        ++*first;
    return (char)('0' + rest);
}

/* The time is quadratic, which is why decoders limit the digits. */
char *krc_put_scaled_decimal(char *out, const struct krc_value *decimal)
{
    struct krc_bytes unscaled = decimal->bytes;
    int scale = decimal->scale;
    uint8_t number[KRC_DECIMAL_BYTES_MAX], *first = number, *end = number + unscaled.len;
    char text[3 * KRC_DECIMAL_BYTES_MAX], *at = text + sizeof text;
    bool is_negative = unscaled.data[0] >= 0x80;
    memcpy(number, unscaled.data, unscaled.len);
    if (is_negative)
        negate(number, unscaled.len);
    *--at = '\0';
    for (int digits = 0; first < end || digits <= scale;) {
        *--at = take_digit(&first, end);
        if (++digits == scale)
            *--at = '.';
    }
    out = stpcpy(stpcpy(out, is_negative ? "-" : ""), at);
    for (; scale < 0 && *at != '0'; scale++)
        *out++ = '0';
    return out;
}
