/*
 * Reads a JSON line of docs/reference/archive.md, or one of kcat or rpk, back into a record.
 */
#ifndef KRC_ARCHIVE_READING_JSON_RECORD_H
#define KRC_ARCHIVE_READING_JSON_RECORD_H

#include "base/json.h"

/* The record that was parsed from a JSON line.  Zero the struct before its first use; each parse
 * replaces its contents. */
struct krc_json_record {
    const char *topic;
    int32_t partition;
    struct krc_record record; /* offset, timestamp and epoch are -1 if the line has none */
    enum krc_timestamp_type timestamp_type;
    enum { KRC_JSON_OF_KRC, KRC_JSON_OF_KCAT, KRC_JSON_OF_RPK } dialect;
    bool has_replaced_bytes;   /* rpk has replaced some bytes with U+FFFD */
    struct krc_buffer ignored; /* the names of unknown and repeated members, each with a NUL */
    struct krc_json *tree;
    struct krc_buffer decoded, headers;
};

/*
 * Parses a line.  `is_base64`: the line was written with --encoding base64.  KRC_E_CORRUPT: it is
 * not such a line.  KRC_E_UNSUPPORTED: it does not have the original bytes.  KRC_E_TOO_LARGE: it
 * has too many values.
 */
int krc_json_record_parse(struct krc_json_record *record, struct krc_bytes line, bool is_base64,
                          krc_error *error) KRC_MUST_USE;
void krc_json_record_free(struct krc_json_record *record);

#define KRC_ARRAY_OF_RECORDS "this is an array: jq -c '.[]' converts its records to JSON lines"

#endif
