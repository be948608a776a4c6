/* Reads offsets from the JSON of Spark and Kafka Connect, and locates the values in the text. */
#ifndef KRC_ADMIN_GROUPS_TEXT_COMMITTED_FOREIGN_H
#define KRC_ADMIN_GROUPS_TEXT_COMMITTED_FOREIGN_H

#include "admin/groups/text/committed_fields.h"
#include "base/json.h"

/* These functions recognise and read Spark's form: {"orders": {"0": 23, "1": -2}} */
bool krc_is_spark_map(const struct krc_json *object);
int krc_read_spark_map(struct krc_offsets_file *in, const struct krc_json *object) KRC_MUST_USE;

/* These functions recognise and read Kafka Connect's form: {"partition": {"kafka_topic": "orders",
 * "kafka_partition": 0}, "offset": {"kafka_offset": 23}} */
bool krc_is_connect_entry(const struct krc_json *object, bool is_in_array);
int krc_read_connect_entry(struct krc_offsets_file *in, const struct krc_json *object) KRC_MUST_USE;

/* Returns the token that begins at byte `at` of valid JSON: a string with its quotes, a number or a
 * literal. */
struct krc_bytes krc_json_token(struct krc_bytes text, size_t at);

struct krc_mention krc_json_mention(const struct krc_offsets_file *in, struct krc_committed row,
                                    size_t topic_at, const struct krc_json *offset);

#endif
