/*
 * Passes records to `save`, and sets the bad ones aside.
 *
 * All pending records are first tried at once, inside a savepoint.  A failure does not show which of
 * them is bad, because statements are pipelined and constraints may be deferred.  So their writes are
 * undone, and each half is tried in turn, until a record fails alone.
 *
 * The database may refuse a sound record after a race with another member.  So the first refusal only
 * makes the record a *suspect*, and turns the transaction into a *rehearsal*, which looks for further
 * suspects.  A new transaction then repeats everything, and tries each suspect again.
 */
#include "private.h"

enum {
    REPORT_MS = 10000,          /* between two warnings of bad records */
    AWAIT_GOOD_MS = 3000,       /* how long a transaction may stay open after a bad record */
    AWAIT_RECORDS_MAX = 100000, /* and how many records it may keep in memory meanwhile */
    SHARE_SEEN_MIN = 100,       /* max_bad_share applies from this record on */
};

enum saver_result saver_bad(saver *s, const char *why)
{
    db_wait(s); /* the failure of an earlier statement comes first */
    set_failure(s, BAD_RECORD, "%s", why);
    return SAVER_BAD;
}

static void end_run_at(saver *s, const struct pending_record *at, const char *advice)
{
    s->failure = FINAL;
    append_text(s->why, sizeof s->why, " (at offset %lld of %s-%d)%s", (long long)at->record.offset,
                at->info.topic, (int)at->info.partition, advice);
}

static void call_save(saver *s, const struct pending_record *it)
{
    s->in_save = true;
    enum saver_result result = s->options.save(s, &it->info, &it->record, s->options.arg);
    s->in_save = false;
    s->must_shrink |= result == SAVER_AGAIN && s->failure == NO_FAILURE;
    if (result == SAVER_BAD)
        saver_bad(s, "the handler has returned SAVER_BAD");
    else if (result == SAVER_AGAIN)
        set_failure(s, TEMPORARY, "the handler has returned SAVER_AGAIN (at offset %lld of %s-%d)",
                    (long long)it->record.offset, it->info.topic, (int)it->info.partition);
    else if (result == SAVER_STOP)
        saver_fail(s, "the handler has returned SAVER_STOP");
    else if (result != SAVER_DONE)
        set_failure(s, FINAL, "the handler has returned %d, which is not a saver_result",
                    (int)result);
    if (s->failure == FINAL)
        end_run_at(s, it, "");
}

/* ---- Attempts -------------------------------------------------------------------------------- */

static void begin_attempt(saver *s)
{
    db_expire_statements(s);
    queue_statement(s, "SAVEPOINT krc_records", NULL);
}

static void end_attempt(saver *s)
{
    db_check_deferred_constraints(s);
    queue_statement(s, "RELEASE krc_records", NULL);
    db_wait(s);
}

static void undo_attempt(saver *s)
{
    s->failure = NO_FAILURE;
    queue_statement(s, "ROLLBACK TO krc_records", NULL);
    queue_statement(s, "RELEASE krc_records", NULL);
}

/* ---- Bad records ----------------------------------------------------------------------------- */

static void count_in_a_row(struct bad_records *bad, const struct pending_record *it)
{
    if (bad->in_a_row++ == 0)
        bad->offsets[0] = '\0';
    else
        append_text(bad->offsets, sizeof bad->offsets, ", ");
    if (bad->in_a_row == 1 || bad->partition != it->info.partition ||
        strcmp(bad->topic, it->info.topic) != 0)
        append_text(bad->offsets, sizeof bad->offsets, "%s-%d at ", it->info.topic,
                    (int)it->info.partition);
    append_text(bad->offsets, sizeof bad->offsets, "%lld", (long long)it->record.offset);
    bad->topic = it->info.topic;
    bad->partition = it->info.partition;
    bad->uncommitted_in_a_row++;
    bad->last_at_ms = monotonic_ms();
}

static void end_run_at_limit(saver *s, const struct pending_record *it)
{
    const struct bad_records *committed = &s->committed_bad;
    bool began_earlier = s->bad.in_a_row > s->bad.uncommitted_in_a_row;
    end_run_at(s, it, "");
    append_text(
        s->why, sizeof s->why,
        "; %d records in a row are bad, so the program or its settings are the likely cause; "
        "max_bad_in_a_row = -1 lifts this limit; of these records, already set aside: %s",
        s->options.max_bad_in_a_row, began_earlier ? committed->offsets : "none");
}

static void count_share(saver *s, bool is_bad)
{
    struct bad_records *bad = &s->bad;
    bool *slot = &bad->is_bad[bad->seen++ % SHARE_WINDOW];
    bad->in_window += is_bad - *slot;
    *slot = is_bad;
    int size = bad->seen < SHARE_WINDOW ? (int)bad->seen : SHARE_WINDOW;
    if (size >= SHARE_SEEN_MIN && (double)bad->in_window / size > s->options.max_bad_share)
        set_failure(
            s, FINAL,
            "%d of the last %d records have failed, which is more than max_bad_share = %g, so "
            "the program, its settings or a change to the database is the likely cause; the "
            "bad records of this transaction are not set aside; the last one is at %s",
            bad->in_window, size, s->options.max_bad_share, bad->last);
}

static void count_record(saver *s, bool is_bad)
{
    if (s->options.max_bad_share > 0 && !s->is_rehearsal)
        count_share(s, is_bad);
}

static void call_bad(saver *s, const struct pending_record *it)
{
    if (s->bad.in_a_row == s->options.max_bad_in_a_row) {
        end_run_at_limit(s, it);
        return;
    }
    char *why = copy_of(s->why);
    undo_attempt(s);
    begin_attempt(s);
    s->options.bad(s, &it->info, &it->record, why, s->options.arg);
    end_attempt(s);
    if (s->failure > TEMPORARY) {
        end_run_at(s, it, "; the function `bad` could not set this record aside after: ");
        append_text(s->why, sizeof s->why, "%s", why);
    }
    s->bad.unreported++;
    snprintf(s->bad.last, sizeof s->bad.last, "offset %lld of %s-%d: %s",
             (long long)it->record.offset, it->info.topic, (int)it->info.partition, why);
    free(why);
    count_record(s, true);
}

/* In a rehearsal, any record may fail only because a suspect before it is missing. */
static void judge_record(saver *s, struct pending_record *it)
{
    s->is_rehearsal |= s->failure == REFUSED_RECORD && !it->has_failed_alone;
    it->has_failed_alone = true;
    if (it->record.value.data != NULL)
        count_in_a_row(&s->bad, it);
    if (s->is_rehearsal)
        undo_attempt(s);
    else
        call_bad(s, it);
}

/* Returns whether the transaction ends with bad records that may be the start of too many. */
bool awaits_good_record(const saver *s)
{
    return s->bad.uncommitted_in_a_row > 0 && s->bad.in_a_row < s->options.max_bad_in_a_row &&
           s->pending_count < AWAIT_RECORDS_MAX &&
           monotonic_ms() - s->bad.last_at_ms < AWAIT_GOOD_MS;
}

void report_bad_records(saver *s)
{
    if (s->bad.unreported == 0)
        return;
    if (s->bad.unreported == 1)
        write_log(s, KRC_LEVEL_WARNING, "set aside the bad record at %s", s->bad.last);
    else
        write_log(s, KRC_LEVEL_WARNING, "set aside %lld bad records, the last at %s",
                  (long long)s->bad.unreported, s->bad.last);
    s->bad.unreported = 0;
    s->report_at_ms = monotonic_ms() + REPORT_MS;
}

/* Follows each transaction, because bad records only count if it has committed. */
void settle_bad_records(saver *s)
{
    if (s->failure != NO_FAILURE)
        s->bad = s->committed_bad;
    if (monotonic_ms() >= s->report_at_ms)
        report_bad_records(s);
    s->bad.uncommitted_in_a_row = 0;
    s->committed_bad = s->bad;
}

/* ---- The search ------------------------------------------------------------------------------ */

static void try_records(saver *s, const struct pending_record *records, size_t count)
{
    begin_attempt(s);
    for (size_t i = 0; i < count && s->failure == NO_FAILURE; i++)
        call_save(s, &records[i]);
    end_attempt(s);
    for (size_t i = 0; i < count && s->failure == NO_FAILURE; i++) {
        if (records[i].record.value.data != NULL)
            s->bad.in_a_row = s->bad.uncommitted_in_a_row = 0;
        count_record(s, false);
    }
}

static void save_records(saver *s, struct pending_record *records, size_t count)
{
    if (count == 0 || s->failure != NO_FAILURE)
        return;
    try_records(s, records, count);
    if (s->failure <= TEMPORARY || s->failure == FINAL)
        return;
    if (!db_has_transaction(s)) {
        append_text(s->why, sizeof s->why,
                    "; the handler has ended the transaction: it must not use COMMIT or ROLLBACK, "
                    "also not in ON CONFLICT or a trigger");
    } else if (count > 1) {
        size_t half = count / 2;
        undo_attempt(s);
        save_records(s, records, half);
        save_records(s, records + half, count - half);
    } else if (s->failure == BAD_STATEMENT) {
        end_run_at(s, records, "");
    } else if (s->options.bad == NULL) {
        end_run_at(s, records, "; to set such records aside, give saver_options a function `bad`");
    } else {
        judge_record(s, records);
    }
}

/* ---- The transaction's records --------------------------------------------------------------- */

/* Keeps the batch until finish_pending. */
void add_pending(saver *s, krc_batch *batch, const struct krc_batch_info *info)
{
    s->batches = resized(s->batches, s->batch_count + 1, sizeof *s->batches);
    s->batches[s->batch_count++] = batch;
    s->pending = resized(s->pending, s->pending_count + (size_t)info->records, sizeof *s->pending);
    for (struct krc_record record; krc_next(batch, &record) == 1;) {
        s->pending[s->pending_count++] = (struct pending_record){*info, .record = record};
        s->untried_bytes += record.key.len + record.value.len + record.headers.len;
    }
}

void add_loss(saver *s, const struct krc_event *e)
{
    struct krc_event *copy = memcpy(resized(NULL, 1, sizeof *e), e, sizeof *e);
    s->pending = resized(s->pending, s->pending_count + 1, sizeof *s->pending);
    s->pending[s->pending_count++] = (struct pending_record){.loss = copy};
}

/* Saves what is new.  Losses and suspects go alone, and the records between them go together. */
void save_pending(saver *s)
{
    size_t first = s->tried_count;
    for (size_t i = first; i < s->pending_count; i++) {
        struct pending_record *it = &s->pending[i];
        if (it->loss == NULL && !it->has_failed_alone)
            continue;
        save_records(s, s->pending + first, i - first);
        first = i + 1;
        if (it->loss == NULL)
            save_records(s, it, 1);
        else if (s->failure == NO_FAILURE)
            record_loss(s, it->loss);
    }
    if (first < s->pending_count) /* `pending` may be NULL */
        save_records(s, s->pending + first, s->pending_count - first);
    s->tried_count = s->pending_count;
    s->untried_bytes = 0;
}

/* Comes before the commit.  Each further rehearsal needs a new suspect, so the repetitions end. */
void finish_pending(saver *s)
{
    while (s->is_rehearsal && s->failure == NO_FAILURE) {
        s->is_rehearsal = false;
        s->bad = s->committed_bad;
        s->tried_count = 0;
        begin_again(s);
        save_pending(s);
    }
    for (size_t i = 0; i < s->pending_count; i++)
        free(s->pending[i].loss);
    for (size_t i = 0; i < s->batch_count; i++)
        krc_release(s->batches[i]);
    s->pending_count = s->batch_count = s->tried_count = 0;
    s->is_rehearsal = false;
}
