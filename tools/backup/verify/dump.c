/*
 * Prints batches and records like Kafka's DumpLogSegments, internal topics as with the decoder for
 * them.
 *
 * One difference: messages inside a magic 0 or 1 set are printed without checksum, because a wrong
 * one is reported as a fault.
 */
#include <inttypes.h>
#include <limits.h>

#include "base/bytes.h"
#include "backup/verify/verify.h"
#include "base/timestamp_type.h"
#include "internal_topics/records.h"

void krc_dump_segment(FILE *out, const struct krc_log *log, size_t segment)
{
    char path[PATH_MAX];
    krc_log_path(log, segment, ".log", path, sizeof path);
    fprintf(out, "Dumping %s\nLog starting offset: %" PRId64 "\n", path,
            log->segments[segment].base_offset);
}

static const char *truth(bool value)
{
    return value ? "true" : "false";
}

/* Sequence numbers wrap from 2^31 - 1 to 0. */
static int32_t sequence(const struct krc_batch_header *header, int64_t delta)
{
    return header->base_sequence < 0 ? -1 : (int32_t)((header->base_sequence + delta) & INT32_MAX);
}

static void dump_v2(FILE *out, const struct krc_batch_header *h)
{
    fprintf(out,
            "baseOffset: %" PRId64 " lastOffset: %" PRId64 " count: %" PRId32
            " baseSequence: %" PRId32 " lastSequence: %" PRId32 " producerId: %" PRId64
            " producerEpoch: %d partitionLeaderEpoch: %" PRId32
            " isTransactional: %s isControl: %s deleteHorizonMs: ",
            h->base_offset, h->last_offset, h->count, h->base_sequence,
            sequence(h, h->last_offset - h->base_offset), h->producer_id, h->producer_epoch,
            h->leader_epoch, truth(h->transactional), truth(h->control));
    if (h->has_delete_horizon)
        fprintf(out, "OptionalLong[%" PRId64 "]", h->base_timestamp);
    else
        fputs("OptionalLong.empty", out);
}

void krc_dump_batch(FILE *out, const struct krc_log_batch *batch)
{
    const struct krc_batch_header *h = &batch->header;
    if (h->magic == 2)
        dump_v2(out, h);
    else
        fprintf(out, "offset: %" PRId64, h->last_offset);
    fprintf(out,
            " position: %" PRId64 " %s: %" PRId64 " size: %" PRId32
            " magic: %d compresscodec: %s crc: %" PRIu32 " isvalid: true\n",
            batch->file_position, krc_timestamp_type_name(h->timestamp_type), h->max_timestamp,
            h->size, h->magic, krc_codec_name(h->codec), h->crc);
}

static void dump_header_keys(FILE *out, struct krc_bytes rest)
{
    struct krc_header header;
    const char *between = "";
    fputs(" headerKeys: [", out);
    while (krc_header_next(&rest, &header)) {
        fputs(between, out);
        krc_text_print(out, header.key);
        between = ",";
    }
    putc(']', out);
}

/*
 * A control record.  Key:            Value of abort and commit:
 *   0  int16  version                  0  int16  version
 *   2  int16  type                     2  int32  coordinator epoch
 */
static void dump_control(FILE *out, const struct krc_record *record)
{
    struct krc_cursor key = krc_cursor(record->key.data, record->key.len);
    struct krc_cursor value = krc_cursor(record->value.data, record->value.len);
    krc_get_i16(&key);
    int16_t type = krc_get_i16(&key);
    krc_get_i16(&value);
    if (!key.failed && (type == KRC_CONTROL_ABORT || type == KRC_CONTROL_COMMIT))
        fprintf(out, " endTxnMarker: %s coordinatorEpoch: %" PRId32,
                type == KRC_CONTROL_COMMIT ? "COMMIT" : "ABORT", krc_get_i32(&value));
    else if (key.failed || !krc_control_print(out, type, record->value))
        fprintf(out, " controlType: UNKNOWN(%d)", type);
}

static void dump_bytes(FILE *out, const char *name, struct krc_bytes bytes)
{
    if (bytes.data == NULL)
        return;
    fprintf(out, " %s: ", name);
    krc_text_print(out, bytes);
}

static long long size_of(struct krc_bytes bytes)
{
    return bytes.data == NULL ? -1 : (long long)bytes.len;
}

void krc_dump_records(FILE *out, const char *topic, const struct krc_batch_header *header,
                      struct krc_records *records)
{
    const struct krc_schemas *schemas = krc_schemas_of(topic);
    struct krc_record record;
    while (krc_records_next(records, &record)) {
        fprintf(out, "| offset: %" PRId64 " %s: %" PRId64 " keySize: %lld valueSize: %lld",
                record.offset, krc_timestamp_type_name(records->timestamp_type),
                record.timestamp_ms, size_of(record.key), size_of(record.value));
        if (header->magic == 2) {
            fprintf(out, " sequence: %" PRId32,
                    sequence(header, record.offset - header->base_offset));
            dump_header_keys(out, record.headers);
        }
        if (header->control) {
            dump_control(out, &record);
        } else if (schemas != NULL) {
            krc_record_print(out, schemas, &record);
        } else {
            dump_bytes(out, "key", record.key);
            dump_bytes(out, "payload", record.value);
        }
        putc('\n', out);
    }
}
