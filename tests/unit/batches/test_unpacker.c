/*
 * Which batches are opened in advance, and the queue of tasks.  No thread helps: the tests run the
 * queue themselves, so that each step is known.
 */
#include "batches/unpacker.h"
#include "tests/support/build.h"
#include "tests/support/run.h"

enum { SLOTS = 64, BATCHES = 150, LIMIT = 256 << 20 };

static struct krc_workers workers;
static struct krc_worker self;
static struct krc_unpacker *unpacker;
static struct krc_buffer bytes, scratch;
static struct krc_chunk chunks[2], *chunk;
static size_t starts[BATCHES + 1], end; /* `end`: of the bytes that the reader has */
static int count;

static void setup(void)
{
    krc_workers_init(&workers);
    workers.helpers = 1;
    self = (struct krc_worker){&workers, krc_codecs_new()};
    unpacker = krc_unpacker_new(&self, LIMIT);
    chunks[0].holders = chunks[1].holders = 1;
    chunk = &chunks[0];
    count = 0;
}

static void teardown(void)
{
    krc_unpacker_free(unpacker);
    ck_assert(chunks[0].holders == 1 && chunks[1].holders == 1);
    krc_codecs_free(self.codecs);
    krc_workers_free(&workers);
    krc_buffer_free(&bytes);
    krc_buffer_free(&scratch);
}

/* Only the first 1000 bytes cannot be compressed. */
static struct krc_bytes value_of(size_t len)
{
    static uint8_t value[1 << 20];
    for (int i = 0; i < 1000; i++)
        value[i] = (uint8_t)random();
    return (struct krc_bytes){value, len};
}

static void append(int batches, int codec, size_t len)
{
    struct build_record record = {.value = value_of(len)};
    while (batches-- > 0) {
        build_batch(&bytes,
                    &(struct build_batch){
                        .base_offset = count, .codec = codec, .records = &record, .count = 1});
        end = starts[++count] = bytes.len;
    }
}

static struct krc_batch_view view_at(size_t at)
{
    return (struct krc_batch_view){
        .bytes = bytes.data + at, .end = bytes.data + end, .chunk = chunk};
}

static int open_batch(int i)
{
    struct krc_batch_view batch = view_at(starts[i]);
    struct krc_records records;
    ck_assert_int_eq(krc_batch_parse(batch.bytes, KRC_BATCH_LOOK, &batch.header, NULL), 1);
    KRC_TRY(krc_unpacker_open(unpacker, &records, &batch, &scratch, NULL));
    ck_assert_int_eq(records.first_offset, i);
    return KRC_OK;
}

/* Opens a batch, and returns how many others are submitted then. */
static unsigned ahead_of(int i)
{
    ck_assert_int_eq(open_batch(i), KRC_OK);
    return chunk->holders - 1;
}

/* Runs the queue, and then damages the batch: only a result from before is valid. */
static bool was_opened_in_advance(int i)
{
    while (workers.first != NULL)
        krc_task_wait(&self, workers.first);
    bytes.data[starts[i] + KRC_BATCH_HEADER_V2] ^= 0x55;
    return open_batch(i) == KRC_OK;
}

/* The first batch only shows how large batches are. */
static unsigned ahead_at_first(void)
{
    ck_assert_uint_eq(ahead_of(0), 0);
    return ahead_of(1);
}

START_TEST(the_ring_is_filled_when_it_is_half_empty)
{
    while (count < BATCHES)
        append(1, KRC_LZ4, 600 + (size_t)count);
    ck_assert_uint_eq(ahead_at_first(), SLOTS);
    for (int i = 2; i < BATCHES; i++) {
        ck_assert(was_opened_in_advance(i));
        if (i + SLOTS < BATCHES)
            ck_assert_int_eq(chunk->holders, SLOTS - (i - 2) % (SLOTS / 2));
    }
}
END_TEST

START_TEST(only_whole_large_compressed_batches_are_submitted)
{
    append(2, KRC_LZ4, 1000);
    append(1, KRC_NONE, 1000);
    append(1, KRC_LZ4, 10);
    append(2, KRC_LZ4, 1000);
    end--;
    ck_assert_uint_eq(ahead_at_first(), 1);
    end++;
    ck_assert_uint_eq(ahead_of(2), 1); /* an uncompressed batch starts nothing */
    bytes.data[starts[5] + 57] = 0xff; /* an invalid count */
    ck_assert_uint_eq(ahead_of(1), 1);
}
END_TEST

START_TEST(kafka_07_is_not_opened_in_advance)
{
    struct krc_buffer set = {0};
    struct krc_records records;
    build_message_07(&set, KRC_NONE, value_of(1000));
    build_message_07(&bytes, KRC_GZIP, (struct krc_bytes){set.data, set.len});
    append(1, KRC_LZ4, 1000); /* bytes that look like a newer format */
    struct krc_batch_view batch = view_at(0);
    ck_assert_int_eq(krc_batch_parse_07(batch.bytes, end, 0, &batch.header, NULL), 1);
    for (int i = 0; i < 2; i++)
        ck_assert_int_eq(krc_unpacker_open(unpacker, &records, &batch, &scratch, NULL), KRC_OK);
    ck_assert_uint_eq(chunk->holders, 1);
    krc_buffer_free(&set);
}
END_TEST

START_TEST(batches_that_the_reader_leaves_are_dropped)
{
    append(5, KRC_LZ4, 1000);
    ck_assert_uint_eq(ahead_at_first(), 3);
    ck_assert(was_opened_in_advance(3));
    end = starts[4]; /* batch 4 is of another log */
    ck_assert_uint_eq(ahead_of(2), 1);
    ck_assert_ptr_nonnull(workers.first);
    chunk = &chunks[1];
    ck_assert_uint_eq(ahead_of(2), 1);
    ck_assert_uint_eq(chunks[0].holders, 1);
    end = starts[5];
    ck_assert_uint_eq(ahead_of(4), 0);
}
END_TEST

START_TEST(a_cleared_slot_is_not_used)
{
    append(SLOTS + 2, KRC_LZ4, 1000);
    ck_assert_uint_eq(ahead_at_first(), SLOTS);
    krc_unpacker_clear(unpacker);
    ck_assert_uint_eq(ahead_of(2), SLOTS - 1);
}
END_TEST

START_TEST(the_slots_share_the_limit)
{
    append(3, KRC_LZ4, 1000);
    append(3, KRC_LZ4, 1001);
    ahead_of(0);
    krc_unpacker_free(unpacker);
    unpacker = krc_unpacker_new(&self, SLOTS * scratch.len);
    ck_assert_uint_eq(ahead_at_first(), 4);
    ck_assert(was_opened_in_advance(2));
    ck_assert(!was_opened_in_advance(3));
    ahead_of(4);
    krc_unpacker_clear(unpacker);
    ck_assert_uint_eq(ahead_of(4), 0);
}
END_TEST

START_TEST(memory_follows_the_size_of_the_last_batch)
{
    append(2, KRC_LZ4, 100000);
    append(1, KRC_LZ4, 1000000);
    append(30, KRC_LZ4, 1000);
    ck_assert_uint_lt(ahead_at_first(), 20);
    ck_assert(!was_opened_in_advance(2));
    ck_assert(was_opened_in_advance(3));
}
END_TEST

/* ---- The queue ------------------------------------------------------------------------------- */

static struct krc_task tasks[5];

static void note(struct krc_task *task, struct krc_codecs *codecs)
{
    (void)codecs;
    build_int(&bytes, 'a' + (task - tasks), 1);
}

static void submit(int i)
{
    tasks[i].run = note;
    krc_task_submit(&self, &tasks[i]);
}

START_TEST(a_thread_runs_its_own_task_first_and_no_cancelled_one)
{
    for (int i = 0; i < 3; i++)
        submit(i);
    krc_task_cancel(&self, &tasks[1]);
    submit(3);
    submit(4);
    krc_task_wait(&self, &tasks[3]);
    krc_task_cancel(&self, &tasks[3]);
    while (workers.first != NULL)
        krc_task_wait(&self, workers.first);
    ck_assert_uint_eq(bytes.len, 4);
    ck_assert_mem_eq(bytes.data, "dace", 4);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        the_ring_is_filled_when_it_is_half_empty,
        only_whole_large_compressed_batches_are_submitted,
        kafka_07_is_not_opened_in_advance,
        batches_that_the_reader_leaves_are_dropped,
        a_cleared_slot_is_not_used,
        the_slots_share_the_limit,
        memory_follows_the_size_of_the_last_batch,
        a_thread_runs_its_own_task_first_and_no_cancelled_one,
    };
    return run_tests("records: unpacker", tests, sizeof tests / sizeof *tests, setup, teardown);
}
