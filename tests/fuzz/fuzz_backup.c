/*
 * A file of JSON lines, plain or compressed; the same bytes also as a topic's saved file.
 *
 * Rule: a line that is accepted becomes a valid batch with the same record, and the parser of any JSON
 * finds the same in it as that of krc's own lines.
 */
#include "archive/reading/json_record.h"
#include "archive/reading/line_reader.h"
#include "backup/restore/saved.h"
#include "batches/builder.h"
#include "kafka/records/records.h"
#include "tests/fuzz/fuzz.h"

static void check_batch(struct krc_record record)
{
    struct krc_builder builder = {0};
    struct krc_buffer scratch = {0};
    struct krc_bytes batch;
    struct krc_batch_header header;
    struct krc_records records;
    struct krc_record back;
    record.offset = 0;
    must(krc_builder_add(&builder, &record, NULL) == KRC_OK);
    must(krc_builder_finish(&builder, NULL, KRC_NONE, NULL, &batch, NULL) == KRC_OK);
    must(krc_batch_parse(batch.data, batch.len, &header, NULL) == 1);
    must(krc_batch_check_crc(batch.data, &header, NULL) == KRC_OK);
    must(krc_records_open(&records, batch.data, &header, NULL, 0, &scratch, NULL) == KRC_OK);
    must(krc_records_next(&records, &back) && back.timestamp_ms == record.timestamp_ms);
    must(krc_bytes_compare(back.key, record.key) == 0 && !back.key.data == !record.key.data);
    must(krc_bytes_compare(back.value, record.value) == 0 &&
         !back.value.data == !record.value.data);
    must(krc_bytes_compare(back.headers, record.headers) == 0);
    krc_buffer_free(&builder.plain);
    krc_buffer_free(&scratch);
}

static bool is_same(struct krc_bytes a, struct krc_bytes b)
{
    return krc_bytes_compare(a, b) == 0 && !a.data == !b.data;
}

/* With a blank at its end, a line is not one of krc's own. */
static void check_line(const struct krc_json_record *own, struct krc_bytes line, bool is_base64)
{
    struct krc_json_record any = {0};
    struct krc_buffer text = {0};
    const struct krc_record *a = &own->record, *b = &any.record;
    must(krc_buffer_append(&text, line.data, line.len, NULL) == KRC_OK);
    must(krc_buffer_append(&text, " ", 1, NULL) == KRC_OK);
    must(krc_json_record_parse(&any, (struct krc_bytes){text.data, text.len}, is_base64,
                               &(krc_error){0}) == KRC_OK);
    must(strcmp(own->topic, any.topic) == 0 && own->partition == any.partition);
    must(own->timestamp_type == any.timestamp_type && a->timestamp_ms == b->timestamp_ms);
    must(a->offset == b->offset && a->leader_epoch == b->leader_epoch);
    must(is_same(a->key, b->key) && is_same(a->value, b->value));
    must(a->header_count == b->header_count && krc_bytes_compare(a->headers, b->headers) == 0);
    check_batch(own->record);
    krc_json_record_free(&any);
    krc_buffer_free(&text);
}

static int read_some(void *rest, uint8_t *to, size_t len, krc_error *error)
{
    struct krc_bytes bytes = fuzz_take(rest, len < 1000 ? len : 1000);
    (void)error;
    if (bytes.len > 0)
        memcpy(to, bytes.data, bytes.len);
    return (int)bytes.len;
}

static void read_lines(struct krc_cursor rest)
{
    struct krc_line_reader *reader;
    struct krc_json_record parsed = {0};
    struct krc_bytes line;
    krc_error error;
    int rc = krc_line_reader_open(&reader, read_some, &rest, &error);
    for (int i = 0; rc >= 0 && i < 100 && (rc = krc_line_reader_next(reader, &line, &error)) == 1;
         i++)
        if (fuzz_succeeded(krc_json_record_parse(&parsed, line, i % 2, &error), &error))
            check_line(&parsed, line, i % 2);
    (void)fuzz_succeeded(rc, &error);
    krc_json_record_free(&parsed);
    krc_line_reader_close(reader);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct krc_bytes bytes = {data, size};
    struct krc_saved_topic saved = {0};
    krc_error error;
    read_lines(krc_cursor(data, size));
    (void)fuzz_succeeded(krc_saved_topic_parse(&saved, bytes, &error), &error);
    krc_saved_topic_free(&saved);
    return 0;
}
