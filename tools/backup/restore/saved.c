/*
 * Formats and parses the file that has a topic's saved settings and group offsets.
 *
 * The file is also a file of offsets, for krc offsets import.
 */
#include "backup/restore/saved.h"

#include "admin/committed.h"
#include "backup/points/seal.h"
#include "base/json.h"
#include "base/names.h"
#include "base/vec.h"

enum { SAVED_VERSION = 1 };

struct krc_deleted_name krc_deleted_name(const struct krc_uuid *id)
{
    struct krc_deleted_name name;
    snprintf(name.text, sizeof name.text, "id=%s", krc_letters_of(id).text);
    return name;
}

bool krc_saved_is_purged(const struct krc_saved_topic *saved, const char *topic)
{
    const struct krc_committed *row;
    if (!krc_has_repartition_name(topic) || saved->settings.count == 0 ||
        krc_settings_number(&saved->settings, "retention.ms") >= 0 ||
        krc_settings_number(&saved->settings, "retention.bytes") >= 0)
        return false;
    for (size_t i = 0; (row = krc_committed_at(saved->offsets, i)) != NULL; i++)
        if (strncmp(topic, row->group, strlen(row->group)) == 0 && topic[strlen(row->group)] == '-')
            return true;
    return false;
}

static void write_topic(const void *what, FILE *out)
{
    const struct krc_saved_topic *saved = what;
    fprintf(out, "\"savedName\":\"%s\",\n", saved->topic);
    fprintf(out, "\"version\":%d,\"partitionCount\":%d,\"replicationFactor\":%d,\n", SAVED_VERSION,
            (int)saved->partitions, (int)saved->replicas);
    fprintf(out, "\"savedTopicId\":\"%s\",\"savedEpochs\":[", krc_letters_of(&saved->id).text);
    for (size_t i = 0; i < saved->epoch_count; i++)
        fprintf(out, "%s%d", i > 0 ? "," : "", (int)saved->epochs[i]);
    fputs("],\n", out);
    krc_settings_write_json(&saved->settings, out);
    fprintf(out, ",\n\"mayLackGroups\":%s,\"offsets\":", saved->may_lack_groups ? "true" : "false");
    krc_committed_write_json(saved->offsets, out);
    fputs("}\n", out);
}

int krc_saved_topic_print(const struct krc_saved_topic *saved, char **text, krc_error *error)
{
    return krc_print_sealed(write_topic, saved, text, error);
}

/* Either member demands the other, so that damage to one cannot make the file an unchecked one. */
static int read_seal(struct krc_saved_topic *saved, const struct krc_json *root,
                     struct krc_bytes text, krc_error *error)
{
    const char *topic = krc_json_text_of(root, "savedName");
    if (topic == NULL && krc_json_member(root, "checksum") == NULL)
        return KRC_OK;
    if (topic == NULL || !krc_seal_holds(text))
        return krc_fail(error, KRC_E_CORRUPT,
                        "the checksum is wrong: the file is damaged; if you have edited it, remove "
                        "\"checksum\" and \"savedName\" from it");
    saved->is_checked = true;
    return krc_arena_keep(&saved->texts, &saved->topic, topic, error);
}

/* 1: it has offsets. */
static int read_topic(struct krc_saved_topic *saved, const struct krc_json *root, krc_error *error)
{
    int64_t version = krc_json_natural_of(root, "version", INT32_MAX);
    const struct krc_json *offsets = krc_json_member(root, "offsets");
    if (version > SAVED_VERSION)
        return krc_fail(error, KRC_E_UNSUPPORTED, "version %d needs a newer krc", (int)version);
    saved->partitions = (int32_t)krc_json_natural_of(root, "partitionCount", INT32_MAX);
    saved->replicas = (int32_t)krc_json_natural_of(root, "replicationFactor", INT16_MAX);
    const char *id = krc_json_text_of(root, "savedTopicId");
    if (id != NULL && (strlen(id) != KRC_UUID_LETTERS || !krc_uuid_parse(id, &saved->id)))
        return krc_fail(error, KRC_E_CORRUPT, "savedTopicId is not a topic id");
    const struct krc_json *epoch = krc_json_items(krc_json_member(root, "savedEpochs"));
    for (; epoch != NULL; epoch = epoch->next) {
        KRC_TRY(KRC_GROW(saved->epochs, saved->epoch_count, error));
        saved->epochs[saved->epoch_count++] = (int32_t)krc_json_natural(epoch, INT32_MAX);
    }
    saved->may_lack_groups = krc_json_is(krc_json_member(root, "mayLackGroups"), KRC_JSON_TRUE);
    if (version < 1 || saved->partitions < 1 || saved->replicas < 0 ||
        !krc_json_is(offsets, KRC_JSON_ARRAY))
        return krc_fail(
            error, KRC_E_CORRUPT,
            "version, partitionCount, replicationFactor or offsets is missing, or not valid");
    KRC_TRY(krc_settings_read_json(&saved->settings, root, &saved->texts, error));
    return offsets->count > 0;
}

int krc_saved_add_offsets(struct krc_saved_topic *saved, const char *topic,
                          const krc_committed_list *all, krc_error *error)
{
    const struct krc_committed *row;
    for (size_t i = 0; (row = krc_committed_at(all, i)) != NULL; i++) {
        if (strcmp(row->topic, topic) != 0)
            continue;
        if (saved->offsets == NULL && (saved->offsets = krc_committed_list_new()) == NULL)
            return krc_fail_nomem(error, sizeof *saved->offsets);
        KRC_TRY(krc_committed_add(saved->offsets, row, error));
    }
    return KRC_OK;
}

int krc_saved_topic_parse(struct krc_saved_topic *saved, struct krc_bytes text, krc_error *error)
{
    struct krc_json *root;
    KRC_TRY(krc_json_parse(&root, text, error));
    int rc = read_seal(saved, root, text, error);
    if (rc >= 0)
        rc = read_topic(saved, root, error);
    krc_json_free(root);
    return rc <= 0 ? rc
                   : krc_committed_from_saved(&saved->offsets, (const char *)text.data, text.len,
                                              error);
}

int krc_saved_topic_read(struct krc_saved_topic *saved, const char *name, struct krc_bytes text,
                         krc_error *error)
{
    int rc = krc_saved_topic_parse(saved, text, error);
    if (rc >= 0 && saved->is_checked && strcmp(name, krc_saved_name(saved->topic).text) != 0 &&
        strcmp(name, krc_saved_name(krc_deleted_name(&saved->id).text).text) != 0)
        rc = krc_fail(error, KRC_E_CORRUPT,
                      "this is the file of topic \"%s\": it was renamed or swapped", saved->topic);
    if (rc < 0)
        krc_error_in(error, "%s", name);
    return rc;
}

int krc_saved_topic_get(struct krc_saved_topic *saved, struct krc_storage *storage,
                        const char *name, krc_error *error)
{
    struct krc_buffer text = {0};
    int found = krc_storage_get(storage, name, &text, error), rc = found;
    if (found == 1)
        rc = krc_saved_topic_read(saved, name, (struct krc_bytes){text.data, text.len}, error);
    krc_buffer_free(&text);
    return rc < 0 ? rc : found;
}

void krc_saved_topic_free(struct krc_saved_topic *saved)
{
    free(saved->epochs);
    free(saved->settings.list);
    krc_committed_list_free(saved->offsets);
    krc_arena_free(&saved->texts);
}
