/*
 * The list of a backup's partitions.
 */
#include "backup/restore/input.h"

#include "base/bytes.h"
#include "base/vec.h"

int krc_input_part(struct krc_restore_input *b, const char *topic, int32_t partition,
                   struct krc_input_part **part, krc_error *error)
{
    const size_t *found = krc_partition_map_find(&b->by_name, topic, partition);
    if (found != NULL) {
        *part = &b->parts[*found];
        return KRC_OK;
    }
    KRC_TRY(krc_arena_keep(&b->arena, &topic, topic, error));
    KRC_TRY(KRC_GROW(b->parts, b->count, error));
    KRC_TRY(krc_partition_map_add(&b->by_name, topic, partition, b->count, error));
    *part = &b->parts[b->count++];
    **part = (struct krc_input_part){.topic = topic,
                                     .partition = partition,
                                     .is_selected = b->selects(b->selection, topic, partition),
                                     .from = KRC_EARLIEST,
                                     .until = KRC_NO_END,
                                     .current_until = KRC_NO_END,
                                     .oldest_ms = -1,
                                     .newest_ms = -1};
    return KRC_OK;
}

static int by_partition(const void *left, const void *right)
{
    const struct krc_input_part *a = left, *b = right;
    int order = strcmp(a->topic, b->topic);
    return order != 0 ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

void krc_input_sort(struct krc_restore_input *b)
{
    krc_partition_map_free(&b->by_name);
    krc_sort(b->parts, b->count, sizeof *b->parts, by_partition);
}

size_t krc_input_parts_of_topic(const struct krc_restore_input *b, size_t first)
{
    size_t end = first + 1;
    while (end < b->count && strcmp(b->parts[end].topic, b->parts[first].topic) == 0)
        end++;
    return end - first;
}

void krc_input_free_parts(struct krc_restore_input *b)
{
    for (size_t i = 0; i < b->count; i++) {
        free(b->parts[i].epochs);
        free(b->parts[i].checkpoint.log.later);
        krc_index_free(&b->parts[i].open_transactions);
        free(b->parts[i].markers);
    }
    free(b->parts);
    for (size_t i = 0; i < b->downloaded.count; i++)
        krc_buffer_free(&b->downloaded.list[i].text);
    free(b->downloaded.list);
    krc_partition_map_free(&b->downloaded.by_name);
    krc_partition_map_free(&b->by_name);
    krc_arena_free(&b->arena);
    krc_archive_view_close(b->view);
}
