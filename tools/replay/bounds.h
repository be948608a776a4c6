/*
 * Decides where a writer starts, and whether it has already reached its end, for every kind of output.
 * docs/archive/replay.md has the rules.
 */
#ifndef KRC_REPLAY_BOUNDS_H
#define KRC_REPLAY_BOUNDS_H

#include "replay/partition.h"

/* What the run, the output and the group know of a partition. */
struct krc_start_facts {
    int64_t asked;    /* the run's start for it, as in krc_assign */
    bool is_relative; /* that is an offset which was found from the clock, or from the log's end */
    /* The output has a position, or the group's offset has already taken its place. */
    bool has_position;
    bool may_ask_group; /* the run is a member, and has not asked its group yet */
    bool is_added;      /* the topic has got the partition since the output's first run */
    bool is_later;      /* a pattern has come to match the topic since then */
};

/* The first of these that exists is the start: the position, the group's offset if `asks_group` is set,
 * offset 0 if `is_added` is set, the log start if `is_later` is set, and what `start` names. */
struct krc_start_choice {
    int64_t start; /* as in krc_assign */
    bool asks_group, is_added, is_later;
};

struct krc_start_choice krc_choose_start(struct krc_start_facts facts);

/* Loads the note of the writer's stored offset.  The committer must be paused. */
int krc_writer_load_note(struct krc_partition_writer *writer, krc_error *error) KRC_MUST_USE;

/* Starts to read the partition, at `position` if that was found. */
int krc_writer_assign(struct krc_partition_writer *writer, const struct krc_start *position,
                      krc_error *error) KRC_MUST_USE;

/* Notes that the writer has read its whole range, if it has.  Call it for the item END. */
void krc_writer_note_end(struct krc_partition_writer *writer);

/* For a position that is out of range: whether an earlier run has completed the range there, and only
 * later offsets were deleted. */
bool krc_writer_is_past_range(const struct krc_partition_writer *writer);

#endif
