/*
 * Compares a manifest's files with its storage.
 */
#ifndef KRC_ARCHIVE_PRESENCE_H
#define KRC_ARCHIVE_PRESENCE_H

#include "archive/manifest.h"

/* Lists the storage, to check the files that were found in the journals.  If the search has skipped
 * files in a large bucket, the listing has only the files that were found, the names that follow
 * them, and the saved groups. */
int krc_manifest_list(struct krc_manifest *manifest, krc_error *error) KRC_MUST_USE;

/* Adds the files that have no path yet to the listing, if the storage needs one to find them. */
int krc_manifest_list_new_files(struct krc_manifest *manifest, krc_error *error) KRC_MUST_USE;

/* Sets the state and the location of each file that has no path yet, from the listing. */
int krc_manifest_look_for_files(struct krc_manifest *manifest, krc_error *error) KRC_MUST_USE;

#endif
