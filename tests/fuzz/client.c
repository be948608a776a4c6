#include "tests/fuzz/client.h"

#include "kafka/groups/assign.h"
#include "tests/support/apis.h"

enum { MOST_TURNS = 10000, LIMIT = 1 << 16 };

/* ---- The driver ----------------------------------------------------------------------------- */

static void resolve(void *io, struct krc_conn *conn)
{
    (void)io;
    krc_conn_resolved(conn, &(struct krc_address){.len = 1}, 1);
}

static void connect_to(void *io, struct krc_conn *conn, const struct krc_address *address)
{
    struct client *c = io;
    (void)address;
    int i = 0;
    while (i < LINKS && c->links[i].conn != NULL)
        i++;
    if (i == LINKS) {
        krc_conn_failed(conn, true, "there are too many");
        return;
    }
    c->links[i] = (struct link){.conn = conn};
    c->links_used += i == c->links_used;
    conn->io = &c->links[i];
}

static void send_bytes(void *io, struct krc_conn *conn, const uint8_t *bytes, size_t len)
{
    struct client *c = io;
    struct link *link = conn->io;
    must(len >= 14 && krc_be32(bytes) == len - 4);
    if (link->count == REQUESTS)
        return; /* the others are never answered */
    const uint8_t *copy = memcpy(krc_arena_take(&c->arena, len), bytes, len);
    must(frame_read_request(copy + 4, len - 4, &link->requests[link->count++], &c->arena) ==
         KRC_OK);
}

static void give_token(void *io, struct krc_conn *conn)
{
    (void)io;
    krc_conn_token(conn, &(struct krc_credential){.token = (char[]){"token"}});
}

static void close_link(void *io, struct krc_conn *conn)
{
    struct link *link = conn->io;
    (void)io;
    if (link != NULL)
        link->conn = NULL;
    conn->io = NULL;
}

static const struct krc_io_ops ops = {.resolve = resolve,
                                      .connect = connect_to,
                                      .send = send_bytes,
                                      .close = close_link,
                                      .token = give_token};

void client_deliver(struct link *link, const uint8_t *bytes, size_t len)
{
    while (link->conn != NULL && len > 0) {
        uint8_t *to;
        size_t room;
        krc_conn_space(link->conn, &to, &room);
        must(room > 0);
        size_t n = len < room ? len : room;
        memcpy(to, bytes, n);
        bytes += n;
        len -= n;
        krc_conn_received(link->conn, n);
    }
}

/* ---- Reading -------------------------------------------------------------------------------- */

static void ignore_event(void *arg, const struct krc_event *event,
                         const struct krc_offset_update *reset)
{
    (void)arg, (void)event, (void)reset;
}

static void ignore_note(void *arg, enum krc_kind kind, const char *topic, const char *text)
{
    (void)arg, (void)kind, (void)topic, (void)text;
}

static void open_reader(struct client *c, int i)
{
    struct reader *r = &c->readers[i];
    struct krc_source *source;
    struct krc_start stored = {.found = true, .offset = 5, .epoch = 2};
    if (r->is_open || krc_partition_info(c->topic, i) == NULL)
        return;
    r->place = (struct krc_topic_partition){.topic = "t", .partition = i, .topic_id = c->topic->id};
    if (krc_cluster_source_new(&source, &c->cluster, c->topic, i, c->config, c->codecs, r, NULL) <
        0)
        return;
    source->asks_group = i == 1;
    krc_tracker_open(&r->tracker, &r->place, source, ignore_event, NULL);
    r->is_open = true;
    must(krc_tracker_assign(&r->tracker, KRC_STORED, i == 0 ? &stored : NULL, NULL) == KRC_OK);
    krc_fetch_ready(krc_cluster_source_of(source)->fetch);
}

/* Takes what is available, and reads a batch to its end. */
static bool take_one(struct client *c, struct reader *r)
{
    struct krc_item item;
    struct krc_record record;
    krc_error error;
    int rc = krc_tracker_next(&r->tracker, &c->scratch, &item, &error);
    must(krc_offsets_invariant(&r->tracker.offsets) == NULL);
    while (rc >= 0 && item.type == KRC_ITEM_RECORDS && krc_records_next(&item.records, &record))
        must(record.offset <= item.batch.header.last_offset || item.batch.header.magic < 2);
    return rc >= 0 && item.type != KRC_ITEM_WAIT && item.type != KRC_ITEM_END;
}

/* Starts assigned partitions, and releases revoked ones at once. */
static void own(struct krc_membership *member)
{
    krc_member_polled(member);
    for (size_t i = 0; i < member->owned_count; i++) {
        if (member->owned[i].phase == KRC_PARTITION_OWNED)
            continue;
        if (member->owned[i].phase == KRC_PARTITION_ASSIGNED)
            krc_member_confirm(&member->owned[i]);
        else
            krc_member_release(&member->owned[i]);
        krc_member_sweep(member);
        i = SIZE_MAX; /* the list has changed */
    }
}

static void read_all(struct client *c)
{
    struct krc_partition_fetch *fetch;
    if (c->cluster.member != NULL)
        own(c->cluster.member);
    for (int i = 0; i < READERS; i++)
        open_reader(c, i);
    for (int turns = 0; (fetch = krc_fetch_first_ready(&c->cluster.fetching)) != NULL; turns++) {
        must(turns < MOST_TURNS);
        if (!take_one(c, fetch->owner))
            krc_fetch_not_ready(fetch);
    }
}

int64_t client_turn(struct client *c)
{
    int64_t next_ms;
    bool any;
    int turns = 0;
    do {
        must(turns++ < MOST_TURNS);
        any = false;
        krc_cluster_tick(&c->cluster);
        read_all(c);
        next_ms = krc_cluster_tick(&c->cluster);
        for (int i = 0; i < c->links_used; i++) {
            struct link *link = &c->links[i];
            if (link->conn == NULL || link->is_connected)
                continue;
            link->is_connected = any = true;
            krc_conn_connected(link->conn);
        }
    } while (any);
    must(next_ms > c->cluster.link.now_ms);
    return next_ms;
}

/* ---- Events --------------------------------------------------------------------------------- */

void client_answer(struct client *c, struct link *link, struct krc_bytes body)
{
    enum krc_api_name api = link->requests[0].api;
    bool tags =
        api != KRC_API_API_VERSIONS && link->requests[0].version >= krc_apis[api].first_flexible;
    size_t head = tags ? 9 : 8;
    must(krc_buffer_reserve(&c->answer, head + body.len, NULL) == KRC_OK);
    krc_put_be32(c->answer.data, (uint32_t)(head - 4 + body.len));
    krc_put_be32(c->answer.data + 4, (uint32_t)link->requests[0].correlation_id);
    if (tags)
        c->answer.data[8] = 0;
    if (body.len > 0)
        memcpy(c->answer.data + head, body.data, body.len);
    link->count--;
    memmove(&link->requests[0], &link->requests[1], sizeof link->requests - sizeof *link->requests);
    client_deliver(link, c->answer.data, head + body.len);
}

static void fill_metadata(struct krc_metadata_response *response)
{
    static struct krc_metadata_broker brokers[2];
    static struct krc_metadata_partition partitions[READERS];
    static struct krc_metadata_topic topic;
    for (int i = 0; i < 2; i++)
        brokers[i] = (struct krc_metadata_broker){
            .node_id = i + 1, .host = fuzz_text("b"), .port = 9092 + i};
    for (int i = 0; i < READERS; i++)
        partitions[i] =
            (struct krc_metadata_partition){.index = i, .leader_id = 1, .leader_epoch = 2};
    topic = (struct krc_metadata_topic){
        .name = fuzz_text("t"), .id = {{1}}, .partitions = partitions, .partition_count = READERS};
    *response = (struct krc_metadata_response){
        .brokers = brokers, .broker_count = 2, .topics = &topic, .topic_count = 1};
}

static void fill_versions(struct krc_api_versions_response *response)
{
    static struct krc_api_range ranges[KRC_API_COUNT];
    for (int api = 0; api < KRC_API_COUNT; api++)
        ranges[api] =
            (struct krc_api_range){krc_apis[api].key, krc_apis[api].lowest, krc_apis[api].highest};
    *response = (struct krc_api_versions_response){.ranges = ranges, .range_count = KRC_API_COUNT};
}

static void fill_coordinator(struct krc_find_coordinator_response *response)
{
    *response =
        (struct krc_find_coordinator_response){.node_id = 1, .host = fuzz_text("b"), .port = 9092};
}

void *client_response(struct client *c, enum krc_api_name api)
{
    void *response = krc_arena_take(&c->arena, krc_apis[api].response_size);
    if (api == KRC_API_METADATA)
        fill_metadata(response);
    else if (api == KRC_API_API_VERSIONS)
        fill_versions(response);
    else if (api == KRC_API_FIND_COORDINATOR)
        fill_coordinator(response);
    return response;
}

bool client_write(struct krc_buffer *out, const struct frame_request *request, void *response)
{
    const struct krc_api *api = &krc_apis[request->api];
    struct krc_wire w = {.writing = true,
                         .flexible = request->version >= api->first_flexible,
                         .version = request->version,
                         .out = out};
    api->response(&w, response);
    return w.rc == KRC_OK;
}

static void end_commit(struct client *c)
{
    krc_error error;
    if (c->commit.request.state == KRC_REQUEST_DONE && c->commit.request.rc < 0)
        must(!fuzz_succeeded(krc_group_commit_explain(&c->commit, &error), &error));
    if (c->commit.count > 0)
        krc_group_commit_end(&c->commit);
}

static void commit(struct client *c)
{
    krc_error error;
    end_commit(c);
    c->entry = (struct krc_commit_entry){.topic = c->topic, .offset = 5, .epoch = 2};
    c->commit = (struct krc_group_commit){.member = c->cluster.member,
                                          .coordinator = c->cluster.member->coordinator,
                                          .entries = &c->entry,
                                          .count = 1};
    fuzz_succeeded(krc_group_commit_begin(&c->commit, &c->cluster.requests, &error), &error);
}

void client_act(struct client *c, unsigned which)
{
    struct reader *r = &c->readers[which % READERS];
    static const int64_t starts[] = {KRC_EARLIEST, KRC_LATEST, KRC_STORED, 0, 3, 1000000};
    struct krc_partition_fetch *fetch;
    if (which == 30 && c->cluster.member != NULL)
        commit(c);
    if (which == 31 && c->cluster.member != NULL)
        krc_member_leave(c->cluster.member);
    if (!r->is_open)
        return;
    fetch = krc_cluster_source_of(r->tracker.source)->fetch;
    which /= READERS;
    if (which >= 8) {
        krc_fetch_pause(fetch, which % 2 == 0);
        return;
    }
    must(krc_tracker_assign(&r->tracker, starts[which % 6], NULL, NULL) == KRC_OK);
    krc_fetch_ready(fetch);
}

struct link *client_link(struct client *c, unsigned which, bool has_requests)
{
    for (unsigned i = 0, used = (unsigned)c->links_used; i < used; i++) {
        struct link *link = &c->links[(which + i) % used];
        if (link->conn != NULL && (link->count > 0 || !has_requests))
            return link;
    }
    return NULL;
}

/* ---- One input ------------------------------------------------------------------------------ */

static void join_group(struct client *c, bool is_classic)
{
    c->member = (struct krc_member_settings){.group = "g",
                                             .instance_id = "",
                                             .rack = "",
                                             .server_assignor = "",
                                             .is_classic = is_classic,
                                             .session_timeout_ms = 45000,
                                             .heartbeat_interval_ms = 3000,
                                             .max_poll_interval_ms = 300000,
                                             .assignor_count = 2};
    c->member.assignors[0] = krc_assignor_find(fuzz_text("cooperative-sticky"));
    c->member.assignors[1] = krc_assignor_find(fuzz_text("sticky"));
    must(krc_member_open(&c->cluster.member, &c->cluster.requests, &c->member, NULL) == KRC_OK);
    must(krc_member_subscribe(c->cluster.member, "t", NULL) == KRC_OK);
    krc_member_join(c->cluster.member);
}

/* Each is made once: that takes longer than most inputs. */
static const krc_config *config_for(unsigned how)
{
    static const char *const policies[] = {"earliest", "latest", "none", "nearest"};
    static krc_config *configs[64];
    krc_config **config = &configs[how % 64];
    if (*config != NULL)
        return *config;
    *config = krc_config_new();
    must(krc_config_set(*config, "isolation.level", how & 2 ? "read_uncommitted" : "read_committed",
                        NULL) == KRC_OK);
    must(krc_config_set(*config, "auto.offset.reset", policies[how >> 4 & 3], NULL) == KRC_OK);
    must(krc_config_set(*config, "skip.corrupt.batches", how & 8 ? "true" : "false", NULL) ==
         KRC_OK);
    must(krc_config_set(*config, "decompressed.batch.max.bytes", "65536", NULL) == KRC_OK);
    return *config;
}

void client_open(struct client *c, unsigned how, const struct krc_sasl_settings *sasl)
{
    struct krc_cluster_settings settings = {.client_id = "krc",
                                            .rack = how & 1 ? "r" : "",
                                            .group = "g",
                                            .sasl = sasl,
                                            .read_committed = !(how & 2),
                                            .rebootstrap = !(how & 4),
                                            .many_partitions = 2,
                                            .spare_partitions = 1,
                                            .fetch_max_wait_ms = 500,
                                            .fetch_min_bytes = 1,
                                            .fetch_max_bytes = 4096,
                                            .partition_max_bytes = 4096,
                                            .buffered_max_bytes = LIMIT,
                                            .receive_max_bytes = LIMIT,
                                            .request_timeout_ms = 30000,
                                            .connect_timeout_ms = 10000,
                                            .connect_timeout_max_ms = 30000,
                                            .reconnect_backoff_ms = 50,
                                            .reconnect_backoff_max_ms = 1000,
                                            .retry_backoff_ms = 100,
                                            .retry_backoff_max_ms = 1000,
                                            .metadata_max_age_ms = 300000,
                                            .rebootstrap_trigger_ms = 300000,
                                            .idle_close_ms = 540000};
    *c = (struct client){.config = config_for(how), .codecs = krc_codecs_new()};
    must(krc_cluster_open(&c->cluster, &settings, &ops, c, 7, NULL) == KRC_OK);
    c->cluster.link.note = ignore_note;
    c->cluster.link.now_ms = 1;
    must(krc_cluster_add_server(&c->cluster, "b", 9092, NULL) == KRC_OK);
    c->topic = krc_topic_want(&c->cluster.metadata, "t");
    if (how & 0x40)
        join_group(c, how & 0x80);
}

void client_close(struct client *c)
{
    for (int i = 0; i < READERS; i++)
        if (c->readers[i].is_open)
            krc_tracker_close(&c->readers[i].tracker);
    end_commit(c);
    krc_cluster_close(&c->cluster);
    krc_codecs_free(c->codecs);
    krc_arena_free(&c->arena);
    krc_buffer_free(&c->scratch);
    krc_buffer_free(&c->answer);
}
