/*
 * The offset store: a SQLite file with committed offsets of groups (with leader epoch, topic id,
 * metadata and commit time), histories with their accounts, resets, and the positions of
 * exactly-once sinks.
 *
 * All writes happen between krc_store_begin and krc_store_commit, in one transaction.  It is on
 * disk (WAL, synchronous=FULL) when krc_store_commit returns.  Several processes can use a file.  A
 * file that is damaged, from another program or from a newer krc is refused and not changed.
 * Opening an older store for writing upgrades it, in one transaction.
 */
#ifndef KRC_STORE_STORE_H
#define KRC_STORE_STORE_H

#include "base/interrupt.h"

struct krc_store;

enum krc_store_mode {
    KRC_STORE_CREATE, /* read and write; create the store if necessary */
    /* Like KRC_STORE_CREATE, but with large pages, for a replay that writes records into the
     * store. */
    KRC_STORE_CREATE_FOR_RECORDS,
    KRC_STORE_EXISTING,  /* read and write; KRC_E_NOT_FOUND if the store is missing */
    KRC_STORE_READ_ONLY, /* KRC_E_NOT_FOUND if the store is missing */
};

/*
 * Opens a store, and checks the small tables (offsets, accounts, sinks, settings).  KRC_E_STORE:
 * damaged, incomplete, from another program or a newer krc, or on a network file system and not
 * read-only.  KRC_E_IO: no permission to read or write.
 */
int krc_store_open(struct krc_store **store, const char *path, enum krc_store_mode mode,
                   krc_error *error) KRC_MUST_USE;

/*
 * Like krc_store_open, for an application that may ask to stop: then no call waits for a lock
 * longer than a second.  `interrupt` (NULL: none) must outlive the store.
 */
int krc_store_open_until(struct krc_store **store, const char *path, enum krc_store_mode mode,
                         const struct krc_interrupt *interrupt, krc_error *error) KRC_MUST_USE;

/*
 * Like krc_store_open_until, for tools that need only offsets: `path` may also be an application's
 * database, if krc_store_attach has made its tables there.
 */
int krc_store_open_offsets(struct krc_store **store, const char *path, enum krc_store_mode mode,
                           const struct krc_interrupt *interrupt, krc_error *error) KRC_MUST_USE;

/*
 * Like krc_store_open_offsets, but the file must exist, and may be an application's database
 * without krc's tables.  KRC_STORE_CREATE then adds them, and the other modes return
 * KRC_E_NOT_FOUND.
 */
int krc_store_open_adding_tables(struct krc_store **store, const char *path,
                                 enum krc_store_mode mode, const struct krc_interrupt *interrupt,
                                 krc_error *error) KRC_MUST_USE;

/* Like krc_store_open_until, but it does not read the small tables to check them. */
int krc_store_open_again(struct krc_store **store, const char *path, enum krc_store_mode mode,
                         const struct krc_interrupt *interrupt, krc_error *error) KRC_MUST_USE;

/* Like krc_store_open_until, but does not upgrade an older store, because the caller may still
 * reject the store.  Call krc_store_upgrade before writing more than settings. */
int krc_store_open_as_it_is(struct krc_store **store, const char *path, enum krc_store_mode mode,
                            const struct krc_interrupt *interrupt, krc_error *error) KRC_MUST_USE;
int krc_store_upgrade(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/*
 * Uses tables in an application's database, through its own connection, which must outlive the
 * store.  They are named krc_offsets, krc_histories and so on, with their version in krc_schema,
 * and are created if they are missing.  If the application has an open transaction, krc's writes
 * are part of it.  There are no sinks and settings.
 *
 * KRC_E_STATE: a transaction is open.  KRC_E_STORE: tables with these names that are not krc's or
 * from a newer krc, some of the tables are missing, or the database is an offset store itself.
 * KRC_E_BUSY, KRC_E_IO, KRC_E_NO_SPACE: errors of SQLite.
 */
int krc_store_attach(struct krc_store **store, struct sqlite3 *db, krc_error *error) KRC_MUST_USE;

/* Opens an empty store in memory.  `name` is for messages.  Close the store even after an error. */
int krc_store_open_transient(struct krc_store **store, const char *name,
                             krc_error *error) KRC_MUST_USE;

void krc_store_close(struct krc_store *store); /* does not close an application's connection */

/* Returns whether opening or attaching upgraded the tables.  If so, show `note` to the user. */
enum { KRC_UPGRADE_NOTE_MAX = 448 };
bool krc_store_was_upgraded(const struct krc_store *store, char note[KRC_UPGRADE_NOTE_MAX]);

/* Transactions do not nest.  After a failed write or commit, call krc_store_rollback.  A write
 * outside of a transaction is KRC_E_STATE.  krc_store_begin: KRC_E_BUSY if another process locks
 * the store for 10 s.  KRC_E_NO_SPACE: may be tried again. */
int krc_store_begin(struct krc_store *store, krc_error *error) KRC_MUST_USE;
int krc_store_commit(struct krc_store *store, krc_error *error) KRC_MUST_USE;
/* Returns whether a commit has failed.  Such a commit may still have reached the disk, and take
 * effect after a crash. */
bool krc_store_is_in_doubt(const struct krc_store *store);
void krc_store_rollback(struct krc_store *store);

/* Whether the connection has an open transaction, which may be the application's. */
bool krc_store_in_transaction(const struct krc_store *store);

/* Returns the name of the store's file. */
const char *krc_store_path(const struct krc_store *store);

/* Whether the store uses the application's own connection. */
bool krc_store_is_borrowed(const struct krc_store *store);

/*
 * Returns whether the call that has just failed with `rc` is worth retrying later.  A lock conflict
 * is always retriable.  In an application's database, all errors are retriable, except errors about
 * the content of krc's tables.
 */
bool krc_store_may_recover(const struct krc_store *store, int rc);

/*
 * Ends a transaction whose writes returned `rc`.  Commits if they succeeded.  After any error,
 * rolls back and returns the error.
 */
int krc_store_end(struct krc_store *store, int rc, krc_error *error) KRC_MUST_USE;

/* Writes all visible commits to disk.  Needed because a commit of a process that was killed may be
 * visible, but still only in the kernel's memory. */
int krc_store_flush(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* The committed position of a partition.  `history` begins at 1, and increases whenever the same
 * offsets come to hold different records: after a truncation below a committed offset, and after
 * the topic is recreated. */
struct krc_stored {
    int64_t offset;           /* next offset to read */
    int32_t leader_epoch;     /* the epoch of the record before `offset`, or -1 if unknown */
    int32_t history;          /* counted from 1 */
    struct krc_uuid topic_id; /* all zero: unknown */
    /* A replay stores -1 instead of the time, so that two runs write the same bytes. */
    int64_t commit_time_ms;
    bool settled; /* all transactions that began before `offset` have ended */
    /* What became of each offset in this history.  The counts must add up to `to` - `from`, which
     * is 0 if nothing was read yet. */
    struct krc_account account;
    /* The commit's metadata.  NULL is stored as "".  A loaded text is valid until the next call. */
    const char *metadata;
};

/* Loads a partition's committed position.  Returns 1 if it was found, otherwise 0. */
int krc_store_load(struct krc_store *store, const char *group, const char *topic, int32_t partition,
                   struct krc_stored *stored, krc_error *error) KRC_MUST_USE;
int krc_store_put(struct krc_store *store, const char *group, const char *topic, int32_t partition,
                  const struct krc_stored *stored, krc_error *error) KRC_MUST_USE;
/* Returns 1 if the group "default" has an offset for the partition, and `group` has no offset for any
 * partition of the topic that "default" has read; otherwise 0. */
int krc_store_is_left_in_default(struct krc_store *store, const char *group, const char *topic,
                                 int32_t partition, krc_error *error) KRC_MUST_USE;
/* Loads the offset range that was read in a partition's first history.  Returns 1 if it was found,
 * otherwise 0. */
int krc_store_load_first_range(struct krc_store *store, const char *group, const char *topic,
                               int32_t partition, int64_t *from, int64_t *to,
                               krc_error *error) KRC_MUST_USE;
/* Writes only the account of a history that has ended.  Uses `history`, `topic_id` and
 * `account`. */
int krc_store_put_account(struct krc_store *store, const char *group, const char *topic,
                          int32_t partition, const struct krc_stored *stored,
                          krc_error *error) KRC_MUST_USE;
/*
 * Deletes a partition's offset, accounts and leader epochs, but not its resets.  If it was the
 * group's last offset, also deletes the group's cluster id, and likewise the topic's partition count.
 */
int krc_store_delete(struct krc_store *store, const char *group, const char *topic,
                     int32_t partition, krc_error *error) KRC_MUST_USE;

/* Loads how many partitions a topic had when the group began to read it.  Returns 1 if that number
 * is recorded, otherwise 0. */
int krc_store_load_partition_count(struct krc_store *store, const char *group, const char *topic,
                                   int32_t *count, krc_error *error) KRC_MUST_USE;
/* Records that number, unless a lower one is recorded. */
int krc_store_put_partition_count(struct krc_store *store, const char *group, const char *topic,
                                  int32_t count, krc_error *error) KRC_MUST_USE;

/* A leader epoch that was read in a partition's newest history.  Lists of these entries are sorted.
 * An epoch of -1 means that the epochs from `first_offset` on are unknown. */
struct krc_stored_epoch {
    int32_t epoch;
    int64_t first_offset;
};
/* Loads at most `max` leader epochs, and returns their number. */
int krc_store_load_epochs(struct krc_store *store, const char *group, const char *topic,
                          int32_t partition, struct krc_stored_epoch *list, int max,
                          krc_error *error) KRC_MUST_USE;
/* Replaces all leader epochs of the partition. */
int krc_store_put_epochs(struct krc_store *store, const char *group, const char *topic,
                         int32_t partition, const struct krc_stored_epoch *list, int count,
                         krc_error *error) KRC_MUST_USE;

/* Loads the id of the cluster that a group's offsets belong to.  Returns 1 if an id is stored,
 * otherwise 0.  The text is valid until the next call. */
int krc_store_load_cluster(struct krc_store *store, const char *group, const char **cluster_id,
                           krc_error *error) KRC_MUST_USE;
int krc_store_put_cluster(struct krc_store *store, const char *group, const char *cluster_id,
                          krc_error *error) KRC_MUST_USE;

/* Moves a group to another cluster, where its topics have the same offsets.  Deletes the topic ids
 * and leader epochs of the old cluster. */
int krc_store_move(struct krc_store *store, const char *group, const char *cluster_id,
                   krc_error *error) KRC_MUST_USE;

/* Calls `each` for all committed offsets of `group` (NULL: all groups), sorted by group, topic and
 * partition.  `each` returns 0 to continue; any other value ends the walk and is returned. */
typedef int krc_store_each_fn(void *arg, const char *group, const char *topic, int32_t partition,
                              const struct krc_stored *stored);
int krc_store_each(struct krc_store *store, const char *group, krc_store_each_fn *each, void *arg,
                   krc_error *error) KRC_MUST_USE;

/* Returns 1 if any group has an offset. */
int krc_store_has_offsets(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* An offset reset, which is stored in the same transaction as the next committed offset. */
struct krc_store_reset {
    int64_t time_ms;
    int32_t history;            /* the history number after the reset */
    int64_t from, to;           /* the positions before the reset (or -1) and after it */
    int64_t lost_from, lost_to; /* the lost offsets; empty if nothing is known to be lost */
    const char *reason;         /* a human-readable explanation */
};
int krc_store_add_reset(struct krc_store *store, const char *group, const char *topic,
                        int32_t partition, const struct krc_store_reset *reset,
                        krc_error *error) KRC_MUST_USE;

/* Returns 1 if the store belongs to a replay's output, which its settings or files show, and
 * otherwise 0. */
int krc_store_has_sink(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* Returns KRC_E_STORE if the store has offsets, but lacks the table into which a replay writes its
 * records.  This table is always created before the first commit. */
int krc_store_require_sinks_table(struct krc_store *store, const char *table,
                                  krc_error *error) KRC_MUST_USE;

/* The connection, for the SQLite sink, whose table is in the same file.  krc_store_fail reports its
 * last error; `doing` is a verb phrase such as "write an offset". */
struct sqlite3 *krc_store_connection(struct krc_store *store);
int krc_store_fail(struct krc_store *store, krc_error *error, const char *doing);

#endif
