/*
 * Reports the effects of a restore that may surprise the target's applications.
 *
 * Notes go only to the findings of the configuration.  The restore's own list has no such severity,
 * and programs take an empty one for success.
 */
#include "backup/restore/side_effects.h"

#include "admin/groups/group_cluster.h"
#include "consumer/private.h"

#define RESTORE_NOTE(r, topic, ...) \
    krc_tell((r)->findings.parent, KRC_FOUND_NOTE, KRC_IN_TOPIC(topic), __VA_ARGS__)
#define WITHOUT_MARKERS                                                                          \
    "%s writes no markers, but is slower, and cannot undo a batch that a retry or a killed run " \
    "duplicates"

/* ---- Markers --------------------------------------------------------------------------------- */

/* Each round ends with a marker, which has the broker's time. */
static bool puts_markers_among_records(const struct krc_restore_topic *t)
{
    int64_t bytes = 0;
    bool appends = false;
    for (const struct krc_restore_partition *p = t->partitions; p < t->partitions + t->count; p++) {
        bytes += p->row.bytes;
        appends |= p->row.found > 0 && p->row.found < p->row.records;
    }
    return appends || bytes > KRC_FIRST_ROUND_BYTES;
}

static bool is_registry_topic(const struct krc_restore_topic *t)
{
    return strstr(t->name, "_schemas") != NULL || strstr(t->to_name, "_schemas") != NULL;
}

static void note_markers(krc_restore *r)
{
    const char *label = krc_option_label(r->options, KRC_OPTION_NO_TRANSACTIONS);
    const struct krc_restore_topic *first = NULL;
    char others[40] = "";
    size_t count = 0;
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++) {
        if (t->transactional_id == NULL || !krc_restore_lacks_records(t))
            continue;
        if (is_registry_topic(t))
            RESTORE_NOTE(r, t->name,
                         "topic %s will end in a transaction marker, which can make a registry "
                         "such as an older Karapace hang, waiting for a record; " WITHOUT_MARKERS,
                         t->to_name, label);
        if (puts_markers_among_records(t) && count++ == 0)
            first = t;
    }
    if (count > 1)
        snprintf(others, sizeof others, " and %zu more", count - 1);
    if (first != NULL)
        RESTORE_NOTE(
            r, first->name,
            "in topic %s%s, transaction markers with the present time will lie among older "
            "records, so other clients that seek by time will start too early; " WITHOUT_MARKERS,
            first->to_name, others, label);
}

/* ---- Deleted records ------------------------------------------------------------------------- */

static void note_deleted_records(krc_restore *r)
{
    for (const struct krc_restore_partition *p = r->partitions; p < r->partitions + r->count; p++)
        if (p->row.found == 0 && p->row.records > 0 && p->part->in_point != NULL &&
            p->part->from < p->part->in_point->start) {
            RESTORE_NOTE(r, p->row.topic,
                         "records that Kafka had deleted before the point are restored too, such "
                         "as those of %s-%d before offset %lld; %s leaves them out",
                         p->row.topic, (int)p->row.partition, (long long)p->part->in_point->start,
                         krc_option_label(r->options, KRC_OPTION_AS_IT_WAS));
            return;
        }
}

/* ---- Groups ---------------------------------------------------------------------------------- */

static bool is_beside_original(const krc_restore *r, const struct krc_restore_group *g)
{
    const struct krc_log_place *place = g->partition->part->place;
    bool is_own_cluster = place != NULL && place->cluster_id[0] != '\0' &&
                          strcmp(place->cluster_id, krc_cluster_name(r->logs)) == 0;
    return strcmp(g->topic->name, g->topic->to_name) != 0 && (g->reads_original || is_own_cluster);
}

static void note_drill(krc_restore *r)
{
    const char *named = NULL;
    for (size_t i = 0; i < r->group_count; i++) {
        const struct krc_restore_group *g = &r->groups[i];
        if (!g->exists || g->change.old_offset >= 0 || !is_beside_original(r, g) ||
            (named != NULL && strcmp(named, g->change.group) == 0))
            continue;
        named = g->change.group;
        RESTORE_NOTE(r, g->topic->name,
                     "groups keep their names, so group %s gets offsets in topic %s; for a "
                     "test restore that changes no group, use %s",
                     named, g->topic->to_name, krc_option_label(r->options, KRC_OPTION_NO_GROUPS));
    }
}

/* The point's offsets in partitions that are not restored, and whose originals the target has. */
static int list_unselected_offsets(krc_restore *r, krc_committed_list *list)
{
    const struct krc_restore_input *b = &r->backup;
    const struct krc_committed *row;
    for (size_t i = 0, unselected = 0; (row = krc_committed_at(b->point.offsets, i)) != NULL; i++) {
        const struct krc_point_log *log = krc_point_find_log(&b->point, row->topic, row->partition);
        struct krc_uuid id;
        if (log == NULL || b->selects(b->selection, row->topic, row->partition))
            continue;
        if (unselected++ == 0)
            KRC_TRY(krc_load_topics(r->logs, NULL, 0, r->error));
        if (krc_source_has(r->logs, row->topic, row->partition, &id) &&
            krc_same_or_unknown(&id, &log->topic_id))
            KRC_TRY(krc_committed_add(list, row, r->error));
    }
    return KRC_OK;
}

static int report_groups_past(krc_restore *r, const struct krc_restore_topic *t,
                              const krc_committed_list *then, const krc_committed_list *now)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(then, i)) != NULL; i++) {
        const struct krc_committed *later = krc_committed_match(now, row);
        if (later != NULL && later->offset > row->offset)
            KRC_TRY(KRC_REPORT(r, GROUP_OFFSET, KRC_IN_TOPIC(row->topic, .group = row->group),
                               "group %s is further on in topic %s than at point %lld, and keeps "
                               "its offsets; if it writes to a restored topic such as %s, its "
                               "output since that point is lost: rewind it with krc offsets reset",
                               row->group, row->topic, (long long)r->backup.point.id, t->to_name));
    }
    return KRC_OK;
}

/* Nothing shows which groups write to the topic that goes back in time. */
static int check_unselected_inputs(krc_restore *r, const struct krc_restore_topic *t)
{
    krc_committed_list *then = krc_committed_list_new(), *now = krc_committed_list_new();
    krc_group_list *groups = krc_group_list_new();
    int rc = then == NULL || now == NULL || groups == NULL ? krc_fail_nomem(r->error, sizeof *then)
                                                           : list_unselected_offsets(r, then);
    if (rc >= 0 && then->count > 0)
        rc = krc_groups_read_listed(r->client, then, now, groups, r->error);
    if (rc >= 0)
        rc = report_groups_past(r, t, then, now);
    krc_group_list_free(groups);
    krc_committed_list_free(now);
    krc_committed_list_free(then);
    return rc == KRC_E_REFUSED || rc == KRC_E_UNSUPPORTED ? KRC_OK : rc;
}

int krc_restore_report_side_effects(krc_restore *r)
{
    note_markers(r);
    if (r->backup.keeps_to_point)
        note_deleted_records(r);
    if (!krc_input_wants_groups(&r->backup))
        return KRC_OK;
    note_drill(r);
    for (const struct krc_restore_topic *t = r->topics; t < r->topics + r->topic_count; t++)
        if (krc_restore_is_untouched(t) && strcmp(t->name, t->to_name) == 0)
            return check_unselected_inputs(r, t);
    return KRC_OK;
}
