/*
 * Finds the coordinator of a group or a transactional id (FindCoordinator), and finds it again
 * after it has moved or was lost.
 */
#ifndef KRC_KAFKA_CLUSTER_METADATA_COORDINATOR_H
#define KRC_KAFKA_CLUSTER_METADATA_COORDINATOR_H

#include "kafka/cluster/broker/backoff.h"
#include "kafka/cluster/broker/node.h"

enum krc_coordinated { KRC_GROUP, KRC_TRANSACTION }; /* values of FindCoordinator's key type */

struct krc_coordinator {
    struct krc_coordinators *all;
    enum krc_coordinated of;
    const char *key;
    int32_t node_id;   /* -1: unknown */
    int32_t silent_id; /* the previous coordinator if it stopped responding; else -1 */
    int asking;        /* the number of FindCoordinator requests in flight */
    int64_t again_ms;  /* when to send FindCoordinator to another broker as well */
    struct krc_backoff backoff;
    int16_t error_code;     /* an error that retrying cannot fix, or 0 */
    struct krc_stall stall; /* when to report that requests get no response */
    struct krc_coordinator *next;
};

struct krc_coordinators {
    /* Until when a series of COORDINATOR_NOT_AVAILABLE for groups lasts, and when to report it. */
    int64_t unavailable_to_ms, unavailable_note_ms;
    struct krc_link *link;
    struct krc_nodes *nodes;
    struct krc_coordinator *list;
    void *tree;      /* the same coordinators, by kind and key; see tsearch(3) */
    bool has_silent; /* some coordinator has a silent_id */
};

/* Returns the coordinator of a group or transactional id; valid until krc_coordinators_free.  NULL:
 * out of memory. */
struct krc_coordinator *krc_coordinator_of(struct krc_coordinators *all, enum krc_coordinated of,
                                           const char *key);

/* Returns a usable connection to the coordinator, or NULL while the coordinator is being found or
 * connected to.  `*next_ms` is lowered to the time to try again if nothing arrives first. */
struct krc_conn *krc_coordinator_conn(struct krc_coordinator *coordinator, enum krc_purpose purpose,
                                      int64_t *next_ms);

/* Forgets the coordinator because it has moved or cannot be reached.  `why` is reported if the
 * problem persists. */
void krc_coordinator_lost(struct krc_coordinator *coordinator, const char *why);

/* Records an error code of the coordinator, or of the search for it. */
void krc_coordinator_refused(struct krc_coordinator *coordinator, int16_t error_code);

/* Returns the usual cause if a group's coordinator was unavailable a moment ago, otherwise NULL. */
const char *krc_coordinators_trouble(const struct krc_coordinators *all);

/* Records that the coordinator has responded. */
static inline void krc_coordinator_heard(struct krc_coordinator *coordinator)
{
    coordinator->stall.note_ms = 0;
    krc_backoff_clear(&coordinator->backoff);
}

/* Returns whether an error code means that another broker is the coordinator. */
bool krc_coordinator_moved(int16_t error_code);

/* Finds new coordinators to replace those that do not respond. */
int64_t krc_coordinators_tick(struct krc_coordinators *all);

void krc_coordinators_free(struct krc_coordinators *all);

#endif
