/* Stores the topics that an output's patterns have matched at first. */
#include "replay/later_topics.h"

#include <stdlib.h>
#include <string.h>

#include "kafka/cluster/cluster.h"
#include "output/stored_topics.h"
#include "scope/scope.h"
#include "util/cleanup.h"

/* Its value has a pattern or a topic on each line. */
#define FIRST_TOPICS_SETTING "first.topics"

static bool has_moving_start(const struct krc_replay_run *run)
{
    enum krc_start_kind kind = run->range.start_kind;
    return kind == KRC_START_LATEST || krc_start_is_relative(&run->range) ||
           (kind == KRC_START_DEFAULT && krc_config_skips_existing(run->config));
}

static bool may_skip_later_topics(const struct krc_replay_run *run)
{
    const krc_replay_options *options = run->options;
    bool has_pattern = false;
    if (run->client == NULL || options->recover || (run->topics == NULL && !options->join))
        return false;
    for (size_t i = 0; i < options->topic_count; i++)
        has_pattern |= options->topics[i][0] == '^';
    return has_pattern && has_moving_start(run);
}

static int add_entry(void *set, const char *text, krc_error *error)
{
    const struct krc_topic_set *entries = set;
    bool is_known = krc_topic_set_has_name(entries, text);
    for (size_t i = 0; *text == '^' && i < entries->count; i++)
        is_known |= strcmp(krc_topic_set_name(entries, i), text) == 0;
    bool fits_line = strchr(text, '\n') == NULL;
    return is_known || !fits_line ? KRC_OK : krc_topic_set_add_whole(set, &text, 1, error);
}

/* ---- The setting ----------------------------------------------------------------------------- */

/* Returns 1 if the output has the setting. */
static int load_first_topics(struct krc_replay_run *run, krc_error *error)
{
    const char *value = "";
    int is_stored = krc_store_get_setting(run->output.db, FIRST_TOPICS_SETTING, &value, error);
    KRC_TRY(is_stored);
    KRC_AUTO_PTR(free) char *lines = strdup(value);
    if (lines == NULL)
        return krc_fail_nomem(error, strlen(value));
    char *rest;
    for (char *line = strtok_r(lines, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest))
        KRC_TRY(add_entry(&run->first_topics, line, error));
    return is_stored;
}

static int store_first_topics(struct krc_replay_run *run, krc_error *error)
{
    KRC_AUTO(krc_strbuf_free) struct krc_strbuf text = {};
    for (size_t i = 0; i < run->first_topics.count; i++)
        krc_build(&text, "%s\n", krc_topic_set_name(&run->first_topics, i));
    KRC_TRY(krc_strbuf_check(&text, error));
    return krc_output_store_setting(&run->output, FIRST_TOPICS_SETTING, krc_built(&text), error);
}

/* ---- Extending it ---------------------------------------------------------------------------- */

/* Without the setting, the output's topics count as the first, and so do the patterns that match them. */
static int infer_first_topics(struct krc_replay_run *run, const struct krc_topic_set *asked,
                              krc_error *error)
{
    struct krc_topic_set *first = &run->first_topics;
    KRC_TRY(krc_output_each_topic(&run->output, add_entry, first, error));
    size_t topic_count = first->count;
    for (size_t i = 0; i < asked->count; i++) {
        int is_old = 0;
        for (size_t t = 0; is_old == 0 && t < topic_count; t++)
            is_old = krc_topic_set_match_at(asked, i, krc_topic_set_name(first, t), error);
        KRC_TRY(is_old);
        if (is_old)
            KRC_TRY(add_entry(first, krc_topic_set_name(asked, i), error));
    }
    return KRC_OK;
}

static int add_new_patterns(struct krc_replay_run *run, const struct krc_topic_set *asked,
                            krc_error *error)
{
    const struct krc_metadata *metadata = &run->client->cluster.metadata;
    for (size_t i = 0; i < metadata->count; i++) {
        const char *topic = metadata->list[i]->name;
        int is_asked = krc_topic_set_lists(asked, topic, error);
        KRC_TRY(is_asked);
        int is_covered = is_asked ? krc_topic_set_lists(&run->first_topics, topic, error) : 1;
        KRC_TRY(is_covered);
        if (!is_covered)
            KRC_TRY(add_entry(&run->first_topics, topic, error));
    }
    for (size_t i = 0; i < asked->count; i++)
        if (*krc_topic_set_name(asked, i) == '^')
            KRC_TRY(add_entry(&run->first_topics, krc_topic_set_name(asked, i), error));
    return KRC_OK;
}

int krc_run_record_first_topics(struct krc_replay_run *run, krc_error *error)
{
    KRC_AUTO(krc_topic_set_free) struct krc_topic_set asked = {};
    if (!may_skip_later_topics(run))
        return KRC_OK;
    KRC_TRY(
        krc_topic_set_add_whole(&asked, run->options->topics, run->options->topic_count, error));
    int is_stored = load_first_topics(run, error);
    KRC_TRY(is_stored);
    size_t stored_count = run->first_topics.count;
    if (!is_stored)
        KRC_TRY(infer_first_topics(run, &asked, error));
    KRC_TRY(add_new_patterns(run, &asked, error));
    return run->first_topics.count > stored_count ? store_first_topics(run, error) : KRC_OK;
}

bool krc_run_is_later_topic(const struct krc_replay_run *run, const char *topic)
{
    if (run->first_topics.count == 0 || krc_topic_set_has_name(&run->first_topics, topic))
        return false;
    for (size_t i = 0; i < run->options->topic_count; i++)
        if (strcmp(run->options->topics[i], topic) == 0)
            return false;
    return true;
}
