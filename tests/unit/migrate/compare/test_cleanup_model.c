/*
 * A producer, a copier, and the cleaners and retention of two clusters act in a random order.  Without
 * a fault, "allow-cleanup" must accept the copy.  With faults, it must agree with an oracle that has
 * both logs whole, and knows where each record came from.  SEEDS=N tries more histories.
 */
#include "tests/unit/migrate/compare/mature.h"

enum { OFFSETS_MAX = 2048, STEPS = 40, KEYS_MAX = 60, NONE = -1 };

struct slot {
    enum { GONE, DATA, ABORTED, MARKER } kind;
    struct record record;
    int origin; /* the offset in the source */
};

static struct model {
    struct model_log {
        struct slot slots[OFFSETS_MAX];
        int start, end;
    } logs[SIDES];
    bool compacts, deletes;
    int keys, old_until;
    int copied_to;
    bool has_fault;
    uint64_t state;
} m;

static struct model_log *const source = &m.logs[SOURCE], *const copy = &m.logs[COPY];

static int below(int limit)
{
    m.state = m.state * 6364136223846793005u + 1442695040888963407u;
    return (int)((m.state >> 33) % (uint64_t)limit);
}

/* ---- The clusters ---------------------------------------------------------------------------- */

static void add(struct model_log *log, struct slot slot)
{
    ck_assert_int_lt(log->end, OFFSETS_MAX);
    log->slots[log->end++] = slot;
}

/* Neighbours share their timestamp, but no two records are identical. */
static void produce(void)
{
    int at = source->end;
    bool aborts = below(10) == 0, is_tombstone = below(5) == 0;
    struct record r = {1 + below(m.keys), is_tombstone ? 0 : 1 + at, is_tombstone ? at : at / 4 * 4,
                       at < m.old_until};
    add(source, (struct slot){aborts ? ABORTED : DATA, r, at});
    if (aborts)
        add(source, (struct slot){.kind = MARKER});
}

enum fault { NO_FAULT, DROPS, COPIES_ABORTED, RESTARTS, STOPS, EXPIRES_EARLY, FAULTS };

static bool strikes(bool may, int one_in)
{
    bool does = may && below(one_in) == 0;
    m.has_fault |= does;
    return does;
}

static void mirror(enum fault fault)
{
    for (; m.copied_to < source->end; m.copied_to++) {
        const struct slot *s = &source->slots[m.copied_to];
        if (s->kind == DATA ? !strikes(fault == DROPS, 25)
                            : strikes(s->kind == ABORTED && fault == COPIES_ABORTED, 2))
            add(copy, (struct slot){DATA, s->record, s->origin});
    }
}

/* The last committed record before `until` with this key, or with any key for 0. */
static int last_of(const struct model_log *log, int key, int until)
{
    for (int at = until - 1; at >= log->start; at--)
        if (log->slots[at].kind == DATA && (key == 0 || log->slots[at].record.key == key))
            return at;
    return NONE;
}

static void compact(struct model_log *log, int until)
{
    int horizon = below(until + 1);
    for (int at = log->start; at < until; at++) {
        struct slot *s = &log->slots[at];
        if (s->kind != MARKER &&
            (last_of(log, s->record.key, until) != at || (s->record.value == 0 && at < horizon)))
            s->kind = GONE;
    }
}

/* The source deletes any records that were copied, as DeleteRecords may. */
static void clean_up(int side, enum fault fault)
{
    struct model_log *log = &m.logs[side];
    int limit = side == SOURCE ? m.copied_to : log->end;
    int until = below(8) == 0 ? limit : below(limit + 1);
    if (m.compacts && below(3) > 0 && until <= last_of(log, 0, log->end))
        compact(log, until);
    else if (m.deletes && below(2) == 0)
        while (log->start < until && (side == SOURCE || log->slots[log->start].record.is_old ||
                                      strikes(fault == EXPIRES_EARLY, 1)))
            log->start++;
}

/* In a compacted topic, duplicates are no fault. */
static void restart(enum fault fault)
{
    if (m.compacts ? below(4) == 0 : strikes(fault == RESTARTS, 3)) {
        m.copied_to -= below(m.copied_to - source->start + 1);
        mirror(fault);
    }
}

static void live(enum fault fault)
{
    for (int step = 0; step < STEPS; step++) {
        int action = below(10);
        for (int count = action < 4 ? below(12) : 0; count > 0; count--)
            produce();
        if (action == 4 || action == 5)
            mirror(fault);
        else if (action == 6)
            restart(fault);
        else if (action > 6)
            clean_up(below(SIDES), fault);
    }
    if (!strikes(fault == STOPS, 1))
        mirror(fault);
    clean_up(below(SIDES), fault);
}

static void publish(int side)
{
    const struct model_log *log = &m.logs[side];
    for (const struct slot *s = log->slots; s < log->slots + log->end; s++)
        if (s->kind == GONE)
            put_hole(log_of(side), 1);
        else if (s->kind == MARKER)
            put_abort(log_of(side), PRODUCER);
        else
            append(side, &s->record, 1, s->kind == ABORTED);
    world_delete(log_of(side), log->start);
}

/* ---- The oracle ------------------------------------------------------------------------------ */

enum answer { FAULTY, EITHER, SOUND };

static bool has(const struct model_log *log, int origin)
{
    for (int at = log->start; at < log->end; at++)
        if (log->slots[at].kind == DATA && log->slots[at].origin == origin)
            return true;
    return false;
}

static bool copy_has_aborted(void)
{
    for (int at = source->start; at < source->end; at++)
        if (source->slots[at].kind == ABORTED && has(copy, at))
            return true;
    return false;
}

static bool copy_is_behind(void)
{
    int last = last_of(source, 0, source->end);
    bool has_expired = copy->end > 0 && copy->start == copy->end;
    return last != NONE && !has(copy, last) && !(has_expired && source->slots[last].record.is_old);
}

static enum answer judge_sequence(void)
{
    int here = last_of(source, 0, source->end), there = copy->end - 1;
    for (; here != NONE && there >= copy->start; here = last_of(source, 0, here), there--)
        if (copy->slots[there].origin != here)
            return FAULTY;
    if (here != NONE)
        return source->slots[here].record.is_old ? SOUND : FAULTY;
    for (int at = copy->start; at <= there; at++)
        if (has(source, copy->slots[at].origin))
            return FAULTY;
    return SOUND;
}

/* A copy without gaps was never compacted.  With "delete", its first records may have expired. */
static enum answer judge_uncompacted_copy(void)
{
    for (int at = copy->start; at < copy->end; at++)
        if (copy->slots[at].kind == GONE)
            return SOUND;
    enum answer answer = SOUND;
    bool is_inside = false;
    for (int at = source->start; at < source->end; at++) {
        if (source->slots[at].kind != DATA)
            continue;
        if (has(copy, at))
            is_inside = true;
        else if (m.has_fault && (!m.deletes || (is_inside && row.changed + row.reordered == 0)))
            return FAULTY;
        else if (m.has_fault)
            answer = EITHER;
    }
    return answer;
}

/* Whether a prefix ends at a shared record that a later one replaces is left open. */
static enum answer judge_lone(int side, int offset)
{
    const struct model_log *log = &m.logs[side];
    enum answer answer = SOUND;
    if (!m.deletes || (side == SOURCE ? !log->slots[offset].record.is_old : source->start == 0))
        return FAULTY;
    for (int at = log->start; at < offset; at++) {
        const struct slot *s = &log->slots[at];
        if (s->kind != DATA || !has(&m.logs[!side], s->origin))
            continue;
        if (last_of(log, s->record.key, log->end) == at &&
            last_of(source, s->record.key, source->end) == s->origin)
            return FAULTY;
        answer = EITHER;
    }
    return answer;
}

static enum answer judge_key(int key)
{
    int here = last_of(source, key, source->end), there = last_of(copy, key, copy->end);
    if ((here == NONE ? 0 : source->slots[here].record.value) ==
        (there == NONE ? 0 : copy->slots[there].record.value))
        return SOUND;
    if (here != NONE && there != NONE)
        return FAULTY;
    return here == NONE ? judge_lone(COPY, there) : judge_lone(SOURCE, here);
}

static bool values_are_in_order(void)
{
    int previous = NONE;
    for (int at = copy->start; at < copy->end; at++) {
        const struct slot *s = &copy->slots[at];
        if (s->record.value == 0 || last_of(copy, s->record.key, copy->end) != at ||
            !has(source, s->origin))
            continue;
        if (s->origin < previous)
            return false;
        previous = s->origin;
    }
    return true;
}

static enum answer oracle(size_t keys_max)
{
    if (copy_has_aborted() || copy_is_behind())
        return FAULTY;
    if (!m.compacts)
        return judge_sequence();
    enum answer worst = values_are_in_order() ? SOUND : keys_max > KEYS_MAX ? FAULTY : EITHER;
    for (int key = 1; key <= m.keys; key++)
        worst = judge_key(key) < worst ? judge_key(key) : worst;
    return judge_uncompacted_copy() < worst ? judge_uncompacted_copy() : worst;
}

/* ---- The test -------------------------------------------------------------------------------- */

static enum answer try_seed(int seed)
{
    static const char *const policies[] = {"delete", "compact", "compact,delete"};
    m = (struct model){
        .deletes = seed % 3 != 1, .compacts = seed % 3 != 0, .state = (uint64_t)seed};
    m.keys = 1 + below(KEYS_MAX);
    m.old_until = below(150);
    size_t keys_max = below(2) == 0 ? 16 : 1024;
    live((enum fault)below(FAULTS));
    create(policies[seed % 3], DAY_MS, -1);
    publish(SOURCE);
    publish(COPY);
    compare(keys_max);
    enum answer wanted = oracle(keys_max);
    ck_assert_msg(m.has_fault || row.is_sound, "seed %d: a false alarm: %s", seed, reason);
    ck_assert_msg(wanted != (row.is_sound ? FAULTY : SOUND), "seed %d: sound %d, behind %d: %s",
                  seed, row.is_sound, row.is_behind, reason);
    ck_assert_msg(!row.is_sound || row.is_equal || row.expired + row.overdue + row.compacted > 0,
                  "seed %d: the row names no excuse", seed);
    return wanted;
}

START_TEST(random_histories)
{
    const char *text = getenv("SEEDS");
    int seeds = 300 + (text == NULL ? 0 : (int)strtol(text, NULL, 10)), answers[SOUND + 1] = {0};
    for (int seed = 0; seed < seeds; seed++)
        answers[try_seed(seed)]++;
    ck_assert_int_gt(answers[FAULTY], seeds / 5);
    ck_assert_int_gt(answers[SOUND], seeds / 5);
    ck_assert_int_lt(answers[EITHER], seeds / 20);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {random_histories};
    return run_tests("admin: comparing after random cleanup", tests, sizeof tests / sizeof *tests,
                     begin_mature, teardown);
}
