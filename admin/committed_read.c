/*
 * Reads a file of committed offsets: finds out its encoding, and whether it is JSON or a table.
 */
#include <stdlib.h>

#include "admin/committed_csv.h"
#include "admin/committed_json.h"
#include "base/text.h"

static size_t skip_blanks(struct krc_bytes text, size_t i)
{
    while (i < text.len && strchr(" \t\r\n", text.data[i]) != NULL && text.data[i] != '\0')
        i++;
    return i;
}

static size_t skip_comments(struct krc_bytes text)
{
    size_t i = skip_blanks(text, 0);
    while (text.len - i >= 2 && memcmp(text.data + i, "//", 2) == 0) {
        const uint8_t *end = memchr(text.data + i, '\n', text.len - i);
        i = end == NULL ? text.len : skip_blanks(text, (size_t)(end - text.data));
    }
    return i;
}

/* No table begins like this: '[' and then '{' or ']', or '{' and then a quote. */
static bool looks_like_json(struct krc_bytes text)
{
    size_t first = skip_comments(text), second = skip_blanks(text, first + 1);
    if (second >= text.len)
        return false;
    uint8_t next = text.data[second];
    return text.data[first] == '[' ? next == '{' || next == ']'
                                   : text.data[first] == '{' && (next == '"' || next == '\'');
}

/* The ZIP archive of .xlsx and .ods, or the compound file of .xls. */
static bool is_workbook(struct krc_bytes text)
{
    return text.len >= 4 &&
           (memcmp(text.data, "PK\3\4", 4) == 0 || memcmp(text.data, "\xd0\xcf\x11\xe0", 4) == 0);
}

static int read_file(struct krc_offsets_file *in, struct krc_buffer *file)
{
    KRC_TRY(krc_text_to_utf8(file, in->error));
    struct krc_bytes text = {file->data, file->len};
    if (text.len == 0)
        return KRC_OK;
    if (is_workbook(text))
        return krc_fail(in->error, KRC_E_INVALID,
                        "this is a workbook or an archive, not text: save the sheet as CSV");
    return looks_like_json(text) ? krc_committed_read_json(in, text)
                                 : krc_committed_read_csv(in, text);
}

int krc_committed_parse(krc_committed_list *list, const char *text, size_t len, const char *group,
                        krc_error *error)
{
    struct krc_offsets_file in = {.list = list, .group = group, .error = error};
    struct krc_buffer file = {0};
    int rc = krc_buffer_append(&file, text, len, error);
    if (rc >= 0)
        rc = read_file(&in, &file);
    krc_buffer_free(&file);
    free(in.named);
    return rc;
}
