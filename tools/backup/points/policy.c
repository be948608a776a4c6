/*
 * How the replay of a backup differs from a plain one.  output/policy.h explains each line.
 */
#include "backup/points/policy.h"

const struct krc_replay_policy krc_backup_policy = {
    .prefers_journals = true,
    .marks_as_backup = true,
    .allows_zstd_segments = true,
    .finishes_earlier_files = true,
    .commits_often_on_disk = true,
    .fences_late = true,
    .learns_ids = true,
    .keeps_anchors = true,
    .moves_each_partition = true,
    .advises_restore = true,
    .commits_when_caught_up = true,
    .commits_together = true,
    .finishes_after_stop = true,
    .expects_deleted_topics = true,
    .gives_up_early = true,
    .isolates_storage_failures = true,
    .omits_start_notes = true,
    .leaves_losses_to_caller = true,
};
