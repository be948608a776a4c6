/*
 * A schema registry's responses, as an archive keeps them.  They are known by their paths, and an empty
 * one says that the registry had no such schema.
 */
#ifndef KRC_ARCHIVE_SAVED_SCHEMAS_H
#define KRC_ARCHIVE_SAVED_SCHEMAS_H

#include "archive/storage.h"

#define KRC_SAVED_SCHEMAS "_krc/registry/"

/* All zero: none. */
struct krc_schema_archives {
    struct krc_storage **list;
    size_t count;
};

/* Those of log.dirs that have schemas.  `config` outlives them.  Close them also after an error. */
int krc_schema_archives_open(struct krc_schema_archives *archives, const krc_config *config,
                             krc_error *error) KRC_MUST_USE;
void krc_schema_archives_close(struct krc_schema_archives *archives);

/* 1: `answer` has it, and a NUL; 0: it is not saved.  KRC_E_STORE: its file is damaged. */
int krc_saved_schema_load(struct krc_storage *storage, const char *path, struct krc_buffer *answer,
                          krc_error *error) KRC_MUST_USE;

/* The same by the name of the file. */
int krc_saved_schema_read(struct krc_storage *storage, const char *name, struct krc_buffer *answer,
                          krc_error *error) KRC_MUST_USE;

/* An empty one replaces nothing. */
int krc_saved_schema_put(struct krc_storage *storage, const char *path, const char *answer,
                         krc_error *error) KRC_MUST_USE;

#endif
