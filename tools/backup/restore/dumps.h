/*
 * Reports what other programs' JSON dumps have lost of the original records, and which JSON members
 * are not restored.
 */
#ifndef KRC_BACKUP_RESTORE_DUMPS_H
#define KRC_BACKUP_RESTORE_DUMPS_H

#include "backup/restore/input.h"
#include "archive/reading/json_record.h"

/* What was reported already.  Starts zeroed. */
struct krc_dump_remarks {
    size_t members;
    bool names_rpk, names_replaced_bytes;
};

/*
 * Checks a line; call it for each record that is restored.  KRC_E_UNSUPPORTED: the line has lost
 * bytes, and the restore is not forced.
 */
int krc_dump_remark(struct krc_restore_input *backup, struct krc_dump_remarks *said,
                    const struct krc_json_record *line, krc_error *error) KRC_MUST_USE;

#endif
