/*
 * Finds the conditions whose TEXT no field can have, such as a misspelt symbol of an enum.
 *
 * One schema that does not allow a TEXT only raises a *doubt*.  Any other schema that allows it settles
 * the doubt, and so does any record that has it.
 */
#ifndef KRC_OUTPUT_CONDITION_CHECK_H
#define KRC_OUTPUT_CONDITION_CHECK_H

#include "output/conditions.h"

/* Belongs to one thread. */
struct krc_condition_check {
    const struct krc_conditions *conditions;
    const struct krc_paths *paths;
    struct krc_text_verdict *verdicts; /* one per condition */
    size_t unsettled, doubts;
    struct krc_writer_schema latest[2]; /* that a key, and a value, has had */
    struct krc_arena arena;
};

/* Fails with KRC_E_INVALID for a mistake that needs no record to show it. */
int krc_check_condition_wording(const struct krc_conditions *conditions,
                                const struct krc_paths *paths, krc_error *error) KRC_MUST_USE;

/* Close it even after an error.  A zeroed check has nothing to settle. */
int krc_condition_check_open(struct krc_condition_check *check,
                             const struct krc_conditions *conditions, const struct krc_paths *paths,
                             krc_error *error) KRC_MUST_USE;
void krc_condition_check_close(struct krc_condition_check *check);

/* Judges the texts by the finder's record and its schemas. */
int krc_condition_check_record(struct krc_condition_check *check, struct krc_field_finder *finder,
                               krc_error *error) KRC_MUST_USE;

/* Judges them by a schema file, or by the registry's versions of a topic's subjects. */
int krc_condition_check_versions(struct krc_condition_check *check,
                                 struct krc_field_decoder *decoder, const char *topic,
                                 krc_error *error) KRC_MUST_USE;

/* Fails with KRC_E_INVALID if a doubt remains. */
int krc_condition_check_refuse(const struct krc_condition_check *check,
                               krc_error *error) KRC_MUST_USE;

/* Fails with KRC_E_INVALID if a comparison has met only values of other kinds, in data without a
 * schema.  Later records may differ, so that is only worth a warning. */
int krc_condition_check_kinds(const struct krc_condition_check *check,
                              krc_error *error) KRC_MUST_USE;

#endif
