#include "tests/support/restore_messages.h"

#include "protocol/apis.h"

NUMBERS(partitions, "partitions")
NUMBERS(broker_ids, "broker_ids")

/* ---- Produce -------------------------------------------------------------------------------- */

static void produce_request_partition(struct visit *v, void *element)
{
    struct krc_produce_request_partition *m = element;
    NUMBER("index", m->index);
    visit_text(v, "records", &m->records, NULLABLE);
}

static void produce_request_topic(struct visit *v, void *element)
{
    struct krc_produce_request_topic *m = element;
    visit_text(v, "name", &m->name, NOT_NULL);
    ARRAY("partition_data", m->partitions, m->partition_count, NOT_NULL, produce_request_partition);
}

void produce_request(struct visit *v, void *request)
{
    struct krc_produce_request *m = request;
    visit_text(v, "transactional_id", &m->transactional_id, NULLABLE);
    NUMBER("acks", m->acks);
    NUMBER("timeout_ms", m->timeout_ms);
    ARRAY("topic_data", m->topics, m->topic_count, NOT_NULL, produce_request_topic);
}

static void produce_record_error(struct visit *v, void *element)
{
    struct krc_produce_record_error *m = element;
    NUMBER("batch_index", m->index);
    visit_text(v, "batch_index_error_message", &m->message, NULLABLE);
}

static void produce_partition(struct visit *v, void *element)
{
    struct krc_produce_partition *m = element;
    NUMBER("index", m->index);
    NUMBER("error_code", m->error_code);
    NUMBER("base_offset", m->base_offset);
    NUMBER("log_append_time_ms", m->log_append_time_ms);
    NUMBER("log_start_offset", m->log_start_offset);
    if (v->version >= 8)
        ARRAY("record_errors", m->record_errors, m->record_error_count, NOT_NULL,
              produce_record_error);
    visit_text_in(v, "error_message", &m->error_message, NULLABLE, 8, EVER);
}

static void produce_topic(struct visit *v, void *element)
{
    struct krc_produce_topic *m = element;
    visit_text(v, "name", &m->name, NOT_NULL);
    ARRAY("partition_responses", m->partitions, m->partition_count, NOT_NULL, produce_partition);
}

void produce_response(struct visit *v, void *response)
{
    struct krc_produce_response *m = response;
    ARRAY("responses", m->topics, m->topic_count, NOT_NULL, produce_topic);
    NUMBER("throttle_time_ms", m->throttle_time_ms);
}

/* ---- InitProducerId ------------------------------------------------------------------------- */

void init_producer_id_request(struct visit *v, void *request)
{
    struct krc_init_producer_id_request *m = request;
    visit_text(v, "transactional_id", &m->transactional_id, NULLABLE);
    NUMBER("transaction_timeout_ms", m->transaction_timeout_ms);
    NUMBER_IN("producer_id", m->producer_id, 3, EVER, 0);
    NUMBER_IN("producer_epoch", m->producer_epoch, 3, EVER, 0);
}

void init_producer_id_response(struct visit *v, void *response)
{
    struct krc_init_producer_id_response *m = response;
    NUMBER("throttle_time_ms", m->throttle_time_ms);
    NUMBER("error_code", m->error_code);
    NUMBER("producer_id", m->producer_id);
    NUMBER("producer_epoch", m->producer_epoch);
}

/* ---- AddPartitionsToTxn --------------------------------------------------------------------- */

static void add_partitions_request_topic(struct visit *v, void *element)
{
    struct krc_add_partitions_request_topic *m = element;
    visit_text(v, "name", &m->name, NOT_NULL);
    ARRAY("partitions", m->partitions, m->partition_count, NOT_NULL, partitions);
}

void add_partitions_to_txn_request(struct visit *v, void *request)
{
    struct krc_add_partitions_to_txn_request *m = request;
    visit_text(v, "v3_and_below_transactional_id", &m->transactional_id, NOT_NULL);
    NUMBER("v3_and_below_producer_id", m->producer_id);
    NUMBER("v3_and_below_producer_epoch", m->producer_epoch);
    ARRAY("v3_and_below_topics", m->topics, m->topic_count, NOT_NULL, add_partitions_request_topic);
}

static void add_partitions_partition(struct visit *v, void *element)
{
    struct krc_add_partitions_partition *m = element;
    NUMBER("partition_index", m->index);
    NUMBER("partition_error_code", m->error_code);
}

static void add_partitions_topic(struct visit *v, void *element)
{
    struct krc_add_partitions_topic *m = element;
    visit_text(v, "name", &m->name, NOT_NULL);
    ARRAY("results_by_partition", m->partitions, m->partition_count, NOT_NULL,
          add_partitions_partition);
}

void add_partitions_to_txn_response(struct visit *v, void *response)
{
    struct krc_add_partitions_to_txn_response *m = response;
    NUMBER("throttle_time_ms", m->throttle_time_ms);
    ARRAY("results_by_topic_v3_and_below", m->topics, m->topic_count, NOT_NULL,
          add_partitions_topic);
}

/* ---- EndTxn --------------------------------------------------------------------------------- */

void end_txn_request(struct visit *v, void *request)
{
    struct krc_end_txn_request *m = request;
    visit_text(v, "transactional_id", &m->transactional_id, NOT_NULL);
    NUMBER("producer_id", m->producer_id);
    NUMBER("producer_epoch", m->producer_epoch);
    visit_boolean(v, "committed", &m->commits, 0, EVER);
}

void end_txn_response(struct visit *v, void *response)
{
    struct krc_end_txn_response *m = response;
    NUMBER("throttle_time_ms", m->throttle_time_ms);
    NUMBER("error_code", m->error_code);
}

/* ---- CreateTopics --------------------------------------------------------------------------- */

static void replica_assignment(struct visit *v, void *element)
{
    struct krc_replica_assignment *m = element;
    NUMBER("partition_index", m->partition);
    ARRAY("broker_ids", m->brokers, m->broker_count, NOT_NULL, broker_ids);
}

static void topic_config(struct visit *v, void *element)
{
    struct krc_topic_config *m = element;
    visit_text(v, "name", &m->name, NOT_NULL);
    visit_text(v, "value", &m->value, NULLABLE);
}

static void new_topic(struct visit *v, void *element)
{
    struct krc_new_topic *m = element;
    visit_text(v, "name", &m->name, NOT_NULL);
    NUMBER("num_partitions", m->partition_count);
    NUMBER("replication_factor", m->replication_factor);
    ARRAY("assignments", m->assignments, m->assignment_count, NOT_NULL, replica_assignment);
    ARRAY("configs", m->configs, m->config_count, NOT_NULL, topic_config);
}

void create_topics_request(struct visit *v, void *request)
{
    struct krc_create_topics_request *m = request;
    ARRAY("topics", m->topics, m->topic_count, NOT_NULL, new_topic);
    NUMBER("timeout_ms", m->timeout_ms);
    visit_boolean(v, "validate_only", &m->validate_only, 0, EVER);
}

static void created_config(struct visit *v, void *element)
{
    struct krc_created_config *m = element;
    visit_text(v, "name", &m->name, NOT_NULL);
    visit_text(v, "value", &m->value, NULLABLE);
}

static void created_topic(struct visit *v, void *element)
{
    struct krc_created_topic *m = element;
    visit_text(v, "name", &m->name, NOT_NULL);
    visit_uuid(v, "topic_id", &m->id, 7);
    NUMBER("error_code", m->error_code);
    visit_text(v, "error_message", &m->error_message, NULLABLE);
    NUMBER_IN("num_partitions", m->partition_count, 5, EVER, 0);
    NUMBER_IN("replication_factor", m->replication_factor, 5, EVER, 0);
    if (v->version >= 5)
        ARRAY("configs", m->configs, m->config_count, NULLABLE, created_config);
}

void create_topics_response(struct visit *v, void *response)
{
    struct krc_create_topics_response *m = response;
    NUMBER("throttle_time_ms", m->throttle_time_ms);
    ARRAY("topics", m->topics, m->topic_count, NOT_NULL, created_topic);
}

/* ---- CreatePartitions ----------------------------------------------------------------------- */

static void new_partition(struct visit *v, void *element)
{
    struct krc_new_partition *m = element;
    ARRAY("broker_ids", m->brokers, m->broker_count, NOT_NULL, broker_ids);
}

static void growing_topic(struct visit *v, void *element)
{
    struct krc_growing_topic *m = element;
    visit_text(v, "name", &m->name, NOT_NULL);
    NUMBER("count", m->partition_count);
    ARRAY("assignments", m->assignments, m->assignment_count, NULLABLE, new_partition);
}

void create_partitions_request(struct visit *v, void *request)
{
    struct krc_create_partitions_request *m = request;
    ARRAY("topics", m->topics, m->topic_count, NOT_NULL, growing_topic);
    NUMBER("timeout_ms", m->timeout_ms);
    visit_boolean(v, "validate_only", &m->validate_only, 0, EVER);
}

static void grown_topic(struct visit *v, void *element)
{
    struct krc_grown_topic *m = element;
    visit_text(v, "name", &m->name, NOT_NULL);
    NUMBER("error_code", m->error_code);
    visit_text(v, "error_message", &m->error_message, NULLABLE);
}

void create_partitions_response(struct visit *v, void *response)
{
    struct krc_create_partitions_response *m = response;
    NUMBER("throttle_time_ms", m->throttle_time_ms);
    ARRAY("results", m->results, m->result_count, NOT_NULL, grown_topic);
}

/* ---- IncrementalAlterConfigs ---------------------------------------------------------------- */

static void config_change(struct visit *v, void *element)
{
    struct krc_config_change *m = element;
    visit_text(v, "name", &m->name, NOT_NULL);
    NUMBER("config_operation", m->operation);
    visit_text(v, "value", &m->value, NULLABLE);
}

static void altered_resource(struct visit *v, void *element)
{
    struct krc_altered_resource *m = element;
    NUMBER("resource_type", m->type);
    visit_text(v, "resource_name", &m->name, NOT_NULL);
    ARRAY("configs", m->changes, m->change_count, NOT_NULL, config_change);
}

void incremental_alter_configs_request(struct visit *v, void *request)
{
    struct krc_incremental_alter_configs_request *m = request;
    ARRAY("resources", m->resources, m->resource_count, NOT_NULL, altered_resource);
    visit_boolean(v, "validate_only", &m->validate_only, 0, EVER);
}

static void alter_result(struct visit *v, void *element)
{
    struct krc_alter_result *m = element;
    NUMBER("error_code", m->error_code);
    visit_text(v, "error_message", &m->error_message, NULLABLE);
    NUMBER("resource_type", m->type);
    visit_text(v, "resource_name", &m->name, NOT_NULL);
}

void incremental_alter_configs_response(struct visit *v, void *response)
{
    struct krc_incremental_alter_configs_response *m = response;
    NUMBER("throttle_time_ms", m->throttle_time_ms);
    ARRAY("responses", m->results, m->result_count, NOT_NULL, alter_result);
}
