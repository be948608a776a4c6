/*
 * Files and directories of the input, and Hadoop's checksums.
 */
#include "migrate/translate/files.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/bytes.h"
#include "migrate/translate/document.h"
#include "base/crc.h"
#include "base/files.h"

int krc_location_path(char path[PATH_MAX], const char *directory, const char *name,
                      krc_error *error)
{
    size_t len = strlen(directory);
    const char *slash = len == 0 || directory[len - 1] == '/' ? "" : "/";
    if (snprintf(path, PATH_MAX, "%s%s%s", directory, slash, name) < PATH_MAX)
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID, "a path is too long: %.200s...", path);
}

const char *krc_location_name(const char *path)
{
    return strcmp(path, "-") == 0 ? "standard input" : path;
}

bool krc_location_is_directory(const char *path)
{
    struct stat status;
    return strcmp(path, "-") != 0 && stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

int krc_location_load(const char *path, struct krc_buffer *text, krc_error *error)
{
    bool is_stdin = strcmp(path, "-") == 0;
    int fd = is_stdin ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC), rc = KRC_OK;
    if (fd < 0)
        return krc_fail(error, KRC_E_IO, "cannot open %s: %s%s", path, strerror(errno),
                        strstr(path, ":/") != NULL ? "; copy it to a local disk first" : "");
    if (krc_read_to_end(fd, text, KRC_DOCUMENT_MAX - 1) < 0)
        rc = krc_fail_errno(error, "cannot read %s", krc_location_name(path));
    else if (text->len >= KRC_DOCUMENT_MAX)
        rc = krc_fail(error, KRC_E_TOO_LARGE, "%s is too large: more than %d MiB",
                      krc_location_name(path), KRC_DOCUMENT_MAX >> 20);
    if (!is_stdin)
        close(fd);
    return rc;
}

int krc_location_list(const char *path, krc_name_fn *visit, void *arg, krc_error *error)
{
    const char *name;
    DIR *dir = opendir(path);
    int rc = KRC_OK;
    if (dir == NULL)
        return krc_fail_errno(error, "cannot read the directory %s", path);
    while (rc >= 0 && (rc = krc_next_entry(dir, path, &name, error)) == 1)
        if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
            rc = visit(arg, name);
    closedir(dir);
    return rc;
}

/* ---- Checksums ------------------------------------------------------------------------------- */

enum { HADOOP_MAGIC = 0x63726300, HADOOP_CHUNK = 512, HADOOP_PIECE = 1 << 20 };

bool krc_hadoop_sums_path(char sums[PATH_MAX], const char *path)
{
    const char *name = strrchr(path, '/') + 1;
    return strlen(name) + strlen("..crc") <= NAME_MAX &&
           snprintf(sums, PATH_MAX, "%.*s.%s.crc", (int)(name - path), path, name) < PATH_MAX;
}

static int append_word(struct krc_buffer *sums, uint32_t word, krc_error *error)
{
    uint8_t bytes[4];
    krc_put_be32(bytes, word);
    return krc_buffer_append(sums, bytes, sizeof bytes, error);
}

/* -1: the file ends before it. */
static int64_t next_word(FILE *sums)
{
    uint8_t b[4];
    return fread(b, sizeof b, 1, sums) == 1 ? (int64_t)krc_be32(b) : -1;
}

static uint32_t chunk_sum(const uint8_t *data, size_t left, size_t chunk)
{
    return krc_crc32(0, data, left < chunk ? left : chunk);
}

int krc_hadoop_sums(const struct krc_buffer *text, struct krc_buffer *sums, krc_error *error)
{
    KRC_TRY(append_word(sums, HADOOP_MAGIC, error));
    KRC_TRY(append_word(sums, HADOOP_CHUNK, error));
    for (size_t at = 0; at < text->len; at += HADOOP_CHUNK)
        KRC_TRY(append_word(sums, chunk_sum(text->data + at, text->len - at, HADOOP_CHUNK), error));
    return KRC_OK;
}

struct summed_file {
    const char *path;
    FILE *data, *sums; /* the second may be NULL */
    uint8_t *piece;
    krc_error *error;
};

static int fail_sums(const struct summed_file *f, uint64_t at)
{
    return krc_fail(f->error, KRC_E_CORRUPT,
                    "%s is damaged: from byte %llu on, it does not match .%s.crc; if you have "
                    "edited it, delete that file",
                    f->path, (unsigned long long)at, strrchr(f->path, '/') + 1);
}

static int read_summed(const struct summed_file *f, krc_piece_fn *take, void *arg)
{
    int64_t word = f->sums == NULL                      ? HADOOP_CHUNK
                   : next_word(f->sums) == HADOOP_MAGIC ? next_word(f->sums)
                                                        : -1;
    if (word <= 0 || word > HADOOP_PIECE)
        return fail_sums(f, 0);
    size_t chunk = (size_t)word;
    uint64_t done = 0;
    while (!feof(f->data)) {
        size_t len = fread(f->piece, 1, HADOOP_PIECE / chunk * chunk, f->data);
        if (ferror(f->data))
            return krc_fail_errno(f->error, "cannot read %s", f->path);
        for (size_t at = 0; f->sums != NULL && at < len; at += chunk)
            if (next_word(f->sums) != chunk_sum(f->piece + at, len - at, chunk))
                return fail_sums(f, done + at);
        int rc = len == 0 ? 0 : take(arg, (struct krc_bytes){f->piece, len}, f->error);
        if (rc != 0)
            return rc;
        done += len;
    }
    return f->sums != NULL && next_word(f->sums) >= 0 ? fail_sums(f, done) : KRC_OK;
}

/* Opening a named pipe would block. */
static int open_regular(const char *path, FILE **file, krc_error *error)
{
    struct stat status;
    if (stat(path, &status) == 0 && !S_ISREG(status.st_mode))
        return krc_fail(error, KRC_E_INVALID, "%s is not a regular file", path);
    *file = fopen(path, "re");
    return *file == NULL ? krc_fail_errno(error, "cannot open %s", path) : KRC_OK;
}

/* Hadoop ignores an empty file of checksums, which a killed writer leaves. */
static int open_sums(struct summed_file *f)
{
    char path[PATH_MAX];
    struct stat status;
    int exists = krc_hadoop_sums_path(path, f->path) ? krc_path_status(path, &status, f->error) : 0;
    return exists > 0 && status.st_size > 0 ? open_regular(path, &f->sums, f->error) : exists;
}

int krc_hadoop_read(const char *path, krc_piece_fn *take, void *arg, krc_error *error)
{
    struct summed_file f = {.path = path, .error = error};
    int rc = open_regular(path, &f.data, error);
    if (f.data == NULL)
        return rc;
    f.piece = malloc(HADOOP_PIECE);
    /* hidden files are checksums, or what a writer had not finished */
    if (strrchr(path, '/')[1] != '.')
        rc = open_sums(&f);
    if (rc >= 0)
        rc = f.piece == NULL ? krc_fail_nomem(error, HADOOP_PIECE) : read_summed(&f, take, arg);
    if (f.sums != NULL)
        fclose(f.sums);
    fclose(f.data);
    free(f.piece);
    return rc;
}
