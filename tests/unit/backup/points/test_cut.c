/*
 * A model of Kafka's transactions, which knows what belongs together, judges the cuts.  Every batch,
 * marker and answer is a step of its own, and any number of steps may pass between two others.
 */
#include <string.h>

#include "backup/points/cut.h"
#include "tests/support/run.h"

enum { DATA_LOGS = 3, GROUP_LOG = DATA_LOGS, LOGS, PRODUCERS = 4, MOST = 4000 };

#ifndef SEEDS
#define SEEDS 20000
#endif

/* Each log has a group that reads it, and that any producer may act for. */
static struct model {
    unsigned seed;
    int pace;
    int64_t ends[LOGS];
    struct txn {
        enum krc_txn_fate decision;
        int piece[LOGS];     /* from 1; 0: none */
        int input, previous; /* a log, or -1; and the transaction that read it before */
        int64_t offset;
        bool is_due, is_in;
    } txns[MOST];
    struct krc_txn_piece pieces[MOST];
    int owner[MOST], txn_count, piece_count;
    int reader[DATA_LOGS], last_commit[DATA_LOGS]; /* transactions */
    struct producer {
        int txn; /* 0: none */
        int16_t epoch;
        bool bumps_epoch, is_hidden;
    } producers[PRODUCERS];
} m;

static int draw(int below)
{
    return rand_r(&m.seed) / 7 % below;
}

static int64_t stable_offset(int log)
{
    int64_t stable = m.ends[log];
    for (int p = 0; p < PRODUCERS; p++) {
        const struct krc_txn_piece *piece = &m.pieces[m.txns[m.producers[p].txn].piece[log]];
        if (piece->marker == INT64_MAX && piece->from < stable)
            stable = piece->from;
    }
    return stable;
}

static void write_batch(const struct producer *p, int log)
{
    int *piece = &m.txns[p->txn].piece[log];
    if (*piece == 0) {
        m.owner[ *piece = ++m.piece_count] = p->txn;
        m.pieces[*piece] = (struct krc_txn_piece){(size_t)log, p - m.producers,    p->epoch, -1,
                                                  m.ends[log], .marker = INT64_MAX};
    }
    m.pieces[*piece].to = ++m.ends[log];
}

static void consume(const struct producer *p, int log)
{
    struct txn *t = &m.txns[p->txn];
    if (t->input >= 0 || m.reader[log] != 0)
        return;
    m.reader[log] = p->txn;
    t->input = log;
    t->previous = m.last_commit[log];
    t->offset = stable_offset(log);
    write_batch(p, GROUP_LOG);
}

/* The next marker, in any order; after the last one, the transaction is complete. */
static void write_marker(struct producer *p)
{
    struct txn *t = &m.txns[p->txn];
    for (int i = 0, log = draw(LOGS); i < LOGS; i++, log = (log + 1) % LOGS) {
        struct krc_txn_piece *piece = &m.pieces[t->piece[log]];
        if (piece->marker != INT64_MAX)
            continue;
        piece->marker = m.ends[log]++;
        piece->marker_epoch = p->epoch;
        piece->fate = t->decision;
        if (log == GROUP_LOG) {
            m.reader[t->input] = 0;
            m.last_commit[t->input] = t->decision == KRC_TXN_COMMITTED ? p->txn : t->previous;
        }
        return;
    }
    p->txn = 0;
}

static void step(struct producer *p)
{
    if (p->txn == 0) {
        m.txns[p->txn = ++m.txn_count].input = -1;
    } else if (m.txns[p->txn].decision != KRC_TXN_UNDECIDED) {
        write_marker(p);
    } else if (draw(4) == 0) {
        m.txns[p->txn].decision = draw(6) == 0 ? KRC_TXN_ABORTED : KRC_TXN_COMMITTED;
        p->epoch = (int16_t)(p->epoch + (p->bumps_epoch || draw(10) == 0));
    } else if (draw(2) == 0) {
        consume(p, draw(DATA_LOGS));
    } else {
        write_batch(p, draw(DATA_LOGS));
    }
}

/* Now and then, an answer is very late. */
static void let_time_pass(void)
{
    for (int steps = draw(draw(20) == 0 ? 80 : m.pace); steps > 0; steps--)
        step(&m.producers[draw(PRODUCERS)]);
}

static void ask_coordinators(struct krc_evidence *e, int look)
{
    for (int t = 1; look == 0 && t <= m.txn_count; t++)
        m.txns[t].is_due = m.txns[t].decision == KRC_TXN_COMMITTED;
    for (uint64_t id = 0; id < PRODUCERS; id++) {
        const struct producer *p = &m.producers[id];
        const int64_t *bits = krc_index_number(&e->ongoing, id);
        let_time_pass();
        if (!p->is_hidden && p->txn != 0 && m.txns[p->txn].decision == KRC_TXN_UNDECIDED &&
            krc_index_put_number(&e->ongoing, id, (bits ? *bits : 0) | 1 << look, NULL) < 0)
            ck_abort();
    }
}

static int64_t starts[LOGS];
static const struct krc_txn_piece *seen[MOST];

static void read_logs(struct krc_evidence *e)
{
    const int64_t *last = krc_ends_at(e, e->looks - 1);
    size_t keys[DATA_LOGS] = {0}, key_count = 0;
    for (int i = 1; i <= m.piece_count; i++) {
        struct krc_txn_piece piece = m.pieces[i];
        const struct txn *t = &m.txns[m.owner[i]];
        seen[i] = NULL;
        if (piece.to <= starts[piece.log] || piece.from >= last[piece.log])
            continue;
        if (piece.marker >= last[piece.log])
            piece = (struct krc_txn_piece){piece.log, piece.producer, piece.epoch,
                                           -1,        piece.from,     .marker = INT64_MAX};
        if (piece.log == GROUP_LOG) {
            keys[t->input] = keys[t->input] != 0 ? keys[t->input] : ++key_count;
            e->offsets[e->offset_count++] = (struct krc_txn_offset){
                e->piece_count, keys[t->input] - 1, (size_t)t->input, t->offset};
        }
        seen[i] = &e->pieces[e->piece_count];
        e->pieces[e->piece_count++] = piece;
    }
}

static void observe(struct krc_evidence *e)
{
    for (int log = 0; log < LOGS; log++) {
        let_time_pass();
        starts[log] = stable_offset(log);
    }
    for (int look = 0; look < e->looks; look++) {
        if (look > 0)
            ask_coordinators(e, look - 1);
        for (int i = 0, log = draw(LOGS); i < LOGS; i++, log = (log + 1) % LOGS) {
            let_time_pass();
            krc_ends_at(e, look)[log] = m.ends[log];
        }
    }
    read_logs(e);
}

static bool is_committed(int piece)
{
    return m.txns[m.owner[piece]].decision == KRC_TXN_COMMITTED;
}

static bool is_restored(int piece)
{
    return seen[piece] != NULL
               ? seen[piece]->is_in
               : is_committed(piece) && m.pieces[piece].to <= starts[m.pieces[piece].log];
}

static const char *fault_of_cut(void)
{
    int64_t consumed[LOGS] = {0};
    for (int i = 1; i <= m.piece_count; i++) {
        struct txn *t = &m.txns[m.owner[i]];
        t->is_in |= is_restored(i);
        if (t->is_in && t->input >= 0 && t->offset > consumed[t->input])
            consumed[t->input] = t->offset;
    }
    for (int i = 1; i <= m.piece_count; i++) {
        const struct txn *t = &m.txns[m.owner[i]];
        if (t->is_in != is_restored(i) || (t->is_in && !is_committed(i)))
            return "a transaction is torn, or was not committed";
        if (t->is_due && !t->is_in)
            return "it lacks a transaction whose offsets may have been fetched";
        if (t->is_in && t->previous != 0 && !m.txns[t->previous].is_in)
            return "records are skipped";
        if (is_committed(i) && !t->is_in && m.pieces[i].from < consumed[m.pieces[i].log])
            return "records will be processed twice";
    }
    return NULL;
}

/* Returns in how many of 100 histories there was a cut. */
static int run_model(int bumping, int hidden, int least_looks, unsigned seeds)
{
    static int64_t ends[KRC_LOOKS_MAX * LOGS];
    static struct krc_txn_piece pieces[MOST];
    static struct krc_txn_offset offsets[MOST];
    int cuts = 0;
    for (unsigned seed = 0; seed < seeds; seed++) {
        int64_t producer;
        memset(m.txns, 0, (size_t)(m.txn_count + 1) * sizeof *m.txns);
        memset(m.reader, 0, sizeof m.reader);
        memset(m.last_commit, 0, sizeof m.last_commit);
        m.txn_count = m.piece_count = 0;
        m.seed = seed;
        m.pace = 1 + draw(4);
        for (int p = 0; p < PRODUCERS; p++)
            m.producers[p] = (struct producer){.bumps_epoch = p < bumping, p >= PRODUCERS - hidden};
        for (int i = 0; i < 60; i++)
            step(&m.producers[draw(PRODUCERS)]);
        struct krc_evidence e = {LOGS, least_looks + draw(10), ends, .pieces = pieces, offsets};
        observe(&e);
        bool has_cut = krc_find_cut(&e, &producer, NULL) > KRC_CUT_NONE;
        const char *fault = has_cut ? fault_of_cut() : NULL;
        if (fault != NULL)
            ck_abort_msg("seed %u: %s", seed, fault);
        cuts += has_cut;
        krc_index_free(&e.ongoing);
    }
    return cuts * 100 / (int)seeds;
}

START_TEST(a_cut_from_few_looks_is_consistent)
{
    ck_assert_int_gt(run_model(0, 0, 2, SEEDS), 20);
    ck_assert_int_gt(run_model(2, 1, 2, SEEDS), 20);
    ck_assert_int_gt(run_model(PRODUCERS, 2, 2, SEEDS), 20);
}
END_TEST

START_TEST(coordinators_show_boundaries_within_an_epoch)
{
    ck_assert_int_gt(run_model(0, 0, 20, SEEDS), 80);
}
END_TEST

START_TEST(an_epoch_for_each_transaction_needs_no_coordinator)
{
    ck_assert_int_gt(run_model(PRODUCERS, PRODUCERS, 20, SEEDS), 95);
}
END_TEST

/* ---- Single cases ---------------------------------------------------------------------------- */

enum { LOOKS = 5, NEVER = LOOKS, PIECES_MAX = 4 };

/* A piece in a log of its own, by the first looks that see its batch and its marker. */
struct case_piece {
    enum krc_txn_fate fate;
    int ended, began;
    int16_t epoch, marker_epoch;
    int64_t producer;
};

#define COMMITTED(first, ...) {KRC_TXN_COMMITTED, .began = first, .ended = __VA_ARGS__}
#define ABORTED(first, ...) {KRC_TXN_ABORTED, .began = first, .ended = __VA_ARGS__}
#define OPEN(...) {KRC_TXN_UNDECIDED, NEVER, .began = __VA_ARGS__}

/* "x" for each piece that is in, and the kind of the cut.  `ongoing` is about producer 0. */
static const char *cut_of(int64_t ongoing, const struct case_piece *given, size_t count)
{
    static const char *const kinds[] = {"none", " later", " first"};
    static char text[PIECES_MAX + 8];
    int64_t *ends = calloc(LOOKS * count, sizeof *ends), producer;
    struct krc_txn_piece *pieces = calloc(count, sizeof *pieces);
    struct krc_evidence e = {count, LOOKS, ends, .pieces = pieces, .piece_count = count};
    for (size_t i = 0; i < count; i++) {
        const struct case_piece *g = &given[i];
        pieces[i] = (struct krc_txn_piece){i,
                                           g->producer,
                                           g->epoch,
                                           g->marker_epoch,
                                           0,
                                           1,
                                           g->ended < NEVER ? 1 : INT64_MAX,
                                           g->fate,
                                           .is_in = true};
        for (int look = 0; look < LOOKS; look++)
            krc_ends_at(&e, look)[i] = (look >= g->began) + (look >= g->ended);
    }
    ck_assert_int_ge(krc_index_put_number(&e.ongoing, 0, ongoing, NULL), 0);
    int kind = krc_find_cut(&e, &producer, NULL);
    krc_index_free(&e.ongoing);
    free(ends);
    ck_assert(kind != KRC_CUT_NONE || producer == 0);
    size_t len = 0;
    for (; kind != KRC_CUT_NONE && len < count; len++)
        text[len] = pieces[len].is_in ? 'x' : '.';
    strcpy(text + len, kinds[kind]);
    free(pieces);
    return text;
}

#define CUTS(expected, ongoing, ...)                                                      \
    do {                                                                                  \
        const struct case_piece given[] = {__VA_ARGS__};                                  \
        ck_assert_str_eq(cut_of(ongoing, given, sizeof given / sizeof *given), expected); \
    } while (0)

START_TEST(the_nearest_look_is_the_boundary)
{
    CUTS("x. first", 0, COMMITTED(0, 0), COMMITTED(2, 3));
    CUTS("x. later", 0, COMMITTED(1, 1), COMMITTED(3, 4));
    CUTS("x later", 0, COMMITTED(0, 3));
    CUTS(". first", 1, COMMITTED(0, 3));
    CUTS("none", 0, COMMITTED(0, 4));
    CUTS("none", 0, OPEN(0), COMMITTED(0, 0, .producer = 1));
    CUTS(". first", 0, ABORTED(0, 1));
    CUTS("x. later", 0, COMMITTED(0, 1), COMMITTED(2, 2, .producer = 1));
}
END_TEST

START_TEST(an_epoch_is_a_boundary_if_a_look_has_followed_the_next)
{
    CUTS("x. later", 0, COMMITTED(0, 2), OPEN(3, .epoch = 1));
    CUTS("none", 0, COMMITTED(0, 3), OPEN(4, .epoch = 1));
    CUTS("x. later", 0, COMMITTED(0, 3, .marker_epoch = 1), OPEN(4, .epoch = 1));
    CUTS("none", 0, COMMITTED(0, 4, .marker_epoch = 1));
    CUTS("none", 0, OPEN(0), OPEN(3, .epoch = 1));
    CUTS("x.. later", 0, COMMITTED(0, 1), ABORTED(1, 2, .epoch = 1), OPEN(2, .epoch = 1));
    CUTS("xx. later", 0, COMMITTED(1, 2, .epoch = 1), COMMITTED(0, 1), OPEN(2, .epoch = 2));
}
END_TEST

/* It is enough to refute most mistakes. */
START_TEST(a_few_histories_are_consistent)
{
    run_model(2, 1, 2, 100);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_cut_from_few_looks_is_consistent,
                                  coordinators_show_boundaries_within_an_epoch,
                                  an_epoch_for_each_transaction_needs_no_coordinator,
                                  the_nearest_look_is_the_boundary,
                                  an_epoch_is_a_boundary_if_a_look_has_followed_the_next,
                                  a_few_histories_are_consistent};
    return run_tests("cut", tests, sizeof tests / sizeof *tests, NULL, NULL);
}
