/*
 * What all kinds of backup share: the list of partitions, cursors, and the survey.
 */
#include "admin/restore/backup.h"

#include "base/bytes.h"
#include "base/vec.h"

int krc_backup_part(struct krc_backup *b, const char *topic, int32_t partition,
                    struct krc_backup_part **part, krc_error *error)
{
    const size_t *found = krc_partition_map_find(&b->by_name, topic, partition);
    if (found != NULL) {
        *part = &b->parts[*found];
        return KRC_OK;
    }
    const char *name = krc_arena_text(&b->arena, krc_bytes_of(topic));
    if (name == NULL)
        return krc_fail_nomem(error, strlen(topic));
    KRC_TRY(KRC_GROW(b->parts, b->count, error));
    KRC_TRY(krc_partition_map_add(&b->by_name, topic, partition, b->count, error));
    *part = &b->parts[b->count++];
    **part = (struct krc_backup_part){.topic = name,
                                      .partition = partition,
                                      .is_selected = b->selects(b->selection, topic, partition),
                                      .until = KRC_NO_END,
                                      .current_until = KRC_NO_END,
                                      .oldest_ms = -1,
                                      .newest_ms = -1};
    return KRC_OK;
}

int krc_backup_add_span(struct krc_backup_part *part, struct krc_backup_span span, krc_error *error)
{
    KRC_TRY(KRC_GROW(part->spans, part->span_count, error));
    part->spans[part->span_count++] = span;
    return KRC_OK;
}

/* ---- Cursors --------------------------------------------------------------------------------- */

int krc_backup_seek(struct krc_backup_cursor *c, struct krc_backup *backup,
                    const struct krc_backup_part *part, int64_t offset, krc_error *error)
{
    *c = (struct krc_backup_cursor){.backup = backup, .part = part};
    return offset == part->until ? KRC_OK : backup->ops->seek(c, offset, error);
}

int krc_backup_next(struct krc_backup_cursor *c, krc_error *error)
{
    KRC_TRY(krc_check_interrupt(&c->backup->config->interrupt, "restoring", error));
    return c->state == NULL ? 0 : c->backup->ops->next(c, error);
}

void krc_backup_end(struct krc_backup_cursor *c)
{
    if (c->state != NULL)
        c->backup->ops->end(c);
    c->state = NULL;
    krc_buffer_free(&c->scratch);
}

int krc_backup_unpack(struct krc_backup_cursor *c, krc_error *error)
{
    struct krc_item *item = &c->item;
    if (item->records.count > 0)
        return KRC_OK;
    int rc =
        krc_records_open(&item->records, item->batch.bytes, &item->batch.header, c->backup->codecs,
                         (size_t)c->backup->config->max_decompressed_bytes, &c->scratch, error);
    if (rc < 0)
        krc_error_in(error, "%s-%d", c->part->topic, (int)c->part->partition);
    return rc;
}

/* ---- The survey ------------------------------------------------------------------------------ */

static void count_time(struct krc_backup_part *part, int64_t ms)
{
    if (ms >= 0 && (part->oldest_ms < 0 || ms < part->oldest_ms))
        part->oldest_ms = ms;
    if (ms > part->newest_ms)
        part->newest_ms = ms;
}

/* Of the timestamps, only the first and the highest of each batch are seen. */
static void count_item(struct krc_backup_part *part, struct krc_item *item)
{
    const struct krc_batch_header *header = &item->batch.header;
    struct krc_record first;
    count_time(part, header->max_timestamp);
    if (krc_item_next_record(item, &first))
        count_time(part, first.timestamp_ms);
    else if (header->timestamp_type == KRC_CREATE_TIME && !header->has_delete_horizon)
        count_time(part, header->base_timestamp);
    if (header->count == 1 && header->size > part->largest_record)
        part->largest_record = header->size;
    if (header->size > part->largest_batch)
        part->largest_batch = header->size;
    part->records += item->count;
    part->bytes += header->size;
}

static int note_epoch(struct krc_backup_part *part, const struct krc_item *item, krc_error *error)
{
    bool was_truncated = part->span_count > 0 && part->spans[0].history < part->history;
    if (!was_truncated ||
        (part->epoch_count > 0 && part->epochs[part->epoch_count - 1].epoch >= item->epoch))
        return KRC_OK;
    KRC_TRY(KRC_GROW(part->epochs, part->epoch_count, error));
    part->epochs[part->epoch_count++] = (struct krc_backup_epoch){item->epoch, item->from};
    return KRC_OK;
}

/* Narrows the range to the records that are there now, so that the backup may grow meanwhile. */
static int survey(struct krc_backup *b, struct krc_backup_part *part, krc_error *error)
{
    struct krc_backup_cursor c;
    int64_t from = 0, until = 0;
    int rc = krc_backup_seek(&c, b, part, part->from, error);
    while (rc >= 0 && (rc = krc_backup_next(&c, error)) == 1) {
        from = part->records == 0 ? c.item.from : from;
        until = c.item.to;
        count_item(part, &c.item);
        rc = note_epoch(part, &c.item, error);
    }
    krc_backup_end(&c);
    part->from = from;
    part->until = until;
    return rc;
}

static int by_partition(const void *left, const void *right)
{
    const struct krc_backup_part *a = left, *b = right;
    int order = strcmp(a->topic, b->topic);
    return order != 0 ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

static int settle_histories(struct krc_backup *b, krc_error *error)
{
    int64_t wanted = krc_option_number(b->options, KRC_OPTION_HISTORY);
    bool is_found = wanted == 0;
    size_t kept = 0;
    for (size_t i = 0; i < b->count; i++) {
        const struct krc_backup_part *part = &b->parts[i];
        is_found |= part->history == wanted;
        if (part->is_of_other_topic && (part->span_count > 0 || part->state != NULL))
            return krc_fail(
                error, KRC_E_AMBIGUOUS,
                "the paths have %s-%d of two topics of that name: restore them one by one",
                part->topic, (int)part->partition);
    }
    for (size_t i = 0; i < b->count; i++)
        if (!b->parts[i].is_of_other_topic)
            b->parts[kept++] = b->parts[i];
    b->count = kept;
    return is_found ? KRC_OK
                    : krc_fail(error, KRC_E_NOT_FOUND,
                               "%s %d: no selected partition has that history; krc files lists "
                               "those of a replay",
                               krc_option_label(b->options, KRC_OPTION_HISTORY), (int)wanted);
}

int krc_backup_open(struct krc_backup *b, const char *const *paths, size_t count, krc_error *error)
{
    if ((b->codecs = krc_codecs_new()) == NULL)
        return krc_fail_nomem(error, 1);
    int rc = b->ops->open(b, paths, count, error);
    krc_partition_map_free(&b->by_name);
    if (rc >= 0)
        rc = settle_histories(b, error);
    if (b->count > 0)
        qsort(b->parts, b->count, sizeof *b->parts, by_partition);
    for (size_t i = 0; rc >= 0 && i < b->count; i++)
        if (b->parts[i].is_selected)
            rc = survey(b, &b->parts[i], error);
    b->is_surveyed = true;
    return rc;
}

const char *krc_backup_local_path(const struct krc_backup *b, const char *path)
{
    for (const struct krc_backup_copy *copy = b->copies; copy != NULL; copy = copy->next)
        if (strcmp(copy->url, path) == 0)
            return copy->download.directory;
    return path;
}

void krc_backup_close(struct krc_backup *b)
{
    if (b->state != NULL)
        b->ops->close(b);
    for (struct krc_backup_copy *copy = b->copies; copy != NULL; copy = copy->next)
        krc_download_close(&copy->download);
    krc_codecs_free(b->codecs);
    krc_arena_free(&b->arena);
    for (size_t i = 0; i < b->count; i++) {
        free(b->parts[i].spans);
        free(b->parts[i].epochs);
    }
    free(b->absent);
    free(b->enclosing);
    free(b->parts);
}
