/* Fills a manifest from the rows of a store.  A journal's rows are first copied into a store. */
#ifndef KRC_ARCHIVE_MANIFEST_ROWS_H
#define KRC_ARCHIVE_MANIFEST_ROWS_H

#include "archive/manifest.h"

/* Loads the settings.  Returns 0 if the store does not belong to a replay to files. */
int krc_manifest_take_settings(struct krc_manifest *manifest, struct krc_store *store,
                               krc_error *error) KRC_MUST_USE;

/* Call the following functions in this order to fill the rest of the manifest.  They fail with
 * KRC_E_STORE if rows contradict each other. */
int krc_manifest_take_histories(struct krc_manifest *manifest, struct krc_store *store,
                                krc_error *error) KRC_MUST_USE;
int krc_manifest_take_expiry(struct krc_manifest *manifest, krc_error *error) KRC_MUST_USE;

/* These add files: all files of the store, or a single file.  The row's texts are copied. */
int krc_manifest_take_files(struct krc_manifest *manifest, struct krc_store *store,
                            krc_error *error) KRC_MUST_USE;
int krc_manifest_add_file(struct krc_manifest *manifest, const struct krc_manifest_file *file,
                          krc_error *error) KRC_MUST_USE;

/* Sorts the files, and gives them to their histories.  It may be repeated. */
int krc_manifest_order_files(struct krc_manifest *manifest, krc_error *error) KRC_MUST_USE;

/* Records that a file exists although the manifest lacks its commit.  The name must live as long as
 * the manifest. */
int krc_manifest_add_stray(struct krc_manifest *manifest, const char *name,
                           const struct krc_file_id *id, krc_error *error) KRC_MUST_USE;

/* Marks the partition's histories as unreadable, and adds a history if the partition has none. */
int krc_manifest_defer_damage(struct krc_manifest *manifest, const char *topic, int32_t partition,
                              const char *why, krc_error *error) KRC_MUST_USE;

/* Completes the manifest, which must have its listing by now. */
int krc_manifest_finish(struct krc_manifest *manifest, struct krc_store *store,
                        krc_error *error) KRC_MUST_USE;

#endif
