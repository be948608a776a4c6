/*
 * What a decoder needs from the reader or the replay that owns it.
 */
#ifndef KRC_OUTPUT_DECODE_OWNER_H
#define KRC_OUTPUT_DECODE_OWNER_H

#include "consumer/config/config.h"

struct krc_field_decoder_owner {
    const krc_config *config;
    krc_noted_fn *note;
    void (*lock_store)(void *arg, bool locked); /* NULL: only one thread uses the store */
    void *arg;
    const char *null_advice; /* ends the warning about null rows; NULL: nothing does */
    /* The result has only the columns of replay.columns.  JSON then gets the types of its schema. */
    bool has_column_list;
};

/* The owner gets each of these notes once. */
struct krc_field_decoder;
enum krc_field_decoder_note {
    KRC_NOTE_APICURIO,
    KRC_NOTE_NO_JSON_SCHEMA,
    KRC_NOTE_NO_VERSIONS,
    KRC_NOTE_NOT_PORTABLE,
    KRC_NOTE_UNKNOWN_FIELDS
};
void krc_field_decoder_note_once(struct krc_field_decoder *decoder,
                                 enum krc_field_decoder_note which, const char *text);

#endif
