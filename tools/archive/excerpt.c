/*
 * Makes a manifest of one log with more files looked up.  It copies the original's rows, and
 * continues the search for files in the copy.
 */
#include "archive/excerpt.h"

#include "archive/descent.h"
#include "archive/presence.h"
#include "base/vec.h"

static int borrow_history(struct krc_manifest *m, const struct krc_manifest_history *h,
                          krc_error *error)
{
    KRC_TRY(KRC_GROW(m->histories, m->history_count, error));
    m->histories[m->history_count] = *h;
    m->histories[m->history_count++].manifest = m;
    for (size_t i = 0; i < h->file_count; i++) {
        KRC_TRY(KRC_GROW(m->files, m->file_count, error));
        memcpy(&m->files[m->file_count++], &h->files[i], sizeof *m->files);
    }
    return KRC_OK;
}

static int look_up_more(struct krc_manifest *m, krc_error *error)
{
    KRC_TRY(krc_manifest_descend(m, NULL, error));
    KRC_TRY(krc_manifest_list_new_files(m, error));
    return krc_manifest_look_for_files(m, error);
}

int krc_excerpt_make(struct krc_manifest *m, const struct krc_manifest_history *last,
                     const struct krc_manifest_scope *scope, krc_error *error)
{
    const struct krc_manifest *all = last->manifest;
    const struct krc_manifest_history *first = krc_first_of_log(last);
    *m =
        (struct krc_manifest){all->storage,     all->origin,     all->path,           all->settings,
                              .is_whole = true, .scope = *scope, .listing.prefix = ""};
    for (const struct krc_manifest_history *h = first; h <= last; h++)
        KRC_TRY(borrow_history(m, h, error));
    int rc = look_up_more(m, error);
    if (rc < 0 && m->storage->ops->cancel != NULL) /* so that another call can ask again */
        m->storage->ops->cancel(m->storage, NULL);
    for (size_t i = 0; i < m->history_count; i++) /* the stand-ins have placed their losses */
        m->histories[i].unplaced = first[i].unplaced;
    for (size_t i = 0; i < m->file_count; i++)
        m->files[i].is_selected = true;
    return rc;
}

void krc_excerpt_free(struct krc_manifest *m)
{
    free(m->histories);
    free(m->files);
    krc_listing_free(&m->listing);
    krc_arena_free(&m->texts);
}
