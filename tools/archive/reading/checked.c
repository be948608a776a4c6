/*
 * Reads archived files, and verifies the checksum of each section (stretch) before returning it.
 *
 * A stretch is read twice, to check it and to hand it out.  In between, the fetcher or the kernel keeps
 * it; only a stretch of a very large file is fetched again.
 */
#include "archive/reading/checked.h"

#include "archive/proof.h"
#include "base/bytes.h"

enum { KEPT_BYTES_MAX = 16 << 20, VIEW_BYTES_MAX = 1 << 30 };

int krc_checked_open(struct krc_checked_reader *p, struct krc_prefetch *shared,
                     struct krc_extents extents, const struct krc_interrupt *interrupt,
                     krc_error *error)
{
    *p = (struct krc_checked_reader){.interrupt = interrupt,
                                     .checked = calloc(extents.count + 1, sizeof *p->checked)};
    if (p->checked == NULL)
        return krc_fail_nomem(error, extents.count);
    /* a reader that seeks need not check a local file again, but each download is checked */
    for (size_t i = 0; i < extents.count; i++)
        if (!krc_storage_has(extents.list[i].file->storage, KRC_HAS_SERVER))
            p->checked[i].end = extents.list[i].file->proven_stretches;
    return krc_fetcher_open(&p->fetcher, shared, extents, error);
}

void krc_checked_close(struct krc_checked_reader *p)
{
    krc_fetcher_close(&p->fetcher);
    free(p->checked);
    p->checked = NULL;
}

/* Bytes [from, to). */
struct stretch {
    int64_t from, to;
};

/* False: the file has fewer. */
static bool find_stretch(const struct krc_stored_file *row, int number, struct stretch *s)
{
    int64_t size = row->marks != NULL ? krc_stretch_of(row->bytes) : row->bytes;
    if (!row->checksum.is_known || row->bytes == 0 || number > (row->bytes - 1) / size)
        return false;
    s->from = number * size;
    s->to = s->from + krc_least(size, row->bytes - s->from);
    return true;
}

static uint64_t checksum_at(const struct krc_stored_file *row, int64_t at)
{
    if (at == 0 || at == row->bytes)
        return at == 0 ? 0 : row->checksum.value;
    return krc_mark_at(row->marks, (size_t)(at / krc_stretch_of(row->bytes) - 1));
}

/* `wanted`: the first byte that will be handed out. */
static int sum_stretch(struct krc_checked_reader *p, size_t index, const struct stretch *s,
                       int64_t wanted, uint64_t *sum, krc_error *error)
{
    bool is_fetched_again = wanted < s->to && s->to - s->from > KEPT_BYTES_MAX;
    struct krc_bytes bytes;
    int rc = KRC_OK;
    p->fetcher.horizon = is_fetched_again ? s->to : INT64_MAX;
    for (int64_t at = s->from; at < s->to; at += (int64_t)bytes.len) {
        size_t len = (size_t)krc_least(s->to - at, VIEW_BYTES_MAX);
        krc_fetcher_release(&p->fetcher, index, is_fetched_again ? at : krc_least(at, wanted));
        if ((rc = krc_check_interrupt(p->interrupt, "reading an archive", error)) < 0 ||
            (rc = krc_fetcher_view(&p->fetcher, index, at, len, &bytes, error)) < 0)
            break;
        *sum = krc_crc64(*sum, bytes.data, bytes.len);
    }
    p->fetcher.horizon = INT64_MAX;
    return rc;
}

static int fail_checksum(const struct krc_manifest_file *file, const struct stretch *s,
                         krc_error *error)
{
    krc_fail(error, KRC_E_CORRUPT,
             "%s is corrupt: bytes %lld to %lld do not match their checksum in %s; replace it "
             "with an intact copy",
             file->path, (long long)s->from, (long long)s->to - 1, file->manifest->path);
    krc_error_at(error, file->row.topic, file->row.partition, -1, s->from);
    return KRC_E_CORRUPT;
}

static int check_up_to(struct krc_checked_reader *p, size_t index, int64_t wanted, int64_t end,
                       krc_error *error)
{
    struct krc_manifest_file *file = p->fetcher.extents.list[index].file;
    struct stretch s;
    struct krc_checked_stretches *checked = &p->checked[index];
    if (checked->first > 0 && wanted < checked->first * krc_stretch_of(file->row.bytes))
        *checked = (struct krc_checked_stretches){};
    while (find_stretch(&file->row, checked->end, &s) && s.from < end && s.to <= file->size) {
        uint64_t sum = checksum_at(&file->row, s.from), stored = checksum_at(&file->row, s.to);
        KRC_TRY(sum_stretch(p, index, &s, wanted, &sum, error));
        if (sum != stored && !p->tolerates_damage)
            return fail_checksum(file, &s, error);
        int before = checked->end++;
        if (sum == stored)
            atomic_compare_exchange_strong(&file->proven_stretches, &before, before + 1);
        else
            (void)fail_checksum(file, &s, &p->damage);
    }
    return KRC_OK;
}

int krc_checked_read(struct krc_checked_reader *p, size_t index, int64_t at, void *to, size_t len,
                     krc_error *error)
{
    struct krc_bytes bytes;
    krc_fetcher_release(&p->fetcher, index, at);
    KRC_TRY(check_up_to(p, index, at, at + (int64_t)len, error));
    for (size_t done = 0; done < len; done += bytes.len) {
        KRC_TRY(
            krc_fetcher_view(&p->fetcher, index, at + (int64_t)done, len - done, &bytes, error));
        memcpy((uint8_t *)to + done, bytes.data, bytes.len);
    }
    return KRC_OK;
}

void krc_checked_skip_to(struct krc_checked_reader *p, size_t index, int64_t at)
{
    const struct krc_stored_file *row = &p->fetcher.extents.list[index].file->row;
    int number = row->marks != NULL ? (int)(at / krc_stretch_of(row->bytes)) : 0;
    if (number > p->checked[index].end)
        p->checked[index] = (struct krc_checked_stretches){number, number};
}

int krc_checked_finish(struct krc_checked_reader *p, size_t index, krc_error *error)
{
    int rc = check_up_to(p, index, INT64_MAX, INT64_MAX, error);
    krc_checked_leave(p, index);
    return rc;
}

void krc_checked_leave(struct krc_checked_reader *p, size_t index)
{
    krc_fetcher_release(&p->fetcher, index, INT64_MAX);
}

bool krc_has_unproven_stretch(const struct krc_manifest_file *file)
{
    struct stretch s;
    return find_stretch(&file->row, file->proven_stretches, &s) && s.to <= file->size;
}
