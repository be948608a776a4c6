/*
 * Finds the files that a reader needs, by descending through the summaries in the commits.
 *
 * Each span of commits begins as a placeholder row.  Each pass replaces the needed placeholders
 * with the contents of their last commits, for all partitions at once.
 */
#include "archive/descent.h"

#include <pthread.h>

#include "archive/manifest_rows.h"
#include "base/bytes.h"
#include "base/vec.h"
#include "util/cleanup.h"

struct descent {
    struct krc_manifest *m;
    pthread_mutex_t mutex; /* for its files */
    struct branch *branches;
    size_t count;
};

/* A span that is being replaced. */
struct branch {
    struct descent *descent;
    const struct krc_manifest_history *history;
    struct krc_file_span span;
};

static int add_found(const struct branch *b, const struct krc_manifest_file *file, krc_error *error)
{
    pthread_mutex_lock(&b->descent->mutex);
    int rc = krc_manifest_add_file(b->descent->m, file, error);
    pthread_mutex_unlock(&b->descent->mutex);
    return rc;
}

static int add_stand_in(const struct branch *b, struct krc_file_span span,
                        enum krc_file_state state, krc_error *error)
{
    const struct krc_manifest_history *h = b->history;
    struct krc_object_name name = krc_commit_name(h->topic, h->partition, span.last_commit);
    int64_t kept = krc_expired_skip(&h->expired, span.from);
    bool has_times = span.max_time_ms < INT64_MAX,
         has_records = span.min_time_ms <= span.max_time_ms;
    const struct krc_manifest_file file = {
        {h->topic, h->partition, h->number, kept < span.to ? kept : span.from, span.to - 1,
         .records = has_records ? -1 : 0, .is_finished = true, .name = name.text,
         .min_time_ms = has_times && has_records ? span.min_time_ms : -1,
         .max_time_ms = has_times && has_records ? span.max_time_ms : -1},
        .span = span,
        .state = state};
    return span.from < span.to && span.to > h->account.from ? add_found(b, &file, error) : KRC_OK;
}

/* Whether the part is in the branch.  If so, it is taken from the rest.  A commit before a repair may have
 * files beyond the span, which that repair has given up. */
static bool takes_part(const struct branch *b, const struct krc_file_span *part,
                       struct krc_file_span *rest)
{
    bool is_beyond = b->span.commits > 0 && part->from >= b->span.to;
    if (part->history != b->span.history || part->from < b->span.from || is_beyond)
        return false;
    rest->from = krc_greatest(rest->from, part->to);
    rest->lost -= krc_least(rest->lost, part->lost);
    return true;
}

static int add_own_files(const struct branch *b, const struct krc_commit_object *c,
                         struct krc_file_span *rest, krc_error *error)
{
    KRC_AUTO_PTR(krc_json_free) struct krc_json *files = NULL;
    KRC_TRY(krc_commit_files(c, &files, error));
    for (const struct krc_json *f = krc_json_items(files); f != NULL; f = f->next) {
        struct krc_manifest_file file = {.row = krc_commit_row(c, f)};
        file.span = krc_span_of(&file.row, c->number);
        if (c->number == b->history->published_commit && krc_json_member(f, "carried") != NULL)
            file.state = KRC_ARCHIVED_STAGED; /* until its object is found */
        if (takes_part(b, &file.span, rest))
            KRC_TRY(add_found(b, &file, error));
    }
    return KRC_OK;
}

static int add_earlier_spans(const struct branch *b, const struct krc_commit_object *c,
                             struct krc_file_span *rest, krc_error *error)
{
    for (size_t i = 0; i < c->summary.count; i++)
        if (takes_part(b, &c->summary.spans[i], rest))
            KRC_TRY(add_stand_in(b, c->summary.spans[i], KRC_ARCHIVED_SKIPPED, error));
    return KRC_OK;
}

static struct krc_commit_object commit_of(const struct branch *b)
{
    return krc_no_commit(b->descent->m->storage, b->history->topic, b->history->partition);
}

/* A repair describes all files anew, so the parts of a commit before that may not fit into its span. */
static bool is_superseded(const struct branch *b, const struct krc_commit_object *c)
{
    for (size_t i = 0; c->number < b->span.last_commit && i < c->summary.count; i++) {
        const struct krc_file_span *part = &c->summary.spans[i];
        if (part->history == b->span.history && part->from < b->span.from &&
            part->to > b->span.from)
            return true;
    }
    return false;
}

/* If its last commit is gone, any earlier one has the part before itself. */
static int open_span(const struct branch *b, struct krc_commit_object *c, krc_error *error)
{
    struct krc_file_span rest = b->span;
    KRC_TRY(krc_commit_read(c, b->span.last_commit, error));
    if (is_superseded(b, c))
        return add_stand_in(b, rest, KRC_ARCHIVED_UNLISTED, error);
    KRC_TRY(add_earlier_spans(b, c, &rest, error));
    if (c->published == c->number)
        KRC_TRY(add_own_files(b, c, &rest, error));
    return add_stand_in(b, rest, KRC_ARCHIVED_UNLISTED, error);
}

/* ---- Commits without summaries: all are read ------------------------------------------------- */

struct old_commits {
    const struct branch *branch;
    struct krc_object_name directory;
    struct krc_listing listing;
};

/* Where the files before a commit end. */
static int64_t offset_before(const struct branch *b, const struct krc_commit_object *c)
{
    struct krc_file_span rest = b->span;
    for (size_t i = 0; i < c->summary.count; i++)
        takes_part(b, &c->summary.spans[i], &rest);
    return rest.from;
}

/* The entry before it in the listing is the next commit that exists.  The index after the last entry
 * stands for the journal's beginning. */
static int open_old_commit(void *arg, size_t index, krc_error *error)
{
    const struct old_commits *old = arg;
    KRC_AUTO(krc_commit_free) struct krc_commit_object c = commit_of(old->branch);
    const struct branch *b = old->branch;
    const struct krc_entry *entries = old->listing.entries;
    struct krc_file_span gap = b->span;
    int64_t number = index < old->listing.count
                         ? krc_series_number(old->directory.text, entries[index].name)
                         : 0;
    if (index > 0)
        gap.last_commit = krc_series_number(old->directory.text, entries[index - 1].name) - 1;
    KRC_TRY(krc_commit_read(&c, number, error));
    gap.from = offset_before(b, &c);
    if (c.published == number)
        KRC_TRY(add_own_files(b, &c, &gap, error));
    if (c.number == gap.last_commit)
        return KRC_OK;
    KRC_TRY(krc_commit_read(&c, gap.last_commit + 1, error));
    if (c.number > gap.last_commit)
        gap.to = offset_before(b, &c);
    return add_stand_in(b, gap, KRC_ARCHIVED_UNLISTED, error);
}

static int open_old_span(const struct branch *b, krc_error *error)
{
    struct krc_storage *storage = b->descent->m->storage;
    struct old_commits old = {b, .directory =
                                     krc_commit_name(b->history->topic, b->history->partition, 0)};
    struct krc_object_name after = krc_series_name(old.directory.text, b->span.last_commit + 1);
    struct krc_listing *l = &old.listing;
    size_t count = 0;
    *l = (struct krc_listing){KRC_LIST_FILES, old.directory.text, .after = after.text};
    int rc = krc_storage_list(storage, l, error);
    for (size_t i = 0; i < l->count; i++)
        if (krc_series_number(l->prefix, l->entries[i].name) > 0)
            l->entries[count++] = l->entries[i];
    l->count = count;
    if (rc >= 0)
        rc = krc_storage_run_each(storage, count + 1, open_old_commit, &old, error);
    krc_listing_free(l);
    return rc;
}

/* ---- Rounds ---------------------------------------------------------------------------------- */

static int open_branch(void *descent, size_t index, krc_error *error)
{
    const struct branch *b = &((struct descent *)descent)->branches[index];
    struct krc_commit_object c = commit_of(b);
    int rc = b->span.commits > 0 ? open_span(b, &c, error) : open_old_span(b, error);
    krc_commit_free(&c);
    if (rc != KRC_E_CORRUPT || !b->descent->m->scope.defers_damage || error == NULL)
        return rc;
    pthread_mutex_lock(&b->descent->mutex);
    rc = krc_manifest_defer_damage(b->descent->m, c.topic, c.partition, error->message, error);
    pthread_mutex_unlock(&b->descent->mutex);
    return rc;
}

/* A range by time begins at the first record that is late enough, and then has older ones, too.  So
 * what follows a span that may have that record waits for the next round. */
enum descent_phase { BEFORE_START, NEAR_START, AFTER_START };

struct descent_walk {
    enum descent_phase phase;
    int64_t found; /* in the history's range; a stand-in counts for its commits */
};

static bool is_in_scope(const struct krc_manifest_history *h, size_t i, struct descent_walk *w)
{
    const struct krc_manifest_scope *scope = &h->manifest->scope;
    const struct krc_manifest_file *file = &h->files[i];
    const struct krc_offset_range range = krc_range_of_file(h, i);
    if (w->phase == BEFORE_START && file->span.max_time_ms < scope->from_ms)
        return false;
    bool is_inside = range.to > scope->offsets.from && range.from < scope->offsets.to &&
                     file->row.min_time_ms < scope->until_ms;
    bool needs_more =
        scope->enough == 0 || w->found < scope->enough || range.from <= scope->offsets.from;
    bool is_wanted =
        file->state == KRC_ARCHIVED_SKIPPED && is_inside && needs_more &&
        (scope->selects == NULL || scope->selects(scope->selection, h->topic, h->partition)) &&
        (scope->until_in == NULL || range.from < scope->until_in(scope->bounds, h)) &&
        (scope->from_in == NULL || range.to > scope->from_in(scope->starts, h));
    w->found += is_inside ? krc_least(file->span.commits, scope->enough) : 0;
    if (w->phase != BEFORE_START)
        return is_wanted && w->phase == AFTER_START;
    w->phase = is_wanted && scope->from_ms > 0 ? NEAR_START : AFTER_START;
    return is_wanted;
}

/* The names after the last files show whether commits are missing. */
static bool is_in_outline(const struct krc_manifest_history *h, size_t i)
{
    enum { SHORT_JOURNAL = 32 };
    return h->manifest->scope.has_outline && h->files[i].state == KRC_ARCHIVED_SKIPPED &&
           (i + 1 == h->file_count || h->published_commit <= SHORT_JOURNAL ||
            h->files[i].span.commits == 0);
}

/* Moves them out of the manifest. */
static int choose_branches(struct descent *d, krc_error *error)
{
    struct krc_manifest *m = d->m;
    struct descent_walk walk = {.phase = BEFORE_START};
    KRC_TRY(krc_manifest_order_files(m, error));
    d->count = m->file_count = 0;
    for (size_t i = 0; i < m->history_count; i++) {
        const struct krc_manifest_history *h = &m->histories[i];
        if (h->cause != KRC_HISTORY_TRUNCATED)
            walk.phase = BEFORE_START;
        walk.found = 0;
        for (size_t k = 0; k < h->file_count; k++)
            if (is_in_scope(h, k, &walk) || is_in_outline(h, k)) {
                KRC_TRY(KRC_GROW(d->branches, d->count, error));
                d->branches[d->count++] = (struct branch){d, h, h->files[k].span};
            } else {
                memmove(&m->files[m->file_count++], &h->files[k], sizeof *m->files);
            }
    }
    return KRC_OK;
}

/* The partition's history before `h`, or its newest for NULL. */
static struct krc_manifest_history *earlier_history(const struct krc_manifest *m,
                                                    const struct krc_commit_object *c,
                                                    struct krc_manifest_history *h)
{
    if (h == NULL)
        return c->number > 0 ? krc_manifest_find(m, c->topic, c->partition, INT32_MAX) : NULL;
    return h->cause != KRC_HISTORY_FIRST ? h - 1 : NULL;
}

/* Only the newest commit has files that count although they are not published. */
static int begin_descent(struct descent *d, const struct krc_newest_commits *newest,
                         krc_error *error)
{
    struct krc_manifest_history *h = NULL;
    for (size_t i = 0; i < newest->count; i++)
        while ((h = earlier_history(d->m, &newest->list[i], h)) != NULL) {
            h->journal = newest->list[i].origin;
            h->published_commit = newest->list[i].published;
        }
    KRC_TRY(krc_manifest_take_expiry(d->m, error));
    for (size_t i = 0; i < newest->count; i++)
        while ((h = earlier_history(d->m, &newest->list[i], h)) != NULL) {
            const struct branch all = {d, h, {.history = h->number}};
            struct krc_file_span rest = all.span;
            KRC_TRY(add_earlier_spans(&all, &newest->list[i], &rest, error));
            KRC_TRY(add_own_files(&all, &newest->list[i], &rest, error));
        }
    return KRC_OK;
}

int krc_manifest_descend(struct krc_manifest *m, const struct krc_newest_commits *newest,
                         krc_error *error)
{
    struct descent d = {m, .mutex = PTHREAD_MUTEX_INITIALIZER};
    int rc = newest != NULL ? begin_descent(&d, newest, error) : KRC_OK;
    while (rc >= 0 && (rc = choose_branches(&d, error)) >= 0 && d.count > 0)
        rc = krc_storage_run_each(m->storage, d.count, open_branch, &d, error);
    free(d.branches);
    return rc;
}
