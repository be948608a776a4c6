/*
 * Parses JSON.  A recursive descent checks a text, and on the way either copies it or builds its
 * tree.  A document is read twice: first to check it and count its values, then to fill their
 * memory.
 */
#include "base/json.h"

#include <errno.h>

#include "base/bytes.h"
#include "base/system.h"
#include "base/utf8.h"

enum { DEPTH_MAX = 500 };

struct reader {
    const uint8_t *at, *end, *line_start, *first;
    uint32_t line, depth;
    bool is_lenient;
    const char *fault; /* what is wrong at `at` */

    uint8_t *copy;           /* where to copy the next tokens, or NULL to copy nothing */
    const uint8_t *uncopied; /* the first token that is not copied yet */

    size_t count, names;     /* how many values and member names were read */
    struct krc_json *values; /* NULL: no tree is built */
    char *strings;           /* where the tree's next text goes */
};

/* The memory of a parsed document: its values in the order of the text, followed by their
 * strings. */
struct tree {
    size_t size;
    struct krc_json values[];
};

/* ---- Tokens --------------------------------------------------------------------------------- */

/* The next byte; 0 at the end. */
static uint8_t peek(const struct reader *r)
{
    return r->at < r->end ? *r->at : 0;
}

static bool take(struct reader *r, uint8_t c)
{
    bool is_next = peek(r) == c;
    r->at += is_next;
    return is_next;
}

static bool take_word(struct reader *r, const char *word)
{
    size_t len = strlen(word);
    bool is_next = (size_t)(r->end - r->at) >= len && memcmp(r->at, word, len) == 0;
    r->at += is_next ? len : 0;
    return is_next;
}

static bool refuse(struct reader *r, const char *fault)
{
    r->fault = r->at < r->end ? fault : "the text ends too early";
    return false;
}

static void copy_tokens(struct reader *r)
{
    if (r->copy == NULL)
        return;
    memcpy(r->copy, r->uncopied, (size_t)(r->at - r->uncopied));
    r->copy += r->at - r->uncopied;
}

/* Returns the end of the white space or comment at the reader's position, or NULL if neither begins
 * at this position. */
static const uint8_t *end_of_blank(const struct reader *r)
{
    size_t left = (size_t)(r->end - r->at);
    uint8_t c = peek(r);
    if (c == ' ' || c == '\n' || c == '\t' || c == '\r')
        return r->at + 1;
    if (!r->is_lenient || left < 2 || c != '/')
        return NULL;
    const uint8_t *last = r->at[1] == '*' ? memmem(r->at + 2, left - 2, "*/", 2) : NULL;
    if (r->at[1] != '/')
        return last != NULL ? last + 2 : NULL;
    last = memchr(r->at, '\n', left);
    return last != NULL ? last : r->end;
}

static void skip_all_blanks(struct reader *r)
{
    copy_tokens(r);
    for (const uint8_t *end; (end = end_of_blank(r)) != NULL;)
        while (r->at < end)
            if (*r->at++ == '\n') {
                r->line++;
                r->line_start = r->at;
            }
    r->uncopied = r->at;
}

static inline void skip_blanks(struct reader *r)
{
    if (peek(r) <= ' ' || peek(r) == '/')
        skip_all_blanks(r);
}

static bool take_digits(struct reader *r)
{
    const uint8_t *first = r->at;
    while (peek(r) >= '0' && peek(r) <= '9')
        r->at++;
    return r->at > first || refuse(r, "expected a digit");
}

static bool take_number(struct reader *r)
{
    (void)take(r, '-');
    if ((!take(r, '0') && !take_digits(r)) || (take(r, '.') && !take_digits(r)))
        return false;
    if (!take(r, 'e') && !take(r, 'E'))
        return true;
    (void)(take(r, '+') || take(r, '-'));
    return take_digits(r);
}

/* Consumes the escape at the reader's position.  Returns its character, or -1 if it is invalid. */
static int32_t take_escape(struct reader *r)
{
    static const char names[] = "\"\\/bfnrt'", letters[] = "\"\\/\b\f\n\r\t'";
    uint32_t character;
    size_t left = (size_t)(r->end - r->at);
    size_t len = krc_utf16_unescape((const char *)r->at, left, &character);
    const char *name = left < 2 ? NULL : memchr(names, r->at[1], r->is_lenient ? 9 : 8);
    r->at += name != NULL ? 2 : len;
    return name != NULL ? letters[name - names] : len > 0 ? (int32_t)character : -1;
}

static bool is_quote(const struct reader *r)
{
    return peek(r) == '"' || (r->is_lenient && peek(r) == '\'');
}

static bool take_string(struct reader *r)
{
    for (uint8_t quote = *r->at++; !take(r, quote);) {
        const uint8_t *p = r->at;
        while (p < r->end && *p >= ' ' && *p < 0x80 && *p != quote && *p != '\\')
            p++;
        r->at = p;
        if (peek(r) < ' ')
            return refuse(r, "a string is not closed, or has a control character");
        if (*p == '\\' && take_escape(r) < 0)
            return refuse(r, "invalid escape in a string");
        if (*p >= 0x80)
            r->at += r->is_lenient ? 1 : krc_utf8_sequence(p, (size_t)(r->end - p));
        if (r->at == p && *p != quote)
            return refuse(r, "a string is not UTF-8");
    }
    return true;
}

static bool take_name(struct reader *r)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_$";
    const uint8_t *first = r->at;
    if (is_quote(r))
        return take_string(r);
    while (r->is_lenient && memchr(letters, peek(r), sizeof letters - 1) != NULL)
        r->at++;
    return r->at > first || refuse(r, "expected the name of a member");
}

/* ---- Values --------------------------------------------------------------------------------- */

/*
 * Stores the text of the token that was just taken.  Its NUL uses the space reserved for the byte
 * after the token.
 */
static const char *keep_text(struct reader *r, const uint8_t *token)
{
    struct reader in = {.at = token, .end = r->at, .is_lenient = true};
    char *text = r->strings, *out = text;
    if (is_quote(&in)) {
        in.at++;
        in.end--;
    }
    while (in.at < in.end)
        if (*in.at == '\\')
            out += krc_utf8_encode(out, (uint32_t)take_escape(&in));
        else
            *out++ = (char)*in.at++;
    *out = '\0';
    r->strings = out + 1;
    return text + strlen(text) == out ? text : NULL;
}

static const char *keep_name(struct reader *r, const uint8_t *token)
{
    uint32_t at = (uint32_t)(token - r->first);
    memcpy(r->strings, &at, sizeof at);
    r->strings += sizeof at;
    return keep_text(r, token);
}

static struct krc_json *add_value(struct reader *r)
{
    r->count++;
    return r->values != NULL ? &r->values[r->count - 1] : NULL;
}

static bool take_value(struct reader *r, struct krc_json *value);

/* Parses an array item, or an object member with its name.  `*last` is the previous entry. */
static bool take_entry(struct reader *r, bool has_name, struct krc_json *parent,
                       struct krc_json **last)
{
    struct krc_json *value = add_value(r);
    const uint8_t *name = r->at;
    if (has_name && !take_name(r))
        return false;
    r->names += has_name;
    if (value != NULL) {
        value->name = has_name ? keep_name(r, name) : NULL;
        *(parent->count++ == 0 ? &parent->first : &(*last)->next) = value;
        *last = value;
    }
    skip_blanks(r);
    if (has_name && !take(r, ':'))
        return refuse(r, "expected a colon");
    return take_value(r, value);
}

/* Parses the entries of an array or object, after its opening bracket. */
static bool take_entries(struct reader *r, uint8_t close, struct krc_json *parent)
{
    struct krc_json *last = NULL;
    bool may_close = true;
    if (++r->depth > DEPTH_MAX)
        return refuse(r, "nested too deeply");
    if (parent != NULL) /* set the type now, in case the text is incomplete */
        parent->type = close == '}' ? KRC_JSON_OBJECT : KRC_JSON_ARRAY;
    do {
        skip_blanks(r);
        if (may_close && peek(r) == close)
            break;
        if (!take_entry(r, close == '}', parent, &last))
            return false;
        may_close = r->is_lenient;
    } while (take(r, ','));
    r->depth--;
    return take(r, close) || refuse(r, close == '}' ? "expected , or }" : "expected , or ]");
}

/* Parses a value.  Returns its type, or -1 if it is invalid. */
static int take_token(struct reader *r, struct krc_json *value)
{
    if (is_quote(r))
        return take_string(r) ? KRC_JSON_STRING : -1;
    if (r->is_lenient &&
        (take_word(r, "NaN") || take_word(r, "Infinity") || take_word(r, "-Infinity")))
        return KRC_JSON_NUMBER;
    if (peek(r) == '-' || (peek(r) >= '0' && peek(r) <= '9'))
        return take_number(r) ? KRC_JSON_NUMBER : -1;
    if (take(r, '{'))
        return take_entries(r, '}', value) ? KRC_JSON_OBJECT : -1;
    if (take(r, '['))
        return take_entries(r, ']', value) ? KRC_JSON_ARRAY : -1;
    if (take_word(r, "null"))
        return KRC_JSON_NULL;
    if (take_word(r, "true"))
        return KRC_JSON_TRUE;
    return take_word(r, "false") || refuse(r, "expected a value") ? KRC_JSON_FALSE : -1;
}

/* Parses a value and the whitespace around it.  `value` is NULL unless a tree is built. */
static bool take_value(struct reader *r, struct krc_json *value)
{
    skip_blanks(r);
    const uint8_t *token = r->at;
    if (value != NULL) {
        value->at = (uint32_t)(token - r->first);
        value->line = r->line;
        value->column = (uint32_t)(token - r->line_start) + 1;
    }
    int type = take_token(r, value);
    if (type < 0)
        return false;
    if (value != NULL) {
        value->type = (enum krc_json_type)type;
        const char *text = r->strings;
        if (type == KRC_JSON_STRING || type == KRC_JSON_NUMBER)
            value->text = keep_text(r, token);
        if (type == KRC_JSON_STRING)
            value->count = (uint32_t)(r->strings - text - 1);
    }
    skip_blanks(r);
    return true;
}

/* ---- Texts ---------------------------------------------------------------------------------- */

static bool take_single(struct reader *r)
{
    return take_value(r, add_value(r)) && (r->at == r->end || refuse(r, "text after the value"));
}

static bool take_prefix(struct reader *r)
{
    (void)take_value(r, add_value(r));
    return true;
}

static bool take_sequence(struct reader *r)
{
    struct krc_json *array = add_value(r), *last = NULL;
    if (array != NULL)
        *array = (struct krc_json){.type = KRC_JSON_ARRAY, .line = 1, .column = 1};
    for (skip_blanks(r); r->at < r->end; skip_blanks(r)) {
        if (!take_entry(r, false, array, &last))
            return false;
        (void)take(r, ',');
    }
    return true;
}

int krc_json_copy(struct krc_buffer *out, struct krc_bytes text, krc_error *error)
{
    if (text.len == 0)
        return 0;
    KRC_TRY(krc_buffer_reserve(out, out->len + text.len, error));
    struct reader r = {.at = text.data,
                       .end = text.data + text.len,
                       .copy = out->data + out->len,
                       .uncopied = text.data};
    if (!take_single(&r))
        return 0;
    copy_tokens(&r);
    out->len = (size_t)(r.copy - out->data);
    return 1;
}

static int parse(struct krc_json **root, struct krc_bytes text, bool (*take_text)(struct reader *),
                 krc_error *error)
{
    struct krc_cursor all = krc_cursor(text.len > 0 ? (const void *)text.data : "", text.len);
    const uint8_t *first = all.p + krc_utf8_mark((const char *)all.p, text.len);
    struct reader check = {first, all.end, first, first, .line = 1, .is_lenient = true},
                  build = check;
    *root = NULL;
    if (!take_text(&check))
        return krc_fail(error, KRC_E_CORRUPT, "not valid JSON at line %u, column %zu: %s",
                        (unsigned)check.line, (size_t)(check.at - check.line_start) + 1,
                        check.fault);
    /* Values in a sequence need no separator, so each may need an extra byte for its NUL. */
    uint64_t size = sizeof(struct tree) + (uint64_t)check.count * (sizeof **root + 1) +
                    (uint64_t)check.names * sizeof(uint32_t) + text.len;
    struct tree *tree = size <= SIZE_MAX / 2 ? calloc(1, (size_t)size) : NULL;
    if (tree == NULL)
        return krc_fail_nomem(error, (size_t)size);
    tree->size = (size_t)size;
    *root = build.values = tree->values;
    build.strings = (char *)&tree->values[check.count];
    (void)take_text(&build);
    return KRC_OK;
}

int krc_json_parse(struct krc_json **root, struct krc_bytes text, krc_error *error)
{
    return parse(root, text, take_single, error);
}

int krc_json_parse_sequence(struct krc_json **root, struct krc_bytes text, krc_error *error)
{
    return parse(root, text, take_sequence, error);
}

int krc_json_parse_prefix(struct krc_json **root, struct krc_bytes text, krc_error *error)
{
    return parse(root, text, take_prefix, error);
}

void krc_json_free(struct krc_json *root)
{
    if (root == NULL)
        return;
    struct tree *tree = (struct tree *)(void *)((char *)root - offsetof(struct tree, values));
    krc_wipe(tree, tree->size);
    free(tree);
}

const struct krc_json *krc_json_member(const struct krc_json *object, const char *name)
{
    const struct krc_json *member = krc_json_is(object, KRC_JSON_OBJECT) ? object->first : NULL;
    while (member != NULL && (member->name == NULL || strcmp(member->name, name) != 0))
        member = member->next;
    return member;
}

int64_t krc_json_natural(const struct krc_json *number, int64_t max)
{
    char *end;
    if (!krc_json_is(number, KRC_JSON_NUMBER))
        return -1;
    errno = 0;
    long long value = strtoll(number->text, &end, 10);
    return *end == '\0' && errno == 0 && value >= 0 && value <= max ? value : -1;
}
