/*
 * All versions of the subject of a topic's keys or values, from a registry with Confluent's API.
 */
#ifndef KRC_OUTPUT_DECODE_VERSIONS_H
#define KRC_OUTPUT_DECODE_VERSIONS_H

#include "output/decode/catalog.h"

/* Starts zeroed; the owner frees `list`. */
struct krc_versions {
    const void **list; /* from the oldest on, as krc_catalog_find has them */
    size_t count;
    enum krc_schema_format format;
    const struct krc_versions *next; /* for the owner: of another topic */
};

/* Tries the subjects of Confluent's three strategies; two need the name of a `record` (NULL: unknown).
 * The query needs no frame.  1: done; 0: versions may be missing, and `error` says why. */
int krc_versions_list(struct krc_versions *versions, struct krc_catalog *catalog,
                      struct krc_schema_query query, const char *record,
                      krc_error *error) KRC_MUST_USE;

/*
 * Returns the schema of a version.  For a Protobuf file, it is the message with the name of
 * `record`, or (NULL) the main message.  Without such a message, `self` is NULL.
 */
struct krc_writer_schema krc_version_at(const struct krc_versions *versions, size_t index,
                                        const char *record);

#endif
