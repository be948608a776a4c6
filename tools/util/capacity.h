/*
 * Chooses how many threads a job uses, from what this process may have of the machine.
 */
#ifndef KRC_UTIL_CAPACITY_H
#define KRC_UTIL_CAPACITY_H

#include <stddef.h>
#include <stdint.h>

struct krc_capacity {
    int64_t processors, bytes;
};

/* Lowers `capacity` to the limits of a process's control groups, and of their parents.  `list` is a file
 * like /proc/self/cgroup, and `mount` a directory like /sys/fs/cgroup. */
void krc_apply_control_groups(struct krc_capacity *capacity, const char *list, const char *mount);

/* Returns `jobs`, or chooses a number for KRC_AUTO_JOBS.  The result is at least 1. */
size_t krc_count_threads(int64_t jobs, size_t partitions);

#endif
