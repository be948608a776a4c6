/*
 * A store that is no local file, such as a krc.db that was uploaded to a bucket.
 */
#ifndef KRC_STORE_IMAGE_H
#define KRC_STORE_IMAGE_H

#include "base/buffer.h"
#include "store/store.h"

/* Applies the commits in the write-ahead log, which may be empty, to the bytes of the file, and opens
 * those for reading.  They outlive the store.  `name` is for messages.  Close it after an error, too. */
int krc_store_open_image(struct krc_store **store, const char *name, struct krc_buffer *file,
                         struct krc_bytes log, krc_error *error) KRC_MUST_USE;

#endif
