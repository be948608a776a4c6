/*
 * The description of a schema, from the offset store, from an archive that is read, or else
 * from the registry:
 *
 *   {"schema":"TEXT","schemaType":"AVRO","subject":"SUBJECT","references":[...]}
 *
 * Its path is that of Confluent's API, or that of Apicurio's without /apis/registry/vN.
 */
#ifndef KRC_OUTPUT_DECODE_SCHEMA_SOURCE_H
#define KRC_OUTPUT_DECODE_SCHEMA_SOURCE_H

#include "archive/saved_schemas.h"
#include "base/json.h"
#include "output/decode/lookups.h"
#include "store/store.h"

struct krc_schema_source {
    struct krc_registry registry;
    /* The offset store that caches schemas.  May be NULL. */
    struct krc_store *store;
    struct krc_schema_archives archives;
    /* Set by the caller: an archive that gets each description; NULL: none. */
    struct krc_storage *copy_to;
    struct krc_lookups lookups;
    /* Set by the caller: ask in the background through `lookups`, and return their errors. */
    bool asks_ahead;
};

/*
 * Sets the store for schemas, which may be NULL.  KRC_E_MISMATCH: it has the schemas of another
 * registry.
 */
int krc_schema_source_use_store(struct krc_schema_source *source, struct krc_store *store,
                                krc_error *error) KRC_MUST_USE;

/*
 * Gets a description.  Returns 1, or 0 if there is no such schema.  Free `*description` in any
 * case.
 */
int krc_schema_source_get(struct krc_schema_source *source, const char *path, int64_t doubt_ms,
                          struct krc_json **description, krc_error *error) KRC_MUST_USE;

#endif
