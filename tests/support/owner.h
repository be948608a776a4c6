/*
 * A group member that reads its partitions in virtual time, and revokes them on request.  It uses
 * kafka/cluster/membership/member.h as the consumer does.
 *
 * The trace has its events between the requests: "in STABLE", "has t-0 from 5", "yields t-0",
 * "gave up t-0", "lost t-0", "committed t-0:7", "commit t-0:7 KRC_E_FENCED".
 */
#ifndef KRC_TESTS_OWNER_H
#define KRC_TESTS_OWNER_H

#include "kafka/cluster/cluster.h"
#include "tests/support/coordinator.h"
#include "tests/support/simnet.h"

enum { OWNER_ENTRIES = 8 };

extern struct owner {
    struct krc_member_settings settings; /* may be changed before owner_join */
    struct krc_membership *member;
    bool is_slow;                                       /* it does not release revoked partitions */
    bool is_unready;                                    /* it does not begin assigned partitions */
    bool is_absent;                                     /* the application does not poll */
    bool is_quiet;                                      /* the trace has no states */
    enum krc_member_state state;                        /* the last one in the trace */
    int64_t positions[WORLD_TOPICS * WORLD_PARTITIONS]; /* -1: not read */
    int64_t committed[WORLD_TOPICS * WORLD_PARTITIONS];
    bool yields[WORLD_TOPICS * WORLD_PARTITIONS]; /* the trace has "yields" already */
    bool commits;                                 /* a commit is in progress */
    struct krc_group_commit commit;
    struct krc_commit_entry entries[OWNER_ENTRIES];
} owner;

/* A world with topics t and u of four partitions each, and a group. */
void owner_open(bool is_classic);
void owner_close(void);

/* "range cooperative-sticky" */
void owner_assignors(const char *names);

/* Joins with these topics, "t u" or "^t"; opens the cluster if necessary. */
void owner_join(const char *topics);

/* Sets the position of an owned partition. */
void owner_reads(const char *partition, int64_t position);

/* Starts a commit of the positions of these partitions ("t-0 t-1") after the one in progress, or
 * adds the reason why not to the trace. */
void owner_commits(const char *partitions);

/* The partitions that it may commit: "t-0,t-1" or "-". */
const char *owner_has(void);

/* Runs until the member is in that state. */
void owner_until(enum krc_member_state state);

#endif
