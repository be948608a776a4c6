/*
 * A run removes only points that it has added itself.
 */
#include "admin/points/shelf.h"

#include "base/bytes.h"

/* No later point has the name of one that a crash has left half written. */
static int remove_staged_points(struct krc_storage *storage, const struct krc_listing *l,
                                krc_error *error)
{
    for (size_t i = 0; i < l->count; i++)
        if (krc_is_staged_name(l->entries[i].name))
            KRC_TRY(storage->ops->remove(storage, l->entries[i].name, error));
    return KRC_OK;
}

static int find_last_point(struct krc_point_shelf *s, struct krc_storage *storage, krc_error *error)
{
    struct krc_listing listing = {KRC_LIST_FILES, .prefix = KRC_POINTS};
    struct krc_saved_point last = {0};
    const char *name = NULL;
    int64_t id, time_ms;
    int rc = krc_storage_list(storage, &listing, error);
    if (rc >= 0)
        rc = remove_staged_points(storage, &listing, error);
    for (size_t i = 0; rc >= 0 && i < listing.count; i++)
        if (krc_point_parse_name(listing.entries[i].name, &id, &time_ms)) {
            name = listing.entries[i].name;
            s->last_id = id;
            s->last_name = krc_point_name(id, time_ms);
        }
    if (name != NULL && (rc = krc_point_load(&last, storage, name, error)) == 1 &&
        (rc = krc_point_print(&last, &s->last_text, error)) < 0)
        krc_shelf_free(s);
    krc_saved_point_free(&last);
    krc_listing_free(&listing);
    s->has_listed = rc >= 0 || rc == KRC_E_CORRUPT; /* a new point is the cure for a damaged one */
    return s->has_listed ? KRC_OK : rc;
}

/* A failure to remove one only costs space. */
static void thin_out(struct krc_point_shelf *s, struct krc_storage *storage,
                     struct krc_shelved_point added)
{
    struct krc_shelved_point *slot = &s->recent[added.id % KRC_RECENT_POINTS], old = *slot;
    krc_error ignored;
    *slot = added;
    if (old.id == 0)
        return;
    if (llabs(old.time_ms - s->kept.time_ms) >= KRC_KEPT_POINT_MS ||
        (old.is_proven && !s->kept.is_proven))
        s->kept = old;
    else
        (void)storage->ops->remove(storage, krc_point_name(old.id, old.time_ms).text, &ignored);
}

/* The id is spent even after an error: the file may have arrived. */
static int put_point(struct krc_point_shelf *s, struct krc_storage *storage,
                     const struct krc_saved_point *point, const char *text, krc_error *error)
{
    if (s->last_text != NULL && strcmp(strchr(s->last_text, '\n'), strchr(text, '\n')) == 0)
        return 0;
    s->last_id = point->id;
    KRC_TRY(storage->ops->put(storage, krc_point_name(point->id, point->time_ms).text,
                              krc_bytes_of(text), KRC_REPLACE, error));
    s->last_name = krc_point_name(point->id, point->time_ms);
    thin_out(s, storage,
             (struct krc_shelved_point){point->id, point->time_ms, point->reason[0] == '\0'});
    return 1;
}

static int mark_newest_point(struct krc_point_shelf *s, struct krc_storage *storage,
                             krc_error *error)
{
    if (strcmp(s->marked.text, s->last_name.text) != 0)
        KRC_TRY(storage->ops->put(storage, KRC_NEWEST_POINT, krc_bytes_of(s->last_name.text),
                                  KRC_REPLACE, error));
    s->marked = s->last_name;
    return KRC_OK;
}

int krc_shelf_add(struct krc_point_shelf *s, struct krc_storage *storage,
                  struct krc_saved_point *point, krc_error *error)
{
    char *text;
    if (!s->has_listed)
        KRC_TRY(find_last_point(s, storage, error));
    point->id = s->last_id + 1;
    int rc = krc_point_print(point, &text, error);
    if (rc >= 0)
        rc = put_point(s, storage, point, text, error);
    krc_shelf_free(s);
    if (rc >= 0)
        s->last_text = text;
    else
        free(text);
    if (rc >= 0)
        KRC_TRY(mark_newest_point(s, storage, error));
    return rc;
}

void krc_shelf_free(struct krc_point_shelf *s)
{
    free(s->last_text);
    s->last_text = NULL;
}
