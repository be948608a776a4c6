/*
 * Writes Thrift's compact protocol, in which Parquet has its metadata.  `id` is the number of a field,
 * or KRC_THRIFT_ITEM for an item of a list and for the outermost struct.
 */
#ifndef KRC_OUTPUT_PARQUET_THRIFT_H
#define KRC_OUTPUT_PARQUET_THRIFT_H

#include "base/buffer.h"

enum { KRC_THRIFT_ITEM = 0 };

enum krc_thrift_type {
    KRC_THRIFT_BOOL = 1,
    KRC_THRIFT_I8 = 3,
    KRC_THRIFT_I32 = 5,
    KRC_THRIFT_I64 = 6,
    KRC_THRIFT_BINARY = 8,
    KRC_THRIFT_LIST = 9,
    KRC_THRIFT_STRUCT = 12,
};

/* Starts zeroed.  It remembers if memory has run out. */
struct krc_thrift {
    struct krc_buffer bytes;
    /* A stack of the last field id in each open struct, one byte each. */
    uint64_t last_ids;
    bool has_failed;
};

int krc_thrift_check(const struct krc_thrift *t, krc_error *error) KRC_MUST_USE;

void krc_thrift_bool(struct krc_thrift *t, int id, bool value);
void krc_thrift_i8(struct krc_thrift *t, int id, uint8_t number);
void krc_thrift_i32(struct krc_thrift *t, int id, int64_t number);
void krc_thrift_i64(struct krc_thrift *t, int id, int64_t number);
void krc_thrift_binary(struct krc_thrift *t, int id, const void *bytes, size_t len);
void krc_thrift_text(struct krc_thrift *t, int id, const char *text);

/* Writes a binary that has a little-endian number of `size` bytes, as statistics do. */
void krc_thrift_plain(struct krc_thrift *t, int id, int64_t number, size_t size);

/* Writes the header of a list.  The caller then writes its items. */
void krc_thrift_list(struct krc_thrift *t, int id, enum krc_thrift_type type, size_t count);

void krc_thrift_begin(struct krc_thrift *t, int id);
void krc_thrift_end(struct krc_thrift *t);

/* Writes a union whose member `choice` is an empty struct. */
void krc_thrift_choice(struct krc_thrift *t, int id, int choice);

#endif
