/* The rows of a partition's leader epochs.  The store is a fake; commit/test_writer.c has whole commits. */
#include "consumer/source/history.h"
#include "tests/support/fake.h"

static struct krc_stored stored;

FAKE(int, krc_store_load, struct krc_store *store, const char *group, const char *topic,
     int32_t partition, struct krc_stored *row, krc_error *why)
{
    *row = stored;
    return stored.offset >= 0;
}

FAKE(int, krc_store_put, struct krc_store *store, const char *group, const char *topic,
     int32_t partition, const struct krc_stored *row, krc_error *why)
{
    stored = *row;
    return step(why, "put %d", (int)row->offset);
}

FAKE(int, krc_store_put_epochs, struct krc_store *store, const char *group, const char *topic,
     int32_t partition, const struct krc_stored_epoch *rows, int count, krc_error *why)
{
    return step(why, "%d epochs, the last %d@%d", count, (int)rows[count - 1].epoch,
                (int)rows[count - 1].first_offset);
}

static int commit(struct krc_history *history, const struct krc_commit_position *point)
{
    KRC_TRY(krc_history_put(history, NULL, "g", point, 0, true, NULL));
    krc_history_committed(history, history, point);
    return KRC_OK;
}

/* With all epochs in use, the records after the last one take the extra row. */
START_TEST(a_full_table_of_epochs_is_written_only_once)
{
    static const struct krc_topic_partition place = {"t", .partition = 0};
    struct krc_history history = {&place, .number = 1, .stored_offset = -1};
    struct krc_commit_position point = {.offset = 20,
                                        .epochs = {.count = KRC_EPOCHS_MAX, .end = KRC_EPOCHS_MAX}};
    for (int i = 0; i < KRC_EPOCHS_MAX; i++)
        point.epochs.first[i] = point.epochs.epoch[i] = i;
    stored = (struct krc_stored){.offset = -1};
    RETURNS(commit(&history, &point), KRC_OK, "put 20; 17 epochs, the last -1@16");
    point.offset++;
    RETURNS(commit(&history, &point), KRC_OK, "put 21");
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_full_table_of_epochs_is_written_only_once};
    return run_tests("consumer/source/history_put", tests, COUNT(tests), NULL, NULL);
}
