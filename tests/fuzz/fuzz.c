#include "tests/fuzz/fuzz.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

void fuzz_broken(const char *file, int line, const char *rule)
{
    dprintf(STDERR_FILENO, "%s:%d: broken rule: %s\n", file, line, rule);
    abort();
}

bool fuzz_succeeded(int rc, const krc_error *error)
{
    if (rc >= 0)
        return true;
    must(error->code == rc && error->message[0] != '\0');
    must(strpbrk(error->message, "\a\b\n\r\033\177") == NULL);
    return false;
}

struct krc_bytes fuzz_text(const char *text)
{
    return (struct krc_bytes){(const uint8_t *)text, strlen(text)};
}

/* ---- The input ------------------------------------------------------------------------------- */

struct krc_bytes fuzz_take(struct krc_cursor *in, size_t len)
{
    struct krc_bytes bytes = {in->p, len < krc_left(in) ? len : krc_left(in)};
    in->p += bytes.len;
    return bytes;
}

struct krc_bytes fuzz_until(struct krc_cursor *in, char separator)
{
    const uint8_t *end = memchr(in->p, separator, krc_left(in));
    struct krc_bytes bytes = fuzz_take(in, end != NULL ? (size_t)(end - in->p) : SIZE_MAX);
    fuzz_take(in, 1);
    return bytes;
}

uint64_t fuzz_number(struct krc_cursor *in, size_t bytes)
{
    uint64_t number = 0;
    struct krc_bytes digits = fuzz_take(in, bytes);
    for (size_t i = 0; i < digits.len; i++)
        number = number << 8 | digits.data[i];
    return number;
}

int64_t fuzz_other_number(struct krc_cursor *in, int64_t number, size_t bytes)
{
    uint64_t how = fuzz_number(in, 1), near = how % 8 - 4;
    if (how < 128) /* nearly all of Kafka's error codes */
        return (int64_t)how;
    if (how < 160)
        return (int64_t)near;
    if (how < 192)
        return (int64_t)((uint64_t)number + near);
    if (how < 240) /* the highest and the lowest ones */
        return (int64_t)((UINT64_C(1) << (8 * bytes - 1)) + near);
    return (int64_t)fuzz_number(in, bytes);
}

/* ---- The folder ------------------------------------------------------------------------------ */

static char folder[32];

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)st, (void)type, (void)at;
    return remove(path);
}

static void remove_folder(void)
{
    nftw(folder, remove_one, 4, FTW_DEPTH | FTW_PHYS);
}

const char *fuzz_path(const char *name)
{
    static char path[128];
    if (folder[0] == '\0') {
        snprintf(folder, sizeof folder, "%s/krc-fuzz-XXXXXX",
                 access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
        must(mkdtemp(folder) != NULL && atexit(remove_folder) == 0);
    }
    snprintf(path, sizeof path, "%s/%s", folder, name);
    return path;
}

void fuzz_write(const char *name, struct krc_bytes content)
{
    if (content.data == NULL) {
        must(unlink(fuzz_path(name)) == 0 || errno == ENOENT);
        return;
    }
    int fd = open(fuzz_path(name), O_WRONLY | O_CREAT, 0600);
    must(fd >= 0 && write(fd, content.data, content.len) == (ssize_t)content.len);
    must(ftruncate(fd, (off_t)content.len) == 0);
    close(fd);
}

void fuzz_mkdir(const char *name)
{
    must(mkdir(fuzz_path(name), 0700) == 0 || errno == EEXIST);
}
