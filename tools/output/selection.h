/*
 * Selects records by their bytes, before any decoding.  The property record.filter has terms like the
 * query of a URL: key=KEY&header=NAME&header=NAME=VALUE&grep=TEXT, with %XX for any byte.
 *
 * A record needs one of the keys, one of the texts in its value, and for each name of a header, one
 * of its terms.
 */
#ifndef KRC_OUTPUT_SELECTION_H
#define KRC_OUTPUT_SELECTION_H

#include "base/buffer.h"

struct krc_selection;

/*
 * Parses the property.  `*selection` is NULL if there are no terms.  Free it even after an error.
 */
int krc_selection_new(struct krc_selection **selection, const krc_config *config,
                      krc_error *error) KRC_MUST_USE;
void krc_selection_free(struct krc_selection *selection);

/* Adds a term to the property.  `kind`: "key", "header" or "grep". */
int krc_selection_add(krc_config *config, const char *kind, const char *text,
                      krc_error *error) KRC_MUST_USE;

/*
 * Returns a canonical text, which is the same for any order and spelling of the terms; "none" for
 * NULL.
 */
const char *krc_selection_text(const struct krc_selection *selection);

bool krc_is_selected(const struct krc_selection *selection, const struct krc_record *record);

#endif
