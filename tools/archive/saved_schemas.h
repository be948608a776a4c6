/*
 * Keeps a schema registry's responses in an archive, keyed by their request paths.  An empty
 * response means that the registry had no such schema.
 */
#ifndef KRC_ARCHIVE_SAVED_SCHEMAS_H
#define KRC_ARCHIVE_SAVED_SCHEMAS_H

#include "archive/storage.h"

#define KRC_SAVED_SCHEMAS "_krc/registry/"

/* The archives that have saved schemas.  A zeroed struct is an empty list. */
struct krc_schema_archives {
    struct krc_storage **list;
    size_t count;
};

/*
 * Opens the archives in log.dirs that have schemas.  `config` must outlive them.  Close them even
 * after an error.
 */
int krc_schema_archives_open(struct krc_schema_archives *archives, const krc_config *config,
                             krc_error *error) KRC_MUST_USE;
void krc_schema_archives_close(struct krc_schema_archives *archives);

/*
 * Loads a response into `answer`, with a final NUL.  Returns 1, or 0 if the response is not saved.
 * KRC_E_STORE: its file is damaged.
 */
int krc_saved_schema_load(struct krc_storage *storage, const char *path, struct krc_buffer *answer,
                          krc_error *error) KRC_MUST_USE;

/* Like krc_saved_schema_load, but takes the name of the file. */
int krc_saved_schema_read(struct krc_storage *storage, const char *name, struct krc_buffer *answer,
                          krc_error *error) KRC_MUST_USE;

/* Saves a response.  An empty response never replaces a saved response. */
int krc_saved_schema_put(struct krc_storage *storage, const char *path, const char *answer,
                         krc_error *error) KRC_MUST_USE;

#endif
