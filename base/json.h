/*
 * The reader of JSON.  One grammar serves two uses:
 *
 * - krc_json_copy puts a record's value into a line of output.  It takes exactly RFC 8259, because
 *   other programs read the result.
 * - krc_json_parse makes a tree of a document: a schema, a file of offsets, a server's response.
 *   People write some of these by hand, so it also takes a byte order mark, comments, trailing
 *   commas, strings in single quotes, names without quotes, NaN, Infinity, and strings that are
 *   not UTF-8.
 *
 * Both refuse a text that is nested more than 500 deep.  A tree is one allocation of at most 50
 * bytes for each byte of the text, which is made after the whole text was checked.
 */
#ifndef KRC_BASE_JSON_H
#define KRC_BASE_JSON_H

#include <string.h>

#include "base/buffer.h"

enum krc_json_type {
    KRC_JSON_NULL,
    KRC_JSON_FALSE,
    KRC_JSON_TRUE,
    KRC_JSON_NUMBER,
    KRC_JSON_STRING,
    KRC_JSON_ARRAY,
    KRC_JSON_OBJECT,
};

/*
 * A JSON value.  A name or string that contains \u0000 is NULL here, so that no caller mistakes its
 * beginning for the whole.
 */
struct krc_json {
    unsigned type : 3;  /* enum krc_json_type */
    unsigned line : 29; /* the line in which the value begins, counted from 1 */
    uint32_t column;    /* the column at which the value begins, in bytes */
    /* The value's byte offset in the text, not counting a byte order mark. */
    uint32_t at;
    /* The number of an array's items, an object's members, or a string's bytes. */
    uint32_t count;
    const char *name; /* the name, if the value is a member of an object */
    const char *text; /* a string's unescaped content, or a number as it was written */
    const struct krc_json *first, *next; /* its first item or member; its next sibling */
};

/* Appends a JSON text without the white space between its tokens, and returns 1.  Returns 0, and
 * appends nothing, if the text is not valid JSON. */
int krc_json_copy(struct krc_buffer *out, struct krc_bytes text, krc_error *error) KRC_MUST_USE;

/*
 * Parses a document into a tree, which does not refer to `text`.  After an error `*root` is NULL.
 * KRC_E_CORRUPT: the message says at which line and column the text is not valid, and quotes
 * nothing of it.
 */
int krc_json_parse(struct krc_json **root, struct krc_bytes text, krc_error *error) KRC_MUST_USE;

/* Like krc_json_parse, for any number of consecutive values, such as JSON lines.  `*root` becomes
 * an array of the values. */
int krc_json_parse_sequence(struct krc_json **root, struct krc_bytes text,
                            krc_error *error) KRC_MUST_USE;

/*
 * Parses up to the first syntax error, for responses that are only searched for a few members.  The
 * value that contains the error counts as null, or lacks its later entries.
 */
int krc_json_parse_prefix(struct krc_json **root, struct krc_bytes text,
                          krc_error *error) KRC_MUST_USE;

/* Frees a tree, and overwrites its strings, which may be secrets.  `root` may be NULL. */
void krc_json_free(struct krc_json *root);

/* The following functions accept NULL and values of another type, and then return NULL or -1. */

/* Returns the first member with this name. */
const struct krc_json *krc_json_member(const struct krc_json *object, const char *name);

/* Returns the value of an integer from 0 to `max`; -1 for any other number, even 1.0 or 1e3. */
int64_t krc_json_natural(const struct krc_json *number, int64_t max);

static inline bool krc_json_is(const struct krc_json *value, enum krc_json_type type)
{
    return value != NULL && value->type == type;
}

static inline const struct krc_json *krc_json_items(const struct krc_json *array)
{
    return krc_json_is(array, KRC_JSON_ARRAY) ? array->first : NULL;
}

static inline const char *krc_json_text(const struct krc_json *string)
{
    return krc_json_is(string, KRC_JSON_STRING) ? string->text : NULL;
}

static inline const char *krc_json_text_of(const struct krc_json *object, const char *name)
{
    return krc_json_text(krc_json_member(object, name));
}

static inline int64_t krc_json_natural_of(const struct krc_json *object, const char *name,
                                          int64_t max)
{
    return krc_json_natural(krc_json_member(object, name), max);
}

/*
 * Returns the byte offset of a member's name in the text, like `at`.  The name must not be NULL,
 * because the offset is stored just before it.
 */
static inline uint32_t krc_json_name_at(const struct krc_json *member)
{
    uint32_t at;
    memcpy(&at, member->name - sizeof at, sizeof at);
    return at;
}

/* All bytes of a string that krc_json_member has found, also if it contains \u0000.  They are stored
 * after its name. */
static inline struct krc_bytes krc_json_member_bytes(const struct krc_json *string)
{
    return (struct krc_bytes){(const uint8_t *)string->name + strlen(string->name) + 1,
                              string->count};
}

#endif
