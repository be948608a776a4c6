/*
 * Checks and keeps the values of options.
 */
#include "admin/options.h"

#include <krc-bindings.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/committed.h"
#include "base/bytes.h"
#include "base/names.h"
#include "base/nearest.h"
#include "base/vec.h"

struct krc_options {
    struct krc_option_value {
        bool is_given;
        int64_t number;
        const char **texts; /* one, unless the option is repeatable */
        size_t count;
        const char *label; /* NULL: the table's */
    } values[KRC_OPTION_COUNT];
    krc_committed_list *selection;
    krc_wants_fn *wants;
    void *wants_arg;
    krc_progress_fn *progress;
    void *arg;
    struct krc_arena arena; /* has the texts */
};

/* ---- The table ------------------------------------------------------------------------------- */

const char *krc_mapped_name(const char *pair, const char *topic, size_t len)
{
    return strncmp(pair, topic, len) == 0 && pair[len] == '=' ? pair + len + 1 : NULL;
}

static const char *check_pair(const struct krc_option_value *earlier, const char *text)
{
    size_t len = strcspn(text, "=");
    if (text[len] == '\0')
        return "use OLD=NEW";
    if (!krc_is_topic_name(text, len) || !krc_is_topic_name(text + len + 1, strlen(text + len + 1)))
        return "not two valid topic names; use OLD=NEW";
    for (size_t i = 0; i < earlier->count; i++)
        if (krc_mapped_name(earlier->texts[i], text, len) != NULL)
            return "the topic is mapped already";
    return NULL;
}

/* "." alone is allowed: topic names continue it. */
static const char *check_prefix(const struct krc_option_value *earlier, const char *text)
{
    (void)earlier;
    return text[0] != '\0' && strspn(text, KRC_NAME_LETTERS) == strlen(text)
               ? NULL
               : "not a valid prefix of topic names; use one such as us-west.";
}

static const char *check_point(const struct krc_option_value *earlier, const char *text)
{
    const char *digits = text + (*text == '@');
    size_t len = strspn(digits, "0123456789");
    (void)earlier;
    return strcmp(text, "latest") == 0 || strcmp(text, "none") == 0 ||
                   (len > 0 && len < 19 && digits[len] == '\0')
               ? NULL
               : "use latest, an id, or @ and a time";
}

static const char *check_compression(const struct krc_option_value *earlier, const char *text)
{
    (void)earlier;
    return strcmp(text, "zstd") == 0 || strcmp(text, "none") == 0 ? NULL : "use zstd or none";
}

static const char *check_replication_factor(const struct krc_option_value *earlier,
                                            const char *text)
{
    (void)earlier;
    return strtoll(text, NULL, 10) != 0 ? NULL
                                        : "use a number above 0, or -1 for the target's default";
}

#define ROW(constant, text, kind, ...) \
    {text, KRC_##kind == KRC_BY_SETTER ? text : "option " text, KRC_##kind, .calls = __VA_ARGS__},
const struct krc_option_row krc_option_rows[KRC_OPTION_COUNT] = {KRC_ADMIN_OPTIONS(ROW)};
#undef ROW

/* The option's constant, or an error. */
static int find(const char *name, krc_error *error)
{
    if (name == NULL)
        return krc_fail(error, KRC_E_INVALID, "the option name is NULL");
    struct krc_nearest nearest = krc_nearest(name);
    for (int i = 0; i < KRC_OPTION_COUNT; i++)
        if (krc_option_rows[i].type != KRC_BY_SETTER && strcmp(krc_option_rows[i].name, name) == 0)
            return i;
    for (int i = 0; i < KRC_OPTION_COUNT; i++)
        if (krc_option_rows[i].type != KRC_BY_SETTER)
            krc_nearest_consider(&nearest, krc_option_rows[i].name,
                                 strlen(krc_option_rows[i].name));
    if (krc_nearest_is_near(&nearest))
        return krc_fail(error, KRC_E_INVALID, "unknown option \"%s\"; the nearest is \"%s\"", name,
                        nearest.name);
    return krc_fail(error, KRC_E_INVALID, "unknown option \"%s\"", name);
}

/* ---- Setting --------------------------------------------------------------------------------- */

krc_options *krc_options_new(void)
{
    return calloc(1, sizeof(krc_options));
}

void krc_options_free(krc_options *options)
{
    if (options == NULL)
        return;
    for (int i = 0; i < KRC_OPTION_COUNT; i++)
        free(options->values[i].texts);
    krc_committed_list_free(options->selection);
    krc_arena_free(&options->arena);
    free(options);
}

static int set_switch(krc_options *options, int i, const char *text, krc_error *error)
{
    if (strcmp(text, "true") != 0 && strcmp(text, "false") != 0)
        return krc_fail(error, KRC_E_INVALID, "%s \"%s\": must be true or false",
                        krc_option_label(options, i), text);
    options->values[i].number = text[0] == 't';
    return KRC_OK;
}

static int set_number(krc_options *options, int i, const char *text, krc_error *error)
{
    char *end;
    errno = 0;
    long long number = strtoll(text, &end, 10);
    if (errno != 0 || end == text || *end != '\0' || number < krc_option_rows[i].least ||
        number > krc_option_rows[i].most)
        return krc_fail(error, KRC_E_INVALID, "%s \"%s\": must be a number from %lld to %lld",
                        krc_option_label(options, i), text, (long long)krc_option_rows[i].least,
                        (long long)krc_option_rows[i].most);
    options->values[i].number = number;
    return KRC_OK;
}

static int set_text(krc_options *options, int i, const char *text, krc_error *error)
{
    struct krc_option_value *value = &options->values[i];
    KRC_TRY(krc_arena_keep(&options->arena, &text, text, error));
    if (krc_option_rows[i].type == KRC_REPEATABLE || value->count == 0) {
        KRC_TRY(KRC_GROW(value->texts, value->count, error));
        value->count++;
    }
    value->texts[value->count - 1] = text;
    return KRC_OK;
}

int krc_options_set(krc_options *options, const char *name, const char *value, krc_error *error)
{
    int i = find(name, error);
    KRC_TRY(i);
    if (value == NULL)
        return krc_fail(error, KRC_E_INVALID, "%s has no value: it is NULL",
                        krc_option_label(options, i));
    const char *fault = krc_option_rows[i].check == NULL
                            ? NULL
                            : krc_option_rows[i].check(&options->values[i], value);
    if (fault != NULL)
        return krc_fail(error, KRC_E_INVALID, "%s \"%s\": %s", krc_option_label(options, i), value,
                        fault);
    KRC_TRY(krc_option_rows[i].type == KRC_SWITCH   ? set_switch(options, i, value, error)
            : krc_option_rows[i].type == KRC_NUMBER ? set_number(options, i, value, error)
                                                    : set_text(options, i, value, error));
    options->values[i].is_given = true;
    return KRC_OK;
}

int krc_options_set_label(krc_options *options, const char *name, const char *label,
                          krc_error *error)
{
    int i = find(name, error);
    KRC_TRY(i);
    if (label == NULL)
        return krc_fail(error, KRC_E_INVALID, "option %s has no label: it is NULL", name);
    return krc_arena_keep(&options->arena, &options->values[i].label, label, error);
}

int krc_options_select(krc_options *options, const char *topic, int32_t partition, krc_error *error)
{
    struct krc_committed row = krc_committed_of("", topic, partition, -1);
    KRC_TRY(krc_check_topic_name(topic, error));
    if (partition < KRC_ALL_PARTITIONS)
        return krc_fail(error, KRC_E_INVALID,
                        "cannot select partition %d of topic %s: must be 0 or greater, or "
                        "KRC_ALL_PARTITIONS",
                        (int)partition, topic);
    if (options->selection == NULL && (options->selection = krc_committed_list_new()) == NULL)
        return krc_fail_nomem(error, sizeof *options->selection);
    KRC_TRY(krc_committed_add(options->selection, &row, error));
    options->values[KRC_OPTION_SELECTION].is_given = true;
    return KRC_OK;
}

void krc_options_set_progress(krc_options *options, krc_progress_fn *progress, void *arg)
{
    options->progress = progress;
    options->arg = arg;
    options->values[KRC_OPTION_PROGRESS].is_given = progress != NULL;
}

void krc_options_set_filter(krc_options *options, krc_wants_fn *wants, void *arg)
{
    options->wants = wants;
    options->wants_arg = arg;
    options->values[KRC_OPTION_FILTER].is_given = wants != NULL;
}

/* ---- Copying --------------------------------------------------------------------------------- */

int krc_options_copy(krc_options **copy, const krc_options *options, krc_error *error)
{
    const struct krc_committed *row;
    krc_options *to = *copy = krc_options_new();
    if (to == NULL)
        return krc_fail_nomem(error, sizeof *to);
    for (int i = 0; i < KRC_OPTION_COUNT; i++) {
        const struct krc_option_value *value = &options->values[i];
        to->values[i].is_given = value->is_given;
        to->values[i].number = value->number;
        for (size_t k = 0; k < value->count; k++)
            KRC_TRY(set_text(to, i, value->texts[k], error));
        if (value->label != NULL)
            KRC_TRY(krc_options_set_label(to, krc_option_rows[i].name, value->label, error));
    }
    for (size_t i = 0; (row = krc_committed_at(options->selection, i)) != NULL; i++)
        KRC_TRY(krc_options_select(to, row->topic, row->partition, error));
    krc_options_set_filter(to, options->wants, options->wants_arg);
    krc_options_set_progress(to, options->progress, options->arg);
    return KRC_OK;
}

bool krc_options_renew_filter(krc_options *copy, const krc_options *from)
{
    if (from == NULL || from->wants == NULL)
        return copy->wants == NULL;
    krc_options_set_filter(copy, from->wants, from->wants_arg);
    return true;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static bool is_given(const krc_options *options, enum krc_option option)
{
    return options != NULL && options->values[option].is_given;
}

static bool lists_call(const char *calls, const char *call)
{
    for (size_t len; *calls != '\0'; calls += len + strspn(calls + len, ", ")) {
        len = strcspn(calls, ",");
        if (len == strlen(call) && strncmp(calls, call, len) == 0)
            return true;
    }
    return false;
}

int krc_options_check(const krc_options *options, const char *call, krc_error *error)
{
    for (int i = 0; i < KRC_OPTION_COUNT; i++)
        if (is_given(options, i) && !lists_call(krc_option_rows[i].calls, call))
            return krc_fail(error, KRC_E_INVALID, "%s does not use %s", call,
                            krc_option_label(options, i));
    return KRC_OK;
}

int64_t krc_option_number(const krc_options *options, enum krc_option option)
{
    return is_given(options, option) ? options->values[option].number
                                     : krc_option_rows[option].default_value;
}

const char *krc_option_text(const krc_options *options, enum krc_option option)
{
    return is_given(options, option) ? options->values[option].texts[0] : NULL;
}

const char *const *krc_option_values(const krc_options *options, enum krc_option option,
                                     size_t *count)
{
    *count = options == NULL ? 0 : options->values[option].count;
    return options == NULL ? NULL : options->values[option].texts;
}

const char *krc_option_label(const krc_options *options, enum krc_option option)
{
    return options != NULL && options->values[option].label != NULL ? options->values[option].label
                                                                    : krc_option_rows[option].label;
}

const krc_committed_list *krc_options_selection(const krc_options *options)
{
    return is_given(options, KRC_OPTION_SELECTION) ? options->selection : NULL;
}

bool krc_options_cover(const void *options, const char *topic, int32_t partition)
{
    const krc_options *o = options;
    const krc_committed_list *selection = krc_options_selection(o);
    if (is_given(o, KRC_OPTION_FILTER))
        return o->wants(o->wants_arg, topic, partition);
    return selection == NULL || krc_committed_find(selection, "", topic, partition) != NULL ||
           krc_committed_find(selection, "", topic, KRC_ALL_PARTITIONS) != NULL;
}

bool krc_options_have_selection(const krc_options *options)
{
    return is_given(options, KRC_OPTION_FILTER) || is_given(options, KRC_OPTION_SELECTION);
}

void krc_options_report(const krc_options *options, const struct krc_progress *progress)
{
    if (is_given(options, KRC_OPTION_PROGRESS))
        options->progress(options->arg, progress);
}

void krc_name_in_target(const krc_options *options, const char *topic,
                        char name[KRC_TARGET_NAME_SIZE])
{
    size_t count;
    const char *const *pairs = krc_option_values(options, KRC_OPTION_MAP_TOPIC, &count);
    const char *prefix = krc_option_text(options, KRC_OPTION_TOPIC_PREFIX), *mapped = NULL;
    for (size_t i = 0; mapped == NULL && i < count; i++)
        mapped = krc_mapped_name(pairs[i], topic, strlen(topic));
    snprintf(name, KRC_TARGET_NAME_SIZE, "%s%s", mapped != NULL || prefix == NULL ? "" : prefix,
             mapped != NULL ? mapped : topic);
}
