/*
 * A reader's window grows whenever it has to wait, so one that wants a few records fetches little,
 * and one that is slower than the server leaves the shared bytes to others.
 */
#include "archive/read_ahead.h"

#include <stdatomic.h>

#include "archive/pool.h"
#include "base/bytes.h"
#include "base/vec.h"

enum {
    FAR_PIECE = 2 << 20,    /* a request costs the server about as much as sending this */
    NEAR_PIECE = 256 << 10, /* stays in the processor's cache */
    SMALL_PIECE = 64 << 10,
    FIRST_WINDOW = 2,
};

struct krc_wanted_range {
    const char *name;
    int64_t begin, from, to; /* `from` moves on with the requests */
};

struct krc_piece_read {
    struct krc_storage *storage;
    const char *name;
    size_t range, len;
    int64_t at;
    struct krc_buffer bytes;
    struct krc_errand errand;
    struct krc_piece_read *next;
};

int krc_read_ahead_add(struct krc_read_ahead *r, const char *name, int64_t from, int64_t to,
                       krc_error *error)
{
    KRC_TRY(KRC_GROW(r->ranges, r->count, error));
    r->ranges[r->count++] = (struct krc_wanted_range){name, from, from, to > from ? to : from};
    return KRC_OK;
}

static int read_piece(void *arg, krc_error *error)
{
    struct krc_piece_read *p = arg;
    return p->storage->ops->read_at(p->storage, p->name, p->at, p->len, &p->bytes, error);
}

static void free_read(struct krc_piece_read *p)
{
    if (p == NULL)
        return;
    if (p->storage->pool != NULL)
        krc_pool_end(p->storage->pool, &p->errand, NULL);
    p->storage->ahead -= p->len;
    krc_buffer_free(&p->bytes);
    free(p);
}

/* False: the shared bytes or the memory are used up. */
static bool ask_for_piece(struct krc_read_ahead *r)
{
    struct krc_storage *s = r->storage;
    struct krc_wanted_range *range = &r->ranges[r->asked];
    int64_t len = krc_least(range->to - range->from, s->pool != NULL ? FAR_PIECE : NEAR_PIECE);
    if (s->ahead + (size_t)len > KRC_AHEAD_BYTES) {
        if (r->waiting > 0)
            return false;
        len = krc_least(len, SMALL_PIECE);
    }
    struct krc_piece_read *p = malloc(sizeof *p);
    if (p == NULL)
        return false;
    *p = (struct krc_piece_read){s,           range->name, r->asked,
                                 (size_t)len, range->from, .errand = {read_piece, .arg = p}};
    s->ahead += p->len;
    range->from += len;
    r->asked += range->from == range->to;
    *(r->waiting++ > 0 ? &r->last->next : &r->first) = p;
    r->last = p;
    if (s->pool != NULL)
        krc_pool_submit(s->pool, &p->errand);
    return true;
}

static void fill_window(struct krc_read_ahead *r)
{
    if (r->window == 0)
        r->window = r->storage->pool != NULL ? FIRST_WINDOW : 1;
    while (r->asked < r->count && r->waiting < r->window && ask_for_piece(r))
        continue;
}

bool krc_read_ahead_is_ready(struct krc_read_ahead *r)
{
    fill_window(r);
    if (r->storage->pool == NULL || r->first == NULL ||
        krc_pool_is_done(r->storage->pool, &r->first->errand))
        return true;
    if (r->first->range > 0 || r->first->at > r->ranges[0].begin) {
        r->window = (size_t)krc_least(4 * (int64_t)r->window, r->storage->connections);
        fill_window(r);
    }
    return false;
}

static struct krc_piece_read *take_first(struct krc_read_ahead *r)
{
    struct krc_piece_read *p = r->first;
    r->first = p->next;
    r->waiting--;
    return p;
}

static void end_range(struct krc_read_ahead *r, size_t range)
{
    while (r->first != NULL && r->first->range == range)
        free_read(take_first(r));
    r->asked += r->asked == range;
}

int krc_read_ahead_next(struct krc_read_ahead *r, struct krc_file_piece *piece, krc_error *error)
{
    struct krc_pool *pool = r->storage->pool;
    free_read(r->taken);
    r->taken = NULL;
    krc_read_ahead_is_ready(r);
    if (r->first == NULL)
        return r->asked < r->count ? krc_fail_nomem(error, sizeof *r->first) : 0;
    struct krc_piece_read *p = r->taken = take_first(r);
    int found = pool != NULL ? krc_pool_wait(pool, &p->errand, error) : read_piece(p, error);
    *piece =
        (struct krc_file_piece){p->range, p->at, {p->bytes.data, p->bytes.len}, KRC_PIECE_MORE};
    if (found <= 0 || p->bytes.len < p->len) {
        piece->state = found == 0 ? KRC_PIECE_MISSING : KRC_PIECE_SHORT;
        end_range(r, p->range);
    } else if (p->at + (int64_t)p->len == r->ranges[p->range].to) {
        piece->state = KRC_PIECE_LAST;
    }
    return found < 0 ? found : 1;
}

void krc_read_ahead_clear(struct krc_read_ahead *r)
{
    free_read(r->taken);
    while (r->first != NULL)
        free_read(take_first(r));
    free(r->ranges);
    *r = (struct krc_read_ahead){.storage = r->storage};
}
