/*
 * A read-only view of a storage that hides some files.  With this view, a dry run loads the
 * manifest that the archive will have once its damaged objects are moved aside.
 */
#include "backup/repair/filtered_storage.h"

#include "util/cleanup.h"

struct filtered_storage {
    struct krc_storage base;
    struct krc_storage_ops ops;
    struct krc_storage *behind;
    const struct krc_listing *hidden;
};

static void close_filtered(struct krc_storage *s)
{
    (void)s;
}

static int list_unhidden(struct krc_storage *storage, struct krc_listing *listing, krc_error *error)
{
    const struct filtered_storage *s = (struct filtered_storage *)storage;
    KRC_AUTO(krc_listing_free)
    struct krc_listing all = {listing->kind, listing->prefix, .after = listing->after};
    if (listing->enough > 0)
        all.enough = listing->enough + s->hidden->count;
    KRC_TRY(krc_storage_list(s->behind, &all, error));
    for (size_t i = 0; i < all.count; i++)
        if (krc_listing_find(s->hidden, all.entries[i].name) == NULL)
            KRC_TRY(krc_listing_add(listing, all.entries[i], error));
    return KRC_OK;
}

static int stat_unhidden(struct krc_storage *storage, const char *name, int64_t *bytes,
                         krc_error *error)
{
    const struct filtered_storage *s = (struct filtered_storage *)storage;
    return krc_listing_find(s->hidden, name) != NULL
               ? 0
               : s->behind->ops->stat(s->behind, name, bytes, error);
}

static int read_unhidden(struct krc_storage *storage, const char *name, int64_t at, size_t len,
                         struct krc_buffer *to, krc_error *error)
{
    const struct filtered_storage *s = (struct filtered_storage *)storage;
    return krc_listing_find(s->hidden, name) != NULL
               ? 0
               : s->behind->ops->read_at(s->behind, name, at, len, to, error);
}

int krc_filtered_storage_open(struct krc_storage **filtered, struct krc_storage *behind,
                              const struct krc_listing *hidden, krc_error *error)
{
    static const struct krc_storage_ops ops = {
        .close = close_filtered, list_unhidden, stat_unhidden, read_unhidden};
    KRC_TRY(
        krc_storage_new(filtered, sizeof(struct filtered_storage), &ops, behind->location, error));
    struct filtered_storage *s = (struct filtered_storage *)*filtered;
    s->ops = ops;
    s->ops.features = behind->ops->features;
    s->base.ops = &s->ops;
    s->base.pool = behind->pool;
    s->base.connections = behind->connections;
    s->behind = behind;
    s->hidden = hidden;
    return KRC_OK;
}
