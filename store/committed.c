/*
 * Lists of committed offsets.
 */
#include "store/committed.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "base/names.h"
#include "base/printable.h"
#include "base/system.h"
#include "base/topic_partition.h"
#include "base/vec.h"

/* Each row and its strings are one allocation.  Rows are appended, found through a tree, and sorted
 * at the first access: keeping them sorted would move all later rows at each insertion. */
struct krc_committed_list {
    struct krc_committed **rows;
    size_t count;
    bool is_unsorted;
    void *tree;     /* the same rows (tsearch) */
    char *left_out; /* first topic with an invalid name; NULL: none */
};

const char *krc_range_name(enum krc_range range)
{
    static const char *const names[] = {[KRC_IN_RANGE] = "in the log",
                                        [KRC_BELOW_START] = "below the start",
                                        [KRC_BEYOND_END] = "beyond the end"};
    return names[range];
}

krc_committed_list *krc_committed_new(void)
{
    return calloc(1, sizeof(krc_committed_list));
}

void krc_committed_free(krc_committed_list *list)
{
    if (list == NULL)
        return;
    krc_tree_free(&list->tree, NULL);
    for (size_t i = 0; i < list->count; i++)
        free(list->rows[i]);
    free(list->rows);
    free(list->left_out);
    free(list);
}

const char *krc_committed_left_out(const krc_committed_list *list)
{
    return list->left_out;
}

int krc_committed_compare(const struct krc_committed *a, const struct krc_committed *b)
{
    int order = strcmp(a->group, b->group);
    if (order == 0)
        order = strcmp(a->topic, b->topic);
    return order != 0 ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

static int compare_nodes(const void *left, const void *right)
{
    return krc_committed_compare(left, right);
}

static int compare_pointers(const void *left, const void *right)
{
    const struct krc_committed *const *a = left, *const *b = right;
    return krc_committed_compare(*a, *b);
}

/* Sorting does not change the list for its readers, so it may be const. */
const struct krc_committed *krc_committed_at(const krc_committed_list *list, size_t i)
{
    if (list->is_unsorted) {
        qsort(list->rows, list->count, sizeof *list->rows, compare_pointers);
        ((krc_committed_list *)(uintptr_t)list)->is_unsorted = false;
    }
    return i < list->count ? list->rows[i] : NULL;
}

const struct krc_committed *krc_committed_find(const krc_committed_list *list, const char *group,
                                               const char *topic, int32_t partition)
{
    const struct krc_committed wanted = {.group = group, .topic = topic, .partition = partition};
    struct krc_committed *const *node = tfind(&wanted, &list->tree, compare_nodes);
    return node == NULL ? NULL : *node;
}

/* Copies a string to the free space, which then begins after it. */
static const char *append(char **free_space, const char *text)
{
    char *copy = *free_space;
    *free_space = stpcpy(copy, text) + 1;
    return copy;
}

struct krc_committed *krc_committed_copy(const struct krc_committed *row)
{
    const char *metadata = row->metadata == NULL ? "" : row->metadata;
    struct krc_committed *copy =
        malloc(sizeof *copy + strlen(row->group) + strlen(row->topic) + strlen(metadata) + 3);
    if (copy == NULL)
        return NULL;
    char *free_space = (char *)(copy + 1);
    *copy = *row;
    copy->group = append(&free_space, row->group);
    copy->topic = append(&free_space, row->topic);
    if (row->metadata != NULL)
        copy->metadata = append(&free_space, metadata);
    return copy;
}

static int leave_out(krc_committed_list *list, const char *topic, krc_error *error)
{
    if (list->left_out == NULL)
        list->left_out = krc_printable_copy(topic, strlen(topic));
    return list->left_out == NULL ? krc_fail_nomem(error, strlen(topic)) : KRC_OK;
}

/* 1: the partition is already in the tree. */
static int plant(krc_committed_list *list, struct krc_committed *row, krc_error *error)
{
    struct krc_committed *const *node = tsearch(row, &list->tree, compare_nodes);
    if (node == NULL)
        return krc_fail_nomem(error, sizeof *row);
    return *node != row;
}

int krc_committed_add(krc_committed_list *list, const struct krc_committed *row, krc_error *error)
{
    if (!krc_is_topic_name(row->topic, strlen(row->topic)))
        return leave_out(list, row->topic, error);
    KRC_TRY(KRC_GROW(list->rows, list->count, error));
    struct krc_committed *copy = krc_committed_copy(row);
    if (copy == NULL)
        return krc_fail_nomem(error, sizeof *row);
    int rc = plant(list, copy, error);
    if (rc != 0) {
        free(copy);
        return rc;
    }
    list->is_unsorted |=
        list->count > 0 && krc_committed_compare(list->rows[list->count - 1], copy) > 0;
    list->rows[list->count++] = copy;
    return KRC_OK;
}
