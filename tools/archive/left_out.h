/* Notes in a manifest's histories which files exist in the storage but are not read. */
#ifndef KRC_ARCHIVE_LEFT_OUT_H
#define KRC_ARCHIVE_LEFT_OUT_H

#include "archive/manifest.h"
#include "archive/surplus.h"

/*
 * Finds the files that are left out.  `surplus` is the result of a search in the manifest's
 * listing; it is empty for a journal.
 */
int krc_manifest_find_left_out(struct krc_manifest *manifest, struct krc_store *store,
                               const struct krc_surplus_search *surplus,
                               krc_error *error) KRC_MUST_USE;

/* Describes the files that are left out for this reason.  Returns false if there are none. */
bool krc_describe_left_out(const struct krc_manifest_history *history, enum krc_left_out why,
                           char *text, size_t size);

/* Adds a finding for each reason for which the history leaves files out.  An expiry record explains
 * expired files, but the other files may contain records that the archive is missing. */
int krc_report_left_out(const struct krc_manifest_history *history, krc_findings *findings,
                        krc_error *error) KRC_MUST_USE;

#endif
