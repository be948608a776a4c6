/*
 * Copies a checkpoint, and makes an output appear at once.
 */
#include "migrate/translate/publish.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/files.h"
#include "migrate/translate/files.h"
#include "base/partition_map.h"
#include "base/system.h"
#include "util/cleanup.h"
#include "util/tree.h"

enum { COPY_DEPTH_MAX = 16 };

/* What takes the place of a file of the input. */
enum replacement { BY_DOCUMENT, BY_ITS_SUMS };

struct publishing {
    const struct krc_documents *all;
    const struct krc_spark_checkpoint *checkpoint;
    const struct krc_interrupt *interrupt;
    struct krc_partition_map replaced; /* by the path in the input: the index of a document */
    char from[PATH_MAX], to[PATH_MAX]; /* of the current entry */
    int depth, fd;
    krc_error *error;
};

static int find_output_parent(const char *to, char parent[PATH_MAX], krc_error *error)
{
    char path[PATH_MAX];
    KRC_TRY(krc_location_path(path, "", to, error));
    return realpath(dirname(path), parent) == NULL ? krc_fail_errno(error, "cannot create %s", to)
                                                   : KRC_OK;
}

int krc_check_output_path(const char *to, const char *input, krc_error *error)
{
    char parent[PATH_MAX], root[PATH_MAX];
    struct stat status;
    if (to[0] == '\0')
        return krc_fail(error, KRC_E_INVALID, "the name of the output is empty");
    if (lstat(to, &status) == 0)
        return krc_fail(error, KRC_E_INVALID,
                        "%s exists already: remove it, or name another output", to);
    if (errno != ENOENT)
        return krc_fail_errno(error, "cannot create %s", to);
    KRC_TRY(find_output_parent(to, parent, error));
    if (input == NULL)
        return KRC_OK;
    if (realpath(input, root) == NULL)
        return krc_fail_errno(error, "cannot access %s", input);
    size_t len = strlen(root);
    if (strncmp(parent, root, len) == 0 && (parent[len] == '/' || parent[len] == '\0'))
        return krc_fail(
            error, KRC_E_INVALID,
            "%s is inside the checkpoint, which krc does not change: name another output", to);
    return KRC_OK;
}

/* ---- Files ----------------------------------------------------------------------------------- */

static int write_output_piece(void *arg, struct krc_bytes piece, krc_error *error)
{
    const struct publishing *p = arg;
    KRC_TRY(krc_check_interrupt(p->interrupt, "writing the translation", error));
    if (krc_write_all(p->fd, piece.data, piece.len) != 0)
        return krc_fail_errno(error, "cannot write %s", p->to);
    return KRC_OK;
}

/* Without `content`, copies the current file.  `like` may be NULL; else its time is kept, because
 * Spark goes by that when it deletes unused files of RocksDB. */
static int write_output_file(struct publishing *p, const struct krc_buffer *content,
                             const struct stat *like)
{
    p->fd = open(p->to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                 like != NULL ? like->st_mode & 0777 : 0666);
    if (p->fd < 0)
        return krc_fail_errno(p->error, "cannot create %s", p->to);
    int rc = content != NULL
                 ? write_output_piece(p, (struct krc_bytes){content->data, content->len}, p->error)
                 : krc_hadoop_read(p->from, write_output_piece, p, p->error);
    if (rc >= 0 && like != NULL) /* some file systems cannot */
        (void)futimens(
            p->fd, (const struct timespec[]){{.tv_nsec = UTIME_OMIT}, {.tv_sec = like->st_mtime}});
    if (rc >= 0 && krc_sync_file(p->fd) != 0)
        rc = krc_fail_errno(p->error, "cannot flush %s", p->to);
    if (close(p->fd) != 0 && rc >= 0)
        rc = krc_fail_errno(p->error, "cannot write %s", p->to);
    return rc;
}

static int copy_or_replace(struct publishing *p, const struct stat *status)
{
    KRC_AUTO(krc_buffer_free) struct krc_buffer sums = {0};
    const size_t *i = krc_partition_map_find(&p->replaced, p->from, BY_DOCUMENT);
    if (i != NULL)
        return write_output_file(p, &p->all->list[*i].output, status);
    if ((i = krc_partition_map_find(&p->replaced, p->from, BY_ITS_SUMS)) == NULL)
        return write_output_file(p, NULL, status);
    KRC_TRY(krc_hadoop_sums(&p->all->list[*i].output, &sums, p->error));
    return write_output_file(p, &sums, status);
}

/* ---- Directories ----------------------------------------------------------------------------- */

static int flush_output_directory(const char *path, krc_error *error)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = fd >= 0 && (krc_sync_folder(fd) == 0 || errno == EINVAL)
                 ? KRC_OK
                 : krc_fail_errno(error, "cannot flush %s", path);
    if (fd >= 0)
        close(fd);
    return rc;
}

static int descend_to(char path[PATH_MAX], const char *name, krc_error *error)
{
    char parent[PATH_MAX];
    memcpy(parent, path, strlen(path) + 1);
    return krc_location_path(path, parent, name, error);
}

static int copy_child(void *arg, const char *name);

/* Follows links: through a copied one, the new query would write into the old checkpoint. */
static int copy_current(struct publishing *p)
{
    struct stat status;
    if (stat(p->from, &status) != 0)
        return krc_fail_errno(p->error, "cannot access %s", p->from);
    if (!S_ISDIR(status.st_mode))
        return copy_or_replace(p, &status);
    if (p->depth > COPY_DEPTH_MAX)
        return krc_fail(p->error, KRC_E_TOO_LARGE, "directories are nested more than %d deep: %s",
                        COPY_DEPTH_MAX, p->from);
    if (mkdir(p->to, (status.st_mode & 0777) | 0700) != 0)
        return krc_fail_errno(p->error, "cannot create %s", p->to);
    KRC_TRY(krc_location_list(p->from, copy_child, p, p->error));
    return flush_output_directory(p->to, p->error);
}

static int copy_child(void *arg, const char *name)
{
    struct publishing *p = arg;
    size_t from_len = strlen(p->from), to_len = strlen(p->to);
    KRC_TRY(descend_to(p->from, name, p->error));
    KRC_TRY(descend_to(p->to, name, p->error));
    p->depth++;
    KRC_TRY(copy_current(p));
    p->depth--;
    p->from[from_len] = p->to[to_len] = '\0';
    return KRC_OK;
}

static int copy_checkpoint(struct publishing *p)
{
    char sums[PATH_MAX];
    for (size_t i = 0; i < p->all->count; i++) {
        KRC_TRY(krc_location_path(p->from, p->checkpoint->path, p->all->list[i].name, p->error));
        KRC_TRY(krc_partition_map_add(&p->replaced, p->from, BY_DOCUMENT, i, p->error));
        if (krc_hadoop_sums_path(sums, p->from))
            KRC_TRY(krc_partition_map_add(&p->replaced, sums, BY_ITS_SUMS, i, p->error));
    }
    KRC_TRY(krc_location_path(p->from, "", p->checkpoint->path, p->error));
    KRC_TRY(copy_current(p));
    return krc_spark_checkpoint_check_idle(p->checkpoint, p->error);
}

static int stage_and_rename(struct publishing *p, const char *stage, const char *to)
{
    KRC_TRY(krc_location_path(p->to, stage, "output", p->error));
    KRC_TRY(p->checkpoint->path != NULL ? copy_checkpoint(p)
                                        : write_output_file(p, &p->all->list[0].output, NULL));
    KRC_TRY(krc_check_output_path(to, NULL, p->error));
    return rename(p->to, to) == 0 ? KRC_OK : krc_fail_errno(p->error, "cannot create %s", to);
}

int krc_publish_documents(const struct krc_documents *all,
                          const struct krc_spark_checkpoint *checkpoint, const char *to,
                          const struct krc_interrupt *interrupt, krc_error *error)
{
    char parent[PATH_MAX], stage[PATH_MAX];
    struct publishing p = {all, checkpoint, interrupt, .error = error};
    KRC_TRY(find_output_parent(to, parent, error));
    KRC_TRY(krc_location_path(stage, parent, ".krc-translate-XXXXXX", error));
    if (mkdtemp(stage) == NULL)
        return krc_fail_errno(error, "cannot create %s", to);
    int rc = stage_and_rename(&p, stage, to);
    krc_partition_map_free(&p.replaced);
    krc_remove_tree(stage);
    return rc < 0 ? rc : flush_output_directory(parent, error);
}
