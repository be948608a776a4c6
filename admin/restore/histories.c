/*
 * A partition is restored as its log was at the end of one history.  If a truncation began that, the
 * earlier offsets are in the histories before it.  All partitions of a topic have one topic id.
 */
#include "admin/restore/histories.h"

#include "base/bytes.h"
#include "base/topic_partition.h"
#include "base/vec.h"
#include "offsets/offsets.h"
#include "store/histories.h"

struct past {
    const char *topic;
    int32_t partition, number;
    struct krc_uuid topic_id;
    struct krc_account account;
    enum { BEGAN_FIRST, BEGAN_TRUNCATED, BEGAN_RECREATED } began;
    bool is_newest;
    struct past_loss {
        int64_t from, to;
    } *losses; /* by resets, ascending */
    size_t loss_count;
};

struct pasts {
    struct krc_backup *backup;
    const struct krc_archive *archive;
    const char *path, *label;
    int64_t wanted;    /* 0: the newest */
    struct past *list; /* sorted */
    size_t count;
    krc_error *error;
};

/* ---- Reading the store ----------------------------------------------------------------------- */

static int keep_past(void *arg, const char *group, const char *topic, int32_t partition,
                     const struct krc_stored *row)
{
    struct pasts *all = arg;
    const char *name = krc_arena_text(&all->backup->arena, krc_bytes_of(topic));
    (void)group;
    if (name == NULL)
        return krc_fail_nomem(all->error, strlen(topic));
    if (partition < 0 || row->history < 1 || row->account.lost < 0 || row->account.skipped < 0)
        return krc_fail(all->error, KRC_E_STORE, "the store of %s has an invalid history",
                        all->path);
    KRC_TRY(KRC_GROW(all->list, all->count, all->error));
    struct past *h = &all->list[all->count++];
    *h = (struct past){name,          partition,    row->history,
                       row->topic_id, row->account, .is_newest = true};
    if (h > all->list && h[-1].partition == partition && strcmp(h[-1].topic, topic) == 0) {
        h[-1].is_newest = false;
        h->began =
            krc_uuid_differs(&h[-1].topic_id, &h->topic_id) ? BEGAN_RECREATED : BEGAN_TRUNCATED;
    }
    return KRC_OK;
}

static int by_history(const void *left, const void *right)
{
    const struct past *a = left, *b = right;
    int order = strcmp(a->topic, b->topic);
    if (order == 0)
        order = (a->partition > b->partition) - (a->partition < b->partition);
    return order != 0 ? order : (a->number > b->number) - (a->number < b->number);
}

/* A move to another cluster forgets the topic ids, so the reason counts, too. */
static int keep_reset(void *arg, const char *group, const char *topic, int32_t partition,
                      const struct krc_store_reset *reset)
{
    struct pasts *all = arg;
    const struct past key = {topic, partition, .number = reset->history};
    struct past *h = bsearch(&key, all->list, all->count, sizeof key, by_history);
    (void)group;
    if (h == NULL)
        return KRC_OK;
    if (reset->lost_from < reset->lost_to) {
        KRC_TRY(KRC_GROW(h->losses, h->loss_count, all->error));
        h->losses[h->loss_count++] = (struct past_loss){reset->lost_from, reset->lost_to};
    } else if (h->began == BEGAN_TRUNCATED &&
               strstr(reset->reason, krc_reset_cause_text(KRC_CAUSE_RECREATED)) != NULL) {
        h->began = BEGAN_RECREATED;
    }
    return KRC_OK;
}

/* ---- One partition --------------------------------------------------------------------------- */

/* The lowest offset to which the log was truncated after `h`, and up to `last` (NULL: ever). */
static int64_t kept_until(const struct past *h, const struct past *last)
{
    int64_t until = KRC_NO_END;
    for (; h != last && !h->is_newest && h[1].began == BEGAN_TRUNCATED; h++)
        until = krc_least(until, h[1].account.from);
    return until;
}

/* A segment has whole batches, so it may have records that were deleted before the replay came. */
static int add_spans(const struct pasts *all, struct krc_backup_part *part, const struct past *h,
                     int64_t until)
{
    struct krc_backup_span span = {h->number, .from = h->account.from};
    long long missing = h->account.lost + h->account.skipped;
    if (until != KRC_NO_END && until > h->account.to)
        missing += until - h->account.to;
    for (size_t i = 0; i < h->loss_count && h->losses[i].from < until; i++) {
        span.to = h->losses[i].from;
        KRC_TRY(krc_backup_add_span(part, span, all->error));
        span.from = h->losses[i].to;
    }
    span.to = until;
    KRC_TRY(krc_backup_add_span(part, span, all->error));
    if (missing == 0 || until <= h->account.from)
        return KRC_OK;
    return krc_restore_report(
        all->backup->findings, KRC_SEVERITY_INCOMPLETE, h->topic, all->error,
        "%s lacks %lld offsets of %s-%d, which were lost or skipped when it was written", all->path,
        missing, h->topic, (int)h->partition);
}

static int report_choice(const struct pasts *all, const struct past *h)
{
    struct krc_restore_findings *findings = all->backup->findings;
    if (!h->is_newest)
        return krc_restore_report(findings, KRC_SEVERITY_WARNING, h->topic, all->error,
                                  "topic %s is restored as it was before it was %s; for its "
                                  "current records, name %s without %s",
                                  h->topic,
                                  h[1].began == BEGAN_RECREATED ? "recreated" : "truncated",
                                  all->path, all->label);
    if (h->began == BEGAN_RECREATED)
        return krc_restore_report(findings, KRC_SEVERITY_WARNING, h->topic, all->error,
                                  "topic %s was recreated, and only its current records are "
                                  "restored; %s %d restores the deleted topic",
                                  h->topic, all->label, (int)h[-1].number);
    if (h->began == BEGAN_FIRST)
        return KRC_OK;
    return krc_restore_report(findings, KRC_SEVERITY_WARNING, h->topic, all->error,
                              "%s-%d was truncated, and went on at offset %lld; all of %s restores "
                              "its current log, and %s %d the one before",
                              h->topic, (int)h->partition, (long long)h->account.from, all->path,
                              all->label, (int)h[-1].number);
}

static int take_history(const struct pasts *all, struct krc_backup_part *part,
                        const struct past *last)
{
    const struct past *h = last;
    if (part->history > 0 && part->history != last->number)
        return krc_fail(all->error, KRC_E_AMBIGUOUS,
                        "the paths have two histories of %s-%d: name only %s, and choose with %s",
                        h->topic, (int)h->partition, all->path, all->label);
    part->history = last->number;
    part->topic_id = last->topic_id;
    part->current_until = kept_until(last, NULL);
    for (const struct past *later = last; !later->is_newest; later++)
        part->is_doubtful |= later[1].began == BEGAN_RECREATED && krc_uuid_is_zero(&last->topic_id);
    part->span_count = 0;
    while (h->began == BEGAN_TRUNCATED)
        h--;
    for (; h <= last; h++)
        KRC_TRY(add_spans(all, part, h, kept_until(h, last)));
    return report_choice(all, last);
}

static bool is_in_path(const struct krc_archive *a, const struct past *h)
{
    for (size_t i = 0; a->above != NULL && i < a->count; i++)
        if (a->files[i].row.partition == h->partition &&
            strcmp(a->files[i].row.topic, h->topic) == 0)
            return true;
    return a->above == NULL;
}

/* `h`: its first history. */
static int add_partition(const struct pasts *all, const struct past *h, const struct krc_uuid *id)
{
    struct krc_backup_part *part;
    const struct past *chosen = NULL;
    KRC_TRY(krc_backup_part(all->backup, h->topic, h->partition, &part, all->error));
    do
        if (!krc_uuid_differs(&h->topic_id, id) &&
            (chosen == NULL || chosen->number != all->wanted))
            chosen = h;
    while (!h++->is_newest);
    if (chosen != NULL)
        return part->is_selected ? take_history(all, part, chosen) : KRC_OK;
    bool was_selected = part->is_selected;
    part->is_of_other_topic = true;
    part->is_selected = false;
    return !was_selected
               ? KRC_OK
               : krc_restore_report(all->backup->findings, KRC_SEVERITY_WARNING, part->topic,
                                    all->error,
                                    "%s-%d is left out: it belongs to another topic of that name",
                                    part->topic, (int)part->partition);
}

/* ---- One topic ------------------------------------------------------------------------------- */

/* Only other partitions show it, if the new topic has fewer. */
static bool was_deleted(const struct krc_uuid *id, const struct past *h, const struct past *end)
{
    for (; h < end; h++)
        if (h->began == BEGAN_RECREATED && krc_uuid_equal(&h[-1].topic_id, id))
            return true;
    return false;
}

static bool is_asked_for(const struct pasts *all, const struct past *h)
{
    const struct krc_backup *b = all->backup;
    return h->number == all->wanted && is_in_path(all->archive, h) &&
           b->selects(b->selection, h->topic, h->partition);
}

static struct krc_uuid choose_id(const struct pasts *all, const struct past *first,
                                 const struct past *end)
{
    for (const struct past *h = first; h < end; h++)
        if (is_asked_for(all, h))
            return h->topic_id;
    for (const struct past *h = first; h < end; h++)
        if (h->is_newest && !was_deleted(&h->topic_id, first, end))
            return h->topic_id;
    return (struct krc_uuid){{0}};
}

static int add_all(const struct pasts *all)
{
    const struct past *h = all->list, *end = h;
    while (h < all->list + all->count) {
        while (end < all->list + all->count && strcmp(end->topic, h->topic) == 0)
            end++;
        const struct krc_uuid id = choose_id(all, h, end);
        for (; h < end; h++)
            if (h->began == BEGAN_FIRST && is_in_path(all->archive, h))
                KRC_TRY(add_partition(all, h, &id));
    }
    return KRC_OK;
}

/* The path of a file, or of a directory of segments, names a history; else 0. */
static int32_t named_history(const struct krc_archive *a)
{
    if (a->above == NULL)
        return 0;
    const struct krc_stored_file *row = &a->files[0].row;
    const char *extension = strrchr(row->name, '.');
    bool is_segment = extension != NULL && strcmp(extension, ".log") == 0;
    return is_segment || strcmp(row->name, a->inside) == 0 ? row->history : 0;
}

int krc_backup_choose_histories(struct krc_backup *b, const struct krc_archive *a, krc_error *error)
{
    int32_t named = named_history(a);
    struct pasts all = {b,
                        a,
                        a->above != NULL ? a->above : a->directory,
                        krc_option_label(b->options, KRC_OPTION_HISTORY),
                        named > 0 ? named : krc_option_number(b->options, KRC_OPTION_HISTORY),
                        .error = error};
    int rc = krc_store_each_history(a->store, keep_past, &all, error);
    if (rc >= 0 && all.count > 0 &&
        (rc = krc_store_each_reset(a->store, NULL, keep_reset, &all, error)) >= 0)
        rc = add_all(&all);
    for (size_t i = 0; i < all.count; i++)
        free(all.list[i].losses);
    free(all.list);
    return rc;
}
