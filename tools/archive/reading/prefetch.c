/*
 * Downloads archived files in pieces, ahead of their readers.
 *
 * A piece begins at a multiple of PIECE_BYTES, and is one errand of its storage's pool.  A directory
 * has no pieces, because the kernel reads ahead.
 */
#include "archive/reading/prefetch.h"

#include "archive/pool.h"
#include "base/bytes.h"
#include "base/vec.h"

enum { PIECE_BYTES = 2 << 20, LOCAL_BYTES = 256 << 10, DEPTH_MAX = 64, FEW_READERS = 16 };

struct krc_fetched_piece {
    const struct krc_manifest_file *file;
    int64_t at;
    bool is_used;
    struct krc_buffer bytes;
    struct krc_errand errand;
    struct krc_fetched_piece *next;
};

static bool is_remote(const struct krc_manifest_file *file)
{
    return krc_storage_has(file->storage, KRC_HAS_SERVER);
}

/* A running replay may have published a staged file since it was listed. */
static int read_exactly(const struct krc_manifest_file *file, int64_t at, size_t len,
                        struct krc_buffer *to, krc_error *error)
{
    struct krc_storage *storage = file->storage;
    to->len = 0;
    int rc = storage->ops->read_at(storage, file->name, at, len, to, error);
    if (rc == 0 && file->state == KRC_ARCHIVED_STAGED)
        rc = storage->ops->read_at(storage, file->row.name, at, len, to, error);
    KRC_TRY(rc);
    if (to->len != len)
        return krc_fail(error, KRC_E_IO, "%s was deleted or truncated while it was read: try again",
                        file->path);
    return KRC_OK;
}

/* ---- Pieces ---------------------------------------------------------------------------------- */

static int64_t piece_size(const struct krc_manifest_file *file, int64_t at)
{
    return krc_least(krc_readable_bytes(file) - at, PIECE_BYTES);
}

static int download_piece(void *piece, krc_error *error)
{
    struct krc_fetched_piece *p = piece;
    return read_exactly(p->file, p->at, (size_t)piece_size(p->file, p->at), &p->bytes, error);
}

/* The link to the piece, or else the NULL at the end of the list. */
static struct krc_fetched_piece **find_piece(struct krc_fetched_piece **link,
                                             const struct krc_manifest_file *file, int64_t at)
{
    while (*link != NULL && ((*link)->file != file || (*link)->at != at))
        link = &(*link)->next;
    return link;
}

static struct krc_fetched_piece *unlink_piece(struct krc_fetched_piece **link)
{
    struct krc_fetched_piece *p = *link;
    *link = p->next;
    p->next = NULL;
    return p;
}

static void drop_piece(struct krc_fetched_piece **link)
{
    struct krc_fetched_piece *p = unlink_piece(link);
    (void)krc_pool_end(p->file->storage->pool, &p->errand, NULL);
    krc_buffer_free(&p->bytes);
    free(p);
}

/* Makes sure that the list has the piece.  The reader's thread allocates its memory, or each of the
 * pool's threads would keep some in a heap of its own. */
static int ask_for_piece(struct krc_prefetch *shared, struct krc_fetched_piece **list,
                         const struct krc_manifest_file *file, int64_t at, krc_error *error)
{
    struct krc_fetched_piece **link = find_piece(list, file, at), **spare;
    struct krc_buffer bytes = {0};
    if (*link == NULL && *(spare = find_piece(&shared->spare, file, at)) != NULL)
        *link = unlink_piece(spare);
    if (*link != NULL)
        return KRC_OK;
    size_t size = (size_t)piece_size(file, at) + 1;
    KRC_TRY(krc_buffer_reserve_within(&bytes, size, size, error));
    struct krc_fetched_piece *p = *link = malloc(sizeof *p);
    if (p == NULL) {
        krc_buffer_free(&bytes);
        return krc_fail_nomem(error, sizeof *p);
    }
    *p = (struct krc_fetched_piece){file, at, .bytes = bytes, .errand = {download_piece, .arg = p}};
    krc_pool_submit(file->storage->pool, &p->errand);
    return KRC_OK;
}

/* ---- Looking ahead, with the mutex ----------------------------------------------------------- */

/* What may still be asked for. */
struct allowance {
    int64_t pieces, bytes;
};

static void spend(struct allowance *left, const struct krc_manifest_file *file, int64_t at)
{
    left->pieces--;
    left->bytes -= piece_size(file, at);
}

static void spend_on_unused(struct allowance *left, const struct krc_fetched_piece *p)
{
    for (; p != NULL; p = p->next)
        if (!p->is_used)
            spend(left, p->file, p->at);
}

/* 1: the list has all of the file's pieces in [from, to). */
static int ask_for_range(struct krc_prefetch *shared, struct krc_fetched_piece **list,
                         const struct krc_manifest_file *file, struct krc_offset_range bytes,
                         struct allowance *left, krc_error *error)
{
    for (int64_t at = bytes.from - bytes.from % PIECE_BYTES; at < bytes.to; at += PIECE_BYTES) {
        bool is_new =
            *find_piece(list, file, at) == NULL && *find_piece(&shared->spare, file, at) == NULL;
        if (is_new)
            spend(left, file, at);
        if (!is_remote(file) || left->pieces < 0 || left->bytes < 0)
            return 0;
        KRC_TRY(ask_for_piece(shared, list, file, at, error));
    }
    return 1;
}

static int look_ahead(struct krc_fetcher *f, size_t index, int64_t at, krc_error *error)
{
    struct krc_prefetch *shared = f->shared;
    struct allowance left = {(int64_t)shared->depth, KRC_PREFETCH_BYTES / (int64_t)shared->readers};
    int rc = 1;
    spend_on_unused(&left, f->pieces);
    bool gets_a_piece = left.pieces == (int64_t)shared->depth && shared->depth > 0 &&
                        shared->readers <= FEW_READERS;
    spend_on_unused(&left, shared->spare);
    if (gets_a_piece)
        left =
            (struct allowance){krc_greatest(left.pieces, 1), krc_greatest(left.bytes, PIECE_BYTES)};
    for (size_t i = index; rc == 1 && i < f->extents.count; i++) {
        const struct krc_manifest_file *file = f->extents.list[i].file;
        struct krc_offset_range bytes = {i == index ? at : f->needed_from[i],
                                         krc_least(krc_readable_bytes(file), f->horizon)};
        rc = ask_for_range(shared, &f->pieces, file, bytes, &left, error);
        if (f->horizon != INT64_MAX)
            return rc;
    }
    /* half, so that a wrong expectation leaves enough for the files that are read */
    left.pieces -= (int64_t)shared->depth / 2;
    left.bytes -= KRC_PREFETCH_BYTES / 2 / (int64_t)shared->readers;
    while (rc == 1 && shared->next_expected < shared->expected_count) {
        const struct krc_manifest_file *file = shared->expected[shared->next_expected];
        rc = ask_for_range(shared, &shared->spare, file,
                           (struct krc_offset_range){0, krc_readable_bytes(file)}, &left, error);
        shared->next_expected += rc == 1;
    }
    return rc;
}

int krc_prefetch_expect(struct krc_prefetch *shared, const struct krc_manifest_file *file,
                        krc_error *error)
{
    if (!is_remote(file))
        return KRC_OK;
    pthread_mutex_lock(&shared->mutex);
    if (shared->next_expected == shared->expected_count)
        shared->next_expected = shared->expected_count = 0;
    int rc = KRC_GROW(shared->expected, shared->expected_count, error);
    if (rc >= 0)
        shared->expected[shared->expected_count++] = file;
    pthread_mutex_unlock(&shared->mutex);
    return rc;
}

int krc_prefetch_begin(struct krc_prefetch *shared, const struct krc_manifest_file *file,
                       krc_error *error)
{
    if (!is_remote(file) || krc_readable_bytes(file) == 0)
        return KRC_OK;
    pthread_mutex_lock(&shared->mutex);
    int rc = ask_for_piece(shared, &shared->spare, file, 0, error);
    pthread_mutex_unlock(&shared->mutex);
    return rc;
}

/* Readers come in the expected order, so those before this one will not come any more. */
static void stop_expecting(struct krc_prefetch *shared, const struct krc_manifest_file *last)
{
    for (size_t i = shared->next_expected; i < shared->expected_count; i++)
        if (shared->expected[i] == last) {
            shared->next_expected = i + 1;
            return;
        }
}

void krc_prefetch_free(struct krc_prefetch *shared)
{
    while (shared->spare != NULL)
        drop_piece(&shared->spare);
    free(shared->expected);
    krc_waypoints_free(&shared->waypoints);
    pthread_mutex_destroy(&shared->mutex);
}

/* ---- One reader ------------------------------------------------------------------------------ */

int krc_fetcher_open(struct krc_fetcher *f, struct krc_prefetch *shared, struct krc_extents extents,
                     krc_error *error)
{
    *f = (struct krc_fetcher){shared, extents, calloc(extents.count + 1, sizeof *f->needed_from),
                              .horizon = INT64_MAX};
    pthread_mutex_lock(&shared->mutex);
    shared->readers++;
    if (extents.count > 0)
        stop_expecting(shared, extents.list[extents.count - 1].file);
    pthread_mutex_unlock(&shared->mutex);
    return f->needed_from != NULL ? KRC_OK : krc_fail_nomem(error, extents.count);
}

void krc_fetcher_close(struct krc_fetcher *f)
{
    bool has_wasted = false;
    if (f->shared == NULL)
        return;
    while (f->pieces != NULL) {
        has_wasted |= !f->pieces->is_used;
        drop_piece(&f->pieces);
    }
    pthread_mutex_lock(&f->shared->mutex);
    f->shared->readers--;
    if (has_wasted)
        f->shared->depth = 0;
    pthread_mutex_unlock(&f->shared->mutex);
    free(f->needed_from);
    krc_buffer_free(&f->local);
    f->shared = NULL;
}

static int begin_piece(struct krc_fetcher *f, size_t index, int64_t at, krc_error *error)
{
    const struct krc_manifest_file *file = f->extents.list[index].file;
    KRC_TRY(ask_for_piece(f->shared, &f->pieces, file, at, error));
    (*find_piece(&f->pieces, file, at))->is_used = true;
    int rc = look_ahead(f, index, at, error);
    f->shared->depth = (size_t)krc_least(2 * (int64_t)f->shared->depth + 2, DEPTH_MAX);
    return rc;
}

/* An interrupt or a timeout fails all requests of a storage.  Another call must ask again. */
static void forget_failures(struct krc_fetcher *f, struct krc_storage *storage)
{
    pthread_mutex_lock(&f->shared->mutex);
    struct krc_fetched_piece *spare = f->shared->spare;
    f->shared->spare = NULL;
    pthread_mutex_unlock(&f->shared->mutex);
    while (spare != NULL)
        drop_piece(&spare);
    while (f->pieces != NULL)
        drop_piece(&f->pieces);
    if (storage->ops->cancel != NULL)
        storage->ops->cancel(storage, NULL);
}

static int await_piece(struct krc_fetcher *f, size_t index, int64_t at, krc_error *error)
{
    const struct krc_manifest_file *file = f->extents.list[index].file;
    pthread_mutex_lock(&f->shared->mutex);
    int rc = begin_piece(f, index, at, error);
    pthread_mutex_unlock(&f->shared->mutex);
    struct krc_fetched_piece **link = find_piece(&f->pieces, file, at);
    if (rc >= 0)
        rc = krc_pool_wait(file->storage->pool, &(*link)->errand, error);
    if (rc < 0)
        forget_failures(f, file->storage);
    return rc;
}

int krc_fetcher_view(struct krc_fetcher *f, size_t index, int64_t at, size_t len,
                     struct krc_bytes *bytes, krc_error *error)
{
    const struct krc_manifest_file *file = f->extents.list[index].file;
    if (!is_remote(file)) {
        KRC_TRY(read_exactly(file, at, len < LOCAL_BYTES ? len : LOCAL_BYTES, &f->local, error));
        *bytes = (struct krc_bytes){f->local.data, f->local.len};
        return KRC_OK;
    }
    size_t skip = (size_t)(at % PIECE_BYTES);
    struct krc_fetched_piece **link = find_piece(&f->pieces, file, at - (int64_t)skip);
    if (*link == NULL || !(*link)->is_used)
        KRC_TRY(await_piece(f, index, at - (int64_t)skip, error));
    size_t left = (*link)->bytes.len - skip;
    *bytes = (struct krc_bytes){(*link)->bytes.data + skip, len < left ? len : left};
    return KRC_OK;
}

void krc_fetcher_release(struct krc_fetcher *f, size_t index, int64_t at)
{
    f->needed_from[index] = at;
    for (struct krc_fetched_piece **link = &f->pieces; *link != NULL;)
        if ((*link)->file == f->extents.list[index].file && (*link)->at + PIECE_BYTES <= at)
            drop_piece(link);
        else
            link = &(*link)->next;
}
