/*
 * Lets a consumer read a partition of an archive, through the interface krc_source.
 */
#ifndef KRC_CONSUMER_SOURCE_ARCHIVE_SOURCE_H
#define KRC_CONSUMER_SOURCE_ARCHIVE_SOURCE_H

#include "archive/reading/partition.h"
#include "consumer/source/source.h"

/*
 * Creates the source, without reading anything yet.  `place` must have a provider.
 * KRC_E_UNSUPPORTED: see krc_manifest_check_readable.
 */
int krc_archive_source_new(struct krc_source **source, const struct krc_log_place *place,
                           const krc_config *config, struct krc_codecs *codecs,
                           krc_error *error) KRC_MUST_USE;

/* Prepares the source for a caller that produces its batches to Kafka: JSON lines are packed into
 * larger batches, and huge records are compressed with `codec`. */
void krc_archive_source_set_codec(struct krc_source *source, int codec);

/*
 * Announces that a source will be made for this range, after the ranges that were announced before.
 * `start` and `until` are as in krc_assign.  Fails as that source would.
 */
int krc_archive_source_expect(const struct krc_log_place *place, int64_t start, int64_t until,
                              krc_error *error) KRC_MUST_USE;

/* Sets the query's offset.  Most kinds need only the manifest, and so work for all formats. */
int krc_archive_answer(const struct krc_log_place *place, struct krc_codecs *codecs,
                       struct krc_offset_query *query, krc_error *error) KRC_MUST_USE;

#endif
