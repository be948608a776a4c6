/*
 * Decides whether deleted records may belong to a window.  Each step drops the partitions that it proves
 * sound: the log starts at 0, retention cannot have reached the window, or an older record is still there.
 */
#include "replay/deleted_start.h"

#include <stdio.h>
#include <stdlib.h>

#include "admin/calls.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "kafka/protocol/describe_configs.h"
#include "kafka/protocol/list_offsets.h"

struct start_check {
    struct krc_client *client;
    struct krc_window_start *starts;
    size_t count;
    struct krc_partition_query *queries;
    struct krc_describe_configs_resource *topics;
};

static int ask_each_start(struct start_check *c, int64_t timestamp, krc_error *error)
{
    for (size_t i = 0; i < c->count; i++)
        c->queries[i] = (struct krc_partition_query){
            KRC_QUERY_OFFSET, c->starts[i].topic, c->starts[i].partition, .timestamp = timestamp};
    KRC_TRY(krc_client_ask(c->client, c->queries, c->count, error));
    for (size_t i = 0; i < c->count; i++)
        if (c->queries[i].rc < 0)
            return krc_query_explain(&c->queries[i], error);
    return KRC_OK;
}

static int drop_whole_logs(struct start_check *c, krc_error *error)
{
    size_t kept = 0;
    KRC_TRY(ask_each_start(c, KRC_TIMESTAMP_EARLIEST, error));
    for (size_t i = 0; i < c->count; i++)
        if ((c->starts[i].log_start = c->queries[i].offset) > 0)
            c->starts[kept++] = c->starts[i];
    c->count = kept;
    return KRC_OK;
}

/* ---- Retention ------------------------------------------------------------------------------- */

static bool has_config_name(struct krc_bytes bytes, const char *name)
{
    return bytes.len == strlen(name) && memcmp(bytes.data, name, bytes.len) == 0;
}

static bool read_retention(const struct krc_config_result *result, const char *name, int64_t *value)
{
    char text[24], *end;
    for (int32_t i = 0; result->error_code == 0 && i < result->entry_count; i++) {
        const struct krc_config_entry *e = &result->entries[i];
        if (!has_config_name(e->name, name) || e->value.len == 0 || e->value.len >= sizeof text)
            continue;
        snprintf(text, sizeof text, "%.*s", (int)e->value.len, (const char *)e->value.data);
        *value = strtoll(text, &end, 10);
        return *end == '\0';
    }
    return false;
}

static enum krc_response_action take_retention(struct krc_request *call,
                                               const struct krc_response *answer, int16_t *code)
{
    const struct start_check *c = call->arg;
    const struct krc_describe_configs_response *r = answer->response;
    int64_t now_ms = krc_now_ms(), ms, bytes;
    *code = 0;
    for (int32_t t = 0; t < r->result_count; t++) {
        if (!read_retention(&r->results[t], "retention.ms", &ms) ||
            !read_retention(&r->results[t], "retention.bytes", &bytes))
            continue;
        const struct krc_topic *topic =
            krc_topic_find(&c->client->cluster.metadata, r->results[t].name);
        for (struct krc_window_start *s = c->starts; s < c->starts + c->count; s++)
            if (s->topic == topic)
                s->retention = bytes < 0 && (ms < 0 || s->time_ms >= now_ms - ms)
                                   ? KRC_RETENTION_SPARES
                                   : KRC_RETENTION_REACHES;
    }
    return KRC_RESPONSE_FINAL;
}

static int drop_spared_logs(struct start_check *c, krc_error *error)
{
    struct krc_bytes keys[] = {krc_bytes_of("retention.ms"), krc_bytes_of("retention.bytes")};
    struct krc_describe_configs_request body = {c->topics, 0};
    struct krc_request call = {.node_id = -1,
                               .api = &krc_describe_configs_api,
                               .body = &body,
                               .take = take_retention,
                               .arg = c};
    size_t kept = 0;
    for (size_t i = 0; i < c->count; i++)
        if (i == 0 || c->starts[i].topic != c->starts[i - 1].topic)
            c->topics[body.resource_count++] = (struct krc_describe_configs_resource){
                KRC_RESOURCE_TOPIC, krc_bytes_of(c->starts[i].topic->name), keys, 2};
    if (c->count > 0)
        KRC_TRY(krc_make_calls(c->client, &call, 1, error));
    for (size_t i = 0; i < c->count; i++)
        if (c->starts[i].retention != KRC_RETENTION_SPARES)
            c->starts[kept++] = c->starts[i];
    c->count = kept;
    return KRC_OK;
}

/* ---- The first record ------------------------------------------------------------------------ */

/* The first offset may be a marker's, whose time says nothing about the records after it.  But then the
 * search for the start has only moved on if it has met an older record (time_rule.h). */
static int drop_older_logs(struct start_check *c, krc_error *error)
{
    size_t kept = 0;
    KRC_TRY(ask_each_start(c, 0, error));
    for (size_t i = 0; i < c->count; i++) {
        const struct krc_partition_query *first = &c->queries[i];
        const struct krc_window_start *s = &c->starts[i];
        bool is_older = first->found_timestamp >= 0 && first->found_timestamp < s->time_ms;
        if (!is_older && s->offset <= krc_greatest(first->offset, s->log_start))
            c->starts[kept++] = *s;
    }
    c->count = kept;
    return KRC_OK;
}

struct krc_event krc_deleted_start_note(enum krc_kind kind, const char *topic, int32_t partition,
                                        int64_t log_start, const char *advice)
{
    char text[400];
    snprintf(text, sizeof text,
             "the records before offset %lld were deleted, and some of them may be from after the "
             "start time; %s",
             (long long)log_start, advice);
    struct krc_event note = krc_note_event(kind, topic, text);
    note.partition = partition;
    return note;
}

static int drop_sound_logs(struct start_check *c, krc_error *error)
{
    if (c->queries == NULL || c->topics == NULL)
        return krc_fail_nomem(error, c->count * sizeof *c->queries);
    KRC_TRY(drop_whole_logs(c, error));
    KRC_TRY(drop_spared_logs(c, error));
    return drop_older_logs(c, error);
}

int krc_check_deleted_starts(struct krc_client *client, struct krc_window_start *starts,
                             size_t count, void (*report)(void *arg, const struct krc_event *note),
                             void *arg, krc_error *error)
{
    struct start_check c = {client, starts, count, calloc(count + 1, sizeof *c.queries),
                            calloc(count + 1, sizeof *c.topics)};
    int rc = drop_sound_logs(&c, error);
    for (const struct krc_window_start *s = starts; rc >= 0 && s < starts + c.count; s++) {
        bool is_known = s->retention == KRC_RETENTION_REACHES;
        const struct krc_event note = krc_deleted_start_note(
            is_known ? KRC_KIND_WINDOW_UNPROVEN : KRC_KIND_OTHER, s->topic->name, s->partition,
            s->log_start,
            is_known
                ? "read them from an archive, or start within the topic's retention"
                : "to compare that time with the topic's retention, krc needs DescribeConfigs");
        report(arg, &note);
    }
    free(c.queries);
    free(c.topics);
    return rc;
}
