/*
 * Merges the rows of expired files, so that krc.db does not keep growing.
 *
 * Neighbouring rows become one.  A reader without the record of expiry takes that for a missing file;
 * without any row, it would take the offsets for compacted.  A replay uses only a history's last row,
 * which stays.
 */
#include "backup/prune/rows.h"

#include "consumer/config/config.h"
#include "util/cleanup.h"

enum { ROWS_PER_TRANSACTION = 10000 }; /* a running replay waits for each */

static bool is_row_spent(const struct krc_manifest_history *h, size_t i)
{
    return i + 1 < h->file_count && h->files[i].storage == NULL &&
           krc_file_has_expired(h, &h->files[i]);
}

/* Files by time overlap, so neighbours may have expired in different ranges.  One range has to explain
 * the joined row. */
static bool may_join(const struct krc_manifest_history *h, size_t first, size_t last)
{
    return is_row_spent(h, first) && is_row_spent(h, last) &&
           krc_expired_has_file(&h->expired, h->files[first].span.from, h->files[last].span.to);
}

static int join_rows(struct krc_store *store, const struct krc_manifest_history *h, size_t first,
                     size_t last, krc_error *error)
{
    struct krc_stored_file range = h->files[first].row;
    range.last_offset = h->files[last].row.first_offset;
    KRC_TRY(krc_store_begin(store, error));
    return krc_store_end(store, krc_store_join_files(store, &range, error), error);
}

static int join_spent_rows(struct krc_store *store, const struct krc_manifest_history *h,
                           krc_error *error)
{
    for (size_t first = 0, last; first < h->file_count; first = last + 1) {
        for (last = first; last - first < ROWS_PER_TRANSACTION && may_join(h, first, last + 1);)
            last++;
        if (last > first)
            KRC_TRY(join_rows(store, h, first, last, error));
    }
    return KRC_OK;
}

/* The store of an earlier release stays as it is, and so does a named one, which may serve a copy. */
int krc_prune_rows(const struct krc_prune_request *r, const struct krc_manifest *m,
                   krc_error *error)
{
    KRC_AUTO_PTR(krc_store_close) struct krc_store *store = NULL;
    if (m->origin != KRC_FROM_STORE || !m->is_own_store)
        return KRC_OK;
    KRC_TRY(
        krc_store_open_as_it_is(&store, m->path, KRC_STORE_EXISTING, &r->config->interrupt, error));
    for (size_t i = 0; krc_store_is_archive(store) && i < m->history_count; i++)
        KRC_TRY(join_spent_rows(store, &m->histories[i], error));
    return KRC_OK;
}
