/*
 * The loop: it gathers records, commits them, reviews the rows, and recovers from failures.
 */
#include "private.h"

enum {
    INTERVAL_MS = 100, /* between transactions that are not full */
    REVIEW_MS = 3000,  /* between two comparisons of positions, rows and the group */
    PAUSE_MAX_MS = 2000,
    PENDING_BYTES_MAX = 8 << 20,
};

/* ---- Gathering ------------------------------------------------------------------------------- */

/* Adds a partition to the transaction.  If it is not placed, it will deliver the same again later. */
static bool admit(saver *s, const char *topic, int32_t partition)
{
    struct share *share = share_of(s, topic, partition);
    if (share->state != PLACED && share->state != UNSAVED)
        return false;
    share->state = UNSAVED;
    if (!s->in_transaction)
        s->begin_at_ms = monotonic_ms() + INTERVAL_MS;
    begin(s);
    return s->failure == NO_FAILURE;
}

/* It takes all events even after a failure, because none of them may outlive a seek. */
static void take_events(saver *s)
{
    for (struct krc_event e; krc_event_next(s->member, &e) == 1;)
        if (e.type == KRC_EVENT_ASSIGNED || e.type == KRC_EVENT_REVOKED ||
            e.type == KRC_EVENT_FENCED) {
            follow_group(s, &e);
        } else if (e.type != KRC_EVENT_NOTE && e.type != KRC_EVENT_CAUGHT_UP && e.from >= 0 &&
                   admit(s, e.topic, e.partition)) {
            add_loss(s, &e);
            save_pending(s);
        }
}

static bool is_stopped(const saver *s)
{
    return s->options.stop != NULL && *s->options.stop;
}

/* Responses arrive meanwhile, so that the next transaction gets all their records. */
static void wait_until(saver *s, int64_t end_ms)
{
    while (monotonic_ms() < end_ms && !is_stopped(s)) {
        usleep(20 * 1000);
        (void)!krc_keep_alive(s->member, NULL); /* the next poll reports a failure */
    }
}

static bool may_gather(const saver *s)
{
    return !s->must_review && s->failure == NO_FAILURE;
}

static bool has_lag(saver *s, const char *topic, int32_t partition)
{
    struct krc_position position;
    return krc_position(s->member, topic, partition, &position) >= 0 && position.lag != 0;
}

/* Passes records to the handler until the transaction is full, or no more are there.  Returns the
 * result of the last poll. */
static int gather(saver *s, int timeout_ms)
{
    struct krc_batch_info info = {0};
    int rc = 1, room = s->full_at;
    while (room > 0 && may_gather(s)) {
        krc_batch *batch;
        if (s->options.save != NULL)
            krc_set_max_poll_records(s->member, room < s->poll_max ? room : s->poll_max);
        rc = krc_poll(s->member, info.topic == NULL ? timeout_ms : 0, &batch);
        take_events(s);
        if (rc != 1)
            break;
        krc_batch_info(batch, &info);
        if (!admit(s, info.topic, info.partition))
            krc_release(batch);
        else if (s->options.save != NULL)
            add_pending(s, batch, &info);
        else
            handle_batch(s, batch, &info);
        room = s->untried_bytes < PENDING_BYTES_MAX ? room - info.records : 0;
    }
    save_pending(s);
    if (room <= 0 || (info.topic != NULL && has_lag(s, info.topic, info.partition)))
        s->begin_at_ms = 0; /* a backlog does not wait */
    return rc;
}

static bool has_backlog(saver *s)
{
    FOR_EACH_SHARE (s) {
        if (has_lag(s, share->seen.topic, share->seen.partition))
            return !krc_ended(s->member);
    }
    return false;
}

/* In a backlog, a transaction does not end with bad records.  Otherwise a program that rejects all
 * records would set some aside in each run, and its restarts would drain the topic. */
static int fill_transaction(saver *s)
{
    int rc = gather(s, s->in_transaction ? 0 : INTERVAL_MS);
    while (rc >= 0 && awaits_good_record(s) && may_gather(s) && !is_stopped(s) && has_backlog(s))
        rc = gather(s, INTERVAL_MS);
    return rc;
}

/* Smaller transactions meet fewer deadlocks, have shorter statements, and get up to a record that
 * has to wait.  They do not help against a lasting lock or a lost connection. */
static void end_transaction(saver *s, bool moves_all)
{
    bool adapts = s->in_transaction && s->options.save != NULL;
    int growth = s->full_at / 8 + 1, room = s->options.records - s->full_at;
    finish_pending(s);
    commit_positions(s, moves_all);
    settle_bad_records(s);
    if (adapts && s->failure == NO_FAILURE)
        s->full_at += growth < room ? growth : room;
    else if (adapts && s->must_shrink)
        s->full_at = s->full_at / 8 + 1;
    s->must_shrink = false;
}

/* ---- Rounds ---------------------------------------------------------------------------------- */

static void start_session(saver *s)
{
    db_start_session(s);
    if (s->options.connected != NULL)
        s->options.connected(s, s->options.arg);
    s->has_session = s->failure == NO_FAILURE;
}

/* An operator may have changed the rows, or the database may have failed over to an older state. */
static void review(saver *s)
{
    prepare_tables(s);
    read_rows(s);
    FOR_EACH_SHARE (s) {
        if (share->state == PLACED && s->failure == NO_FAILURE && has_changed(s, &share->seen))
            share->state = UNPLACED;
    }
    FOR_EACH_SHARE (s) {
        if (share->state == UNPLACED && !share->is_revoked && s->failure == NO_FAILURE)
            place_topic(s, &share->seen);
    }
    copy_to_group(s);
    s->must_review = false;
    s->review_at_ms = monotonic_ms() + REVIEW_MS;
}

/* Returns whether a failure was only that of a late member, which has met a unique key. */
static bool was_overtaken(saver *s)
{
    char why[sizeof s->why];
    bool has_moved = false;
    memcpy(why, s->why, sizeof why);
    s->failure = NO_FAILURE;
    read_rows(s);
    FOR_EACH_SHARE (s) {
        has_moved |=
            s->failure == NO_FAILURE && share->state == UNSAVED && has_changed(s, &share->seen);
    }
    memcpy(s->why, why, sizeof why);
    s->failure = FINAL;
    return has_moved;
}

/* Each partition has its own clock, so that the success of others cannot hide one that is stuck. */
static void recover(saver *s)
{
    int64_t now_ms = monotonic_ms();
    db_reset(s);
    s->in_transaction = false;
    if (s->failure > TEMPORARY && !was_overtaken(s))
        return;
    if (s->failing_since_ms == 0)
        s->failing_since_ms = now_ms;
    int64_t since_ms = s->failing_since_ms;
    FOR_EACH_SHARE (s) {
        if (share->state != UNSAVED)
            continue;
        share->state = UNPLACED;
        share->stuck_since_ms = share->stuck_since_ms != 0 ? share->stuck_since_ms : now_ms;
        since_ms = share->stuck_since_ms < since_ms ? share->stuck_since_ms : since_ms;
    }
    if (now_ms - since_ms > (int64_t)s->options.retry_seconds * 1000)
        return;
    if (now_ms == since_ms || now_ms - since_ms >= PAUSE_MAX_MS)
        write_log(s, KRC_LEVEL_WARNING, "%s; trying again", s->why);
    s->failure = NO_FAILURE;
    s->must_review = true;
    s->begin_at_ms = now_ms + (now_ms - since_ms < PAUSE_MAX_MS ? now_ms - since_ms : PAUSE_MAX_MS);
}

/* Returns whether the run is over. */
static bool run_round(saver *s)
{
    wait_until(s, s->begin_at_ms);
    if (!s->has_session)
        start_session(s);
    take_events(s);
    bool is_last = is_stopped(s);
    int rc = is_last ? KRC_OK : fill_transaction(s);
    krc_error poll_error = *krc_last_error(s->member);
    bool is_due =
        is_last || s->must_review || krc_ended(s->member) || monotonic_ms() >= s->review_at_ms;
    end_transaction(s, is_due);
    bool has_left_out = rc < 0 && krc_error_kind(&poll_error) == KRC_KIND_END_INCOMPLETE;
    bool is_broken = rc < 0 && !has_left_out && krc_error_level(&poll_error) <= KRC_LEVEL_ERROR;
    s->is_incomplete |= has_left_out;
    if (is_due && s->failure == NO_FAILURE)
        review(s);
    bool has_failed = s->failure != NO_FAILURE;
    if (has_failed)
        recover(s);
    else
        s->failing_since_ms = 0;
    if (is_broken) /* a member must not keep a partition that it cannot read */
        set_failure(s, FINAL, "%s: %s", krc_code_name(rc), poll_error.message);
    FOR_EACH_SHARE (s) {
        share->state = share->is_revoked ? GONE : share->state;
    }
    return is_last || s->failure != NO_FAILURE || (!has_failed && krc_ended(s->member));
}

/* ---- A run ----------------------------------------------------------------------------------- */

static void print_line(void *unused, enum krc_level level, const char *line)
{
    (void)unused;
    if (level <= KRC_LEVEL_INFO)
        fprintf(stderr, "%s\n", line);
}

static void apply_options(saver *s)
{
    struct saver_options *o = &s->options;
    void *unused;
    if (krc_config_get_log(o->config, &unused) == NULL)
        krc_config_set_log(o->config, print_line, NULL);
    s->full_at = o->records = o->records > 0 ? o->records : 500;
    o->retry_seconds = o->retry_seconds > 0 ? o->retry_seconds : 60;
    o->max_bad_in_a_row = o->max_bad_in_a_row != 0 ? o->max_bad_in_a_row : 20;
    s->poll_max = (int)strtol(property(s, "max.poll.records", "2147483647"), NULL, 10);
    if (o->save != NULL && strcmp(property(s, "batch.merge.records", "0"), "0") == 0)
        (void)KAFKA(krc_config_set, o->config, "batch.merge.records", "500");
    s->has_cluster = property(s, "bootstrap.servers", NULL) != NULL;
    int len = snprintf(s->group, sizeof s->group, "%s",
                       property(s, "group.id", s->has_cluster ? "" : "default"));
    if (len == 0 || (size_t)len >= sizeof s->group)
        saver_fail(s, "set group.id, with at most 255 bytes: it names the rows in krc_checkpoints");
}

static const char *mistake_in(const struct saver_options *o)
{
    if (o->config == NULL || o->topics == NULL)
        return "set `config` and `topics`";
    if ((o->db == NULL) == (o->database == NULL))
        return "set either `database` or `db`";
    if ((o->save == NULL) == (o->handle == NULL))
        return "set either `save` or `handle`";
    if (!(o->max_bad_share >= 0 && o->max_bad_share <= 1))
        return "`max_bad_share` must be between 0 and 1";
    return o->bad != NULL && o->save == NULL ? "`bad` needs `save` in place of `handle`" : NULL;
}

static void close_saver(saver *s)
{
    if (s->member != NULL)
        (void)!krc_leave(s->member, NULL); /* or else its session expires */
    krc_close(s->member);
    db_close(s);
    if (s->free_decoder != NULL)
        s->free_decoder(s->decoder);
    free(s->shares);
    free(s->rows);
    free(s->pending);
    free(s->batches);
}

int saver_run(const struct saver_options *options)
{
    if (mistake_in(options) != NULL) {
        fprintf(stderr, "invalid saver_options: %s\n", mistake_in(options));
        return 1;
    }
    saver state = {*options, .must_review = true, .shares = resized(NULL, 0, 0)}, *s = &state;
    apply_options(s);
    db_open(s);
    join_group(s);
    for (bool is_over = s->failure != NO_FAILURE; !is_over;)
        is_over = run_round(s);
    report_bad_records(s);
    if (s->failure != NO_FAILURE) {
        write_log(s, KRC_LEVEL_ERROR, "%s", s->why);
        copy_to_group(s);
    }
    int status = s->failure != NO_FAILURE ? 1 : s->is_incomplete ? 3 : 0;
    close_saver(s);
    return status;
}
