/*
 * Probes a partition for which a broker returns no records, although its log ends later.
 *
 * An empty response proves nothing.  Other partitions may have used it up, even with a read from
 * remote storage that brought nothing; the broker may have noted its end after it had read; it may
 * throttle the client, or need more time.  Each state rules out one of these causes.  What the rest
 * means is decided in offsets/gaps.h.
 */
#ifndef KRC_KAFKA_CLUSTER_FETCH_PROBE_H
#define KRC_KAFKA_CLUSTER_FETCH_PROBE_H

#include <stdbool.h>
#include <stdint.h>

/* From BEHIND on, each state leads to the next one, and the last one to itself. */
enum krc_probe_state {
    KRC_PROBE_NONE,        /* the last response was not empty */
    KRC_PROBE_AT_END,      /* it was, because the log has nothing more */
    KRC_PROBE_THROTTLED,   /* it was throttled: whatever came before counts no longer */
    KRC_PROBE_BEHIND,      /* other partitions had records */
    KRC_PROBE_SUSPECT,     /* none had, or this one has had none for long: it is requested alone */
    KRC_PROBE_FIRST_WAIT,  /* the broker gets a full-length wait... */
    KRC_PROBE_SECOND_WAIT, /* ...and another */
    KRC_PROBE_SILENT,      /* both were empty */
    KRC_PROBE_LAST_WAIT,   /* one more, some seconds later */
    KRC_PROBE_LASTING,     /* that was empty, too; it is requested alone now and then */
};

/* What a Fetch request is for, the most urgent last. */
enum krc_fetch_purpose {
    KRC_FETCH_USUAL,
    KRC_FETCH_AGAIN,     /* one LASTING partition, with the usual wait */
    KRC_FETCH_FULL_WAIT, /* only the partitions that need such a wait */
    KRC_FETCH_ALONE,     /* one SUSPECT partition, with a short wait */
};

enum { KRC_FULL_WAIT_MS = 500, KRC_PROBE_INTERVAL_MS = 5000 };

struct krc_probe {
    enum krc_probe_state state;
    int32_t node;   /* the broker that returns nothing... */
    int64_t offset; /* ...at this offset */
    int64_t end;    /* the lowest visible end since SUSPECT; before, the newest; -1: unknown */
    int64_t due_ms; /* when the state has lasted long enough */
    uint32_t stage; /* counts the states that were entered */
};

/* A response that has no records for the partition. */
struct krc_empty_response {
    int32_t node;
    int64_t offset, end;
    int64_t now_ms;
    bool is_throttled;
    bool is_crowded;   /* it has records of other partitions */
    bool is_alone;     /* the request had no other partition */
    bool is_full_wait; /* the request let the broker wait for KRC_FULL_WAIT_MS or longer */
};

/* Returns whether the reader should look at the partition again. */
bool krc_probe_step(struct krc_probe *probe, const struct krc_empty_response *response);

/* A throttled response has left the partition out, so it says nothing about its end either. */
void krc_probe_throttled(struct krc_probe *probe, int64_t now_ms);

/* The state, if the probe is about this offset; else NONE. */
static inline enum krc_probe_state krc_probe_at(const struct krc_probe *probe, int64_t offset)
{
    return probe->offset == offset ? probe->state : KRC_PROBE_NONE;
}

/* Which request the partition needs next, to be fetched from `offset`. */
enum krc_fetch_purpose krc_probe_wants(const struct krc_probe *probe, int64_t offset,
                                       int64_t now_ms);

/* ---- The probes of one broker, during which its other partitions wait ------------------------ */

struct krc_probe_turns {
    int64_t row_ends_ms; /* when probes in a row must let the others have a turn; 0: no row */
    int64_t again_ms;    /* when the next request may be AGAIN */
};

bool krc_probe_may(const struct krc_probe_turns *turns, enum krc_fetch_purpose purpose,
                   int64_t now_ms);

/* A request is sent.  Returns its max wait. */
int32_t krc_probe_send(struct krc_probe_turns *turns, enum krc_fetch_purpose purpose,
                       int32_t usual_wait_ms, int64_t now_ms);

/* The response has brought records. */
void krc_probe_progress(struct krc_probe_turns *turns);

#endif
