/*
 * What schemas say about the fields that paths lead to.
 */
#ifndef KRC_OUTPUT_DECODE_PATH_TYPES_H
#define KRC_OUTPUT_DECODE_PATH_TYPES_H

#include "output/decode/decoder.h"
#include "output/decode/field_path.h"

/* A schema with its types. */
struct krc_described {
    struct krc_types types;
    struct krc_type root;
    bool is_of_envelope;
};

/* Free it even after an error. */
int krc_describe_schema(struct krc_described *described, const struct krc_writer_schema *schema,
                        krc_error *error) KRC_MUST_USE;
void krc_described_free(struct krc_described *described);

/* Gets a type at the end of a path.  `is_declared` is false if the schema only allows the path: it has
 * passed a map, or it continues inside this type, which is JSON. */
typedef void krc_path_type_fn(void *arg, const struct krc_type *type, bool is_declared);

/* Calls `each` for each type that the path may lead to.  A union has several. */
void krc_each_type_at(const struct krc_described *schema, const struct krc_path *path,
                      krc_path_type_fn *each, void *arg);

static inline bool krc_is_failure_of_registry(int rc)
{
    return rc == KRC_E_IO || rc == KRC_E_TIMEOUT || rc == KRC_E_REFUSED;
}

/* Returns 1 to end the list. */
typedef int krc_known_schema_fn(void *arg, enum krc_record_field which,
                                const struct krc_writer_schema *schema, krc_error *error);

/* Calls `each` for the schema of a file, or for the registry's versions of a topic's subject, the newest
 * first.  `usual` is the schema of some record; its `self` may be NULL.  `needs_all`: a registry that fails
 * or denies the list is an error. */
int krc_each_known_schema(struct krc_field_decoder *decoder, enum krc_record_field which,
                          const char *topic, const struct krc_writer_schema *usual, bool needs_all,
                          krc_known_schema_fn *each, void *arg, krc_error *error) KRC_MUST_USE;

#endif
