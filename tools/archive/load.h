/*
 * Loads a manifest from krc.db or from the commit objects, wherever they lie, and compares it with a
 * listing.  It takes no lock and changes nothing, so the replay may be running.
 */
#ifndef KRC_ARCHIVE_LOAD_H
#define KRC_ARCHIVE_LOAD_H

#include "archive/manifest.h"

/* `store`: a local store that describes the files; NULL or "": their own.  `config` outlives the
 * manifest.  KRC_E_NOT_FOUND: no replay has written files there.  After an error it is NULL. */
int krc_manifest_open(struct krc_manifest **manifest, const char *location, const char *store,
                      const krc_config *config, krc_error *error) KRC_MUST_USE;

/* The same with stand-ins for the files that are not needed. */
int krc_manifest_open_part(struct krc_manifest **manifest, const char *location, const char *store,
                           const krc_config *config, const struct krc_manifest_scope *scope,
                           krc_error *error) KRC_MUST_USE;

/* The same in an open storage, which becomes the manifest's, also after an error. */
int krc_manifest_open_in(struct krc_manifest **manifest, struct krc_storage *storage,
                         const char *store, const krc_config *config,
                         const struct krc_manifest_scope *scope, krc_error *error) KRC_MUST_USE;

#endif
