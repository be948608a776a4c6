/* Stores column layouts in an archive with journals, as store_tables/layouts.h does in a store. */
#ifndef KRC_OUTPUT_JOURNAL_LAYOUTS_H
#define KRC_OUTPUT_JOURNAL_LAYOUTS_H

#include "archive/storage.h"
#include "store_tables/layouts.h"

int krc_journals_load_layout(struct krc_storage *storage, const char *topic,
                             struct krc_stored_layout *layout, krc_error *error) KRC_MUST_USE;

/*
 * Stores a layout.  Returns as krc_storage_ops.put does: of several replays, one creates each
 * version.
 */
int krc_journals_put_layout(struct krc_storage *storage, const char *topic, int64_t version,
                            const char *text, krc_error *error) KRC_MUST_USE;

/*
 * Passes the layouts of a topic's files to `each`.  The text is NULL if its object is gone or
 * damaged.  `*states` is NULL at first, and keeps the newest commits for further topics; the caller
 * closes it.
 */
int krc_journals_each_file_layout(struct krc_storage *storage, struct krc_store **states,
                                  const char *topic, krc_file_layout_fn *each, void *arg,
                                  krc_error *error) KRC_MUST_USE;

#endif
