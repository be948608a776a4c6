/*
 * The map from topic and partition to a number.
 */
#include "base/partition_map.h"
#include "tests/support/run.h"

static struct krc_partition_map map;

static void teardown(void)
{
    krc_partition_map_free(&map);
}

START_TEST(topic_and_partition_are_the_key)
{
    char topic[] = "a"; /* the map must copy it */
    ck_assert_ptr_null(krc_partition_map_find(&map, "a", 0));
    for (int i = 0; i < 100; i++) {
        topic[0] = (char)('a' + i / 10);
        ck_assert_int_eq(krc_partition_map_add(&map, topic, i % 10, (size_t)i, NULL), KRC_OK);
    }
    ck_assert_uint_eq(*krc_partition_map_find(&map, "a", 0), 0);
    ck_assert_uint_eq(*krc_partition_map_find(&map, "e", 2), 42);
    ck_assert_ptr_null(krc_partition_map_find(&map, "e", 10));
    ck_assert_ptr_null(krc_partition_map_find(&map, "ee", 2));
}
END_TEST

START_TEST(the_first_value_stays)
{
    ck_assert_int_eq(krc_partition_map_add(&map, "t", 1, 5, NULL), KRC_OK);
    ck_assert_int_eq(krc_partition_map_add(&map, "t", 1, 6, NULL), 1);
    ck_assert_uint_eq(*krc_partition_map_find(&map, "t", 1), 5);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {topic_and_partition_are_the_key, the_first_value_stays};
    return run_tests("partition_map", tests, sizeof tests / sizeof *tests, NULL, teardown);
}
