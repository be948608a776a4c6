/*
 * Finds the files of a manifest's scope in journals.  It descends from the newest commits through their
 * summaries, so its cost follows the scope, and not the age of the archive.
 */
#ifndef KRC_ARCHIVE_DESCENT_H
#define KRC_ARCHIVE_DESCENT_H

#include "archive/manifest.h"
#include "archive/survey.h"

/* The manifest has its histories.  It gets their expiry and their files, in order.  Without `newest`,
 * it goes on from the stand-ins that it has. */
int krc_manifest_descend(struct krc_manifest *manifest, const struct krc_newest_commits *newest,
                         krc_error *error) KRC_MUST_USE;

#endif
