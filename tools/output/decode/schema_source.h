/*
 * The description of a schema, from the run's own store or output, from an archive that is read, or else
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
#include "base/partition_map.h"
#include "output/decode/lookups.h"
#include "store/store.h"

struct krc_schema_source {
    struct krc_registry registry;
    /* The offset store that caches schemas.  May be NULL. */
    struct krc_store *store;
    /* An output whose store is only in memory, and which therefore keeps the schemas itself; or NULL. */
    struct krc_storage *output;
    struct krc_schema_archives archives;
    /* Set by the caller: an archive that gets each description; NULL: none. */
    struct krc_storage *copy_to;
    struct krc_lookups lookups;
    /* Set by the caller: ask in the background through `lookups`, and return their errors. */
    bool asks_ahead;
    struct krc_partition_map confirmed; /* the paths whose stored responses are from this run */
    /* A response that an earlier run has stored was returned.  The caller clears this. */
    bool has_used_old;
};

void krc_schema_source_close(struct krc_schema_source *source);

/* Sets the store for schemas, which may be NULL. */
int krc_schema_source_use_store(struct krc_schema_source *source, struct krc_store *store,
                                krc_error *error) KRC_MUST_USE;

static inline bool krc_schema_source_is_offline(const struct krc_schema_source *source)
{
    return *source->registry.urls == '\0';
}

static inline bool krc_schema_source_stores(const struct krc_schema_source *source)
{
    return source->store != NULL || source->copy_to != NULL;
}

/*
 * Gets a description.  Returns 1, or 0 if there is no such schema.  Free `*description` in any
 * case.
 */
int krc_schema_source_get(struct krc_schema_source *source, const char *path, int64_t doubt_ms,
                          struct krc_json **description, krc_error *error) KRC_MUST_USE;

/* Like krc_schema_source_get, but it ignores what earlier runs have stored, or `replaces` that. */
int krc_schema_source_get_current(struct krc_schema_source *source, const char *path, bool replaces,
                                  struct krc_json **description, krc_error *error) KRC_MUST_USE;

#endif
