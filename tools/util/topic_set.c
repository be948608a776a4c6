/* Parses the topics and partitions that a user selects, and matches partitions against them. */
#include "util/topic_set.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/names.h"
#include "base/pattern.h"
#include "base/shell.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "util/cleanup.h"

/* Topics of the same name form a chain, and so do all regular expressions, under this name. */
static const char pattern_chain[] = "^";

struct krc_topic_entry {
    char *name;             /* without its list */
    const char *partitions; /* NULL: no list of its own */
    krc_pattern *pattern;   /* NULL: a plain name */
    size_t next;            /* in its chain; SIZE_MAX: none */
};

/* The next "N" or "N-M" of a list; false: its end, or not valid. */
static bool next_in_list(const char **list, int32_t *from, int32_t *to)
{
    char *end;
    if (**list < '0' || **list > '9')
        return false;
    long first = strtol(*list, &end, 10), last = first;
    if (*end == '-') {
        if (end[1] < '0' || end[1] > '9')
            return false;
        last = strtol(end + 1, &end, 10);
    }
    if (last < first || last > INT32_MAX || (*end != ',' && *end != '\0'))
        return false;
    *from = (int32_t)first;
    *to = (int32_t)last;
    *list = *end == ',' ? end + 1 : end;
    return true;
}

static bool is_partition_list(const char *list)
{
    int32_t from, to;
    bool good = false;
    while ((good = next_in_list(&list, &from, &to)) && *list != '\0')
        ;
    return good;
}

static bool is_in_list(const char *list, int32_t partition)
{
    int32_t from, to;
    while (next_in_list(&list, &from, &to))
        if (partition >= from && partition <= to)
            return true;
    return false;
}

const char *krc_topic_set_limit(struct krc_topic_set *set, const char *list)
{
    set->partitions = list;
    return is_partition_list(list) ? NULL : "use 0 or 0,3 or 0-7";
}

/* The advice matches whole names, as Java does.  A * after a letter is taken for a shell's wildcard. */
static const char *advise_pattern(struct krc_topic_set *set, const char *text)
{
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf pattern = {};
    krc_build(&pattern, "^(?:");
    for (const char *c = text; *c != '\0'; c++) {
        bool repeats =
            c > text && (strchr(".])", c[-1]) != NULL || (c > text + 1 && c[-2] == '\\'));
        krc_build(&pattern, *c == '*' && !repeats ? ".%c" : "%c", *c);
    }
    krc_build(&pattern, ")$");
    if (krc_strbuf_check(&pattern, NULL) < 0)
        return "out of memory";
    snprintf(set->why, sizeof set->why,
             "not a valid topic name: as a regular expression, write %.300s",
             KRC_SHELL(NULL, krc_built(&pattern)));
    return set->why;
}

static const char *parse_entry(struct krc_topic_set *set, struct krc_topic_entry *topic,
                               const char *text)
{
    krc_error error;
    bool is_regex = text[0] == '^';
    const char *colon = strrchr(text, ':');
    size_t len = strlen(text);
    if (colon != NULL && is_partition_list(colon + 1)) {
        topic->partitions = colon + 1;
        len = (size_t)(colon - text);
    }
    topic->name = strndup(text, len);
    if (topic->name == NULL)
        return "out of memory";
    if (!is_regex && colon != NULL && colon != strchr(text, ':')) /* as in kcat -Q */
        return "use TOPIC:PARTITION; for its offset at a time, use krc offsets at @MS";
    if (len == 0 || (colon != NULL && topic->partitions == NULL && !is_regex))
        return "use TOPIC, TOPIC:0,3 or ^REGEX";
    if (!is_regex && strchr(topic->name, ',') != NULL)
        return "repeat -t for each topic";
    if (!is_regex && strpbrk(topic->name, "*|[]()+?$\\") != NULL)
        return advise_pattern(set, topic->name);
    if (!is_regex && !krc_is_topic_name(topic->name, len))
        return "not a valid topic name: use 1 to 249 letters, digits, '.', '_' and '-', but not "
               "\".\" or \"..\"";
    if (!is_regex || krc_pattern_new(&topic->pattern, topic->name, &error) >= 0)
        return NULL;
    if (error.code == KRC_E_NOMEM)
        return "out of memory";
    const char *after_text = strstr(error.message, "\": "); /* the caller quotes the text itself */
    if (error.code == KRC_E_INVALID && after_text != NULL)
        snprintf(set->why, sizeof set->why, "invalid regular expression%.300s", after_text + 1);
    else
        snprintf(set->why, sizeof set->why, "%.399s", error.message);
    return set->why;
}

static size_t first_in_chain(const struct krc_topic_set *set, const char *name)
{
    const size_t *first = krc_partition_map_find(&set->chains, name, 0);
    return first != NULL ? *first : SIZE_MAX;
}

static int add_to_chain(struct krc_topic_set *set, size_t i, krc_error *error)
{
    struct krc_topic_entry *topics = set->topics;
    const char *name = topics[i].pattern != NULL ? pattern_chain : topics[i].name;
    size_t first = first_in_chain(set, name);
    if (first == SIZE_MAX)
        return krc_partition_map_add(&set->chains, name, 0, i, error);
    topics[i].next = topics[first].next;
    topics[first].next = i;
    return KRC_OK;
}

static struct krc_topic_entry *new_entry(struct krc_topic_set *set)
{
    if (KRC_GROW(set->topics, set->count, NULL) < 0)
        return NULL;
    set->topics[set->count] = (struct krc_topic_entry){.next = SIZE_MAX};
    return &set->topics[set->count++];
}

const char *krc_topic_set_add(struct krc_topic_set *set, const char *text)
{
    struct krc_topic_entry *entry = new_entry(set);
    const char *wrong = entry != NULL ? parse_entry(set, entry, text) : "out of memory";
    return wrong == NULL && add_to_chain(set, set->count - 1, NULL) < 0 ? "out of memory" : wrong;
}

int krc_topic_set_add_whole(struct krc_topic_set *set, const char *const *topics, size_t count,
                            krc_error *error)
{
    for (size_t i = 0; i < count; i++) {
        struct krc_topic_entry *entry = new_entry(set);
        if (entry == NULL || (entry->name = strdup(topics[i])) == NULL)
            return krc_fail_nomem(error, strlen(topics[i]));
        KRC_TRY(topics[i][0] == '^' ? krc_pattern_new(&entry->pattern, entry->name, error)
                                    : krc_check_topic_name(entry->name, error));
        KRC_TRY(add_to_chain(set, set->count - 1, error));
    }
    return KRC_OK;
}

/* The topics that may select this name: those that have it, then the regular expressions. */
static size_t first_entry_for(const struct krc_topic_set *set, const char *name)
{
    size_t first = first_in_chain(set, name);
    return first != SIZE_MAX ? first : first_in_chain(set, pattern_chain);
}

static size_t next_entry_for(const struct krc_topic_set *set, size_t i)
{
    const struct krc_topic_entry *topic = &set->topics[i];
    bool is_last_name = topic->next == SIZE_MAX && topic->pattern == NULL;
    return is_last_name ? first_in_chain(set, pattern_chain) : topic->next;
}

static bool is_within_limit(const struct krc_topic_set *set, int32_t partition)
{
    return set->partitions == NULL || is_in_list(set->partitions, partition);
}

/* The entry is one of those that may select the topic, so a plain name matches. */
static int entry_has(const struct krc_topic_entry *entry, const char *topic, int32_t partition,
                     krc_error *error)
{
    if (entry->partitions != NULL && !is_in_list(entry->partitions, partition))
        return 0;
    return entry->pattern != NULL ? krc_pattern_match(entry->pattern, topic, error) : 1;
}

int krc_topic_set_has(const struct krc_topic_set *set, const char *topic, int32_t partition,
                      krc_error *error)
{
    int rc = set->count == 0;
    if (!is_within_limit(set, partition))
        return 0;
    for (size_t i = first_entry_for(set, topic); rc == 0 && i != SIZE_MAX;
         i = next_entry_for(set, i))
        rc = entry_has(&set->topics[i], topic, partition, error);
    return rc;
}

int krc_topic_set_reads(const struct krc_topic_set *set, const struct krc_partition *partition,
                        bool hides_internal, krc_error *error)
{
    bool is_hidden = set->count == 0 ? krc_has_prefix(partition->topic, "__")
                                     : partition->is_internal && hides_internal &&
                                           !krc_topic_set_has_name(set, partition->topic);
    return is_hidden ? 0 : krc_topic_set_has(set, partition->topic, partition->partition, error);
}

int krc_topic_set_match_at(const struct krc_topic_set *set, size_t i, const char *topic,
                           krc_error *error)
{
    const struct krc_topic_entry *entry = &set->topics[i];
    return entry->pattern != NULL ? krc_pattern_match(entry->pattern, topic, error)
                                  : strcmp(entry->name, topic) == 0;
}

int krc_topic_set_mark(const struct krc_topic_set *set, const char *topic, int32_t partition,
                       bool *found, krc_error *error)
{
    if (!is_within_limit(set, partition))
        return KRC_OK;
    for (size_t i = first_entry_for(set, topic); i != SIZE_MAX; i = next_entry_for(set, i)) {
        int rc = found[i] ? 1 : entry_has(&set->topics[i], topic, partition, error);
        KRC_TRY(rc);
        found[i] = rc > 0;
    }
    return KRC_OK;
}

const char **krc_topic_set_names(const struct krc_topic_set *set)
{
    const char **topics = calloc(set->count + 1, sizeof *topics);
    for (size_t i = 0; topics != NULL && i < set->count; i++)
        topics[i] = krc_topic_set_name(set, i);
    return topics;
}

bool krc_topic_set_has_name(const struct krc_topic_set *set, const char *topic)
{
    size_t first = first_in_chain(set, topic);
    return first != SIZE_MAX && set->topics[first].pattern == NULL;
}

bool krc_topic_set_is_whole(const struct krc_topic_set *set, size_t i)
{
    return set->partitions == NULL && set->topics[i].partitions == NULL;
}

bool krc_topic_set_has_whole(const struct krc_topic_set *set)
{
    for (size_t i = 0; i < set->count; i++)
        if (krc_topic_set_is_whole(set, i))
            return true;
    return false;
}

bool krc_topic_set_may_grow(const struct krc_topic_set *set)
{
    for (size_t i = 0; i < set->count; i++)
        if (set->topics[i].pattern != NULL)
            return true;
    return krc_topic_set_has_whole(set);
}

const char *krc_topic_set_name(const struct krc_topic_set *set, size_t i)
{
    return set->topics[i].name;
}

const char *krc_topic_set_partitions(const struct krc_topic_set *set, size_t i)
{
    const char *own = set->topics[i].partitions;
    return own != NULL ? own : set->partitions;
}

int krc_topic_set_each_named(const struct krc_topic_set *set,
                             int (*each)(void *arg, const char *topic, int32_t partition),
                             void *arg)
{
    for (size_t i = 0; i < set->count; i++) {
        const struct krc_topic_entry *topic = &set->topics[i];
        const char *list = krc_topic_set_partitions(set, i);
        int32_t from, to;
        while (topic->pattern == NULL && list != NULL && next_in_list(&list, &from, &to))
            for (int64_t partition = from; partition <= to; partition++) {
                if (!is_within_limit(set, (int32_t)partition))
                    continue;
                int rc = each(arg, topic->name, (int32_t)partition);
                if (rc != 0)
                    return rc;
            }
    }
    return 0;
}

void krc_topic_set_free(struct krc_topic_set *set)
{
    for (size_t i = 0; i < set->count; i++) {
        krc_pattern_free(set->topics[i].pattern);
        free(set->topics[i].name);
    }
    free(set->topics);
    krc_partition_map_free(&set->chains);
    *set = (struct krc_topic_set){0};
}
