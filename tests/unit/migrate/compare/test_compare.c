/*
 * krc_admin_compare between two topics of the scripted cluster, through one handle.
 */
#include "admin/handle.h"
#include "tests/support/admin_api.h"

static struct world_partition *here, *there;
static struct krc_comparison row; /* of partition 0, without its texts */
static size_t rows;

static void create(int copy_partitions)
{
    serve_lock();
    here = world_topic("a", 1)->partitions;
    there = world_topic("b", copy_partitions)->partitions;
    world_lead(here, 1);
    for (int p = 0; p < copy_partitions; p++)
        world_lead(there + p, 1);
    serve_unlock();
    open_admin(&admin, CLUSTER);
}

/* The records [from, until), with a header of this name; the copy is compressed. */
static void put_numbers(struct world_partition *log, int from, int until, const char *name)
{
    enum { BATCH = 5000 };
    static struct build_record records[BATCH];
    const struct krc_header header = {build_text(name != NULL ? name : ""), build_text("x")};
    static int values[BATCH];
    serve_lock();
    while (from < until) {
        struct krc_buffer bytes = {0};
        int count = 0;
        for (; count < BATCH && from < until; count++, from++) {
            values[count] = from;
            records[count] = (struct build_record){
                count, from, .value = {(const uint8_t *)&values[count], sizeof from}, &header,
                name != NULL};
        }
        build_batch(&bytes, &(struct build_batch){.base_offset = log->end,
                                                  .codec = log == here ? 0 : 3,
                                                  .records = records,
                                                  .count = count});
        put_bytes(log, &bytes, log->end + count);
        krc_buffer_free(&bytes);
    }
    serve_unlock();
}

static void compare(const char *option, const char *value)
{
    krc_comparison_list *list;
    OK(krc_options_select(with("map-topic", "a=b", option, value, NULL), "a", KRC_ALL_PARTITIONS,
                          &error));
    OK(krc_admin_compare(admin, admin, options, &list, &error));
    row = *krc_comparison_at(list, 0);
    rows = krc_comparison_count(list);
    if (rows > 1)
        ck_assert(!krc_comparison_at(list, 1)->is_in_source &&
                  krc_comparison_at(list, 1)->extra == 3);
    krc_comparison_list_free(list);
}

START_TEST(differences_longer_than_the_window)
{
    create(1);
    put_numbers(here, 0, 150000, NULL);
    put_numbers(there, 0, 50001, NULL);
    put_numbers(there, 7, 60003, NULL);
    put_numbers(there, 110000, 149990, NULL);
    compare(NULL, NULL);
    ck_assert(row.extra == 49994 && row.duplicates == 49994 && row.first_extra == 50001);
    ck_assert(row.missing == 49997 && row.first_missing == 60003 && row.not_copied == 10);
    ck_assert(!row.is_equal && row.doubt == NULL && row.changed == 0);
}
END_TEST

START_TEST(headers_and_further_partitions)
{
    create(2);
    put_numbers(here, 0, 30, NULL);
    put_numbers(there, 0, 20, "__replicator_id");
    put_numbers(there, 20, 30, "via");
    put_numbers(there + 1, 0, 3, NULL);
    compare("ignore-header", "other");
    ck_assert(rows == 2 && row.changed_headers == 10 && row.first_difference == 20);
    compare("ignore-header", "via");
    ck_assert(row.is_equal && row.equal == 30);
    compare("ignore-headers", "true");
    ck_assert(row.is_equal);
}
END_TEST

START_TEST(what_cannot_be_read_is_not_equal)
{
    krc_comparison_list *list;
    create(1);
    put_numbers(here, 0, 30, NULL);
    put_numbers(there, 0, 30, NULL);
    serve_lock();
    world_fail_for_ever(KRC_API_FETCH, 0, 29 /* TOPIC_AUTHORIZATION_FAILED */, 1);
    serve_unlock();
    compare(NULL, NULL);
    ck_assert(!row.is_equal && row.error.code == KRC_E_REFUSED);
    FAILS(krc_admin_compare(admin, admin, with("map-topic", "a=b", NULL), &list, &error),
          KRC_E_INVALID, "would both be b");
    OK(krc_options_select(options, "a", 5, &error));
    FAILS(krc_admin_compare(admin, admin, options, &list, &error), KRC_E_NOT_FOUND, "a-5");
    open_admin(&other, STORE);
    FAILS(krc_admin_compare(admin, other, NULL, &list, &error), KRC_E_STATE, "needs the logs");
    ck_assert_ptr_null(list);
}
END_TEST

START_TEST(a_topic_is_no_copy_of_itself)
{
    krc_comparison_list *list;
    create(1);
    compare(NULL, NULL);
    OK(krc_options_select(with(NULL), "a", KRC_ALL_PARTITIONS, &error));
    FAILS(krc_admin_compare(admin, admin, options, &list, &error), KRC_E_INVALID,
          "topic a would be compared with itself");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {differences_longer_than_the_window,
                                  headers_and_further_partitions, what_cannot_be_read_is_not_equal,
                                  a_topic_is_no_copy_of_itself};
    return run_tests("admin: comparing", tests, sizeof tests / sizeof *tests, setup, teardown);
}
