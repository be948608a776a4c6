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
    const TTest *const tests[] = {appended, inserted, linked};
    return run_tests("base/vec", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
