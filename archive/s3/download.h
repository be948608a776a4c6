/*
 * Copies objects into a temporary directory, for code that reads files.
 */
#ifndef KRC_ARCHIVE_S3_DOWNLOAD_H
#define KRC_ARCHIVE_S3_DOWNLOAD_H

#include "archive/s3/objects.h"

/* Begins all zero. */
struct krc_download {
    char *directory;
    struct krc_download_piece *pieces;
    size_t count;
    struct krc_storage *storage;
};

int krc_download_open(struct krc_download *download, krc_error *error) KRC_MUST_USE;

/* Removes the directory.  It follows also after a failure. */
void krc_download_close(struct krc_download *download);

/* The name leads nowhere else (krc_is_safe_file_name), and stays valid until krc_download_run. */
int krc_download_add(struct krc_download *download, const char *name, int64_t bytes,
                     krc_error *error) KRC_MUST_USE;

/* For an object that may be replaced meanwhile, or may not exist: it is read with one request. */
enum { KRC_DOWNLOAD_WHOLE = -1 };

int krc_download_run(struct krc_download *download, struct krc_storage *storage,
                     krc_error *error) KRC_MUST_USE;

#endif
