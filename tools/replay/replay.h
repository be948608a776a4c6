/* The ways to run a replay from inside the library, besides those of krc.h. */
#ifndef KRC_REPLAY_REPLAY_H
#define KRC_REPLAY_REPLAY_H

#include "scope/scope.h"

/* Like krc_replay_topics, for a scope that may select single partitions.  The options must have the
 * names of its topics.  The replay sets the scope's `use`, `follows` and `fail`. */
int krc_replay_scope(const krc_config *config, const krc_replay_options *options,
                     const struct krc_scope *scope, krc_error *error) KRC_MUST_USE;

/* Like krc_replay, for partitions that krc_scope_resolve has listed for this range. */
int krc_replay_resolved(const krc_config *config, const krc_replay_options *options,
                        const struct krc_replay_range *range, krc_error *error) KRC_MUST_USE;

#endif
