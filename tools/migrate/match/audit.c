/*
 * Audits any number of unread records in bounded memory.
 *
 * As long as the copy has them one by one, both logs are walked in step, which needs no table.  From
 * the first difference on, a table takes one stretch of records (stretch.h).  The walk continues after
 * the copy of the stretch's last record.
 */
#include "migrate/match/audit.h"

#include <stdlib.h>

#include "base/bytes.h"
#include "base/vec.h"
#include "migrate/match/stretch.h"

enum { STEPS_PER_STRETCH = 4 };

struct walk {
    const struct krc_search *search;
    struct krc_stretch rest; /* what is not audited yet, up to the user's limit */
    struct krc_audit *audit;
    krc_error *error;

    /* The records of the current step. */
    struct krc_content *contents;
    size_t count, matched;
    int64_t boundary;
    struct krc_step step;
};

static int advance(struct walk *w, int64_t records, int64_t end, int64_t copy_end)
{
    const struct krc_migrate_options *options = w->search->from->options;
    w->rest = (struct krc_stretch){end, {copy_end, true, end}, w->rest.records_max - records};
    return options->compared != NULL ? options->compared(options->arg, records, w->error) : KRC_OK;
}

/* ---- Walking in step ------------------------------------------------------------------------- */

/* Steps end at round offsets, so that the groups of a partition share all but their first step. */
static int take_step_original(void *arg, const struct krc_mark *mark, krc_error *error)
{
    struct walk *w = arg;
    int64_t offsets = w->search->from->options->step_offsets;
    (void)error;
    if (w->count == 0)
        w->boundary = mark->offset / offsets;
    if (mark->offset / offsets != w->boundary) {
        w->step.records = (int64_t)w->count;
        return 1;
    }
    w->contents[w->count++] = krc_mark_content(mark, w->search->timed);
    w->step.end = mark->offset + 1;
    return 0;
}

static int take_step_copy(void *arg, const struct krc_mark *mark, krc_error *error)
{
    struct walk *w = arg;
    const struct krc_content content = krc_mark_content(mark, w->search->timed);
    (void)error;
    if (!krc_same_content(&content, &w->contents[w->matched]))
        return 1;
    w->step.first_copy = w->matched == 0 ? mark->offset : w->step.first_copy;
    w->step.copy_end = mark->offset + 1;
    return ++w->matched == w->count;
}

static bool recall_step(struct walk *w)
{
    const struct krc_migrate_log *to = w->search->to;
    for (const struct krc_step *s = to->steps; s < to->steps + to->step_count; s++)
        if (s->from == w->rest.from && s->place == w->rest.place.offset &&
            s->is_timed == w->search->timed) {
            w->step = *s;
            return true;
        }
    return false;
}

/* Returns 1 if the copy has the next step's records one by one, and more unread records follow. */
static int compare_step(struct walk *w)
{
    struct krc_migrate_log *from = w->search->from, *to = w->search->to;
    size_t size = (size_t)from->options->step_offsets * sizeof *w->contents;
    struct krc_step *step = &w->step;
    if (w->contents == NULL && (w->contents = malloc(size)) == NULL)
        return krc_fail_nomem(w->error, size);
    w->count = w->matched = 0;
    *step = (struct krc_step){w->rest.from, w->rest.place.offset, .is_timed = w->search->timed};
    KRC_TRY(
        krc_migrate_log_read(from, step->from, INT64_MAX, take_step_original, w, NULL, w->error));
    if (step->records == 0)
        return 0;
    KRC_TRY(krc_migrate_log_read(to, step->place, INT64_MAX, take_step_copy, w, &step->unseen,
                                 w->error));
    if (w->matched < w->count)
        return 0;
    krc_migrate_log_recount(to, step->place, step->copy_end, &step->unseen);
    KRC_TRY(KRC_GROW(to->steps, to->step_count, w->error));
    to->steps[to->step_count++] = *step;
    return 1;
}

static int walk_in_step(struct walk *w)
{
    const struct krc_migrate_log *from = w->search->from;
    int64_t offsets = from->options->step_offsets;
    while (w->rest.place.is_exact && w->rest.records_max > offsets &&
           from->log.last_stable_offset - w->rest.from > offsets) {
        int is_in_step = recall_step(w) ? 1 : compare_step(w);
        if (is_in_step <= 0)
            return is_in_step;
        w->audit->compared += w->step.records;
        w->audit->aborted += w->step.unseen.aborted;
        w->audit->has_gaps |= w->step.unseen.gone > 0;
        w->audit->next_offset = krc_least(w->audit->next_offset, w->step.first_copy);
        KRC_TRY(advance(w, w->step.records, w->step.end, w->step.copy_end));
    }
    return KRC_OK;
}

/* ---- Stretches ------------------------------------------------------------------------------- */

static void add_stretch(struct krc_audit *sum, const struct krc_audit *part)
{
    if (sum->compared == 0) {
        sum->leading = part->leading;
        sum->is_behind = part->is_behind;
    }
    sum->compared += part->compared;
    sum->missing += sum->not_copied + part->missing; /* the copier has passed the earlier ones */
    sum->not_copied = part->not_copied;
    sum->may_be_missing = part->may_be_missing;
    sum->first_absent = sum->first_absent >= 0 ? sum->first_absent : part->first_absent;
    sum->has_gaps |= part->has_gaps;
    sum->again = sum->again < 0 || part->again < 0 ? -1 : sum->again + part->again;
    sum->suspected += part->suspected;
    sum->aborted += part->aborted;
    sum->extra += part->extra;
    sum->aborted_copies += part->aborted_copies;
    sum->unexplained += part->unexplained;
    sum->unwanted_end = krc_greatest(sum->unwanted_end, part->unwanted_end);
    sum->next_offset = krc_least(sum->next_offset, part->next_offset);
}

/*
 * Other records at the end may be those of the next stretch, after a hole.  So the stretch is then
 * cut back to the last record that the copy has.  If contents recur so often that the stretch's end
 * cannot be found in the copy, it takes all remaining records; its table has each content only once.
 */
static int audit_next_stretch(const struct walk *w, struct krc_audited_stretch *result)
{
    const struct krc_audit *audit = &result->audit;
    struct krc_stretch stretch = w->rest;
    stretch.records_max =
        krc_least(stretch.records_max, STEPS_PER_STRETCH * w->search->from->options->step_offsets);
    KRC_TRY(krc_audit_stretch(w->search, &stretch, result, w->error));
    if (stretch.records_max == w->rest.records_max)
        return KRC_OK;
    if (audit->is_partial && result->ends_with_others && result->copied > 0) {
        stretch.records_max = result->copied;
        KRC_TRY(krc_audit_stretch(w->search, &stretch, result, w->error));
    }
    if (audit->is_partial && result->copied < audit->compared && audit->not_copied == 0)
        return krc_audit_stretch(w->search, &w->rest, result, w->error);
    return KRC_OK;
}

static int count_record(void *count, const struct krc_mark *mark, krc_error *error)
{
    (void)mark, (void)error;
    ++*(int64_t *)count;
    return 0;
}

/* The copy has ended, so it does not have the later records either. */
static int count_uncopied(const struct walk *w, int64_t from)
{
    struct krc_unseen unseen;
    int64_t records = 0;
    KRC_TRY(krc_migrate_log_read(w->search->from, from, INT64_MAX, count_record, &records, &unseen,
                                 w->error));
    w->audit->compared += records;
    w->audit->not_copied += records;
    w->audit->again += w->audit->again >= 0 ? unseen.aborted : 0;
    return KRC_OK;
}

static int audit_all(struct walk *w)
{
    struct krc_audited_stretch part;
    for (;;) {
        KRC_TRY(walk_in_step(w));
        KRC_TRY(audit_next_stretch(w, &part));
        add_stretch(w->audit, &part.audit);
        if (!part.audit.is_partial || part.audit.compared == w->rest.records_max) {
            w->audit->is_partial = part.audit.is_partial;
            return KRC_OK;
        }
        if (part.copied < part.audit.compared)
            return count_uncopied(w, part.end);
        KRC_TRY(advance(w, part.audit.compared, part.end, part.copy_end));
    }
}

/* ---- A whole audit --------------------------------------------------------------------------- */

/* How many unread records there are if both caches have just those, one by one; else 0.  This is the
 * usual case at a cutover. */
static int64_t count_identical(const struct krc_search *s, const struct krc_place *place)
{
    size_t count, copies;
    const struct krc_mark *here = krc_migrate_log_kept(s->from, s->committed, &count);
    const struct krc_mark *there = krc_migrate_log_kept(s->to, place->offset, &copies);
    if (!place->is_exact || here == NULL || there == NULL || count != copies)
        return 0;
    for (size_t i = 0; i + s->from->twins < count; i++)
        if (!krc_same_content(&here[i].content, &there[i].content) ||
            (s->timed && here[i].timestamp_ms != there[i].timestamp_ms))
            return 0;
    return (int64_t)count;
}

static void take_identical(const struct walk *w, int64_t count)
{
    struct krc_unseen unseen;
    krc_migrate_log_recount(w->search->to, w->rest.place.offset, INT64_MAX, &unseen);
    w->audit->compared = count;
    w->audit->next_offset = w->rest.place.offset;
    w->audit->aborted = unseen.aborted;
    w->audit->has_gaps = unseen.gone > 0;
}

int krc_audit_run(const struct krc_search *search, const struct krc_place *place,
                  struct krc_audit *audit, krc_error *error)
{
    const struct krc_log_offsets *copy = &search->to->log;
    int64_t limit = search->from->options->unread_max;
    struct walk w = {
        search, {search->committed, *place, limit > 0 ? limit : INT64_MAX}, audit, .error = error};
    *audit = krc_blank_audit(search);
    KRC_TRY(krc_migrate_log_expect(search->to, place->offset));
    int64_t identical = count_identical(search, place);
    int rc = KRC_OK;
    if (identical > 0 && identical <= w.rest.records_max)
        take_identical(&w, identical);
    else
        rc = audit_all(&w);
    free(w.contents);
    int64_t end = copy->log_end_offset >= 0 ? copy->log_end_offset : copy->high_watermark;
    audit->aborted += krc_greatest(end - copy->last_stable_offset, 0);
    return rc;
}
