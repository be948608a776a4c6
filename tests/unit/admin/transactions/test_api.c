/*
 * krc-admin.h: transactions.  In the cluster, producer 7 has one open in t-0 from offset 10, which
 * no coordinator knows.
 */
#include <time.h>

#include "tests/support/admin_api.h"
#include "protocol/apis.h"

static void (*serves)(enum krc_api_name api, void *response);
static int64_t written_ms;
static int16_t acls_code;

static void answer(enum krc_api_name api, void *response)
{
    static struct krc_described_producer producer = {.producer_id = 7};
    static struct krc_described_transaction unknown = {.error_code =
                                                           KRC_KAFKA_TRANSACTIONAL_ID_NOT_FOUND};
    serves(api, response);
    producer.last_timestamp = written_ms;
    producer.current_txn_start_offset = world_stable(p0) == 10 ? 10 : -1;
    if (api == KRC_API_DESCRIBE_PRODUCERS) {
        struct krc_describe_producers_partition *p =
            ((struct krc_describe_producers_response *)response)->topics[0].partitions;
        p->producers = &producer;
        p->producer_count = p->index == 0;
    } else if (api == KRC_API_DESCRIBE_ACLS) {
        *(struct krc_describe_acls_response *)response =
            (struct krc_describe_acls_response){.error_code = acls_code};
    } else if (api == KRC_API_DESCRIBE_TRANSACTIONS) {
        *(struct krc_describe_transactions_response *)response =
            (struct krc_describe_transactions_response){.transactions = &unknown,
                                                        .transaction_count = 1};
    }
}

static void begin_hanging(int64_t time_ms, int16_t code)
{
    serve_lock();
    put_txn(p0, 7, 3);
    written_ms = time_ms;
    acls_code = code;
    serves = world.edit;
    world.edit = answer;
    serve_unlock();
    open_admin(&admin, CLUSTER);
}

static int abort_it(void)
{
    return krc_admin_abort_transaction(admin, "t", 0, 10, options, &error);
}

START_TEST(a_hanging_one_is_listed_and_aborted)
{
    krc_transaction_list *list;
    begin_hanging(1000, 0);
    OK(krc_admin_list_transactions(admin, NULL, &list, &error));
    const struct krc_transaction *t = krc_transaction_at(list, 0);
    ck_assert(krc_transaction_count(list) == 1 && t->partition == 0 && t->first_offset == 10);
    ck_assert(t->id == NULL && t->blocks_last_stable_offset && t->first_time_ms >= 0);
    ck_assert_str_eq(krc_transaction_state_name(t->state), "hanging");
    const struct krc_transaction_summary *s = krc_transaction_summary_at(list, 1);
    ck_assert(s->partition == 1 && s->first == 1 && s->count == 0 && s->high_watermark == 10);
    ck_assert_ptr_null(krc_transaction_summary_at(list, 2));
    krc_transaction_list_free(list);
    with("dry-run", "true", NULL);
    OK(abort_it());
    ck_assert_int_eq(serve_requests(KRC_API_WRITE_TXN_MARKERS), 0);
    with(NULL);
    OK(abort_it());
    FAILS(abort_it(), KRC_E_NOT_FOUND, "no open transaction begins at offset 10");
    FAILS(krc_admin_abort_transaction(admin, "t", 5, 10, NULL, &error), KRC_E_NOT_FOUND,
          "no partition t-5");
}
END_TEST

enum { MANY = 20 };

static void answer_with_many(enum krc_api_name api, void *response)
{
    static struct krc_described_producer producers[MANY];
    answer(api, response);
    if (api != KRC_API_DESCRIBE_PRODUCERS)
        return;
    for (int i = 0; i < MANY; i++)
        producers[i] = (struct krc_described_producer){.producer_id = 7 + i,
                                                       .current_txn_start_offset = 10 + i};
    struct krc_describe_producers_partition *p =
        ((struct krc_describe_producers_response *)response)->topics[0].partitions;
    p->producers = producers;
    p->producer_count = MANY;
}

START_TEST(a_loop_over_a_partition_does_not_list_it_for_each)
{
    begin_hanging(1000, 0);
    serve_lock();
    for (int i = 1; i < MANY; i++)
        put_txn(p0, 7 + i, 1);
    world.edit = answer_with_many;
    serve_unlock();
    with("dry-run", "true", "include-open", "true", NULL);
    for (int i = 0; i < MANY; i++)
        OK(krc_admin_abort_transaction(admin, "t", 0, 10 + i, options, &error));
    ck_assert_int_lt(serve_requests(KRC_API_DESCRIBE_PRODUCERS), MANY / 2);
}
END_TEST

START_TEST(a_recent_one_may_be_alive)
{
    begin_hanging((int64_t)time(NULL) * 1000, 0);
    FAILS(abort_it(), KRC_E_BUSY, "it may be young");
    check_says(error.message, "(option include-open aborts it)");
    ck_assert_int_eq(serve_requests(KRC_API_WRITE_TXN_MARKERS), 0);
    with("include-open", "true", NULL);
    OK(abort_it());
    ck_assert_int_eq(serve_requests(KRC_API_WRITE_TXN_MARKERS), 1);
}
END_TEST

/* The search for a recent time is the only one that finds nothing. */
static void answer_with_recent_marker(enum krc_api_name api, void *response)
{
    answer(api, response);
    if (api != KRC_API_LIST_OFFSETS)
        return;
    struct krc_list_offsets_partition *p =
        ((struct krc_list_offsets_response *)response)->topics[0].partitions;
    if (p->offset < 0) {
        p->offset = 9;
        p->timestamp = (int64_t)time(NULL) * 1000;
    }
}

START_TEST(a_backfill_after_a_recent_commit_is_open)
{
    krc_transaction_list *list;
    begin_hanging(1000, 0);
    serve_lock();
    world.edit = answer_with_recent_marker;
    serve_unlock();
    OK(krc_admin_list_transactions(admin, NULL, &list, &error));
    ck_assert_str_eq(krc_transaction_state_name(krc_transaction_at(list, 0)->state), "open");
    krc_transaction_list_free(list);
    FAILS(abort_it(), KRC_E_BUSY, "open");
}
END_TEST

START_TEST(its_id_may_be_hidden)
{
    begin_hanging(1000, KRC_KAFKA_CLUSTER_AUTHORIZATION_FAILED);
    FAILS(abort_it(), KRC_E_BUSY, "it may be alive, because we may not list the ACLs");
}
END_TEST

static void count_offline_notes(void *count, const struct krc_event *note)
{
    *(int *)count += strstr(note->message, "a coordinator is offline") != NULL;
}

START_TEST(it_counts_as_open_while_a_coordinator_is_offline)
{
    krc_transaction_list *list;
    static int notes;
    krc_config_set_note(config, count_offline_notes, &notes);
    serve_lock();
    world_topic("__transaction_state", 2)->partitions[1].leader = -1;
    serve_unlock();
    begin_hanging(1000, 0);
    OK(krc_admin_list_transactions(admin, NULL, &list, &error));
    ck_assert_str_eq(krc_transaction_state_name(krc_transaction_at(list, 0)->state), "open");
    ck_assert_int_eq(notes, 1);
    krc_transaction_list_free(list);
    ck_assert_int_lt(abort_it(), 0);
    ck_assert_int_eq(serve_requests(KRC_API_WRITE_TXN_MARKERS), 0);
}
END_TEST

static void count_ended(void *arg, const struct krc_progress *progress)
{
    const struct krc_transaction *t = progress->transaction;
    ck_assert(strcmp(t->topic, "txns") == 0 && t->partition == 0);
    *(int64_t *)arg += t->marker_offset >= 0;
}

START_TEST(a_log_directory_also_has_ended_ones)
{
    krc_transaction_list *list;
    int64_t ended = 0;
    open_admin(&admin, LOG_DIR);
    with("coordinators", serve_address(), NULL);
    OK(krc_options_select(options, "txns", 0, &error));
    OK(krc_options_select(options, "txns", 9, &error));
    krc_options_set_progress(options, count_ended, &ended);
    OK(krc_admin_list_transactions(admin, options, &list, &error));
    const struct krc_transaction_summary *s = krc_transaction_summary_at(list, 0);
    ck_assert(ended > 20 && ended == s->committed + s->aborted);
    ck_assert_int_eq(krc_transaction_count(list), s->open);
    ck_assert_int_eq(krc_transaction_summary_at(list, 1)->error.code, KRC_E_NOT_FOUND);
    check_says(krc_transaction_id_error_at(list, 0)->message,
               "but option coordinators names a broker of cluster");
    ck_assert_ptr_null(krc_transaction_id_error_at(list, 1));
    krc_transaction_list_free(list);
    FAILS(krc_admin_abort_transaction(admin, "txns", 0, 1, NULL, &error), KRC_E_STATE, "cluster");
    open_admin(&admin, CLUSTER);
    FAILS(krc_admin_list_transactions(admin, options, &list, &error), KRC_E_INVALID,
          "only for a log directory");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_hanging_one_is_listed_and_aborted,
                                  a_loop_over_a_partition_does_not_list_it_for_each,
                                  a_recent_one_may_be_alive,
                                  a_backfill_after_a_recent_commit_is_open,
                                  its_id_may_be_hidden,
                                  it_counts_as_open_while_a_coordinator_is_offline,
                                  a_log_directory_also_has_ended_ones};
    return run_tests("krc-admin.h: transactions", tests, sizeof tests / sizeof *tests, setup,
                     teardown);
}
