/*
 * Compares each way to compute CRC-32C with the checksum's definition.
 */
#include "base/crc.h"
#include "base/crc32c.h"
#include "tests/support/run.h"

static uint32_t add_bit_by_bit(uint32_t crc, uint8_t byte)
{
    crc = ~crc ^ byte;
    for (int bit = 0; bit < 8; bit++)
        crc = crc >> 1 ^ (crc & 1) * 0x82F63B78;
    return ~crc;
}

START_TEST(each_length_and_alignment)
{
    uint8_t bytes[3200] = {0};
    unsigned seed = 1;
    for (size_t from = 0; from < 8; from++) {
        uint32_t before = (uint32_t)from * 0x9E3779B9, want = before;
        for (size_t len = 0; from + len < sizeof bytes; len++) {
            ck_assert_uint_eq(krc_crc32c_own(before, bytes + from, len), want);
            ck_assert_uint_eq(krc_crc32c_by_table(before, bytes + from, len), want);
            ck_assert_uint_eq(krc_crc32c(before, bytes + from, len), want);
            bytes[from + len] = (uint8_t)(rand_r(&seed) >> 8);
            want = add_bit_by_bit(want, bytes[from + len]);
        }
    }
}
END_TEST

START_TEST(the_instructions_are_found)
{
#if defined __x86_64__
    ck_assert(krc_crc32c_has_instructions() == (__builtin_cpu_supports("sse4.2") != 0));
#elif defined __aarch64__ && defined __linux__
    ck_assert(krc_crc32c_has_instructions());
#endif
    ck_assert_uint_eq(krc_crc32c_own(0, "123456789", 9), 0xE3069283);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {each_length_and_alignment, the_instructions_are_found};
    return run_tests("crc32c", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
