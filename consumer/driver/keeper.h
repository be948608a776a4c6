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

/* A table, so that only programs that join link the thread. */
struct krc_keeper {
    void (*hold)(struct krc_keeper *keeper); /* may be nested */
    void (*let_go)(struct krc_keeper *keeper);
    void (*stop)(struct krc_keeper *keeper); /* and frees it; it must not be held */
    atomic_bool
        has_progress; /* any thread sets it when it has finished work, which counts as a poll */
};

/* The cluster has a member.  The client is not held afterwards. */
int krc_keeper_start(struct krc_keeper **keeper, struct krc_cluster *cluster, struct krc_loop *loop,
                     krc_error *error) KRC_MUST_USE;

#endif
