/*
 * The one description of an archive: how it was written, the histories of its partitions, and its
 * files.  It is the same for all places, formats and releases.  archive/load.h loads it.
 */
#ifndef KRC_ARCHIVE_MANIFEST_H
#define KRC_ARCHIVE_MANIFEST_H

#include <stdatomic.h>

#include "archive/anchors.h"
#include "archive/commit.h"
#include "archive/expiry.h"
#include "store_tables/compacted.h"
#include "store_tables/losses.h"
#include "util/cleanup.h"

#define KRC_STORE_NAME "krc.db"

struct krc_offset_range {
    int64_t from, to;
};

struct krc_manifest_history;

/*
 * Which files a reader needs.  A journal's other files are looked up only if they share a commit
 * with a needed file.
 */
struct krc_manifest_scope {
    struct krc_offset_range offsets;
    int64_t from_ms, until_ms; /* as in -o @TIME and --until @TIME */
    /* Chooses the partitions whose files are needed.  NULL selects all partitions. */
    bool (*selects)(const void *selection, const char *topic, int32_t partition);
    const void *selection;
    /* Also look up the expired files that the manifest still lists. */
    bool has_expired;
    /* Look up only about this many files from the start of each history, or all files if it is
     * 0. */
    int64_t enough;
    /*
     * Also look up each history's last files, and all files of a journal that is short or has no
     * summaries.
     */
    bool has_outline;
    /*
     * Returns the end offset for one history; if NULL, `offsets` applies to all histories.  Like
     * `selects`, it is valid only while the manifest is loaded.
     */
    int64_t (*until_in)(const void *bounds, const struct krc_manifest_history *history);
    const void *bounds;
    /* Returns the start offset for one history.  It is called only for histories with files to look
     * up. */
    int64_t (*from_in)(void *starts, const struct krc_manifest_history *history);
    void *starts;
    bool
        /* With journals, a topic without selected partitions may be omitted entirely. */
        omits_topics;
    bool defers_damage; /* a damaged commit fails only the readers of its partition */
};

#define KRC_ALL_FILES ((struct krc_manifest_scope){{0, INT64_MAX}, .until_ms = INT64_MAX})
#define KRC_NO_FILES ((struct krc_manifest_scope){.until_ms = 0})

enum krc_file_state {
    /* The file exists, and may be longer than its committed size. */
    KRC_ARCHIVED_PRESENT,
    /* The file is committed, and this run or the next will give it its final name. */
    KRC_ARCHIVED_STAGED,
    /* The file was moved or deleted. */
    KRC_ARCHIVED_MISSING,
    /* The file has fewer bytes than were committed. */
    KRC_ARCHIVED_SHORT,

    /* The next two states mark a *stand-in*: a placeholder row for all files of some consecutive
     * commits.  The row has the name of the last of these commits. */
    /* The row stands for files that were not looked up, because the reader does not need them. */
    KRC_ARCHIVED_SKIPPED,
    /* The row stands for files whose commit objects are gone. */
    KRC_ARCHIVED_UNLISTED,
};

struct krc_manifest_file {
    struct krc_stored_file row;
    struct krc_manifest *manifest;
    /* The commits, offsets and times that the row covers.  The commit number is 0 if the manifest
     * comes from a SQLite store. */
    struct krc_file_span span;
    enum krc_file_state state;
    /* The file's full path or URL, for messages. */
    const char *path;

    /* The storage that has the file's bytes, which may differ from the manifest's storage. */
    struct krc_storage *storage; /* NULL: nowhere */
    const char *name;
    int64_t size;

    bool is_doomed; /* a prune has chosen to delete the file */
    /* The paths that the user gave include this file (archive/archives.h). */
    bool is_selected;
    /* How many checksummed sections at the start of the file have been verified
     * (archive/reading/checked.h). */
    atomic_int proven_stretches;
};

/* Why an existing file is not read. */
enum krc_left_out { KRC_LEFT_EXPIRED, KRC_LEFT_ASIDE, KRC_LEFT_UNKNOWN, KRC_LEFT_REASONS };

struct krc_manifest_history {
    const struct krc_manifest *manifest;
    const char *topic;
    int32_t partition, number;
    enum krc_history_cause cause;
    bool is_newest;
    /* The topic's cleanup.policy, as a broker has reported it to the replay. */
    enum krc_stored_policy policy;
    bool is_named; /* a given path names one of the history's files, or its directory of segments */
    struct krc_uuid topic_id;
    /* What became of the history's offsets.  For a group member, the account covers only the last
     * range that the member has read. */
    struct krc_account account;
    /* The leader epoch at the last offset of `account`, or -1 if it is unknown. */
    int32_t leader_epoch;
    bool has_anchor;
    struct krc_anchor anchor; /* the last batch that a backup has seen of the log */

    /* The offset ranges that the replay has read, in ascending order.  They exclude lost offsets,
     * and offsets that other members of the group have read. */
    struct krc_offset_range *read;
    size_t read_count;
    /* Lost or skipped offsets within `read`; earlier releases only counted them. */
    int64_t unplaced;

    struct krc_manifest_file *files;
    size_t file_count;
    struct krc_expired expired;
    struct krc_journal_origin journal;
    int64_t published_commit; /* the journal's newest commit whose files are all published */
    /* Describes the damage that `defers_damage` has put off; NULL: the history is readable. */
    const char *unreadable;
    /* The name of a file that exists although the manifest lacks its commit, or NULL. */
    const char *stray;
    /* The manifest lists none of the history's files, so their directory is read as a log
     * directory. */
    bool is_read_as_log;
    struct {
        const char *first;
        size_t count;
    } left_out[KRC_LEFT_REASONS];
};

struct krc_archive_settings {
    const char *format;     /* as in --format */
    const char *cluster_id; /* "": unknown */
    bool has_segments, has_lines;
    bool is_base64, is_decoded, is_filtered, has_levels, has_column_list, has_dropped_fields;
    /* The records were read with isolation.level=read_committed. */
    bool is_committed;
    bool is_shared; /* the members of a group write to the archive together */
    bool is_compressed;
    /* krc_run_backup has created the archive. */
    bool is_backup;
};

struct krc_manifest {
    struct krc_storage *storage;
    enum {
        KRC_FROM_STORE,
        /* The files were found by their names, because the store has no list of files
         * (archive/unlisted.h). */
        KRC_FROM_NAMES,
        KRC_FROM_JOURNAL,
    } origin;
    const char *path; /* the store or the journal that the manifest was loaded from */
    struct krc_archive_settings settings;
    /* Sorted by topic, partition and history number. */
    struct krc_manifest_history *histories;
    /* Sorted by history and first offset. */
    struct krc_manifest_file *files;
    size_t history_count, file_count;
    /* The manifest comes from the directory's own krc.db, and no file contradicts this store. */
    bool is_own_store;
    bool is_whole; /* a given path names the whole archive */
    /* Which files were looked up.  The scope's `selection` is valid only while the manifest is
     * being loaded. */
    struct krc_manifest_scope scope;
    /* The sequence number of the expiry record, which lists the pruned files (archive/expiry.h). */
    int64_t expiry;
    /*
     * Everything in the storage.  If files were skipped, it may have only the files in the scope
     * and the saved groups (archive/presence.h).
     */
    struct krc_listing listing;
    struct krc_arena texts;
};

void krc_manifest_close(struct krc_manifest *manifest); /* NULL is fine */
KRC_DEFINE_AUTO_PTR(krc_manifest_close, struct krc_manifest *)

/* Whether the archive has the original records, at this isolation level.  KRC_E_UNSUPPORTED says why
 * not. */
int krc_manifest_check_readable(const struct krc_manifest *manifest, bool reads_committed,
                                krc_error *error) KRC_MUST_USE;

KRC_MUST_USE static inline int
krc_history_check_readable(const struct krc_manifest_history *history, krc_error *error)
{
    return history->unreadable != NULL ? krc_fail(error, KRC_E_CORRUPT, "%s", history->unreadable)
                                       : KRC_OK;
}

/* Builds the path of `name` in the manifest's memory.  Without a storage, `name` is the path. */
int krc_manifest_path(struct krc_manifest *manifest, const struct krc_storage *storage,
                      const char *name, const char **path, krc_error *error) KRC_MUST_USE;

/* Says that a file's bytes are in this entry of a storage's listing. */
int krc_manifest_place_file(struct krc_manifest_file *file, struct krc_storage *storage,
                            const struct krc_entry *entry, krc_error *error) KRC_MUST_USE;

static inline bool krc_is_stand_in(const struct krc_manifest_file *file)
{
    return file->state >= KRC_ARCHIVED_SKIPPED;
}

/* Returns a partition's history with this number (INT32_MAX: the newest), or NULL. */
struct krc_manifest_history *krc_manifest_find(const struct krc_manifest *manifest,
                                               const char *topic, int32_t partition,
                                               int32_t number);

/* Counts the histories that sort before the given history or are equal to it. */
size_t krc_manifest_count_up_to(const struct krc_manifest *manifest, const char *topic,
                                int32_t partition, int32_t number);

/* A truncation begins a new history, but the log keeps its earlier offsets.  These two return the first
 * and the last history of the same log. */
const struct krc_manifest_history *krc_first_of_log(const struct krc_manifest_history *history);
const struct krc_manifest_history *krc_last_of_log(const struct krc_manifest_history *history);

/* The lowest offset to which the log was truncated between two of its histories; else KRC_NO_END. */
int64_t krc_history_kept_until(const struct krc_manifest_history *history,
                               const struct krc_manifest_history *later);

/* The offsets that a history's file stands for. */
struct krc_offset_range krc_range_of_file(const struct krc_manifest_history *history, size_t index);

/* Whether a file has expired; for a stand-in, whether all its files have expired. */
bool krc_file_has_expired(const struct krc_manifest_history *history,
                          const struct krc_manifest_file *file);

/* Returns how many of the file's committed bytes exist. */
static inline int64_t krc_readable_bytes(const struct krc_manifest_file *file)
{
    return file->size < file->row.bytes ? file->size : file->row.bytes;
}

/* Returns a phrase that says why some of the file's committed bytes are missing, or NULL if no
 * bytes are missing. */
const char *krc_file_lack(const struct krc_manifest_file *file);

/* The message about a file whose commit the manifest lacks.  It takes the manifest's path and the
 * file's name. */
#define KRC_STRAY_FORMAT                                                                        \
    "%.150s lacks the commit of %.150s, which is left out: if you copied the archive during a " \
    "replay, copy it again; otherwise put back the deleted metadata"

#endif
