/*
 * Random sequences of the public calls, judged by a model that knows only single offsets.
 *
 * Safety: no commit passes a record that was neither finished nor skipped on purpose, and only a seek
 * moves one back.  Progress: commits reach the finished records, and at last the end of the log, unless a
 * note names the batch that holds them back.  A record that is retried is delivered again.
 *
 * tests/unit/python/test_work_model.py checks that each call of the consumer is made here, or excused.
 *
 * FIRST_SEED and SEEDS choose the runs.  A failure prints its seed and its calls.
 */
#include <krc-bindings.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/support/member.h"

enum { OFFSETS_MAX = 256, OUT_MAX = 6, STEPS = 60, NOBODY = -1 };

struct out {
    krc_batch *batch;
    int id, era;
    int64_t from, to;
    int64_t skipped_to;   /* a seek has passed its offsets below this */
    int64_t retried_from; /* a later retry has gone back to here */
    int64_t
        void_from; /* the position has gone back to here, so finishing the rest need not count */
    bool is_of_old_topic;
};

static struct model {
    unsigned seed;
    uint64_t random;
    bool has_store, has_timer, seeks, acks, names;
    bool is_member; /* with a store, the only one */
    bool works_between_polls;
    bool is_owner, has_rejoined;
    bool is_careful; /* it releases only what needs no more work, so commits must reach the end */
    struct offset {
        bool is_record;
        bool may_be_passed; /* it was finished or skipped at some time */
        bool is_done;       /* its newest copy */
        bool is_dropped;    /* its newest copy was only released */
        bool is_skipped;    /* a seek has passed it, and it was not out */
        bool is_due;        /* it was retried, and is not delivered again yet */
        bool was_noted;
        int era;   /* of its newest copy */
        int owner; /* the batch with its newest copy */
    } offsets[OFFSETS_MAX];
    int64_t end, committed, lowest_seek, resumed_at;
    int64_t cursor; /* the position is at most this */
    int era;        /* counts the calls that may make the position jump */
    int callbacks;
    struct out out[OUT_MAX];
    int out_count, batches;
    int assignments, revocations, recreations;
    char calls[3000];
} m;

static int64_t pick(int64_t count)
{
    m.random = m.random * 6364136223846793005U + 1442695040888963407U;
    return (int64_t)(m.random >> 33) % count;
}

KRC_PRINTF(1, 2) static void say(const char *format, ...)
{
    size_t len = strlen(m.calls);
    va_list args;
    va_start(args, format);
    vsnprintf(m.calls + len, sizeof m.calls - len, format, args);
    va_end(args);
}

static void require(bool holds, const char *law, int64_t offset)
{
    ck_assert_msg(holds, "seed %u: %s: offset %lld, committed %lld, after%s", m.seed, law,
                  (long long)offset, (long long)m.committed, m.calls);
}

/* ---- The log -------------------------------------------------------------------------------- */

static void append(int kind)
{
    enum { PLAIN, COMMITTED, ABORTED };
    serve_lock();
    if (kind == PLAIN)
        put_plain(&p[1], 10);
    else
        put_txn(&p[1], 7, 10);
    for (int64_t at = m.end; at < p[1].end; at++)
        m.offsets[at] = (struct offset){.is_record = kind != ABORTED, .owner = NOBODY};
    if (kind != PLAIN)
        (kind == COMMITTED ? put_commit : put_abort)(&p[1], 7);
    m.end = p[1].end;
    serve_unlock();
}

static void fill_log(void)
{
    memset(m.offsets, 0, sizeof m.offsets);
    m.end = m.cursor = 0;
    m.committed = -1;
    m.lowest_seek = INT64_MAX;
    for (int i = 0; i < 10; i++)
        append(pick(2) ? 0 : (int)pick(3));
}

/* ---- The laws ------------------------------------------------------------------------------- */

static int64_t stored(void)
{
    struct krc_committed_query asked = {.topic = "t", .partition = 1};
    if (!m.has_store || !m.is_member)
        return m.has_store ? consume_position(handle, "t", 1).committed : committed(1);
    OK(krc_list_committed(handle, &asked, 1, &error));
    return asked.offset;
}

static void check_safety(void)
{
    int64_t before = m.committed;
    m.committed = stored() < 0 ? before : stored();
    for (int64_t at = 0; at < m.committed; at++)
        require(!m.offsets[at].is_record || m.offsets[at].may_be_passed,
                "unfinished work is committed", at);
    require(m.committed >= before || m.committed >= m.lowest_seek, "a commit goes back", before);
}

/* Whether a jump may have passed a batch that is not finished. */
static bool is_held_back(void)
{
    bool any = false;
    for (int i = 0; i < m.out_count; i++)
        any |= m.out[i].era != m.era;
    for (int64_t at = 0; at < m.end; at++)
        any |= m.offsets[at].is_dropped;
    return any;
}

/* What a commit has to reach.  One that is asked for also passes skipped records. */
static int64_t finished_to(bool is_asked)
{
    int64_t to = -1;
    bool passes_skipped = is_asked && !is_held_back();
    for (int64_t at = 0; at < m.cursor; at++) {
        const struct offset *o = &m.offsets[at];
        if (o->is_record && !o->is_done && !(o->is_skipped && passes_skipped))
            break;
        to = o->is_record ? at + 1 : to;
    }
    return to;
}

static void check_commit(bool is_asked)
{
    check_safety();
    require(m.committed >= finished_to(is_asked), "finished work is not committed",
            finished_to(is_asked));
}

static int64_t first_due(void)
{
    int64_t at = 0;
    while (at < m.end && !m.offsets[at].is_due)
        at++;
    return at;
}

/* All from `target` on is delivered again. */
static void jump(int64_t target)
{
    m.cursor = target;
    for (int i = 0; i < m.out_count; i++)
        m.out[i].void_from = krc_least(m.out[i].void_from, target);
    for (int64_t at = target; at < m.end; at++)
        m.offsets[at].is_done = m.offsets[at].is_skipped = false;
}

/* ---- The calls ------------------------------------------------------------------------------ */

static bool is_in_set(void)
{
    struct krc_assignment_entry set[8];
    bool any = false;
    for (size_t i = krc_list_rebalance(handle, set, 8); i-- > 0;)
        any |= set[i].partition == 1;
    return any;
}

static void read_events(void)
{
    for (struct krc_event event; krc_event_next(handle, &event) == 1;) {
        bool moves = event.type == KRC_EVENT_ASSIGNED || event.type == KRC_EVENT_REVOKED;
        if (event.partition != 1 && !(moves && event.partition < 0 && is_in_set()))
            continue;
        require(!moves || m.is_owner == (event.type == KRC_EVENT_REVOKED), "an event repeats", -1);
        m.is_owner ^= moves;
        m.assignments += event.type == KRC_EVENT_ASSIGNED;
        m.revocations += event.type == KRC_EVENT_REVOKED;
        m.recreations += event.type == KRC_EVENT_RECREATED;
        if (krc_event_kind(&event) == KRC_KIND_COMMIT_HELD)
            m.offsets[event.from].was_noted = true;
    }
}

static krc_batch *poll_briefly(void)
{
    krc_batch *batch;
    ck_assert_msg(krc_poll(handle, 2, &batch) >= 0, "%s", krc_last_error(handle)->message);
    read_events();
    return batch;
}

static void poll_events(void)
{
    ck_assert_int_eq(krc_poll_events(handle), 0);
    read_events();
}

static void keep(krc_batch *batch)
{
    struct krc_batch_info info;
    struct krc_record first;
    krc_batch_info(batch, &info);
    ck_assert_int_eq(krc_next(batch, &first), 1);
    jump(first.offset);
    struct out *out = &m.out[m.out_count++];
    *out = (struct out){batch, m.batches++, m.era,     first.offset, info.next_offset,
                        0,     INT64_MAX,   INT64_MAX, false};
    say(" poll=%lld-%lld", (long long)out->from, (long long)out->to);
    require(out->from <= first_due(), "a retry is ignored", first_due());
    m.cursor = out->to;
    for (int64_t at = out->from; at < out->to; at++) {
        m.offsets[at].owner = m.offsets[at].is_record ? out->id : NOBODY;
        m.offsets[at].era = m.era;
        m.offsets[at].is_due = m.offsets[at].is_dropped = false;
    }
    if (pick(3) == 0)
        krc_drop_records(batch);
}

/* False: the log has no more.  Each call waits, so that a seed always makes the same calls. */
static bool deliver(void)
{
    krc_batch *batch;
    UNTIL((batch = poll_briefly()) != NULL || consume_position(handle, "t", 1).position == m.end,
          check_safety());
    if (batch != NULL)
        keep(batch);
    else
        require(first_due() == m.end, "a retry is ignored", first_due());
    return batch != NULL;
}

static struct out take(int index, const char *call)
{
    struct out out = m.out[index];
    m.out[index] = m.out[--m.out_count];
    say(" %s(%lld#%d)", call, (long long)out.from, out.id);
    if (out.is_of_old_topic)
        out.to = out.from;
    return out;
}

static void finish(int index)
{
    struct out out = take(index, "done");
    for (int64_t at = out.from; at < out.to; at++) {
        m.offsets[at].may_be_passed = true;
        m.offsets[at].is_done |= m.offsets[at].owner == out.id && at < out.void_from;
    }
    krc_done(out.batch);
}

static void retry(int index)
{
    struct out out = take(index, "retry");
    m.era++;
    for (int64_t at = out.to; at-- > out.from;) {
        struct offset *o = &m.offsets[at];
        if (o->owner != out.id || o->is_done || at >= m.cursor)
            continue;
        jump(at);
        o->is_due = !o->may_be_passed;
        for (int i = 0; o->is_due && out.era == m.era - 1 && i < m.out_count; i++)
            m.out[i].retried_from = krc_least(m.out[i].retried_from, at);
    }
    krc_retry(out.batch);
    require(first_due() == m.end || !krc_ended(handle), "it has ended before a retry", first_due());
}

/* Whether each of its records is skipped, or has a newer copy. */
static bool is_needless(const struct out *out)
{
    for (int64_t at = out->from; at < out->to; at++)
        if (at >= out->skipped_to && m.offsets[at].owner == out->id)
            return false;
    return true;
}

static void release(int index)
{
    struct out out = take(index, "release");
    for (int64_t at = out.from; at < out.to; at++) {
        m.offsets[at].may_be_passed |= at < out.skipped_to;
        m.offsets[at].is_dropped |= m.offsets[at].owner == out.id && at >= out.skipped_to;
    }
    krc_release(out.batch);
}

enum ack { BY_OFFSET, CHECKED, AS_COMMIT_OFFSET, BY_BATCH, AFTER_RELEASE, ACK_KINDS };

static int call_ack(enum ack how, krc_batch *batch, int64_t offset)
{
    switch (how) {
    case CHECKED:
        return krc_ack_checked(handle, "t", 1, offset, krc_batch_topic_id(batch), -1, &error);
    case AS_COMMIT_OFFSET:
        return krc_set_commit_offset(handle, "t", 1, offset, &error);
    case BY_BATCH:
        return krc_ack_batch(batch, offset, &error);
    default:
        return krc_ack(handle, "t", 1, offset, &error);
    }
}

/* The batch may be an old copy, whose offsets cannot be acknowledged at present. */
static void acknowledge(int index)
{
    const struct out out = m.out[index];
    int64_t offset = pick(2) ? out.to : out.from + 1 + pick(out.to - out.from);
    while (!out.is_of_old_topic && !m.offsets[offset - 1].is_record)
        offset--; /* a merged batch spans markers and aborted records */
    enum ack how = (enum ack)pick(m.is_careful ? AFTER_RELEASE : ACK_KINDS);
    if (out.is_of_old_topic) {
        require(call_ack(how == CHECKED ? how : BY_BATCH, out.batch, offset) == 1,
                "a deleted record counts", offset);
        return;
    }
    if (how == AFTER_RELEASE)
        release(index);
    say(" ack%d(%lld#%d)", (int)how, (long long)offset, out.id);
    bool is_current = out.era == m.era;
    if (call_ack(how, out.batch, offset) < 0) {
        require(!is_current || m.offsets[offset - 1].may_be_passed, "an ack is refused", offset);
        return;
    }
    offset = krc_least(krc_least(offset, first_due()), how == BY_BATCH ? out.retried_from : offset);
    for (int64_t at = 0; at < offset; at++) {
        struct offset *o = &m.offsets[at];
        o->may_be_passed = true;
        o->is_done |= is_current && o->owner != NOBODY && o->era == m.era;
    }
}

static void on_result(void *arg, const krc_error *result)
{
    (void)arg;
    ck_assert_msg(result->code == KRC_OK, "%s", result->message);
    m.callbacks++;
}

static void commit(void)
{
    int callbacks = m.callbacks;
    bool waits = pick(3) > 0;
    say(waits ? " commit" : " commit_async");
    if (waits) {
        OK(krc_commit(handle, &error));
    } else {
        OK(krc_pause(handle, "t", 1));
        OK(krc_commit_async(handle, on_result, NULL, &error));
        UNTIL(m.callbacks > callbacks, poll_briefly());
        OK(krc_resume(handle, "t", 1));
    }
    check_commit(true);
}

static void commit_exactly(void)
{
    const struct krc_exact_offset named = {"t", 1, pick(m.end), "why", false};
    struct krc_committed_query asked = {.topic = "t", .partition = 1};
    KRC_HOLD(handle); /* or the thread's timer might go on from that offset before it is checked */
    say(" exactly(%lld)", (long long)named.offset);
    OK(krc_keep_alive(handle, &error));
    int64_t position = consume_position(handle, "t", 1).position;
    if (m.has_store || m.has_timer || pick(2))
        OK(krc_commit_exactly(handle, &named, 1, &error));
    else
        OK(krc_commit_exactly_async(handle, &named, 1, on_result, NULL, &error));
    OK(krc_list_committed(handle, &asked, 1, &error));
    m.committed = stored();
    require(asked.offset == m.committed && strcmp(asked.metadata, "why") == 0,
            "another offset is reported", asked.offset);
    require(m.committed == named.offset, "another offset is committed", named.offset);
    require(consume_position(handle, "t", 1).position == position, "the position moves", position);
    for (int64_t at = 0; at < named.offset; at++)
        m.offsets[at].may_be_passed = true;
    for (int64_t at = named.offset; at < m.resumed_at; at++)
        m.offsets[at].is_done = false; /* that was the work of an earlier assignment */
}

static void skip_to(int64_t target)
{
    for (int64_t at = 0; at < m.end; at++) {
        struct offset *o = &m.offsets[at];
        bool is_out = false;
        for (int i = 0; i < m.out_count; i++)
            is_out |= m.out[i].id == o->owner;
        o->is_skipped = at < target && !is_out;
        o->may_be_passed |= o->is_skipped;
        o->is_dropped &= at >= target;
        o->is_due = false;
    }
    for (int i = 0; i < m.out_count; i++)
        m.out[i].skipped_to = target;
    jump(target);
    m.era++;
}

/* No poll follows, so the next call may find a symbolic offset not looked up yet. */
static void seek(int64_t offset)
{
    if (offset == KRC_STORED && m.has_timer)
        commit(); /* otherwise the clock would decide where that is */
    int64_t target =
        offset == KRC_LATEST ? m.end : krc_greatest(offset == KRC_STORED ? m.committed : offset, 0);
    say(" seek(%lld)", (long long)offset);
    skip_to(target);
    m.lowest_seek =
        m.names ? 0 : krc_least(m.lowest_seek, target); /* it also ends a named offset */
    if (offset % 2 == 1) {
        struct krc_checkpoint checkpoint;
        OK(krc_checkpoint(handle, "t", 1, &checkpoint, &error));
        checkpoint.next_offset = offset;
        OK(krc_seek_checkpoint(handle, "t", 1, &checkpoint, &error));
    } else {
        OK(krc_seek(handle, "t", 1, offset, &error));
    }
    OK(krc_keep_alive(handle, &error)); /* an earlier retry takes effect here at the latest */
    require(offset < 0 || consume_position(handle, "t", 1).position == target, "a seek is ignored",
            target);
    if (pick(3) == 0) {
        say(" locate");
        OK(krc_locate(handle, "t", 1, &offset, &error));
        require(offset == target, "another position is reported", offset);
    }
}

/* Long work without a poll.  Timed commits go on, if the application makes one of these calls. */
static void pass_time(int index)
{
    const struct out *out = index < 0 ? NULL : &m.out[index];
    bool acks = out != NULL && out->era == m.era && out->from < finished_to(false);
    say(acks ? " time(ack)" : " time");
    OK(krc_keep_alive(handle, &error));
    for (int i = 0; i < SOON_MS && m.committed < finished_to(false); i++) {
        usleep(1000);
        if (!m.works_between_polls)
            OK(acks ? call_ack(CHECKED, out->batch, out->from + 1)
                    : krc_keep_alive(handle, &error));
        check_safety();
    }
    check_commit(false);
}

/* Reading begins anew, at the committed offset. */
static void resume(void)
{
    check_safety();
    skip_to(m.resumed_at = krc_greatest(m.committed, 0));
    deliver();
}

static void assign(void)
{
    OK(krc_assign(handle, "t", 1, KRC_STORED, KRC_NO_END, &error));
}

static void assign_again(void)
{
    commit();
    say(" unassign");
    OK(krc_unassign(handle, "t", 1));
    assign();
    while (m.out_count > 0)
        (pick(2) ? krc_done : krc_retry)(take(0, "stale").batch);
    resume();
}

/* The queued batches of a revoked partition are dropped, which skips nothing. */
static void rebalance(void)
{
    int revocations = m.revocations, assignments = m.assignments;
    say(" rebalance");
    OK(krc_pause(handle, "t", 1));
    OK(krc_set_topics(handle, &t, 1, &error));
    give(1, "t-0");
    UNTIL(m.revocations > revocations, poll_briefly());
    while (m.out_count > 0)
        krc_release(take(0, "drop").batch);
    UNTIL(group.is_classic || has(1) == group_set("t-0"), poll_briefly());
    give(1, "t-0 t-1");
    UNTIL(m.assignments > assignments, poll_briefly());
    check_commit(false);
    resume();
}

static void join_group(void)
{
    OK((m.has_store ? krc_join_alone(handle, &t, 1, &error) : krc_join(handle, &t, 1, &error)));
}

/* At once, or after it has left. */
static void join_again(void)
{
    bool waits = pick(2);
    say(waits ? " unsubscribe" : " resubscribe");
    OK(krc_unsubscribe(handle, &error));
    if (!waits)
        join_group();
    poll_events();
    require(!m.is_owner && krc_is_member(handle), "nothing is revoked", -1);
    while (m.out_count > 0)
        krc_release(take(0, "drop").batch);
    if (waits) {
        UNTIL(!krc_is_member(handle), poll_briefly());
        check_commit(false);
        join_group();
    }
    UNTIL(m.is_owner, poll_briefly());
    check_commit(false);
    m.has_rejoined = true;
    resume();
}

static void recreate(void)
{
    int recreations = m.recreations;
    if (m.out_count == OUT_MAX)
        finish(0);
    deliver(); /* only a reader that has begun can notice it */
    say(" recreate");
    OK(krc_commit(handle, &error));
    serve_lock();
    world_recreate(&world.topics[0]);
    serve_unlock();
    UNTIL(m.recreations > recreations, krc_release(poll_briefly()));
    fill_log();
    m.era++;
    for (int i = 0; i < m.out_count; i++)
        m.out[i].is_of_old_topic = true;
    OK(krc_commit(handle, &error));
}

static void step(void)
{
    int64_t choice = pick(100);
    if (m.works_between_polls && choice % 3 == 0)
        usleep(5000); /* the thread takes over */
    int index = m.out_count > 0 ? (int)pick(m.out_count) : -1;
    if (choice >= 88 && choice < 91 && m.seeks)
        seek(-1 - pick(3));
    else if (choice >= 91 && choice < 93 && m.has_timer)
        pass_time(index);
    else if (choice >= 93 && choice < 96 && m.names)
        commit_exactly();
    else if ((index < 0 && choice < 88) || (choice < 36 && m.out_count < OUT_MAX))
        deliver();
    else if (m.is_careful && choice < 60 && is_needless(&m.out[index]))
        commit(); /* a slow worker still has it */
    else if (choice < 60)
        (m.acks && pick(2) ? acknowledge : finish)(index);
    else if (choice < 68)
        retry(index);
    else if (choice < 75 && !m.is_careful)
        release(index);
    else if (choice < 81 && m.acks)
        acknowledge(index);
    else if (choice >= 81 && choice < 88 && m.seeks)
        seek(pick(2) ? pick(m.end) : (m.out[index].from + pick(11)) % m.end);
    else if (m.is_member && (choice == 97 || (choice == 98 && (m.has_store || m.has_rejoined))))
        join_again();
    else if (choice == 98)
        (m.has_store ? assign_again : rebalance)();
    else if (choice == 99 && !m.is_member)
        recreate();
    else
        commit();
    check_safety();
}

/* ---- A run ---------------------------------------------------------------------------------- */

static bool is_any(bool wants_note)
{
    bool any = false;
    for (int64_t at = 0; at < m.end; at++) {
        const struct offset *o = &m.offsets[at];
        bool may_hold = at >= m.committed || m.names || o->is_dropped; /* also after a seek back */
        any |= wants_note ? o->was_noted && may_hold : o->is_dropped;
    }
    return any;
}

/* A clean shutdown: workers finish some batches, and the last commit has them. */
static void shut_down(void)
{
    int callbacks = m.callbacks;
    say(" stop");
    krc_stop(handle);
    for (int64_t left = pick(m.out_count + 1); left > 0; left--)
        finish((int)pick(m.out_count));
    require(poll_briefly() == NULL && krc_ended(handle), "it does not stop", m.cursor);
    if (m.has_timer && pick(2))
        pass_time(-1);
    if (!m.is_member) {
        OK(krc_commit(handle, &error));
    } else if (pick(2)) {
        OK(krc_leave(handle, &error));
    } else {
        OK(krc_leave_async(handle, on_result, NULL, &error));
        UNTIL(m.callbacks > callbacks, poll_briefly());
    }
    check_commit(!m.is_member);
}

static void finish_all(void)
{
    if (consume_position(handle, "t", 1).position < 0)
        commit(); /* before the end of the log moves */
    append(0);
    append(1 + (int)pick(2));
    do
        while (m.out_count > 0)
            (m.is_careful && is_needless(&m.out[0]) ? release : finish)(0);
    while (deliver());
    for (int i = 0; m.has_timer && !is_any(false) && stored() != m.end && i < SOON_MS / 10; i++)
        poll_briefly();
    if (!m.has_timer || is_any(false))
        commit();
    read_events();
    check_safety();
    require(m.committed == m.end || is_any(false), "commits do not reach the end", m.end);
    require(m.committed == m.end || is_any(true), "no note says what holds commits back", m.end);
}

static void open_model(void)
{
    set("fetch.max.wait.ms", "1");
    set("partition.assignment.strategy", "range");
    set("enable.auto.commit", m.has_timer ? "true" : "false");
    set("auto.commit.interval.ms", "1");
    set("heartbeat.thread", m.seed % 3 == 0 ? "true" : "auto");
    set("work.between.polls", m.works_between_polls ? "true" : "false");
    set("rebalance.sets", m.seed % 2 == 0 ? "true" : "false");
    if (m.seed % 5 == 0)
        set("max.poll.records", "4");
    if (m.seed % 11 < 5)
        set("batch.merge.records", "25");
    group.first_target = group_set("t-0 t-1");
    if (m.has_store)
        set("offset.store.file", tempdir_path("offsets.db"));
    open_consumer();
    if (!m.is_member) {
        if (pick(2))
            assign();
        else
            OK(krc_subscribe(handle, "t", KRC_STORED, KRC_NO_END, &error));
        struct krc_position at;
        krc_batch *none = NULL;
        UNTIL(krc_position(handle, "t", 1, &at) == 0, none = poll_briefly());
        ck_assert_ptr_null(none);
        return;
    }
    join_group();
    UNTIL(m.assignments > 0, poll_briefly());
}

static void run(unsigned seed)
{
    m = (struct model){.seed = seed, .random = seed, .works_between_polls = seed % 7 < 3};
    m.has_store = pick(2);
    m.is_member = !m.has_store || pick(3) == 0;
    m.has_timer = pick(3) == 0;
    m.seeks = pick(3) > 0;
    m.acks = pick(2);
    m.is_careful = pick(2);
    m.names = pick(3) == 0;
    say("%s%s", m.has_store ? " store" : " group", m.has_timer ? " timer" : "");
    begin(pick(2));
    open_model();
    fill_log();
    for (int64_t left = 1 + pick(STEPS); left > 0; left--) /* later calls may heal a fault */
        step();
    (pick(2) ? finish_all : shut_down)();
    end();
}

START_TEST(any_sequence_of_calls)
{
    for (unsigned i = 0; i < env_number("SEEDS", 150); i++)
        run(env_number("FIRST_SEED", 1) + i);
}
END_TEST

int main(void)
{
    krc_use_work_between_polls();
    return run_tests("consumer/work_model", &any_sequence_of_calls, 1, nothing, nothing);
}
