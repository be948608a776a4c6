/*
 * Parses the list of columns, and has the rules that its formats share.
 */
#include "output/fields/column_list.h"

#include <stdio.h>
#include <strings.h>

#include "base/base64.h"
#include "output/decode/dropping.h"
#include "util/cleanup.h"
#include "util/utf8_check.h"

/* SQL engines ignore the case of names. */
static int compare_names(struct krc_bytes a, struct krc_bytes b)
{
    if (a.len != b.len || a.len == 0)
        return (a.len > b.len) - (a.len < b.len);
    return strncasecmp((const char *)a.data, (const char *)b.data, a.len);
}

/* ---- Parsing --------------------------------------------------------------------------------- */

/* Takes one of the words for the bytes or the error of a part, and then sets `path` to that part. */
static bool take_special(struct krc_listed_column *column, const char **text)
{
    static const char *const words[] = {"key_bytes", "value_bytes", "key_error", "value_error"};
    const char *start = *text + strspn(*text, " ");
    const struct krc_bytes word = {(const uint8_t *)start, strcspn(start, ",")};
    for (int i = 0; i < 4; i++)
        if (krc_bytes_are(word, words[i])) {
            *column = (struct krc_listed_column){
                i < 2 ? KRC_COLUMN_OF_BYTES : KRC_COLUMN_OF_ERROR,
                column->name.data != NULL ? column->name : krc_bytes_of(words[i]), i % 2};
            *text = start + word.len;
            return true;
        }
    return false;
}

static int take_column(struct krc_column_list *list, struct krc_listed_column *column,
                       const char **text, krc_error *error)
{
    KRC_TRY(krc_take_column_name(&list->paths, text, &column->name, KRC_COLUMNS_FLAG, error));
    if (take_special(column, text))
        return KRC_OK;
    KRC_TRY(column->path = krc_paths_take_listed(&list->paths, text, KRC_COLUMNS_FLAG, error));
    const struct krc_path *path = krc_path_of_column(list, column);
    if (path->has_star && column->name.data != NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "%.200s in " KRC_COLUMNS_FLAG " stands for several columns, so it takes no "
                        "name: list the member that needs one",
                        path->text);
    column->kind = path->has_star ? KRC_COLUMNS_OF_MEMBERS : KRC_COLUMN_OF_FIELD;
    if (column->name.data == NULL)
        column->name = krc_last_name_of(path, path->count);
    return KRC_OK;
}

/* Some path must lead into the part, or nothing would show that it is unreadable. */
static int find_path_of_part(struct krc_column_list *list, struct krc_listed_column *column,
                             krc_error *error)
{
    enum krc_record_field which = (enum krc_record_field)column->path;
    const char *whole = which == KRC_RECORD_KEY ? "key" : "value";
    list->keeps_bytes[which] |= column->kind == KRC_COLUMN_OF_BYTES;
    KRC_EACH_PATH (i, list->paths.of_root[which])
        if (list->paths.list[i].count > 0 || list->paths.list[i].has_star)
            return column->path = (int)i;
    return column->path = krc_paths_take_listed(&list->paths, &whole, KRC_COLUMNS_FLAG, error);
}

static int check_column(const struct krc_column_list *list, const struct krc_listed_column *column,
                        bool needs_schemas, krc_error *error)
{
    const struct krc_path *path = krc_path_of_column(list, column);
    bool has_star = column->kind == KRC_COLUMNS_OF_MEMBERS;
    if (column->kind <= KRC_COLUMNS_OF_MEMBERS)
        KRC_TRY(krc_drops_refuse_use(list->drops, path, "--columns", error));
    if (has_star && needs_schemas &&
        !krc_field_decoder_has_columns(list->decoder, (enum krc_record_field)path->root, &(bool){}))
        return krc_fail(error, KRC_E_INVALID,
                        "%.200s needs a schema in Parquet: add --decode avro, protobuf:registry, "
                        "json or json:FILE, or list the fields in --columns",
                        path->text);
    for (const struct krc_listed_column *other = list->columns; other < column; other++)
        if (has_star ? other->kind == column->kind && other->path == column->path
                     : other->kind != KRC_COLUMNS_OF_MEMBERS &&
                           compare_names(other->name, column->name) == 0)
            return krc_fail(error, KRC_E_INVALID,
                            "two columns of " KRC_COLUMNS_FLAG " have the name \"%.200s\": give "
                            "one of them another name, as in NAME=PATH",
                            has_star ? path->text : (const char *)column->name.data);
    return KRC_OK;
}

static int parse_columns(struct krc_column_list *list, const char *text, bool needs_schemas,
                         krc_error *error)
{
    list->paths.takes_stars = true;
    do {
        if (list->count == KRC_PATHS_MAX)
            return krc_fail(error, KRC_E_INVALID,
                            KRC_COLUMNS_FLAG
                            " has too many columns: list at most %d, or use * with "
                            "--drop",
                            KRC_PATHS_MAX);
        const char *start = text + strspn(text, " ");
        KRC_TRY(take_column(list, &list->columns[list->count++], &text, error));
        krc_build(&list->text, "%.*s%s", (int)(text - start), start, *text == ',' ? "," : "");
    } while (*text++ == ',');
    KRC_TRY(krc_strbuf_check(&list->text, error));
    for (struct krc_listed_column *c = list->columns; c < list->columns + list->count; c++)
        if (c->kind > KRC_COLUMNS_OF_MEMBERS)
            KRC_TRY(find_path_of_part(list, c, error));
    for (const struct krc_listed_column *c = list->columns; c < list->columns + list->count; c++) {
        KRC_TRY(check_column(list, c, needs_schemas, error));
        if (c->kind != KRC_COLUMNS_OF_MEMBERS)
            list->reserved_lengths |= UINT64_C(1) << c->name.len % 64;
    }
    return KRC_OK;
}

int krc_column_list_new(struct krc_column_list **made, const struct krc_field_decoder_owner *owner,
                        struct krc_column_context context, krc_error *error)
{
    const char *text = krc_config_text(owner->config, "replay.columns");
    *made = NULL;
    if (*text == '\0')
        return KRC_OK;
    struct krc_column_list *list = *made = calloc(1, sizeof *list);
    if (list == NULL)
        return krc_fail_nomem(error, sizeof *list);
    list->decoder = context.decoder;
    list->drops = context.drops;
    list->directories = context.directories;
    list->unreadable.owner = *owner;
    list->unreadable.outcome = "its columns are null";
    KRC_KEY_AND_VALUE (which)
        krc_field_decoder_report_to(list->decoder, which, &list->unreadable);
    return parse_columns(list, text, context.needs_schemas, error);
}

void krc_column_list_free(struct krc_column_list *list)
{
    if (list == NULL)
        return;
    krc_unreadable_report(&list->unreadable);
    krc_paths_free(&list->paths);
    krc_strbuf_free(&list->text);
    free(list);
}

/* ---- Records --------------------------------------------------------------------------------- */

void krc_column_list_open_finder(const struct krc_column_list *list,
                                 struct krc_field_finder *finder)
{
    krc_finder_open(finder, &list->paths, list->decoder);
    finder->hides_dropped = true;
}

static struct krc_bytes data_of(const struct krc_field_finder *finder, enum krc_record_field which)
{
    return which == KRC_RECORD_KEY ? finder->record->key : finder->record->value;
}

void krc_column_list_count(struct krc_column_list *list, const struct krc_field_finder *finder,
                           enum krc_record_field which)
{
    const struct krc_bytes data = data_of(finder, which);
    if (!krc_drops_look_into(list->drops, which) || (data.len > 0 && !krc_has_withheld_mark(data)))
        krc_unreadable_add(&list->unreadable, which, finder->place, finder->record->offset,
                           krc_bytes_of(krc_finder_reason(finder, which)));
}

struct krc_bytes krc_column_of_unreadable(const struct krc_column_list *list,
                                          const struct krc_listed_column *column,
                                          const struct krc_field_finder *finder)
{
    enum krc_record_field which = (enum krc_record_field)krc_path_of_column(list, column)->root;
    if (krc_finder_field(finder, column->path)->state != KRC_FIELD_IS_UNREADABLE)
        return (struct krc_bytes){};
    if (column->kind == KRC_COLUMN_OF_ERROR)
        return krc_bytes_of(krc_finder_reason(finder, which));
    return krc_drops_look_into(list->drops, which) ? (struct krc_bytes){} : data_of(finder, which);
}

int krc_make_column_text(struct krc_bytes *text, struct krc_buffer *scratch, krc_error *error)
{
    static const char prefix[] = "base64:";
    if (krc_is_utf8_text(*text))
        return KRC_OK;
    size_t len = strlen(prefix) + krc_base64_size(text->len);
    KRC_TRY(krc_buffer_reserve(scratch, len + 1, error));
    krc_base64_encode((uint8_t *)stpcpy((char *)scratch->data, prefix), *text);
    *text = (struct krc_bytes){scratch->data, len};
    return KRC_OK;
}

/* ---- Names ----------------------------------------------------------------------------------- */

static bool names_directory(const struct krc_column_list *list, struct krc_bytes name)
{
    for (int i = 0; list->directories != NULL && i < list->directories->count; i++)
        if (compare_names(krc_bytes_of(list->directories->levels[i].name), name) == 0)
            return true;
    return false;
}

/* A row of JSON is named for each record, and this spares most of them the sorting. */
static bool may_clash(const struct krc_column_list *list, const struct krc_flat_name *name)
{
    if (!name->is_member || (list->reserved_lengths >> name->name.len % 64 & 1) == 0)
        return names_directory(list, name->name);
    for (const struct krc_listed_column *c = list->columns; c < list->columns + list->count; c++)
        if (c->kind != KRC_COLUMNS_OF_MEMBERS && compare_names(c->name, name->name) == 0)
            return true;
    return names_directory(list, name->name);
}

static struct krc_bytes first_name_of(const struct krc_flat_name *name)
{
    return name->first_name.data != NULL ? name->first_name : name->name;
}

static int compare_flat_names(const void *a, const void *b)
{
    return compare_names(first_name_of(*(struct krc_flat_name *const *)a),
                         first_name_of(*(struct krc_flat_name *const *)b));
}

struct naming {
    const struct krc_column_list *list;
    struct krc_flat_name **sorted;
    size_t count;
    struct krc_arena *arena;
};

static bool is_taken(const struct naming *n, struct krc_bytes name)
{
    const struct krc_flat_name *wanted = &(struct krc_flat_name){.name = name};
    return names_directory(n->list, name) ||
           bsearch(&wanted, n->sorted, n->count, sizeof wanted, compare_flat_names) != NULL;
}

/* The prefix is the name of what contains the field.  Two stars may have the same one, and then get their
 * positions in the list as well. */
static int rename_column(const struct naming *n, struct krc_flat_name *name, bool is_numbered,
                         krc_error *error)
{
    const struct krc_path *path = krc_path_of_column(n->list, name->of);
    bool is_of_record =
        name->of->kind > KRC_COLUMNS_OF_MEMBERS || (!name->is_member && path->count == 0);
    const struct krc_bytes prefix = is_of_record
                                        ? krc_bytes_of("record")
                                        : krc_last_name_of(path, path->count - !name->is_member);
    size_t size = prefix.len + name->name.len + n->count + KRC_DIRECTORY_LEVELS_MAX + sizeof "_64_";
    char *text = krc_arena_take(n->arena, size);
    if (text == NULL)
        return krc_fail_nomem(error, size);
    char *end = (char *)memcpy(text, prefix.data, prefix.len) + prefix.len;
    end += is_numbered ? sprintf(end, "%d_", (int)(name->of - n->list->columns) + 1)
                       : sprintf(end, "_");
    end = (char *)memcpy(end, name->name.data, name->name.len) + name->name.len;
    struct krc_bytes renamed = {(const uint8_t *)text, (size_t)(end - text)};
    while (is_taken(n, renamed))
        text[renamed.len++] = '_';
    name->first_name = name->name;
    name->name = renamed;
    return KRC_OK;
}

/* The columns in `same` have one name. */
static int settle_name(const struct naming *n, struct krc_flat_name **same, size_t count,
                       krc_error *error)
{
    const struct krc_column_list *list = n->list;
    bool is_directory = names_directory(list, same[0]->name);
    uint64_t owners = 0;
    for (size_t i = 0; i < count; i++)
        owners |= UINT64_C(1) << (same[i]->of - list->columns);
    bool clashes = (owners & (owners - 1)) != 0;
    for (size_t i = 0; i < count; i++) {
        if (!is_directory && !(clashes && same[i]->of->kind == KRC_COLUMNS_OF_MEMBERS))
            continue;
        const struct krc_path *path = krc_path_of_column(list, same[i]->of);
        bool is_numbered = is_directory && clashes;
        KRC_EACH_PATH (other, owners & ~(UINT64_C(1) << (same[i]->of - list->columns))) {
            const struct krc_path *its = krc_path_of_column(list, &list->columns[other]);
            is_numbered |= list->columns[other].kind == KRC_COLUMNS_OF_MEMBERS &&
                           compare_names(krc_last_name_of(its, its->count),
                                         krc_last_name_of(path, path->count)) == 0;
        }
        same[i]->clashes = clashes && same[i]->of->kind == KRC_COLUMNS_OF_MEMBERS;
        KRC_TRY(rename_column(n, same[i], is_numbered, error));
    }
    return clashes;
}

int krc_rename_clashes(const struct krc_column_list *list, struct krc_flat_name *names,
                       size_t count, struct krc_arena *arena, krc_error *error)
{
    bool is_doubtful = (list->paths.stars & (list->paths.stars - 1)) != 0;
    for (size_t i = 0; !is_doubtful && i < count; i++)
        is_doubtful = may_clash(list, &names[i]);
    if (!is_doubtful || count == 0)
        return 0;
    const struct naming n = {list, krc_arena_take(arena, count * sizeof *n.sorted), count, arena};
    int clashes = 0;
    if (n.sorted == NULL)
        return krc_fail_nomem(error, count * sizeof *n.sorted);
    for (size_t i = 0; i < count; i++)
        n.sorted[i] = &names[i];
    qsort(n.sorted, count, sizeof *n.sorted, compare_flat_names);
    for (size_t i = 0, end; i < count; i = end) {
        for (end = i + 1; end < count && compare_flat_names(&n.sorted[i], &n.sorted[end]) == 0;)
            end++;
        int rc = settle_name(&n, n.sorted + i, end - i, error);
        KRC_TRY(rc);
        clashes += rc;
    }
    return clashes;
}

void krc_note_clash(struct krc_column_list *list, const char *topic,
                    const struct krc_flat_name *names)
{
    krc_error text;
    if (atomic_exchange(&list->has_noted_clash, true))
        return;
    while (!names->clashes)
        names++;
    (void)krc_fail(
        &text, KRC_E_MISMATCH,
        "the member %.*s of %.100s has the name of another column, so its column is %.150s",
        (int)krc_least((int64_t)names->first_name.len, 100), (const char *)names->first_name.data,
        krc_path_of_column(list, names->of)->text, (const char *)names->name.data);
    list->unreadable.owner.note(list->unreadable.owner.arg, KRC_KIND_REMARK, topic, text.message);
}
