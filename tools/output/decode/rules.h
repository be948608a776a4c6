/* The internals of a decoder: its rules, and the table of the types that they can have. */
#ifndef KRC_OUTPUT_DECODE_RULES_H
#define KRC_OUTPUT_DECODE_RULES_H

#include <pthread.h>
#include <stdatomic.h>

#include "output/decode/catalog.h"
#include "output/decode/dropping.h"
#include "output/decode/envelope.h"
#include "output/decode/field_search.h"
#include "output/decode/json_schema.h"
#include "output/decode/writer_ids.h"

enum { KRC_SETTING_SIZE = 100 };

/* How keys, or values, are decoded. */
struct krc_decode_rule {
    const char *name; /* "key", "value" */
    /* The type to decode as, or NULL if the bytes are not decoded. */
    const struct krc_decode_type *row;
    char setting[KRC_SETTING_SIZE]; /* the type, as a replay stores it */
    const void *schema;          /* the schema from a file, if all records have the same schema */
    struct krc_proto_pool *pool; /* the Protobuf definitions from a file */
    struct krc_json_schema_file json_file; /* zeroed unless the schema is a JSON Schema file */
    uint64_t fingerprint;
    struct krc_writer_ids writer_ids; /* only for avro:FILE */
    bool is_text;
    bool has_objects;                   /* see krc_field_decoder_has_objects */
    const struct krc_drop_paths *drops; /* NULL: no field is dropped */
    struct krc_unreadable *unreadable;  /* counts the failures instead; or NULL */
    _Atomic(long long) failures, null_fields, dropped, extended;
};

struct krc_field_decoder {
    struct krc_field_decoder_owner owner;
    struct krc_decode_rule key, value;
    /* Finds the schemas of ids.  It is NULL if neither keys nor values need it. */
    struct krc_catalog *catalog;
    /* The schemas from Kafka Connect's envelopes, or NULL if neither keys nor values need them. */
    struct krc_envelopes *envelopes;
    struct krc_arena schemas; /* owns the schemas that were read from files */
    bool is_quiet;            /* the owner fails for a row with a hole, so it needs no note */
    atomic_uint notes;        /* a bit for each note that was already reported */
    pthread_mutex_t mutex;    /* guards `warned` */
    struct krc_partition_map warned; /* topics, with a number for each warning that they have had */
};

/* The state of decoding one key or value. */
struct krc_decode_task {
    struct krc_decoding d;
    const struct krc_decode_rule *rule;
    struct krc_field_decoder *decoder;
    const struct krc_record *record;
    const char *topic;
    struct krc_schema_id frame;
    struct krc_buffer inflated;
    struct krc_arena *passing; /* owns a schema that is not kept; NULL: there is none */
    enum krc_schema_asking asking;
    bool is_partial, drops_fields, has_other_writer; /* as in krc_decoded_field */
};

struct krc_decode_type {
    const char *name;
    void (*decode)(struct krc_decode_task *t);
    enum {
        KRC_NO_SCHEMA,
        KRC_SCHEMA_IN_FILE,
        KRC_SCHEMA_IN_REGISTRY
    } schema; /* a file's path follows the name */
    /* Describes the decoded type.  `self` is the schema, or the rule's `setting` for a type without
     * a schema. */
    void (*describe)(const void *self, struct krc_types *all, struct krc_type *type);
    /* Finds a record's schema.  It is NULL if all records have the same schema. */
    const void *(*find)(struct krc_decode_task *t);
    enum krc_schema_format format;
};

/* Returns whether the rule is avro:FILE. */
bool krc_rule_has_avro_file(const struct krc_decode_rule *rule);

/* Returns whether the rule decodes the data as anything but a string. */
bool krc_rule_has_fields(const struct krc_decode_rule *rule);

/* Sets a rule from `text`, the value of decode.key or decode.value. */
int krc_rule_set(struct krc_field_decoder *decoder, struct krc_decode_rule *rule, const char *text,
                 krc_error *error) KRC_MUST_USE;

/* Reads the data as the rule's `decode` does, but only for a search.  The task has no visitor. */
void krc_rule_search(struct krc_decode_task *t, struct krc_field_search *search);

/* Returns whether the rule decodes the data into fields with names. */
bool krc_rule_has_named_fields(const struct krc_decode_rule *rule);

/* Reads the data as the rule's `decode` does, and writes it with its frame, but without the dropped
 * fields.  The rule has named fields, and the task has no visitor. */
void krc_rule_drop(struct krc_decode_task *t, struct krc_dropping *x);

/* Decodes data that has passed krc_rule_drop, and hides what is left of the dropped fields.  A visitor
 * that counts fields gets all of them, and has no columns for those. */
void krc_rule_decode_kept(struct krc_decode_task *t);

/* Adapts the rule to an existing output.  `begun` starts with the output's stored setting. */
void krc_rule_continue(struct krc_decode_rule *rule, const char *begun);

#endif
