/*
 * Recognises topics that a pattern has come to match since an output's first run with that pattern.
 *
 * A start such as "the end" means the end at that run, when such a topic had no records.  An output may
 * also lack a topic because a run was killed.  So before it reads, a run with such a start stores its new
 * patterns, and the topics that only these match.
 */
#ifndef KRC_REPLAY_LATER_TOPICS_H
#define KRC_REPLAY_LATER_TOPICS_H

#include "replay/run.h"

/* Loads and extends what the output has stored.  Call it once, before the jobs begin. */
int krc_run_record_first_topics(struct krc_replay_run *run, krc_error *error) KRC_MUST_USE;

/* Whether only a pattern selects the topic, and the run's start would skip records that came later. */
bool krc_run_is_later_topic(const struct krc_replay_run *run, const char *topic);

#endif
