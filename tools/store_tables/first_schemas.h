/*
 * The table "first_schemas": the first schema id of each partition's keys and values, in an output
 * that decodes them with an Avro schema from a file.
 */
#ifndef KRC_STORE_TABLES_FIRST_SCHEMAS_H
#define KRC_STORE_TABLES_FIRST_SCHEMAS_H

#include "store/store.h"

/* An id is a schema's number, or a hash of its UUID; -1: none. */
struct krc_first_schema {
    int64_t fingerprint; /* of the schema in the file */
    int64_t id;
    int64_t former_id; /* `id` before the schema in the file changed */
};

int krc_store_create_first_schemas(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* In these arrays, the keys precede the values.  An element without a row is not changed. */
int krc_store_load_first_schemas(struct krc_store *store, const char *topic, int32_t partition,
                                 struct krc_first_schema first[2], krc_error *error) KRC_MUST_USE;

/* Finds the row of any partition of the topic that has an id for this fingerprint. */
int krc_store_find_first_schema(struct krc_store *store, const char *topic, bool is_value,
                                struct krc_first_schema *first, krc_error *error) KRC_MUST_USE;

int krc_store_put_first_schemas(struct krc_store *store, const char *topic, int32_t partition,
                                const struct krc_first_schema first[2],
                                krc_error *error) KRC_MUST_USE;

#endif
