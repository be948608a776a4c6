/*
 * Chooses which history of each archived partition is read, topic by topic.
 */
#include "archive/reading/view.h"

#include "base/partition_map.h"
#include "base/vec.h"

struct choosing {
    struct krc_archive_view *view;
    const struct krc_history_choice *choice;
    struct krc_partition_map added;
    const struct krc_manifest_history *first, *end; /* of the present topic */
    struct krc_uuid id;                             /* that was chosen for it */
};

/* `h`: any history of the partition. */
static bool is_in_paths(const struct krc_manifest_history *h)
{
    while (h->cause != KRC_HISTORY_FIRST)
        h--;
    do
        for (size_t i = 0; i < h->file_count; i++)
            if (h->files[i].is_selected)
                return true;
    while (!h++->is_newest);
    return h[-1].manifest->is_whole;
}

static bool is_asked_for(const struct krc_history_choice *c, const struct krc_manifest_history *h)
{
    return h->number == c->number && is_in_paths(h) &&
           (c->selects == NULL || c->selects(c->selection, h->topic, h->partition));
}

/* Only other partitions show it, if the new topic has fewer.  A snapshot may bring it back. */
static bool was_deleted(const struct choosing *c, const struct krc_uuid *id)
{
    for (const struct krc_manifest_history *h = c->first; h < c->end; h++)
        if (h->cause == KRC_HISTORY_RECREATED && krc_same_or_both_unknown(&h[-1].topic_id, id) &&
            !krc_same_or_both_unknown(
                &krc_manifest_find(h->manifest, h->topic, h->partition, INT32_MAX)->topic_id, id))
            return true;
    return false;
}

static struct krc_uuid choose_id(const struct choosing *c)
{
    const struct krc_manifest_history *h;
    for (h = c->first; h < c->end; h++)
        if (h->is_named)
            return h->topic_id;
    for (h = c->first; h < c->end; h++)
        if (is_asked_for(c->choice, h))
            return h->topic_id;
    for (h = c->first; h < c->end; h++)
        if (h->is_newest && !krc_uuid_is_zero(&h->topic_id) && !was_deleted(c, &h->topic_id))
            return h->topic_id;
    return (struct krc_uuid){{0}};
}

/* A number chooses one topic for all partitions, but each partition counts its own histories.  In a
 * partition that is older than this one, a lower number may mean a deleted topic. */
int32_t krc_number_for_newest(const struct krc_manifest_history *h)
{
    const struct krc_manifest *m = h->manifest;
    const struct krc_manifest_history *newest =
        krc_manifest_find(m, h->topic, h->partition, INT32_MAX);
    int32_t highest = newest->number;
    for (size_t i = krc_manifest_count_up_to(m, newest->topic, INT32_MAX, INT32_MAX);
         i-- > 0 && strcmp(m->histories[i].topic, newest->topic) == 0;)
        if (m->histories[i].number > highest &&
            krc_same_or_unknown(&m->histories[i].topic_id, &newest->topic_id))
            highest = m->histories[i].number;
    return highest;
}

bool krc_has_later_records(const struct krc_manifest_history *h)
{
    bool is_same_log = true;
    while (!h++->is_newest) {
        is_same_log &= krc_beginning_of(h) == KRC_BEGAN_AS_FULL_COPY;
        if (!is_same_log && h->file_count > 0)
            return true;
    }
    return false;
}

static int rank_history(const struct choosing *c, const struct krc_manifest_history *h)
{
    return 4 * h->is_named + 2 * krc_same_or_unknown(&h->topic_id, &c->id) +
           (h->number == c->choice->number);
}

static int add_chosen(struct choosing *c, const struct krc_manifest_history *h, krc_error *error)
{
    struct krc_archive_view *v = c->view;
    const size_t *found = krc_partition_map_find(&c->added, h->topic, h->partition);
    if (found != NULL)
        return krc_archived_add(&v->partitions[*found], h, error);
    KRC_TRY(KRC_GROW(v->partitions, v->count, error));
    KRC_TRY(krc_partition_map_add(&c->added, h->topic, h->partition, v->count, error));
    v->partitions[v->count] = (struct krc_archived_partition){
        .config = v->archives->config,
        .prefetch = &v->prefetch,
        .is_of_other_topic = !h->is_named && krc_is_other_topic(&h->topic_id, &c->id)};
    return krc_archived_add(&v->partitions[v->count++], h, error);
}

/* A copy that is still being made does not count until it has caught up. */
static const struct krc_manifest_history *newest_copy_of(const struct krc_manifest_history *h)
{
    const struct krc_manifest_history *newest = h;
    while (!h->is_newest && krc_beginning_of(++h) == KRC_BEGAN_AS_FULL_COPY)
        if (h->account.to >= newest->account.to)
            newest = h;
    return newest;
}

/* `h`: its first history. */
static int choose_in_partition(struct choosing *c, const struct krc_manifest_history *h,
                               krc_error *error)
{
    const struct krc_manifest_history *chosen = h;
    const struct krc_manifest_history *pinned =
        c->choice->pin != NULL ? c->choice->pin(c->choice->pin_arg, h) : NULL;
    while (!h++->is_newest) {
        if (h->is_named && chosen->is_named)
            return krc_fail(
                error, KRC_E_AMBIGUOUS,
                "the paths have two histories of %s-%d (from before and after a truncation or "
                "recreation): name only one history, or the whole archive %s",
                h->topic, (int)h->partition, h->manifest->storage->location);
        if (rank_history(c, h) >= rank_history(c, chosen))
            chosen = h;
    }
    if (pinned != NULL && !chosen->is_named) {
        c->id = pinned->topic_id;
        return add_chosen(c, pinned, error);
    }
    if (c->choice->follows_log && chosen->expired.count > 0)
        while (chosen->file_count == 0 && !chosen->is_newest)
            chosen++;
    if (c->choice->follows_log && !chosen->is_named)
        chosen = newest_copy_of(chosen);
    return add_chosen(c, chosen, error);
}

static int choose_in_manifest(struct choosing *c, const struct krc_manifest *m, krc_error *error)
{
    for (size_t first = 0, end = 0; first < m->history_count; first = end) {
        c->first = &m->histories[first];
        while (end < m->history_count && strcmp(m->histories[end].topic, c->first->topic) == 0)
            end++;
        c->end = &m->histories[end];
        if (!c->choice->mixes_topics)
            c->id = choose_id(c);
        for (const struct krc_manifest_history *h = c->first; h < c->end; h++)
            if (h->cause == KRC_HISTORY_FIRST && is_in_paths(h) && !h->is_read_as_log)
                KRC_TRY(choose_in_partition(c, h, error));
    }
    return KRC_OK;
}

int krc_archive_view_open(struct krc_archive_view **view, struct krc_archives *archives,
                          const struct krc_history_choice *choice, krc_error *error)
{
    struct choosing c = { *view = calloc(1, sizeof **view), .choice = choice};
    int rc = KRC_OK;
    if (c.view == NULL)
        return krc_fail_nomem(error, sizeof **view);
    c.view->archives = archives;
    c.view->prefetch = KRC_NEW_PREFETCH;
    for (size_t i = 0; rc >= 0 && i < archives->count; i++)
        rc = choose_in_manifest(&c, archives->manifests[i], error);
    for (size_t i = 0; rc >= 0 && i < c.view->count; i++)
        rc = krc_archived_finish(&c.view->partitions[i], error);
    krc_partition_map_free(&c.added);
    return rc;
}

void krc_archive_view_close(struct krc_archive_view *view)
{
    if (view == NULL)
        return;
    krc_prefetch_free(&view->prefetch);
    for (size_t i = 0; i < view->count; i++)
        krc_archived_free(&view->partitions[i]);
    free(view->partitions);
    free(view);
}
