/*
 * Compresses the batches of JSON lines where necessary.  JSON lines do not tell how their records
 * were compressed.  They are sent plain, unless the target takes them only compressed.  They then
 * get gzip, which every consumer can read.
 */
#ifndef KRC_BACKUP_RESTORE_PACKING_H
#define KRC_BACKUP_RESTORE_PACKING_H

#include "backup/restore/restore.h"

/* The size limit of a batch that is built for a target cluster with low latency. */
enum { KRC_BUILT_BYTES_MAX = 512 << 10 };

/* If the topic's size limit is too low for uncompressed batches of its JSON lines, reads the
 * lines again, and gives the topic's parts the batch sizes that they have with gzip. */
int krc_restore_pack_to_fit(krc_restore *r, struct krc_restore_topic *t) KRC_MUST_USE;

#endif
