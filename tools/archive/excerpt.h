/*
 * An *excerpt* is a manifest of one log, in which more files are looked up than in its original.
 * The original never changes, so readers in any threads can each have the part that they need.
 */
#ifndef KRC_ARCHIVE_EXCERPT_H
#define KRC_ARCHIVE_EXCERPT_H

#include "archive/manifest.h"

/* Makes a partial manifest of the history `last` and the earlier histories of the same log.  The
 * result borrows from the original manifest, which must have been opened as a whole archive.  Free
 * the result even after an error. */
int krc_excerpt_make(struct krc_manifest *excerpt, const struct krc_manifest_history *last,
                     const struct krc_manifest_scope *scope, krc_error *error) KRC_MUST_USE;
void krc_excerpt_free(struct krc_manifest *excerpt);

#endif
