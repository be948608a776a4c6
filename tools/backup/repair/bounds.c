/*
 * Derives the offsets of files whose commits are gone.
 *
 * Each commit has the account of its history, so two of them say what was saved between them.
 */
#include "backup/repair/bounds.h"

#include "archive/commit.h"
#include "base/bytes.h"
#include "util/cleanup.h"

static const struct krc_commit_progress unknown = {.end = -1, .records = -1};

/* By the commit that has published the file. */
static int progress_with(const struct krc_manifest_history *h, size_t index,
                         struct krc_commit_progress *progress, krc_error *error)
{
    KRC_AUTO(krc_commit_free)
    struct krc_commit_object c = krc_no_commit(h->manifest->storage, h->topic, h->partition);
    *progress = unknown;
    if (krc_is_stand_in(&h->files[index]))
        return KRC_OK;
    KRC_TRY(krc_commit_read(&c, h->files[index].span.last_commit, error));
    return krc_commit_progress_of(&c, h->number, progress, error);
}

int krc_bounds_of_file(const struct krc_manifest_history *h, size_t index,
                       struct krc_offset_range *offsets, krc_error *error)
{
    struct krc_commit_progress progress = unknown;
    *offsets = krc_range_of_file(h, index);
    if (index + 1 < h->file_count && krc_is_stand_in(&h->files[index + 1]))
        KRC_TRY(progress_with(h, index, &progress, error));
    offsets->to = krc_greatest(offsets->to, progress.end);
    return KRC_OK;
}

/* The history's records before a row, or all of them; negative: unknown. */
static int count_before(const struct krc_manifest_history *h, size_t index, int64_t *records,
                        krc_error *error)
{
    struct krc_commit_progress progress = {.records = h->account.delivered};
    if (index < h->file_count)
        KRC_TRY(progress_with(h, index, &progress, error));
    *records = progress.records;
    for (size_t i = index; *records >= 0 && i < h->file_count &&
                           h->files[i].span.last_commit == h->files[index].span.last_commit;
         i++)
        *records = h->files[i].row.records < 0 ? -1 : *records - h->files[i].row.records;
    return KRC_OK;
}

static bool is_unlisted(const struct krc_manifest_history *h, size_t index)
{
    return index < h->file_count && krc_is_stand_in(&h->files[index]) &&
           !krc_file_has_expired(h, &h->files[index]);
}

int krc_bounds_of_unlisted(const struct krc_manifest_history *h, size_t index,
                           struct krc_unlisted_bounds *b, krc_error *error)
{
    struct krc_commit_progress before = {.end = -1, .records = 0};
    int64_t after;
    for (b->next = index + 1; is_unlisted(h, b->next);)
        b->next++;
    if (index > 0)
        KRC_TRY(progress_with(h, index - 1, &before, error));
    KRC_TRY(count_before(h, b->next, &after, error));
    b->offsets.from = krc_greatest(h->files[index].row.first_offset, before.end);
    b->offsets.to = b->next < h->file_count ? h->files[b->next].row.first_offset : h->account.to;
    b->records_end = h->files[b->next - 1].span.to;
    b->records = before.records >= 0 && after >= before.records ? after - before.records : -1;
    return KRC_OK;
}
