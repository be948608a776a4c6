/*
 * Statements and transactions, for either database.
 */
#include "private.h"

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
