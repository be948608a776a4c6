/*
 * Turns what a replay reports into findings.  Its accounts cover all runs, so a loss of an earlier run
 * counts, too.  The list of findings may be NULL.  One thread at a time calls these functions.
 */
#ifndef KRC_REPLAY_LOSSES_H
#define KRC_REPLAY_LOSSES_H

#include "base/findings/findings.h"
#include "base/names.h"
#include "base/partition_map.h"

struct krc_lossy_account {
    char topic[KRC_TOPIC_NAME_MAX + 1];
    int32_t partition, history;
    int64_t from, lost, skipped;
    bool was_reported;
};
struct krc_lossy_account krc_lossy_account_of(const struct krc_replay_result *result);

/* Set `findings`, and zero the rest. */
struct krc_replay_losses {
    krc_findings *findings;
    bool has_reported; /* a loss of this run was reported */
    struct krc_lossy_account *rows;
    size_t count;
    struct krc_partition_map by_place;
};

void krc_losses_add_event(struct krc_replay_losses *losses, const struct krc_event *event);
void krc_losses_add_failure(struct krc_replay_losses *losses, const krc_error *error);
void krc_losses_add_result(struct krc_replay_losses *losses,
                           const struct krc_replay_result *result);

/* Excuses the lost offsets of this topic.  Returns false if it has no lost offsets. */
bool krc_losses_excuse(struct krc_replay_losses *losses, const char *topic);

/*
 * Reports the losses of earlier runs, and frees the rows.  With `new_only`, losses that a run has
 * reported are only a note.
 */
void krc_losses_end(struct krc_replay_losses *losses, bool new_only);

#endif
