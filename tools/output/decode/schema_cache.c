/*
 * Keeps parsed schemas in a map, and the recently used ones also in a table that needs no lock.
 */
#include "output/decode/schema_cache.h"

#include "base/vec.h"

void krc_schema_cache_init(struct krc_schema_cache *c)
{
    pthread_mutex_init(&c->mutex, NULL);
}

void krc_schema_cache_free(struct krc_schema_cache *c)
{
    pthread_mutex_destroy(&c->mutex);
    krc_partition_map_free(&c->paths);
    free(c->list);
}

static struct krc_schema_key schema_key_of(const struct krc_schema_query *query)
{
    struct krc_schema_key key = {query->frame->id, {0}, (int32_t)query->frame->kind, query->is_key};
    if (key.kind == KRC_ID_GUID)
        memcpy(key.guid, query->frame->bytes, sizeof key.guid);
    return key;
}

static size_t recent_slot_of(const struct krc_schema_key *key, const char *topic)
{
    size_t number = (size_t)key->id + key->guid[0] + (size_t)key->guid[1] * 256;
    return (2 * (number + (uintptr_t)topic / 16 * 37) + (size_t)key->is_key) % KRC_RECENT_SCHEMAS;
}

int krc_schema_cache_add(struct krc_schema_cache *c, struct krc_arena *arena,
                         const struct krc_schema_query *query, const char *path, const void *type,
                         krc_error *error)
{
    struct krc_known_schema *schema = krc_arena_take(arena, sizeof *schema);
    const char *why = type != NULL ? "" : krc_arena_text(arena, krc_bytes_of(error->message));
    const char *topic = krc_arena_text(arena, krc_bytes_of(query->topic));
    if (schema == NULL || why == NULL || topic == NULL)
        return krc_fail_nomem(error, sizeof *schema);
    *schema = (struct krc_known_schema){schema_key_of(query),
                                        strstr(path, "?subject=") != NULL ? topic : NULL, type, why,
                                        type != NULL ? KRC_KIND_OTHER : krc_error_kind(error)};
    pthread_mutex_lock(&c->mutex);
    int rc = KRC_GROW(c->list, c->count, error);
    if (rc >= 0) {
        c->list[c->count] = schema;
        rc = krc_partition_map_add(&c->paths, path, query->is_key, c->count++, error);
    }
    pthread_mutex_unlock(&c->mutex);
    return rc;
}

const struct krc_known_schema *krc_schema_cache_find(struct krc_schema_cache *c,
                                                     const struct krc_schema_query *query,
                                                     const char *path)
{
    pthread_mutex_lock(&c->mutex);
    const size_t *at = krc_partition_map_find(&c->paths, path, query->is_key);
    const struct krc_known_schema *schema = at != NULL ? c->list[*at] : NULL;
    pthread_mutex_unlock(&c->mutex);
    if (schema != NULL)
        atomic_store_explicit(&c->recent[recent_slot_of(&schema->key, query->topic)], schema,
                              memory_order_release);
    return schema;
}

const void *krc_schema_cache_peek(struct krc_schema_cache *c, const struct krc_schema_query *query)
{
    struct krc_schema_key key = schema_key_of(query);
    const struct krc_known_schema *schema =
        atomic_load_explicit(&c->recent[recent_slot_of(&key, query->topic)], memory_order_acquire);
    bool matches = schema != NULL && memcmp(&schema->key, &key, sizeof key) == 0 &&
                   (schema->topic == NULL || strcmp(schema->topic, query->topic) == 0);
    return matches ? schema->type : NULL;
}
