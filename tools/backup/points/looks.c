/*
 * Queries the end offsets and the ongoing transactions, to prove that a restore point is
 * consistent.
 *
 * Each request is sent after the one before it was answered: the proof rests on that order.
 */
#include "admin/calls.h"
#include "backup/points/observer.h"
#include "base/bytes.h"
#include "consumer/private.h"
#include "protocol/apis.h"

static bool is_query_seen(const struct krc_saved_point *point, size_t i)
{
    return i >= point->log_count || !point->logs[i].is_unseen;
}

int krc_ask_seen_logs(krc *handle, const struct krc_saved_point *point,
                      struct krc_offset_query *queries, size_t count, krc_error *error)
{
    size_t seen = 0;
    if (point->doubt_count == 0)
        return krc_list_all_offsets(handle, queries, count, error);
    struct krc_offset_query *some = calloc(count + 1, sizeof *some);
    if (some == NULL)
        return krc_fail_nomem(error, count * sizeof *some);
    for (size_t i = 0; i < count; i++)
        if (is_query_seen(point, i))
            some[seen++] = queries[i];
    int rc = krc_list_all_offsets(handle, some, seen, error);
    for (size_t i = count; i-- > 0;)
        queries[i].offset = is_query_seen(point, i) ? some[--seen].offset : -1;
    free(some);
    return rc;
}

int krc_observer_begin(struct krc_observer *o, int32_t group_log_partitions)
{
    size_t saved = o->point->log_count, count = saved + (size_t)group_log_partitions;
    o->evidence.ends = calloc(count * KRC_LOOKS_MAX, sizeof *o->evidence.ends);
    o->queries = calloc(count, sizeof *o->queries);
    o->logs = calloc(count, sizeof *o->logs);
    o->keys = krc_committed_list_new();
    if (o->evidence.ends == NULL || o->queries == NULL || o->logs == NULL || o->keys == NULL)
        return krc_fail_nomem(o->error, count * sizeof *o->queries);
    o->evidence.log_count = count;
    for (size_t i = 0; i < count; i++) {
        o->queries[i].topic = i < saved ? o->point->logs[i].topic : KRC_GROUP_LOG;
        o->queries[i].partition = i < saved ? o->point->logs[i].partition : (int32_t)(i - saved);
        o->queries[i].kind = KRC_LAST_STABLE_OFFSET;
    }
    KRC_TRY(krc_ask_seen_logs(o->handle, o->point, o->queries, count, o->error));
    for (size_t i = 0; i < count; i++) {
        o->logs[i].start = o->logs[i].position = o->logs[i].plain_until = o->queries[i].offset;
        o->queries[i].kind = KRC_HIGH_WATERMARK;
    }
    return KRC_OK;
}

void krc_observer_free(struct krc_observer *o)
{
    for (size_t i = 0; i < o->evidence.log_count; i++)
        krc_index_free(&o->logs[i].open);
    for (size_t i = 0; i < o->commit_count; i++)
        free(o->commits[i].row);
    krc_index_free(&o->evidence.ongoing);
    krc_committed_list_free(o->keys);
    krc_arena_free(&o->scratch);
    free(o->evidence.ends);
    free(o->evidence.pieces);
    free(o->evidence.offsets);
    free(o->commits);
    free(o->queries);
    free(o->logs);
}

static int look_at_ends(struct krc_observer *o)
{
    struct krc_evidence *e = &o->evidence;
    KRC_TRY(krc_ask_seen_logs(o->handle, o->point, o->queries, e->log_count, o->error));
    for (size_t i = 0; i < e->log_count; i++) {
        const struct krc_offset_query *q = &o->queries[i];
        if (q->offset < (e->looks > 0 ? krc_ends_at(e, e->looks - 1)[i] : o->logs[i].position))
            return krc_fail(o->error, KRC_E_TRUNCATED, "the end of %s-%d has moved back", q->topic,
                            (int)q->partition);
        krc_ends_at(e, e->looks)[i] = q->offset;
    }
    e->looks++;
    return KRC_OK;
}

/* Only a producer that is listed proves anything, so an error or a hidden id does no harm. */
static enum krc_response_action take_ongoing(struct krc_request *call,
                                             const struct krc_response *answer, int16_t *code)
{
    struct krc_evidence *e = call->arg;
    const struct krc_list_transactions_response *r = answer->response;
    *code = 0;
    call->rc = KRC_OK;
    for (int32_t i = 0; call->rc >= 0 && i < r->transaction_count; i++) {
        uint64_t producer = (uint64_t)r->transactions[i].producer_id;
        const int64_t *earlier = krc_index_number(&e->ongoing, producer);
        int64_t bits = (earlier != NULL ? *earlier : 0) | INT64_C(1) << (e->looks - 1);
        if (krc_bytes_are(r->transactions[i].state, "Ongoing"))
            call->rc = krc_index_put_number(&e->ongoing, producer, bits, NULL);
    }
    return KRC_RESPONSE_FINAL;
}

static int ask_coordinators(struct krc_observer *o)
{
    struct krc_bytes state = krc_bytes_of("Ongoing");
    const struct krc_list_transactions_request body = {&state, .state_count = 1};
    const struct krc_request call = {.api = &krc_list_transactions_api,
                                     .body = &body,
                                     .take = take_ongoing,
                                     .arg = &o->evidence};
    int rc = krc_call_brokers(o->handle->client, &call, krc_request_explain, o->error);
    o->lacks_listing = rc == KRC_E_UNSUPPORTED;
    return o->lacks_listing ? KRC_OK : rc;
}

int krc_observer_look_anew(struct krc_observer *o)
{
    krc_index_free(&o->evidence.ongoing);
    o->evidence.ongoing = (struct krc_index){0};
    o->evidence.looks = 0;
    return look_at_ends(o);
}

int krc_observer_look_until(struct krc_observer *o, int looks)
{
    while (o->evidence.looks < looks) {
        KRC_TRY(ask_coordinators(o));
        KRC_TRY(look_at_ends(o));
    }
    return KRC_OK;
}
