/*
 * Lists of committed offsets, and their text formats.
 */
#ifndef KRC_ADMIN_COMMITTED_H
#define KRC_ADMIN_COMMITTED_H

#include <krc-admin.h>
#include <stdio.h>

#include "base/arena.h"

/* Rows are appended, and sorted at the first access: keeping them sorted would move all later rows at
 * each insertion. */
struct krc_committed_list {
    struct krc_arena arena; /* has the rows and their strings */
    struct krc_committed **rows;
    size_t count;
    size_t sorted;         /* this many leading rows are sorted */
    void *tree;            /* the unsorted rows (tsearch) */
    char *left_out;        /* first topic with an invalid name; NULL: none */
    bool is_of_all_groups; /* it covers all groups that a cluster has listed */
    /* The text that krc_committed_to_text has last returned. */
    char *text;
};

/* Orders two struct krc_committed as lists do: by group, topic and partition. */
int krc_committed_compare(const void *left, const void *right);

/* Builds a row from these fields, and marks all other fields as unknown. */
struct krc_committed krc_committed_of(const char *group, const char *topic, int32_t partition,
                                      int64_t offset);

/* Copies a row and its strings into one allocation, which the caller frees.  Returns NULL if out of
 * memory. */
struct krc_committed *krc_committed_copy(const struct krc_committed *row);

/* Like krc_committed_at, but the row may be changed, except for its sort key. */
struct krc_committed *krc_committed_row(krc_committed_list *list, size_t i);

/* Returns the list's row with the same group, topic and partition, or NULL. */
static inline const struct krc_committed *krc_committed_match(const krc_committed_list *list,
                                                              const struct krc_committed *row)
{
    return krc_committed_find(list, row->group, row->topic, row->partition);
}

/* The group that all rows have; NULL: there are several, or no rows. */
const char *krc_committed_only_group(const krc_committed_list *list);

/* Copies a row into the list.  Returns 1, and changes nothing, if the list already has the group's
 * partition.  Rows whose topic name is not valid are left out. */
int krc_committed_add(krc_committed_list *list, const struct krc_committed *row,
                      krc_error *error) KRC_MUST_USE;

/* The group that is assumed for offsets that do not name a group. */
#define KRC_DEFAULT_GROUP "default"

/* As krc_committed_from_text, but adds to a list; on an error, free it.  `group` may be NULL. */
int krc_committed_parse(krc_committed_list *list, const char *text, size_t len, const char *group,
                        krc_error *error) KRC_MUST_USE;

/* Reads the offsets that a backup has saved, except those of a group without a name, which cannot be
 * restored.  Free the list after an error too. */
int krc_committed_from_saved(krc_committed_list **list, const char *text, size_t len,
                             krc_error *error) KRC_MUST_USE;

/*
 * These write a list as text.  Write errors stay in the stream.  Rows without an offset are left
 * out.  False: out of memory.
 */
bool krc_committed_write_csv(const krc_committed_list *list, bool with_group, bool to_terminal,
                             FILE *out);
void krc_committed_write_json(const krc_committed_list *list, FILE *out);

/* Fills and returns `note` with a sentence about a row that `is_pending`. */
enum { KRC_PENDING_NOTE_MAX = 1024 };
const char *krc_pending_note(const struct krc_committed *row, char note[KRC_PENDING_NOTE_MAX]);

#endif
