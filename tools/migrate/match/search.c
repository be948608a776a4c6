/*
 * Decides where to search. A copied record has the same timestamp, so in either log it is at or
 * after the first offset for that time. Records after another one have timestamps that are earlier
 * by at most `slack_ms`: contents are searched that far after the window's last timestamp, and an
 * offset by timestamp is that far before its first. Single records may have any timestamp, from a clock that was years ahead, so only
 * many late ones in a row count as the end.
 *
 * If the copy has timestamps of its own, they do not help: then the whole of FROM is read, to know
 * which contents are repeated, and the copy to its end.
 */
#include "migrate/match/search.h"

static int64_t time_plus(int64_t time_ms, int64_t more_ms)
{
    int64_t sum;
    return __builtin_add_overflow(time_ms, more_ms, &sum) ? INT64_MAX : sum;
}

/* ---- The window ---------------------------------------------------------------------------- */

/* The record as it is kept in the window. */
static struct krc_mark compared(const struct krc_search *s, const struct krc_mark *record)
{
    struct krc_mark mark = *record;
    mark.content = krc_mark_content(record, s->timed);
    return mark;
}

static int add_done(void *arg, const struct krc_mark *record, krc_error *error)
{
    struct krc_search *s = arg;
    struct krc_mark mark = compared(s, record);
    (void)error;
    s->window.begins &= s->window.split < s->window.most;
    krc_window_add_done(&s->window, &mark);
    return 0;
}

static int add_left(void *arg, const struct krc_mark *record, krc_error *error)
{
    struct krc_search *s = arg;
    struct krc_mark mark = compared(s, record);
    (void)error;
    s->window.ends = krc_window_add_left(&s->window, &mark);
    return !s->window.ends;
}

/* Goes back until there are enough records: there are fewer than offsets. */
static int fill_done(struct krc_search *s, size_t most, krc_error *error)
{
    int64_t start = s->from->log.log_start_offset, at = s->committed;
    s->window.begins = true;
    for (int64_t span = (int64_t)most; at > start && s->window.split < (most + 7) / 8; span *= 8) {
        at = s->committed - start > span ? s->committed - span : start;
        s->window.split = s->window.count = s->window.next = 0;
        s->window.begins = at == start;
        KRC_TRY(krc_migrate_log_read(s->from, at, s->committed, add_done, s, NULL, error));
    }
    krc_window_unroll(&s->window);
    return KRC_OK;
}

static int fill(struct krc_search *s, size_t most, krc_error *error)
{
    KRC_TRY(krc_window_init(&s->window, most, error));
    KRC_TRY(fill_done(s, most, error));
    s->window.ends = true;
    return krc_migrate_log_read(s->from, s->committed, INT64_MAX, add_left, s, NULL, error);
}

void krc_search_measure(struct krc_search *s)
{
    s->early = INT64_MAX;
    s->late = -1;
    for (size_t i = 0; i < s->window.count; i++) {
        int64_t time = s->window.marks[i].timestamp_ms;
        s->early = time < s->early ? time : s->early;
        s->late = time > s->late ? time : s->late;
    }
    if (s->early < 0) { /* a record has no timestamp */
        s->early = -1;
        s->timed = false;
    }
}

int krc_search_find_start(const struct krc_search *s, struct krc_migrate_log *side,
                          int64_t slack_ms, int64_t *offset, krc_error *error)
{
    return krc_migrate_log_find_time(side, s->timed ? s->early - slack_ms : -1, offset, error);
}

/* ---- Counting contents ----------------------------------------------------------------------- */

enum { LATE_IN_A_ROW = 1000 };

bool krc_search_is_late(const struct krc_search *s, const struct krc_mark *record)
{
    return s->timed && s->window.count > 0 &&
           record->timestamp_ms > time_plus(s->late, s->slack_ms);
}

bool krc_search_was_past(const struct krc_search *s)
{
    return s->late_in_a_row >= LATE_IN_A_ROW;
}

bool krc_search_is_past(struct krc_search *s, const struct krc_mark *record)
{
    s->late_in_a_row = krc_search_is_late(s, record) ? s->late_in_a_row + 1 : 0;
    return krc_search_was_past(s);
}

static int count_record(void *arg, const struct krc_mark *record, krc_error *error)
{
    struct krc_search *s = arg;
    struct krc_content content = krc_mark_content(record, s->timed);
    (void)error;
    struct krc_slot *slot = krc_window_find(&s->window, &content);
    if (slot != NULL)
        *(record->offset < s->committed ? &slot->done : &slot->left) += 1;
    return krc_search_is_past(s, record) && record->offset >= s->count_until;
}

/* Counts the window's contents in FROM, at least up to offset `until`. */
static int count_contents(struct krc_search *s, int64_t until, krc_error *error)
{
    int64_t at;
    s->late_in_a_row = 0;
    s->count_until = until;
    KRC_TRY(krc_search_find_start(s, s->from, 0, &at, error));
    return krc_migrate_log_read(s->from, at, INT64_MAX, count_record, s, NULL, error);
}

/* ---- The copy ------------------------------------------------------------------------------ */

static int match_record(void *arg, const struct krc_mark *record, krc_error *error)
{
    struct krc_search *s = arg;
    struct krc_content content = krc_mark_content(record, s->timed);
    (void)error;
    s->was_appended |= record->is_appended;
    if (s->timed && s->was_appended)
        return 1;
    if (s->first_seen < 0)
        s->first_seen = record->offset;
    return !krc_match_next(&s->match, &content, record->offset) || krc_search_is_past(s, record);
}

/* Reads the copy; all of it if its timestamps are its own, because those are of another clock. */
static int scan_copy(struct krc_search *s, krc_error *error)
{
    krc_match_init(&s->match, &s->window);
    s->first_seen = -1;
    s->late_in_a_row = 0;
    KRC_TRY(krc_migrate_log_read(s->to, s->scan_start, INT64_MAX, match_record, s, NULL, error));
    krc_match_end(&s->match);
    return KRC_OK;
}

int krc_search_fill(struct krc_search *s, size_t most, krc_error *error)
{
    bool timed = s->timed;
    krc_window_free(&s->window);
    KRC_TRY(fill(s, most, error));
    krc_search_measure(s);
    return timed && !s->timed ? krc_search_fill(s, most, error)
                              : KRC_OK; /* search without timestamps */
}

/* Finds where to read both logs.  If both have to wait, they do so in the same round. */
static int prepare(struct krc_search *s, krc_error *error)
{
    int64_t at;
    int here = krc_search_find_start(s, s->from, 0, &at, error);
    if (here != KRC_MIGRATE_WAITS)
        KRC_TRY(here);
    KRC_TRY(krc_search_find_start(s, s->to, 0, &s->scan_start, error));
    KRC_TRY(here);
    here = krc_migrate_log_expect(s->from, at);
    KRC_TRY(krc_migrate_log_expect(s->to, s->scan_start));
    return here;
}

static int search(struct krc_search *s, size_t most, krc_error *error)
{
    KRC_TRY(krc_search_fill(s, most, error));
    if (s->window.count == 0)
        return KRC_OK;
    KRC_TRY(prepare(s, error));
    KRC_TRY(krc_window_index(&s->window, error));
    KRC_TRY(count_contents(s, s->window.marks[s->window.count - 1].offset, error));
    return scan_copy(s, error);
}

int krc_search_run(struct krc_search *s, size_t most, krc_error *error)
{
    krc_match_init(&s->match, &s->window);
    KRC_TRY(search(s, most, error));
    if (!s->timed || !s->was_appended)
        return KRC_OK;
    s->timed = false;
    return search(s, most, error);
}

struct another {
    struct krc_search *search;
    const struct krc_content *content;
    bool is_found;
};

static int find_another(void *arg, const struct krc_mark *record, krc_error *error)
{
    struct another *a = arg;
    struct krc_content content = krc_mark_content(record, a->search->timed);
    (void)error;
    a->is_found = krc_same_content(&content, a->content);
    return a->is_found;
}

int krc_search_finds_another(struct krc_search *s, krc_error *error)
{
    const struct krc_window *w = &s->window;
    bool has_record = krc_window_has_record(w);
    struct another a = {.search = s, .content = &w->marks[w->split - !has_record].content};
    KRC_TRY(krc_migrate_log_read(s->to, s->match.found + has_record, INT64_MAX, find_another, &a,
                                 NULL, error));
    return a.is_found;
}

void krc_search_free(struct krc_search *s)
{
    krc_window_free(&s->window);
}

/* ---- The start of the copy ------------------------------------------------------------------- */

static int take_first(void *arg, const struct krc_mark *record, krc_error *error)
{
    struct krc_search *s = arg;
    struct krc_mark mark = compared(s, record);
    (void)error;
    (void)krc_window_add_left(&s->window, &mark);
    return 1;
}

int krc_search_begin(struct krc_search *s, int *side, int64_t *first, krc_error *error)
{
    *side = 0;
    *first = -1;
    KRC_TRY(krc_window_init(&s->window, 1, error));
    KRC_TRY(krc_migrate_log_read(s->to, 0, INT64_MAX, take_first, s, NULL, error));
    if (s->window.count == 0)
        return KRC_OK;
    *first = s->window.marks[0].offset;
    KRC_TRY(krc_window_index(&s->window, error));
    krc_search_measure(s);
    KRC_TRY(count_contents(s, 0, error));
    *side = (s->window.slots->left > 0) - (s->window.slots->done > 0);
    return KRC_OK;
}
