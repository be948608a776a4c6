/* Reads the accounts, resets and throughput samples in a store. */
#include "store_tables/survey.h"

#include <stdio.h>

#include "store/private.h"
#include "store/store.h"

#define SURVEY_ACCOUNTS                                                                        \
    "SELECT group_id, topic, partition, history, topic_id, from_offset, to_offset, delivered," \
    " aborted, control, absent, lost, skipped"

struct surveying {
    struct krc_store *store;
    const struct krc_survey *survey;
    sqlite3_stmt *row;
    krc_error *error;
};

static int64_t number_at(const struct surveying *s, int column)
{
    return sqlite3_column_int64(s->row, column);
}

static const char *text_at(const struct surveying *s, int column)
{
    const char *text = (const char *)sqlite3_column_text(s->row, column);
    return text == NULL ? "" : text;
}

static struct krc_survey_key key_of_row(const struct surveying *s)
{
    return (struct krc_survey_key){text_at(s, 0), text_at(s, 1), (int32_t)number_at(s, 2),
                                   (int32_t)number_at(s, 3)};
}

static int pass_account(const struct surveying *s)
{
    KRC_TRY(krc_store_check_row(s->store, s->row, KRC_HISTORIES_ROW, 4, NULL, s->error));
    struct krc_account account = {number_at(s, 5),  number_at(s, 6), number_at(s, 7),
                                  number_at(s, 8),  number_at(s, 9), number_at(s, 10),
                                  number_at(s, 11), number_at(s, 12)};
    s->survey->account(s->survey->arg, key_of_row(s), &account);
    return KRC_OK;
}

static int pass_reset(const struct surveying *s)
{
    struct krc_past_reset reset = {number_at(s, 4), number_at(s, 5), number_at(s, 6),
                                   number_at(s, 7)};
    s->survey->reset(s->survey->arg, key_of_row(s), &reset, text_at(s, 8));
    return KRC_OK;
}

static int pass_sample(const struct surveying *s)
{
    struct krc_throughput sample = {number_at(s, 0), number_at(s, 1), number_at(s, 2)};
    if (sample.from_ms < 0 || sample.to_ms < sample.from_ms || sample.records < 0)
        return krc_store_fail_damaged(s->store, s->error, "invalid sample of throughput");
    s->survey->sample(s->survey->arg, &sample);
    return KRC_OK;
}

/*
 * Calls `pass` for each row of a table.  A missing table has no rows.  Views and virtual tables are
 * not read: they could be endless.
 */
static int pass_rows(struct surveying *s, const char *select, const char *table,
                     int (*pass)(const struct surveying *s))
{
    char sql[256];
    sqlite3_int64 exists;
    snprintf(sql, sizeof sql,
             "SELECT 1 FROM sqlite_schema WHERE sql LIKE 'CREATE TABLE%%' AND name = '%s'", table);
    KRC_TRY(krc_store_query_number(s->store, sql, &exists, s->error));
    if (!exists)
        return KRC_OK;
    snprintf(sql, sizeof sql, "%s FROM %s", select, table);
    int step = sqlite3_prepare_v2(s->store->db, sql, -1, &s->row, NULL), rc = KRC_OK;
    while (s->row != NULL && rc == KRC_OK && (step = sqlite3_step(s->row)) == SQLITE_ROW)
        rc = pass(s);
    if (rc == KRC_OK && step != SQLITE_DONE)
        rc = krc_store_fail(s->store, s->error, "read");
    sqlite3_finalize(s->row);
    return rc;
}

static int pass_tables(struct surveying *s)
{
    KRC_TRY(krc_store_execute(s->store, "BEGIN", "read", s->error));
    KRC_TRY(pass_rows(s, SURVEY_ACCOUNTS, "histories", pass_account));
    KRC_TRY(pass_rows(s, SURVEY_ACCOUNTS, "stretches", pass_account));
    KRC_TRY(pass_rows(s,
                      "SELECT group_id, topic, partition, history, coalesce(time_ms, -1),"
                      " coalesce(from_offset, -1), to_offset, lost_to - lost_from, reason",
                      "resets", pass_reset));
    return pass_rows(s, "SELECT from_ms, to_ms, records", "throughput", pass_sample);
}

int krc_survey_store(const char *store, const struct krc_survey *survey, krc_error *error)
{
    struct surveying s = {.survey = survey, .error = error};
    KRC_TRY(krc_store_open(&s.store, store, KRC_STORE_READ_ONLY, error));
    int rc = pass_tables(&s);
    krc_store_close(s.store);
    return rc;
}
