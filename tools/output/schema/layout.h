/*
 * A *layout* has the types of a topic's columns "key" and "value".  It is made without I/O, from stored
 * layouts, the versions of the topic's subjects, and the schemas that records name.
 */
#ifndef KRC_OUTPUT_SCHEMA_LAYOUT_H
#define KRC_OUTPUT_SCHEMA_LAYOUT_H

#include "base/strbuf.h"
#include "output/schema/census.h"

/* Starts zeroed, except for `decoder` (NULL: none) and `is_portable`. */
struct krc_layout {
    struct krc_decoder *decoder;
    bool is_portable;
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
    const struct krc_census *census;     /* of the records at hand */
    const struct krc_versions *versions; /* a list */
    const struct krc_census *elsewhere;  /* of other records; NULL: none */
};

/* Adds the schemas of both censuses, so that each of their fields has a column for all its values.  A
 * side that is not settled begins with the versions that are of the same type of record as the most
 * frequent schema at hand, which also decides conflicts. */
void krc_layout_add(struct krc_layout *layout, enum krc_record_field which,
                    const struct krc_known_schemas *known);

/* Whether `elsewhere` matters: a version that the census lacks would change the columns, or is of
 * another type. */
bool krc_layout_depends_on_use(struct krc_layout *layout, enum krc_record_field which,
                               const struct krc_known_schemas *known);

/* Whether the side was stored without units, and the census has schemas that may have some. */
bool krc_layout_lacks_units(struct krc_layout *layout, enum krc_record_field which,
                            const struct krc_census *census);

/*
 * Gives the side's columns the units of the records that were `written` last, or else of the `next`
 * records.
 */
void krc_layout_add_units(struct krc_layout *layout, enum krc_record_field which,
                          const struct krc_census *written, const struct krc_census *next);

/* For a recreated topic: lets the side begin again if its columns cannot hold the most frequent
 * schema. */
void krc_layout_reconsider(struct krc_layout *layout, enum krc_record_field which,
                           const struct krc_census *census);

/* Whether a settled side has no columns for the most frequent schema, which is of another type. */
bool krc_layout_is_foreign(struct krc_layout *layout, enum krc_record_field which,
                           const struct krc_census *census);

/* After the last addition: gives a side without a type the decoder's own, and names the columns. */
int krc_layout_finish(struct krc_layout *layout, krc_error *error) KRC_MUST_USE;

int krc_layout_print(const struct krc_layout *layout, struct krc_strbuf *text,
                     krc_error *error) KRC_MUST_USE;

#endif
