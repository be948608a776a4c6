/*
 * The scripted brokers as the target of a restore: new topics, their settings, and producers with
 * one transactional id.  As before Kafka 3.6, leaders do not ask the coordinator about a batch.
 */
#ifndef KRC_TESTS_SUPPORT_BROKER_PRODUCE_H
#define KRC_TESTS_SUPPORT_BROKER_PRODUCE_H

#include "tests/support/broker.h"

enum { RESTORE_PRODUCER = 1000 };

/* False: it is not such a request. */
bool broker_answer_producer(struct broker_request *request, void *response);

/* The same for the group in which a restore marks its point; `world.denies_probes` refuses it. */
bool broker_answer_marks(const struct broker_request *request, void *response);

/* As its timeout does. */
void world_abort_transaction(void);

/* The policies for creating and altering reject this NAME or NAME=VALUE; NULL: none. */
extern const char *world_forbidden_setting;
extern bool world_dictates_replicas; /* new topics must take the default */

/* A NULL value removes it; get returns NULL if it is not set. */
void world_set(struct world_topic *topic, const char *name, const char *value);
const char *world_get(const struct world_topic *topic, const char *name);

/* "KEY=VALUE@TIMESTAMP " of each committed record from an offset on; valid until the next call. */
const char *world_committed_text(const struct world_partition *p, int64_t from);

#endif
