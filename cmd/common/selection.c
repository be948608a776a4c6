/*
 * Parses -t and -p, and matches partitions against them.
 */
#include "cmd/common/selection.h"

#include <stdlib.h>
#include <string.h>

#include "base/vec.h"
#include "cmd/common/library.h"
#include "cmd/common/verdict.h"

/* Topics of the same name form a chain, and so do all regular expressions, under this name. */
static const char patterns[] = "^";

struct cmd_topic {
    char *name;             /* without its list */
    const char *partitions; /* NULL: no list of its own */
    krc_pattern *pattern;   /* NULL: a plain name */
    size_t next;            /* in its chain; SIZE_MAX: none */
};

/* The next "N" or "N-M" of a list; false: its end, or not valid. */
static bool next_range(const char **list, int32_t *from, int32_t *to)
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

static bool is_list(const char *list)
{
    int32_t from, to;
    bool good = false;
    while ((good = next_range(&list, &from, &to)) && *list != '\0')
        ;
    return good;
}

static bool in_list(const char *list, int32_t partition)
{
    int32_t from, to;
    while (next_range(&list, &from, &to))
        if (partition >= from && partition <= to)
            return true;
    return false;
}

const char *cmd_select_partitions(struct cmd_selection *selection, const char *list)
{
    selection->partitions = list;
    return is_list(list) ? NULL : "use 0 or 0,3 or 0-7";
}

static const char *fill_topic(struct cmd_selection *selection, struct cmd_topic *topic,
                              const char *text)
{
    krc_error error;
    bool is_regex = text[0] == '^';
    const char *colon = strrchr(text, ':');
    size_t len = strlen(text);
    if (colon != NULL && is_list(colon + 1)) {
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
        return "not a valid topic name: a regular expression needs a leading ^";
    if (!is_regex && !krc_is_topic_name(topic->name, len))
        return "not a valid topic name: use 1 to 249 letters, digits, '.', '_' and '-', but not "
               "\".\" or \"..\"";
    if (!is_regex || krc_pattern_new(&topic->pattern, topic->name, &error) >= 0)
        return NULL;
    if (error.code == KRC_E_NOMEM)
        return "out of memory";
    const char *after_text = strstr(error.message, "\": "); /* the caller quotes the text itself */
    if (error.code == KRC_E_INVALID && after_text != NULL)
        snprintf(selection->why, sizeof selection->why, "invalid regular expression%.300s",
                 after_text + 1);
    else
        snprintf(selection->why, sizeof selection->why, "%.399s", error.message);
    return selection->why;
}

static size_t first_in_chain(const struct cmd_selection *selection, const char *name)
{
    const size_t *first = krc_partition_map_find(&selection->chains, name, 0);
    return first != NULL ? *first : SIZE_MAX;
}

static int add_to_chain(struct cmd_selection *selection, size_t i)
{
    struct cmd_topic *topics = selection->topics;
    const char *name = topics[i].pattern != NULL ? patterns : topics[i].name;
    size_t first = first_in_chain(selection, name);
    if (first == SIZE_MAX)
        return krc_partition_map_add(&selection->chains, name, 0, i, NULL);
    topics[i].next = topics[first].next;
    topics[first].next = i;
    return KRC_OK;
}

const char *cmd_select_topic(struct cmd_selection *selection, const char *text)
{
    if (KRC_GROW(selection->topics, selection->count, NULL) < 0)
        return "out of memory";
    size_t i = selection->count++;
    selection->topics[i] = (struct cmd_topic){.next = SIZE_MAX};
    const char *wrong = fill_topic(selection, &selection->topics[i], text);
    return wrong == NULL && add_to_chain(selection, i) < 0 ? "out of memory" : wrong;
}

/* The topics that may select this name: those that have it, then the regular expressions. */
static size_t first_candidate(const struct cmd_selection *selection, const char *name)
{
    size_t first = first_in_chain(selection, name);
    return first != SIZE_MAX ? first : first_in_chain(selection, patterns);
}

static size_t next_candidate(const struct cmd_selection *selection, size_t i)
{
    const struct cmd_topic *topic = &selection->topics[i];
    bool is_last_name = topic->next == SIZE_MAX && topic->pattern == NULL;
    return is_last_name ? first_in_chain(selection, patterns) : topic->next;
}

/* A match that hits a limit ends the command, which must not act on a selection that is a guess. */
static bool matches(const struct cmd_topic *topic, const char *name)
{
    if (topic->pattern == NULL)
        return strcmp(topic->name, name) == 0;
    krc_error error;
    int rc = krc_pattern_match(topic->pattern, name, &error);
    if (rc < 0)
        exit(cmd_fail(&error));
    return rc > 0;
}

bool cmd_selects_by(const struct cmd_selection *selection, size_t i, const char *topic,
                    int32_t partition)
{
    const struct cmd_topic *chosen = &selection->topics[i];
    const char *all = selection->partitions;
    return matches(chosen, topic) && (all == NULL || in_list(all, partition)) &&
           (chosen->partitions == NULL || in_list(chosen->partitions, partition));
}

const char **cmd_selected_topics(const struct cmd_selection *selection)
{
    const char **topics = calloc(selection->count + 1, sizeof *topics);
    for (size_t i = 0; topics != NULL && i < selection->count; i++)
        topics[i] = cmd_selected_topic(selection, i);
    return topics;
}

bool cmd_selects_by_name(const struct cmd_selection *selection, const char *topic)
{
    size_t first = first_in_chain(selection, topic);
    return first != SIZE_MAX && selection->topics[first].pattern == NULL;
}

bool cmd_selects_all_of(const struct cmd_selection *selection, size_t i)
{
    return selection->partitions == NULL && selection->topics[i].partitions == NULL;
}

bool cmd_selects_more(const struct cmd_selection *selection)
{
    for (size_t i = 0; i < selection->count; i++)
        if (cmd_selects_all_of(selection, i))
            return true;
    return false;
}

bool cmd_selects_unknown(const struct cmd_selection *selection)
{
    for (size_t i = 0; i < selection->count; i++)
        if (selection->topics[i].pattern != NULL)
            return true;
    return cmd_selects_more(selection);
}

const char *cmd_selected_topic(const struct cmd_selection *selection, size_t i)
{
    return selection->topics[i].name;
}

const char *cmd_selected_partitions(const struct cmd_selection *selection, size_t i)
{
    const char *own = selection->topics[i].partitions;
    return own != NULL ? own : selection->partitions;
}

bool cmd_selects(const struct cmd_selection *selection, const char *topic, int32_t partition)
{
    for (size_t i = first_candidate(selection, topic); i != SIZE_MAX;
         i = next_candidate(selection, i))
        if (cmd_selects_by(selection, i, topic, partition))
            return true;
    return selection->count == 0 &&
           (selection->partitions == NULL || in_list(selection->partitions, partition));
}

void cmd_mark_selecting(const struct cmd_selection *selection, const char *topic, int32_t partition,
                        bool *found)
{
    for (size_t i = first_candidate(selection, topic); i != SIZE_MAX;
         i = next_candidate(selection, i))
        found[i] = found[i] || cmd_selects_by(selection, i, topic, partition);
}

int cmd_each_named(const struct cmd_selection *selection,
                   int (*each)(void *arg, const char *topic, int32_t partition), void *arg)
{
    for (size_t i = 0; i < selection->count; i++) {
        const struct cmd_topic *topic = &selection->topics[i];
        const char *list = cmd_selected_partitions(selection, i);
        int32_t from, to;
        while (topic->pattern == NULL && list != NULL && next_range(&list, &from, &to))
            for (int64_t partition = from; partition <= to; partition++) {
                if (!cmd_selects(selection, topic->name, (int32_t)partition))
                    continue;
                int rc = each(arg, topic->name, (int32_t)partition);
                if (rc != 0)
                    return rc;
            }
    }
    return 0;
}

void cmd_selection_free(struct cmd_selection *selection)
{
    for (size_t i = 0; i < selection->count; i++) {
        krc_pattern_free(selection->topics[i].pattern);
        free(selection->topics[i].name);
    }
    free(selection->topics);
    krc_partition_map_free(&selection->chains);
    *selection = (struct cmd_selection){0};
}
