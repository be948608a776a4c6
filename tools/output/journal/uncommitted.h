/*
 * Finds files that come after their partition's newest commit.  The copy of a running archive has
 * such files if _krc/ was copied first.  Their records would be written a second time.
 */
#ifndef KRC_OUTPUT_JOURNAL_UNCOMMITTED_H
#define KRC_OUTPUT_JOURNAL_UNCOMMITTED_H

#include "archive/commit.h"

/*
 * Fails with KRC_E_MISMATCH if uncommitted files exist, or a later owner has published files.
 * `known` lists all objects, or is NULL.
 */
int krc_refuse_uncommitted(const struct krc_commit_object *newest, const struct krc_naming *naming,
                           const struct krc_listing *known, krc_error *error) KRC_MUST_USE;

#endif
