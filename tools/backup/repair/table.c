/*
 * The partitions and histories of an archive under repair.
 */
#include "backup/repair/repair.h"

#include "base/bytes.h"
#include "base/names.h"
#include "base/vec.h"

int krc_repair_partition(struct krc_repairing *r, const char *topic, int32_t partition,
                         struct krc_mended_partition **found)
{
    const size_t *at = krc_partition_map_find(&r->by_name, topic, partition);
    if (at == NULL) {
        KRC_TRY(krc_arena_keep(&r->texts, &topic, topic, r->error));
        KRC_TRY(KRC_GROW(r->partitions, r->count, r->error));
        KRC_TRY(krc_partition_map_add(&r->by_name, topic, partition, r->count, r->error));
        r->partitions[r->count++] = (struct krc_mended_partition){topic, .partition = partition};
    }
    *found = &r->partitions[at != NULL ? *at : r->count - 1];
    return KRC_OK;
}

int krc_repair_history(struct krc_repairing *r, struct krc_mended_partition *p, int32_t number,
                       struct krc_mended_history **found)
{
    size_t at = p->count;
    while (at > 0 && p->histories[at - 1].number >= number)
        at--;
    if (at == p->count || p->histories[at].number != number) {
        KRC_TRY(KRC_MAKE_GAP(p->histories, p->count, at, r->error));
        p->count++;
        p->histories[at] = (struct krc_mended_history){p->topic, p->partition, number,
                                                       .points = {-1, -1, -1, -1, NULL}};
    }
    *found = &p->histories[at];
    return KRC_OK;
}

void krc_repair_free_table(struct krc_repairing *r)
{
    for (struct krc_mended_partition *p = r->partitions; p < r->partitions + r->count; p++) {
        for (size_t i = 0; i < p->count; i++) {
            free(p->histories[i].rows);
            free(p->histories[i].losses);
        }
        free(p->histories);
    }
    free(r->partitions);
    krc_partition_map_free(&r->by_name);
    krc_damage_free(&r->damage);
    krc_arena_free(&r->texts);
}

/* ---- Rows and losses ------------------------------------------------------------------------- */

int krc_mended_add_row(struct krc_repairing *r, struct krc_mended_history *h,
                       struct krc_stored_file row)
{
    char name[KRC_FILE_NAME_MAX];
    struct krc_file_id id = krc_file_id_of(h->topic, h->partition, h->number, row.first_offset);
    krc_format_file_name(&r->naming, &id, name);
    row.topic = h->topic;
    row.partition = h->partition;
    row.history = h->number;
    row.is_finished = true;
    row.name = name;
    KRC_TRY(krc_arena_keep(&r->texts, &row.name, row.name, r->error));
    KRC_TRY(krc_arena_keep(&r->texts, &row.marks, row.marks, r->error));
    KRC_TRY(KRC_GROW(h->rows, h->row_count, r->error));
    h->rows[h->row_count++] = row;
    return KRC_OK;
}

/* Nothing says what the lost offsets were counted as, so records go first. */
static void count_as_lost(struct krc_account *a, int64_t offsets)
{
    int64_t *const counts[] = {&a->delivered, &a->absent, &a->aborted, &a->control};
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        int64_t taken = krc_least(offsets, *counts[i]);
        *counts[i] -= taken;
        a->lost += taken;
        offsets -= taken;
    }
}

int krc_mended_lose(struct krc_repairing *r, struct krc_mended_history *h,
                    struct krc_offset_range lost)
{
    lost.from = krc_greatest(lost.from, h->account.from);
    for (size_t i = 0; lost.from < lost.to; i++) {
        int64_t to = i < h->loss_count ? krc_least(lost.to, h->losses[i].from) : lost.to;
        if (lost.from < to) {
            KRC_TRY(KRC_MAKE_GAP(h->losses, h->loss_count, i, r->error));
            h->loss_count++;
            h->losses[i] = (struct krc_mended_loss){lost.from, to, .is_new = true};
            count_as_lost(&h->account, to - lost.from);
        }
        lost.from = krc_greatest(lost.from, h->losses[i].to);
    }
    return KRC_OK;
}

int krc_repair_note_damage(struct krc_repairing *r, struct krc_damage_list *list,
                           const struct krc_mended_partition *p, struct krc_damaged_range range)
{
    KRC_TRY(krc_damage_add(list, range, r->error));
    for (const struct krc_mended_history *h = p->histories; h < p->histories + p->count; h++)
        if (h->number == range.history + 1 && h->cause == KRC_HISTORY_TRUNCATED &&
            h->account.from > range.offsets.from) {
            range.history = h->number;
            range.offsets.to = krc_least(range.offsets.to, h->account.from);
            KRC_TRY(krc_damage_add(list, range, r->error));
        }
    return KRC_OK;
}

void krc_mended_extend(struct krc_mended_history *h, int64_t to, int64_t records)
{
    int64_t more = krc_greatest(to - h->account.to, 0);
    records = krc_least(krc_greatest(records, 0), more);
    h->account.to += more;
    h->account.delivered += records;
    h->account.absent += more - records;
}

/* ---- Filling it ------------------------------------------------------------------------------ */

static int take_listed_history(struct krc_repairing *r, const struct krc_manifest_history *listed)
{
    struct krc_mended_partition *p;
    struct krc_mended_history *h;
    KRC_TRY(krc_repair_partition(r, listed->topic, listed->partition, &p));
    KRC_TRY(krc_repair_history(r, p, listed->number, &h));
    h->listed = listed;
    h->cause = listed->cause;
    h->topic_id = listed->topic_id;
    h->is_compacted = listed->policy >= KRC_POLICY_COMPACT;
    h->account = listed->account;
    for (size_t i = 1; i < listed->read_count; i++) {
        KRC_TRY(KRC_GROW(h->losses, h->loss_count, r->error));
        h->losses[h->loss_count++] =
            (struct krc_mended_loss){listed->read[i - 1].to, .to = listed->read[i].from};
    }
    return KRC_OK;
}

static int take_listed_name(struct krc_repairing *r, const char *name)
{
    struct krc_mended_partition *p;
    struct krc_mended_history *h;
    struct krc_commit_object c;
    struct krc_file_id id;
    if (krc_has_prefix(name, KRC_COMMITS) && krc_commit_parse_name(&c, r->storage, name)) {
        KRC_TRY(krc_repair_partition(r, c.topic, c.partition, &p));
        p->last_commit = krc_greatest(p->last_commit, c.number);
    } else if (krc_is_own_name(&r->naming, name, &id) &&
               krc_is_topic_name(id.topic, strlen(id.topic))) {
        KRC_TRY(krc_repair_partition(r, id.topic, id.partition, &p));
        KRC_TRY(krc_repair_history(r, p, id.history, &h));
    }
    return KRC_OK;
}

/* A history that the manifest has only for a stray has read nothing. */
int krc_repair_list_histories(struct krc_repairing *r)
{
    for (size_t i = 0; r->manifest != NULL && i < r->manifest->history_count; i++)
        if (r->manifest->histories[i].read_count > 0)
            KRC_TRY(take_listed_history(r, &r->manifest->histories[i]));
    for (size_t i = 0; i < r->listing.count; i++)
        KRC_TRY(take_listed_name(r, r->listing.entries[i].name));
    return KRC_OK;
}

struct krc_listing krc_mended_names(const struct krc_repairing *r,
                                    const struct krc_mended_history *h)
{
    char directory[KRC_FILE_NAME_MAX];
    struct krc_file_id id = krc_file_id_of(h->topic, h->partition, h->number, 0);
    krc_format_file_name(&r->naming, &id, directory);
    strchr(directory, '/')[1] = '\0';
    return krc_listing_part(&r->listing, (struct krc_listing){.prefix = directory});
}
