/*
 * Parses the levels of partition.by, and gives them their stored spelling.
 */
#include "output/fields/partitioning.h"

#include <stdlib.h>

#include "base/names.h"
#include "util/cleanup.h"

#define FLAG "--partition-by (partition.by)"

enum { NAME_BYTES_MAX = 64 };

static const char *const time_names[] = {[KRC_DIRECTORY_OF_DATE] = "dt",
                                         [KRC_DIRECTORY_OF_YEAR] = "year",
                                         [KRC_DIRECTORY_OF_MONTH] = "month",
                                         [KRC_DIRECTORY_OF_DAY] = "day",
                                         [KRC_DIRECTORY_OF_HOUR] = "hour"};

const struct krc_directory_level *krc_partitioning_find(const struct krc_partitioning *p,
                                                        const char *name)
{
    for (int i = 0; p != NULL && i < p->count; i++)
        if (strcasecmp(p->levels[i].name, name) == 0)
            return &p->levels[i];
    return NULL;
}

static int add_level(struct krc_partitioning *p, struct krc_directory_level level, krc_error *error)
{
    if (krc_partitioning_find(p, level.name) != NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "two levels of " FLAG " have the name %s: remove one, or rename a field, "
                        "as in NAME=PATH",
                        level.name);
    if (p->count == KRC_DIRECTORY_LEVELS_MAX)
        return krc_fail(error, KRC_E_INVALID, FLAG " makes too many directories: use at most %d",
                        KRC_DIRECTORY_LEVELS_MAX);
    p->levels[p->count++] = level;
    return KRC_OK;
}

/* ---- Levels of time -------------------------------------------------------------------------- */

/* Returns the kind of the finest level of time so far, or KRC_DIRECTORY_OF_FIELD. */
static enum krc_directory_kind last_time_kind(const struct krc_partitioning *p)
{
    for (int i = p->count; i-- > 0;)
        if (p->levels[i].path == NULL)
            return p->levels[i].kind;
    return KRC_DIRECTORY_OF_FIELD;
}

static int refuse_times(krc_error *error)
{
    return krc_fail(error, KRC_E_INVALID,
                    "invalid levels of time in " FLAG ": use day, hour, year,month,day or "
                    "year,month,day,hour; fields may stand between them");
}

static int add_time(struct krc_partitioning *p, enum krc_directory_kind kind, krc_error *error)
{
    enum krc_directory_kind last = last_time_kind(p);
    if (last == KRC_DIRECTORY_OF_FIELD && kind >= KRC_DIRECTORY_OF_DAY) {
        last = KRC_DIRECTORY_OF_DATE;
        KRC_TRY(add_level(p, (struct krc_directory_level){last, .name = time_names[last]}, error));
        if (kind == KRC_DIRECTORY_OF_DAY)
            return KRC_OK;
    }
    enum krc_directory_kind next = last == KRC_DIRECTORY_OF_FIELD  ? KRC_DIRECTORY_OF_YEAR
                                   : last == KRC_DIRECTORY_OF_DATE ? KRC_DIRECTORY_OF_HOUR
                                                                   : last + 1;
    if (kind != next)
        return refuse_times(error);
    return add_level(p, (struct krc_directory_level){kind, .name = time_names[kind]}, error);
}

/* Returns the kind that a word of this length asks for, or KRC_DIRECTORY_OF_FIELD. */
static enum krc_directory_kind kind_of_word(const char *word, size_t len)
{
    for (enum krc_directory_kind k = KRC_DIRECTORY_OF_YEAR; k <= KRC_DIRECTORY_OF_HOUR; k++)
        if (strlen(time_names[k]) == len && strncasecmp(word, time_names[k], len) == 0)
            return k;
    return KRC_DIRECTORY_OF_FIELD;
}

/* ---- Levels of fields ------------------------------------------------------------------------ */

static int check_name(const char *name, size_t len, const struct krc_path *path, krc_error *error)
{
    if (*name == '_' || *name == '.')
        return krc_fail(error, KRC_E_INVALID,
                        "query engines skip a directory whose name begins with %c: give %.200s "
                        "another name in " FLAG ", as in NAME=PATH",
                        *name, path->text);
    if (len == 0 || len > NAME_BYTES_MAX || strspn(name, KRC_NAME_LETTERS) != len)
        return krc_fail(error, KRC_E_INVALID,
                        "invalid name for the directories of %.200s in " FLAG ": write NAME=PATH, "
                        "with up to %d ASCII letters, digits or signs of _-. as the name",
                        path->text, NAME_BYTES_MAX);
    return KRC_OK;
}

/* Takes [NAME=]PATH. */
static int take_field(struct krc_partitioning *p, const char **text, krc_error *error)
{
    struct krc_bytes name;
    KRC_TRY(krc_take_column_name(&p->paths, text, &name, FLAG, error));
    bool is_word = strcspn(*text, ".[") >= strcspn(*text, ",");
    int index = krc_paths_take(&p->paths, text, KRC_SIGNS_OF_LISTS, FLAG, error);
    if (index == KRC_E_INVALID && is_word)
        return krc_fail(error, KRC_E_INVALID,
                        "invalid level \"%.*s\" in " FLAG ": use day, hour, year,month,day, or a "
                        "path such as value.tenant; only a path may have a NAME=",
                        (int)strspn(*text, KRC_NAME_LETTERS), *text);
    KRC_TRY(index);
    const struct krc_path *path = &p->paths.list[index];
    if (path->root > KRC_PATH_PARTITION)
        return krc_fail(error, KRC_E_INVALID,
                        "%s in " FLAG " would give each record its own directory: use day or hour",
                        path->text);
    if (path->item_depth > 0 || (**text != ',' && **text != '\0'))
        return krc_fail(error, KRC_E_INVALID,
                        "invalid path in " FLAG " \"%.200s\": name one item of an array, as in "
                        "[0], and write a name that contains = or ! as [\"NAME\"]",
                        path->text);
    if (name.data == NULL)
        name = krc_last_name_of(path, path->count);
    const char *kept = (const char *)name.data;
    KRC_TRY(check_name(kept, name.len, path, error));
    return add_level(p, (struct krc_directory_level){KRC_DIRECTORY_OF_FIELD, kept, path}, error);
}

/* ---- The stored spelling --------------------------------------------------------------------- */

static void spell_field(struct krc_strbuf *text, const struct krc_directory_level *level)
{
    const struct krc_path *path = level->path;
    if (!krc_bytes_are(krc_last_name_of(path, path->count), level->name))
        krc_build(text, "%s=", level->name);
    krc_build_bytes(text, path->text, krc_last_name_of(path, 0).len);
    for (const struct krc_path_step *s = path->steps; s < path->steps + path->count; s++) {
        const char *name = (const char *)s->name.data;
        if (s->index != KRC_STEP_MEMBER) {
            krc_build(text, "[%lld]", (long long)s->index);
        } else if (*name != '\0' && strspn(name, KRC_NAME_LETTERS) == s->name.len &&
                   strchr(name, '.') == NULL) {
            krc_build(text, ".%s", name);
        } else {
            krc_build(text, "[");
            krc_build_json(text, name);
            krc_build(text, "]");
        }
    }
}

/* "hour" implies the date just before it. */
static int spell(struct krc_partitioning *p, krc_error *error)
{
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf text = {};
    for (const struct krc_directory_level *l = p->levels, *end = l + p->count; l < end; l++) {
        bool is_date = l->kind == KRC_DIRECTORY_OF_DATE;
        if (is_date && l + 1 < end && l[1].kind == KRC_DIRECTORY_OF_HOUR)
            continue;
        krc_build(&text, "%s", text.buffer.len > 0 ? "," : "");
        if (l->path != NULL)
            spell_field(&text, l);
        else
            krc_build(&text, "%s", is_date ? "day" : l->name);
    }
    KRC_TRY(krc_strbuf_check(&text, error));
    return krc_arena_keep(&p->paths.arena, &p->text, krc_built(&text), error);
}

/* ---- The whole list -------------------------------------------------------------------------- */

static int parse(struct krc_partitioning *p, const char *text, krc_error *error)
{
    do {
        size_t len = strcspn(text += strspn(text, " "), ",");
        enum krc_directory_kind kind = kind_of_word(text, len);
        text += kind != KRC_DIRECTORY_OF_FIELD ? len : 0;
        KRC_TRY(kind != KRC_DIRECTORY_OF_FIELD ? add_time(p, kind, error)
                                               : take_field(p, &text, error));
    } while (*text++ == ',');
    enum krc_directory_kind last = last_time_kind(p);
    if (last == KRC_DIRECTORY_OF_YEAR || last == KRC_DIRECTORY_OF_MONTH)
        return refuse_times(error);
    if (last != KRC_DIRECTORY_OF_FIELD)
        p->by = last == KRC_DIRECTORY_OF_HOUR ? KRC_BY_HOUR : KRC_BY_DAY;
    return spell(p, error);
}

int krc_partitioning_new(struct krc_partitioning **partitioning, const krc_config *config,
                         krc_error *error)
{
    *partitioning = NULL;
    if (!krc_asks_for_directories(config))
        return KRC_OK;
    struct krc_partitioning *p = *partitioning = calloc(1, sizeof *p);
    if (p == NULL)
        return krc_fail_nomem(error, sizeof *p);
    KRC_TRY(parse(p, krc_config_text(config, "partition.by"), error));
    /* A file is known by its first offset, so two files must not begin at the same one. */
    if (config->format_07 && (krc_partitioning_data_paths(p) != 0 ||
                              *krc_config_text(config, "partition.time.field") != '\0'))
        return krc_fail(error, KRC_E_INVALID,
                        "the records of a compressed set of Kafka 0.7 share an offset, so their "
                        "fields cannot choose directories: leave out --partition-by");
    return KRC_OK;
}

void krc_partitioning_free(struct krc_partitioning *p)
{
    if (p != NULL)
        krc_paths_free(&p->paths);
    free(p);
}

const char *krc_partitioning_glob(const struct krc_partitioning *p)
{
    static const char stars[2 * KRC_DIRECTORY_LEVELS_MAX + 1] = "*/*/*/*/*/*/*/*/";
    return &stars[2 * (size_t)(KRC_DIRECTORY_LEVELS_MAX - (p != NULL ? p->count : 0))];
}
