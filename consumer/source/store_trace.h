/*
 * The lines of the trace's category "store" that consumers and replays share.  The store's callers
 * write them, because a store may work in a thread that must not call the application.
 */
#ifndef KRC_CONSUMER_SOURCE_STORE_TRACE_H
#define KRC_CONSUMER_SOURCE_STORE_TRACE_H

#include "consumer/source/source.h"

/* Traces a load.  `rc`, `start` and `error` are the results of krc_history_load. */
static inline void krc_trace_loaded(const krc_config *config,
                                    const struct krc_topic_partition *place, int rc,
                                    const struct krc_start *start, const krc_error *error)
{
    if (rc > 0)
        KRC_TRACE(&config->tracer, KRC_TRACE_STORE, "[%s-%d] the stored offset is %lld",
                  place->topic, (int)place->partition, (long long)start->offset);
    else
        KRC_TRACE(&config->tracer, KRC_TRACE_STORE, "[%s-%d] %s", place->topic,
                  (int)place->partition,
                  rc == 0         ? "no offset is stored"
                  : error != NULL ? error->message
                                  : "cannot load the offset");
}

static inline void krc_trace_store_commit(const krc_config *config, int64_t took_ms, int rc,
                                          const krc_error *error)
{
    if (rc >= 0)
        KRC_TRACE(&config->tracer, KRC_TRACE_STORE, "a commit took %lld ms", (long long)took_ms);
    else
        KRC_TRACE(&config->tracer, KRC_TRACE_STORE, "a commit failed after %lld ms: %s",
                  (long long)took_ms, error != NULL ? error->message : krc_code_name(rc));
}

static inline void krc_trace_stored(const krc_config *config,
                                    const struct krc_topic_partition *place, int64_t offset)
{
    KRC_TRACE(&config->tracer, KRC_TRACE_STORE, "[%s-%d] wrote offset %lld", place->topic,
              (int)place->partition, (long long)offset);
}

#endif
