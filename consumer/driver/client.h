/*
 * A cluster with its event loop, and calls that wait for responses.  Each call runs the loop until
 * the response has arrived, default.api.timeout.ms has passed, or the application interrupts it.
 */
#ifndef KRC_CONSUMER_DRIVER_CLIENT_H
#define KRC_CONSUMER_DRIVER_CLIENT_H

#include "consumer/driver/identity.h"
#include "consumer/driver/keeper.h"

/* The client's state for tracing (trace.c).  It is all zero if nothing is traced. */
struct krc_client_trace {
    struct krc_tracer tracer; /* the application's tracer */
    /* The argument of the note callback while the application's thread holds the client. */
    void *owner;
    struct krc_buffer backlog; /* lines of the heartbeat thread, each with a NUL */
    size_t dropped;            /* the number of trace lines that did not fit into `backlog` */
    void (*flush)(struct krc_client *client);
};

struct krc_client {
    struct krc_cluster cluster;
    struct krc_loop *loop;
    struct krc_keeper *keeper; /* NULL: there is no heartbeat thread */
    const krc_config *config;
    /* A copy of the configuration for `identity`, because a login thread may outlive `config`. */
    krc_config *sasl_config;
    struct krc_client_identity *identity;
    /* Reloading the files with secrets and certificates has failed, and the failure was
     * reported. */
    bool is_identity_stale;
    struct krc_io_ops io;
    struct krc_login *login; /* gets tokens or Kerberos tickets; NULL if not needed */
    struct krc_client_trace trace;
    /* The deadline that KRC_TIME_CALL has set for the current call, or INT64_MAX. */
    int64_t call_ends_ms;
    /* After an interrupt: when krc_client_finish gives up; INT64_MAX: not interrupted. */
    int64_t last_ms;
    /* Where krc_source_partition last was in the list of topics. */
    struct krc_listed {
        size_t topic, first; /* the index of the topic, and of its first partition */
        size_t topic_count;  /* the number of topics for which this position is valid */
        uint64_t changes;    /* the metadata's `changes` for which this position is valid */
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

/* Makes all waits share one default.api.timeout.ms, until the calling function returns.  The caller
 * must hold the client, which may be NULL. */
#define KRC_TIME_CALL(client)                                                              \
    struct krc_client *const timed __attribute__((cleanup(krc_client_end_call), unused)) = \
        krc_client_begin_call(client)
struct krc_client *krc_client_begin_call(struct krc_client *client);
void krc_client_end_call(struct krc_client *const *client);

/* The slow path of krc_client_check. */
int krc_client_explain(struct krc_client *client, krc_error *error) KRC_MUST_USE;

/* Returns KRC_E_REFUSED if authentication has failed; each failure is returned only once.  Returns
 * KRC_E_MISMATCH, from then on, if the client has reached the wrong cluster. */
KRC_MUST_USE static inline int krc_client_check(struct krc_client *client, krc_error *error)
{
    const struct krc_cluster *c = &client->cluster;
    return c->link.has_auth_failure || krc_cluster_ids_have_failed(&c->metadata.ids)
               ? krc_client_explain(client, error)
               : KRC_OK;
}

/* Requests metadata of these topics (`count` 0: of all) and waits for it.  It is kept up to date
 * from then on.  Errors as krc_load_topics in krc.h. */
int krc_client_load_topics(struct krc_client *client, const char *const *names, size_t count,
                           krc_error *error) KRC_MUST_USE;

/* Fails with KRC_E_REFUSED, and a message that names the topic permission that this API needs. */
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

/* Like krc_client_request, with a shorter timeout than default.api.timeout.ms. */
int krc_client_request_within(struct krc_client *client, struct krc_request *call,
                              int64_t timeout_ms, krc_error *error) KRC_MUST_USE;

/* Commits, and waits for the response.  Errors: kafka/cluster/membership/group_commit.h. */
struct krc_group_commit;
int krc_client_commit(struct krc_client *client, struct krc_group_commit *commit,
                      krc_error *error) KRC_MUST_USE;

/* Commits one partition to group.id, as a member if the client has joined the group.  For a member,
 * KRC_E_IO means that it is unknown whether the offset was, or will be, committed; see
 * krc_client_expel. */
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
 * The topics have to be known.  KRC_E_UNSUPPORTED: the coordinator is too old to wait for such
 * commits. */
struct krc_committed_offset {
    struct krc_topic *topic;
    int32_t partition;
    int64_t offset;           /* -1 if the group has no committed offset */
    int32_t epoch;            /* -1: unknown */
    struct krc_uuid topic_id; /* all zero if the response had only the topic's name */
    char *metadata;           /* may be NULL; the caller frees it */
};
int krc_client_fetch_committed(struct krc_client *client, struct krc_committed_offset *list,
                               size_t count, krc_error *error) KRC_MUST_USE;

/* How often a long run sends its group's offsets back, so that Kafka does not expire them. */
enum { KRC_RENEWAL_INTERVAL_MS = 60 * 60 * 1000 };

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
