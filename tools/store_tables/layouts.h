/*
 * The numbered versions of each topic's decoded columns, in the store of an archive.
 */
#ifndef KRC_STORE_TABLES_LAYOUTS_H
#define KRC_STORE_TABLES_LAYOUTS_H

#include "base/buffer.h"
#include "store_tables/files.h"

struct krc_stored_layout {
    int64_t version;        /* counted from 1; 0 if the topic has no layout */
    struct krc_buffer text; /* the description of the columns, terminated by a NUL */
};

/* Loads the newest layout of a topic, which describes its decoded columns. */
int krc_store_load_layout(struct krc_store *store, const char *topic,
                          struct krc_stored_layout *layout, krc_error *error) KRC_MUST_USE;

/* Stores a layout, in a transaction of its own. */
int krc_store_put_layout(struct krc_store *store, const char *topic, int64_t version,
                         const char *text, krc_error *error) KRC_MUST_USE;

/*
 * Calls `each` for the distinct layouts of the newest files of a topic's partitions.  The id is
 * unknown for a file that release a43ab9e3 wrote; the text is NULL if the store has only the id.
 */
typedef int krc_file_layout_fn(void *arg, struct krc_checksum id, const char *text,
                               krc_error *error);
int krc_store_each_file_layout(struct krc_store *store, const char *topic, krc_file_layout_fn *each,
                               void *arg, krc_error *error) KRC_MUST_USE;

#endif
