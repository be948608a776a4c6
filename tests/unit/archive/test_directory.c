/*
 * A directory with more open files than descriptors.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/bytes.h"
#include "archive/storage.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

enum { FILES = 100, FDS_MAX = 48 };

static const struct krc_storage_ops *ops;
static struct krc_file files[FILES];
static struct krc_storage *storage;
static struct rlimit before;
static krc_error error;
static char path[512];
static int flushes, failing_flush;

/* Fails once, as the kernel reports a lost write once. */
int fdatasync(int fd)
{
    (void)fd;
    errno = EIO;
    return ++flushes == failing_flush ? -1 : 0;
}

static void setup(void)
{
    tempdir_make();
    snprintf(path, sizeof path, "%s", tempdir_path("."));
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &(struct rlimit){FDS_MAX, before.rlim_max}), 0);
    ck_assert_int_eq(krc_storage_open_directory(&storage, path, &error), KRC_OK);
    ops = storage->ops;
    memset(files, 0, sizeof files);
    flushes = failing_flush = 0;
}

static void teardown(void)
{
    for (int i = 0; i < FILES; i++)
        ops->end(&files[i], false);
    krc_storage_close(storage);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &before), 0);
    tempdir_remove();
}

/* Every third file is in a subdirectory. */
static void open_files(int count, bool appends)
{
    for (int i = 0; i < count; i++) {
        files[i] = (struct krc_file){storage, .mode = appends ? KRC_FILE_GROWING : KRC_FILE_WHOLE,
                                     .next = i + 1 < count ? &files[i + 1] : NULL};
        snprintf(files[i].name, sizeof files[i].name, i % 3 == 2 ? "%d/file%d" : "%d", i, i);
        ck_assert_msg(ops->begin(&files[i], &error) == KRC_OK, "%s", error.message);
    }
}

static void write_all(const char *text)
{
    for (struct krc_file *file = files; file != NULL; file = file->next)
        ck_assert_msg(ops->write(file, krc_bytes_of(text), &error) == KRC_OK, "%s", error.message);
}

static void expect_all(const char *text)
{
    for (const struct krc_file *file = files; file != NULL; file = file->next) {
        char found[16] = "";
        FILE *in = fopen(tempdir_path("%s", file->name), "r");
        ck_assert_ptr_nonnull(in);
        ck_assert_uint_eq(fread(found, 1, sizeof found - 1, in), strlen(text));
        ck_assert_int_eq(fclose(in), 0);
        ck_assert_str_eq(found, text);
    }
}

START_TEST(files_share_descriptors)
{
    open_files(FILES, true);
    write_all("one");
    write_all("two");
    for (int i = 0; i < FILES; i++) {
        struct krc_buffer byte = {0};
        ck_assert_int_eq(ops->read_at(storage, files[i].name, 3, 1, &byte, &error), 1);
        ck_assert_int_eq(*byte.data, 't');
        krc_buffer_free(&byte);
    }
    for (int i = 0; i < FILES; i++)
        ck_assert_int_eq(ops->truncate(&files[i], 4, &error), KRC_OK);
    write_all("en");
    ck_assert_int_eq(ops->stage(files, &error), KRC_OK);
    expect_all("oneten");
}
END_TEST

START_TEST(staged_files_share_descriptors)
{
    open_files(FILES, false);
    write_all("one");
    ck_assert_int_eq(ops->stage(files, &error), KRC_OK);
    ck_assert_int_eq(flushes, FILES);
    ck_assert_int_eq(ops->publish(files, &error), KRC_OK);
    expect_all("one");
}
END_TEST

START_TEST(few_files_are_flushed_only_by_commits)
{
    open_files(8, true);
    write_all("one");
    write_all("two");
    ck_assert_int_eq(flushes, 0);
    ck_assert_int_eq(ops->stage(files, &error), KRC_OK);
    ck_assert_int_eq(flushes, 8);
}
END_TEST

START_TEST(a_failed_flush_outlives_the_descriptor)
{
    int failures = 0;
    open_files(FILES, true);
    failing_flush = 20;
    write_all("one");
    ck_assert_int_gt(flushes, failing_flush);
    write_all("two");
    for (int i = 0; i < FILES; i++) {
        files[i].next = NULL;
        failures += ops->stage(&files[i], &error) == KRC_E_IO;
    }
    ck_assert_int_eq(failures, 1);
    ck_assert_ptr_nonnull(strstr(error.message, "cannot flush"));
    ck_assert_ptr_nonnull(strstr(error.message, strerror(EIO)));
}
END_TEST

START_TEST(a_file_that_is_changed_while_closed_is_not_continued)
{
    open_files(FILES, true);
    write_all("one");
    ck_assert_int_eq(unlink(tempdir_path("30")), 0);
    ck_assert_int_eq(truncate(tempdir_path("31"), 1), 0);
    for (int i = 30; i <= 31; i++) {
        ck_assert_int_eq(ops->write(&files[i], krc_bytes_of("two"), &error), KRC_E_IO);
        ck_assert_ptr_nonnull(strstr(error.message, "was removed or shortened"));
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        files_share_descriptors,
        staged_files_share_descriptors,
        few_files_are_flushed_only_by_commits,
        a_failed_flush_outlives_the_descriptor,
        a_file_that_is_changed_while_closed_is_not_continued,
    };
    return run_tests("archive: directories", tests, sizeof tests / sizeof *tests, setup, teardown);
}
