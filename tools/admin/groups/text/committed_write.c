/*
 * Writes committed offsets as CSV, like kafka-consumer-groups.sh, and as JSON.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "admin/groups/text/cells.h"
#include "admin/committed.h"
#include "admin/groups/text/committed_fields.h"
#include "util/commit_metadata.h"
#include "util/json_string.h"
#include "base/printable.h"
#include "base/topic_partition.h"
#include "base/uuid.h"

/* Quotes the same fields as Kafka's writer does: those longer than this, and those with a character
 * up to the comma (in ASCII).  Also those that krc would read as something else: a beginning like
 * JSON, invisible blanks at an end, or 0, the number of a row or column.  Kafka reads them too. */
#define MAX_QUOTE_CHECK 24

static bool needs_quotes(const char *field)
{
    const char *trimmed = field;
    size_t len = strlen(field), trimmed_len = len;
    krc_trim_blanks(&trimmed, &trimmed_len);
    if (len > MAX_QUOTE_CHECK || *field == '[' || trimmed_len < len || strcmp(field, "0") == 0)
        return true;
    for (; *field != '\0'; field++)
        if ((unsigned char)*field <= ',')
            return true;
    return false;
}

/* Quotes do not stop a spreadsheet from evaluating a cell, and it may trim blanks first. */
static bool is_formula(const char *name)
{
    name += strspn(name, " \n");
    return *name != '\0' && strchr("=+-@\t\r", *name) != NULL;
}

static bool has_formula(const krc_committed_list *list, bool with_group)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; i++)
        if (row->offset >= 0 && ((with_group && is_formula(row->group)) || is_formula(row->topic)))
            return true;
    return false;
}

static void write_quoted(const char *field, bool as_text, FILE *out)
{
    if (!as_text && !needs_quotes(field)) {
        fputs(field, out);
        return;
    }
    fputs(as_text ? "\"'" : "\"", out);
    for (; *field != '\0'; field++) {
        if (*field == '"')
            putc('"', out);
        putc(*field, out);
    }
    putc('"', out);
}

/* Escapes unprintable characters only for a terminal, because files must be readable again. */
static bool write_csv_field(const char *field, bool escapes, bool to_terminal, FILE *out)
{
    bool as_text = escapes && (is_formula(field) || *field == '\'');
    char *printable = to_terminal ? krc_printable_copy(field, strlen(field)) : NULL;
    if (to_terminal && printable == NULL)
        return false;
    write_quoted(to_terminal ? printable : field, as_text, out);
    putc(',', out);
    free(printable);
    return true;
}

/* Such a row could be one without a group, and with a fourth number (committed_csv.c). */
static bool may_seem_shifted(const struct krc_committed *row)
{
    bool is_split =
        row->partition > 0 && row->partition < 1000 && row->offset >= 100 && row->offset < 1000;
    return row->topic[strspn(row->topic, "0123456789")] == '\0' && is_split;
}

/* An apostrophe keeps a name text.  A name may also begin with one, so a header whose names begin
 * with an apostrophe tells the reader to drop it (committed_csv.c). */
bool krc_committed_write_csv(const krc_committed_list *list, bool with_group, bool to_terminal,
                             FILE *out)
{
    const struct krc_committed *row;
    bool escapes = has_formula(list, with_group);
    if (escapes)
        fprintf(out, "%s'topic,partition,offset\n", with_group ? "'group," : "");
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; i++) {
        if (row->offset < 0)
            continue;
        if (with_group && !write_csv_field(row->group, escapes, to_terminal, out))
            return false;
        if ((with_group && may_seem_shifted(row)) || krc_is_total_label(row->topic))
            fprintf(out, "\"%s\",", row->topic);
        else if (!write_csv_field(row->topic, escapes, to_terminal, out))
            return false;
        fprintf(out, "%" PRId32 ",%" PRId64 "\n", row->partition, row->offset);
    }
    putc('\n', out); /* kafka-consumer-groups.sh ends with an empty line */
    return true;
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
    krc_commit_metadata_write_json("metadata", row->metadata == NULL ? "" : row->metadata, out);
    if (!krc_uuid_is_zero(&row->topic_id))
        fprintf(out, ",\"topicId\":\"%s\"", krc_letters_of(&row->topic_id).text);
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
