/*
 * Parses the values of properties, with one function for each type.
 */
#include "consumer/config/values.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/secrets.h"
#include "base/vec.h"

const char *krc_row_text(const struct krc_property_row *row, enum krc_row_text which)
{
    const char *text = row->name;
    for (int i = 0; i < (int)which; i++)
        text += strlen(text) + 1;
    return text;
}

static int refuse(const struct krc_property_row *row, const char *value, krc_error *error)
{
    return krc_fail(error, KRC_E_INVALID, "invalid %s \"%s\": must be one of: %s", row->name, value,
                    krc_row_text(row, KRC_ROW_TYPE));
}

/* ---- Texts --------------------------------------------------------------------------------- */

static int set_text(char **field, const char *value, krc_error *error)
{
    char *copy = strdup(value);
    if (copy == NULL)
        return krc_fail_nomem(error, strlen(value) + 1);
    free(*field);
    *field = copy;
    return KRC_OK;
}

int krc_value_text(krc_config *config, const struct krc_property_row *row, const char *value,
                   krc_error *error)
{
    if (row->max > 0 && strlen(value) > (size_t)row->max)
        return krc_fail(error, KRC_E_INVALID, "%s must not be longer than %lld bytes", row->name,
                        (long long)row->max);
    return set_text((char **)(void *)((char *)config + row->field), value, error);
}

int krc_value_servers(krc_config *config, const struct krc_property_row *row, const char *value,
                      krc_error *error)
{
    (void)row;
    KRC_TRY(krc_parse_servers(value, NULL, NULL, error));
    return set_text(&config->bootstrap_servers, value, error);
}

int krc_value_secret(krc_config *config, const struct krc_property_row *row, const char *value,
                     krc_error *error)
{
    (void)config;
    if (strcmp(value, KRC_IN_FILE) == 0 || strcmp(value, KRC_IN_ENVIRONMENT) == 0)
        return krc_fail(error, KRC_E_INVALID,
                        "%s: nothing follows \"%s\"; use file:PATH or env:NAME", row->name, value);
    return KRC_OK;
}

/* ---- Log directories ----------------------------------------------------------------------- */

void krc_log_dirs_free(krc_config *config)
{
    for (size_t i = 0; i < config->log_dir_count; i++)
        free(config->log_dirs[i]);
    free(config->log_dirs);
    config->log_dirs = NULL;
    config->log_dir_count = 0;
}

int krc_log_dirs_add(krc_config *config, const char *path, size_t len, krc_error *error)
{
    KRC_TRY(KRC_GROW(config->log_dirs, config->log_dir_count, error));
    char *copy = strndup(path, len);
    if (copy == NULL)
        return krc_fail_nomem(error, len + 1);
    config->log_dirs[config->log_dir_count++] = copy;
    return KRC_OK;
}

int krc_value_log_dirs(krc_config *config, const struct krc_property_row *row, const char *value,
                       krc_error *error)
{
    (void)row;
    krc_log_dirs_free(config);
    while (*value != '\0') {
        size_t len = strcspn(value, ",");
        if (len > 0)
            KRC_TRY(krc_log_dirs_add(config, value, len, error));
        value += len + (value[len] == ',');
    }
    return KRC_OK;
}

/* ---- Choices ------------------------------------------------------------------------------- */

static int64_t *number_field(krc_config *config, const struct krc_property_row *row)
{
    return (int64_t *)(void *)((char *)config + row->field);
}

/* The comparison ignores case, as in Kafka's clients and librdkafka. */
int krc_value_choice(krc_config *config, const struct krc_property_row *row, const char *value,
                     krc_error *error)
{
    int64_t number = 0;
    size_t len = strlen(value);
    for (const char *p = krc_row_text(row, KRC_ROW_CHOICES); *p != '\0'; number++) {
        size_t n = strcspn(p, " ");
        if (n == len && strncasecmp(p, value, n) == 0) {
            *number_field(config, row) = number;
            return KRC_OK;
        }
        p += n + (p[n] == ' ');
    }
    return refuse(row, value, error);
}

static bool has_word(const char *list, const char *word)
{
    static const char between[] = ", \t";
    for (list += strspn(list, between); *list != '\0'; list += strspn(list, between)) {
        size_t len = strcspn(list, between);
        if (len == strlen(word) && strncasecmp(list, word, len) == 0)
            return true;
        list += len;
    }
    return false;
}

/* Older versions may be in the list, and are ignored. */
int krc_value_tls_versions(krc_config *config, const struct krc_property_row *row,
                           const char *value, krc_error *error)
{
    int64_t versions = (has_word(value, "TLSv1.2") ? KRC_TLS_1_2 : 0) |
                       (has_word(value, "TLSv1.3") ? KRC_TLS_1_3 : 0);
    if (versions == 0)
        return refuse(row, value, error);
    config->tls_versions = versions;
    return KRC_OK;
}

/* Returns the categories that a word names, as a bit mask, or 0 if the word is unknown. */
static unsigned trace_categories_of(const char *word, size_t len)
{
    for (int i = 0; i < KRC_TRACE_CATEGORIES; i++) {
        const char *name = krc_trace_category_name(i);
        if (len == strlen(name) && strncasecmp(word, name, len) == 0)
            return 1U << i;
    }
    return len == strlen("all") && strncasecmp(word, "all", len) == 0 ? KRC_TRACE_ALL : 0;
}

int krc_value_trace(krc_config *config, const struct krc_property_row *row, const char *value,
                    krc_error *error)
{
    static const char between[] = ", \t";
    unsigned chosen = 0;
    for (const char *at = value + strspn(value, between); *at != '\0'; at += strspn(at, between)) {
        size_t len = strcspn(at, between);
        unsigned categories = trace_categories_of(at, len);
        if (categories == 0)
            return krc_fail(error, KRC_E_INVALID, "invalid trace \"%s\": must be a list of: %s",
                            value, krc_row_text(row, KRC_ROW_TYPE));
        chosen |= categories;
        at += len;
    }
    config->tracer.categories = chosen;
    return KRC_OK;
}

int krc_value_token_url(krc_config *config, const struct krc_property_row *row, const char *value,
                        krc_error *error)
{
    static const char *const begins[] = {KRC_IN_FILE, "https://", "http://"};
    (void)config;
    bool is_good = *value == '\0';
    for (size_t i = 0; i < sizeof begins / sizeof *begins; i++)
        is_good |= strncmp(value, begins[i], strlen(begins[i])) == 0;
    return is_good ? KRC_OK : refuse(row, strchr(value, '@') ? KRC_HIDDEN : value, error);
}

/* ---- Numbers ------------------------------------------------------------------------------- */

int krc_value_number(krc_config *config, const struct krc_property_row *row, const char *value,
                     krc_error *error)
{
    char *end;
    errno = 0;
    long long number = strtoll(value, &end, 10);
    if (end == value || *end != '\0' || errno != 0 || number < row->min || number > row->max)
        return krc_fail(error, KRC_E_INVALID,
                        "invalid %s \"%s\": must be a number of %s from %lld to %lld", row->name,
                        value, krc_row_text(row, KRC_ROW_TYPE), (long long)row->min,
                        (long long)row->max);
    *number_field(config, row) = number;
    return KRC_OK;
}

int krc_value_ms(krc_config *config, const struct krc_property_row *row, const char *value,
                 krc_error *error)
{
    KRC_TRY(krc_value_number(config, row, value, error));
    int64_t *ms = number_field(config, row);
    if (*ms > KRC_LONGEST_MS)
        *ms = KRC_LONGEST_MS;
    return KRC_OK;
}

int krc_value_seconds(krc_config *config, const struct krc_property_row *row, const char *value,
                      krc_error *error)
{
    KRC_TRY(krc_value_number(config, row, value, error));
    *number_field(config, row) *= 1000;
    return KRC_OK;
}

/* Avoids strtod, whose decimal point depends on the application's locale. */
int krc_value_fraction(krc_config *config, const struct krc_property_row *row, const char *value,
                       krc_error *error)
{
    const char *at = value + strspn(value, "0");
    int64_t thousandths = *at == '1' ? 1000 : 0;
    at += *at == '1';
    if (*at == '.')
        for (int place = 100; *++at >= '0' && *at <= '9'; place /= 10)
            thousandths += (int64_t)(*at - '0') * place;
    if (*at != '\0' || strpbrk(value, "0123456789") == NULL || thousandths < row->min ||
        thousandths > row->max)
        return refuse(row, value, error);
    *number_field(config, row) = thousandths;
    return KRC_OK;
}

int krc_value_reset(krc_config *config, const struct krc_property_row *row, const char *value,
                    krc_error *error)
{
    static const struct {
        char name[12];
        enum krc_reset_policy policy;
    } names[] = {{"nearest", KRC_RESET_NEAREST},    {"earliest", KRC_RESET_EARLIEST},
                 {"latest", KRC_RESET_LATEST},      {"none", KRC_RESET_NONE},
                 {"error", KRC_RESET_NONE},         {"smallest", KRC_RESET_EARLIEST},
                 {"beginning", KRC_RESET_EARLIEST}, {"largest", KRC_RESET_LATEST},
                 {"end", KRC_RESET_LATEST}};
    static const char prefix[] = "by_duration:";
    if (strncasecmp(value, prefix, sizeof prefix - 1) == 0) {
        if (!krc_parse_duration(value + sizeof prefix - 1, &config->reset_duration_ms))
            return krc_fail(error, KRC_E_INVALID,
                            "invalid %s \"%s\": by_duration: needs an ISO 8601 duration such as "
                            "PT1H or P2DT12H",
                            row->name, value);
        config->reset_policy = KRC_RESET_BY_DURATION;
        return KRC_OK;
    }
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcasecmp(value, names[i].name) != 0)
            continue;
        config->reset_policy = names[i].policy;
        return KRC_OK;
    }
    return refuse(row, value, error);
}

/* Accepts Kafka's class names, too: org.apache.kafka.clients.consumer.RangeAssignor. */
const char *krc_next_assignor(const char **text, struct krc_bytes *name)
{
    static const char package[] = "org.apache.kafka.clients.consumer.";
    static const struct {
        const char *class, *name;
    } classes[] = {{"RangeAssignor", "range"},
                   {"RoundRobinAssignor", "roundrobin"},
                   {"StickyAssignor", "sticky"},
                   {"CooperativeStickyAssignor", "cooperative-sticky"}};
    *text += strspn(*text, ", ");
    size_t len = strcspn(*text, ", "), prefix = sizeof package - 1;
    *name = (struct krc_bytes){(const uint8_t *)*text, len};
    bool is_class = len > prefix && memcmp(*text, package, prefix) == 0;
    *text += len;
    for (size_t i = 0; i < sizeof classes / sizeof *classes; i++)
        if (is_class ? krc_bytes_are((struct krc_bytes){name->data + prefix, len - prefix},
                                     classes[i].class)
                     : krc_bytes_are(*name, classes[i].name))
            return classes[i].name;
    return NULL;
}

int krc_value_assignors(krc_config *config, const struct krc_property_row *row, const char *value,
                        krc_error *error)
{
    (void)config;
    int count = 0;
    for (const char *rest = value; rest[strspn(rest, ", ")] != '\0'; count++) {
        struct krc_bytes name;
        if (krc_next_assignor(&rest, &name) == NULL)
            return krc_fail(
                error, KRC_E_UNSUPPORTED, "%s: unknown assignor \"%.*s\"; use one of: %s",
                row->name, (int)name.len, (const char *)name.data, krc_row_text(row, KRC_ROW_TYPE));
    }
    if (count == 0 || count > KRC_ASSIGNORS_MAX)
        return krc_fail(error, KRC_E_INVALID, "%s must name one to %d of: %s", row->name,
                        KRC_ASSIGNORS_MAX, krc_row_text(row, KRC_ROW_TYPE));
    return KRC_OK;
}
