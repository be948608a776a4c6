/*
 * The code behind saver.h, as one file to copy.  In krc's tree, `make docs` generates it from
 * examples/saver_src, so make changes there.
 */
/* clang-format off */

/*
 * What the parts of the saver share.  The group only assigns partitions, and gets a copy of the
 * offsets.  Each partition's position is its row in krc_checkpoints:
 *
 *     on assignment   read the row, or insert the start; seek to it, which *places* the partition
 *     for records     BEGIN; call the handler; UPDATE the rows if they are unchanged; COMMIT
 *     on any doubt    ROLLBACK; place the partitions again
 *
 * That UPDATE stops a former owner that is still running.  It also compares a random token, because
 * offsets recur in a recreated topic.
 *
 * The first failure of a round is kept in the saver, and turns all further steps into nothing.  So no
 * step can drop an error, and only the search for a bad record and the end of a round look at it.
 */
#ifndef SAVER_PRIVATE_H
#define SAVER_PRIVATE_H

#ifndef _DEFAULT_SOURCE
#define _DEFAULT_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
#endif
#include "saver.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#define MARK "krc.sql" /* the metadata of the group's offsets */

#ifdef SAVER_SQLITE
#define BEGIN "BEGIN IMMEDIATE"
#define SERIAL "INTEGER"
#define TIME "TEXT"
#define FIND_TABLE "SELECT 1 FROM sqlite_master WHERE name = $1"
#define BEFORE_UPDATE ""
#define BEFORE_CREATE ""
#define FIND_PRIVILEGE "SELECT 1"
#else
#define BEGIN "BEGIN"
#define SERIAL "BIGINT GENERATED ALWAYS AS IDENTITY"
#define TIME "TIMESTAMPTZ"
#define FIND_TABLE "SELECT 1 WHERE to_regclass($1) IS NOT NULL"
/* A member that freezes before its COMMIT must not keep its rows locked. */
#define BEFORE_UPDATE "SET LOCAL idle_in_transaction_session_timeout = '10s'"
/* Two members must not create a table at once.  The number is "krc". */
#define BEFORE_CREATE "SELECT pg_advisory_xact_lock(7041635)"
#define FIND_PRIVILEGE "SELECT 1 WHERE has_any_column_privilege('krc_losses', 'INSERT')"
#endif

struct row {
    char topic[256];
    int32_t partition;
    struct krc_checkpoint at;
    char token[33];
};

/* An assigned partition. */
struct share {
    struct row seen; /* if it is placed, the row at which the open transaction began */
    enum { UNPLACED, PLACED, UNSAVED, GONE } state;
    bool is_revoked;
    int64_t stuck_since_ms; /* since when its transactions have failed; 0: they have not */
};

/* Those after TEMPORARY end the run, except that a bad or refused record can be set aside. */
enum failure {
    NO_FAILURE,
    TEMPORARY,
    BAD_RECORD,     /* the handler or the decoder has rejected it */
    REFUSED_RECORD, /* the database has rejected it */
    BAD_STATEMENT,
    FINAL,
};

/* A record of the open transaction, or a loss between its records. */
struct pending_record {
    struct krc_batch_info info;
    struct krc_record record;
    struct krc_event *loss; /* NULL for a record */
    bool has_failed_alone;
};

enum { SHARE_WINDOW = 500 }; /* max_bad_share applies to this many records */

/* The records that were set aside. */
struct bad_records {
    int64_t in_a_row, uncommitted_in_a_row, last_at_ms;
    char offsets[1024]; /* of those in a row */
    const char *topic;  /* with `partition`, the last one that `offsets` names */
    int32_t partition;
    int64_t unreported;
    int64_t seen;              /* all records, but only with max_bad_share */
    bool is_bad[SHARE_WINDOW]; /* for the latest of them, by `seen` modulo the size */
    int in_window;             /* how many of these are true */
    char last[1024];           /* why the last record is bad, and where it is */
};

struct saver {
    struct saver_options options;
    enum failure failure;
    char why[2560];
    krc_error error;

    krc *member;
    char group[256];
    bool has_cluster, is_incomplete, must_review;
    bool has_warned_of_rewind;
    struct share *shares;
    struct row *rows; /* all of the group, as they were last read */
    size_t share_count, row_count;
    int64_t failing_since_ms, begin_at_ms, review_at_ms;
    int copy_failures;
    bool must_shrink; /* a smaller transaction may avoid the current failure */
    int full_at;      /* options.records, or fewer after such a failure */
    int poll_max;     /* the program's max.poll.records */

    struct database *database;
    bool has_session, has_tables, in_transaction, in_save;
    int64_t statement_count;
    long queued_rows; /* how many rows the queued statements have changed */

    struct pending_record *pending;
    krc_batch **batches; /* they have the bytes of the pending records */
    size_t pending_count, batch_count;
    size_t tried_count,
        untried_bytes; /* `save` has had the first pending records, but not the rest */
    bool is_rehearsal; /* the transaction has suspects, and must be repeated */
    struct bad_records bad, committed_bad; /* with and without the open transaction */
    int64_t report_at_ms;

    krc_decoder *decoder;
    void (*free_decoder)(krc_decoder *decoder);
};

struct shell_text {
    char text[320];
};

struct query {
    const char *sql;
    const struct saver_value *values;
    int count;
    saver_row_fn *each;
    void *arg;
};

/* Its statement has the variable `share`. */
#define FOR_EACH_SHARE(s) \
    for (struct share *share = (s)->shares; share < (s)->shares + (s)->share_count; share++)

/* Calls libkrc, unless something has failed.  Returns whether the call has succeeded. */
#define KAFKA(function, ...) \
    (s->failure == NO_FAILURE && check_kafka(s, function(__VA_ARGS__, &s->error)))

#define KEY_OF(row) \
    saver_string(s->group), saver_string((row)->topic), saver_integer((row)->partition)

/* support.c */
static int64_t monotonic_ms(void);
static void *resized(void *array, size_t count, size_t size);
static char *copy_of(const char *text);
static const char *property(const saver *s, const char *name, const char *otherwise);
static struct shell_text shell_argument(const char *flag, const char *value);
static void write_log(saver *s, enum krc_level level, const char *format, ...) KRC_PRINTF(3, 4);
static void append_text(char *text, size_t size, const char *format, ...) KRC_PRINTF(3, 4);
static void set_failure(saver *s, enum failure failure, const char *format, ...) KRC_PRINTF(3, 4);
static bool check_kafka(saver *s, int rc);

/* postgres.c or sqlite.c */
static void db_open(saver *s);
static void db_close(saver *s);
static void db_start_session(saver *s);
static void db_reset(saver *s); /* rolls back, and reconnects if necessary */
static bool db_has_transaction(saver *s);
static long db_run(saver *s, const struct query *q);
static void db_queue(saver *s, const struct query *q); /* its failure may only show in db_wait */
static void db_wait(saver *s);
static void db_expire_statements(saver *s);
static void db_check_deferred_constraints(saver *s);

/* statements.c */
static void queue_statement(saver *s, const char *sql, const struct saver_value *values);
static void begin(saver *s);
static void begin_again(saver *s); /* rolls back first */
static void commit(saver *s);

/* rows.c */
static void prepare_tables(saver *s);
static struct row new_row(const char *topic, int32_t partition);
static void read_rows(saver *s);
static const struct row *find_row(const saver *s, const char *topic, int32_t partition);
static bool has_changed(const saver *s, const struct row *seen);
static void insert_rows(saver *s, const char *topic, const struct krc_committed_query *partitions,
                        size_t count);
static void commit_positions(saver *s, bool all);
static void record_loss(saver *s, const struct krc_event *e);

/* group.c */
static bool has_mark(const struct krc_committed_query *offset, const char *mark);
static void join_group(saver *s);
static void copy_to_group(saver *s);
static struct share *share_of(saver *s, const char *topic, int32_t partition);
static void follow_group(saver *s, const struct krc_event *event);

/* placing.c */
static void place_topic(saver *s, const struct row *own);

/* records.c */
static void add_pending(saver *s, krc_batch *batch, const struct krc_batch_info *info);
static void add_loss(saver *s, const struct krc_event *e);
static void save_pending(saver *s);
static void finish_pending(saver *s);
static bool awaits_good_record(const saver *s);
static void settle_bad_records(saver *s);
static void report_bad_records(saver *s);

/* batches.c */
static void handle_batch(saver *s, krc_batch *batch, const struct krc_batch_info *info);

#endif

/* ==== batches.c ==== */

/*
 * Passes a whole batch to `handle`, and looks for the mistakes that such a handler can make.
 */

/* A handler that reads no record at all may only count them, or use krc_batch_spans. */
static void refuse_unread(saver *s, const struct krc_batch_info *info, int unread)
{
    if (unread == 0 || unread == info->records)
        return;
    set_failure(
        s, FINAL,
        "%s-%d: the handler has read only %d of the %d records in the batch at offset %lld, "
        "so the rest would be skipped: "
        "read them all, or call saver_retry, or use `save` in place of `handle`",
        info->topic, (int)info->partition, info->records - unread, info->records,
        (long long)info->base_offset);
}

static bool was_retried(saver *s, const struct krc_batch_info *info)
{
    int64_t position = info->next_offset; /* after an error, the checkpoint will fail, too */
    (void)!krc_locate(s->member, info->topic, info->partition, &position, NULL);
    return position < info->next_offset;
}

/* Releases the batch. */
void handle_batch(saver *s, krc_batch *batch, const struct krc_batch_info *info)
{
    int64_t statements_before = s->statement_count;
    int unread = 0;
    s->options.handle(s, batch, s->options.arg);
    for (struct krc_record record; krc_next(batch, &record) == 1;)
        unread++;
    krc_release(batch);
    if (s->failure > TEMPORARY)
        append_text(s->why, sizeof s->why,
                    " (in the batch at offset %lld of %s-%d, which ends at offset %lld)",
                    (long long)info->base_offset, info->topic, (int)info->partition,
                    (long long)info->next_offset - 1);
    if (s->failure != NO_FAILURE)
        return;
    if (!was_retried(s, info)) {
        refuse_unread(s, info, unread);
        /* This commits nothing.  Without it, a later krc_retry would also repeat this batch. */
        (void)KAFKA(krc_ack, s->member, info->topic, info->partition, info->next_offset);
    } else if (s->statement_count != statements_before) {
        saver_retry(
            s, "the batch will be delivered again, as after krc_retry, so its writes are undone");
    }
}

/* ==== decoding.c ==== */

/*
 * Decodes keys and values for the handler, and tells a bad record from a failure of the registry.
 */

/* The decoder waits for the registry inside a transaction, so it leaves long waits to the loop. */
static void open_decoder(saver *s, const struct saver_decoding *calls)
{
    static const char name[] = "default.api.timeout.ms", usual[] = "60000";
    bool is_usual = strcmp(property(s, name, usual), usual) == 0;
    if (is_usual)
        (void)KAFKA(krc_config_set, s->options.config, name, "5000");
    if (KAFKA(calls->create, &s->decoder, s->options.config))
        s->free_decoder = calls->destroy;
    if (is_usual)
        (void)KAFKA(krc_config_set, s->options.config, name, usual);
}

const char *saver_decode_with(saver *s, const struct saver_decoding *calls,
                              const struct krc_batch_info *info, const struct krc_record *record)
{
    const char *json = NULL;
    if (s->decoder == NULL)
        open_decoder(s, calls);
    if (s->failure != NO_FAILURE)
        return NULL;
    int rc = calls->decode(s->decoder, info, record, &json, &s->error);
    if (rc == KRC_E_CORRUPT && krc_error_kind(&s->error) != KRC_KIND_UNUSABLE_SCHEMA)
        saver_bad(s, s->error.message);
    else if (rc == KRC_E_TIMEOUT || rc == KRC_E_INTERRUPTED)
        set_failure(s, TEMPORARY, "%s", s->error.message);
    else if (rc < 0)
        saver_fail(s, s->error.message);
    return json;
}

/* ==== group.c ==== */

/*
 * Joins the group, follows its assignments, and copies the rows' offsets to it.
 */

enum { GROUP_TIMEOUT_MS = 5000 }; /* saving pauses while the coordinator is silent */

/*
 * auto.offset.reset chooses only the first start.  Afterwards, "latest" would skip records that are
 * still there.  "none" starts at the beginning, and stops at a loss.
 */
void join_group(saver *s)
{
    char policy[64];
    size_t count = 0;
    snprintf(policy, sizeof policy, "%s", property(s, "auto.offset.reset", "nearest"));
    bool stops = strcasecmp(policy, "none") == 0 || strcasecmp(policy, "error") == 0;
    const char *const settings[][2] = {{"auto.offset.reset", stops ? "none" : "nearest"},
                                       {"commit.manual", "true"},
                                       {"enable.auto.commit", "false"},
                                       {"heartbeat.thread", "true"},
                                       {"rebalance.sets", "false"},
                                       {"group.id", s->group}};
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        (void)KAFKA(krc_config_set, s->options.config, settings[i][0], settings[i][1]);
    while (s->options.topics[count] != NULL)
        count++;
    if (KAFKA(krc_open, &s->member, s->options.config) &&
        KAFKA(krc_join, s->member, s->options.topics, count))
        krc_swap_timeout(s->member, GROUP_TIMEOUT_MS);
    (void)KAFKA(krc_config_set, s->options.config, "auto.offset.reset",
                stops ? "earliest" : policy);
}

bool has_mark(const struct krc_committed_query *offset, const char *mark)
{
    return offset->offset >= 0 &&
           strstr(offset->metadata != NULL ? offset->metadata : "", mark) != NULL;
}

/* The rows decide, so saving goes on if the group does not accept their offsets. */
void copy_to_group(saver *s)
{
    struct krc_committed_query *now = resized(NULL, s->share_count, sizeof *now);
    struct krc_exact_offset *offsets = resized(NULL, s->share_count, sizeof *offsets);
    size_t count = 0, changed = 0;
    FOR_EACH_SHARE (s) {
        const struct row *row = &share->seen;
        now[count] = (struct krc_committed_query){row->topic, .partition = row->partition};
        offsets[count] = (struct krc_exact_offset){row->topic, row->partition, row->at.next_offset,
                                                   .metadata = MARK};
        count += s->has_cluster && share->state == PLACED;
    }
    int rc = count > 0 ? krc_list_committed(s->member, now, count, &s->error) : KRC_OK;
    for (size_t i = 0; rc >= 0 && i < count; i++)
        if (now[i].offset != offsets[i].offset || !has_mark(&now[i], MARK))
            offsets[changed++] = offsets[i];
    if (changed > 0)
        rc = krc_commit_exactly(s->member, offsets, changed, &s->error);
    s->copy_failures = rc < 0 ? s->copy_failures + 1 : 0;
    if (s->copy_failures % 20 == 3) /* a rebalance explains one or two */
        write_log(s, KRC_LEVEL_WARNING,
                  "records are saved, but the group's offsets do not follow: %s", s->error.message);
    free(now);
    free(offsets);
}

struct share *share_of(saver *s, const char *topic, int32_t partition)
{
    FOR_EACH_SHARE (s) {
        if (share->seen.partition == partition && strcmp(share->seen.topic, topic) == 0)
            return share;
    }
    s->shares = resized(s->shares, s->share_count + 1, sizeof *s->shares);
    s->shares[s->share_count] = (struct share){new_row(topic, partition), .state = GONE};
    return &s->shares[s->share_count++];
}

void follow_group(saver *s, const struct krc_event *event)
{
    struct share *share = share_of(s, event->topic, event->partition);
    s->must_review = true;
    share->is_revoked = event->type == KRC_EVENT_REVOKED; /* it is ours until the next poll */
    if (share->is_revoked)
        return;
    if (share->state == UNSAVED)
        set_failure(s, TEMPORARY, "the partition has moved to another member");
    share->state = event->type == KRC_EVENT_ASSIGNED ? UNPLACED : GONE;
    share->stuck_since_ms = 0;
}

/* ==== loop.c ==== */

/*
 * The loop: it gathers records, commits them, reviews the rows, and recovers from failures.
 */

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

/* ==== placing.c ==== */

/*
 * Decides where a partition continues: docs/reference/services.md, without takeovers.
 */

struct topic {
    const char *name;
    struct krc_checkpoint here;          /* its text has the ids of the topic and the cluster */
    struct krc_committed_query *offsets; /* the group's, for all partitions */
    size_t count;
    int group_result;
};

/* Returns the length of an id in a checkpoint's text, or 0 if it is unknown.
 * docs/reference/services.md names the fields that a program may read. */
static size_t find_id(const struct krc_checkpoint *at, const char *label, const char **id)
{
    *id = strstr(at->text, label);
    *id = *id != NULL ? *id + strlen(label) : "";
    return strspn(*id, "A") == 22 ? 0 : strcspn(*id, " "); /* that is a topic id of zeros */
}

static bool differs(const char *label, const struct row *row, const struct topic *t)
{
    const char *a, *b;
    size_t len = find_id(&row->at, label, &a);
    return len > 0 && find_id(&t->here, label, &b) > 0 && strncmp(a, b, len + 1) != 0;
}

static bool any_has_mark(const struct topic *t, const char *mark)
{
    for (size_t i = 0; i < t->count; i++)
        if (has_mark(&t->offsets[i], mark))
            return true;
    return false;
}

static bool has_prefix(const char *name, const char *rest)
{
    size_t len = strlen(name), rest_len = strlen(rest);
    return len > rest_len && strcmp(name + len - rest_len, rest) == 0 &&
           strchr("._-", name[len - rest_len - 1]) != NULL;
}

/* Returns whether this row shows that the topic is a copy whose records were saved from elsewhere. */
static bool is_of_original(const struct row *row, const struct topic *t, bool has_rows)
{
    const char *id;
    if (strcmp(row->topic, t->name) == 0)
        return differs(" topic=", row, t) &&
               (any_has_mark(t, MARK " moved") || (find_id(&row->at, " cluster=", &id) == 0 &&
                                                   find_id(&t->here, " cluster=", &id) > 0));
    if (has_rows || !differs(" cluster=", row, t))
        return false;
    return any_has_mark(t, MARK)
               ? has_prefix(t->name, row->topic) || has_prefix(row->topic, t->name)
               : has_prefix(t->name, row->topic) && !any_has_mark(t, "");
}

static bool has_other_clients_offset(const struct topic *t)
{
    for (const struct krc_committed_query *at = t->offsets; at < t->offsets + t->count; at++)
        if (at->offset >= 0 && !has_mark(at, MARK) && !has_mark(at, "krc-reset"))
            return true;
    return false;
}

/* Looks at the group's offsets in all other topics.  That frees the metadata of this topic's
 * offsets, so they are fetched again. */
static bool has_marks_elsewhere(saver *s, const struct topic *t)
{
    if (!KAFKA(krc_load_topics, s->member, NULL, 0))
        return false;
    struct topic others = {.offsets = resized(NULL, 0, 0)};
    struct krc_partition p;
    for (size_t i = 0; krc_source_partition(s->member, i, &p); i++)
        if (strcmp(p.topic, t->name) != 0) {
            others.offsets = resized(others.offsets, others.count + 1, sizeof *others.offsets);
            others.offsets[others.count++] =
                (struct krc_committed_query){p.topic, p.partition, .offset = -1};
        }
    for (size_t i = 0; i < t->count; i++)
        t->offsets[i].metadata = NULL;
    bool has_marks = KAFKA(krc_list_committed, s->member, others.offsets, others.count) &&
                     any_has_mark(&others, MARK);
    free(others.offsets);
    return KAFKA(krc_list_committed, s->member, t->offsets, t->count) && has_marks;
}

/* For a topic without rows: returns whether it may be a copy in which another client has committed. */
static bool is_doubtful(const saver *s, const struct topic *t)
{
    for (size_t i = 0; i < s->row_count; i++)
        if (differs(" cluster=", &s->rows[i], t) &&
            (has_prefix(t->name, s->rows[i].topic) || has_prefix(s->rows[i].topic, t->name)))
            return has_other_clients_offset(t);
    return false;
}

static void check_topic(saver *s, const struct topic *t)
{
    bool has_rows = find_row(s, t->name, -1) != NULL, needs_group = !has_rows;
    bool is_copy = !has_rows && s->row_count > 0 && any_has_mark(t, MARK " moved");
    for (size_t i = 0; s->has_cluster && i < s->row_count; i++) {
        is_copy |= is_of_original(&s->rows[i], t, has_rows);
        needs_group |= strcmp(s->rows[i].topic, t->name) == 0 && differs(" topic=", &s->rows[i], t);
    }
    if (needs_group)
        check_kafka(s, t->group_result);
    if (!has_rows && !is_copy && is_doubtful(s, t)) {
        is_copy = has_marks_elsewhere(s, t);
        write_log(s, KRC_LEVEL_WARNING,
                  "\"%s\" has another client's offsets, and looks like a copy of another cluster's "
                  "topic in krc_checkpoints; if it is, a start there repeats or skips records. If "
                  "it is not, choose the start with krc offsets reset",
                  t->name);
    }
    if (is_copy)
        set_failure(s, FINAL,
                    "\"%s\" is a copy, and the rows in krc_checkpoints belong to its original: "
                    "stop all members, find the new offsets with krc offsets translate, and write "
                    "them into the rows, with this topic's name and NULL in the column checkpoint; "
                    "or move the group, and start a member on krc.sql first",
                    t->name);
    if (!has_rows && any_has_mark(t, MARK))
        set_failure(s, FINAL,
                    "the group has saved records of \"%s\", but the database has lost their rows "
                    "in krc_checkpoints: connect to the right database; or stop all members, and "
                    "continue at the group's offsets, which may repeat the last three seconds, "
                    "after krc offsets reset %s %s --to-current --execute",
                    t->name, shell_argument("-g", s->group).text,
                    shell_argument("-t", t->name).text);
}

/* Returns whether an operator has changed the offset, or cleared the text. */
static bool is_edited(const struct row *row)
{
    const char *offset;
    return find_id(&row->at, " offset=", &offset) == 0 ||
           strtoll(offset, NULL, 10) != row->at.next_offset;
}

static void check_partition(saver *s, const struct topic *t, const struct row *row)
{
    const struct krc_committed_query *group = t->offsets;
    while (group < t->offsets + t->count && group->partition != row->partition)
        group++;
    if (group == t->offsets + t->count || group->offset <= row->at.next_offset ||
        differs(" topic=", row, t) || differs(" cluster=", row, t) || has_mark(group, "krc-reset"))
        return;
    if (!has_mark(group, MARK) && !is_edited(row))
        set_failure(s, FINAL,
                    "%s-%d: another client has committed offset %lld, but the row in "
                    "krc_checkpoints is at %lld: if it has saved the records in between, set "
                    "next_offset to its offset; if not, set checkpoint to NULL",
                    row->topic, (int)row->partition, (long long)group->offset,
                    (long long)row->at.next_offset);
    if (has_mark(group, MARK " moved") && is_edited(row))
        return; /* an operator has translated the row */
    if (has_mark(group, MARK) && !s->has_warned_of_rewind)
        write_log(
            s, KRC_LEVEL_WARNING,
            "%s-%d: the group is ahead of krc_checkpoints; unless the log was truncated, this "
            "database was rewound or restored, or is a copy that needs a group.id of its own",
            row->topic, (int)row->partition);
    s->has_warned_of_rewind |= has_mark(group, MARK);
}

static void add_partitions(saver *s, const struct topic *t)
{
    const struct row *known = find_row(s, t->name, -1);
    if (known != NULL && differs(" cluster=", known, t))
        set_failure(s, FINAL,
                    "the rows of \"%s\" are from another cluster: see krc offsets translate",
                    t->name);
    insert_rows(s, t->name, t->offsets, t->count);
}

/* The offsets come before the rows, because members write them in the other order. */
static struct topic look_up_topic(saver *s, const struct row *own)
{
    struct topic t = {own->topic, .offsets = resized(NULL, 0, 0)};
    struct krc_partition p;
    if (!KAFKA(krc_seek, s->member, t.name, own->partition, 0) ||
        !KAFKA(krc_checkpoint, s->member, t.name, own->partition, &t.here))
        return t;
    for (size_t i = 0; krc_source_partition(s->member, i, &p); i++)
        if (strcmp(p.topic, t.name) == 0) {
            t.offsets = resized(t.offsets, t.count + 1, sizeof *t.offsets);
            t.offsets[t.count++] = (struct krc_committed_query){t.name, p.partition, .offset = -1};
        }
    if (s->has_cluster)
        t.group_result = krc_list_committed(s->member, t.offsets, t.count, &s->error);
    read_rows(s);
    return t;
}

void place_topic(saver *s, const struct row *own)
{
    struct topic t = look_up_topic(s, own);
    check_topic(s, &t);
    FOR_EACH_SHARE (s) {
        int32_t partition = share->seen.partition;
        if (share->state != UNPLACED || strcmp(share->seen.topic, t.name) != 0)
            continue;
        const struct row *row = find_row(s, t.name, partition);
        if (row != NULL)
            check_partition(s, &t, row);
        else
            add_partitions(s, &t);
        if ((row = find_row(s, t.name, partition)) != NULL &&
            KAFKA(krc_seek_checkpoint, s->member, t.name, partition, &row->at)) {
            if (row->at.next_offset != share->seen.at.next_offset)
                share->stuck_since_ms = 0;
            share->seen = *row;
            share->state = PLACED;
        }
    }
    free(t.offsets);
}

/* ==== postgres.c ==== */

/*
 * Runs statements in PostgreSQL.  For `save`, they are prepared, and sent in libpq's pipeline mode.
 *
 * The connection stays in blocking mode.  libpq's manual warns of a deadlock if both sides then fill
 * their sockets, but libpq buffers the server's output whenever a write has to wait (pqSendSome).
 */

#ifndef SAVER_SQLITE

enum {
    PREPARED_MAX = 32,
    SOCKET_BYTES = 64 << 10, /* what a server's socket takes while nobody reads it */
    MESSAGE_BYTES = 50,      /* roughly what the protocol adds to a statement's values */
};

struct prepared {
    char *sql, name[32];
    int count;
    Oid types[SAVER_VALUES_MAX];
    int64_t command; /* the number of the command that prepares it */
};

struct database {
    char *settings; /* SQL that repeats the program's SET statements, or NULL */
    bool has_lost_settings;
    bool is_direct;     /* no pooler can change the server's session between transactions */
    bool may_defer_all; /* no constraint is DEFERRABLE INITIALLY IMMEDIATE */
    struct prepared named[PREPARED_MAX], unnamed;
    int named_count;
    int64_t sent, received; /* the commands of all pipelines, and their results */
    size_t queued_bytes;    /* of the current pipeline */
    bool has_table_locks;   /* the server has parsed the handler's statements of this attempt */
};

/* ---- Values and results ---------------------------------------------------------------------- */

struct parameters {
    const char *values[SAVER_VALUES_MAX];
    int lengths[SAVER_VALUES_MAX], is_binary[SAVER_VALUES_MAX];
    Oid types[SAVER_VALUES_MAX];
    char *texts[SAVER_VALUES_MAX];
};

static char *text_of_value(saver *s, const struct saver_value *value)
{
    size_t len = value->type == SAVER_INTEGER ? 24 : value->bytes.len;
    char *text = resized(NULL, len + 1, 1);
    if (value->type == SAVER_INTEGER)
        snprintf(text, len, "%lld", (long long)value->integer);
    else if (memchr(memcpy(text, value->bytes.data, len), '\0', len) != NULL)
        set_failure(s, BAD_RECORD,
                    "a text has a NUL byte, which PostgreSQL cannot store: use saver_blob");
    text[len] = '\0';
    return text;
}

static void encode_parameters(saver *s, const struct query *q, struct parameters *p)
{
    enum { BYTEA = 17 };
    for (int i = 0; i < q->count; i++) {
        const struct saver_value *v = &q->values[i];
        bool is_text = v->type == SAVER_INTEGER || (v->type == SAVER_TEXT && v->bytes.data != NULL);
        p->texts[i] = is_text ? text_of_value(s, v) : NULL;
        p->values[i] = is_text ? p->texts[i] : (const char *)v->bytes.data;
        p->lengths[i] = (int)v->bytes.len;
        p->is_binary[i] = v->type == SAVER_BLOB;
        p->types[i] = p->is_binary[i] ? BYTEA : 0;
    }
}

static void free_parameters(const struct query *q, struct parameters *p)
{
    for (int i = 0; i < q->count; i++)
        free(p->texts[i]);
}

static enum failure failure_of(saver *s, const PGresult *result)
{
    static const struct {
        const char *prefix; /* of the SQLSTATE */
        enum failure failure;
    } states[] = {
        {"40001", TEMPORARY},      /* a serialization failure */
        {"40P01", TEMPORARY},      /* a deadlock */
        {"55P03", TEMPORARY},      /* lock_timeout */
        {"57014", TEMPORARY},      /* statement_timeout */
        {"25006", TEMPORARY},      /* the server is read-only */
        {"2200H", BAD_STATEMENT},  /* a sequence is exhausted */
        {"22", REFUSED_RECORD},    /* invalid data */
        {"23", REFUSED_RECORD},    /* a violated constraint */
        {"44", REFUSED_RECORD},    /* a view's CHECK OPTION */
        {"54000", REFUSED_RECORD}, /* a value is too large, for example for an index */
        {"54001", REFUSED_RECORD}, /* a value is nested too deeply */
    };
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    if (PQstatus(s->options.db) != CONNECTION_OK)
        return TEMPORARY;
    /* after a serialization failure, a deadlock or statement_timeout */
    s->must_shrink |=
        state != NULL && (strncmp(state, "40", 2) == 0 || strcmp(state, "57014") == 0);
    for (size_t i = 0; state != NULL && i < sizeof states / sizeof *states; i++)
        if (strncmp(state, states[i].prefix, strlen(states[i].prefix)) == 0)
            return states[i].failure;
    return BAD_STATEMENT;
}

static bool has_succeeded(const PGresult *result)
{
    return PQresultStatus(result) == PGRES_COMMAND_OK || PQresultStatus(result) == PGRES_TUPLES_OK;
}

static bool is_copying(const PGresult *result)
{
    return PQresultStatus(result) == PGRES_COPY_IN || PQresultStatus(result) == PGRES_COPY_OUT;
}

static void refuse_copy(saver *s)
{
    saver_fail(s, "the saver does not support COPY: use INSERT or SELECT");
}

/* `result` may be NULL, which is a failure of the connection. */
static void check_result(saver *s, const PGresult *result)
{
    if (is_copying(result))
        refuse_copy(s);
    else if (PQresultStatus(result) == PGRES_EMPTY_QUERY)
        saver_fail(s, "a statement has only spaces or comments");
    else if (!has_succeeded(result))
        set_failure(s, failure_of(s, result), "%s",
                    result != NULL ? PQresultErrorMessage(result) : PQerrorMessage(s->options.db));
}

static long count_of(PGresult *result)
{
    return strtol(PQcmdTuples(result), NULL, 10);
}

static PGresult *run_alone(saver *s, const struct query *q)
{
    struct parameters p = {0};
    encode_parameters(s, q, &p);
    PGresult *result =
        PQexecParams(s->options.db, q->sql, q->count, p.types, p.values, p.lengths, p.is_binary, 0);
    free_parameters(q, &p);
    check_result(s, result);
    return result;
}

/* ---- The pipeline ---------------------------------------------------------------------------- */

static void forget_unnamed(struct database *d)
{
    free(d->unnamed.sql);
    d->unnamed.sql = NULL;
}

/* Forgets the statements that this command and later ones were to prepare. */
static void forget_named(struct database *d, int64_t command)
{
    while (d->named_count > 0 && d->named[d->named_count - 1].command >= command)
        free(d->named[--d->named_count].sql);
}

#ifdef LIBPQ_HAS_PIPELINING

/* Waits for all results.  Returns that of the first command that has failed, or else the last one. */
static PGresult *finish_pipeline(saver *s)
{
    struct database *d = s->database;
    PGconn *db = s->options.db;
    PGresult *last = NULL, *next;
    bool is_synced = PQpipelineSync(db);
    for (; is_synced && d->received < d->sent && (next = PQgetResult(db)) != NULL; d->received++) {
        if (!has_succeeded(next))
            forget_named(d, d->received);
        s->queued_rows += count_of(next);
        is_synced = !is_copying(next);
        bool has_failed = last != NULL && !has_succeeded(last);
        PQclear(has_failed ? next : last);
        last = has_failed ? last : next;
        PQclear(PQgetResult(db)); /* a NULL follows each command's result */
    }
    next = is_synced ? PQgetResult(db) : NULL;
    is_synced = PQresultStatus(next) == PGRES_PIPELINE_SYNC && PQexitPipelineMode(db);
    PQclear(next);
    if (!is_synced && !is_copying(last))
        set_failure(s, TEMPORARY, "the connection to PostgreSQL has failed: %s",
                    PQerrorMessage(db));
    check_result(s, last);
    d->received = d->sent;
    d->queued_bytes = 0;
    forget_unnamed(d);
    return last;
}

static bool is_prepared_for(const struct prepared *it, const struct query *q, const Oid *types)
{
    return it->sql != NULL && it->count == q->count && strcmp(it->sql, q->sql) == 0 &&
           memcmp(it->types, types, (size_t)q->count * sizeof *types) == 0;
}

/*
 * Returns the name of the prepared statement, or NULL.  Behind a pooler, a named one would stay in a
 * session that other clients get, so only the unnamed one is used, until the SQL changes.
 */
static const char *prepare_query(saver *s, const struct query *q, const Oid *types)
{
    struct database *d = s->database;
    struct prepared *it = &d->unnamed;
    for (int i = 0; s->in_save && i < d->named_count; i++)
        if (is_prepared_for(&d->named[i], q, types))
            return d->named[i].name;
    if (is_prepared_for(it, q, types))
        return it->name;
    forget_unnamed(d);
    if (s->in_save && d->is_direct && d->named_count < PREPARED_MAX) {
        it = &d->named[d->named_count++];
        d->has_table_locks = false;
        snprintf(it->name, sizeof it->name, "krc_%lld", (long long)d->sent);
    }
    it->sql = copy_of(q->sql);
    it->count = q->count;
    it->command = d->sent++;
    memcpy(it->types, types, (size_t)q->count * sizeof *types);
    return PQsendPrepare(s->options.db, it->name, q->sql, q->count, types) ? it->name : NULL;
}

/*
 * A server that waits for a lock reads nothing.  If the pipeline then fills its socket, tcp_user_timeout
 * breaks the connection.  So a large pipeline first waits for its statements to lock their tables.
 * Returns whether the pipeline can take the statement.
 */
static bool await_table_locks(saver *s, const struct query *q, const struct parameters *p)
{
    struct database *d = s->database;
    d->queued_bytes += MESSAGE_BYTES;
    for (int i = 0; i < q->count; i++)
        d->queued_bytes += (size_t)p->lengths[i];
    if (!s->in_save || d->has_table_locks || d->queued_bytes <= SOCKET_BYTES)
        return true;
    db_wait(s);
    d->has_table_locks = true;
    return s->failure == NO_FAILURE && PQenterPipelineMode(s->options.db);
}

/* Returns false if the statement has to run alone: `handle` may also use the connection itself. */
static bool send_in_pipeline(saver *s, const struct query *q)
{
    PGconn *db = s->options.db;
    struct parameters p;
    const char *name;
    if (s->options.save == NULL)
        return false;
    if (strncasecmp(q->sql + strspn(q->sql, " \t\n"), "COPY", 4) == 0)
        refuse_copy(s); /* the server would close the connection, which looks temporary */
    encode_parameters(s, q, &p);
    if (s->failure == NO_FAILURE && PQenterPipelineMode(db) &&
        (name = prepare_query(s, q, p.types)) != NULL && await_table_locks(s, q, &p) &&
        PQsendQueryPrepared(db, name, q->count, p.values, p.lengths, p.is_binary, 0))
        s->database->sent++;
    else
        set_failure(s, TEMPORARY, "%s", PQerrorMessage(db));
    free_parameters(q, &p);
    return true;
}

#else /* libpq is older than version 14 */
#define send_in_pipeline(s, q) false
#define finish_pipeline(s) NULL
#endif

static PGresult *last_result(saver *s)
{
    return s->database->received < s->database->sent ? finish_pipeline(s) : NULL;
}

void db_wait(saver *s)
{
    PQclear(last_result(s));
}

long db_run(saver *s, const struct query *q)
{
    const char *columns[SAVER_VALUES_MAX];
    PGresult *result = send_in_pipeline(s, q) ? last_result(s) : run_alone(s, q);
    int rows = q->each != NULL && s->failure == NO_FAILURE ? PQntuples(result) : 0;
    for (int row = 0; row < rows; row++) {
        for (int i = 0; i < PQnfields(result) && i < SAVER_VALUES_MAX; i++)
            columns[i] = PQgetisnull(result, row, i) ? NULL : PQgetvalue(result, row, i);
        q->each(s, columns, q->arg);
    }
    long count = count_of(result);
    PQclear(result);
    return count;
}

void db_queue(saver *s, const struct query *q)
{
    if (!send_in_pipeline(s, q))
        s->queued_rows += db_run(s, q);
}

/* A statement keeps the types of its values, so after ALTER TABLE it could refuse sound records. */
void db_expire_statements(saver *s)
{
    for (int i = 0; i < s->database->named_count; i++) {
        char sql[64];
        snprintf(sql, sizeof sql, "DEALLOCATE %s", s->database->named[i].name);
        db_queue(s, &(struct query){.sql = sql});
    }
    forget_named(s->database, 0);
    s->database->has_table_locks = false;
}

/*
 * Only a rollback gives each constraint its own mode back.  But PostgreSQL then checks the same rows
 * again after each later attempt, which makes the search for bad records quadratic.  The caller's
 * RELEASE ends the savepoint.
 */
void db_check_deferred_constraints(saver *s)
{
    if (s->database->may_defer_all) {
        db_queue(s, &(struct query){.sql = "SET CONSTRAINTS ALL IMMEDIATE"});
        db_queue(s, &(struct query){.sql = "SET CONSTRAINTS ALL DEFERRED"});
        return;
    }
    db_queue(s, &(struct query){.sql = "SAVEPOINT krc_check"});
    db_queue(s, &(struct query){.sql = "SET CONSTRAINTS ALL IMMEDIATE"});
    db_queue(s, &(struct query){.sql = "ROLLBACK TO krc_check"});
}

/* ---- The connection -------------------------------------------------------------------------- */

bool db_has_transaction(saver *s)
{
    return PQtransactionStatus(s->options.db) != PQTRANS_IDLE;
}

/* The roles come last, because they may not have the privilege to change the other settings. */
static void remember_settings(saver *s)
{
    PGresult *result = PQexec(
        s->options.db, "SELECT string_agg(format('SELECT set_config(%L, %L, false)', name, "
                       "current_setting(name)), ';' ORDER BY step) "
                       "FROM (SELECT name, 1 AS step FROM pg_settings WHERE source = 'session' AND "
                       "name !~ '^transaction_(isol|read|defer)' "
                       "UNION SELECT 'session_authorization', 2 FROM pg_stat_activity WHERE pid = "
                       "pg_backend_pid() AND usename <> session_user "
                       "UNION SELECT 'role', 3 WHERE current_user <> session_user) AS changed");
    if (PQntuples(result) == 1 && !PQgetisnull(result, 0, 0))
        s->database->settings = copy_of(PQgetvalue(result, 0, 0));
    PQclear(result);
}

/* libpq's messages quote a string that it cannot parse, and the parts that it has misread. */
static bool is_misread(const char *database)
{
    PQconninfoOption *options = PQconninfoParse(database, NULL);
    bool result = options == NULL && strpbrk(database, "=@") != NULL;
    for (const PQconninfoOption *o = options; o != NULL && o->keyword != NULL; o++)
        if (o->val != NULL && strstr("host port dbname", o->keyword) != NULL)
            result |= strchr(o->val, '@') != NULL;
    PQconninfoFree(options);
    return result;
}

static const char *connection_error(const saver *s)
{
    if (is_misread(s->options.database))
        return "the connection string is invalid: begin a URL with postgresql://, and write the "
               "special characters of its password as %XX; in a list of settings, put a password "
               "in single quotes";
    return PQerrorMessage(s->options.db);
}

void db_open(saver *s)
{
    /* The string in "dbname" overrides the keywords before it. */
    const char *const names[] = {"connect_timeout",
                                 "keepalives_idle",
                                 "keepalives_interval",
                                 "tcp_user_timeout",
                                 "client_encoding",
                                 "dbname",
                                 NULL};
    const char *const values[] = {"10", "10", "5", "30000", "UTF8", s->options.database, NULL};
    s->database = memset(resized(NULL, 1, sizeof *s->database), 0, sizeof *s->database);
    if (s->options.database == NULL)
        remember_settings(s);
    else if (PQstatus(s->options.db = PQconnectdbParams(names, values, true)) != CONNECTION_OK)
        set_failure(s, FINAL, "cannot connect to PostgreSQL: %s", connection_error(s));
}

/* Returns -1 after a failure. */
static long number_from(saver *s, const char *sql)
{
    PGresult *result = PQexec(s->options.db, sql);
    long number = PQntuples(result) == 1 ? strtol(PQgetvalue(result, 0, 0), NULL, 10) : -1;
    PQclear(result);
    return number;
}

/* A pooler invents the process id that it tells its client. */
void db_start_session(saver *s)
{
    if (s->database->has_lost_settings) {
        PGresult *result = PQexec(s->options.db, s->database->settings);
        check_result(s, result);
        s->database->has_lost_settings = !has_succeeded(result);
        PQclear(result);
    }
    s->database->is_direct =
        number_from(s, "SELECT pg_backend_pid()") == PQbackendPID(s->options.db);
    s->database->may_defer_all =
        number_from(
            s, "SELECT count(*) FROM pg_constraint WHERE condeferrable AND NOT condeferred") == 0;
}

/* After a failover, a connection may lead to a standby, which only a new connection fixes. */
void db_reset(saver *s)
{
    db_wait(s);
    if (db_has_transaction(s) && PQstatus(s->options.db) == CONNECTION_OK)
        PQclear(PQexec(s->options.db, "ROLLBACK"));
    PGresult *result = PQexec(s->options.db, "SHOW transaction_read_only");
    if (PQntuples(result) != 1 || strcmp(PQgetvalue(result, 0, 0), "off") != 0) {
        PQreset(s->options.db);
        forget_named(s->database, 0);
        s->database->has_lost_settings = s->database->settings != NULL;
        s->has_session = false;
    }
    PQclear(result);
}

void db_close(saver *s)
{
    s->failure = NO_FAILURE; /* so that the program gets its connection back without statements */
    db_expire_statements(s);
    db_wait(s);
    if (s->options.database != NULL)
        PQfinish(s->options.db);
    forget_unnamed(s->database);
    free(s->database->settings);
    free(s->database);
}

#endif

/* ==== records.c ==== */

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

/* ==== rows.c ==== */

/*
 * The tables krc_checkpoints and krc_losses, and the fence that stops a partition's former owner.
 */

/* Tables that exist need no privilege to create them. */
static void create_tables(saver *s)
{
    begin(s);
    saver_execute(s, BEFORE_CREATE, NULL);
    if (saver_execute(s, FIND_TABLE, SAVER_VALUES(saver_string("krc_checkpoints"))) == 0)
        saver_execute(s,
                      "CREATE TABLE IF NOT EXISTS krc_checkpoints (group_id TEXT NOT NULL, topic "
                      "TEXT NOT NULL, partition_id INTEGER NOT NULL, next_offset BIGINT NOT NULL, "
                      "checkpoint TEXT, token VARCHAR(32) NOT NULL DEFAULT '', format_version "
                      "INTEGER NOT NULL DEFAULT 1, PRIMARY KEY (group_id, topic, partition_id))",
                      NULL);
    if (saver_execute(s, FIND_TABLE, SAVER_VALUES(saver_string("krc_losses"))) == 0)
        saver_execute(s,
                      "CREATE TABLE IF NOT EXISTS krc_losses (id " SERIAL
                      " PRIMARY KEY, group_id TEXT NOT NULL, topic TEXT NOT NULL, partition_id "
                      "INTEGER NOT NULL, from_offset BIGINT NOT NULL, to_offset BIGINT, reason "
                      "TEXT NOT NULL, message TEXT NOT NULL, recorded_at " TIME
                      " NOT NULL DEFAULT CURRENT_TIMESTAMP)",
                      NULL);
    if (saver_execute(s, FIND_PRIVILEGE, NULL) == 0)
        write_log(s, KRC_LEVEL_WARNING,
                  "this role cannot insert into krc_losses, so the run will end if Kafka loses "
                  "records: grant INSERT on krc_losses");
}

void prepare_tables(saver *s)
{
    if (!s->has_tables)
        create_tables(s);
    if (s->options.prepare != NULL) {
        begin(s);
        s->options.prepare(s, s->options.arg);
    }
    commit(s);
    s->has_tables |= s->failure == NO_FAILURE;
}

struct row new_row(const char *topic, int32_t partition)
{
    struct row row = {.partition = partition};
    snprintf(row.topic, sizeof row.topic, "%s", topic);
    return row;
}

static void take_row(saver *s, const char *const *columns, void *unused)
{
    char *rest;
    struct row row = new_row(columns[0], (int32_t)strtol(columns[1], NULL, 10));
    row.at.next_offset = strtoll(columns[2], &rest, 10);
    snprintf(row.at.text, sizeof row.at.text, "%s", columns[3] != NULL ? columns[3] : "");
    snprintf(row.token, sizeof row.token, "%s", columns[4]);
    if (strcmp(columns[5], "1") != 0)
        set_failure(s, FINAL, "krc_checkpoints has the format %s: copy a newer saver.c",
                    columns[5]);
    if (rest == columns[2] || *rest != '\0' || row.at.next_offset < 0)
        set_failure(s, FINAL, "krc_checkpoints has the offset \"%s\": set it to 0 or more",
                    columns[2]);
    s->rows = resized(s->rows, s->row_count + 1, sizeof row);
    s->rows[s->row_count++] = row;
    (void)unused;
}

void read_rows(saver *s)
{
    s->row_count = 0;
    saver_query(s,
                "SELECT topic, partition_id, next_offset, checkpoint, token, format_version FROM "
                "krc_checkpoints WHERE group_id = $1",
                SAVER_VALUES(saver_string(s->group)), take_row, NULL);
}

/* The partition -1 stands for any. */
const struct row *find_row(const saver *s, const char *topic, int32_t partition)
{
    for (size_t i = 0; i < s->row_count; i++)
        if ((s->rows[i].partition == partition || partition < 0) &&
            strcmp(s->rows[i].topic, topic) == 0)
            return &s->rows[i];
    return NULL;
}

static bool is_same_checkpoint(const struct krc_checkpoint *a, const struct krc_checkpoint *b)
{
    return a->next_offset == b->next_offset && strcmp(a->text, b->text) == 0;
}

bool has_changed(const saver *s, const struct row *seen)
{
    const struct row *row = find_row(s, seen->topic, seen->partition);
    return row == NULL || !is_same_checkpoint(&row->at, &seen->at) ||
           strcmp(row->token, seen->token) != 0;
}

/* ---- The fence ------------------------------------------------------------------------------- */

#define VALUES_OF(row)                                                               \
    KEY_OF(row), saver_integer((row)->at.next_offset), saver_string((row)->at.text), \
        saver_string((row)->token)

/* Queues a write with a new token, on the condition that the row is as `seen`, or absent if that is NULL. */
static void write_row(saver *s, struct row *row, const struct row *seen)
{
    unsigned long long random[2] = {0};
    if (getentropy(random, sizeof random) != 0)
        saver_fail(s, "cannot get a random token");
    snprintf(row->token, sizeof row->token, "%016llx%016llx", random[0], random[1]);
    if (seen == NULL)
        queue_statement(
            s,
            "INSERT INTO krc_checkpoints (group_id, topic, partition_id, next_offset, checkpoint, "
            "token) VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT DO NOTHING",
            SAVER_VALUES(VALUES_OF(row)));
    else
        queue_statement(s,
                        "UPDATE krc_checkpoints SET next_offset = $4, checkpoint = $5, token "
                        "= $6 WHERE group_id = $1 AND topic = $2 AND partition_id = $3 AND "
                        "next_offset = $7 AND token = $8",
                        SAVER_VALUES(VALUES_OF(row), saver_integer(seen->at.next_offset),
                                     saver_string(seen->token)));
}

/* Commits these rows, unless one of them differs from its entry in `seen`.  NULL: they are new. */
static void commit_rows(saver *s, struct row *rows, const struct row *seen, size_t count)
{
    begin(s);
    queue_statement(s, BEFORE_UPDATE, NULL);
    s->queued_rows = 0; /* the handler's statements have all been waited for */
    for (size_t i = 0; i < count; i++)
        write_row(s, &rows[i], seen != NULL ? &seen[i] : NULL);
    db_wait(s);
    if ((size_t)s->queued_rows != count)
        set_failure(s, TEMPORARY, "somebody else has moved the checkpoint");
    for (size_t i = 0; i < count && s->options.moved != NULL && s->failure == NO_FAILURE; i++)
        s->options.moved(s, rows[i].topic, rows[i].partition, &rows[i].at, s->options.arg);
    commit(s);
}

/*
 * The first member inserts the rows of all partitions, so any later partition is new, and starts at 0.
 * A second consumer finds the starts, because a member can only look at its own partitions.
 */
void insert_rows(saver *s, const char *topic, const struct krc_committed_query *partitions,
                 size_t count)
{
    int64_t start = find_row(s, topic, -1) != NULL ? 0 : s->has_cluster ? KRC_STORED : KRC_EARLIEST;
    struct row *rows = resized(NULL, count, sizeof *rows);
    size_t missing = 0;
    krc *scout = NULL;
    (void)KAFKA(krc_open, &scout, s->options.config);
    for (size_t i = 0; i < count; i++) {
        if (find_row(s, topic, partitions[i].partition) != NULL)
            continue;
        struct row *row = &rows[missing++];
        *row = new_row(topic, partitions[i].partition);
        (void)KAFKA(krc_assign, scout, topic, row->partition, start, KRC_NO_END);
        (void)KAFKA(krc_checkpoint, scout, topic, row->partition, &row->at);
    }
    krc_close(scout);
    commit_rows(s, rows, NULL, missing);
    free(rows);
    read_rows(s);
}

/* Ends the transaction.  With `all`, it also moves the rows of partitions that have only passed
 * markers and aborted records. */
void commit_positions(saver *s, bool all)
{
    struct row *rows = resized(NULL, s->share_count, sizeof *rows);
    struct row *seen = resized(NULL, s->share_count, sizeof *seen);
    size_t count = 0;
    FOR_EACH_SHARE (s) {
        if (share->state != UNSAVED && !(all && share->state == PLACED))
            continue;
        struct row *next = &rows[count];
        *next = share->seen;
        (void)KAFKA(krc_checkpoint, s->member, next->topic, next->partition, &next->at);
        if (share->state == PLACED && is_same_checkpoint(&next->at, &share->seen.at))
            continue;
        share->state = UNSAVED;
        seen[count++] = share->seen;
    }
    if (count > 0)
        commit_rows(s, rows, seen, count);
    const struct row *written = rows;
    FOR_EACH_SHARE (s) {
        if (share->state == UNSAVED && s->failure == NO_FAILURE)
            *share = (struct share){*written++, .state = PLACED, .is_revoked = share->is_revoked};
    }
    free(rows);
    free(seen);
}

/* ---- Losses ---------------------------------------------------------------------------------- */

/* A negative `to` is unknown. */
static void insert_loss(saver *s, const struct krc_event *e, const char *reason, int64_t from,
                        int64_t to)
{
    saver_execute(s,
                  "INSERT INTO krc_losses (group_id, topic, partition_id, from_offset, to_offset, "
                  "reason, message) VALUES ($1, $2, $3, $4, $5, $6, $7)",
                  SAVER_VALUES(KEY_OF(e), saver_integer(from),
                               to < 0 ? saver_string(NULL) : saver_integer(to),
                               saver_string(reason), saver_string(e->message)));
}

void record_loss(saver *s, const struct krc_event *e)
{
    if (e->type == KRC_EVENT_TRUNCATED)
        insert_loss(s, e, "truncated", e->to, -1);
    else if (e->type == KRC_EVENT_RECREATED)
        insert_loss(s, e, "recreated", e->from, -1);
    else if (e->type != KRC_EVENT_INCOMPLETE && e->from < e->to)
        insert_loss(s, e, e->type == KRC_EVENT_RESET ? "deleted" : krc_event_name(e->type), e->from,
                    e->to);
    if (e->type == KRC_EVENT_RECREATED && e->to > 0)
        insert_loss(s, e, "deleted", 0, e->to);
    if (s->options.lost != NULL)
        s->options.lost(s, e, s->options.arg);
    s->is_incomplete = true;
}

/* ==== sqlite.c ==== */

/*
 * Runs statements in SQLite, and keeps the most recent ones prepared.
 */

#ifdef SAVER_SQLITE

enum { PREPARED_MAX = 64, BUSY_TIMEOUT_MS = 5000 };

struct prepared {
    char *sql;
    sqlite3_stmt *statement;
    /* The number of each parameter's value: for SQLite, $2 is only a name, which may come first. */
    int *numbers;
};

struct database {
    struct prepared idle[PREPARED_MAX]; /* the one that was used last is at the end */
    int idle_count;
};

static void fail_with_code(saver *s, int rc)
{
    const char *message = sqlite3_errmsg(s->options.db);
    int code = rc & 0xff;
    bool is_bad = code == SQLITE_CONSTRAINT || code == SQLITE_MISMATCH || code == SQLITE_TOOBIG ||
                  strcmp(message, "malformed JSON") == 0; /* it has no code of its own */
    /* These may roll the transaction back, which is not the handler's fault. */
    bool is_of_system = code == SQLITE_FULL || code == SQLITE_IOERR || code == SQLITE_NOMEM;
    set_failure(s,
                code == SQLITE_BUSY ? TEMPORARY
                : is_of_system      ? FINAL
                : is_bad            ? REFUSED_RECORD
                                    : BAD_STATEMENT,
                "%s", message);
}

static struct prepared prepare_query(saver *s, const char *sql)
{
    struct prepared it = {.sql = copy_of(sql)};
    const char *rest;
    int rc = sqlite3_prepare_v2(s->options.db, sql, -1, &it.statement, &rest);
    if (rc != SQLITE_OK)
        fail_with_code(s, rc);
    else if (it.statement == NULL || rest[strspn(rest, "; \t\n")] != '\0')
        set_failure(s, FINAL, "pass one statement at a time: %s", sql);
    int count = sqlite3_bind_parameter_count(it.statement);
    it.numbers = resized(NULL, (size_t)count, sizeof *it.numbers);
    for (int i = 0; i < count; i++) {
        const char *name = sqlite3_bind_parameter_name(it.statement, i + 1);
        it.numbers[i] = name != NULL ? (int)strtol(name + 1, NULL, 10) : i + 1;
    }
    return it;
}

static void free_prepared(struct prepared it)
{
    sqlite3_finalize(it.statement);
    free(it.sql);
    free(it.numbers);
}

static struct prepared remove_idle(struct database *d, int i)
{
    struct prepared it = d->idle[i];
    memmove(&d->idle[i], &d->idle[i + 1], (size_t)(--d->idle_count - i) * sizeof it);
    return it;
}

/* A statement leaves the cache while it runs, so that a row's callback may run any other. */
static struct prepared take_prepared(saver *s, const char *sql)
{
    for (int i = s->database->idle_count - 1; i >= 0; i--)
        if (strcmp(s->database->idle[i].sql, sql) == 0)
            return remove_idle(s->database, i);
    return prepare_query(s, sql);
}

static void keep_prepared(struct database *d, struct prepared it)
{
    sqlite3_reset(it.statement);
    if (d->idle_count == PREPARED_MAX)
        free_prepared(remove_idle(d, 0));
    d->idle[d->idle_count++] = it;
}

static int bind_value(sqlite3_stmt *statement, int index, const struct query *q, int number)
{
    if (number < 1 || number > q->count)
        return sqlite3_bind_null(statement, 0); /* it fails with SQLITE_RANGE */
    const struct saver_value *v = &q->values[number - 1];
    if (v->type == SAVER_INTEGER)
        return sqlite3_bind_int64(statement, index, v->integer);
    if (v->type == SAVER_BLOB)
        return sqlite3_bind_blob64(statement, index, v->bytes.data, v->bytes.len, SQLITE_STATIC);
    return sqlite3_bind_text64(statement, index, (const char *)v->bytes.data, v->bytes.len,
                               SQLITE_STATIC, SQLITE_UTF8);
}

long db_run(saver *s, const struct query *q)
{
    const char *columns[SAVER_VALUES_MAX];
    struct prepared it = take_prepared(s, q->sql);
    long count = 0;
    int rc = SQLITE_OK;
    if (s->failure != NO_FAILURE) {
        free_prepared(it);
        return 0;
    }
    for (int i = 0; rc == SQLITE_OK && i < sqlite3_bind_parameter_count(it.statement); i++)
        rc = bind_value(it.statement, i + 1, q, it.numbers[i]);
    for (; (rc == SQLITE_OK || rc == SQLITE_ROW) && (rc = sqlite3_step(it.statement)) == SQLITE_ROW;
         count++) {
        for (int i = 0; i < sqlite3_column_count(it.statement) && i < SAVER_VALUES_MAX; i++)
            columns[i] = (const char *)sqlite3_column_text(it.statement, i);
        if (q->each != NULL)
            q->each(s, columns, q->arg);
    }
    if (rc != SQLITE_DONE)
        fail_with_code(s, rc);
    keep_prepared(s->database, it);
    return sqlite3_column_count(it.statement) > 0 ? count : sqlite3_changes(s->options.db);
}

void db_queue(saver *s, const struct query *q)
{
    s->queued_rows += db_run(s, q);
}

void db_wait(saver *s)
{
    (void)s; /* each statement has run at once */
}

void db_expire_statements(saver *s)
{
    (void)s; /* SQLite prepares a statement again if the schema has changed */
}

void db_check_deferred_constraints(saver *s)
{
    int is_violated = 0, unused;
    sqlite3_db_status(s->options.db, SQLITE_DBSTATUS_DEFERRED_FKS, &is_violated, &unused, false);
    if (is_violated)
        set_failure(s, REFUSED_RECORD, "FOREIGN KEY constraint failed");
}

bool db_has_transaction(saver *s)
{
    return !sqlite3_get_autocommit(s->options.db);
}

void db_open(saver *s)
{
    const char *path = s->options.database;
    int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
    s->database = resized(NULL, 1, sizeof *s->database);
    s->database->idle_count = 0;
    if (path != NULL && path[0] == '\0') /* SQLite would open a temporary database */
        saver_fail(s, "the path of the database is empty");
    else if (path != NULL && sqlite3_open_v2(path, &s->options.db, flags, NULL) != SQLITE_OK)
        set_failure(s, FINAL, "cannot open \"%s\": %s", path, sqlite3_errmsg(s->options.db));
}

void db_start_session(saver *s)
{
    if (s->options.database != NULL)
        sqlite3_busy_timeout(s->options.db, BUSY_TIMEOUT_MS);
}

void db_reset(saver *s)
{
    if (db_has_transaction(s))
        sqlite3_exec(s->options.db, "ROLLBACK", NULL, NULL, NULL); /* or the next BEGIN fails */
}

void db_close(saver *s)
{
    for (int i = 0; i < s->database->idle_count; i++)
        free_prepared(s->database->idle[i]);
    if (s->options.database != NULL)
        sqlite3_close(s->options.db);
    free(s->database);
}

#endif

/* ==== statements.c ==== */

/*
 * Statements and transactions, for either database.
 */

static void check_transaction(saver *s)
{
    if (s->in_transaction && !db_has_transaction(s))
        saver_fail(
            s, "the handler has ended the transaction, so whatever it has committed will repeat");
}

/* Counts the values, and returns whether the statement is to run. */
static bool accept_query(saver *s, struct query *q)
{
    while (q->values != NULL && q->values[q->count].type != SAVER_END)
        q->count++;
    if (q->count > SAVER_VALUES_MAX)
        saver_fail(s, "a statement has too many values: raise SAVER_VALUES_MAX");
    check_transaction(s);
    s->statement_count++;
    return s->failure == NO_FAILURE && q->sql[0] != '\0';
}

long saver_query(saver *s, const char *sql, const struct saver_value *values, saver_row_fn *each,
                 void *arg)
{
    struct query query = {sql, values, .each = each, .arg = arg};
    long count = accept_query(s, &query) ? db_run(s, &query) : 0;
    return s->failure == NO_FAILURE ? count : -1;
}

void queue_statement(saver *s, const char *sql, const struct saver_value *values)
{
    struct query query = {sql, .values = values};
    if (accept_query(s, &query))
        db_queue(s, &query);
}

long saver_execute(saver *s, const char *sql, const struct saver_value *values)
{
    if (!s->in_save)
        return saver_query(s, sql, values, NULL, NULL);
    queue_statement(s, sql, values);
    return SAVER_QUEUED;
}

void begin(saver *s)
{
    if (!s->in_transaction)
        queue_statement(s, BEGIN, NULL);
    s->in_transaction = true;
}

void begin_again(saver *s)
{
    saver_execute(s, "ROLLBACK", NULL);
    s->in_transaction = false;
    begin(s);
}

void commit(saver *s)
{
    if (s->in_transaction)
        saver_execute(s, "COMMIT", NULL);
    s->in_transaction = false;
}

/* ==== support.c ==== */

/*
 * The clock, memory, the log, and the first failure of a round.
 */

int64_t monotonic_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Without memory the program ends, which is as safe as any other crash. */
void *resized(void *array, size_t count, size_t size)
{
    void *larger = realloc(array, count * size + 1);
    if (larger == NULL) {
        fputs("out of memory\n", stderr);
        exit(1);
    }
    return larger;
}

char *copy_of(const char *text)
{
    size_t size = strlen(text) + 1;
    return memcpy(resized(NULL, size, 1), text, size);
}

const char *property(const saver *s, const char *name, const char *otherwise)
{
    const char *value = krc_config_get(s->options.config, name);
    return value != NULL && value[0] != '\0' ? value : otherwise;
}

/* Returns the length of the UTF-8 character at `c`, or 0 if it is invalid or a control character. */
static size_t printable_length(const unsigned char *c)
{
    static const uint32_t lowest[] = {[2] = 0xa0, 0x800, 0x10000};
    if (c[0] < 0xc0 || c[0] > 0xf4)
        return c[0] >= ' ' && c[0] <= '~';
    size_t len = c[0] < 0xe0 ? 2 : c[0] < 0xf0 ? 3 : 4, i = 1;
    uint32_t code = c[0] & (0x7fU >> len);
    for (; i < len && (c[i] & 0xc0) == 0x80; i++)
        code = code << 6 | (c[i] & 0x3fU);
    bool is_surrogate = code >= 0xd800 && code <= 0xdfff;
    return i == len && code >= lowest[len] && code <= 0x10ffff && !is_surrogate ? len : 0;
}

/* Quotes a short flag's value for a suggested command.  A value that a message cannot show exactly
 * becomes <...>, which a shell refuses to run. */
struct shell_text shell_argument(const char *flag, const char *value)
{
    struct shell_text out = {""};
    append_text(out.text, sizeof out.text, "%s%s'", flag, *value == '-' ? "" : " ");
    for (size_t len; *value != '\0'; value += len) {
        len = printable_length((const unsigned char *)value);
        if (len == 0 ||
            strlen(out.text) + 6 > sizeof out.text) { /* an escape, a quote and the NUL */
            snprintf(out.text, sizeof out.text, "%s <...>", flag);
            return out;
        }
        append_text(out.text, sizeof out.text, *value == '\'' ? "'\\''" : "%.*s", (int)len, value);
    }
    append_text(out.text, sizeof out.text, "'");
    return out;
}

/* A message may quote a bad record, and must still be fit for a log and for a column of text. */
KRC_PRINTF(3, 0) static void format_line(char *line, size_t size, const char *format, va_list args)
{
    vsnprintf(line, size, format, args);
    line[strcspn(line, "\n")] = '\0';
    for (size_t len; *line != '\0'; line += len)
        if ((len = printable_length((const unsigned char *)line)) == 0)
            *line = '?';
}

void append_text(char *text, size_t size, const char *format, ...)
{
    size_t len = strlen(text);
    va_list args;
    va_start(args, format);
    format_line(text + len, size - len, format, args);
    va_end(args);
}

void write_log(saver *s, enum krc_level level, const char *format, ...)
{
    char line[sizeof s->why];
    void *arg;
    va_list args;
    va_start(args, format);
    format_line(line, sizeof line, format, args);
    va_end(args);
    krc_log_fn *log = krc_config_get_log(s->options.config, &arg);
    if (s->options.save != NULL && log != NULL)
        log(arg, level, line);
    else
        fprintf(stderr, "%s\n", line);
}

void set_failure(saver *s, enum failure failure, const char *format, ...)
{
    if (s->failure != NO_FAILURE)
        return;
    va_list args;
    va_start(args, format);
    /* The rest of `why` is for the record's place, and for advice. */
    format_line(s->why, sizeof s->error.message, format, args);
    va_end(args);
    s->failure = failure;
}

void saver_fail(saver *s, const char *why)
{
    set_failure(s, FINAL, "%s", why);
}

void saver_retry(saver *s, const char *why)
{
    s->must_shrink |= s->failure == NO_FAILURE; /* the records before this one may succeed */
    set_failure(s, TEMPORARY, "%s", why);
}

/* A partition is not found if the group has just taken it away. */
bool check_kafka(saver *s, int rc)
{
    bool may_pass = s->has_cluster &&
                    (rc == KRC_E_NOT_FOUND || krc_error_level(&s->error) == KRC_LEVEL_WARNING);
    if (rc < 0)
        set_failure(s, may_pass ? TEMPORARY : FINAL, "%s: %s", krc_code_name(rc), s->error.message);
    return rc >= 0;
}
