/* Checks whether an archive's points can be restored, given the damage to its files. */
#ifndef KRC_BACKUP_VERIFY_POINTS_H
#define KRC_BACKUP_VERIFY_POINTS_H

#include "backup/points/judge.h"

/* Checks the files of the points in the evidence's manifest, and says which points do not restore. */
int krc_verify_points(const struct krc_point_evidence *evidence, const krc_config *config,
                      krc_findings *findings, krc_error *error) KRC_MUST_USE;

#endif
