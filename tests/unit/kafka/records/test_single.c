/* The fast path for a batch with one record, which needs a buffer that was used before. */
#include "kafka/records/records.h"
#include "tests/support/build.h"
#include "tests/support/run.h"

static struct krc_codecs *codecs;
static struct krc_buffer bytes, scratch;
static struct krc_batch_header header;
static struct krc_records records;

static void set_up(void)
{
    codecs = krc_codecs_new();
    ck_assert_int_eq(krc_buffer_reserve(&scratch, 1000, NULL), KRC_OK);
}

static void tear_down(void)
{
    krc_buffer_free(&bytes);
    krc_buffer_free(&scratch);
    krc_codecs_free(codecs);
}

static void build_single(struct build_batch batch)
{
    batch.records = &(struct build_record){.value = build_text("a value")};
    batch.count = 1;
    build_batch(&bytes, &batch);
    ck_assert_int_eq(krc_batch_parse(bytes.data, bytes.len, &header, NULL), 1);
}

static int open_records(void)
{
    krc_error error;
    return krc_records_open(&records, bytes.data, &header, codecs, 1000, &scratch, &error);
}

START_TEST(its_time_is_that_of_any_record)
{
    static const int64_t times[] = {-1, 5, 9};
    struct krc_record record;
    build_single((struct build_batch){3, .log_append_time = _i == 2,
                                      .base_timestamp = _i == 0 ? -1 : 5,
                                      .max_timestamp = times[_i]});
    ck_assert(open_records() == KRC_OK && krc_records_next(&records, &record));
    ck_assert(record.timestamp_ms == times[_i] && records.max_timestamp == times[_i]);
    ck_assert(record.offset == 3 && !krc_records_next(&records, &record));
}
END_TEST

START_TEST(a_plain_record_is_refused_under_another_header)
{
    build_single((struct build_batch){0});
    header.codec = _i == 0 ? KRC_ZSTD : KRC_NONE;
    header.magic = _i == 0 ? 2 : 1;
    ck_assert_int_eq(open_records(), KRC_E_CORRUPT);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("records: single", set_up, tear_down);
    tcase_add_loop_test(tc, its_time_is_that_of_any_record, 0, 3);
    tcase_add_loop_test(tc, a_plain_record_is_refused_under_another_header, 0, 2);
    return end_tests("records: single", tc);
}
