/*
 * Checks the conditions of a consumer's filter.  output.h has the same check for a new output.
 */
#ifndef KRC_OUTPUT_PATH_CHECK_H
#define KRC_OUTPUT_PATH_CHECK_H

#include "output/condition_check.h"
#include "output/fields/drops.h"
#include "output/selection.h"

/*
 * Judges the texts of the conditions by the finder's record, which the consumer has delivered.  If its
 * schema does not allow one, this looks once at the other schemas of the consumer's partitions.
 * KRC_E_INVALID: none of them allows it.
 */
int krc_check_texts_of_consumer(struct krc_selection *selection, struct krc_field_finder *finder,
                                const krc *consumer, krc_error *error) KRC_MUST_USE;

/* Takes the records of a consumer before their fields are dropped, and checks each path until it
 * has passed.  KRC_E_INVALID: neither a schema nor a record in the logs has it.  `config` has the types to
 * decode. */
int krc_check_drops_of_consumer(struct krc_drops *drops, struct krc_field_decoder *decoder,
                                const struct krc_topic_partition *place,
                                const struct krc_record *records, size_t count, const krc *consumer,
                                const krc_config *config, krc_error *error) KRC_MUST_USE;

#endif
