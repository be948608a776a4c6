/*
 * The open transactions of a cluster.  In t-0, producer 7 has one from offset 2 that no coordinator
 * knows, and producer 8, with the transactional id "pay", one from offset 5.
 */
#include "admin/transactions/transactions.h"
#include "tests/support/online.h"
#include "protocol/apis.h"

#include <stdio.h>

#define PRODUCERS KRC_API_DESCRIBE_PRODUCERS
#define LIST KRC_API_LIST_TRANSACTIONS
#define STATES KRC_API_DESCRIBE_TRANSACTIONS
#define USUAL "7 hanging since 700, blocks; 8 open since 888; "
#define BOTH_HANG "7 hanging since 700, blocks; 8 hanging since 800; "

/* What happens to the first request of an API, apart from Kafka's error codes. */
enum {
    EMPTY = 1000,
    TOO_OLD,
    SEVEN_ENDS,
    SEVEN_WRITES,
    OTHER_PARTITION,
    NO_LEADER,
    DELETED,
    NO_COORDINATOR
};

static const struct row {
    enum krc_api_name api;
    int16_t fault;
    int rc, partition_rc;
    const char *says;
} rows[] = {
    {PRODUCERS, 0, 0, 0, USUAL},
    {PRODUCERS, KRC_KAFKA_NOT_LEADER_OR_FOLLOWER, 0, 0, USUAL},
    {PRODUCERS, KRC_KAFKA_TOPIC_AUTHORIZATION_FAILED, 0, KRC_E_REFUSED, "t-0: "},
    {PRODUCERS, EMPTY, 0, KRC_E_CORRUPT, "t-0: "},
    {PRODUCERS, NO_LEADER, 0, KRC_E_IO, "no leader for t-0"},
    {PRODUCERS, KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION, 0, 0, USUAL},
    {PRODUCERS, DELETED, 0, KRC_E_REFUSED, "t-0: DescribeProducers failed: UNKNOWN_TOPIC"},
    {PRODUCERS, TOO_OLD, KRC_E_UNSUPPORTED, 0, "it has no DescribeProducers"},
    {LIST, KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS, 0, 0, USUAL},
    {LIST, TOO_OLD, KRC_E_UNSUPPORTED, 0, "it has no ListTransactions"},
    {STATES, NO_COORDINATOR, 0, 0, "7 open since 700, blocks; 8 open since 888; "},
    {STATES, KRC_KAFKA_NOT_COORDINATOR, 0, 0, USUAL},
    {STATES, SEVEN_ENDS, 0, 0, "8 open since 888, blocks; "},
    {STATES, SEVEN_WRITES, 0, 0, "7 open since 700, blocks; 8 open since 888; "},
    {STATES, OTHER_PARTITION, 0, 0, BOTH_HANG},
    {STATES, KRC_KAFKA_TRANSACTIONAL_ID_NOT_FOUND, 0, 0, BOTH_HANG},
    {STATES, KRC_KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED, KRC_E_REFUSED, 0,
     "grant DESCRIBE on TransactionalId pay"},
    {STATES, EMPTY, KRC_E_CORRUPT, 0, "transactional id pay: "},
};

static int16_t code_of(int16_t fault)
{
    return fault < EMPTY ? fault : 0;
}

static void answer_producers(struct krc_describe_producers_response *r, int16_t fault)
{
    static struct krc_described_producer producers[] = {
        {.producer_id = 8, .current_txn_start_offset = 5},
        {.producer_id = 9, .current_txn_start_offset = -1},
        {.producer_id = 7}};
    producers[2].last_timestamp = p0->end;
    producers[2].current_txn_start_offset = world_stable(p0) == 2 ? 2 : -1;
    if (fault == DELETED)
        world.topics[0].error_code = KRC_KAFKA_UNKNOWN_TOPIC_OR_PARTITION;
    if (world.topics[0].error_code != 0)
        fault = world.topics[0].error_code;
    r->topics[0].partitions[0] = (struct krc_describe_producers_partition){
        .error_code = code_of(fault), .producers = producers, .producer_count = 3};
    r->topic_count = fault != EMPTY;
}

static void answer_list(struct krc_list_transactions_response *r, int16_t fault)
{
    static struct krc_listed_transaction listed;
    listed = (struct krc_listed_transaction){build_text("pay"), 8, build_text("Ongoing")};
    r->error_code = fault;
    r->transactions = &listed;
    r->transaction_count = 1;
}

static void answer_states(struct krc_describe_transactions_response *r, int16_t fault)
{
    static int32_t partition;
    static struct krc_described_transaction_topic in;
    static struct krc_described_transaction pay = {
        .start_time_ms = 888, .producer_id = 8, .topics = &in, .topic_count = 1};
    partition = fault == OTHER_PARTITION;
    in = (struct krc_described_transaction_topic){build_text("t"), &partition, 1};
    pay.error_code = code_of(fault);
    pay.transactional_id = build_text("pay");
    pay.state = build_text("Ongoing");
    r->transactions = &pay;
    r->transaction_count = fault != EMPTY;
    if (fault == SEVEN_ENDS)
        put_commit(p0, 7);
    if (fault == SEVEN_WRITES)
        put_txn(p0, 7, 1);
}

static void (*add_ports)(enum krc_api_name api, void *response);

static void answer(enum krc_api_name api, void *response)
{
    add_ports(api, response);
    if (api == PRODUCERS)
        answer_producers(response, world_fault(api, -1));
    else if (api == LIST)
        answer_list(response, world_fault(api, -1));
    else if (api == STATES)
        answer_states(response, world_fault(api, -1));
}

static void begin_row(const struct row *row)
{
    begin();
    serve_lock();
    put_plain(p0, 2);
    for (int id = 7; id <= 8; id++)
        put(p0,
            (struct build_batch){
                .transactional = true, .producer_id = id, .base_timestamp = 100 * id},
            3);
    add_ports = world.edit;
    world.edit = answer;
    world_fail(row->api, -1, row->fault, 1);
    if (row->fault == TOO_OLD)
        world_versions(row->api, -1, -1);
    if (row->fault == NO_LEADER)
        p0->leader = -1;
    world_topic("__transaction_state", 2)->partitions[1].leader =
        row->fault == NO_COORDINATOR ? -1 : 1;
    serve_unlock();
    set("isolation.level", "read_uncommitted");
    set("retry.backoff.ms", "1");
    open_consumer();
    ck_assert_int_eq(krc_load_topics(handle, NULL, 0, &error), KRC_OK);
}

static void check_list(const struct krc_open_transactions *open, const char *expected)
{
    char text[200] = "";
    for (const struct krc_transaction *t = open->list; t < open->list + open->count; t++)
        snprintf(text + strlen(text), sizeof text - strlen(text), "%d %s since %d%s; ",
                 (int)t->producer_id, t->state == KRC_TRANSACTION_HANGING ? "hanging" : "open",
                 (int)t->first_time_ms, t->blocks_last_stable_offset ? ", blocks" : "");
    ck_assert_str_eq(text, expected);
}

START_TEST(answers_of_leaders_and_coordinators)
{
    for (const struct row *row = rows; row < rows + sizeof rows / sizeof *rows; row++) {
        struct krc_open_transactions open = {.topic = "t"};
        krc_transactional_ids *ids = krc_transactional_ids_new();
        begin_row(row);
        int rc = krc_list_open_transactions(handle, &open, 1, ids, &error);
        ck_assert_msg(rc == row->rc && open.error.code == row->partition_rc, "row %d: %s, %s",
                      (int)(row - rows), krc_code_name(rc), krc_code_name(open.error.code));
        if (rc < 0 || open.error.code < 0)
            check_says(rc < 0 ? error.message : open.error.message, row->says);
        else
            check_list(&open, row->says);
        krc_open_transactions_free(&open, 1);
        krc_transactional_ids_free(ids);
        end();
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {answers_of_leaders_and_coordinators};
    return run_tests("admin: open transactions", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
