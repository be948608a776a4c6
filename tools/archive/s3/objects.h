/*
 * A prefix of a bucket as a storage.
 */
#ifndef KRC_ARCHIVE_S3_OBJECTS_H
#define KRC_ARCHIVE_S3_OBJECTS_H

#include "archive/s3/client.h"

/* Opens the storage without making a request.  Call krc_storage_close even after a failure. */
int krc_storage_open_s3(struct krc_storage **storage, const char *url, const krc_config *config,
                        krc_error *error) KRC_MUST_USE;

#endif
