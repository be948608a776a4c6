/* Reads the text of a schema file, and checks its encoding. */
#include "output/decode/schema_text.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/text.h"
#include "consumer/config/config.h"

static bool is_description(const char *name)
{
    return strcmp(name, "doc") == 0 || strcmp(name, "description") == 0 ||
           strcmp(name, "title") == 0 || strcmp(name, "$comment") == 0;
}

/* Returns the line of the first name or string that is not UTF-8, or 0. */
static unsigned line_not_utf8(const struct krc_json *value)
{
    const char *name = value->name != NULL ? value->name : "";
    bool counts = value->type == KRC_JSON_STRING && value->text != NULL && !is_description(name);
    unsigned line = !krc_is_utf8(name) || (counts && !krc_is_utf8(value->text)) ? value->line : 0;
    for (const struct krc_json *it = value->first; line == 0 && it != NULL; it = it->next)
        line = line_not_utf8(it);
    return line;
}

int krc_read_schema_text(const char *path, struct krc_buffer *text, krc_error *error)
{
    struct krc_json *root = NULL;
    KRC_TRY(krc_read_text(path, text, error));
    if (krc_is_utf8((const char *)text->data))
        return KRC_OK;
    KRC_TRY(krc_json_parse_prefix(&root, krc_bytes_of((const char *)text->data), error));
    unsigned line = root != NULL ? line_not_utf8(root) : 0;
    krc_json_free(root);
    return line == 0 ? KRC_OK
                     : krc_fail(error, KRC_E_INVALID, "%s: line %u " KRC_NOT_UTF8, path, line);
}
