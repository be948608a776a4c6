/*
 * Keeps the waypoints of each file in a list.  A file is known by its path and its checksum, because each
 * look-up of a manifest's window describes it anew.
 */
#include "archive/reading/waypoints.h"

#include "base/vec.h"

struct krc_waypoint_list {
    struct krc_waypoint *list;
    size_t count;
};

static int32_t version_of(const struct krc_manifest_file *file)
{
    return (int32_t)(file->row.checksum.value & INT32_MAX);
}

static struct krc_waypoint_list *find_route(const struct krc_waypoints *w,
                                            const struct krc_manifest_file *file)
{
    const size_t *index = krc_partition_map_find(&w->by_path, file->path, version_of(file));
    return index != NULL ? &w->routes[*index] : NULL;
}

static struct krc_waypoint_list *add_route(struct krc_waypoints *w,
                                           const struct krc_manifest_file *file)
{
    if (KRC_GROW(w->routes, w->count, NULL) < 0 ||
        krc_partition_map_add(&w->by_path, file->path, version_of(file), w->count, NULL) < 0)
        return NULL;
    w->routes[w->count] = (struct krc_waypoint_list){};
    return &w->routes[w->count++];
}

void krc_waypoints_add(struct krc_waypoints *w, const struct krc_manifest_file *file,
                       struct krc_waypoint waypoint)
{
    if (!file->row.checksum.is_known || file->size < file->row.bytes)
        return;
    pthread_mutex_lock(&w->mutex);
    struct krc_waypoint_list *r = find_route(w, file);
    r = r != NULL ? r : add_route(w, file);
    if (r != NULL && (r->count == 0 || r->list[r->count - 1].at < waypoint.at) &&
        KRC_GROW(r->list, r->count, NULL) >= 0)
        r->list[r->count++] = waypoint;
    pthread_mutex_unlock(&w->mutex);
}

struct krc_waypoint krc_waypoint_before(struct krc_waypoints *w,
                                        const struct krc_manifest_file *file, int64_t offset,
                                        int64_t timestamp_ms)
{
    struct krc_waypoint found = {};
    pthread_mutex_lock(&w->mutex);
    const struct krc_waypoint_list *r = find_route(w, file);
    if (r != NULL) {
        size_t by_offset = krc_count_up_to(offset, r->list, r->count, sizeof *r->list,
                                           offsetof(struct krc_waypoint, offset));
        size_t by_time = krc_count_below(timestamp_ms, r->list, r->count, sizeof *r->list,
                                         offsetof(struct krc_waypoint, newest_ms));
        if (by_offset > 0 || by_time > 0)
            found = r->list[(by_offset > by_time ? by_offset : by_time) - 1];
    }
    pthread_mutex_unlock(&w->mutex);
    return found;
}

void krc_waypoints_free(struct krc_waypoints *w)
{
    for (size_t i = 0; i < w->count; i++)
        free(w->routes[i].list);
    free(w->routes);
    krc_partition_map_free(&w->by_path);
    pthread_mutex_destroy(&w->mutex);
}
