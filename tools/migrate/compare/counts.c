/*
 * Counts differences, and explains them at the end; counts.h has the rules.
 */
#include "migrate/compare/counts.h"

#include "base/bytes.h"
#include "base/vec.h"

/* The numbers of an entry: how often it is lone on each side, and how often the source has it. */
enum { IN_COMMITTED = KRC_SIDES, IN_UNCOMMITTED };

static void keep_first(int64_t *first, int64_t offset)
{
    if (offset >= 0 && (*first < 0 || offset < *first))
        *first = offset;
}

static void count_as_missing(struct krc_comparison *row, struct krc_lone_run *run)
{
    if (run->count[KRC_ORIGINAL] > 0)
        keep_first(&row->first_missing, run->first);
    row->missing += run->count[KRC_ORIGINAL];
    run->count[KRC_ORIGINAL] = 0;
}

static void end_run(struct krc_counts *c)
{
    if (c->row->equal + c->row->changed == 0)
        c->leading = c->current;
    else
        count_as_missing(c->row, &c->current);
    c->current = (struct krc_lone_run){.first = -1};
}

void krc_count_equal(struct krc_counts *c, const struct krc_record_digest *originals, size_t count)
{
    end_run(c);
    c->next_offset = originals[count - 1].offset + 1;
    c->row->equal += (int64_t)count;
}

void krc_count_pair(struct krc_counts *c, const struct krc_record_digest *original,
                    const struct krc_record_digest *copy)
{
    struct krc_comparison *row = c->row;
    unsigned fields = krc_digest_differences(original, copy);
    end_run(c);
    c->next_offset = original->offset + 1;
    if (fields == 0) {
        row->equal++;
        return;
    }
    keep_first(&row->first_changed, original->offset);
    row->changed++;
    row->changed_keys += (fields & KRC_BY_KEY) != 0;
    row->changed_values += (fields & KRC_BY_VALUE) != 0;
    row->changed_headers += (fields & KRC_BY_HEADERS) != 0;
    row->changed_timestamps += (fields & KRC_BY_TIME) != 0;
}

static int keep_lone_copy(struct krc_counts *c, const struct krc_record_digest *digest,
                          krc_error *error)
{
    uint64_t identity = krc_digest_identity(digest, KRC_BY_ALL);
    int64_t *numbers = krc_tally_find(&c->lone, identity);
    if (numbers == NULL && c->lone.count < KRC_LONE_COPIES_MAX)
        KRC_TRY(krc_tally_add(&c->lone, identity, &numbers, error));
    if (numbers != NULL)
        numbers[KRC_COPY]++;
    return KRC_OK;
}

static int keep_lone_original(struct krc_counts *c, int64_t offset, krc_error *error)
{
    if (c->current.count[KRC_ORIGINAL] == 0 && c->range_count < KRC_LONE_RANGES_MAX) {
        KRC_TRY(KRC_GROW(c->ranges, c->range_count, error));
        c->ranges[c->range_count++].first = offset;
    }
    c->ranges[c->range_count - 1].last = c->current.last = offset;
    return KRC_OK;
}

int krc_count_lone(struct krc_counts *c, enum krc_side side, const struct krc_record_digest *digest,
                   krc_error *error)
{
    KRC_TRY(side == KRC_COPY ? keep_lone_copy(c, digest, error)
                             : keep_lone_original(c, digest->offset, error));
    if (c->current.count[side]++ == 0 && side == KRC_ORIGINAL) {
        c->current.first = digest->offset;
        keep_first(&c->row->first_difference, digest->offset);
    }
    if (side == KRC_COPY && c->row->extra++ == 0) {
        c->row->first_extra = c->next_offset;
        c->row->first_extra_in_target = digest->offset;
    }
    return KRC_OK;
}

static int compare_with_range(const void *offset, const void *element)
{
    const struct krc_lone_range *range = element;
    return (*(const int64_t *)offset > range->last) - (*(const int64_t *)offset < range->first);
}

/* The last possible range stands for all further runs, and for the pairs between them. */
void krc_count_origin(struct krc_counts *c, const struct krc_record_digest *digest,
                      bool reads_uncommitted)
{
    int64_t *numbers = krc_tally_find(&c->lone, krc_digest_identity(digest, KRC_BY_ALL));
    if (numbers == NULL)
        return;
    const struct krc_lone_range *range = krc_find_sorted(&digest->offset, c->ranges, c->range_count,
                                                         sizeof *range, compare_with_range);
    if (range != NULL && range - c->ranges == KRC_LONE_RANGES_MAX - 1)
        return;
    numbers[reads_uncommitted ? IN_UNCOMMITTED : IN_COMMITTED]++;
    numbers[KRC_ORIGINAL] += range != NULL && !reads_uncommitted;
}

/* An aborted attempt may equal its retry.  Then its copy counts as a duplicate. */
static void explain_extra(struct krc_comparison *row, const int64_t *numbers)
{
    int64_t reordered = krc_least(numbers[KRC_ORIGINAL], numbers[KRC_COPY]);
    int64_t rest = numbers[KRC_COPY] - reordered;
    row->reordered += reordered;
    if (numbers[IN_COMMITTED] > 0)
        row->duplicates += rest;
    else if (numbers[IN_UNCOMMITTED] > 0)
        row->aborted += rest;
}

void krc_counts_finish(struct krc_counts *c, const struct krc_log_offsets logs[KRC_SIDES])
{
    struct krc_comparison *row = c->row;
    bool has_pairs = row->equal + row->changed > 0;
    const struct krc_lone_run *first = has_pairs ? &c->leading : &c->current;
    for (size_t i = 0; i < c->lone.capacity; i++)
        explain_extra(row, c->lone.entries[i].numbers);
    int64_t unknown = row->extra - row->reordered - row->aborted - row->duplicates;
    if (logs[KRC_ORIGINAL].log_start_offset > 0 && first->count[KRC_ORIGINAL] == 0)
        row->earlier = krc_least(unknown, first->count[KRC_COPY]);
    unknown -= row->earlier;

    bool is_gone = !row->is_in_target || (!has_pairs && logs[KRC_COPY].log_start_offset > 0);
    if ((unknown > 0 && c->leading.count[KRC_COPY] > 0) || row->reordered > row->missing)
        count_as_missing(row, &c->leading);
    if ((unknown > 0 && c->current.count[KRC_COPY] > 0) || row->reordered > row->missing || is_gone)
        count_as_missing(row, &c->current);
    row->before_start = c->leading.count[KRC_ORIGINAL];
    row->not_copied = c->current.count[KRC_ORIGINAL];
    row->first_not_copied = row->not_copied > 0 ? c->current.first : -1;
    keep_first(&row->first_difference, row->first_changed);
    keep_first(&row->first_difference, row->first_extra);
}
