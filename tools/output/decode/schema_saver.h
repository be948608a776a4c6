/*
 * Copies the schemas that records name into the archive of a replay that does not decode them.
 */
#ifndef KRC_OUTPUT_DECODE_SCHEMA_SAVER_H
#define KRC_OUTPUT_DECODE_SCHEMA_SAVER_H

#include "output/decode/owner.h"

struct krc_item;
struct krc_schema_saver;

/* `to` outlives it, and need not exist yet.  Close it also after an error; NULL is fine. */
int krc_schema_saver_open(struct krc_schema_saver **saver, const struct krc_decoder_owner *owner,
                          const char *to, krc_error *error) KRC_MUST_USE;
void krc_schema_saver_close(struct krc_schema_saver *saver);

/* For any thread, before the item is written: its schemas are durable then.  `is_ahead`: as in
 * struct krc_schema_query.  `saver` may be NULL. */
int krc_save_schemas(struct krc_schema_saver *saver, const char *topic, const struct krc_item *item,
                     bool is_ahead, krc_error *error) KRC_MUST_USE;

#endif
