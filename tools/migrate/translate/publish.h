/*
 * Writes the output into a hidden directory beside its place, flushes it, and renames it.  A crash
 * leaves at most that directory.
 */
#ifndef KRC_MIGRATE_TRANSLATE_PUBLISH_H
#define KRC_MIGRATE_TRANSLATE_PUBLISH_H

#include "migrate/translate/checkpoint.h"
#include "base/interrupt.h"

/* Fails if `to` exists, has no directory, or is inside `input`, a directory or NULL. */
int krc_check_output_path(const char *to, const char *input, krc_error *error) KRC_MUST_USE;

/* Writes the only document; or, if the checkpoint has a path, a copy of it with its documents. */
int krc_publish_documents(const struct krc_documents *all,
                          const struct krc_spark_checkpoint *checkpoint, const char *to,
                          const struct krc_interrupt *interrupt, krc_error *error) KRC_MUST_USE;

#endif
