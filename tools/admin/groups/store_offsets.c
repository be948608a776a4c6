/*
 * Loads and saves a store's committed offsets, and checks that they belong to the log's cluster:
 * they are not valid in another.
 */
#include <stdlib.h>
#include <string.h>

#include "admin/groups/groups.h"
#include "admin/handle.h"
#include "admin/groups/store_offsets.h"
#include "admin/topics.h"
#include "base/clock.h"
#include "base/uuid.h"
#include "consumer/cluster_check.h"
#include "consumer/private.h"

/* ---- Loading --------------------------------------------------------------------------------- */

struct loading {
    krc_committed_list *list;
    krc_group_list *groups;
    struct krc_store *store;
    const krc *source;
    bool only_one;  /* a group was named: its error is the result */
    char *group;    /* of the last row; NULL: none yet */
    bool is_other;  /* it is of another cluster: leave it out... */
    bool has_moved; /* ... or it has moved here: drop topic ids and leader epochs */
    krc_error *error;
};

static int leave_out(struct loading *l, const char *group)
{
    struct krc_group failed = {.id = group, .coordinator = -1, .error = *l->error};
    l->is_other = true;
    return krc_group_list_add(l->groups, &failed, l->error);
}

static int enter_group(struct loading *l, const char *group)
{
    free(l->group);
    l->group = strdup(group);
    l->is_other = l->has_moved = false;
    if (l->group == NULL)
        return krc_fail_nomem(l->error, strlen(group));
    int rc = l->source == NULL
                 ? KRC_OK
                 : krc_check_cluster(l->store, group, krc_cluster_name(l->source), l->error);
    if (rc == KRC_E_MISMATCH && l->source->config->moved_cluster)
        l->has_moved = true;
    else if (rc == KRC_E_MISMATCH && !l->only_one)
        return leave_out(l, group);
    else
        KRC_TRY(rc);
    return KRC_OK;
}

static int load_row(void *arg, const char *group, const char *topic, int32_t partition,
                    const struct krc_stored *stored)
{
    struct loading *l = arg;
    struct krc_committed row = {
        .group = group,
        .topic = topic,
        .partition = partition,
        .leader_epoch = stored->leader_epoch,
        .offset = stored->offset,
        .metadata = stored->metadata,
        .history = stored->history,
        .commit_time_ms = stored->commit_time_ms,
        .topic_id = stored->topic_id,
        .pending_offset = -1,
    };
    if (l->group == NULL || strcmp(l->group, group) != 0)
        KRC_TRY(enter_group(l, group));
    if (l->is_other)
        return 0;
    if (l->has_moved) {
        row.leader_epoch = -1;
        row.topic_id = (struct krc_uuid){{0}};
    }
    int rc = krc_committed_add(l->list, &row, l->error);
    return rc < 0 ? rc : 0;
}

/* The check of a store reads all offsets, and a job for many groups opens the store for each.  So that
 * check gets only a small share of the time. */
static int open_checked(struct krc_store **store, const struct krc_committed_place *place,
                        enum krc_store_mode mode, krc_error *error)
{
    enum { QUICK_CHECK_MS = 2, TRUST_PER_CHECK = 50 };
    const krc_config *config = place->config;
    const struct krc_interrupt *interrupt = config == NULL ? NULL : &config->interrupt;
    int64_t began_ms = krc_monotonic_ms(), *trusted_until_ms = place->trusted_until_ms;
    if (config != NULL && config->adds_tables)
        return krc_store_open_adding_tables(store, place->store, mode, interrupt, error);
    if (trusted_until_ms != NULL && began_ms < *trusted_until_ms &&
        krc_store_open_again(store, place->store, mode, interrupt, error) >= 0)
        return KRC_OK;
    KRC_TRY(krc_store_open_offsets(store, place->store, mode, interrupt, error));
    int64_t ended_ms = krc_monotonic_ms();
    if (trusted_until_ms != NULL && ended_ms - began_ms >= QUICK_CHECK_MS)
        *trusted_until_ms = ended_ms + TRUST_PER_CHECK * (ended_ms - began_ms);
    return KRC_OK;
}

static int open_store(struct krc_store **store, const struct krc_committed_place *place,
                      enum krc_store_mode mode, krc_error *error)
{
    char note[KRC_UPGRADE_NOTE_MAX];
    const krc_config *config = place->config;
    if (config != NULL)
        KRC_TRACE(&config->tracer, KRC_TRACE_STORE, "opening %s", place->store);
    KRC_TRY(open_checked(store, place, mode, error));
    if (config != NULL && krc_store_was_upgraded(*store, note))
        krc_admin_note(config, KRC_KIND_STORE_UPGRADED, "%s", note);
    return KRC_OK;
}

int krc_committed_load(krc_committed_list *list, krc_group_list *groups, const char *group,
                       const struct krc_committed_place *from, krc_error *error)
{
    struct loading loading = {.list = list,
                              .groups = groups,
                              .source = from->source,
                              .only_one = group != NULL,
                              .error = error};
    KRC_TRY(open_store(&loading.store, from, KRC_STORE_READ_ONLY, error));
    int rc = krc_store_each(loading.store, group, load_row, &loading, error);
    krc_store_close(loading.store);
    free(loading.group);
    return rc;
}

/* ---- Saving ---------------------------------------------------------------------------------- */

struct saving {
    struct krc_store *store;
    const krc_committed_list *list;
    const struct krc_committed_place *to;
    const char *cluster; /* "": no log, or its cluster id is not known */
    krc_error *error;
};

static int check_listed(void *arg, const char *group, const char *topic, int32_t partition,
                        const struct krc_stored *stored)
{
    struct saving *s = arg;
    (void)stored;
    if (krc_committed_find(s->list, group, topic, partition) != NULL)
        return 0;
    return krc_fail(s->error, KRC_E_MISMATCH,
                    "group \"%s\" in %s cannot move to another cluster without %s-%d; nothing "
                    "changed; use another store or group",
                    group, s->to->store, topic, (int)partition);
}

/* Moves the whole group to another cluster. */
static int replace_cluster(struct saving *s, const char *group)
{
    if (s->cluster[0] == '\0')
        return krc_fail(s->error, KRC_E_MISMATCH,
                        "group \"%s\" in %s cannot move to a cluster without a known id; use "
                        "another store or group",
                        group, s->to->store);
    KRC_TRY(krc_store_each(s->store, group, check_listed, s, s->error));
    return krc_store_move(s->store, group, s->cluster, s->error);
}

/* Compares topic ids if the store does not have the group's cluster id. */
static int compare_topic_ids(const struct saving *s, const char *group)
{
    if (s->to->source == NULL)
        return KRC_OK;
    struct krc_cluster_here here = krc_handle_here(s->to->source);
    return here.moved ? KRC_OK : krc_compare_topic_ids(s->store, group, &here, false, s->error);
}

static int set_cluster(struct saving *s, const char *group)
{
    int rc = krc_check_cluster(s->store, group, s->cluster, s->error);
    if (rc < 0 && rc != KRC_E_MISMATCH)
        return rc;
    if (s->to->replaces && (rc != 0 || s->cluster[0] == '\0'))
        return replace_cluster(s, group);
    if (rc == KRC_E_MISMATCH && s->to->source->config->moved_cluster)
        return krc_store_move(s->store, group, s->cluster, s->error);
    if (rc != 1)
        return rc;
    KRC_TRY(compare_topic_ids(s, group));
    return krc_store_put_cluster(s->store, group, s->cluster, s->error);
}

int krc_committed_check_topic(const struct krc_committed *row, const krc *source, krc_error *error)
{
    struct krc_uuid there;
    if (source == NULL || !krc_source_has(source, row->topic, row->partition, &there) ||
        !krc_uuid_differs(&there, &row->topic_id))
        return KRC_OK;
    return krc_fail(
        error, KRC_E_MISMATCH,
        "%s-%d: offset %lld is of topic id %s, and the topic here has id %s: it was recreated, "
        "or this is another cluster; to find the same record here, use krc offsets migrate, "
        "or krc offsets translate for a file; leave out the topic id only if both logs have "
        "the same offsets",
        row->topic, (int)row->partition, (long long)row->offset,
        krc_letters_of(&row->topic_id).text, krc_letters_of(&there).text);
}

/* Adds the present topic's id, because the offset will be read there. */
static int find_topic_id(const struct saving *s, const struct krc_committed *row,
                         struct krc_uuid *topic_id)
{
    struct krc_uuid there = {0};
    KRC_TRY(krc_committed_check_topic(row, s->to->source, s->error));
    if (s->to->source != NULL)
        (void)krc_source_has(s->to->source, row->topic, row->partition, &there);
    *topic_id = krc_uuid_is_zero(&there) ? row->topic_id : there;
    return KRC_OK;
}

/* The new position for a row, given the stored one. */
static struct krc_stored moved(const struct krc_stored *before, const struct krc_committed *row,
                               const struct krc_uuid *topic_id, int64_t now_ms)
{
    struct krc_stored after = *before;
    bool is_another = krc_uuid_differs(&before->topic_id, topic_id);
    after.history += is_another;
    after.offset = row->offset;
    after.leader_epoch = is_another && krc_uuid_is_zero(&row->topic_id) ? -1 : row->leader_epoch;
    after.commit_time_ms = now_ms;
    after.settled = false;
    after.account = (struct krc_account){.from = row->offset, .to = row->offset};
    return after;
}

static int add_reset(const struct saving *s, const struct krc_committed *row, int64_t from,
                     int32_t history)
{
    struct krc_store_reset reset = {
        .time_ms = s->to->now_ms,
        .history = history,
        .from = from,
        .to = row->offset,
        .lost_from = row->offset,
        .lost_to = row->offset,
        .reason = s->to->reason,
    };
    KRC_TRY(
        krc_store_add_reset(s->store, row->group, row->topic, row->partition, &reset, s->error));
    return krc_store_put_epochs(s->store, row->group, row->topic, row->partition, NULL, 0,
                                s->error);
}

/* Fails if a reader has committed since the plan was made. */
static int check_unmoved(const struct saving *s, const struct krc_committed *row, int64_t found)
{
    if (s->to->before == NULL)
        return KRC_OK;
    const struct krc_committed *before = krc_committed_match(s->to->before, row);
    int64_t expected = before == NULL ? -1 : before->offset;
    if (found == expected)
        return KRC_OK;
    return krc_fail(
        s->error, KRC_E_MISMATCH,
        "%s-%d: the committed offset of group \"%s\" in %s is %lld, and was %lld (-1: none) "
        "before: another process commits for this group; nothing changed; stop it, and try again",
        row->topic, (int)row->partition, row->group, s->to->store, (long long)found,
        (long long)expected);
}

static int save_row(const struct saving *s, const struct krc_committed *row)
{
    struct krc_uuid topic_id;
    struct krc_stored stored = {.offset = -1, .history = 1, .leader_epoch = -1, .metadata = ""};
    KRC_TRY(find_topic_id(s, row, &topic_id));
    KRC_TRY(krc_store_load(s->store, row->group, row->topic, row->partition, &stored, s->error));
    int64_t from = stored.offset;
    KRC_TRY(check_unmoved(s, row, from));
    if (s->to->config != NULL)
        KRC_TRACE(&s->to->config->tracer, KRC_TRACE_STORE,
                  "[%s-%d] moving group %s from offset %lld to %lld", row->topic,
                  (int)row->partition, row->group, (long long)from, (long long)row->offset);
    if (from != row->offset || krc_uuid_differs(&stored.topic_id, &topic_id)) {
        stored = moved(&stored, row, &topic_id, s->to->now_ms);
        KRC_TRY(add_reset(s, row, from, stored.history));
    } else if (row->leader_epoch >= 0) {
        stored.leader_epoch = row->leader_epoch;
    }
    if (row->metadata != NULL)
        stored.metadata = row->metadata;
    if (!krc_uuid_is_zero(&topic_id))
        stored.topic_id = topic_id;
    return krc_store_put(s->store, row->group, row->topic, row->partition, &stored, s->error);
}

static int refuse_sink(const struct saving *s)
{
    int has_sink = krc_store_has_sink(s->store, s->error);
    if (has_sink <= 0)
        return has_sink;
    return krc_fail(s->error, KRC_E_STATE,
                    "%s holds the position of a replay output; moving it would duplicate or lose "
                    "records; replay into another target",
                    s->to->store);
}

static int save_rows(struct saving *s)
{
    const struct krc_committed *row, *before = NULL;
    KRC_TRY(refuse_sink(s));
    for (size_t i = 0; (row = krc_committed_at(s->list, i)) != NULL; before = row, i++) {
        if (before == NULL || strcmp(before->group, row->group) != 0)
            KRC_TRY(set_cluster(s, row->group));
        KRC_TRY(save_row(s, row));
    }
    return KRC_OK;
}

int krc_committed_save(const krc_committed_list *list, const struct krc_committed_place *to,
                       krc_error *error)
{
    struct saving saving = {.list = list, .to = to, .error = error};
    saving.cluster = to->source == NULL ? "" : krc_cluster_name(to->source);
    KRC_TRY(open_store(&saving.store, to, KRC_STORE_CREATE, error));
    int rc = krc_store_begin(saving.store, error);
    if (rc >= 0)
        rc = krc_store_end(saving.store, save_rows(&saving), error);
    krc_store_close(saving.store);
    return rc;
}

/* ---- Deleting -------------------------------------------------------------------------------- */

static int count_row(void *count, const char *group, const char *topic, int32_t partition,
                     const struct krc_stored *stored)
{
    (void)group, (void)topic, (void)partition, (void)stored;
    ++*(size_t *)count;
    return 0;
}

static int need_group(const struct saving *s, const char *group)
{
    size_t count = 0;
    KRC_TRY(krc_store_each(s->store, group, count_row, &count, s->error));
    return count > 0
               ? KRC_OK
               : krc_fail(s->error, KRC_E_NOT_FOUND, "%s has no group %s", s->to->store, group);
}

static int delete_rows(const struct saving *s)
{
    const struct krc_committed *row;
    struct krc_stored stored;
    KRC_TRY(refuse_sink(s));
    for (size_t i = 0; (row = krc_committed_at(s->list, i)) != NULL; i++) {
        if (i == 0)
            KRC_TRY(need_group(s, row->group));
        int rc =
            krc_store_load(s->store, row->group, row->topic, row->partition, &stored, s->error);
        KRC_TRY(rc);
        if (row->offset >= 0)
            KRC_TRY(check_unmoved(s, row, rc == 0 ? -1 : stored.offset));
        KRC_TRY(krc_store_delete(s->store, row->group, row->topic, row->partition, s->error));
    }
    return KRC_OK;
}

int krc_committed_delete(const krc_committed_list *list, const struct krc_committed_place *from,
                         krc_error *error)
{
    const struct krc_committed_place to = {
        .store = from->store, .before = list, .config = from->config};
    struct saving saving = {.list = list, .to = &to, .error = error};
    KRC_TRY(open_store(&saving.store, &to, KRC_STORE_EXISTING, error));
    int rc = krc_store_begin(saving.store, error);
    if (rc >= 0)
        rc = krc_store_end(saving.store, delete_rows(&saving), error);
    krc_store_close(saving.store);
    return rc;
}
