/*
 * Converts between binary floating point and decimal digits.
 *
 * Both directions multiply by a power of ten, with a relative error below 2^-124.  If that error could
 * change a rounding, or if the number is subnormal, the C library decides instead.
 */
#include "output/decode/reals.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/bytes.h"

enum { STORED_BITS = DBL_MANT_DIG - 1, EXPONENT_BIAS = DBL_MAX_EXP - 1 };

/* ---- Powers of ten --------------------------------------------------------------------------- */

/* The number (high + low / 2^64) * 2^exponent. */
struct wide_real {
    uint64_t high, low;
    int exponent;
};

enum { POWER_STEP = 27, POWER_MIN = -12 * POWER_STEP, POWER_MAX = 13 * POWER_STEP - 1 };

/* clang-format off */
static const uint64_t powers_of_five[POWER_STEP] = {
    1, 5, 25, 125, 625, 3125, 15625, 78125, 390625, 1953125, 9765625, 48828125, 244140625,
    1220703125, 6103515625, 30517578125, 152587890625, 762939453125, 3814697265625,
    19073486328125, 95367431640625, 476837158203125, 2384185791015625, 11920928955078125,
    59604644775390625, 298023223876953125, 1490116119384765625};
/* clang-format on */

/* Every 27th power of ten from POWER_MIN on, rounded down. */
static const struct wide_real coarse_powers[] = {
    {0xcf42894a5dce35ea, 0x52064cac828675b9, -1140},
    {0xa76c582338ed2621, 0xaf2af2b80af6f24e, -1050},
    {0x873e4f75e2224e68, 0x5a7744a6e804a291, -960},
    {0xda7f5bf590966848, 0xaf39a475506a899e, -871},
    {0xb080392cc4349dec, 0xbd8d794d96aacfb3, -781},
    {0x8e938662882af53e, 0x547eb47b7282ee9c, -691},
    {0xe65829b3046b0afa, 0x0cb4a5a3112a5112, -602},
    {0xba121a4650e4ddeb, 0x92f34d62616ce413, -512},
    {0x964e858c91ba2655, 0x3a6a07f8d510f86f, -422},
    {0xf2d56790ab41c2a2, 0xfae27299423fb9c3, -333},
    {0xc428d05aa4751e4c, 0xaa97e14c3c26b886, -243},
    {0x9e74d1b791e07e48, 0x775ea264cf55347d, -153},
    {0x8000000000000000, 0x0000000000000000, -63},
    {0xcecb8f27f4200f3a, 0x0000000000000000, 26},
    {0xa70c3c40a64e6c51, 0x999090b65f67d924, 116},
    {0x86f0ac99b4e8dafd, 0x69a028bb3ded71a3, 206},
    {0xda01ee641a708de9, 0xe80e6f4820cc9495, 295},
    {0xb01ae745b101e9e4, 0x5ec05dcff72e7f8f, 385},
    {0x8e41ade9fbebc27d, 0x14588f13be847307, 475},
    {0xe5d3ef282a242e81, 0x8f1668c8a86da5fa, 564},
    {0xb9a74a0637ce2ee1, 0x6d953e2bd7173692, 654},
    {0x95f83d0a1fb69cd9, 0x4abdaf101564f98e, 744},
    {0xf24a01a73cf2dccf, 0xbc633b39673c8cec, 833},
    {0xc3b8358109e84f07, 0x0a862f80ec4700c8, 923},
    {0x9e19db92b4e31ba9, 0x6c07a2c26a8346d1, 1013},
};

static uint64_t small_power_of_ten(int exponent)
{
    return powers_of_five[exponent] << exponent;
}

static inline struct wide_real full_product(uint64_t a, uint64_t b)
{
#ifdef __SIZEOF_INT128__
    return (struct wide_real){(uint64_t)((__uint128_t)a * b >> 64), a * b, 64};
#else
    uint64_t a_low = (uint32_t)a, b_low = (uint32_t)b;
    uint64_t first = (a >> 32) * b_low + (a_low * b_low >> 32);
    uint64_t second = a_low * (b >> 32) + (uint32_t)first;
    return (struct wide_real){(a >> 32) * (b >> 32) + (first >> 32) + (second >> 32), a * b, 64};
#endif
}

/* The highest bit of `a` is set, and so is that of the result.  The factor is not 0. */
static inline struct wide_real wide_times(struct wide_real a, uint64_t factor)
{
    int zeros = __builtin_clzll(factor);
    struct wide_real p = full_product(a.high, factor << zeros);
    if (a.low != 0)
        p.high += __builtin_add_overflow(p.low, full_product(a.low, factor << zeros).high, &p.low);
    unsigned shift = p.high >> 63 == 0;
    return (struct wide_real){p.high << shift | (p.low >> 63 & shift), p.low << shift,
                              p.exponent + a.exponent - zeros - (int)shift};
}

/* For exponents from 0 to 26, the power is exact, and so is its product with any factor. */
static inline struct wide_real wide_power_of_ten(int exponent)
{
    int step = (exponent - POWER_MIN) / POWER_STEP, rest = (exponent - POWER_MIN) % POWER_STEP;
    struct wide_real power = wide_times(coarse_powers[step], powers_of_five[rest]);
    power.exponent += rest;
    return power;
}

/* Returns the lowest 64 bits of the whole part of a * 2^scale, which must be from 1 to 2^127. */
static inline uint64_t whole_part_of(struct wide_real a, int scale)
{
    int shift = a.exponent + scale;
    return shift <= 0 ? a.high >> -shift : a.high << shift | a.low >> (64 - shift);
}

/* ---- From decimal to binary ------------------------------------------------------------------ */

static bool find_double_quickly(uint64_t digits, int exponent, double *nearest)
{
    enum { DROPPED = 64 - DBL_MANT_DIG, HALF = 1 << (DROPPED - 1), ERROR_MAX = 64 };
    struct wide_real product = wide_times(wide_power_of_ten(exponent), digits);
    uint64_t rest = product.high & (2 * HALF - 1);
    int biased = product.exponent + 63 + EXPONENT_BIAS;
    bool may_be_tie = (rest == HALF && product.low == 0) ||
                      (rest == HALF - 1 && product.low > UINT64_MAX - ERROR_MAX);
    if (may_be_tie || biased < 1 || biased > 2 * EXPONENT_BIAS)
        return false;
    /* The mantissa's leading bit, and any carry of the rounding, add to the exponent. */
    uint64_t bits =
        ((uint64_t)(biased - 1) << STORED_BITS) + (product.high >> DROPPED) + (rest >= HALF);
    memcpy(nearest, &bits, sizeof bits);
    return true;
}

double krc_nearest_double(uint64_t digits, int64_t exponent)
{
    char text[48];
    double nearest;
    if (digits == 0)
        return 0;
    /* One division of two exact doubles is rounded correctly. */
    if (FLT_EVAL_METHOD == 0 && digits >> DBL_MANT_DIG == 0 && exponent <= 0 && exponent >= -18)
        return (double)(int64_t)digits / (double)(int64_t)small_power_of_ten((int)-exponent);
    if (exponent >= POWER_MIN && exponent <= POWER_MAX &&
        find_double_quickly(digits, (int)exponent, &nearest))
        return nearest;
    snprintf(text, sizeof text, "%llue%lld", (unsigned long long)digits, (long long)exponent);
    return strtod(text, NULL);
}

/* ---- From binary to decimal ------------------------------------------------------------------ */

struct real_format {
    int bits, least_digits, most_digits;
    double least_normal;
};
static const struct real_format FLOATS = {FLT_MANT_DIG, FLT_DIG, FLT_DECIMAL_DIG, FLT_MIN};
static const struct real_format DOUBLES = {DBL_MANT_DIG, DBL_DIG, DBL_DECIMAL_DIG, DBL_MIN};

/* The number digits * 10^exponent.  Unless it is 0, it has exactly `precision` digits. */
struct rounded_real {
    uint64_t digits;
    int exponent, precision;
};

enum { FRACTION_BITS = 48 };

/* A number times 10^power, whose whole part has the format's most digits, or one more. */
struct scaled_real {
    int power;
    uint64_t whole;
    /* These are in units of 2^-FRACTION_BITS.  A text reads back as the same number if it is less than
     * the reach below or above it.  A difference of less than `doubt` may be an error of the scaling. */
    int64_t fraction, reach_below, reach_above, doubt;
    bool wins_ties; /* its mantissa is even */
};

static inline struct scaled_real scale_real(double number, const struct real_format *format)
{
    const uint64_t leading_bit = UINT64_C(1) << STORED_BITS;
    uint64_t bits;
    memcpy(&bits, &number, sizeof bits);
    uint64_t mantissa = (bits % leading_bit + leading_bit) >> (DBL_MANT_DIG - format->bits);
    int binary_log = (int)(bits >> STORED_BITS) - EXPONENT_BIAS;
    int decimal_log = binary_log * 78913 >> 18; /* times log10(2), rounded down */
    int exponent = binary_log - (format->bits - 1), power = format->most_digits - 1 - decimal_log;
    struct wide_real factor = wide_power_of_ten(power), product = wide_times(factor, mantissa);
    int64_t reach = (int64_t)whole_part_of(factor, exponent - 1 + FRACTION_BITS);
    bool is_exact = power >= 0 && power < POWER_STEP && exponent + power - 2 >= -FRACTION_BITS;
    return (struct scaled_real){.power = power,
                                .whole = whole_part_of(product, exponent),
                                .fraction =
                                    (int64_t)(whole_part_of(product, exponent + FRACTION_BITS) %
                                              (UINT64_C(1) << FRACTION_BITS)),
                                .reach_below = bits % leading_bit == 0 ? reach / 2 : reach,
                                .reach_above = reach,
                                .doubt = is_exact ? 0 : 8,
                                .wins_ties = mantissa % 2 == 0};
}

/* Constant divisors become multiplications. */
static inline uint64_t without_last_digits(uint64_t number, int count)
{
    for (; count > 0; count--)
        number /= 10;
    return number;
}

/* A scaled number, rounded to a precision. */
struct rounding {
    struct rounded_real result;
    int64_t down, up; /* the distances to its two neighbours with that precision */
    bool is_up;
};

static inline struct rounding round_scaled(const struct scaled_real *s,
                                           const struct real_format *format, int precision)
{
    int count = format->most_digits + (s->whole >= small_power_of_ten(format->most_digits));
    int dropped = count - precision;
    uint64_t unit = small_power_of_ten(dropped), digits = without_last_digits(s->whole, dropped);
    int64_t down = (int64_t)((s->whole - digits * unit) << FRACTION_BITS) + s->fraction;
    int64_t up = (int64_t)(unit << FRACTION_BITS) - down;
    bool is_up = up < down + (int64_t)(digits % 2); /* a tie goes to the even digit */
    digits += is_up;
    bool has_carry = digits == small_power_of_ten(precision);
    return (struct rounding){
        {has_carry ? digits / 10 : digits, dropped - s->power + has_carry, precision},
        down,
        up,
        is_up};
}

static bool round_quickly(double number, const struct real_format *format, struct rounded_real *out)
{
    const struct scaled_real s = scale_real(number, format);
    for (int precision = format->least_digits; precision <= format->most_digits; precision++) {
        const struct rounding r = round_scaled(&s, format, precision);
        int64_t margin = r.is_up ? s.reach_above - r.up : s.reach_below - r.down;
        if (llabs(margin) < s.doubt ||
            (llabs(r.up - r.down) < s.doubt && r.up < s.reach_above + s.doubt))
            return false;
        if (margin + s.wins_ties > 0) {
            *out = r.result;
            return true;
        }
    }
    return false;
}

enum { PRINTED_SIZE = 48 };

/* Reads the result of "%.*e". */
static struct rounded_real parse_printed(const char *at, int precision)
{
    struct rounded_real r = {.precision = precision};
    for (; *at != 'e'; at++)
        if (*at >= '0' && *at <= '9') /* the point depends on the application's locale */
            r.digits = r.digits * 10 + (uint64_t)(*at - '0');
    r.exponent = (int)strtol(at + 1, NULL, 10) - (precision - 1);
    return r;
}

static struct rounded_real round_with_printf(double number, const struct real_format *format)
{
    char text[PRINTED_SIZE];
    int precision = format->least_digits - 1;
    do
        snprintf(text, sizeof text, "%.*e", precision++, number);
    while (precision < format->most_digits &&
           (format == &FLOATS ? strtof(text, NULL) : strtod(text, NULL)) != number);
    return parse_printed(text, precision);
}

/* The number is finite.  Its sign is dropped. */
static struct rounded_real round_real(double number, bool is_float)
{
    const struct real_format *format = is_float ? &FLOATS : &DOUBLES;
    struct rounded_real rounded = {.precision = 1};
    number = fabs(number);
    if (number == 0 || (number > format->least_normal && round_quickly(number, format, &rounded)))
        return rounded;
    return round_with_printf(number, format);
}

uint64_t krc_first_digits(double number, int count)
{
    char text[PRINTED_SIZE];
    number = fabs(number);
    if (number > DBL_MIN) {
        const struct scaled_real s = scale_real(number, &DOUBLES);
        const struct rounding r = round_scaled(&s, &DOUBLES, count);
        if (llabs(r.up - r.down) >= s.doubt)
            return r.result.digits;
    }
    snprintf(text, sizeof text, "%.*e", count - 1, number);
    return parse_printed(text, count).digits;
}

/* ---- Text ------------------------------------------------------------------------------------ */

static const char *name_of_special(double number)
{
    return isnan(number) ? "NaN" : number < 0 ? "-Infinity" : "Infinity";
}

/* This is the rule of "%g". */
static bool needs_exponent(struct rounded_real r)
{
    return r.exponent > 0 || r.exponent + r.precision - 1 < -4;
}

/* Writes `count` digits, of which the last `scale` follow a point.  Zeros at their end are dropped. */
static char *put_fixed_point(char *out, uint64_t digits, int count, int scale)
{
    for (; scale >= 4 && digits % 10000 == 0; scale -= 4, count -= 4)
        digits /= 10000;
    for (; scale > 0 && digits % 10 == 0; scale--, count--)
        digits /= 10;
    char *end = out + count + (scale > 0);
    for (char *at = end; at > out; digits /= 10) {
        *--at = (char)('0' + digits % 10);
        if (--scale == 0)
            *--at = '.';
    }
    return end;
}

char *krc_put_real(char out[KRC_REAL_TEXT_SIZE], double number, bool is_float)
{
    if (!isfinite(number))
        return stpcpy(stpcpy(stpcpy(out, "\""), name_of_special(number)), "\"");
    struct rounded_real r = round_real(number, is_float);
    int first = r.exponent + r.precision - 1; /* the exponent of the first digit */
    if (signbit(number))
        *out++ = '-';
    if (!needs_exponent(r))
        return put_fixed_point(out, r.digits, first < 0 ? r.precision - first : r.precision,
                               -r.exponent);
    out = put_fixed_point(out, r.digits, r.precision, r.precision - 1);
    *out++ = 'e';
    *out++ = first < 0 ? '-' : '+';
    return put_fixed_point(out, (uint64_t)abs(first), abs(first) < 100 ? 2 : 3, 0);
}

static inline double nearest_multiple(double number, double unit, double inverse)
{
    const double shift = 0x1p52; /* adding it rounds to an integer */
    return (number * inverse + shift - shift) * unit;
}

/*
 * round_real and krc_nearest_double for a usual float, three times as fast, because vectors have
 * thousands of them.  A double holds the float's nine digits with an error below 1e-6 of the last one.
 */
static bool widen_float_quickly(double number, double *printed)
{
    static const double powers[] = {1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,
                                    1e8,  1e9,  1e10, 1e11, 1e12, 1e13, 1e14, 1e15,
                                    1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22};
    const double size = fabs(number), doubt = 1e-5;
    uint64_t bits;
    memcpy(&bits, &size, sizeof bits);
    if (FLT_EVAL_METHOD != 0 || !(size >= 1e-13 && size < 1e6) || bits << (64 - STORED_BITS) == 0)
        return false;
    int power = FLT_DECIMAL_DIG - 1 - (((int)(bits >> STORED_BITS) - EXPONENT_BIAS) * 78913 >> 18);
    power -= size * powers[power] >= 1e9;
    double half_step; /* half of the distance to the next float */
    bits = ((bits >> STORED_BITS) - FLT_MANT_DIG) << STORED_BITS;
    memcpy(&half_step, &bits, sizeof bits);
    const double scaled = size * powers[power], reach = half_step * powers[power];
    const double rounded[] = {nearest_multiple(scaled, 1000, 1e-3),
                              nearest_multiple(scaled, 100, 1e-2),
                              nearest_multiple(scaled, 10, 1e-1), nearest_multiple(scaled, 1, 1)};
    /* More digits are never farther away, so this counts the precisions that are too low. */
    int surely_far = 0, maybe_far = 0;
#pragma GCC unroll 3
    for (int i = 0; i < 3; i++) {
        surely_far += fabs(rounded[i] - scaled) > reach + doubt;
        maybe_far += fabs(rounded[i] - scaled) > reach - doubt;
    }
    *printed = __builtin_copysign(rounded[surely_far] / powers[power], number);
    return surely_far == maybe_far &&
           fabs(rounded[surely_far] - scaled) < powers[3 - surely_far] / 2 - doubt;
}

struct krc_value krc_real_as_printed(double number, bool is_float)
{
    double printed;
    if (!isfinite(number))
        return (struct krc_value){KRC_VALUE_STRING, .bytes = krc_bytes_of(name_of_special(number))};
    bool may_be_integer = fabs(number) < 1e17 && number == (double)(int64_t)number;
    if (!may_be_integer && !is_float)
        return (struct krc_value){KRC_VALUE_DOUBLE, .real = number};
    if (!may_be_integer && widen_float_quickly(number, &printed))
        return (struct krc_value){KRC_VALUE_DOUBLE, .real = printed};
    struct rounded_real r = round_real(number, is_float);
    if (may_be_integer && !needs_exponent(r))
        return (struct krc_value){KRC_VALUE_INTEGER, .integer = (int64_t)number};
    return (struct krc_value){
        KRC_VALUE_DOUBLE,
        .real = __builtin_copysign(krc_nearest_double(r.digits, r.exponent), number)};
}
