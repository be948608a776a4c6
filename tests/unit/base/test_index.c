/*
 * The hash table with integer keys.
 */
#include <string.h>

#include "base/index.h"
#include "tests/support/run.h"

enum { KEYS = 1000 };

static struct krc_index table;
static int values[KEYS];
static bool is_in[KEYS];

static void setup(void)
{
    memset(is_in, 0, sizeof is_in);
}

static void teardown(void)
{
    krc_index_free(&table);
}

/* Keys that differ by a power of two, like broker ids or addresses. */
static uint64_t key_of(int i)
{
    return (uint64_t)i << 20;
}

static void check(void)
{
    size_t count = 0;
    for (int i = 0; i < KEYS; i++) {
        ck_assert_ptr_eq(krc_index_find(&table, key_of(i)), is_in[i] ? &values[i] : NULL);
        count += is_in[i];
    }
    ck_assert_uint_eq(table.count, count);
    ck_assert_ptr_null(krc_index_find(&table, 1));
}

START_TEST(insertions_lookups_and_removals)
{
    krc_error error;
    uint32_t seed = 1;
    check();
    for (int i = 0; i < 20000; i++) {
        seed = seed * 1664525 + 1013904223;
        int k = (int)(seed >> 8) % KEYS;
        bool puts = (seed >> 28) > (i < 10000 ? 5 : 9);
        if (puts)
            ck_assert_int_eq(krc_index_put(&table, key_of(k), &values[k], &error), KRC_OK);
        else
            krc_index_remove(&table, key_of(k));
        is_in[k] = puts;
        if (i % 100 == 0)
            check();
    }
    check();
    ck_assert_uint_le(table.capacity, 2048);
}
END_TEST

START_TEST(a_second_value_replaces_the_first)
{
    krc_error error;
    ck_assert_int_eq(krc_index_put(&table, 7, &values[0], &error), KRC_OK);
    ck_assert_int_eq(krc_index_put(&table, 7, &values[1], &error), KRC_OK);
    ck_assert_ptr_eq(krc_index_find(&table, 7), &values[1]);
    ck_assert_uint_eq(table.count, 1);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {insertions_lookups_and_removals,
                                  a_second_value_replaces_the_first};
    return run_tests("index", tests, sizeof tests / sizeof *tests, setup, teardown);
}
