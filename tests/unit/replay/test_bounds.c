/* Where a partition starts, and the note in which an output remembers its range. */
#include "replay/bounds.h"
#include "tests/support/run.h"

START_TEST(the_first_start_that_exists_wins)
{
    static const struct {
        struct krc_start_facts facts;
        struct krc_start_choice choice;
    } rows[] = {
        {{5, .has_position = true, .may_ask_group = true, .is_added = true}, {.start = KRC_STORED}},
        {{KRC_STORED, .may_ask_group = true}, {KRC_STORED, .asks_group = true}},
        {{KRC_STORED, .may_ask_group = true, .is_added = true}, {KRC_STORED, true, true, false}},
        {{KRC_EARLIEST, .is_added = true}, {KRC_STORED, .is_added = true}},
        {{KRC_LATEST, .is_added = true}, {KRC_STORED, .is_added = true}},
        {{5, .is_relative = true, .is_added = true}, {KRC_STORED, .is_added = true}},
        {{KRC_LATEST, .is_later = true}, {KRC_STORED, .is_later = true}},
        {{KRC_LATEST, .is_added = true, .is_later = true}, {KRC_STORED, .is_added = true}},
        {{5, .is_later = true}, {.start = 5}},
        {{5, .is_added = true}, {.start = 5}},
        {{0, .is_added = true}, {.start = 0}},
        {{5, .is_relative = true}, {.start = 5}},
        {{.asked = KRC_LATEST}, {.start = KRC_LATEST}},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct krc_start_choice got = krc_choose_start(rows[i].facts);
        ck_assert_msg(
            got.start == rows[i].choice.start && got.asks_group == rows[i].choice.asks_group &&
                got.is_added == rows[i].choice.is_added && got.is_later == rows[i].choice.is_later,
            "row %zu", i);
    }
}
END_TEST

START_TEST(a_note_keeps_its_text)
{
    static const char *const texts[] = {
        "",
        "krc-first-partitions 3",
        "krc-first-partitions 3 at most krc-completed-end 20",
        "krc-doubted-start 10 20 0",
        "krc-unchecked-start 10 20 7 krc-first-partitions 1",
        ("krc-unproven-start 9223372036854775807 9223372036854775807 9223372036854775807 "
         "krc-first-partitions 2147483647 at most krc-completed-end 9223372036854775807"),
    };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct krc_range_note note = krc_range_note_of(texts[i], 48);
        ck_assert_str_eq(krc_range_note_print(&note, 48), texts[i]);
    }
}
END_TEST

START_TEST(a_completed_end_belongs_to_its_offset)
{
    struct krc_range_note note =
        krc_range_note_of("krc-first-partitions 3 krc-completed-end 20", 48);
    ck_assert_str_eq(krc_range_note_print(&note, 49), "krc-first-partitions 3");
}
END_TEST

START_TEST(other_texts_say_nothing)
{
    static const char *const texts[] = {"anchors 0,9,0,1,5,7,5", "krc-first-partitions",
                                        "krc-first-partitions -1",
                                        "krc-first-partitions 4294967297"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct krc_range_note note = krc_range_note_of(texts[i], 48);
        ck_assert_str_eq(krc_range_note_print(&note, 48), "");
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {the_first_start_that_exists_wins, a_note_keeps_its_text,
                                  a_completed_end_belongs_to_its_offset, other_texts_say_nothing};
    return run_tests("replay: bounds", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
