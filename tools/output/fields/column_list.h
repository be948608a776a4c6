/*
 * The property replay.columns: the columns of a flat row, in Parquet and in JSON lines.
 */
#ifndef KRC_OUTPUT_FIELDS_COLUMN_LIST_H
#define KRC_OUTPUT_FIELDS_COLUMN_LIST_H

#include "base/strbuf.h"
#include "output/decode/field_finder.h"
#include "output/decode/unreadable.h"
#include "output/fields/drops.h"
#include "output/fields/partitioning.h"

#define KRC_COLUMNS_FLAG "--columns (replay.columns)"

struct krc_listed_column {
    enum {
        KRC_COLUMN_OF_FIELD,
        KRC_COLUMNS_OF_MEMBERS, /* the path has a star */
        KRC_COLUMN_OF_BYTES,    /* key_bytes or value_bytes */
        KRC_COLUMN_OF_ERROR,    /* key_error or value_error */
    } kind;
    /* With a star, this is the name of the column for a field that has no members. */
    struct krc_bytes name;
    /* An index into the list's paths.  For the last two kinds, it is some path into the same part. */
    int path;
};

struct krc_column_list {
    int count;
    struct krc_listed_column columns[KRC_PATHS_MAX];
    struct krc_paths paths;
    struct krc_strbuf
        text; /* the spelling that an output stores, which has no blanks between columns */
    struct krc_field_decoder *decoder;
    struct krc_drops *drops;
    const struct krc_partitioning *directories;
    bool keeps_bytes[2];
    uint64_t
        reserved_lengths; /* has a bit for the length of each name that a member must not take */
    struct krc_unreadable unreadable;
    atomic_bool has_noted_clash;
};

/* What the list must agree with.  Each may be NULL. */
struct krc_column_context {
    struct krc_field_decoder *decoder;
    struct krc_drops *drops;
    const struct krc_partitioning *directories;
    bool needs_schemas; /* the columns of a file are fixed before its first row */
};

/* Parses the property of the owner's configuration.  `*list` is NULL if it is not set.  Free it even after
 * an error. */
int krc_column_list_new(struct krc_column_list **list, const struct krc_field_decoder_owner *owner,
                        struct krc_column_context context, krc_error *error) KRC_MUST_USE;
/* Also reports how many records could not be decoded. */
void krc_column_list_free(struct krc_column_list *list);

static inline const struct krc_path *krc_path_of_column(const struct krc_column_list *list,
                                                        const struct krc_listed_column *column)
{
    return &list->paths.list[column->path];
}

/* ---- Records --------------------------------------------------------------------------------- */

void krc_column_list_open_finder(const struct krc_column_list *list,
                                 struct krc_field_finder *finder);

/* Reports a key or a value that the finder could not read, unless --drop has done so. */
void krc_column_list_count(struct krc_column_list *list, const struct krc_field_finder *finder,
                           enum krc_record_field which);

/* Returns the text for key_bytes, value_bytes, key_error or value_error, if the finder could not read that
 * part; otherwise its `data` is NULL. */
struct krc_bytes krc_column_of_unreadable(const struct krc_column_list *list,
                                          const struct krc_listed_column *column,
                                          const struct krc_field_finder *finder);

/* Replaces a text that is not UTF-8 by "base64:" and its base64, in `scratch`. */
int krc_make_column_text(struct krc_bytes *text, struct krc_buffer *scratch,
                         krc_error *error) KRC_MUST_USE;

/* ---- Names ----------------------------------------------------------------------------------- */

/* A column of one row, or of one file, after the stars have been expanded. */
struct krc_flat_name {
    struct krc_bytes name;
    const struct krc_listed_column *of;
    bool is_member;
    bool clashes;                /* krc_rename_clashes has found another column with the name */
    struct krc_bytes first_name; /* its name before it was renamed; otherwise `data` is NULL */
};

/*
 * Renames the columns that have the name of a directory, and the members that have the name of another
 * column.  Of two members, both are renamed, so that no column changes its meaning with a new schema.  A
 * new name is in the arena, and ends with a NUL.  Returns the number of clashes between columns.
 */
int krc_rename_clashes(const struct krc_column_list *list, struct krc_flat_name *names,
                       size_t count, struct krc_arena *arena, krc_error *error) KRC_MUST_USE;

/* Names the first of those clashes in a note, once in a run. */
void krc_note_clash(struct krc_column_list *list, const char *topic,
                    const struct krc_flat_name *names);

#endif
