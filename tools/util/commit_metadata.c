/*
 * Converts the metadata of a commit to a C string and back.  A text is a sequence of pieces with an
 * escaped NUL between them.
 */
#include "util/commit_metadata.h"

#include <string.h>

#include "util/json_string.h"
#include "base/text.h"

#define ESCAPED_NUL "\xc0\x80"

/* Returns the text up to the next escaped NUL.  Sets `*rest` to NULL after the last piece. */
static struct krc_bytes take_piece(const char **rest)
{
    const char *piece = *rest, *nul = strstr(piece, ESCAPED_NUL);
    *rest = nul == NULL ? NULL : nul + strlen(ESCAPED_NUL);
    return (struct krc_bytes){(const uint8_t *)piece,
                              nul == NULL ? strlen(piece) : (size_t)(nul - piece)};
}

char *krc_commit_metadata_text(struct krc_arena *arena, struct krc_bytes bytes)
{
    size_t size = bytes.len + 1;
    for (size_t i = 0; i < bytes.len; i++)
        size += bytes.data[i] == 0;
    char *text = krc_arena_take(arena, size), *at = text;
    for (size_t i = 0; text != NULL && i < bytes.len; i++)
        if (bytes.data[i] == 0)
            at = stpcpy(at, ESCAPED_NUL);
        else
            *at++ = (char)bytes.data[i];
    return text;
}

struct krc_bytes krc_commit_metadata_bytes(struct krc_arena *arena, const char *text)
{
    uint8_t *bytes = krc_arena_take(arena, strlen(text) + 1); /* the arena zeroes the memory */
    size_t len = 0;
    while (bytes != NULL && text != NULL) {
        struct krc_bytes piece = take_piece(&text);
        memcpy(bytes + len, piece.data, piece.len);
        len += piece.len + (text != NULL);
    }
    return (struct krc_bytes){bytes, len};
}

static bool has_valid_pieces(const char *text)
{
    while (text != NULL) {
        struct krc_bytes piece = take_piece(&text);
        if (krc_text_valid_length(piece.data, piece.len) < piece.len)
            return false;
    }
    return true;
}

void krc_commit_metadata_write_json(const char *name, const char *text, FILE *out)
{
    if (text == NULL || !has_valid_pieces(text)) {
        krc_write_json_text(name, text, out);
        return;
    }
    fprintf(out, "\"%s\":\"", name);
    while (text != NULL) {
        krc_write_json_characters(take_piece(&text), out);
        fputs(text != NULL ? "\\u0000" : "\"", out);
    }
}
