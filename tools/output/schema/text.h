/*
 * A type as JSON, for a manifest.
 */
#ifndef KRC_OUTPUT_SCHEMA_TEXT_H
#define KRC_OUTPUT_SCHEMA_TEXT_H

#include "base/json.h"
#include "base/strbuf.h"
#include "output/decode/type.h"

/* What is stored with the outermost type. */
struct krc_type_marks {
    bool is_provisional; /* no record has had this type yet */
    bool has_units;      /* a missing unit means "no unit"; earlier releases stored no units */
};

void krc_type_print(const struct krc_type *type, struct krc_type_marks marks,
                    struct krc_strbuf *text);

/* Parses a type.  False: the text is not valid, or `types` has failed. */
bool krc_type_parse(struct krc_types *types, struct krc_type *type, struct krc_type_marks *marks,
                    const struct krc_json *json);

#endif
