/*
 * Stores the versions of each topic's column layout in an archive with journals.
 *
 * A topic's versions are a series of sealed objects: a head with the topic's name, and then the text.
 */
#include "output/journal/layouts.h"

#include <stdio.h>

#include "archive/sealed.h"
#include "archive/survey.h"
#include "store_tables/snapshot.h"

static struct krc_object_name layouts_of(const char *topic)
{
    struct krc_object_name directory;
    snprintf(directory.text, sizeof directory.text, "_krc/topics/%s/", topic);
    return directory;
}

/* A version that has just expired counts as absent. */
int krc_journals_load_layout(struct krc_storage *storage, const char *topic,
                             struct krc_stored_layout *layout, krc_error *error)
{
    struct krc_json *head = NULL;
    KRC_TRY(krc_series_find(storage, layouts_of(topic).text, 0, &layout->version, error));
    if (layout->version == 0)
        return KRC_OK;
    struct krc_object_name name = krc_series_name(layouts_of(topic).text, layout->version);
    int rc = krc_sealed_get(storage, name.text, &layout->text, &head, error);
    const char *own = krc_json_text_of(head, "topic");
    const char *rest = rc > 0 ? strchr((const char *)layout->text.data, '\n') : NULL;
    if (rc <= 0)
        layout->version = 0;
    else if (own == NULL || strcmp(own, topic) != 0 || rest == NULL)
        rc = krc_sealed_refuse(storage, name.text, error);
    else
        memmove(layout->text.data, rest + 1, strlen(rest));
    krc_json_free(head);
    return rc;
}

int krc_journals_put_layout(struct krc_storage *storage, const char *topic, int64_t version,
                            const char *text, krc_error *error)
{
    struct krc_strbuf head = {0};
    krc_build(&head, "\"topic\":");
    krc_build_json(&head, topic);
    int rc = krc_sealed_put(storage, krc_series_name(layouts_of(topic).text, version).text, &head,
                            text, KRC_IF_ABSENT, error);
    krc_strbuf_free(&head);
    return rc;
}

struct layout_walk {
    struct krc_storage *storage;
    krc_file_layout_fn *each;
    void *arg;
};

static int pass_with_text(void *arg, struct krc_checksum id, const char *text, krc_error *error)
{
    const struct layout_walk *w = arg;
    struct krc_buffer object = {0};
    int rc = text != NULL ? KRC_OK : krc_columns_read(w->storage, id, &object, error);
    if (text == NULL && rc >= 0 && object.len > 0)
        text = (const char *)object.data;
    if (rc >= 0 || rc == KRC_E_CORRUPT)
        rc = w->each(w->arg, id, text, error);
    krc_buffer_free(&object);
    return rc;
}

int krc_journals_each_file_layout(struct krc_storage *storage, struct krc_store **states,
                                  const char *topic, krc_file_layout_fn *each, void *arg,
                                  krc_error *error)
{
    struct krc_newest_commits newest = {0};
    int rc = KRC_OK;
    if (*states == NULL && (rc = krc_store_open_in_memory(states, storage->location, error)) >= 0)
        rc = krc_survey_states(storage, *states, &newest, error);
    krc_newest_commits_free(&newest);
    if (rc >= 0)
        return krc_store_each_file_layout(*states, topic, pass_with_text,
                                          &(struct layout_walk){storage, each, arg}, error);
    krc_store_close(*states);
    *states = NULL;
    return rc;
}
