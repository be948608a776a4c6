/*
 * A disk for each process, below SQLite's file layer.  Real files play the page cache.  Here are the
 * flushed bytes, and the changes since; a power cut keeps any subset of their sectors.  Creating and
 * deleting a file is durable at once.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/simulation/simulation.h"

enum { DATABASE, WAL, JOURNAL, FILES, SECTOR = 4096, TRUNCATE = -1 };

struct change {
    int64_t at, len; /* `len` bytes follow; or TRUNCATE */
};

static struct disk {
    struct file {
        sqlite3_io_methods methods;
        struct krc_buffer flushed, changes;
    } files[FILES];
    int life;
    int writes_to_error; /* 0: none is planned */
    bool has_failed;
} disks[PROCESSES];

static sqlite3_vfs *real_vfs;
static const sqlite3_io_methods *real;

/* Each life has its own files, because the earlier ones still hold their locks. */
static const char *path_of(int process, int life, int file)
{
    static const char *const suffixes[FILES] = {"", "-wal", "-journal"};
    static char path[64];
    snprintf(path, sizeof path, "p%d.%d.db%s", process, life, suffixes[file]);
    return path;
}

const char *disk_path(void)
{
    return path_of(self, disks[self].life, DATABASE);
}

static void resize(struct krc_buffer *bytes, size_t len)
{
    static const uint8_t zeros[SECTOR];
    while (bytes->len < len)
        build_append(bytes, zeros, sizeof zeros);
    bytes->len = len;
}

static void overwrite(struct krc_buffer *bytes, size_t at, const uint8_t *data, size_t len)
{
    if (bytes->len < at + len)
        resize(bytes, at + len);
    memcpy(bytes->data + at, data, len);
}

static void apply(struct krc_buffer *bytes, const struct krc_buffer *changes, int percent)
{
    struct change c;
    for (size_t i = 0; i < changes->len; i += sizeof c + (c.len == TRUNCATE ? 0 : (size_t)c.len)) {
        memcpy(&c, changes->data + i, sizeof c);
        if (percent < 100 && any(100) >= percent)
            continue;
        if (c.len == TRUNCATE)
            resize(bytes, (size_t)c.at);
        else
            overwrite(bytes, (size_t)c.at, changes->data + i + sizeof c, (size_t)c.len);
    }
}

static void flush(struct file *file, int percent)
{
    apply(&file->flushed, &file->changes, percent);
    file->changes.len = 0;
}

static struct file *current_file(int process, int index)
{
    struct file *file = &disks[process].files[index];
    if (access(path_of(process, disks[process].life, index), F_OK) != 0)
        file->flushed.len = file->changes.len = 0;
    return file;
}

/* ---- SQLite's calls ---- */

static struct file *file_of(sqlite3_file *handle)
{
    struct file *file = disks[self].files;
    while (&file->methods != handle->pMethods)
        file++;
    return file;
}

static bool fails_now(void)
{
    process_step();
    if (disks[self].writes_to_error == 0 || --disks[self].writes_to_error > 0)
        return false;
    trace("p%d: the disk returns an error", self);
    errno = EIO;
    return disks[self].has_failed = true;
}

static int write_file(sqlite3_file *handle, const void *data, int len, sqlite3_int64 at)
{
    struct krc_buffer *changes = &file_of(handle)->changes;
    if (fails_now())
        return SQLITE_FULL;
    for (int done = 0; done < len; done += SECTOR) {
        struct change c = {at + done, len - done < SECTOR ? len - done : SECTOR};
        build_append(changes, &c, sizeof c);
        build_append(changes, (const char *)data + done, (size_t)c.len);
    }
    return real->xWrite(handle, data, len, at);
}

static int truncate_file(sqlite3_file *handle, sqlite3_int64 size)
{
    struct change c = {size, TRUNCATE};
    process_step();
    build_append(&file_of(handle)->changes, &c, sizeof c);
    return real->xTruncate(handle, size);
}

static int sync_file(sqlite3_file *handle, int flags)
{
    (void)flags;
    if (fails_now())
        return SQLITE_IOERR_FSYNC;
    process_sleep(any(20));
    flush(file_of(handle), 100);
    process_step();
    return SQLITE_OK;
}

static int open_file(sqlite3_vfs *vfs, const char *name, sqlite3_file *handle, int flags, int *out)
{
    (void)vfs;
    if (!(flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL | SQLITE_OPEN_MAIN_JOURNAL)))
        return real_vfs->xOpen(real_vfs, name, handle, flags, out);
    int index = flags & SQLITE_OPEN_MAIN_DB ? DATABASE : flags & SQLITE_OPEN_WAL ? WAL : JOURNAL;
    struct file *file = current_file(self, index);
    int rc = real_vfs->xOpen(real_vfs, name, handle, flags, out);
    if (rc != SQLITE_OK)
        return rc;
    real = handle->pMethods;
    file->methods = *real;
    file->methods.xWrite = write_file;
    file->methods.xTruncate = truncate_file;
    file->methods.xSync = sync_file;
    handle->pMethods = &file->methods;
    return SQLITE_OK;
}

void disk_open(void)
{
    static sqlite3_vfs vfs;
    sqlite3_config(SQLITE_CONFIG_SINGLETHREAD); /* a crash would leave mutexes locked */
    real_vfs = sqlite3_vfs_find(NULL);
    vfs = *real_vfs;
    vfs.zName = "simulation";
    vfs.xOpen = open_file;
    sqlite3_vfs_register(&vfs, true);
}

/* ---- Crashes ---- */

static void save(const char *path, const struct krc_buffer *bytes)
{
    unlink(path);
    if (bytes->len == 0)
        return;
    FILE *out = fopen(path, "wb");
    if (out == NULL || fwrite(bytes->data, bytes->len, 1, out) != 1 || fclose(out) != 0)
        violated("the simulation failed: cannot write %s", path);
}

void disk_crash(bool loses_power)
{
    static const int percents[] = {0, 50, 90, 100};
    for (int i = 0; i < FILES; i++) {
        struct file *file = current_file(self, i);
        struct krc_buffer cached = {0};
        if (loses_power)
            flush(file, percents[any(COUNT(percents))]);
        build_append(&cached, file->flushed.data, file->flushed.len);
        apply(&cached, &file->changes, 100);
        save(path_of(self, disks[self].life + 1, i), &cached);
        krc_buffer_free(&cached);
    }
    disks[self].life++;
}

sqlite3 *disk_inspect(int process)
{
    sqlite3 *db;
    if (sqlite3_open_v2(path_of(process, disks[process].life, DATABASE), &db, SQLITE_OPEN_READONLY,
                        real_vfs->zName) == SQLITE_OK)
        return db;
    sqlite3_close(db);
    return NULL;
}

void fail_disk(void)
{
    struct disk *disk = &disks[any(run.plan->processes)];
    disk->writes_to_error = 1 + any(30);
}

bool disk_has_failed(void)
{
    return disks[self].has_failed;
}

void disk_heal(void)
{
    for (int i = 0; i < PROCESSES; i++)
        disks[i].writes_to_error = 0;
}
