/*
 * A storage that shows another one without some of its files.  It can only be read.
 */
#ifndef KRC_BACKUP_REPAIR_FILTERED_STORAGE_H
#define KRC_BACKUP_REPAIR_FILTERED_STORAGE_H

#include "archive/storage.h"

/* `behind` and the sorted listing `hidden` outlive it. */
int krc_filtered_storage_open(struct krc_storage **filtered, struct krc_storage *behind,
                              const struct krc_listing *hidden, krc_error *error) KRC_MUST_USE;

#endif
