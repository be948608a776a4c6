/*
 * Whether a cluster may hide a transactional id.  It has ACLs for the id "pay" and the prefix "etl-".
 */
#include "admin/transactions/transactions.h"
#include "tests/support/online.h"
#include "protocol/apis.h"

enum { TRIED = 3 }; /* a name without ACLs, "pay", and one with that prefix */

static const struct row {
    int16_t acls;         /* the error code of DescribeAcls */
    int16_t codes[TRIED]; /* of the names that are tried */
    int answered;         /* how many of them */
    bool is_offline;      /* a partition of __transaction_state */
    const char *says;     /* NULL: nothing is hidden */
} rows[] =
    {
        {0, {KRC_KAFKA_TRANSACTIONAL_ID_NOT_FOUND, 0, KRC_KAFKA_NOT_COORDINATOR}, 3, false, NULL},
        {KRC_KAFKA_SECURITY_DISABLED, {KRC_KAFKA_TRANSACTIONAL_ID_NOT_FOUND}, 1, false, NULL},
        {KRC_KAFKA_SECURITY_DISABLED,
         {KRC_KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED},
         1,
         false,
         "grant Describe on all"},
        {0,
         {0, 0, KRC_KAFKA_TRANSACTIONAL_ID_AUTHORIZATION_FAILED},
         3,
         false,
         "grant Describe on all"},
        {0, {0, KRC_KAFKA_INVALID_REQUEST, 0}, 3, false, "INVALID_REQUEST"},
        {0, {0}, 2, false, "DescribeTransactions failed"},
        {KRC_KAFKA_CLUSTER_AUTHORIZATION_FAILED, {0}, 0, false, "grant Describe on the cluster"},
        {0, {0}, 3, true, "__transaction_state-1 has no leader"},
},
  *row;

static void (*serves)(enum krc_api_name api, void *response);

static void answer(enum krc_api_name api, void *response)
{
    static struct krc_acl_resource resources[2];
    static struct krc_described_transaction described[TRIED];
    serves(api, response);
    resources[0] =
        (struct krc_acl_resource){KRC_ACL_TRANSACTIONAL_ID, build_text("pay"), KRC_ACL_LITERAL};
    resources[1] =
        (struct krc_acl_resource){KRC_ACL_TRANSACTIONAL_ID, build_text("etl-"), KRC_ACL_PREFIXED};
    for (int i = 0; i < TRIED; i++)
        described[i].error_code = row->codes[i];
    if (api == KRC_API_DESCRIBE_ACLS)
        *(struct krc_describe_acls_response *)response =
            (struct krc_describe_acls_response){.error_code = row->acls,
                                                .resources = resources,
                                                .resource_count = row->acls == 0 ? 2 : 0};
    if (api == KRC_API_DESCRIBE_TRANSACTIONS)
        *(struct krc_describe_transactions_response *)response =
            (struct krc_describe_transactions_response){.transactions = described,
                                                        .transaction_count = row->answered};
}

START_TEST(only_answers_that_prove_the_right_count)
{
    for (row = rows; row < rows + sizeof rows / sizeof *rows; row++) {
        begin();
        world_topic("__transaction_state", 2)->partitions[1].leader = row->is_offline ? -1 : 1;
        serves = world.edit;
        world.edit = answer;
        open_consumer();
        int rc = krc_check_no_hidden_ids(handle, &error);
        ck_assert_msg((rc == KRC_OK) == (row->says == NULL), "row %td: %d", row - rows, rc);
        if (row->says != NULL)
            check_says(error.message, row->says);
        end();
    }
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {only_answers_that_prove_the_right_count};
    return run_tests("admin: hidden transactional ids", tests, sizeof tests / sizeof *tests, NULL,
                     NULL);
}
