/*
 * Finds the schema of an id: in memory, in the offset store, or in the registry.
 */
#ifndef KRC_OUTPUT_DECODE_CATALOG_H
#define KRC_OUTPUT_DECODE_CATALOG_H

#include "base/json.h"
#include "output/decode/avro_schema.h"
#include "output/decode/schema_id.h"
#include "output/decode/owner.h"
#include "store/store.h"

struct krc_catalog;
struct krc_storage;

/* Creates a catalog.  Free it even after an error. */
int krc_catalog_new(struct krc_catalog **catalog, const struct krc_field_decoder_owner *owner,
                    krc_error *error) KRC_MUST_USE;
void krc_catalog_free(struct krc_catalog *catalog);

/*
 * Sets the store for schemas, which may be NULL.  KRC_E_MISMATCH: it has the schemas of another
 * registry.
 */
int krc_catalog_use_store(struct krc_catalog *catalog, struct krc_store *store,
                          krc_error *error) KRC_MUST_USE;

/* Also keeps the schemas in an output, for a store that is only in memory. */
int krc_catalog_use_output(struct krc_catalog *catalog, const char *location,
                           krc_error *error) KRC_MUST_USE;

/*
 * Finds a schema; any thread may call it.  The type is a struct krc_avro_type, krc_proto_pool or
 * krc_json_shape, and lives as long as the catalog.  KRC_E_CORRUPT: it is certain that the id has
 * no valid schema of that format.  If its schema has that format, the error is of
 * KRC_KIND_UNUSABLE_SCHEMA.  KRC_E_MISMATCH: the registry contradicts the stored schema.
 * `query->asking` has further errors.
 */
int krc_catalog_find(struct krc_catalog *catalog, const struct krc_schema_query *query,
                     const void **type, krc_error *error) KRC_MUST_USE;

/* Writes the schema, of any format, and its references into an archive.  0: there is no such schema. */
int krc_catalog_copy(struct krc_catalog *catalog, const struct krc_schema_query *query,
                     struct krc_storage *to, krc_error *error) KRC_MUST_USE;

/*
 * For versions.h.  These two store only references, and give up soon if the registry fails.  The
 * first gets a list, or the description of a schema; it returns 0 if the registry lacks it, or if
 * there is no registry.
 */
int krc_catalog_ask(struct krc_catalog *catalog, const char *path, bool is_list,
                    struct krc_json **response, krc_error *error) KRC_MUST_USE;
int krc_catalog_parse(struct krc_catalog *catalog, const struct krc_schema_query *query,
                      const struct krc_json *description, const void **type,
                      krc_error *error) KRC_MUST_USE; /* returns 1 */

#endif
