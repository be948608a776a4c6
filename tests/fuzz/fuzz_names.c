/*
 * File names of outputs.  The first byte chooses the naming.  A valid name equals the one that is
 * made from its parts.  The input is also tried as a topic name: if krc accepts it, its files stay
 * inside the target, and their names lead back to this topic alone.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/names.h"
#include "archive/file_names.h"
#include "tests/fuzz/fuzz.h"

static const struct krc_naming stem_only = {KRC_STEM, .extension = ""};

static void check_name(const struct krc_naming *naming, const char *text)
{
    char again[KRC_FILE_NAME_MAX];
    struct krc_file_id id;
    if (naming == &stem_only ? !krc_parse_stem(text, strlen(text), &id)
                             : !krc_parse_file_name(naming, text, &id))
        return;
    krc_format_file_name(naming, &id, again);
    must(id.partition >= 0 && id.history >= 1 && strcmp(again, text) == 0);
}

static bool stays_inside(const char *name)
{
    return name[0] != '\0' && strchr(name, '/') == NULL && strcmp(name, ".") != 0 &&
           strcmp(name, "..") != 0;
}

static void check_topic(const struct krc_naming *naming, const char *topic, int32_t number)
{
    char stem[KRC_FILE_NAME_MAX], file[KRC_FILE_NAME_MAX];
    struct krc_file_id id = {"", number, number, 0, NULL}, parsed;
    snprintf(id.topic, sizeof id.topic, "%s", topic);
    krc_format_file_name(&stem_only, &id, stem);
    krc_format_file_name(naming, &id, file);
    size_t directory = naming->pattern == KRC_STEM_DIRECTORY ? strlen(stem) + 1 : 0;
    must(stays_inside(topic) && stays_inside(stem) && stays_inside(file + directory));
    must(krc_parse_stem(stem, strlen(stem), &parsed) && krc_parse_file_name(naming, file, &parsed));
    must(strcmp(parsed.topic, topic) == 0 && parsed.partition == number &&
         parsed.history == number);
}

/* A broker's bytes become a text, which is checked before a file is opened. */
static void check_foreign(const struct krc_naming *naming, struct krc_bytes bytes)
{
    struct krc_arena arena = {0};
    const char *topic = krc_topic_text(&arena, bytes);
    if (krc_check_topic_name(topic, NULL) == KRC_OK) {
        must(krc_bytes_are(bytes, topic));
        check_topic(naming, topic, 1);
        check_topic(naming, topic, INT32_MAX);
    }
    krc_arena_free(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    char *text = strndup((const char *)data + 1, size - 1);
    if (text == NULL)
        return 0;
    static const char *const formats[] = {".jsonl", ".raw", ".log"}, *const codecs[] = {"", ".gz",
                                                                                        ".zst"};
    struct krc_naming naming = {.pattern = data[0] / 9 % 2 ? KRC_STEM_OFFSET : KRC_STEM};
    if (data[0] % 3 == KRC_REPLAY_SEGMENT)
        naming.pattern = KRC_STEM_DIRECTORY;
    snprintf(naming.extension, sizeof naming.extension, "%s%s", formats[data[0] % 3],
             codecs[data[0] / 3 % 3]);
    check_name(&naming, text);
    check_name(&stem_only, text);
    check_foreign(&naming, (struct krc_bytes){data + 1, size - 1});
    free(text);
    return 0;
}
