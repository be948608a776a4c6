/*
 * Finds the last records that are equal in a log and its copy (the twins), to avoid searches.
 *
 * Only the kept marks are compared.  No record before them has the time of their floor or a later one,
 * so none of those can equal a twin.
 */
#include "migrate/match/twins.h"

#include "base/bytes.h"

static bool are_twins(const struct krc_mark *a, const struct krc_mark *b)
{
    return krc_same_content(&a->content, &b->content) && a->timestamp_ms == b->timestamp_ms;
}

/* Lowers `count` to the marks after the last one that repeats an earlier one. */
static int keep_unique(const struct krc_log_tail *tail, size_t *count, krc_error *error)
{
    size_t size = 2 * tail->count + 1;
    uint32_t *seen = calloc(size, sizeof *seen); /* a mark's index + 1; 0: free */
    if (seen == NULL)
        return krc_fail_nomem(error, size * sizeof *seen);
    for (size_t i = 0; i < tail->count; i++) {
        const struct krc_mark *mark = &tail->marks[i];
        size_t at =
            (size_t)((krc_mark_content(mark, true).high * 0x9e3779b97f4a7c15u >> 32) % size);
        while (seen[at] != 0 && !are_twins(&tail->marks[seen[at] - 1], mark))
            at = (at + 1) % size;
        if (seen[at] != 0 && *count > tail->count - i - 1)
            *count = tail->count - i - 1;
        seen[at] = (uint32_t)i + 1;
    }
    free(seen);
    return KRC_OK;
}

int krc_twins_count(struct krc_migrate_log *from, const struct krc_migrate_log *to,
                    const struct krc_migration *found, krc_error *error)
{
    size_t here, there, count = 0;
    const struct krc_mark *a = krc_migrate_log_kept(from, found->committed, &here);
    const struct krc_mark *b = krc_migrate_log_kept(to, found->offset, &there);
    if (found->verdict != KRC_VERDICT_EXACT || found->committed <= 0 || found->ignores_timestamps ||
        a == NULL || b == NULL || !from->has_floor || !to->has_floor || from->losses.to > 0 ||
        to->losses.to > 0)
        return KRC_OK;
    int64_t floor_ms = krc_greatest(from->floor.time_ms, to->floor.time_ms);
    while (here-- > 0 && there-- > 0 && are_twins(&a[here], &b[there]) &&
           a[here].timestamp_ms >= floor_ms && !b[there].is_appended)
        count++;
    if (count > 0) {
        KRC_TRY(keep_unique(&from->tail, &count, error));
        KRC_TRY(keep_unique(&to->tail, &count, error));
    }
    from->twins = count;
    return KRC_OK;
}

bool krc_twins_match(struct krc_search *s)
{
    size_t unread;
    if (krc_migrate_log_kept(s->from, s->committed, &unread) == NULL ||
        unread + KRC_NEIGHBOURS > s->from->twins)
        return false;
    s->match = (struct krc_match){.window = &s->window,
                                  .found = s->to->tail.marks[s->to->tail.count - unread].offset,
                                  .is_unique = true,
                                  .before = KRC_NEIGHBOURS,
                                  .after = (int)krc_least((int64_t)unread - 1, KRC_NEIGHBOURS)};
    return true;
}
