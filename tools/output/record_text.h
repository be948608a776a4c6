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

enum { KRC_TEXT_DECODES = 1, KRC_TEXT_SELECTS = 2, KRC_TEXT_DROPS = 4 };

/*
 * Lets a text select records, drop their fields and decode them, as the handle's properties say, and
 * returns which of those it has to do.  It uses the handle's offset store, so do not combine it with
 * krc_commit_async.  With `columns`, it adds their header, and its rows of CSV have those paths.
 */
int krc_text_begin(krc_text *text, krc *handle, const char *columns, krc_error *error) KRC_MUST_USE;

/* Reports, in notes, what could not be decoded, and the paths that no record has had. */
void krc_text_report(const krc_text *text);

/* Returns 1 if the filter selects the record, and otherwise 0.  KRC_E_INVALID: the record shows that
 * the filter is mistaken. */
int krc_text_select(krc_text *text, const struct krc_batch_info *batch,
                    const struct krc_record *record, krc_error *error) KRC_MUST_USE;

/* Call it with each record that is read.  KRC_E_INVALID: a path of --drop is probably misspelt. */
int krc_text_check_drops(krc_text *text, const struct krc_batch_info *batch,
                         const struct krc_record *record, krc_error *error) KRC_MUST_USE;

/* Removes the dropped fields from a record, before anything of it is printed. */
int krc_text_drop(krc_text *text, const struct krc_batch_info *batch, struct krc_record *record,
                  krc_error *error) KRC_MUST_USE;

/* Finds the columns for the next row of CSV.  If the record has just been selected, it is not searched
 * again. */
int krc_text_find_columns(krc_text *text, const struct krc_batch_info *batch,
                          const struct krc_record *record, bool is_just_selected,
                          krc_error *error) KRC_MUST_USE;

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
