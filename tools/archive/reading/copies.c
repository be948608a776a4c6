/* Finds the earlier full copies of an archived partition. */
#include "archive/reading/copies.h"

static bool is_whole_copy(const struct krc_manifest_history *h)
{
    return h->expired.count == 0 && h->unreadable == NULL;
}

int krc_copies_find(struct krc_copies *c, const struct krc_archived_partition *newest,
                    krc_error *error)
{
    const struct krc_manifest_history *h = newest->history;
    *c = (struct krc_copies){.newest = newest};
    if (!newest->is_default_history)
        return KRC_OK;
    while (krc_beginning_of(h) == KRC_BEGAN_AS_FULL_COPY && is_whole_copy(h - 1))
        h--;
    if (krc_beginning_of(h) == KRC_BEGAN_AS_FULL_COPY)
        c->expired_to = h[-1].account.to;
    size_t count = (size_t)(newest->history - h);
    if (count > 0 && (c->earlier = calloc(count, sizeof *c->earlier)) == NULL)
        return krc_fail_nomem(error, count * sizeof *c->earlier);
    for (size_t i = 0; i < count; i++) {
        struct krc_archived_partition *p = &c->earlier[c->count++];
        p->config = newest->config;
        p->prefetch = newest->prefetch;
        KRC_TRY(krc_archived_add(p, h + i, error));
        KRC_TRY(krc_archived_finish(p, error));
    }
    return KRC_OK;
}

void krc_copies_free(struct krc_copies *c)
{
    for (size_t i = 0; i < c->count; i++)
        krc_archived_free(&c->earlier[i]);
    free(c->earlier);
}

const struct krc_archived_partition *krc_copy_at(const struct krc_copies *c, size_t first,
                                                 int64_t offset)
{
    for (size_t i = first; i < c->count; i++)
        if (offset < c->earlier[i].end)
            return &c->earlier[i];
    return c->newest;
}
