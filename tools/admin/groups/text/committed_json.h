/*
 * Reads offsets from JSON.  docs/reference/offset-files.md describes the forms.
 */
#ifndef KRC_ADMIN_GROUPS_TEXT_COMMITTED_JSON_H
#define KRC_ADMIN_GROUPS_TEXT_COMMITTED_JSON_H

#include "admin/groups/text/committed_fields.h"

int krc_committed_read_json(struct krc_offsets_file *in, struct krc_bytes text) KRC_MUST_USE;

#endif
