/*
 * What the sinks of growing files and of whole files share.  Most functions are krc_sink_ops.
 */
#ifndef KRC_OUTPUT_FILE_OUTPUT_H
#define KRC_OUTPUT_FILE_OUTPUT_H

#include "output/output.h"
#include "store_tables/files.h"

int krc_files_claim(struct krc_output *out, krc_error *error) KRC_MUST_USE;
int krc_files_start(struct krc_output *out, krc_error *error) KRC_MUST_USE;
void krc_files_stop(struct krc_output *out);
int krc_files_check_empty(const struct krc_output *out, krc_error *error) KRC_MUST_USE;
int krc_files_recover(const struct krc_output *out, const struct krc_topic_partition *only,
                      krc_error *error) KRC_MUST_USE;
int krc_files_withdraw(const struct krc_output *out, const struct krc_topic_partition *place,
                       int64_t from, krc_error *error) KRC_MUST_USE;

int krc_files_open_encoder(struct krc_sink *sink, krc_error *error) KRC_MUST_USE;
void krc_files_close_encoder(struct krc_sink *sink);

/* Returns the key of the sink's newest file, which `at` names. */
struct krc_stored_file krc_files_key(const struct krc_sink *sink);

/* Sets what a commit stores of a file's content. */
void krc_files_describe(struct krc_stored_file *row, const struct krc_written *written,
                        const struct krc_proof *proof);

/* Passes an item to the encoder, and counts its records and bytes. */
int krc_files_encode(struct krc_sink *sink, struct krc_item *item, krc_error *error) KRC_MUST_USE;

/* Whether the next batch does not belong in a file that has earlier batches. */
bool krc_files_rotates(const struct krc_sink *sink, const struct krc_item *next);

#endif
