/*
 * Finds the files of a manifest's scope in journals.  It descends from the newest commits through their
 * summaries, so its cost follows the scope, and not the age of the archive.
 */
#ifndef KRC_ARCHIVE_DESCENT_H
#define KRC_ARCHIVE_DESCENT_H

#include "archive/manifest.h"
#include "archive/survey.h"

/* Adds the expired ranges and the files, in order, to a manifest that already has its histories.
 * If `newest` is NULL, the search continues from the manifest's placeholder rows for files that
 * were not looked up yet. */
int krc_manifest_descend(struct krc_manifest *manifest, const struct krc_newest_commits *newest,
                         krc_error *error) KRC_MUST_USE;

#endif
