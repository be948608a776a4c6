/*
 * The public calls that list transactions, and abort hanging ones.
 */
#include <stdlib.h>
#include <string.h>

#include "admin/committed.h"
#include "admin/handle.h"
#include "admin/histories.h"
#include "admin/options.h"
#include "admin/transactions/transaction_list.h"
#include "admin/transactions/transactions.h"
#include "base/clock.h"
#include "base/vec.h"
#include "scan/derive.h"
#include "consumer/private.h"
#include "util/cleanup.h"

/* ---- Listing --------------------------------------------------------------------------------- */

struct listing {
    krc_admin *admin;
    const krc_options *options;
    krc *logs;
    krc_transaction_list *list;
    size_t done;  /* partitions */
    size_t first; /* the first row of the next one */
    krc_error *error;
};

static bool concerns_all(int rc)
{
    return rc == KRC_E_NOMEM || rc == KRC_E_INTERRUPTED;
}

static int take_transaction(void *arg, const struct krc_transaction *found)
{
    struct listing *l = arg;
    krc_transaction_list *list = l->list;
    const struct krc_committed *place = krc_committed_at(list->partitions, l->done);
    struct krc_transaction t = *found;
    t.topic = place->topic;
    t.partition = place->partition;
    t.id = krc_transactional_id(list->ids, t.producer_id);
    krc_options_report(l->options,
                       &(struct krc_progress){l->done, list->partitions->count, .transaction = &t});
    if (t.state == KRC_TRANSACTION_COMMITTED || t.state == KRC_TRANSACTION_ABORTED)
        return KRC_OK;
    KRC_TRY(KRC_GROW(list->rows, list->count, l->error));
    list->rows[list->count++] = t;
    return KRC_OK;
}

/* `failure`: NULL, or why the counts are not known. */
static struct krc_transaction_summary *end_partition(struct listing *l,
                                                     const struct krc_transaction_summary *counts,
                                                     const krc_error *failure)
{
    static const struct krc_transaction_summary unknown = {.committed = -1,
                                                           .aborted = -1,
                                                           .open = -1,
                                                           .doubtful = -1,
                                                           .hanging = -1,
                                                           .log_start_offset = -1,
                                                           .last_stable_offset = -1,
                                                           .high_watermark = -1,
                                                           .log_end_offset = -1};
    const struct krc_committed *place = krc_committed_at(l->list->partitions, l->done);
    struct krc_transaction_summary *s = &l->list->summaries[l->done++];
    *s = failure == NULL ? *counts : unknown;
    s->topic = place->topic;
    s->partition = place->partition;
    s->first = l->first;
    s->count = l->list->count - l->first;
    if (failure != NULL)
        s->error = *failure;
    l->first = l->list->count;
    return s;
}

static int list_in_cluster(struct listing *l)
{
    size_t count = krc_committed_count(l->list->partitions);
    struct krc_open_transactions *open = calloc(count + 1, sizeof *open);
    if (open == NULL)
        return krc_fail_nomem(l->error, count * sizeof *open);
    for (size_t i = 0; i < count; i++) {
        const struct krc_committed *place = krc_committed_at(l->list->partitions, i);
        open[i].topic = place->topic;
        open[i].partition = place->partition;
    }
    int rc = krc_list_open_transactions(l->logs, open, count, l->list->ids, l->error);
    for (const struct krc_open_transactions *p = open; rc >= 0 && p < open + count; p++) {
        for (size_t i = 0; rc >= 0 && p->error.code >= 0 && i < p->count; i++)
            rc = take_transaction(l, &p->list[i]);
        end_partition(l, &p->summary, p->error.code < 0 ? &p->error : NULL)->is_denied =
            p->is_denied;
    }
    krc_open_transactions_free(open, count);
    free(open);
    return rc;
}

/* Another cluster has other producer ids. */
static int check_cluster(const struct listing *l, const krc *cluster)
{
    const char *here = krc_cluster_name(l->logs), *there = krc_cluster_name(cluster);
    if (here[0] == '\0' || there[0] == '\0' || strcmp(here, there) == 0)
        return KRC_OK;
    return krc_fail(l->error, KRC_E_INVALID,
                    "the log directories belong to cluster %s, but %s names a broker of cluster %s",
                    here, krc_option_label(l->options, KRC_OPTION_COORDINATORS), there);
}

static int ask_coordinators(const struct listing *l, const char *servers)
{
    const struct krc_override overrides[] = {{"log.dirs", ""}, {"bootstrap.servers", servers}, {0}};
    KRC_AUTO_PTR(krc_config_free) krc_config *config = NULL;
    KRC_AUTO_PTR(krc_close) krc *cluster = NULL;
    KRC_TRY(krc_config_derive(&config, l->admin->config, overrides, l->error));
    KRC_TRY(krc_open_for_tool(&cluster, config, l->error));
    KRC_TRY(krc_load_topics(cluster, NULL, 0, l->error));
    KRC_TRY(check_cluster(l, cluster));
    return krc_transactional_ids_request(cluster, l->list->ids, l->error);
}

/* Transactions are still listed without their ids. */
static int keep_id_error(const struct listing *l, int rc)
{
    if (rc >= 0 || concerns_all(rc))
        return rc;
    l->list->id_errors[l->list->id_error_count++] = *l->error;
    return KRC_OK;
}

static int list_in_log_dir(struct listing *l)
{
    const char *servers = krc_option_text(l->options, KRC_OPTION_COORDINATORS);
    const struct krc_committed *place;
    int rc = krc_transactional_ids_read(l->logs, l->list->ids, l->error);
    KRC_TRY(keep_id_error(l, rc == KRC_E_NOT_FOUND ? KRC_OK : rc));
    if (servers != NULL)
        KRC_TRY(keep_id_error(l, ask_coordinators(l, servers)));
    while ((place = krc_committed_at(l->list->partitions, l->done)) != NULL) {
        struct krc_transaction_summary counts;
        KRC_TRY(
            krc_check_interrupt(&l->admin->config->interrupt, "listing transactions", l->error));
        rc = krc_list_transactions(l->logs, place->topic, place->partition, take_transaction, l,
                                   &counts, l->error);
        if (concerns_all(rc))
            return rc;
        end_partition(l, &counts, rc < 0 ? l->error : NULL);
    }
    return KRC_OK;
}

/* In a cluster it reads the first records of hanging transactions, for their times. */
static int list_selected(struct listing *l, const krc_committed_list *selection)
{
    krc_admin *admin = l->admin;
    bool is_cluster = krc_admin_has_cluster(admin);
    KRC_TRY(krc_admin_need_logs(admin, "listing transactions", l->error));
    if (is_cluster && krc_option_text(l->options, KRC_OPTION_COORDINATORS) != NULL)
        return krc_fail(l->error, KRC_E_INVALID, "%s is only for a log directory",
                        krc_option_label(l->options, KRC_OPTION_COORDINATORS));
    KRC_TRY(krc_admin_logs(admin, is_cluster ? KRC_READ_UNCOMMITTED : admin->isolation,
                           selection == NULL ? krc_refresh_topics : krc_refresh_named_topics,
                           selection, &l->logs, l->error));
    krc_transaction_list *list = l->list = calloc(1, sizeof *list);
    if (list == NULL || (list->partitions = krc_committed_list_new()) == NULL ||
        (list->ids = krc_transactional_ids_new()) == NULL)
        return krc_fail_nomem(l->error, sizeof *list);
    KRC_TRY(krc_expand_selection(l->logs, selection, "", list->partitions, l->error));
    list->summaries = calloc(list->partitions->count + 1, sizeof *list->summaries);
    if (list->summaries == NULL)
        return krc_fail_nomem(l->error, list->partitions->count * sizeof *list->summaries);
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(list->partitions, i)) != NULL; i++)
        krc_mention_later_history(l->logs, row->topic, row->partition);
    return is_cluster ? list_in_cluster(l) : list_in_log_dir(l);
}

int krc_admin_list_transactions(krc_admin *admin, const krc_options *options,
                                krc_transaction_list **list, krc_error *error)
{
    krc_error why = {0};
    struct listing l = {admin, options, .error = &why};
    int rc = krc_options_check(options, __func__, &why);
    if (rc >= 0)
        rc = list_selected(&l, krc_options_selection(options));
    *list = rc < 0 ? NULL : l.list;
    if (rc < 0)
        krc_transaction_list_free(l.list);
    return krc_return(rc, &why, error);
}

/* ---- Aborting -------------------------------------------------------------------------------- */

/* Why a producer may have a transactional id although none is listed; NULL: it has none. */
static const krc_error *hidden_ids(krc_admin *admin, krc *logs)
{
    if (admin->hidden_ids_ms == 0 || krc_monotonic_ms() - admin->hidden_ids_ms >= KRC_FRESH_MS) {
        admin->hidden_ids.code = krc_check_no_hidden_ids(logs, &admin->hidden_ids);
        admin->hidden_ids_ms = concerns_all(admin->hidden_ids.code) ? 0 : krc_monotonic_ms();
    }
    return admin->hidden_ids.code < 0 ? &admin->hidden_ids : NULL;
}

static int refuse_alive(const struct listing *l, const struct krc_transaction *t, const char *why,
                        const char *detail)
{
    return krc_fail(
        l->error, KRC_E_BUSY,
        "%s-%d: left out the transaction of producer %lld at offset %lld: %s%.500s; wait for its "
        "producer or its timeout, because an abort discards its records (%s aborts it)",
        t->topic, (int)t->partition, (long long)t->producer_id, (long long)t->first_offset, why,
        detail, krc_option_label(l->options, KRC_OPTION_INCLUDE_OPEN));
}

/* The age of a transaction without a known id is a second guard, where permissions are not ACLs. */
static int check_hanging(const struct listing *l, const struct krc_transaction *t)
{
    const krc_error *hidden = t->id == NULL ? hidden_ids(l->admin, l->logs) : NULL;
    if (hidden != NULL && concerns_all(hidden->code))
        return krc_return(hidden->code, hidden, l->error);
    if (hidden != NULL)
        return refuse_alive(l, t, "it may be alive, because ", hidden->message);
    if (t->id == NULL && t->state != KRC_TRANSACTION_HANGING)
        return refuse_alive(l, t, "it may be young, and has no transactional id that krc can see",
                            "");
    if (t->state != KRC_TRANSACTION_HANGING)
        return refuse_alive(l, t, "its coordinator is going to end it", "");
    return KRC_OK;
}

/* Takes it from the rest of the handle's listing, if that is of this partition; NULL: not there. */
static const struct krc_transaction *take_listed(krc_admin *admin, const char *topic,
                                                 int32_t partition, int64_t first_offset)
{
    const struct krc_transaction *t;
    while ((t = krc_transaction_at(admin->listed, admin->listed_next++)) != NULL)
        if (t->first_offset == first_offset && t->partition == partition &&
            strcmp(t->topic, topic) == 0)
            return t;
    return NULL;
}

/* The caller's list may be old, so the partition is listed again.  A loop over its transactions
 * would then take quadratic time, so a listing also serves later ones while it is fresh. */
static int find_open(struct listing *l, const krc_committed_list *selection, int64_t first_offset,
                     const struct krc_transaction **t)
{
    krc_admin *admin = l->admin;
    const struct krc_committed *place = krc_committed_at(selection, 0);
    l->logs = admin->logs[KRC_READ_UNCOMMITTED];
    if (krc_monotonic_ms() - admin->listed_ms < KRC_FRESH_MS &&
        (*t = take_listed(admin, place->topic, place->partition, first_offset)) != NULL)
        return KRC_OK;
    int rc = list_selected(l, selection);
    krc_transaction_list_free(admin->listed);
    admin->listed = l->list;
    admin->listed_next = 0;
    admin->listed_ms = rc < 0 ? 0 : krc_monotonic_ms();
    KRC_TRY(rc);
    KRC_TRY(krc_return(l->list->summaries->error.code, &l->list->summaries->error, l->error));
    if ((*t = take_listed(admin, place->topic, place->partition, first_offset)) == NULL)
        return krc_fail(l->error, KRC_E_NOT_FOUND,
                        "%s-%d: no open transaction begins at offset %lld", place->topic,
                        (int)place->partition, (long long)first_offset);
    return KRC_OK;
}

static int abort_selected(struct listing *l, const krc_committed_list *selection,
                          int64_t first_offset)
{
    const struct krc_transaction *t = NULL;
    KRC_TRY(krc_admin_stay(l->admin, l->error));
    KRC_TRY(find_open(l, selection, first_offset, &t));
    if (!krc_option_number(l->options, KRC_OPTION_INCLUDE_OPEN))
        KRC_TRY(check_hanging(l, t));
    return krc_option_number(l->options, KRC_OPTION_DRY_RUN)
               ? KRC_OK
               : krc_abort_transaction(l->logs, t->topic, t->partition, t, l->error);
}

int krc_admin_abort_transaction(krc_admin *admin, const char *topic, int32_t partition,
                                int64_t first_offset, const krc_options *options, krc_error *error)
{
    krc_error why = {0};
    struct listing l = {admin, options, .error = &why};
    krc_committed_list *selection = krc_committed_list_new();
    int rc = krc_options_check(options, __func__, &why);
    if (rc >= 0 && !krc_admin_has_cluster(admin))
        rc = krc_fail(&why, KRC_E_STATE,
                      "only a cluster can abort a transaction: set bootstrap.servers");
    if (rc >= 0)
        rc = selection == NULL ? krc_fail_nomem(&why, sizeof *selection)
                               : krc_committed_put(selection, "", topic, partition, -1, &why);
    if (rc >= 0)
        rc = abort_selected(&l, selection, first_offset);
    krc_committed_list_free(selection);
    return krc_return(rc, &why, error);
}
