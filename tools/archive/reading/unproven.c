/*
 * Finds the archived partitions whose completeness a reader cannot prove.
 *
 * The lock of an earlier release does not say where the store was, so gaps between its segments still
 * count as lost.  So do those of a partition that another archive's krc.db does not know.
 */
#include "archive/reading/unproven.h"

#include "archive/manifest.h"
#include "archive/lock_note.h"
#include "base/files.h"

int krc_find_unproven_places(struct krc_log_places *places, krc_error *error)
{
    struct krc_lock_note lock_note;
    for (size_t i = 0; i < places->count; i++) {
        struct krc_log_place *place = &places->list[i];
        if (!place->lacks_manifest)
            continue;
        int has_store = krc_has_file(place->log_dir, KRC_STORE_NAME, error);
        KRC_TRY(has_store);
        KRC_TRY(krc_lock_note_read_in(&lock_note, place->log_dir, error));
        place->lacks_manifest = *lock_note.store == '\0';
        place->is_unproven =
            has_store || !place->lacks_manifest || lock_note.state == KRC_LOCK_NOTE_SILENT;
    }
    return KRC_OK;
}
