/*
 * Checks that an id still means the schema that an earlier run has stored for it.  A registry that was
 * rebuilt gives out its ids again, and a record that is decoded with the wrong schema often looks sound.
 */
#ifndef KRC_OUTPUT_DECODE_STORED_SCHEMAS_H
#define KRC_OUTPUT_DECODE_STORED_SCHEMAS_H

#include "output/decode/schema_source.h"

/*
 * Compares the stored schema at `path` and its references with the current ones.  KRC_E_MISMATCH: they
 * differ when parsed; with replay.new.schema, they are replaced instead.  If the registry is down, or does
 * not have the schema, the stored one stays valid.
 *
 * `*skips_until_ms` begins as 0, and keeps a registry that is down from delaying each id in turn.
 */
int krc_check_stored_schema(struct krc_schema_source *source, const char *path,
                            int64_t *skips_until_ms, krc_error *error) KRC_MUST_USE;

/* If the registry has a new address, checks that it has all schemas of the store.  Otherwise new ids
 * might be taken from an unrelated registry.  Errors as above, and those of the registry. */
int krc_check_moved_registry(struct krc_schema_source *source, krc_error *error) KRC_MUST_USE;

#endif
