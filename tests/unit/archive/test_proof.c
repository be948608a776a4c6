/*
 * Checksums of files, and their marks.
 */
#include "archive/proof.h"
#include "base/bytes.h"
#include "tests/support/run.h"

START_TEST(the_check_value_in_any_two_parts)
{
    static const char digits[] = "123456789";
    for (size_t i = 0; i <= 9; i++)
        ck_assert(krc_crc64(krc_crc64(0, digits, i), digits + i, 9 - i) == 0x995dc9bbdf1939faULL);
}
END_TEST

static void check_each_length(void)
{
    uint8_t bytes[1500];
    uint64_t expected = 7;
    for (uint32_t i = 1; i < sizeof bytes; i++) {
        bytes[i] = (uint8_t)(i * 2654435761u >> 24);
        expected = krc_crc64(expected, &bytes[i], 1);
        ck_assert(krc_crc64(7, bytes + 1, i) == expected);
    }
}

START_TEST(any_length_as_byte_by_byte)
{
    check_each_length();
#ifdef __x86_64__
    /* A processor without AVX-512 takes another path.  Both gcc and clang keep its features here. */
    enum { AVX512F = 1 << 15 };
    extern struct {
        unsigned vendor, type, subtype, features;
    } __cpu_model;
    __cpu_model.features &= ~(unsigned)AVX512F;
    check_each_length();
#endif
}
END_TEST

START_TEST(only_exact_texts)
{
    static const char *const wrong[] = {"", "ff", "00000000000000FF", " 0000000000000ff",
                                        "00000000000000ff0"};
    struct krc_checksum c;
    ck_assert(krc_checksum_parse(NULL, &c) && !c.is_known);
    ck_assert(krc_checksum_parse("00000000000000ff", &c) && c.is_known && c.value == 255);
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        ck_assert(!krc_checksum_parse(wrong[i], &c) && !krc_are_marks_of(wrong[i], 1 << 20));
}
END_TEST

START_TEST(marks_of_a_file_that_outgrows_them_twice)
{
    enum { MIB = 1 << 20, MIBS = 140, PIECE = MIB / 4 * 3 };
    static uint8_t zeros[MIB];
    uint64_t after[MIBS + 1] = {0};
    struct krc_proof p = KRC_EMPTY_PROOF;
    for (int i = 1; i <= MIBS; i++)
        after[i] = krc_crc64(after[i - 1], zeros, MIB);
    while (p.bytes / MIB < MIBS) {
        ck_assert_int_eq(krc_proof_extend(&p, (struct krc_bytes){zeros, PIECE}, NULL), KRC_OK);
        ck_assert(krc_are_marks_of(p.marks, p.bytes));
        int64_t stretch = krc_stretch_of(p.bytes);
        for (int64_t i = 0; i < p.bytes / stretch; i++)
            ck_assert(krc_mark_at(p.marks, (size_t)i) == after[(i + 1) * stretch / MIB]);
    }
    ck_assert_int_eq(krc_stretch_of(p.bytes) / MIB, 4);
    free(p.marks);
}
END_TEST

START_TEST(a_proof_has_all_bytes_or_none)
{
    struct krc_proof proof = KRC_EMPTY_PROOF, unknown = {.bytes = 0};
    ck_assert_int_eq(krc_proof_extend(&proof, krc_bytes_of("123456789"), NULL), KRC_OK);
    ck_assert(proof.bytes == 9 && proof.checksum.value == krc_crc64(0, "123456789", 9));
    ck_assert_int_eq(krc_proof_extend(&unknown, krc_bytes_of("1"), NULL), KRC_OK);
    ck_assert(unknown.bytes == 0 && unknown.checksum.value == 0);
    ck_assert(!krc_are_marks_of(NULL, 1 << 20) && !krc_are_marks_of("0123456789abcdefg", 1 << 20));
}
END_TEST

START_TEST(the_checksum_of_a_stored_beginning)
{
    static uint8_t data[(1 << 20) + 2] = {1, [1 << 20] = 2, 3};
    struct krc_storage *s;
    ck_assert_int_eq(krc_storage_open_memory(&s, NULL), KRC_OK);
    ck_assert_int_eq(s->ops->put(s, "f", (struct krc_bytes){data, sizeof data}, KRC_REPLACE, NULL),
                     1);
    for (int64_t bytes = sizeof data - 2; bytes <= (int64_t)sizeof data; bytes++) {
        struct krc_checksum right = {.is_known = true, .value = krc_crc64(0, data, (size_t)bytes)};
        ck_assert_int_eq(krc_has_checksum(s, "f", bytes, right, NULL), 1);
        ck_assert_int_eq(krc_has_checksum(s, "f", bytes - 1, right, NULL), 0);
    }
    const struct krc_checksum of_nothing = {.is_known = true}, unknown = {.value = 1};
    ck_assert_int_eq(krc_has_checksum(s, "gone", 1, of_nothing, NULL), 0);
    ck_assert_int_eq(krc_has_checksum(s, "gone", 0, of_nothing, NULL), 1);
    ck_assert_int_eq(krc_has_checksum(s, "gone", 1, unknown, NULL), 1);
    krc_storage_close(s);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {the_check_value_in_any_two_parts,
                                  any_length_as_byte_by_byte,
                                  only_exact_texts,
                                  marks_of_a_file_that_outgrows_them_twice,
                                  a_proof_has_all_bytes_or_none,
                                  the_checksum_of_a_stored_beginning};
    return run_tests("archive: proofs", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
