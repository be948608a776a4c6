/*
 * Finds and opens the archives among some paths.  A path may be an archive, a file or directory
 * inside a local one, or a place to which finished files of the other archives were moved.
 */
#ifndef KRC_ARCHIVE_ARCHIVES_H
#define KRC_ARCHIVE_ARCHIVES_H

#include "archive/load.h"

struct krc_archives {
    const krc_config *config;
    struct krc_manifest_scope scope;
    struct krc_manifest **manifests;
    const char **others; /* the local paths that are not read through a manifest */
    size_t count, other_count;

    struct krc_storage **annexes; /* the places to which archived files were moved */
    /* The archives' files, sorted by base name. */
    struct krc_manifest_file **by_name;
    size_t annex_count, file_count;
};

/*
 * Opens the archives; after an error, `*archives` is NULL.  `config` must outlive the result, and
 * `others` points to the strings of `paths`.  The scope applies only if there is a single path,
 * because a second path may hold any file that was moved.
 */
int krc_archives_open(struct krc_archives **archives, const char *const *paths, size_t count,
                      const krc_config *config, const struct krc_manifest_scope *scope,
                      krc_error *error) KRC_MUST_USE;
void krc_archives_close(struct krc_archives *archives); /* NULL is fine */
KRC_DEFINE_AUTO_PTR(krc_archives_close, struct krc_archives *)

/* Adds to `others` the local segment directories of partitions that a store does not know. */
int krc_archives_adopt_partitions(struct krc_archives *archives, krc_error *error) KRC_MUST_USE;

/*
 * Explains in `error` that a path in `others` is an archive without its manifest, if that is so.
 * Call it when no logs were found in those paths.
 */
void krc_archives_explain_others(const struct krc_archives *archives, krc_error *error);

/* Returns the archived file of which an entry in `others` seems to be a copy, or NULL. */
struct krc_manifest_file *krc_archives_identify(const struct krc_archives *archives,
                                                const struct krc_entry *entry);

/* Whether a file in one of the other paths is named like JSON, but not like a replay's own files. */
bool krc_may_be_dump(const char *name);

#endif
