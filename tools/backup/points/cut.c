/*
 * Chooses the whole transactions that a restore point includes.
 *
 * The set of pieces only grows: to a proven boundary between two transactions of each producer, then
 * by what those transactions depend on, and so on until it stays the same.
 */
#include "backup/points/cut.h"

#include <stdlib.h>
#include <string.h>

/* A piece, with the first looks that saw it begun and ended; `looks`: none did. */
struct dated_piece {
    struct krc_txn_piece *piece;
    int began, ended;
};

struct producer_pieces {
    const struct dated_piece *first, *end;
    uint64_t ongoing;
};

/* The committed pieces up to both limits are before it. */
struct txn_boundary {
    int look, epoch;
};

struct cutting {
    struct krc_evidence *evidence;
    struct dated_piece *dated; /* by producer */
    int64_t *consumed;         /* by log: the greatest offset that is in */
    bool *is_overwritten;      /* by key */
    enum krc_cut result;
};

static int first_look_past(const struct krc_evidence *e, size_t log, int64_t offset)
{
    int look = 0;
    while (look < e->looks && krc_ends_at(e, look)[log] <= offset)
        look++;
    return look;
}

static int by_producer_id(const void *left, const void *right)
{
    const struct dated_piece *a = left, *b = right;
    return (a->piece->producer > b->piece->producer) - (a->piece->producer < b->piece->producer);
}

/* ---- Boundaries ------------------------------------------------------------------------------ */

/* A transaction that this look tears has a marker before the next one, or is being committed all the
 * time in between.  Then it has an open piece, and its producer has no ongoing transaction. */
static bool is_boundary_look(const struct producer_pieces *p, int look)
{
    for (const struct dated_piece *d = p->first; d < p->end; d++) {
        if (d->piece->fate == KRC_TXN_ABORTED || d->ended <= look)
            continue;
        bool stays_open = d->began <= look + 1;
        if (d->piece->is_in || d->ended == look + 1 || (stays_open && !(p->ongoing >> look & 1)))
            return false;
    }
    return true;
}

/* No transaction spans two epochs.  All batches of one were seen if a look followed the next epoch. */
static bool is_boundary_epoch(const struct producer_pieces *p, int epoch, int last_look)
{
    bool is_over = false;
    for (const struct dated_piece *d = p->first; d < p->end; d++) {
        if (d->piece->epoch <= epoch && d->piece->fate == KRC_TXN_UNDECIDED)
            return false;
        is_over |= d->piece->epoch > epoch && d->began < last_look;
        is_over |= d->piece->marker_epoch > epoch && d->ended < last_look;
    }
    return is_over;
}

/* What the second look saw begun may have been committed before it. */
static int least_epoch(const struct producer_pieces *p)
{
    int epoch = -1;
    for (const struct dated_piece *d = p->first; d < p->end; d++)
        if (d->piece->fate != KRC_TXN_ABORTED && (d->piece->is_in || d->began <= 1) &&
            d->piece->epoch > epoch)
            epoch = d->piece->epoch;
    return epoch;
}

static bool is_before(const struct dated_piece *d, struct txn_boundary boundary)
{
    return d->piece->fate == KRC_TXN_COMMITTED && d->ended <= boundary.look &&
           d->piece->epoch <= boundary.epoch;
}

/* Takes in all up to the nearest boundary.  One of the two kinds lies before the other, so together
 * they make the nearer one. */
static enum krc_cut reach_boundary(const struct producer_pieces *p, int last_look)
{
    struct txn_boundary nearest = {0, least_epoch(p)};
    while (nearest.look < last_look && !is_boundary_look(p, nearest.look))
        nearest.look++;
    if (!is_boundary_epoch(p, nearest.epoch, last_look)) {
        if (nearest.look == last_look)
            return KRC_CUT_NONE;
        nearest.epoch = INT16_MAX;
    }
    for (const struct dated_piece *d = p->first; d < p->end; d++)
        d->piece->is_in = is_before(d, nearest);
    return nearest.look == 0 ? KRC_CUT_AT_FIRST_LOOK : KRC_CUT_LATER;
}

static void reach_boundaries(struct cutting *c, int64_t *producer)
{
    const struct dated_piece *end = c->dated + c->evidence->piece_count;
    struct producer_pieces p = {.end = c->dated};
    while (p.end < end && c->result != KRC_CUT_NONE) {
        p.first = p.end;
        *producer = p.first->piece->producer;
        while (p.end < end && p.end->piece->producer == *producer)
            p.end++;
        const int64_t *ongoing = krc_index_number(&c->evidence->ongoing, (uint64_t)*producer);
        p.ongoing = ongoing != NULL ? (uint64_t)*ongoing : 0;
        enum krc_cut own = reach_boundary(&p, c->evidence->looks - 1);
        c->result = own < c->result ? own : c->result;
    }
}

/* ---- Dependencies ---------------------------------------------------------------------------- */

static bool take_in(struct krc_txn_piece *piece)
{
    if (piece->is_in || piece->fate != KRC_TXN_COMMITTED)
        return false;
    piece->is_in = true;
    return true;
}

/* An offset says that all before it was processed.  So it needs those records, and the transactions
 * that have processed them: they committed the earlier offsets.  Returns whether that adds a piece. */
static bool take_in_causes(const struct cutting *c)
{
    struct krc_evidence *e = c->evidence;
    bool has_grown = false;
    memset(c->is_overwritten, 0, e->offset_count * sizeof *c->is_overwritten);
    for (size_t i = e->offset_count; i-- > 0;) {
        const struct krc_txn_offset *o = &e->offsets[i];
        if (c->is_overwritten[o->key])
            has_grown |= take_in(&e->pieces[o->piece]);
        if (!e->pieces[o->piece].is_in)
            continue;
        c->is_overwritten[o->key] = true;
        if (o->offset > c->consumed[o->log])
            c->consumed[o->log] = o->offset;
    }
    for (size_t i = 0; i < e->piece_count; i++)
        if (e->pieces[i].from < c->consumed[e->pieces[i].log])
            has_grown |= take_in(&e->pieces[i]);
    return has_grown;
}

static enum krc_cut grow_cut(struct cutting *c, int64_t *producer)
{
    struct krc_evidence *e = c->evidence;
    for (size_t i = 0; i < e->piece_count; i++) {
        struct krc_txn_piece *piece = &e->pieces[i];
        piece->is_in = false;
        c->dated[i] = (struct dated_piece){piece, first_look_past(e, piece->log, piece->from),
                                           first_look_past(e, piece->log, piece->marker)};
    }
    qsort(c->dated, e->piece_count, sizeof *c->dated, by_producer_id);
    do
        reach_boundaries(c, producer);
    while (c->result != KRC_CUT_NONE && take_in_causes(c));
    return c->result;
}

int krc_find_cut(struct krc_evidence *e, int64_t *producer, krc_error *error)
{
    struct cutting c = {e, calloc(e->piece_count + 1, sizeof *c.dated),
                        calloc(e->log_count + 1, sizeof *c.consumed),
                        calloc(e->offset_count + 1, sizeof *c.is_overwritten),
                        KRC_CUT_AT_FIRST_LOOK};
    int rc = c.dated == NULL || c.consumed == NULL || c.is_overwritten == NULL
                 ? krc_fail_nomem(error, e->piece_count * sizeof *c.dated)
                 : (int)grow_cut(&c, producer);
    free(c.dated);
    free(c.consumed);
    free(c.is_overwritten);
    return rc;
}
