/*
 * The conversions of reals.h, compared with those of the C library.
 */
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "output/decode/reals.h"
#include "tests/support/run.h"

enum { ROUNDS = 20000 };

static uint64_t state = 1;

static uint64_t random_bits(void)
{
    state ^= state << 13;
    state ^= state >> 7;
    return state ^= state << 17;
}

static uint64_t of_random_length(void)
{
    uint64_t shift = random_bits() % 64;
    return random_bits() >> shift;
}

static void check_printing(double number, bool is_float)
{
    char ours[KRC_REAL_TEXT_SIZE], theirs[40];
    if (!isfinite(number))
        return;
    for (int digits = is_float ? FLT_DIG : DBL_DIG; digits <= DBL_DECIMAL_DIG; digits++) {
        snprintf(theirs, sizeof theirs, "%.*g", digits, number);
        if ((is_float ? strtof(theirs, NULL) : strtod(theirs, NULL)) == number)
            break;
    }
    *krc_put_real(ours, number, is_float) = '\0';
    struct krc_value value = krc_real_as_printed(number, is_float);
    bool is_read_alike =
        strpbrk(theirs, ".e") != NULL
            ? value.type == KRC_VALUE_DOUBLE && value.real == strtod(theirs, NULL)
            : value.type == KRC_VALUE_INTEGER && value.integer == strtoll(theirs, NULL, 10);
    if (strcmp(ours, theirs) != 0 || !is_read_alike)
        ck_abort_msg("%a is %s, and should be %s", number, ours, theirs);
}

static void check_first_digits(double number)
{
    for (int count = DBL_DIG; isfinite(number) && count <= DBL_DECIMAL_DIG; count++) {
        char theirs[40];
        snprintf(theirs, sizeof theirs, "%.*e", count - 1, fabs(number));
        theirs[1] = theirs[0]; /* replaces the point */
        if (krc_first_digits(number, count) != strtoull(theirs + 1, NULL, 10))
            ck_abort_msg("the first digits of %a should be %s", number, theirs + 1);
    }
}

union real_bits {
    uint64_t wide_bits;
    uint32_t narrow_bits;
    double wide;
    float narrow;
};

static void check_with_neighbours(double number)
{
    const union real_bits a = {.wide = number}, b = {.narrow = (float)number};
    for (unsigned i = 0; i < 3; i++) {
        float narrow = (union real_bits){.narrow_bits = b.narrow_bits + i - 1}.narrow;
        check_printing((union real_bits){a.wide_bits + i - 1}.wide, false);
        check_first_digits((union real_bits){a.wide_bits + i - 1}.wide);
        check_printing(narrow, true);
        check_printing(-narrow, false);
    }
}

static void check_decimal(uint64_t digits, int exponent)
{
    char text[48];
    snprintf(text, sizeof text, "%llue%d", (unsigned long long)digits, exponent);
    double nearest = krc_nearest_double(digits, exponent);
    if (nearest != strtod(text, NULL))
        ck_abort_msg("%s is not %a", text, nearest);
    check_with_neighbours(nearest);
}

START_TEST(powers_of_two_and_ten)
{
    for (uint64_t exponent = 0; exponent < 2048; exponent++)
        check_with_neighbours((union real_bits){exponent << 52}.wide);
    for (int exponent = -360; exponent <= 360; exponent++) {
        check_decimal(1, exponent);
        check_decimal(UINT64_MAX, exponent);
    }
}
END_TEST

START_TEST(random_numbers)
{
    for (int i = 0; i < ROUNDS; i++) {
        uint64_t digits = of_random_length();
        check_decimal(digits, (int)(random_bits() % 700) - 350);
        check_decimal(digits, (int)(random_bits() % 60) - 40);
    }
}
END_TEST

/* These take a way of their own into Python. */
START_TEST(floats_of_usual_size)
{
    const union real_bits first = {.narrow = 1e-14F}, last = {.narrow = 1e7F};
    for (uint32_t bits = first.narrow_bits; bits < last.narrow_bits; bits += 9973)
        check_printing((union real_bits){.narrow_bits = bits}.narrow, true);
}
END_TEST

/* Numbers with few bits after the point are often exactly between two roundings. */
START_TEST(ties)
{
    for (int i = 0; i < ROUNDS; i++) {
        uint64_t whole = of_random_length();
        check_with_neighbours((double)whole / (double)(UINT64_C(1) << random_bits() % 40));
        check_decimal((random_bits() >> 10) * 125, -3);
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {powers_of_two_and_ten, random_numbers, floats_of_usual_size,
                                  ties};
    return run_tests("decode: reals", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
