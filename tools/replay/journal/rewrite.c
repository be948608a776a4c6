/*
 * Writes the missing files of a bucket's commit again.
 *
 * A log that has the commit's position, by topic id and leader epoch, has no other records before it
 * than the commit had.  That is checked before and after the files are read.
 */
#include "replay/journal/rewrite.h"

#include "base/bytes.h"
#include "base/clock.h"

struct krc_rewrite {
    enum { FIRST_CHECK, READING_FILE, LAST_CHECK } phase;
    struct krc_tracker tracker; /* the writer's own has no position, so it commits nothing */
    struct krc_topic_partition place;
    krc_config config; /* a shallow copy, whose reset policy passes no record */
    struct krc_start start;
    bool has_diverged;
    size_t next; /* of the journal's missing files */
};

/* What the log has lost shows in the number of records. */
static void note_divergence(void *arg, const struct krc_event *event,
                            const struct krc_offset_update *reset)
{
    struct krc_partition_writer *w = arg;
    w->rewrite->has_diverged |= reset != NULL && reset->new_history;
    if (event->type == KRC_EVENT_MISJUDGED)
        krc_run_report(w->run, event);
}

static int check_position(struct krc_rewrite *r, krc_error *error)
{
    r->tracker.source->until = r->start.offset;
    return krc_tracker_assign(&r->tracker, KRC_STORED, &r->start, error);
}

/* ---- One file -------------------------------------------------------------------------------- */

static int accept_loss(const struct krc_partition_writer *w, const struct krc_missing_file *file,
                       const char *why, krc_error *error)
{
    if (w->run->config->s3_missing_files != KRC_MISSING_FAIL)
        return KRC_OK;
    return krc_fail(error, KRC_E_CORRUPT,
                    "cannot write %s again, whose upload the server has damaged: it had %lld "
                    "records at offsets %lld to %lld, but %s; replay from a copy of the log that "
                    "has them, or count what is missing as lost with -X s3.missing.files=reread",
                    file->row.name, (long long)file->row.records, (long long)file->row.first_offset,
                    (long long)file->row.last_offset, why);
}

/* A segment also has the markers after its last record, and the first may begin before the account. */
static int read_file(struct krc_partition_writer *w, struct krc_missing_file *file,
                     krc_error *error)
{
    struct krc_rewrite *r = w->rewrite;
    int64_t first = file->row.first_offset, from = w->history.base.from;
    r->phase = READING_FILE;
    r->tracker.source->until = w->run->output.kind.format->whole_batches
                                   ? krc_least(file->next_offset, r->start.offset)
                                   : file->row.last_offset + 1;
    w->journal->rewritten = file;
    w->sink.encoder.stream.file.receipt = file->receipt;
    w->sink.only_file = &file->row;
    return krc_tracker_assign(&r->tracker, first > from ? first : from, NULL, error);
}

static int end_file(struct krc_partition_writer *w, krc_error *error)
{
    const struct krc_output *out = &w->run->output;
    const struct krc_rewrite *r = w->rewrite;
    struct krc_missing_file *file = w->journal->rewritten;
    struct krc_stored_file row = file->row;
    w->sink.origin =
        (struct krc_origin){out->cluster_id, r->place.topic_id, r->tracker.offsets.account,
                            krc_selection_text(out->selection)};
    KRC_TRY(out->kind.sink->prepare(&w->sink, KRC_COMMIT_NEW_FILE, error));
    if (krc_whole_sink_ended(&w->sink, &row)) {
        if (row.records > file->row.records &&
            (out->time_field != NULL || krc_partitioning_data_paths(out->partitioning) != 0))
            return krc_fail(error, KRC_E_MISMATCH,
                            "cannot write %s again, whose upload the server has damaged: "
                            "%s now sorts records of other files into it; count it as "
                            "lost with -X s3.missing.files=skip, or replay into a new output",
                            file->row.name,
                            out->time_field != NULL ? "--time-field" : "--partition-by");
        KRC_TRY(krc_journal_describe(w->journal->next.last, &row, error));
        file->is_replaced = true;
        file->lost -= krc_least(row.records, file->lost);
    }
    KRC_TRY(out->kind.sink->publish(&w->sink, error));
    bool is_whole = file->is_replaced && row.records == file->row.records &&
                    r->tracker.offsets.position >= r->tracker.source->until;
    return is_whole ? KRC_OK : accept_loss(w, file, "the log no longer has them all", error);
}

static int read_next_file(struct krc_partition_writer *w, krc_error *error)
{
    struct krc_rewrite *r = w->rewrite;
    while (r->next < w->journal->missing.count) {
        struct krc_missing_file *file = &w->journal->missing.files[r->next++];
        if (file->fate == KRC_STAGED_GONE && w->run->config->s3_missing_files == KRC_MISSING_SKIP)
            continue;
        if (!r->has_diverged && file->row.history == w->history.number)
            return read_file(w, file, error);
        KRC_TRY(accept_loss(w, file, "the log was truncated or recreated since", error));
    }
    r->phase = LAST_CHECK;
    return check_position(r, error);
}

/* ---- The commit ------------------------------------------------------------------------------ */

static void report_file(struct krc_partition_writer *w, const struct krc_missing_file *file)
{
    const struct krc_stored_file *row = &file->row;
    int64_t from = row->first_offset, last = row->last_offset > from ? row->last_offset : from;
    if (file->is_replaced && file->lost == 0) {
        krc_run_note(w->run, KRC_KIND_REMARK, &w->place, from, last + 1,
                     "wrote %s again, because its upload could not be completed", row->name);
        return;
    }
    krc_stats_set(w->tracker.stats, KRC_STAT_LOSS_TIME, krc_now_ms());
    krc_run_event(w->run, KRC_EVENT_LOST, &w->place, from, last + 1,
                  "%lld records at offsets %lld to %lld count as lost (s3.missing.files): %s %s",
                  (long long)file->lost, (long long)from, (long long)last, row->name,
                  file->is_replaced ? "has only those that the log still had" : "is missing");
}

static int amend_commit(struct krc_partition_writer *w, krc_error *error)
{
    struct krc_replay_run *run = w->run;
    krc_committer_pause(&run->committer);
    int rc =
        krc_journals_amend(run->output.journals, w->journal, krc_store_group(run->config), error);
    krc_committer_resume(&run->committer);
    KRC_TRY(rc);
    KRC_TRY(krc_journal_commit(w->journal, error));
    KRC_TRY(krc_journal_wait(w->journal, error));
    for (size_t i = 0; i < w->journal->missing.count; i++)
        report_file(w, &w->journal->missing.files[i]);
    krc_missing_free(&w->journal->missing);
    krc_rewrite_end(w);
    return 1;
}

static int end_phase(struct krc_partition_writer *w, krc_error *error)
{
    const struct krc_rewrite *r = w->rewrite;
    if (r->has_diverged && w->journal->rewritten != NULL)
        return krc_fail(error, KRC_E_IO,
                        "the log was truncated or recreated while %s was written again: run the "
                        "replay again",
                        w->journal->rewritten->row.name);
    if (r->phase == READING_FILE)
        KRC_TRY(end_file(w, error));
    return r->phase == LAST_CHECK ? amend_commit(w, error) : read_next_file(w, error);
}

int krc_rewrite_next(struct krc_partition_writer *w, struct krc_buffer *scratch,
                     struct krc_item *item, krc_error *error)
{
    struct krc_rewrite *r = w->rewrite;
    KRC_TRY(krc_tracker_next(&r->tracker, scratch, item, error));
    if (item->type == KRC_ITEM_END || r->has_diverged) {
        *item = (struct krc_item){.type = KRC_ITEM_PASSED};
        return end_phase(w, error);
    }
    if (r->phase == READING_FILE &&
        (item->type == KRC_ITEM_RECORDS || item->type == KRC_ITEM_PASSED))
        KRC_TRY(krc_sink_write(&w->sink, item, error));
    return KRC_OK;
}

int krc_rewrite_begin(struct krc_partition_writer *w, const struct krc_start *start,
                      krc_error *error)
{
    if (w->journal->missing.count == 0)
        return 0;
    struct krc_rewrite *r = w->rewrite = malloc(sizeof *r);
    if (r == NULL)
        return krc_fail_nomem(error, sizeof *r);
    *r = (struct krc_rewrite){FIRST_CHECK, .place = w->place, .start = *start};
    w->run->rewrites++;
    w->confirmed.offset = -1;
    krc_tracker_open(&r->tracker, &r->place, w->tracker.source, note_divergence, w);
    r->config = *w->run->config;
    r->config.reset_policy = KRC_RESET_NEAREST;
    r->tracker.config = &r->config;
    r->tracker.taker = w->tracker.taker;
    w->records_left = KRC_NO_END;
    int rc = check_position(r, error);
    w->tracker.stats = r->tracker.stats;
    return rc < 0 ? rc : 1;
}

void krc_rewrite_end(struct krc_partition_writer *w)
{
    if (w->rewrite == NULL)
        return;
    krc_sink_close(&w->sink);
    w->sink = (struct krc_sink){
        .place = w->sink.place, .worker = w->sink.worker, .decoded = w->sink.decoded};
    w->journal->rewritten = NULL;
    w->run->rewrites--;
    free(w->rewrite);
    w->rewrite = NULL;
}
