/* IncrementalAlterConfigs: sets or deletes some properties of a topic. */
#ifndef KRC_PROTOCOL_INCREMENTAL_ALTER_CONFIGS_H
#define KRC_PROTOCOL_INCREMENTAL_ALTER_CONFIGS_H

#include "kafka/protocol/wire.h"

enum { KRC_CONFIG_SET = 0, KRC_CONFIG_DELETE = 1 };

struct krc_config_change {
    struct krc_bytes name;
    int8_t operation;
    struct krc_bytes value; /* nullable */
};

struct krc_altered_resource {
    int8_t type;
    struct krc_bytes name;
    struct krc_config_change *changes;
    int32_t change_count;
};

struct krc_incremental_alter_configs_request {
    struct krc_altered_resource *resources;
    int32_t resource_count;
    bool validate_only;
};

struct krc_alter_result {
    int16_t error_code;
    struct krc_bytes error_message; /* nullable */
    int8_t type;
    struct krc_bytes name;
};

struct krc_incremental_alter_configs_response {
    int32_t throttle_time_ms;
    struct krc_alter_result *results;
    int32_t result_count;
};

void krc_incremental_alter_configs_request(struct krc_wire *w, void *request);
void krc_incremental_alter_configs_response(struct krc_wire *w, void *response);

#endif
