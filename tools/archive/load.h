/*
 * Loads a manifest from krc.db or from the commit objects, wherever they lie, and compares it with a
 * listing.  It takes no lock and changes nothing, so the replay may be running.
 */
#ifndef KRC_ARCHIVE_LOAD_H
#define KRC_ARCHIVE_LOAD_H

#include "archive/manifest.h"

/*
 * Loads the manifest at `location`; after an error, `*manifest` is NULL.  `store` is a local store
 * that describes the files, or NULL or "" for the archive's own.  `config` must outlive the
 * manifest.  KRC_E_NOT_FOUND: no replay has written files to the location.
 */
int krc_manifest_open(struct krc_manifest **manifest, const char *location, const char *store,
                      const krc_config *config, krc_error *error) KRC_MUST_USE;

/* Like krc_manifest_open, but files outside the scope are represented only by placeholder rows. */
int krc_manifest_open_part(struct krc_manifest **manifest, const char *location, const char *store,
                           const krc_config *config, const struct krc_manifest_scope *scope,
                           krc_error *error) KRC_MUST_USE;

/* Like krc_manifest_open_part, in an open storage.  Takes ownership of it, even on an error. */
int krc_manifest_open_in(struct krc_manifest **manifest, struct krc_storage *storage,
                         const char *store, const krc_config *config,
                         const struct krc_manifest_scope *scope, krc_error *error) KRC_MUST_USE;

#endif
