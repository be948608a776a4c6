/*
 * Reads the settings with which an archive was created, so that a backup can continue it in the
 * same way.
 */
#ifndef KRC_BACKUP_RUN_LAYOUT_H
#define KRC_BACKUP_RUN_LAYOUT_H

#include "archive/storage.h"

struct krc_archive_layout {
    bool exists; /* if false, the other fields are zero */
    bool is_compressed;
    int64_t rotate_bytes, rotate_ms;
    char group[256];     /* the group under which the archive keeps its offsets */
    char cluster_id[64]; /* "": unknown */
};

/* Reads the layout.  KRC_E_MISMATCH: the archive's format is not segments. */
int krc_archive_layout_read(struct krc_archive_layout *layout, struct krc_storage *storage,
                            const krc_config *config, krc_error *error) KRC_MUST_USE;

/* Reads the layout from a store that has the settings.  `layout` must be zeroed. */
struct krc_store;
int krc_archive_layout_of(struct krc_archive_layout *layout, struct krc_store *store,
                          const char *location, krc_error *error) KRC_MUST_USE;

/*
 * Opens a store that has the archive's settings.  `store_file`: NULL or "" if the archive has its
 * own.  Returns 0 if there are no settings.  Close the store after an error, too.
 */
int krc_archive_open_settings(struct krc_store **store, struct krc_storage *storage,
                              const char *store_file, const krc_config *config,
                              krc_error *error) KRC_MUST_USE;

#endif
