/*
 * Copies offsets from the application's database to the group, for commit.to.group.
 *
 * The application may roll back what krc_commit has written.  So a commit only marks its partitions
 * as due.  Their offsets are read back from the database, and sent, when no transaction is open.
 */
#include "base/vec.h"
#include "consumer/private.h"

enum { CLOSE_WAIT_MS = 5000, REPEAT_MS = 10000 };

struct krc_due_offsets {
    struct krc_mirror mirror;
    struct krc_commit_entry *entries; /* an entry is kept even if its partition is unassigned */
    size_t count;
    struct krc_index keys; /* the krc_partition_key of each entry */
    int64_t repeat_ms;     /* when to retry a failed commit to the group; 0: no retry is due */
};

static struct krc_due_offsets *due_of(const krc *handle)
{
    return (struct krc_due_offsets *)handle->mirror;
}

static int add_due(struct krc_due_offsets *due, const struct krc_assigned_partition *assigned,
                   krc_error *error)
{
    uint64_t key = krc_partition_key(assigned->topic, assigned->place.partition);
    if (krc_index_find(&due->keys, key) != NULL)
        return KRC_OK;
    KRC_TRY(KRC_GROW(due->entries, due->count, error));
    KRC_TRY(krc_index_put(&due->keys, key, due, error));
    due->entries[due->count++] =
        (struct krc_commit_entry){.topic = assigned->topic, .partition = assigned->place.partition};
    return KRC_OK;
}

/*
 * Marks the partitions whose stored offset the group may lack.  While a commit to the group is in
 * progress, `mirrored_offset` is about to change, so it is ignored.
 */
static void mark_due(krc *handle)
{
    krc_error error;
    due_of(handle)->repeat_ms = 0;
    for (const struct krc_assigned_partition *a = handle->assigned; a != NULL; a = a->next) {
        int64_t stored = a->history.stored_offset;
        bool is_due = stored >= 0 && (stored != a->mirrored_offset || handle->group_job != NULL);
        if (is_due && add_due(due_of(handle), a, &error) < 0)
            krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", error.message);
    }
    if (due_of(handle)->count > 0)
        krc_loop_wake(handle->client->loop);
}

/* Loads the entry's offset from the database.  The offset is -1 if there is nothing to send. */
static int load_entry(krc *handle, struct krc_commit_entry *entry, krc_error *error)
{
    const struct krc_topic *topic = entry->topic;
    struct krc_stored row = {.offset = -1};
    KRC_TRY(krc_store_load(handle->store, krc_store_group(handle->config), topic->name,
                           entry->partition, &row, error));
    const struct krc_assigned_partition *assigned =
        krc_find_assigned(handle, topic->name, entry->partition);
    bool is_needless = krc_uuid_differs(&row.topic_id, &topic->id) ||
                       (assigned != NULL && (krc_assigned_is_deleted(assigned) ||
                                             assigned->mirrored_offset == row.offset));
    entry->offset = is_needless ? -1 : row.offset;
    entry->epoch = row.leader_epoch;
    return KRC_OK;
}

static void on_sent(void *arg, const krc_error *error)
{
    struct krc_due_offsets *due = arg;
    if (error->code < 0)
        due->repeat_ms = krc_loop_now_ms() + REPEAT_MS;
}

static int send_due(krc *handle, krc_error *error)
{
    struct krc_due_offsets *due = due_of(handle);
    if (due->count == 0 || handle->group_job != NULL || krc_store_in_transaction(handle->store))
        return KRC_OK;
    for (size_t i = 0; i < due->count; i++)
        KRC_TRY(load_entry(handle, &due->entries[i], error));
    KRC_TRY(krc_group_job_send(handle, due->entries, due->count, on_sent, due, error));
    due->count = 0;
    krc_index_free(&due->keys);
    handle->store_backoff_ms = 0;
    return KRC_OK;
}

/*
 * Sends the due offsets, or schedules a retry.  A brief database lock is normal, and not reported.
 */
static void send_or_retry(krc *handle)
{
    krc_error error;
    if (due_of(handle)->repeat_ms != 0 && krc_loop_now_ms() >= due_of(handle)->repeat_ms)
        mark_due(handle);
    int rc = send_due(handle, &error);
    if (rc >= 0)
        return;
    krc_retry_store_later(handle);
    if (rc != KRC_E_BUSY)
        krc_note_kind(handle, KRC_KIND_COMMIT_FAILED, "", error.message);
}

/*
 * Sends the last offsets when the consumer closes.  A commit that is in progress may have older
 * offsets, so it has to end first.
 */
static int send_last(krc *handle, krc_error *error)
{
    if (handle->is_embedded)
        return send_due(handle, error);
    handle->config->api_timeout_ms = krc_least(handle->config->api_timeout_ms, CLOSE_WAIT_MS);
    KRC_TIME_CALL(handle->client);
    KRC_TRY(krc_group_job_wait(handle, error));
    if (due_of(handle)->repeat_ms != 0)
        mark_due(handle);
    KRC_TRY(send_due(handle, error));
    return krc_group_job_wait(handle, error);
}

static void close_mirror(krc *handle)
{
    struct krc_due_offsets *due = due_of(handle);
    krc_error error;
    int rc = krc_store_in_transaction(handle->store) ? KRC_OK : send_last(handle, &error);
    if (rc < 0)
        krc_note_kind(
            handle, KRC_KIND_COMMIT_FAILED, "",
            rc != KRC_E_TIMEOUT
                ? error.message
                : "the group may lack the last offsets, because its coordinator did not respond "
                  "while the consumer was closing; the offsets are safe in the database");
    krc_index_free(&due->keys);
    free(due->entries);
    free(due);
    handle->mirror = NULL;
}

int krc_mirror_open(krc *handle, krc_error *error)
{
    struct krc_due_offsets *due = calloc(1, sizeof *due);
    if (due == NULL)
        return krc_fail_nomem(error, sizeof *due);
    due->mirror = (struct krc_mirror){mark_due, send_or_retry, close_mirror};
    handle->mirror = &due->mirror;
    return KRC_OK;
}
