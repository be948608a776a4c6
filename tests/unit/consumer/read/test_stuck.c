/* Whether an open transaction makes a run fail, in a cluster and in a log directory. */
#include "base/clock.h"
#include "tests/unit/consumer/read/reading.h"

enum { MINUTE = 60000, OLD = 17 * MINUTE, YOUNG = 15 * MINUTE, FUTURE = -5 * MINUTE, OWN = 7 };
enum verdict { COMPLETE, STUCK, STUCK_AFTER_WAITING };

/* The ages of what surrounds the transaction; 0 means that there is no such batch. */
static const struct scene {
    int64_t before, own, other, marker, later_marker;
    bool is_stamped, is_large;
    enum verdict verdict;
} scenes[] = {
    {OLD, OLD, OLD, OLD, .verdict = STUCK},
    {OLD, YOUNG, 0, OLD, YOUNG, .verdict = STUCK},
    {OLD, OLD, OLD, YOUNG, .verdict = COMPLETE},
    {OLD, OLD, OLD, .is_stamped = true, .verdict = STUCK},
    {OLD, YOUNG, YOUNG, .is_stamped = true, .verdict = COMPLETE},
    {OLD, OLD, .is_stamped = true, .verdict = COMPLETE},
    {OLD, OLD, .verdict = COMPLETE},
    {OLD, YOUNG, OLD, .verdict = COMPLETE},
    {YOUNG, OLD, OLD, .verdict = COMPLETE},
    {OLD, OLD, YOUNG, .verdict = STUCK_AFTER_WAITING},
    {FUTURE, FUTURE, OLD, .verdict = STUCK_AFTER_WAITING},
    {OLD, OLD, OLD, .is_large = true, .verdict = STUCK_AFTER_WAITING},
};

enum { SCENES = sizeof scenes / sizeof *scenes, WAIT_MS = 300 };

static void put_aged(int64_t age_ms, int64_t producer, bool is_stamped, int32_t count)
{
    int64_t ms = krc_now_ms() - age_ms;
    put(&p[0],
        (struct build_batch){.transactional = producer != 0,
                             .producer_id = producer,
                             .log_append_time = is_stamped,
                             .base_timestamp = ms,
                             .max_timestamp = ms},
        count);
}

static void put_aged_marker(int64_t age_ms, int64_t producer)
{
    build_marker_at(&p[0].log, p[0].end++, producer, 0, 1, krc_now_ms() - age_ms);
}

static void (*edit_of_server)(enum krc_api_name api, void *response);
static int64_t first_ms;

/* As a real broker does, the response names the timestamp of the record that it has found. */
static void name_first_time(enum krc_api_name api, void *response)
{
    const struct krc_list_offsets_response *found = response;
    edit_of_server(api, response);
    for (int32_t i = 0; api == KRC_API_LIST_OFFSETS && i < found->topics->partition_count; i++)
        if (found->topics->partitions[i].offset == 0)
            found->topics->partitions[i].timestamp = first_ms;
}

/* Five records are stable, and the transaction begins at offset 5. */
static void build(const struct scene *s)
{
    serve_lock();
    edit_of_server = world.edit;
    world.edit = name_first_time;
    first_ms = krc_now_ms() - s->before;
    put_aged(s->before, 0, s->is_stamped, 5);
    for (int i = 0; i < (s->is_large ? 100 : 2); i++)
        put_aged(s->own, OWN, s->is_stamped, s->is_large ? 1000 : 1);
    if (s->other != 0)
        put_aged(s->other, 0, s->is_stamped, 3);
    if (s->marker != 0)
        put_aged_marker(s->marker, OWN + 1);
    if (s->later_marker != 0)
        put_aged_marker(s->later_marker, OWN + 2);
    serve_unlock();
}

static int read_five(int timeout_ms)
{
    for (int i = 0; i < 5; i++)
        ck_assert_int_eq(read_within(timeout_ms > 0 ? SOON_MS : timeout_ms), 1);
    return read_within(timeout_ms);
}

static void check_verdict(const struct scene *s, int rc)
{
    ck_assert_int_eq(rc, s->verdict == COMPLETE ? 0 : KRC_E_INCOMPLETE);
    if (s->verdict == COMPLETE) {
        ck_assert_str_eq(stderr_text(), "");
        return;
    }
    ck_assert(strcmp(error.topic, "t") == 0 && error.partition == 0 && error.offset == 5);
    check_says(error.message, s->verdict == STUCK ? "at least 17 minutes" : "has not ended");
}

START_TEST(the_batches_around_it_decide_in_a_cluster)
{
    const struct scene *s = &scenes[_i % SCENES];
    bool catches_up = _i >= SCENES;
    build(s);
    set("window.wait.ms", s->verdict == STUCK_AFTER_WAITING ? "300" : "60000");
    subscribe(KRC_STORED, catches_up ? KRC_NO_END : KRC_PRESENT_END);
    int64_t began_ms = krc_loop_now_ms();
    check_verdict(s, read_five(catches_up ? KRC_CATCH_UP : -1));
    int64_t waited_ms = krc_loop_now_ms() - began_ms;
    ck_assert(s->verdict == STUCK_AFTER_WAITING ? waited_ms >= WAIT_MS : waited_ms < 60000);
    ck_assert(s->verdict == COMPLETE || committed(0) == 5);
    if (catches_up)
        check_verdict(s, read_within(KRC_CATCH_UP));
}
END_TEST

START_TEST(the_same_batches_decide_in_a_log_directory)
{
    build(&scenes[_i]);
    tempdir_mkdir("t-0");
    tempdir_write("t-0/00000000000000000000.log", p[0].log.data, p[0].log.len);
    handle = consume_open(tempdir_path("t-0"), NULL);
    OK(krc_subscribe(handle, "t", KRC_EARLIEST, KRC_PRESENT_END, &error));
    check_verdict(&scenes[_i], read_five(-1));
}
END_TEST

START_TEST(a_large_first_transaction_of_a_backfill_hides_nothing)
{
    static const struct scene backfill = {OLD, OLD, .is_large = true, .verdict = COMPLETE};
    build(&backfill);
    set("window.wait.ms", "300");
    subscribe(KRC_STORED, KRC_PRESENT_END);
    check_verdict(&backfill, read_five(-1));
}
END_TEST

START_TEST(the_limit_can_be_raised)
{
    build(&scenes[0]);
    set("transaction.stuck.ms", "3600000");
    subscribe(KRC_EARLIEST, KRC_PRESENT_END);
    OK(read_five(-1));
}
END_TEST

START_TEST(a_transaction_that_ends_meanwhile_is_not_stuck)
{
    build(&scenes[9]);
    subscribe(KRC_EARLIEST, KRC_PRESENT_END);
    ck_assert(read_five(10) == 0 && !krc_ended(handle));
    LOCKED(put_aged_marker(1, OWN));
    OK(read_within(-1));
}
END_TEST

/* A run may last so long that the marker is old by the time that the end is judged. */
START_TEST(its_own_old_marker_proves_nothing)
{
    build(&scenes[9]);
    subscribe(KRC_EARLIEST, KRC_PRESENT_END);
    expect_all(0, 0, 5);
    LOCKED(put_aged_marker(OLD, OWN));
    OK(read_within(-1));
}
END_TEST

/* The parked fetch does not show that the high watermark has moved. */
START_TEST(a_later_catching_up_sees_a_transaction_that_begins_at_the_last_end)
{
    set("fetch.max.wait.ms", "30000");
    LOCKED(put_plain(&p[0], 5));
    subscribe(KRC_EARLIEST, KRC_NO_END);
    OK(read_five(KRC_CATCH_UP));
    idle();
    LOCKED((put_aged(OLD, OWN, false, 1), put_aged_marker(_i ? OLD : YOUNG, OWN + 1)));
    ck_assert_int_eq(read_within(KRC_CATCH_UP), _i ? KRC_E_INCOMPLETE : 0);
}
END_TEST

START_TEST(a_short_timeout_waits_for_the_verdict)
{
    build(&scenes[0]);
    subscribe(KRC_EARLIEST, KRC_PRESENT_END);
    expect_all(0, 0, 5);
    while (handle->ending.began_ms == 0)
        OK(read_within(0));
    check_verdict(&scenes[0], read_within(1));
}
END_TEST

START_TEST(an_end_offset_waits_only_for_a_young_transaction)
{
    build(&scenes[_i ? 0 : 2]);
    open_consumer();
    consume_assign(handle, "t", 0, KRC_EARLIEST, 8);
    if (_i) {
        check_verdict(&scenes[0], read_five(-1));
        return;
    }
    ck_assert(read_five(1500) == 0 && !krc_ended(handle));
    LOCKED(put_aged_marker(1, OWN));
    expect_all(0, 5, 8);
    OK(read_within(-1));
}
END_TEST

START_TEST(an_end_time_fails_if_older_records_stay_hidden)
{
    build(&scenes[2]);
    if (_i)
        set("window.wait.ms", "100");
    subscribe(KRC_EARLIEST, KRC_UNTIL_TIME(krc_now_ms() - MINUTE));
    if (_i) {
        ck_assert_int_eq(read_five(-1), KRC_E_INCOMPLETE);
        check_says(error.message, "t-0: an open transaction at offset 5 hides records");
        return;
    }
    ck_assert(read_five(300) == 0 && !krc_ended(handle));
    LOCKED(put_aged_marker(1, OWN));
    expect_all(0, 5, 10);
    OK(read_within(-1));
}
END_TEST

/* ---- The coordinator ------------------------------------------------------------------------- */

static const struct coordinator {
    int64_t age_ms, timeout_ms;
    int32_t partition;
    int16_t listing_error, description_error; /* each occurs once */
    bool is_hidden;
    enum verdict verdict;
} coordinators[] = {
    {OLD, 60 * MINUTE, .verdict = COMPLETE},
    {OLD, 60 * MINUTE, .listing_error = KRC_KAFKA_COORDINATOR_LOAD_IN_PROGRESS},
    {OLD, 60 * MINUTE, .description_error = KRC_KAFKA_NOT_COORDINATOR},
    {OLD, YOUNG, .verdict = STUCK},
    {OLD, 60 * MINUTE, .partition = 1, .verdict = STUCK},
    {MINUTE, 60 * MINUTE, .verdict = STUCK}, /* it describes a later transaction */
    {OLD, 60 * MINUTE, .is_hidden = true, .verdict = STUCK},
    {OLD, 60 * MINUTE, .description_error = KRC_KAFKA_TRANSACTIONAL_ID_NOT_FOUND, .verdict = STUCK},
};

static struct coordinator coordinator;

static void answer_as_coordinator(enum krc_api_name api, void *response)
{
    static struct krc_listed_transaction listed;
    static struct krc_described_transaction_topic topic;
    static struct krc_described_transaction described;
    name_first_time(api, response);
    if (api == KRC_API_LIST_TRANSACTIONS) {
        listed = (struct krc_listed_transaction){build_text("flink"), OWN, build_text("Ongoing")};
        *(struct krc_list_transactions_response *)response =
            (struct krc_list_transactions_response){
                .error_code = coordinator.listing_error,
                .transactions = &listed,
                .transaction_count = !coordinator.is_hidden && coordinator.listing_error == 0};
        coordinator.listing_error = 0;
    } else if (api == KRC_API_DESCRIBE_TRANSACTIONS) {
        topic =
            (struct krc_described_transaction_topic){build_text("t"), &coordinator.partition, 1};
        described = (struct krc_described_transaction){coordinator.description_error,
                                                       listed.transactional_id,
                                                       listed.state,
                                                       (int32_t)coordinator.timeout_ms,
                                                       krc_now_ms() - coordinator.age_ms,
                                                       OWN,
                                                       .topics = &topic,
                                                       .topic_count = 1};
        *(struct krc_describe_transactions_response *)response =
            (struct krc_describe_transactions_response){.transactions = &described, 1};
        coordinator.description_error = 0;
    }
}

static void build_with_coordinator(const struct scene *s, const struct coordinator *c)
{
    build(s);
    LOCKED((coordinator = *c, world.edit = answer_as_coordinator));
}

START_TEST(a_transaction_within_its_own_timeout_is_young)
{
    const struct coordinator *c = &coordinators[_i];
    build_with_coordinator(&scenes[0], c);
    subscribe(KRC_EARLIEST, KRC_PRESENT_END);
    check_verdict(&(struct scene){.verdict = c->verdict}, read_five(-1));
    if (c->is_hidden)
        check_says(error.message, "grant Describe on its transactional id");
}
END_TEST

START_TEST(no_coordinator_is_asked_about_a_young_transaction)
{
    build(&scenes[2]);
    subscribe(KRC_EARLIEST, KRC_PRESENT_END);
    OK(read_five(-1));
    ck_assert_int_eq(serve_requests(KRC_API_LIST_TRANSACTIONS), 0);
}
END_TEST

START_TEST(a_broker_before_kafka_3_leaves_the_proof_as_it_is)
{
    build(&scenes[0]);
    LOCKED(world_versions(KRC_API_LIST_TRANSACTIONS, -1, -1));
    subscribe(KRC_EARLIEST, KRC_PRESENT_END);
    check_verdict(&scenes[0], read_five(-1));
}
END_TEST

/* The test skips the wait for transaction.stuck.ms. */
START_TEST(a_follower_is_warned_only_of_a_stuck_transaction)
{
    build_with_coordinator(&scenes[0], &coordinators[_i ? 3 : 0]);
    subscribe(KRC_EARLIEST, KRC_NO_END);
    expect_all(0, 0, 5);
    struct krc_partition_fetch *fetch = handle->client->cluster.fetching.list;
    while (fetch->index != 0)
        fetch = fetch->next;
    while (fetch->blocked_since_ms == 0)
        OK(read_within(50));
    fetch->blocked = KRC_BLOCKED_NOTED;
    fetch->blocked_since_ms -= OLD;
    while (_i ? fetch->blocked != KRC_BLOCKED_WARNED
              : serve_requests(KRC_API_DESCRIBE_TRANSACTIONS) == 0)
        OK(read_within(50));
    OK(read_within(700));
    if (_i)
        check_says(stderr_text(), "has been open for at least 17 minutes");
    else
        ck_assert_str_eq(stderr_text(), "");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/read/stuck", set_up, tear_down);
    tcase_add_loop_test(tc, the_batches_around_it_decide_in_a_cluster, 0, 2 * SCENES);
    tcase_add_loop_test(tc, the_same_batches_decide_in_a_log_directory, 0, SCENES);
    tcase_add_test(tc, the_limit_can_be_raised);
    tcase_add_test(tc, a_large_first_transaction_of_a_backfill_hides_nothing);
    tcase_add_test(tc, a_transaction_that_ends_meanwhile_is_not_stuck);
    tcase_add_test(tc, its_own_old_marker_proves_nothing);
    tcase_add_loop_test(tc, a_later_catching_up_sees_a_transaction_that_begins_at_the_last_end, 0,
                        2);
    tcase_add_test(tc, a_short_timeout_waits_for_the_verdict);
    tcase_add_loop_test(tc, an_end_offset_waits_only_for_a_young_transaction, 0, 2);
    tcase_add_loop_test(tc, an_end_time_fails_if_older_records_stay_hidden, 0, 2);
    tcase_add_loop_test(tc, a_transaction_within_its_own_timeout_is_young, 0,
                        sizeof coordinators / sizeof *coordinators);
    tcase_add_test(tc, no_coordinator_is_asked_about_a_young_transaction);
    tcase_add_test(tc, a_broker_before_kafka_3_leaves_the_proof_as_it_is);
    tcase_add_loop_test(tc, a_follower_is_warned_only_of_a_stuck_transaction, 0, 2);
    return end_tests("consumer/read/stuck", tc);
}
