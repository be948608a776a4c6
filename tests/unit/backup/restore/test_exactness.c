/* A restore is exact for a group unless it lacks a record from the group's offset on. */
#include "backup/restore/exactness.h"
#include "tests/support/fake.h"

static krc_restore restore;
static struct krc_input_part part;
static struct krc_committed saved;
static struct krc_finding losses[2];
static size_t loss_count;

FAKE(const struct krc_finding *, krc_finding_at, const krc_findings *findings, size_t i)
{
    return i < loss_count ? &losses[i] : NULL;
}

static void set_up(void)
{
    static const struct krc_log_place place;
    restore.backup.range = (struct krc_input_range){.from = -1, .from_ms = -1};
    part = (struct krc_input_part){.topic = "t", .topic_id = {{1}}, .place = &place};
    saved.offset = 10;
    losses[0] = losses[1] =
        (struct krc_finding){.severity = KRC_FINDING_INCOMPLETE, .topic = "t", .to = 10};
    loss_count = 0;
}

static bool is_exact(void)
{
    const struct krc_restore_partition partition = {.part = &part};
    const struct krc_restore_group group = {.saved = &saved, .partition = &partition, .source = 10};
    return krc_is_exact_restore(&restore, &group);
}

START_TEST(the_records_must_begin_at_the_offset)
{
    int64_t *starts[] = {&part.saved_from, &part.expired_until, &part.late_start, &saved.offset};
    *starts[_i] = 10;
    ck_assert(is_exact());
    *starts[_i] = 11;
    ck_assert(!is_exact());
}
END_TEST

START_TEST(json_lines_are_judged_by_the_range)
{
    restore.backup.range = (struct krc_input_range){.from = 11};
    ck_assert(is_exact());
    part.place = NULL;
    ck_assert(!is_exact());
    restore.backup.range.from = 10;
    ck_assert(is_exact());
    restore.backup.range.from_ms = 1;
    ck_assert(!is_exact());
}
END_TEST

START_TEST(a_filter_may_have_left_out_any_record)
{
    part.is_filtered = true;
    ck_assert(!is_exact());
}
END_TEST

START_TEST(the_topic_needs_an_id)
{
    part.topic_id = (struct krc_uuid){{0}};
    ck_assert(!is_exact());
}
END_TEST

START_TEST(each_loss_must_be_known_to_end_before_the_offset)
{
    part.is_incomplete = true;
    ck_assert(!is_exact());
    loss_count = 1;
    ck_assert(is_exact());
    loss_count = 2;
    for (losses[1].to = -1; losses[1].to <= 11; losses[1].to++)
        ck_assert(is_exact() == (losses[1].to >= 0 && losses[1].to <= 10));
}
END_TEST

START_TEST(other_findings_do_not_count)
{
    const struct krc_finding others[] = {
        {.severity = KRC_FINDING_UNPROVEN, .topic = "t"},
        {.severity = KRC_FINDING_INCOMPLETE, .topic = "t", .partition = 1},
        {.severity = KRC_FINDING_INCOMPLETE, .topic = "u"},
        {.severity = KRC_FINDING_INCOMPLETE},
    };
    part.is_incomplete = true;
    loss_count = 2;
    losses[0] = others[_i];
    losses[0].to = 11;
    ck_assert(is_exact());
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("restore: exactness", set_up, NULL);
    tcase_add_loop_test(tc, the_records_must_begin_at_the_offset, 0, 4);
    tcase_add_test(tc, json_lines_are_judged_by_the_range);
    tcase_add_test(tc, a_filter_may_have_left_out_any_record);
    tcase_add_test(tc, the_topic_needs_an_id);
    tcase_add_test(tc, each_loss_must_be_known_to_end_before_the_offset);
    tcase_add_loop_test(tc, other_findings_do_not_count, 0, 4);
    return end_tests("restore: exactness", tc);
}
