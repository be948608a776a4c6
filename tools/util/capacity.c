/*
 * Reads the limits of the machine, the process and its container.
 *
 * libuv knows the memory limit of today's control groups only since 1.45, and their processor limit since
 * 1.49, so both are read here.
 */
#include "util/capacity.h"

#include <krc.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <uv.h>

#include "base/bytes.h"

/* Returns the number at this index of a file's first line.  It is not positive if there is no limit. */
static int64_t read_limit(const char *group, const char *name, int index)
{
    char path[PATH_MAX], line[64] = "", *rest = line;
    FILE *file = snprintf(path, sizeof path, "%s/%s", group, name) < (int)sizeof path
                     ? fopen(path, "re")
                     : NULL;
    if (file == NULL)
        return 0;
    int64_t number = fgets(line, sizeof line, file) != NULL ? strtoll(line, &rest, 10) : 0;
    (void)fclose(file);
    return index == 0 ? number : strtoll(rest, NULL, 10);
}

static void lower_to(int64_t *value, int64_t limit)
{
    if (limit > 0 && limit < *value)
        *value = limit;
}

static void apply_quota(struct krc_capacity *c, int64_t quota, int64_t period)
{
    if (quota > 0 && period > 0)
        lower_to(&c->processors, (quota - 1) / period + 1);
}

/* Each limit has one name in version 2 of control groups, and another in version 1. */
static void apply_group(struct krc_capacity *c, const char *group)
{
    apply_quota(c, read_limit(group, "cpu.max", 0), read_limit(group, "cpu.max", 1));
    apply_quota(c, read_limit(group, "cpu.cfs_quota_us", 0),
                read_limit(group, "cpu.cfs_period_us", 0));
    lower_to(&c->bytes, read_limit(group, "memory.max", 0));
    lower_to(&c->bytes, read_limit(group, "memory.limit_in_bytes", 0));
}

/* A line is ID:CONTROLLERS:PATH.  A container sees its own group at the mount, whatever the path says. */
void krc_apply_control_groups(struct krc_capacity *capacity, const char *list, const char *mount)
{
    char line[PATH_MAX], group[2 * PATH_MAX];
    FILE *file = fopen(list, "re");
    if (file == NULL)
        return;
    while (fgets(line, sizeof line, file) != NULL) {
        char *path = line;
        (void)strsep(&path, ":");
        const char *controllers = strsep(&path, ":");
        if (path == NULL || (*controllers != '\0' && strstr(controllers, "cpu") == NULL &&
                             strstr(controllers, "memory") == NULL))
            continue;
        for (char *end = path + strcspn(path, "\n"); end != NULL; end = strrchr(path, '/')) {
            *end = '\0';
            snprintf(group, sizeof group, "%s/%s%s", mount, controllers, path);
            apply_group(capacity, group);
        }
    }
    (void)fclose(file);
}

static int64_t limit_of_process(int resource)
{
    struct rlimit limit;
    return getrlimit(resource, &limit) == 0 && limit.rlim_cur < INT64_MAX / 2
               ? (int64_t)limit.rlim_cur
               : INT64_MAX;
}

/* A job has buffers, files and connections of its own.  Disks and brokers rarely feed more than 16. */
size_t krc_count_threads(int64_t jobs, size_t partitions)
{
    enum { THREADS_MAX = 16, BYTES_PER_THREAD = 512 << 20, DESCRIPTORS_PER_THREAD = 64 };
    if (jobs != KRC_AUTO_JOBS || partitions <= 1)
        return (size_t)krc_greatest(jobs, 1);
    struct krc_capacity c = {uv_available_parallelism(), limit_of_process(RLIMIT_AS)};
    lower_to(&c.bytes, (int64_t)uv_get_total_memory());
    krc_apply_control_groups(&c, "/proc/self/cgroup", "/sys/fs/cgroup");
    int64_t affordable = krc_least(c.bytes / BYTES_PER_THREAD,
                                   limit_of_process(RLIMIT_NOFILE) / DESCRIPTORS_PER_THREAD);
    int64_t useful = krc_least(krc_least(c.processors, (int64_t)partitions), THREADS_MAX);
    return (size_t)krc_greatest(krc_least(affordable, useful), 1);
}
