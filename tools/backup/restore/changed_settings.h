/*
 * Lets a standby's topic follow the saved settings, except those that would delete more.
 */
#ifndef KRC_BACKUP_RESTORE_CHANGED_SETTINGS_H
#define KRC_BACKUP_RESTORE_CHANGED_SETTINGS_H

#include "backup/restore/restore.h"

/* Adjusts `t->wanted`, fills `t->dropped`, and reports what changes and what does not. */
int krc_restore_follow_settings(krc_restore *r, struct krc_restore_topic *t) KRC_MUST_USE;

#endif
