/* Finds partitions that checkpoints list, but that have no directory. */
#include "kafka/logdir/lost_folders.h"

#include <dirent.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/files.h"
#include "base/names.h"
#include "base/partition_map.h"
#include "base/vec.h"
#include "kafka/logdir/files.h"
#include "kafka/logdir/load.h"

struct adding {
    struct krc_lost_folders *lost;
    krc_has_folder_fn *has_folder;
    const void *arg;
    bool stopped_cleanly, are_starts;
    krc_error *error;
};

static int add_line(void *arg, const char *topic, size_t topic_len, int32_t partition,
                    int64_t offset)
{
    struct adding *adding = arg;
    struct krc_lost_folders *lost = adding->lost;
    char name[KRC_TOPIC_NAME_MAX + 1];
    if (offset <= 0 || !krc_is_topic_name(topic, topic_len))
        return KRC_OK;
    snprintf(name, sizeof name, "%.*s", (int)topic_len, topic);
    if (adding->has_folder(adding->arg, name, partition))
        return KRC_OK;
    KRC_TRY(KRC_GROW(lost->list, lost->count, adding->error));
    char *copy = strdup(name);
    if (copy == NULL)
        return krc_fail_nomem(adding->error, topic_len);
    lost->list[lost->count++] = (struct krc_lost_folder){.topic = copy,
                                                         .partition = partition,
                                                         .start = adding->are_starts ? offset : 0,
                                                         .end = adding->are_starts ? 0 : offset,
                                                         .is_certain = adding->stopped_cleanly};
    return KRC_OK;
}

static int read_checkpoint(struct adding *adding, const char *folder, const char *name)
{
    struct krc_buffer text = {0};
    int rc = krc_load_file(folder, name, &text, adding->error);
    if (rc == 1)
        rc = krc_offset_file_parse((const char *)text.data, text.len, add_line, adding,
                                   adding->error);
    krc_buffer_free(&text);
    return rc;
}

/* ---- Deleted or moved away ------------------------------------------------------------------- */

static bool ends_with(const char *text, const char *end)
{
    size_t len = strlen(text), end_len = strlen(end);
    return len >= end_len && strcmp(text + len - end_len, end) == 0;
}

static void drop(struct krc_lost_folders *lost, size_t i)
{
    free(lost->list[i].topic);
    lost->list[i] = lost->list[--lost->count];
}

/* Adds the partition if `name` is TOPIC-PARTITION.<uuid>-delete or -stray. */
static int add_removed(struct krc_partition_map *removed, const char *name, krc_error *error)
{
    char topic[NAME_MAX + 1], *end;
    const char *dot = strrchr(name, '.');
    if (dot == NULL || !(ends_with(name, "-delete") || ends_with(name, "-stray")))
        return KRC_OK;
    snprintf(topic, sizeof topic, "%.*s", (int)(dot - name), name);
    char *dash = strrchr(topic, '-');
    if (dash == NULL)
        return KRC_OK;
    *dash = '\0';
    long long partition = strtoll(dash + 1, &end, 10);
    if (end == dash + 1 || *end != '\0' || partition > INT32_MAX)
        return KRC_OK;
    return krc_partition_map_add(removed, topic, (int32_t)partition, 0, error);
}

static int find_removed(struct krc_partition_map *removed, const char *folder, krc_error *error)
{
    DIR *dir = opendir(folder);
    if (dir == NULL)
        return krc_fail_errno(error, "cannot read the directory %s", folder);
    int rc = KRC_OK;
    for (const char *entry; rc >= 0 && (rc = krc_next_entry(dir, folder, &entry, error)) > 0;)
        rc = add_removed(removed, entry, error);
    closedir(dir);
    return rc < 0 ? rc : KRC_OK;
}

static int drop_all_removed(struct krc_lost_folders *lost, const char *folder, size_t first,
                            krc_error *error)
{
    struct krc_partition_map removed = {0};
    int rc = first < lost->count ? find_removed(&removed, folder, error) : KRC_OK;
    for (size_t i = first; i < lost->count;)
        if (krc_partition_map_find(&removed, lost->list[i].topic, lost->list[i].partition) != NULL)
            drop(lost, i);
        else
            i++;
    krc_partition_map_free(&removed);
    return rc;
}

/* ---- Public functions ----------------------------------------------------------------------- */

int krc_lost_folders_add(struct krc_lost_folders *lost, const char *folder,
                         krc_has_folder_fn *has_folder, const void *arg, krc_error *error)
{
    size_t first = lost->count;
    int clean = krc_has_file(folder, ".kafka_cleanshutdown", error);
    KRC_TRY(clean);
    struct adding adding = {.lost = lost,
                            .has_folder = has_folder,
                            .arg = arg,
                            .stopped_cleanly = clean,
                            .error = error};
    KRC_TRY(read_checkpoint(&adding, folder, "recovery-point-offset-checkpoint"));
    if (!adding.stopped_cleanly)
        KRC_TRY(read_checkpoint(&adding, folder, "replication-offset-checkpoint"));
    adding.are_starts = true;
    KRC_TRY(read_checkpoint(&adding, folder, "log-start-offset-checkpoint"));
    return drop_all_removed(lost, folder, first, error);
}

static int by_name(const void *a, const void *b)
{
    const struct krc_lost_folder *x = a, *y = b;
    int c = strcmp(x->topic, y->topic);
    return c != 0 ? c : (x->partition > y->partition) - (x->partition < y->partition);
}

/* Merges what several checkpoints say of the same partition. */
static bool merge(struct krc_lost_folder *into, const struct krc_lost_folder *folder)
{
    if (by_name(into, folder) != 0)
        return false;
    into->start = folder->start > into->start ? folder->start : into->start;
    into->end = folder->end > into->end ? folder->end : into->end;
    into->is_certain &= folder->is_certain;
    return true;
}

void krc_lost_folders_settle(struct krc_lost_folders *lost, krc_has_folder_fn *has_folder,
                             const void *arg)
{
    struct krc_lost_folder *list = lost->list;
    size_t count = lost->count, kept = 0;
    if (count > 1)
        qsort(list, count, sizeof *list, by_name);
    for (size_t i = 0; i < count; i++)
        if (kept > 0 && merge(&list[kept - 1], &list[i]))
            free(list[i].topic);
        else
            list[kept++] = list[i];
    lost->count = 0;
    for (size_t i = 0; i < kept; i++)
        if ((list[i].end > 0 && list[i].end <= list[i].start) ||
            has_folder(arg, list[i].topic, list[i].partition))
            free(list[i].topic);
        else
            list[lost->count++] = list[i];
}

void krc_lost_folders_free(struct krc_lost_folders *lost)
{
    for (size_t i = 0; i < lost->count; i++)
        free(lost->list[i].topic);
    free(lost->list);
}
