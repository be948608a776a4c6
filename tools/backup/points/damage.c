/*
 * Lists the offsets that an archive should have but cannot deliver.
 *
 * A staged file is no damage: the backup that is running, or the next one, publishes it.
 */
#include "backup/points/damage.h"

#include "base/bytes.h"
#include "base/vec.h"

int krc_damage_add(struct krc_damage_list *list, struct krc_damaged_range range, krc_error *error)
{
    KRC_TRY(krc_arena_keep(&list->texts, &range.topic, range.topic, error));
    KRC_TRY(krc_arena_keep(&list->texts, &range.detail, range.detail, error));
    KRC_TRY(KRC_GROW(list->ranges, list->count, error));
    list->ranges[list->count++] = range;
    return KRC_OK;
}

static int add_absent_files(struct krc_damage_list *list, const struct krc_manifest_history *h,
                            krc_error *error)
{
    for (size_t i = 0; i < h->file_count; i++) {
        const struct krc_manifest_file *file = &h->files[i];
        const struct krc_damaged_range range = {h->topic,         h->partition,
                                                h->number,        krc_range_of_file(h, i),
                                                KRC_DAMAGED_FILE, file->path};
        if (file->state == KRC_ARCHIVED_MISSING || file->state == KRC_ARCHIVED_SHORT ||
            file->state == KRC_ARCHIVED_UNLISTED)
            KRC_TRY(krc_damage_add(list, range, error));
    }
    return KRC_OK;
}

static int add_recorded_losses(struct krc_damage_list *list, const struct krc_manifest_history *h,
                               krc_error *error)
{
    for (size_t i = 1; i < h->read_count; i++) {
        const struct krc_damaged_range range = {
            h->topic,         h->partition,
            h->number,        {h->read[i - 1].to, h->read[i].from},
            KRC_LOST_OFFSETS, ""};
        KRC_TRY(krc_damage_add(list, range, error));
    }
    return KRC_OK;
}

int krc_damage_add_listed(struct krc_damage_list *list, const struct krc_manifest *m,
                          krc_error *error)
{
    for (size_t i = 0; i < m->history_count; i++) {
        KRC_TRY(add_absent_files(list, &m->histories[i], error));
        KRC_TRY(add_recorded_losses(list, &m->histories[i], error));
    }
    return KRC_OK;
}

void krc_damage_free(struct krc_damage_list *list)
{
    free(list->ranges);
    krc_arena_free(&list->texts);
    *list = (struct krc_damage_list){0};
}

void krc_damage_print(const struct krc_damaged_range *d, struct krc_strbuf *head)
{
    krc_build_comma(head);
    krc_build(head, "{\"topic\":");
    krc_build_json(head, d->topic);
    krc_build(head, ",\"partition\":%d,\"history\":%d,\"from\":%lld,\"to\":%lld", (int)d->partition,
              (int)d->history, (long long)d->offsets.from, (long long)d->offsets.to);
    if (d->cause == KRC_DAMAGED_FILE) {
        krc_build(head, ",\"file\":");
        krc_build_json(head, d->detail);
    }
    krc_build(head, "}");
}

int krc_damage_parse(struct krc_damage_list *damage, const struct krc_json *list, krc_error *error)
{
    for (const struct krc_json *one = krc_json_items(list); one != NULL; one = one->next) {
        const char *file = krc_json_text_of(one, "file");
        const struct krc_damaged_range range = {
            krc_json_text_of(one, "topic"),
            (int32_t)krc_json_natural_of(one, "partition", INT32_MAX),
            (int32_t)krc_json_natural_of(one, "history", INT32_MAX),
            {krc_json_natural_of(one, "from", INT64_MAX),
             krc_json_natural_of(one, "to", INT64_MAX)},
            file != NULL ? KRC_DAMAGED_FILE : KRC_LOST_OFFSETS,
            file != NULL ? file : ""};
        if (range.topic == NULL)
            return 0;
        KRC_TRY(krc_damage_add(damage, range, error));
    }
    return 1;
}
