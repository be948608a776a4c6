/* A read-only view of another storage that hides some of its files. */
#ifndef KRC_BACKUP_REPAIR_FILTERED_STORAGE_H
#define KRC_BACKUP_REPAIR_FILTERED_STORAGE_H

#include "archive/storage.h"

/* Opens the view.  `behind` and the sorted listing `hidden` must outlive it. */
int krc_filtered_storage_open(struct krc_storage **filtered, struct krc_storage *behind,
                              const struct krc_listing *hidden, krc_error *error) KRC_MUST_USE;

#endif
