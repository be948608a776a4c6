/*
 * Finds the records of a copy that the original log (FROM) never had.
 *
 * FROM's records go into a table; then the copy is read, and each run is judged at its next anchor.
 * foreign.h has the rules.
 */
#include "migrate/match/foreign.h"

#include "base/bytes.h"
#include "base/index.h"
#include "base/vec.h"
#include "migrate/match/writers.h"
#include "util/cleanup.h"

enum {
    REACH_LEAST = 1000000,
    LONG_STRETCH = 1 << 15, /* offsets; a shorter one is always read */
    ANCHORS_AHEAD = 64,     /* FROM's records after the last committed offset */
    STRANGERS_AHEAD = 1024, /* are enough to see beyond the place that a producer has moved */
    NO_ANCHOR = -1,         /* in the table: a record that is neither foreign nor an anchor */
};

struct original {
    int64_t offset, timestamp_ms;
    int64_t lost;        /* at most so many offsets before it have lost their records */
    int64_t met, met_at; /* copies of those right before it: how many, and the first one's offset */
    uint32_t writer;
};

struct stranger {
    uint64_t key;
    int64_t offset, timestamp_ms;
    uint32_t writer;
};

/* The same record on both sides. */
struct pair {
    int64_t here, there;
};

struct finding {
    const struct krc_search *search;
    int64_t place, from, to; /* in the copy; `from` and `to` limit what is read */
    int64_t start;           /* where FROM is read from */
    struct krc_foreign_records result;

    /* content -> NO_ANCHOR, or the indexes of its first and last original, in 32 bits each */
    struct krc_index table;
    struct original *originals;
    size_t count, ahead;
    int64_t earliest_ms, latest_ms;
    bool is_in_order; /* FROM's timestamps go back no further than expected */
    bool goes_back;   /* at all */

    struct stranger *run;
    size_t run_count;
    int64_t anchor, anchor_last; /* the indexes of the last one's originals; -1: none yet */
    struct pair first;           /* the first anchor */

    const struct krc_writers *known; /* from an earlier comparison */
    struct krc_writers writers;
    int64_t anchors_wanted; /* after the last trusted record, to see whether a producer has moved */
    bool looks_ahead;       /* for those, beyond the place */
    bool has_foreign, has_moved;
};

int64_t krc_foreign_reach(const struct krc_migrate_options *options)
{
    return krc_greatest(options->unread_max, REACH_LEAST);
}

static uint64_t key_of(const struct krc_search *s, const struct krc_mark *mark)
{
    return mark->content.low + (s->timed ? (uint64_t)mark->timestamp_ms : 0);
}

/* ---- Shifts ---------------------------------------------------------------------------------- */

static int take_one(void *arg, const struct krc_mark *mark, krc_error *error)
{
    (void)error;
    *(struct krc_mark *)arg = *mark;
    return 1;
}

/* FROM's first offset that both logs have, if they are shifted as the pair is. */
static int64_t common_start(const struct krc_search *s, struct pair pair)
{
    return krc_greatest(s->from->log.log_start_offset,
                        s->to->log.log_start_offset - (pair.there - pair.here));
}

/* 1: the logs begin with the pair's shift, and the copy has no more before that than FROM has lost. */
static int is_shifted_alike(const struct krc_search *s, struct pair pair, krc_error *error)
{
    struct krc_foreign_records *known = &s->to->foreign;
    struct krc_mark here = {.offset = -1}, there = {.offset = -1};
    int64_t shift = pair.there - pair.here, start = common_start(s, pair);
    if (shift > s->to->log.log_start_offset)
        return 0;
    if (known->shift.is_tried && known->shift.by == shift)
        return known->shift.holds;
    KRC_TRY(krc_migrate_log_read_aside(s->from, s->from->handle, start, pair.here + 1, take_one,
                                       &here, error));
    KRC_TRY(krc_migrate_log_read_aside(s->to, s->to->handle, start + shift, pair.there + 1,
                                       take_one, &there, error));
    known->shift.is_tried = true;
    known->shift.by = shift;
    known->shift.holds = here.offset >= 0 && there.offset - here.offset == shift &&
                         key_of(s, &here) == key_of(s, &there);
    return known->shift.holds;
}

/* 1: nothing has to be compared.  Where FROM has markers or gaps, they could make up for foreign
 * records. */
static int is_plain_copy(const struct krc_search *s, const struct krc_migration *m,
                         krc_error *error)
{
    const struct krc_window *w = &s->window;
    if (m->verdict != KRC_VERDICT_EXACT || w->count == 0 ||
        w->marks[w->count - 1].offset - w->marks[0].offset >= (int64_t)w->count)
        return 0;
    size_t back = !krc_window_has_record(w);
    struct pair pair = {w->marks[w->split - back].offset, m->offset - (int64_t)back};
    return pair.here - common_start(s, pair) > LONG_STRETCH ? is_shifted_alike(s, pair, error) : 0;
}

/* ---- FROM ------------------------------------------------------------------------------------ */

static int take_original(void *arg, const struct krc_mark *mark, krc_error *error)
{
    struct finding *f = arg;
    uint64_t key = key_of(f->search, mark);
    const int64_t *equal = krc_index_number(&f->table, key);
    uint64_t first = equal != NULL ? (uint64_t)*equal >> 32 : f->count;
    KRC_TRY(krc_index_put_number(&f->table, key, (int64_t)(first << 32 | f->count), error));
    KRC_TRY(KRC_GROW(f->originals, f->count, error));
    f->originals[f->count++] = (struct original){
        .offset = mark->offset, .timestamp_ms = mark->timestamp_ms, .writer = mark->writer};
    f->earliest_ms = krc_least(f->earliest_ms, mark->timestamp_ms);
    f->latest_ms = krc_greatest(f->latest_ms, mark->timestamp_ms);
    f->is_in_order &= f->latest_ms - f->search->slack_ms <= mark->timestamp_ms;
    f->goes_back |= mark->timestamp_ms < f->latest_ms;
    f->ahead += mark->offset >= f->result.committed_to;
    return f->ahead == ANCHORS_AHEAD || f->count == INT32_MAX;
}

/* Appends an original for the end.  Of a log that is too long to keep, markers between gaps count, too. */
static int count_lost(struct finding *f, int64_t gone_to, krc_error *error)
{
    struct krc_migrate_log *from = f->search->from;
    int64_t lost = f->start, next = f->start;
    KRC_TRY(KRC_GROW(f->originals, f->count, error));
    f->originals[f->count] = (struct original){.offset = from->log.last_stable_offset};
    for (struct original *o = f->originals; o <= f->originals + f->count; o++) {
        struct krc_unseen unseen = {.gone = next < gone_to ? o->offset - next : 0};
        if (unseen.gone > 0 && next >= from->tail.from)
            KRC_TRY(krc_migrate_log_read(from, next, o->offset, NULL, NULL, &unseen, error));
        o->lost = lost += unseen.gone;
        next = o->offset + 1;
    }
    return KRC_OK;
}

static int take_aborted(void *arg, const struct krc_mark *mark, krc_error *error)
{
    struct finding *f = arg;
    uint64_t key = key_of(f->search, mark);
    return krc_index_number(&f->table, key) != NULL
               ? KRC_OK
               : krc_index_put_number(&f->table, key, NO_ANCHOR, error);
}

static int read_aborted(struct finding *f, krc_error *error)
{
    const struct krc_migrate_log *from = f->search->from;
    int64_t until = f->ahead < ANCHORS_AHEAD ? INT64_MAX : f->originals[f->count - 1].offset;
    krc *uncommitted;
    KRC_TRY(from->options->open_uncommitted(from->options->arg, &uncommitted, error));
    return krc_migrate_log_read_aside(from, uncommitted, f->start, until, take_aborted, f, error);
}

/* ---- Runs ------------------------------------------------------------------------------------ */

static int add_foreign(struct finding *f, int64_t offset, int64_t count, krc_error *error)
{
    struct krc_foreign_records *r = &f->result;
    f->has_foreign = true;
    if (f->looks_ahead)
        return KRC_OK;
    if (r->count > 0 && r->list[r->count - 1].offset + r->list[r->count - 1].count == offset) {
        r->list[r->count - 1].count += count;
        return KRC_OK;
    }
    KRC_TRY(KRC_GROW(r->list, r->count, error));
    r->list[r->count++] = (struct krc_foreign_range){offset, count};
    return KRC_OK;
}

/* The lost offsets before the originals from `first` to `last`, for which no copy was met yet. */
static int64_t room_before(const struct finding *f, int64_t first, int64_t last)
{
    const struct original *o = f->originals;
    return o[last].lost - (first == 0 ? 0 : o[first - 1].lost) - (first == last ? o[last].met : 0);
}

/* Uses up room before an original, so that a copier that goes back does not get it twice.  Returns
 * how many records are left. */
static int64_t use_room(struct finding *f, int64_t index, int64_t records, int64_t offset)
{
    struct original *o = &f->originals[index];
    int64_t used = krc_least(records, room_before(f, index, index));
    o->met_at = o->met == 0 ? offset : o->met_at;
    o->met += used;
    return records - used;
}

/* Leaves in the run what may be copies of lost records: those of no producer, and not later than
 * `late_ms`.  `*trusted` gets the first of them, and how many differ. */
static int trust_run(struct finding *f, int64_t late_ms, struct krc_foreign_range *trusted,
                     krc_error *error)
{
    size_t kept = 0;
    for (const struct stranger *r = f->run; r < f->run + f->run_count; r++) {
        if (r->timestamp_ms > late_ms || krc_writer_is_producer(f->known, r->writer)) {
            KRC_TRY(add_foreign(f, r->offset, 1, error));
            KRC_TRY(krc_writers_add_foreign(&f->writers, r->writer, error));
        } else if (krc_index_number(&f->table, r->key) == NULL) {
            f->run[kept++] = *r;
            KRC_TRY(krc_index_put_number(&f->table, r->key, NO_ANCHOR, error));
            trusted->offset = trusted->count++ == 0 ? r->offset : trusted->offset;
        }
    }
    f->run_count = kept;
    if (trusted->count > 0 && f->result.trusted_after == 0)
        f->result.trusted_after = trusted->offset + 1;
    return KRC_OK;
}

/* Whether all offsets of FROM that were read have a record, or have lost it.  Otherwise some of the
 * lost ones may have been markers, too, which leave room for foreign records. */
static bool has_only_records(const struct finding *f)
{
    size_t last = f->ahead < ANCHORS_AHEAD ? f->count : f->count - 1;
    return f->originals[last].offset - f->originals[last].lost == (int64_t)last;
}

/* Whether two records cannot have been in this order in FROM, to judge by those that it still has. */
static bool breaks_order(const struct finding *f, int64_t first_ms, int64_t second_ms)
{
    int64_t most_ms, slack_ms = f->goes_back ? f->search->slack_ms : 0;
    return f->search->timed && f->is_in_order &&
           !__builtin_add_overflow(second_ms, slack_ms, &most_ms) && first_ms > most_ms;
}

/* The timestamp of the first original that follows all that is lost before this one; INT64_MAX: none. */
static int64_t time_after_loss(const struct finding *f, size_t index)
{
    const struct original *o = f->originals;
    size_t first =
        krc_count_below(o[index].lost, o, index, sizeof *o, offsetof(struct original, lost));
    return first < f->count ? o[first].timestamp_ms : INT64_MAX;
}

/* Takes the rest of the run for copies of records that preceded one with the timestamp `next_ms`. */
static int end_run(struct finding *f, int64_t next_ms, bool is_counted, krc_error *error)
{
    for (const struct stranger *r = f->run, *end = r + f->run_count; r < end; r++) {
        f->has_moved |= breaks_order(f, r->timestamp_ms, r + 1 < end ? r[1].timestamp_ms : next_ms);
        KRC_TRY(krc_writers_add_trusted(&f->writers, r->writer, r->offset, is_counted, error));
    }
    if (f->run_count > 0 && !f->looks_ahead)
        f->anchors_wanted = ANCHORS_AHEAD;
    f->run_count = 0;
    return KRC_OK;
}

/* Takes changed copies of the originals between the last anchor and `next` out of the run.  Without
 * timestamps, only their number can tell, and only between two anchors. */
static void drop_changed(struct finding *f, int64_t next)
{
    int64_t at = f->anchor_last + 1;
    size_t kept = 0;
    bool is_timed = f->search->timed;
    if (!is_timed &&
        (f->anchor < 0 || next == (int64_t)f->count || next - at != (int64_t)f->run_count))
        return;
    for (size_t i = 0; i < f->run_count; i++) {
        const struct stranger *r = &f->run[i];
        if (at < next && (!is_timed || f->originals[at].timestamp_ms == r->timestamp_ms))
            at++;
        else
            f->run[kept++] = *r;
    }
    f->run_count = kept;
}

/* The run ends at an anchor with the originals from `first` to `last`.  A copier that has gone back
 * to it has also copied what followed the last anchor.  Of too many records, each may be foreign. */
static int judge_run(struct finding *f, int64_t first, int64_t last, int64_t late_ms,
                     krc_error *error)
{
    const struct original *o = f->originals;
    struct krc_foreign_range trusted = {0};
    bool went_back = f->anchor_last >= first;
    int64_t low = krc_least(f->anchor + 1, first), high = krc_greatest(f->anchor_last + 1, last);
    bool is_plain = low == last && f->anchor == f->anchor_last; /* the gaps are known */
    int64_t room = room_before(f, low, is_plain ? last : high);
    int64_t met_at = is_plain && o[low].met > 0 && !went_back ? o[low].met_at : INT64_MAX;
    room += is_plain && went_back ? room_before(f, high, high) : 0;
    if (room == 0)
        late_ms = INT64_MIN;
    else if (went_back)
        late_ms = INT64_MAX;
    KRC_TRY(trust_run(f, late_ms, &trusted, error));
    int64_t copies = trusted.count + (f->anchor < 0 ? f->from : 0);
    int64_t next_ms = last < (int64_t)f->count ? time_after_loss(f, (size_t)high) : INT64_MAX;
    KRC_TRY(end_run(f, next_ms, is_plain && copies == room && has_only_records(f), error));
    if (is_plain)
        (void)use_room(f, high, use_room(f, low, trusted.count, trusted.offset), trusted.offset);
    if (trusted.count <= room)
        return KRC_OK;
    return add_foreign(f, krc_least(met_at, trusted.offset), trusted.count - room, error);
}

/* No anchor follows this run.  What is later than all of FROM is no copy, unless FROM has records
 * that were not read, or has lost its last ones. */
static int judge_last_run(struct finding *f, krc_error *error)
{
    const struct krc_migrate_log *from = f->search->from;
    bool has_all =
        f->ahead < ANCHORS_AHEAD && from->log.last_stable_offset >= krc_migrate_log_end(from);
    has_all &= f->count == 0 || f->originals[f->count].lost == f->originals[f->count - 1].lost;
    for (const struct stranger *r = f->run; has_all && r < f->run + f->run_count; r++)
        if (r->timestamp_ms >= f->latest_ms) {
            f->has_moved |= f->anchors_wanted > 0;
            KRC_TRY(krc_writers_add_foreign(&f->writers, r->writer, error));
        }
    if (f->looks_ahead)
        return KRC_OK;
    return judge_run(f, 0, (int64_t)f->count, INT64_MAX, error);
}

static int by_foreign_offset(const void *left, const void *right)
{
    const struct krc_foreign_range *a = left, *b = right;
    return (a->offset > b->offset) - (a->offset < b->offset);
}

/* ---- The copy -------------------------------------------------------------------------------- */

static int take_stranger(struct finding *f, const struct krc_mark *mark, krc_error *error)
{
    if (f->anchor < 0 && f->start == 0 && f->originals->lost == 0 && f->run_count == 0 &&
        mark->timestamp_ms < f->earliest_ms) {
        f->result.doubt = KRC_FOREIGN_OLDER;
        return KRC_OK;
    }
    KRC_TRY(KRC_GROW(f->run, f->run_count, error));
    f->run[f->run_count++] =
        (struct stranger){key_of(f->search, mark), mark->offset, mark->timestamp_ms, mark->writer};
    return f->looks_ahead && f->run_count == STRANGERS_AHEAD;
}

static int take_anchor(struct finding *f, const struct krc_mark *mark, int64_t originals,
                       krc_error *error)
{
    int64_t first = originals >> 32, last = originals & INT32_MAX, late_ms;
    if (!f->search->timed || !f->is_in_order ||
        __builtin_add_overflow(mark->timestamp_ms, f->search->slack_ms, &late_ms))
        late_ms = INT64_MAX;
    drop_changed(f, first);
    if (f->run_count > 0)
        KRC_TRY(judge_run(f, first, last, late_ms, error));
    if (f->anchor < 0)
        f->first = (struct pair){f->originals[first].offset, mark->offset};
    f->anchor = first;
    f->anchor_last = last;
    f->has_moved |= f->has_foreign;
    f->anchors_wanted -= f->anchors_wanted > 0;
    KRC_TRY(krc_writers_add_anchor(&f->writers, mark->writer, f->originals[first].writer, error));
    if (!f->looks_ahead)
        f->result.place_to = mark->offset + 1;
    f->looks_ahead |=
        mark->offset + 1 >= f->place && f->originals[first].offset + 1 >= f->result.committed_to;
    bool is_last_known = f->ahead == ANCHORS_AHEAD && last + 1 == (int64_t)f->count;
    return f->looks_ahead && (f->anchors_wanted == 0 || is_last_known);
}

static int take_record(void *arg, const struct krc_mark *mark, krc_error *error)
{
    struct finding *f = arg;
    const int64_t *originals = krc_index_number(&f->table, key_of(f->search, mark));
    if (originals == NULL)
        return take_stranger(f, mark, error);
    return *originals == NO_ANCHOR ? KRC_OK : take_anchor(f, mark, *originals, error);
}

static int read_runs(struct finding *f, krc_error *error)
{
    f->anchor = f->anchor_last = -1;
    f->result.count = 0;
    f->looks_ahead = false;
    krc_writers_free(&f->writers);
    KRC_TRY(krc_migrate_log_read(f->search->to, f->from, f->to, take_record, f, NULL, error));
    drop_changed(f, (int64_t)f->count);
    if (f->run_count > 0)
        KRC_TRY(judge_last_run(f, error));
    krc_sort(f->result.list, f->result.count, sizeof *f->result.list, by_foreign_offset);
    return KRC_OK;
}

/* Stops at the first record that FROM does not deliver. */
static int find_stranger(void *arg, const struct krc_mark *mark, krc_error *error)
{
    struct finding *f = arg;
    int rc = take_record(f, mark, error);
    return rc == 0 ? f->run_count > 0 : rc;
}

static int read_both_logs(struct finding *f, krc_error *error)
{
    const struct krc_search *s = f->search;
    struct krc_unseen unseen;
    int here = krc_migrate_log_expect(s->from, f->start);
    KRC_TRY(krc_migrate_log_expect(s->to, f->from));
    KRC_TRY(here);
    KRC_TRY(krc_migrate_log_read(s->from, f->start, INT64_MAX, take_original, f, &unseen, error));
    KRC_TRY(count_lost(f, unseen.gone_to, error));
    if (unseen.aborted > 0) {
        KRC_TRY(krc_migrate_log_read(s->to, f->from, f->to, find_stranger, f, NULL, error));
        if (f->run_count == 0 && f->result.doubt == KRC_FOREIGN_SURE)
            return KRC_OK;
        f->run_count = 0;
        f->result.doubt = KRC_FOREIGN_SURE;
        KRC_TRY(read_aborted(f, error));
    }
    return read_runs(f, error);
}

/* Whether the copy has records before those that were compared, and nothing vouches for them. */
static int check_reach(struct finding *f, krc_error *error)
{
    const struct krc_search *s = f->search;
    if (f->from == s->to->log.log_start_offset &&
        (f->start == s->from->log.log_start_offset || f->first.there == f->from))
        return KRC_OK;
    int is_alike = f->anchor < 0 ? 0 : is_shifted_alike(s, f->first, error);
    KRC_TRY(is_alike);
    f->result.doubt = is_alike ? KRC_FOREIGN_SURE : KRC_FOREIGN_TOO_FAR;
    return KRC_OK;
}

/* Replaces `writers` with what it finds out about them. */
static int compare_logs(const struct krc_search *s, int64_t place, struct krc_writers *writers,
                        krc_error *error)
{
    struct krc_foreign_records *known = &s->to->foreign;
    int64_t reach = krc_foreign_reach(s->from->options);
    int64_t ahead = krc_least(s->from->last_committed - s->committed, reach);
    struct finding f = {.search = s,
                        .place = place,
                        .from = krc_greatest(s->to->log.log_start_offset, place - reach),
                        .to =
                            place + krc_least(ahead + reach, s->to->log.last_stable_offset - place),
                        .start = krc_greatest(s->from->log.log_start_offset, s->committed - reach),
                        .result = {.committed_to = s->committed + ahead},
                        .earliest_ms = INT64_MAX,
                        .is_in_order = true,
                        .anchor = -1,
                        .anchor_last = -1,
                        .known = writers};
    int rc = read_both_logs(&f, error);
    if (rc >= 0)
        rc = check_reach(&f, error);
    krc_writers_free(writers);
    *writers = f.writers;
    krc_index_free(&f.table);
    free(f.originals);
    free(f.run);
    free(rc < 0 ? f.result.list : known->list);
    KRC_TRY(rc);
    f.result.shift = known->shift;
    f.result.first_suspect = krc_writers_first_suspect(writers, f.has_moved);
    *known = f.result;
    return KRC_OK;
}

/* A later record may show whose an earlier one is.  Then the runs are judged again. */
static int find_foreign(const struct krc_search *s, int64_t place, krc_error *error)
{
    KRC_AUTO(krc_writers_free) struct krc_writers writers = {0};
    KRC_TRY(compare_logs(s, place, &writers, error));
    if (krc_writers_expose_trusted(&writers))
        KRC_TRY(compare_logs(s, place, &writers, error));
    return KRC_OK;
}

int krc_foreign_find(const struct krc_search *s, const struct krc_migration *m,
                     struct krc_passed *passed, krc_error *error)
{
    const struct krc_foreign_records *known = &s->to->foreign;
    *passed = (struct krc_passed){.first = m->offset};
    if (m->offset <= s->to->log.log_start_offset)
        return KRC_OK;
    if (s->committed > known->committed_to || m->offset > known->place_to) {
        int is_plain = is_plain_copy(s, m, error);
        if (is_plain != 0)
            return is_plain < 0 ? is_plain : KRC_OK;
        KRC_TRY(find_foreign(s, m->offset, error));
    }
    for (size_t i = 0; i < known->count && known->list[i].offset < m->offset; i++)
        passed->count += krc_least(known->list[i].count, m->offset - known->list[i].offset);
    if (passed->count > 0)
        passed->first = known->list->offset;
    passed->doubt = known->doubt;
    passed->trusts = known->trusted_after > 0 && known->trusted_after <= passed->first;
    passed->suspect = known->first_suspect < passed->first ? known->first_suspect + 1 : 0;
    return KRC_OK;
}
