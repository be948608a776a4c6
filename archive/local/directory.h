/*
 * Shared by the files of the directory's back end.
 */
#ifndef KRC_ARCHIVE_LOCAL_DIRECTORY_H
#define KRC_ARCHIVE_LOCAL_DIRECTORY_H

#include <fcntl.h>

#include "archive/local/fd_pool.h"
#include "archive/storage.h"

enum { KRC_AS_DIRECTORY = O_RDONLY | O_DIRECTORY | O_CLOEXEC };

struct krc_directory {
    struct krc_storage storage;
    int root;
    struct krc_fd_pool pool;
};

static inline int krc_root_of(const struct krc_storage *s)
{
    return ((const struct krc_directory *)s)->root;
}

/* ---- subdirectories.c: these return -1 and errno for an error -------------------------------- */

int krc_close_after(int fd, int result); /* returns that result, and keeps errno */

/* Follows no symbolic link.  `makes`: durably, if it is missing. */
int krc_open_directory_of(const struct krc_storage *s, const char *name, bool makes);

/* ---- writing.c: functions of krc_storage_ops ------------------------------------------------- */

int krc_local_begin(struct krc_file *file, krc_error *error) KRC_MUST_USE;
int krc_local_write(struct krc_file *file, struct krc_bytes bytes, krc_error *error) KRC_MUST_USE;
int krc_local_truncate(struct krc_file *file, int64_t length, krc_error *error) KRC_MUST_USE;
int krc_local_stage(struct krc_file *files, krc_error *error) KRC_MUST_USE;
int krc_local_receipt(struct krc_file *file, struct krc_strbuf *json,
                      krc_error *error) KRC_MUST_USE;
void krc_local_end(struct krc_file *file, bool abandons);

/* ---- staged.c -------------------------------------------------------------------------------- */

/*
 * A file is staged at the top of the directory, so that the subdirectories hold only complete ones:
 * as LAST-PART.tmp, or if it is shared, as NAME~UPLOAD.tmp with "+" for each "/".  If that is too long
 * for one name, it keeps its slashes, below KRC_LONG_STAGED.
 */
#define KRC_LONG_STAGED "_krc/staged/"
enum { KRC_UPLOAD_DIGITS = 16 };
struct krc_staged_name {
    char text[KRC_FILE_NAME_MAX + KRC_UPLOAD_DIGITS + sizeof KRC_LONG_STAGED "~" KRC_STAGED];
};
struct krc_staged_name krc_staged_name_of(const char *name, const char *upload);

/* The reverse, in place. */
struct krc_entry krc_parse_staged_name(char *text);

/* With KRC_STAGED_GONE, `error` says which. */
int krc_local_publish(struct krc_file *files, krc_error *error) KRC_MUST_USE;
void krc_local_abandon(struct krc_storage *s, const char *name, const char *upload);

#endif
