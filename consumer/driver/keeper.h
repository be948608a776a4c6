/*
 * The heartbeat thread.  It runs the client's loop, without waiting in it, whenever the client's owner
 * has not done so for a while.  So it also reconnects, renews credentials and joins again.  It calls
 * no function of the owner: its notes wait until the owner holds the client again.
 *
 * The owner holds the client while it uses any part of it, including the memory of responses.
 */
#ifndef KRC_CONSUMER_DRIVER_KEEPER_H
#define KRC_CONSUMER_DRIVER_KEEPER_H

#include <stdatomic.h>

#include "consumer/driver/loop.h"

/* A table of functions, so that only programs that join a group link the thread's code. */
struct krc_keeper {
    void (*hold)(struct krc_keeper *keeper); /* locks the client; calls may be nested */
    void (*let_go)(struct krc_keeper *keeper);
    /* Stops the heartbeat thread, and frees this struct.  The caller must not hold the client. */
    void (*stop)(struct krc_keeper *keeper);
    /* What has happened since the application's last poll.  Use this field only while holding the
     * client. */
    enum {
        KRC_OWNER_HAS_POLLED,
        /* The heartbeat thread has run the loop, but has not made the loop's descriptor
         * readable. */
        KRC_OWNER_HAS_NEWS,
        KRC_OWNER_WAITS, /* the owner is waiting for the loop's descriptor */
    } owner;
    /* Any thread sets this flag when it has finished records, which counts as a poll. */
    atomic_bool has_progress;
};

/* The owner calls these while it holds the client.  `keeper` may be NULL. */
static inline void krc_keeper_owner_polls(struct krc_keeper *keeper)
{
    if (keeper != NULL)
        keeper->owner = KRC_OWNER_HAS_POLLED;
}

static inline void krc_keeper_owner_waits(struct krc_keeper *keeper, struct krc_loop *loop)
{
    if (keeper == NULL)
        return;
    if (keeper->owner == KRC_OWNER_HAS_NEWS)
        krc_loop_wake(loop);
    keeper->owner = KRC_OWNER_WAITS;
}

/* Additional work for the heartbeat thread.  With such a task, the thread takes over the loop as
 * soon as the application is busy, and handles each response when it arrives. */
struct krc_keeper_task {
    /* Runs the event loop once. */
    void (*turn)(struct krc_keeper_task *task);
    /* Called when the application's thread holds the client again. */
    void (*resume)(struct krc_keeper_task *task);
    void (*free)(struct krc_keeper_task *task);
};

/*
 * Starts a heartbeat thread, which owns the task on success.  The cluster need not have a member.
 */
int krc_keeper_start_task(struct krc_keeper **keeper, struct krc_cluster *cluster,
                          struct krc_loop *loop, struct krc_keeper_task *task,
                          krc_error *error) KRC_MUST_USE;

/* Starts a heartbeat thread for a cluster with a member.  The client is not held afterwards. */
int krc_keeper_start(struct krc_keeper **keeper, struct krc_cluster *cluster, struct krc_loop *loop,
                     krc_error *error) KRC_MUST_USE;

#endif
