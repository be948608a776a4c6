/*
 * Output files that grow by commits; gzip and zstd decompress the frames.
 */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kafka/records/batch.h"
#include "output/targets/stream.h"
#include "output/targets/target.h"
#include "tests/support/build.h"
#include "tests/support/consume.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"
#include "store_tables/sinks.h"

extern const struct krc_target_ops krc_directory_target;

static struct krc_stream out;
static struct krc_stored_sink at;
static krc_error error;
static struct krc_workers workers;
static struct krc_worker worker;
static struct krc_lock lock;
static struct krc_target target;
static char path[512];

#define NAME "t-0" /* the file's */

static void setup(void)
{
    static const struct krc_topic_partition place = {.topic = "t"};
    static const struct krc_naming naming = {KRC_STEM, .extension = ""};
    krc_workers_init(&workers);
    worker = (struct krc_worker){&workers, krc_codecs_new()};
    tempdir_make();
    snprintf(path, sizeof path, "%s", tempdir_path("."));
    lock = (struct krc_lock){.fd = -1};
    target = (struct krc_target){&krc_directory_target, path, "/no/store", .mode = KRC_FILE_GROWING,
                                 .lock = &lock};
    ck_assert_int_eq(target.ops->open(&target, &error), KRC_OK);
    out = (struct krc_stream){.file = {target.storage, .mode = target.mode},
                              .naming = &naming,
                              .place = &place,
                              .at = &at};
}

static void teardown(void)
{
    krc_stream_close(&out);
    krc_codecs_free(worker.codecs);
    krc_workers_free(&workers);
    krc_storage_close(target.storage);
    krc_lock_release(&lock, false);
    tempdir_remove();
}

static int resume(int64_t length, int codec)
{
    krc_stream_close(&out);
    out.compressor.how = (struct krc_compression){codec, 1, worker};
    at = (struct krc_stored_sink){.history = 1, .length = length};
    KRC_TRY(krc_stream_resume(&out, &error));
    return krc_stream_truncate(&out, 0, &error);
}

static void open_at(int64_t length, int codec)
{
    int rc = resume(length, codec);
    ck_assert_msg(rc == KRC_OK, "%s", error.message);
}

static void put(const char *text)
{
    build_append(&out.plain, text, strlen(text));
    ck_assert_int_eq(krc_stream_spill(&out, &error), KRC_OK);
}

static void flush(void)
{
    ck_assert_int_eq(krc_stream_flush(&out, &error), KRC_OK);
    struct krc_buffer file = tempdir_read(NAME);
    ck_assert_uint_eq(file.len, (size_t)out.file.length);
    krc_buffer_free(&file);
}

static void expect(const char *wanted)
{
    struct krc_buffer file = tempdir_read(NAME);
    build_append(&file, "", 1);
    ck_assert_msg(file.len == strlen(wanted) + 1 && memcmp(file.data, wanted, file.len) == 0,
                  "expected \"%s\", got \"%.*s\"", wanted, (int)file.len - 1,
                  (const char *)file.data);
    krc_buffer_free(&file);
}

/* ---- Plain files ----------------------------------------------------------------------------- */

START_TEST(grows_by_commits)
{
    open_at(0, KRC_NONE);
    put("one");
    flush();
    put("two");
    flush();
    ck_assert_int_eq(out.file.length, 6);
    open_at(6, KRC_NONE);
    put("three");
    flush();
    expect("onetwothree");
}
END_TEST

START_TEST(a_kept_tail_gets_into_the_checksum)
{
    tempdir_write_text(NAME, "onekeptdropped");
    at = (struct krc_stored_sink){.history = 1, .length = 3};
    out.compressor.how = (struct krc_compression){KRC_NONE, 1, worker};
    out.proof = (struct krc_proof){{true, krc_crc64(0, "one", 3)}, .bytes = 3};
    ck_assert_int_eq(krc_stream_resume(&out, &error), KRC_OK);
    ck_assert_int_eq(krc_stream_truncate(&out, 4, &error), KRC_OK);
    put("two");
    flush();
    expect("onekepttwo");
    ck_assert(out.proof.checksum.value == krc_crc64(0, "onekepttwo", 10));
}
END_TEST

START_TEST(uncommitted_bytes_are_truncated)
{
    tempdir_write_text(NAME, "committed, and more");
    open_at(9, KRC_NONE);
    expect("committed");
    put("!");
    flush();
    expect("committed!");
    put("in memory alone");
    open_at(10, KRC_NONE);
    expect("committed!");
    open_at(0, KRC_NONE); /* nothing was committed */
    expect("");
}
END_TEST

static void refused(int64_t length, int code, const char *says)
{
    ck_assert_int_eq(resume(length, KRC_NONE), code);
    check_says(error.message, says);
    if (code == KRC_E_IO)
        check_says(error.message, "cannot open ");
}

START_TEST(a_file_that_is_shorter_than_was_committed)
{
    tempdir_write_text(NAME, "four");
    refused(5, KRC_E_CORRUPT, "/t-0 has 4 bytes, but 5 were committed");
    expect("four");
}
END_TEST

START_TEST(a_file_that_is_gone)
{
    refused(5, KRC_E_CORRUPT, "/t-0 is gone, but 5 bytes of it were committed");
    ck_assert_int_ne(access(tempdir_path(NAME), F_OK), 0);
}
END_TEST

START_TEST(a_link_is_not_followed)
{
    tempdir_write_text("other", "not ours");
    ck_assert_int_eq(symlink("other", tempdir_path(NAME)), 0);
    refused(0, KRC_E_IO, tempdir_path("./" NAME));
    refused(3, KRC_E_IO, tempdir_path("./" NAME));
    struct krc_buffer other = tempdir_read("other");
    ck_assert_uint_eq(other.len, 8);
    krc_buffer_free(&other);
}
END_TEST

START_TEST(a_folder_in_its_place)
{
    tempdir_mkdir(NAME);
    refused(0, KRC_E_IO, tempdir_path("./" NAME));
}
END_TEST

/* ---- Frames: each commit can be decompressed alone ------------------------------------------- */

enum { COMMITS = 6 };
static int64_t ends[COMMITS + 1];
static struct krc_buffer plain[COMMITS];

/* The first commit has one byte, and some are written in several pieces. */
static const int sizes[COMMITS] = {1, 70000, 300 << 10, 2, 900 << 10, 4096};

static void write_commits(void)
{
    unsigned random = 1;
    open_at(0, out.compressor.how.codec);
    for (int i = 0; i < COMMITS; i++) {
        plain[i].len = 0;
        while ((int)plain[i].len < sizes[i]) {
            char piece[32];
            random = random * 1103515245 + 12345;
            int n = snprintf(piece, sizeof piece, "%x,", random >> 8);
            build_append(&plain[i], piece, (size_t)n);
        }
        for (size_t done = 0; done < plain[i].len; done += 50000) {
            size_t left = plain[i].len - done;
            build_append(&out.plain, plain[i].data + done, left < 50000 ? left : 50000);
            ck_assert_int_eq(krc_stream_spill(&out, &error), KRC_OK);
        }
        flush();
        ends[i + 1] = out.file.length;
    }
}

static void check_unpacked(const char *tool, struct krc_bytes packed, struct krc_bytes wanted)
{
    char command[1024];
    tempdir_write("frame", packed.data, packed.len);
    snprintf(command, sizeof command, "%s -dc < %s > %s", tool, tempdir_path("frame"),
             tempdir_path("text"));
    ck_assert_int_eq(system(command), 0);
    struct krc_buffer got = tempdir_read("text");
    ck_assert_uint_eq(got.len, wanted.len);
    ck_assert_int_eq(memcmp(got.data, wanted.data, got.len), 0);
    krc_buffer_free(&got);
}

static void check_frames(const char *tool, int codec)
{
    struct krc_buffer whole = {0};
    out.compressor.how.codec = codec;
    write_commits();
    struct krc_buffer file = tempdir_read(NAME);
    for (int i = 0; i < COMMITS; i++) {
        struct krc_bytes frame = {file.data + ends[i], (size_t)(ends[i + 1] - ends[i])};
        ck_assert_uint_gt(frame.len, 0);
        check_unpacked(tool, frame, (struct krc_bytes){plain[i].data, plain[i].len});
        build_append(&whole, plain[i].data, plain[i].len);
        krc_buffer_free(&plain[i]);
    }
    check_unpacked(tool, (struct krc_bytes){file.data, file.len},
                   (struct krc_bytes){whole.data, whole.len});
    krc_buffer_free(&file);
    krc_buffer_free(&whole);
}

START_TEST(gzip_members)
{
    check_frames("gzip", KRC_GZIP);
}
END_TEST

START_TEST(zstd_frames)
{
    check_frames("zstd -q", KRC_ZSTD);
}
END_TEST

static void check_cut_back(const char *tool, int codec)
{
    open_at(0, codec);
    put("kept");
    flush();
    int64_t committed = out.file.length;
    for (int i = 0; i < 100000; i++)
        put("spilled, and never committed ");
    ck_assert_int_gt(out.file.length, committed);
    open_at(committed, codec);
    put(" for good");
    flush();
    int64_t length = out.file.length;
    flush(); /* nothing new: no empty frame */
    ck_assert_int_eq(out.file.length, length);
    struct krc_buffer file = tempdir_read(NAME);
    check_unpacked(tool, (struct krc_bytes){file.data, file.len}, build_text("kept for good"));
    krc_buffer_free(&file);
}

START_TEST(half_a_frame_is_truncated)
{
    check_cut_back("gzip", KRC_GZIP);
    check_cut_back("zstd -q", KRC_ZSTD);
}
END_TEST

/* The same file object, closed in the middle of a frame, is used for another file. */
START_TEST(another_file_begins_with_another_frame)
{
    open_at(0, KRC_ZSTD);
    for (int i = 0; i < 100000; i++)
        put("of the first file ");
    krc_stream_close(&out);
    ck_assert_int_eq(krc_stream_begin(&out, 0, &error), KRC_OK);
    put("second");
    flush();
    struct krc_buffer file = tempdir_read(NAME);
    check_unpacked("zstd -q", (struct krc_bytes){file.data, file.len}, build_text("second"));
    krc_buffer_free(&file);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        grows_by_commits,
        a_kept_tail_gets_into_the_checksum,
        uncommitted_bytes_are_truncated,
        a_file_that_is_shorter_than_was_committed,
        a_file_that_is_gone,
        a_link_is_not_followed,
        a_folder_in_its_place,
        gzip_members,
        zstd_frames,
        half_a_frame_is_truncated,
        another_file_begins_with_another_frame,
    };
    return run_tests("output: streams", tests, sizeof tests / sizeof *tests, setup, teardown);
}
