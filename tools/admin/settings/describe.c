/* Turns a DescribeConfigs response into lists of settings. */
#include "admin/settings/describe.h"

#include <stdlib.h>

static int pass_description(struct krc_describing *d, const struct krc_config_result *result,
                            int16_t version)
{
    struct krc_arena texts = {0};
    struct krc_description one = {krc_arena_text(&texts, result->name),
                                  .error_code = result->error_code,
                                  .error_message = result->error_message};
    int rc = one.name != NULL ? KRC_OK : krc_fail_nomem(&d->failure, result->name.len);
    for (int32_t i = 0; rc >= 0 && one.error_code == 0 && i < result->entry_count; i++) {
        const struct krc_config_entry *e = &result->entries[i];
        bool is_override = e->source == (version == 0 ? 0 : KRC_SOURCE_TOPIC);
        if (e->value.data != NULL)
            rc = krc_settings_add_copy(&one.settings, e->name, e->value, is_override, &texts,
                                       &d->failure);
    }
    if (rc >= 0)
        rc = d->take(d->arg, &one, &d->failure);
    free(one.settings.list);
    krc_arena_free(&texts);
    return rc;
}

static enum krc_response_action take_descriptions(struct krc_request *request,
                                                  const struct krc_response *answer, int16_t *code)
{
    struct krc_describing *d = request->arg;
    const struct krc_describe_configs_response *r = answer->response;
    *code = 0;
    for (int32_t i = 0; i < r->result_count && d->failure.code == KRC_OK; i++) {
        int16_t refusal = r->results[i].error_code;
        bool is_temporary = refusal != 0 && refusal != KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION &&
                            krc_kafka_error_retriable(refusal);
        if (is_temporary || pass_description(d, &r->results[i], answer->version) == 1)
            *code = refusal;
    }
    return *code != 0 ? KRC_RESPONSE_RETRY : KRC_RESPONSE_FINAL;
}

struct krc_request krc_describe_request(struct krc_describing *d)
{
    return (struct krc_request){.node_id = -1,
                                .api = &krc_describe_configs_api,
                                .body = &d->body,
                                .take = take_descriptions,
                                .arg = d};
}

int krc_describe_result(const struct krc_request *request, krc_error *error)
{
    struct krc_describing *d = request->arg;
    if (request->rc < 0 && request->rc != KRC_E_UNSUPPORTED)
        return krc_request_explain(request, error);
    return krc_return(d->failure.code, &d->failure, error);
}
