/*
 * Counts the older records that a restore leaves out when it ends at a time.
 *
 * A file of an archive is read only if its times in the manifest do not give its count.  The restore
 * does not need these offsets, so a fault in them only makes the count a lower bound.
 */
#include "backup/restore/left_out.h"

#include "backup/restore/spool.h"

struct left_out {
    struct krc_restore_input backup; /* a copy with findings of its own */
    struct krc_input_part part;
    int64_t records;
    bool is_lower_bound;
};

static int count_by_reading(struct left_out *out, int64_t from, int64_t to, krc_error *error)
{
    struct krc_findings findings = {0};
    struct krc_input_cursor c;
    struct krc_record record;
    out->backup.findings = &findings;
    out->part.until = to;
    int rc = krc_input_seek(&c, &out->backup, &out->part, from, error);
    while (rc >= 0 && (rc = krc_input_next(&c, error)) == 1 &&
           (rc = krc_input_unpack(&c, error)) >= 0)
        while (krc_item_next_record(&c.item, &record))
            out->records += krc_is_within_times(&out->backup.range, record.timestamp_ms);
    krc_input_end(&c);
    out->is_lower_bound |= rc < 0 || krc_findings_first_problem(&findings) != NULL;
    out->backup.findings = NULL;
    krc_findings_clear(&findings);
    return rc == KRC_E_INTERRUPTED || rc == KRC_E_NOMEM ? rc : KRC_OK;
}

/* Of the offsets from `cut` on; -1: it must be read. */
static int64_t count_by_manifest(const struct krc_input_range *range, const struct krc_extent *e,
                                 int64_t cut)
{
    const struct krc_stored_file *row = &e->file->row;
    if (e->to <= cut || row->records == 0 || row->min_time_ms >= range->until_ms)
        return 0;
    bool is_whole = row->first_offset >= cut && row->first_offset >= e->from &&
                    row->last_offset < e->to && e->file->manifest->settings.is_committed;
    return is_whole && krc_is_within_times(range, row->min_time_ms) &&
                   krc_is_within_times(range, row->max_time_ms)
               ? row->records
               : -1;
}

/* Files that overlap are counted together. */
static int count_in_archive(struct left_out *out, int64_t cut, krc_error *error)
{
    const struct krc_extents *all = &krc_archived(out->part.place)->extents;
    for (size_t i = 0; i < all->count;) {
        int64_t from = all->list[i].from > cut ? all->list[i].from : cut, to, sum = 0;
        do {
            int64_t count = count_by_manifest(&out->backup.range, &all->list[i], cut);
            sum = sum < 0 || count < 0 ? -1 : sum + count;
            to = all->list[i++].reach;
        } while (i < all->count && all->list[i].from < to);
        if (sum >= 0)
            out->records += sum;
        else
            KRC_TRY(count_by_reading(out, from, to, error));
    }
    return KRC_OK;
}

int krc_input_report_left_out(const struct krc_input_cursor *ended, krc_error *error)
{
    const struct krc_restore_input *b = ended->backup;
    const struct krc_input_part *part = ended->part;
    if (b->range.until_ms < 0 || ended->tracker.source == NULL)
        return KRC_OK;
    struct left_out out = {*b, *part, .records = 0};
    int64_t cut = ended->tracker.offsets.position;
    if (part->place == NULL)
        out.records = krc_line_spool_left_out(part);
    else if (part->place->provider != NULL)
        KRC_TRY(count_in_archive(&out, cut, error));
    else
        KRC_TRY(count_by_reading(&out, cut, KRC_NO_END, error));
    if (out.records == 0 && !out.is_lower_bound)
        return KRC_OK;
    return krc_report(
        b->findings, out.records > 0 ? KRC_FOUND_LEFT_OUT : KRC_FOUND_WARNING,
        KRC_IN_PARTITION(part->topic, part->partition), error,
        "%s-%d: %s leaves out %lld earlier records%s, because they come after a record whose "
        "timestamp is at or past that time; to include them, end at an offset",
        part->topic, (int)part->partition, krc_option_label(b->options, KRC_OPTION_UNTIL_MS),
        (long long)out.records, out.is_lower_bound ? ", and maybe more that cannot be read" : "");
}
