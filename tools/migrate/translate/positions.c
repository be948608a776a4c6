/*
 * krc_admin_read_offsets: the offsets of a file or a checkpoint, as if a group had committed them.
 */
#include "admin/handle.h"
#include "admin/options.h"
#include "base/vec.h"
#include "migrate/translate/checkpoint.h"
#include "migrate/translate/files.h"
#include "util/cleanup.h"

/* With the lowest offset first; the end of a log is the highest. */
static int by_site_offset(const void *left, const void *right)
{
    const struct krc_site *x = left, *y = right;
    int64_t a = x->from.offset == KRC_SPARK_LATEST ? INT64_MAX : x->from.offset;
    int64_t b = y->from.offset == KRC_SPARK_LATEST ? INT64_MAX : y->from.offset;
    return (a > b) - (a < b);
}

static int add_positions(const krc_admin *admin, struct krc_documents *all,
                         const struct krc_offsets_file *in)
{
    const char *group = in->group != NULL ? in->group : KRC_DEFAULT_GROUP;
    if (group[0] == '\0')
        return krc_fail(in->error, KRC_E_INVALID, "empty group name");
    krc_sort(all->sites, all->site_count, sizeof *all->sites, by_site_offset);
    for (size_t i = 0; i < all->site_count; i++) {
        const struct krc_site *s = &all->sites[i];
        if ((s->role != KRC_SITE_POSITION && s->role != KRC_SITE_FALLBACK) ||
            s->from.offset == KRC_NO_OFFSET)
            continue;
        struct krc_committed row =
            krc_committed_of(group, s->from.topic, s->partition, s->from.offset);
        const struct krc_committed *lower =
            krc_committed_find(in->list, group, row.topic, row.partition);
        if (lower != NULL && lower->offset != row.offset)
            krc_admin_warn(admin,
                           "several sources or uncommitted batches read %s-%d: using offset %lld, "
                           "not the %lld of %s",
                           row.topic, (int)row.partition, (long long)lower->offset,
                           (long long)row.offset, s->place);
        row.lacks_group = in->group == NULL;
        KRC_TRY(krc_committed_add(in->list, &row, in->error));
    }
    return KRC_OK;
}

static int read_checkpoint_positions(const krc_admin *admin, const char *path,
                                     const struct krc_offsets_file *in)
{
    struct krc_spark_checkpoint checkpoint = {.path = path};
    KRC_AUTO(krc_documents_free) struct krc_documents all = {0};
    KRC_TRY(krc_spark_checkpoint_read(&checkpoint, &all, in->error));
    if (checkpoint.unstarted != NULL)
        return krc_fail(in->error, KRC_E_CORRUPT,
                        "%s is damaged: sources/%s/0 is missing, which holds the start offsets of "
                        "the planned batch",
                        path, checkpoint.unstarted);
    return add_positions(admin, &all, in);
}

static int read_file_positions(const char *path, struct krc_offsets_file *in)
{
    struct krc_buffer text = {0};
    int rc = krc_location_load(path, &text, in->error);
    if (rc >= 0 && (rc = krc_offsets_file_read(in, &text)) < 0)
        krc_error_in(in->error, "%s", krc_location_name(path));
    krc_buffer_free(&text);
    return rc;
}

/* ---- Spark's -1 and -2 ----------------------------------------------------------------------- */

static int take_log_ends(krc_committed_list *list, const krc_lag_list *lags, krc_error *error)
{
    struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_row(list, i)) != NULL; i++) {
        const struct krc_lag *lag = krc_lag_find(lags, row->group, row->topic, row->partition);
        if (lag == NULL)
            continue;
        KRC_TRY(krc_return(lag->error.code, &lag->error, error));
        row->offset = row->offset == KRC_SPARK_EARLIEST ? lag->log.log_start_offset
                                                        : lag->log.last_stable_offset;
    }
    return KRC_OK;
}

static int resolve_log_ends(krc_admin *admin, const char *path, krc_committed_list *list,
                            krc_error *error)
{
    const struct krc_committed *row;
    KRC_AUTO_PTR(krc_committed_list_free) krc_committed_list *ends = krc_committed_list_new();
    KRC_AUTO_PTR(krc_lag_list_free) krc_lag_list *lags = NULL;
    if (ends == NULL)
        return krc_fail_nomem(error, sizeof *ends);
    for (size_t i = 0; (row = krc_committed_at(list, i)) != NULL; i++)
        if (row->offset < 0)
            KRC_TRY(krc_committed_put(ends, row->group, row->topic, row->partition, -1, error));
    if ((row = krc_committed_at(ends, 0)) != NULL) {
        if (!krc_admin_has_logs(admin))
            return krc_fail(error, KRC_E_STATE,
                            "%s: %s-%d has the offset -1 (latest) or -2 (earliest), which krc must "
                            "look up: name a cluster or a log directory",
                            krc_location_name(path), row->topic, (int)row->partition);
        KRC_TRY(krc_admin_measure_lag(admin, ends, NULL, &lags, error));
    }
    return take_log_ends(list, lags, error);
}

int krc_admin_read_offsets(krc_admin *admin, const char *path, const krc_options *options,
                           krc_committed_list **offsets, krc_error *error)
{
    krc_error why = {0};
    *offsets = NULL;
    KRC_TRY(krc_options_check(options, __func__, error));
    if (path == NULL)
        return krc_fail(error, KRC_E_INVALID, "no file to read: it is NULL");
    struct krc_offsets_file in = {.list = krc_committed_list_new(),
                                  .group = krc_option_text(options, KRC_OPTION_GROUP),
                                  .error = &why};
    if (in.list == NULL)
        return krc_fail_nomem(error, sizeof *in.list);
    int rc = krc_location_is_directory(path) ? read_checkpoint_positions(admin, path, &in)
                                             : read_file_positions(path, &in);
    if (rc >= 0)
        rc = resolve_log_ends(admin, path, in.list, &why);
    if (rc >= 0)
        *offsets = in.list;
    else
        krc_committed_list_free(in.list);
    return krc_return(rc, &why, error);
}
