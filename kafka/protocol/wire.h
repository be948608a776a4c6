/*
 * Reads and writes the fields of messages.  One function describes a message for both directions:
 * it lists the fields, and each krc_wire_... function reads or writes one, depending on `writing`.
 *
 *     static void partition(struct krc_wire *w, struct krc_fetch_partition *p)
 *     {
 *         krc_wire_i32(w, &p->index);
 *         if (w->version >= 9)
 *             krc_wire_i32(w, &p->leader_epoch);
 *         krc_wire_tags(w);
 *     }
 *
 * The first error is kept in `rc`; after it, reads return zeros, and nothing is allocated or
 * written.  So a description need not check each field.  Strings and bytes are views into the
 * frame; arrays are in the arena, and their counts are checked against the size of the frame first.
 *
 * Source of the format: Kafka's protocol guide and message definitions.  Numbers are big-endian.
 * Flexible versions have compact strings and arrays (an unsigned varint of the length + 1, 0 for
 * null) and end each struct with tagged fields; others have int16 and int32 lengths, -1 for null.
 */
#ifndef KRC_KAFKA_PROTOCOL_WIRE_H
#define KRC_KAFKA_PROTOCOL_WIRE_H

#include "base/arena.h"
#include "base/buffer.h"
#include "base/bytes.h"

struct krc_wire {
    bool writing;
    bool flexible;
    int16_t version;
    int rc; /* KRC_OK, KRC_E_CORRUPT (reading), KRC_E_INVALID (writing: this version does not
               support a value), KRC_E_NOMEM */
    struct krc_cursor in;    /* the input, when reading */
    struct krc_arena *arena; /* holds the decoded arrays, when reading */
    int32_t throttle_ms;     /* the throttle time that krc_wire_throttle has read */
    int16_t error_code;      /* the first error that krc_wire_error has read */
    struct krc_buffer *out;  /* the output, when writing */
};

void krc_wire_bool(struct krc_wire *w, bool *v);
void krc_wire_i8(struct krc_wire *w, int8_t *v);
void krc_wire_i16(struct krc_wire *w, int16_t *v);
void krc_wire_i32(struct krc_wire *w, int32_t *v);
void krc_wire_i64(struct krc_wire *w, int64_t *v);
void krc_wire_uuid(struct krc_wire *w, struct krc_uuid *v);

/* Read or write fields that exist from version `since` on; in older ones reading returns
 * `absent`. */
void krc_wire_i32_since(struct krc_wire *w, int16_t since, int32_t *v, int32_t absent);
void krc_wire_i64_since(struct krc_wire *w, int16_t since, int64_t *v, int64_t absent);

/* Reads or writes a throttle time.  From version `since` on the client has to wait that long; older
 * brokers delay the response instead (KIP-219). */
static inline void krc_wire_throttle(struct krc_wire *w, int16_t since, int32_t *ms)
{
    krc_wire_i32(w, ms);
    w->throttle_ms = w->version >= since ? *ms : 0;
}

/* Reads or writes one of Kafka's error codes.  The first error of a response is kept for the
 * trace. */
void krc_wire_error(struct krc_wire *w, int16_t *code);

/* Read or write strings of up to 32,767 bytes.  If null is not allowed, reading it fails, and it is
 * written as an empty string. */
void krc_wire_string(struct krc_wire *w, struct krc_bytes *v);
void krc_wire_nullable_string(struct krc_wire *w, struct krc_bytes *v);
/* Read or write bytes with an int32 (or compact) length, such as records. */
void krc_wire_bytes(struct krc_wire *w, struct krc_bytes *v);
void krc_wire_nullable_bytes(struct krc_wire *w, struct krc_bytes *v);

/*
 * Read or write an array of structs of `size` bytes, each at least `min_size` bytes on the wire.
 * `list` points to the pointer to them; reading allocates them in the arena, zeroed.  `element`
 * describes each.  The count of a null array is -1; if null is not allowed, that is an error.
 */
typedef void krc_wire_fn(struct krc_wire *w, void *element);
void krc_wire_array(struct krc_wire *w, void *list, int32_t *count, size_t size, size_t min_size,
                    krc_wire_fn *element);
void krc_wire_nullable_array(struct krc_wire *w, void *list, int32_t *count, size_t size,
                             size_t min_size, krc_wire_fn *element);
void krc_wire_i32_array(struct krc_wire *w, int32_t **list, int32_t *count);
void krc_wire_nullable_i32_array(struct krc_wire *w, int32_t **list, int32_t *count);
void krc_wire_string_array(struct krc_wire *w, struct krc_bytes **list, int32_t *count);
void krc_wire_nullable_string_array(struct krc_wire *w, struct krc_bytes **list, int32_t *count);

/*
 * Like krc_wire_array, for arrays that may be long.  Reading checks all elements, but stores none:
 * `list` stays NULL, and krc_wire_next returns the elements of `rows` one by one.
 */
struct krc_wire_rows {
    struct krc_wire wire;
    int32_t left;
    size_t size;
    krc_wire_fn *element;
};
void krc_wire_rows(struct krc_wire *w, void *list, int32_t *count, size_t size, size_t min_size,
                   krc_wire_fn *element, struct krc_wire_rows *rows);

/* Reads the next element.  Its own arrays are allocated in `arena`, which the caller resets
 * afterwards.  False: there are no more, or memory ran out (rows->wire.rc).  To start again, keep a
 * copy of the rows. */
bool krc_wire_next(struct krc_wire_rows *rows, void *element, struct krc_arena *arena);

/* Read or write only the count of an array; the caller describes the elements. */
void krc_wire_count(struct krc_wire *w, int32_t *count, size_t min_size);
void krc_wire_nullable_count(struct krc_wire *w, int32_t *count, size_t min_size);

/* Like krc_wire_count, for an array in which krc writes only one element and uses only the first.
 * Returns how many elements the caller must describe.  Reading an empty array is an error. */
int32_t krc_wire_count_of_one(struct krc_wire *w, size_t min_size);

/* Handles an array that is not kept.  Reading skips its elements (`element` gets NULL), and writing
 * produces an empty array. */
void krc_wire_skip_array(struct krc_wire *w, size_t min_size, krc_wire_fn *element);
void krc_wire_skip_string(struct krc_wire *w, void *unused);

/* Handles the tagged fields at the end of a struct.  Reading skips them, and writing produces an
 * empty list.  Does nothing in versions that are not flexible. */
void krc_wire_tags(struct krc_wire *w);

/* Like krc_wire_tags, for a struct with known tags.  In reading, `field` is called for each field,
 * with the wire limited to it; it returns false for an unknown tag.  In writing, it is called for
 * each of `tags`, which must ascend; false leaves the field out. */
typedef bool krc_wire_tag_fn(struct krc_wire *w, uint32_t tag, void *message);
void krc_wire_known_tags(struct krc_wire *w, const uint32_t *tags, size_t count,
                         krc_wire_tag_fn *field, void *message);

#endif
