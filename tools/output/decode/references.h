/*
 * Says where a registry has the schemas that another schema refers to.
 */
#ifndef KRC_OUTPUT_DECODE_REFERENCES_H
#define KRC_OUTPUT_DECODE_REFERENCES_H

#include "base/json.h"
#include "output/decode/schema_id.h"

/* Limits for the references of one schema, direct or not. */
enum { KRC_REFERENCES_MAX = 1000, KRC_REFERENCE_DEPTH = 32 };

/* Appends `plain` as it is, and then a name that is escaped for a URL.  A name that is NULL or too long is
 * KRC_E_CORRUPT. */
int krc_append_to_path(struct krc_buffer *path, const char *plain, const char *name,
                       krc_error *error) KRC_MUST_USE;

/* Returns the length of ":.CONTEXT:" before a subject, or 0 if it is in the default context. */
size_t krc_context_length(const char *subject);

/*
 * Appends the path of a reference, and a NUL.  `frame` names the record's own schema, and `parent` is the
 * subject of the schema that has the reference.
 */
int krc_append_reference(struct krc_buffer *path, const struct krc_schema_id *frame,
                         const char *parent, const struct krc_json *reference,
                         krc_error *error) KRC_MUST_USE;

/* Whether the path names a subject's latest version, so that the registry's response may change. */
bool krc_is_path_of_latest(const char *path);

#endif
