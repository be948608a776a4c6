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
    struct krc_pool *pool; /* the storage's, if it has one */
    const struct krc_naming *naming;
    int64_t missing_files;      /* s3.missing.files */
    bool yields;                /* a journal that was owned is not taken back from another owner */
    struct krc_strbuf settings; /* as members of a JSON object */
    bool fences_late; /* fence other owners only with the first real commit, if that is safe */
    int version;      /* of the settings, and of new commits */
    const struct krc_listing *overview; /* all objects before the first claim; NULL: unknown */
};

/* A writer's commits up to one of them, for metrics. */
struct krc_commit_tally {
    int64_t commits, bytes;
    int64_t read_ms; /* the commits include all records that had arrived by this time; 0: unknown */
};

/* The writer's position at a commit, which krc_journal_confirmed returns once it is published. */
struct krc_journal_mark {
    int64_t offset; /* -1: none */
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
    struct krc_strbuf row; /* as krc_commit_begin_file writes it */
    struct krc_uploaded_file *next;
    char name[];
};

/* What a commit adds.  Several changes are merged if the bucket is slower than the writer. */
struct krc_journal_change {
    struct krc_uploaded_file *first, *last;
    size_t count;
    struct krc_strbuf state; /* empty: there is no change */
    struct krc_journal_mark mark;
};

struct krc_journal {
    const struct krc_journal_site *site;
    bool is_claimed;
    struct krc_journal_change next; /* the writer's, until krc_journal_commit */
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
        KRC_JOURNAL_UNFENCED,  /* nobody else knows of this owner */
        KRC_JOURNAL_OWNED,
    } hold;
    struct krc_missing_files missing; /* if the claim finds any, the next commit amends `newest` */
    struct krc_strbuf leftovers; /* uploads from before the claim: name and id, each with a NUL */
    /* Consecutive publications that have failed because of missing files. */
    int failed_publications;
    bool is_repairable; /* the failure was a missing file or a late fence: claim again */

    pthread_mutex_t mutex; /* guards the fields below */
    bool is_appending;     /* the errand will look at `waiting` again, unless it fails */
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
int krc_journal_is_idle(struct krc_journal *journal, krc_error *error) KRC_MUST_USE; /* 1 or 0 */

/* Whether the journal has failed in a way that the next claim is likely to cure. */
bool krc_journal_is_repairable(struct krc_journal *journal);

/* Sets `mark` to that of the last commit that was published since the claim, if there is one. */
void krc_journal_confirmed(struct krc_journal *journal, struct krc_journal_mark *mark);

#endif
