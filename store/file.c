/*
 * Checks the store's file and its file system.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#else
#include <sys/param.h>
#include <sys/mount.h>
#endif

#include "base/bytes.h"
#include "store/dumped.h"
#include "store/private.h"
#include "store/store.h"

#define HEADER_BYTES 100

/*
 * Reads the header through SQLite's own file layer.  With open(2) and close(2), closing would
 * release the POSIX locks that other connections of this process have on the file.
 */
static int read_header(const char *path, uint8_t header[HEADER_BYTES], sqlite3_int64 *size)
{
    sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
    char *name = calloc(1, (size_t)vfs->mxPathname + 1);
    sqlite3_file *file = calloc(1, (size_t)vfs->szOsFile);
    sqlite3_filename full = NULL;
    int rc = SQLITE_NOMEM;
    if (name == NULL || file == NULL)
        goto out;
    rc = vfs->xFullPathname(vfs, path, vfs->mxPathname + 1, name);
    if (rc != SQLITE_OK && rc != SQLITE_OK_SYMLINK)
        goto out;
    full = sqlite3_create_filename(name, "", "", 0, NULL);
    rc = full == NULL
             ? SQLITE_NOMEM
             : vfs->xOpen(vfs, full, file, SQLITE_OPEN_READONLY | SQLITE_OPEN_MAIN_DB, NULL);
    if (rc != SQLITE_OK)
        goto out;
    rc = file->pMethods->xFileSize(file, size);
    if (rc == SQLITE_OK)
        rc = file->pMethods->xRead(file, header, HEADER_BYTES, 0);
    file->pMethods->xClose(file);
out:
    sqlite3_free_filename(full);
    free(file);
    free(name);
    return rc == SQLITE_IOERR_SHORT_READ ? SQLITE_OK : rc;
}

/* Returns whether the file whose name is the store's path plus `suffix` exists and is not empty. */
static bool companion_has_bytes(const char *path, const char *suffix)
{
    char name[4096];
    struct stat st;
    int len = snprintf(name, sizeof name, "%s%s", path, suffix);
    return len > 0 && (size_t)len < sizeof name && stat(name, &st) == 0 && st.st_size > 0;
}

bool krc_store_has_wal(const char *path)
{
    return companion_has_bytes(path, "-wal");
}

static bool is_sqlite(const uint8_t *header, int64_t size)
{
    return size >= HEADER_BYTES && memcmp(header, "SQLite format 3", 16) == 0;
}

/*
 * SQLite's header, numbers big-endian:
 *      0  "SQLite format 3\0"
 *     16  page size uint16, 1 means 65536
 *     24  change counter uint32
 *     28  pages uint32, valid if the number at 92 equals the change counter
 *     60  user_version uint32: the schema version
 *     68  application_id uint32
 *     92  change counter for which "pages" is valid uint32
 */
int krc_store_check_header(const char *path, const uint8_t *header, int64_t size, krc_error *error)
{
    uint32_t version = krc_be32(header + 60);
    if (!is_sqlite(header, size))
        return krc_fail(error, KRC_E_STORE,
                        "%s is not a krc offset store (not a SQLite file); left unchanged", path);
    if (krc_be32(header + 68) != KRC_STORE_APPLICATION_ID)
        return krc_fail(
            error, KRC_E_STORE,
            "%s is not a krc offset store (a SQLite file of another program); left unchanged",
            path);
    if (version > KRC_STORE_ARCHIVE_VERSION)
        return krc_fail(error, KRC_E_STORE,
                        "the offset store %s is from a newer krc (version %u, this krc supports up "
                        "to %d); left unchanged",
                        path, version, KRC_STORE_ARCHIVE_VERSION);
    return KRC_OK;
}

bool krc_store_is_foreign(const char *path)
{
    struct stat st;
    uint8_t header[HEADER_BYTES] = {0};
    sqlite3_int64 size = 0;
    return stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
           read_header(path, header, &size) == SQLITE_OK && is_sqlite(header, size) &&
           krc_be32(header + 68) != KRC_STORE_APPLICATION_ID;
}

/* Returns 1 if the file has its full size, and 0 if krc was killed while it created the file. */
static int check_size(const char *path, const uint8_t *header, int64_t size, krc_error *error)
{
    uint32_t page_size = krc_be16(header + 16) == 1 ? 65536 : krc_be16(header + 16);
    uint32_t pages = krc_be32(header + 28), version = krc_be32(header + 60);
    bool pages_valid = krc_be32(header + 24) == krc_be32(header + 92);
    bool is_short = pages_valid && size < (int64_t)pages * page_size;
    if (version >= 1 && (!is_short || krc_store_has_wal(path)))
        return 1;
    if (is_short && companion_has_bytes(path, "-journal"))
        return 0;
    return krc_fail(error, KRC_E_STORE,
                    "the offset store %s is damaged (%lld bytes instead of %lld); left unchanged, "
                    "restore it from a backup",
                    path, (long long)size, (long long)pages * page_size);
}

int krc_store_check_file(const char *path, krc_error *error)
{
    struct stat st;
    if (strncmp(path, "s3://", 5) == 0)
        return krc_fail(error, KRC_E_INVALID,
                        "an offset store is a local SQLite file, and cannot be in a bucket: to see "
                        "how far a replay into a bucket has come, use krc files or krc offsets at "
                        "-d, or for a replay with --join, the lag of its group in the cluster");
    if (stat(path, &st) < 0)
        return errno == ENOENT ? 0 : krc_fail_errno(error, "cannot read the offset store %s", path);
    if (!S_ISREG(st.st_mode))
        return krc_fail(error, KRC_E_STORE,
                        "%s is not a regular file: name the offset store's own file, such as the "
                        "krc.db in a replay's directory",
                        path);
    if (st.st_size == 0)
        return 0;
    uint8_t header[HEADER_BYTES] = {0};
    sqlite3_int64 size = 0;
    errno = 0;
    int rc = read_header(path, header, &size);
    if (rc == SQLITE_NOMEM)
        return krc_fail_nomem(error, HEADER_BYTES);
    if (rc != SQLITE_OK)
        return krc_fail_errno(error, "cannot read the offset store %s", path);
    /* krc was killed while it created the file: SQLite rolls it back to an empty one. */
    if (header[0] == 0 && companion_has_bytes(path, "-journal"))
        return 0;
    if (is_sqlite(header, size) && krc_be32(header + 60) == 0 && krc_be32(header + 68) == 0)
        KRC_TRY(krc_store_refuse_dumped(path, error));
    KRC_TRY(krc_store_check_header(path, header, size, error));
    return check_size(path, header, size, error);
}

/*
 * Returns whether a rollback journal refers to another file.  The journal of a transaction in
 * several databases ends with the name of a "super-journal", which SQLite deletes after a rollback.
 * krc has no such transactions, and the name may be of any file.  The journal then ends with: name,
 * its length uint32, its checksum uint32, the 8 bytes that begin a journal
 */
static int names_another_file(const char *path, off_t size, krc_error *error)
{
    static const uint8_t magic[] = {0xd9, 0xd5, 0x05, 0xf9, 0x20, 0xa1, 0x63, 0xd7};
    uint8_t end[sizeof magic] = {0};
    if (size <= (off_t)sizeof end)
        return 0;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) /* another process may just have committed */
        return errno == ENOENT ? 0 : krc_fail_errno(error, "cannot open %s", path);
    int rc = pread(fd, end, sizeof end, size - (off_t)sizeof end) < 0
                 ? krc_fail_errno(error, "cannot read %s", path)
                 : memcmp(end, magic, sizeof magic) == 0;
    close(fd);
    return rc;
}

/* Refuses a -journal, -wal or -shm file that is unsafe to open.  SQLite would block on a FIFO. */
static int check_companion(const char *store, const char *suffix, krc_error *error)
{
    char path[4096];
    struct stat st;
    snprintf(path, sizeof path, "%s%s", store, suffix);
    if (lstat(path, &st) < 0)
        return errno == ENOENT ? KRC_OK : krc_fail_errno(error, "cannot access %s", path);
    int is_foreign = !S_ISREG(st.st_mode);
    if (!is_foreign && strcmp(suffix, "-journal") == 0)
        is_foreign = names_another_file(path, st.st_size, error);
    if (is_foreign <= 0)
        return is_foreign;
    return krc_fail(error, KRC_E_STORE,
                    "%s was not written by krc, and is not safe to use; remove it, or restore the "
                    "offset store from a backup",
                    path);
}

int krc_store_check_companions(sqlite3 *db, krc_error *error)
{
    const char *store = sqlite3_db_filename(db, "main");
    KRC_TRY(check_companion(store, "-journal", error));
    KRC_TRY(check_companion(store, "-wal", error));
    return check_companion(store, "-shm", error);
}

char *krc_store_folder(const char *path)
{
    const char *slash = strrchr(path, '/');
    if (slash == NULL)
        return strdup(".");
    return strndup(path, slash == path ? 1 : (size_t)(slash - path));
}

static const struct {
    unsigned long f_type;
    const char *name;
} network_file_systems[] = {
    {0x00006969, "NFS"},  {0x0000517b, "SMB"},  {0xff534d42, "CIFS"},   {0xfe534d42, "SMB"},
    {0x01021997, "9p"},   {0x5346414f, "AFS"},  {0x6b414653, "AFS"},    {0x00c36400, "Ceph"},
    {0x73757245, "Coda"}, {0x0000564c, "NCP"},  {0x0bd00bd0, "Lustre"}, {0x7461636f, "OCFS2"},
    {0x01161970, "GFS2"}, {0x47504653, "GPFS"},
};

/* The FUSE file systems that are known to be remote.  Others can be local, such as a container's
 * overlay. */
static const char *const network_fuse_types[] = {
    "sshfs", "s3fs", "glusterfs", "rclone", "davfs", "gcsfuse", "goofys", "mfs", "curlftpfs",
};

const char *krc_store_network_file_system(unsigned long f_type, const char *fuse_type)
{
    for (size_t i = 0; i < sizeof network_file_systems / sizeof *network_file_systems; i++)
        if (network_file_systems[i].f_type == (f_type & 0xffffffff))
            return network_file_systems[i].name;
    if (f_type != 0x65735546 || fuse_type == NULL || strncmp(fuse_type, "fuse.", 5) != 0)
        return NULL;
    for (size_t i = 0; i < sizeof network_fuse_types / sizeof *network_fuse_types; i++)
        if (strcmp(network_fuse_types[i], fuse_type + 5) == 0)
            return network_fuse_types[i];
    return NULL;
}

#ifdef __linux__

/* The type of the file system on a device: "36 35 98:0 / /mnt opts... - TYPE source opts". */
static void mounted_type(dev_t device, char type[64])
{
    FILE *file = fopen("/proc/self/mountinfo", "re");
    char *line = NULL;
    size_t capacity = 0;
    type[0] = '\0';
    while (file != NULL && getline(&line, &capacity, file) >= 0) {
        unsigned major_number, minor_number;
        const char *dash = strstr(line, " - ");
        if (dash != NULL && sscanf(line, "%*d %*d %u:%u", &major_number, &minor_number) == 2 &&
            makedev(major_number, minor_number) == device)
            sscanf(dash, " - %63s", type);
    }
    free(line);
    if (file != NULL)
        fclose(file);
}

static const char *network_name(const struct statfs *fs, dev_t device)
{
    char type[64];
    mounted_type(device, type);
    return krc_store_network_file_system((unsigned long)fs->f_type, type);
}

#else

static const char *network_name(const struct statfs *fs, dev_t device)
{
    (void)device;
    return fs->f_flags & MNT_LOCAL ? NULL : fs->f_fstypename;
}

#endif

int krc_store_require_local(const char *path, krc_error *error)
{
    char *folder = krc_store_folder(path);
    struct statfs fs;
    struct stat st;
    if (folder == NULL)
        return krc_fail_nomem(error, strlen(path));
    const char *at = stat(path, &st) == 0 ? path : folder;
    int rc = KRC_OK;
    if (stat(at, &st) < 0 || statfs(at, &fs) < 0) {
        rc = krc_fail_errno(error, "cannot create the offset store %s in %s", path, folder);
        goto out;
    }
    const char *name = network_name(&fs, st.st_dev);
    if (name != NULL)
        rc = krc_fail(error, KRC_E_STORE,
                      "the offset store %s is on a network file system (%s), where SQLite's "
                      "write-ahead log does not work; use a local disk",
                      path, name);
out:
    free(folder);
    return rc;
}
