/*
 * The metadata of a committed offset as a C string.  It may contain NUL: confluent-kafka for Python
 * ends it with a NUL, and expects to read the NUL back.  Each NUL becomes the bytes C0 80, which
 * are not valid UTF-8, so no broker sends them.
 */
#ifndef KRC_UTIL_COMMIT_METADATA_H
#define KRC_UTIL_COMMIT_METADATA_H

#include <stdio.h>

#include "base/arena.h"

/* These functions convert a commit's metadata from Kafka's bytes to a C string, and back.  A NULL
 * result or NULL `data` means out of memory. */
char *krc_commit_metadata_text(struct krc_arena *arena, struct krc_bytes bytes);
struct krc_bytes krc_commit_metadata_bytes(struct krc_arena *arena, const char *text);

/* As krc_write_json_text, with \u0000 for each NUL. */
void krc_commit_metadata_write_json(const char *name, const char *text, FILE *out);

#endif
