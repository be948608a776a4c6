/*
 * Finds the files of an archive whose store lists only each partition's newest file, as releases
 * b05461f and 6145e273 wrote it.  The other files are found in the directory, so a removed file
 * goes unnoticed, and their records are not counted.
 */
#ifndef KRC_ARCHIVE_UNLISTED_H
#define KRC_ARCHIVE_UNLISTED_H

#include "archive/storage.h"
#include "store_tables/files.h"

/* Passes the committed files to `each`, in any order.  Pending commits count. */
int krc_each_unlisted_file(struct krc_store *store, struct krc_storage *storage,
                           krc_stored_file_fn *each, void *arg, krc_error *error) KRC_MUST_USE;

#endif
