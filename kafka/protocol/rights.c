/*
 * Maps authorization errors to the ACL operation to grant.  Source: the authorization checks of
 * Kafka's KafkaApis.
 */
#include "kafka/protocol/rights.h"

#include <stdio.h>
#include <string.h>

#define DENIED(resource, operation) \
    "not authorized for this " resource ": grant " operation " on it"

static const char *topic_refusal(enum krc_api_name api)
{
    switch (api) {
    case KRC_API_FETCH:
    case KRC_API_OFFSET_COMMIT:
    case KRC_API_OFFSET_DELETE:
    case KRC_API_DESCRIBE_PRODUCERS:
        return DENIED("topic", "Read");
    case KRC_API_PRODUCE:
    case KRC_API_ADD_PARTITIONS_TO_TXN:
        return DENIED("topic", "Write");
    case KRC_API_DESCRIBE_CONFIGS:
        return DENIED("topic", "DescribeConfigs");
    case KRC_API_CONSUMER_GROUP_DESCRIBE:
    case KRC_API_SHARE_GROUP_DESCRIBE:
    case KRC_API_STREAMS_GROUP_DESCRIBE:
        return "not authorized for a topic of this group: grant Describe on all its topics";
    default:
        return DENIED("topic", "Describe");
    }
}

static const char *group_refusal(enum krc_api_name api)
{
    switch (api) {
    case KRC_API_OFFSET_COMMIT:
    case KRC_API_JOIN_GROUP:
    case KRC_API_SYNC_GROUP:
    case KRC_API_HEARTBEAT:
    case KRC_API_LEAVE_GROUP:
    case KRC_API_CONSUMER_GROUP_HEARTBEAT:
        return DENIED("group", "Read");
    case KRC_API_DELETE_GROUPS:
    case KRC_API_OFFSET_DELETE:
        return DENIED("group", "Delete");
    default:
        return DENIED("group", "Describe");
    }
}

const char *krc_refusal_text(enum krc_api_name api, int16_t error_code)
{
    return error_code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED   ? topic_refusal(api)
           : error_code == KRC_KAFKA_GROUP_AUTHORIZATION_FAILED ? group_refusal(api)
                                                                : krc_kafka_error_text(error_code);
}

enum krc_kind krc_refusal_kind(int16_t error_code)
{
    return error_code == KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED   ? KRC_KIND_TOPIC_DENIED
           : error_code == KRC_KAFKA_GROUP_AUTHORIZATION_FAILED ? KRC_KIND_GROUP_DENIED
                                                                : KRC_KIND_OTHER;
}

/* Replaces the first occurrence of `old` in the error's message. */
static void replace_advice(krc_error *error, const char *old, const char *advice)
{
    char rest[sizeof error->message], *at = strstr(error->message, old);
    if (at == NULL)
        return;
    snprintf(rest, sizeof rest, "%s", at + strlen(old));
    snprintf(at, (size_t)(error->message + sizeof error->message - at), "%s%.*s", advice,
             (int)sizeof rest / 2, rest);
}

int krc_advise_for(enum krc_api_name api, int rc, krc_error *error)
{
    if (rc != KRC_E_REFUSED || error == NULL)
        return rc;
    replace_advice(error, DENIED("topic", "Describe"), topic_refusal(api));
    replace_advice(error, DENIED("topic", "Read"), topic_refusal(api));
    replace_advice(error, DENIED("group", "Describe"), group_refusal(api));
    replace_advice(error, DENIED("group", "Read"), group_refusal(api));
    return rc;
}
