/*
 * Each call is about one topic.
 */
#include "admin/restore/topic_calls.h"

#include "base/vec.h"

/* ---- Lists of settings ----------------------------------------------------------------------- */

int krc_settings_add(struct krc_topic_settings *s, struct krc_topic_setting setting,
                     krc_error *error)
{
    KRC_TRY(KRC_GROW(s->list, s->count, error));
    s->list[s->count++] = setting;
    return KRC_OK;
}

const struct krc_topic_setting *krc_settings_find(const struct krc_topic_settings *s,
                                                  const char *name)
{
    for (size_t i = 0; i < s->count; i++)
        if (strcmp(s->list[i].name, name) == 0)
            return &s->list[i];
    return NULL;
}

int64_t krc_settings_number(const struct krc_topic_settings *s, const char *name)
{
    const struct krc_topic_setting *found = krc_settings_find(s, name);
    return found == NULL ? -1 : strtoll(found->value, NULL, 10);
}

bool krc_settings_contain(const struct krc_topic_settings *s, const char *name, const char *word)
{
    const struct krc_topic_setting *found = krc_settings_find(s, name);
    return found != NULL && strstr(found->value, word) != NULL;
}

/* ---- Calls ----------------------------------------------------------------------------------- */

struct topic_call {
    struct krc_request request;
    const char *right;
    void *result;
    struct krc_arena *arena;
    krc_error failure;
};

static enum krc_answer_action conclude(struct topic_call *call, int16_t code,
                                       struct krc_bytes message)
{
    if (code != 0 && krc_kafka_error_retriable(code))
        return KRC_ANSWER_RETRY;
    if (message.len == 0)
        message = krc_bytes_of(krc_kafka_error_text(code));
    if (code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED ||
        code == KRC_KAFKA_CLUSTER_AUTHORIZATION_FAILED)
        krc_fail(&call->failure, KRC_E_REFUSED, "not authorized for this topic: grant %s on it",
                 call->right);
    else if (code != 0)
        krc_fail(&call->failure, code == KRC_KAFKA_INVALID_CONFIG ? KRC_E_INVALID : KRC_E_REFUSED,
                 "%s (%.*s)", krc_kafka_error_name(code), (int)message.len,
                 (const char *)message.data);
    return KRC_ANSWER_FINAL;
}

static enum krc_answer_action lack_result(struct topic_call *call)
{
    krc_fail(&call->failure, KRC_E_CORRUPT, "the response to %s lacks the topic",
             call->request.api->name);
    return KRC_ANSWER_FINAL;
}

static int make_call(struct krc_client *client, struct topic_call *call, krc_error *error)
{
    call->request.arg = call;
    KRC_TRY(krc_client_request(client, &call->request, error));
    return krc_return(call->failure.code, &call->failure, error);
}

static enum krc_answer_action take_facts(struct krc_request *request,
                                         const struct krc_answer *answer, int16_t *code)
{
    struct topic_call *call = request->arg;
    struct krc_metadata_response *r = answer->response;
    struct krc_topic_facts *facts = call->result;
    struct krc_metadata_topic topic;
    if ((*code = r->error_code) != 0 || !krc_wire_next(&r->rows, &topic, call->arena))
        return KRC_ANSWER_RETRY;
    *code = topic.error_code;
    bool tells_rights = answer->version >= 8 && topic.authorized_operations > 0;
    *facts = (struct krc_topic_facts){topic.partition_count, topic.id,
                                      tells_rights ? topic.authorized_operations : INT32_MAX,
                                      r->broker_count, r->controller_id};
    if (*code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED)
        facts->rights = 0;
    return facts->rights == 0 || *code == KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION
               ? KRC_ANSWER_FINAL
               : conclude(call, *code, (struct krc_bytes){0});
}

int krc_topic_look_up(struct krc_client *client, const char *topic, struct krc_topic_facts *facts,
                      krc_error *error)
{
    struct krc_arena arena = {0};
    struct krc_metadata_request_topic wanted = {.name = krc_bytes_of(topic)};
    const struct krc_metadata_request body = {&wanted, 1,
                                              .include_topic_authorized_operations = true};
    struct topic_call call = {
        {.node_id = -1, .api = &krc_metadata_api, .body = &body, .take = take_facts},
        "Describe",
        .result = facts,
        .arena = &arena};
    int rc = make_call(client, &call, error);
    krc_arena_free(&arena);
    return rc;
}

static int keep_entries(struct topic_call *call, const struct krc_config_result *result,
                        int16_t version)
{
    for (int32_t i = 0; i < result->entry_count; i++) {
        const struct krc_config_entry *e = &result->entries[i];
        if (e->value.data == NULL)
            continue;
        struct krc_topic_setting setting = {krc_arena_text(call->arena, e->name),
                                            krc_arena_text(call->arena, e->value),
                                            e->source == (version == 0 ? 0 : KRC_SOURCE_TOPIC)};
        if (setting.name == NULL || setting.value == NULL)
            return krc_fail_nomem(&call->failure, e->value.len);
        KRC_TRY(krc_settings_add(call->result, setting, &call->failure));
    }
    return KRC_OK;
}

static enum krc_answer_action take_settings(struct krc_request *request,
                                            const struct krc_answer *answer, int16_t *code)
{
    const struct krc_describe_configs_response *r = answer->response;
    if (r->result_count != 1)
        return lack_result(request->arg);
    if ((*code = r->results->error_code) == 0)
        (void)keep_entries(request->arg, r->results, answer->version);
    return conclude(request->arg, *code, r->results->error_message);
}

int krc_topic_read_settings(struct krc_client *client, const char *topic, struct krc_arena *arena,
                            struct krc_topic_settings *settings, krc_error *error)
{
    struct krc_describe_configs_resource resource = {KRC_RESOURCE_TOPIC, krc_bytes_of(topic), NULL,
                                                     -1};
    const struct krc_describe_configs_request body = {&resource, 1};
    struct topic_call call = {
        {.node_id = -1, .api = &krc_describe_configs_api, .body = &body, .take = take_settings},
        "DescribeConfigs",
        .result = settings,
        .arena = arena};
    free(settings->list);
    *settings = (struct krc_topic_settings){0};
    return make_call(client, &call, error);
}

static enum krc_answer_action take_altered(struct krc_request *request,
                                           const struct krc_answer *answer, int16_t *code)
{
    const struct krc_incremental_alter_configs_response *r = answer->response;
    if (r->result_count != 1)
        return lack_result(request->arg);
    *code = r->results->error_code;
    return conclude(request->arg, *code, r->results->error_message);
}

int krc_topic_alter(struct krc_client *client, const char *topic,
                    const struct krc_topic_setting *list, size_t count, krc_error *error)
{
    struct krc_config_change *changes = calloc(count + 1, sizeof *changes);
    struct krc_altered_resource resource = {KRC_RESOURCE_TOPIC, krc_bytes_of(topic), changes,
                                            (int32_t)count};
    const struct krc_incremental_alter_configs_request body = {&resource, 1, false};
    struct topic_call call = {{.node_id = -1,
                               .api = &krc_incremental_alter_configs_api,
                               .body = &body,
                               .take = take_altered},
                              .right = "AlterConfigs"};
    if (changes == NULL)
        return krc_fail_nomem(error, count * sizeof *changes);
    for (size_t i = 0; i < count; i++) {
        changes[i].name = krc_bytes_of(list[i].name);
        changes[i].operation = list[i].value == NULL ? KRC_CONFIG_DELETE : KRC_CONFIG_SET;
        if (list[i].value != NULL)
            changes[i].value = krc_bytes_of(list[i].value);
    }
    int rc = make_call(client, &call, error);
    free(changes);
    return rc;
}

/* With KRaft any broker forwards the request; with ZooKeeper only the controller takes it. */
static enum krc_answer_action take_created(struct krc_request *request,
                                           const struct krc_answer *answer, int16_t *code)
{
    struct topic_call *call = request->arg;
    const struct krc_create_topics_response *r = answer->response;
    if (r->topic_count != 1)
        return lack_result(call);
    if ((*code = r->topics->error_code) == KRC_KAFKA_NOT_CONTROLLER)
        request->node_id = *(const int32_t *)call->result;
    return *code == KRC_KAFKA_TOPIC_ALREADY_EXISTS
               ? KRC_ANSWER_FINAL
               : conclude(call, *code, r->topics->error_message);
}

int krc_topic_create(struct krc_client *client, int32_t controller, struct krc_new_topic *topic,
                     bool only_validates, krc_error *error)
{
    const struct krc_create_topics_request body = {
        topic, 1, (int32_t)client->cluster.link.settings.request_timeout_ms, only_validates};
    struct topic_call call = {
        {.node_id = -1, .api = &krc_create_topics_api, .body = &body, .take = take_created},
        "Create",
        .result = &controller};
    return make_call(client, &call, error);
}
