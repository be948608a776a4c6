/*
 * Looks for mistakes in the paths of --drop or --columns, in a sample of the records and in their schemas.
 * A misspelt path would let a field through, or give a column of nulls, for the life of an output.
 */
#ifndef KRC_OUTPUT_FIELD_CHECK_H
#define KRC_OUTPUT_FIELD_CHECK_H

#include "output/decode/sightings.h"
#include "output/encoders/flat_json.h"

/* Starts zeroed, except for the members before `sightings`. */
struct krc_field_check {
    const struct krc_paths *paths;
    uint64_t expected; /* the paths that are checked */
    /* The list that the paths belong to, or NULL if they are those of --drop. */
    const struct krc_column_list *columns;
    bool needs_schemas; /* as in struct krc_column_context */

    struct krc_sightings sightings;
    uint64_t declared, undeclared, with_members; /* by some schema */
    uint64_t with_value;                         /* in a record */
    bool has_readable[2];
    char why_unreadable[2][200];
    struct krc_writer_schema latest[2];
    struct krc_flat_object object;
    krc_error clash;
};

void krc_field_check_close(struct krc_field_check *check);

/* Adds the record of a finder for the check's paths.  Only a record that will be written can show a
 * clash of names. */
int krc_field_check_record(struct krc_field_check *check, struct krc_field_finder *finder,
                           bool is_written, krc_error *error) KRC_MUST_USE;

/* Adds the schemas of a topic that are known without its records. */
int krc_field_check_versions(struct krc_field_check *check, struct krc_field_decoder *decoder,
                             const char *topic, krc_error *error) KRC_MUST_USE;

/* Returns whether each path has been seen. */
bool krc_field_check_is_proven(const struct krc_field_check *check);

/* Returns the paths for which there has been neither a schema nor a record to look at. */
uint64_t krc_field_check_untested(const struct krc_field_check *check);

/* Returns whether more records need not be read.  A path of --drop must have been seen for that. */
bool krc_field_check_is_settled(const struct krc_field_check *check);

/* Returns whether readable records lack a path, which a rare record may still have. */
bool krc_field_check_needs_all_records(const struct krc_field_check *check);

/* Fails with KRC_E_INVALID if what was added shows a mistake. */
int krc_field_check_refuse(const struct krc_field_check *check, krc_error *error) KRC_MUST_USE;

#endif
