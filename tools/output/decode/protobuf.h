/* Decodes Protobuf through the module of protobuf_module.h. */
#ifndef KRC_OUTPUT_DECODE_PROTOBUF_H
#define KRC_OUTPUT_DECODE_PROTOBUF_H

#include "base/index.h"
#include "output/decode/decoding.h"
#include "output/decode/protobuf_module.h"

/*
 * Loads the module; call it before all other functions.  KRC_E_UNSUPPORTED: the module is not
 * installed.
 */
int krc_protobuf_load(krc_error *error) KRC_MUST_USE;

/* The Protobuf descriptor pools of a registry's schemas.  Schemas share the pools of the schemas
 * that they refer to.  Zero the struct before its first use. */
struct krc_proto_pools {
    struct krc_proto_pool **list;
    /* The number of pools, and a rough measure of their memory. */
    size_t count, bytes;
    struct krc_index by_content;
};

/* Replaces `*pool`, which may be NULL, with a pool that also has this file. */
int krc_protobuf_add(struct krc_proto_pools *all, const struct krc_proto_pool **pool,
                     const char *name, const char *text, krc_error *error) KRC_MUST_USE;
void krc_protobuf_free_all(struct krc_proto_pools *all);
void krc_protobuf_free(struct krc_proto_pool *pool); /* NULL is always fine */

/* Returns a checksum of the pool's definitions, without their comments. */
uint32_t krc_protobuf_checksum(const struct krc_proto_pool *pool);

struct krc_proto_file {
    struct krc_proto_pool *pool; /* free it even after an error */
    const struct krc_proto_message *message;
    /* A checksum of the definitions and of the message's name. */
    uint32_t checksum;
};

/*
 * Reads a schema file.  `text` replaces the file's content.  Both `text` and `message` may be NULL.
 */
int krc_protobuf_read(struct krc_proto_file *file, const char *path, const char *text,
                      const char *message, krc_error *error) KRC_MUST_USE;

/* Confluent's message indexes are varints: their count, and then each.  A count of 0 means [0].  They
 * follow the id: in `header`, unless its data is NULL, or else before the message. */
int64_t krc_take_message_index(struct krc_decoding *d);
const struct krc_proto_message *krc_take_message(struct krc_decoding *d, struct krc_bytes header,
                                                 const struct krc_proto_pool *pool);

/* Finds a message by its name in the pool's own file, ignoring the package (see
 * krc_protobuf_ops.like). */
const struct krc_proto_message *krc_message_like(const struct krc_proto_pool *pool,
                                                 const char *name);

/* Decodes a message.  Returns whether fields were left out, because the schema lacks them. */
bool krc_decode_protobuf(struct krc_decoding *d, const struct krc_proto_message *message);

/* As the functions of dropping.h. */
struct krc_dropping;
void krc_drop_from_protobuf(struct krc_decoding *d, struct krc_dropping *x,
                            const struct krc_proto_message *message);

/*
 * The `describe` function of a struct krc_writer_schema, whose `self` is a struct
 * krc_proto_message.
 */
void krc_describe_protobuf(const void *message, struct krc_types *types, struct krc_type *type);

#endif
