/*
 * Keeps other local users out of a backup, which has records that ACLs protect in the cluster.
 */
#ifndef KRC_BACKUP_RUN_PRIVACY_H
#define KRC_BACKUP_RUN_PRIVACY_H

#include "base/findings/findings.h"

/* Creates a new backup's directory with mode 0700, or gives that mode to an empty one. */
int krc_make_private_directory(const char *path, krc_error *error) KRC_MUST_USE;

/* Warns if every user can enter the directory, and its mode can be changed. */
int krc_check_private_directory(const char *path, struct krc_findings *findings,
                                krc_error *error) KRC_MUST_USE;

#endif
