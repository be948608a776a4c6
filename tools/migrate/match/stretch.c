/*
 * Counts what a group will miss or read again in one stretch of its original log (FROM).
 *
 * Three passes fill a table of contents: the stretch's records, the copy from the place on, and, if
 * the copy has anything else, FROM's processed and aborted records.  audit.h has the rules.
 */
#include "migrate/match/stretch.h"

#include <stdlib.h>

#include "base/bytes.h"
#include "base/vec.h"

/* Further contents that are not among the unread records are not looked up: they count as read
 * again, unless they are too new for that. */
enum { STRANGERS_MAX = 1 << 16 };

struct entry {
    struct krc_content content;
    int64_t offset;  /* of the first record of FROM with it; -1: none was found */
    int64_t copies;  /* in the copy, other than those that are in step */
    int32_t unread;  /* in FROM, likewise */
    int32_t aborted; /* in FROM, including those after its last stable offset */
    uint32_t first;  /* the index of the first unread record with it */
    uint32_t reach;  /* the cursor's furthest position after a copy of it */
    bool is_done;    /* FROM has it below the committed offset */
    bool is_late;    /* by its timestamp, it is not processed */
    bool is_newer;   /* by its timestamp, it is newer than a record that FROM still has */
    bool is_leading; /* the copy has it before the first unread record */
    bool is_in_txn;  /* the copy has it in a transaction, out of step */
    int64_t seen_at; /* its last offset in the copy, out of step; -1: none */
};

struct auditing {
    const struct krc_search *search;
    const struct krc_stretch *stretch;
    const struct krc_place *place;
    struct krc_audit *audit;

    struct entry *entries; /* those of unread records first */
    size_t count, unread_contents;
    uint32_t *buckets; /* an entry's index + 1; 0: free */
    size_t bucket_count;
    uint32_t *unread; /* the entry of each unread record, in their order */
    size_t unread_count;
    int64_t unread_end; /* the offset after the last one; without any, the committed one */

    bool is_in_step;  /* so far, the copy has the unread records one by one */
    size_t in_step;   /* how many */
    int64_t step_at;  /* the last one's offset in the copy; -1 */
    size_t cursor;    /* the unread record that the copier takes next; in doubt, an earlier one */
    int64_t trailing; /* records of the copy since the last unread one */
    int64_t last_at;  /* the offset of its last record */
    int64_t earliest; /* timestamp of the copy's records that are out of step */

    int64_t originals_from; /* FROM has no original of such a record before this offset */
    bool may_be_gone;       /* FROM may have lost the original of such a record */
    bool may_be_gone_last;  /* also after the last processed record that it still has */
    bool has_aborted;       /* or have aborted it */
};

/* ---- The table ------------------------------------------------------------------------------- */

static uint32_t *bucket_of(const struct auditing *a, const struct krc_content *content)
{
    size_t mask = a->bucket_count - 1;
    uint64_t hash = (content->low ^ content->high) * 0x9e3779b97f4a7c15u;
    size_t at = (size_t)(hash >> 32) & mask;
    while (a->buckets[at] != 0 &&
           !krc_same_content(&a->entries[a->buckets[at] - 1].content, content))
        at = (at + 1) & mask;
    return &a->buckets[at];
}

static int resize(struct auditing *a, size_t bucket_count, krc_error *error)
{
    free(a->buckets);
    a->bucket_count = bucket_count;
    a->buckets = calloc(bucket_count, sizeof *a->buckets);
    if (a->buckets == NULL)
        return krc_fail_nomem(error, bucket_count * sizeof *a->buckets);
    for (size_t i = 0; i < a->count; i++)
        *bucket_of(a, &a->entries[i].content) = (uint32_t)i + 1;
    return KRC_OK;
}

static struct entry *find(const struct auditing *a, const struct krc_mark *mark)
{
    struct krc_content content = krc_mark_content(mark, a->search->timed);
    uint32_t bucket = *bucket_of(a, &content);
    return bucket == 0 ? NULL : &a->entries[bucket - 1];
}

static int add(struct auditing *a, const struct krc_mark *mark, struct entry **entry,
               krc_error *error)
{
    if (2 * a->count >= a->bucket_count)
        KRC_TRY(resize(a, 4 * a->bucket_count, error));
    KRC_TRY(KRC_GROW(a->entries, a->count, error));
    *entry = &a->entries[a->count++];
    **entry = (struct entry){.content = krc_mark_content(mark, a->search->timed),
                             .offset = -1,
                             .is_late = krc_search_is_late(a->search, mark),
                             .is_newer = a->search->timed && a->search->window.count > 0 &&
                                         mark->timestamp_ms > a->search->early,
                             .seen_at = -1};
    *bucket_of(a, &(*entry)->content) = (uint32_t)a->count;
    return KRC_OK;
}

/* ---- The passes ------------------------------------------------------------------------------ */

static int take_unread(void *arg, const struct krc_mark *mark, krc_error *error)
{
    struct auditing *a = arg;
    a->audit->is_partial = (int64_t)a->unread_count == a->stretch->records_max;
    if (a->audit->is_partial)
        return 1;
    struct entry *entry = find(a, mark);
    if (entry == NULL) {
        KRC_TRY(add(a, mark, &entry, error));
        entry->offset = mark->offset;
        entry->first = (uint32_t)a->unread_count;
    }
    entry->unread++;
    a->unread_end = mark->offset + 1;
    KRC_TRY(KRC_GROW(a->unread, a->unread_count, error));
    a->unread[a->unread_count++] = (uint32_t)(entry - a->entries);
    return 0;
}

static void count_out_of_step(struct auditing *a, struct entry *entry, const struct krc_mark *mark)
{
    entry->copies++;
    entry->seen_at = mark->offset;
    entry->is_in_txn |= mark->is_transactional;
    a->earliest = krc_least(a->earliest, mark->timestamp_ms);
}

/* 1: the copy has the last record that is compared. */
static int take_known(struct auditing *a, struct entry *entry, const struct krc_mark *mark)
{
    bool follows = a->cursor < a->unread_count && entry == &a->entries[a->unread[a->cursor]];
    a->cursor = follows ? a->cursor + 1 : entry->first + 1;
    entry->reach = a->cursor > entry->reach ? (uint32_t)a->cursor : entry->reach;
    a->trailing = 0;
    a->is_in_step &= follows;
    if (a->is_in_step) {
        a->in_step++;
        a->step_at = mark->offset;
        entry->unread--;
    } else {
        count_out_of_step(a, entry, mark);
    }
    return a->audit->is_partial && a->cursor == a->unread_count;
}

static int take_copy(void *arg, const struct krc_mark *mark, krc_error *error)
{
    struct auditing *a = arg;
    struct entry *entry = find(a, mark);
    a->last_at = mark->offset;
    a->audit->next_offset = krc_least(a->audit->next_offset, mark->offset);
    if (entry != NULL && entry < a->entries + a->unread_contents)
        return take_known(a, entry, mark);
    if (entry == NULL && a->count - a->unread_contents < STRANGERS_MAX)
        KRC_TRY(add(a, mark, &entry, error));
    if (entry != NULL) {
        count_out_of_step(a, entry, mark);
        entry->is_leading |= a->cursor == 0;
    } else if (krc_search_is_late(a->search, mark)) {
        a->audit->extra++;
        a->audit->unexplained++;
    } else {
        a->audit->again++;
    }
    a->audit->leading += a->cursor == 0;
    return ++a->trailing > STRANGERS_MAX && a->audit->is_partial && a->cursor > 0;
}

static int take_processed(void *arg, const struct krc_mark *mark, krc_error *error)
{
    struct entry *entry = find(arg, mark);
    (void)error;
    if (entry != NULL && !entry->is_done) {
        entry->is_done = true;
        entry->offset = mark->offset;
    }
    return 0;
}

static int read_copy(struct auditing *a, krc_error *error)
{
    struct krc_migrate_log *to = a->search->to;
    struct krc_unseen unseen;
    KRC_TRY(krc_migrate_log_read(to, a->place->offset, INT64_MAX, take_copy, a, &unseen, error));
    if (a->audit->is_partial)
        krc_migrate_log_recount(to, a->place->offset, a->last_at + 1, &unseen);
    a->audit->aborted = unseen.aborted;
    a->audit->has_gaps = unseen.gone > 0;
    return KRC_OK;
}

/* The place may be right after the gap that missing records have left. */
static int check_gap_before(struct auditing *a, krc_error *error)
{
    struct krc_unseen unseen;
    int64_t at = a->place->offset;
    if (a->audit->missing == 0 || a->audit->has_gaps)
        return KRC_OK;
    KRC_TRY(krc_migrate_log_read(a->search->to, at - 1, at, NULL, NULL, &unseen, error));
    a->audit->has_gaps = unseen.gone > 0;
    return KRC_OK;
}

/* Includes the window: a gap right before the first record of a time may have had earlier ones. */
static int read_processed(struct auditing *a, krc_error *error)
{
    const struct krc_search *s = a->search;
    struct krc_unseen unseen;
    int64_t from, start = s->from->log.log_start_offset, until = a->stretch->from;
    bool has_window = s->window.count > 0 && until == s->committed;
    if (a->earliest == INT64_MAX || until == 0)
        return KRC_OK;
    KRC_TRY(krc_migrate_log_find_time(s->from, s->timed ? a->earliest : -1, &from, error));
    if (has_window)
        from = s->window.begins ? start : krc_least(from, s->window.marks[0].offset);
    KRC_TRY(krc_migrate_log_read(s->from, from, until, take_processed, a, &unseen, error));
    a->originals_from = krc_least(from, until);
    a->may_be_gone = unseen.gone > 0 || (from == start && start > 0);
    a->has_aborted = unseen.aborted > 0;
    a->may_be_gone_last = a->may_be_gone;
    if (!a->may_be_gone || !has_window || s->window.split == 0)
        return KRC_OK;
    from = s->window.marks[s->window.split - 1].offset + 1;
    KRC_TRY(krc_migrate_log_read(s->from, from, until, NULL, NULL, &unseen, error));
    a->may_be_gone_last = unseen.gone > 0;
    return KRC_OK;
}

static int subtract_committed(void *arg, const struct krc_mark *mark, krc_error *error)
{
    struct entry *entry = find(arg, mark);
    (void)error;
    if (entry != NULL)
        entry->aborted--;
    return 0;
}

static int add_uncommitted(void *arg, const struct krc_mark *mark, krc_error *error)
{
    struct entry *entry = find(arg, mark);
    (void)error;
    if (entry != NULL)
        entry->aborted++;
    return 0;
}

/* Returns how many copies no committed record of FROM explains. */
static int64_t surplus_of(const struct entry *e)
{
    return e->is_done ? 0 : krc_greatest(e->copies - e->unread, 0);
}

static bool has_surplus(const struct auditing *a)
{
    for (size_t i = 0; i < a->count; i++)
        if (surplus_of(&a->entries[i]) > 0)
            return true;
    return false;
}

/* An aborted record may equal its committed retry, so the two isolation levels are subtracted. */
static int read_aborted_originals(struct auditing *a, krc_error *error)
{
    struct krc_migrate_log *from = a->search->from;
    int64_t start = a->originals_from, until = a->audit->is_partial ? a->unread_end : INT64_MAX;
    int64_t undecided = krc_greatest(from->log.high_watermark - from->log.last_stable_offset, 0);
    struct krc_unseen unseen;
    krc *uncommitted;
    if (!from->options->is_for_consumer || !has_surplus(a))
        return KRC_OK;
    KRC_TRY(krc_migrate_log_read(from, start, until, subtract_committed, a, &unseen, error));
    if (unseen.aborted == 0 && undecided == 0)
        return KRC_OK;
    struct krc_migrate_log whole = *from;
    whole.log.last_stable_offset += undecided;
    KRC_TRY(from->options->open_uncommitted(from->options->arg, &uncommitted, error));
    return krc_migrate_log_read_aside(&whole, uncommitted, start, until, add_uncommitted, a, error);
}

/* ---- Counting -------------------------------------------------------------------------------- */

/* A producer that has moved may have repeated an aborted record, but only in a transaction. */
static void count_unwanted(struct auditing *a)
{
    struct krc_audit *audit = a->audit;
    for (size_t i = 0; i < a->count; i++) {
        const struct entry *e = &a->entries[i];
        if (e->aborted > 0)
            audit->aborted_copies += krc_least(e->aborted, surplus_of(e));
        if (e->offset < 0 && (e->aborted <= 0 || e->is_in_txn))
            audit->unexplained += e->copies;
        else if (e->is_done || e->offset < 0)
            audit->unwanted_end = krc_greatest(audit->unwanted_end, e->seen_at + 1);
    }
}

/*
 * Returns whether a record that FROM does not deliver may be the copy of one that the group has
 * processed.  If it follows an exact place, the copier must have gone back.  It then repeats the
 * records that FROM still has, too, unless it has not got beyond the older ones.
 */
static bool may_be_processed(const struct auditing *a, const struct entry *e, bool has_repeats)
{
    bool is_new = a->place->is_exact && !has_repeats && !a->may_be_gone_last && e->is_newer;
    bool may_be_aborted = e->aborted > 0 || !a->search->from->options->is_for_consumer;
    return !e->is_late && ((a->may_be_gone && !is_new) ||
                           (a->has_aborted && may_be_aborted && (has_repeats || e->is_leading)));
}

static void count_again(struct auditing *a)
{
    int64_t repeats = 0;
    for (size_t i = 0; i < a->count; i++) {
        const struct entry *e = &a->entries[i];
        if (e->offset >= 0)
            repeats += e->is_done ? e->copies : surplus_of(e);
    }
    for (size_t i = 0; i < a->count; i++) {
        const struct entry *e = &a->entries[i];
        if (e->offset >= 0)
            continue;
        a->audit->extra += e->copies;
        a->audit->suspected += may_be_processed(a, e, repeats > 0) ? e->copies : 0;
    }
    a->audit->again += repeats + a->audit->suspected;
}

/* The last record of the copy that FROM has; NULL: none, or it is in step. */
static const struct entry *last_copied(const struct auditing *a)
{
    const struct entry *last = NULL;
    for (size_t i = 0; i < a->count; i++) {
        const struct entry *e = &a->entries[i];
        if (e->offset >= 0 && e->seen_at > (last == NULL ? a->step_at : last->seen_at))
            last = e;
    }
    return last;
}

/* Pairs the n-th copy of a content with the n-th unread record that has it, which uses the copies
 * up.  Returns how many unread records the copier has passed. */
static size_t count_missing(struct auditing *a)
{
    struct krc_audit *audit = a->audit;
    size_t passed = a->in_step;
    int64_t absent = 0;
    for (size_t i = a->in_step; i < a->unread_count; i++) {
        struct entry *e = &a->entries[a->unread[i]];
        size_t reach = e->reach > i ? e->reach : i + 1;
        if (e->copies-- <= 0)
            audit->first_absent = absent++ == 0 ? e->offset : audit->first_absent;
        else if ((!e->is_done || a->place->is_exact) && reach > passed)
            passed = reach;
        audit->missing = i < passed ? absent : audit->missing;
    }
    audit->not_copied = absent - audit->missing;
    return passed;
}

struct to_come {
    int64_t committed, processed;
    int64_t first; /* the offset of the copier's next record; -1: none */
};

static int count_processed(void *arg, const struct krc_mark *mark, krc_error *error)
{
    struct to_come *to_come = arg;
    (void)error;
    to_come->first = to_come->first < 0 ? mark->offset : to_come->first;
    to_come->processed += mark->offset < to_come->committed;
    return 0;
}

/* Whether the copier has reached the committed offset, even if it went back afterwards; or may have
 * with its last record. */
static bool has_caught_up(const struct auditing *a, const struct entry *last)
{
    const struct krc_window *w = &a->search->window;
    const struct krc_match *match = &a->search->match;
    if (a->place->is_exact ||
        (match->after_processed >= 0 && match->processed_index + 1 == w->split))
        return true;
    return last != NULL && w->split > 0 &&
           krc_same_content(&last->content, &w->marks[w->split - 1].content);
}

/* Where the copier continues in FROM, or an earlier offset; -1: unknown. */
static int64_t copied_to(const struct auditing *a, const struct entry *last)
{
    if (last != NULL && last->is_done)
        return last->offset + 1;
    if (a->cursor == 0)
        return a->place->copied_to;
    return a->cursor == a->unread_count ? a->unread_end
                                        : a->entries[a->unread[a->cursor - 1]].offset + 1;
}

/* Whether the unread records after the copier's last one may be missing: the copy continues with
 * other records, or it has lost its start and nothing shows where the copier is. */
static bool may_have_passed(const struct auditing *a, const struct entry *last, int64_t at)
{
    if (a->trailing > 0)
        return last == NULL || last->seen_at != a->last_at;
    return at < 0 && a->search->to->log.log_start_offset > 0;
}

/* The other records at the copy's end are no sign of loss if FROM has as many aborted ones in
 * [at, next), right where the copier is: one that reads uncommitted copies those. */
static int excuse_aborted(struct auditing *a, int64_t at, int64_t next, krc_error *error)
{
    struct krc_unseen unseen;
    if (!a->audit->may_be_missing || at < 0)
        return KRC_OK;
    KRC_TRY(krc_migrate_log_read(a->search->from, at, next, NULL, NULL, &unseen, error));
    a->audit->may_be_missing = a->trailing > unseen.aborted;
    return KRC_OK;
}

/* Whether FROM has lost records that may equal the remaining ones, by their timestamps.  Then a
 * place that is not exact does not show how far the copier is. */
static int check_trimmed(struct auditing *a, krc_error *error)
{
    const struct krc_search *s = a->search;
    int64_t from, start = s->from->log.log_start_offset;
    if (a->place->is_exact || start == 0 || s->window.count == 0)
        return KRC_OK;
    KRC_TRY(krc_search_find_start(s, s->from, s->slack_ms, &from, error));
    if (from == start || (s->window.begins && from <= s->window.marks[0].offset))
        a->audit->again = -1;
    return KRC_OK;
}

static int count_all(struct auditing *a, krc_error *error)
{
    const struct krc_search *s = a->search;
    struct krc_audit *audit = a->audit;
    const struct entry *last = last_copied(a);
    struct krc_unseen unseen;
    struct to_come to_come = {.committed = a->stretch->from, .first = -1};
    int64_t at = copied_to(a, last);
    KRC_TRY(krc_migrate_log_read(s->from, at, a->unread_end, count_processed, &to_come, &unseen,
                                 error));
    count_unwanted(a);
    count_again(a);
    size_t passed = count_missing(a), next = last != NULL && last->is_done ? 0 : a->cursor;
    /* what the copier has yet to copy, and the group has had or will get from a retry */
    audit->again +=
        to_come.processed + unseen.aborted + (int64_t)(passed > next ? passed - next : 0);
    audit->is_behind = at >= 0 && to_come.processed > 0 && passed == 0 && !has_caught_up(a, last);
    audit->may_be_missing = audit->not_copied > 0 && may_have_passed(a, last, at);
    return excuse_aborted(a, at, to_come.first, error);
}

static int run(struct auditing *a, krc_error *error)
{
    KRC_TRY(resize(a, 1024, error));
    KRC_TRY(krc_migrate_log_read(a->search->from, a->stretch->from, INT64_MAX, take_unread, a, NULL,
                                 error));
    a->unread_contents = a->count;
    a->audit->compared = (int64_t)a->unread_count;
    KRC_TRY(read_copy(a, error));
    KRC_TRY(read_processed(a, error));
    KRC_TRY(read_aborted_originals(a, error));
    KRC_TRY(count_all(a, error));
    KRC_TRY(check_gap_before(a, error));
    return check_trimmed(a, error);
}

int krc_audit_stretch(const struct krc_search *search, const struct krc_stretch *stretch,
                      struct krc_audited_stretch *result, krc_error *error)
{
    struct auditing a = {.search = search,
                         .stretch = stretch,
                         .place = &stretch->place,
                         .audit = &result->audit,
                         .is_in_step = stretch->place.is_exact,
                         .unread_end = stretch->from,
                         .originals_from = stretch->from,
                         .step_at = -1,
                         .last_at = stretch->place.offset - 1,
                         .earliest = INT64_MAX};
    result->audit = krc_blank_audit(search);
    int rc = run(&a, error);
    result->end = a.unread_end;
    result->copy_end = a.last_at + 1;
    result->copied = (int64_t)a.cursor;
    result->ends_with_others = a.trailing > 0;
    free(a.entries);
    free(a.buckets);
    free(a.unread);
    return rc;
}
