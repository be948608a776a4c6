/* Defines the APIs that only the tools send: krc_produce_api, and so on. */
#ifndef KRC_PROTOCOL_APIS_H
#define KRC_PROTOCOL_APIS_H

#include "kafka/protocol/api.h"
#include "protocol/add_partitions_to_txn.h"
#include "protocol/create_partitions.h"
#include "protocol/create_topics.h"
#include "protocol/delete_groups.h"
#include "protocol/describe_acls.h"
#include "protocol/describe_producers.h"
#include "protocol/end_txn.h"
#include "protocol/incremental_alter_configs.h"
#include "protocol/init_producer_id.h"
#include "protocol/list_groups.h"
#include "protocol/offset_delete.h"
#include "protocol/produce.h"
#include "protocol/share_group_describe.h"
#include "protocol/streams_group_describe.h"
#include "protocol/write_txn_markers.h"

KRC_APIS_BY_SENDER(KRC_API_OMIT, KRC_API_DEFINE)

#endif
