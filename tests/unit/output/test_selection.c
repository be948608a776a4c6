/*
 * The search of --grep, against memmem; and many keys.
 */
#include <stdio.h>

#include "base/bytes.h"
#include "output/selection.h"
#include "tests/support/run.h"

/* The value has exactly its size, so that ASan sees a read beyond it. */
static void check_value(const struct krc_selection *s, const char *text, size_t size, size_t at)
{
    size_t len = strlen(text);
    uint8_t *bytes = malloc(size);
    ck_assert_ptr_nonnull(bytes);
    for (size_t wrong = 0; wrong <= len; wrong++) {
        memset(bytes, '.', size);
        for (size_t i = 0; i < len && at + i < size; i++)
            bytes[at + i] = i == wrong ? '?' : (uint8_t)text[i];
        bool is_selected = krc_may_be_selected(s, &(struct krc_record){.value = {bytes, size}});
        ck_assert_msg(is_selected == (memmem(bytes, size, text, len) != NULL), "%s at %zu of %zu",
                      text, at, size);
    }
    free(bytes);
}

START_TEST(a_text_is_found_at_every_place)
{
    static const char *const texts[] = {"",           "a",     "ab",
                                        "\xc3\xa4ra", ".x.y.", "longer than the lanes",
                                        ".x....." /* each place is a candidate */};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        krc_config *config = krc_config_new();
        struct krc_selection *s;
        ck_assert_int_eq(
            krc_selection_add(config, (&(struct krc_filter_term){"grep", texts[i]}), 1, NULL),
            KRC_OK);
        ck_assert_int_eq(
            krc_selection_new(&s, &(struct krc_field_decoder_owner){.config = config}, NULL, NULL),
            KRC_OK);
        for (size_t size = 1; size < 80; size++)
            for (size_t at = 0; at < size; at++)
                check_value(s, texts[i], size, at);
        krc_selection_free(s);
        krc_config_free(config);
    }
}
END_TEST

static const char *key_of(char key[32], int number)
{
    snprintf(key, 32, "%.*d", number % 23, number); /* that of 0 is empty */
    return key;
}

/* So many others that some pass the sieve. */
START_TEST(each_of_many_keys_is_found_and_no_other)
{
    enum { WANTED = 300, ALL = 10000 };
    krc_config *config = krc_config_new();
    struct krc_selection *s;
    char key[32];
    for (int i = 0; i < WANTED; i++)
        ck_assert_int_eq(
            krc_selection_add(config, (&(struct krc_filter_term){"key", key_of(key, i)}), 1, NULL),
            KRC_OK);
    ck_assert_int_eq(
        krc_selection_new(&s, &(struct krc_field_decoder_owner){.config = config}, NULL, NULL),
        KRC_OK);
    for (int i = 0; i < ALL; i++) {
        struct krc_record record = {.key = krc_bytes_of(key_of(key, i))};
        ck_assert_msg(krc_may_be_selected(s, &record) == (i < WANTED), "key %s", key);
    }
    ck_assert(!krc_may_be_selected(s, &(struct krc_record){0}));
    krc_selection_free(s);
    krc_config_free(config);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_text_is_found_at_every_place,
                                  each_of_many_keys_is_found_and_no_other};
    return run_tests("selection", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
