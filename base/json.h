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
    unsigned type : 3;                   /* enum krc_json_type */
    unsigned line : 29;                  /* where the value begins, from 1... */
    uint32_t column;                     /* ...in bytes */
    uint32_t at;                         /* its byte offset, not counting a byte order mark */
    uint32_t count;                      /* of items or members; of a string's bytes */
    const char *name;                    /* of a member of an object */
    const char *text;                    /* of a string, unescaped; of a number, as it is written */
    const struct krc_json *first, *next; /* its first item or member; its next sibling */
};

/* Appends a text without the blanks between its tokens.  1: done; 0: it is not valid JSON, and
 * nothing was appended. */
int krc_json_copy(struct krc_buffer *out, struct krc_bytes text, krc_error *error) KRC_MUST_USE;

/*
 * Parses a document into a tree, which does not refer to `text`.  After an error `*root` is NULL.
 * KRC_E_CORRUPT: the message says at which line and column the text is not valid, and quotes
 * nothing of it.
 */
int krc_json_parse(struct krc_json **root, struct krc_bytes text, krc_error *error) KRC_MUST_USE;

/* The same for any number of values, such as JSON lines.  `*root` is an array of them. */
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
