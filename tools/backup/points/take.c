/*
 * Takes a restore point of a running cluster. cut.h defines the terms *look* and *cut*.
 *
 * An attempt is a look, the groups' offsets, and as many more looks as a cut needs.  If no attempt
 * proves a point, the offsets are still older than the records, so nothing is skipped.
 */
#include "backup/points/take.h"

#include "admin/groups/group_cluster.h"
#include "backup/points/observer.h"
#include "admin/topics.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "consumer/private.h"
#include "util/cleanup.h"

enum { ATTEMPTS_MAX = 100, ATTEMPTS_MS = 2000 };

struct taking {
    struct krc_observer o;
    struct krc_saved_point *point;
    struct krc_take_context *means;
    bool reads_groups;                             /* their log */
    struct krc_offset_fetch_request_topic *topics; /* otherwise: those of the point */
    int32_t *partitions, topic_count;
    int64_t deadline_ms;

    /* of the last attempt: */
    krc_committed_list *fetched;
    krc_error left_out; /* why a group's offsets are not known */
    int cut;
    int64_t producer;
};

/* ---- Groups ---------------------------------------------------------------------------------- */

/* A group's first offset in a partition shows as pending only if the request names that. */
static int name_point_topics(struct taking *t)
{
    const struct krc_point_log *logs = t->point->logs;
    t->topics = calloc(t->point->log_count, sizeof *t->topics);
    t->partitions = calloc(t->point->log_count, sizeof *t->partitions);
    if (t->topics == NULL || t->partitions == NULL)
        return krc_fail_nomem(t->o.error, t->point->log_count * sizeof *t->topics);
    for (size_t i = 0; i < t->point->log_count; i++) {
        if (i == 0 || strcmp(logs[i].topic, logs[i - 1].topic) != 0)
            t->topics[t->topic_count++] = (struct krc_offset_fetch_request_topic){
                krc_bytes_of(logs[i].topic), logs[i].topic_id, .partitions = &t->partitions[i]};
        t->partitions[i] = logs[i].partition;
        t->topics[t->topic_count - 1].partition_count++;
    }
    return KRC_OK;
}

static int fetch_point_offsets(struct taking *t, krc_committed_list **list)
{
    krc_committed_list_free(*list);
    if ((*list = krc_committed_list_new()) == NULL)
        return krc_fail_nomem(t->o.error, sizeof **list);
    return krc_groups_fetch_offsets(t->o.handle->client, t->topics, t->topic_count, *list,
                                    &t->left_out, t->o.error);
}

static bool is_own_offset(const struct taking *t, const struct krc_committed *row)
{
    return t->means->own_group != NULL && strcmp(row->group, t->means->own_group) == 0;
}

static bool is_seen_offset(const struct taking *t, const struct krc_committed *row)
{
    const struct krc_point_log *log = krc_point_find_log(t->point, row->topic, row->partition);
    return log != NULL && !log->is_unseen;
}

/* Whether an offset was pending in a transaction that the logs have not shown. */
static bool has_unexplained_offset(const struct taking *t)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(t->fetched, i)) != NULL; i++)
        if (row->is_pending && is_seen_offset(t, row) &&
            krc_committed_match(t->o.keys, row) == NULL)
            return true;
    return false;
}

/* 1: no transaction that was seen can have moved a group since the first look. */
static int have_groups_stayed(struct taking *t)
{
    KRC_AUTO_PTR(krc_committed_list_free) krc_committed_list *now = NULL;
    const struct krc_committed *row;
    KRC_TRY(fetch_point_offsets(t, &now));
    bool are_same = true;
    for (size_t i = 0; are_same && (row = krc_committed_at(now, i)) != NULL; i++) {
        const struct krc_committed *then = krc_committed_match(t->fetched, row);
        are_same = is_own_offset(t, row) || !is_seen_offset(t, row) ||
                   (!row->is_pending && then != NULL && then->offset == row->offset);
    }
    return are_same;
}

/* ---- Attempts -------------------------------------------------------------------------------- */

/* A hanging transaction is one that its coordinator has forgotten.  One whose id krc may not describe
 * looks the same. */
static bool is_unlisted_piece(const struct taking *t, const struct krc_txn_piece *p)
{
    return p->fate == KRC_TXN_UNDECIDED &&
           krc_index_number(&t->o.evidence.ongoing, (uint64_t)p->producer) == NULL;
}

static bool has_seen_offsets(const struct krc_evidence *e, size_t piece)
{
    for (size_t i = 0; i < e->offset_count; i++)
        if (e->offsets[i].piece == piece)
            return true;
    return false;
}

/* In the group log, such a transaction is nothing to the point while it has only offsets of other topics.
 * The cut takes a piece without a marker as aborted only here. */
static int find_cut_of(struct taking *t)
{
    struct krc_evidence *e = &t->o.evidence;
    for (size_t i = 0; t->means->narrows && i < e->piece_count; i++)
        if (e->pieces[i].log >= t->point->log_count && is_unlisted_piece(t, &e->pieces[i]) &&
            !has_seen_offsets(e, i))
            e->pieces[i].fate = KRC_TXN_ABORTED;
    int cut = krc_find_cut(e, &t->producer, t->o.error);
    for (size_t i = 0; i < e->piece_count; i++)
        if (e->pieces[i].marker == INT64_MAX)
            e->pieces[i].fate = KRC_TXN_UNDECIDED;
    return cut;
}

/* 1: the cut and the offsets are proven. */
static int attempt_point(struct taking *t)
{
    int looks = 2;
    KRC_TRY(krc_observer_look_anew(&t->o));
    KRC_TRY(fetch_point_offsets(t, &t->fetched));
    do {
        KRC_TRY(krc_observer_look_until(&t->o, looks));
        t->point->time_ms = krc_now_ms();
        KRC_TRY(krc_observer_read(&t->o));
        KRC_TRY(t->cut = find_cut_of(t));
        looks *= 2;
    } while (t->cut == KRC_CUT_NONE && looks <= KRC_LOOKS_MAX);
    if (t->cut == KRC_CUT_NONE || has_unexplained_offset(t))
        return 0;
    return t->reads_groups || t->cut == KRC_CUT_AT_FIRST_LOOK ? 1 : have_groups_stayed(t);
}

static void doubt_topic_of(const struct taking *t, size_t log, int64_t producer)
{
    const char *topic = t->point->logs[log].topic;
    krc_point_doubt_topic(t->point, topic, KRC_LASTING,
                          "producer %lld has an open transaction in topic %s that no coordinator "
                          "lists as ongoing: if it hangs, see krc txns; else grant Describe on its "
                          "transactional id",
                          (long long)producer, topic);
}

/* True: some topics are left out of the proof, so the others may have one. */
static bool leave_out_unlisted(const struct taking *t)
{
    const struct krc_evidence *e = &t->o.evidence;
    if (!t->means->narrows || t->cut != KRC_CUT_NONE || t->o.lacks_listing)
        return false;
    for (size_t i = 0; i < e->piece_count; i++)
        if (e->pieces[i].log < t->point->log_count && is_unlisted_piece(t, &e->pieces[i]))
            doubt_topic_of(t, e->pieces[i].log, e->pieces[i].producer);
    for (size_t i = 0; i < e->offset_count; i++)
        if (is_unlisted_piece(t, &e->pieces[e->offsets[i].piece]))
            doubt_topic_of(t, e->offsets[i].log, e->pieces[e->offsets[i].piece].producer);
    return krc_point_exclude_unproven_topics(t->point) > 0;
}

static void explain_doubts(const struct taking *t, bool is_proven)
{
    if (t->cut == KRC_CUT_NONE)
        krc_point_doubt(
            t->point, "nothing showed where a transaction of producer %lld ends: %s",
            (long long)t->producer,
            t->o.lacks_listing ? "brokers before Kafka 3.0 cannot list transactions"
            : krc_index_number(&t->o.evidence.ongoing, (uint64_t)t->producer) == NULL
                ? "no coordinator listed it as ongoing; grant Describe on its transactional id"
                : "it commits faster than krc can look; run the backup nearer to the brokers");
    /* the oldest of such brokers do not tell that an offset is pending */
    else if (!is_proven || (t->o.lacks_listing && !t->reads_groups && t->fetched->count > 0))
        krc_point_doubt_groups(t->point,
                               "transactions may have committed offsets that krc did not see%s",
                               t->reads_groups ? "" : ": grant Read on topic " KRC_GROUP_LOG);
    if (t->left_out.code < 0)
        krc_point_doubt_groups(t->point, "it lacks %s", t->left_out.message);
}

/* ---- The result ------------------------------------------------------------------------------ */

/* A log ends with the last batch that is in, so that an open transaction does not hold the point up.
 * Without a cut, it has all that may have been committed before the offsets were fetched. */
static int put_point_logs(const struct taking *t)
{
    const struct krc_evidence *e = &t->o.evidence;
    struct krc_point_log *logs = t->point->logs;
    size_t count = t->point->log_count;
    struct krc_partition now;
    for (size_t i = 0; i < count; i++) {
        bool is_known = krc_source_find(t->o.handle, logs[i].topic, logs[i].partition, &now);
        logs[i].leader_epoch = is_known ? now.leader_epoch : -1;
        logs[i].stable = t->o.logs[i].start;
        logs[i].until = t->cut == KRC_CUT_NONE ? krc_ends_at(e, 1)[i] : t->o.logs[i].plain_until;
    }
    size_t pieces = t->cut == KRC_CUT_NONE ? 0 : e->piece_count;
    for (size_t i = 0; i < pieces; i++) {
        const struct krc_txn_piece *p = &e->pieces[i];
        if (p->log < count && p->is_in && p->to > logs[p->log].until)
            logs[p->log].until = p->to;
    }
    for (size_t i = 0; i < pieces; i++) {
        const struct krc_txn_piece *p = &e->pieces[i];
        if (p->log >= count || p->is_in || p->fate == KRC_TXN_ABORTED)
            continue;
        struct krc_point_log *log = &logs[p->log];
        log->open = krc_greatest(log->open, p->from);
        log->open_ms = log->open_ms > 0 ? krc_least(log->open_ms, p->time_ms) : p->time_ms;
        KRC_TRY(
            krc_point_leave_out(log, (struct krc_later_txns){p->producer, p->from}, t->o.error));
    }
    return KRC_OK;
}

static int put_point_offset(const struct taking *t, struct krc_committed row)
{
    const struct krc_point_log *log = krc_point_find_log(t->point, row.topic, row.partition);
    if (log == NULL)
        return KRC_OK;
    row.is_pending = false;
    row.topic_id = log->topic_id;
    return krc_committed_add(is_own_offset(t, &row) ? t->means->own_offsets : t->point->offsets,
                             &row, t->o.error);
}

/* The first row for a group and a partition stays, so this goes from the newest to the oldest. */
static int put_point_offsets(const struct taking *t)
{
    const struct krc_evidence *e = &t->o.evidence;
    const struct krc_committed *row;
    if ((t->point->offsets = krc_committed_list_new()) == NULL)
        return krc_fail_nomem(t->o.error, sizeof *t->point->offsets);
    for (size_t i = t->o.commit_count; t->cut != KRC_CUT_NONE && i-- > 0;) {
        const struct krc_observed_commit *c = &t->o.commits[i];
        row = c->piece < 0 ? krc_committed_match(t->fetched, c->row) : NULL;
        if (c->piece >= 0 ? e->pieces[c->piece].is_in : c->at < krc_ends_at(e, 0)[c->log])
            KRC_TRY(put_point_offset(t, row != NULL ? *row : *c->row));
    }
    for (size_t i = 0; (row = krc_committed_at(t->fetched, i)) != NULL; i++)
        KRC_TRY(put_point_offset(t, *row));
    return KRC_OK;
}

/* Without a cut, the point may have transactions whose outcome only the replay will learn, so it gets
 * no tails. */
static int put_point(struct taking *t, bool is_proven)
{
    enum { TAIL_BYTES = 8 << 20 }; /* for all logs together */
    explain_doubts(t, is_proven);
    KRC_TRY(put_point_logs(t));
    if (t->means->follows)
        KRC_TRY(krc_observer_remember(&t->o, &t->means->memory));
    if (t->means->copies_tails && t->cut != KRC_CUT_NONE)
        KRC_TRY(krc_observer_copy_tails(&t->o, t->point, TAIL_BYTES));
    return put_point_offsets(t);
}

enum { TAKEN, TO_BEGIN_AGAIN };

static int make_attempts(struct taking *t)
{
    int32_t partitions = 0;
    int is_proven, attempts = 0;
    while (t->means->may_read_groups &&
           krc_source_has(t->o.handle, KRC_GROUP_LOG, partitions, NULL))
        partitions++;
    t->reads_groups = partitions > 0;
    if (!t->reads_groups)
        KRC_TRY(name_point_topics(t));
    KRC_TRY(krc_observer_begin(&t->o, partitions));
    KRC_TRY(krc_observer_recall(&t->o, &t->means->memory));
    t->deadline_ms = krc_loop_now_ms() + ATTEMPTS_MS;
    do
        KRC_TRY(is_proven = attempt_point(t));
    while (!is_proven && ++attempts < ATTEMPTS_MAX && krc_loop_now_ms() < t->deadline_ms);
    if (leave_out_unlisted(t))
        return TO_BEGIN_AGAIN;
    KRC_TRY(put_point(t, is_proven));
    return TAKEN;
}

static int take_with(krc *handle, struct krc_saved_point *point, struct krc_take_context *means,
                     krc_error *error)
{
    struct taking t = {{handle, point, .error = error}, .point = point, .means = means};
    int rc = make_attempts(&t);
    krc_observer_free(&t.o);
    krc_committed_list_free(t.fetched);
    free(t.topics);
    free(t.partitions);
    return rc;
}

int krc_take_point(krc *handle, struct krc_saved_point *point, struct krc_take_context *means,
                   krc_error *error)
{
    for (;;) {
        int64_t begun_ms = krc_now_ms();
        int rc = take_with(handle, point, means, error);
        point->taking_ms = point->time_ms > begun_ms ? point->time_ms - begun_ms : 0;
        if (rc == KRC_E_REFUSED && means->may_read_groups &&
            strcmp(error->topic, KRC_GROUP_LOG) == 0)
            means->may_read_groups = false;
        else if (rc != TO_BEGIN_AGAIN)
            return rc;
    }
}
