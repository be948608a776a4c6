/*
 * Writes integers where printf would be too slow.
 */
#ifndef KRC_BASE_DECIMAL_H
#define KRC_BASE_DECIMAL_H

#include <stdint.h>
#include <string.h>

static inline int krc_count_digits(uint64_t number)
{
    int count = 1;
    for (; number >= 10000; number /= 10000)
        count += 4;
    return count + (number >= 10) + (number >= 100) + (number >= 1000);
}

/* Writes a number in decimal, and returns the end of the text.  The digits are written backwards
 * into their final place, because copying them from a temporary buffer would stall the
 * processor. */
static inline uint8_t *krc_put_decimal(uint8_t *out, int64_t number)
{
    static const char pairs[] = "00010203040506070809101112131415161718192021222324"
                                "25262728293031323334353637383940414243444546474849"
                                "50515253545556575859606162636465666768697071727374"
                                "75767778798081828384858687888990919293949596979899";
    uint64_t rest = number < 0 ? -(uint64_t)number : (uint64_t)number;
    if (number < 0)
        *out++ = '-';
    uint8_t *end = out + krc_count_digits(rest), *p = end;
    for (; rest >= 100; rest /= 100)
        memcpy(p -= 2, pairs + rest % 100 * 2, 2);
    if (rest >= 10)
        memcpy(out, pairs + rest * 2, 2);
    else
        *out = (uint8_t)('0' + rest);
    return end;
}

#endif
