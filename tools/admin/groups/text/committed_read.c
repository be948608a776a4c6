/*
 * Reads a file of committed offsets: finds out its encoding, and whether it is JSON or a table.
 */
#include <stdlib.h>

#include "admin/groups/text/committed_csv.h"
#include "admin/groups/text/committed_json.h"
#include "base/text.h"
#include "util/cleanup.h"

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

/* A version such as "v1", and then JSON. */
static bool is_checkpoint_file(struct krc_bytes text)
{
    size_t v = text.data[0] == '\0', json = skip_blanks(text, v + 2);
    return json < text.len && text.data[v] == 'v' && text.data[json - 1] == '\n' &&
           text.data[json] == '{';
}

static bool is_fenced_json(struct krc_bytes text)
{
    const uint8_t *end = memchr(text.data, '\n', text.len);
    return end != NULL && text.data[0] == '`' &&
           looks_like_json((struct krc_bytes){end, text.len - (size_t)(end - text.data)});
}

/* A brace may also begin a group's name, so JSON such as {orders: ...} is tried second. */
static int read_json_or_table(struct krc_offsets_file *in)
{
    if (looks_like_json(in->text))
        return krc_committed_read_json(in, in->text);
    int rc = krc_committed_read_csv(in, in->text);
    if (rc != KRC_E_INVALID || in->mentions > 0)
        return rc;
    if (is_fenced_json(in->text))
        return krc_fail(in->error, rc, "line 1: remove the lines with ``` around the JSON");
    return in->text.data[0] == '{' ? krc_committed_read_json(in, in->text) : rc;
}

static int stop_at_named_group(void *arg, const struct krc_mention *mention, krc_error *error)
{
    struct krc_offsets_file *in = arg;
    in->has_group = mention->row.group != NULL && strcmp(mention->row.group, in->group) == 0;
    return in->has_group ? krc_fail(error, KRC_E_INTERRUPTED, "the group is found") : KRC_OK;
}

/* Sets `has_group` in a first pass.  The second one reports what is wrong with the text. */
static int look_for_named_group(struct krc_offsets_file *in)
{
    krc_error error = {0};
    struct krc_offsets_file pass = {.text = in->text,
                                    .list = krc_committed_list_new(),
                                    .groups = KRC_GROUPS_UNKNOWN,
                                    .mentioned = stop_at_named_group,
                                    .arg = in,
                                    .error = &error};
    int rc = pass.list == NULL ? KRC_E_NOMEM : read_json_or_table(&pass);
    krc_committed_list_free(pass.list);
    return rc == KRC_E_NOMEM ? krc_fail_nomem(in->error, in->text.len) : KRC_OK;
}

int krc_offsets_file_read(struct krc_offsets_file *in, struct krc_buffer *file)
{
    KRC_TRY(krc_text_to_utf8(file, in->error));
    struct krc_bytes text = in->text = (struct krc_bytes){file->data, file->len};
    if (text.len == 0)
        return KRC_OK;
    if (is_workbook(text))
        return krc_fail(in->error, KRC_E_INVALID,
                        "this is a workbook or an archive, not text: save the sheet as CSV");
    KRC_TRY(krc_text_refuse_nul(file, in->error));
    if (is_checkpoint_file(text))
        return krc_fail(in->error, KRC_E_INVALID,
                        "this is one file of a Spark checkpoint: name the checkpoint's directory");
    if (in->group != NULL)
        KRC_TRY(look_for_named_group(in));
    int rc = read_json_or_table(in);
    free(in->named);
    in->named = NULL;
    return rc;
}

static int refuse_log_end(void *arg, const struct krc_mention *mention, krc_error *error)
{
    (void)arg;
    if (mention->row.offset >= 0 || mention->row.offset == KRC_NO_OFFSET)
        return KRC_OK;
    return krc_fail(
        error, KRC_E_INVALID,
        "line %zu, column %zu: %d stands for an end of the log (earliest or latest), which krc "
        "must look up: read the file with a handle that has a cluster or a log directory",
        mention->line, mention->column, (int)mention->row.offset);
}

static int parse_text(struct krc_offsets_file in, const char *text, size_t len, krc_error *error)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer file = {0};
    in.mentioned = refuse_log_end;
    in.error = error;
    KRC_TRY(krc_buffer_append(&file, text, len, error));
    return krc_offsets_file_read(&in, &file);
}

int krc_committed_parse(krc_committed_list *list, const char *text, size_t len, const char *group,
                        krc_error *error)
{
    return parse_text((struct krc_offsets_file){.list = list, .group = group}, text, len, error);
}

int krc_committed_from_saved(krc_committed_list **list, const char *text, size_t len,
                             krc_error *error)
{
    if ((*list = krc_committed_list_new()) == NULL)
        return krc_fail_nomem(error, sizeof **list);
    return parse_text((struct krc_offsets_file){.list = *list, .is_saved = true}, text, len, error);
}
