/*
 * Which offsets the end of a run sends back to the group, and how long it waits.
 */
#include "tests/unit/consumer/bare.h"

static struct krc_partition_query *queries[COUNT(parts)];
static struct krc_group_commit *sent;
static int64_t offsets[COUNT(parts)];
static int results[COUNT(parts)];
static int answers; /* how many more requests the coordinator answers */
static int allocations;

FAKE_VALUE(int64_t, krc_loop_now_ms, now_ms)

FAKE(void *, calloc, size_t count, size_t size)
{
    return fails(allocations++ % 2 == 0 ? "offsets" : "entries") ? NULL
                                                                 : __real_calloc(count, size);
}

FAKE(struct krc_coordinator *, krc_coordinator_of, struct krc_coordinators *all,
     enum krc_coordinated of, const char *key)
{
    static struct krc_coordinator coordinator;
    return fails("coordinator") ? NULL : &coordinator;
}

FAKE(void, krc_query_ask, struct krc_queries *all, struct krc_partition_query *q)
{
    queries[q->partition] = q;
    q->state = KRC_QUERY_SENT;
    q->offset = offsets[q->partition];
}

FAKE(void, krc_query_drop, struct krc_partition_query *q)
{
    queries[q->partition] = NULL;
}

static void answer(struct krc_partition_query *q)
{
    q->state = KRC_QUERY_DONE;
    q->rc = results[q->partition];
    q->found_epoch = 7;
    *q->metadata = strdup("m");
    q->metadata_len = 2; /* as librdkafka commits it */
}

FAKE(void, krc_loop_iterate, struct krc_loop *loop, int64_t deadline_ms, bool for_records)
{
    static bool has_woken;
    has_woken = !has_woken;
    if (has_woken) /* every other wait ends for another reason */
        return;
    if (answers-- <= 0) {
        step(NULL, "wait %d", (int)(deadline_ms - now_ms));
        now_ms = deadline_ms;
    } else if (sent != NULL) {
        sent->request.state = KRC_REQUEST_DONE;
    } else {
        for (int i = 0; i < COUNT(parts); i++)
            if (queries[i] != NULL)
                answer(queries[i]);
    }
}

FAKE(int, krc_group_commit_begin, struct krc_group_commit *commit, struct krc_requests *requests,
     krc_error *why)
{
    ck_assert(commit->once && commit->member == NULL);
    sent = commit;
    for (const struct krc_commit_entry *e = commit->entries; e < commit->entries + commit->count;
         e++) {
        ck_assert(e->epoch == 7 && e->metadata.len == 2 && e->metadata.data[0] == 'm');
        step(NULL, "%s-%d@%d", e->topic->name, (int)e->partition, (int)e->offset);
    }
    return step(why, "send");
}

FAKE(void, krc_group_commit_end, struct krc_group_commit *commit)
{
    sent = NULL;
}

static void begin(void)
{
    begin_bare();
    for (int i = 0; i < COUNT(parts); i++) {
        parts[i].next = i + 1 < COUNT(parts) ? &parts[i + 1] : NULL;
        parts[i].resumes = true;
        offsets[i] = i;
        results[i] = KRC_OK;
    }
    client.call_ends_ms = INT64_MAX;
    answers = 2;
    allocations = 0;
}

static void renew(void)
{
    krc_renew_idle_offsets(&handle);
    ck_assert(queries[0] == NULL && queries[1] == NULL && queries[2] == NULL && sent == NULL);
}

START_TEST(idle_offsets_are_sent_back_once_and_sorted)
{
    static union topic_with_name other;
    other.topic.name[0] = 's';
    parts[1].topic = &other.topic;
    parts[1].next = NULL;
    DOES(renew(), "s-1@1; t-0@0; send");
    DOES(renew(), "");
    ck_assert(allocations == 2);
}
END_TEST

START_TEST(other_partitions_are_left_out)
{
    parts[0].resumes = _i != 0;
    parts[0].opening = _i != 1;
    parts[0].was_committed = _i == 2;
    offsets[0] = _i == 3 ? -1 : 0;
    results[0] = _i == 4 ? KRC_E_REFUSED : KRC_OK;
    parts[2].resumes = false;
    DOES(renew(), "t-1@1; send");
}
END_TEST

START_TEST(other_consumers_renew_nothing)
{
    handle.client = _i == 0 ? NULL : &client;
    if (_i == 1) {
        use_store();
        config.group_commit = true;
    }
    handle.is_embedded = _i == 2;
    handle.joining = _i == 3 ? KRC_JOINED : KRC_NOT_JOINED;
    DOES(renew(), "");
}
END_TEST

START_TEST(a_stop_waits_less_than_an_end)
{
    answers = _i;
    handle.unfinished = (size_t)_i;
    a->next = NULL;
    DOES(renew(), _i == 0 ? "wait 5000" : "t-0@0; send; wait 1000");
}
END_TEST

START_TEST(failures_are_ignored)
{
    static const char *const failing[] = {"offsets", "entries", "coordinator", "send"};
    answers = 1;
    fail_at(failing[_i], KRC_E_NOMEM);
    a->next = NULL;
    DOES(renew(), _i == 3 ? "t-0@0; send" : "");
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("commit: idle offsets", begin, NULL);
    tcase_add_test(tc, idle_offsets_are_sent_back_once_and_sorted);
    tcase_add_loop_test(tc, other_partitions_are_left_out, 0, 5);
    tcase_add_loop_test(tc, other_consumers_renew_nothing, 0, 4);
    tcase_add_loop_test(tc, a_stop_waits_less_than_an_end, 0, 2);
    tcase_add_loop_test(tc, failures_are_ignored, 0, 4);
    return end_tests("commit: idle offsets", tc);
}
