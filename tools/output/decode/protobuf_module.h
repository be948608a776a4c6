/*
 * The interface of krc-protobuf.so, which wraps Google's libprotobuf (output/decode/protobuf/).  It is
 * C++, so libkrc loads it on first use.  It calls libkrc only through the pointers that it is given.
 */
#ifndef KRC_OUTPUT_DECODE_PROTOBUF_MODULE_H
#define KRC_OUTPUT_DECODE_PROTOBUF_MODULE_H

#include "output/decode/drop_paths.h"
#include "output/decode/type.h"
#include "output/decode/visitor.h"

/* The symbol under which the module exports its function table.  Raise the number when this header,
 * or one of the headers that it includes, changes. */
#define KRC_PROTOBUF_SYMBOL "krc_protobuf_7"

struct krc_proto_pool;    /* a file and its imports; it owns their messages */
struct krc_proto_message; /* a type of message */

typedef struct krc_type *krc_nest_fn(struct krc_types *types, struct krc_type *type,
                                     enum krc_type_kind kind, size_t count, int depth);

/* A failure fills in only the message of the error, which is not safe to print yet.
 * KRC_E_CORRUPT: the schema or the data is not valid. */
struct krc_protobuf_ops {
    /*
     * Both create `*pool`, which is to be freed even after an error.  `add` takes a registry's
     * text, whose references are in `base` (NULL: none); `base` does not change, and is freed
     * later.  `load` takes a .proto file or a descriptor set.
     */
    int (*add)(struct krc_proto_pool **pool, const struct krc_proto_pool *base, const char *name,
               const char *text, krc_error *error);
    int (*load)(struct krc_proto_pool **pool, const char *path, krc_error *error);
    void (*free)(struct krc_proto_pool *pool);

    /*
     * Returns all of the pool's definitions, without comments.  Any thread may call this and the
     * following functions.
     */
    struct krc_bytes (*definitions)(const struct krc_proto_pool *pool);

    /*
     * `nested` finds a message by its index in `outer`, or in the pool's own file if `outer` is
     * NULL.  `named` finds a message by its full name.  Both return NULL if it does not exist.
     */
    const struct krc_proto_message *(*nested)(const struct krc_proto_pool *pool,
                                              const struct krc_proto_message *outer, int index);
    const struct krc_proto_message *(*named)(const struct krc_proto_pool *pool, const char *name);
    /*
     * Like `named`, but in the pool's own file, whatever the package.  For a NULL name, returns the
     * file's first message that no other message contains.
     */
    const struct krc_proto_message *(*like)(const struct krc_proto_pool *pool, const char *name);

    /*
     * Decodes a message.  Returns 1 if the data has fields that the schema lacks, which are left
     * out; else 0.
     */
    int (*decode)(const struct krc_proto_message *message, struct krc_bytes data,
                  struct krc_visitor *visitor, krc_error *error);
    void (*describe)(const struct krc_proto_message *message, krc_nest_fn *nest,
                     struct krc_types *types, struct krc_type *type);
    /* Whether `nested` finds nothing because the index is that of a map's entries. */
    bool (*is_map_entry)(const struct krc_proto_message *outer, int index);
    /* Writes a message without the dropped fields to `out`, and returns its length, which is at most
     * that of `data`. */
    int (*drop)(const struct krc_proto_message *message, struct krc_bytes data,
                struct krc_drop_cursor *cursor, uint8_t *out, krc_error *error);
};

#endif
