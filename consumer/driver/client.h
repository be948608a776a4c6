/*
 * A cluster with its event loop, and calls that wait for responses.  Each call runs the loop until
 * the response has arrived, default.api.timeout.ms has passed, or the application interrupts it.
 */
#ifndef KRC_CONSUMER_DRIVER_CLIENT_H
#define KRC_CONSUMER_DRIVER_CLIENT_H

#include "consumer/driver/identity.h"
#include "consumer/driver/keeper.h"

/* See trace.c.  It is all zero if nothing is traced. */
struct krc_client_trace {
    struct krc_tracer tracer;  /* the application's */
    void *owner;               /* the argument of the owner's function for notes */
    struct krc_buffer backlog; /* lines of the heartbeat thread, each with a NUL */
    size_t dropped;            /* lines for which the backlog had no room */
    void (*flush)(struct krc_client *client);
};

struct krc_client {
    struct krc_cluster cluster;
    struct krc_loop *loop;
    struct krc_keeper *keeper; /* NULL: there is no heartbeat thread */
    const krc_config *config;
    krc_config *sasl_config; /* a copy for `identity`: a login's thread may outlive `config` */
    struct krc_client_identity *identity;
    bool is_identity_stale; /* reloading its files has failed, and this was reported */
    struct krc_io_ops io;
    struct krc_login *login; /* NULL: none */
    struct krc_client_trace trace;
    int64_t call_ends_ms; /* see KRC_TIME_CALL; INT64_MAX: no such call is running */
    /* After an interrupt: when krc_client_finish gives up; INT64_MAX: not interrupted. */
    int64_t last_ms;
    struct krc_listed {      /* the position of krc_source_partition in the list of topics: */
        size_t topic, first; /* the topic, and the index of its first partition */
        size_t topic_count;  /* valid while the metadata has this many topics, */
        uint64_t changes;    /* and has not changed */
    } listed;
    /* Copies of data that the owner reads while the heartbeat thread may replace the originals. */
    struct krc_arena copies;
};

/*
 * Creates a client.  For `uv` and `iterate`, see krc_loop_open.  Nothing is sent yet.  `note`
 * receives notes about a topic ("": about the cluster).
 */
int krc_client_open(struct krc_client **client, const krc_config *config, struct uv_loop_s *uv,
                    bool (*iterate)(void *arg), krc_noted_fn *note, void *arg,
                    krc_error *error) KRC_MUST_USE;
void krc_client_close(struct krc_client *client);

/*
 * These functions lock and unlock the client against the heartbeat thread (keeper.h).  They do
 * nothing if there is no such thread, or if `client` is NULL.
 */
static inline struct krc_client *krc_client_hold(struct krc_client *client)
{
    if (client == NULL || client->keeper == NULL)
        return client;
    client->keeper->hold(client->keeper);
    if (client->trace.flush != NULL)
        client->trace.flush(client);
    return client;
}

static inline void krc_client_let_go(struct krc_client *client)
{
    if (client != NULL && client->keeper != NULL)
        client->keeper->let_go(client->keeper);
}

void krc_client_stop_keeper(struct krc_client *client);

/* For a function that waits several times, and holds the client (which may be NULL).  Until the
 * function returns, all waits share one default.api.timeout.ms. */
#define KRC_TIME_CALL(client)                                                              \
    struct krc_client *const timed __attribute__((cleanup(krc_client_end_call), unused)) = \
        krc_client_begin_call(client)
struct krc_client *krc_client_begin_call(struct krc_client *client);
void krc_client_end_call(struct krc_client *const *client);

/* KRC_E_REFUSED: authentication has failed; each failure is returned once. */
int krc_client_check(struct krc_client *client, krc_error *error) KRC_MUST_USE;

/* Requests metadata of these topics (`count` 0: of all) and waits for it.  It is kept up to date
 * from then on.  Errors as krc_load_topics in krc.h. */
int krc_client_load_topics(struct krc_client *client, const char *const *names, size_t count,
                           krc_error *error) KRC_MUST_USE;

/* KRC_E_REFUSED, with the advice to grant the right that this API needs. */
int krc_refuse_topic(const char *topic, enum krc_api_name api, krc_error *error);

/* Fills the public struct krc_partition from the metadata. */
void krc_describe_partition(const struct krc_topic *topic, int32_t index,
                            struct krc_partition *partition);

/*
 * Runs the loop once, for a caller that waits for something.  `what` describes a failure in the
 * error message.  Errors: KRC_E_TIMEOUT, KRC_E_IO (no broker can be reached), KRC_E_INTERRUPTED.
 */
int krc_client_wait(struct krc_client *client, int64_t deadline_ms, const char *what,
                    krc_error *error) KRC_MUST_USE;

/*
 * Like krc_client_wait, for commits and for leaving a group: an interrupt ends the wait only after
 * some seconds without a response.  Call krc_client_finished after each response.
 */
int krc_client_finish(struct krc_client *client, int64_t deadline_ms, const char *what,
                      krc_error *error) KRC_MUST_USE;
void krc_client_finished(struct krc_client *client);

/*
 * Returns when a wait must end: at the deadline, or earlier, so that interrupts are noticed and a
 * member polls in time.
 */
int64_t krc_client_look_ms(const struct krc_client *client, int64_t deadline_ms);

/* Returns KRC_E_INTERRUPTED, with `what` in the message, if the application wants to stop. */
int krc_client_check_interrupt(struct krc_client *client, const char *what,
                               krc_error *error) KRC_MUST_USE;

/* Sends a request, waits for its response, and drops the request.  Returns the request's error. */
int krc_client_request(struct krc_client *client, struct krc_request *call,
                       krc_error *error) KRC_MUST_USE;

/* The same, with a shorter timeout than default.api.timeout.ms. */
int krc_client_request_within(struct krc_client *client, struct krc_request *call,
                              int64_t timeout_ms, krc_error *error) KRC_MUST_USE;

/* Commits, and waits for the response.  Errors: kafka/cluster/membership/group_commit.h. */
struct krc_group_commit;
int krc_client_commit(struct krc_client *client, struct krc_group_commit *commit,
                      krc_error *error) KRC_MUST_USE;

/* Commits one partition to group.id, as a member if the client has joined it.  Then KRC_E_IO means
 * that it is unknown whether the offset was, or will be, committed; see krc_client_expel. */
struct krc_commit_entry;
int krc_client_commit_one(struct krc_client *client, struct krc_commit_entry *entry,
                          krc_error *error) KRC_MUST_USE;

/* Begins to join group.id, with these topics or patterns (a leading ^). */
int krc_client_join(struct krc_client *client, const char *const *topics, size_t count,
                    krc_error *error) KRC_MUST_USE;

/*
 * Evaluates a slow call that does not use the client, and lets the heartbeat thread use the client
 * meanwhile.  It is for an owner that holds the client by default.  Afterwards, anything that an
 * iteration of the loop can change may have changed.
 */
#define KRC_AWAY(client, call) (krc_client_let_go(client), krc_client_return(client, call))
int krc_client_return(struct krc_client *client, int rc);

/* After krc_member_leave: waits for the coordinator's response. */
int krc_client_wait_left(struct krc_client *client, int64_t deadline_ms,
                         krc_error *error) KRC_MUST_USE;

/*
 * Removes a member from group.id.  The coordinator then rejects the member's commits that are still
 * in flight.  It is not an error if the member is gone already.
 */
int krc_client_expel(struct krc_client *client, const char *member_id, bool is_classic,
                     krc_error *error) KRC_MUST_USE;

/* The offsets that group.id has committed, after the coordinator has finished commits in progress.
 * The topics have to be known.  KRC_E_UNSUPPORTED: the coordinator is too old for that. */
struct krc_committed_offset {
    struct krc_topic *topic;
    int32_t partition;
    int64_t offset;           /* -1: none */
    int32_t epoch;            /* -1: unknown */
    struct krc_uuid topic_id; /* all zero: the response had only the name */
    char *metadata;           /* to be freed; NULL: none */
};
int krc_client_fetch_committed(struct krc_client *client, struct krc_committed_offset *list,
                               size_t count, krc_error *error) KRC_MUST_USE;

/* Requests the eligible leaders of the known topics. */
int krc_client_load_eligible(struct krc_client *client, krc_error *error) KRC_MUST_USE;

/*
 * Sends queries about known topics, and waits for all responses.  The error of a single query is
 * stored in the query.  This includes KRC_E_TIMEOUT, provided that other queries were answered.
 */
int krc_client_ask(struct krc_client *client, struct krc_partition_query *queries, size_t count,
                   krc_error *error) KRC_MUST_USE;

/*
 * Like krc_client_ask, for queries that lead to further queries, so that a slow broker delays only
 * its own partitions.  `follow_up` is called for answered queries, perhaps several times.  It
 * returns true if it has replaced query `i` with a new one.
 */
typedef bool krc_follow_up_fn(void *arg, size_t i, struct krc_partition_query *query);
int krc_client_ask_on(struct krc_client *client, struct krc_partition_query *queries, size_t count,
                      krc_follow_up_fn *follow_up, void *arg, krc_error *error) KRC_MUST_USE;

#endif
