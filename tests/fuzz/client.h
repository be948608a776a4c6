/*
 * A client without sockets that reads two partitions of topic "t", and may be a member of a group.
 * A fuzz target plays its brokers.
 *
 * Rules: krc does not crash, leak or loop for ever; its requests are valid; the invariant of each
 * partition holds.
 */
#ifndef KRC_TESTS_FUZZ_CLIENT_H
#define KRC_TESTS_FUZZ_CLIENT_H

#include "kafka/cluster/membership/group_commit.h"
#include "consumer/source/cluster_source.h"
#include "consumer/source/tracker.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/frames.h"

enum { LINKS = 16, REQUESTS = 8, READERS = 2 };

/* The server's side of a connection, and its unanswered requests. */
struct link {
    struct krc_conn *conn; /* NULL: unused */
    bool is_connected;
    struct frame_request requests[REQUESTS];
    int count;
};

struct client {
    struct krc_cluster cluster;
    struct link links[LINKS];
    int links_used;
    struct krc_arena arena; /* of requests and responses */
    const krc_config *config;
    struct krc_codecs *codecs;
    struct krc_buffer scratch, answer;
    struct krc_topic *topic;
    struct krc_member_settings member;
    struct krc_group_commit commit; /* count 0: none */
    struct krc_commit_entry entry;
    struct reader {
        struct krc_topic_partition place;
        struct krc_tracker tracker;
        bool is_open;
    } readers[READERS];
};

/* `how`: 1 with a rack, 2 read_uncommitted, 4 no rebootstrap, 8 skip corrupt batches, 16 and 32 the
 * reset policy, 64 join a group, 128 a classic one.  `sasl` may be NULL. */
void client_open(struct client *c, unsigned how, const struct krc_sasl_settings *sasl);
void client_close(struct client *c);

/* Does everything that is due now; returns when more is due. */
int64_t client_turn(struct client *c);

/* The application seeks (0 to 15), pauses or resumes, commits (30), or leaves the group (31). */
void client_act(struct client *c, unsigned which);

/* One of the open connections; NULL: there is none. */
struct link *client_link(struct client *c, unsigned which, bool has_requests);

/* The connection may close before all bytes are delivered. */
void client_deliver(struct link *link, const uint8_t *bytes, size_t len);

/* Answers the oldest request of a connection. */
void client_answer(struct client *c, struct link *link, struct krc_bytes body);

/* A response without an error.  ApiVersions, Metadata and FindCoordinator describe two brokers and
 * topic "t"; the others are empty. */
void *client_response(struct client *c, enum krc_api_name api);

/* Appends the body of a response; false: its version does not support one of the values. */
bool client_write(struct krc_buffer *out, const struct frame_request *request, void *response);

#endif
