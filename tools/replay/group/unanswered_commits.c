/*
 * Resolves commits that got no answer: remove the sender from the group, then ask what is
 * committed.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/shell.h"
#include "base/vec.h"
#include "replay/group/pending.h"
#include "store_tables/pending.h"

struct commit {
    struct krc_pending pending;
    char *topic, *member_id; /* the texts of `pending` */
    bool is_asked_again;     /* until there is an answer */
    bool is_of_deleted_topic;
    int rc; /* 1: taken, and confirmed; 0: not taken, and cut; or an error */
    krc_error why;
};

struct unanswered {
    const struct krc_topic_partition *only; /* NULL: all partitions */
    bool asks_again;                        /* until there is an answer */
    struct commit *list;
    size_t count;
    krc_error *error;
};

/* ---- Which ---------------------------------------------------------------------------------- */

static int gather(void *arg, const struct krc_pending *pending)
{
    struct unanswered *all = arg;
    const struct krc_topic_partition *only = all->only;
    if (only != NULL &&
        (only->partition != pending->partition || strcmp(only->topic, pending->topic) != 0))
        return 0;
    KRC_TRY(KRC_GROW(all->list, all->count, all->error));
    struct commit *l = &all->list[all->count++];
    *l = (struct commit){.pending = *pending,
                         .topic = strdup(pending->topic),
                         .member_id = strdup(pending->member_id),
                         .is_asked_again = all->asks_again};
    l->pending.topic = l->topic;
    l->pending.member_id = l->member_id;
    return l->topic == NULL || l->member_id == NULL
               ? krc_fail_nomem(all->error, strlen(pending->topic))
               : 0;
}

static void free_all(struct unanswered *all)
{
    for (size_t i = 0; i < all->count; i++) {
        free(all->list[i].topic);
        free(all->list[i].member_id);
    }
    free(all->list);
}

/* ---- What cannot be decided ----------------------------------------------------------------- */

static void fail(const struct krc_replay_run *run, struct commit *l, int rc, const char *what)
{
    const struct krc_pending *p = &l->pending;
    l->rc = krc_fail(
        &l->why, rc,
        "%s-%d: cannot tell whether group %s has the commit of offsets %lld to %lld from %s: %s",
        p->topic, (int)p->partition, run->config->group_id, (long long)krc_pending_from(p),
        (long long)p->to, run->output.path, what);
    krc_error_at(&l->why, p->topic, p->partition, p->to, -1);
}

static void cannot_ask(const struct krc_replay_run *run, struct commit *l)
{
    char what[700];
    int rc =
        l->rc == KRC_E_INTERRUPTED ? KRC_E_TIMEOUT : l->rc; /* an interrupt would not be reported */
    snprintf(what, sizeof what, "%.200s; %s (records could be in two outputs, or in none)",
             l->why.message,
             l->is_asked_again
                 ? "asking again; nothing is written until there is an answer"
                 : "nothing changed; the next run, or --recover, asks again before it writes");
    fail(run, l, rc, what);
}

/* Another output may have these records, too: the user has to decide. */
static void cannot_decide(const struct krc_replay_run *run, struct commit *l, const char *why)
{
    const struct krc_pending *p = &l->pending;
    char what[900];
    snprintf(what, sizeof what,
             "%s; nothing changed. To keep these records, run with sqlite3 in %s: DELETE FROM "
             "pending WHERE topic = '%s' AND partition = %d",
             why, KRC_SHELL(NULL, run->output.store), p->topic, (int)p->partition);
    fail(run, l, KRC_E_MISMATCH, what);
}

/* ---- Asking --------------------------------------------------------------------------------- */

static void remove_sender(struct krc_replay_run *run, struct commit *l)
{
    l->rc = krc_client_expel(run->client, l->member_id, l->pending.is_classic, &l->why);
    if (l->rc < 0)
        cannot_ask(run, l);
}

/* Whether the topic id is the one that was read: a recreated topic has no such offsets. */
static int is_same_topic(struct krc_replay_run *run, const struct commit *l,
                         const struct krc_topic *topic, krc_error *error)
{
    struct krc_stored row;
    int rc = krc_store_load(run->output.db, krc_store_group(run->config), l->topic,
                            l->pending.partition, &row, error);
    return rc <= 0 ? rc : krc_same_or_unknown(&topic->id, &row.topic_id);
}

static void confirm(struct krc_replay_run *run, struct commit *l)
{
    l->rc = krc_pending_resolve(run, &l->pending, true, &l->why);
    l->rc = l->rc < 0 ? l->rc : 1;
}

/* The group's offsets are deleted with their topic.  The output may then have the only copy of the
 * records, so it keeps them. */
static struct krc_topic *find_topic(struct krc_replay_run *run, struct commit *l)
{
    const char *name = l->topic;
    struct krc_metadata *metadata = &run->client->cluster.metadata;
    bool wants_all = metadata->all_wanted;
    metadata->all_wanted = false; /* a list of all topics also omits those that are denied */
    l->rc = krc_client_load_topics(run->client, &name, 1, &l->why);
    metadata->all_wanted = wants_all;
    if (l->rc < 0 && l->rc != KRC_E_NOT_FOUND) {
        cannot_ask(run, l);
        return NULL;
    }
    /* a lagging broker may lack the partition; only the coordinator has to know it */
    struct krc_topic *topic = krc_topic_with_partition(metadata, name, 0);
    int same =
        topic == NULL || krc_topic_is_gone(topic) ? 0 : is_same_topic(run, l, topic, &l->why);
    if (same > 0)
        return topic;
    l->rc = same;
    l->is_of_deleted_topic = same == 0;
    if (l->is_of_deleted_topic)
        confirm(run, l);
    return NULL;
}

static void compare(struct krc_replay_run *run, struct commit *l,
                    const struct krc_committed_offset *now)
{
    const struct krc_pending *p = &l->pending;
    struct krc_lineage lineage;
    char why[200] = "it no longer has a committed offset";
    krc_lineage_read(&lineage, now->metadata);
    switch (krc_lineage_judge(&lineage, now->offset, run->sink_id, p->owned_from, p->from, p->to)) {
    case KRC_TAKEN:
        confirm(run, l);
        return;
    case KRC_NOT_TAKEN:
        l->rc = krc_pending_resolve(run, p, false, &l->why);
        return;
    case KRC_UNDECIDABLE:
        break;
    }
    if (now->offset >= 0)
        snprintf(why, sizeof why, "it is now at %lld, and %s", (long long)now->offset,
                 lineage.count > 0
                     ? "no longer records which member wrote offsets that old"
                     : "the commit does not say which member wrote the earlier offsets");
    cannot_decide(run, l, why);
}

static void ask(struct krc_replay_run *run, struct commit *l)
{
    struct krc_committed_offset now = {.topic = find_topic(run, l),
                                       .partition = l->pending.partition};
    if (now.topic == NULL)
        return;
    l->rc = krc_client_fetch_committed(run->client, &now, 1, &l->why);
    if (l->rc < 0)
        cannot_ask(run, l);
    else
        compare(run, l, &now);
    free(now.metadata);
}

/* One by one: few commits are pending at a time. */
static int resolve_each(struct krc_replay_run *run, struct unanswered *all, krc_error *error)
{
    KRC_TRY(krc_store_each_pending(run->output.db, gather, all, error));
    for (size_t i = 0; i < all->count; i++) {
        struct commit *l = &all->list[i];
        remove_sender(run, l);
        if (l->rc >= 0)
            ask(run, l);
    }
    return KRC_OK;
}

/* ---- In a run ------------------------------------------------------------------------------- */

static int resolve_once(struct krc_replay_run *run, const struct krc_topic_partition *place,
                        bool asks_again, krc_error *why)
{
    struct unanswered all = {.only = place, .asks_again = asks_again, .error = why};
    int rc = resolve_each(run, &all, why);
    if (rc >= 0 && all.count > 0) {
        rc = all.list[0].rc;
        *why = all.list[0].why;
    }
    free_all(&all);
    return rc;
}

/* An event has its partition beside the message, so this cuts the error's "TOPIC-PARTITION: ". */
static void report_wait(struct krc_replay_run *run, const struct krc_topic_partition *place,
                        const krc_error *why)
{
    const char *name_end = strstr(why->message, ": ");
    krc_run_note(run, KRC_KIND_REMARK, place, 0, 0, "%s",
                 name_end == NULL ? why->message : name_end + 2);
}

/* With --follow, asks until the coordinator answers. */
int krc_unanswered_resolve(struct krc_replay_run *run, const struct krc_topic_partition *place,
                           krc_error *error)
{
    enum { PAUSE_MS = 1000 };
    krc_error why;
    for (bool reported = false;; reported = true) {
        bool asks_again = run->options->follow && !krc_run_is_stopped(run);
        int rc = resolve_once(run, place, asks_again, &why);
        if (rc != KRC_E_TIMEOUT && rc != KRC_E_IO)
            asks_again = false;
        if (rc < 0 && !asks_again && error != NULL)
            *error = why;
        if (!asks_again)
            return rc;
        if (!reported)
            report_wait(run, place, &why);
        for (int64_t until_ms = krc_loop_now_ms() + PAUSE_MS;
             krc_loop_now_ms() < until_ms && !krc_run_is_stopped(run);)
            krc_loop_wait(run->client->loop, krc_client_look_ms(run->client, until_ms));
    }
}

/* ---- Before one ----------------------------------------------------------------------------- */

static void report(struct krc_replay_run *run, const struct commit *l)
{
    const struct krc_pending *p = &l->pending;
    int64_t from = krc_pending_from(p);
    struct krc_topic_partition place = {.topic = p->topic, .partition = p->partition};
    krc_run_note(run, KRC_KIND_REMARK, &place, from, p->to,
                 l->is_of_deleted_topic ? "the topic was deleted before the group had confirmed "
                                          "the commit of offsets %lld to %lld: they stay"
                 : l->rc > 0 ? "the group has the commit of offsets %lld to %lld: they stay"
                             : "the group does not have the commit of offsets %lld to %lld: they "
                               "are removed from this output",
                 (long long)from, (long long)p->to);
}

/* Returns the first that could not be resolved. */
static int report_all(struct krc_replay_run *run, const struct unanswered *all, krc_error *error)
{
    const struct commit *first = NULL;
    for (size_t i = 0; i < all->count; i++) {
        const struct commit *l = &all->list[i];
        if (l->rc >= 0)
            report(run, l);
        else if (first == NULL)
            first = l;
    }
    if (first == NULL)
        return KRC_OK;
    *error = first->why;
    return first->rc;
}

int krc_unanswered_resolve_all(struct krc_replay_run *run, krc_error *error)
{
    struct unanswered all = {.error = error};
    int rc = resolve_each(run, &all, error);
    if (rc >= 0)
        rc = report_all(run, &all, error);
    free_all(&all);
    return rc < 0 ? rc : krc_pending_cut(run, NULL, error);
}
