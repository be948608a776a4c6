/* Opens a store that is not a local file, such as a krc.db that was uploaded to a bucket. */
#ifndef KRC_STORE_TABLES_IMAGE_H
#define KRC_STORE_TABLES_IMAGE_H

#include "base/buffer.h"
#include "store/store.h"

/*
 * Applies the commits in the write-ahead log, which may be empty, to the bytes of the file, and
 * opens the result for reading.  `file` must outlive the store.  `name` is for messages.  Close the
 * store after an error, too.
 */
int krc_store_open_image(struct krc_store **store, const char *name, struct krc_buffer *file,
                         struct krc_bytes log, krc_error *error) KRC_MUST_USE;

/*
 * Opens the file of another store, to read it as if it had no write-ahead log.  Returns
 * KRC_E_NOT_FOUND if there is no such log.  Close `*store` after an error, too.
 */
int krc_store_open_main_file(struct krc_store **store, const struct krc_store *other,
                             krc_error *error) KRC_MUST_USE;

/* Keeps SQLite from checkpointing an existing write-ahead log when the store is closed. */
void krc_store_keep_log(struct krc_store *store);

#endif
