/*
 * Loads a properties file into a configuration, for krc_config_load and for the property
 * "config.file".  Because of that property, krc_config_set is in this file, too.
 */
#include <krc-bindings.h>
#include <stdlib.h>
#include <string.h>

#include "base/buffer.h"
#include "base/secrets.h"
#include "consumer/config/aliases.h"
#include "consumer/config/config.h"
#include "kafka/security/iam.h"

struct listener {
    krc_ignored_fn *ignored;
    void *arg;
    bool wants_manual_commits; /* the file's last enable.auto.commit is false */
    bool saw_secret;           /* the properties file itself contains a secret */
    bool follows_secret;       /* the line before this one had a secret */
};

static bool is_elsewhere(const char *value)
{
    return strncmp(value, KRC_IN_FILE, strlen(KRC_IN_FILE)) == 0 ||
           strncmp(value, KRC_IN_ENVIRONMENT, strlen(KRC_IN_ENVIRONMENT)) == 0;
}

/* Refuses a name without quoting it, because the line may be the rest of the preceding secret. */
static int refuse_name(krc_error *error)
{
    return krc_fail(
        error, KRC_E_INVALID,
        "invalid property name (end a line with a backslash to continue its value on the "
        "next one)");
}

static int set_value(krc_config *config, const char *name, const char *value,
                     struct listener *listener, krc_error *error)
{
    struct krc_buffer resolved = {0};
    int rc = krc_resolve_references(value, &resolved, error);
    if (rc >= 0)
        rc = krc_config_assign(config, name, (const char *)resolved.data, error);
    const char *shown = rc < 0 ? NULL : krc_config_get(config, name);
    listener->follows_secret = shown != NULL && strcmp(shown, KRC_HIDDEN) == 0 &&
                               !is_elsewhere(value) && strstr(name, "ssl.key.location") == NULL &&
                               strcmp(value, (const char *)resolved.data) == 0;
    listener->saw_secret |= listener->follows_secret;
    krc_buffer_wipe(&resolved);
    return rc;
}

/*
 * Returns whether a line must be applied or refused, rather than ignored.  A file cannot turn on
 * enable.auto.commit: if it is shared with other clients, it must not make a program commit before
 * it has flushed its output.
 */
static bool matters(const char *name, const char *value)
{
    if (strcmp(name, "enable.auto.commit") == 0 || strcmp(name, "config.file") == 0)
        return false;
    name = krc_without_registry(name);
    const struct krc_foreign *foreign = krc_find_foreign(name);
    if (foreign != NULL)
        return !foreign->ignorable && krc_config_needless(name, value) == NULL;
    return krc_config_has(name) || krc_is_near_miss(name);
}

/* Also accepts text after the word, such as a comment, which a properties file does not cut off. */
static bool is_false(const char *value)
{
    struct krc_buffer resolved = {0};
    bool result = krc_resolve_references(value, &resolved, NULL) >= 0 &&
                  strncasecmp(krc_alias_flag((const char *)resolved.data), "false", 5) == 0;
    krc_buffer_wipe(&resolved);
    return result;
}

static int set_line(krc_config *config, const char *name, const char *value,
                    struct listener *listener, krc_error *error)
{
    if (strncmp(name, "config.providers", strlen("config.providers")) == 0)
        return KRC_OK; /* references are resolved without this property */
    if (matters(name, value) || krc_names_iam_handler(name, value))
        return set_value(config, name, value, listener, error);
    bool is_plain = *name != '\0' && name[strspn(name, KRC_PROPERTY_LETTERS)] == '\0';
    if (listener->follows_secret && (!is_plain || (*value == '\0' && strchr(name, '.') == NULL)))
        return refuse_name(error);
    listener->follows_secret = false;
    if (strcmp(name, "enable.auto.offset.store") == 0) {
        config->stores_offsets_by_hand = is_false(value);
        return KRC_OK;
    }
    if (strcmp(name, "enable.auto.commit") == 0) {
        listener->wants_manual_commits = is_false(value);
        config->file_wants_auto_commit = !listener->wants_manual_commits;
        if (listener->wants_manual_commits)
            return KRC_OK;
    }
    /* An unusual name is not quoted, because it may be part of a secret. */
    listener->ignored(listener->arg, is_plain ? name : "(an unusual name)");
    return KRC_OK;
}

static int set_lines(krc_config *config, const char *path, char *text, struct listener *listener,
                     krc_error *error)
{
    struct krc_properties p = krc_properties(text);
    p.knows_kcat = krc_is_kcat_file(text);
    const char *name, *value;
    krc_error wrong;
    int rc;
    while ((rc = krc_properties_next(&p, &name, &value, &wrong)) == 1) {
        rc = set_line(config, name, value, listener, &wrong);
        if (rc < 0)
            break;
    }
    return rc < 0 ? krc_fail(error, rc, "%s, line %zu: %s", path, p.line, wrong.message) : KRC_OK;
}

/* Remembers a file with secrets that other users can read. */
static int note_exposed(krc_config *config, const char *path, krc_error *error)
{
    if (!krc_others_read(path))
        return KRC_OK;
    free(config->exposed);
    config->exposed = strdup(path);
    return config->exposed != NULL ? KRC_OK : krc_fail_nomem(error, strlen(path) + 1);
}

/* Only polls would need enable.auto.commit=true, so the first poll has a note for that line. */
static void note_at_open(void *config, const char *name)
{
    if (strcmp(name, "enable.auto.commit") != 0)
        krc_config_ignore(config, name);
}

static int load(krc_config *config, const char *path, struct listener listener, krc_error *error)
{
    struct krc_buffer text = {0};
    krc_config *loaded = krc_config_new();
    int rc =
        loaded == NULL ? krc_fail_nomem(error, sizeof *loaded) : krc_read_text(path, &text, error);
    if (rc >= 0)
        rc = set_lines(loaded, path, (char *)text.data, &listener, error);
    if (rc >= 0 && listener.saw_secret)
        rc = note_exposed(config, path, error);
    if (rc >= 0 && listener.wants_manual_commits)
        rc = krc_config_assign(loaded, "enable.auto.commit", "false", error);
    if (rc >= 0)
        rc = krc_config_merge(config, loaded, error);
    if (rc >= 0 && loaded->stores_offsets_by_hand && !config->expects_stored_offsets)
        config->stores_offsets_by_hand = true;
    if (rc >= 0 && (loaded->file_wants_auto_commit || listener.wants_manual_commits))
        config->file_wants_auto_commit = loaded->file_wants_auto_commit;
    krc_config_free(loaded);
    krc_buffer_wipe(&text);
    return rc;
}

int krc_config_load(krc_config *config, const char *path, krc_ignored_fn *ignored, void *arg,
                    krc_error *error)
{
    krc_error why = {0};
    struct listener listener = {.ignored = ignored, .arg = arg};
    if (ignored == NULL)
        listener = (struct listener){.ignored = note_at_open, .arg = config};
    return krc_return(load(config, path, listener, &why), &why, error);
}

static int set_property(krc_config *config, const char *name, const char *value, krc_error *error)
{
    struct listener listener = {.ignored = note_at_open, .arg = config};
    if (strcmp(name, "config.file") == 0 && *value != '\0')
        KRC_TRY(load(config, value, listener, error));
    KRC_TRY(krc_config_assign(config, name, value, error));
    return strcmp(name, "config.file.borrower") == 0
               ? krc_config_borrow(config, (enum krc_borrower)config->borrower, error)
               : KRC_OK;
}

int krc_config_set(krc_config *config, const char *name, const char *value, krc_error *error)
{
    krc_error why = {0};
    return krc_return(set_property(config, name, value, &why), &why, error);
}
