/*
 * A *layout* has the types of a topic's columns "key" and "value".  It is made without I/O, from stored
 * layouts, the versions of the topic's subjects, and the schemas that records name.
 */
#ifndef KRC_OUTPUT_SCHEMA_LAYOUT_H
#define KRC_OUTPUT_SCHEMA_LAYOUT_H

#include "base/strbuf.h"
#include "output/decode/field_path.h"
#include "output/schema/census.h"

/* Starts zeroed, except for the members before `sides`. */
struct krc_layout {
    struct krc_field_decoder *decoder; /* NULL: none */
    bool is_portable;
    const struct krc_paths *listed; /* the paths of replay.columns, or NULL */
    struct krc_layout_side {
        struct krc_types types;
        struct krc_type type;
        bool is_settled; /* records have had this type, so it can only be extended */
        bool has_units;  /* as in struct krc_type_marks */
    } sides[2];
};

void krc_layout_free(struct krc_layout *layout);

/* Adds what krc_layout_print has written.  KRC_E_CORRUPT: the text is not valid;
 * KRC_E_UNSUPPORTED: a newer release has written it. */
int krc_layout_add_text(struct krc_layout *layout, const char *text, krc_error *error) KRC_MUST_USE;

/* What is known of the schemas of a topic's keys, or of its values. */
struct krc_known_schemas {
    /* The schemas of the records that are about to be written. */
    const struct krc_census *census;
    /* A linked list of the subjects' versions in the registry. */
    const struct krc_versions *versions;
    /* The schemas of the topic's other records.  May be NULL. */
    const struct krc_census *elsewhere;
};

/* Adds the known schemas of the keys or values, so that each of their fields has a column for all
 * its values.  If no record was written with this layout yet, it starts from the versions that have
 * the same record type as the most frequent schema in `known->census`.  This schema also decides
 * conflicts. */
void krc_layout_add(struct krc_layout *layout, enum krc_record_field which,
                    const struct krc_known_schemas *known);

/* Returns whether the schemas of other records (`elsewhere`) are needed, because a version that the
 * current records do not use would change the columns, or has another record type. */
bool krc_layout_depends_on_use(struct krc_layout *layout, enum krc_record_field which,
                               const struct krc_known_schemas *known);

/* Returns whether the key or value columns were stored without units, and the counted schemas may
 * have units. */
bool krc_layout_lacks_units(struct krc_layout *layout, enum krc_record_field which,
                            const struct krc_census *census);

/* Gives the key or value columns the units of the records that were `written` last, or else of the
 * `next` records. */
void krc_layout_add_units(struct krc_layout *layout, enum krc_record_field which,
                          const struct krc_census *written, const struct krc_census *next);

/* For a recreated topic: discards the key or value columns if they cannot hold the most frequent
 * schema. */
void krc_layout_reconsider(struct krc_layout *layout, enum krc_record_field which,
                           const struct krc_census *census);

/* Returns whether the most frequent schema has another record type than the key or value columns
 * that are already in use. */
bool krc_layout_is_foreign(struct krc_layout *layout, enum krc_record_field which,
                           const struct krc_census *census);

/* Completes the layout after the last addition: keys or values that have no type yet get the
 * decoder's default type, and the columns get their names. */
int krc_layout_finish(struct krc_layout *layout, krc_error *error) KRC_MUST_USE;

int krc_layout_print(const struct krc_layout *layout, struct krc_strbuf *text,
                     krc_error *error) KRC_MUST_USE;

#endif
