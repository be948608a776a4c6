/*
 * Chooses among the copies of a partition on the disks of several brokers.
 */
#ifndef KRC_BACKUP_RESTORE_REPLICAS_H
#define KRC_BACKUP_RESTORE_REPLICAS_H

#include "backup/restore/input.h"

/*
 * Chooses a replica, and reports what only the other replicas have.  The chosen replica gets the
 * highest high watermark that holds for it.  KRC_E_AMBIGUOUS: the copies are not replicas of one
 * log.
 */
int krc_choose_replica(struct krc_restore_input *backup, struct krc_log_place *places, size_t count,
                       struct krc_log_place **chosen, krc_error *error) KRC_MUST_USE;

#endif
