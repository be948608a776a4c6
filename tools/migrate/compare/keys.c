/*
 * Reads both sides into a table of keys, and judges each key; keys.h has the rules.
 */
#include "migrate/compare/keys.h"

#include <inttypes.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "migrate/compare/counts.h"
#include "migrate/compare/key_table.h"
#include "migrate/compare/retention.h"

/* Where the records that both sides have begin, in the offsets of one side. */
struct common_start {
    int64_t first, first_keyless; /* INT64_MAX: none is known */
    int64_t last_lone; /* the last record that was taken for part of a prefix; -1: none */
};

struct key_review {
    struct krc_review *review;
    struct krc_comparison *row;
    struct krc_key_table table;

    /* Each reading finds these anew, whatever the table's range is. */
    struct source_ends {
        uint64_t first, last; /* the identities of the source's first and last record; 0: none */
        int64_t last_offset;
        bool is_last_removable; /* by compaction, although no later record has its key */
        int64_t first_in_copy;  /* the offset of the last copy of `first`; INT64_MAX: none */
        bool is_last_copied;
    } ends;

    struct common_start common[KRC_SIDES];
    int64_t copied_to;              /* the last source offset that the copy is known to have */
    int64_t prefix_keys[KRC_SIDES]; /* keys that end in a prefix that only this side has */
    int64_t overdue_to;             /* the source must be overdue up to this offset; -1: none */

    int64_t now_ms;
    int64_t last_young;    /* the last young record of the copy's prefix; -1: none */
    bool has_same_offsets; /* the first common record has one offset on both sides */
};

/* ---- Reading --------------------------------------------------------------------------------- */

static struct krc_compared_key new_key_entry(const struct krc_record_digest *digest,
                                             uint64_t identity)
{
    return (struct krc_compared_key){.key = digest->key != 0 ? digest->key : identity,
                                     .offsets = {-1, -1},
                                     .is_keyless = digest->key == 0};
}

static int take_original_key(void *arg, const struct krc_reviewed_record *record, krc_error *error)
{
    struct key_review *k = arg;
    uint64_t identity = krc_digest_identity(&record->digest, KRC_BY_ALL);
    struct krc_compared_key entry = new_key_entry(&record->digest, identity);
    entry.offsets[KRC_ORIGINAL] = record->digest.offset;
    entry.record = identity & UINT64_MAX >> KRC_KEY_FLAG_BITS;
    entry.has_value = entry.is_keyless || record->digest.value != 0;
    if (k->ends.first == 0)
        k->ends.first = identity;
    k->ends.last = identity;
    k->ends.last_offset = record->digest.offset;
    k->ends.is_last_removable = entry.is_keyless || !entry.has_value;
    return krc_key_table_put(&k->table, &entry, error);
}

static int take_copied_key(void *arg, const struct krc_reviewed_record *record, krc_error *error)
{
    struct key_review *k = arg;
    uint64_t identity = krc_digest_identity(&record->digest, KRC_BY_ALL);
    struct krc_compared_key lone = new_key_entry(&record->digest, identity);
    struct krc_compared_key *known = krc_key_table_find(&k->table, lone.key);
    struct krc_compared_key *entry = known != NULL ? known : &lone;
    entry->offsets[KRC_COPY] = record->digest.offset;
    entry->copy_has_value = entry->is_keyless || record->digest.value != 0;
    entry->ends_alike = entry->record == (identity & UINT64_MAX >> KRC_KEY_FLAG_BITS);
    entry->is_copied |= entry->ends_alike;
    entry->is_copy_young = krc_retention_judge(&k->review->policy->retention, record->timestamp_ms,
                                               krc_bytes_at_least(0), k->now_ms) == KRC_OVERDUE_NO;
    if (identity == k->ends.first)
        k->ends.first_in_copy = record->digest.offset;
    k->ends.is_last_copied |= identity == k->ends.last;
    return known != NULL ? KRC_OK : krc_key_table_put(&k->table, entry, error);
}

/* What earlier ranges have shown holds only until cleanup changes a log. */
static int read_key_range(struct key_review *k)
{
    int changes = k->review->changes;
    k->ends = (struct source_ends){.last_offset = -1, .first_in_copy = INT64_MAX};
    KRC_TRY(krc_review_read(
        k->review, &(struct krc_review_reading){KRC_ORIGINAL, take_original_key, .arg = k}));
    KRC_TRY(krc_review_read(k->review,
                            &(struct krc_review_reading){KRC_COPY, take_copied_key, .arg = k}));
    krc_key_table_pack(&k->table);
    if (k->table.first == 0 || k->review->changes != changes)
        k->common[KRC_ORIGINAL] = k->common[KRC_COPY] =
            (struct common_start){INT64_MAX, INT64_MAX, -1};
    return KRC_OK;
}

/* ---- What both sides have -------------------------------------------------------------------- */

static void note_common(struct key_review *k, const struct krc_compared_key *e, enum krc_side side)
{
    struct common_start *common = &k->common[side];
    common->first = krc_least(common->first, e->offsets[side]);
    if (e->is_keyless)
        common->first_keyless = krc_least(common->first_keyless, e->offsets[side]);
}

static void find_common_records(struct key_review *k)
{
    k->common[KRC_COPY].first = krc_least(k->common[KRC_COPY].first, k->ends.first_in_copy);
    for (size_t i = 0; i < k->table.count; i++) {
        const struct krc_compared_key *e = &k->table.entries[i];
        if (!e->is_copied)
            continue;
        note_common(k, e, KRC_ORIGINAL);
        note_common(k, e, KRC_COPY);
        if (e->offsets[KRC_ORIGINAL] == k->common[KRC_ORIGINAL].first)
            k->has_same_offsets = e->offsets[KRC_ORIGINAL] == e->offsets[KRC_COPY];
        k->copied_to = krc_greatest(k->copied_to, e->offsets[KRC_ORIGINAL]);
    }
}

static bool has_copy_expired(const struct krc_review *review)
{
    return review->logs[KRC_COPY].records == 0 && krc_review_start(review, KRC_COPY) > 0;
}

static bool may_end_be_compacted(const struct key_review *k)
{
    return k->ends.is_last_removable && k->review->logs[KRC_COPY].ends_with_gap;
}

/* The source's last record may be identical to an earlier one.  So the counts decide where they
 * can: for a copy from which nothing was removed. */
static bool lacks_source_end(const struct key_review *k)
{
    const struct krc_reviewed_log *copy = &k->review->logs[KRC_COPY];
    if (k->row->not_copied > 0 && k->row->extra == 0 && !copy->has_gaps &&
        krc_review_start(k->review, KRC_COPY) == 0)
        return true;
    return k->ends.last != 0 && !k->ends.is_last_copied && !has_copy_expired(k->review) &&
           !may_end_be_compacted(k);
}

/* ---- Judging keys ---------------------------------------------------------------------------- */

static int refuse_lone_key(struct key_review *k, enum krc_side side, int64_t offset)
{
    k->row->different_keys++;
    if (side == KRC_ORIGINAL)
        return krc_review_refuse(k->review,
                                 "the copy is missing the record at offset %" PRId64
                                 ", which no later one replaces",
                                 offset);
    return krc_review_refuse(k->review,
                             "the key at offset %" PRId64
                             " in the target has a value, but has none in the source",
                             offset);
}

/* Judges a key that has a value on this side, and no record on the other. */
static int judge_lone_key(struct key_review *k, const struct krc_compared_key *e,
                          enum krc_side side)
{
    struct common_start *common = &k->common[side];
    int64_t offset = e->offsets[side];
    bool may_have_expired = k->review->policy->retention.deletes &&
                            (side == KRC_ORIGINAL || krc_review_start(k->review, KRC_ORIGINAL) > 0);
    if (e->is_keyless && k->review->logs[!side].has_gaps && offset < common->first_keyless)
        return KRC_OK;
    if (!may_have_expired || offset > common->first)
        return refuse_lone_key(k, side, offset);
    k->prefix_keys[side]++;
    common->last_lone = krc_greatest(common->last_lone, offset);
    if (side == KRC_ORIGINAL)
        k->overdue_to = krc_greatest(k->overdue_to, offset);
    else if (e->is_copy_young)
        k->last_young = krc_greatest(k->last_young, offset);
    return KRC_OK;
}

static int judge_key(struct key_review *k, const struct krc_compared_key *e)
{
    if (e->ends_alike || (!e->has_value && !e->copy_has_value))
        return KRC_OK;
    if (k->row->is_behind && e->offsets[KRC_ORIGINAL] > k->copied_to)
        return KRC_OK;
    if (e->offsets[KRC_ORIGINAL] < 0 || e->offsets[KRC_COPY] < 0)
        return judge_lone_key(k, e, e->has_value ? KRC_ORIGINAL : KRC_COPY);
    k->row->different_keys++;
    return krc_review_refuse(k->review,
                             "the key at offset %" PRId64 " ends with another record in the "
                             "target, at offset %" PRId64,
                             e->offsets[KRC_ORIGINAL], e->offsets[KRC_COPY]);
}

/* The table has the source's order. */
static int check_key_order(struct key_review *k)
{
    int64_t previous = -1;
    for (size_t i = 0; i < k->table.count; i++) {
        const struct krc_compared_key *e = &k->table.entries[i];
        if (!e->ends_alike || !e->has_value)
            continue;
        if (e->offsets[KRC_COPY] < previous)
            return krc_review_refuse(
                k->review, "the record at offset %" PRId64 " is out of order in the target",
                e->offsets[KRC_ORIGINAL]);
        previous = e->offsets[KRC_COPY];
    }
    return KRC_OK;
}

/* This range may show that a key of an earlier range was not in a prefix after all. */
static int check_earlier_ranges(struct key_review *k)
{
    for (enum krc_side side = 0; side < KRC_SIDES; side++)
        if (k->common[side].last_lone > k->common[side].first) {
            KRC_TRY(refuse_lone_key(k, side, k->common[side].last_lone));
            k->common[side].last_lone = -1;
        }
    return KRC_OK;
}

static int judge_key_range(struct key_review *k)
{
    KRC_TRY(read_key_range(k));
    find_common_records(k);
    k->row->is_behind |= lacks_source_end(k);
    KRC_TRY(check_earlier_ranges(k));
    for (size_t i = 0; i < k->table.count; i++)
        KRC_TRY(judge_key(k, &k->table.entries[i]));
    return k->row->is_behind ? KRC_OK : check_key_order(k);
}

/* ---- The review ------------------------------------------------------------------------------ */

/* Next to gaps, the aligner may take two versions of a key for one changed record. */
static bool has_changed_records(const struct key_review *k)
{
    const struct krc_reviewed_log *logs = k->review->logs;
    bool ends_otherwise = k->row->is_behind && k->row->not_copied == 0;
    return k->row->changed > 0 &&
           (ends_otherwise || (!logs[KRC_ORIGINAL].has_gaps && !logs[KRC_COPY].has_gaps &&
                               k->row->missing + k->row->extra == 0));
}

/* The copy's first keys also lack a record in the source if the copier has lost their tombstones, and
 * the source's cleaner has removed those.  Expired keys must fit below the source's log start. */
static int check_expired_keys(struct key_review *k)
{
    int64_t start = krc_review_start(k->review, KRC_ORIGINAL);
    if (k->prefix_keys[KRC_COPY] > start)
        return refuse_lone_key(k, KRC_COPY, k->common[KRC_COPY].last_lone);
    if (k->last_young < 0 || !k->review->logs[KRC_ORIGINAL].has_gaps)
        return KRC_OK;
    if (k->has_same_offsets && k->last_young >= start)
        return refuse_lone_key(k, KRC_COPY, k->last_young);
    krc_admin_report(k->review->c->admins[KRC_ORIGINAL]->config, KRC_FOUND_WARNING,
                     KRC_IN_PARTITION(k->row->topic, k->row->partition),
                     "%s-%d: only the copy has the key at its offset %" PRId64
                     ", which is too young to have expired; unless somebody has deleted the "
                     "source's first records or raised its retention, the copier has lost a "
                     "tombstone: write that to the source again",
                     k->row->topic, (int)k->row->partition, k->last_young);
    return KRC_OK;
}

/* Compaction leaves gaps.  But an archive also has records that were compacted before a copier came. */
static int check_copy_without_gaps(struct key_review *k)
{
    const struct krc_comparison *row = k->row;
    struct krc_review *review = k->review;
    if (row->is_behind || review->logs[KRC_COPY].has_gaps || has_copy_expired(review) ||
        !krc_admin_has_cluster(review->c->admins[KRC_ORIGINAL]))
        return KRC_OK;
    bool has_start = krc_review_start(review, KRC_COPY) == 0;
    bool knows_origins = row->extra <= KRC_LONE_COPIES_MAX &&
                         row->missing + row->before_start + row->not_copied < KRC_LONE_RANGES_MAX;
    int64_t misaligned = knows_origins ? row->reordered + row->changed : row->extra;
    bool lacks_any = has_start && row->missing + row->before_start > misaligned;
    /* A changed record may be a false pair within an expired prefix. */
    bool lacks_inside =
        review->compared->missing_inside > misaligned && (row->changed == 0 || row->extra == 0);
    if (lacks_inside || (lacks_any && !review->policy->retention.deletes))
        return krc_review_refuse(review,
                                 "the copy is missing records, but has no gaps in its offsets, "
                                 "so compaction has not removed them");
    return lacks_any ? krc_review_overdue(review, review->compared->last_before_start) : KRC_OK;
}

static void count_excused(const struct key_review *k)
{
    struct krc_comparison *row = k->row;
    int64_t lone = row->before_start + row->missing + row->extra + 2 * row->changed +
                   (row->is_behind ? 0 : row->not_copied);
    if (k->prefix_keys[KRC_COPY] > 0)
        row->expired = krc_greatest(k->prefix_keys[KRC_COPY], row->earlier);
    if (k->prefix_keys[KRC_ORIGINAL] > 0)
        row->overdue = krc_greatest(k->prefix_keys[KRC_ORIGINAL], row->before_start);
    row->compacted = krc_greatest(lone - row->expired - row->overdue, 0);
}

static int judge_all_keys(struct key_review *k)
{
    do
        KRC_TRY(judge_key_range(k));
    while (krc_key_table_next_range(&k->table));
    if (has_changed_records(k))
        return krc_review_refuse(k->review, "compaction does not change records");
    /* An empty copy may be behind, even if every key of the source ends with a tombstone. */
    if (has_copy_expired(k->review) && !may_end_be_compacted(k))
        k->overdue_to = k->ends.last_offset;
    if (k->overdue_to >= 0)
        KRC_TRY(krc_review_overdue(k->review, k->overdue_to));
    if (k->row->not_excused == NULL)
        KRC_TRY(check_expired_keys(k));
    KRC_TRY(check_copy_without_gaps(k));
    if (k->row->not_excused == NULL)
        count_excused(k);
    return KRC_OK;
}

int krc_review_keys(struct krc_review *review)
{
    struct key_review k = {.review = review,
                           .row = &review->compared->row,
                           .table = krc_key_table_of(review->c->keys_max),
                           .copied_to = -1,
                           .overdue_to = -1,
                           .now_ms = krc_now_ms(),
                           .last_young = -1};
    int rc = judge_all_keys(&k);
    krc_key_table_free(&k.table);
    return rc;
}
