/*
 * Whole sessions with brokers whose responses are well-formed and fit the requests, but whose
 * fields lie.  Zeros are an honest session, so each changed byte is one lie deep inside of one.
 * client.h has the rules.
 *
 * The first byte is for client_open; the second has flags: 2 SASL, 1 with a token, 4 to 16 the age
 * of the brokers, 32 the log has the highest offsets that there are.
 * Then each byte is an event; its lower three bits are the type, the others the connection:
 *
 *   0        honest responses, 1 to 8
 *   1, 2, 3  a response with this many lies; each is a byte that counts the honest fields before
 *            it, and then the other value
 *   4        2^n milliseconds pass
 *   5        a connection fails
 *   6        the next leader epoch begins
 *   7        client_act
 */
#include "kafka/groups/subscription.h"
#include "kafka/security/sasl.h"
#include "tests/fuzz/client.h"
#include "tests/support/build.h"

enum { LOG_OFFSETS = 24, MOST_STEPS = 96 };

static struct session {
    struct krc_cursor in;
    struct client client;
    unsigned age, steps;
    int32_t epoch;
    int64_t start, end;    /* of the log */
    unsigned lies, honest; /* left in this response; fields before the next lie */
} s;

static void *take(size_t count, size_t size)
{
    return krc_arena_take(&s.client.arena, count * size);
}

#define TAKE(list, count) ((list) = take((size_t)(count), sizeof *(list)))

/* Moves the bytes to the arena. */
static struct krc_bytes keep(struct krc_buffer *buffer)
{
    struct krc_bytes bytes = {buffer->data, buffer->len};
    bytes.data = (const uint8_t *)krc_arena_text(&s.client.arena, bytes);
    krc_buffer_free(buffer);
    return bytes;
}

/* ---- Lies: kafka/protocol/ is the grammar, and its fields are changed while they are written ------- */

static bool lies_now(void)
{
    if (s.lies == 0 || s.honest-- > 0)
        return false;
    s.honest = --s.lies > 0 ? fuzz_number(&s.in, 1) % 128 : 0;
    return true;
}

static int64_t number(int64_t honest, size_t bytes)
{
    return lies_now() ? fuzz_other_number(&s.in, honest, bytes) : honest;
}

static struct krc_bytes other_text(void)
{
    size_t how = fuzz_number(&s.in, 1), len = (size_t)1 << how % 16;
    if (how < 224)
        return fuzz_take(&s.in, how < 192 ? how % 4 : how - 188);
    return how < 240 ? (struct krc_bytes){memset(take(len, 1), 'x', len), len}
                     : (struct krc_bytes){0};
}

/* Drops or repeats elements; a count of -1 is null. */
static void other_array(void *list, int32_t *count, size_t size)
{
    int32_t wanted = (int32_t)(fuzz_number(&s.in, 1) % 6) - 1;
    uint8_t *old, *elements = take(4, size);
    memcpy(&old, list, sizeof old);
    for (int32_t i = 0; i < wanted && *count > 0; i++)
        memcpy(elements + (size_t)i * size, old + (size_t)(i % *count) * size, size);
    memcpy(list, &elements, sizeof elements);
    *count = wanted;
}

#define FIELD(name, lie, arguments, ...)                         \
    WRAP(void, krc_wire_##name, struct krc_wire *w, __VA_ARGS__) \
    {                                                            \
        if (lies_now())                                          \
            lie;                                                 \
        __real_krc_wire_##name arguments;                        \
    }
#define OTHER_NUMBER *v = fuzz_other_number(&s.in, *v, sizeof *v)
#define TEXT(name) FIELD(name, *v = other_text(), (w, v), struct krc_bytes * v)
#define ARRAY void *list, int32_t *count, size_t size, size_t least, krc_wire_fn *each

FIELD(bool, *v = !*v, (w, v), bool *v)
FIELD(i16, OTHER_NUMBER, (w, v), int16_t *v)
FIELD(i32, OTHER_NUMBER, (w, v), int32_t *v)
FIELD(i64, OTHER_NUMBER, (w, v), int64_t *v)
FIELD(i32_since, OTHER_NUMBER, (w, since, v, absent), int16_t since, int32_t *v, int32_t absent)
FIELD(i64_since, OTHER_NUMBER, (w, since, v, absent), int16_t since, int64_t *v, int64_t absent)
FIELD(uuid, v->bytes[0] = fuzz_number(&s.in, 1) % 4, (w, v), struct krc_uuid *v)
TEXT(string)
TEXT(nullable_string)
TEXT(bytes)
TEXT(nullable_bytes)
FIELD(array, other_array(list, count, size), (w, list, count, size, least, each), ARRAY)
FIELD(nullable_array, other_array(list, count, size), (w, list, count, size, least, each), ARRAY)
FIELD(rows, other_array(list, count, size), (w, list, count, size, least, each, rows), ARRAY,
      struct krc_wire_rows *rows)

/* ---- Honest responses: logs ------------------------------------------------------------------ */

/* Each four offsets are two plain records, a transaction's record, and its marker.  The transaction
 * at 6 is aborted.  Returns the next offset. */
static int64_t add_batch(struct krc_buffer *out, int64_t offset)
{
    static const struct build_record records[] = {{.offset_delta = 0}, {.offset_delta = 1}};
    size_t start = out->len;
    bool is_plain = offset % 4 < 2;
    struct build_batch batch = {.records = records,
                                .count = is_plain ? 2 : 1,
                                .transactional = !is_plain,
                                .producer_id = number(7, 8)};
    offset -= offset % 4 == 1;
    if (offset % 4 == 3)
        build_marker(out, 0, batch.producer_id, 0, (int16_t)number(offset != s.start + 7, 2));
    else
        build_batch(out, &batch);
    uint8_t *header = out->data + start;
    krc_put_be64(header, (uint64_t)number(offset, 8));
    krc_put_be32(header + 12, (uint32_t)number(s.epoch, 4));
    header[22] = (uint8_t)number(header[22], 1); /* attributes */
    krc_put_be32(header + 23, (uint32_t)number(batch.count - 1, 4));
    build_fix_crc(header);
    krc_put_be32(header + 8, (uint32_t)number(krc_be32(header + 8), 4));
    return offset + batch.count;
}

static void fetch_partition(const struct krc_fetch_request_partition *q,
                            struct krc_fetch_partition *p)
{
    struct krc_buffer records = {0};
    int64_t offset = q->fetch_offset;
    must(offset >= 0);
    *p = (struct krc_fetch_partition){.index = q->index,
                                      .error_code = offset < s.start ||
                                                    offset > s.end, /* OFFSET_OUT_OF_RANGE */
                                      .log_start_offset = s.start,
                                      .high_watermark = s.end,
                                      .last_stable_offset = s.end,
                                      .preferred_read_replica = -1,
                                      .diverging_epoch = -1,
                                      .diverging_end_offset = -1,
                                      .leader_id = 1,
                                      .leader_epoch = s.epoch};
    *TAKE(p->aborted, 1) =
        (struct krc_fetch_aborted){.producer_id = 7, .first_offset = s.start + 6};
    p->aborted_count = offset <= s.start + 7;
    for (int i = 0; i < 2 && p->error_code == 0 && offset < s.end; i++)
        offset = add_batch(&records, offset);
    p->records = keep(&records);
}

/* Gives response `r` the topics and partitions of request `q`, and runs a statement for each. */
#define EACH_PARTITION(q, r)                                             \
    TAKE((r)->topics, (r)->topic_count = (q)->topic_count);              \
    for (int32_t t = 0; t < (q)->topic_count; t++) {                     \
        (r)->topics[t].name = (q)->topics[t].name;                       \
        (r)->topics[t].partition_count = (q)->topics[t].partition_count; \
        TAKE((r)->topics[t].partitions, (q)->topics[t].partition_count); \
    }                                                                    \
    for (int32_t t = 0; t < (q)->topic_count; t++)                       \
        for (int32_t i = 0; i < (q)->topics[t].partition_count; i++)

static void fetch(const struct krc_fetch_request *q, struct krc_fetch_response *r)
{
    r->session_id = 1;
    *TAKE(r->endpoints, r->endpoint_count = 1) =
        (struct krc_fetch_endpoint){.node_id = 2, .host = fuzz_text("b"), .port = 9093};
    EACH_PARTITION(q, r)
    {
        r->topics[t].id = q->topics[t].id;
        fetch_partition(&q->topics[t].partitions[i], &r->topics[t].partitions[i]);
    }
}

static void list_offsets(const struct krc_list_offsets_request *q,
                         struct krc_list_offsets_response *r)
{
    EACH_PARTITION(q, r)
    {
        const struct krc_list_offsets_request_partition *p = &q->topics[t].partitions[i];
        r->topics[t].partitions[i] =
            (struct krc_list_offsets_partition){.index = p->index,
                                                .offset = p->timestamp == -1 ? s.end : s.start,
                                                .leader_epoch = s.epoch};
    }
}

static void epoch_ends(const struct krc_offset_for_leader_epoch_request *q,
                       struct krc_offset_for_leader_epoch_response *r)
{
    EACH_PARTITION(q, r)
    {
        const struct krc_epoch_request_partition *p = &q->topics[t].partitions[i];
        r->topics[t].partitions[i] = (struct krc_epoch_partition){
            .index = p->index, .leader_epoch = p->leader_epoch, .end_offset = s.end};
    }
}

static void configs(const struct krc_describe_configs_request *q,
                    struct krc_describe_configs_response *r)
{
    *TAKE(r->results, r->result_count = 1) =
        (struct krc_config_result){.type = q->resources->type, .name = q->resources->name};
    *TAKE(r->results->entries, r->results->entry_count = 1) =
        (struct krc_config_entry){fuzz_text("cleanup.policy"), .value = fuzz_text("compact")};
}

static void metadata(const void *q, struct krc_metadata_response *r)
{
    (void)q;
    for (int i = 0; i < READERS; i++)
        r->topics->partitions[i].leader_epoch = s.epoch;
}

static void versions(const void *q, struct krc_api_versions_response *r)
{
    (void)q;
    for (struct krc_api_range *v = r->ranges; v < r->ranges + r->range_count; v++)
        v->highest -= (int16_t)((v->highest - v->lowest) * (int)s.age / 7);
}

/* ---- Honest responses: groups ---------------------------------------------------------------- */

static void committed(const struct krc_offset_fetch_request *q, struct krc_offset_fetch_response *r)
{
    r->group = q->group;
    EACH_PARTITION(q, r)
    {
        r->topics[t].id = q->topics[t].id;
        r->topics[t].partitions[i] =
            (struct krc_offset_fetch_partition){.index = q->topics[t].partitions[i],
                                                .committed_offset = s.start + 4,
                                                .committed_leader_epoch = 1};
    }
}

static void commit(const struct krc_offset_commit_request *q, struct krc_offset_commit_response *r)
{
    EACH_PARTITION(q, r)
    {
        r->topics[t].id = q->topics[t].id;
        r->topics[t].partitions[i].index = q->topics[t].partitions[i].index;
    }
}

static struct krc_topic_partitions all_partitions(void)
{
    struct krc_topic_partitions all = {.topic = fuzz_text("t"), .partition_count = READERS};
    TAKE(all.partitions, READERS);
    for (int i = 0; i < READERS; i++)
        all.partitions[i] = (int32_t)number(i, 4);
    return all;
}

/* krc is the leader, and another member owns all partitions. */
static void join(const struct krc_join_group_request *q, struct krc_join_group_response *r)
{
    struct krc_topic_partitions owned = all_partitions();
    struct krc_bytes topic = lies_now() ? other_text() : owned.topic;
    struct krc_subscription other = {
        .topics = &topic, .topic_count = 1, .owned = &owned, .owned_count = 1};
    struct krc_buffer bytes = {0};
    *r = (struct krc_join_group_response){.generation_id = 1,
                                          .protocol_type = q->protocol_type,
                                          .protocol_name = q->protocols->name,
                                          .leader = fuzz_text("m"),
                                          .member_id = fuzz_text("m")};
    r->member_count = krc_subscription_write(&bytes, 3, &other, NULL) == KRC_OK ? 2 : 1;
    TAKE(r->members, 2);
    r->members[0] = (struct krc_join_group_member){r->member_id, {0}, q->protocols->metadata};
    r->members[1] = (struct krc_join_group_member){fuzz_text("n"), {0}, keep(&bytes)};
}

static void sync_group(const struct krc_sync_group_request *q, struct krc_sync_group_response *r)
{
    struct krc_topic_partitions all = all_partitions();
    struct krc_assignment assignment = {.topics = &all, .topic_count = 1};
    struct krc_buffer bytes = {0};
    r->protocol_type = q->protocol_type;
    r->protocol_name = q->protocol_name;
    r->error_code = krc_assignment_write(&bytes, 3, &assignment, NULL) == KRC_OK ? 0 : -1;
    r->assignment = keep(&bytes);
}

static void heartbeat(const struct krc_consumer_group_heartbeat_request *q,
                      struct krc_consumer_group_heartbeat_response *r)
{
    r->member_id = q->member_id.len > 0 ? q->member_id : fuzz_text("m");
    r->member_epoch = q->member_epoch != 0 ? q->member_epoch : 1;
    r->heartbeat_interval_ms = 3000;
    *TAKE(r->assignment, r->assignment_count = 1) =
        (struct krc_consumer_group_heartbeat_topic){{{1}}, all_partitions().partitions, READERS};
}

static void handshake(const struct krc_sasl_handshake_request *q,
                      struct krc_sasl_handshake_response *r)
{
    *TAKE(r->mechanisms, r->mechanism_count = 1) = lies_now() ? other_text() : q->mechanism;
}

/* ---- Events ---------------------------------------------------------------------------------- */

static void *response_to(const struct frame_request *request)
{
    void *response = client_response(&s.client, request->api);
#define ON(name, fill)                  \
    if (request->api == KRC_API_##name) \
    fill(request->body, response)
    ON(API_VERSIONS, versions);
    ON(SASL_HANDSHAKE, handshake);
    ON(METADATA, metadata);
    ON(FETCH, fetch);
    ON(LIST_OFFSETS, list_offsets);
    ON(OFFSET_FOR_LEADER_EPOCH, epoch_ends);
    ON(DESCRIBE_CONFIGS, configs);
    ON(OFFSET_FETCH, committed);
    ON(OFFSET_COMMIT, commit);
    ON(JOIN_GROUP, join);
    ON(SYNC_GROUP, sync_group);
    ON(CONSUMER_GROUP_HEARTBEAT, heartbeat);
    return response;
}

/* If there is no request, time passes until krc has something to do. */
static void answer(unsigned which, unsigned lies)
{
    static struct krc_buffer body;
    int64_t next_ms = client_turn(&s.client), *now_ms = &s.client.cluster.link.now_ms;
    struct link *link = client_link(&s.client, which, true);
    if (link == NULL) {
        *now_ms = krc_sooner(next_ms, *now_ms + 60000);
        return;
    }
    s.lies = lies;
    s.honest = lies > 0 ? fuzz_number(&s.in, 1) % 128 : 0;
    body.len = 0;
    bool is_written = client_write(&body, link->requests, response_to(link->requests));
    s.lies = 0;
    if (is_written)
        client_answer(&s.client, link, (struct krc_bytes){body.data, body.len});
}

static void happen(unsigned type, unsigned which)
{
    struct link *link = client_link(&s.client, which, false);
    if (type == 0)
        for (unsigned i = 0; i <= which % 8; i++)
            answer(s.steps++, 0);
    else if (type <= 3)
        answer(which, type);
    else if (type == 4)
        s.client.cluster.link.now_ms += INT64_C(1) << which % 24;
    else if (type == 5 && link != NULL)
        krc_conn_failed(link->conn, which % 2 == 0, "it broke");
    else if (type == 6)
        s.epoch++;
    else if (type == 7)
        client_act(&s.client, which);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    s = (struct session){.in = krc_cursor(data, size), .epoch = 2};
    unsigned how = (unsigned)fuzz_number(&s.in, 1), brokers = (unsigned)fuzz_number(&s.in, 1);
    struct krc_sasl_settings sasl = {.mechanism =
                                         brokers & 1 ? KRC_SASL_OAUTHBEARER : KRC_SASL_PLAIN,
                                     .username = "user",
                                     .password = "pencil"};
    s.end = brokers & 32 ? INT64_MAX - 3 : LOG_OFFSETS;
    s.start = s.end - LOG_OFFSETS;
    s.age = brokers >> 2 & 7;
    client_open(&s.client, how, brokers & 2 ? &sasl : NULL);
    while (krc_left(&s.in) > 0 && s.steps < MOST_STEPS) {
        unsigned byte = (unsigned)fuzz_number(&s.in, 1);
        happen(byte % 8, byte / 8);
        s.steps += byte % 8 != 0;
    }
    client_turn(&s.client);
    client_close(&s.client);
    return 0;
}
