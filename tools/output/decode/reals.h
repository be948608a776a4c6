/*
 * Converts between binary floating point and decimal digits.  The results are those of the C library in
 * the "C" locale, which takes about ten times as long.
 */
#ifndef KRC_OUTPUT_DECODE_REALS_H
#define KRC_OUTPUT_DECODE_REALS_H

#include "output/decode/visitor.h"

enum { KRC_REAL_TEXT_SIZE = 32 };

/*
 * Writes a number as JSON, and returns the end of the text, which has no NUL.  The format is "%.*g", with
 * the least precision from 15 (for a float, 6) at which the text reads back as the same number.  NaN and
 * the infinities are strings.
 */
char *krc_put_real(char out[KRC_REAL_TEXT_SIZE], double number, bool is_float);

/* Returns what a reader of JSON gets from that text: a DOUBLE, an INTEGER or a STRING. */
struct krc_value krc_real_as_printed(double number, bool is_float);

/* Rounds a finite number to `count` significant digits, from 15 to 17, and returns those digits. */
uint64_t krc_first_digits(double number, int count);

/* Returns the double that is nearest to `digits` * 10^`exponent`.  It may be infinite. */
double krc_nearest_double(uint64_t digits, int64_t exponent);

#endif
