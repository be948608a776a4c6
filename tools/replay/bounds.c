/* Chooses the start of a writer, and remembers the end of a range that it has completed. */
#include "replay/bounds.h"

#include "base/bytes.h"
#include "consumer/source/history.h"
#include "output/policy.h"
#include "replay/added.h"
#include "replay/later_topics.h"
#include "scope/scope.h"

/* ---- The start ------------------------------------------------------------------------------- */

/* A start such as "the end" means the end at the first run, when an added partition had no records. */
struct krc_start_choice krc_choose_start(struct krc_start_facts f)
{
    bool is_fixed = f.asked >= 0 && !f.is_relative;
    if (f.has_position)
        return (struct krc_start_choice){.start = KRC_STORED};
    if (is_fixed || (!f.is_added && !f.is_later))
        return (struct krc_start_choice){f.asked, .asks_group = f.may_ask_group};
    return (struct krc_start_choice){KRC_STORED, f.may_ask_group, f.is_added, !f.is_added};
}

int krc_writer_load_note(struct krc_partition_writer *w, krc_error *error)
{
    const struct krc_output *out = &w->run->output;
    struct krc_stored row;
    int rc = krc_store_load(out->db, krc_store_group(out->config), w->place.topic,
                            w->place.partition, &row, error);
    if (rc == 1)
        w->note = krc_range_note_of(row.metadata, row.offset);
    w->has_other_metadata =
        rc == 1 && *row.metadata != '\0' && !krc_has_prefix(row.metadata, "krc-");
    return rc;
}

/*
 * A member with its own output has asked its group when it took the partition over.  A backup must
 * contain whole partitions, wherever its group is.
 */
static bool may_ask_group(const struct krc_replay_run *run)
{
    return run->options->join && krc_output_is_shared(&run->output.kind) &&
           run->config->supervisor == NULL;
}

int krc_writer_assign(struct krc_partition_writer *w, const struct krc_start *position,
                      krc_error *error)
{
    const struct krc_replay_run *run = w->run;
    bool is_stored = w->history.stored_offset >= 0, had_count = w->note.first.partitions > 0;
    KRC_TRY(krc_writer_find_first_count(w, is_stored, error));
    int32_t first_count = w->note.first.partitions;
    const struct krc_start_choice choice = krc_choose_start((struct krc_start_facts){
        w->start, krc_start_is_relative(&run->range), position->found, may_ask_group(run),
        .is_added = first_count > 0 && w->place.partition >= first_count,
        .is_later = krc_run_is_later_topic(run, w->place.topic)});
    /* A group's offset may expire, and a partition may be added, before the next record arrives. */
    bool lacked_count = is_stored && !had_count && first_count > 0 && !w->has_other_metadata;
    w->has_unstored_facts |= choice.asks_group || (lacked_count && run->protocol->propose == NULL);
    w->tracker.source->asks_group = choice.asks_group;
    w->tracker.is_added = choice.is_added;
    w->tracker.is_new = choice.is_later;
    if (choice.is_added || choice.is_later)
        w->start = KRC_EARLIEST;
    return krc_tracker_assign(&w->tracker, choice.start, position, error);
}

/* ---- The end --------------------------------------------------------------------------------- */

/* An end offset is compared with the position, and a relative time is never given again. */
static bool has_lasting_end_time(const struct krc_partition_writer *w)
{
    return krc_until_is_time(w->until) && !w->run->range.is_until_relative && w->anchor == NULL;
}

/* A cluster's range is complete unless an open transaction has ended it.  A copy of a log may have been
 * made before the end time, so it needs a later offset. */
void krc_writer_note_end(struct krc_partition_writer *w)
{
    const struct krc_source *source = w->tracker.source;
    struct krc_completed_end *end = &w->note.end;
    int64_t position = w->tracker.offsets.position;
    struct krc_log_offsets log;
    if (!has_lasting_end_time(w) || w->tracker.offsets.state != KRC_ENDED || w->records_left <= 0)
        return;
    source->ops->log_offsets(source, &log);
    bool is_complete =
        source->ops->undecided(source) == 0 && (w->client != NULL || position < log.log_end_offset);
    if (!is_complete || (end->offset == position && end->time_ms >= krc_until_time(w->until)))
        return;
    *end = (struct krc_completed_end){krc_until_time(w->until), position};
    w->has_unstored_facts = true;
}

bool krc_writer_is_past_range(const struct krc_partition_writer *w)
{
    const struct krc_completed_end *end = &w->note.end;
    struct krc_log_offsets log;
    w->tracker.source->ops->log_offsets(w->tracker.source, &log);
    return krc_until_is_time(w->until) && end->time_ms > 0 &&
           krc_until_time(w->until) <= end->time_ms && w->tracker.offsets.position == end->offset &&
           end->offset <= krc_greatest(log.log_end_offset, log.high_watermark);
}
