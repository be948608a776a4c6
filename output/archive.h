/*
 * Looks at the files of a replay, which may be running.  It takes no lock, and changes nothing.
 */
#ifndef KRC_OUTPUT_ARCHIVE_H
#define KRC_OUTPUT_ARCHIVE_H

#include "base/arena.h"
#include "archive/s3/client.h"
#include "store/files.h"

struct krc_archived_file {
    struct krc_stored_file row;
    const char *path; /* the directory, as it was given, and the name */
    enum {
        KRC_ARCHIVED_PRESENT, /* one that is not finished may have more than its committed bytes */
        KRC_ARCHIVED_STAGED,  /* committed; this run or the next will give it its name */
        KRC_ARCHIVED_MISSING, /* it was moved or deleted */
        KRC_ARCHIVED_SHORT,   /* it has fewer bytes than were committed */
    } state;
};

struct krc_archive {
    struct krc_storage *bucket; /* NULL: a local directory */
    const char *directory;
    /* if that is only a part of a replay: the replay's directory, and its name there; else NULL */
    const char *above, *inside;
    struct krc_store *store;         /* read-only; output/settings.c lists its settings */
    struct krc_archived_file *files; /* by topic, partition, history and first offset */
    size_t count;
    bool is_listed; /* else see archive/unlisted.h */
    struct krc_arena texts;
};

/* `store`: NULL or "" for the directory's krc.db.  KRC_E_NOT_FOUND: there is no replay to files.
 * krc_archive_close follows also after a failure. */
int krc_archive_open(struct krc_archive *archive, const char *directory, const char *store,
                     krc_error *error) KRC_MUST_USE;

/* The same for s3://BUCKET/PREFIX.  `config` outlives the archive. */
int krc_archive_open_bucket(struct krc_archive *archive, const char *url, const krc_config *config,
                            krc_error *error) KRC_MUST_USE;

/* The replay that has written `path`: its directory, or a file or directory in that.  Only
 * the files at or below `path` are listed.  KRC_E_NOT_FOUND: there is none. */
int krc_archive_find(struct krc_archive *archive, const char *path, krc_error *error) KRC_MUST_USE;

/* The committed files below a log directory, or a partition's; none if no replay wrote it. */
int krc_archive_of_log(struct krc_archive *archive, const char *path,
                       krc_error *error) KRC_MUST_USE;
void krc_archive_close(struct krc_archive *archive);

/* What has happened to a file whose committed bytes are not all there; else NULL. */
const char *krc_archived_loss(const struct krc_archived_file *file);

#endif
