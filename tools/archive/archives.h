/*
 * The archives among some paths.  A path may be an archive, a file or directory inside a local one, or
 * a place to which finished files of the others were moved.
 */
#ifndef KRC_ARCHIVE_ARCHIVES_H
#define KRC_ARCHIVE_ARCHIVES_H

#include "archive/load.h"

struct krc_archives {
    const krc_config *config;
    struct krc_manifest_scope scope;
    struct krc_manifest **manifests;
    const char **others; /* the local paths that have something else */
    size_t count, other_count;

    struct krc_storage **annexes;       /* the places of moved files */
    struct krc_manifest_file **by_name; /* sorted by the last part of their names */
    size_t annex_count, file_count;
};

/* `config` outlives it, and `others` point to the paths.  After an error it is NULL.
 * The scope counts only for a single path: another one may have any file that was moved. */
int krc_archives_open(struct krc_archives **archives, const char *const *paths, size_t count,
                      const krc_config *config, const struct krc_manifest_scope *scope,
                      krc_error *error) KRC_MUST_USE;
void krc_archives_close(struct krc_archives *archives); /* NULL is fine */

/* Adds the local directories of segments whose partitions a store does not know to the other paths. */
int krc_archives_adopt_partitions(struct krc_archives *archives, krc_error *error) KRC_MUST_USE;

/* After no logs were found in the other paths: says so if one is an archive without its manifest. */
void krc_archives_explain_others(const struct krc_archives *archives, krc_error *error);

/* The file of which an entry in one of the other paths seems to be a copy; NULL: none. */
struct krc_manifest_file *krc_archives_identify(const struct krc_archives *archives,
                                                const struct krc_entry *entry);

/* Whether a file in one of the other paths is named like JSON, but not like a replay's own files. */
bool krc_may_be_dump(const char *name);

#endif
