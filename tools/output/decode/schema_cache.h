/*
 * The schemas that a catalog has parsed, by the ids that records name.  Any thread may find one, also
 * while another thread waits for the registry.
 */
#ifndef KRC_OUTPUT_DECODE_SCHEMA_CACHE_H
#define KRC_OUTPUT_DECODE_SCHEMA_CACHE_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/arena.h"
#include "base/partition_map.h"
#include "output/decode/schema_id.h"

/* What a record says about its schema. */
struct krc_schema_key {
    int64_t id;
    uint8_t guid[16];
    int32_t kind, is_key;
};

/* It never changes. */
struct krc_known_schema {
    struct krc_schema_key key;
    const char *topic; /* NULL: the id means the same in all topics */
    const void *type;
    /* If `type` is NULL, these are the message and the kind of the error. */
    const char *why;
    enum krc_kind kind;
};

enum { KRC_RECENT_SCHEMAS = 1024 };

struct krc_schema_cache {
    _Atomic(const struct krc_known_schema *) recent[KRC_RECENT_SCHEMAS];
    pthread_mutex_t mutex;          /* guards the fields below */
    struct krc_partition_map paths; /* indexes of `list` */
    const struct krc_known_schema **list;
    size_t count;
};

/* Initialises a zeroed cache. */
void krc_schema_cache_init(struct krc_schema_cache *cache);
void krc_schema_cache_free(struct krc_schema_cache *cache);

/* Adds a schema under its path in the registry.  The entry is allocated in `arena`.  If `type` is NULL,
 * `error` must say why the schema cannot be used. */
int krc_schema_cache_add(struct krc_schema_cache *cache, struct krc_arena *arena,
                         const struct krc_schema_query *query, const char *path, const void *type,
                         krc_error *error) KRC_MUST_USE;

/* Returns NULL if the path was never added. */
const struct krc_known_schema *krc_schema_cache_find(struct krc_schema_cache *cache,
                                                     const struct krc_schema_query *query,
                                                     const char *path);

/* Returns the type of a recent krc_schema_cache_find, or NULL.  It needs no path and takes no lock. */
const void *krc_schema_cache_peek(struct krc_schema_cache *cache,
                                  const struct krc_schema_query *query);

#endif
