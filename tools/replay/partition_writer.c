/*
 * Writes one partition: takes items, flushes them, commits.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "base/vec.h"
#include "consumer/source/store_trace.h"
#include "replay/anchor_check.h"
#include "replay/bounds.h"
#include "replay/move.h"
#include "replay/policy.h"
#include "replay/writer_fetch.h"
#include "output/encoders/json.h"

/* ---- Callbacks ----------------------------------------------------------------------------- */

/* By how much the offsets to be read have grown: a cluster's log grows meanwhile. */
static int64_t grown(struct krc_partition_writer *writer)
{
    const struct krc_offsets *o = &writer->tracker.offsets;
    struct krc_log_offsets log;
    writer->tracker.source->ops->log_offsets(writer->tracker.source, &log);
    int64_t end = log.log_end_offset >= 0 ? log.log_end_offset : log.high_watermark;
    int64_t from = o->position >= 0 ? o->account.from : log.log_start_offset;
    int64_t total = end > from ? end - from : 0, more = total - writer->total;
    writer->total = total;
    return more;
}

static void report_progress(struct krc_partition_writer *writer, const struct krc_item *item)
{
    struct krc_replay_run *run = writer->run;
    int64_t offsets = writer->tracker.offsets.account.to - writer->tracker.offsets.account.from;
    pthread_mutex_lock(&run->mutex);
    run->progress.records += item->type == KRC_ITEM_RECORDS ? item->count : 0;
    run->progress.bytes += item->batch.bytes != NULL ? item->batch.header.size : 0;
    run->progress.offsets += offsets - writer->reported;
    writer->reported = offsets;
    run->progress.total_offsets += grown(writer);
    if (run->options->progress != NULL)
        run->options->progress(run->options->arg, &run->progress);
    pthread_mutex_unlock(&run->mutex);
}

static struct krc_replay_result result_of(const struct krc_partition_writer *writer)
{
    return (struct krc_replay_result){
        .topic = writer->place.topic,
        .partition = writer->place.partition,
        .history = writer->history.number,
        .account = writer->diverged == KRC_EVENT_NOTE
                       ? krc_history_account(&writer->history, &writer->tracker.offsets.acked)
                       : writer->committed,
        .undecided = writer->tracker.source->ops->undecided(writer->tracker.source),
        .filtered = writer->committed_filtered,
    };
}

/* ---- Committing ---------------------------------------------------------------------------- */

static struct krc_commit_position point_of(const struct krc_partition_writer *writer,
                                           enum krc_commit_reason reason)
{
    switch (reason) {
    case KRC_COMMIT_NEW_FILE:
        return writer->before;
    case KRC_COMMIT_HISTORY_END: /* so the output ends where the next history's reset begins */
        return writer->tracker.left;
    default:
        return krc_tracker_point(&writer->tracker);
    }
}

/* The sink follows the writer into a new history only with the first item. */
static int64_t filtered_of(const struct krc_partition_writer *writer)
{
    return writer->sink.at.history == writer->history.number ? writer->sink.filtered : 0;
}

static struct krc_origin origin_of(const struct krc_partition_writer *writer,
                                   const struct krc_commit_position *point)
{
    struct krc_account now = krc_history_account(&writer->history, &point->account);
    const struct krc_account *then = &writer->committed;
    if (writer->history.stored_history == writer->history.number && then->from == now.from)
        now = (struct krc_account){.from = then->to,
                                   .to = now.to,
                                   .delivered = now.delivered - then->delivered,
                                   .aborted = now.aborted - then->aborted,
                                   .control = now.control - then->control,
                                   .absent = now.absent - then->absent,
                                   .lost = now.lost - then->lost,
                                   .skipped = now.skipped - then->skipped};
    return (struct krc_origin){writer->run->output.cluster_id, point->topic_id, now,
                               krc_selection_text(writer->run->output.selection)};
}

/* Prepares the output, stores the tokens with the positions, and publishes. */
static int run_steps(struct krc_partition_writer *first, struct krc_commit *commits,
                     enum krc_commit_reason reason, krc_error *error)
{
    struct krc_replay_run *run = first->run;
    const struct krc_sink_ops *ops = run->output.kind.sink;
    KRC_TRY(KRC_OPTIONAL(run->protocol->admit, first, error));
    int64_t begun_ms = krc_monotonic_ms();
    KRC_TRY(KRC_AWAY(first->client, KRC_OPTIONAL(ops->prepare, &first->sink, reason, error)));
    KRC_TRY(KRC_OPTIONAL(run->protocol->propose, first, commits, error));
    int rc = KRC_AWAY(first->client, krc_committer_commit(&run->committer, commits, error));
    if (run->protocol->settle == NULL)
        krc_stats_count_store_commit(run->config->stats, rc);
    krc_trace_store_commit(run->config, krc_monotonic_ms() - begun_ms, rc, error);
    krc_stats_add(run->config->stats, KRC_STAT_SINK_FLUSH, krc_monotonic_ms() - begun_ms);
    KRC_TRY(rc);
    KRC_TRY(KRC_OPTIONAL(run->protocol->submit, first, commits, error));
    return KRC_AWAY(first->client, ops->publish(&first->sink, error));
}

static int after_commit(struct krc_partition_writer *writer, const struct krc_commit *commit,
                        enum krc_commit_reason reason, krc_error *error)
{
    const struct krc_commit_position *point = &commit->point;
    struct krc_tracker *tracker = &writer->tracker;
    struct krc_account account = krc_history_account(&writer->history, &point->account);
    krc_trace_stored(writer->run->config, &writer->place, point->offset);
    krc_history_committed(&writer->history, &writer->history, point);
    if (writer->run->protocol->settle == NULL)
        krc_durability_confirm(writer, writer->durability.submitted);
    krc_writer_policy_committed(writer, commit->policy);
    writer->sink.uncommitted = 0;
    free(writer->incidents.losses);
    writer->incidents = (struct krc_incidents){0};
    if (reason != KRC_COMMIT_ASKED)
        writer->taken.first_ms = 0;
    krc_run_report_encoding(writer->run, &writer->sink);
    if (reason != KRC_COMMIT_HISTORY_END || writer->diverged != KRC_EVENT_NOTE) {
        writer->committed = account;
        writer->committed_filtered = filtered_of(writer);
    }
    if (reason == KRC_COMMIT_HISTORY_END) { /* the tracker is in the next history */
        writer->earlier_to = point->offset;
        writer->plain_from = 0;
        return KRC_OK;
    }
    if (reason == KRC_COMMIT_NEW_FILE)
        krc_sink_end_file(&writer->sink);
    writer->has_noted = writer->has_unstored_facts = false;
    KRC_TRY(krc_tracker_ack(tracker, point->offset, point->epoch, &point->account, error));
    return krc_tracker_committed(tracker, tracker->offsets.seek_generation, point->offset, error);
}

/* After a failure, no writer may try again: a second flush would not report lost pages.  The first
 * one reports the failure, and the others end in silence. */
void krc_writers_commit(struct krc_partition_writer *const *writers, size_t count,
                        enum krc_commit_reason reason)
{
    if (count == 0)
        return;
    struct krc_commit *commits = calloc(count, sizeof *commits);
    for (size_t i = 0; commits != NULL && i < count; i++) {
        struct krc_partition_writer *w = writers[i];
        commits[i] = (struct krc_commit){&w->history,
                                         point_of(w, reason),
                                         &w->sink,
                                         w->incidents,
                                         .settled = krc_tracker_settled(&w->tracker),
                                         .policy = reason == KRC_COMMIT_HISTORY_END
                                                       ? KRC_POLICY_UNKNOWN
                                                       : krc_writer_new_policy(w),
                                         .filtered = filtered_of(w),
                                         .next = i + 1 < count ? &commits[i + 1] : NULL};
        commits[i].point.metadata = w->anchor != NULL
                                        ? krc_writer_print_anchors(w)
                                        : krc_range_note_print(&w->note, commits[i].point.offset);
        krc_durability_submit(w, commits[i].point.offset);
        w->sink.origin = origin_of(w, &commits[i].point);
        w->sink.next = i + 1 < count ? &writers[i + 1]->sink : NULL;
    }
    int rc = commits == NULL ? krc_fail_nomem(&writers[0]->why, count * sizeof *commits)
                             : run_steps(writers[0], commits, reason, &writers[0]->why);
    for (size_t i = 0; i < count; i++) {
        if (rc >= 0)
            writers[i]->rc = after_commit(writers[i], &commits[i], reason, &writers[i]->why);
        else
            writers[i]->rc = i == 0 ? rc : KRC_E_INTERRUPTED;
    }
    free(commits);
}

static int failed_before(const struct krc_partition_writer *writer, krc_error *error)
{
    if (writer->rc < 0 && error != NULL)
        *error = writer->why;
    return writer->rc;
}

/* The rows of a table wait in memory, so a partition that exceeds its share of that memory commits
 * when another's turn begins.  A failure is that partition's, and is reported at its next turn. */
static void begin_turn(struct krc_partition_writer *writer)
{
    struct krc_replay_run *run = writer->run;
    struct krc_partition_writer *before = run->inserting;
    if (!run->output.kind.sink->is_in_store || before == writer)
        return;
    if (before != NULL && !before->is_done &&
        before->sink.uncommitted > KRC_WAITING_ROWS_BYTES / (int64_t)run->writers)
        (void)!krc_writer_commit(before, NULL);
    run->inserting = writer;
}

static void announce(struct krc_partition_writer *writer, const struct krc_commit_position *point)
{
    if (writer->run->protocol->announce != NULL && !krc_writer_has_lost_topic(writer))
        writer->run->protocol->announce(writer, point);
}

static int commit(struct krc_partition_writer *writer, enum krc_commit_reason reason,
                  krc_error *error)
{
    if (reason == KRC_COMMIT_NOT_DUE)
        return KRC_OK;
    struct krc_commit_position point = point_of(writer, reason);
    krc_writers_commit(&writer, 1, reason);
    if (writer->rc >= 0 && reason != KRC_COMMIT_HISTORY_END)
        announce(writer, &point);
    return failed_before(writer, error);
}

/* ---- Records that the log no longer contains ------------------------------------------------ */

bool krc_writer_topic_is_recreated(const struct krc_partition_writer *writer)
{
    return writer->diverged == KRC_EVENT_RECREATED ||
           krc_is_other_topic(&writer->topic->id, &writer->place.topic_id);
}

bool krc_writer_has_lost_topic(const struct krc_partition_writer *writer)
{
    return writer->client != NULL && (krc_writer_topic_is_recreated(writer) ||
                                      krc_is_absent(writer->topic, writer->place.partition));
}

bool krc_writer_may_hold_only_copy(const struct krc_partition_writer *writer)
{
    if (writer->client == NULL || writer->tracker.source == NULL)
        return false;
    int64_t first = krc_greatest(krc_greatest(writer->committed.to, writer->lost_until),
                                 writer->tracker.offsets.account.from);
    return writer->is_given_up || krc_writer_has_lost_topic(writer) ||
           first < krc_writer_fetch(writer)->log_start_offset;
}

/* The replay of the partition ends here, but what it has read stays in the output. */
static void stop_at_divergence(struct krc_partition_writer *writer, enum krc_event_type cause)
{
    const struct krc_account *read = &writer->tracker.left.account;
    if (writer->diverged != KRC_EVENT_NOTE)
        return;
    writer->diverged = cause;
    if (writer->joined.owned_from < 0) /* the tracker forgets its start */
        writer->joined.owned_from = read->from;
    if (writer->rc >= 0 && read->to > krc_greatest(read->from, writer->committed.to))
        (void)commit(writer, KRC_COMMIT_HISTORY_END, NULL); /* the writer keeps a failure */
}

static int refuse_divergence(const struct krc_partition_writer *writer, krc_error *error)
{
    bool recreated = writer->diverged == KRC_EVENT_RECREATED;
    if (recreated && writer->committed.to < 0)
        return krc_fail(error, KRC_E_RECREATED,
                        "%s-%d was recreated before any of its records were read: run the replay "
                        "again to read the new topic",
                        writer->place.topic, (int)writer->place.partition);
    if (writer->committed.to < 0 && writer->run->options->join)
        return krc_fail(error, KRC_E_TRUNCATED,
                        "%s-%d ends before the group's offset, or was truncated before the first "
                        "commit: stop the group's members, move that offset with krc offsets reset "
                        "-g %.200s -t %s -p %d --to-earliest --execute, and run the replay again",
                        writer->place.topic, (int)writer->place.partition,
                        writer->run->config->group_id, writer->place.topic,
                        (int)writer->place.partition);
    if (writer->committed.to < 0)
        return krc_fail(error, KRC_E_TRUNCATED,
                        "%s-%d ends before the start offset, or was truncated before the first "
                        "commit: run the replay again, with an offset that the log has",
                        writer->place.topic, (int)writer->place.partition);
    return krc_fail(
        error, recreated ? KRC_E_RECREATED : KRC_E_TRUNCATED,
        "%s-%d was %s after offsets up to %lld were replayed: %s; existing output stays",
        writer->place.topic, (int)writer->place.partition, recreated ? "recreated" : "truncated",
        (long long)writer->committed.to,
        writer->run->options->join && !krc_output_is_shared(&writer->run->output.kind)
            ? "use a new target to continue"
            : "use --new-history to go on in new files");
}

/* ---- One partition ------------------------------------------------------------------------- */

static void keep_incident(struct krc_partition_writer *w, const struct krc_event *event,
                          const struct krc_offset_update *reset)
{
    struct krc_incidents *met = &w->incidents;
    bool is_lost = reset != NULL || event->type == KRC_EVENT_LOST;
    if (!is_lost && event->type != KRC_EVENT_SKIPPED)
        return;
    w->lost_until = reset != NULL && reset->new_history ? 0 : event->to;
    if (reset != NULL && reset->new_history)
        met->began = reset->cause == KRC_CAUSE_RECREATED || reset->cause == KRC_CAUSE_UNDELETED
                         ? KRC_HISTORY_RECREATED
                         : KRC_HISTORY_TRUNCATED;
    else if (event->from >= 0 && event->from < event->to && w->rc >= 0 &&
             (w->rc = KRC_GROW(met->losses, met->loss_count, &w->why)) >= 0)
        met->losses[met->loss_count++] = (struct krc_stored_loss){
            w->place.topic, w->place.partition, w->history.number,
            event->from,    event->to,          is_lost ? KRC_LOSS_LOST : KRC_LOSS_SKIPPED};
}

static void end_written_history(struct krc_partition_writer *w,
                                const struct krc_offset_update *reset)
{
    if (w->rc >= 0)
        (void)commit(w, KRC_COMMIT_HISTORY_END, NULL); /* the writer keeps a failure */
    krc_writer_forget_policy(w);
    w->history_begun_commit = w->durability.submitted.commits + 1;
    krc_writer_cut_anchors(w, reset->cause == KRC_CAUSE_TRUNCATED ? reset->to : 0);
    if (reset->cause != KRC_CAUSE_TRUNCATED && reset->cause != KRC_CAUSE_RECREATED)
        krc_writer_report_replaced(w);
}

/* A new history gets new files and a new account, or ends the replay of this partition. */
static void on_event(void *arg, const struct krc_event *event,
                     const struct krc_offset_update *reset)
{
    struct krc_partition_writer *writer = arg;
    if (reset != NULL && reset->new_history && !writer->run->options->new_history) {
        stop_at_divergence(writer, event->type);
        return;
    }
    if (reset != NULL && reset->new_history)
        end_written_history(writer, reset);
    if (reset != NULL)
        krc_history_reset(&writer->history, event, reset, &writer->tracker.left);
    keep_incident(writer, event, reset);
    krc_run_report(writer->run, event);
}

/* The position is already after the item.  So nothing may be committed if only a part of it is
 * written, not even after an interrupt. */
static int write_item(struct krc_partition_writer *writer, struct krc_item *item, krc_error *error)
{
    int64_t filtered = writer->sink.filtered;
    krc_writer_note_keys(writer, item);
    if (writer->health == NULL) /* else its source has done that */
        writer->rc = KRC_AWAY(writer->client,
                              krc_save_schemas(writer->run->schema_saver, writer->place.topic, item,
                                               false, &writer->why));
    if (writer->rc >= 0)
        writer->rc = KRC_AWAY(writer->client, krc_sink_write(&writer->sink, item, &writer->why));
    if (writer->anchor != NULL)
        krc_writer_note_anchor(writer, item);
    if (writer->run->options->max_records > 0)
        writer->run->records_left += writer->sink.filtered - filtered;
    if (writer->rc < 0 && writer->run->decoder != NULL)
        krc_run_end(writer->run); /* all partitions need the registry */
    return failed_before(writer, error);
}

/* The first file may take minutes, and the end of a log moves on.  After a crash in that time, a run
 * that starts at the end would start later, and leave records out. */
static bool must_store_start(const struct krc_partition_writer *writer, const struct krc_item *next)
{
    const struct krc_replay_run *run = writer->run;
    return run->options->follow && run->output.kind.sink->commit_ends_files &&
           writer->history.stored_offset < 0 && !writer->joined.start.found &&
           writer->start != KRC_EARLIEST && next->type == KRC_ITEM_RECORDS;
}

/* Writes an item, with the commits that are due before and after it. */
static int take(struct krc_partition_writer *writer, struct krc_item *item, krc_error *error)
{
    krc_writer_await_policy(writer);
    begin_turn(writer);
    if (writer->history.number != writer->sink.at.history) {
        krc_sink_close(&writer->sink);
        KRC_TRY(krc_sink_open(&writer->sink, &writer->run->output, writer->history.number, error));
    }
    if (must_store_start(writer, item))
        KRC_TRY(commit(writer, KRC_COMMIT_NEW_FILE, error));
    KRC_TRY(commit(writer, krc_sink_due(&writer->sink, item), error));
    int64_t before = writer->sink.uncommitted;
    if (item->type != KRC_ITEM_END)
        KRC_TRY(write_item(writer, item, error));
    krc_stats_add(writer->run->config->stats, KRC_STAT_SINK_BYTES,
                  writer->sink.uncommitted - before);
    writer->durability.written = writer->durability.submitted.bytes + writer->sink.uncommitted;
    krc_durability_show_bytes(writer);
    if (writer->client != NULL && writer->sink.uncommitted > before)
        writer->wrote_ms = writer->client->cluster.link.now_ms;
    if (item->type == KRC_ITEM_PASSED ||
        (item->type == KRC_ITEM_RECORDS && item->batch.header.transactional))
        writer->plain_from = item->to;
    if (writer->run->options->follow) /* the next item may be of another topic already */
        krc_writer_report_durable(writer);
    report_progress(writer, item);
    return commit(writer, krc_sink_due(&writer->sink, NULL), error);
}

static int rewrite_next(struct krc_partition_writer *writer, struct krc_buffer *scratch,
                        struct krc_item *item, krc_error *error)
{
    int is_done = writer->run->protocol->repair(writer, scratch, item, error);
    if (is_done == 0 && (item->type == KRC_ITEM_RECORDS || item->type == KRC_ITEM_PASSED))
        report_progress(writer, item);
    if (is_done <= 0)
        return is_done;
    return krc_writer_begin(writer, writer->tracker.source, error);
}

int krc_writer_next(struct krc_partition_writer *writer, struct krc_buffer *scratch,
                    struct krc_item *item, krc_error *error)
{
    KRC_TRY(failed_before(writer, error));
    if (writer->rewrite != NULL)
        return rewrite_next(writer, scratch, item, error);
    writer->records_left = writer->run->records_left;
    int rc = krc_tracker_next(&writer->tracker, scratch, item, error);
    while (rc >= 0 && writer->anchor != NULL && krc_writer_has_replaced_log(writer) &&
           (rc = krc_writer_leave_replaced_log(writer, error)) >= 0)
        rc = krc_tracker_next(&writer->tracker, scratch, item, error);
    if (writer->run->options->max_records > 0)
        writer->run->records_left = writer->records_left; /* a limit needs one job */
    if (writer->diverged != KRC_EVENT_NOTE)
        return refuse_divergence(writer, error);
    KRC_TRY(failed_before(writer, error));
    KRC_TRY(rc);
    krc_writer_note_leader(writer);
    bool is_news = item->type != KRC_ITEM_WAIT && item->type != KRC_ITEM_CAUGHT_UP;
    if (!is_news)
        return KRC_OK;
    if (item->type == KRC_ITEM_END)
        krc_writer_note_end(writer);
    struct krc_chunk *chunk = item->type == KRC_ITEM_RECORDS ? item->batch.chunk : NULL;
    if (chunk != NULL) /* the loop may run meanwhile, and a new leader discards what was fetched */
        krc_chunk_hold(chunk);
    rc = take(writer, item, error);
    krc_chunk_drop(chunk);
    return rc;
}

bool krc_writer_has_uncommitted(const struct krc_partition_writer *writer)
{
    const struct krc_offsets *o = &writer->tracker.offsets;
    return krc_writer_has_position(writer) &&
           (o->position != o->committed || writer->history.reset_count > 0 ||
            writer->has_unstored_facts || krc_writer_policy_needs_commit(writer));
}

/* Commits also where a broken log ended the reading: what lies before is replayed. */
int krc_writer_commit(struct krc_partition_writer *writer, krc_error *error)
{
    struct krc_commit_position now = krc_tracker_point(&writer->tracker);
    KRC_TRY(failed_before(writer, error));
    if (!krc_writer_has_position(writer))
        return KRC_OK;
    if (krc_writer_has_uncommitted(writer))
        return commit(writer, KRC_COMMIT_ASKED, error);
    if (!writer->has_noted) /* after a shared commit, or a crash */
        announce(writer, &now);
    return krc_writer_store_policy(writer, error);
}

/* A stop or a failure commits nothing if commit points have to depend on data alone: the next run
 * continues at the last one, as after a crash.  That needs a log that still has the records. */
static bool is_cut_short(const struct krc_partition_writer *writer)
{
    return writer->run->state != KRC_RUN_GOES_ON && !writer->run->options->follow &&
           !writer->run->options->join && writer->tracker.offsets.state != KRC_ENDED &&
           !krc_writer_may_hold_only_copy(writer);
}

bool krc_writer_shares_commits(const struct krc_partition_writer *writer)
{
    return writer->run->protocol->shares_commits && writer->rc >= 0 &&
           krc_writer_has_uncommitted(writer) && !is_cut_short(writer);
}

void krc_writer_commit_last(struct krc_partition_writer *writer)
{
    if (!is_cut_short(writer))
        (void)!krc_writer_commit(writer, NULL);
}

static int finish(struct krc_partition_writer *writer, krc_error *error)
{
    if (is_cut_short(writer) || writer->rewrite != NULL)
        return KRC_OK;
    KRC_TRY(krc_writer_commit(writer, error));
    return krc_append_end_markers(writer, error);
}

/* Whether a failure is of one partition's log, and not of the output. */
static bool source_failed(const struct krc_partition_writer *writer, int rc)
{
    switch (rc) {
    case KRC_E_CORRUPT:
    case KRC_E_TOO_LARGE:
    case KRC_E_OUT_OF_RANGE:
    case KRC_E_TRUNCATED:
    case KRC_E_RECREATED:
    case KRC_E_UNSUPPORTED:
    case KRC_E_REFUSED:
    case KRC_E_INCOMPLETE:
        return true;
    case KRC_E_IO: /* for example a segment that a running broker has deleted */
        return writer->tracker.offsets.state == KRC_FAILED;
    default:
        return false;
    }
}

/* Loads the last commit. 1: there is one; 0: the partition is new. */
static int load(struct krc_partition_writer *writer, bool has_moved, struct krc_start *start,
                krc_error *error)
{
    const struct krc_output *out = &writer->run->output;
    const struct krc_topic_partition *place = &writer->place;
    int has_offset = krc_history_load(&writer->history, out->db, krc_store_group(out->config), true,
                                      start, error);
    krc_trace_loaded(out->config, place, has_offset, start, error);
    KRC_TRY(has_offset);
    KRC_TRY(krc_writer_load_anchors(writer, error));
    KRC_TRY(krc_writer_load_note(writer, error));
    if (has_moved && start->found)
        krc_writer_move(writer, start);
    start->is_of_other_log |= krc_writer_is_renewed(writer);
    KRC_TRY(krc_writer_load_policy(writer, error));
    KRC_TRY(krc_writer_load_losses(writer, error));
    int has_sink = krc_sink_load(&writer->sink, out, error);
    KRC_TRY(has_sink);
    if (has_offset != has_sink)
        return krc_fail(error, KRC_E_STORE,
                        "%s has only one of offset and file length of %s-%d, which are always "
                        "committed together: start again in a new target",
                        out->store, place->topic, (int)place->partition);
    return has_offset;
}

/* Returns whether the newest file goes on. */
static int take_and_load(struct krc_partition_writer *writer, struct krc_start *start,
                         krc_error *error)
{
    struct krc_replay_run *run = writer->run;
    const struct krc_topic_partition *place = &writer->place;
    int has_moved = KRC_AWAY(writer->client, KRC_OPTIONAL(run->protocol->claim, run, place->topic,
                                                          place->partition, error));
    KRC_TRY(has_moved);
    krc_committer_pause(&run->committer);
    int known = load(writer, has_moved, start, error);
    krc_committer_resume(&run->committer);
    KRC_TRY(known);
    KRC_TRY(krc_writer_identify_topic(writer, start, error));
    return run->protocol->take_over == NULL ? known
                                            : run->protocol->take_over(writer, start, error);
}

static struct krc_taker taker_for(struct krc_partition_writer *w)
{
    if (w->health != NULL)
        return (struct krc_taker){
            .show = krc_show_patiently, krc_take_patiently, krc_open_in_parallel, w};
    if (w->anchor != NULL)
        return (struct krc_taker){
            .show = krc_show_anchored, krc_take_anchored, krc_open_in_parallel, w};
    return (struct krc_taker){
        .show = krc_show_within_limits, krc_take_within_limits, krc_open_in_parallel, w};
}

int krc_writer_begin(struct krc_partition_writer *writer, struct krc_source *source,
                     krc_error *error)
{
    struct krc_replay_run *run = writer->run;
    struct krc_start start;
    source->until = writer->until;
    /* A backup saves the records behind an open transaction in its restore point. */
    source->has_judged_end = source->config->supervisor == NULL && source->config->policy == NULL;
    writer->records_left = run->records_left;
    krc_tracker_open(&writer->tracker, &writer->place, source, on_event, writer);
    writer->tracker.taker = taker_for(writer);
    writer->tracker.now_ms = krc_now_ms();
    int goes_on = take_and_load(writer, &start, error);
    KRC_TRY(goes_on);
    writer->committed = writer->history.base;
    writer->plain_from = writer->committed.to;
    if (!start.is_of_other_log && krc_history_unprotected(&writer->history, &start) &&
        krc_run_is_first(run, KRC_ONCE_UNPROTECTED))
        krc_run_report(run, krc_unprotected(&(struct krc_event){0}, &writer->place, 0));
    KRC_TRY(krc_sink_open(&writer->sink, &run->output, writer->history.number, error));
    int repairs = KRC_OPTIONAL(run->protocol->begin_repair, writer, &start, error);
    if (repairs != 0)
        return repairs < 0 ? repairs : KRC_OK;
    if (!goes_on)
        krc_sink_end_file(&writer->sink);
    if (start.offset != writer->committed.to) /* another member was in between: a new account */
        writer->sink.filtered = 0;
    writer->committed_filtered = writer->sink.filtered;
    pthread_mutex_lock(&run->mutex);
    run->progress.total_offsets += grown(writer);
    pthread_mutex_unlock(&run->mutex);
    return krc_writer_assign(writer, &start, error);
}

/* Whether a member with an end may not read the partition.  It does not commit its start then, because
 * the group would refuse that, too, and a refused commit costs the member its other partitions. */
static bool is_left_unread(const struct krc_partition_writer *writer, int rc)
{
    const krc_replay_options *options = writer->run->options;
    return options->join && !options->follow && rc == KRC_E_REFUSED && writer->rc >= 0 &&
           writer->tracker.offsets.state == KRC_FAILED && writer->sink.uncommitted == 0;
}

/* A failure of one partition's log does not end the others. But a member leaves the group then,
 * so that it does not keep a partition that it cannot read.  One that gives up a tail, or has an
 * end and may not read a topic, leaves at that end. */
bool krc_writer_fails_alone(const struct krc_partition_writer *writer, int rc)
{
    if (writer->run->options->join)
        return rc == KRC_E_FENCED || rc == KRC_E_INCOMPLETE || is_left_unread(writer, rc);
    return source_failed(writer, rc) || rc == KRC_E_FENCED || krc_run_isolates(writer->run, rc);
}

int krc_writer_finish(struct krc_partition_writer *writer, int rc, struct krc_replay_result *result,
                      krc_error *error)
{
    if (writer->rc < 0)
        rc = failed_before(writer, error);
    else if (rc >= 0 || rc == KRC_E_INTERRUPTED)
        rc = finish(writer, error);
    else if (source_failed(writer, rc) && writer->tracker.offsets.state == KRC_FAILED &&
             !is_left_unread(writer, rc))
        (void)finish(writer, NULL); /* the first failure is reported */
    bool has_result = writer->tracker.source != NULL && writer->tracker.offsets.position >= 0;
    *result = has_result ? result_of(writer) : (struct krc_replay_result){0};
    if (writer->run->protocol->settle != NULL) {
        writer->run->protocol->settle(writer, &result->account, &result->filtered);
        rc = rc < 0 ? rc : failed_before(writer, error);
    }
    krc_writer_report_durable(writer);
    krc_error_at(rc < 0 ? error : NULL, writer->place.topic, writer->place.partition, -1, -1);
    return rc;
}

void krc_writer_close(struct krc_partition_writer *writer)
{
    if (writer->run->inserting == writer)
        writer->run->inserting = NULL;
    if (writer->run->protocol->release != NULL)
        writer->run->protocol->release(writer);
    krc_query_drop(&writer->policy);
    krc_sink_close(&writer->sink);
    krc_tracker_close(&writer->tracker);
    krc_stats_set(writer->tracker.stats, KRC_STAT_COMMIT_AGE, -1);
    if (writer->run->options->join || krc_health_is(writer->health, KRC_HEALTH_GONE))
        krc_stats_unassign(writer->tracker.stats);
    free(writer->anchor);
    free(writer->incidents.losses);
    krc_history_free(&writer->history);
}
