/*
 * Reads the journals of a shared backup, to learn what the group's members have made durable.
 *
 * A commit counts once its files are published, because only those can be restored.
 */
#include "backup/points/journals.h"

#include "admin/calls.h"
#include "archive/carried.h"
#include "backup/points/policy.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/vec.h"
#include "consumer/private.h"
#include "store_tables/losses.h"
#include "store_tables/snapshot.h"
#include "util/cleanup.h"

enum { UNPROMPTED_MS = 60 * 1000 }; /* a member may die before it tells the group */

struct krc_watched_journal {
    struct krc_durable durable;
    int32_t epoch;        /* of its last record; -1: unknown */
    int32_t valid_epoch;  /* the log still had that record under this one */
    int64_t read_ms;      /* 0: never */
    int64_t group_offset; /* before that */
};

static struct krc_watched_journal *journal_of_log(const struct krc_watched_journals *all,
                                                  const struct krc_point_log *log)
{
    const size_t *index = krc_partition_map_find(&all->by_name, log->topic, log->partition);
    return index != NULL ? &all->list[*index] : NULL;
}

static bool needs_validation(const struct krc_watched_journal *j, const struct krc_point_log *log)
{
    return j->epoch >= 0 && j->valid_epoch < log->leader_epoch;
}

/* Its owner has yet to compare it with the topic, or to begin a full copy (replay/move.h). */
static bool may_end_history(const struct krc_watched_journals *all,
                            const struct krc_watched_journal *j, const struct krc_point_log *log)
{
    if (!krc_runs_as_backup(all->config) || j->durable.to < 0)
        return false;
    const size_t *ending =
        krc_partition_map_find(krc_supervisor_of(all->config)->renewed, log->topic, log->partition);
    return (ending != NULL && *ending == (size_t)j->durable.history) ||
           (krc_uuid_is_zero(&j->durable.topic_id) && !krc_uuid_is_zero(&log->topic_id));
}

/* A new history may end at the same offset as the old one, so the group's offset does not show it. */
static bool may_have_new_history(const struct krc_watched_journals *all,
                                 const struct krc_watched_journal *j,
                                 const struct krc_point_log *log)
{
    const struct krc_point_log *last = krc_point_find_log(all->newest, log->topic, log->partition);
    return may_end_history(all, j, log) || (last != NULL && last->history > j->durable.history);
}

struct krc_durable krc_journals_report(const struct krc_watched_journals *all,
                                       const struct krc_point_log *log)
{
    const struct krc_watched_journal *j = journal_of_log(all, log);
    return j == NULL || needs_validation(j, log) || may_end_history(all, j, log)
               ? (struct krc_durable){.to = -1}
               : j->durable;
}

void krc_journals_free(struct krc_watched_journals *all)
{
    free(all->list);
    krc_partition_map_free(&all->by_name);
}

/* ---- Reading --------------------------------------------------------------------------------- */

struct journal_round {
    const struct krc_watched_journals *all;
    struct krc_storage *storage;
    const struct krc_saved_point *point;
    const krc_committed_list *offsets;
};

static int pass_journal_loss(void *arg, const struct krc_stored_loss *loss, krc_error *error)
{
    struct krc_durable *durable = arg;
    (void)error;
    if (loss->history == durable->history && loss->to > durable->kept_from) {
        durable->kept_from = loss->to;
        durable->has_loss = true;
    }
    return 0;
}

static int take_journal_state(struct krc_watched_journal *j, const struct krc_commit_object *c,
                              const char *group, krc_error *error)
{
    KRC_AUTO_PTR(krc_store_close) struct krc_store *store = NULL;
    struct krc_stored row;
    char cluster_id[256];
    KRC_TRY(krc_store_open_in_memory(&store, c->storage->location, error));
    KRC_TRY(krc_commit_restore(c, store, group, cluster_id, error));
    int rc = krc_store_load(store, group, c->topic, c->partition, &row, error);
    if (rc != 1)
        return rc;
    j->durable = (struct krc_durable){.history = row.history,
                                      .topic_id = row.topic_id,
                                      .to = row.offset,
                                      .absent = row.account.absent,
                                      .all_absent = row.account.absent,
                                      .kept_from = row.account.from,
                                      .plain_from = INT64_MAX};
    j->epoch = j->valid_epoch = row.leader_epoch;
    return krc_store_each_loss(store, pass_journal_loss, &j->durable, error);
}

static int read_journal_if_due(void *arg, size_t index, krc_error *error)
{
    const struct journal_round *r = arg;
    const struct krc_point_log *log = &r->point->logs[index];
    struct krc_watched_journal *j = journal_of_log(r->all, log);
    const struct krc_committed *row =
        krc_committed_find(r->offsets, r->all->group, log->topic, log->partition);
    int64_t group_offset = row != NULL ? row->offset : -1, now_ms = krc_monotonic_ms();
    bool lags = krc_journals_report(r->all, log).to < log->until ||
                krc_is_other_topic(&j->durable.topic_id, &log->topic_id);
    bool may_have_moved = r->offsets == NULL || j->read_ms == 0 ||
                          group_offset != j->group_offset || now_ms - j->read_ms >= UNPROMPTED_MS;
    if (!(lags && may_have_moved) && !may_have_new_history(r->all, j, log))
        return KRC_OK;
    KRC_AUTO(krc_commit_free)
    struct krc_commit_object c = krc_no_commit(r->storage, log->topic, log->partition);
    KRC_TRY(krc_commit_read_published(&c, error));
    if (c.number > 0)
        KRC_TRY(take_journal_state(j, &c, r->all->group, error));
    j->read_ms = now_ms;
    j->group_offset = krc_least(group_offset, j->durable.to);
    return KRC_OK;
}

int krc_journals_read(struct krc_watched_journals *all, struct krc_storage *storage,
                      const struct krc_saved_point *point, const krc_committed_list *offsets,
                      krc_error *error)
{
    for (size_t i = 0; i < point->log_count; i++) {
        const struct krc_point_log *log = &point->logs[i];
        if (journal_of_log(all, log) != NULL)
            continue;
        KRC_TRY(KRC_GROW(all->list, all->count, error));
        KRC_TRY(
            krc_partition_map_add(&all->by_name, log->topic, log->partition, all->count, error));
        all->list[all->count++] = (struct krc_watched_journal){.durable.to = -1, .epoch = -1};
    }
    struct journal_round round = {all, storage, point, offsets};
    return krc_storage_run_each(storage, point->log_count, read_journal_if_due, &round, error);
}

/* ---- Validating ------------------------------------------------------------------------------ */

struct epoch_question {
    struct krc_watched_journal *journal;
    struct krc_epoch_request_partition partition;
    struct krc_epoch_request_topic topic;
    struct krc_offset_for_leader_epoch_request body;
};

/* After an error, the next point asks again. */
static enum krc_response_action take_journal_epoch(struct krc_request *call,
                                                   const struct krc_response *answer, int16_t *code)
{
    const struct epoch_question *q = call->arg;
    const struct krc_offset_for_leader_epoch_response *r = answer->response;
    *code = 0;
    if (r->topic_count != 1 || r->topics->partition_count != 1)
        return KRC_RESPONSE_FINAL;
    const struct krc_epoch_partition *p = r->topics->partitions;
    if (p->error_code == 0 && p->leader_epoch == q->journal->epoch &&
        p->end_offset >= q->journal->durable.to)
        q->journal->valid_epoch = q->partition.current_leader_epoch;
    return KRC_RESPONSE_FINAL;
}

int krc_journals_validate(struct krc_watched_journals *all, krc *handle,
                          const struct krc_saved_point *point, krc_error *error)
{
    struct epoch_question *questions = calloc(point->log_count, sizeof *questions);
    struct krc_request *calls = calloc(point->log_count, sizeof *calls);
    struct krc_partition now;
    size_t count = 0;
    bool has_memory = questions != NULL && calls != NULL;
    for (size_t i = 0; has_memory && i < point->log_count; i++) {
        const struct krc_point_log *log = &point->logs[i];
        struct krc_watched_journal *j = journal_of_log(all, log);
        if (!needs_validation(j, log) ||
            !krc_source_find(handle, log->topic, log->partition, &now) || now.leader < 0)
            continue;
        struct epoch_question *q = &questions[count];
        *q = (struct epoch_question){j,
                                     {log->partition, now.leader_epoch, j->epoch},
                                     {krc_bytes_of(log->topic), &q->partition, 1},
                                     {&q->topic, 1}};
        calls[count++] = (struct krc_request){.node_id = now.leader,
                                              .api = &krc_offset_for_leader_epoch_api,
                                              .body = &q->body,
                                              .take = take_journal_epoch,
                                              .arg = q};
    }
    int rc = has_memory ? krc_make_calls(handle->client, calls, count, error)
                        : krc_fail_nomem(error, point->log_count * sizeof *calls);
    free(questions);
    free(calls);
    return rc;
}
