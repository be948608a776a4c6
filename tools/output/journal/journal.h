/*
 * A partition's *journal* is the series of its commit objects.  This is its owner's side: it takes the
 * journal over, and appends commits, both in the background.  One thread at a time calls these.
 */
#ifndef KRC_OUTPUT_JOURNAL_JOURNAL_H
#define KRC_OUTPUT_JOURNAL_JOURNAL_H

#include <pthread.h>

#include "archive/pool.h"
#include "output/journal/missing.h"

/* What the journals of an archive share. */
struct krc_journal_site {
    struct krc_storage *storage;
    /* The threads for background work: the storage's own pool, if it has a pool. */
    struct krc_pool *pool;
    const struct krc_naming *naming;
    /* The value of the property s3.missing.files. */
    int64_t missing_files;
    /* Do not take a journal back after another writer has taken it over. */
    bool yields;
    /* The archive's settings, as the members of a JSON object. */
    struct krc_strbuf settings;
    bool fences_late; /* fence other owners only with the first real commit, if that is safe */
    /* The format version of the settings and of new commits. */
    int version;
    /* A listing of all objects from before the first journal was taken over, or NULL. */
    const struct krc_listing *overview;
};

/* A writer's running totals as of one commit, for metrics. */
struct krc_commit_tally {
    int64_t commits, bytes;
    int64_t read_ms; /* the commits include all records that had arrived by this time; 0: unknown */
};

/* The writer's position at a commit, which krc_journal_confirmed returns once it is published. */
struct krc_journal_mark {
    /* The committed offset, or -1 if nothing is committed. */
    int64_t offset;
    int32_t epoch;
    struct krc_uuid topic_id;
    struct krc_account account;
    int64_t filtered;
    struct krc_commit_tally tally;
};

struct krc_uploaded_file {
    /* The `state` of the staged krc_file; the whole struct is too large to keep for each upload. */
    void *state;
    struct krc_stored_file key;
    /* The file's manifest row as JSON, as krc_commit_begin_file writes it. */
    struct krc_strbuf row;
    struct krc_uploaded_file *next;
    char name[];
};

/* What a commit adds.  Several changes are merged if the bucket is slower than the writer. */
struct krc_journal_change {
    struct krc_uploaded_file *first, *last;
    size_t count;
    /* The partition's new state as JSON, or empty if there is nothing to commit. */
    struct krc_strbuf state;
    struct krc_journal_mark mark;
};

struct krc_journal {
    const struct krc_journal_site *site;
    bool is_claimed;
    /* The next commit, which the writer builds until it calls krc_journal_commit. */
    struct krc_journal_change next;
    /* The missing file that is being written again; NULL: none. */
    struct krc_missing_file *rewritten;
    struct krc_errand errand;

    /* Owned by the background task (`errand`) while that runs: */
    struct krc_commit_object newest;
    struct {
        /* The owner ids used so far; each attempt to take the journal over uses the next id. */
        uint64_t first, count;
        bool has_owned;
    } owners;
    enum {
        KRC_JOURNAL_UNCHECKED, /* read, but not checked for uncommitted files */
        /* This writer has not fenced other writers yet, so they do not know about it. */
        KRC_JOURNAL_UNFENCED,
        KRC_JOURNAL_OWNED,
    } hold;
    /* The files that were found missing when the journal was taken over.  If there are any, the
     * next commit amends `newest`. */
    struct krc_missing_files missing;
    struct krc_strbuf leftovers; /* uploads from before the claim: name and id, each with a NUL */
    /* Consecutive publications that have failed because of missing files. */
    int failed_publications;
    /* The failure was caused by a missing file or by deferred fencing, so taking the journal over
     * again may fix it. */
    bool is_repairable;

    pthread_mutex_t mutex; /* guards the fields below */
    /* The background task is running, and will pick up `waiting` unless it fails. */
    bool is_appending;
    struct krc_journal_change waiting;
    struct krc_journal_mark confirmed;
};

/* Creates a journal.  NULL: out of memory. */
struct krc_journal *krc_journal_new(const struct krc_journal_site *site, const char *topic,
                                    int32_t partition);
void krc_journal_free(struct krc_journal *journal);

/* Begins to take the journal over.  `seems_empty` saves a request if it is right. */
void krc_journal_claim(struct krc_journal *journal, bool seems_empty);

/*
 * Waits for the background task, and drops what is not committed.  The journal can be claimed
 * again.
 */
void krc_journal_release(struct krc_journal *journal);

/* Adds a staged file to `next`, and takes its `state` unless this fails. */
int krc_journal_add(struct krc_journal *journal, struct krc_file *staged,
                    const struct krc_file_id *id, krc_error *error) KRC_MUST_USE;

/* Gives an added file its row of the manifest.  Each needs one before the commit. */
int krc_journal_describe(struct krc_uploaded_file *file, const struct krc_stored_file *row,
                         krc_error *error) KRC_MUST_USE;

/*
 * These three return the failure of the claim or of any earlier commit; no commit follows a
 * failure.  KRC_E_FENCED: the journal has another owner.
 */
int krc_journal_commit(struct krc_journal *journal, krc_error *error) KRC_MUST_USE;
int krc_journal_wait(struct krc_journal *journal, krc_error *error) KRC_MUST_USE;
/* Returns 1 if no background work is in progress, and otherwise 0. */
int krc_journal_is_idle(struct krc_journal *journal, krc_error *error) KRC_MUST_USE;

/* Whether the journal has failed in a way that the next claim is likely to cure. */
bool krc_journal_is_repairable(struct krc_journal *journal);

/* Sets `mark` to that of the last commit that was published since the claim, if there is one. */
void krc_journal_confirmed(struct krc_journal *journal, struct krc_journal_mark *mark);

#endif
