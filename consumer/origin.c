/* Decides which seeks a rollback undoes.  It has no I/O. */
#include "consumer/origin.h"

#include "base/bytes.h"

enum { IDLE_SEEKS_MAX = 64 };

/* ---- Seeks ----------------------------------------------------------------------------------- */

/* Returns whether an origin is needed.  Of those without work or commits, only the first few are, so
 * that a program which only seeks takes bounded memory. */
static bool is_worth_keeping(const struct krc_reading_origin *origin)
{
    const struct krc_finished *f = &origin->finished;
    if (origin->rows_from_ms != KRC_NO_ROW || f->in_order.to > 0 || f->ahead.to > 0 ||
        f->late.to > 0)
        return true;
    for (int depth = 0; origin != NULL && depth < IDLE_SEEKS_MAX; depth++)
        origin = origin->earlier;
    return origin == NULL;
}

int krc_origin_push(struct krc_reading_origin *origin, int64_t target, krc_error *error)
{
    struct krc_reading_origin *earlier = origin->earlier;
    if (!is_worth_keeping(origin))
        krc_origin_free_parts(origin);
    else if ((earlier = malloc(sizeof *earlier)) != NULL)
        *earlier = *origin;
    else
        return krc_fail_nomem(error, sizeof *earlier);
    *origin = krc_origin_at(target);
    origin->earlier = earlier;
    return KRC_OK;
}

static void undo_last_seek(struct krc_reading_origin *origin)
{
    struct krc_reading_origin *earlier = origin->earlier;
    krc_origin_free_parts(origin);
    *origin = *earlier;
    free(earlier);
}

/* ---- Rollbacks ------------------------------------------------------------------------------- */

/* Returns a seek's target.  An end of the log that is still unknown is before or after all records. */
static int64_t target_of(const struct krc_reading_origin *origin)
{
    if (origin->offset >= 0)
        return origin->offset;
    return origin->start == KRC_LATEST ? INT64_MAX : origin->start;
}

/* Returns the offset below which the work since an origin is durable.  An offset from before a
 * truncation or a recreation says nothing about the work after it. */
static int64_t durable_end(const struct krc_reading_origin *origin,
                           const struct krc_history *stored)
{
    bool is_comparable = stored->stored_history >= origin->reset.history;
    return krc_origin_has_row(origin, stored) && is_comparable ? stored->stored_offset : 0;
}

/* Reverses the list of origins, and returns its new head. */
static struct krc_reading_origin *reverse(struct krc_reading_origin *list)
{
    struct krc_reading_origin *head = NULL;
    for (struct krc_reading_origin *next; list != NULL; list = next) {
        next = list->earlier;
        list->earlier = head;
        head = list;
    }
    return head;
}

static size_t count_seeks_to_undo(struct krc_reading_origin *newest,
                                  const struct krc_history *stored)
{
    int64_t unsaved = INT64_MAX; /* the lowest offset that is finished but not durable */
    size_t count = 0;
    for (const struct krc_reading_origin *o = newest; o != NULL; o = o->earlier)
        unsaved = krc_least(unsaved, krc_interval_first(o->finished.late, durable_end(o, stored)));
    struct krc_reading_origin *oldest = reverse(newest);
    for (const struct krc_reading_origin *o = oldest, *next; (next = o->earlier) != NULL;
         o = next) {
        int64_t end = durable_end(o, stored);
        unsaved = krc_least(unsaved, krc_interval_first(o->finished.in_order, end));
        unsaved = krc_least(unsaved, krc_interval_first(o->finished.ahead, end));
        count += count > 0 || unsaved < target_of(next);
    }
    reverse(oldest);
    return count;
}

bool krc_origin_undo_seeks(struct krc_reading_origin *origin, const struct krc_history *stored)
{
    krc_origin_settle(origin, stored);
    size_t count = count_seeks_to_undo(origin, stored);
    for (size_t i = 0; i < count && origin->earlier != NULL; i++)
        undo_last_seek(origin);
    return count > 0;
}

struct krc_interval krc_origin_passed(const struct krc_reading_origin *origin,
                                      const struct krc_history *stored)
{
    struct krc_interval passed = {0};
    for (const struct krc_reading_origin *o = origin->earlier; o != NULL; o = o->earlier)
        krc_interval_add(&passed, krc_interval_first(o->unfinished, durable_end(o, stored)),
                         krc_least(o->unfinished.to, target_of(origin)));
    return passed;
}
