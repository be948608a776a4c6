/*
 * Takes samples, searches them on the other side, and counts what is missing without a good reason.
 */
#include "migrate/match/sample.h"

#include "util/cleanup.h"

/* ---- One log --------------------------------------------------------------------------------- */

struct scan {
    struct krc_search *search;
    size_t left;               /* contents not yet found */
    int64_t first_ms, last_ms; /* timestamps of the first and the latest record; -1: none */
    bool from_begin, to_end;   /* the log begins within the slack; it was read to its end */
};

static int scan_record(void *arg, const struct krc_mark *record, krc_error *error)
{
    struct scan *l = arg;
    struct krc_content content = krc_mark_content(record, l->search->timed);
    (void)error;
    if (l->first_ms < 0)
        l->first_ms = record->timestamp_ms;
    if (record->timestamp_ms > l->last_ms)
        l->last_ms = record->timestamp_ms;
    struct krc_slot *slot = krc_window_find(&l->search->window, &content);
    if (slot != NULL && !slot->met) {
        slot->met = true;
        l->left--;
    }
    return l->left == 0 || krc_search_is_past(l->search, record);
}

static int scan_log(struct krc_search *s, struct krc_migrate_log *side, struct scan *l,
                    krc_error *error)
{
    int64_t from;
    *l = (struct scan){.search = s, .first_ms = -1, .last_ms = -1};
    for (size_t i = 0; i < s->window.slot_count; i++)
        l->left += !s->window.slots[i].met;
    s->late_in_a_row = 0;
    KRC_TRY(krc_search_find_start(s, side, 0, &from, error));
    KRC_TRY(krc_migrate_log_read(side, from, INT64_MAX, scan_record, l, NULL, error));
    l->to_end = l->left > 0 && !krc_search_was_past(s);
    return KRC_OK;
}

/* ---- Samples --------------------------------------------------------------------------------- */

/* The first and last of the window's records that were found; SIZE_MAX and 0: none. */
struct range {
    size_t first, last;
};

static struct range range_of(const struct krc_window *w)
{
    struct range met = {SIZE_MAX, 0};
    for (size_t i = 0; i < w->slot_count; i++) {
        size_t index = w->slots[i].index;
        if (!w->slots[i].met)
            continue;
        met.first = index < met.first ? index : met.first;
        met.last = index > met.last ? index : met.last;
    }
    return met;
}

/* Whether the other log may begin after that record. This log is no copy: it has had all
 * records, and still has them if it begins at 0. */
static bool may_be_before(const struct scan *l, const struct krc_mark *mark)
{
    const struct krc_search *s = l->search;
    bool has_lost = !s->is_back || s->to->log.log_start_offset > 0;
    return l->from_begin && has_lost &&
           (!s->timed || mark->timestamp_ms <= l->first_ms + s->slack_ms);
}

/* Whether the record may not have been copied yet. */
static bool may_come_later(const struct scan *l, const struct krc_mark *mark)
{
    const struct krc_search *s = l->search;
    return l->to_end && !s->is_back &&
           (!s->timed || mark->timestamp_ms >= l->last_ms - s->slack_ms);
}

/* Whether the record may be missing for a good reason. Without timestamps, only the records that
 * were found show where the other log begins and ends. */
static bool is_excused(const struct scan *l, const struct krc_slot *slot, struct range range)
{
    const struct krc_mark *mark = &l->search->window.marks[slot->index];
    bool any = range.first <= range.last;
    if (!any && !l->search->timed)
        return false;
    return ((!any || slot->index < range.first) && may_be_before(l, mark)) ||
           ((!any || slot->index > range.last) && may_come_later(l, mark));
}

static bool is_missing(const struct scan *l, const struct krc_slot *slot, struct range range)
{
    return !slot->met && !is_excused(l, slot, range);
}

static void keep_misses(const struct scan *l, struct range range, struct krc_copy_sample *sample)
{
    const struct krc_window *w = &l->search->window;
    size_t seen = 0;
    for (size_t i = 0; i < w->slot_count; i++) {
        if (!is_missing(l, &w->slots[i], range))
            continue;
        if (seen++ * KRC_MISSES / sample->missing >= sample->miss_count &&
            sample->miss_count < KRC_MISSES)
            sample->misses[sample->miss_count++] = w->marks[w->slots[i].index];
    }
}

int krc_sample_take(struct krc_search *s, struct krc_copy_sample *sample, krc_error *error)
{
    struct scan l;
    *sample = (struct krc_copy_sample){0};
    for (size_t i = 0; i < s->window.slot_count; i++)
        s->window.slots[i].met = false;
    KRC_TRY(scan_log(s, s->to, &l, error));
    if (l.left > 0) {
        int64_t from;
        KRC_TRY(krc_search_find_start(s, s->to, s->slack_ms, &from, error));
        l.from_begin = from == s->to->log.log_start_offset;
    }
    struct range range = range_of(&s->window);
    for (size_t i = 0; i < s->window.slot_count; i++) {
        sample->there += s->window.slots[i].met;
        sample->missing += is_missing(&l, &s->window.slots[i], range);
    }
    keep_misses(&l, range, sample);
    return KRC_OK;
}

bool krc_sample_agrees(const struct krc_copy_sample *sample)
{
    return sample->missing <= sample->there / 2;
}

/* ---- The other partitions -------------------------------------------------------------------- */

bool krc_sample_is_elsewhere(const struct krc_copy_sample *sample)
{
    return 2 * sample->elsewhere > sample->miss_count;
}

static void count_elsewhere(const struct krc_search *s, struct krc_copy_sample *sample)
{
    sample->elsewhere = 0;
    for (size_t i = 0; i < s->window.slot_count; i++)
        sample->elsewhere += s->window.slots[i].met;
}

/* Ignores partitions that cannot be read. */
static int scan_partition(struct krc_search *s, const char *topic, int32_t partition,
                          krc_error *error)
{
    struct krc_migrate_log side = {.handle = s->to->handle,
                                   .topic = topic,
                                   .partition = partition,
                                   .options = s->to->options,
                                   .is_direct = s->to->is_direct};
    struct scan l;
    *side.is_direct = true;
    int rc = krc_migrate_log_find(&side, error);
    if (rc >= 0)
        rc = scan_log(s, &side, &l, error);
    return rc == KRC_E_NOMEM ? rc : KRC_OK;
}

static int scan_others(struct krc_search *s, struct krc_copy_sample *sample, krc_error *error)
{
    struct krc_partition other;
    for (size_t i = 0; krc_source_partition(s->to->handle, i, &other); i++) {
        if (strcmp(other.topic, s->to->topic) != 0 || other.partition == s->to->partition)
            continue;
        KRC_TRY(scan_partition(s, s->to->topic, other.partition, error));
        sample->reads++;
        count_elsewhere(s, sample);
        if (krc_sample_is_elsewhere(sample))
            return KRC_OK;
    }
    return KRC_OK;
}

int krc_sample_look_elsewhere(const struct krc_search *search, struct krc_copy_sample *sample,
                              krc_error *error)
{
    KRC_AUTO(krc_search_free)
    struct krc_search s = {.to = search->to,
                           .slack_ms = search->slack_ms,
                           .timed = search->timed,
                           .is_back = search->is_back};
    if (sample->miss_count == 0)
        return KRC_OK;
    KRC_TRY(krc_window_init(&s.window, KRC_MISSES, error));
    for (size_t i = 0; i < sample->miss_count; i++)
        (void)krc_window_add_left(&s.window, &sample->misses[i]);
    KRC_TRY(krc_window_index(&s.window, error));
    krc_search_measure(&s);
    return scan_others(&s, sample, error);
}
