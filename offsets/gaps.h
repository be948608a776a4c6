/*
 * Decides what missing offsets mean.  A source collects facts about a gap, and one table turns them
 * into a verdict, for clusters and log directories alike.  docs/reference/gaps.md is generated from
 * that table.
 */
#ifndef KRC_OFFSETS_GAPS_H
#define KRC_OFFSETS_GAPS_H

#include "offsets/offsets.h"

enum krc_gap_place {
    KRC_GAP_INSIDE,  /* a later batch or segment shows that the offsets are missing */
    KRC_GAP_HEAD,    /* between a checkpointed log start offset and the first segment */
    KRC_GAP_TAIL,    /* a broker returns no records, although its log ends later */
    KRC_GAP_ARCHIVE, /* no file of an archive has records at the offsets */
};

/* The values of the property log.gaps. */
enum krc_gap_setting { KRC_GAPS_AUTO, KRC_GAPS_COMPACTED, KRC_GAPS_LOST };

/* X(name, meaning).  A gap has any number of these facts. */
#define KRC_GAP_FACTS(X)                                                                       \
    X(FOLLOWER, "the responses are a follower's (`client.rack`)")                              \
    X(REDPANDA, "the cluster is Redpanda")                                                     \
    X(FENCES, "the gap has at most one offset for each transactional producer")                \
    X(TRACES, "traces show that compaction has reached the gap")                               \
    X(EARLIER_TRACES, "there are traces of compaction, but only before the gap")               \
    X(UNASKED, "krc has not asked the broker yet")                                             \
    X(COMPACT, "`cleanup.policy` includes `compact`")                                          \
    X(DELETE, "`cleanup.policy` is `delete`")                                                  \
    X(REFUSED, "the broker does not report `cleanup.policy`")                                  \
    X(BACKUP, "the reader is a backup")                                                        \
    X(CLEANED, "a gap lies within a segment, or at the log start offset before a key")         \
    X(KEYLESS, "a record next to the gap has no key")                                          \
    X(ORPHAN, "an index without its segment lies in the gap")                                  \
    X(UNCLEANED, "the gap ends where a segment begins, beyond the cleaner's checkpoint")       \
    X(CLEAN_STOP, "the broker stopped cleanly")                                                \
    X(REMOTE, "the offsets may be in remote storage")                                          \
    X(MAYBE_REMOTE, "the broker cannot say which offsets are in remote storage")               \
    X(THROTTLED, "the last response was throttled")                                            \
    X(UNPROBED, "the partition has not been probed with two full-length waits")                \
    X(RECENT, "the responses have been empty for less than five seconds")                      \
    X(NO_MANIFEST, "the gap ends where a segment begins, in an archive without its manifest")  \
    X(LISTED, "the manifest lists a file for them that is missing, truncated or damaged")      \
    X(UNREAD, "the replay lost or skipped the offsets, or left them to another member")        \
    X(PRUNED, "their files have expired, and the reader began at an offset, not at the start") \
    X(UNPLACED, "an earlier release has counted a loss, but has not stored where")             \
    X(SAID_COMPACTED, "`log.gaps=compacted`")                                                  \
    X(SAID_LOST, "`log.gaps=lost`")

enum {
#define KRC_GAP_BIT(name, meaning) KRC_GAP_BIT_##name,
    KRC_GAP_FACTS(KRC_GAP_BIT)
#undef KRC_GAP_BIT
        KRC_GAP_FACT_COUNT
};

enum krc_gap_fact {
#define KRC_GAP_FACT(name, meaning) KRC_FACT_##name = 1 << KRC_GAP_BIT_##name,
    KRC_GAP_FACTS(KRC_GAP_FACT)
#undef KRC_GAP_FACT
};

enum krc_gap_verdict {
    KRC_GAP_COMPACTED, /* the offsets are skipped, and counted as absent */
    KRC_GAP_UNPROVEN,  /* as KRC_GAP_COMPACTED, but with a warning */
    KRC_GAP_HIDDEN,    /* the offsets are skipped, and counted as control records */
    KRC_GAP_LOST,      /* the offsets are skipped, and counted as lost */
    KRC_GAP_EXPIRED,   /* retention has deleted the offsets, so the log starts after them */
    KRC_GAP_ASK,       /* the caller must collect more facts, and decide again */
    KRC_GAP_WAIT,      /* records may still come */
    KRC_GAP_UNKNOWN,   /* the position stays; a read with an end offset gives up */
};

struct krc_gap_rule {
    enum krc_gap_place place;
    unsigned facts; /* the rule applies if the gap has all of these facts */
    enum krc_gap_verdict verdict;
    const char *why; /* the reason, for a message about the offsets; NULL: no message */
};

/* The rules, in the order in which they are tried.  The last rule for each kind of gap needs no
 * facts. */
extern const struct krc_gap_rule krc_gap_rules[];
extern const size_t krc_gap_rule_count;

/* Returns the first rule that applies to the `facts` that the source has found. */
const struct krc_gap_rule *krc_gap_decide(enum krc_gap_place place, unsigned facts,
                                          enum krc_gap_setting setting);

/* Returns whether a gap's offsets count as absent, control or lost, for a verdict of COMPACTED,
 * UNPROVEN, HIDDEN or LOST. */
enum krc_fate krc_gap_fate(enum krc_gap_verdict verdict);

#endif
