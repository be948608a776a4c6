/*
 * Declares what the store's files share.  Only these, the SQLite sink and output/decode/ include
 * sqlite3.h.
 */
#ifndef KRC_STORE_PRIVATE_H
#define KRC_STORE_PRIVATE_H

#include <sqlite3.h>

#include "base/buffer.h"

#if SQLITE_VERSION_NUMBER < 3040000
typedef char *sqlite3_filename;
#endif

/*
 * The values in the SQLite header: the application id "krcs", and the schema version.  Only the
 * store of a replay to files has the archive version.
 */
#define KRC_STORE_APPLICATION_ID 0x6b726373
#define KRC_STORE_SCHEMA_VERSION 2
#define KRC_STORE_ARCHIVE_VERSION 3

/* SQL that creates the tables: version 1, the additions of version 2, the tables of sinks, and the
 * version table for an application's database, whose header krc must not change. */
extern const char krc_store_schema[], krc_store_schema_2[], krc_store_sink_schema[],
    krc_store_version_schema[];

/* SQL that creates the optional table of partition counts. */
extern const char krc_store_counts_schema[];

/* Creates the tables, unless they exist. */
struct krc_store;
int krc_store_make_tables(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* The statements that are prepared at first use, and then cached. */
enum krc_statement {
    KRC_LOAD_OFFSET,
    KRC_EACH_OFFSET,
    KRC_LOAD_FIRST_RANGE,
    KRC_IS_LEFT_IN_DEFAULT,
    KRC_PUT_OFFSET,
    KRC_PUT_HISTORY,
    KRC_DELETE_OFFSET,
    KRC_DELETE_HISTORIES,
    KRC_LOAD_EPOCHS,
    KRC_PUT_EPOCH,
    KRC_DELETE_EPOCHS,
    KRC_LOAD_CLUSTER,
    KRC_PUT_CLUSTER,
    KRC_DELETE_CLUSTER,
    KRC_MOVE_OFFSETS,
    KRC_MOVE_HISTORIES,
    KRC_MOVE_EPOCHS,
    KRC_HAS_PARTITION_COUNTS,
    KRC_LOAD_PARTITION_COUNT,
    KRC_PUT_PARTITION_COUNT,
    KRC_DELETE_PARTITION_COUNT,
    KRC_ADD_RESET,
    KRC_LOAD_SINK,
    KRC_PUT_SINK,
    KRC_LOAD_LATE,
    KRC_PUT_LATE,
    KRC_LOAD_FIRST_SCHEMAS,
    KRC_FIND_FIRST_SCHEMA,
    KRC_PUT_FIRST_SCHEMA,
    KRC_HAS_SINK,
    KRC_GET_SETTING,
    KRC_SET_SETTING,
    KRC_FIND_FILE, /* store_tables/files.c uses the next three statements */
    KRC_PUT_FILE,
    KRC_FINISH_FILE,
    KRC_STATEMENTS
};

enum { KRC_SNAPSHOT_TABLES = 16 };
enum krc_snapshot_verb {
    KRC_SNAPSHOT_SELECT,
    KRC_SNAPSHOT_INSERT,
    KRC_SNAPSHOT_DELETE,
    KRC_SNAPSHOT_VERBS
};

struct krc_snapshot_statements {
    const void
        *table; /* the table that store_tables/snapshot.c caches statements for; NULL if unused */
    sqlite3_stmt *by_verb[KRC_SNAPSHOT_VERBS];
};

struct krc_store {
    sqlite3 *db;
    char *path;        /* for error messages */
    int version;       /* the schema version; only a read-only store stays at version 1 */
    int upgraded_from; /* the version that this connection upgraded; 0: no upgrade */
    bool attached;     /* the tables are in an application's database */
    bool is_borrowed;  /* `db` is the application's connection */
    const struct krc_interrupt *interrupt; /* lets the application end waits; may be NULL */
    int waited_ms;                         /* the time spent waiting for locks */
    bool ends;        /* the application has asked to stop, and `waited_ms` counts from then on */
    bool is_in_doubt; /* a commit has failed, but may still have reached the disk */
    bool nested;      /* krc_store_begin found an open transaction */
    unsigned written_version; /* krc_store_data_version when that transaction was last written to */
    sqlite3_int64 host_rowid; /* the connection's last_insert_rowid() before krc_store_begin */
    /* Whether new tables enforce their column types with STRICT or with CHECK (store/create.c). */
    enum { KRC_TYPES_UNDECIDED, KRC_TYPES_STRICT, KRC_TYPES_CHECKED } typing;
    sqlite3_stmt *statements[KRC_STATEMENTS];
    struct krc_snapshot_statements snapshot_statements[KRC_SNAPSHOT_TABLES];
    struct krc_buffer text; /* the text that the last call returned */
};

/* Returns a number that changes with each commit to the file, also by this connection. */
static inline unsigned krc_store_data_version(const struct krc_store *store)
{
    unsigned version = 0;
    sqlite3_file_control(store->db, "main", SQLITE_FCNTL_DATA_VERSION, &version);
    return version;
}

/* krc_store_check_row validates a row's columns from index `first` on, and returns KRC_E_STORE for
 * a value that krc would not write.  `key` is NULL if the row begins with its key columns. */
enum krc_row_kind { KRC_OFFSETS_ROW, KRC_HISTORIES_ROW, KRC_EPOCHS_ROW, KRC_SINKS_ROW };
struct krc_row_key {
    const char *group, *topic; /* `group` is NULL for a row of the table "sinks" */
    int32_t partition;
};
int krc_store_check_row(struct krc_store *store, sqlite3_stmt *row, enum krc_row_kind kind,
                        int first, const struct krc_row_key *key, krc_error *error) KRC_MUST_USE;

/* Replaces '@' before table names: "@offsets" becomes "krc_offsets" in an application's database,
 * else "offsets". */
struct krc_sql {
    char text[6144];
};
struct krc_sql krc_store_sql(const struct krc_store *store, const char *sql);

/* The first function runs statements that return nothing.  The second runs a query for one number,
 * which is 0 if there is no row. */
int krc_store_execute(struct krc_store *store, const char *sql, const char *doing,
                      krc_error *error) KRC_MUST_USE;
int krc_store_query_number(struct krc_store *store, const char *sql, sqlite3_int64 *number,
                           krc_error *error) KRC_MUST_USE;

/* Runs statements that create STRICT tables.  Where the store must stay readable for an old SQLite,
 * the tables get CHECK constraints instead. */
int krc_store_create(struct krc_store *store, const char *sql, const char *doing,
                     krc_error *error) KRC_MUST_USE;

/* krc_store_refuse_found runs a query.  If it returns a row, `refuse` is called with the row's
 * first column, to report the error. */
typedef int krc_store_refuse_fn(struct krc_store *store, krc_error *error, const char *found);
int krc_store_refuse_found(struct krc_store *store, const char *sql, krc_store_refuse_fn *refuse,
                           krc_error *error) KRC_MUST_USE;

/*
 * Return KRC_E_STORE if a table is missing.  The first function checks `tables`, written as
 * "('one'), ('another')".  The second checks the tables that the store's version must have.
 */
int krc_store_require(struct krc_store *store, const char *tables, krc_error *error) KRC_MUST_USE;
int krc_store_require_tables(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/*
 * Checks a file before SQLite opens it, so that other programs' files are not even locked.
 */
int krc_store_check_file(const char *path, krc_error *error) KRC_MUST_USE;

/* Returns whether the file is a SQLite database of another program. */
bool krc_store_is_foreign(const char *path);

int krc_store_check_header(const char *path, const uint8_t *header, int64_t size,
                           krc_error *error) KRC_MUST_USE;

/* Opens store->path with query_only, without checking its contents. */
int krc_store_connect_to_read(struct krc_store *store, krc_error *error) KRC_MUST_USE;

/* Restricts the connection, so that an untrusted database file can do no harm.  Returns SQLite's
 * result code. */
int krc_store_distrust(sqlite3 *db);

/* Returns KRC_E_UNSUPPORTED if the loaded SQLite library is too old. */
int krc_store_require_sqlite(krc_error *error) KRC_MUST_USE;

/* Returns whether the loaded SQLite library supports STRICT tables. */
bool krc_sqlite_has_strict(void);

/* Makes a connection's checkpoints safe while other connections write. */
void krc_store_guard_checkpoints(sqlite3 *db);

/* Checks the -journal, -wal and -shm files of an open database, before SQLite reads them. */
int krc_store_check_companions(sqlite3 *db, krc_error *error) KRC_MUST_USE;

/* Reports that the store is damaged, with only the last line of `finding`. */
int krc_store_fail_damaged(struct krc_store *store, krc_error *error, const char *finding);

/* Whether the store's write-ahead log has data. */
bool krc_store_has_wal(const char *path);

/* Returns a SQLite URI that opens the file without locks and without its write-ahead log, or NULL
 * if out of memory.  The caller frees it. */
char *krc_store_immutable_uri(const char *name);

/* Returns KRC_E_STORE if the file is on a network file system, where WAL's shared memory does not
 * work. */
int krc_store_require_local(const char *path, krc_error *error) KRC_MUST_USE;

/* Returns the name of a network file system, or NULL for a local file system.  `f_type` is from
 * statfs, `fuse_type` from /proc/self/mountinfo ("fuse.sshfs"; NULL: unknown). */
const char *krc_store_network_file_system(unsigned long f_type, const char *fuse_type);

/* Returns the directory of a file, or NULL if out of memory.  The caller frees it. */
char *krc_store_folder(const char *path);

#endif
