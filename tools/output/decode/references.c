/*
 * Writes the paths of references, for Confluent's API and for Apicurio's.
 */
#include "output/decode/references.h"

#include <stdio.h>

#include "output/decode/urls.h"

enum { NAME_MAX_BYTES = 1000 };

#define LATEST_VERSION "/versions/latest#"

int krc_append_to_path(struct krc_buffer *path, const char *plain, const char *name,
                       krc_error *error)
{
    if (name == NULL || strlen(name) > NAME_MAX_BYTES)
        return krc_fail(error, KRC_E_CORRUPT, "a reference is not valid");
    KRC_TRY(krc_buffer_append(path, plain, strlen(plain), error));
    return krc_url_append_escaped(path, name, strlen(name), error);
}

size_t krc_context_length(const char *subject)
{
    const char *end =
        subject != NULL && strncmp(subject, ":.", 2) == 0 ? strchr(subject + 2, ':') : NULL;
    return end != NULL && end - subject < NAME_MAX_BYTES ? (size_t)(end + 1 - subject) : 0;
}

static int append_artifact(const struct krc_json *reference, struct krc_buffer *path,
                           krc_error *error)
{
    const char *group = krc_json_text_of(reference, "groupId");
    KRC_TRY(krc_append_to_path(path, "/groups/", group != NULL ? group : "default", error));
    KRC_TRY(
        krc_append_to_path(path, "/artifacts/", krc_json_text_of(reference, "artifactId"), error));
    KRC_TRY(krc_append_to_path(path, "/versions/", krc_json_text_of(reference, "version"), error));
    return krc_buffer_append(path, "", 1, error);
}

/*
 * Records may still use a deleted version.  The version -1 means the latest, which differs for schemas
 * of different ages.  So stores and archives keep it for each id, under a fragment that HTTP does not send.
 */
static int append_version(struct krc_buffer *path, const struct krc_schema_id *frame,
                          const struct krc_json *version, krc_error *error)
{
    char id[KRC_UUID_TEXT_SIZE], end[sizeof LATEST_VERSION + sizeof id];
    int number = (int)krc_json_natural(version, INT32_MAX);
    if (number >= 0)
        snprintf(end, sizeof end, "/versions/%d?deleted=true", number);
    else if (krc_json_is(version, KRC_JSON_NUMBER) && strcmp(version->text, "-1") == 0)
        snprintf(end, sizeof end, LATEST_VERSION "%s", krc_schema_id_text(frame, id));
    else
        return krc_fail(error, KRC_E_CORRUPT, "a reference is not valid");
    return krc_buffer_append(path, end, strlen(end) + 1, error);
}

/* A subject without a context is in its parent's. */
int krc_append_reference(struct krc_buffer *path, const struct krc_schema_id *frame,
                         const char *parent, const struct krc_json *reference, krc_error *error)
{
    const char *subject = krc_json_text_of(reference, "subject");
    if (!krc_schema_id_is_confluent(frame))
        return append_artifact(reference, path, error);
    KRC_TRY(krc_append_to_path(path, "/subjects/", "", error));
    if (krc_context_length(subject) == 0)
        KRC_TRY(krc_url_append_escaped(path, parent, krc_context_length(parent), error));
    KRC_TRY(krc_append_to_path(path, "", subject, error));
    return append_version(path, frame, krc_json_member(reference, "version"), error);
}

bool krc_is_path_of_latest(const char *path)
{
    return strstr(path, LATEST_VERSION) != NULL;
}
