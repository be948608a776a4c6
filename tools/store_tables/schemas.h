/*
 * Caches the responses of a schema registry in an offset store.  A write is part of the open
 * transaction, if there is one.  Texts in buffers end with a NUL.
 */
#ifndef KRC_STORE_TABLES_SCHEMAS_H
#define KRC_STORE_TABLES_SCHEMAS_H

#include "base/buffer.h"
#include "store/store.h"

enum { KRC_SCHEMA_TEXT_MAX = 8 << 20 }; /* the size limit of a registry's response */

int krc_store_create_schemas(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* Loads the cached response for `path`.  Returns 1 if it was found, otherwise 0. */
int krc_store_load_schema(struct krc_store *store, const char *path, struct krc_buffer *answer,
                          krc_error *error) KRC_MUST_USE;

/*
 * Caches a response.  An empty response means that there is no such schema, and is not stored if
 * the table is large.
 */
int krc_store_put_schema(struct krc_store *store, const char *path, const char *registry,
                         const char *answer, krc_error *error) KRC_MUST_USE;

/* Advances `path` to the next cached schema that did not come from `registry`.  Returns 1 if there
 * is such a schema, and otherwise 0. */
int krc_store_next_other_schema(struct krc_store *store, const char *registry,
                                struct krc_buffer *path, krc_error *error) KRC_MUST_USE;

/* Records all cached schemas as coming from this registry. */
int krc_store_move_schemas(struct krc_store *store, const char *registry,
                           krc_error *error) KRC_MUST_USE;

#endif
