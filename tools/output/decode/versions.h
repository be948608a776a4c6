/*
 * All versions of the subject of a topic's keys or values, from a registry with Confluent's API.
 */
#ifndef KRC_OUTPUT_DECODE_VERSIONS_H
#define KRC_OUTPUT_DECODE_VERSIONS_H

#include "output/decode/catalog.h"

/* The schema versions of a subject.  Zero the struct before use, and free `list` afterwards. */
struct krc_versions {
    /* The schemas, oldest first, in the form that krc_catalog_find returns. */
    const void **list;
    size_t count;
    enum krc_schema_format format;
    /* The caller may link the versions of another topic here. */
    const struct krc_versions *next;
};

/* Lists the schema versions, trying the subjects of Confluent's three naming strategies.  Two
 * strategies need the name `record`, which may be NULL.  `query.frame` is not used.  Returns 1, or
 * 0 if versions may be missing, with the reason in `error`. */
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
