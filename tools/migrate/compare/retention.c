/*
 * Excuses the prefix that only one side of a comparison has.
 *
 * Brokers delete whole segments, and two clusters roll their segments at different records.  So
 * even with equal settings, either side may still have records that the other has deleted.
 */
#include "migrate/compare/retention.h"

#include <inttypes.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "migrate/compare/tally.h"

/* ---- A prefix that only the source has ------------------------------------------------------- */

struct overdue_search {
    const struct krc_topic_retention *retention;
    int64_t last_offset, now_ms;
    int64_t young;     /* the last offset of the prefix that its age does not excuse; -1: none */
    int64_t young_end; /* the position of the record after `young`; -1: none was read */
};

static int64_t bytes_after_young(const struct overdue_search *s, int64_t size)
{
    return s->young_end < 0 ? 0 : size - s->young_end;
}

static int look_for_young(void *arg, const struct krc_reviewed_record *record, krc_error *error)
{
    struct overdue_search *s = arg;
    (void)error;
    if (s->young_end < 0)
        s->young_end = record->position;
    if (record->digest.offset > s->last_offset)
        return s->young < 0 || bytes_after_young(s, record->position) >= s->retention->bytes;
    if (!krc_is_overdue(s->retention, record->timestamp_ms, 0, s->now_ms)) {
        s->young = record->digest.offset;
        s->young_end = -1;
    }
    return 0;
}

/*
 * Returns 1 if the records that take `bytes` in the source reach its retention.bytes.  A copier forms
 * other batches, so under the same limit, the copy may hold slightly fewer records.  Within a tenth
 * of the limit, their size in the copy therefore counts too.
 */
static int fills_retention(struct krc_review *review, int64_t bytes)
{
    int64_t limit = review->policy->retention.bytes;
    struct krc_review_reading copy = {.side = KRC_COPY};
    if (limit < 0 || bytes < limit - limit / 10)
        return 0;
    if (bytes >= limit)
        return 1;
    KRC_TRY(krc_review_read(review, &copy));
    return copy.bytes >= limit;
}

#define LACKS_PREFIX "the copy is missing the records up to offset %" PRId64 ", and the source"

int krc_review_overdue(struct krc_review *review, int64_t last_offset)
{
    const struct krc_cleanup_policy *p = review->policy;
    struct overdue_search s = {&p->retention, last_offset, krc_now_ms(), .young = -1};
    struct krc_review_reading reading = {KRC_ORIGINAL, look_for_young, .arg = &s};
    if (p->origin != KRC_SETTINGS_OF_SOURCE)
        return krc_review_refuse(review, LACKS_PREFIX "'s retention is unknown", last_offset);
    if (!p->retention.deletes)
        return krc_review_refuse(review, LACKS_PREFIX "'s cleanup.policy has no \"delete\"",
                                 last_offset);
    KRC_TRY(krc_review_read(review, &reading));
    int is_overdue =
        s.young < 0 ? 1 : fills_retention(review, bytes_after_young(&s, reading.bytes));
    if (is_overdue != 0)
        return is_overdue;
    return krc_review_refuse(review,
                             LACKS_PREFIX " must still keep offset %" PRId64
                                          " (retention.ms=%" PRId64 ", retention.bytes=%" PRId64
                                          ")",
                             last_offset, s.young, p->retention.ms, p->retention.bytes);
}

/* ---- Repeated records ------------------------------------------------------------------------ */

enum { REPEAT_SAMPLES = 1 << 16 };

/* Two tables take turns, so that a repeat is found within at least REPEAT_SAMPLES records. */
struct repeat_search {
    struct krc_tally newer, older;
    int64_t records_left, repeats_left;
};

static int look_for_repeat(void *arg, const struct krc_reviewed_record *record, krc_error *error)
{
    struct repeat_search *s = arg;
    uint64_t identity = krc_digest_identity(&record->digest, KRC_BY_ALL);
    int64_t *times;
    if (s->newer.count == REPEAT_SAMPLES) {
        krc_tally_clear(&s->older);
        s->older = s->newer;
        s->newer = (struct krc_tally){0};
    }
    KRC_TRY(krc_tally_add(&s->newer, identity, &times, error));
    s->repeats_left -= ++*times > 1 || krc_tally_find(&s->older, identity) != NULL;
    return --s->records_left == 0 || s->repeats_left == 0;
}

/* Returns 1 if at least `repeats` of a side's first `records` are identical to an earlier record. */
static int has_repeats(struct krc_review *review, enum krc_side side, int64_t records,
                       int64_t repeats)
{
    struct repeat_search s = {.records_left = records, .repeats_left = repeats};
    int rc =
        krc_review_read(review, &(struct krc_review_reading){side, look_for_repeat, .arg = &s});
    krc_tally_clear(&s.newer);
    krc_tally_clear(&s.older);
    return rc < 0 ? rc : s.repeats_left == 0;
}

/* ---- Either prefix --------------------------------------------------------------------------- */

struct lone_prefix {
    enum krc_side side; /* the side that has it */
    int64_t records;
    int64_t last_offset; /* needed only in the source */
};

static int excuse_prefix(struct krc_review *review, struct lone_prefix prefix)
{
    struct krc_comparison *row = &review->compared->row;
    int64_t deleted = krc_review_start(review, KRC_ORIGINAL);
    if (prefix.records == 0)
        return KRC_OK;
    if (prefix.side == KRC_ORIGINAL) {
        int is_overdue = krc_review_overdue(review, prefix.last_offset);
        row->overdue = is_overdue > 0 ? prefix.records : 0;
        return is_overdue;
    }
    if (!review->policy->retention.deletes)
        return krc_review_refuse(review, "the source's cleanup.policy has no \"delete\"");
    /* A copier's duplicates have taken no offsets in the source. */
    int fits = prefix.records <= deleted;
    if (!fits && prefix.records == row->earlier)
        fits = has_repeats(review, KRC_COPY, prefix.records, prefix.records - deleted);
    KRC_TRY(fits);
    if (!fits)
        return krc_review_refuse(review,
                                 "the copy begins %" PRId64
                                 " records earlier, but the source has deleted at most %" PRId64,
                                 prefix.records, deleted);
    row->expired = prefix.records;
    return KRC_OK;
}

/* ---- Identical records ----------------------------------------------------------------------- */

struct suffix_hash {
    int64_t to_skip, last_skipped;
    uint64_t hash;
};

static int hash_suffix(void *arg, const struct krc_reviewed_record *record, krc_error *error)
{
    struct suffix_hash *s = arg;
    (void)error;
    if (s->to_skip-- > 0)
        s->last_skipped = record->digest.offset;
    else
        s->hash = krc_digest_chain(s->hash, &record->digest);
    return 0;
}

/*
 * Returns 1, and the prefix, if the shorter side has lost its start, and equals the end of the longer
 * side.  The aligner misses that if a record of the prefix is identical to a later record.
 */
static int find_prefix_from_end(struct krc_review *review, struct lone_prefix *prefix)
{
    int64_t surplus = review->logs[KRC_COPY].records - review->logs[KRC_ORIGINAL].records;
    enum krc_side longer = surplus > 0 ? KRC_COPY : KRC_ORIGINAL;
    struct suffix_hash suffixes[KRC_SIDES] = {{0}};
    if (surplus == 0 || krc_review_start(review, !longer) == 0)
        return 0;
    /* A copier that has started over also leaves a copy that ends with the whole source. */
    int may_be_prefix =
        longer == KRC_COPY ? has_repeats(review, KRC_ORIGINAL, REPEAT_SAMPLES, 1) : 1;
    if (may_be_prefix <= 0)
        return may_be_prefix;
    suffixes[longer].to_skip = imaxabs(surplus);
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        KRC_TRY(krc_review_read(
            review, &(struct krc_review_reading){side, hash_suffix, .arg = &suffixes[side]}));
    if (review->changes > 0 || suffixes[KRC_ORIGINAL].hash != suffixes[KRC_COPY].hash)
        return 0;
    *prefix = (struct lone_prefix){longer, imaxabs(surplus), suffixes[longer].last_skipped};
    return 1;
}

/* ---- The review ------------------------------------------------------------------------------ */

static int refuse_the_rest(struct krc_review *review)
{
    const struct krc_comparison *row = &review->compared->row;
    if (row->missing + row->changed == 0 && row->extra == row->earlier + row->duplicates)
        return krc_review_refuse(review, "the copy has duplicates");
    return krc_review_refuse(review, "the source's topic is not compacted, and retention removes "
                                     "only the first records");
}

int krc_review_retention(struct krc_review *review)
{
    struct krc_comparison *row = &review->compared->row;
    struct lone_prefix prefix = {KRC_COPY, .records = row->earlier};
    bool differs_inside = row->missing + row->changed > 0 || row->extra > row->earlier;
    int ends_alike = !differs_inside && row->not_copied == 0;
    if (row->before_start > 0)
        prefix = (struct lone_prefix){KRC_ORIGINAL, row->before_start,
                                      review->compared->last_before_start};
    if (!ends_alike)
        KRC_TRY(ends_alike = find_prefix_from_end(review, &prefix));
    KRC_TRY(excuse_prefix(review, prefix));
    row->is_behind = !ends_alike && row->not_copied > 0;
    return differs_inside && !ends_alike ? refuse_the_rest(review) : KRC_OK;
}
