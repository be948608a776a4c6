/*
 * How the members of a group count each record exactly once, in any SQL database.  The group only
 * assigns the partitions.  Each partition's checkpoint is in a row, beside its count:
 *
 *     on assignment    read the row, or insert the start; seek to its checkpoint
 *     after each poll  BEGIN; record losses; UPDATE the row if it is as this member saw it; COMMIT
 *     on any doubt     ROLLBACK; read the rows again; seek to them
 *
 * The conditional UPDATE stops a former owner that is still running.  It compares a random token, too,
 * because offsets recur in a recreated topic.
 */
#ifndef EXAMPLES_TOTALS_H
#define EXAMPLES_TOTALS_H

#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "service.h"

enum { IN_DOUBT = KRC_E_BUSY, RETRY_SECONDS = 60 };

struct row {
    struct krc_checkpoint checkpoint;
    long long token;
};

/*
 * The program defines this function.  It runs a statement with `count` values for $1, $2 and so on.  If
 * there is a `row`, that gets the offset, the text and the token of the result.  It returns the number
 * of rows that were found or changed; IN_DOUBT if trying again may help; or else KRC_E_STORE.
 */
static int execute(const char *sql, int count, const char *const *values, struct row *row,
                   krc_error *error);

struct share {
    enum { NOT_OWNED, TO_PLACE, PLACED } state; /* PLACED: reading has continued at `seen` */
    struct row seen;
    bool has_loss; /* in the open transaction */
};

struct member {
    krc *consumer;
    const char *topic;
    struct share *shares; /* by partition */
    int share_count;
    bool in_transaction;
    int failures; /* since the last commit */
};

static const char *decimal(char text[24], long long number)
{
    snprintf(text, 24, "%lld", number);
    return text;
}
#define DECIMAL(number) decimal((char[24]){0}, number)

static int create_tables(krc_error *error)
{
    int rc = execute("CREATE TABLE IF NOT EXISTS totals (topic TEXT, partition INTEGER, "
                     "next_offset BIGINT, checkpoint TEXT, token BIGINT, records BIGINT, "
                     "PRIMARY KEY (topic, partition))",
                     0, NULL, NULL, error);
    return rc < 0 ? rc
                  : execute("CREATE TABLE IF NOT EXISTS losses (topic TEXT, partition INTEGER, "
                            "message TEXT)",
                            0, NULL, NULL, error);
}

/* ---- On assignment --------------------------------------------------------------------------- */

static int insert_start(struct member *m, int partition, krc_error *error)
{
    struct krc_checkpoint start;
    int rc = krc_seek(m->consumer, m->topic, partition, KRC_EARLIEST, error);
    if (rc < 0 || (rc = krc_checkpoint(m->consumer, m->topic, partition, &start, error)) < 0)
        return rc;
    const char *values[] = {m->topic, DECIMAL(partition), DECIMAL(start.next_offset), start.text};
    return execute("INSERT INTO totals VALUES ($1, $2, $3, $4, 0, 0) ON CONFLICT DO NOTHING", 4,
                   values, NULL, error);
}

static int seek_to_row(struct member *m, int partition, krc_error *error)
{
    const char *select = "SELECT next_offset, coalesce(checkpoint, ''), token FROM totals "
                         "WHERE topic = $1 AND partition = $2";
    const char *key[] = {m->topic, DECIMAL(partition)};
    struct share *share = &m->shares[partition];
    int rc;
    while ((rc = execute(select, 2, key, &share->seen, error)) == 0)
        if ((rc = insert_start(m, partition, error)) < 0)
            return rc;
    if (rc < 0)
        return rc;
    share->state = PLACED;
    return krc_seek_checkpoint(m->consumer, m->topic, partition, &share->seen.checkpoint, error);
}

static int follow_group(struct member *m, const struct krc_event *event, krc_error *error)
{
    if (event->partition >= m->share_count) {
        struct share *more = realloc(m->shares, ((size_t)event->partition + 1) * sizeof *more);
        if (more == NULL)
            return fail(error, KRC_E_NOMEM, "out of memory");
        for (m->shares = more; m->share_count <= event->partition;)
            more[m->share_count++] = (struct share){.state = NOT_OWNED};
    }
    m->shares[event->partition].state = event->type == KRC_EVENT_ASSIGNED ? TO_PLACE : NOT_OWNED;
    return KRC_OK;
}

/* ---- After each poll ------------------------------------------------------------------------- */

/* The first change begins the transaction, so an idle member writes nothing. */
static int change(struct member *m, const char *sql, int count, const char *const *values,
                  krc_error *error)
{
    int rc = m->in_transaction ? KRC_OK : execute("BEGIN", 0, NULL, NULL, error);
    m->in_transaction = rc >= 0;
    return rc < 0 ? rc : execute(sql, count, values, NULL, error);
}

/* Takes all events even after a failure, because none of them may outlive a seek. */
static int take_events(struct member *m, krc_error *error)
{
    int rc = KRC_OK;
    for (struct krc_event e; next_event(m->consumer, &e);) {
        if (e.type == KRC_EVENT_ASSIGNED || e.type == KRC_EVENT_REVOKED ||
            e.type == KRC_EVENT_FENCED) {
            if (follow_group(m, &e, error) < 0)
                return error->code;
        } else if (rc >= 0 && e.type != KRC_EVENT_NOTE && e.type != KRC_EVENT_CAUGHT_UP) {
            const char *values[] = {m->topic, DECIMAL(e.partition), e.message};
            rc = change(m, "INSERT INTO losses VALUES ($1, $2, $3)", 3, values, error);
            m->shares[e.partition].has_loss = true;
        }
    }
    return rc;
}

static int update_row(struct member *m, int partition, int records, krc_error *error)
{
    struct share *share = &m->shares[partition];
    struct row next;
    if (share->state != PLACED)
        return fail(error, IN_DOUBT, "the partition has moved to another member");
    if (getentropy(&next.token, sizeof next.token) != 0)
        return fail(error, KRC_E_IO, "cannot get a random token");
    int rc = krc_checkpoint(m->consumer, m->topic, partition, &next.checkpoint, error);
    if (rc < 0)
        return rc;
    const char *values[] = {DECIMAL(records),
                            DECIMAL(next.checkpoint.next_offset),
                            next.checkpoint.text,
                            DECIMAL(next.token),
                            m->topic,
                            DECIMAL(partition),
                            DECIMAL(share->seen.checkpoint.next_offset),
                            DECIMAL(share->seen.token)};
    rc =
        change(m,
               "UPDATE totals SET records = records + $1, next_offset = $2, checkpoint = $3, "
               "token = $4 WHERE topic = $5 AND partition = $6 AND next_offset = $7 AND token = $8",
               8, values, error);
    *share = (struct share){.state = PLACED, .seen = next};
    return rc == 0 ? fail(error, IN_DOUBT, "somebody else has moved the checkpoint") : rc;
}

static int poll_and_count(struct member *m, krc_error *error)
{
    struct krc_batch_info info = {.partition = -1};
    krc_batch *batch;
    int rc = KRC_OK;
    for (int i = 0; rc >= 0 && i < m->share_count; i++)
        rc = m->shares[i].state == TO_PLACE ? seek_to_row(m, i, error) : rc;
    if (rc < 0 || (rc = poll_batch(m->consumer, &batch, error)) < 0)
        return rc;
    if (batch != NULL)
        krc_batch_info(batch, &info); /* a real service saves the records here, with change() */
    krc_release(batch);               /* never acknowledged, so krc commits nothing */
    rc = take_events(m, error);
    for (int i = 0; rc >= 0 && i < m->share_count; i++)
        if (i == info.partition || m->shares[i].has_loss)
            rc = update_row(m, i, i == info.partition ? info.records : 0, error);
    if (rc >= 0 && m->in_transaction && (rc = execute("COMMIT", 0, NULL, NULL, error)) >= 0) {
        m->in_transaction = false;
        m->failures = 0;
    }
    return rc;
}

/* ---- On any doubt ---------------------------------------------------------------------------- */

static int start_over(struct member *m, krc_error *error)
{
    fprintf(stderr, "%s; reading the rows again\n", error->message);
    sleep(m->failures > 1);
    for (struct share *share = m->shares; share < m->shares + m->share_count; share++)
        *share = (struct share){.state = share->state == NOT_OWNED ? NOT_OWNED : TO_PLACE};
    int rc = m->in_transaction ? execute("ROLLBACK", 0, NULL, NULL, error) : KRC_OK;
    m->in_transaction = false;
    return rc; /* a connection that is lost has rolled back, too */
}

/* Joins the group, counts until a signal or the end, and returns the exit status. */
static int count_records(const char *topic, const char *const *own, char **users)
{
    struct member m = {.topic = topic};
    krc_error error;
    int rc =
        topic[0] == '^' ? fail(&error, KRC_E_INVALID, "name one topic") : create_tables(&error);
    for (int i = 0; rc == IN_DOUBT && i < 2; i++) /* another member may be creating a table */
        rc = create_tables(&error);
    if (rc >= 0)
        rc = join(&m.consumer, topic, own, users, &error);
    while (rc >= 0 && !stopped) {
        rc = poll_and_count(&m, &error);
        if (rc >= 0 && krc_ended(m.consumer))
            break;
        while (rc == IN_DOUBT && ++m.failures < RETRY_SECONDS)
            rc = start_over(&m, &error);
    }
    free(m.shares);
    return finish(m.consumer, rc, &error);
}

#endif
