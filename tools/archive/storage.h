/*
 * A *storage* keeps named files in a directory, below a prefix of a bucket, or in memory.  It moves
 * bytes and knows no format.  Names are relative, with "/" between their parts.  Any thread may
 * call these functions; they block, and retry a request whose failure may be temporary.
 */
#ifndef KRC_ARCHIVE_STORAGE_H
#define KRC_ARCHIVE_STORAGE_H

#include <stdatomic.h>

#include "base/arena.h"
#include "base/strbuf.h"
#include "util/cleanup.h"

enum { KRC_FILE_NAME_MAX = 640 };

static inline const char *krc_last_part(const char *name)
{
    const char *slash = strrchr(name, '/');
    return slash != NULL ? slash + 1 : name;
}

/* A directory keeps a file under this suffix until it is published. */
#define KRC_STAGED ".tmp"

static inline bool krc_is_staged_name(const char *name)
{
    const char *dot = strrchr(name, '.');
    return dot != NULL && strcmp(dot, KRC_STAGED) == 0;
}

/* The features of a storage.  Code outside the back ends tests these, never the storage's kind. */
enum krc_feature {
    /* The storage's files are local paths, which SQLite and the reader of log directories can
     * open. */
    KRC_HAS_PATHS = 1 << 0,
    /*
     * Each lookup and each read is a request, which `pool` makes.  Avoid them, or make many at
     * once.
     */
    KRC_HAS_SERVER = 1 << 1,
    /* Writers on several machines may share the storage, so commits are kept in journals inside the
     * storage instead of in SQLite. */
    KRC_HAS_MANY_WRITERS = 1 << 2,
};

/* How long a failing request is retried. */
enum krc_patience {
    /* Retry for up to default.api.timeout.ms. */
    KRC_WAITS_FOR_TIMEOUT,
    KRC_WAITS_FOREVER,
    /* Retry indefinitely, but fail with KRC_E_IO if one object keeps failing while other objects
     * work. */
    KRC_WAITS_FOR_SERVER,
};

/* Values of `stop_silence_ms`, for the writers of records and of metadata. */
enum { KRC_RECORDS_SILENCE_MS = 10000, KRC_METADATA_SILENCE_MS = 5000 };

/* The state that all storage back ends have.  It is the first member of each back end's struct. */
struct krc_storage {
    const struct krc_storage_ops *ops;
    char *location; /* its path or URL, without a slash at the end */
    /* How long failing requests are retried.  The storage's user sets this field. */
    enum krc_patience patience;
    /*
     * Set by an owner that finishes its work after an interrupt: requests then go on until none has
     * made progress for this long.  0: they fail a few seconds after the interrupt.
     */
    int64_t stop_silence_ms;
    /* `stage` may keep a file of up to this many bytes locally instead of uploading it (see
     * `take_held`).  The storage's user sets this field. */
    int64_t held_max;
    /* The threads that make requests to the server, or NULL if the storage has no server. */
    struct krc_pool *pool;
    int connections;            /* how many requests the pool makes at once */
    atomic_bool keeps_versions; /* the bucket is versioned: a removal has only hidden its file */
};

struct krc_entry {
    const char *name;
    /* The upload id, which distinguishes staged files with the same name. */
    const char *upload;
    /* The size, if the entry is a file. */
    int64_t bytes;
};

/* Set `kind`, `prefix`, `after` and `enough`, and zero the rest. */
struct krc_listing {
    enum {
        /* List the files at any depth below the prefix. */
        KRC_LIST_FILES,
        /* List the directories directly below the prefix.  Each name ends with a slash. */
        KRC_LIST_DIRECTORIES,
        KRC_LIST_STAGED, /* files that were begun, but neither published nor abandoned */
    } kind;
    /* List only names with this prefix, which may be "". */
    const char *prefix;
    /* List only names that sort after this name, or all names if it is NULL. */
    const char *after;
    size_t enough; /* listing may stop after this many entries, without gaps; 0: no limit */
    struct krc_entry *entries; /* sorted by their names */
    size_t count;
    struct krc_arena texts;
};

#define KRC_WHOLE_FILE SIZE_MAX
enum { KRC_READ_MAX = 256 << 20 }; /* bytes that one call may yield */

enum krc_put_condition { KRC_IF_ABSENT, KRC_REPLACE };

enum krc_file_mode {
    /* The file becomes visible only when it is published.  Its base name must be unique. */
    KRC_FILE_WHOLE,
    /* Like KRC_FILE_WHOLE, but other writers may stage a file with the same name.  This is the
     * usual mode in S3. */
    KRC_FILE_SHARED,
    /* Readers can see the file while it grows.  This needs a back end that implements
     * `truncate`. */
    KRC_FILE_GROWING,
    /* Like KRC_FILE_SHARED, but the file atomically replaces an existing file.  Only S3 supports
     * this. */
    KRC_FILE_REPLACING,
};

/* A file that is written in steps: begin, write, stage, end, publish. */
struct krc_file {
    struct krc_storage *storage;
    char name[KRC_FILE_NAME_MAX];
    int64_t length; /* the back end keeps it up to date */
    /* The file's uncompressed length, which its writer sets (see krc_stored_file.plain_bytes). */
    int64_t plain_length;
    enum krc_file_mode mode;
    /*
     * Only for KRC_FILE_SHARED.  For `publish`, the file's own receipt.  For `begin`, NULL or the
     * receipt of a lost file that this file replaces.
     */
    const struct krc_json *receipt;
    struct krc_file *next; /* `stage` and `publish` take a list, which may be empty */
    /* The back end's private state, initially NULL. */
    void *state;
};

enum krc_publication {
    /* The file was published by this call or an earlier call. */
    KRC_PUBLISHED,
    /* The staged file has expired, or was published and then removed. */
    KRC_STAGED_GONE,
    /* The staged file was never published, and a part of it is missing. */
    KRC_STAGED_DAMAGED,
    KRC_NAME_TAKEN, /* for KRC_FILE_SHARED: a file has the name, and may or may not be this file */
};

struct krc_storage_ops {
    unsigned features;
    void (*close)(struct krc_storage *s);
    /* Passes the entries to krc_listing_add, in any order. */
    int (*list)(struct krc_storage *s, struct krc_listing *listing, krc_error *error);
    /* These two return 1, or 0 if there is no such file.  `read_at` appends `len` bytes, or fewer at
     * the file's end. */
    int (*stat)(struct krc_storage *s, const char *name, int64_t *bytes, krc_error *error);
    int (*read_at)(struct krc_storage *s, const char *name, int64_t at, size_t len,
                   struct krc_buffer *to, krc_error *error);
    /*
     * Writes a small file atomically and durably.  Returns 1, or 0 if the file exists, perhaps from
     * an earlier attempt of this call.
     */
    int (*put)(struct krc_storage *s, const char *name, struct krc_bytes content,
               enum krc_put_condition condition, krc_error *error);
    /* Removes a file.  A missing file is not an error. */
    int (*remove)(struct krc_storage *s, const char *name, krc_error *error);

    /* Opens a file for writing.  If its length is 0, it is new; otherwise `truncate` follows. */
    int (*begin)(struct krc_file *file, krc_error *error);
    int (*write)(struct krc_file *file, struct krc_bytes bytes, krc_error *error);
    /*
     * `stage` makes the files durable, though a shared file may not be durable until `receipt`
     * returns.  `receipt` adds members to a JSON object, with which any process can publish the
     * file.
     */
    int (*stage)(struct krc_file *files, krc_error *error);
    int (*receipt)(struct krc_file *file, struct krc_strbuf *json, krc_error *error);
    /* Frees the file's `state`, even after a failed `begin`.  With `abandons`, also discards a
     * KRC_FILE_SHARED upload. */
    void (*end)(struct krc_file *file, bool abandons);
    /*
     * Publishes staged files.  It needs no `state`, and may be repeated.  Returns an enum
     * krc_publication, for the first file that fails.
     */
    int (*publish)(struct krc_file *files, krc_error *error);
    /* Discards an entry of KRC_LIST_STAGED.  A failure only costs space. */
    void (*abandon)(struct krc_storage *s, const char *name, const char *upload);

    /*
     * This and the following functions may be NULL.  Truncates a file durably.  KRC_E_CORRUPT: the
     * file is shorter than `length`.
     */
    int (*truncate)(struct krc_file *file, int64_t length, krc_error *error);
    /*
     * Appends the bytes of a file that `stage` has held back, or returns 0 if the file was not held
     * back.  Such a file has no receipt until `send_held`, which does nothing to other files.
     */
    int (*take_held)(struct krc_file *file, struct krc_buffer *to, krc_error *error);
    void (*send_held)(struct krc_file *file);
    /* As `put` with KRC_IF_ABSENT, but the file is stored like one that is written in steps. */
    int (*put_records)(struct krc_storage *s, const char *name, struct krc_bytes content,
                       krc_error *error);
    /*
     * Makes all requests fail with this error, as an interrupt and a timeout do.  NULL ends the
     * cancellation.
     */
    void (*cancel)(struct krc_storage *s, const krc_error *why);
};

/*
 * Opens a directory that exists, or s3://BUCKET[/PREFIX] without a request.  `config` must outlive
 * the storage.  Call krc_storage_close even after a failure; it accepts NULL.
 */
int krc_storage_open(struct krc_storage **storage, const char *location, const krc_config *config,
                     krc_error *error) KRC_MUST_USE;
int krc_storage_open_directory(struct krc_storage **storage, const char *path,
                               krc_error *error) KRC_MUST_USE;
int krc_storage_open_memory(struct krc_storage **storage, krc_error *error) KRC_MUST_USE;
void krc_storage_close(struct krc_storage *storage);
KRC_DEFINE_AUTO_PTR(krc_storage_close, struct krc_storage *)

static inline bool krc_storage_has(const struct krc_storage *storage, enum krc_feature feature)
{
    return (storage->ops->features & feature) != 0;
}

/* Like krc_storage_has, for a location that is not open, and need not exist. */
bool krc_location_has(const char *location, enum krc_feature feature);

/*
 * Whether an error concerns only some files, so that others are worth a try.  A bucket that does
 * not respond fails for all.
 */
bool krc_location_fails_in_part(const char *location, int rc);

/* Fills a listing.  Free it even after an error. */
int krc_storage_list(struct krc_storage *storage, struct krc_listing *listing,
                     krc_error *error) KRC_MUST_USE;
void krc_listing_sort(struct krc_listing *listing);
const struct krc_entry *krc_listing_find(const struct krc_listing *listing, const char *name);
/* Returns the entries of a sorted listing that `wanted` asks for.  `listing` still owns them. */
struct krc_listing krc_listing_part(const struct krc_listing *listing, struct krc_listing wanted);
void krc_listing_free(struct krc_listing *listing);

/*
 * Replaces `content` by a whole file, with a NUL after its length.  Returns 0 if the file does not
 * exist.
 */
int krc_storage_get(struct krc_storage *storage, const char *name, struct krc_buffer *content,
                    krc_error *error) KRC_MUST_USE;

/* Calls `run` for each index below `count`, until one fails: in many threads if there is a server. */
typedef int krc_storage_each_fn(void *arg, size_t index, krc_error *error);
int krc_storage_run_each(struct krc_storage *storage, size_t count, krc_storage_each_fn *run,
                         void *arg, krc_error *error) KRC_MUST_USE;

/* ---- For back ends --------------------------------------------------------------------------- */

enum { KRC_CONNECTIONS_MAX = 256 };
enum {
    KRC_DIRECTORY_FEATURES = KRC_HAS_PATHS,
    KRC_S3_FEATURES = KRC_HAS_SERVER | KRC_HAS_MANY_WRITERS
};

/* Allocates a back end's struct of `size` bytes, initialises its krc_storage member, and zeroes the
 * rest. */
int krc_storage_new(struct krc_storage **storage, size_t size, const struct krc_storage_ops *ops,
                    const char *location, krc_error *error) KRC_MUST_USE;

/*
 * Prints the members that every receipt has.  In a copied archive, a receipt may come from another
 * back end.
 */
void krc_begin_receipt(struct krc_strbuf *json, const char *name, const char *upload);
/* Returns the upload id in the file's receipt, or "" if the file has no receipt. */
const char *krc_upload_of(const struct krc_file *file);

/* Copies the entry, if the listing asks for its name. */
int krc_listing_add(struct krc_listing *listing, struct krc_entry entry,
                    krc_error *error) KRC_MUST_USE;

#endif
