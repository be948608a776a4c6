/* Sets, copies and merges configurations, and records where each property was set. */
#include <krc-bindings.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/secrets.h"
#include "base/system.h"
#include "consumer/config/aliases.h"
#include "consumer/config/properties.h"
#include "kafka/security/iam.h"
#include "kafka/security/token_cache.h"

static void free_text(char *text)
{
    if (text != NULL)
        krc_wipe(text, strlen(text));
    free(text);
}

static int set(krc_config *config, size_t i, const char *value, int by, krc_error *error)
{
    const struct krc_property_row *row = &krc_property_table[i];
    struct krc_setting *setting = &config->settings[i];
    if (row->parse != NULL)
        KRC_TRY(row->parse(config, row, value, error));
    char *copy = NULL;
    if (by != KRC_BY_DEFAULT && (copy = strdup(value)) == NULL)
        return krc_fail_nomem(error, strlen(value) + 1);
    free_text(setting->copy);
    *setting = (struct krc_setting){.text = copy != NULL ? copy : value, .copy = copy, .by = by};
    return KRC_OK;
}

/* Replacing the paths of record.drop would let their fields through, so further paths are added. */
static bool is_addition(const krc_config *config, size_t i, const char *value)
{
    return *value != '\0' && *config->settings[i].text != '\0' &&
           strcmp(krc_property_table[i].name, "record.drop") == 0;
}

static int add(krc_config *config, size_t i, const char *value, int by, krc_error *error)
{
    size_t size = strlen(config->settings[i].text) + strlen(value) + sizeof ",";
    char *both = malloc(size);
    if (both == NULL)
        return krc_fail_nomem(error, size);
    snprintf(both, size, "%s,%s", config->settings[i].text, value);
    int rc = set(config, i, both, by, error);
    free(both);
    return rc;
}

/* Translates librdkafka's spelling of some values to krc's. */
static const char *own_word(const struct krc_property_row *row, const char *value)
{
    if (strcmp(krc_row_text(row, KRC_ROW_CHOICES), "false true") == 0)
        return krc_alias_flag(value);
    bool is_host_check = strstr(row->name, "endpoint.identification") != NULL;
    return is_host_check && strcasecmp(value, "none") == 0 ? "" : value;
}

static bool is_same_value(const struct krc_property_row *row, const char *a, const char *b)
{
    bool is_choice = *krc_row_text(row, KRC_ROW_CHOICES) != '\0';
    return (is_choice ? strcasecmp(a, b) : strcmp(a, b)) == 0;
}

void krc_config_ignore(krc_config *config, const char *name)
{
    size_t len = strlen(config->ignored);
    snprintf(config->ignored + len, sizeof config->ignored - len, "%s %s",
             len == 0 ? "these properties have no effect in krc:" : ",", name);
}

static int set_foreign(krc_config *config, const char *name, const char *value, krc_error *error)
{
    if (krc_config_needless(name, value) == NULL)
        return krc_refuse_name(name, error);
    if (strcmp(name, "enable.auto.offset.store") == 0) {
        config->expects_stored_offsets = strcasecmp(krc_alias_flag(value), "true") == 0;
        config->stores_offsets_by_hand = strcasecmp(krc_alias_flag(value), "false") == 0;
    } else {
        krc_config_ignore(config, name);
    }
    return KRC_OK;
}

static bool sets_secret(const char *value, const char *name)
{
    const char *at = strstr(value, name);
    return at != NULL && strspn(at + strlen(name), "=: \t") > 0 &&
           krc_property_table[krc_property_find(name)].parse == krc_value_secret;
}

/* Returns the name of a secret property that `value` seems to set, or NULL. */
static const char *secret_set_in(const char *value)
{
    for (size_t i = 0; i < krc_property_count; i++)
        if (sets_secret(value, krc_property_table[i].name))
            return krc_property_table[i].name;
    for (struct krc_alias alias = {0}; krc_alias_next(&alias);)
        if (sets_secret(value, alias.name))
            return alias.name;
    return NULL;
}

/* Otherwise the secret would become part of a name, which brokers, stores and metrics show. */
static int check_joined_lines(const struct krc_property_row *row, const char *value,
                              krc_error *error)
{
    bool is_free_text = row->parse == krc_value_secret || strcmp(row->name, "record.filter") == 0 ||
                        strcmp(row->name, "sasl.oauthbearer.token.command") == 0;
    const char *secret = is_free_text ? NULL : secret_set_in(value);
    if (secret == NULL)
        return KRC_OK;
    return krc_fail(error, KRC_E_INVALID,
                    "the value of %s contains the property %s: set each property separately, or on "
                    "a line of its own",
                    row->name, secret);
}

static int set_by_name(krc_config *config, const char *name, const char *value, krc_error *error)
{
    if (krc_names_iam_handler(name, value))
        return set_by_name(config, "sasl.oauthbearer.aws.msk.iam", "true", error);
    size_t i = krc_property_find(name);
    if (i == krc_property_count)
        return set_foreign(config, name, value, error);
    const struct krc_property_row *row = &krc_property_table[i];
    struct krc_setting *setting = &config->settings[i];
    struct krc_alias alias = krc_alias_find(name);
    char room[KRC_ALIAS_ROOM];
    KRC_TRY(check_joined_lines(row, value, error));
    value = own_word(row, krc_alias_value(alias, value, room));
    if (alias.name == NULL && krc_alias_overrides(setting->alias))
        return KRC_OK;
    if (setting->by == KRC_BY_CALL && setting->alias != alias.name &&
        !krc_alias_overrides(alias.name) && !is_same_value(row, setting->text, value))
        return krc_fail(error, KRC_E_INVALID,
                        "%s and %s are the same property, but their values differ: remove one",
                        setting->alias != NULL ? setting->alias : row->name, name);
    KRC_TRY((is_addition(config, i, value) ? add : set)(config, i, value, KRC_BY_CALL, error));
    setting->alias = alias.name;
    return KRC_OK;
}

static int create(krc_config **config, krc_error *error)
{
    if (*config == NULL)
        *config = krc_config_new();
    return *config != NULL ? KRC_OK : krc_fail_nomem(error, sizeof **config);
}

int krc_config_set_in(krc_config **config, const char *name, const char *value, krc_error *error)
{
    KRC_TRY(create(config, error));
    return set_by_name(*config, name, value, error);
}

static int set_for_registry(krc_config *config, const char *name, const char *value,
                            krc_error *error)
{
    krc_error why;
    int rc = krc_config_set_in(&config->registry_tls, name, value, &why);
    return rc < 0 ? krc_fail(error, rc, "after \"" KRC_REGISTRY "\": %s", why.message) : KRC_OK;
}

int krc_config_assign(krc_config *config, const char *name, const char *value, krc_error *error)
{
    const char *own = krc_without_registry(name);
    return own == name ? set_by_name(config, name, value, error)
                       : set_for_registry(config, own, value, error);
}

/* Returns whether a property's value is a secret, which includes a URL with a password. */
static bool is_secret(const krc_config *config, size_t i)
{
    const struct krc_property_row *row = &krc_property_table[i];
    const char *text = config->settings[i].text, *url = strstr(text, "://");
    if (strstr(row->name, ".url") != NULL || strstr(row->name, ".proxy.") != NULL)
        return strchr(text, '@') != NULL || krc_has_secret(text);
    return row->parse == krc_value_secret ||
           (row->parse == NULL && url != NULL && strchr(url, '@') != NULL);
}

const char *krc_config_get(const krc_config *config, const char *name)
{
    const char *own = krc_without_registry(name);
    config = own == name ? config : config->registry_tls;
    size_t i = krc_property_find(own);
    if (config == NULL || i == krc_property_count || config->settings[i].text[0] == '\0')
        return NULL;
    return is_secret(config, i) ? KRC_HIDDEN : config->settings[i].text;
}

const char *krc_config_text(const krc_config *config, const char *name)
{
    return config->settings[krc_property_find(name)].text;
}

bool krc_config_next_secret(const krc_config *config, size_t *i, const char **name,
                            const char **value)
{
    while (*i < krc_property_count &&
           (!is_secret(config, *i) || config->settings[*i].text[0] == '\0'))
        ++*i;
    if (*i == krc_property_count)
        return false;
    *name = krc_property_table[*i].name;
    *value = config->settings[(*i)++].text;
    return true;
}

const char *krc_config_given(const krc_config *config, const char *prefix)
{
    for (size_t i = 0; i < krc_property_count; i++)
        if (config->settings[i].by != KRC_BY_DEFAULT &&
            strncmp(krc_property_table[i].name, prefix, strlen(prefix)) == 0)
            return krc_property_table[i].name;
    return NULL;
}

bool krc_config_is_from_file(const krc_config *config, const char *name)
{
    return config->settings[krc_property_find(name)].by == KRC_BY_FILE;
}

int krc_config_unset(krc_config *config, const char *name, krc_error *error)
{
    size_t i = krc_property_find(name);
    return set(config, i, krc_row_text(&krc_property_table[i], KRC_ROW_DEFAULT), KRC_BY_DEFAULT,
               error);
}

/*
 * Adds a log directory without listing it in the text of "log.dirs", where commas separate paths.
 */
static int add_log_dir(krc_config *config, const char *path, krc_error *error)
{
    size_t i = krc_property_find("log.dirs");
    if (*path == '\0')
        return krc_fail(error, KRC_E_INVALID, "the path of a log directory is empty");
    if (config->settings[i].by != KRC_BY_CALL)
        KRC_TRY(set(config, i, "", KRC_BY_CALL, error));
    return krc_log_dirs_add(config, path, strlen(path), error);
}

int krc_config_add_log_dir(krc_config *config, const char *path, krc_error *error)
{
    krc_error why = {0};
    return krc_return(add_log_dir(config, path, &why), &why, error);
}

bool krc_config_skips_existing(const krc_config *config)
{
    return config->reset_policy == KRC_RESET_LATEST ||
           config->reset_policy == KRC_RESET_BY_DURATION;
}

static int merge(krc_config *config, const krc_config *other, krc_error *error)
{
    for (size_t i = 0; i < krc_property_count; i++)
        if (is_addition(config, i, other->settings[i].text))
            KRC_TRY(add(config, i, other->settings[i].text, config->settings[i].by, error));
        else if (other->settings[i].by == KRC_BY_CALL && config->settings[i].by != KRC_BY_CALL)
            KRC_TRY(set(config, i, other->settings[i].text, KRC_BY_FILE, error));
    return KRC_OK;
}

int krc_config_merge(krc_config *config, const krc_config *other, krc_error *error)
{
    if (other->registry_tls != NULL) {
        KRC_TRY(create(&config->registry_tls, error));
        KRC_TRY(merge(config->registry_tls, other->registry_tls, error));
    }
    return merge(config, other, error);
}

void krc_config_set_interrupt(krc_config *config, krc_interrupt_fn *interrupt, void *arg)
{
    config->interrupt = (struct krc_interrupt){interrupt, arg};
}

void krc_config_set_caught_up(krc_config *config, krc_caught_up_fn *caught_up)
{
    config->caught_up = caught_up;
}

void krc_config_set_note(krc_config *config, krc_note_fn *note, void *arg)
{
    config->note = note;
    config->note_arg = arg;
}

void krc_config_set_token(krc_config *config, krc_token_fn *token, void *arg)
{
    config->token = token;
    config->token_arg = arg;
}

void krc_config_set_stats(krc_config *config, krc_stats *stats)
{
    config->stats = stats;
}

/* ---- Lifetime ------------------------------------------------------------------------------ */

int krc_config_check_source(const krc_config *config, krc_error *error)
{
    bool has_servers = config->bootstrap_servers[0] != '\0';
    if (config->log_dir_count == 0 && !has_servers)
        return krc_fail(error, KRC_E_INVALID, "no source: set log.dirs or bootstrap.servers");
    if (config->log_dir_count > 0 && has_servers)
        return krc_fail(error, KRC_E_INVALID,
                        "two sources: set either log.dirs or bootstrap.servers");
    return KRC_OK;
}

krc_config *krc_config_new(void)
{
    krc_config *config = calloc(1, sizeof *config);
    if (config == NULL)
        return NULL;
    config->settings = calloc(krc_property_count, sizeof *config->settings);
    config->tokens = krc_token_cache_new();
    if (config->settings == NULL || config->tokens == NULL)
        goto failed;
    for (size_t i = 0; i < krc_property_count; i++)
        if (set(config, i, krc_row_text(&krc_property_table[i], KRC_ROW_DEFAULT), KRC_BY_DEFAULT,
                NULL) < 0)
            goto failed;
    return config;
failed:
    krc_config_free(config);
    return NULL;
}

void krc_config_share_tokens(krc_config *config, const krc_config *other)
{
    struct krc_token_cache *former = config->tokens; /* `other` may be `config` */
    config->tokens = krc_token_cache_share(other->tokens);
    krc_token_cache_free(former);
}

krc_config *krc_config_copy(const krc_config *config)
{
    krc_config *copy = krc_config_new();
    if (copy == NULL)
        return NULL;
    for (size_t i = 0; i < krc_property_count; i++)
        if (set(copy, i, config->settings[i].text, config->settings[i].by, NULL) < 0)
            goto failed;
    if (config->registry_tls != NULL &&
        (copy->registry_tls = krc_config_copy(config->registry_tls)) == NULL)
        goto failed;
    copy->interrupt = config->interrupt;
    copy->note = config->note;
    copy->note_arg = config->note_arg;
    memcpy(copy->ignored, config->ignored, sizeof copy->ignored);
    copy->expects_stored_offsets = config->expects_stored_offsets;
    copy->stores_offsets_by_hand = config->stores_offsets_by_hand;
    copy->file_wants_auto_commit = config->file_wants_auto_commit;
    copy->logger = config->logger;
    copy->tracer = config->tracer;
    copy->trace_client = config->trace_client;
    copy->times_each_response = config->times_each_response;
    copy->token = config->token;
    copy->token_arg = config->token_arg;
    copy->caught_up = config->caught_up;
    /* Copy the value itself, because no property text stands for KRC_RESET_WHOLE. */
    copy->reset_policy = config->reset_policy;
    copy->confinement = config->confinement;
    copy->policy = config->policy;
    copy->supervisor = config->supervisor;
    copy->archived = config->archived;
    copy->stats = config->stats;
    copy->findings = config->findings;
    krc_config_share_tokens(copy, config);
    /* The text of "log.dirs" cannot have paths with a comma, so the paths are copied. */
    krc_log_dirs_free(copy);
    for (size_t i = 0; i < config->log_dir_count; i++)
        if (krc_log_dirs_add(copy, config->log_dirs[i], strlen(config->log_dirs[i]), NULL) < 0)
            goto failed;
    return copy;
failed:
    krc_config_free(copy);
    return NULL;
}

void krc_config_free(krc_config *config)
{
    if (config == NULL)
        return;
    krc_log_dirs_free(config);
    free(config->bootstrap_servers);
    free(config->client_id);
    free(config->client_rack);
    free(config->group_id);
    free(config->store_file);
    for (size_t i = 0; config->settings != NULL && i < krc_property_count; i++)
        free_text(config->settings[i].copy);
    free(config->settings);
    free(config->exposed);
    krc_config_free(config->registry_tls);
    krc_token_cache_free(config->tokens);
    free(config);
}
