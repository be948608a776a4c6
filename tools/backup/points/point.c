/*
 * A restore point in memory.
 */
#include "backup/points/point.h"

#include <stdarg.h>

#include "base/bytes.h"
#include "base/vec.h"

int krc_point_add_log(struct krc_saved_point *point, struct krc_point_log log, krc_error *error)
{
    KRC_TRY(krc_arena_keep(&point->texts, &log.topic, log.topic, error));
    KRC_TRY(KRC_GROW(point->logs, point->log_count, error));
    int rc =
        krc_partition_map_add(&point->by_name, log.topic, log.partition, point->log_count, error);
    if (rc == 0)
        point->logs[point->log_count++] = log;
    return rc;
}

const struct krc_point_log *krc_point_find_log(const struct krc_saved_point *point,
                                               const char *topic, int32_t partition)
{
    const size_t *index = krc_partition_map_find(&point->by_name, topic, partition);
    return index != NULL ? &point->logs[*index] : NULL;
}

const struct krc_topic_settings *krc_point_settings(const struct krc_saved_point *point,
                                                    const struct krc_point_log *log)
{
    return log != NULL && log->settings > 0 ? &point->settings[log->settings - 1] : NULL;
}

bool krc_is_log_compacted(const struct krc_saved_point *point, const struct krc_point_log *log)
{
    const struct krc_topic_settings *settings = krc_point_settings(point, log);
    return settings != NULL && krc_settings_compact(settings);
}

int krc_point_add_deleted(struct krc_saved_point *point, struct krc_deleted_topic topic,
                          krc_error *error)
{
    KRC_TRY(krc_arena_keep(&point->texts, &topic.name, topic.name, error));
    KRC_TRY(KRC_GROW(point->deleted, point->deleted_count, error));
    size_t at = point->deleted_count++;
    for (; at > 0 && strcmp(point->deleted[at - 1].name, topic.name) > 0; at--)
        point->deleted[at] = point->deleted[at - 1];
    point->deleted[at] = topic;
    return KRC_OK;
}

static int by_deleted_name(const void *name, const void *topic)
{
    return strcmp(name, ((const struct krc_deleted_topic *)topic)->name);
}

const struct krc_deleted_topic *krc_point_find_deleted(const struct krc_saved_point *point,
                                                       const char *topic)
{
    return krc_find_sorted(topic, point->deleted, point->deleted_count, sizeof *point->deleted,
                           by_deleted_name);
}

void krc_saved_point_free(struct krc_saved_point *point)
{
    for (size_t i = 0; i < point->log_count; i++) {
        free(point->logs[i].later);
        krc_buffer_free(&point->logs[i].tail);
    }
    for (size_t i = 0; i < point->settings_count; i++)
        free(point->settings[i].list);
    free(point->settings);
    free(point->logs);
    free(point->deleted);
    free(point->doubts);
    krc_partition_map_free(&point->by_name);
    krc_committed_list_free(point->offsets);
    krc_arena_free(&point->texts);
    *point = (struct krc_saved_point){0};
}

/* ---- Doubts ---------------------------------------------------------------------------------- */

static void add_to_reason(struct krc_saved_point *point, const char *reason)
{
    size_t len = strlen(point->reason);
    const char *separator = len > 0 ? "; " : "";
    if (strstr(point->reason, reason) == NULL &&
        len + strlen(separator) + strlen(reason) < sizeof point->reason)
        strcpy(stpcpy(point->reason + len, separator), reason);
}

/* False: there is no memory for it. */
static bool list_doubt(struct krc_saved_point *point, const char *topic, const char *reason,
                       enum krc_curability curability)
{
    const struct krc_doubt doubt = {krc_arena_text(&point->texts, krc_bytes_of(topic)),
                                    krc_arena_text(&point->texts, krc_bytes_of(reason)),
                                    curability == KRC_CURABLE};
    if (doubt.topic == NULL || doubt.reason == NULL ||
        KRC_GROW(point->doubts, point->doubt_count, NULL) < 0)
        return false;
    point->doubts[point->doubt_count++] = doubt;
    return true;
}

/* Without memory to list it, the doubt falls on all of the point. */
void krc_point_add_doubt(struct krc_saved_point *point, enum krc_doubt_scope scope,
                         const char *topic, enum krc_curability curability, const char *format, ...)
{
    char reason[sizeof point->reason];
    va_list arguments;
    if (!krc_is_every_topic(topic) && krc_point_doubt_of(point, topic) != NULL)
        return;
    va_start(arguments, format);
    vsnprintf(reason, sizeof reason, format, arguments);
    va_end(arguments);
    bool was_doubted_whole = krc_point_is_doubted_whole(point);
    if (!list_doubt(point, topic, reason, curability))
        scope = KRC_DOUBTS_ALL;
    if (scope > point->scope)
        point->scope = scope;
    if (krc_point_is_doubted_whole(point) || point->reason[0] == '\0')
        add_to_reason(point, reason);
    if (krc_point_is_doubted_whole(point) && !was_doubted_whole)
        for (size_t i = 0; i < point->doubt_count; i++)
            add_to_reason(point, point->doubts[i].reason);
}

const char *krc_point_doubt_of(const struct krc_saved_point *point, const char *topic)
{
    for (size_t i = 0; i < point->doubt_count; i++)
        if (strcmp(point->doubts[i].topic, topic) == 0)
            return point->doubts[i].reason;
    return NULL;
}

size_t krc_point_exclude_unproven_topics(struct krc_saved_point *point)
{
    size_t count = 0;
    for (struct krc_point_log *log = point->logs; log < point->logs + point->log_count; log++)
        if (!log->is_unseen && krc_point_doubt_of(point, log->topic) != NULL) {
            log->is_unseen = true;
            count++;
        }
    return count;
}

/* ---- Batches --------------------------------------------------------------------------------- */

bool krc_point_withholds(const struct krc_point_log *log, struct krc_later_txns txns)
{
    for (size_t i = 0; i < log->later_count; i++)
        if (log->later[i].producer == txns.producer && log->later[i].from <= txns.from)
            return true;
    return false;
}

bool krc_point_has_batch(const struct krc_point_log *log, const struct krc_batch_header *h)
{
    const struct krc_later_txns txns = {h->transactional ? h->producer_id : -1, h->base_offset};
    return h->base_offset < log->until && !krc_point_withholds(log, txns);
}

bool krc_tail_batch_at(const struct krc_buffer *tail, size_t at, struct krc_batch_header *h)
{
    krc_error ignored;
    return at < tail->len && krc_batch_parse(tail->data + at, tail->len - at, h, &ignored) == 1 &&
           (size_t)h->size <= tail->len - at && h->magic == 2 && !h->control && h->count > 0;
}

int krc_point_leave_out(struct krc_point_log *log, struct krc_later_txns later, krc_error *error)
{
    if (later.from >= log->until || krc_point_withholds(log, later))
        return KRC_OK;
    KRC_TRY(KRC_GROW(log->later, log->later_count, error));
    log->later[log->later_count++] = later;
    return KRC_OK;
}
