/*
 * Frames, versions and throttling of all APIs.
 */
#include "kafka/protocol/api.h"

int16_t krc_api_version(const struct krc_api *api, int16_t broker_lowest, int16_t broker_highest)
{
    int16_t lowest = api->lowest > broker_lowest ? api->lowest : broker_lowest;
    int16_t highest = api->highest < broker_highest ? api->highest : broker_highest;
    return lowest <= highest ? highest : -1;
}

void krc_api_ranges(struct krc_api_range ranges[KRC_API_COUNT],
                    const struct krc_api_versions_response *response)
{
#define KEY_OF(NAME, name, text, key, ...) key,
    static const int16_t keys[] = {KRC_APIS(KEY_OF)};
#undef KEY_OF
    for (int api = 0; api < KRC_API_COUNT; api++)
        ranges[api] = (struct krc_api_range){keys[api], -1, -1};
    for (int32_t i = 0; i < response->range_count; i++)
        for (int api = 0; api < KRC_API_COUNT; api++)
            if (keys[api] == response->ranges[i].key)
                ranges[api] = response->ranges[i];
}

/* Casts const away.  The functions that describe messages take mutable pointers, but do not change
 * a message when they write it. */
static void *only_read(const void *p)
{
    return (void *)(uintptr_t)p;
}

/* Writes request header v1, or v2 with tags.  The client id has an int16 length in both. */
static void write_request_header(struct krc_wire *w, const struct krc_api *api,
                                 int32_t correlation_id, const char *client_id)
{
    struct krc_bytes client = {(const uint8_t *)client_id,
                               client_id != NULL ? strlen(client_id) : 0};
    bool flexible = w->flexible;
    w->flexible = false;
    krc_wire_i16(w, &(int16_t){api->key});
    krc_wire_i16(w, &w->version);
    krc_wire_i32(w, &correlation_id);
    krc_wire_nullable_string(w, &client);
    w->flexible = flexible;
    krc_wire_tags(w);
}

int krc_request_write(struct krc_buffer *out, const struct krc_api *api, int16_t version,
                      int32_t correlation_id, const char *client_id, const void *request,
                      krc_error *error)
{
    struct krc_wire w = {.writing = true,
                         .flexible = version >= api->first_flexible,
                         .version = version,
                         .out = out};
    size_t start = out->len;
    if (version < 0)
        return krc_fail(error, KRC_E_UNSUPPORTED, "no common version of %s", api->name);
    krc_wire_i32(&w, &(int32_t){0}); /* the size, set below */
    write_request_header(&w, api, correlation_id, client_id);
    api->request(&w, only_read(request));
    size_t size = out->len - start - sizeof(int32_t);
    if (w.rc == KRC_OK && size <= INT32_MAX) {
        krc_put_be32(out->data + start, (uint32_t)size);
        return KRC_OK;
    }
    out->len = start;
    if (w.rc == KRC_E_NOMEM)
        return krc_fail(error, w.rc, "out of memory for a %s request", api->name);
    return krc_fail(error, KRC_E_INVALID,
                    "a %s request of version %d cannot be encoded: that version does not support "
                    "one of its names, lists or null values",
                    api->name, version);
}

bool krc_response_correlation(const uint8_t *frame, size_t len, int32_t *correlation_id)
{
    struct krc_cursor c = krc_cursor(frame, len);
    *correlation_id = krc_get_i32(&c);
    return !c.failed;
}

/* Returns whether the response rejects our version of ApiVersions.  A broker that does not support
 * this version of ApiVersions answers in version 0.  The error code comes first in all versions. */
static bool is_unsupported(const struct krc_api *api, struct krc_cursor body)
{
    return api->id == KRC_API_API_VERSIONS && krc_get_i16(&body) == KRC_KAFKA_UNSUPPORTED_VERSION;
}

/*
 * The memory limit of a response.  A short entry may need a much larger struct, so a hostile
 * response could use many times receive.message.max.bytes.  Real responses need two or three times
 * their size.
 */
enum { MEMORY_TIMES = 4, MEMORY_MIN = 1 << 20 };

static size_t limit_of(const struct krc_arena *arena, size_t len)
{
    size_t limit = arena->total + MEMORY_TIMES * len + MEMORY_MIN;
    return arena->limit != 0 && arena->limit < limit ? arena->limit : limit;
}

static int read_failed(const struct krc_wire *w, const struct krc_api *api, const uint8_t *frame,
                       size_t len, krc_error *error)
{
    if (w->rc == KRC_E_NOMEM && w->arena->is_over)
        return krc_fail(error, KRC_E_CORRUPT,
                        "a %s response of %zu bytes needs over %zu bytes of memory: the limit is "
                        "%d times its size",
                        api->name, len, w->arena->limit, MEMORY_TIMES);
    if (w->rc == KRC_E_NOMEM)
        return krc_fail(error, w->rc,
                        "out of memory for a %s response of %zu bytes, after %zu bytes", api->name,
                        len, w->arena->total);
    return krc_fail(error, KRC_E_CORRUPT,
                    "a %s response of %zu bytes is not valid in version %d: error at byte %td",
                    api->name, len, w->version, w->in.p - frame);
}

int krc_response_read(const uint8_t *frame, size_t len, const struct krc_api *api, int16_t version,
                      void *response, struct krc_arena *arena, struct krc_response_status *status,
                      krc_error *error)
{
    struct krc_wire w = {.flexible = version >= api->first_flexible,
                         .version = version,
                         .in = krc_cursor(frame, len),
                         .arena = arena};
    int32_t correlation_id;
    size_t limit = arena->limit;
    arena->limit = limit_of(arena, len);
    memset(response, 0, api->response_size);
    krc_wire_i32(&w, &correlation_id);
    if (api->id != KRC_API_API_VERSIONS)
        krc_wire_tags(&w);
    if (is_unsupported(api, w.in)) {
        w.version = 0;
        w.flexible = false;
    }
    api->response(&w, response);
    int rc =
        w.rc == KRC_OK && krc_left(&w.in) == 0 ? KRC_OK : read_failed(&w, api, frame, len, error);
    arena->limit = limit;
    if (status != NULL)
        *status = (struct krc_response_status){w.throttle_ms, w.error_code};
    return rc;
}
