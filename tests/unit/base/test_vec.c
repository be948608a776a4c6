/*
 * Growing arrays and linked lists.
 */
#include <check.h>

#include "base/list.h"
#include "base/vec.h"
#include "tests/support/run.h"

START_TEST(appended)
{
    int *list = NULL;
    krc_error error;
    for (size_t n = 0; n < 1000; n++) {
        ck_assert_int_eq(KRC_GROW(list, n, &error), KRC_OK);
        list[n] = (int)n;
    }
    for (size_t n = 0; n < 1000; n++)
        ck_assert_int_eq(list[n], (int)n);
    ck_assert_int_eq(KRC_GROW(list, 3, &error), KRC_OK); /* all but three were removed */
    ck_assert_int_eq(KRC_GROW(list, 4, &error), KRC_OK);
    ck_assert_int_eq(list[3], 3);
    free(list);
}
END_TEST

START_TEST(inserted)
{
    static const size_t places[] = {0, 0, 2, 1, 4};
    static const int order[] = {1, 3, 0, 2, 4};
    int *list = NULL;
    krc_error error;
    for (size_t n = 0; n < 5; n++) {
        ck_assert_int_eq(KRC_MAKE_GAP(list, n, places[n], &error), KRC_OK);
        list[places[n]] = (int)n;
    }
    for (size_t n = 0; n < 5; n++)
        ck_assert_int_eq(list[n], order[n]);
    free(list);
}
END_TEST

START_TEST(sorted)
{
    int64_t list[] = {7, INT64_MAX, INT64_MIN}, key = 7;
    krc_sort(NULL, 0, sizeof key, krc_order_int64);
    ck_assert_ptr_null(krc_find_sorted(&key, NULL, 0, sizeof key, krc_order_int64));
    krc_sort(list, 3, sizeof key, krc_order_int64);
    ck_assert_int_eq(list[0], INT64_MIN);
    ck_assert_ptr_eq(krc_find_sorted(&key, list, 3, sizeof key, krc_order_int64), &list[1]);
}
END_TEST

START_TEST(counted)
{
    static const struct row {
        int64_t other, key;
    } rows[] = {{9, INT64_MIN}, {8, 3}, {7, 3}, {6, 5}, {5, INT64_MAX}};
    static const struct {
        int64_t key;
        size_t below, up_to;
    } cases[] = {{INT64_MIN, 0, 1}, {3, 1, 3}, {4, 3, 3}, {INT64_MAX, 4, 5}};
    const size_t field = offsetof(struct row, key);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        int64_t key = cases[i].key;
        ck_assert_uint_eq(krc_count_below(key, rows, 5, sizeof *rows, field), cases[i].below);
        ck_assert_uint_eq(krc_count_up_to(key, rows, 5, sizeof *rows, field), cases[i].up_to);
        ck_assert_uint_eq(krc_count_up_to(key, NULL, 0, sizeof *rows, field), 0);
    }
}
END_TEST

struct member {
    int number;
    struct member *next, **back;
};

static void check_list(const struct member *first, const int *numbers, int count)
{
    for (int i = 0; i < count; i++, first = first->next) {
        ck_assert_int_eq(first->number, numbers[i]);
        ck_assert_ptr_eq(*first->back, first);
    }
    ck_assert_ptr_null(first);
}

START_TEST(linked)
{
    struct member a = {.number = 1}, b = {.number = 2}, c = {.number = 3}, *first = NULL;
    KRC_LIST_INSERT(&first, &b, next, back);
    KRC_LIST_INSERT(&first, &a, next, back);
    KRC_LIST_INSERT(&b.next, &c, next, back);
    check_list(first, (const int[]){1, 2, 3}, 3);
    KRC_LIST_REMOVE(&b, next, back);
    ck_assert_ptr_null(b.back);
    check_list(first, (const int[]){1, 3}, 2);
    KRC_LIST_REMOVE(&a, next, back);
    KRC_LIST_REMOVE(&c, next, back);
    check_list(first, NULL, 0);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {appended, inserted, sorted, counted, linked};
    return run_tests("base/vec", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
