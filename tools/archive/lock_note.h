/*
 * The *lock note* is the lines that a replay leaves in its lock file, as a check on the directory's
 * store.  The note is written after each commit, so a store that lacks the noted commit is
 * outdated, or belongs to another archive.
 */
#ifndef KRC_ARCHIVE_LOCK_NOTE_H
#define KRC_ARCHIVE_LOCK_NOTE_H

#include <limits.h>

#include "archive/file_names.h"

#define KRC_LOCK_NAME "krc.lock"

struct krc_lock_note {
    enum {
        KRC_LOCK_NOTE_NO_LOCK,
        /* The lock file has no note: it is from an earlier release, or damaged. */
        KRC_LOCK_NOTE_SILENT,
        /* The replay is running or was killed, so files may have uncommitted bytes. */
        KRC_LOCK_NOTE_RUNNING,
        KRC_LOCK_NOTE_ENDED, /* all that was written is committed */
    } state;
    /* The file that was last extended by a commit.  Its topic is "" if there is no such file. */
    struct krc_file_id newest;
    int64_t length; /* the committed length of `newest` */
    /* The paths of the store and of the directory, if the store is kept elsewhere; else "". */
    char store[PATH_MAX], directory[PATH_MAX];
};

int krc_lock_note_read(struct krc_lock_note *lock_note, struct krc_storage *storage,
                       krc_error *error) KRC_MUST_USE;
int krc_lock_note_read_in(struct krc_lock_note *lock_note, const char *directory,
                          krc_error *error) KRC_MUST_USE;

/* Returns when a replay last wrote the lock file, or the current time if there is no such file. */
int64_t krc_last_run_ms(const struct krc_storage *storage);

/* Prints the note, as the lines that follow the lock file's first line. */
void krc_lock_note_print(const struct krc_lock_note *lock_note, struct krc_strbuf *text);

/* Returns 1 if the lock file records a commit that the store lacks, and otherwise 0.  Read the lock
 * file before the store. */
int krc_lock_note_is_ahead(const struct krc_lock_note *lock_note, struct krc_store *store,
                           krc_error *error) KRC_MUST_USE;

/*
 * Checks whether a write-ahead log from an earlier copy hides the contents of the store's main
 * file.  If so, returns 1 and opens the main file alone, and closing `store` leaves both files as
 * they are.
 */
int krc_lock_note_bypass_log(const struct krc_lock_note *lock_note, struct krc_store *store,
                             struct krc_store **main_file, krc_error *error) KRC_MUST_USE;

/* Returns whether the store that the lock file names exists, and describes this directory.  If the
 * directory is a copy, the store may have advanced since. */
bool krc_lock_note_has_store(const struct krc_lock_note *lock_note, const char *directory);

#endif
