/*
 * The public calls that compare offsets with their logs.
 */
#include "admin/lag/lag_api.h"

#include <stdlib.h>
#include <string.h>

#include "admin/committed.h"
#include "admin/histories.h"
#include "admin/options.h"
#include "base/bytes.h"

struct krc_lag_list {
    struct krc_arena texts;
    size_t count;
    struct krc_lag rows[];
};

size_t krc_lag_count(const krc_lag_list *lags)
{
    return lags == NULL ? 0 : lags->count;
}

const struct krc_lag *krc_lag_at(const krc_lag_list *lags, size_t i)
{
    return i < krc_lag_count(lags) ? &lags->rows[i] : NULL;
}

static int compare_with_lag(const void *key, const void *row)
{
    const struct krc_lag *lag = row;
    struct krc_committed other = krc_committed_of(lag->group, lag->topic, lag->partition, -1);
    return krc_committed_compare(key, &other);
}

const struct krc_lag *krc_lag_find(const krc_lag_list *lags, const char *group, const char *topic,
                                   int32_t partition)
{
    struct krc_committed key = krc_committed_of(group, topic, partition, -1);
    return lags == NULL || group == NULL || topic == NULL
               ? NULL
               : bsearch(&key, lags->rows, lags->count, sizeof *lags->rows, compare_with_lag);
}

void krc_lag_list_free(krc_lag_list *lags)
{
    if (lags != NULL)
        krc_arena_free(&lags->texts);
    free(lags);
}

/* A row for each offset, still to be measured. */
static int new_list(const krc_committed_list *offsets, krc_lag_list **out, krc_error *error)
{
    const struct krc_committed *row;
    size_t size = sizeof **out + krc_committed_count(offsets) * sizeof(struct krc_lag);
    krc_lag_list *lags = *out = calloc(1, size);
    if (lags == NULL)
        return krc_fail_nomem(error, size);
    while ((row = krc_committed_at(offsets, lags->count)) != NULL) {
        struct krc_lag *lag = &lags->rows[lags->count++];
        KRC_TRY(krc_arena_keep(&lags->texts, &lag->group, row->group, error));
        KRC_TRY(krc_arena_keep(&lags->texts, &lag->topic, row->topic, error));
        lag->partition = row->partition;
        lag->topic_id = row->topic_id;
        lag->committed = row->offset;
    }
    return KRC_OK;
}

/* In a log directory it may have ended only one partition's query. */
static int check_complete(const krc_lag_list *lags, krc_error *error)
{
    for (const struct krc_lag *lag = lags->rows; lag < lags->rows + lags->count; lag++)
        if (lag->error.code == KRC_E_INTERRUPTED)
            return krc_return(lag->error.code, &lag->error, error);
    return KRC_OK;
}

static int check_ends_of_other_histories(const krc *logs, const krc_lag_list *lags,
                                         krc_error *error)
{
    for (const struct krc_lag *lag = lags->rows; lag < lags->rows + lags->count; lag++) {
        if (krc_next_other_history(logs, lag->topic, lag->partition, &lag->topic_id, 0) == 0)
            continue;
        struct krc_offset_query ends[2] = {{lag->topic, lag->partition, .kind = KRC_LOG_END_OFFSET,
                                            .offset = lag->log.log_end_offset,
                                            .error = lag->error}};
        ends[1] = ends[0];
        ends[1].kind = KRC_LOG_START_OFFSET;
        ends[1].offset = lag->log.log_start_offset;
        KRC_TRY(krc_ask_other_histories(logs, ends, 2, &lag->topic_id, error));
    }
    return KRC_OK;
}

static int measure(krc_admin *admin, const krc_committed_list *offsets, const krc_options *options,
                   krc_lag_list **out, krc_error *error)
{
    bool is_exact = krc_option_number(options, KRC_OPTION_EXACT);
    int64_t read_max = krc_option_number(options, KRC_OPTION_READ_MAX);
    krc *logs;
    if (is_exact && read_max > 0)
        return krc_fail(error, KRC_E_INVALID, "%s and %s exclude each other",
                        krc_option_label(options, KRC_OPTION_EXACT),
                        krc_option_label(options, KRC_OPTION_READ_MAX));
    KRC_TRY(krc_admin_need_logs(admin, "measuring lag", error));
    KRC_TRY(krc_admin_logs(admin, KRC_READ_COMMITTED, krc_refresh_topics, offsets, &logs, error));
    KRC_TRY(new_list(offsets, out, error));
    krc_lag_list *lags = *out;
    admin->free_tails = krc_log_tails_free;
    if (read_max > 0 && admin->tails == NULL && (admin->tails = krc_log_tails_new()) == NULL)
        return krc_fail_nomem(error, 1);
    KRC_TRY(read_max > 0 ? krc_measure_lag_again(logs, admin->tails, read_max, lags->rows,
                                                 lags->count, error)
                         : krc_measure_lag(logs, lags->rows, lags->count, is_exact, error));
    KRC_TRY(check_complete(lags, error));
    return check_ends_of_other_histories(logs, lags, error);
}

int krc_admin_measure_lag(krc_admin *admin, const krc_committed_list *offsets,
                          const krc_options *options, krc_lag_list **lags, krc_error *error)
{
    krc_error why = {0};
    *lags = NULL;
    int rc = krc_options_check(options, __func__, &why);
    if (rc >= 0)
        rc = measure(admin, offsets, options, lags, &why);
    if (rc < 0) {
        krc_lag_list_free(*lags);
        *lags = NULL;
    }
    return krc_return(rc, &why, error);
}

int krc_locate_offsets(krc *logs, const krc_committed_list *offsets, krc_lag_list **lags,
                       krc_error *error)
{
    KRC_TRY(new_list(offsets, lags, error));
    KRC_TRY(krc_locate_committed(logs, (*lags)->rows, (*lags)->count, error));
    return check_complete(*lags, error);
}

int krc_admin_check_offsets(krc_admin *admin, krc_committed_list *offsets,
                            const krc_options *options, krc_error *error)
{
    krc_error why = {0};
    krc_lag_list *lags = NULL;
    const struct krc_lag *lag;
    krc *logs;
    int rc = krc_options_check(options, __func__, &why);
    if (rc >= 0)
        rc = krc_admin_need_logs(admin, "checking offsets", &why);
    if (rc >= 0)
        rc = krc_admin_logs(admin, admin->isolation, krc_refresh_topics, offsets, &logs, &why);
    if (rc >= 0)
        rc = krc_locate_offsets(logs, offsets, &lags, &why);
    for (size_t i = 0; rc >= 0 && (lag = krc_lag_at(lags, i)) != NULL; i++) {
        struct krc_committed *row = krc_committed_row(offsets, i);
        row->range = lag->range;
        row->nearest_offset =
            lag->range == KRC_RANGE_UNKNOWN ? -1 : krc_nearest_in_log(&lag->log, row->offset);
    }
    krc_lag_list_free(lags);
    return krc_return(rc, &why, error);
}
