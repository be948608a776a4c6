/* DescribeConfigs: a topic's configuration. */
#ifndef KRC_KAFKA_PROTOCOL_DESCRIBE_CONFIGS_H
#define KRC_KAFKA_PROTOCOL_DESCRIBE_CONFIGS_H

#include "kafka/protocol/wire.h"

enum { KRC_RESOURCE_TOPIC = 2, KRC_RESOURCE_BROKER = 4 };
/* This config source means that the topic overrides the brokers' default. */
enum { KRC_SOURCE_TOPIC = 1 };

struct krc_describe_configs_resource {
    int8_t type;
    struct krc_bytes name;
    struct krc_bytes *keys; /* names of properties */
    int32_t key_count;      /* -1 requests all properties */
};

struct krc_describe_configs_request {
    struct krc_describe_configs_resource *resources;
    int32_t resource_count;
    /* krc never requests synonyms (v1+) or documentation (v3+). */
};

struct krc_config_entry {
    struct krc_bytes name;
    struct krc_bytes value; /* nullable */
    int8_t source;          /* where the value is set; in v0, whether the value is the default */
    /* krc ignores the fields read-only, sensitive, synonyms, type and documentation. */
};

struct krc_config_result {
    int16_t error_code;
    struct krc_bytes error_message; /* nullable */
    int8_t type;
    struct krc_bytes name;
    struct krc_config_entry *entries;
    int32_t entry_count;
};

struct krc_describe_configs_response {
    int32_t throttle_time_ms;
    struct krc_config_result *results;
    int32_t result_count;
};

void krc_describe_configs_request(struct krc_wire *w, void *request);
void krc_describe_configs_response(struct krc_wire *w, void *response);

#endif
