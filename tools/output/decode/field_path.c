/*
 * Parses the paths of fields.
 */
#include "output/decode/field_path.h"

#include <ctype.h>
#include <stdio.h>

#include "base/secrets.h"
#include "output/decode/envelope.h"
#include "output/decode/json_tokens.h"
#include "util/utf8_check.h"

static const char *const root_names[KRC_PATH_ROOTS] = {"key",       "value",  "headers",  "topic",
                                                       "partition", "offset", "timestamp"};

struct path_parser {
    struct krc_cursor in;
    struct krc_arena *arena;
    const char *signs; /* that end the path */
    struct krc_path_step steps[KRC_PATH_STEPS_MAX];
    krc_error *error;
};

static bool take_sign(struct krc_cursor *in, uint8_t sign)
{
    bool is_next = in->p < in->end && *in->p == sign;
    in->p += is_next;
    return is_next;
}

static struct krc_bytes take_plain_name(struct path_parser *p)
{
    struct krc_bytes name = {p->in.p, 0};
    for (; strchr(".[", *p->in.p) == NULL && strchr(p->signs, *p->in.p) == NULL; p->in.p++)
        name.len++;
    p->in.failed |= name.len == 0;
    return name;
}

static int take_name(struct path_parser *p, struct krc_path_step *step)
{
    struct krc_buffer unescaped = {0};
    struct krc_bytes name = {0};
    int rc = KRC_OK;
    if (*p->in.p == '"')
        rc = krc_json_take_string(&p->in, &unescaped, &name, p->error);
    else
        name = take_plain_name(p);
    *step = (struct krc_path_step){{(const uint8_t *)krc_arena_text(p->arena, name), name.len},
                                   KRC_STEP_MEMBER};
    krc_buffer_free(&unescaped);
    return rc >= 0 && step->name.data == NULL ? krc_fail_nomem(p->error, name.len) : rc;
}

/* Takes .name, ."name", ["name"], [index] or []; as in jq, a dot may precede a bracket. */
static int take_step(struct path_parser *p, struct krc_path_step *step)
{
    uint64_t index = 0;
    (void)take_sign(&p->in, '.');
    if (!take_sign(&p->in, '['))
        return take_name(p, step);
    if (*p->in.p == '"') {
        KRC_TRY(take_name(p, step));
    } else if (*p->in.p == ']') {
        *step = (struct krc_path_step){.index = KRC_STEP_ANY_ITEM};
    } else {
        p->in.failed |= krc_json_take_digits(&p->in, &index) > 18;
        *step = (struct krc_path_step){.index = (int64_t)index};
    }
    p->in.failed |= !take_sign(&p->in, ']');
    return KRC_OK;
}

static bool take_star(struct path_parser *p)
{
    bool is_star = krc_has_prefix((const char *)p->in.p, ".*") &&
                   (strchr(".[", p->in.p[2]) != NULL || strchr(p->signs, p->in.p[2]) != NULL);
    p->in.p += is_star ? strlen(".*") : 0;
    return is_star;
}

/* Returns what to do about a path that is not valid, or NULL. */
static const char *judge(const struct path_parser *p, const struct krc_path *path)
{
    if (path->root == KRC_PATH_ROOTS)
        return "begin it with key or value, as in value.user.id, or use topic, partition, offset, "
               "timestamp or headers.NAME";
    if (path->has_star && (path->root > KRC_PATH_VALUE || strchr(p->signs, *p->in.p) == NULL))
        return "* can only end a path into a key or a value, as in value.* or value.after.*";
    if (path->count == KRC_PATH_STEPS_MAX)
        return "use fewer than 100 names and indexes";
    if (p->in.failed || strchr(p->signs, *p->in.p) == NULL)
        return "continue it with .NAME, [INDEX] from 0, or [\"NAME\"] for a name that contains one "
               "of .[,=!<>~";
    if (path->root == KRC_PATH_HEADERS && (path->count != 1 || p->steps->name.data == NULL))
        return "name one header, as in headers.trace or headers[\"trace.id\"]";
    return path->root > KRC_PATH_HEADERS && path->count > 0 ? "only a key or a value has fields"
                                                            : NULL;
}

static bool is_same_path(const struct krc_path *a, const struct krc_path *b)
{
    bool is_same = a->root == b->root && a->count == b->count && a->has_star == b->has_star;
    for (int i = 0; is_same && i < a->count; i++)
        is_same = a->steps[i].index == b->steps[i].index &&
                  (a->steps[i].index != KRC_STEP_MEMBER ||
                   krc_bytes_compare(a->steps[i].name, b->steps[i].name) == 0);
    return is_same;
}

static int append_path(struct krc_paths *paths, struct krc_path path, const char *flag,
                       krc_error *error)
{
    if (paths->count == KRC_PATHS_MAX)
        return krc_fail(error, KRC_E_INVALID, "too many paths with %s: use at most %d", flag,
                        KRC_PATHS_MAX);
    paths->of_root[path.root] |= KRC_PATH_BIT(paths->count);
    paths->stars |= path.has_star ? KRC_PATH_BIT(paths->count) : 0;
    paths->list[paths->count] = path;
    return paths->count++;
}

static int add_path(struct krc_paths *paths, struct krc_path path, struct krc_bytes text,
                    const char *flag, krc_error *error)
{
    for (int i = 0; i < paths->count; i++)
        if (is_same_path(&paths->list[i], &path))
            return i;
    size_t size = (size_t)path.count * sizeof *path.steps;
    void *steps = krc_arena_take(&paths->arena, size + 1);
    if (steps == NULL || (path.text = krc_arena_text(&paths->arena, text)) == NULL ||
        (paths->envelopes == NULL && (paths->envelopes = krc_envelopes_new()) == NULL))
        return krc_fail_nomem(error, size + text.len);
    path.steps = memcpy(steps, path.steps, size);
    return append_path(paths, path, flag, error);
}

/* Secrets are hidden before the text is cut, because half of a URL would not be recognised. */
static int refuse_path(const char *text, const char *flag, const char *advice, krc_error *error)
{
    char shown[sizeof error->message];
    snprintf(shown, sizeof shown, "%s", text);
    krc_hide_secrets(shown, sizeof shown);
    return krc_fail(error, KRC_E_INVALID, "invalid path in %s \"%.*s\": %s", flag,
                    (int)krc_least((int64_t)strcspn(shown, "=<>~"), 200), shown, advice);
}

int krc_paths_take(struct krc_paths *paths, const char **text, const char *signs, const char *flag,
                   krc_error *error)
{
    const char *first = *text + strspn(*text, " ");
    struct path_parser p = {krc_cursor((const uint8_t *)first, strlen(first)), &paths->arena, signs,
                            .error = error};
    struct krc_path path = {.steps = p.steps};
    const struct krc_bytes root = take_plain_name(&p);
    while (path.root < KRC_PATH_ROOTS &&
           krc_bytes_compare(root, krc_bytes_of(root_names[path.root])) != 0)
        path.root++;
    while (!p.in.failed && path.count < KRC_PATH_STEPS_MAX && (*p.in.p == '.' || *p.in.p == '[')) {
        if (paths->takes_stars && (path.has_star = take_star(&p)))
            break;
        KRC_TRY(take_step(&p, &p.steps[path.count]));
        if (p.steps[path.count++].index == KRC_STEP_ANY_ITEM)
            path.item_depth = path.count;
    }
    const char *advice = judge(&p, &path);
    if (advice != NULL)
        return refuse_path(first, flag, advice, error);
    *text = (const char *)p.in.p;
    return add_path(paths, path, (struct krc_bytes){root.data, (size_t)(*text - first)}, flag,
                    error);
}

int krc_paths_set_test(struct krc_paths *paths, int path, struct krc_item_test test,
                       const char *flag, krc_error *error)
{
    if (paths->list[path].test.accepts != NULL)
        KRC_TRY(path = append_path(paths, paths->list[path], flag, error));
    paths->list[path].test = test;
    return path;
}

int krc_paths_take_listed(struct krc_paths *paths, const char **text, const char *flag,
                          krc_error *error)
{
    int index = krc_paths_take(paths, text, KRC_SIGNS_OF_LISTS, flag, error);
    KRC_TRY(index);
    if (paths->list[index].item_depth > 0)
        return refuse_path(
            paths->list[index].text, flag,
            "[] is only for conditions and --drop; name the whole array, or one item, "
            "as in [0]",
            error);
    if (**text != ',' && **text != '\0')
        return krc_fail(error, KRC_E_INVALID,
                        "%s takes only paths and commas: write a name that contains %c as "
                        "[\"NAME\"]",
                        flag, **text);
    return index;
}

int krc_paths_take_list(struct krc_paths *paths, const char *text, const char *flag,
                        uint8_t indexes[KRC_PATHS_MAX], krc_error *error)
{
    for (int count = 0; count < KRC_PATHS_MAX; text++) {
        int index = krc_paths_take_listed(paths, &text, flag, error);
        KRC_TRY(index);
        indexes[count++] = (uint8_t)index;
        if (*text == '\0')
            return count;
    }
    return krc_fail(error, KRC_E_INVALID, "too many paths with %s: use at most %d", flag,
                    KRC_PATHS_MAX);
}

/* A path before the sign is more likely a condition in the wrong flag, which gets another message.
 * A URL stays whole, so that the message can hide its password. */
int krc_take_column_name(struct krc_paths *paths, const char **text, struct krc_bytes *name,
                         const char *flag, krc_error *error)
{
    const char *start = *text + strspn(*text, " ");
    size_t len = strcspn(start, "=,[\"");
    *name = (struct krc_bytes){};
    if (start[len] != '=' || krc_has_prefix(start, "key.") || krc_has_prefix(start, "value.") ||
        memmem(start, len, "://", 3) != NULL)
        return KRC_OK;
    *text = start + len + 1;
    while (len > 0 && start[len - 1] == ' ')
        len--;
    *name = (struct krc_bytes){(const uint8_t *)start, len};
    if (len == 0 || !krc_is_utf8_text(*name))
        return krc_fail(error, KRC_E_INVALID,
                        "a name in %s is empty, or is not valid UTF-8: write NAME=PATH", flag);
    name->data = (const uint8_t *)krc_arena_text(&paths->arena, *name);
    return name->data != NULL ? KRC_OK : krc_fail_nomem(error, len);
}

struct krc_bytes krc_last_name_of(const struct krc_path *path, int steps)
{
    while (steps-- > 0)
        if (path->steps[steps].index == KRC_STEP_MEMBER)
            return path->steps[steps].name;
    return krc_bytes_of(root_names[path->root]);
}

/* A message shows the path in quotes of the shell, and a producer has chosen the name. */
void krc_build_path_step(struct krc_strbuf *path, struct krc_bytes name)
{
    bool is_plain = name.len > 0;
    for (size_t i = 0; i < name.len; i++)
        is_plain &= isalnum(name.data[i]) || name.data[i] == '_' || name.data[i] == '-' ||
                    name.data[i] >= 0x80;
    krc_build(path, is_plain ? "." : "[\"");
    for (const uint8_t *c = name.data; c < name.data + name.len; c++)
        krc_build(path, *c < ' ' || strchr("\"\\'", *c) != NULL ? "\\u%04x" : "%c", *c);
    krc_build(path, "%s", is_plain ? "" : "\"]");
}

void krc_paths_free(struct krc_paths *paths)
{
    krc_arena_free(&paths->arena);
    krc_envelopes_free(paths->envelopes);
}
