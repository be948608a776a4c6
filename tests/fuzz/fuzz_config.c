/*
 * Properties, one NAME=VALUE per line.  An accepted value is returned unchanged; a rejected one
 * does not change the old value, and has an error message.
 */
#include <krc-bindings.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/nearest.h"
#include "consumer/config/config.h"
#include "tests/fuzz/fuzz.h"

/* Nearly all names are unknown, and comparing each with hundreds of others would take all the time.
 * So only the first is compared, and those that begin alike and are about as long. */
WRAP(void, krc_nearest_consider, struct krc_nearest *nearest, const char *name, size_t len)
{
    if (nearest->name == NULL ||
        (strncmp(nearest->to, name, 4) == 0 && strlen(nearest->to) / 4 == len / 4))
        __real_krc_nearest_consider(nearest, name, len);
}

static void check_duration(const char *text)
{
    int64_t ms = -1;
    if (krc_parse_duration(text, &ms) &&
        (ms < 0 || text[strspn(text, "PTWDHMS.0123456789")] != '\0'))
        abort();
}

static const char *value_of(const krc_config *config, const char *name)
{
    const char *value = krc_config_get(config, name);
    return value != NULL ? value : "";
}

/* Whether krc_config_get returns it; secrets are hidden. */
static bool is_value(const krc_config *config, const char *name, const char *value)
{
    const char *now = value_of(config, name);
    return strcmp(now, value) == 0 || (value[0] != '\0' && strcmp(now, "[hidden]") == 0);
}

static bool check_set(krc_config *config, const char *name, const char *value)
{
    krc_error error;
    char *before = strdup(value_of(config, name));
    error.message[0] = '\0';
    int rc = krc_config_set(config, name, value, &error);
    if (!is_value(config, name, rc == KRC_OK ? value : before))
        abort();
    if (rc < 0 && error.message[0] == '\0')
        abort();
    free(before);
    return rc == KRC_OK;
}

static bool check_line(krc_config *config, char *line)
{
    char *value = strchr(line, '=');
    check_duration(line);
    if (value == NULL)
        return false;
    *value++ = '\0';
    if (strcmp(line, "config.file") == 0) /* it would open any file of this machine */
        return false;
    check_duration(value);
    return check_set(config, line, value);
}

static void check_copy(const krc_config *config)
{
    krc_config *copy = krc_config_copy(config);
    struct krc_property property;
    for (size_t i = 0; krc_config_property(i, &property); i++)
        must(strcmp(config->settings[i].text, copy->settings[i].text) == 0);
    krc_config_free(copy);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static krc_config *config; /* the defaults; reused until an input changes it */
    char *text = strndup((const char *)data, size), *rest = text, *line;
    bool is_changed = false;
    if (config == NULL)
        config = krc_config_new();
    while ((line = strsep(&rest, "\n")) != NULL)
        is_changed |= check_line(config, line);
    if (is_changed) {
        check_copy(config);
        krc_config_free(config);
        config = krc_config_new();
    }
    free(text);
    return 0;
}
