/*
 * Compares the range that a run asks for with the range of its output.
 *
 * The command of a first run must work when it is repeated.  Its start and its end may then be any
 * later offsets, as with "an hour ago", and the log may start later than the output.  So the log is
 * asked before a run is refused.  If that fails, the run meets the same error, and reports it.
 */
#include "base/bytes.h"
#include "base/vec.h"
#include "consumer/source/history.h"
#include "output/output.h"
#include "output/policy.h"
#include "output/read_ahead.h"
#include "store_tables/snapshot.h"
#include "util/cleanup.h"

/* A partition whose range may contradict the output. */
struct suspect {
    const struct krc_replay_partition *asked;
    enum krc_start_kind start_kind;
    struct krc_stored row;
};

struct suspects {
    struct suspect *list;
    size_t count;
    enum krc_start_kind start_kind;
};

enum { LOG_START, LOG_END, UNTIL, QUERIES_PER_SUSPECT };

/* ---- The contradictions ---------------------------------------------------------------------- */

static int64_t first_asked(const struct suspect *s, int64_t log_start)
{
    int64_t start = s->asked->start;
    return start >= 0 || start == KRC_EARLIEST ? krc_greatest(start, log_start) : -1;
}

/* Compaction moves the start of --tail back, although the command is the same. */
static bool starts_earlier(const struct suspect *s, int64_t log_start)
{
    int64_t first = first_asked(s, log_start);
    return s->row.history == 1 && s->start_kind != KRC_START_LAST_RECORDS && first >= 0 &&
           first < s->row.account.from;
}

/* Only an offset proves that: late records move the start of a time that no record had reached. */
static bool starts_later(const struct suspect *s, int64_t log_start)
{
    return s->row.history == 1 && s->start_kind <= KRC_START_OFFSET &&
           s->asked->start > krc_greatest(s->row.offset, log_start);
}

/* A step over lost offsets may pass the end, too. */
static bool ends_earlier(const struct suspect *s, int64_t until, int64_t log_start)
{
    const struct krc_account *account = &s->row.account;
    return until >= 0 && account->delivered > 0 && account->to - account->skipped > until &&
           (account->to > log_start || account->to - account->lost > until);
}

static int judge(const struct krc_output *out, const struct suspect *s,
                 const struct krc_offset_query *answers, krc_error *error)
{
    const struct krc_replay_partition *p = s->asked;
    for (int i = 0; i < QUERIES_PER_SUSPECT; i++)
        if (answers[i].error.code < 0)
            return KRC_OK;
    if (answers[LOG_END].offset < s->row.offset) /* the run reports a truncated log */
        return KRC_OK;
    long long log_start = answers[LOG_START].offset, first = first_asked(s, log_start);
    long long until = krc_until_is_time(p->until) ? answers[UNTIL].offset : p->until;
    if (starts_earlier(s, log_start) || starts_later(s, log_start))
        return krc_fail(error, KRC_E_MISMATCH,
                        "%s-%d cannot start at offset %lld: %s began at offset %lld and continues "
                        "at %lld; leave out the start (-o, --from-beginning) to continue, or "
                        "replay into a new output",
                        p->topic, (int)p->partition, first, out->path,
                        (long long)s->row.account.from, (long long)s->row.offset);
    if (ends_earlier(s, until, log_start))
        return krc_fail(error, KRC_E_MISMATCH,
                        "%s-%d cannot end at offset %lld: %s already continues at %lld; choose a "
                        "later end (--until), or replay into a new output",
                        p->topic, (int)p->partition, until, out->path, (long long)s->row.offset);
    return KRC_OK;
}

/* ---- The output's offsets -------------------------------------------------------------------- */

static bool names_range(const struct krc_replay_partition *p)
{
    return p->start >= 0 || p->start == KRC_EARLIEST || p->until >= 0 ||
           krc_until_is_time(p->until);
}

/* Copies a journal's state into `db`.  The partition's writer reports a failure. */
static bool restore_journal(const struct krc_output *out, const struct krc_replay_partition *p,
                            struct krc_store *db)
{
    struct krc_journal *journal;
    char cluster_id[256];
    krc_error ignored;
    return krc_journals_find(out->journals, p->topic, p->partition, &journal, &ignored) >= 0 &&
           krc_journal_wait(journal, &ignored) >= 0 &&
           krc_commit_restore(&journal->newest, db, krc_store_group(out->config), cluster_id,
                              &ignored) >= 0;
}

static bool is_suspect(const struct suspect *s, const struct krc_cluster_here *here)
{
    const struct krc_replay_partition *p = s->asked;
    struct krc_uuid id;
    if (!krc_topic_id_here(here, p->topic, p->partition, &id) ||
        (!here->moved && krc_uuid_differs(&id, &s->row.topic_id)))
        return false;
    return starts_earlier(s, 0) || starts_later(s, 0) ||
           ends_earlier(s, krc_until_is_time(p->until) ? 0 : p->until, 0);
}

static int find_suspects(const struct krc_output *out, const struct krc_cluster_here *here,
                         struct krc_store *db, struct suspects *suspects, krc_error *error)
{
    for (size_t i = 0; i < out->options.partition_count; i++) {
        const struct krc_replay_partition *p = &out->options.partitions[i];
        struct suspect s = {p, .start_kind = suspects->start_kind};
        if (!names_range(p) || (out->journals != NULL && !restore_journal(out, p, db)))
            continue;
        int found =
            krc_store_load(db, krc_store_group(out->config), p->topic, p->partition, &s.row, error);
        KRC_TRY(found);
        if (!found || !is_suspect(&s, here))
            continue;
        KRC_TRY(KRC_GROW(suspects->list, suspects->count, error));
        suspects->list[suspects->count++] = s;
    }
    return KRC_OK;
}

/* The run would claim the journals next.  A follower retries the partitions that a bucket refuses. */
static int find_suspects_in_journals(const struct krc_output *out,
                                     const struct krc_cluster_here *here, struct suspects *suspects,
                                     krc_error *error)
{
    const krc_replay_options *o = &out->options;
    KRC_AUTO_PTR(krc_store_close) struct krc_store *db = NULL;
    if (o->follow && o->max_records <= 0)
        out->target.storage->patience = KRC_WAITS_FOR_SERVER;
    KRC_TRY(krc_journals_claim(out->journals, o->partitions, o->partition_count, error));
    KRC_TRY(krc_store_open_in_memory(&db, out->path, error));
    return find_suspects(out, here, db, suspects, error);
}

/* ---- The log's offsets ----------------------------------------------------------------------- */

static int load_topics(krc *asker, const struct suspects *suspects, krc_error *error)
{
    const char **names = calloc(suspects->count, sizeof *names);
    if (names == NULL)
        return krc_fail_nomem(error, suspects->count * sizeof *names);
    for (size_t i = 0; i < suspects->count; i++)
        names[i] = suspects->list[i].asked->topic;
    int rc = krc_load_topics(asker, names, suspects->count, error);
    free(names);
    return rc;
}

static bool ask_log(const krc_config *config, const struct suspects *suspects,
                    struct krc_offset_query *queries)
{
    for (size_t i = 0; i < suspects->count; i++) {
        const struct krc_replay_partition *p = suspects->list[i].asked;
        struct krc_offset_query *q = &queries[i * QUERIES_PER_SUSPECT];
        q[LOG_START] = q[LOG_END] = q[UNTIL] =
            (struct krc_offset_query){p->topic, p->partition, .kind = KRC_LOG_START_OFFSET};
        q[LOG_END].kind = config->log_dir_count > 0 ? KRC_LOG_END_OFFSET : KRC_HIGH_WATERMARK;
        if (krc_until_is_time(p->until)) {
            q[UNTIL].kind = KRC_OFFSET_FOR_TIME;
            q[UNTIL].timestamp_ms = krc_until_time(p->until);
        }
    }
    krc *asker = NULL;
    krc_error ignored;
    bool has_answers =
        krc_open_own_consumer(&asker, config, &ignored) >= 0 &&
        load_topics(asker, suspects, &ignored) >= 0 &&
        krc_list_offsets(asker, queries, suspects->count * QUERIES_PER_SUSPECT, &ignored) >= 0;
    krc_close(asker);
    return has_answers;
}

static int judge_all(const struct krc_output *out, const struct suspects *suspects,
                     krc_error *error)
{
    KRC_AUTO_PTR(free)
    struct krc_offset_query *queries =
        calloc(suspects->count, QUERIES_PER_SUSPECT * sizeof *queries);
    if (queries == NULL)
        return krc_fail_nomem(error, suspects->count * QUERIES_PER_SUSPECT * sizeof *queries);
    size_t count = ask_log(out->config, suspects, queries) ? suspects->count : 0;
    for (size_t i = 0; i < count; i++)
        KRC_TRY(judge(out, &suspects->list[i], &queries[i * QUERIES_PER_SUSPECT], error));
    return KRC_OK;
}

int krc_output_check_range(const struct krc_output *out, enum krc_start_kind start_kind,
                           const struct krc_cluster_here *here, krc_error *error)
{
    const krc_replay_options *o = &out->options;
    struct suspects suspects = {.start_kind = start_kind};
    bool has_range = false;
    for (size_t i = 0; i < o->partition_count; i++)
        has_range |= names_range(&o->partitions[i]);
    if (!has_range || o->join || o->recover || krc_policy_of(out->config)->omits_start_notes)
        return KRC_OK;
    int rc = out->journals != NULL ? find_suspects_in_journals(out, here, &suspects, error)
                                   : find_suspects(out, here, out->db, &suspects, error);
    if (rc >= 0 && suspects.count > 0)
        rc = judge_all(out, &suspects, error);
    free(suspects.list);
    return rc;
}
