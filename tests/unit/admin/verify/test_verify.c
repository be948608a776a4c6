/*
 * Verification finds each kind of fault, and nothing else.
 */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/crc.h"
#include "backup/verify/verify.h"
#include "tests/support/build.h"
#include "tests/support/run.h"
#include "tests/support/tempdir.h"

#define FIXTURES "tests/data/fixtures/"
#define FIRST "t-0/00000000000000000000"

static krc_error error;
static struct krc_verify_summary summary;
static struct krc_buffer bytes;
static char findings[64][1024]; /* "fault: ..." or "note: ..."; the test's folder is replaced by
                                   DIR */
static size_t finding_count;
static int last_severity;
static const char *growing; /* a file that grows at each finding, or NULL */

static void setup(void)
{
    tempdir_make();
}

static void teardown(void)
{
    krc_buffer_free(&bytes);
    tempdir_remove();
}

static void add_finding(void *arg, const struct krc_finding *finding)
{
    const char *sentence = finding->message;
    bool fault = finding->severity == KRC_FINDING_FAILED;
    char *out = findings[finding_count++];
    const char *root = arg, *at = strstr(sentence, root);
    ck_assert_uint_le(finding_count, 64);
    last_severity = (int)finding->severity;
    if (growing != NULL)
        ck_assert_int_eq(truncate(tempdir_path("%s", growing), 1 << 20), 0);
    if (at == NULL)
        snprintf(out, 1024, "%s: %s", fault ? "fault" : "note", sentence);
    else
        snprintf(out, 1024, "%s: %.*sDIR%s", fault ? "fault" : "note", (int)(at - sentence),
                 sentence, at + strlen(root));
}

static int verify_limited(const char *path, bool format_07, int64_t limit)
{
    char root[1024];
    snprintf(root, sizeof root, "%s", tempdir_path("%s", ""));
    root[strlen(root) - 1] = '\0';
    struct krc_log_places places = {0};
    const struct krc_verify_limits limits = {format_07, limit, limit};
    krc_findings list = {.only_counts = true, .listener = add_finding, .listener_arg = root};
    const struct krc_verify_options options = {.findings = &list};
    finding_count = 0;
    int rc = krc_log_places_find(&places, &path, 1, format_07, NULL, &error);
    if (rc == 0)
        rc = krc_verify_log(&places.list[0], &limits, &options, &summary, &error);
    krc_log_places_free(&places);
    return rc;
}

/* Verifies the partition t-0. */
static void verify(void)
{
    int rc = verify_limited(tempdir_path("t-0"), false, 8 << 20);
    ck_assert_msg(rc == 0, "%s", error.message);
}

/* Verifies, and expects exactly these findings. */
#define expect(...) expect_list((const char *const[]){__VA_ARGS__, NULL})
static void expect_list(const char *const *wanted)
{
    verify();
    for (size_t i = 0; i < finding_count; i++)
        ck_assert_str_eq(findings[i], wanted[i] != NULL ? wanted[i] : "");
    ck_assert_msg(wanted[finding_count] == NULL, "missing: %s", wanted[finding_count]);
}

static void expect_nothing(void)
{
    expect(NULL);
    ck_assert_int_eq(summary.faults + summary.notes, 0);
}

/* ---- Changes of single bytes ---- */

#define SEGMENTS FIXTURES "kafka-4.3.1/txns-segments-0"

/* The checksum does not cover the base offset and the leader epoch; other tests change them. */
static bool is_unchecked(size_t at)
{
    size_t batch = 0;
    while (batch + krc_be32(bytes.data + batch + 8) + KRC_BATCH_PREFIX <= at)
        batch += krc_be32(bytes.data + batch + 8) + KRC_BATCH_PREFIX;
    return at - batch < 8 || (at - batch >= 12 && at - batch < 16);
}

static void check_flip(const char *file, size_t at)
{
    char path[256];
    snprintf(path, sizeof path, "t-0/%s", file);
    bytes.data[at] ^= (uint8_t)(at % 255 + 1);
    tempdir_write(path, bytes.data, bytes.len);
    bytes.data[at] ^= (uint8_t)(at % 255 + 1);
    verify();
    for (size_t n = 0; n < finding_count; n++)
        ck_assert_msg(strstr(findings[n], file) != NULL || strncmp(findings[n], "note", 4) == 0,
                      "%s, byte %zu: %s", file, at, findings[n]);
}

/* Changes every `step`-th byte of a file, and checks that all faults are in that file. (If a wrong
 * length makes the log end early, there are also notes about the files after it.) Returns how many
 * changes were not found. */
static size_t flip_each(const char *file, size_t step)
{
    size_t unseen = 0;
    char path[256];
    snprintf(path, sizeof path, "t-0/%s", file);
    bytes = tempdir_read(path);
    ck_assert_uint_gt(bytes.len, 0);
    for (size_t i = 0; i < bytes.len; i += step) {
        if (strstr(file, ".log") != NULL && is_unchecked(i))
            continue;
        check_flip(file, i);
        unseen += finding_count == 0;
    }
    tempdir_write(path, bytes.data, bytes.len);
    krc_buffer_free(&bytes);
    return unseen;
}

START_TEST(a_change_of_any_byte)
{
    tempdir_copy(SEGMENTS, "t-0");
    ck_assert_uint_eq(flip_each("00000000000000000118.index", 1), 0);
    ck_assert_uint_eq(flip_each("00000000000000000118.timeindex", 1), 0);
    ck_assert_uint_eq(flip_each("00000000000000000118.txnindex", 1), 0);
    ck_assert_uint_eq(flip_each("00000000000000000118.snapshot", 1), 0);
    ck_assert_uint_eq(flip_each("00000000000000000118.log", 37), 0);
    expect_nothing();
}
END_TEST

START_TEST(a_change_of_any_byte_in_a_compacted_log)
{
    tempdir_copy(FIXTURES "kafka-4.3.1/compacted-0", "t-0");
    ck_assert_uint_eq(flip_each("00000000000000000000.index", 1), 0);
    ck_assert_uint_eq(flip_each("00000000000000000000.timeindex", 1), 0);
    /* Entries about missing offsets are accepted. */
    ck_assert_uint_le(flip_each("00000000000000000000.txnindex", 1), 4);
    ck_assert_uint_eq(flip_each("00000000000000000566.snapshot", 1), 0);
    ck_assert_uint_eq(flip_each("00000000000000000000.log", 23), 0);
    expect_nothing();
}
END_TEST

START_TEST(a_change_of_any_byte_in_an_old_log)
{
    tempdir_copy(FIXTURES "kafka-0.11-upgraded-from-0.10/v1-gzip-0", "t-0");
    ck_assert_uint_le(flip_each("00000000000000000000.index", 1), 1);
    ck_assert_uint_le(flip_each("00000000000000000000.timeindex", 1), 2);
    ck_assert_uint_eq(flip_each("00000000000000000000.log", 41), 0);
    expect_nothing();
}
END_TEST

/* ---- Indexes ---- */

static void set_int(const char *file, size_t at, int64_t value, int width)
{
    char path[256];
    snprintf(path, sizeof path, "t-0/%s", file);
    bytes = tempdir_read(path);
    for (int i = 0; i < width; i++)
        bytes.data[at + (size_t)i] = (uint8_t)((uint64_t)value >> 8 * (width - 1 - i));
    tempdir_write(path, bytes.data, bytes.len);
    krc_buffer_free(&bytes);
}

static void resize(const char *file, size_t len)
{
    char path[256];
    snprintf(path, sizeof path, "t-0/%s", file);
    bytes = tempdir_read(path);
    while (bytes.len < len)
        build_int(&bytes, 0, 1);
    tempdir_write(path, bytes.data, len);
    krc_buffer_free(&bytes);
}

#define INDEX "00000000000000000118.index"
#define TIMES "00000000000000000118.timeindex"
#define TXNS "00000000000000000118.txnindex"

START_TEST(a_base_offset_that_is_off_by_one)
{
    static const char log[] = "00000000000000000118.log";
    tempdir_copy(SEGMENTS, "t-0");
    struct krc_buffer sound = tempdir_read("t-0/00000000000000000118.log");
    for (size_t at = 0; at < sound.len; at += krc_be32(sound.data + at + 8) + KRC_BATCH_PREFIX) {
        int64_t base = (int64_t)krc_be64(sound.data + at);
        set_int(log, at, base + 1, 8);
        verify();
        ck_assert_int_gt(summary.faults, 0);
        set_int(log, at, base, 8);
    }
    krc_buffer_free(&sound);
    expect_nothing();
}
END_TEST

START_TEST(offset_index)
{
    /* the entries: (151, 4712), (176, 8913), (205, 13121) */
    tempdir_copy(SEGMENTS, "t-0");
    set_int(INDEX, 12, 8914, 4);
    expect("fault: no batch begins at its position 8914: entry 1, byte 8 of DIR/t-0/" INDEX);
    set_int(INDEX, 12, 14000, 4);
    expect("fault: not in order: entry 1, byte 8 of DIR/t-0/" INDEX);
    set_int(INDEX, 12, 8913, 4);
    set_int(INDEX, 8, 198 - 118, 4);
    expect_nothing(); /* like the last offset of a larger append */
    set_int(INDEX, 8, 175 - 118, 4);
    expect_nothing(); /* the batch's first offset, as in Kafka 0.11 */
    set_int(INDEX, 8, 174 - 118, 4);
    expect(
        "fault: its offset 174 is not the last one of a batch: entry 1, byte 8 of DIR/t-0/" INDEX);
    set_int(INDEX, 8, 176 - 118, 4);
    set_int(INDEX, 0, 175 - 118, 4);
    expect("fault: its offset 175 is after the next entry's batch: entry 0, byte 0 of "
           "DIR/t-0/" INDEX);
    set_int(INDEX, 0, 151 - 118, 4);
    set_int(INDEX, 16, 240 - 118, 4);
    expect("fault: its offset 240 is after the end of the segment: entry 2, byte 16 of "
           "DIR/t-0/" INDEX);
    set_int(INDEX, 16, 205 - 118, 4);
    set_int(INDEX, 20, 99999, 4);
    expect("fault: entries 2 to 2 are after the end of the segment: byte 16 of "
           "DIR/t-0/" INDEX);
    resize(INDEX, 20);
    expect("fault: 4 extra bytes after the last entry: byte 16 of DIR/t-0/" INDEX);
    resize(INDEX, 16);
    expect_nothing();
    resize(INDEX, 4096); /* like the index of an active segment */
    expect_nothing();
}
END_TEST

/* When a broker deletes a segment, it also deletes the index, at the latest during a clean
 * shutdown. */
START_TEST(an_index_without_its_segment)
{
    tempdir_copy(SEGMENTS, "t-0");
    ck_assert_int_eq(unlink(tempdir_path("t-0/00000000000000000000.log")), 0);
    verify();
    ck_assert_int_eq(summary.faults, 0);
    tempdir_write_text(".kafka_cleanshutdown", "");
    expect("fault: missing segment, only its index exists: DIR/" FIRST ".log");
}
END_TEST

/* A running broker truncates the index of a finished segment. */
START_TEST(an_index_that_is_being_truncated)
{
    tempdir_copy(FIXTURES "kafka-4.3.1/txns-0", "t-0");
    resize("00000000000000000000.timeindex", (10 << 20) / 12 * 12 + 4);
    expect("note: 4 extra bytes after the last entry: byte 10485756 of DIR/" FIRST ".timeindex");
    tempdir_write_text(".kafka_cleanshutdown", "");
    expect("fault: 4 extra bytes after the last entry: byte 10485756 of DIR/" FIRST ".timeindex");
}
END_TEST

START_TEST(an_index_may_be_ahead_of_a_log_that_grows)
{
    tempdir_copy(FIXTURES "kafka-4.3.1/txns-0", "t-0");
    resize("00000000000000000000.index", 56 + 4); /* its note lets the log grow */
    set_int("00000000000000000000.index", 52, 99999, 4);
    verify();
    ck_assert_int_eq(last_severity, KRC_FINDING_INCOMPLETE);
    growing = FIRST ".log";
    verify();
    growing = NULL;
    ck_assert_ptr_nonnull(strstr(findings[finding_count - 1], "after the end of the segment"));
    ck_assert_int_eq(last_severity, KRC_FINDING_NOTE);
}
END_TEST

START_TEST(time_index)
{
    /* ends with (…3042, 205), (…3093, 232) */
    tempdir_copy(SEGMENTS, "t-0");
    set_int(TIMES, 24, 1795975733041, 8);
    expect("fault: its timestamp is 1795975733041, but the batch of offset 205 has 1795975733042: "
           "entry 2, byte 24 of DIR/t-0/" TIMES);
    set_int(TIMES, 24, 1795975733094, 8);
    expect("fault: not in order: entry 2, byte 24 of DIR/t-0/" TIMES);
    set_int(TIMES, 24, 1795975733042, 8);
    set_int(TIMES, 32, 150 - 118, 4);
    expect("fault: not in order: entry 2, byte 24 of DIR/t-0/" TIMES);
    set_int(TIMES, 32, 205 - 118, 4);
    set_int(TIMES, 44, 233 - 118, 4);
    expect("fault: entries 3 to 3 are after the end of the segment: byte 36 of "
           "DIR/t-0/" TIMES);
    resize(TIMES, 36);
    expect_nothing();
}
END_TEST

START_TEST(a_time_index_that_skips_a_later_time)
{
    static const struct build_record record = {0};
    for (int i = 0; i < 3; i++)
        build_batch(&bytes, &(struct build_batch){.base_offset = i,
                                                  .base_timestamp = i == 1 ? 900 : 100 + i,
                                                  .max_timestamp = i == 1 ? 900 : 100 + i,
                                                  .records = &record,
                                                  .count = 1});
    tempdir_mkdir("t-0");
    tempdir_write(FIRST ".log", bytes.data, bytes.len);
    bytes.len = 0;
    build_int(&bytes, 102, 8);
    build_int(&bytes, 2, 4);
    tempdir_write(FIRST ".timeindex", bytes.data, bytes.len);
    expect("fault: a batch before its offset 2 has the timestamp 900, which is later than its 102: "
           "entry "
           "0, byte 0 of DIR/" FIRST ".timeindex");
}
END_TEST

/* ---- Transactions ---- */

START_TEST(transaction_index)
{
    /* producer, first, marker, last stable: (8, 101, 132, 45), (9, 157, 191, 90),
     * (9, 199, 214, 90); the first transaction begins in the segment before */
    tempdir_copy(SEGMENTS, "t-0");
    set_int(TXNS, 10, 100, 8);
    expect("fault: its transaction of producer 8 begins at offset 101, not 100: entry 0, byte 0 of "
           "DIR/t-0/" TXNS);
    set_int(TXNS, 10, 101, 8);
    set_int(TXNS, 26, 46, 8);
    expect("note: .txnindex entries whose last stable offset differs from the log's, as followers "
           "write them: 1");
    set_int(TXNS, 26, 158, 8);
    expect("fault: the last stable offset 158 of entry 0 hides the aborted transaction of producer "
           "9, offsets 157 to 190: byte 0 of DIR/t-0/" TXNS,
           "note: .txnindex entries whose last stable offset differs from the log's, as followers "
           "write them: 1");
    set_int(TXNS, 26, 157, 8);
    expect("note: .txnindex entries whose last stable offset differs from the log's, as followers "
           "write them: 1");
    set_int(TXNS, 94, 10000, 8); /* also hides all later entries */
    verify();
    ck_assert_str_eq(findings[finding_count - 1],
                     "fault: the last stable offset 10000 of entry 2 is after the end of the log: "
                     "byte 68 of DIR/t-0/" TXNS);
    set_int(TXNS, 94, 90, 8);
    set_int(TXNS, 26, 45, 8);
    set_int(TXNS, 34, 1, 2);
    expect("fault: its version is 1, not 0: entry 1, byte 34 of DIR/t-0/" TXNS);
    set_int(TXNS, 34, 0, 2);
    set_int(TXNS, 36, 8, 8);
    expect("fault: no abort marker of producer 8 at offset 191: entry 1, byte 34 of "
           "DIR/t-0/" TXNS,
           "fault: the transaction of producer 9 that begins at offset 157 and is aborted at 191 "
           "is missing: DIR/t-0/" TXNS);
    resize(TXNS, 34); /* stale */
    expect("fault: the transaction of producer 9 that begins at offset 157 and is aborted at 191 "
           "is missing: DIR/t-0/" TXNS,
           "fault: the transaction of producer 9 that begins at offset 199 and is aborted at 214 "
           "is missing: DIR/t-0/" TXNS);
    ck_assert_int_eq(unlink(tempdir_path("t-0/" TXNS)), 0);
    verify();
    ck_assert_uint_eq(finding_count, 3);
}
END_TEST

static void remove_segment(const char *base)
{
    static const char *const suffixes[] = {"log", "index", "timeindex", "txnindex"};
    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++)
        ck_assert_int_eq(unlink(tempdir_path("t-0/%s.%s", base, suffixes[i])), 0);
}

START_TEST(transactions_without_their_start_or_marker)
{
    tempdir_copy(SEGMENTS, "t-0");
    remove_segment("00000000000000000000");
    expect_nothing(); /* retention */
    remove_segment("00000000000000000412");
    expect_nothing(); /* the missing segment is reported elsewhere */
}
END_TEST

/* Offset 2 lacks its marker; that of offset 3 may have been in the missing offset 5. */
START_TEST(a_transaction_whose_marker_was_never_written)
{
    static const int16_t epochs[] = {0, 1, 1, 2, 2, -1, 3, 4};
    for (int i = 0; i < 8; i++) {
        const struct build_batch batch = {i, .transactional = true, .producer_id = 7,
                                          .producer_epoch = epochs[i]};
        if (i == 1 || i == 7)
            build_marker(&bytes, i, 7, epochs[i], 1);
        else if (i != 5)
            build_plain_batch(&bytes, &batch, 1);
    }
    tempdir_mkdir("t-0");
    tempdir_write(FIRST ".log", bytes.data, bytes.len);
    expect("note: the transaction of producer 7 at offset 2 has no marker, so it gets the outcome "
           "of the next one, at 3");
}
END_TEST

/* Changes the start of a producer's open transaction in a snapshot, and corrects the checksum. */
static void set_open(const char *file, int producer, int64_t start)
{
    char path[256];
    snprintf(path, sizeof path, "t-0/%s", file);
    set_int(file, 10 + (size_t)producer * 46 + 38, start, 8);
    bytes = tempdir_read(path);
    uint32_t crc = krc_crc32c(0, bytes.data + 6, bytes.len - 6);
    krc_buffer_free(&bytes);
    set_int(file, 2, crc, 4);
}

START_TEST(producer_snapshots)
{
#define SNAPSHOT "00000000000000000118.snapshot"
    tempdir_copy(SEGMENTS, "t-0");
    set_open(SNAPSHOT, 0, -1); /* producer 8 has an open transaction from 101 on */
    expect("fault: the open transaction of producer 8 at offset 101 is missing in this snapshot: "
           "DIR/t-0/" SNAPSHOT);
    set_open(SNAPSHOT, 0, 101);
    set_open(SNAPSHOT, 1, 110);
    expect("fault: producer 9 has no open transaction at offset 110: DIR/t-0/" SNAPSHOT);
    set_open(SNAPSHOT, 1, -1);
    set_int(SNAPSHOT, 0, 2, 2);
    expect("fault: unsupported version 2 of a producer snapshot: DIR/t-0/" SNAPSHOT);
    set_int(SNAPSHOT, 0, 1, 2);
    set_int(SNAPSHOT, 20, 1, 1);
    expect("fault: wrong checksum of a producer snapshot: DIR/t-0/" SNAPSHOT);
    tempdir_write_text("t-0/" SNAPSHOT, "short");
    expect("fault: truncated producer snapshot (5 bytes): DIR/t-0/" SNAPSHOT);
    ck_assert_int_eq(unlink(tempdir_path("t-0/" SNAPSHOT)), 0);
    ck_assert_int_eq(rename(tempdir_path("t-0/00000000000000000980.snapshot"),
                            tempdir_path("t-0/00000000000000000990.snapshot")),
                     0);
    expect("note: the log ends at offset 980, before this snapshot: "
           "DIR/t-0/00000000000000000990.snapshot");
    tempdir_write_text(".kafka_cleanshutdown", "");
    expect("fault: the log ends at offset 980, before this snapshot: "
           "DIR/t-0/00000000000000000990.snapshot");
}
END_TEST

/* ---- Epochs and checkpoints ---- */

START_TEST(leader_epochs)
{
    tempdir_copy(SEGMENTS, "t-0");
    tempdir_write_text("t-0/leader-epoch-checkpoint", "0\n2\n0 0\n4 500\n");
    expect("fault: the batch of offsets 500 to 501 has leader epoch 0, not 4 as in line 4 of "
           "DIR/t-0/leader-epoch-checkpoint");
    tempdir_write_text("t-0/leader-epoch-checkpoint", "0\n1\n0 500\n");
    expect_nothing(); /* the log start offset was there before */
    tempdir_write_text("t-0/leader-epoch-checkpoint", "0\n2\n0 0\n");
    ck_assert_int_eq(verify_limited(tempdir_path("t-0"), false, 8 << 20), KRC_E_CORRUPT);
    ck_assert_ptr_nonnull(
        strstr(error.message, "the checkpoint has 1 lines, but its line count is 2: "));
}
END_TEST

START_TEST(checkpoints_after_the_end)
{
    tempdir_copy(SEGMENTS, "t-0");
    tempdir_write_text("replication-offset-checkpoint", "0\n1\nt 0 980\n");
    expect_nothing();
    tempdir_write_text("replication-offset-checkpoint", "0\n1\nt 0 981\n");
    expect("note: the log ends at offset 980, before offset 981 in replication-offset-checkpoint: "
           "DIR/t-0");
    tempdir_write_text(".kafka_cleanshutdown", "");
    tempdir_write_text("log-start-offset-checkpoint", "0\n1\nt 0 1000\n");
    tempdir_write_text("cleaner-offset-checkpoint", "0\n1\nt 0 2000\n");
    expect("fault: the log ends at offset 980, before offset 1000 in log-start-offset-checkpoint: "
           "DIR/t-0",
           "fault: the log ends at offset 980, before offset 981 in replication-offset-checkpoint: "
           "DIR/t-0",
           "fault: the log ends at offset 980, before offset 2000 in cleaner-offset-checkpoint: "
           "DIR/t-0");
}
END_TEST

/* ---- The log ---- */

START_TEST(a_torn_write_is_a_fault_after_a_clean_shutdown)
{
    tempdir_copy(FIXTURES "kafka-4.3.1/logappend-0", "t-0");
    ck_assert_int_eq(unlink(tempdir_path("t-0/00000000000000000099.snapshot")), 0);
    resize("00000000000000000000.log", 14500);
    verify();
    ck_assert_uint_ge(finding_count, 1);
    for (size_t i = 0; i < finding_count; i++)
        ck_assert_int_eq(strncmp(findings[i], "note: ", 6), 0);
    tempdir_write_text(".kafka_cleanshutdown", "");
    verify();
    ck_assert_int_ge(summary.faults, 1);
    ck_assert_int_eq(summary.notes, 0);
    ck_assert_msg(strstr(findings[finding_count - 1], "are a torn batch, as in a copy") != NULL,
                  "%s", findings[finding_count - 1]);
}
END_TEST

START_TEST(a_preallocated_log)
{
    tempdir_copy(FIXTURES "kafka-4.3.1/txns-0", "t-0");
    resize("00000000000000000000.log", 64 << 10);
    resize("00000000000000000000.index", 10 << 20);
    resize("00000000000000000000.timeindex", (10 << 20) / 12 * 12);
    expect("note: the log ends at byte 31871 of its last segment: the 33665 bytes after it are "
           "zeros, as in a preallocated file: DIR/" FIRST ".log");
}
END_TEST

START_TEST(bytes_after_a_gzip_stream)
{
    struct krc_buffer records = {0}, payload = {0};
    const struct build_record record = {.value = build_text("v")};
    build_records(&records, &record, 1);
    build_compress(&payload, KRC_GZIP, (struct krc_bytes){records.data, records.len});
    build_append(&payload, "junk", 4);
    build_batch_of(&bytes, &(struct build_batch){.base_offset = 7, .codec = KRC_GZIP, .count = 1},
                   (struct krc_bytes){payload.data, payload.len});
    krc_buffer_free(&records);
    krc_buffer_free(&payload);
    tempdir_mkdir("t-0");
    tempdir_write(FIRST ".log", bytes.data, bytes.len);
    expect("note: batch of offsets 7 to 7: 4 extra bytes after its compressed records: byte 0 of "
           "DIR/" FIRST ".log");
}
END_TEST

START_TEST(invalid_records_with_a_right_checksum)
{
    static const struct build_record record = {0};
    struct build_batch batch = {.codec = KRC_ZSTD, .last_delta = 2, .count = 3};
    build_batch_of(&bytes, &batch, build_text("no zstd"));
    batch = (struct build_batch){.base_offset = 3,
                                 .control = true,
                                 .transactional = true,
                                 .producer_id = 9,
                                 .records = &record,
                                 .count = 1};
    build_batch(&bytes, &batch);
    tempdir_mkdir("t-0");
    tempdir_write(FIRST ".log", bytes.data, bytes.len);
    verify();
    ck_assert_uint_eq(finding_count, 2);
    ck_assert_msg(strncmp(findings[0], "fault: batch of offsets 0 to 2: ", 32) == 0 &&
                      strstr(findings[0], ": byte 0 of DIR/" FIRST ".log") != NULL,
                  "%s", findings[0]);
    ck_assert_msg(strncmp(findings[1],
                          "fault: batch of offsets 3 to 3: the key of its control "
                          "record is too short",
                          73) == 0,
                  "%s", findings[1]);
    ck_assert_int_eq(summary.batches, 2);
}
END_TEST

START_TEST(a_damaged_batch_is_reported_once)
{
    tempdir_copy(SEGMENTS, "t-0");
    set_int("00000000000000000118.log", 8913 + 70, 0x55, 1);
    verify();
    ck_assert_uint_eq(finding_count, 1);
    ck_assert_msg(strstr(findings[0], "t-0 is corrupt at offsets ") != NULL &&
                      strstr(findings[0], ", byte 8913 of DIR/t-0/00000000000000000118.log: the "
                                          "batch's checksum 0x") != NULL,
                  "%s", findings[0]);
    ck_assert_int_eq(summary.batches, 376);
    ck_assert_int_eq(summary.log_end_offset, 980);
}
END_TEST

/* Opening a FIFO without a writer would block forever. */
START_TEST(files_that_are_not_regular)
{
    static const char *const files[] = {INDEX, TIMES, TXNS, "00000000000000000118.snapshot"};
    tempdir_copy(SEGMENTS, "t-0");
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        unlink(tempdir_path("t-0/%s", files[i]));
        ck_assert_int_eq(mkfifo(tempdir_path("t-0/%s", files[i]), 0666), 0);
    }
    verify();
    ck_assert_uint_ge(finding_count, 4);
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        char fault[256];
        size_t n = 0;
        snprintf(fault, sizeof fault, "fault: not a regular file: DIR/t-0/%s", files[i]);
        while (n < finding_count && strcmp(findings[n], fault) != 0)
            n++;
        ck_assert_msg(n < finding_count, "missing: %s", fault);
    }
}
END_TEST

START_TEST(a_batch_over_the_limit)
{
    tempdir_copy(SEGMENTS, "t-0");
    ck_assert_int_eq(verify_limited(tempdir_path("t-0"), false, 200), KRC_E_TOO_LARGE);
    ck_assert_ptr_nonnull(strstr(error.message, "receive.message.max.bytes"));
}
END_TEST

START_TEST(kafka_07)
{
    build_message_07(&bytes, KRC_NONE, build_text("one"));
    build_message_07(&bytes, KRC_GZIP, build_text("no gzip"));
    tempdir_mkdir("t-0");
    tempdir_write(FIRST ".kafka", bytes.data, bytes.len);
    ck_assert_int_eq(verify_limited(tempdir_path("t-0"), true, 8 << 20), 0);
    ck_assert_uint_eq(finding_count, 1);
    ck_assert_msg(strstr(findings[0], ": byte 12 of DIR/" FIRST ".kafka") != NULL, "%s",
                  findings[0]);
    ck_assert_int_eq(summary.batches, 2);
    ck_assert_int_eq(summary.records, 1);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_change_of_any_byte,
        a_base_offset_that_is_off_by_one,
        a_change_of_any_byte_in_a_compacted_log,
        a_change_of_any_byte_in_an_old_log,
        offset_index,
        an_index_may_be_ahead_of_a_log_that_grows,
        time_index,
        a_time_index_that_skips_a_later_time,
        an_index_without_its_segment,
        an_index_that_is_being_truncated,
        transaction_index,
        transactions_without_their_start_or_marker,
        a_transaction_whose_marker_was_never_written,
        producer_snapshots,
        leader_epochs,
        checkpoints_after_the_end,
        a_torn_write_is_a_fault_after_a_clean_shutdown,
        a_preallocated_log,
        bytes_after_a_gzip_stream,
        invalid_records_with_a_right_checksum,
        a_damaged_batch_is_reported_once,
        files_that_are_not_regular,
        a_batch_over_the_limit,
        kafka_07,
    };
    return run_tests("verify", tests, sizeof tests / sizeof *tests, setup, teardown);
}
