/*
 * Validates UTF-8 in blocks of 16 bytes.
 *
 * Whether a byte is allowed depends only on the three bytes before it (Unicode 15, table 3-7), so a
 * block needs no decoding.  Only the edges of a text and an invalid block are read by characters.
 */
#include "util/utf8_check.h"

#include "base/utf8.h"
#include "util/lanes.h"

enum { LOOK_BACK = 3 };

static inline bool is_ascii_block(const uint8_t *p)
{
    return krc_bits_of((krc_byte_lanes)(krc_lanes_at(p) >= 0x80)) == 0;
}

/* The last character may continue after the block. */
static inline bool is_valid_block(const uint8_t *p)
{
    krc_byte_lanes byte = krc_lanes_at(p), previous = krc_lanes_at(p - 1);
    krc_byte_lanes must_continue =
        (krc_byte_lanes)((previous >= 0xc0) | (krc_lanes_at(p - 2) >= 0xe0) |
                         (krc_lanes_at(p - 3) >= 0xf0));
    krc_byte_lanes continues = (krc_byte_lanes)((byte & 0xc0) == 0x80);
    krc_byte_lanes is_overlong =
        (krc_byte_lanes)(((byte & 0xfe) == 0xc0) | ((previous == 0xe0) & (byte <= 0x9f)) |
                         ((previous == 0xf0) & (byte <= 0x8f)));
    krc_byte_lanes is_surrogate = (krc_byte_lanes)((previous == 0xed) & (byte >= 0xa0));
    krc_byte_lanes is_too_large =
        (krc_byte_lanes)((byte >= 0xf5) | ((previous == 0xf4) & (byte >= 0x90)));
    return krc_bits_of((must_continue ^ continues) | is_overlong | is_surrogate | is_too_large) ==
           0;
}

/* These functions begin and end between two characters, and return where they have stopped. */

static inline size_t pass_ascii_blocks(struct krc_bytes text)
{
    size_t at = 0;
    for (; text.len - at >= KRC_LANES; at += KRC_LANES)
        if (!is_ascii_block(text.data + at))
            return at;
    return at > 0 && is_ascii_block(text.data + text.len - KRC_LANES) ? text.len : at;
}

static inline size_t pass_characters(struct krc_bytes text, size_t at, size_t until)
{
    for (size_t len = 1; len > 0 && at < until; at += len)
        len = text.data[at] < 0x80 ? 1 : krc_utf8_sequence(text.data + at, text.len - at);
    return at;
}

/* The last block overlaps the one before it. */
static size_t pass_blocks(struct krc_bytes text, size_t begin)
{
    size_t at = begin, last = text.len - KRC_LANES;
    while (at < last && is_valid_block(text.data + at))
        at += KRC_LANES;
    if (at >= last && is_valid_block(text.data + last))
        at = text.len;
    while (at > begin && (text.data[--at] & 0xc0) == 0x80)
        continue;
    return at;
}

size_t krc_utf8_prefix(struct krc_bytes text)
{
    size_t at = pass_ascii_blocks(text);
    if (at < text.len && text.len >= LOOK_BACK + KRC_LANES) {
        at = pass_characters(text, at, LOOK_BACK);
        at = at >= LOOK_BACK ? pass_blocks(text, at) : at;
    }
    return pass_characters(text, at, text.len);
}
