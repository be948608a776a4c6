/*
 * Lists of committed offsets.
 */
#include "admin/committed.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "base/findings/findings.h"
#include "base/names.h"
#include "base/printable.h"
#include "base/system.h"
#include "base/topic_partition.h"
#include "base/vec.h"

const char *krc_range_name(enum krc_range range)
{
    static const char *const names[] = {[KRC_IN_RANGE] = "in the log",
                                        [KRC_BELOW_START] = "below the start",
                                        [KRC_BEYOND_END] = "beyond the end"};
    return (size_t)range < sizeof names / sizeof *names ? names[range] : NULL;
}

const char *krc_pending_note(const struct krc_committed *row, char note[KRC_PENDING_NOTE_MAX])
{
    if (row->offset >= 0)
        snprintf(note, KRC_PENDING_NOTE_MAX,
                 "group %.500s: %s-%d: a newer commit is pending in an open transaction; offset "
                 "%lld is the last stable one",
                 row->group, row->topic, (int)row->partition, (long long)row->offset);
    else
        snprintf(note, KRC_PENDING_NOTE_MAX,
                 "group %.500s: %s-%d: the first commit is pending in an open transaction; there "
                 "is no stable one yet",
                 row->group, row->topic, (int)row->partition);
    return note;
}

void krc_findings_add_offsets(krc_findings *findings, const krc_committed_list *offsets)
{
    const struct krc_committed *row;
    char note[KRC_PENDING_NOTE_MAX];
    for (size_t i = 0; (row = krc_committed_at(offsets, i)) != NULL; i++)
        if (row->is_pending)
            krc_tell(findings, KRC_FOUND_WARNING,
                     KRC_IN_PARTITION(row->topic, row->partition, .group = row->group), "%s",
                     krc_pending_note(row, note));
}

krc_committed_list *krc_committed_list_new(void)
{
    krc_committed_list *list = calloc(1, sizeof *list);
    if (list != NULL)
        list->arena.grows_slowly = true;
    return list;
}

void krc_committed_list_free(krc_committed_list *list)
{
    if (list == NULL)
        return;
    krc_tree_free(&list->tree, NULL);
    krc_arena_free(&list->arena);
    free(list->rows);
    free(list->left_out);
    free(list->text);
    free(list);
}

const char *krc_committed_left_out(const krc_committed_list *list)
{
    return list == NULL ? NULL : list->left_out;
}

size_t krc_committed_count(const krc_committed_list *list)
{
    return list == NULL ? 0 : list->count;
}

int krc_committed_compare(const void *left, const void *right)
{
    const struct krc_committed *a = left, *b = right;
    int order = a->group == b->group ? 0 : strcmp(a->group, b->group);
    if (order == 0 && a->topic != b->topic)
        order = strcmp(a->topic, b->topic);
    return order != 0 ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

static int compare_pointers(const void *left, const void *right)
{
    const struct krc_committed *const *a = left, *const *b = right;
    return krc_committed_compare(*a, *b);
}

struct krc_committed *krc_committed_row(krc_committed_list *list, size_t i)
{
    if (i >= krc_committed_count(list))
        return NULL;
    if (list->sorted < list->count) {
        qsort(list->rows, list->count, sizeof *list->rows, compare_pointers);
        list->sorted = list->count;
        krc_tree_free(&list->tree, NULL);
    }
    return list->rows[i];
}

/* Sorting does not change the list for its readers, so it may be const. */
const struct krc_committed *krc_committed_at(const krc_committed_list *list, size_t i)
{
    return krc_committed_row((krc_committed_list *)(uintptr_t)list, i);
}

const char *krc_committed_only_group(const krc_committed_list *list)
{
    const struct krc_committed *first = krc_committed_at(list, 0);
    return first != NULL && strcmp(first->group, list->rows[list->count - 1]->group) == 0
               ? first->group
               : NULL;
}

const struct krc_committed *krc_committed_find(const krc_committed_list *list, const char *group,
                                               const char *topic, int32_t partition)
{
    const struct krc_committed wanted = {.group = group, .topic = topic, .partition = partition},
                               *key = &wanted;
    if (krc_committed_count(list) == 0 || group == NULL || topic == NULL)
        return NULL;
    struct krc_committed *const *node = tfind(key, &list->tree, krc_committed_compare);
    if (node == NULL)
        node = bsearch(&key, list->rows, list->sorted, sizeof *list->rows, compare_pointers);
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

/* Neighbours mostly have the same strings, and share them. */
int krc_committed_add(krc_committed_list *list, const struct krc_committed *row, krc_error *error)
{
    static const struct krc_committed none;
    if (!krc_is_topic_name(row->topic, strlen(row->topic)))
        return leave_out(list, row->topic, error);
    const struct krc_committed *last = list->count > 0 ? list->rows[list->count - 1] : &none;
    bool ascends =
        list->sorted == list->count && (list->count == 0 || krc_committed_compare(last, row) < 0);
    if (!ascends && krc_committed_match(list, row) != NULL)
        return 1;
    KRC_TRY(KRC_GROW(list->rows, list->count, error));
    struct krc_committed *copy = krc_arena_take(&list->arena, sizeof *copy);
    if (copy == NULL)
        return krc_fail_nomem(error, sizeof *copy);
    *copy = *row;
    if (!krc_arena_share_text(&list->arena, &copy->group, last->group) ||
        !krc_arena_share_text(&list->arena, &copy->topic, last->topic) ||
        !krc_arena_share_text(&list->arena, &copy->metadata, last->metadata) ||
        (!ascends && tsearch(copy, &list->tree, krc_committed_compare) == NULL))
        return krc_fail_nomem(error, sizeof *copy);
    list->sorted += ascends;
    list->rows[list->count++] = copy;
    return KRC_OK;
}

/* ---- Rows of the application ----------------------------------------------------------------- */

struct krc_committed krc_committed_of(const char *group, const char *topic, int32_t partition,
                                      int64_t offset)
{
    return (struct krc_committed){.group = group,
                                  .topic = topic,
                                  .partition = partition,
                                  .leader_epoch = -1,
                                  .offset = offset,
                                  .commit_time_ms = -1,
                                  .pending_offset = -1};
}

static int add_new(krc_committed_list *list, const struct krc_committed *row, krc_error *error)
{
    int rc = krc_committed_add(list, row, error);
    return rc != 1 ? rc
                   : krc_fail(error, KRC_E_INVALID, "the list already has %s-%d of group \"%s\"",
                              row->topic, (int)row->partition, row->group);
}

static int put(krc_committed_list *list, const struct krc_committed *row, krc_error *error)
{
    if (row->group == NULL)
        return krc_fail(error, KRC_E_INVALID, "an offset needs a group name");
    KRC_TRY(krc_check_topic_name(row->topic, error));
    if (row->partition < 0 || row->offset < -1 || row->leader_epoch < -1)
        return krc_fail(error, KRC_E_INVALID,
                        "%s-%d: offset %lld, leader epoch %d: a partition must be 0 or greater, "
                        "and an offset or leader epoch -1 or greater",
                        row->topic, (int)row->partition, (long long)row->offset,
                        (int)row->leader_epoch);
    return add_new(list, row, error);
}

int krc_committed_put(krc_committed_list *list, const char *group, const char *topic,
                      int32_t partition, int64_t offset, krc_error *error)
{
    return krc_committed_put_full(list, group, topic, partition, offset, -1, NULL, NULL, error);
}

int krc_committed_put_full(krc_committed_list *list, const char *group, const char *topic,
                           int32_t partition, int64_t offset, int32_t leader_epoch,
                           const char *metadata, const struct krc_uuid *topic_id, krc_error *error)
{
    struct krc_committed row = krc_committed_of(group, topic, partition, offset);
    row.leader_epoch = leader_epoch;
    row.metadata = metadata;
    if (topic_id != NULL)
        row.topic_id = *topic_id;
    return put(list, &row, error);
}

int krc_committed_put_from(krc_committed_list *list, const krc_committed_list *other, size_t i,
                           krc_error *error)
{
    const struct krc_committed *row = krc_committed_at(other, i);
    if (row == NULL)
        return krc_fail(error, KRC_E_INVALID, "the list has no row %zu", i);
    return add_new(list, row, error);
}
