/*
 * What a point needs of an archive, and which flaws the judge finds with each kind of evidence.
 */
#include "backup/points/judge.h"
#include "tests/unit/archive/made_up.h"

static struct krc_saved_point point, later;
static struct krc_damage_list damage;
static struct krc_point_evidence evidence;

static struct krc_point_log *add_log(struct krc_saved_point *to, const char *topic,
                                     int32_t partition, int32_t history, uint8_t id)
{
    const struct krc_point_log log = {topic,   partition,   id_of(id),
                                      history, .until = 30, .start = 10};
    SUCCEEDS(krc_point_add_log(to, log, &error));
    return &to->logs[to->log_count - 1];
}

/* The point then has only offsets 10 to 29 of t-0. */
static struct krc_point_log *point_has(int32_t history, uint8_t id)
{
    krc_saved_point_free(&point);
    return add_log(&point, "t", 0, history, id);
}

static void point_has_deleted(uint8_t id)
{
    krc_saved_point_free(&point);
    SUCCEEDS(krc_point_add_deleted(&point, (struct krc_deleted_topic){"t", id_of(id)}, &error));
}

static void set_up(void)
{
    open_watched();
    begin_manifest();
    point_has(1, 1);
    evidence.damage = &damage;
}

static void tear_down(void)
{
    krc_saved_point_free(&point);
    krc_saved_point_free(&later);
    krc_damage_free(&damage);
    end_manifest();
}

/* ---- Needs ----------------------------------------------------------------------------------- */

/* For each history its range, or else "-"; "x" if it has ended for good. */
static const char *needs(void)
{
    static char text[200];
    struct krc_offset_range range;
    char *at = text;
    for (const struct krc_manifest_history *h = histories; h < histories + manifest.history_count;
         h++)
        at += krc_point_needs_of(&point, h, &range)
                  ? sprintf(at, " %d-%d", (int)range.from, (int)range.to)
                  : sprintf(at, krc_point_outlives(&point, h) ? " x" : " -");
    return text + 1;
}

#define NEEDS(expected) ck_assert_str_eq(needs(), expected)

START_TEST(a_truncated_log_has_its_earlier_offsets_in_earlier_histories)
{
    add_partition(0);
    add_history("t", 0, KRC_HISTORY_TRUNCATED, 1)->account.from = 20;
    NEEDS("10-30 -");
    ck_assert(krc_point_floor(&point, &histories[0]) == 10 &&
              krc_point_floor(&point, &histories[1]) == 0);
    point_has(2, 0);
    NEEDS("10-20 10-30");
    point_has(0, 1)->start = -1;
    NEEDS("0-20 0-30");
    point_has(3, 1);
    NEEDS("- -");
    point_has(2, 2);
    NEEDS("- -");
}
END_TEST

START_TEST(a_topic_is_needed_until_a_point_shows_its_end)
{
    add_partition(0);
    add_history("t", 0, KRC_HISTORY_RECREATED, 2);
    add_history("t", 0, KRC_HISTORY_RECREATED, 0);
    point_has(2, 2);
    NEEDS("x 10-30 -");
    ck_assert_int_eq(krc_point_floor(&point, histories), INT64_MAX);
    point_has(3, 0);
    NEEDS("x x 10-30");
    point_has_deleted(1);
    NEEDS("x - -");
    point_has_deleted(2);
    NEEDS("x x -");
    point_has_deleted(0);
    NEEDS("- - -");
    krc_saved_point_free(&point);
    NEEDS("- - -");
    ck_assert_int_eq(krc_point_floor(&point, histories), INT64_MAX);
}
END_TEST

START_TEST(the_first_partition_speaks_for_those_that_the_new_topic_lacks)
{
    add_history("s", 0, KRC_HISTORY_FIRST, 3);
    add_history("s", 0, KRC_HISTORY_RECREATED, 4);
    add_partition(0);
    add_history("t", 0, KRC_HISTORY_RECREATED, 2);
    add_partition(1);
    add_history("t", 2, KRC_HISTORY_FIRST, 3);
    add_history("u", 1, KRC_HISTORY_FIRST, 1);
    point_has(2, 2);
    add_log(&point, "s", 0, 2, 4);
    NEEDS("x 10-30 x 10-30 x - -");
    point_has(2, 0);
    NEEDS("- - x 10-30 - - -");
    point_has(1, 3);
    NEEDS("- - - - - - -");
    ck_assert_ptr_null(krc_history_of_log(&manifest, point.logs));
}
END_TEST

/* ---- Flaws ----------------------------------------------------------------------------------- */

static int name_flaw(void *text, const struct krc_flaw *flaw)
{
    static const char *const names[] = {"doubt",   "tombstones", "no-log", "short",
                                        "expired", "file",       "loss"};
    sprintf(strchr(text, '\0'), " %s", names[flaw->kind]);
    ck_assert_ptr_nonnull(strstr(krc_describe_flaw(flaw).text, ": "));
    return 0;
}

static const char *flaws(void)
{
    static char text[200];
    char first[20] = "";
    struct krc_flaw flaw;
    memset(text, 0, sizeof text);
    ck_assert_int_eq(krc_judge_point(&point, &evidence, name_flaw, text), 0);
    ck_assert_int_eq(krc_point_is_good(&point, &evidence, &flaw), *text == '\0');
    if (*text != '\0')
        name_flaw(first, &flaw);
    ck_assert_int_eq(strncmp(text, first, strlen(first)), 0);
    return text + 1;
}

#define FINDS(expected) ck_assert_str_eq(flaws(), expected)

static bool is_named(const void *name, const char *topic, int32_t partition)
{
    char text[40];
    snprintf(text, sizeof text, "%s-%d", topic, (int)partition);
    return strcmp(text, name) == 0;
}

static const char *flaws_in(const char *partition)
{
    evidence.selects = is_named;
    evidence.selection = partition;
    return flaws();
}

START_TEST(a_point_names_some_flaws_itself)
{
    evidence.damage = NULL;
    FINDS("");
    krc_saved_point_free(&point);
    add_log(&point, "t", 1, 1, 1);
    add_log(&point, "u", 2, 1, 1)->may_lack_tombstones = true;
    krc_point_doubt_topic(&point, "t", KRC_LASTING, "?");
    krc_point_doubt_topic(&point, "hidden", KRC_LASTING, "?");
    FINDS("doubt doubt tombstones");
    ck_assert_str_eq(flaws_in("t-1"), "doubt");
    ck_assert_str_eq(flaws_in("hidden-0"), "doubt");
    ck_assert_str_eq(flaws_in("u-2"), "tombstones");
    ck_assert_str_eq(flaws_in("t-2"), "");
    krc_point_doubt(&point, "?");
    FINDS("doubt");
}
END_TEST

/* A run compares these texts to see whether anything has changed. */
static void save_and_load(void)
{
    char *text, *again;
    if (point.offsets == NULL)
        point.offsets = krc_committed_list_new();
    SUCCEEDS(krc_point_print(&point, &text, &error));
    ck_assert_ptr_null(strstr(text, "\"doubts\"")); /* a release would trust all other topics */
    krc_saved_point_free(&point);
    SUCCEEDS(krc_point_parse(&point, 0, krc_bytes_of(text), &error));
    SUCCEEDS(krc_point_print(&point, &again, &error));
    ck_assert_str_eq(again, text);
    free(text);
    free(again);
}

START_TEST(a_reason_gets_the_earlier_doubts_once_all_topics_are_doubted)
{
    krc_point_doubt_topic(&point, "t", KRC_LASTING, "first");
    krc_point_doubt_topic(&point, "u", KRC_LASTING, "second");
    krc_point_doubt(&point, "all");
    save_and_load();
    ck_assert_str_eq(point.reason, "first; all; second");
}
END_TEST

START_TEST(a_doubt_about_all_topics_hides_no_other_even_in_a_file)
{
    krc_point_doubt(&point, "%-300s", "repeats");
    krc_point_doubt(&point, "%-300s", "lacks groups");
    ck_assert_ptr_null(krc_point_doubt_of(&point, "t"));
    krc_point_doubt_topic(&point, "t", KRC_LASTING, "%-300s", "skips");
    krc_point_doubt_topic(&point, "u", KRC_LASTING, "short");
    save_and_load();
    ck_assert_str_eq(point.reason + 300, "; short");
    FINDS("doubt doubt doubt");
    ck_assert_str_eq(flaws_in("other-0"), "doubt doubt");
}
END_TEST

START_TEST(a_doubt_about_groups_does_not_count_without_them)
{
    krc_point_doubt_groups(&point, "lacks groups");
    save_and_load();
    FINDS("doubt");
    evidence.ignores_groups = true;
    FINDS("");
    krc_point_doubt_topic(&point, "t", KRC_LASTING, "skips");
    save_and_load();
    FINDS("doubt");
    ck_assert_str_eq(flaws_in("other-0"), "");
    krc_point_doubt(&point, "tears");
    krc_point_doubt_groups(&point, "has old offsets");
    save_and_load();
    ck_assert_str_eq(flaws_in("other-0"), "doubt");
}
END_TEST

static struct krc_found_log find_empty(const void *logs, const struct krc_point_log *log)
{
    (void)logs, (void)log;
    return (struct krc_found_log){NULL, 0};
}

START_TEST(the_archive_must_have_each_log_up_to_its_end)
{
    evidence.manifest = &manifest;
    point.logs->until = 1;
    FINDS("no-log");
    point.logs->until = 0;
    FINDS("");
    add_history("t", 0, KRC_HISTORY_FIRST, 2)->account.to = 29;
    FINDS("");
    point.logs->until = 1;
    FINDS("no-log");
    point_has(1, 2);
    FINDS("short");
    histories->is_read_as_log = true;
    FINDS("");
    histories->is_read_as_log = false;
    histories->unreadable = "its reader says why";
    FINDS("");
    histories->unreadable = NULL;
    histories->account.to = 30;
    FINDS("");
    evidence.find = find_empty;
    FINDS("short");
}
END_TEST

START_TEST(a_point_may_be_ahead_of_the_manifest)
{
    ck_assert(!krc_point_is_ahead(&point, &evidence));
    evidence.manifest = &manifest;
    point_has(0, 1)->until = 0;
    ck_assert(!krc_point_is_ahead(&point, &evidence));
    point_has(1, 1)->until = 0;
    ck_assert(krc_point_is_ahead(&point, &evidence));
    add_partition(0);
    add_file(1)[1].state = KRC_ARCHIVED_STAGED; /* beyond the last */
    point.logs->until = OFFSETS_PER_FILE;
    ck_assert(!krc_point_is_ahead(&point, &evidence));
    point.logs->until++;
    ck_assert(krc_point_is_ahead(&point, &evidence));
    take_away(add_file(1), KRC_ARCHIVED_STAGED);
    ck_assert(krc_point_is_ahead(&point, &evidence));
    point.logs->until--;
    ck_assert(!krc_point_is_ahead(&point, &evidence));
    add_log(&point, "u", 0, 1, 2);
    ck_assert(krc_point_is_ahead(&point, &evidence));
    flaws_in("t-0");
    ck_assert(!krc_point_is_ahead(&point, &evidence));
    take_away(files, KRC_ARCHIVED_STAGED);
    ck_assert(krc_point_is_ahead(&point, &evidence));
}
END_TEST

static const char *after_expiry(int64_t from, int64_t to)
{
    histories->expired.count = 0;
    SUCCEEDS(krc_expired_add(&histories->expired, from, to, to, &error));
    return flaws();
}

START_TEST(records_may_expire_before_and_after_the_end_but_not_across_it)
{
    evidence.manifest = &manifest;
    add_partition(0)->account.to = 50;
    ck_assert_str_eq(after_expiry(0, 30), "");
    ck_assert_str_eq(after_expiry(30, 40), "");
    ck_assert_str_eq(after_expiry(29, 31), "expired");
    histories->expired.count = 0;
    FINDS("");
    point.logs->start = 30;
    ck_assert_str_eq(after_expiry(29, 31), "");
}
END_TEST

/* In the first history of the first log's topic. */
static const char *with_damage(enum krc_damage_cause cause, int64_t from, int64_t to)
{
    const struct krc_damaged_range range = {point.logs->topic, 0, 1, {from, to}, cause, ""};
    krc_damage_free(&damage);
    SUCCEEDS(krc_damage_add(&damage, range, &error));
    return flaws();
}

START_TEST(a_file_counts_below_the_log_start_and_a_loss_does_not)
{
    ck_assert_str_eq(with_damage(KRC_DAMAGED_FILE, 0, 10), "file");
    ck_assert_str_eq(with_damage(KRC_UNPUBLISHED, 0, 10), "file");
    ck_assert_str_eq(with_damage(KRC_DAMAGED_FILE, 30, 40), "");
    ck_assert_str_eq(with_damage(KRC_LOST_OFFSETS, 0, 10), "");
    ck_assert_str_eq(with_damage(KRC_LOST_OFFSETS, 0, 11), "loss");
    krc_saved_point_free(&point);
    add_log(&point, "app-x-repartition", 0, 1, 1);
    FINDS("");
    ck_assert_str_eq(with_damage(KRC_LOST_OFFSETS, 0, 11), "");
    ck_assert_str_eq(with_damage(KRC_LOST_FILE, 0, 11), "loss");
    ck_assert_str_eq(flaws_in("t-0"), "");
}
END_TEST

START_TEST(only_a_manifest_shows_damage_in_earlier_histories)
{
    add_partition(0);
    add_history("t", 0, KRC_HISTORY_TRUNCATED, 1)->account =
        (struct krc_account){.from = 20, .to = 30};
    point_has(2, 1);
    ck_assert_str_eq(with_damage(KRC_DAMAGED_FILE, 19, 30), "");
    evidence.manifest = &manifest;
    FINDS("file");
    ck_assert_str_eq(with_damage(KRC_DAMAGED_FILE, 20, 30), "");
}
END_TEST

START_TEST(a_manifest_shows_absent_files_and_recorded_losses)
{
    static const enum krc_file_state states[] = {KRC_ARCHIVED_MISSING, KRC_ARCHIVED_SHORT,
                                                 KRC_ARCHIVED_UNLISTED, KRC_ARCHIVED_STAGED,
                                                 KRC_ARCHIVED_SKIPPED};
    struct krc_offset_range read[] = {{0, 12}, {14, 60}};
    add_partition(0)->read = read;
    histories->read_count = 2;
    for (size_t i = 0; i < sizeof states / sizeof *states; i++)
        take_away(add_file(1), states[i]);
    add_file(1)[1].state = KRC_ARCHIVED_MISSING; /* beyond the last */
    SUCCEEDS(krc_damage_add_listed(&damage, &manifest, &error));
    FINDS("file file file loss");
    ck_assert(damage.count == 4 && damage.ranges[3].offsets.from == 12 &&
              damage.ranges[3].offsets.to == 14);
}
END_TEST

static int parse_damage(const char *text)
{
    struct krc_json *list;
    SUCCEEDS(krc_json_parse(&list, krc_bytes_of(text), &error));
    int rc = krc_damage_parse(&damage, list, &error);
    krc_json_free(list);
    return rc;
}

START_TEST(stored_damage_keeps_its_cause)
{
    const char *stored =
        "[{\"topic\":\"t\",\"partition\":0,\"history\":1,\"from\":2,\"to\":3,\"file\":\"f\"},"
        "{\"topic\":\"t\",\"partition\":0,\"history\":1,\"from\":12,\"to\":14}]";
    struct krc_strbuf again = {0};
    ck_assert_int_eq(parse_damage(stored), 1);
    ck_assert_str_eq(damage.ranges[1].detail, "");
    FINDS("file loss");
    krc_build(&again, "[");
    for (size_t i = 0; i < damage.count; i++)
        krc_damage_print(&damage.ranges[i], &again);
    krc_build(&again, "]");
    ck_assert_str_eq(krc_built(&again), stored);
    krc_strbuf_free(&again);
    ck_assert_int_eq(parse_damage("[{\"partition\":0}]"), 0);
}
END_TEST

START_TEST(a_point_supersedes_one_that_has_nothing_more_and_is_no_better)
{
    ck_assert(!krc_point_supersedes(&later, &point));
    struct krc_point_log *log = add_log(&later, "t", 0, 1, 2);
    ck_assert(!krc_point_supersedes(&later, &point));
    log->topic_id = id_of(1);
    ck_assert(krc_point_supersedes(&later, &point));
    log->history = 2;
    ck_assert(!krc_point_supersedes(&later, &point));
    log->history = 1;
    log->may_lack_tombstones = true;
    ck_assert(!krc_point_supersedes(&later, &point) && krc_point_supersedes(&later, &later));
    log->may_lack_tombstones = false;
    krc_point_doubt_topic(&later, "hidden", KRC_LASTING, "?");
    ck_assert(!krc_point_supersedes(&later, &point));
    krc_point_doubt_topic(&point, "hidden", KRC_LASTING, "?");
    ck_assert(krc_point_supersedes(&later, &point));
    krc_point_doubt_topic(&later, "t", KRC_LASTING, "?");
    ck_assert(!krc_point_supersedes(&later, &point));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_truncated_log_has_its_earlier_offsets_in_earlier_histories,
                                  a_topic_is_needed_until_a_point_shows_its_end,
                                  the_first_partition_speaks_for_those_that_the_new_topic_lacks,
                                  a_point_names_some_flaws_itself,
                                  a_reason_gets_the_earlier_doubts_once_all_topics_are_doubted,
                                  a_doubt_about_all_topics_hides_no_other_even_in_a_file,
                                  a_doubt_about_groups_does_not_count_without_them,
                                  the_archive_must_have_each_log_up_to_its_end,
                                  a_point_may_be_ahead_of_the_manifest,
                                  records_may_expire_before_and_after_the_end_but_not_across_it,
                                  a_file_counts_below_the_log_start_and_a_loss_does_not,
                                  only_a_manifest_shows_damage_in_earlier_histories,
                                  a_manifest_shows_absent_files_and_recorded_losses,
                                  stored_damage_keeps_its_cause,
                                  a_point_supersedes_one_that_has_nothing_more_and_is_no_better};
    return run_tests("judge", tests, sizeof tests / sizeof *tests, set_up, tear_down);
}
