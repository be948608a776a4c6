/*
 * Decodes keys and values by the properties decode.key and decode.value.
 */
#ifndef KRC_OUTPUT_DECODE_DECODER_H
#define KRC_OUTPUT_DECODE_DECODER_H

#include "base/buffer.h"
#include "base/topic_partition.h"
#include "output/decode/binding.h"
#include "output/decode/owner.h"
#include "output/decode/type.h"
#include "output/decode/versions.h"
#include "output/decode/visitor.h"
#include "store/store.h"

/* Returns an owner that passes notes to the function of krc_config_set_note. */
struct krc_field_decoder_owner krc_application_as_owner(krc_config *config);

/*
 * Opens a decoder.  `*decoder` is NULL if nothing is to be decoded; the next five functions accept
 * NULL.  Close it even after an error.
 */
int krc_field_decoder_open(struct krc_field_decoder **decoder,
                           const struct krc_field_decoder_owner *owner,
                           krc_error *error) KRC_MUST_USE;
void krc_field_decoder_close(struct krc_field_decoder *decoder);

/* Sets the store where schemas are kept, or NULL; call it before the first record. */
int krc_field_decoder_use_store(struct krc_field_decoder *decoder, struct krc_store *store,
                                krc_error *error) KRC_MUST_USE;

/* Also keeps the schemas in this output, whose store is only in memory. */
int krc_field_decoder_use_output(struct krc_field_decoder *decoder, const char *location,
                                 krc_error *error) KRC_MUST_USE;

/*
 * Describes the decoder, as in "key=string,value=avro", or as "none".  The text has a checksum in
 * place of a file, and includes the properties that change the result.
 */
void krc_field_decoder_describe(const struct krc_field_decoder *decoder, char *text, size_t size);

/*
 * Continues an output that has stored `begun`, a text of krc_field_decoder_describe.  If an earlier
 * release made fewer columns of the same JSON Schema, the output keeps them until replay.new.schema is set.
 */
void krc_field_decoder_continue(struct krc_field_decoder *decoder, const char *begun);

/* Returns whether two texts of krc_field_decoder_describe differ at most in the contents of files. */
bool krc_differ_only_in_schemas(const char *left, const char *right);

/* Notes how many keys and values could not be decoded since the last report, if any. */
void krc_field_decoder_report(struct krc_field_decoder *decoder);

const struct krc_field_decoder_owner *
krc_field_decoder_owner_of(const struct krc_field_decoder *decoder);

/* Whether the types of the values depend on schemas that records name.  NULL is fine. */
bool krc_field_decoder_has_schemas(const struct krc_field_decoder *decoder);

enum krc_record_field { KRC_RECORD_KEY, KRC_RECORD_VALUE };
#define KRC_KEY_AND_VALUE(which) \
    for (enum krc_record_field which = KRC_RECORD_KEY; which <= KRC_RECORD_VALUE; which++)

/*
 * Whether the field is decoded.  `schema` gets the fallback for when no record names a schema: the
 * schema of all records, or the main message of a file; with a registry, its `self` is NULL.  Both
 * pointers may be NULL.
 */
bool krc_field_decoder_decodes(const struct krc_field_decoder *decoder, enum krc_record_field which,
                               struct krc_writer_schema *schema);

/* Returns whether all keys, or all values, have the one type that a schema file declares. */
bool krc_field_decoder_has_fixed_schema(const struct krc_field_decoder *decoder,
                                        enum krc_record_field which);

/* Returns whether the keys or values may use any number of schemas, rather than only the types in
 * one schema file. */
bool krc_field_decoder_has_versions(const struct krc_field_decoder *decoder,
                                    enum krc_record_field which);

/*
 * Finds the schema that a record names.  Returns 1, or 0 if there is none.  If the schema is not
 * kept, its `self` is NULL, and `parts` is filled.  `error` is not NULL.
 */
int krc_field_decoder_find_schema(struct krc_field_decoder *decoder, enum krc_record_field which,
                                  const struct krc_topic_partition *place,
                                  const struct krc_record *record, struct krc_writer_schema *schema,
                                  struct krc_schema_parts *parts, krc_error *error) KRC_MUST_USE;

/* Gets the record's schemas into the store, without a long wait for the registry.  It fails only if a
 * later call may succeed; decoding reports all other errors. */
int krc_field_decoder_prepare(struct krc_field_decoder *decoder, const char *topic,
                              const struct krc_record *record, krc_error *error) KRC_MUST_USE;

/* Lists the registry's versions of the subject that the schema `usual` belongs to.  `usual` may be
 * NULL. */
int krc_field_decoder_find_versions(struct krc_field_decoder *decoder, enum krc_record_field which,
                                    const char *topic, const struct krc_writer_schema *usual,
                                    struct krc_versions *versions, krc_error *error) KRC_MUST_USE;

/* The same for choosing columns, with a note if the versions are not known. */
int krc_field_decoder_list_versions(struct krc_field_decoder *decoder, enum krc_record_field which,
                                    const char *topic, const struct krc_writer_schema *usual,
                                    struct krc_versions *versions, krc_error *error) KRC_MUST_USE;

/* ---- Schema ids with avro:FILE ---------------------------------------------------------------- */

/* Returns NULL unless the field is decoded as avro:FILE, and then also sets the schema's fingerprint.
 * `decoder` and `fingerprint` may be NULL. */
struct krc_writer_ids *krc_field_decoder_writer_ids(struct krc_field_decoder *decoder,
                                                    enum krc_record_field which,
                                                    int64_t *fingerprint);

/* Returns whether the key or value can be decoded, which may make its id the topic's first one. */
bool krc_field_decoder_try(struct krc_field_decoder *decoder, enum krc_record_field which,
                           const char *topic, const struct krc_record *record);

/* ---- Records ---------------------------------------------------------------------------------- */

/* The result of decoding a key or a value.  Zero the struct once, and reuse it. */
struct krc_decoded_field {
    enum { KRC_NOT_DECODED /* it is null, or has no type */, KRC_DECODED, KRC_UNDECODABLE } outcome;
    /* For KRC_UNDECODABLE, the reason.  Otherwise the buffer is emptied for the visitor to use. */
    struct krc_buffer text;
    /* The bytes of the key or value.  They are NULL if it is undecodable, and has dropped fields. */
    struct krc_bytes plain;
    /* The field is decoded as "string" or "uuid". */
    bool is_text;
    bool is_partial; /* DECODED, but without the fields that its schema lacks */
    /* Those fields make the result incomplete.  They do not if the record has more than its writer's own
     * schema declares, and a column keeps its bytes. */
    bool drops_fields;
    bool has_other_writer; /* UNDECODABLE, because avro:FILE does not accept its schema id */
    bool is_reported;      /* UNDECODABLE, as krc_drop_fields has already found */
    /* If it is partial, the visitor's owner may set this to the path of a missing field. */
    const char *undeclared;
    /* The schema id that the record names, or -1 if it has no id. */
    int64_t schema_id;
    const uint8_t *schema_guid; /* 16 bytes in the record; NULL: none */
};

/*
 * Decodes a key or value; any thread may call it.  Bytes that cannot be decoded are not an error.
 * After an error, the record must not be written: a later run may decode it.  `error` is not NULL.
 */
int krc_decode_field(struct krc_field_decoder *decoder, enum krc_record_field which,
                     const struct krc_topic_partition *place, const struct krc_record *record,
                     struct krc_visitor *visitor, struct krc_decoded_field *field,
                     krc_error *error) KRC_MUST_USE;

/* Returns whether a search decodes the key or value.  Otherwise it reads the bytes as JSON, and so it
 * does with a string.  `decoder` may be NULL, also in the next function. */
bool krc_is_searched_decoded(const struct krc_field_decoder *decoder, enum krc_record_field which);

/* Runs a search on a key or value that is not null, if krc_is_searched_decoded.  KRC_E_CORRUPT: the data
 * is unreadable.  Other errors are as in krc_decode_field. */
struct krc_field_search;
int krc_search_field(struct krc_field_decoder *decoder, enum krc_record_field which,
                     const struct krc_topic_partition *place, const struct krc_record *record,
                     struct krc_field_search *search, krc_error *error) KRC_MUST_USE;

/* ---- Dropped fields --------------------------------------------------------------------------- */

/*
 * Says that the keys or values which will be decoded have passed krc_drop_fields.  Searches still take
 * any record, unless they hide dropped fields.  Returns false if the type has no fields with names.
 */
struct krc_drop_paths;
bool krc_field_decoder_use_drops(struct krc_field_decoder *decoder, enum krc_record_field which,
                                 const struct krc_drop_paths *paths);

/* Returns those paths, or NULL.  `decoder` may be NULL, also in the next function. */
const struct krc_drop_paths *krc_field_decoder_drops(const struct krc_field_decoder *decoder,
                                                     enum krc_record_field which);

/* Returns whether the fields of the keys or values get columns from a schema, and whether that may be the
 * schema in Connect's envelope. */
bool krc_field_decoder_has_columns(const struct krc_field_decoder *decoder,
                                   enum krc_record_field which, bool *opens_envelopes);

/* Writes a key or value that is not null without its dropped fields.  Errors are as in krc_search_field. */
struct krc_dropping;
int krc_drop_fields(struct krc_field_decoder *decoder, enum krc_record_field which,
                    const struct krc_topic_partition *place, const struct krc_record *record,
                    struct krc_dropping *dropping, krc_error *error) KRC_MUST_USE;

/* ---- What is missing in the result: output/decode/faults.c ------------------------------------ */

/* Leaves the report of undecodable keys or values to `unreadable`, unless another one has it already. */
struct krc_unreadable;
void krc_field_decoder_report_to(struct krc_field_decoder *decoder, enum krc_record_field which,
                                 struct krc_unreadable *unreadable);

/* Counts and reports a key or value that is undecodable or partial.  Call it once for each one that is
 * written. */
void krc_field_decoder_count_faults(struct krc_field_decoder *decoder, enum krc_record_field which,
                                    const struct krc_topic_partition *place,
                                    const struct krc_record *record,
                                    const struct krc_decoded_field *field, bool has_columns);

/* Counts a key or value that was decoded, but some of whose fields the visitor could not keep. */
void krc_field_decoder_count_null_fields(struct krc_field_decoder *decoder,
                                         enum krc_record_field which,
                                         const struct krc_topic_partition *place,
                                         const struct krc_record *record, size_t fields,
                                         const char *why);

/* Warns of JSON without a schema, which the visitor has read by the types of its columns. */
void krc_field_decoder_note_unschemed(struct krc_field_decoder *decoder,
                                      enum krc_record_field which,
                                      const struct krc_topic_partition *place);

/* ---- For krc_decoder.  The field has a type and is not null. --------------------------------- */

/* Whether Python's objects are made from the visited values, and not from their JSON. */
bool krc_field_decoder_has_objects(const struct krc_field_decoder *decoder,
                                   const struct krc_encoded_field *field);

size_t krc_field_decoder_text_max(const struct krc_field_decoder *decoder,
                                  const struct krc_encoded_field *field);

/* Decodes without waiting.  KRC_E_BUSY: the schema must be fetched first. */
int krc_field_decoder_visit(struct krc_field_decoder *decoder,
                            const struct krc_encoded_field *field, struct krc_visitor *visitor,
                            krc_error *error) KRC_MUST_USE;
int krc_field_decoder_fetch(struct krc_field_decoder *decoder,
                            const struct krc_encoded_field *field, krc_error *error) KRC_MUST_USE;

#endif
