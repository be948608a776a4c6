/*
 * Builds the tree from the rows of SQLite's json_tree, which has each node before its children.
 */
#include "decode/document.h"

#include <sqlite3.h>

#include "base/bytes.h"
#include "base/json_value.h"
#include "base/vec.h"

struct krc_doc {
    char *name, *text; /* NULL: it is not a member; not a string */
    krc_doc *children;
    int count;
    int32_t natural;
    bool is_array;
};

static const char query[] =
    "SELECT id, parent, key, atom, type = 'array',"
    " iif(type = 'integer' AND atom BETWEEN 0 AND 0x7fffffff, atom, -1) FROM json_tree(?)";
enum { ID, PARENT, KEY, ATOM, IS_ARRAY, NATURAL };

static bool copy_text(sqlite3_stmt *row, int column, char **copy)
{
    if (sqlite3_column_type(row, column) != SQLITE_TEXT)
        return true;
    const char *text = (const char *)sqlite3_column_text(row, column);
    return text != NULL && (*copy = strdup(text)) != NULL;
}

/* Returns the result of the step after its last child. */
static int read_node(sqlite3_stmt *row, krc_doc *node)
{
    int id = sqlite3_column_int(row, ID);
    *node = (krc_doc){.natural = sqlite3_column_int(row, NATURAL),
                      .is_array = sqlite3_column_int(row, IS_ARRAY)};
    if (!copy_text(row, KEY, &node->name) || !copy_text(row, ATOM, &node->text))
        return SQLITE_NOMEM;
    int step = sqlite3_step(row);
    while (step == SQLITE_ROW && sqlite3_column_int(row, PARENT) == id) {
        if (KRC_GROW(node->children, (size_t)node->count, NULL) < 0)
            return SQLITE_NOMEM;
        step = read_node(row, &node->children[node->count++]);
    }
    return step;
}

static int read_tree(krc_doc *root, const char *text, krc_error *error)
{
    sqlite3 *db = NULL;
    sqlite3_stmt *row = NULL;
    int step = sqlite3_open(":memory:", &db);
    if (step == SQLITE_OK)
        step = sqlite3_prepare_v2(db, query, -1, &row, NULL);
    if (step == SQLITE_OK)
        step = sqlite3_bind_text(row, 1, text, -1, SQLITE_STATIC);
    if (step == SQLITE_OK && (step = sqlite3_step(row)) == SQLITE_ROW)
        step = read_node(row, root);
    sqlite3_finalize(row);
    sqlite3_close(db);
    if (step == SQLITE_DONE)
        return KRC_OK;
    return krc_fail(error, step == SQLITE_NOMEM ? KRC_E_NOMEM : KRC_E_UNSUPPORTED,
                    "cannot read JSON with SQLite: %s", sqlite3_errstr(step));
}

/* krc checks the text itself: SQLite nests deeper, and its versions accept different extensions. */
int krc_doc_parse(krc_doc **root, const char *text, krc_error *error)
{
    struct krc_buffer copy = {0};
    int is_valid = krc_json_copy(&copy, krc_bytes_of(text), error);
    krc_buffer_free(&copy);
    KRC_TRY(is_valid);
    if (!is_valid)
        return krc_fail(error, KRC_E_CORRUPT, "not valid JSON");
    *root = calloc(1, sizeof **root);
    return *root == NULL ? krc_fail_nomem(error, sizeof **root) : read_tree(*root, text, error);
}

static void free_node(krc_doc *node)
{
    for (int i = 0; i < node->count; i++)
        free_node(&node->children[i]);
    free(node->children);
    free(node->name);
    free(node->text);
}

void krc_doc_free(krc_doc *root)
{
    if (root != NULL)
        free_node(root);
    free(root);
}

const krc_doc *krc_doc_member(const krc_doc *object, const char *name)
{
    for (int i = 0; object != NULL && i < object->count; i++)
        if (object->children[i].name != NULL && strcmp(object->children[i].name, name) == 0)
            return &object->children[i];
    return NULL;
}

int krc_doc_count(const krc_doc *array)
{
    return array != NULL && array->is_array ? array->count : -1;
}

const krc_doc *krc_doc_item(const krc_doc *array, int i)
{
    return i < krc_doc_count(array) ? &array->children[i] : NULL;
}

const char *krc_doc_text(const krc_doc *string)
{
    return string != NULL ? string->text : NULL;
}

int32_t krc_doc_natural(const krc_doc *number)
{
    return number != NULL ? number->natural : -1;
}
