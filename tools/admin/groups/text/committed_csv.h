/*
 * Reads offsets from a table.  docs/reference/offset-files.md describes the forms.
 */
#ifndef KRC_ADMIN_GROUPS_TEXT_COMMITTED_CSV_H
#define KRC_ADMIN_GROUPS_TEXT_COMMITTED_CSV_H

#include "admin/groups/text/committed_fields.h"

int krc_committed_read_csv(struct krc_offsets_file *in, struct krc_bytes text) KRC_MUST_USE;

#endif
