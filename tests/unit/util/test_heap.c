/*
 * The binary heap, compared with counts of its members.
 */
#include "tests/support/run.h"
#include "util/heap.h"

static void add(struct krc_heap *heap, int64_t *member)
{
    ck_assert_int_eq(krc_heap_add(heap, member, NULL), KRC_OK);
}

START_TEST(the_first_member_is_always_the_least)
{
    enum { STEPS = 5000, VALUES = 200 };
    static int64_t members[STEPS];
    struct krc_heap heap = {.order = krc_order_int64};
    int counts[VALUES + 1] = {[VALUES] = 1};
    for (size_t step = 0; step < STEPS || heap.count > 0; step++) {
        int64_t *first = krc_heap_first(&heap), least = 0;
        while (counts[least] == 0)
            least++;
        ck_assert_int_eq(first != NULL ? *first : VALUES, least);
        if (step < STEPS && (first == NULL || random() % 2 == 0)) {
            counts[members[step] = random() % VALUES]++;
            add(&heap, &members[step]);
            continue;
        }
        counts[least]--;
        if (random() % 2 == 0) {
            ck_assert_ptr_eq(krc_heap_take(&heap), first);
        } else {
            counts[ *first = random() % VALUES]++;
            krc_heap_reorder(&heap);
        }
    }
    for (int value = 0; value < VALUES; value++)
        ck_assert_int_eq(counts[value], 0);
    free(heap.members);
}
END_TEST

START_TEST(the_newest_of_equal_members_is_first)
{
    int64_t members[10] = {0};
    struct krc_heap heap = {.order = krc_order_int64};
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        add(&heap, &members[i]);
        krc_heap_reorder(&heap);
        ck_assert_ptr_eq(krc_heap_first(&heap), &members[i]);
    }
    free(heap.members);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {the_first_member_is_always_the_least,
                                  the_newest_of_equal_members_is_first};
    return run_tests("util: heap", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
