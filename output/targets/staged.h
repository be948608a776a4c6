/*
 * A file that does not append is *staged* at the top of its directory, as the last part of its name
 * and a suffix.  So the subdirectories hold only complete, committed files.
 */
#ifndef KRC_OUTPUT_TARGETS_STAGED_H
#define KRC_OUTPUT_TARGETS_STAGED_H

#include "output/targets/target.h"

/* Gives staged files their names, for good, unless they have them already. */
int krc_publish_staged(int root, const struct krc_file *files, krc_error *error) KRC_MUST_USE;

#endif
