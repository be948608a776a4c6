/*
 * Moves or copies files aside in a replay's directory.
 *
 * A copy that a crash has cut short does no harm: the original is truncated only afterwards.
 */
#include "output/targets/aside.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "archive/local/directory.h"
#include "base/bytes.h"
#include "base/files.h"
#include "base/system.h"

enum { PIECE_BYTES = 1 << 20 };

/* These two return 0, or -1 and errno. */
static int pour(int from, int to)
{
    char piece[1 << 14];
    for (ssize_t len; (len = read(from, piece, sizeof piece)) != 0;) {
        if (len < 0 && errno != EINTR)
            return -1;
        if (len > 0 && krc_write_all(to, piece, (size_t)len) != 0)
            return -1;
    }
    return krc_sync_file(to);
}

static int copy_entry(int from_directory, int to_directory, const char *entry)
{
    int from = openat(from_directory, entry, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (from < 0)
        return -1;
    int to = openat(to_directory, entry, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    return krc_close_after(from, to < 0 ? -1 : krc_close_after(to, pour(from, to)));
}

static int transfer(int from, int to, const char *entry, bool copies)
{
    if ((copies ? copy_entry(from, to, entry) : renameat(from, entry, to, entry)) != 0)
        return -1;
    return krc_sync_folder(to) == 0 ? krc_sync_folder(from) : -1;
}

int krc_set_aside(struct krc_storage *s, const char *name, const char *new_name, bool copies,
                  krc_error *error)
{
    int from = krc_open_directory_of(s, name, false), rc = -1;
    if (from < 0 && (errno == ENOTDIR || errno == ELOOP))
        return 0;
    int to = from < 0 ? -1 : krc_open_directory_of(s, new_name, true);
    if (to >= 0)
        rc = krc_close_after(to, transfer(from, to, krc_last_part(name), copies));
    if (from >= 0)
        rc = krc_close_after(from, rc);
    return rc == 0
               ? 1
               : krc_fail_errno(error, "cannot keep %s, which the store does not list, as %s/%s",
                                name, s->location, new_name);
}

int krc_aside_continues_as(struct krc_storage *s, const struct krc_entry *aside, int64_t at,
                           const struct krc_entry *other, krc_error *error)
{
    struct krc_buffer a = {0}, b = {0};
    int64_t common = krc_least(aside->bytes - at, other->bytes);
    int rc = 1;
    for (int64_t done = 0; rc == 1 && done < common; done += PIECE_BYTES) {
        size_t len = (size_t)krc_least(common - done, PIECE_BYTES);
        a.len = b.len = 0;
        if ((rc = s->ops->read_at(s, aside->name, at + done, len, &a, error)) == 1 &&
            (rc = s->ops->read_at(s, other->name, done, len, &b, error)) == 1)
            rc = a.len > 0 && a.len == b.len && memcmp(a.data, b.data, a.len) == 0;
    }
    krc_buffer_free(&a);
    krc_buffer_free(&b);
    return rc;
}

static void remove_empty_directories(struct krc_storage *s, const char *name)
{
    char path[2 * KRC_FILE_NAME_MAX];
    snprintf(path, sizeof path, "%s", name);
    for (char *slash; (slash = strrchr(path, '/')) != NULL;) {
        *slash = '\0';
        int parent = krc_open_directory_of(s, path, false);
        if (parent < 0 ||
            krc_close_after(parent, unlinkat(parent, krc_last_part(path), AT_REMOVEDIR)) != 0)
            return;
    }
}

int krc_drop_aside(struct krc_storage *s, const char *name, krc_error *error)
{
    KRC_TRY(s->ops->remove(s, name, error));
    remove_empty_directories(s, name);
    return KRC_OK;
}
