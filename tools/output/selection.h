/*
 * Selects records.  The property record.filter has terms like the query of a URL:
 * key=KEY&header=NAME&header=NAME=VALUE&grep=TEXT&where=CONDITION, with %XX for any byte.
 *
 * A record needs one of the keys, one of the texts in its value, for each name of a header one of its
 * terms, and to satisfy the conditions.
 */
#ifndef KRC_OUTPUT_SELECTION_H
#define KRC_OUTPUT_SELECTION_H

#include "output/decode/field_finder.h"

struct krc_selection;
struct krc_condition_check;

/*
 * Parses the property of the owner's configuration.  `*selection` is NULL if there are no terms.  Free
 * it even after an error.  `decoder` may be NULL.
 */
int krc_selection_new(struct krc_selection **selection, const struct krc_field_decoder_owner *owner,
                      const struct krc_field_decoder *decoder, krc_error *error) KRC_MUST_USE;
void krc_selection_free(struct krc_selection *selection);

struct krc_filter_term {
    const char *kind; /* "key", "header", "grep" or "where" */
    const char *text;
};

/* Adds at least one term to the property.  Each call copies all of it. */
int krc_selection_add(krc_config *config, const struct krc_filter_term *terms, size_t count,
                      krc_error *error) KRC_MUST_USE;

/*
 * Returns a canonical text, which is the same for any order and spelling of the terms; "none" for
 * NULL.
 */
const char *krc_selection_text(const struct krc_selection *selection);

const krc_config *krc_selection_config(const struct krc_selection *selection);

/* Returns whether there is a term "where".  NULL is fine. */
bool krc_selection_has_conditions(const struct krc_selection *selection);

/* Applies the terms that need only the record's bytes. */
bool krc_may_be_selected(const struct krc_selection *selection, const struct krc_record *record);

/* ---- The terms that need fields -------------------------------------------------------------- */

/* Returns the paths of those terms, or NULL if there are none.  Before the first record, the caller
 * may add its own paths, so that one search finds all.  `selection` may be NULL. */
struct krc_paths *krc_selection_paths(struct krc_selection *selection);

/* Applies those terms to the finder's record, and returns 1 or 0.  Any thread may call it. */
int krc_select_by_fields(struct krc_selection *selection, struct krc_field_finder *finder,
                         krc_error *error) KRC_MUST_USE;

/* Reports the finder's record if it was rejected only because it is unreadable. */
void krc_selection_report_unreadable(struct krc_selection *selection,
                                     const struct krc_field_finder *finder);

/* Applies all terms, with a finder of its own, and returns 1 or 0.  A preview reports nothing.
 * `selection` may be NULL. */
int krc_select_record(struct krc_selection *selection, struct krc_field_decoder *decoder,
                      const struct krc_topic_partition *place, const struct krc_record *record,
                      bool is_preview, krc_error *error) KRC_MUST_USE;

/* Fails with KRC_E_INVALID for a mistaken condition that an existing output may still have.  NULL is
 * fine. */
int krc_selection_check_wording(const struct krc_selection *selection,
                                krc_error *error) KRC_MUST_USE;

/* Returns the check of the conditions' texts, which only one thread may use. */
struct krc_condition_check *krc_selection_text_check(struct krc_selection *selection);

/* Only notes which of the paths the finder's record has. */
int krc_selection_survey(struct krc_selection *selection, struct krc_field_finder *finder,
                         krc_error *error) KRC_MUST_USE;

/* Returns whether the records so far have had each field that the terms expect.  NULL is fine. */
bool krc_selection_is_proven(const struct krc_selection *selection);

/* Returns whether the records so far have had a key that is an object, and no other kind of key,
 * although --key does not name an object. */
bool krc_selection_mistakes_keys(const struct krc_selection *selection);

/* Fails with KRC_E_INVALID if the records so far show that a term is mistaken.  NULL is fine. */
int krc_selection_check(const struct krc_selection *selection, krc_error *error) KRC_MUST_USE;

#endif
