/*
 * The documents of a JSON Schema, and the references between them.  No URL is ever fetched, and a
 * registry's schema opens no file.
 */
#ifndef KRC_OUTPUT_DECODE_JSON_REFERENCES_H
#define KRC_OUTPUT_DECODE_JSON_REFERENCES_H

#include "base/json.h"

/* A list of schema documents, newest first.  NULL is the empty list. */
struct krc_json_documents;

/* Adds a schema that others may refer to by this name.  KRC_E_CORRUPT: it is not a schema. */
int krc_json_documents_add(struct krc_json_documents **all, const char *name, const char *text,
                           krc_error *error) KRC_MUST_USE;
void krc_json_documents_free(struct krc_json_documents *all);

struct krc_subschema {
    /* The subschema's JSON, or NULL if there is no such subschema. */
    const struct krc_json *node;
    const struct krc_json_documents *document;
};

struct krc_subschema krc_json_document_root(const struct krc_json_documents *document);

/* As krc_json_member, but it stays quick in an object with thousands of members. */
struct krc_subschema krc_subschema_member(struct krc_subschema at, const char *name);

/* The state of reading a schema.  It remembers its first failure. */
struct krc_schema_reading {
    struct krc_json_documents *documents;
    int files; /* how many files were read; 0: the documents come from a registry */
    /* Counts the work done so far, because references can make a small schema expand without
     * end. */
    size_t steps;
    int rc;
    krc_error *error;
};

/* Follows the "$ref" of a subschema.  A path to a file that cannot be read is a failure. */
struct krc_subschema krc_follow_reference(struct krc_schema_reading *r, struct krc_subschema at);

/*
 * Like krc_follow_reference, but fails only if out of memory.  With `takes_urls`, it also follows a
 * URL that stands for a local file: a "file" URL, or a URL beside the document's "$id".
 */
struct krc_subschema krc_try_reference(struct krc_schema_reading *r, struct krc_subschema at,
                                       bool takes_urls);

#endif
