/*
 * Writes committed offsets as CSV, like kafka-consumer-groups.sh, and as JSON.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <krc-tools.h>

#include "base/base64.h"
#include "base/bytes.h"
#include "base/printable.h"
#include "base/topic_partition.h"
#include "base/utf8.h"
#include "base/uuid.h"

/* Quotes the same fields as Kafka's writer does: those longer than this, and those with a character
 * up to the comma (in ASCII).  Also those that begin with '[', which could look like JSON, or with
 * a byte order mark, which a reader would drop; Kafka reads them too. */
#define MAX_QUOTE_CHECK 24

static bool needs_quotes(const char *field)
{
    size_t len = strlen(field);
    if (len > MAX_QUOTE_CHECK || *field == '[' || krc_utf8_mark(field, len) > 0)
        return true;
    for (; *field != '\0'; field++)
        if ((unsigned char)*field <= ',')
            return true;
    return false;
}

static void write_quoted(const char *field, FILE *out)
{
    if (!needs_quotes(field)) {
        fputs(field, out);
        return;
    }
    putc('"', out);
    for (; *field != '\0'; field++) {
        if (*field == '"')
            putc('"', out);
        putc(*field, out);
    }
    putc('"', out);
}

/* Escapes unprintable characters only for a terminal, because files must be readable again. */
static void write_csv_field(const char *field, bool to_terminal, FILE *out)
{
    char *printable = to_terminal ? krc_printable_copy(field, strlen(field)) : NULL;
    if (!to_terminal || printable != NULL)
        write_quoted(printable == NULL ? field : printable, out);
    free(printable);
}

void krc_committed_write_csv(const krc_committed_list *list, bool with_group, FILE *out)
{
    const struct krc_committed *row;
    bool to_terminal = isatty(fileno(out));
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; i++) {
        if (row->offset < 0)
            continue;
        if (with_group) {
            write_csv_field(row->group, to_terminal, out);
            putc(',', out);
        }
        write_csv_field(row->topic, to_terminal, out);
        fprintf(out, ",%" PRId32 ",%" PRId64 "\n", row->partition, row->offset);
    }
    putc('\n', out); /* kafka-consumer-groups.sh ends with an empty line */
}

/* Writes a character as \uXXXX; above U+FFFF as a surrogate pair. */
static void write_escaped(uint32_t character, FILE *out)
{
    if (character < 0x10000)
        fprintf(out, "\\u%04" PRIx32, character);
    else
        fprintf(out, "\\u%04" PRIx32 "\\u%04" PRIx32, 0xd800 + ((character - 0x10000) >> 10),
                0xdc00 + (character & 0x3ff));
}

/* Writes the next character and returns its length. */
static size_t write_character(const char *text, size_t left, FILE *out)
{
    const uint8_t *p = (const uint8_t *)text;
    size_t visible = krc_printable_character(text, left);
    size_t len = visible > 0 ? visible : *p < 0x80 ? 1 : krc_utf8_sequence(p, left);
    if (*text == '"' || *text == '\\')
        fprintf(out, "\\%c", *text);
    else if (visible > 0)
        fwrite(text, 1, len, out);
    else
        write_escaped(len > 0 ? krc_utf8_decode(p, len) : 0xfffd, out);
    return len > 0 ? len : 1;
}

void krc_write_json_string(const char *text, FILE *out)
{
    putc('"', out);
    for (size_t left = strlen(text), n; left > 0; text += n, left -= n)
        n = write_character(text, left, out);
    putc('"', out);
}

static bool is_utf8(const char *text)
{
    for (size_t left = strlen(text), n; left > 0; text += n, left -= n) {
        n = (unsigned char)*text < 0x80 ? 1 : krc_utf8_sequence((const uint8_t *)text, left);
        if (n == 0)
            return false;
    }
    return true;
}

static void write_base64(const char *text, FILE *out)
{
    struct krc_bytes bytes = krc_bytes_of(text);
    for (uint8_t letters[4]; bytes.len > 0;) {
        struct krc_bytes some = {bytes.data, bytes.len < 3 ? bytes.len : 3};
        krc_base64_encode(letters, some);
        fwrite(letters, 1, sizeof letters, out);
        bytes.data += some.len;
        bytes.len -= some.len;
    }
}

void krc_write_json_text(const char *name, const char *text, FILE *out)
{
    bool is_plain = text == NULL || is_utf8(text);
    fprintf(out, is_plain ? "\"%s\":" : "\"%sBase64\":\"", name);
    if (text == NULL) {
        fputs("null", out);
    } else if (is_plain) {
        krc_write_json_string(text, out);
    } else {
        write_base64(text, out);
        putc('"', out);
    }
}

static void write_json_row(const struct krc_committed *row, FILE *out)
{
    putc('{', out);
    krc_write_json_text("group", row->group, out);
    putc(',', out);
    krc_write_json_text("topic", row->topic, out);
    fprintf(out, ",\"partition\":%" PRId32 ",\"offset\":%" PRId64, row->partition, row->offset);
    if (row->leader_epoch >= 0)
        fprintf(out, ",\"leaderEpoch\":%" PRId32, row->leader_epoch);
    else
        fputs(",\"leaderEpoch\":null", out);
    putc(',', out);
    krc_write_json_text("metadata", row->metadata == NULL ? "" : row->metadata, out);
    if (!krc_uuid_is_zero(&row->topic_id)) {
        char id[KRC_UUID_LETTERS + 1];
        krc_uuid_format(&row->topic_id, id);
        fprintf(out, ",\"topicId\":\"%s\"", id);
    }
    if (row->is_pending)
        fputs(",\"pending\":true", out);
    if (row->range == KRC_BELOW_START || row->range == KRC_BEYOND_END) {
        putc(',', out);
        krc_write_json_text("range", krc_range_name(row->range), out);
    }
    putc('}', out);
}

void krc_committed_write_json(const krc_committed_list *list, FILE *out)
{
    const struct krc_committed *row;
    const char *before = "\n";
    putc('[', out);
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; i++) {
        if (row->offset < 0)
            continue;
        fputs(before, out);
        write_json_row(row, out);
        before = ",\n";
    }
    fputs("\n]\n", out);
}
