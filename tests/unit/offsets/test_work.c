/*
 * The work of a partition: what is finished, what may be committed, and what holds commits back.
 * story.h explains the notation.
 */
#include "tests/unit/offsets/story.h"

/* clang-format off */
START_TEST(acknowledgements)
{
    PLAY(("stored 0, settled = yes, read ab, settled = no, choose = none, hold = out 0, ack 10, "
          "known = b, commit = 0..10, choose = none, ack 20, hold = none, settled = no, "
          "commit = 0..20, settled = yes"),
         ("stored 0, read ab, ack 15, hold = out 15, choose store = 0..15, ack 15, "
          "ack 14 = invalid, ack 21 = invalid"),
         "stored 10, read a, ack 9 = invalid, ack 10, ack 11, ack 10 = invalid",
         "stored 100, read a, ack 105, choose store = 100..105, hold store = out 105",
         /* markers are acknowledged with the last record, whose offset may be given again */
         "stored 50, read a, marker, ack 59, choose = 50..60, ack 59, ack 58 = invalid",
         "stored 50, read ab, done a, choose = 50..60, ack 59, ack 58 = invalid",
         "stored 59, read a, ack 60, choose = 59..60",
         /* an offset that was neither delivered nor given before */
         "ack 0 = invalid",
         "start 0, lose 30, ack 0 = invalid",
         "stored 0, seek 0, lose 25, ack 1 = invalid",
         "stored 0, recreate 0, lose 25, ack 1 = invalid");
}
END_TEST

START_TEST(acknowledgements_in_a_released_batch)
{
    PLAY(("stored 0, read a, release a, hold = released 0, ack 5, hold store = released 5, "
          "commit store = 0..5, choose = none, ack 3, choose = none, ack 10, commit = 0..10, "
          "settled = yes"),
         ("stored 0, read a, release a, set 5, ack 4 = invalid, set 5 = unchanged, "
          "choose store = 0..5, set 10 = unchanged"),
         /* its records cannot be counted, so only a group can store that offset */
         ("stored 100, read ab, release ab, set 115 = unchanged, choose = 115..115, "
          "hold = released 115, hold store = uncounted 110, commit store = 100..110, ack 120, "
          "choose store = 100..120"),
         "stored 110, read ab, ack 120, choose store = 110..120");
}
END_TEST

START_TEST(workers_finish_in_any_order)
{
    PLAY(("stored 0, read abc, done c, choose = none, hold = out 0 waiting, done a, "
          "commit = 0..10, hold = out 10 waiting, done b, commit = 0..30, settled = yes"),
         ("stored 0, read ab, release a, done b, hold = released 0 waiting, choose = none, "
          "ack 10, choose = 0..20"),
         "stored 0, read a, ack 10, done a, choose = 0..10, retry a",
         "start 0, read ab, done b, choose = none",
         "start 0, seek 40, seek 10, read ab, done b, choose = none");
}
END_TEST

START_TEST(finished_offsets_are_remembered)
{
    PLAY("stored 0, read ab, ack 15, finished = 0..15 - -",
         ("stored 0, read abc, done c, finished = - 20..30 -, done a, finished = 0..10 20..30 -, "
          "done b, finished = 0..30 - -"),
         "stored 0, read ab, retry a = 0, done b, seek 10, read c, done c, finished = 10..20 - -",
         ("stored 0, read ab, retry a = 0, done b, seek 20, read c, done c, "
          "finished = 20..30 10..20 -"),
         "stored 0, read a, seek 30, done a, finished = - - 0..10",
         "stored 0, read ab, name 15, finished = 0..15 - -, name 25, finished = 0..20 - -",
         "stored 0, read ab, seek 30, name 15, finished = - - 0..15, name 25, finished = - - 0..20");
}
END_TEST

START_TEST(an_acknowledgement_finishes_only_the_overtaken_batches_that_it_means)
{
    PLAY("stored 0, read a, seek 30, ack 5, ack 5 = invalid, ack 3 = invalid",
         "stored 0, cut 1, read ab, seek 30, hold = overtaken 0",
         ("stored 0, read abc, retry c = 20, release a, read d, ack 30, known = b, "
          "finished = 20..30 0..10 -"));
    begin_story("stored 0, read a, seek 0, cut 5, read b, seek 30");
    go_on(story);
    EXPECT(work.overtaken == batches[0] && work.overtaken->next == batches[1]);
}
END_TEST

START_TEST(accounts_of_named_offsets)
{
    PLAY(("stored 0, read ab, at 0 = 0..0*, at 5 = 0..5, at 20 = 0..20, at 21 = 21..21*, ack 20, "
          "at 5 = 0..5"),
         ("stored 100, read ab, at 105 = 100..105, at 110 = 100..110, at 120 = 100..120, ack 113, "
          "at 112 = 112..112, at 114 = 100..114, release b, at 113 = 100..113, at 114 = 114..114"),
         ("stored 50, read abc, release abc, at 55 = 50..55, at 59 = 50..59, at 60 = 50..60, "
          "ack 79, at 70 = 50..70, at 69 = 69..69"),
         "stored 0, read a, seek 30, at 5 = 5..5*, at 0 = 0..0*",
         "stored 10, read a, done a, lose 50, at 20 = 10..20",
         "stored 90, read ab, done b, at 100 = 90..100",
         /* what was read before a jump has no part in them, unless a retry continues it */
         "stored 5, read a, seek 0, read b, at 10 = 0..10",
         "stored 5, read a, recreate 0, read b, at 10 = 0..10",
         "stored 105, read ab, retry b = 110, at 110 = 105..110",
         "stored 0, read ab, retry b = 10, read c, retry c = 10, at 10 = 0..10",
         ("stored 10, read ab, ack 20, seek 0, read cd, done c, retry d = 10, seek 40, read e, "
          "done e, choose = 10..20"),
         ("stored 0, read ab, ack 10, seek 10, cut 15, read c, seek 30, retry b = 15, "
          "retry c = 10, at 10 = 10..10*"));
}
END_TEST

START_TEST(without_finished_work_only_a_start_or_passed_offsets_are_committed)
{
    PLAY("choose asked = none, settled = no, committed = -1, hold = none",
         ("start 0, choose = none, choose passed = none, choose asked = 0..0*, "
          "commit start = 0..0* tentative, choose start = none"),
         "start 20, foreign, choose start = none, read a, ack 30, foreign, choose = 20..30",
         "start 20, name 5, choose start = none",
         "start 10, seek stored, start 20, choose start = 20..20* tentative",
         "start 10, read a, release a, seek stored, start 30, choose start = 10..10* tentative",
         "stored 59, marker, choose = none, choose start = none, choose passed = 59..60 tentative",
         "stored 0, lose 1, choose start = 0..1* tentative",
         /* the start is kept, not the target of a seek */
         ("start 0, seek 30, choose = none, choose asked = 30..30*, "
          "commit start = 0..0* tentative, choose start = none"),
         "stored 0, seek 30, choose start = none",
         ("start 20, seek 59, marker, choose passed = none, seek 40, "
          "choose start = 20..20* tentative"),
         "start 10, seek 15, foreign, choose start = none",
         "start 0, read a, seek 30, choose asked+start = none, choose start = 0..0* tentative",
         /* a committed offset, also 0, needs no start */
         "start 10, late 0, choose start = none",
         "stored 0, read ab, retry b = 10, seek 30, choose start = none",
         "stored 0, read ab, retry b = 10, lose 15, choose start = none",
         /* only a named commit shows that another client commits */
         "stored 10, name 5, lose 30, choose start = none",
         "start 10, commit asked = 10..10*, lose 30, choose start = 10..30* tentative");
}
END_TEST

START_TEST(a_named_commit_is_not_undone)
{
    PLAY(("stored 0, read abc, name 20, ack 10, choose = none, choose asked = none, ack 20, "
          "choose = none, ack 30, commit = 0..30, settled = yes"),
         "stored 0, read a, ack 10, name 10, settled = yes, name 0, committed = 0, choose = 0..10",
         "stored 0, read ab, name 20, seek 0, committed = 20, read c, ack 10, choose = 0..10",
         "stored 0, read ab, name 20, retry a = 0, read c, done c, choose = none",
         "stored 10, name 0, choose asked = 10..10*",
         "compacted 0, stored 0, read a, release a, name 0, ack 5, choose store = none",
         /* nor is a later one that it has overtaken */
         "stored 0, read a, seek 10, name 5, late 10, settled = yes",
         "stored 0, read abc, ack 10, retry c = 20, done b, name 0, late 25, choose = none");
}
END_TEST

START_TEST(a_commit_settles_a_position_only_until_it_jumps)
{
    PLAY(("start 0, commit asked = 0..0*, choose asked = none, read a, retry a = 0, "
          "choose asked = 0..0*"),
         "stored 0, read a, seek 0, late 0, choose asked = 0..0*",
         "stored 0, read a, ack 10, seek end, commit = 0..10, found 5, choose asked = 5..5*");
}
END_TEST

START_TEST(the_target_of_a_seek_is_committed_when_work_confirms_it)
{
    PLAY(("stored 0, read a, ack 10, seek 30, hold = seek 10, commit = 0..10, choose = none, "
          "choose asked = 30..30*, read b, choose = none, ack 40, choose = 30..40"),
         "stored 0, read a, ack 10, seek 30, commit asked = 30..30*, hold = none",
         "stored 0, read a, ack 10, seek 10, hold = none, choose = 10..10*",
         "stored 0, read a, ack 10, seek 30, seek 40, choose = 0..10, hold = seek 10",
         ("stored 0, read ab, ack 20, commit = 0..20, seek 10, choose = none, hold = none, "
          "read c, ack 15, choose = 10..15"),
         ("stored 0, read a, ack 10, seek 30, late 10, choose = none, read b, ack 40, "
          "commit = 30..40"),
         /* released batches are skipped with the rest */
         "stored 0, read abc, ack 15, release bc, seek 40, choose = 0..15, hold = seek 15",
         "stored 0, ack 0, seek 30, hold = seek 0",
         /* a seek to where the work has come skips nothing */
         "stored 0, read a, ack 10, seek 10, lose 30, choose = 10..30*");
}
END_TEST

START_TEST(of_several_seeks_the_first_that_skips_limits_commits)
{
    PLAY("stored 0, read a, seek 30, seek end, done a, choose = 0..10",
         "start 0, ack 0, seek start, seek end, choose = 0..0*",
         "stored 0, read a, done a, seek 10, seek 30, choose = 10..10*",
         "start 0, read a, done a, seek 0, seek 30, choose = 0..0*",
         "stored 0, read a, ack 5, seek 5, seek 30, choose = 0..5",
         /* unless no work came before it, or work has confirmed it */
         "start 0, seek 5, read a, seek end, ack 10, choose = 5..10",
         "start 0, seek 5, read a, retry a = 5, read b, seek end, ack 10, choose = 5..10",
         "stored 0, seek 40, ack 40, seek end, choose = 40..40*",
         "start 0, read a, seek 30, read b, ack 40, revoke a, seek 10, choose = 0..0*",
         /* after a retry or a truncation, the work has come to its target at most */
         "start 0, read ab, retry b = 10, seek 30, ack 10, choose = 0..10",
         "start 0, read a, truncate 5, seek 30, ack 10, choose = 5..5",
         "start 0, read a, truncate 0, seek 30, ack 10, choose = none",
         "stored 0, read ab, release a, ack 5, retry b = 5, seek 10, choose = 0..5",
         "stored 10, read a, ack 15, release a, truncate 10, seek 30, choose = 10..10*",
         ("start 100, read a, release a, ack 105, read b, truncate 115, seek 130, "
          "choose = 100..100*"),
         "stored 0, read ab, retry b = 10, close, done a, seek 30, hold = none");
}
END_TEST

START_TEST(a_batch_that_a_seek_has_passed_holds_commits_back)
{
    PLAY(("stored 0, read ab, seek 30, choose asked = none, hold = overtaken 0, read c, done c, "
          "choose = none, hold = overtaken 0 waiting, done a, commit = 0..10, done b, "
          "choose = 30..40"),
         "stored 0, read a, seek 30, release a, choose = none, choose asked = 30..30*",
         "stored 0, read a, seek 30, revoke a, hold = released 0, choose asked = none",
         ("stored 0, read ab, seek 30, ack 15, known = b, choose = 0..15, ack 20, choose = 0..20, "
          "ack 20 = invalid"),
         "stored 0, read a, seek 30, read b, ack 40, known = a, choose = none",
         ("stored 0, read a, seek 30, revoke a, ack 5, choose store = 0..5, read b, ack 40, "
          "choose = 30..40"),
         "stored 100, read a, seek 130, revoke a, ack 105, choose = 105..105, choose store = none",
         /* a batch at or after the target is delivered again */
         "stored 0, read ab, seek 10, revoke b, done a, hold = none, choose = 10..10*",
         "stored 0, read ab, seek 0, hold = none, read c, seek 30, known = bc",
         /* the lowest one counts, however many seeks have passed it */
         "stored 0, read a, seek 20, seek 30, choose asked = none",
         "stored 10, read a, seek 0, read b, seek 30, hold = overtaken 0",
         "stored 0, read a, seek 30, read b, ack 31, hold = overtaken 0 waiting");
}
END_TEST

START_TEST(while_the_target_of_a_seek_is_unknown)
{
    PLAY(("stored 0, read ab, seek end, choose = none, ack 21 = invalid, ack 10, commit = 0..10, "
          "ack 10 = invalid, ack 20, choose = 0..20, found 40, choose = 0..20, hold = seek 20"),
         ("stored 0, read a, ack 10, seek start, choose asked = none, settled = no, seek 30, "
          "choose = 0..10"),
         "stored 0, read a, seek start, hold = none, revoke a, found 20, hold = released 0",
         "start 10, seek end, choose = none",
         "start 0, read a, seek 5, seek end, ack 10",
         "start 50, read ab, seek 60, seek end, done a, choose = 50..60",
         "start 20, read a, truncate 0, read b, ack 10, seek end, choose = 0..10",
         "stored 0, read ab, seek end, retry b = 10");
}
END_TEST

START_TEST(a_seek_skips_the_batch_of_a_loop_that_cannot_release_it)
{
    PLAY("collected, stored 0, read a, seek 5, hold = none, choose asked = 5..5*",
         "collected, stored 0, read ab, seek 30, hold = overtaken 0, release a, hold = none",
         "collected, stored 0, read ab, release b, seek 30, hold = overtaken 0",
         "collected, stored 0, read ab, done a, seek 30, hold = overtaken 10",
         /* with workers it counts again, unless the seek was into it or to its end */
         "collected, stored 0, read a, seek 11, hold = none, done z, hold = overtaken 0",
         "collected, stored 0, read a, seek 10, done z, hold = none",
         "collected, stored 0, read a, seek 0, seek 30, done z, hold = overtaken 0",
         "collected, stored 0, read a, seek 30, retry a = 0",
         "collected, stored 0, read a, seek 10, commit asked = 10..10*, retry a",
         ("collected, stored 0, read a, seek 30, commit asked = 30..30*, done z, hold = none, "
          "retry a"),
         "collected, start 0, read a, retry a = 0, read b, seek 5, hold = overtaken 0");
}
END_TEST

START_TEST(the_parts_of_a_merged_batch_share_its_fate)
{
    PLAY("stored 50, read a, merge aa, done a, commit store = 50..79, settled = yes",
         ("stored 50, read ab, merge b, done b, choose = none, finished = - 60..79 -, done a, "
          "choose store = 50..79"),
         "stored 50, read a, merge aa, ack 65, known = a, choose store = 50..65, retry a = 65",
         "stored 50, read a, merge aa, release a, ack 65, choose store = 50..65",
         "stored 0, read a, merge a, seek 30, hold = overtaken 0, done a, hold = seek 20",
         "stored 0, read a, merge a, seek 30, join a, release a, hold = none",
         "stored 0, read a, merge a, seek 5, read b, seek 30, join a, known = ab",
         "stored 0, read a, ack 10, seek 30, done a, choose = 0..10",
         "stored 0, read a, merge a, read b, retry b = 20, release a, hold = released 0",
         /* joined parts no longer tell markers from records, so only a group gets that offset */
         ("stored 50, read a, merge aa, read b, join a, release a, ack 65, "
          "hold store = uncounted 50, choose = 65..65, ack 79, choose store = 50..80"),
         "collected, stored 0, read a, merge aa, seek 25, done z, hold = none",
         "collected, stored 0, read a, merge a, seek 21, hold = none, done z, hold = overtaken 0",
         "collected, stored 0, read ab, merge b, seek 40, hold = overtaken 0, release a, hold = none");
}
END_TEST

START_TEST(a_retry_skips_nothing)
{
    PLAY(("stored 0, read abc, retry b = 10, hold = overtaken 0, retry c, done a, commit = 0..10, "
          "read de, done d, choose store = 0..20"),
         "stored 0, read abc, release a, retry c = 0",
         "stored 0, read abc, release b, retry a = 0",
         "stored 0, read abcd, retry d = 30, release ab, retry c = 0",
         "stored 0, read a, ack 5, retry a = 5, read b, done b, choose store = 0..10",
         "stored 0, read ab, release a, ack 5, retry b = 5, read c, done c, choose store = 0..10",
         /* an acknowledgement does not cover what is still to be delivered again */
         "stored 0, read abc, retry b = 10, ack 31 = invalid, ack 30, known = c, choose = 0..10",
         "stored 0, read abc, retry b = 10, seek 10, ack 30 = invalid",
         "stored 0, read a, retry a = 0, ack 0, choose = 0..0*",
         "stored 0, read a, seek end, retry a = 0, ack 10, choose = none",
         "stored 0, read ab, seek 0, revoke b, read c, retry c = 0, ack 20 = invalid",
         ("stored 0, read abc, seek 30, retry a = 0, read de, retry e = 10, ack 30, "
          "hold = overtaken 0"),
         "start 0, read ab, seek end, retry b = 10, ack 15, known",
         /* it goes back to the lowest batch that nobody has, unless that comes again anyway */
         "stored 10, read a, seek 0, read b, seek 30, revoke a, revoke b, read c, retry c = 0",
         "stored 0, read a, seek 0, retry a");
}
END_TEST

START_TEST(a_new_history_begins_a_new_account)
{
    PLAY(("stored 0, read abc, ack 5, commit = 0..5, truncate 20, committed = -1, "
          "hold = overtaken 5, choose store = 5..5, ack 20, choose = 20..20, read d, done d, "
          "choose = 20..30"),
         ("stored 0, read a, ack 10, seek 30, read b, truncate 35, choose = 30..30*, done b, "
          "choose = 35..35"),
         ("stored 0, read a, name 10, recreate 0, known, committed = -1, choose = none, "
          "choose start = 0..0* tentative"),
         "stored 0, read ab, ack 10, recreate 0, choose = 0..0*, ack 10 = invalid",
         "start 20, truncate 10, choose = none",
         /* of two copies of a record, the newer one counts */
         "start 0, read a, truncate 5, read bc, truncate 10, ack 5, choose = 5..5",
         ("start 0, read a, truncate 5, read bc, truncate 10, ack 5, release ab, read d, "
          "retry d = 5, read e, done e, choose = 5..10"),
         ("start 0, read a, truncate 5, read bc, truncate 10, ack 5, release b, retry a = 5, "
          "read d, done d, choose = 5..10"));
}
END_TEST
/* clang-format on */

/* ---- Memory --------------------------------------------------------------------------------- */

static void read_and_release(int count)
{
    for (int i = 0; i < count; i++)
        go_on("read z, release z");
}

START_TEST(released_batches_are_merged)
{
    begin_story("merged");
    go_on("stored 200, read abcd, done c, release b");
    read_and_release(20);
    ck_assert_uint_eq(work.count, 24);
    read_and_release(980);
    ck_assert_uint_le(given, 32);
    for (const struct krc_delivery *d = work.current; d != NULL; d = d->next)
        ck_assert_int_le(d->to - d->from, 10000 / 4);
    go_on("known = ad, done a, choose = 200..210, ack 220, choose = 200..230, done d, choose = "
          "200..240, "
          "hold store = released 240, set 5005, choose store = 200..5005*, ack 10240, choose = "
          "200..10240");
    end_story();
}
END_TEST

START_TEST(batches_that_are_kept_or_out_are_not_merged)
{
    static struct krc_delivery *out[100];
    begin_story("not merged");
    kept = 50;
    go_on("stored 200");
    read_and_release(51);
    ck_assert_uint_eq(work.count, 51);
    read_and_release(1);
    ck_assert_uint_le(work.count, 17);
    go_on("ack 720");
    for (size_t i = 0; i < COUNT(out); i++)
        deliver(&out[i]);
    ck_assert_uint_eq(work.count, COUNT(out));
    ck_assert_uint_gt(work.merge_at, COUNT(out)); /* or each delivery would walk the list */
    end_story();
}
END_TEST

START_TEST(a_done_batch_is_not_merged_before_it_is_released)
{
    begin_story("done");
    go_on("stored 200, read abcd, done c");
    ck_assert_int_eq(krc_work_done(&work, batches[1], NULL), KRC_OK);
    ck_assert_int_eq(krc_work_done(&work, batches[3], NULL), KRC_OK);
    read_and_release(40);
    go_on("known = abd");
    ck_assert_int_eq(batches[1]->to, 220);
}
END_TEST

/* ---- What stories cannot say ---------------------------------------------------------------- */

START_TEST(records_are_not_counted_without_a_function)
{
    begin_story("no function");
    go_on("stored 100");
    ck_assert(!work.has_delivered);
    go_on("read a");
    ck_assert(work.has_delivered);
    ck_assert_int_eq(krc_work_mark_at(&work, 105, NULL).account.from, 105);
}
END_TEST

START_TEST(an_acknowledgement_without_a_position_does_not_fail_the_partition)
{
    begin_story("no position");
    STEP(ASSIGN_STORED, .offset = -1);
    ck_assert_int_ne(krc_work_ack(&work, -1, count_records, NULL), KRC_E_STATE);
    ck_assert_int_eq(offsets.state, KRC_LOADING);
}
END_TEST

/* ---- Invariants ----------------------------------------------------------------------------- */

#define BREAKS(change, invariant)                                        \
    do {                                                                 \
        begin_story(#change);                                            \
        go_on("stored 0, read ab, seek 20, read cd");                    \
        change;                                                          \
        ck_assert_ptr_nonnull(strstr(krc_work_check(&work), invariant)); \
    } while (0)

START_TEST(each_broken_invariant_is_named)
{
    for (int i = 0; i < 4; i++) {
        BREAKS(batches[i]->marked.offset--, "inside its batch");
        BREAKS(batches[i]->marked.offset++, "inside its batch");
        BREAKS(batches[i]->unfinished = batches[i]->to, "inside its batch");
        BREAKS(batches[i] = NULL, "knows its delivery");
    }
    BREAKS(batches[1]->state = KRC_DELIVERY_OUT, "are not current");
    BREAKS(batches[1]->from = -1, "are sorted");
    BREAKS((batches[1]->from = -1, work.abandoned++), "are sorted");
    BREAKS(work.abandoned++, "abandoned deliveries are counted");
    BREAKS(batches[2]->state = KRC_DELIVERY_SOUGHT, "follow each other");
    BREAKS(batches[2]->to++, "follow each other");
    BREAKS(work.count++, "are counted");
}
END_TEST

/* ---- What the machine of the position tells it ---------------------------------------------- */

START_TEST(the_epoch_before_an_offset)
{
    begin_story("epochs");
    go_on("stored 200, read abc, lose 240");
    ck_assert_int_eq(krc_offsets_epoch_before(&offsets, 199), -1);
    ck_assert_int_eq(krc_offsets_epoch_before(&offsets, 220), 10);
    ck_assert_int_eq(krc_offsets_epoch_before(&offsets, 230), 11);
    ck_assert_int_eq(krc_offsets_epoch_before(&offsets, 231), -1);
    go_on("ack 205");
    read_and_release(2 * (KRC_EPOCHS_MAX - 3));
    ck_assert_int_eq(krc_offsets_epoch_before(&offsets, 220), 10);
    read_and_release(1); /* from now on, epochs may have been merged */
    ck_assert_int_eq(krc_offsets_epoch_before(&offsets, 220), -1);
    ck_assert_int_eq(krc_offsets_epoch_before(&offsets, 205), 10);
}
END_TEST

/* The list ends in a trap, so that a walk over all held batches would crash. */
START_TEST(an_acknowledgement_after_a_seek_visits_only_its_own_batches)
{
    begin_story("a seek back");
    go_on("stored 0, read abcd, seek 10, read e");
    batches[2]->next = (struct krc_delivery *)sizeof(struct krc_delivery);
    ck_assert_int_eq(krc_work_ack(&work, 10, NULL, NULL), KRC_OK);
    ck_assert_int_eq(krc_work_ack(&work, 20, NULL, NULL), KRC_OK);
    ck_assert_int_eq(krc_work_hold(&work, false).cause, KRC_HOLD_NONE);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        acknowledgements,
        acknowledgements_in_a_released_batch,
        workers_finish_in_any_order,
        finished_offsets_are_remembered,
        an_acknowledgement_finishes_only_the_overtaken_batches_that_it_means,
        accounts_of_named_offsets,
        without_finished_work_only_a_start_or_passed_offsets_are_committed,
        a_named_commit_is_not_undone,
        a_commit_settles_a_position_only_until_it_jumps,
        the_target_of_a_seek_is_committed_when_work_confirms_it,
        of_several_seeks_the_first_that_skips_limits_commits,
        a_batch_that_a_seek_has_passed_holds_commits_back,
        while_the_target_of_a_seek_is_unknown,
        a_seek_skips_the_batch_of_a_loop_that_cannot_release_it,
        the_parts_of_a_merged_batch_share_its_fate,
        a_retry_skips_nothing,
        a_new_history_begins_a_new_account,
        released_batches_are_merged,
        batches_that_are_kept_or_out_are_not_merged,
        a_done_batch_is_not_merged_before_it_is_released,
        records_are_not_counted_without_a_function,
        an_acknowledgement_without_a_position_does_not_fail_the_partition,
        each_broken_invariant_is_named,
        the_epoch_before_an_offset,
        an_acknowledgement_after_a_seek_visits_only_its_own_batches,
    };
    return run_tests("work", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
