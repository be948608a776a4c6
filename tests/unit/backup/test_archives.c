/*
 * Backups of the scripted cluster, and their lists and verifications.
 */
#include <unistd.h>

#include "backup/back_up.h"
#include "tests/support/admin_api.h"

static const struct krc_replay_partition parts[] = {{"t", 0, KRC_EARLIEST, KRC_NO_END},
                                                    {"t", 1, KRC_EARLIEST, KRC_NO_END}};
static krc_replay_options backup;
static char archive[256], saved[300], notes[4096];
static int64_t archived;
static int failures;

static void count_result(void *arg, const struct krc_replay_result *result)
{
    *(int64_t *)arg += result->account.delivered;
}

static void count_failure(void *arg, const krc_error *failure)
{
    (void)arg;
    failures += failure->code < 0;
}

static void keep_note(void *arg, const struct krc_event *note)
{
    (void)arg;
    if (note->type == KRC_EVENT_NOTE)
        group_say(notes, sizeof notes, "%s\n", note->message);
}

static void set_up(void)
{
    setup();
    open_admin(&admin, CLUSTER);
    commit(admin, "g,t,0,3");
    snprintf(archive, sizeof archive, "%s", tempdir_path("archive"));
    snprintf(saved, sizeof saved, "%s/krc-topics/t.json", archive);
    backup = (krc_replay_options){.to = archive,
                                  .format = KRC_REPLAY_SEGMENT,
                                  .jobs = 2,
                                  .partitions = parts,
                                  .partition_count = 2,
                                  .arg = &archived,
                                  .result = count_result,
                                  .failure = count_failure,
                                  .event = keep_note};
}

static int64_t saved_offset(void)
{
    char text[2048] = "";
    FILE *file = fopen(saved, "r");
    ck_assert(file != NULL && fread(text, 1, sizeof text - 1, file) > 0 && fclose(file) == 0);
    parse(text);
    return krc_committed_at(offsets, 0)->offset;
}

START_TEST(a_backup_has_records_and_groups)
{
    OK(krc_back_up(config, &backup, NULL, &error));
    ck_assert(archived == 20 && saved_offset() == 3);
    commit(admin, "g,t,0,4");
    OK(krc_back_up(config, &backup, NULL, NULL));
    ck_assert_int_eq(saved_offset(), 4);
}
END_TEST

static bool commit_once_saved(void *arg)
{
    (void)arg;
    if (access(saved, F_OK) != 0)
        return false;
    serve_lock();
    p0->committed = 8;
    serve_unlock();
    return true;
}

START_TEST(a_follower_saves_on_the_way_and_after_an_interrupt)
{
    backup.follow = true;
    krc_config_set_interrupt(config, commit_once_saved, NULL);
    OK(krc_back_up(config, &backup, NULL, &error));
    ck_assert_int_eq(saved_offset(), 8);
}
END_TEST

START_TEST(a_recreated_topic_keeps_its_saved_groups)
{
    OK(krc_back_up(config, &backup, NULL, &error));
    serve_lock();
    world_recreate(world.topics);
    put_plain(p0, 7);
    p0->committed = 5;
    serve_unlock();
    FAILS(krc_back_up(config, &backup, NULL, &error), KRC_E_RECREATED, "t-");
    ck_assert_int_eq(saved_offset(), 3);
    backup.new_history = true;
    OK(krc_back_up(config, &backup, NULL, &error));
    ck_assert_int_eq(saved_offset(), 5);
}
END_TEST

START_TEST(what_is_not_saved_is_counted_or_fails)
{
    serve_lock();
    world.topics->cleanup = NULL; /* DescribeConfigs is denied */
    serve_unlock();
    ck_assert_int_eq(krc_back_up(config, &backup, NULL, &error), 1);
    check_says(notes, "the settings of topic t are not saved");
    tempdir_write_text("archive/krc-topics/t.json", "{\"version\":2}");
    FAILS(krc_back_up(config, &backup, NULL, &error), KRC_E_UNSUPPORTED, "cannot save the groups");
    ck_assert_int_eq(failures, 1);
}
END_TEST

START_TEST(what_would_be_no_backup_is_refused)
{
    set("auto.offset.reset", "latest");
    FAILS(krc_back_up(config, &backup, NULL, &error), KRC_E_INVALID, "leave existing records out");
    backup.join = true;
    FAILS(krc_back_up(config, &backup, NULL, &error), KRC_E_INVALID, "a member");
    ck_assert_int_ne(access(archive, F_OK), 0);
}
END_TEST

START_TEST(a_list_outlives_its_configuration)
{
    krc_archive_file_list *files;
    krc_config *empty = krc_config_new();
    OK(krc_back_up(config, &backup, NULL, &error));
    FAILS(krc_list_files(empty, NULL, NULL, &files, &error), KRC_E_INVALID, "name an archive");
    FAILS(krc_list_files(empty, archive, with("force", "true", NULL), &files, &error),
          KRC_E_INVALID, "force");
    ck_assert(krc_archive_file_count(files) == 0 && krc_archive_file_finding_at(files, 0) == NULL);
    ck_assert_int_eq(truncate(tempdir_path("archive/t-1/%020d.log", 0), 5), 0);
    OK(krc_list_files(empty, archive, NULL, &files, &error));
    krc_config_free(empty);
    const struct krc_archive_file *file = krc_archive_file_at(files, 1);
    ck_assert(krc_archive_file_count(files) == 2 && krc_archive_file_at(files, 2) == NULL);
    ck_assert(file->records == 10 && file->last_offset == 9 && strlen(file->checksum) == 16);
    ck_assert_str_eq(file->name, "t-1/00000000000000000000.log");
    ck_assert_str_eq(krc_presence_name(file->presence), "short");
    krc_archive_file_list_free(files);
}
END_TEST

static void check_unsound(enum krc_finding_severity severity)
{
    krc_verification *v;
    OK(krc_verify_archive(config, archive, NULL, &v, &error));
    ck_assert(!krc_verification_is_sound(v));
    ck_assert_int_eq(krc_verification_finding_at(v, 0)->severity, severity);
    check_says(krc_verification_finding_at(v, 0)->message, "krc-topics/t.json");
    krc_verification_free(v);
}

START_TEST(a_verification_covers_the_saved_groups)
{
    krc_verification *v;
    ck_assert_int_eq(krc_verify_archive(config, archive, NULL, &v, NULL), KRC_E_NOT_FOUND);
    ck_assert(!krc_verification_is_sound(v) && krc_verification_count(v) == 0);
    OK(krc_back_up(config, &backup, NULL, &error));
    OK(krc_verify_archive(config, archive, NULL, &v, &error));
    ck_assert(krc_verification_is_sound(v) && krc_verification_finding_at(v, 0) == NULL);
    ck_assert(krc_verification_count(v) == 2 && krc_verification_at(v, 1)->records == 10);
    krc_verification_free(v);
    ck_assert_int_eq(truncate(saved, 100), 0);
    check_unsound(KRC_FINDING_FAILED);
    ck_assert_int_eq(unlink(saved), 0);
    check_unsound(KRC_FINDING_INCOMPLETE);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_backup_has_records_and_groups,
                                  a_follower_saves_on_the_way_and_after_an_interrupt,
                                  a_recreated_topic_keeps_its_saved_groups,
                                  what_is_not_saved_is_counted_or_fails,
                                  what_would_be_no_backup_is_refused,
                                  a_list_outlives_its_configuration,
                                  a_verification_covers_the_saved_groups};
    return run_tests("archives", tests, sizeof tests / sizeof *tests, set_up, teardown);
}
