/*
 * Formats and parses the names of output files.
 *
 * The parsers read the numbers leniently, and then compare the text with the name that these give.
 */
#include "archive/file_names.h"

#include "base/bytes.h"
#include "store_tables/sinks.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

int krc_load_naming(struct krc_store *store, struct krc_naming *naming, krc_error *error)
{
    enum { SEGMENT, RAW, PARQUET, GZIP, ZSTD, UNROTATED, MEMBER, FACTS };
    static const char *const facts[FACTS][2] = {{"format", "segment"},   {"format", "raw"},
                                                {"format", "parquet"},   {"compression", "gzip"},
                                                {"compression", "zstd"}, {"rotation", "none"},
                                                {"join", "yes"}};
    bool is[FACTS];
    for (int i = 0; i < FACTS; i++) {
        const char *value = "";
        KRC_TRY(krc_store_get_setting(store, facts[i][0], &value, error));
        is[i] = strcmp(value, facts[i][1]) == 0;
    }
    const char *levels = "none";
    KRC_TRY(krc_store_get_setting(store, "partition.by", &levels, error));
    *naming = (struct krc_naming){.has_levels = strcmp(levels, "none") != 0};
    naming->pattern = is[UNROTATED] && !is[MEMBER] ? KRC_STEM : KRC_STEM_OFFSET;
    snprintf(naming->extension, sizeof naming->extension, "%s%s%s", is[RAW] ? ".raw" : ".jsonl",
             is[GZIP] ? ".gz" : "", is[ZSTD] ? ".zst" : "");
    if (is[PARQUET] || naming->has_levels)
        naming->pattern = KRC_TOPIC_DIRECTORY;
    if (is[PARQUET])
        stpcpy(naming->extension, ".parquet");
    if (is[SEGMENT]) {
        *naming = (struct krc_naming){.pattern = KRC_STEM_DIRECTORY};
        stpcpy(naming->extension, is[ZSTD] ? KRC_COMPRESSED_SEGMENT : ".log");
    }
    return KRC_OK;
}

static void format_stem(const struct krc_file_id *id, char *text)
{
    int len = sprintf(text, "%s-%d", id->topic, (int)id->partition);
    if (id->history > 1)
        sprintf(text + len, ".h%d", (int)id->history);
}

struct krc_file_id krc_file_id_of(const char *topic, int32_t partition, int32_t history,
                                  int64_t first_offset)
{
    struct krc_file_id id = {"", partition, history, .first_offset = first_offset};
    snprintf(id.topic, sizeof id.topic, "%s", topic);
    return id;
}

void krc_format_file_name(const struct krc_naming *naming, const struct krc_file_id *id,
                          char text[KRC_FILE_NAME_MAX])
{
    if (naming->pattern == KRC_TOPIC_DIRECTORY)
        text += sprintf(text, "%s/%s", id->topic, id->levels != NULL ? id->levels : "");
    format_stem(id, text);
    char *end = text + strlen(text);
    if (naming->pattern != KRC_STEM)
        end += sprintf(end, "%c%0*lld", naming->pattern == KRC_STEM_DIRECTORY ? '/' : '.',
                       KRC_OFFSET_DIGITS, (long long)id->first_offset);
    stpcpy(end, naming->extension);
}

bool krc_parse_stem(const char *text, size_t len, struct krc_file_id *id)
{
    char again[KRC_FILE_NAME_MAX], *end;
    size_t number = len;
    while (number > 0 && text[number - 1] != '-')
        number--;
    if (number < 2 || number > sizeof id->topic || memchr(text, '/', len) != NULL)
        return false;
    snprintf(id->topic, sizeof id->topic, "%.*s", (int)number - 1, text);
    id->partition = (int32_t)strtol(text + number, &end, 10);
    id->history =
        strncmp(end, ".h", 2) == 0 && end < text + len ? (int32_t)strtol(end + 2, NULL, 10) : 1;
    id->first_offset = -1;
    id->levels = NULL;
    format_stem(id, again);
    return strlen(again) == len && memcmp(again, text, len) == 0;
}

bool krc_parse_file_name(const struct krc_naming *naming, const char *text, struct krc_file_id *id)
{
    char again[KRC_FILE_NAME_MAX];
    bool is_nested = naming->pattern == KRC_TOPIC_DIRECTORY;
    if (is_nested)
        text = krc_last_part(text);
    size_t offset = naming->pattern == KRC_STEM ? 0 : 1 + KRC_OFFSET_DIGITS;
    size_t len = strlen(text), tail = offset + strlen(naming->extension);
    if (len <= tail || !krc_parse_stem(text, len - tail, id))
        return false;
    if (offset > 0 && (id->first_offset = strtoll(text + len - tail + 1, NULL, 10)) < 0)
        return false;
    krc_format_file_name(naming, id, again);
    return strcmp(is_nested ? krc_last_part(again) : again, text) == 0;
}

int krc_parse_any_file_name(const char *text, struct krc_file_id *id)
{
    struct krc_naming naming = {.pattern = KRC_STEM_OFFSET};
    const char *extension = text + strlen(text);
    while (extension > text && !isdigit((unsigned char)extension[-1]))
        extension--;
    snprintf(naming.extension, sizeof naming.extension, "%s", extension);
    for (; naming.pattern <= KRC_TOPIC_DIRECTORY; naming.pattern++)
        if (krc_parse_file_name(&naming, text, id))
            return (int)naming.pattern;
    return -1;
}

bool krc_is_below_topic(const char *name, const char *topic)
{
    const char *last = krc_last_part(name);
    if (!krc_has_prefix(name, topic) || name[strlen(topic)] != '/')
        return false;
    for (name += strlen(topic) + 1; name < last; name = strchr(name, '/') + 1)
        if (name[strcspn(name, "=/")] != '=')
            return false;
    return true;
}

bool krc_is_own_name(const struct krc_naming *naming, const char *name, struct krc_file_id *id)
{
    if (!krc_parse_file_name(naming, name, id))
        return false;
    return naming->pattern != KRC_TOPIC_DIRECTORY ||
           (krc_is_below_topic(name, id->topic) &&
            naming->has_levels == (strchr(name, '=') != NULL));
}

bool krc_is_name_of_a_replay(const char *name)
{
    static const char *const parts[] = {"_krc", "krc.db", "krc.lock", KRC_SAVED_DIRECTORY};
    const char *last = krc_last_part(name), *extension = strstr(last, ".jsonl");
    struct krc_file_id id;
    for (const char *part = name; part <= last; part += strcspn(part, "/") + 1)
        for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
            if (krc_bytes_are((struct krc_bytes){(const uint8_t *)part, strcspn(part, "/")},
                              parts[i]))
                return true;
    if (krc_parse_any_file_name(last, &id) >= 0 ||
        (strspn(last, "0123456789") == KRC_OFFSET_DIGITS &&
         krc_has_prefix(last + KRC_OFFSET_DIGITS, ".log")))
        return true;
    /* Other programs write names such as part-0.jsonl into their directories. */
    extension = extension != NULL ? extension : strstr(last, ".raw");
    return last == name && extension != NULL &&
           krc_parse_stem(name, (size_t)(extension - name), &id);
}

/* A topic's name may begin with a dot, too, but then a partition's number follows. */
bool krc_is_system_name(const char *name)
{
    static const char *const starts[] = {"@", "#", "$", "lost+found", "System Volume Information"};
    struct krc_file_id id;
    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++)
        if (strncmp(name, starts[i], strlen(starts[i])) == 0)
            return true;
    if (*name != '.')
        return strcmp(name, "Thumbs.db") == 0 || strcmp(name, "desktop.ini") == 0;
    for (size_t len = strcspn(name, "/"); len > 0; len--)
        if (strchr("./", name[len]) != NULL && krc_parse_stem(name, len, &id))
            return false;
    return true;
}
