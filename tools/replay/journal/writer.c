/*
 * Passes a partition writer's commits to its journal, and the journal's confirmations back.
 */
#include "replay/journal/writer.h"

#include "replay/journal/rewrite.h"

/* A damaged journal is its partition's failure, as is the loss of it.  Any other would hit all,
 * unless it is retried or isolated. */
static int spread_failure(struct krc_replay_run *run, struct krc_journal *journal, int rc)
{
    if (rc < 0 && rc != KRC_E_FENCED && rc != KRC_E_CORRUPT && !krc_run_retries(run, rc) &&
        !krc_run_isolates(run, rc) && (run->options->follow || !krc_journal_is_repairable(journal)))
        krc_run_end(run);
    return rc;
}

int krc_run_take_journal(struct krc_replay_run *run, const char *topic, int32_t partition,
                         krc_error *error)
{
    struct krc_journal *journal;
    const struct krc_output *out = &run->output;
    struct krc_replay_partition wanted = {topic, .partition = partition};
    char then[sizeof out->cluster_id];
    KRC_TRY(krc_journals_claim(out->journals, &wanted, 1, error));
    KRC_TRY(krc_journals_find(out->journals, topic, partition, &journal, error));
    KRC_TRY(spread_failure(run, journal, krc_journal_wait(journal, error)));
    krc_committer_pause(&run->committer);
    int rc =
        krc_commit_restore(&journal->newest, out->db, krc_store_group(run->config), then, error);
    krc_committer_resume(&run->committer);
    KRC_TRY(rc);
    return out->cluster_id[0] != '\0' && strcmp(then, out->cluster_id) != 0 &&
           (then[0] != '\0' || run->config->moved_cluster);
}

static int find_journal(struct krc_partition_writer *w, krc_error *error)
{
    return krc_journals_find(w->run->output.journals, w->place.topic, w->place.partition,
                             &w->journal, error);
}

int krc_writer_take_journal(struct krc_partition_writer *w, struct krc_start *start,
                            krc_error *error)
{
    KRC_TRY(find_journal(w, error));
    if (start->found)
        w->confirmed = (struct krc_journal_mark){start->offset, start->epoch, start->topic_id,
                                                 w->history.base, .filtered = w->sink.filtered};
    w->tracker.commits_later = true;
    return start->found;
}

static void take_confirmation(struct krc_partition_writer *w)
{
    int64_t before = w->confirmed.tally.commits;
    krc_journal_confirmed(w->journal, &w->confirmed);
    krc_stats_add(w->run->config->stats, KRC_STAT_STORE_COMMITS,
                  w->confirmed.tally.commits - before);
    krc_stats_set(w->tracker.stats, KRC_STAT_COMMITTED, w->confirmed.offset);
    krc_durability_confirm(w, w->confirmed.tally);
}

static int send_commit(struct krc_partition_writer *writer, const struct krc_commit *commit,
                       krc_error *error)
{
    struct krc_replay_run *run = writer->run;
    const struct krc_commit_position *point = &commit->point;
    writer->journal->next.mark = (struct krc_journal_mark){
        point->offset,    point->epoch,
        point->topic_id,  krc_history_account(commit->history, &point->account),
        commit->filtered, writer->durability.submitted};
    krc_committer_pause(&run->committer);
    int rc = krc_journals_describe(run->output.journals, writer->journal,
                                   krc_store_group(run->config), run->output.cluster_id, error);
    krc_committer_resume(&run->committer);
    return spread_failure(run, writer->journal,
                          rc < 0 ? rc : krc_journal_commit(writer->journal, error));
}

int krc_writer_send_to_journal(struct krc_partition_writer *writer, const struct krc_commit *commit,
                               krc_error *error)
{
    take_confirmation(writer);
    return KRC_AWAY(writer->client, send_commit(writer, commit, error));
}

bool krc_writer_confirm(struct krc_partition_writer *writer, bool waits)
{
    krc_error *error = writer->rc < 0 ? NULL : &writer->why;
    int rc = waits ? krc_journal_wait(writer->journal, error)
                   : krc_journal_is_idle(writer->journal, error);
    if (rc < 0 && writer->rc >= 0)
        writer->rc = spread_failure(writer->run, writer->journal, rc);
    take_confirmation(writer);
    return waits || rc != 0;
}

void krc_writer_settle(struct krc_partition_writer *w, struct krc_account *account,
                       int64_t *filtered)
{
    if (w->journal != NULL)
        krc_writer_confirm(w, true);
    if (krc_durability_waits(&w->durability))
        krc_stats_add(w->run->config->stats, KRC_STAT_STORE_FAILURES, 1);
    bool has_any = w->confirmed.offset >= 0;
    *account =
        has_any ? w->confirmed.account : (struct krc_account){account->from, .to = account->from};
    *filtered = has_any ? w->confirmed.filtered : 0;
}

/* Also after a claim that has failed, so that the next one begins anew. */
void krc_writer_release_journal(struct krc_partition_writer *w)
{
    krc_rewrite_end(w);
    if (find_journal(w, NULL) >= 0)
        krc_journal_release(w->journal);
}
