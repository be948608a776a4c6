/*
 * Loads the saved settings and groups of a backup's topics.
 *
 * The files are in an archive, or beside segments that have lost their manifest.
 */
#include "backup/restore/saved_topics.h"

#include "backup/restore/saved_files.h"
#include "base/files.h"
#include "base/names.h"
#include "kafka/logdir/load.h"

/* How many of the other paths may have such files. */
static size_t directory_count(const struct krc_restore_input *b)
{
    return b->places.count > 0 ? b->archives->other_count : 0;
}

/* 1: one of the paths has it. */
static int load_named(struct krc_restore_input *b, const char *name, struct krc_buffer *text,
                      krc_error *error)
{
    const struct krc_archives *a = b->archives;
    const struct krc_buffer *downloaded = krc_input_downloaded(b, name);
    int rc = downloaded != NULL;
    if (downloaded != NULL)
        KRC_TRY(krc_buffer_append(text, downloaded->data, downloaded->len, error));
    for (size_t i = 0; rc == 0 && i < a->count; i++)
        if (krc_listing_find(&a->manifests[i]->listing, name) != NULL)
            rc = krc_storage_get(a->manifests[i]->storage, name, text, error);
    for (size_t i = 0; rc == 0 && i < directory_count(b); i++)
        if ((rc = krc_has_file(a->others[i], name, error)) == 1)
            rc = krc_load_file(a->others[i], name, text, error);
    return rc;
}

int krc_input_read_saved(struct krc_restore_input *b, const char *name,
                         struct krc_saved_topic *saved, krc_error *error)
{
    struct krc_buffer text = {0};
    int found = load_named(b, name, &text, error), rc = found;
    if (found == 1)
        rc = krc_saved_topic_read(saved, name, (struct krc_bytes){text.data, text.len}, error);
    krc_buffer_free(&text);
    return rc < 0 ? rc : found;
}

static int report_if_marked(struct krc_restore_input *b, const char *topic, krc_error *error)
{
    char marker[sizeof KRC_SAVED_MARKER + KRC_TOPIC_NAME_MAX];
    struct krc_buffer text = {0};
    snprintf(marker, sizeof marker, KRC_SAVED_MARKER, topic);
    int rc = load_named(b, marker, &text, error);
    krc_buffer_free(&text);
    return rc <= 0 ? rc
                   : krc_report(b->findings, KRC_FOUND_FILE_MISSING, KRC_IN_TOPIC(topic), error,
                                KRC_SAVED_NAME " is missing, so the topic is restored "
                                               "without groups and settings",
                                topic);
}

static int find_saved(struct krc_restore_input *b, const struct krc_input_part *part,
                      struct krc_saved_topic *saved, krc_error *error)
{
    struct krc_object_name name = krc_saved_name(part->topic);
    int rc = krc_input_read_saved(b, name.text, saved, error);
    if (rc == 0 && part->place == NULL && b->keeps_to_point &&
        krc_point_settings(&b->point, part->in_point) != NULL)
        return krc_report(b->findings, KRC_FOUND_TARGET_DIFFERS, KRC_IN_TOPIC(part->topic), error,
                          "%s is missing, so the number of the topic's replicas is not known",
                          name.text);
    if (rc == 0)
        return report_if_marked(b, part->topic, error);
    if (rc < 0 || krc_same_or_unknown(&saved->id, &part->topic_id))
        return rc;
    krc_saved_topic_free(saved);
    *saved = (struct krc_saved_topic){0};
    name = krc_saved_name(krc_deleted_name(&part->topic_id).text);
    if ((rc = krc_input_read_saved(b, name.text, saved, error)) != 0 ||
        (b->keeps_to_point && krc_point_settings(&b->point, part->in_point) != NULL))
        return rc;
    return krc_report(b->findings, KRC_FOUND_GROUPS_MISSING, KRC_IN_TOPIC(part->topic), error,
                      "topic %s is restored without groups and settings: the saved ones "
                      "belong to another topic of that name",
                      part->topic);
}

/* A path inside an archive selects partitions, too. */
int32_t krc_input_lacking_partition(const struct krc_restore_input *b,
                                    const struct krc_input_part *parts, size_t count,
                                    const struct krc_saved_topic *saved)
{
    size_t at = 0;
    for (size_t i = 0; i < b->archives->count; i++)
        if (!b->archives->manifests[i]->is_whole)
            return -1;
    for (int32_t i = 0; i < saved->partitions; i++)
        if (at < count && parts[at].partition == i)
            at++;
        else if (b->selects(b->selection, parts->topic, i))
            return i;
    return -1;
}

int krc_input_load_saved(struct krc_restore_input *b, const struct krc_input_part *parts,
                         size_t count, struct krc_saved_topic *saved, krc_error *error)
{
    size_t first = 0;
    while (first < count && !parts[first].is_selected)
        first++;
    if (first == count)
        return KRC_OK;
    KRC_TRY(find_saved(b, &parts[first], saved, error));
    const struct krc_point_log *log = b->keeps_to_point ? parts[first].in_point : NULL;
    if (log != NULL && log->partitions > 0 && saved->partitions > 0)
        saved->partitions = log->partitions;
    if (saved->may_lack_groups && krc_input_wants_groups(b) &&
        (log == NULL || log->partitions == 0)) /* else its reason says so */
        KRC_TRY(krc_report(b->findings, KRC_FOUND_GROUPS_MISSING, KRC_NOWHERE, error,
                           "the backup may lack groups: it was saved without the permission to see "
                           "all groups; check the target's groups with krc offsets groups"));
    int32_t lacking = krc_input_lacking_partition(b, parts, count, saved);
    return lacking < 0 ? KRC_OK
                       : krc_report(b->findings, KRC_FOUND_PARTITION_MISSING,
                                    KRC_IN_PARTITION(parts->topic, lacking), error,
                                    "the backup lacks %s-%d, and has only %zu of the topic's %d "
                                    "partitions; add the archives or directories with the other "
                                    "partitions, or select only the partitions that it has",
                                    parts->topic, (int)lacking, count, (int)saved->partitions);
}

/* ---- Topics of which only the settings are left ----------------------------------------------- */

bool krc_input_lacks_topic(const struct krc_restore_input *b, const char *topic)
{
    for (size_t i = 0; i < b->count; i++)
        if (strcmp(b->parts[i].topic, topic) == 0)
            return false;
    return b->selects(b->selection, topic, 0);
}

static int check_saved_name(struct krc_restore_input *b, const char *name, krc_error *error)
{
    char topic[KRC_TOPIC_NAME_MAX + 1];
    if (!krc_topic_of_saved_name(name, topic) || !krc_input_lacks_topic(b, topic))
        return KRC_OK;
    bool is_younger = b->keeps_to_point && krc_point_knows_what_it_lacks(&b->point) &&
                      krc_point_find_log(&b->point, topic, 0) == NULL;
    return krc_report(
        b->findings, is_younger ? KRC_FOUND_NOTE : KRC_FOUND_PARTITION_MISSING, KRC_IN_TOPIC(topic),
        error, "topic %s is not restored: the backup has its settings, but none of its partitions",
        topic);
}

static int check_listed_names(struct krc_restore_input *b, const struct krc_listing *l,
                              krc_error *error)
{
    for (size_t i = 0; i < l->count; i++)
        KRC_TRY(check_saved_name(b, l->entries[i].name, error));
    return KRC_OK;
}

static int check_names_in(struct krc_restore_input *b, const char *directory, krc_error *error)
{
    struct krc_listing listing = {KRC_LIST_FILES, .prefix = KRC_SAVED_DIRECTORY "/"};
    struct krc_storage *storage = NULL;
    int rc = krc_has_file(directory, KRC_SAVED_DIRECTORY, error);
    if (rc == 1 && (rc = krc_storage_open_directory(&storage, directory, error)) >= 0 &&
        (rc = krc_storage_list(storage, &listing, error)) >= 0)
        rc = check_listed_names(b, &listing, error);
    krc_listing_free(&listing);
    krc_storage_close(storage);
    return rc;
}

int krc_input_check_saved_names(struct krc_restore_input *b, krc_error *error)
{
    for (size_t i = 0; i < b->archives->count; i++)
        if (b->archives->manifests[i]->is_whole)
            KRC_TRY(check_listed_names(b, &b->archives->manifests[i]->listing, error));
    for (size_t i = 0; i < directory_count(b); i++)
        KRC_TRY(check_names_in(b, b->archives->others[i], error));
    return KRC_OK;
}
