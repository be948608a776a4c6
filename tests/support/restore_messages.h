/*
 * The fields of the requests and responses that only a restore uses, for messages.c.
 */
#ifndef KRC_TESTS_RESTORE_MESSAGES_H
#define KRC_TESTS_RESTORE_MESSAGES_H

#include "tests/support/visit.h"

visit_fn produce_request, produce_response;
visit_fn init_producer_id_request, init_producer_id_response;
visit_fn add_partitions_to_txn_request, add_partitions_to_txn_response;
visit_fn end_txn_request, end_txn_response;
visit_fn create_partitions_request, create_partitions_response;
visit_fn create_topics_request, create_topics_response;
visit_fn incremental_alter_configs_request, incremental_alter_configs_response;

#endif
