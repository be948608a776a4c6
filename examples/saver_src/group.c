/*
 * Joins the group, follows its assignments, and copies the rows' offsets to it.
 */
#include "private.h"

enum { GROUP_TIMEOUT_MS = 5000 }; /* saving pauses while the coordinator is silent */

/*
 * auto.offset.reset chooses only the first start.  Afterwards, "latest" would skip records that are
 * still there.  "none" starts at the beginning, and stops at a loss.
 */
void join_group(saver *s)
{
    char policy[64];
    size_t count = 0;
    snprintf(policy, sizeof policy, "%s", property(s, "auto.offset.reset", "nearest"));
    bool stops = strcasecmp(policy, "none") == 0 || strcasecmp(policy, "error") == 0;
    const char *const settings[][2] = {{"auto.offset.reset", stops ? "none" : "nearest"},
                                       {"commit.manual", "true"},
                                       {"enable.auto.commit", "false"},
                                       {"heartbeat.thread", "true"},
                                       {"rebalance.sets", "false"},
                                       {"group.id", s->group}};
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        (void)KAFKA(krc_config_set, s->options.config, settings[i][0], settings[i][1]);
    while (s->options.topics[count] != NULL)
        count++;
    if (KAFKA(krc_open, &s->member, s->options.config) &&
        KAFKA(krc_join, s->member, s->options.topics, count))
        krc_swap_timeout(s->member, GROUP_TIMEOUT_MS);
    (void)KAFKA(krc_config_set, s->options.config, "auto.offset.reset",
                stops ? "earliest" : policy);
}

bool has_mark(const struct krc_committed_query *offset, const char *mark)
{
    return offset->offset >= 0 &&
           strstr(offset->metadata != NULL ? offset->metadata : "", mark) != NULL;
}

/* The rows decide, so saving goes on if the group does not accept their offsets. */
void copy_to_group(saver *s)
{
    struct krc_committed_query *now = resized(NULL, s->share_count, sizeof *now);
    struct krc_exact_offset *offsets = resized(NULL, s->share_count, sizeof *offsets);
    size_t count = 0, changed = 0;
    FOR_EACH_SHARE (s) {
        const struct row *row = &share->seen;
        now[count] = (struct krc_committed_query){row->topic, .partition = row->partition};
        offsets[count] = (struct krc_exact_offset){row->topic, row->partition, row->at.next_offset,
                                                   .metadata = MARK};
        count += s->has_cluster && share->state == PLACED;
    }
    int rc = count > 0 ? krc_list_committed(s->member, now, count, &s->error) : KRC_OK;
    for (size_t i = 0; rc >= 0 && i < count; i++)
        if (now[i].offset != offsets[i].offset || !has_mark(&now[i], MARK))
            offsets[changed++] = offsets[i];
    if (changed > 0)
        rc = krc_commit_exactly(s->member, offsets, changed, &s->error);
    s->copy_failures = rc < 0 ? s->copy_failures + 1 : 0;
    if (s->copy_failures % 20 == 3) /* a rebalance explains one or two */
        write_log(s, KRC_LEVEL_WARNING,
                  "records are saved, but the group's offsets do not follow: %s", s->error.message);
    free(now);
    free(offsets);
}

struct share *share_of(saver *s, const char *topic, int32_t partition)
{
    FOR_EACH_SHARE (s) {
        if (share->seen.partition == partition && strcmp(share->seen.topic, topic) == 0)
            return share;
    }
    s->shares = resized(s->shares, s->share_count + 1, sizeof *s->shares);
    s->shares[s->share_count] = (struct share){new_row(topic, partition), .state = GONE};
    return &s->shares[s->share_count++];
}

void follow_group(saver *s, const struct krc_event *event)
{
    struct share *share = share_of(s, event->topic, event->partition);
    s->must_review = true;
    share->is_revoked = event->type == KRC_EVENT_REVOKED; /* it is ours until the next poll */
    if (share->is_revoked)
        return;
    if (share->state == UNSAVED)
        set_failure(s, TEMPORARY, "the partition has moved to another member");
    share->state = event->type == KRC_EVENT_ASSIGNED ? UNPLACED : GONE;
    share->stuck_since_ms = 0;
}
