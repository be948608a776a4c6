/*
 * Works around the ways in which librdkafka's mock cluster (test.mock.num.brokers) departs from
 * Kafka's protocol.
 *
 * The mock's first response on a connection is malformed, which identifies it.  Nothing here
 * applies to other connections, and repaired responses are read as strictly as any other.
 */
#ifndef KRC_KAFKA_PROTOCOL_MOCK_CLUSTER_H
#define KRC_KAFKA_PROTOCOL_MOCK_CLUSTER_H

#include "kafka/protocol/api.h"

/* Repairs a response frame, given without its size prefix, if it has one of the mock's faults.  The
 * result is what Kafka would send, which is never longer.  Returns whether the frame was
 * repaired. */
bool krc_mock_mend(enum krc_api_name api, uint8_t *frame, size_t *len);

/* Fills in the checksums of the transaction markers in `frame`, which the mock sends as 0. */
void krc_mock_seal_markers(const struct krc_fetch_response *response, uint8_t *frame);

/* Like krc_api_version, but avoids the versions that the mock offers and does not implement. */
int16_t krc_mock_version(const struct krc_api *api, int16_t mock_lowest, int16_t mock_highest);

#endif
