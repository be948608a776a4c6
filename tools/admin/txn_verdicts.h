/* Runs the consumer's judge of stuck transactions (consumer/source/stuck.h) for the tools. */
#ifndef KRC_ADMIN_TXN_VERDICTS_H
#define KRC_ADMIN_TXN_VERDICTS_H

#include "consumer/driver/client.h"
#include "consumer/source/stuck_search.h"

/* Prepares the search for the transaction that begins at `first`, which gets a verdict even if it hides
 * nothing. */
struct krc_stuck_search krc_search_for_tool(struct krc_client *client, struct krc_topic *topic,
                                            int32_t partition, int64_t first);

/* Runs the searches together.  One that has no verdict within default.api.timeout.ms stays unproven. */
int krc_judge_transactions(struct krc_client *client, struct krc_stuck_search *searches,
                           size_t count, krc_error *error) KRC_MUST_USE;

#endif
