/*
 * Finds the histories of an archived partition that the user may have meant instead of the default
 * one, which is the oldest, and looks up offsets in them.
 */
#include "admin/histories.h"

#include <string.h>

#include "admin/handle.h"
#include "archive/reading/view.h"
#include "consumer/private.h"
#include "consumer/source/places.h"

static const struct krc_archived_partition *default_log(const krc *logs, const char *topic,
                                                        int32_t partition)
{
    const struct krc_log_place *place = logs == NULL || logs->places.archives == NULL
                                            ? NULL
                                            : krc_log_places_get(&logs->places, topic, partition);
    return place != NULL && place->provider != NULL && krc_archived(place)->is_default_history
               ? krc_archived(place)
               : NULL;
}

static const struct krc_manifest_history *last_full_copy(const struct krc_manifest_history *h)
{
    while (!h->is_newest && krc_beginning_of(h + 1) == KRC_BEGAN_AS_FULL_COPY)
        h++;
    return h;
}

/* Full copies have the same offsets, so the last one stands for them all.  NULL: no more. */
static const struct krc_manifest_history *next_other_log(const struct krc_manifest_history *h,
                                                         const struct krc_uuid *id)
{
    for (h = last_full_copy(h); !h->is_newest;) {
        h = last_full_copy(h + 1);
        if (id == NULL || krc_same_or_unknown(id, &h->topic_id))
            return h;
    }
    return NULL;
}

static int32_t number_to_choose(const struct krc_manifest_history *h)
{
    return h->is_newest ? krc_number_for_newest(h) : h->number;
}

int32_t krc_next_other_history(const krc *logs, const char *topic, int32_t partition,
                               const struct krc_uuid *id, int32_t after)
{
    const struct krc_archived_partition *p = default_log(logs, topic, partition);
    const struct krc_manifest_history *h = p == NULL ? NULL : next_other_log(p->history, id);
    while (h != NULL && number_to_choose(h) <= after)
        h = next_other_log(h, id);
    return h == NULL ? 0 : number_to_choose(h);
}

void krc_mention_later_history(const krc *logs, const char *topic, int32_t partition)
{
    const struct krc_archived_partition *p = default_log(logs, topic, partition);
    if (p != NULL && krc_has_later_records(p->history))
        krc_admin_report(logs->config, KRC_FOUND_LEFT_OUT, KRC_IN_PARTITION(topic, partition),
                         "%s-%d: this is the log from before it was truncated or recreated: set "
                         "archive.history=%d for the current log",
                         topic, (int)partition, (int)krc_number_for_newest(p->history));
}

/* Returns 1 if the history has another answer, or cannot be read. */
static int answers_differently(const krc *logs, const struct krc_archived_partition *chosen,
                               const struct krc_manifest_history *h,
                               const struct krc_offset_query *query, krc_error *error)
{
    struct krc_archived_partition other = {.config = chosen->config, .prefetch = chosen->prefetch};
    struct krc_offset_query again = *query;
    int rc = krc_archived_add(&other, h, error);
    if (rc >= 0)
        rc = krc_archived_finish(&other, error);
    if (rc >= 0)
        rc = krc_linked_archives->answer(&other.place, logs->codecs, &again, error);
    krc_archived_free(&other);
    return rc < 0 ? krc_doubt_if_unreadable(rc) : again.offset != query->offset;
}

/* Returns 1, and explains it in `error`, if a later history has another answer. */
static int ask_again(const krc *logs, const struct krc_offset_query *q, const struct krc_uuid *id,
                     krc_error *error)
{
    const struct krc_archived_partition *p = default_log(logs, q->topic, q->partition);
    if (p == NULL || q->error.code < 0)
        return 0;
    const struct krc_manifest_history *h = p->history;
    int rc = 0;
    while (rc == 0 && (h = next_other_log(h, id)) != NULL)
        rc = answers_differently(logs, p, h, q, error);
    if (rc == 1)
        (void)krc_fail(error, KRC_E_STATE,
                       "%s-%d: offset %lld is from the log before it was truncated or recreated, "
                       "and a later history has another: set archive.history=%d for the current "
                       "log, or %d to keep this one",
                       q->topic, (int)q->partition, (long long)q->offset,
                       (int)krc_number_for_newest(h), (int)p->history->number);
    return rc;
}

static int report_other_answers(const krc *logs, const struct krc_offset_query *queries,
                                size_t count, const struct krc_uuid *id, enum krc_found kind,
                                krc_error *error)
{
    krc_error why;
    int differs = 0;
    for (const struct krc_offset_query *q = queries; q < queries + count; q++) {
        if (differs && q->partition == q[-1].partition && strcmp(q->topic, q[-1].topic) == 0)
            continue;
        if ((differs = ask_again(logs, q, id, &why)) < 0)
            return krc_return(differs, &why, error);
        if (differs)
            krc_admin_report(logs->config, kind, KRC_IN_PARTITION(q->topic, q->partition), "%s",
                             why.message);
    }
    return KRC_OK;
}

int krc_ask_other_histories(const krc *logs, const struct krc_offset_query *queries, size_t count,
                            const struct krc_uuid *id, krc_error *error)
{
    return report_other_answers(logs, queries, count, id, KRC_FOUND_OFFSET_UNPROVEN, error);
}

int krc_report_left_out_answers(const krc *logs, const struct krc_offset_query *queries,
                                size_t count, krc_error *error)
{
    return report_other_answers(logs, queries, count, NULL, KRC_FOUND_LEFT_OUT, error);
}

int krc_need_one_answer(const krc *logs, const struct krc_offset_query *query, krc_error *error)
{
    int rc = ask_again(logs, query, NULL, error);
    return rc == 1 ? KRC_E_STATE : rc;
}
