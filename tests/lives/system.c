/*
 * What libkrc gets in place of the system's threads, sleep, processes and flushes.  lives.mk finds each
 * WRAP here, and lets the linker redirect those calls.
 */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "archive/local/fd_pool.h"
#include "backup/points/run_record.h"
#include "store/private.h"
#include "tests/lives/files.h"
#include "tests/lives/scheduler.h"

#define WRAP(name, ...)             \
    int __real_##name(__VA_ARGS__); \
    int __wrap_##name(__VA_ARGS__); \
    int __wrap_##name(__VA_ARGS__)

static int64_t milliseconds(const struct timespec *time)
{
    return (int64_t)time->tv_sec * 1000 + time->tv_nsec / 1000000;
}

/* ---- Threads ---- */

WRAP(pthread_create, pthread_t *id, const pthread_attr_t *attributes, void *(*main)(void *),
     void *arg)
{
    (void)attributes;
    *id = (pthread_t)(intptr_t)thread_start(main, arg);
    return 0;
}

WRAP(pthread_join, pthread_t id, void **result)
{
    (void)result;
    thread_join((int)(intptr_t)id);
    return 0;
}

pthread_t __wrap_pthread_self(void);
pthread_t __wrap_pthread_self(void)
{
    return (pthread_t)(intptr_t)thread_self();
}

WRAP(pthread_mutex_lock, pthread_mutex_t *mutex)
{
    while (pthread_mutex_trylock(mutex) != 0)
        thread_sleep(1);
    return 0;
}

static int wait_unlocked(pthread_cond_t *condition, pthread_mutex_t *mutex, int64_t until_ms)
{
    pthread_mutex_unlock(mutex);
    thread_wait(condition, until_ms);
    __wrap_pthread_mutex_lock(mutex);
    return life.now_ms < until_ms ? 0 : ETIMEDOUT;
}

WRAP(pthread_cond_wait, pthread_cond_t *condition, pthread_mutex_t *mutex)
{
    return wait_unlocked(condition, mutex, NEVER);
}

WRAP(pthread_cond_timedwait, pthread_cond_t *condition, pthread_mutex_t *mutex,
     const struct timespec *until)
{
    return wait_unlocked(condition, mutex, milliseconds(until));
}

WRAP(pthread_cond_broadcast, pthread_cond_t *condition)
{
    thread_wake(condition);
    return 0;
}

WRAP(pthread_cond_signal, pthread_cond_t *condition)
{
    return __wrap_pthread_cond_broadcast(condition);
}

/* ---- Sleeping and flushing ---- */

WRAP(nanosleep, const struct timespec *time, struct timespec *rest)
{
    (void)rest;
    thread_sleep(milliseconds(time));
    return 0;
}

WRAP(usleep, unsigned microseconds)
{
    thread_sleep(1 + microseconds / 1000);
    return 0;
}

WRAP(poll, struct pollfd *none, nfds_t zero, int ms)
{
    (void)none, (void)zero;
    thread_sleep(ms);
    return 0;
}

WRAP(sqlite3_sleep, int ms)
{
    thread_sleep(ms);
    return ms;
}

WRAP(krc_sync_file, int fd)
{
    char link[40], path[1000] = "";
    thread_before_effect();
    if (life.unwritable == NULL)
        return 0;
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink(link, path, sizeof path - 1) < 0 || strstr(path, life.unwritable) == NULL)
        return 0;
    errno = life.write_error;
    return -1;
}

WRAP(krc_sync_folder, int fd)
{
    return __wrap_krc_sync_file(fd);
}

/* ---- Processes, and the locks that end with them ---- */

static const struct process *lockers[1024]; /* by descriptor */
static struct database {
    sqlite3 *connection;
    const struct process *owner;
} databases[64];

/* gcov asks too, when it writes its counters. */
WRAP(getpid, void)
{
    return this_process() != NULL ? this_process()->id : __real_getpid();
}

WRAP(kill, int id, int no_signal)
{
    (void)no_signal;
    errno = ESRCH;
    return process_exists(id) ? 0 : -1;
}

WRAP(flock, int fd, int operation)
{
    if (fd >= COUNT(lockers))
        violated("too many descriptors: %d", fd);
    lockers[fd] = this_process();
    return __real_flock(fd, operation);
}

static struct database *find_database(const sqlite3 *connection)
{
    for (int i = 0; i < COUNT(databases); i++)
        if (databases[i].connection == connection)
            return &databases[i];
    violated("too many databases: %d", COUNT(databases));
}

WRAP(sqlite3_open_v2, const char *name, sqlite3 **connection, int flags, const char *vfs)
{
    int rc = __real_sqlite3_open_v2(name, connection, flags, vfs);
    *find_database(NULL) = (struct database){*connection, this_process()};
    return rc;
}

WRAP(sqlite3_close, sqlite3 *connection)
{
    *find_database(connection) = (struct database){0};
    return __real_sqlite3_close(connection);
}

/* Its write-ahead log stays, as after a kill. */
static void abandon_database(sqlite3 *connection)
{
    sqlite3_db_config(connection, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
    for (sqlite3_stmt *statement; (statement = sqlite3_next_stmt(connection, NULL)) != NULL;)
        sqlite3_finalize(statement);
    __wrap_sqlite3_close(connection);
}

void release_locks_of(const struct process *process)
{
    for (int fd = 0; fd < COUNT(lockers); fd++)
        if (lockers[fd] == process) {
            __real_flock(fd, LOCK_UN);
            lockers[fd] = NULL;
        }
    for (int i = 0; i < COUNT(databases); i++)
        if (databases[i].owner == process)
            abandon_database(databases[i].connection);
}

/* ---- Limits on files ---- */

WRAP(krc_archive_measure, struct krc_archive_size *size, struct krc_storage *storage, int pages_max,
     krc_error *error)
{
    struct krc_archive_size measured = {0};
    KRC_TRY(__real_krc_archive_measure(&measured, storage, pages_max, error));
    measured.files *= life.plan->is_large ? LARGE_SCALE : 1;
    if (measured.measured_ms > 0)
        *size = measured;
    return KRC_OK;
}

/* The free space of the real disk must not change what a seed does. */
WRAP(statvfs, const char *path, struct statvfs *disk)
{
    (void)path;
    *disk = (struct statvfs){.f_files = INT32_MAX, .f_favail = INT32_MAX};
    return 0;
}

void __real_krc_fd_pool_init(struct krc_fd_pool *pool);
void __wrap_krc_fd_pool_init(struct krc_fd_pool *pool);
void __wrap_krc_fd_pool_init(struct krc_fd_pool *pool)
{
    __real_krc_fd_pool_init(pool);
    if (life.plan->is_large)
        pool->limit = 2;
}

/* ---- Empty stores ---- */

/* Creating their tables would take a sixth of a life, so all but the first are copies of it. */
WRAP(krc_store_open_in_memory, struct krc_store **store, const char *name, krc_error *error)
{
    static sqlite3_int64 size;
    static const uint8_t *pages;
    static int version;
    if (pages == NULL) {
        KRC_TRY(__real_krc_store_open_in_memory(store, name, error));
        pages = sqlite3_serialize((*store)->db, "main", &size, 0);
        version = (*store)->version;
        return KRC_OK;
    }
    struct krc_store *copy = *store = malloc(sizeof *copy);
    *copy = (struct krc_store){.path = strdup(name), .version = version};
    if (__wrap_sqlite3_open_v2(":memory:", &copy->db, SQLITE_OPEN_READWRITE, NULL) != SQLITE_OK ||
        sqlite3_deserialize(
            copy->db, "main", memcpy(sqlite3_malloc((int)size), pages, (size_t)size), size, size,
            SQLITE_DESERIALIZE_FREEONCLOSE | SQLITE_DESERIALIZE_RESIZEABLE) != SQLITE_OK)
        violated("cannot copy a store: %s", sqlite3_errmsg(copy->db));
    return KRC_OK;
}
