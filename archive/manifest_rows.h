/*
 * Fills a manifest from the rows of a store.  Those of a journal are first copied into one.
 */
#ifndef KRC_ARCHIVE_MANIFEST_ROWS_H
#define KRC_ARCHIVE_MANIFEST_ROWS_H

#include "archive/manifest.h"

/* 0: it is not the store of a replay to files. */
int krc_manifest_take_settings(struct krc_manifest *manifest, struct krc_store *store,
                               krc_error *error) KRC_MUST_USE;

/* The histories and the files, after the settings and the listing.  KRC_E_STORE: rows contradict each
 * other. */
int krc_manifest_take_rows(struct krc_manifest *manifest, struct krc_store *store,
                           krc_error *error) KRC_MUST_USE;

#endif
