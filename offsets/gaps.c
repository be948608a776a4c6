/*
 * The rules that decide what a gap means.  Evidence takes precedence over log.gaps, and log.gaps
 * over the defaults.  A default never passes a gap silently, and never moves the position past
 * offsets that may still have records.
 */
#include "offsets/gaps.h"

#define F(name) KRC_FACT_##name
#define RULE(place, facts, verdict, why) {KRC_GAP_##place, facts, KRC_GAP_##verdict, why}

#define IF_IT_WAS_COMPACTED \
    "if the topic was compacted earlier, set log.gaps=compacted, which counts no gap as lost"
#define SETTLE_IT                                                                     \
    "the broker does not report cleanup.policy: grant DescribeConfigs on the topic, " \
    "or set log.gaps to compacted or lost"

/* clang-format off */
const struct krc_gap_rule krc_gap_rules[] = {
    RULE(INSIDE, F(ORPHAN),               LOST,      "their index exists, so a segment is missing"),
    RULE(INSIDE, F(REDPANDA) | F(FENCES), HIDDEN,    NULL),
    RULE(INSIDE, F(TRACES),               COMPACTED, NULL),
    RULE(INSIDE, F(COMPACT),              COMPACTED, NULL),
    RULE(INSIDE, F(SAID_COMPACTED),       COMPACTED, NULL),
    RULE(INSIDE, F(UNASKED),              ASK,       NULL),
    RULE(INSIDE, F(SAID_LOST),            LOST,      "log.gaps is lost"),
    RULE(INSIDE, F(NO_MANIFEST),          LOST,      "without krc.db or _krc/, krc cannot tell aborted records from a missing segment"),
    RULE(INSIDE, F(UNCLEANED),            LOST,      "the cleaner's checkpoint is before them, so a segment is missing; if that checkpoint is older than the segments, set log.gaps=compacted, which counts no gap as lost"),
    RULE(INSIDE, F(REFUSED) | F(EARLIER_TRACES), COMPACTED, NULL),
    RULE(INSIDE, F(REFUSED) | F(BACKUP),  LOST,      "they count as lost, but may have been compacted away; " SETTLE_IT),
    RULE(INSIDE, F(REFUSED) | F(CLEANED), COMPACTED, NULL),
    RULE(INSIDE, F(REFUSED) | F(KEYLESS), LOST,      "a record next to them has no key, so the topic is not compacted; " SETTLE_IT),
    RULE(INSIDE, F(REFUSED),              UNPROVEN,  "they and similar gaps in this topic count as compacted, but a segment may be missing; " SETTLE_IT),
    RULE(INSIDE, F(REDPANDA),             LOST,      "Redpanda hides one offset for each transaction, but krc has not seen that many transactions begin in this partition; if they are hidden or were compacted, set log.gaps=compacted, which counts no gap as lost"),
    RULE(INSIDE, F(DELETE),               LOST,      "the topic is not compacted now (cleanup.policy=delete); " IF_IT_WAS_COMPACTED),
    RULE(INSIDE, 0,                       LOST,      "nothing shows compaction, so segments are missing; " IF_IT_WAS_COMPACTED),

    RULE(HEAD,   F(ORPHAN),               LOST,      "their index exists, so a segment is missing"),
    RULE(HEAD,   F(REMOTE),               LOST,      "they may be in remote storage"),
    RULE(HEAD,   F(CLEAN_STOP),           LOST,      "a segment is missing, or they are in remote storage"),
    RULE(HEAD,   F(SAID_LOST),            LOST,      "log.gaps is lost"),
    RULE(HEAD,   0,                       EXPIRED,   NULL),

    RULE(TAIL,   F(THROTTLED),            WAIT,      NULL),
    RULE(TAIL,   F(UNPROBED),             WAIT,      NULL),
    RULE(TAIL,   F(UNASKED),              ASK,       NULL),
    RULE(TAIL,   F(REMOTE),               WAIT,      NULL),
    RULE(TAIL,   F(MAYBE_REMOTE) | F(RECENT), WAIT,  NULL),
    RULE(TAIL,   F(COMPACT),              COMPACTED, "they count as compacted, because the topic is compacted"),
    RULE(TAIL,   F(RECENT),               WAIT,      NULL),
    RULE(TAIL,   F(SAID_COMPACTED),       COMPACTED, "they count as compacted, because log.gaps is compacted"),
    RULE(TAIL,   F(FOLLOWER),             UNKNOWN,   "a follower may have them in remote storage that is slow: read without client.rack"),
    RULE(TAIL,   F(SAID_LOST),            LOST,      "log.gaps is lost"),
    RULE(TAIL,   F(REFUSED) | F(EARLIER_TRACES), COMPACTED, "they count as compacted, because the log shows traces of compaction"),
    RULE(TAIL,   F(REFUSED) | F(CLEANED), COMPACTED, "they count as compacted, because earlier gaps show compaction"),
    RULE(TAIL,   F(REFUSED),              UNKNOWN,   "they may be compacted away, or lost; " SETTLE_IT),
    RULE(TAIL,   F(REDPANDA),             UNKNOWN,   "Redpanda hides the batch that begins a transaction: try again when open transactions have ended, or set log.gaps to compacted or lost"),
    RULE(TAIL,   0,                       UNKNOWN,   "the topic is not compacted now (cleanup.policy=delete): check the broker's log and try again, or set log.gaps to compacted or lost"),

    RULE(ARCHIVE, F(UNREAD),              LOST,      "the replay that wrote the archive did not read them"),
    RULE(ARCHIVE, F(LISTED),              LOST,      "put it back, or also name the directory that it was moved to, or run krc repair on a backup; if it was deleted on purpose, see krc prune --missing-only"),
    RULE(ARCHIVE, F(SAID_COMPACTED),      COMPACTED, NULL),
    RULE(ARCHIVE, F(PRUNED),              LOST,      "they have expired"),
    RULE(ARCHIVE, F(UNPLACED),            LOST,      "the replay that wrote the archive lost some offsets, and these may be among them"),
    RULE(ARCHIVE, 0,                      COMPACTED, NULL),
};
/* clang-format on */

const size_t krc_gap_rule_count = sizeof krc_gap_rules / sizeof *krc_gap_rules;

const struct krc_gap_rule *krc_gap_decide(enum krc_gap_place place, unsigned facts,
                                          enum krc_gap_setting setting)
{
    static const unsigned said[] = {
        [KRC_GAPS_COMPACTED] = F(SAID_COMPACTED), [KRC_GAPS_LOST] = F(SAID_LOST)};
    const struct krc_gap_rule *rule = krc_gap_rules;
    facts |= said[setting];
    while (rule->place != place || (rule->facts & facts) != rule->facts)
        rule++;
    return rule;
}

enum krc_fate krc_gap_fate(enum krc_gap_verdict verdict)
{
    if (verdict == KRC_GAP_COMPACTED || verdict == KRC_GAP_UNPROVEN)
        return KRC_ABSENT;
    return verdict == KRC_GAP_HIDDEN ? KRC_CONTROL : KRC_LOST;
}
