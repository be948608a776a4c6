/*
 * Keeps a row for each producer id of a copy.  writers.h has the rules.
 */
#include "migrate/match/writers.h"

#include <stdlib.h>

#include "base/bytes.h"
#include "base/vec.h"

struct krc_writer {
    uint32_t id;
    bool has_anchor, has_foreign;
    bool follows_no_id;                     /* with a trusted record */
    int64_t first_trusted, first_uncounted; /* INT64_MAX: none */
};

static struct krc_writer *find_writer(const struct krc_writers *all, uint32_t id)
{
    const int64_t *index = krc_index_number(&all->indexes, id);
    return index == NULL ? NULL : &all->list[*index];
}

static int add_writer(struct krc_writers *all, uint32_t id, struct krc_writer **w, krc_error *error)
{
    if ((*w = find_writer(all, id)) != NULL)
        return KRC_OK;
    KRC_TRY(KRC_GROW(all->list, all->count, error));
    KRC_TRY(krc_index_put_number(&all->indexes, id, (int64_t)all->count, error));
    *w = &all->list[all->count++];
    **w = (struct krc_writer){id, .first_trusted = INT64_MAX, .first_uncounted = INT64_MAX};
    return KRC_OK;
}

void krc_writers_free(struct krc_writers *writers)
{
    krc_index_free(&writers->indexes);
    free(writers->list);
    *writers = (struct krc_writers){0};
}

/* ---- Records --------------------------------------------------------------------------------- */

static bool may_have_copied(const struct krc_writer *w)
{
    return w != NULL && (w->has_anchor || w->first_trusted != INT64_MAX);
}

static void take_turn(struct krc_writers *all, const struct krc_writer *w)
{
    all->take_turns |= may_have_copied(w) && all->last != w->id;
    all->last = w->id;
}

int krc_writers_add_anchor(struct krc_writers *writers, uint32_t writer, uint32_t original,
                           krc_error *error)
{
    struct krc_writer *w;
    KRC_TRY(add_writer(writers, writer, &w, error));
    take_turn(writers, w);
    writers->copiers_take_turns |= w->has_anchor && writers->last_copier != writer;
    writers->last_copier = writer;
    writers->changes_ids |= writer != original;
    writers->copier_has_id |= writer != KRC_NO_WRITER;
    writers->copier_lacks_id |= writer == KRC_NO_WRITER;
    writers->producer_lacks_id |= original == KRC_NO_WRITER;
    w->has_anchor = true;
    return KRC_OK;
}

int krc_writers_add_trusted(struct krc_writers *writers, uint32_t writer, int64_t offset,
                            bool is_counted, krc_error *error)
{
    struct krc_writer *w;
    KRC_TRY(add_writer(writers, writer, &w, error));
    take_turn(writers, w);
    w->follows_no_id |= may_have_copied(find_writer(writers, KRC_NO_WRITER));
    w->first_trusted = krc_least(w->first_trusted, offset);
    if (!is_counted)
        w->first_uncounted = krc_least(w->first_uncounted, offset);
    return KRC_OK;
}

int krc_writers_add_foreign(struct krc_writers *writers, uint32_t writer, krc_error *error)
{
    struct krc_writer *w;
    KRC_TRY(add_writer(writers, writer, &w, error));
    writers->producer_lacks_id |= writer == KRC_NO_WRITER;
    w->has_foreign = true;
    return KRC_OK;
}

/* ---- Conclusions ----------------------------------------------------------------------------- */

static bool ids_tell(const struct krc_writers *all)
{
    return all->changes_ids && !all->copiers_take_turns;
}

static bool is_producer(const struct krc_writers *all, const struct krc_writer *w)
{
    return ids_tell(all) && w->id != KRC_NO_WRITER && !w->has_anchor &&
           (w->has_foreign || (w->follows_no_id && !all->copier_has_id));
}

bool krc_writer_is_producer(const struct krc_writers *writers, uint32_t writer)
{
    const struct krc_writer *w = find_writer(writers, writer);
    return w != NULL && is_producer(writers, w);
}

bool krc_writers_expose_trusted(const struct krc_writers *writers)
{
    for (size_t i = 0; i < writers->count; i++)
        if (writers->list[i].first_trusted != INT64_MAX && is_producer(writers, &writers->list[i]))
            return true;
    return false;
}

static int64_t first_suspect_of(const struct krc_writers *all, const struct krc_writer *w,
                                bool has_moved)
{
    bool has_id = w->id != KRC_NO_WRITER;
    bool is_like_copier = has_id ? all->copier_has_id : all->copier_lacks_id;
    if (ids_tell(all) && w->has_anchor && (has_id || !all->producer_lacks_id))
        return INT64_MAX;
    if (ids_tell(all) && !w->has_anchor && (all->take_turns || !is_like_copier))
        return w->first_trusted;
    return has_moved ? w->first_uncounted : INT64_MAX;
}

int64_t krc_writers_first_suspect(const struct krc_writers *writers, bool has_moved)
{
    int64_t first = INT64_MAX;
    for (size_t i = 0; i < writers->count; i++)
        first = krc_least(first, first_suspect_of(writers, &writers->list[i], has_moved));
    return first;
}
