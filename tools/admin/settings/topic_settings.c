/*
 * Stores a topic's settings, and converts them to and from JSON.
 *
 * A topic has a few dozen settings, so they are searched one by one.
 */
#include "admin/settings/topic_settings.h"

#include "util/json_string.h"
#include "base/vec.h"

int krc_settings_add(struct krc_topic_settings *s, struct krc_topic_setting setting,
                     krc_error *error)
{
    KRC_TRY(KRC_GROW(s->list, s->count, error));
    s->list[s->count++] = setting;
    return KRC_OK;
}

const struct krc_topic_setting *krc_settings_find(const struct krc_topic_settings *s,
                                                  const char *name)
{
    for (size_t i = 0; i < s->count; i++)
        if (strcmp(s->list[i].name, name) == 0)
            return &s->list[i];
    return NULL;
}

int64_t krc_settings_number(const struct krc_topic_settings *s, const char *name)
{
    const struct krc_topic_setting *found = krc_settings_find(s, name);
    return found == NULL ? -1 : strtoll(found->value, NULL, 10);
}

bool krc_settings_contain(const struct krc_topic_settings *s, const char *name, const char *word)
{
    const struct krc_topic_setting *found = krc_settings_find(s, name);
    return found != NULL && strstr(found->value, word) != NULL;
}

bool krc_settings_have(const struct krc_topic_settings *s, const char *name, const char *value)
{
    const struct krc_topic_setting *found = krc_settings_find(s, name);
    return found != NULL && strcmp(found->value, value) == 0;
}

bool krc_settings_include(const struct krc_topic_settings *s, const struct krc_topic_settings *some)
{
    for (size_t i = 0; i < some->count; i++)
        if (!krc_settings_have(s, some->list[i].name, some->list[i].value))
            return false;
    return true;
}

bool krc_settings_compact(const struct krc_topic_settings *s)
{
    return krc_settings_contain(s, "cleanup.policy", "compact");
}

int krc_settings_add_copy(struct krc_topic_settings *s, struct krc_bytes name,
                          struct krc_bytes value, bool is_override, struct krc_arena *texts,
                          krc_error *error)
{
    const struct krc_topic_setting setting = {krc_arena_text(texts, name),
                                              krc_arena_text(texts, value), is_override};
    if (setting.name == NULL || setting.value == NULL)
        return krc_fail_nomem(error, value.len);
    return krc_settings_add(s, setting, error);
}

int krc_settings_add_all(struct krc_topic_settings *s, const struct krc_topic_settings *more,
                         struct krc_arena *texts, krc_error *error)
{
    for (size_t i = 0; i < more->count; i++)
        KRC_TRY(krc_settings_add_copy(s, krc_bytes_of(more->list[i].name),
                                      krc_bytes_of(more->list[i].value), more->list[i].is_override,
                                      texts, error));
    return KRC_OK;
}

/* ---- JSON ------------------------------------------------------------------------------------ */

static const char *settings_member(bool is_override)
{
    return is_override ? "settings" : "defaults";
}

static void write_settings(const struct krc_topic_settings *s, bool is_override, FILE *out)
{
    const char *separator = "\n";
    fprintf(out, "\"%s\":{", settings_member(is_override));
    for (size_t i = 0; i < s->count; i++) {
        if (s->list[i].is_override != is_override)
            continue;
        fputs(separator, out);
        krc_write_json_string(s->list[i].name, out);
        fputc(':', out);
        krc_write_json_string(s->list[i].value, out);
        separator = ",\n";
    }
    fputs("\n}", out);
}

void krc_settings_write_json(const struct krc_topic_settings *s, FILE *out)
{
    write_settings(s, true, out);
    fputs(",\n", out);
    write_settings(s, false, out);
}

static int read_settings(struct krc_topic_settings *s, const struct krc_json *root,
                         bool is_override, struct krc_arena *texts, krc_error *error)
{
    const char *name = settings_member(is_override);
    const struct krc_json *object = krc_json_member(root, name);
    if (!krc_json_is(object, KRC_JSON_OBJECT))
        return krc_fail(error, KRC_E_CORRUPT, "\"%s\" is missing, or not an object", name);
    for (const struct krc_json *m = object->first; m != NULL; m = m->next) {
        if (m->name == NULL || m->text == NULL)
            return krc_fail(error, KRC_E_CORRUPT, "the setting at line %u is not a string",
                            (unsigned)m->line);
        KRC_TRY(krc_settings_add_copy(s, krc_bytes_of(m->name), krc_bytes_of(m->text), is_override,
                                      texts, error));
    }
    return KRC_OK;
}

int krc_settings_read_json(struct krc_topic_settings *s, const struct krc_json *object,
                           struct krc_arena *texts, krc_error *error)
{
    KRC_TRY(read_settings(s, object, true, texts, error));
    return read_settings(s, object, false, texts, error);
}
