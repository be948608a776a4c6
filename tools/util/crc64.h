/*
 * The checksum of an archive's files: CRC-64/XZ (ECMA-182, reflected).  Its value is all its state,
 * so a later run continues it without reading the file again.
 */
#ifndef KRC_UTIL_CRC64_H
#define KRC_UTIL_CRC64_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Computes a CRC-64.  Pass 0 as the initial value, or the previous result to continue. */
uint64_t krc_crc64(uint64_t crc, const void *data, size_t len);

/* An optional checksum.  A zeroed struct means that there is no checksum. */
struct krc_checksum {
    bool is_known;
    uint64_t value;
};

/* A checksum in its stored form: 16 hexadecimal digits in lower case, or "" for no checksum. */
struct krc_checksum_text {
    char text[17];
};
struct krc_checksum_text krc_checksum_text(struct krc_checksum checksum);

/* Parses a stored checksum; NULL means no checksum.  Returns false if the text is malformed. */
bool krc_checksum_parse(const char *text, struct krc_checksum *checksum);

#endif
