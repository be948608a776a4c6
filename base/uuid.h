/*
 * Topic ids as text: 22 characters of base64url (RFC 4648, section 5), without padding.
 */
#ifndef KRC_BASE_UUID_H
#define KRC_BASE_UUID_H

#include <krc.h>

enum { KRC_UUID_LETTERS = 22 };

/* Parses a topic id.  Returns false if it is invalid. */
bool krc_uuid_parse(const char letters[KRC_UUID_LETTERS], struct krc_uuid *id);

/* Formats a topic id, followed by a NUL. */
void krc_uuid_format(const struct krc_uuid *id, char text[KRC_UUID_LETTERS + 1]);

struct krc_uuid_letters {
    char text[KRC_UUID_LETTERS + 1];
};

/* Like krc_uuid_format, for use within an expression. */
static inline struct krc_uuid_letters krc_letters_of(const struct krc_uuid *id)
{
    struct krc_uuid_letters letters;
    krc_uuid_format(id, letters.text);
    return letters;
}

#endif
