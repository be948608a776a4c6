/*
 * Records as text, for krc read.
 */
#ifndef KRC_OUTPUT_RECORD_TEXT_H
#define KRC_OUTPUT_RECORD_TEXT_H

#include <krc.h>

#include "output/encoders/csv.h"
#include "output/encoders/json_encoding.h"

/* A growing text. */
typedef struct krc_text krc_text;

krc_text *krc_text_new(void); /* NULL: out of memory */
void krc_text_free(krc_text *text);

/* All that was added since it was cleared; valid until the next call. */
struct krc_bytes krc_text_bytes(const krc_text *text);
void krc_text_clear(krc_text *text);

int krc_text_add(krc_text *text, const void *data, size_t len, krc_error *error) KRC_MUST_USE;
int krc_text_add_number(krc_text *text, int64_t number, krc_error *error) KRC_MUST_USE;
int krc_text_add_json_string(krc_text *text, const char *string, krc_error *error) KRC_MUST_USE;

/* Adds a record as a JSON line (see output/encoders/json.h), after krc_text_name_partition. */
int krc_text_name_partition(krc_text *text, const char *topic, int32_t partition,
                            krc_error *error) KRC_MUST_USE;
int krc_text_add_json(krc_text *text, const struct krc_record *record, enum krc_timestamp_type type,
                      enum krc_json_encoding encoding, krc_error *error) KRC_MUST_USE;

#define KRC_CSV_HEADER "topic,partition,offset,timestamp,key,value,headers\r\n"

/* Adds a record as a row of CSV.  `time` is its timestamp as text; NULL: it has none.  Returns the
 * krc_csv_changes of its fields, combined. */
int krc_text_add_csv(krc_text *text, const struct krc_batch_info *batch,
                     const struct krc_record *record, const char *time,
                     krc_error *error) KRC_MUST_USE;

/*
 * Lets a text decode records, as the handle's properties say; it uses the handle's offset store, so
 * do not combine it with krc_commit_async. 1: there is something to decode; 0: nothing.
 */
int krc_text_begin_decoding(krc_text *text, krc *handle, krc_error *error) KRC_MUST_USE;
/* Reports, in a note, how many keys and values could not be decoded. */
void krc_text_report_decoding(const krc_text *text);

/* Decodes a record for the next line of JSON or CSV, and replaces its key and value by texts. */
int krc_text_decode(krc_text *text, const struct krc_batch_info *batch, struct krc_record *record,
                    krc_error *error) KRC_MUST_USE;

/*
 * A partition's digest, 0 before the first record, with one more record.  It is the CRC-32C of
 *     offset       int64
 *     timestamp    int64   -1: none
 *     key length   int32   -1: null
 *     key
 *     value length int32   -1: null
 *     value
 * of all records in their order, numbers big-endian.
 */
uint32_t krc_digest_record(uint32_t digest, const struct krc_record *record);

#endif
