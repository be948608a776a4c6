/*
 * Commits offsets to a cluster's groups without being a member, which works while they have none.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/groups/group_cluster.h"
#include "admin/groups/store_offsets.h"
#include "admin/topics.h"
#include "util/cleanup.h"
#include "util/commit_metadata.h"
#include "consumer/private.h"
#include "kafka/cluster/cluster.h"

struct change {
    const krc *handle;
    const krc_committed_list *list;
    bool *is_committed; /* of each row; NULL: not wanted */
    krc_error *error;
};

/* The rows of one group, which are neighbours. */
struct rows {
    const char *group;
    size_t first, count;
};

/* ---- Checks ---------------------------------------------------------------------------------- */

static int put_entry(struct change *c, const struct krc_committed *row,
                     struct krc_commit_entry *entry)
{
    struct krc_topic *topic =
        krc_topic_with_partition(&c->handle->client->cluster.metadata, row->topic, row->partition);
    if (topic == NULL)
        return krc_fail(c->error, KRC_E_NOT_FOUND,
                        "the cluster has no partition %s-%d: no offset was committed", row->topic,
                        (int)row->partition);
    KRC_TRY(krc_committed_check_topic(row, c->handle, c->error));
    /* with an epoch of the future, a Java consumer would ignore the cluster's metadata as old */
    int32_t newest = krc_partition_info(topic, row->partition)->leader_epoch;
    bool is_reached = newest < 0 || row->leader_epoch <= newest;
    *entry = (struct krc_commit_entry){.topic = topic,
                                       .partition = row->partition,
                                       .offset = row->offset,
                                       .epoch = is_reached ? row->leader_epoch : -1};
    return KRC_OK;
}

static int check_rows(struct change *c)
{
    struct krc_commit_entry entry;
    for (size_t i = 0; i < krc_committed_count(c->list); i++)
        KRC_TRY(put_entry(c, krc_committed_at(c->list, i), &entry));
    return KRC_OK;
}

/* ---- Committing ------------------------------------------------------------------------------ */

enum { NAMED_MAX = 600, LONGEST_NAME = 300 /* a topic name has at most 249 characters */ };

/* "t-0, t-3 and 5 more" */
static void name_committed(const struct krc_commit_entry *entries, size_t count,
                           char text[static NAMED_MAX])
{
    size_t len = 0, left = 0;
    text[0] = '\0';
    for (size_t i = 0; i < count; i++) {
        if (entries[i].error_code != 0)
            continue;
        if (len + LONGEST_NAME > NAMED_MAX)
            left++;
        else
            len += (size_t)snprintf(text + len, NAMED_MAX - len, "%s%s-%d", len == 0 ? "" : ", ",
                                    entries[i].topic->name, (int)entries[i].partition);
    }
    if (left > 0)
        snprintf(text + len, NAMED_MAX - len, " and %zu more", left);
}

/* Whether any offset was refused; a request refused as a whole has no codes. */
static bool any_refused(const struct krc_commit_entry *entries, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (entries[i].error_code != 0)
            return true;
    return false;
}

static bool is_unanswered(int rc)
{
    return rc == KRC_E_TIMEOUT || rc == KRC_E_IO;
}

/* Explains a failure: which offsets were committed, as far as known. */
static int explain(struct change *c, const struct rows *rows,
                   const struct krc_commit_entry *entries, const krc_error *why)
{
    char which[NAMED_MAX] = "";
    const char *before = rows->first > 0 ? "; the groups that come before it were committed" : "";
    if (is_unanswered(why->code))
        return krc_fail(
            c->error, why->code,
            "%.800s; it is not known whether the offsets of group %.100s were committed%s",
            why->message, rows->group, before);
    if (why->code == KRC_E_MISMATCH) /* nothing was sent, and the message says so */
        return krc_fail(c->error, why->code, "%.800s%s", why->message, before);
    if (any_refused(entries, rows->count))
        name_committed(entries, rows->count, which);
    return krc_fail(c->error, why->code, "%.400s; committed of it: %s%s", why->message,
                    which[0] == '\0' ? "none" : which, before);
}

static int commit_entries(struct change *c, const struct rows *rows,
                          struct krc_commit_entry *entries)
{
    struct krc_group_commit commit = {
        .coordinator =
            krc_coordinator_of(&c->handle->client->cluster.coordinators, KRC_GROUP, rows->group),
        .entries = entries,
        .count = rows->count};
    krc_error why;
    if (commit.coordinator == NULL)
        return krc_fail_nomem(c->error, 1);
    int rc = krc_client_commit(c->handle->client, &commit, &why);
    bool has_codes = rc >= 0 || (!is_unanswered(rc) && any_refused(entries, rows->count));
    for (size_t i = 0; has_codes && c->is_committed != NULL && i < rows->count; i++)
        c->is_committed[rows->first + i] = entries[i].error_code == 0;
    if (rc < 0 &&
        commit.request.error_code == KRC_KAFKA_UNKNOWN_MEMBER_ID) { /* members have joined since */
        krc_error members;
        rc = krc_group_check_idle(c->handle->client, rows->group, &members);
        if (rc < 0)
            why = members;
        rc = why.code;
    }
    return rc < 0 ? explain(c, rows, entries, &why) : rc;
}

static int put_entries(struct change *c, const struct rows *rows, struct krc_commit_entry *entries,
                       struct krc_arena *texts)
{
    for (size_t i = 0; i < rows->count; i++) {
        const struct krc_committed *row = krc_committed_at(c->list, rows->first + i);
        KRC_TRY(put_entry(c, row, &entries[i]));
        if (row->metadata == NULL)
            continue;
        entries[i].metadata = krc_commit_metadata_bytes(texts, row->metadata);
        if (entries[i].metadata.data == NULL)
            return krc_fail_nomem(c->error, strlen(row->metadata));
    }
    return KRC_OK;
}

static int commit_group(struct change *c, const struct rows *rows)
{
    KRC_AUTO_PTR(free) struct krc_commit_entry *entries = calloc(rows->count, sizeof *entries);
    if (entries == NULL)
        return krc_fail_nomem(c->error, rows->count * sizeof *entries);
    KRC_AUTO(krc_arena_free) struct krc_arena texts = {0};
    KRC_TRY(put_entries(c, rows, entries, &texts));
    return commit_entries(c, rows, entries);
}

/* ---- All groups ------------------------------------------------------------------------------ */

static int commit_groups(struct change *c)
{
    const struct krc_committed *row;
    for (size_t first = 0; (row = krc_committed_at(c->list, first)) != NULL;) {
        struct rows rows = {.group = row->group, .first = first};
        while ((row = krc_committed_at(c->list, first + rows.count)) != NULL &&
               strcmp(row->group, rows.group) == 0)
            rows.count++;
        KRC_TRY(commit_group(c, &rows));
        first += rows.count;
    }
    return KRC_OK;
}

int krc_group_cluster_commit(krc *handle, const krc_committed_list *list, bool *is_committed,
                             krc_error *error)
{
    struct change c = {handle, list, is_committed, error};
    KRC_TRY(krc_need_coordinators(handle, error));
    KRC_TRY(krc_refresh_topics(handle, list, error));
    KRC_TRY(check_rows(&c)); /* before anything is changed */
    KRC_TRY(krc_groups_check_idle(handle->client, list, error));
    return commit_groups(&c);
}
