/*
 * The policy that krc_run_backup and a repair pass to their replays.
 */
#ifndef KRC_BACKUP_POINTS_POLICY_H
#define KRC_BACKUP_POINTS_POLICY_H

#include "output/policy.h"

extern const struct krc_replay_policy krc_backup_policy;

/* Whether the current run is a backup. origin.h says whether an archive is a backup. */
static inline bool krc_runs_as_backup(const krc_config *config)
{
    return config->policy == &krc_backup_policy;
}

#endif
