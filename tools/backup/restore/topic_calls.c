/*
 * Sends the requests that describe, create and configure topics.
 *
 * Each topic has a request of its own, so that it is retried or refused alone.  They travel together.
 */
#include "backup/restore/topic_calls.h"

#include "admin/settings/describe.h"
#include "protocol/apis.h"
#include "util/cleanup.h"

/* ---- The quota on new partitions ------------------------------------------------------------- */

struct creation_quota {
    int64_t paused_to_ms;
    int pauses; /* since a request has got through; other clients may use all of it */
};

static void note_quota(struct creation_quota *q, int32_t throttle_ms, bool has_advanced)
{
    enum { VAIN_PAUSES_MAX = 8 };
    int64_t now_ms = krc_loop_now_ms();
    q->pauses = has_advanced ? 0 : q->pauses + (now_ms >= q->paused_to_ms);
    if (throttle_ms > 0 && q->pauses <= VAIN_PAUSES_MAX)
        q->paused_to_ms = krc_greatest(q->paused_to_ms, now_ms + throttle_ms);
}

/* ---- Calls ----------------------------------------------------------------------------------- */

struct topic_call {
    struct krc_topic_call *asked;
    const char *right;
    struct creation_quota *quota;
    struct krc_metadata *metadata;
    struct krc_arena *texts, *scratch;
    union {
        struct krc_metadata_request_topic wanted;
        struct krc_describe_configs_resource described;
        struct krc_altered_resource altered;
        struct krc_new_topic created;
        struct krc_growing_topic growing;
    };
    union {
        struct krc_metadata_request look_up;
        struct krc_describing describe;
        struct krc_incremental_alter_configs_request alter;
        struct krc_create_topics_request create;
        struct krc_create_partitions_request grow;
    } body;
};

static enum krc_response_action conclude(struct topic_call *call, int16_t code,
                                         struct krc_bytes message)
{
    if (code != 0 && krc_kafka_error_retriable(code))
        return KRC_RESPONSE_RETRY;
    call->asked->error_code = code;
    if (message.len == 0)
        message = krc_bytes_of(krc_kafka_error_text(code));
    if (code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED ||
        code == KRC_KAFKA_CLUSTER_AUTHORIZATION_FAILED)
        krc_fail(&call->asked->refusal, KRC_E_REFUSED,
                 "not authorized for this topic: grant %s on it", call->right);
    else if (code != 0)
        krc_fail(&call->asked->refusal,
                 code == KRC_KAFKA_INVALID_CONFIG || code == KRC_KAFKA_POLICY_VIOLATION ||
                         code == KRC_KAFKA_INVALID_REPLICATION_FACTOR
                     ? KRC_E_INVALID
                     : KRC_E_REFUSED,
                 "%s (%.*s)", krc_kafka_error_name(code), (int)message.len,
                 (const char *)message.data);
    return KRC_RESPONSE_FINAL;
}

static enum krc_response_action lack_result(const struct krc_request *request)
{
    struct topic_call *call = request->arg;
    krc_fail(&call->asked->refusal, KRC_E_CORRUPT, "the response to %s lacks the topic",
             request->api->name);
    return KRC_RESPONSE_FINAL;
}

static enum krc_response_action take_facts(struct krc_request *request,
                                           const struct krc_response *answer, int16_t *code)
{
    struct topic_call *call = request->arg;
    struct krc_metadata_response *r = answer->response;
    struct krc_topic_facts *facts = call->asked->facts;
    struct krc_metadata_topic topic;
    if ((*code = r->error_code) != 0 || !krc_wire_next(&r->rows, &topic, call->scratch))
        return KRC_RESPONSE_RETRY;
    *code = topic.error_code;
    bool tells_rights = answer->version >= 8 && topic.authorized_operations > 0;
    *facts = (struct krc_topic_facts){topic.partition_count, topic.id,
                                      tells_rights ? topic.authorized_operations : INT32_MAX,
                                      r->broker_count, r->controller_id};
    if (*code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED)
        facts->rights = 0;
    return facts->rights == 0 || *code == KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION
               ? KRC_RESPONSE_FINAL
               : conclude(call, *code, (struct krc_bytes){0});
}

static int take_settings(void *arg, struct krc_description *d, krc_error *error)
{
    struct topic_call *call = arg;
    call->asked->refusal.code = KRC_OK;
    KRC_TRY(krc_settings_add_all(call->asked->settings, &d->settings, call->texts, error));
    return conclude(call, d->error_code, d->error_message) == KRC_RESPONSE_RETRY;
}

/* A broker may not know a new topic yet, so only the metadata shows that one was deleted. */
static int take_listed_settings(void *arg, struct krc_description *d, krc_error *error)
{
    const struct topic_call *call = arg;
    if (d->error_code != KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION)
        return take_settings(arg, d, error);
    const struct krc_topic *topic =
        krc_topic_find(call->metadata, krc_bytes_of(call->asked->topic));
    if (topic == NULL || krc_topic_is_gone(topic))
        return krc_fail(error, KRC_E_NOT_FOUND, "it was deleted meanwhile");
    krc_metadata_refresh(call->metadata);
    return 1;
}

static enum krc_response_action take_altered(struct krc_request *request,
                                             const struct krc_response *answer, int16_t *code)
{
    const struct krc_incremental_alter_configs_response *r = answer->response;
    if (r->result_count != 1)
        return lack_result(request);
    *code = r->results->error_code;
    return conclude(request->arg, *code, r->results->error_message);
}

static int take_preview(const struct topic_call *call, const struct krc_created_topic *topic)
{
    struct krc_topic_preview *preview = call->asked->preview;
    preview->replicas = topic->replication_factor > 0 ? topic->replication_factor : 0;
    preview->settings.count = 0;
    for (int32_t i = 0; i < topic->config_count; i++)
        if (topic->configs[i].value.data != NULL)
            KRC_TRY(krc_settings_add_copy(&preview->settings, topic->configs[i].name,
                                          topic->configs[i].value, false, call->texts,
                                          &call->asked->refusal));
    return KRC_OK;
}

/* With KRaft any broker forwards the request; with ZooKeeper only the controller takes it.
 * KRaft charges a validation to the quota, too, but only after it has passed all checks. */
static enum krc_response_action take_created(struct krc_request *request,
                                             const struct krc_response *answer, int16_t *code)
{
    struct topic_call *call = request->arg;
    const struct krc_create_topics_response *r = answer->response;
    if (r->topic_count != 1)
        return lack_result(request);
    if ((*code = r->topics->error_code) == KRC_KAFKA_NOT_CONTROLLER)
        request->node_id = call->asked->facts->controller;
    if (*code == 0 && call->asked->preview != NULL)
        (void)take_preview(call, r->topics);
    if (*code == KRC_KAFKA_THROTTLING_QUOTA_EXCEEDED && call->body.create.validate_only)
        *code = 0;
    note_quota(call->quota, r->throttle_time_ms, *code == 0);
    return *code == KRC_KAFKA_TOPIC_ALREADY_EXISTS
               ? KRC_RESPONSE_FINAL
               : conclude(call, *code, r->topics->error_message);
}

static enum krc_response_action take_grown(struct krc_request *request,
                                           const struct krc_response *answer, int16_t *code)
{
    struct topic_call *call = request->arg;
    const struct krc_create_partitions_response *r = answer->response;
    if (r->result_count != 1)
        return lack_result(request);
    if ((*code = r->results->error_code) == KRC_KAFKA_NOT_CONTROLLER)
        request->node_id = call->asked->facts->controller;
    note_quota(call->quota, r->throttle_time_ms, *code == 0);
    return *code == KRC_KAFKA_INVALID_PARTITIONS ? KRC_RESPONSE_FINAL
                                                 : conclude(call, *code, r->results->error_message);
}

/* ---- Requests -------------------------------------------------------------------------------- */

static void ask_facts(struct topic_call *call, struct krc_request *request)
{
    call->wanted = (struct krc_metadata_request_topic){.name = krc_bytes_of(call->asked->topic)};
    call->body.look_up = (struct krc_metadata_request){&call->wanted, 1,
                                                       .include_topic_authorized_operations = true};
    call->right = "Describe";
    request->api = &krc_metadata_api;
    request->take = take_facts;
}

static void ask_settings(struct topic_call *call, struct krc_request *request)
{
    free(call->asked->settings->list);
    *call->asked->settings = (struct krc_topic_settings){0};
    call->described = krc_topic_resource(call->asked->topic);
    call->body.describe = (struct krc_describing){
        {&call->described, 1},
        call->asked->verb == KRC_TOPIC_DESCRIBE ? take_settings : take_listed_settings,
        .arg = call};
    call->right = "DescribeConfigs";
    *request = krc_describe_request(&call->body.describe);
    /* This stands until the topic's description arrives. */
    krc_fail(&call->asked->refusal, KRC_E_CORRUPT,
             "the response to DescribeConfigs lacks the topic");
}

static int ask_to_alter(struct topic_call *call, struct krc_request *request, krc_error *error)
{
    const struct krc_topic_settings *s = call->asked->settings;
    struct krc_config_change *changes =
        krc_arena_take(call->scratch, (s->count + 1) * sizeof *changes);
    if (changes == NULL)
        return krc_fail_nomem(error, s->count * sizeof *changes);
    for (size_t i = 0; i < s->count; i++) {
        const char *value = s->list[i].value;
        changes[i] = (struct krc_config_change){.name = krc_bytes_of(s->list[i].name),
                                                .operation = value == NULL ? KRC_CONFIG_DELETE
                                                                           : KRC_CONFIG_SET};
        if (value != NULL)
            changes[i].value = krc_bytes_of(value);
    }
    call->altered = (struct krc_altered_resource){
        KRC_RESOURCE_TOPIC, krc_bytes_of(call->asked->topic), changes, (int32_t)s->count};
    call->body.alter = (struct krc_incremental_alter_configs_request){&call->altered, 1, false};
    call->right = "AlterConfigs";
    request->api = &krc_incremental_alter_configs_api;
    request->take = take_altered;
    return KRC_OK;
}

static int ask_to_create(struct topic_call *call, struct krc_request *request, int32_t timeout_ms,
                         krc_error *error)
{
    const struct krc_topic_call *asked = call->asked;
    const struct krc_topic_settings *s = asked->settings;
    struct krc_topic_config *configs =
        krc_arena_take(call->scratch, (s->count + 1) * sizeof *configs);
    if (configs == NULL)
        return krc_fail_nomem(error, s->count * sizeof *configs);
    for (size_t i = 0; i < s->count; i++)
        configs[i] = (struct krc_topic_config){krc_bytes_of(s->list[i].name),
                                               krc_bytes_of(s->list[i].value)};
    call->created =
        (struct krc_new_topic){krc_bytes_of(asked->topic), asked->partitions, asked->replicas,
                               .configs = configs, .config_count = (int32_t)s->count};
    call->body.create = (struct krc_create_topics_request){&call->created, 1, timeout_ms,
                                                           asked->verb == KRC_TOPIC_VALIDATE};
    call->right = "Create";
    request->api = &krc_create_topics_api;
    request->take = take_created;
    return KRC_OK;
}

static void ask_to_grow(struct topic_call *call, struct krc_request *request, int32_t timeout_ms)
{
    const struct krc_topic_call *asked = call->asked;
    call->growing =
        (struct krc_growing_topic){krc_bytes_of(asked->topic), asked->partitions, NULL, -1};
    call->body.grow = (struct krc_create_partitions_request){
        &call->growing, 1, timeout_ms, asked->verb == KRC_TOPIC_VALIDATE_GROWTH};
    call->right = "Alter";
    request->api = &krc_create_partitions_api;
    request->take = take_grown;
}

static int fill_topic_request(const struct krc_client *client, struct topic_call *call,
                              struct krc_request *request, krc_error *error)
{
    enum krc_topic_verb verb = call->asked->verb;
    int32_t timeout_ms = (int32_t)client->cluster.link.settings.request_timeout_ms;
    *request = (struct krc_request){.node_id = -1, .body = &call->body, .arg = call};
    if (verb == KRC_TOPIC_LOOK_UP)
        ask_facts(call, request);
    else if (verb == KRC_TOPIC_DESCRIBE || verb == KRC_TOPIC_DESCRIBE_LISTED)
        ask_settings(call, request);
    else if (verb == KRC_TOPIC_ALTER)
        KRC_TRY(ask_to_alter(call, request, error));
    else if (verb == KRC_TOPIC_VALIDATE_GROWTH || verb == KRC_TOPIC_GROW)
        ask_to_grow(call, request, timeout_ms);
    else
        KRC_TRY(ask_to_create(call, request, timeout_ms, error));
    call->asked->verb = KRC_TOPIC_SKIP;
    return KRC_OK;
}

int krc_call_topics(struct krc_client *client, struct krc_topic_call *asked, size_t count,
                    struct krc_arena *texts, krc_error *error)
{
    KRC_AUTO(krc_arena_free) struct krc_arena scratch = {0};
    struct krc_request *requests = krc_arena_take(&scratch, (count + 1) * sizeof *requests);
    struct topic_call *calls = krc_arena_take(&scratch, (count + 1) * sizeof *calls);
    struct creation_quota quota = {0};
    size_t sent = 0;
    if (requests == NULL || calls == NULL)
        return krc_fail_nomem(error, count * sizeof *requests);
    for (size_t i = 0; i < count; i++) {
        asked[i].refusal.code = KRC_OK;
        if (asked[i].verb == KRC_TOPIC_SKIP)
            continue;
        calls[sent] =
            (struct topic_call){&asked[i], .quota = &quota, .metadata = &client->cluster.metadata,
                                .texts = texts, .scratch = &scratch};
        KRC_TRY(fill_topic_request(client, &calls[sent], &requests[sent], error));
        sent++;
    }
    KRC_TRY(krc_make_throttled_calls(client, requests, sent, &quota.paused_to_ms, error));
    /* Until then the broker reads nothing on that connection, so other requests would time out. */
    KRC_TRY(krc_pause_calls(client, quota.paused_to_ms, "the quota on new partitions is used up",
                            error));
    for (size_t i = 0; i < sent; i++) {
        krc_error *why = &calls[i].asked->refusal;
        if (requests[i].api->id == KRC_API_DESCRIBE_CONFIGS &&
            calls[i].body.describe.failure.code < 0)
            *why = calls[i].body.describe.failure;
        int rc = requests[i].rc < 0 ? krc_request_explain(&requests[i], why) : why->code;
        if (rc < 0 && rc != KRC_E_INVALID && rc != KRC_E_REFUSED && rc != KRC_E_UNSUPPORTED) {
            krc_error_in(why, "topic %s", calls[i].asked->topic);
            return krc_return(rc, why, error);
        }
    }
    return KRC_OK;
}
