/*
 * Parses the path of a time field, and counts the values that have no time there.
 */
#include "output/time_field.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "archive/file_names.h"
#include "base/bytes.h"
#include "base/kind.h"
#include "consumer/config/config.h"

struct krc_time_field {
    const krc_config *config;
    const char *text;
    struct krc_bytes path[KRC_TIME_FIELD_MAX / 2]; /* the names after "value" */
    pthread_mutex_t mutex;                         /* guards the fields below */
    long long missing;
    char first_topic[256];
    int32_t first_partition;
    int64_t first_offset;
    bool has_warned;
};

static bool parse_path(const char *text, struct krc_bytes *name)
{
    if (strlen(text) > KRC_TIME_FIELD_MAX || !krc_has_prefix(text, "value"))
        return false;
    for (text += strlen("value"); *text == '.'; text += name++->len) {
        text++;
        *name = (struct krc_bytes){(const uint8_t *)text, strcspn(text, ".")};
        if (name->len == 0)
            return false;
    }
    return *text == '\0';
}

int krc_time_field_new(struct krc_time_field **field, const krc_config *config, krc_error *error)
{
    const char *text = krc_config_text(config, "partition.time.field");
    *field = NULL;
    if (*text == '\0')
        return KRC_OK;
    if (config->partition_by == KRC_BY_NOTHING)
        return krc_fail(error, KRC_E_INVALID,
                        "--time-field (partition.time.field) chooses a record's directory: add "
                        "--partition-by day or hour");
    if ((*field = calloc(1, sizeof **field)) == NULL)
        return krc_fail_nomem(error, sizeof **field);
    pthread_mutex_init(&(*field)->mutex, NULL);
    (*field)->config = config;
    (*field)->text = text;
    if (parse_path(text, (*field)->path))
        return KRC_OK;
    return krc_fail(
        error, KRC_E_INVALID,
        "invalid --time-field (partition.time.field) \"%.200s\": use \"value\" and names "
        "after dots, such as value.event.time, with at most %d bytes",
        text, KRC_TIME_FIELD_MAX);
}

void krc_time_field_free(struct krc_time_field *field)
{
    if (field != NULL)
        pthread_mutex_destroy(&field->mutex);
    free(field);
}

const char *krc_time_field_text(const struct krc_time_field *field)
{
    return field != NULL ? field->text : "none";
}

static void count_missing(struct krc_time_field *field, const struct krc_topic_partition *place,
                          int64_t offset)
{
    pthread_mutex_lock(&field->mutex);
    if (field->missing++ == 0) {
        snprintf(field->first_topic, sizeof field->first_topic, "%s", place->topic);
        field->first_partition = place->partition;
        field->first_offset = offset;
    }
    pthread_mutex_unlock(&field->mutex);
}

int krc_time_field_read(struct krc_time_field *field, struct krc_field_decoder *decoder,
                        const struct krc_topic_partition *place, const struct krc_slice *slice,
                        bool is_repeated, int64_t *times_ms, krc_error *error)
{
    for (const struct krc_record *r = slice->begin; r < slice->end; r++, times_ms++) {
        *times_ms = -1;
        if (r->value.data == NULL)
            continue;
        KRC_TRY(krc_find_time(decoder, field->path, place, r, times_ms, error));
        if (*times_ms < 0 && !is_repeated)
            count_missing(field, place, r->offset);
    }
    return KRC_OK;
}

void krc_time_field_warn(struct krc_time_field *field, bool is_running)
{
    char text[800];
    if (field == NULL)
        return;
    pthread_mutex_lock(&field->mutex);
    long long count = field->has_warned ? 0 : field->missing;
    field->has_warned |= count > 0;
    pthread_mutex_unlock(&field->mutex);
    if (count == 0)
        return;
    snprintf(text, sizeof text,
             "%s%lld record%s no usable time in %s, first at offset %lld of %s-%d; such records go "
             "to dt=__HIVE_DEFAULT_PARTITION__",
             is_running ? "so far, " : "", count, count == 1 ? " has" : "s have", field->text,
             (long long)field->first_offset, field->first_topic, (int)field->first_partition);
    struct krc_event note = krc_note_event(KRC_KIND_NO_TIME, "", text);
    field->config->note(field->config->note_arg, &note);
}
