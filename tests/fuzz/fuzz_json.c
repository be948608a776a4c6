/*
 * JSON: a text that can be copied is a document, and its copy has the same tree; a document is a
 * sequence of one value.
 */
#include <string.h>

#include "base/json.h"
#include "tests/fuzz/fuzz.h"

static bool same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static void compare(const struct krc_json *a, const struct krc_json *b)
{
    for (; a != NULL && b != NULL; a = a->next, b = b->next) {
        must(a->type == b->type && a->count == b->count);
        must(same_text(a->name, b->name) && same_text(a->text, b->text));
        compare(a->first, b->first);
    }
    must(a == b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct krc_bytes text = {data, size};
    struct krc_json *root, *sequence, *prefix, *again = NULL;
    struct krc_buffer copy = {0};
    krc_error error;
    bool is_sequence = fuzz_succeeded(krc_json_parse_sequence(&sequence, text, &error), &error);
    must(krc_json_parse_prefix(&prefix, text, &error) == KRC_OK);
    if (fuzz_succeeded(krc_json_parse(&root, text, &error), &error)) {
        must(is_sequence);
        compare(root, prefix);
        compare(root, krc_json_items(sequence));
    }
    if (krc_json_copy(&copy, text, &error) == 1) {
        must(krc_json_parse(&again, (struct krc_bytes){copy.data, copy.len}, &error) == KRC_OK);
        compare(root, again);
    }
    krc_buffer_free(&copy);
    krc_json_free(again);
    krc_json_free(sequence);
    krc_json_free(prefix);
    krc_json_free(root);
    return 0;
}
