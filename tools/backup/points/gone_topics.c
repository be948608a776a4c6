/*
 * Finds the restore points at which topics were deleted or recreated.
 *
 * Every topic has a partition 0, so the histories of that partition put the topics of one name in order.
 */
#include "backup/points/gone_topics.h"

#include "backup/points/catalog.h"
#include "util/cleanup.h"
#include "util/crc64.h"
#include "base/strbuf.h"
#include "base/vec.h"

struct topic_search {
    struct krc_saved_point *point;
    struct krc_storage *storage;
    const char *topic;
};

static int keep_if_with_topic(void *arg, int64_t id, krc_error *error)
{
    const struct topic_search *s = arg;
    int rc = krc_point_try_logs(s->point, s->storage, id, error);
    KRC_TRY(rc);
    bool may_be_earlier = rc == 0 || s->point->omits_topics;
    if (krc_point_find_log(s->point, s->topic, 0) != NULL)
        return 1;
    krc_saved_point_free(s->point);
    return !may_be_earlier;
}

/*
 * Loads the logs of the last point up to `highest` that has the topic.  The search skips only
 * points that omit hidden or excluded topics.  If it finds nothing, `point` is empty.
 */
static int load_last_with_topic(struct krc_saved_point *point, struct krc_storage *storage,
                                int64_t highest, const char *topic, krc_error *error)
{
    krc_saved_point_free(point);
    return krc_points_each(storage, highest, keep_if_with_topic,
                           &(struct topic_search){point, storage, topic}, error);
}

/* ---- The histories of a name ----------------------------------------------------------------- */

struct topic_histories {
    const struct krc_manifest_history *first, *end; /* of all its partitions */
};

static bool has_saved_records(struct topic_histories all, const struct krc_uuid *id)
{
    for (const struct krc_manifest_history *h = all.first; h < all.end; h++)
        if (krc_same_or_both_unknown(&h->topic_id, id) && h->account.delivered > 0)
            return true;
    return false;
}

static bool is_later_topic(const struct krc_manifest_history *h, const struct krc_uuid *id)
{
    for (; !krc_same_or_both_unknown(&h->topic_id, id); h--)
        if (h->cause == KRC_HISTORY_FIRST)
            return true;
    return false;
}

/* Whether this history had ended when the point was taken. */
static bool is_gone_at(const struct krc_manifest_history *h, const struct krc_saved_point *point)
{
    const struct krc_point_log *log = krc_point_find_log(point, h->topic, h->partition);
    const struct krc_deleted_topic *deleted = krc_point_find_deleted(point, h->topic);
    if (log != NULL)
        return log->history > 0 ? log->history > h->number : is_later_topic(h, &log->topic_id);
    return deleted != NULL &&
           (krc_same_or_unknown(&deleted->id, &h->topic_id) || is_later_topic(h, &deleted->id));
}

/* A truncation, or a new copy of a compacted partition, begins a history of the same topic. */
static bool is_last_of_topic(const struct krc_manifest_history *h)
{
    return h->is_newest || krc_beginning_of(h + 1) == KRC_BEGAN_BY_RECREATION;
}

static const struct krc_manifest_history *choose_gone_history(struct topic_histories all,
                                                              const struct krc_saved_point *newest)
{
    const struct krc_manifest_history *chosen = NULL;
    for (const struct krc_manifest_history *h = all.first; h < all.end && h->partition == 0; h++)
        if (is_last_of_topic(h) && is_gone_at(h, newest) &&
            (chosen == NULL || has_saved_records(all, &h->topic_id) ||
             !has_saved_records(all, &chosen->topic_id)))
            chosen = h;
    return chosen;
}

/* ---- The last point of each gone topic ------------------------------------------------------- */

struct gone_search {
    struct sought_topic {
        const struct krc_manifest_history *history;
        size_t low, high; /* the points before `low` lack it; it had not gone at `high` */
        struct krc_gone_topic found;
        bool is_later; /* than the one that was chosen for its name; its files have no records */
        bool has_tail; /* in its last point */
    } *topics;
    size_t count;
    struct krc_point_ids ids;
};

static bool has_offsets_at(const struct krc_saved_point *point, const char *topic)
{
    const struct krc_point_log *log;
    for (int32_t i = 0; (log = krc_point_find_log(point, topic, i)) != NULL; i++)
        if (log->until > 0 && log->until > log->start)
            return true;
    return false;
}

static bool has_tail_at(const struct krc_saved_point *point, const char *topic)
{
    const struct krc_point_log *log;
    for (int32_t i = 0; (log = krc_point_find_log(point, topic, i)) != NULL; i++)
        if (log->tail.len > 0)
            return true;
    return false;
}

static void take_last_point(struct sought_topic *t, const struct krc_saved_point *point)
{
    t->found.last_point = krc_point_find_log(point, t->found.name, 0) != NULL ? point->id : 0;
    t->found.had_records = has_offsets_at(point, t->found.name);
    t->has_tail = has_tail_at(point, t->found.name);
}

static void narrow_search(struct sought_topic *t, const struct krc_saved_point *point, size_t index)
{
    if (index < t->low || index >= t->high)
        return;
    if (is_gone_at(t->history, point)) {
        t->low = index + 1;
        t->found.gone_ms = point->time_ms;
    } else {
        t->high = index;
        take_last_point(t, point);
    }
}

static void drop_searched_point(struct gone_search *s, size_t index)
{
    memmove(&s->ids.list[index], &s->ids.list[index + 1],
            (--s->ids.count - index) * sizeof *s->ids.list);
    for (struct sought_topic *t = s->topics; t < s->topics + s->count; t++) {
        t->low -= t->low > index;
        t->high -= t->high > index;
    }
}

/* Each point that is loaded serves all topics, as many often go together. */
static int probe_point(struct gone_search *s, struct krc_storage *storage, size_t index,
                       krc_error *error)
{
    struct krc_saved_point point = {0};
    int rc = krc_point_try_logs(&point, storage, s->ids.list[index], error);
    if (rc == 0)
        drop_searched_point(s, index);
    for (size_t i = 0; rc == 1 && i < s->count; i++)
        narrow_search(&s->topics[i], &point, index);
    krc_saved_point_free(&point);
    return rc;
}

/* The last point before it went may lack it, because it was hidden by then. */
static int pass_omitting_points(struct sought_topic *t, struct krc_storage *storage, int64_t id,
                                krc_error *error)
{
    struct krc_saved_point point = {0};
    int rc = load_last_with_topic(&point, storage, id, t->found.name, error);
    take_last_point(t, &point);
    krc_saved_point_free(&point);
    return rc;
}

/* Of those with one name and one fate, the latest stays. */
static int add_gone_topic(struct krc_gone_topics *gone, const struct krc_gone_topic *topic,
                          krc_error *error)
{
    struct krc_gone_topic *last = gone->count > 0 ? &gone->list[gone->count - 1] : NULL;
    if (last == NULL || last->name != topic->name || last->fate != topic->fate) {
        KRC_TRY(KRC_GROW(gone->list, gone->count, error));
        gone->list[gone->count++] = *topic;
    } else if (topic->last_point >= last->last_point) {
        *last = *topic;
    }
    return KRC_OK;
}

static int search_points(struct gone_search *s, struct krc_storage *storage, int64_t newest,
                         struct krc_gone_topics *gone, krc_error *error)
{
    KRC_TRY(krc_points_list_ids(storage, newest - 1, &s->ids, error));
    for (size_t i = 0; i < s->count; i++)
        s->topics[i].high = s->ids.count;
    for (struct sought_topic *t = s->topics; t < s->topics + s->count; t++) {
        while (t->low < t->high)
            KRC_TRY(probe_point(s, storage, (t->low + t->high) / 2, error));
        if (t->found.last_point == 0 && t->high < s->ids.count)
            KRC_TRY(pass_omitting_points(t, storage, s->ids.list[t->high], error));
        if (t->found.last_point == 0)
            continue; /* its points have expired */
        if (!t->is_later || t->has_tail)
            KRC_TRY(add_gone_topic(gone, &t->found, error));
    }
    return KRC_OK;
}

/* Behind an open transaction, a topic may have records only in its points. */
static int seek_gone_histories(struct gone_search *s, struct topic_histories all,
                               const struct krc_saved_point *newest, krc_error *error)
{
    const struct krc_manifest_history *chosen = choose_gone_history(all, newest);
    const char *name = all.first->topic;
    const struct krc_gone_topic topic = {name,
                                         krc_point_find_log(newest, name, 0) != NULL
                                             ? KRC_TOPIC_WAS_RECREATED
                                             : KRC_TOPIC_WAS_DELETED,
                                         .gone_ms = newest->time_ms};
    if (chosen == NULL)
        return KRC_OK;
    for (const struct krc_manifest_history *h = chosen; h < all.end && h->partition == 0; h++)
        if (is_last_of_topic(h) && is_gone_at(h, newest)) {
            KRC_TRY(KRC_GROW(s->topics, s->count, error));
            s->topics[s->count++] =
                (struct sought_topic){h, .found = topic, .is_later = h > chosen};
        }
    return KRC_OK;
}

/* If brokers lose their disks and the controllers do not, the topics are empty under their old ids. */
static int seek_truncated_histories(struct gone_search *s, struct topic_histories all,
                                    const struct krc_saved_point *newest, krc_error *error)
{
    const struct krc_gone_topic topic = {all.first->topic, KRC_TOPIC_WAS_TRUNCATED,
                                         .gone_ms = newest->time_ms};
    for (const struct krc_manifest_history *h = all.first; h < all.end; h++) {
        if (h->is_newest || h[1].cause != KRC_HISTORY_TRUNCATED)
            continue;
        const struct krc_point_log *log = krc_point_find_log(newest, h->topic, h->partition);
        if (log == NULL || log->history <= h->number ||
            krc_is_other_topic(&log->topic_id, &h->topic_id))
            continue;
        KRC_TRY(KRC_GROW(s->topics, s->count, error));
        s->topics[s->count++] = (struct sought_topic){h, .found = topic};
    }
    return KRC_OK;
}

int krc_find_gone_topics(struct krc_gone_topics *gone, const struct krc_manifest *m,
                         const struct krc_saved_point *newest,
                         bool (*selects)(const void *selection, const char *topic,
                                         int32_t partition),
                         const void *selection, krc_error *error)
{
    struct gone_search s = {0};
    int rc = KRC_OK;
    for (size_t first = 0, end = 0; rc >= 0 && first < m->history_count; first = end) {
        const char *topic = m->histories[first].topic;
        bool is_selected = false;
        for (; end < m->history_count && strcmp(m->histories[end].topic, topic) == 0; end++)
            is_selected |= selects(selection, topic, m->histories[end].partition);
        const struct topic_histories all = {&m->histories[first], &m->histories[end]};
        if (is_selected && (rc = seek_gone_histories(&s, all, newest, error)) >= 0)
            rc = seek_truncated_histories(&s, all, newest, error);
    }
    if (rc >= 0 && s.count > 0)
        rc = search_points(&s, m->storage, newest->id, gone, error);
    free(s.topics);
    free(s.ids.list);
    return rc;
}

const struct krc_gone_topic *krc_gone_topic_named(const struct krc_gone_topics *gone,
                                                  const char *name)
{
    for (size_t i = 0; i < gone->count; i++)
        if (gone->list[i].fate != KRC_TOPIC_WAS_TRUNCATED && strcmp(gone->list[i].name, name) == 0)
            return &gone->list[i];
    return NULL;
}

/* ---- In a list of points --------------------------------------------------------------------- */

static uint64_t digest_of_topic(const char *name, const struct krc_uuid *id, bool is_deleted)
{
    return krc_crc64(krc_crc64(is_deleted, name, strlen(name)), id, sizeof *id);
}

uint64_t krc_digest_of_topics(const struct krc_saved_point *point)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < point->log_count; i++)
        sum += digest_of_topic(point->logs[i].topic, &point->logs[i].topic_id, false);
    for (size_t i = 0; i < point->deleted_count; i++)
        sum += digest_of_topic(point->deleted[i].name, &point->deleted[i].id, true);
    return sum;
}

static int load_topics_digest(struct krc_point_topics *p, struct krc_storage *storage,
                              krc_error *error)
{
    struct krc_saved_point point = {0};
    if (p->digest != 0)
        return KRC_OK;
    KRC_TRY(krc_point_try_logs(&point, storage, p->id, error));
    p->digest = krc_digest_of_topics(&point);
    krc_saved_point_free(&point);
    return KRC_OK;
}

static bool has_gone_since(const struct krc_point_log *then, const struct krc_saved_point *point)
{
    const struct krc_point_log *now = krc_point_find_log(point, then->topic, 0);
    return now != NULL ? krc_is_other_topic(&then->topic_id, &now->topic_id)
                       : krc_point_find_deleted(point, then->topic) != NULL;
}

static void name_if_gone(struct krc_strbuf *names, const struct krc_point_log *then,
                         const struct krc_saved_point *point)
{
    if (then != NULL && then->partition == 0 && has_gone_since(then, point))
        krc_build(names, "%s%s", names->buffer.len > 0 ? "," : "", then->topic);
}

/* Those that `before` lacks with a doubt. */
static int name_gone_hidden_topics(struct krc_strbuf *names, const struct krc_saved_point *before,
                                   const struct krc_saved_point *point, struct krc_storage *storage,
                                   krc_error *error)
{
    struct krc_saved_point earlier = {0};
    int rc = KRC_OK;
    for (size_t i = 0; rc >= 0 && i < before->doubt_count; i++) {
        const char *topic = before->doubts[i].topic;
        if (krc_point_find_log(before, topic, 0) != NULL ||
            (krc_point_find_log(point, topic, 0) == NULL &&
             krc_point_find_deleted(point, topic) == NULL))
            continue;
        if (krc_point_find_log(&earlier, topic, 0) == NULL)
            rc = load_last_with_topic(&earlier, storage, before->id, topic, error);
        name_if_gone(names, krc_point_find_log(&earlier, topic, 0), point);
    }
    krc_saved_point_free(&earlier);
    return rc;
}

static int compare_with_point_before(struct krc_point_topics *p, struct krc_storage *storage,
                                     krc_error *error)
{
    KRC_AUTO(krc_saved_point_free) struct krc_saved_point point = {0};
    KRC_AUTO(krc_saved_point_free) struct krc_saved_point before = {0};
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf names = {0};
    int rc = krc_point_try_logs(&point, storage, p[0].id, error);
    if (rc == 1)
        rc = krc_point_try_logs(&before, storage, p[1].id, error);
    for (size_t i = 0; i < before.log_count; i++)
        name_if_gone(&names, &before.logs[i], &point);
    if (rc == 1)
        rc = name_gone_hidden_topics(&names, &before, &point, storage, error);
    KRC_TRY(rc);
    KRC_TRY(krc_strbuf_check(&names, error));
    if (names.buffer.len > 0 && (p->gone = strdup(krc_built(&names))) == NULL)
        return krc_fail_nomem(error, names.buffer.len);
    return KRC_OK;
}

int krc_mark_gone_topics(struct krc_point_topics *points, size_t count, struct krc_storage *storage,
                         krc_error *error)
{
    if (count < 2)
        return KRC_OK;
    KRC_TRY(load_topics_digest(&points[0], storage, error));
    KRC_TRY(load_topics_digest(&points[count - 1], storage, error));
    if (points[0].digest == points[count - 1].digest)
        return KRC_OK;
    if (count == 2)
        return compare_with_point_before(points, storage, error);
    KRC_TRY(krc_mark_gone_topics(points, count / 2 + 1, storage, error));
    return krc_mark_gone_topics(points + count / 2, count - count / 2, storage, error);
}

int krc_find_earlier_point(struct krc_earlier_point *e, const char *topic, krc_error *error)
{
    if (strcmp(e->topic, topic) == 0)
        return KRC_OK;
    e->topic = topic;
    return load_last_with_topic(&e->point, e->storage, KRC_LAST_POINT, topic, error);
}
