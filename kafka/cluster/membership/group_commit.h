/*
 * Commits offsets with OffsetCommit, either as a member of the group or without a membership.  The
 * latter works only while the group has no members.
 */
#ifndef KRC_KAFKA_CLUSTER_MEMBERSHIP_GROUP_COMMIT_H
#define KRC_KAFKA_CLUSTER_MEMBERSHIP_GROUP_COMMIT_H

#include "kafka/cluster/membership/member.h"

struct krc_commit_entry {
    struct krc_topic *topic;
    int32_t partition;
    int64_t offset;
    int32_t epoch;             /* leader epoch of the previous record; -1: unknown */
    struct krc_bytes metadata; /* a zeroed value is sent as "" */
    bool is_unowned;           /* commit the partition although the member does not own it */
    int16_t error_code;        /* the partition's error code in the response */
    bool is_dropped;           /* its topic was deleted, so it is no longer sent */
    /* Set by krc_client_commit_one if the request was sent, so that it may still take effect. */
    bool may_arrive;
};

struct krc_group_commit {
    struct krc_membership *member; /* NULL to commit without being a member */
    struct krc_coordinator *coordinator;
    struct krc_commit_entry *entries; /* grouped by topic; must stay valid */
    size_t count;
    bool once; /* send at most once: a delayed duplicate could overwrite a later commit */

    struct krc_requests *requests;
    struct krc_request request; /* has the result once it is DONE (krc_group_commit_begin) */
    struct krc_offset_commit_request body;
    struct krc_arena arena;
    uint64_t losses;  /* member->losses when the commit started */
    bool has_dropped; /* some entries were dropped */
    bool is_answered; /* if false, the error codes of the entries mean nothing */
};

/*
 * Starts a commit.  Set the fields up to `once`, and zero the others.
 *
 * The result is in `request.rc`.  KRC_E_FENCED means that we are no longer a member, or have lost
 * one of the partitions; the commit may still have happened.  KRC_E_REFUSED means that an entry has
 * an error code.  KRC_E_IO means that `once` is set and the response was lost.
 */
int krc_group_commit_begin(struct krc_group_commit *commit, struct krc_requests *requests,
                           krc_error *error) KRC_MUST_USE;

/* Cancels the commit if needed, and frees it. */
void krc_group_commit_end(struct krc_group_commit *commit);

/* Explains why the commit failed; returns the error code. */
int krc_group_commit_explain(const struct krc_group_commit *commit, krc_error *error);

#endif
