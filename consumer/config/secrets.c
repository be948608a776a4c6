/* Reads secrets from files and environment variables. */
#include "consumer/config/secrets.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/hash.h"

void krc_secrets_watch(struct krc_secrets *secrets, const char *path)
{
    struct stat st;
    if (stat(path, &st) != 0)
        return;
    secrets->has_stream |= !S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode);
    secrets->stamp = krc_hash_mix(krc_hash_mix(secrets->stamp, st.st_ino),
                                  (uint64_t)st.st_size << 32 ^ (uint64_t)st.st_ctime);
}

void krc_secret_keep(struct krc_secrets *secrets, struct krc_buffer text, const char **out)
{
    secrets->owned[secrets->count++] = text;
    *out = (const char *)text.data;
}

static int take_variable(struct krc_secrets *secrets, const char *property, const char *name,
                         const char **out, krc_error *error)
{
    struct krc_buffer text = {0};
    const char *value = getenv(name);
    if (value == NULL)
        return krc_fail(error, KRC_E_INVALID, "%s: environment variable %s is not set", property,
                        name);
    KRC_TRY(krc_buffer_append(&text, value, strlen(value) + 1, error));
    krc_secret_keep(secrets, text, out);
    return KRC_OK;
}

static int take_file(struct krc_secrets *secrets, const char *property, const char *path,
                     const char **out, krc_error *error)
{
    struct krc_buffer text = {0};
    krc_error failure;
    krc_secrets_watch(secrets, path);
    int rc = krc_read_text(path, &text, &failure);
    if (rc < 0) {
        krc_buffer_wipe(&text);
        return krc_fail(error, rc, "%s: %s", property, failure.message);
    }
    krc_secret_keep(secrets, text, out);
    /* Include the content, because st_ctime has a resolution of only one second. */
    secrets->stamp += krc_crc32c(0, text.data, text.len);
    size_t len = text.len - 1; /* without its NUL */
    if (len > 0 && text.data[len - 1] == '\n')
        text.data[--len] = '\0';
    if (len > 0 && text.data[len - 1] == '\r')
        text.data[--len] = '\0';
    return KRC_OK;
}

int krc_secret_resolve(struct krc_secrets *secrets, const char *property, const char *value,
                       const char **out, krc_error *error)
{
    if (strncmp(value, KRC_IN_ENVIRONMENT, strlen(KRC_IN_ENVIRONMENT)) == 0)
        return take_variable(secrets, property, value + strlen(KRC_IN_ENVIRONMENT), out, error);
    if (strncmp(value, KRC_IN_FILE, strlen(KRC_IN_FILE)) == 0)
        return take_file(secrets, property, value + strlen(KRC_IN_FILE), out, error);
    *out = value;
    return KRC_OK;
}

int krc_secret_of(struct krc_secrets *secrets, const krc_config *config, const char *property,
                  const char **out, krc_error *error)
{
    return krc_secret_resolve(secrets, property, krc_config_text(config, property), out, error);
}

void krc_secrets_free(struct krc_secrets *secrets)
{
    for (size_t i = 0; i < secrets->count; i++)
        krc_buffer_wipe(&secrets->owned[i]);
    secrets->count = 0;
}
