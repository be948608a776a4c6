/*
 * Removes the dropped members from JSON.  All other bytes stay as they are.
 *
 * The text is copied, and then closed up in place.  It is checked strictly, because in invalid JSON a
 * dropped member could be taken for part of another one.
 */
#include "output/decode/dropping.h"
#include "output/decode/envelope.h"
#include "output/decode/json_syntax.h"
#include "output/decode/json_tokens.h"
#include "util/cleanup.h"

/* Its functions take and return positions as those of json_syntax.h do. */
struct json_dropping {
    struct krc_decoding *d;
    struct krc_dropping *x;
    const uint8_t *last;
    /* The text up to `kept` is done, and its result ends at `end`. */
    const uint8_t *kept;
    uint8_t *end;
};

static void cut_text(struct json_dropping *j, const uint8_t *from, const uint8_t *to)
{
    if (j->end != j->kept)
        memmove(j->end, j->kept, (size_t)(from - j->kept));
    j->end += from - j->kept;
    j->kept = to;
}

static const uint8_t *follow_json(struct json_dropping *j, const uint8_t *p, uint64_t set,
                                  int depth);

/* For a name with an escape or a letter beyond ASCII. */
[[gnu::noinline]] static const uint8_t *enter_rare_name(struct json_dropping *j, const uint8_t *p,
                                                        uint64_t set, uint64_t *entered)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer unescaped = {};
    struct krc_cursor in = {.p = p, .end = krc_json_pass_string(p, j->last)};
    struct krc_bytes name;
    if (in.end == NULL ||
        (j->d->rc = krc_json_take_string(&in, &unescaped, &name, j->d->error)) < 0 || in.failed)
        return NULL;
    *entered = krc_drop_enter(&j->x->cursor, set, name);
    return in.p;
}

/* A dropped member takes the comma before it along, or the next one if no member has been kept yet. */
static const uint8_t *follow_members(struct json_dropping *j, const uint8_t *p, uint64_t set,
                                     int depth)
{
    struct krc_drop_cursor *cursor = &j->x->cursor;
    const uint8_t *const last = j->last, *comma = NULL;
    if (*(p = krc_json_pass_blanks(p + 1)) == '}')
        return krc_json_pass_closing(p, last, '{', depth);
    for (; *p == '"'; p = krc_json_pass_blanks(p + 1)) {
        const uint8_t *start = p;
        uint64_t entered = 0;
        if (*(p = krc_json_pass_ascii(start + 1, last)) == '"')
            entered = krc_drop_enter(cursor, set,
                                     (struct krc_bytes){start + 1, (size_t)(p++ - start - 1)});
        else if ((p = enter_rare_name(j, start, set, &entered)) == NULL)
            return NULL;
        if (*p != ':' && *(p = krc_json_pass_blanks(p)) != ':')
            return NULL;
        bool is_dropped = krc_drop_ending(cursor, entered) != 0;
        p = krc_json_pass_blanks(p + 1);
        p = entered == 0 || is_dropped ? krc_json_pass_value(p, last, depth + 1)
                                       : follow_json(j, p, entered, depth + 1);
        krc_drop_leave(cursor, entered);
        if (p == NULL)
            return NULL;
        bool has_next = *p == ',' || *(p = krc_json_pass_blanks(p)) == ',';
        if (is_dropped)
            cut_text(j, comma != NULL ? comma : start, p + (comma == NULL && has_next));
        if (!has_next)
            return krc_json_pass_closing(p, last, '{', depth);
        if (comma != NULL || !is_dropped)
            comma = p;
    }
    return NULL;
}

static const uint8_t *follow_json(struct json_dropping *j, const uint8_t *p, uint64_t set,
                                  int depth)
{
    if ((*p != '{' && *p != '[') || depth >= KRC_VALUE_DEPTH_MAX)
        return krc_json_pass_value(p, j->last, depth);
    if (*p == '{')
        return follow_members(j, p, set, depth);
    if (*(p = krc_json_pass_blanks(p + 1)) == ']')
        return krc_json_pass_closing(p, j->last, '[', depth);
    while ((p = follow_json(j, p, set, depth + 1)) != NULL && *(p = krc_json_pass_blanks(p)) == ',')
        p = krc_json_pass_blanks(p + 1);
    return p != NULL ? krc_json_pass_closing(p, j->last, '[', depth) : NULL;
}

/* A part of the output, which ends with an extra brace meanwhile.  It has `after` bytes after it, so it
 * is still found when it has become shorter. */
struct json_part {
    size_t start, after;
};

/* Returns whether the part is a single value. */
static bool drop_from_part(struct krc_decoding *d, struct krc_dropping *x, struct json_part part,
                           uint64_t set)
{
    uint8_t *start = x->out->data + part.start, *end = x->out->data + x->out->len;
    struct json_dropping j = {d, x, end - 1, start, start};
    if (set == 0 || !krc_decoding_ok(d))
        return true;
    const uint8_t *p = follow_json(&j, krc_json_pass_blanks(start), set, 1);
    bool is_single = p != NULL && krc_json_pass_blanks(p) == krc_json_pass_blanks(end - part.after);
    if (p == NULL)
        krc_decoding_refuse(d, "not valid JSON");
    cut_text(&j, end, end);
    x->out->len = (size_t)(j.end - x->out->data);
    return is_single;
}

/* A path may begin at the payload, or name it first.  Both meanings are dropped. */
static bool drop_from_payload(struct krc_decoding *d, struct krc_dropping *x,
                              struct krc_cursor payload)
{
    const struct json_part part = {(size_t)(payload.p - x->out->data),
                                   (size_t)(x->out->data + x->out->len - payload.end)};
    bool is_single = drop_from_part(d, x, part, x->cursor.paths->all);
    uint64_t entered = krc_drop_enter(&x->cursor, x->cursor.paths->all, krc_bytes_of("payload"));
    (void)drop_from_part(d, x, part, entered & ~krc_drop_ending(&x->cursor, entered));
    krc_drop_leave(&x->cursor, entered);
    return is_single;
}

/* Returns a cursor for the text of an object's member, or a zeroed one. */
static struct krc_cursor find_text(struct krc_cursor object, const char *name)
{
    bool is_found =
        krc_json_take(&object, '{') && krc_json_find_member(&object, krc_bytes_of(name));
    const struct krc_bytes text = krc_json_take_value(&object);
    return is_found && !object.failed ? krc_cursor(text.data, text.len) : (struct krc_cursor){};
}

/* Returns the paths that name an envelope's schema, or all of its payload. */
static uint64_t paths_of_envelope(struct krc_drop_cursor *cursor)
{
    uint64_t schema = krc_drop_enter(cursor, cursor->paths->all, krc_bytes_of("schema"));
    uint64_t payload =
        krc_drop_enter(cursor, cursor->paths->all & ~schema, krc_bytes_of("payload"));
    uint64_t set = schema | krc_drop_ending(cursor, payload);
    krc_drop_leave(cursor, schema | payload);
    return set;
}

/* Returns the paths that apply to the whole text afterwards.  The schema is most of an envelope, and
 * need not be read again if it is known.  Connect also writes envelopes whose schema is null. */
static uint64_t drop_from_envelope(struct krc_decoding *d, struct krc_dropping *x,
                                   struct krc_cursor text, enum krc_envelope_root root)
{
    const struct krc_json_shape *shape;
    struct krc_arena *passing = NULL;
    struct krc_cursor payload = text;
    d->rc = krc_envelope_open(x->envelopes, x->topic, &payload, &shape, &passing, d->error);
    bool has_schema = shape->is_of_envelope;
    x->has_seen_envelope = has_schema && root == KRC_ROOT_IS_ENVELOPE;
    if (passing != NULL)
        krc_passing_schema_free(passing);
    if (!has_schema) {
        struct krc_cursor schema = find_text(text, "schema");
        payload = krc_json_take_text(&schema, krc_bytes_of("null")) ? find_text(text, "payload")
                                                                    : (struct krc_cursor){};
    }
    if (payload.p != NULL && drop_from_payload(d, x, payload) && has_schema)
        return root == KRC_ROOT_IS_ENVELOPE ? paths_of_envelope(&x->cursor) : 0;
    return x->cursor.paths->all;
}

void krc_drop_from_json(struct krc_decoding *d, struct krc_dropping *x, enum krc_envelope_root root)
{
    const struct krc_bytes data = krc_decoding_take_rest(d);
    const struct json_part whole = {x->out->len, 1};
    uint64_t set = x->cursor.paths->all;
    if (!krc_decoding_ok(d) ||
        (d->rc = krc_buffer_reserve(x->out, whole.start + data.len + 1, d->error)) < 0)
        return;
    uint8_t *text = memcpy(x->out->data + whole.start, data.data, data.len),
            *last = text + data.len;
    *last = '}';
    x->out->len += data.len + 1;
    if (krc_may_be_envelope(krc_json_pass_blanks(text), last))
        set = drop_from_envelope(d, x, krc_cursor(text, data.len), root);
    if (!drop_from_part(d, x, whole, set))
        krc_decoding_refuse(d, "not valid JSON");
    x->out->len--;
}
