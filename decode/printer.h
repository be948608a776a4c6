/*
 * Reads the bytes of one key or value, and prints JSON.
 *
 * A printer remembers its first failure, and prints nothing after it.  So only loops have to check.
 */
#ifndef KRC_DECODE_PRINTER_H
#define KRC_DECODE_PRINTER_H

#include "base/buffer.h"
#include "base/bytes.h"

struct krc_printer {
    struct krc_cursor in;
    struct krc_buffer *out;
    size_t limit; /* of `out` */
    int rc;       /* KRC_E_CORRUPT: the bytes cannot be decoded */
    krc_error *error;
};

/* Empties `out`. */
struct krc_printer krc_printer(struct krc_bytes in, struct krc_buffer *out, krc_error *error);

/* The result; bytes that are left over are a failure. */
int krc_printer_end(struct krc_printer *p) KRC_MUST_USE;

static inline bool krc_printer_ok(const struct krc_printer *p)
{
    return p->rc >= 0 && !p->in.failed;
}

void krc_printer_refuse(struct krc_printer *p, const char *why);

/* Empty after a failure. */
struct krc_bytes krc_printer_take(struct krc_printer *p, int64_t len);
struct krc_bytes krc_printer_take_rest(struct krc_printer *p);
uint64_t krc_printer_take_fixed(struct krc_printer *p, int len, bool little_endian);
int64_t krc_printer_take_varlong(struct krc_printer *p); /* zig-zag */

void krc_print(struct krc_printer *p, const char *text);
void krc_print_digits(struct krc_printer *p, uint64_t number, int width); /* at most 20 */
void krc_print_integer(struct krc_printer *p, int64_t number);
void krc_print_real(struct krc_printer *p, uint64_t bits, int len); /* IEEE 754 of 4 or 8 bytes */
void krc_print_string(struct krc_printer *p, struct krc_bytes text);
void krc_print_base64(struct krc_printer *p, struct krc_bytes bytes);
void krc_print_json(struct krc_printer *p, struct krc_bytes json);

#endif
