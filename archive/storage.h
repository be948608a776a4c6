/*
 * A *storage* keeps named files in a directory, below a prefix of a bucket, or in memory.  It moves
 * bytes and knows no format.  Names are relative, with "/" between their parts.  Any thread may call
 * these functions; they block, and repeat a request whose failure may pass.
 */
#ifndef KRC_ARCHIVE_STORAGE_H
#define KRC_ARCHIVE_STORAGE_H

#include "base/arena.h"
#include "base/buffer.h"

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

#define KRC_S3_SCHEME "s3://"

static inline bool krc_is_s3_url(const char *text)
{
    return strncmp(text, KRC_S3_SCHEME, strlen(KRC_S3_SCHEME)) == 0;
}

/* The first member of a back end's own struct. */
struct krc_storage {
    const struct krc_storage_ops *ops;
    char *location;        /* its path or URL, without a slash at the end */
    struct krc_pool *pool; /* the threads that wait for its server; NULL: it has none */
    int connections;       /* how many requests they make at once */
    _Atomic size_t ahead;  /* bytes that all its readers hold (archive/read_ahead.h) */
};

struct krc_entry {
    const char *name;
    const char *upload; /* tells staged files of one name apart */
    int64_t bytes;      /* of a file */
};

/* Set the first four; the rest begins as zero. */
struct krc_listing {
    enum {
        KRC_LIST_FILES,       /* at any depth */
        KRC_LIST_DIRECTORIES, /* right below the prefix, each with a slash at its end */
        KRC_LIST_STAGED,      /* files that were begun, but neither published nor abandoned */
    } kind;
    const char *prefix;        /* of the names; may be "" */
    const char *after;         /* only greater names; NULL: all */
    size_t enough;             /* it may stop after the first so many; 0: never */
    struct krc_entry *entries; /* sorted by their names */
    size_t count;
    struct krc_arena texts;
};

#define KRC_WHOLE_FILE SIZE_MAX
enum { KRC_READ_MAX = 256 << 20 }; /* bytes that one call may yield */

enum krc_put_condition { KRC_IF_ABSENT, KRC_REPLACE };

struct krc_storage_ops {
    void (*close)(struct krc_storage *s);
    /* Passes the entries to krc_listing_add, in any order. */
    int (*list)(struct krc_storage *s, struct krc_listing *listing, krc_error *error);
    /* These two return 1, or 0 if there is no such file.  `read_at` appends `len` bytes, or fewer at
     * the file's end. */
    int (*stat)(struct krc_storage *s, const char *name, int64_t *bytes, krc_error *error);
    int (*read_at)(struct krc_storage *s, const char *name, int64_t at, size_t len,
                   struct krc_buffer *to, krc_error *error);
    /* A small file, whole and durable.  1: written; 0: it exists, perhaps from an earlier attempt
     * of this call. */
    int (*put)(struct krc_storage *s, const char *name, struct krc_bytes content,
               enum krc_put_condition condition, krc_error *error);
    int (*remove)(struct krc_storage *s, const char *name, krc_error *error); /* if it exists */
};

/* Opens a directory that exists, or s3://BUCKET[/PREFIX] without a request.  `config` outlives the
 * storage.  krc_storage_close follows also after a failure; NULL is fine. */
int krc_storage_open(struct krc_storage **storage, const char *location, const krc_config *config,
                     krc_error *error) KRC_MUST_USE;
int krc_storage_open_directory(struct krc_storage **storage, const char *path,
                               krc_error *error) KRC_MUST_USE;
int krc_storage_open_memory(struct krc_storage **storage, krc_error *error) KRC_MUST_USE;
void krc_storage_close(struct krc_storage *storage);

/* Free the listing also after an error. */
int krc_storage_list(struct krc_storage *storage, struct krc_listing *listing,
                     krc_error *error) KRC_MUST_USE;
const struct krc_entry *krc_listing_find(const struct krc_listing *listing, const char *name);
void krc_listing_free(struct krc_listing *listing);

/* Replaces `content` by a whole file, with a NUL after its length.  0: there is none. */
int krc_storage_get(struct krc_storage *storage, const char *name, struct krc_buffer *content,
                    krc_error *error) KRC_MUST_USE;

/* Calls `run` for each index below `count`, until one fails: in many threads if there is a server. */
typedef int krc_storage_each_fn(void *arg, size_t index, krc_error *error);
int krc_storage_run_each(struct krc_storage *storage, size_t count, krc_storage_each_fn *run,
                         void *arg, krc_error *error) KRC_MUST_USE;

/* ---- For back ends --------------------------------------------------------------------------- */

enum { KRC_CONNECTIONS_MAX = 256 };

/* Allocates `size` bytes, all zero but for the common part. */
int krc_storage_new(struct krc_storage **storage, size_t size, const struct krc_storage_ops *ops,
                    const char *location, krc_error *error) KRC_MUST_USE;

/* Copies the entry, if the listing asks for its name. */
int krc_listing_add(struct krc_listing *listing, struct krc_entry entry,
                    krc_error *error) KRC_MUST_USE;

#endif
