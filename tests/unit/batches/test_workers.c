/*
 * Compression and decompression with helping threads give what one thread gives.
 */
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "batches/compress.h"
#include "batches/unpacker.h"
#include "tests/support/build.h"
#include "tests/support/run.h"

enum { HELPERS = 2, BATCHES = 200, LIMIT = 1 << 20 };

static struct krc_workers workers;
static struct krc_worker self, helpers[HELPERS];
static pthread_t threads[HELPERS];
static krc_error error;

static void pause_briefly(void)
{
    poll(NULL, 0, 1);
}

static void *help(void *worker)
{
    krc_workers_help(worker);
    return NULL;
}

static void begin(void)
{
    krc_workers_init(&workers);
    self = (struct krc_worker){&workers, krc_codecs_new()};
    for (int i = 0; i < HELPERS; i++) {
        helpers[i] = (struct krc_worker){&workers, krc_codecs_new()};
        ck_assert_int_eq(pthread_create(&threads[i], NULL, help, &helpers[i]), 0);
    }
    while (workers.helpers < HELPERS)
        pause_briefly();
}

static void end(void)
{
    krc_workers_dismiss(&workers);
    for (int i = 0; i < HELPERS; i++) {
        pthread_join(threads[i], NULL);
        krc_codecs_free(helpers[i].codecs);
    }
    krc_codecs_free(self.codecs);
    krc_workers_free(&workers);
}

static struct krc_bytes bytes_of(const struct krc_buffer *buffer)
{
    return (struct krc_bytes){buffer->data, buffer->len};
}

static bool are_equal(struct krc_bytes a, struct krc_bytes b)
{
    return a.len == b.len && memcmp(a.data, b.data, a.len) == 0;
}

/* Appends bytes that cannot be compressed. */
static void add_noise(struct krc_buffer *out, uint32_t seed, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        seed = seed * 1103515245 + 12345;
        build_int(out, seed >> 24, 1);
    }
}

/* ---- Tasks ----------------------------------------------------------------------------------- */

static atomic_int arrived;

static void meet(struct krc_task *task, struct krc_codecs *codecs)
{
    (void)task, (void)codecs;
    for (arrived++; arrived < HELPERS + 1;)
        pause_briefly();
}

/* No task ends before all have begun. */
START_TEST(all_threads_work_at_once)
{
    struct krc_task tasks[HELPERS + 1];
    for (int i = 0; i <= HELPERS; i++) {
        tasks[i] = (struct krc_task){.run = meet};
        krc_task_submit(&self, &tasks[i]);
    }
    while (arrived < HELPERS) /* so the last task is run while this thread waits for the first */
        pause_briefly();
    for (int i = 0; i <= HELPERS; i++)
        krc_task_wait(&self, &tasks[i]);
    ck_assert_int_eq(arrived, HELPERS + 1);
}
END_TEST

static void take_a_while(struct krc_task *task, struct krc_codecs *codecs)
{
    (void)task, (void)codecs;
    arrived = 1;
    while (arrived == 1)
        pause_briefly();
    poll(NULL, 0, 20);
    arrived = 3;
}

static void check_waits(void (*finish)(const struct krc_worker *, struct krc_task *))
{
    struct krc_task task = {.run = take_a_while};
    krc_task_submit(&self, &task);
    while (arrived != 1)
        pause_briefly();
    arrived = 2;
    finish(&self, &task);
    ck_assert_int_eq(arrived, 3);
}

START_TEST(a_running_task_is_waited_for)
{
    for (int i = 0; i < 5; i++) { /* on a busy machine, the task may end before the call */
        check_waits(krc_task_wait);
        check_waits(krc_task_cancel);
    }
}
END_TEST

/* ---- Compression ----------------------------------------------------------------------------- */

static void check_order(int codec, int level)
{
    enum { PIECES = 40 };
    struct krc_compressor compressor = {.how = {codec, level, self}};
    struct krc_buffer plain = {0}, all = {0}, frames = {0};
    struct krc_bytes frame;
    for (uint32_t i = 1; i <= PIECES; i++) {
        add_noise(&plain, i, i % 10 == 0 ? 100000 : i);
        build_append(&all, plain.data, plain.len);
        ck_assert_int_eq(krc_compressor_put(&compressor, &plain, &error), KRC_OK);
        ck_assert_uint_eq(plain.len, 0);
        while (krc_compressor_take(&compressor, i == PIECES, &frame, &error) == 1)
            build_append(&frames, frame.data, frame.len);
        ck_assert_uint_eq(compressor.count, i == PIECES ? 0 : i < 3 * HELPERS ? i : 3 * HELPERS);
    }
    ck_assert_int_eq(
        krc_decompress(self.codecs, codec, 2, bytes_of(&frames), LIMIT, &plain, NULL, &error),
        KRC_OK);
    ck_assert(are_equal(bytes_of(&plain), bytes_of(&all)));
    ck_assert_int_eq(krc_compressor_put(&compressor, &plain, &error), KRC_OK);
    krc_compressor_clear(&compressor); /* while a helper may have the piece */
    krc_buffer_free(&plain);
    krc_buffer_free(&all);
    krc_buffer_free(&frames);
}

START_TEST(frames_come_in_order)
{
    check_order(KRC_GZIP, 1);
    check_order(KRC_GZIP, 9);
    check_order(KRC_ZSTD, 1);
    check_order(KRC_ZSTD, 9);
}
END_TEST

/* Used in the plain way, ISA-L lets the address of its context decide whether it finds a repetition
 * of the first bytes. */
START_TEST(gzip_does_not_depend_on_its_context)
{
    struct krc_buffer plain = {0}, one = {0}, other = {0};
    struct krc_codecs *codecs = krc_codecs_new();
    int different = 0;
    for (uint32_t seed = 0; seed < 10000; seed++) {
        plain.len = 0;
        for (int i = 0; i < 8; i++)
            add_noise(&plain, seed, 24);
        different += krc_compress(self.codecs, KRC_GZIP, 1, bytes_of(&plain), &one, &error) < 0 ||
                     krc_compress(codecs, KRC_GZIP, 1, bytes_of(&plain), &other, &error) < 0 ||
                     !are_equal(bytes_of(&one), bytes_of(&other));
    }
    ck_assert_int_eq(different, 0);
    krc_codecs_free(codecs);
    krc_buffer_free(&plain);
    krc_buffer_free(&one);
    krc_buffer_free(&other);
}
END_TEST

/* ---- Decompression --------------------------------------------------------------------------- */

/* Some batches are too small for a task, too large for a slot, too large at all, or corrupt. */
static void build_log(struct krc_buffer *log)
{
    static const int codecs[] = {KRC_ZSTD, KRC_GZIP, KRC_LZ4, KRC_ZSTD, KRC_NONE};
    struct krc_buffer value = {0};
    for (uint32_t i = 0; i < BATCHES; i++) {
        size_t start = log->len;
        value.len = 0;
        add_noise(&value, i, i == 50 ? LIMIT : i % 31 == 7 ? 50000 : i % 13 == 7 ? 10 : 1000);
        struct build_record record = {.value = bytes_of(&value)};
        build_batch(log,
                    &(struct build_batch){
                        .base_offset = i, .codec = codecs[i % 5], .records = &record, .count = 1});
        if (i % 17 == 9)
            log->data[start + KRC_BATCH_HEADER_V2] ^= 0x55;
    }
    krc_buffer_free(&value);
}

static int compare_batch(struct krc_unpacker *unpacker, const struct krc_batch_view *batch,
                         struct krc_buffer scratch[2])
{
    struct krc_records wanted, got;
    struct krc_record a, b;
    krc_error why;
    int rc = krc_records_open(&wanted, batch->bytes, &batch->header, self.codecs, LIMIT,
                              &scratch[0], &why);
    ck_assert_int_eq(krc_unpacker_open(unpacker, &got, batch, &scratch[1], &error), rc);
    if (rc < 0)
        ck_assert_str_eq(error.message, why.message);
    else
        ck_assert(krc_records_next(&wanted, &a) && krc_records_next(&got, &b) &&
                  a.offset == b.offset && are_equal(a.value, b.value));
    return rc;
}

/* Opens every `step`-th batch, as if the others were aborted.  The last one is incomplete. */
static void compare_log(struct krc_unpacker *unpacker, struct krc_chunk *chunk, int step)
{
    struct krc_batch_view batch = {
        .bytes = chunk->data, .end = chunk->data + chunk->len - 1, .chunk = chunk};
    struct krc_buffer scratch[2] = {0};
    int failed = 0, in_advance = 0;
    for (int i = 0; i < BATCHES - 10; i++, batch.bytes += batch.header.size) {
        ck_assert_int_eq(krc_batch_parse(batch.bytes, KRC_BATCH_LOOK, &batch.header, &error), 1);
        if (i % step == 0)
            failed += compare_batch(unpacker, &batch, scratch) < 0;
        in_advance += chunk->holders > 1;
    }
    ck_assert_int_gt(failed, 0);
    ck_assert_int_gt(in_advance, BATCHES / 2);
    krc_buffer_free(&scratch[0]);
    krc_buffer_free(&scratch[1]);
}

START_TEST(batches_opened_in_advance)
{
    struct krc_buffer log = {0};
    build_log(&log);
    struct krc_chunk one = {.data = log.data, .len = log.len, .holders = 1}, other = one;
    struct krc_unpacker *unpacker = krc_unpacker_new(&self, LIMIT);
    compare_log(unpacker, &one, 1);
    compare_log(unpacker, &one, 3);
    compare_log(unpacker, &other, 25);
    ck_assert_uint_eq(one.holders, 1);
    krc_unpacker_free(unpacker);
    ck_assert_uint_eq(other.holders, 1);
    krc_buffer_free(&log);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        all_threads_work_at_once,
        frames_come_in_order,
        gzip_does_not_depend_on_its_context,
        batches_opened_in_advance,
        a_running_task_is_waited_for,
    };
    return run_tests("records: workers", tests, sizeof tests / sizeof *tests, begin, end);
}
