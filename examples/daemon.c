/*
 * A daemon with its own epoll loop.  It saves each record of a topic exactly once in its SQLite
 * database, and continues after locks, a full disk and other errors.  A record that the table
 * "records" refuses is set aside in the table "bad_records".
 *
 *     daemon DATABASE PROPERTIES-FILE TOPIC
 *
 * SIGHUP reads the properties again.  SIGTERM and SIGINT stop it.  docs/consume/service-c.md explains it.
 */
#include <err.h>
#include <errno.h>
#include <krc.h>
#include <signal.h>
#include <sqlite3.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

enum {
    RECORDS_MAX = 500,    /* a transaction takes batches until it has this many records */
    LOCK_WAIT_MS = 50,    /* the whole loop stands still while SQLite waits for a lock */
    RETRY_MS = 500,       /* the pause after the database has failed */
    PAUSE_MAX_MS = 30000, /* after failures that cost traffic, the pause doubles up to this */
    TRIAL_MS = 5000,      /* the longest that a reload waits for the cluster */
    RESTART_MS = 10000,   /* the pause before a partition that has failed is read again */
};

struct daemon {
    const char *properties, *topic;
    int epoll, signals;
    sqlite3 *db;
    sqlite3_stmt *insert, *set_aside;
    krc *consumer;
    krc_batch *queue[RECORDS_MAX]; /* the batches that are not saved yet */
    int queued;
    bool must_save, must_reload, must_stop;
    int64_t retry_at, restart_at; /* 0: not planned */
    int pause_ms;
    int64_t written_bytes; /* of the values in the last transaction, unless it has committed */
    int status;
};

static int64_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Receives all events, and all errors of krc_poll.  The levels are those of syslog. */
static void log_line(void *arg, enum krc_level level, const char *line)
{
    (void)arg;
    if (level <= KRC_LEVEL_INFO)
        warnx("%s", line);
}

/* Receives the lines that the property "trace" selects. */
static void trace_line(void *arg, const char *line)
{
    log_line(arg, KRC_LEVEL_INFO, line);
}

static void give_up(struct daemon *d)
{
    d->must_stop = true;
    d->status = 1;
}

static void lengthen_pause(struct daemon *d)
{
    d->pause_ms = 2 * d->pause_ms < PAUSE_MAX_MS ? 2 * d->pause_ms : PAUSE_MAX_MS;
}

static void watch(const struct daemon *d, int fd)
{
    if (epoll_ctl(d->epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLIN}) != 0)
        err(1, "epoll_ctl");
}

/* ---- Saving ---------------------------------------------------------------------------------- */

static bool succeeds(const struct daemon *d, int rc, const char *statement)
{
    if (rc != SQLITE_OK)
        warnx("%s has failed: %s", statement, sqlite3_errmsg(d->db));
    return rc == SQLITE_OK;
}

static bool run(const struct daemon *d, const char *statement)
{
    return succeeds(d, sqlite3_exec(d->db, statement, NULL, NULL, NULL), statement);
}

static bool compile(const struct daemon *d, sqlite3_stmt **statement, const char *sql)
{
    return *statement != NULL ||
           succeeds(d, sqlite3_prepare_v2(d->db, sql, -1, statement, NULL), sql);
}

/* Even preparing a statement fails while the database is locked, so it is retried like any other. */
static bool prepare(struct daemon *d)
{
    return d->insert != NULL ||
           (run(d, "CREATE TABLE IF NOT EXISTS records (topic, partition, offset, value)") &&
            run(d,
                "CREATE TABLE IF NOT EXISTS bad_records (topic, partition, offset, value, why)") &&
            run(d, "CREATE INDEX IF NOT EXISTS bad_offsets ON bad_records (offset)") &&
            compile(d, &d->set_aside, "INSERT INTO bad_records VALUES (?1, ?2, ?3, ?4, ?5)") &&
            compile(d, &d->insert,
                    "INSERT INTO records SELECT ?1, ?2, ?3, ?4 WHERE NOT EXISTS (SELECT 1 FROM "
                    "bad_records WHERE (topic, partition, offset, value) IS (?1, ?2, ?3, ?4))"));
}

static int insert_row(sqlite3_stmt *insert, const struct krc_batch_info *info,
                      const struct krc_record *record)
{
    sqlite3_bind_text(insert, 1, info->topic, -1, SQLITE_STATIC);
    sqlite3_bind_int(insert, 2, info->partition);
    sqlite3_bind_int64(insert, 3, record->offset);
    int rc = sqlite3_bind_blob64(insert, 4, record->value.data, record->value.len, SQLITE_STATIC);
    if (rc != SQLITE_OK)
        return rc;
    sqlite3_step(insert);
    return sqlite3_reset(insert); /* it returns the error of the step */
}

/*
 * A record that breaks a constraint would fail again after each rollback, so it is set aside, and is
 * then finished like any other.  If the constraint has rolled back the whole transaction, its row in
 * bad_records is committed by itself, and makes the next attempt leave the record out.
 */
static bool save_record(struct daemon *d, const struct krc_batch_info *info,
                        const struct krc_record *record)
{
    int rc = insert_row(d->insert, info, record);
    d->written_bytes += (int64_t)record->value.len;
    if (rc == SQLITE_CONSTRAINT || rc == SQLITE_MISMATCH) {
        warnx("%s-%d: setting offset %lld aside in bad_records: %s", info->topic,
              (int)info->partition, (long long)record->offset, sqlite3_errmsg(d->db));
        sqlite3_bind_text(d->set_aside, 5, sqlite3_mprintf("%s", sqlite3_errmsg(d->db)), -1,
                          sqlite3_free);
        rc = insert_row(d->set_aside, info, record);
        if (rc == SQLITE_OK && sqlite3_get_autocommit(d->db))
            d->pause_ms = RETRY_MS / 2; /* the next attempt will get further */
    }
    return succeeds(d, rc, "INSERT") && !sqlite3_get_autocommit(d->db);
}

static bool insert_batch(struct daemon *d, krc_batch *batch)
{
    struct krc_batch_info info;
    bool is_saved = true;
    krc_batch_info(batch, &info);
    for (struct krc_record record; is_saved && krc_next(batch, &record) == 1;)
        is_saved = save_record(d, &info, &record);
    return is_saved;
}

static bool commit_offsets(struct daemon *d)
{
    krc_error error;
    while (d->queued > 0)
        krc_done(d->queue[--d->queued]);
    if (krc_commit(d->consumer, &error) >= 0)
        return true;
    warnx("%s", error.message);
    if (krc_error_level(&error) == KRC_LEVEL_FATAL) /* another process has moved the offsets */
        give_up(d);
    return false;
}

/* Afterwards krc delivers again all records that the database has not committed. */
static void roll_back(struct daemon *d)
{
    krc_error error;
    while (d->queued > 0)
        krc_release(d->queue[--d->queued]);
    if (!sqlite3_get_autocommit(d->db)) /* after some errors, SQLite has rolled back already */
        run(d, "ROLLBACK");
    if (krc_rollback(d->consumer, &error) < 0) {
        warnx("%s", error.message);
        give_up(d);
    }
    d->restart_at = 0;
}

/*
 * Each rollback makes krc fetch its records again.  So after one, a row of their size is written and
 * rolled back until the disk takes it.
 */
static bool has_room(struct daemon *d)
{
    char sql[100];
    if (d->written_bytes == 0)
        return true;
    sqlite3_snprintf(sizeof sql, sql,
                     "INSERT INTO bad_records (value) VALUES (zeroblob(min(%lld, 1e8)))",
                     (long long)d->written_bytes);
    if (!run(d, "BEGIN IMMEDIATE"))
        return false;
    int rc = sqlite3_exec(d->db, sql, NULL, NULL, NULL);
    if (rc == SQLITE_OK)
        rc = sqlite3_db_cacheflush(d->db) & 0xff;
    if (!sqlite3_get_autocommit(d->db))
        run(d, "ROLLBACK");
    if (rc == SQLITE_FULL || rc == SQLITE_IOERR) {
        warnx("waiting for the disk: %s", sqlite3_errstr(rc));
        lengthen_pause(d);
        return false;
    }
    d->written_bytes = 0;
    return true;
}

/* Writes the queued records and their offsets in one transaction. */
static bool save(struct daemon *d)
{
    if (!prepare(d) || !has_room(d) || !run(d, "BEGIN IMMEDIATE"))
        return false; /* the batches stay in the queue */
    bool is_saved = true;
    for (int i = 0; is_saved && i < d->queued; i++)
        is_saved = insert_batch(d, d->queue[i]);
    is_saved = is_saved && commit_offsets(d) && run(d, "COMMIT");
    if (is_saved) {
        d->written_bytes = 0;
        d->pause_ms = RETRY_MS;
    } else {
        roll_back(d);
        lengthen_pause(d);
    }
    d->must_save = !is_saved;
    return is_saved;
}

/* ---- Reading --------------------------------------------------------------------------------- */

/* A start, a loss or a transaction's marker moves an offset without a batch, and is saved, too. */
static void read_events(struct daemon *d)
{
    for (struct krc_event event; krc_event_next(d->consumer, &event) == 1;) {
        d->must_save |= event.type != KRC_EVENT_NOTE;
        if (krc_event_level(&event) <= KRC_LEVEL_ERROR && d->status == 0)
            d->status = 3; /* records are missing */
    }
}

/* A device without a battery starts in 1970, and its clock is set later.  A new consumer tries again. */
static void wait_for_clock(struct daemon *d)
{
    krc_close(d->consumer);
    d->consumer = NULL;
    d->queued = 0;
    d->must_save = false;
    d->must_reload = true;
    d->restart_at = 0;
    lengthen_pause(d);
    d->retry_at = now_ms() + d->pause_ms;
}

/* After a warning, such as for a locked database, krc tries again by itself. */
static void handle_poll_error(struct daemon *d)
{
    const krc_error *error = krc_last_error(d->consumer);
    enum krc_level level = krc_error_level(error);
    if (level == KRC_LEVEL_FATAL && strstr(error->message, "certificate is not valid yet") != NULL)
        wait_for_clock(d);
    else if (level == KRC_LEVEL_FATAL)
        give_up(d);
    else if (level == KRC_LEVEL_ERROR && d->restart_at == 0)
        d->restart_at = now_ms() + RESTART_MS;
}

static int count_records(const krc_batch *batch)
{
    struct krc_batch_info info;
    krc_batch_info(batch, &info);
    return info.records;
}

/* With a full queue, krc_poll_events serves the connections and delivers nothing. */
static void fill_queue(struct daemon *d)
{
    int records = 0;
    for (int i = 0; i < d->queued; i++)
        records += count_records(d->queue[i]);
    int rc = records < RECORDS_MAX ? 1 : krc_poll_events(d->consumer);
    while (rc == 1 && records < RECORDS_MAX) {
        read_events(d); /* an unread loss would make the poll fail */
        if ((rc = krc_poll(d->consumer, 0, &d->queue[d->queued])) == 1)
            records += count_records(d->queue[d->queued++]);
    }
    d->must_save |= d->queued > 0;
    read_events(d);
    if (rc < 0)
        handle_poll_error(d);
}

/* ---- Starting and reloading ------------------------------------------------------------------ */

/* krc_open does not connect, so only a request shows a wrong address or password. */
static int try_cluster(krc *consumer, const char *topic, krc_error *error)
{
    int usual_ms = krc_swap_timeout(consumer, TRIAL_MS);
    int rc = krc_load_topics(consumer, &topic, 1, error);
    krc_swap_timeout(consumer, usual_ms);
    return rc == KRC_E_NOT_FOUND ? KRC_OK : rc; /* the topic may be created later */
}

static int open_consumer(const struct daemon *d, krc **consumer, krc_error *error)
{
    krc_config *config = krc_config_new();
    if (config == NULL)
        errx(1, "out of memory");
    krc_config_set_log(config, log_line, NULL);
    krc_config_set_trace(config, trace_line, NULL);
    int rc = krc_config_load(config, d->properties, NULL, NULL, error);
    if (rc >= 0)
        rc = krc_open(consumer, config, error);
    if (rc >= 0)
        rc = krc_store_sqlite_attach(*consumer, d->db, error);
    if (rc >= 0 && d->consumer != NULL)
        rc = try_cluster(*consumer, d->topic, error);
    if (rc >= 0)
        rc = krc_subscribe(*consumer, d->topic, KRC_STORED, KRC_NO_END, error);
    krc_config_free(config);
    return rc;
}

/* The old consumer continues if the new properties do not work.  Returns false to be called again. */
static bool reload(struct daemon *d)
{
    krc *consumer = NULL;
    krc_error error;
    int unused_ms, rc = open_consumer(d, &consumer, &error);
    d->must_reload = rc == KRC_E_BUSY || rc == KRC_E_NO_SPACE;
    if (rc < 0) {
        warnx("cannot %s%s: %s", d->consumer == NULL ? "start" : "reload",
              d->must_reload ? " yet" : "", error.message);
        krc_close(consumer);
        if (d->consumer == NULL && !d->must_reload)
            give_up(d);
        return !d->must_reload;
    }
    krc_close(d->consumer); /* that also removes its descriptor from epoll */
    d->consumer = consumer;
    watch(d, krc_descriptor(consumer, &unused_ms));
    warnx("reading %s with %s", d->topic, d->properties);
    return true;
}

/* ---- The loop -------------------------------------------------------------------------------- */

static void use_database(struct daemon *d)
{
    if (d->restart_at != 0 && now_ms() >= d->restart_at)
        roll_back(d);
    if (now_ms() < d->retry_at)
        return;
    bool has_worked = (!d->must_save || save(d)) && (!d->must_reload || reload(d));
    d->retry_at = has_worked ? 0 : now_ms() + d->pause_ms;
}

static int shorten(int timeout_ms, int64_t deadline)
{
    int64_t left_ms = deadline - now_ms();
    if (deadline == 0 || (timeout_ms >= 0 && timeout_ms <= left_ms))
        return timeout_ms;
    return left_ms > 0 ? (int)left_ms : 0;
}

static void wait_for_work(struct daemon *d)
{
    struct epoll_event ready;
    int timeout_ms = -1;
    if (d->consumer != NULL)
        krc_descriptor(d->consumer, &timeout_ms);
    if (d->must_stop || (d->must_save && d->retry_at == 0))
        timeout_ms = 0;
    timeout_ms = shorten(shorten(timeout_ms, d->retry_at), d->restart_at);
    if (epoll_wait(d->epoll, &ready, 1, timeout_ms) < 0 && errno != EINTR)
        err(1, "epoll_wait");
    for (struct signalfd_siginfo info; read(d->signals, &info, sizeof info) > 0;) {
        d->must_reload |= info.ssi_signo == SIGHUP;
        d->must_stop |= info.ssi_signo != SIGHUP;
        d->retry_at = 0;
    }
}

static void open_loop(struct daemon *d)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGHUP);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    signal(SIGXFSZ, SIG_IGN); /* a limit on the size of files is then an error, like a full disk */
    d->signals = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    d->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (d->signals < 0 || d->epoll < 0)
        err(1, "cannot create the event loop");
    watch(d, d->signals);
}

int main(int argc, char **argv)
{
    if (argc != 4)
        errx(2, "usage: daemon DATABASE PROPERTIES-FILE TOPIC");
    struct daemon d = {
        .properties = argv[2], .topic = argv[3], .must_reload = true, .pause_ms = RETRY_MS};
    open_loop(&d);
    if (sqlite3_open(argv[1], &d.db) != SQLITE_OK)
        errx(1, "cannot open %s: %s", argv[1], sqlite3_errmsg(d.db));
    sqlite3_busy_timeout(d.db, LOCK_WAIT_MS);
    while (!d.must_stop) {
        use_database(&d);
        if (d.consumer != NULL)
            fill_queue(&d);
        wait_for_work(&d);
    }
    sqlite3_busy_timeout(d.db, RETRY_MS);
    if (d.status != 1 && d.must_save && !save(&d))
        warnx("the next run will read the unsaved records again");
    krc_close(d.consumer); /* before the database */
    sqlite3_finalize(d.insert);
    sqlite3_finalize(d.set_aside);
    sqlite3_close(d.db);
    return d.status;
}
