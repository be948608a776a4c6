/*
 * Copies the schemas that records name into the archive of a replay that does not decode them.
 */
#ifndef KRC_OUTPUT_DECODE_SCHEMA_SAVER_H
#define KRC_OUTPUT_DECODE_SCHEMA_SAVER_H

#include "output/decode/owner.h"

struct krc_item;
struct krc_schema_saver;

/*
 * Opens a saver.  `to` must outlive it, and need not exist yet.  Close it even after an error;
 * closing NULL is allowed.
 */
int krc_schema_saver_open(struct krc_schema_saver **saver,
                          const struct krc_field_decoder_owner *owner, const char *to,
                          krc_error *error) KRC_MUST_USE;
void krc_schema_saver_close(struct krc_schema_saver *saver);

/*
 * Saves an item's schemas durably.  Call it before the item is written, from any thread.
 * `is_ahead`: see KRC_ASK_AHEAD.  `saver` may be NULL.
 */
int krc_save_schemas(struct krc_schema_saver *saver, const char *topic, const struct krc_item *item,
                     bool is_ahead, krc_error *error) KRC_MUST_USE;

#endif
