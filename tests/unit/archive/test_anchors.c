/*
 * Which batches become anchors, and their text.
 */
#include "archive/anchors.h"
#include "tests/support/run.h"

static struct krc_batch_header batch_of(int64_t first, int64_t last, int32_t epoch)
{
    return (struct krc_batch_header){first,
                                     last,
                                     .magic = 2,
                                     .crc = 7,
                                     .leader_epoch = epoch,
                                     .base_timestamp = 5,
                                     .count = (int32_t)(last - first + 1)};
}

static const char *text_of(struct krc_anchors anchors)
{
    static char text[KRC_ANCHORS_TEXT_SIZE];
    krc_anchors_print(&anchors, text);
    return text;
}

START_TEST(they_are_the_last_batch_and_the_first_of_recent_epochs)
{
    struct krc_anchors anchors = {0};
    krc_anchors_add(&anchors, &(struct krc_batch_header){.magic = 1});
    ck_assert_str_eq(text_of(anchors), "");
    for (int offset = 0; offset < 100; offset++) {
        const struct krc_batch_header batch = batch_of(offset, offset, offset / 10);
        krc_anchors_add(&anchors, &batch);
        ck_assert_int_eq(krc_last_anchor(&anchors)->first, offset);
    }
    krc_anchors_cut(&anchors, 70);
    ck_assert_str_eq(text_of(anchors), "anchors 50,50,5,0,5,7,-1 60,60,6,0,5,7,-1");
}
END_TEST

START_TEST(the_longest_text_returns_and_other_texts_have_none)
{
    static const char *const others[] = {"",
                                         "mine",
                                         "anchors 1,2,3",
                                         "anchors 2,1,0,0,0,0,0",
                                         "anchors 1,2,0,4,0,0,0",
                                         "anchors -1,2,0,0,0,0,0",
                                         "anchors 1,2,0,0,0,0,",
                                         "anchors 1,2,0,0,0,0,0,0"};
    struct krc_anchors all = {.count = KRC_ANCHORS_MAX};
    for (int i = 0; i < all.count; i++)
        all.list[i] = (struct krc_anchor){INT64_MAX, INT64_MAX,  INT32_MIN, KRC_ANCHOR_CLEANED,
                                          INT64_MIN, UINT32_MAX, INT64_MIN};
    all = krc_anchors_parse(text_of(all));
    ck_assert_int_eq(all.count, KRC_ANCHORS_MAX);
    ck_assert(krc_last_anchor(&all)->time_ms == INT64_MIN &&
              krc_last_anchor(&all)->crc == UINT32_MAX);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        ck_assert_int_eq(krc_anchors_parse(others[i]).count, 0);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {they_are_the_last_batch_and_the_first_of_recent_epochs,

                                  the_longest_text_returns_and_other_texts_have_none};
    return run_tests("anchors", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
