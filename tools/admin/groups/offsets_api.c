/*
 * The public calls for groups and their offsets.  They choose between store, cluster and log
 * directory.
 */
#include "admin/groups/offsets_api.h"

#include <stdlib.h>

#include "admin/groups/groups.h"
#include "admin/options.h"
#include "base/clock.h"
#include "util/cleanup.h"

static int all_logs(krc_admin *admin, const krc_committed_list *needed, krc **logs,
                    krc_error *error)
{
    return krc_admin_logs(admin, admin->isolation, krc_refresh_topics, needed, logs, error);
}

/* ---- Reading --------------------------------------------------------------------------------- */

int krc_admin_read(krc_admin *admin, const char *group, krc_committed_list **offsets,
                   krc_group_list **groups, krc_error *error)
{
    krc *logs;
    *offsets = krc_committed_list_new();
    *groups = krc_group_list_new();
    if (*offsets == NULL || *groups == NULL)
        return krc_fail_nomem(error, sizeof **offsets);
    KRC_TRY(all_logs(admin, NULL, &logs, error));
    const struct krc_committed_place from = {admin->store, logs, .config = admin->config,
                                             .trusted_until_ms = &admin->store_trusted_until_ms};
    if (admin->store != NULL)
        return krc_committed_load(*offsets, *groups, group, &from, error);
    return krc_admin_has_cluster(admin)
               ? krc_group_cluster_read(logs, group, *offsets, *groups, error)
               : krc_group_log_read(logs, group, *offsets, *groups, error);
}

/* A list that may lack groups is no result, unless the caller has asked for one. */
static int judge_listing(const krc_admin *admin, const krc_options *options, int rc,
                         krc_error *error)
{
    if (rc != KRC_E_INCOMPLETE || !krc_admin_has_cluster(admin))
        return rc;
    if (!krc_option_number(options, KRC_OPTION_PARTIAL))
        return error->code = KRC_E_TIMEOUT;
    krc_admin_report(admin->config, KRC_FOUND_GROUPS_MISSING, KRC_NOWHERE, "%s", error->message);
    return KRC_OK;
}

static int read_existing(krc_admin *admin, const char *group, krc_committed_list **offsets,
                         krc_group_list **groups, krc_error *error)
{
    KRC_TRY(krc_admin_read(admin, group, offsets, groups, error));
    if (admin->store != NULL && group != NULL && krc_committed_count(*offsets) == 0)
        return krc_fail(error, KRC_E_NOT_FOUND, "%s has no group %s", admin->store, group);
    return KRC_OK;
}

/* Copies the selected rows.  `used` gets what they were selected by. */
static int copy_selected(const krc_committed_list *all, const krc_committed_list *selection,
                         krc_committed_list *to, krc_committed_list *used, krc_error *error)
{
    const struct krc_committed *row, *by;
    for (size_t i = 0; (row = krc_committed_at(all, i)) != NULL; i++) {
        const int32_t partitions[] = {row->partition, KRC_ALL_PARTITIONS};
        for (int k = 0; k < 2; k++)
            if ((by = krc_committed_find(selection, "", row->topic, partitions[k])) != NULL) {
                KRC_TRY(krc_committed_add(to, row, error));
                KRC_TRY(krc_committed_add(used, by, error));
            }
    }
    for (size_t i = 0; (by = krc_committed_at(selection, i)) != NULL; i++)
        if (krc_committed_find(used, "", by->topic, by->partition) == NULL)
            return by->partition == KRC_ALL_PARTITIONS
                       ? krc_fail(error, KRC_E_NOT_FOUND, "topic %s has no committed offset",
                                  by->topic)
                       : krc_fail(error, KRC_E_NOT_FOUND, "%s-%d has no committed offset",
                                  by->topic, (int)by->partition);
    return KRC_OK;
}

static int keep_selected(krc_admin *admin, const krc_committed_list *selection,
                         krc_committed_list **offsets, krc_error *error)
{
    krc_committed_list *all = *offsets, *used = krc_committed_list_new();
    *offsets = krc_committed_list_new();
    int rc = used == NULL || *offsets == NULL
                 ? krc_fail_nomem(error, sizeof *used)
                 : copy_selected(all, selection, *offsets, used, error);
    krc_committed_list_free(used);
    krc_committed_list_free(all);
    return krc_explain_missing(rc, admin->logs[admin->isolation], selection, error);
}

static int fetch(krc_admin *admin, const char *group, const krc_options *options,
                 krc_committed_list **offsets, krc_group_list **groups, krc_error *error)
{
    struct krc_committed *row;
    const krc_committed_list *selection = krc_options_selection(options);
    int rc = read_existing(admin, group, offsets, groups, error);
    KRC_TRY(judge_listing(admin, options, rc, error));
    for (size_t i = 0; (row = krc_committed_row(*offsets, i)) != NULL; i++) {
        const struct krc_group *of = krc_group_find(*groups, row->group);
        row->is_fetched = true;
        row->member_count = of == NULL ? 0 : of->member_count;
    }
    return selection == NULL ? KRC_OK : keep_selected(admin, selection, offsets, error);
}

int krc_admin_fetch_offsets(krc_admin *admin, const char *group, const krc_options *options,
                            krc_committed_list **offsets, krc_group_list **groups, krc_error *error)
{
    krc_error why = {0};
    krc_committed_list *rows = NULL;
    krc_group_list *found = NULL;
    int rc = krc_options_check(options, __func__, &why);
    if (rc >= 0)
        rc = fetch(admin, group, options, &rows, &found, &why);
    if (rc >= 0)
        rows->is_of_all_groups = group == NULL;
    if (rc >= 0 && groups == NULL)
        rc = krc_groups_first_error(found, &why);
    if (groups != NULL)
        *groups = rc < 0 ? NULL : found;
    if (rc < 0 || groups == NULL)
        krc_group_list_free(found);
    if (offsets != NULL)
        *offsets = rc < 0 ? NULL : rows;
    if (rc < 0 || offsets == NULL)
        krc_committed_list_free(rows);
    return krc_return(rc, &why, error);
}

/* A store describes no groups, and the group log none that have never had a member. */
static int add_undescribed(const krc_admin *admin, const krc_committed_list *offsets,
                           krc_group_list *groups, krc_error *error)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(offsets, i)) != NULL; i++) {
        const struct krc_group group = {.id = row->group,
                                        .type = admin->store == NULL ? "classic" : NULL,
                                        .state = admin->store == NULL ? "Empty" : NULL,
                                        .coordinator = -1};
        if (krc_group_find(groups, row->group) == NULL)
            KRC_TRY(krc_group_list_add(groups, &group, error));
    }
    return KRC_OK;
}

static int describe(krc_admin *admin, const char *group, krc_group_list **groups, krc_error *error)
{
    KRC_AUTO_PTR(krc_committed_list_free) krc_committed_list *offsets = NULL;
    krc *logs;
    if (admin->store == NULL && krc_admin_has_cluster(admin)) {
        if ((*groups = krc_group_list_new()) == NULL)
            return krc_fail_nomem(error, 1);
        KRC_TRY(all_logs(admin, NULL, &logs, error));
        return krc_group_cluster_read(logs, group, NULL, *groups, error);
    }
    KRC_TRY(read_existing(admin, group, &offsets, groups, error));
    return add_undescribed(admin, offsets, *groups, error);
}

int krc_admin_describe_groups(krc_admin *admin, const char *group, const krc_options *options,
                              krc_group_list **groups, krc_error *error)
{
    krc_error why = {0};
    *groups = NULL;
    int rc = krc_options_check(options, __func__, &why);
    if (rc >= 0)
        rc = judge_listing(admin, options, describe(admin, group, groups, &why), &why);
    if (rc == KRC_E_UNSUPPORTED && group != NULL &&
        krc_group_is_share(krc_group_find(*groups, group)))
        rc = KRC_OK; /* it only lacks offsets */
    if (rc < 0) {
        krc_group_list_free(*groups);
        *groups = NULL;
    }
    return krc_return(rc, &why, error);
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* In a cluster, offsets without a group must not go to a group that happens to be called
 * "default". */
int krc_admin_check_rows(krc_admin *admin, const krc_committed_list *offsets,
                         const krc_options *options, krc_error *error)
{
    const struct krc_committed *row;
    KRC_TRY(krc_admin_need_writable(admin, error));
    for (size_t i = 0; (row = krc_committed_at(offsets, i)) != NULL; i++) {
        if (row->offset < 0)
            return krc_fail(error, KRC_E_INVALID, "%s-%d of group \"%s\" has no offset to commit",
                            row->topic, (int)row->partition, row->group);
        if (row->lacks_group && admin->store == NULL)
            return krc_fail(error, KRC_E_INVALID, "%s-%d has no group: name one with %s",
                            row->topic, (int)row->partition,
                            krc_option_label(options, KRC_OPTION_GROUP));
    }
    return KRC_OK;
}

int krc_admin_write(krc_admin *admin, const krc_committed_list *offsets,
                    struct krc_committed_place how, bool *is_committed, krc_error *error)
{
    krc *logs;
    if (krc_committed_count(offsets) == 0)
        return KRC_OK;
    KRC_TRY(all_logs(admin, offsets, &logs, error));
    if (admin->store == NULL) {
        int rc = krc_group_cluster_commit(logs, offsets, is_committed, error);
        return krc_advise_read(krc_explain_missing(rc, logs, offsets, error), error);
    }
    how.store = admin->store;
    how.source = logs;
    how.config = admin->config;
    how.trusted_until_ms = &admin->store_trusted_until_ms;
    how.now_ms = krc_now_ms();
    return krc_committed_save(offsets, &how, error);
}

int krc_admin_set_offsets(krc_admin *admin, const krc_committed_list *offsets,
                          const krc_options *options, krc_error *error)
{
    krc_error why = {0};
    int rc = krc_options_check(options, __func__, &why);
    if (rc >= 0)
        rc = krc_admin_check_rows(admin, offsets, options, &why);
    if (rc >= 0)
        rc = krc_admin_write(admin, offsets,
                             (struct krc_committed_place){.reason = "set by the user"}, NULL, &why);
    return krc_return(rc, &why, error);
}

static int delete_offsets(krc_admin *admin, const krc_committed_list *offsets, krc_error *error)
{
    const struct krc_committed_place from = {admin->store, .config = admin->config};
    krc *logs;
    KRC_TRY(krc_admin_need_writable(admin, error));
    if (krc_committed_count(offsets) == 0)
        return KRC_OK;
    if (krc_committed_only_group(offsets) == NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "cannot delete offsets of several groups at once: make a list for each");
    if (admin->store != NULL)
        return krc_committed_delete(offsets, &from, error);
    KRC_TRY(all_logs(admin, NULL, &logs, error));
    return krc_group_cluster_delete_offsets(logs, offsets, error);
}

int krc_admin_delete_offsets(krc_admin *admin, const krc_committed_list *offsets,
                             const krc_options *options, krc_error *error)
{
    krc_error why = {0};
    KRC_TRY(krc_options_check(options, __func__, error));
    return krc_return(delete_offsets(admin, offsets, &why), &why, error);
}

static int delete_group(krc_admin *admin, const char *group, krc_error *error)
{
    krc_committed_list *offsets;
    krc *logs;
    KRC_TRY(krc_admin_need_writable(admin, error));
    if (group == NULL)
        return krc_fail(error, KRC_E_INVALID, "no group to delete: name one");
    if (admin->store == NULL) {
        KRC_TRY(all_logs(admin, NULL, &logs, error));
        return krc_group_cluster_delete(logs, group, error);
    }
    KRC_TRY(krc_admin_fetch_offsets(admin, group, NULL, &offsets, NULL, error));
    int rc = delete_offsets(admin, offsets, error);
    krc_committed_list_free(offsets);
    return rc;
}

int krc_admin_delete_group(krc_admin *admin, const char *group, const krc_options *options,
                           krc_error *error)
{
    krc_error why = {0};
    KRC_TRY(krc_options_check(options, __func__, error));
    return krc_return(delete_group(admin, group, &why), &why, error);
}

/* ---- Text ------------------------------------------------------------------------------------ */

int krc_committed_from_text(krc_committed_list **offsets, const char *text, size_t len,
                            const krc_options *options, krc_error *error)
{
    krc_error why = {0};
    *offsets = krc_committed_list_new();
    int rc = *offsets == NULL ? krc_fail_nomem(&why, sizeof **offsets)
                              : krc_options_check(options, __func__, &why);
    if (rc >= 0 && text == NULL)
        rc = krc_fail(&why, KRC_E_INVALID, "no text to parse: it is NULL");
    if (rc >= 0)
        rc = krc_committed_parse(*offsets, text, len, krc_option_text(options, KRC_OPTION_GROUP),
                                 &why);
    if (rc < 0) {
        krc_committed_list_free(*offsets);
        *offsets = NULL;
    }
    return krc_return(rc, &why, error);
}

static int check_format(const krc_committed_list *offsets, enum krc_text_format format,
                        krc_error *error)
{
    if ((unsigned)format > KRC_TEXT_JSON)
        return krc_fail(error, KRC_E_INVALID, "unknown text format %d", (int)format);
    if (format == KRC_TEXT_CSV_ONE_GROUP && krc_committed_count(offsets) > 0 &&
        krc_committed_only_group(offsets) == NULL)
        return krc_fail(error, KRC_E_INVALID,
                        "cannot format several groups without their names: use KRC_TEXT_CSV");
    return KRC_OK;
}

int krc_committed_to_text(krc_committed_list *offsets, enum krc_text_format format,
                          const krc_options *options, const char **text, krc_error *error)
{
    size_t len;
    *text = NULL;
    KRC_TRY(krc_options_check(options, __func__, error));
    KRC_TRY(check_format(offsets, format, error));
    if (offsets == NULL) { /* no list can own this text */
        *text = format == KRC_TEXT_JSON ? "[\n]\n" : "\n";
        return KRC_OK;
    }
    free(offsets->text);
    offsets->text = NULL;
    FILE *out = open_memstream(&offsets->text, &len);
    if (out == NULL)
        return krc_fail_nomem(error, BUFSIZ);
    bool is_whole = true;
    if (format == KRC_TEXT_JSON)
        krc_committed_write_json(offsets, out);
    else
        is_whole = krc_committed_write_csv(offsets, format == KRC_TEXT_CSV,
                                           krc_option_number(options, KRC_OPTION_PRINTABLE), out);
    is_whole = is_whole && !ferror(out);
    if (fclose(out) != 0 || !is_whole || offsets->text == NULL)
        return krc_fail_nomem(error, BUFSIZ);
    *text = offsets->text;
    return KRC_OK;
}
