/*
 * The schemas of the records that brokers and controllers write for themselves, as tables.
 *
 * Source: the message definitions (.json) in Kafka's group-coordinator, transaction-coordinator,
 * share-coordinator, metadata and clients, release 4.3.1.  kafka/protocol/wire.h has the encoding.
 */
#ifndef KRC_INTERNAL_TOPICS_SCHEMA_H
#define KRC_INTERNAL_TOPICS_SCHEMA_H

#include <krc.h>
#include <stdio.h>

enum krc_field_type {
    KRC_FIELD_BOOL,
    KRC_FIELD_INT8,
    KRC_FIELD_INT16,
    KRC_FIELD_UINT16,
    KRC_FIELD_INT32,
    KRC_FIELD_INT64,
    KRC_FIELD_FLOAT64,
    KRC_FIELD_UUID,
    KRC_FIELD_STRING,
    KRC_FIELD_BYTES,
    KRC_FIELD_STRUCT,
    KRC_FIELD_PROTOCOL_TYPE, /* a string; KRC_FIELD_CONSUMER is read only if it is "consumer" */
    KRC_FIELD_CONSUMER, /* bytes with a message of the consumer protocol: int16 version, fields */
};

struct krc_field {
    const char *name; /* NULL after the last field */
    enum krc_field_type type;
    bool array, nullable, tagged;
    uint32_t tag;
    /* The first and last version with this field.  `until` is 0 if all later versions have it. */
    int16_t since, until;
    /* The nested fields, if this field is a struct or has an embedded message. */
    const struct krc_field *fields;
};

/* A type of record.  Keys have one version, which is not flexible. */
struct krc_schema {
    const char *name;
    const struct krc_field *key, *value; /* `value` is NULL if this record type does not exist */
    int16_t newest, flexible_since; /* the value's newest version, and its first flexible version */
};

/* The record types of a topic; their ids are the indexes. */
struct krc_schemas {
    const char *topic;
    const struct krc_schema *list;
    size_t count;
    bool keyed; /* the record type is encoded in the key, not in the value */
};

extern const struct krc_schemas krc_topic_schemas[4];
extern const struct krc_schemas krc_control_schemas;

/* ---- JSON ---------------------------------------------------------------------------------- */

struct krc_internal_message {
    const struct krc_field *fields;
    struct krc_bytes bytes;
    int16_t version;
    bool flexible;
};

/* Returns whether the bytes are exactly one such message. */
bool krc_message_is_valid(const struct krc_internal_message *message);

/* Prints a valid message as Kafka's JSON converters do: tagged fields only if they are there. */
void krc_message_print(FILE *out, const struct krc_internal_message *message);

#endif
