/*
 * What the command needs of a backup besides krc-admin.h.
 */
#ifndef KRC_BACKUP_BACK_UP_H
#define KRC_BACKUP_BACK_UP_H

#include <krc-admin.h>

/* `is_late` says whether to give up the last saving; NULL: 3 s after an interrupt. */
int krc_back_up_with(const krc_config *config, const krc_replay_options *options,
                     bool (*is_late)(void), krc_error *error) KRC_MUST_USE;

#endif
