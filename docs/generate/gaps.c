/*
 * Prints docs/reference/gaps.md from the table of gaps.
 */
#include <stdio.h>

#include "offsets/gaps.h"

static const char *const facts[] = {
#define FACT(name, meaning) meaning,
    KRC_GAP_FACTS(FACT)
#undef FACT
};

static const char *const verdicts[] = {
    [KRC_GAP_COMPACTED] = "compacted",
    [KRC_GAP_UNPROVEN] = "compacted, with **a warning**",
    [KRC_GAP_HIDDEN] = "control",
    [KRC_GAP_LOST] = "**lost**",
    [KRC_GAP_EXPIRED] = "deleted by retention: the log starts at the first segment",
    [KRC_GAP_ASK] = "krc asks, and begins at the top again",
    [KRC_GAP_WAIT] = "krc waits",
    [KRC_GAP_UNKNOWN] = "**unknown**: the position stays",
};

/* Whether all later rows have the same verdict, so that the row "otherwise" covers this one. */
static bool is_covered(const struct krc_gap_rule *rule)
{
    for (const struct krc_gap_rule *r = rule; r < krc_gap_rules + krc_gap_rule_count; r++)
        if (r->place == rule->place && r->verdict != rule->verdict)
            return false;
    return rule->facts != 0;
}

static void print_rules(enum krc_gap_place place)
{
    puts("\n| if | then |\n|---|---|");
    for (const struct krc_gap_rule *r = krc_gap_rules; r < krc_gap_rules + krc_gap_rule_count;
         r++) {
        const char *separator = "| ";
        if (r->place != place || is_covered(r))
            continue;
        for (int bit = 0; bit < KRC_GAP_FACT_COUNT; bit++)
            if (r->facts & 1u << bit) {
                printf("%s%s", separator, facts[bit]);
                separator = ", and ";
            }
        printf("%s | %s |\n", r->facts == 0 ? "| otherwise" : "", verdicts[r->verdict]);
    }
}

static const char introduction[] =
    "# Missing offsets\n"
    "\n"
    "<!-- Generated from offsets/gaps.c by `make docs`; do not edit. -->\n"
    "\n"
    "Offsets may be missing from a log because compaction removed their records, because the\n"
    "broker hides them, or because records were lost. Kafka's protocol does not say which. krc\n"
    "decides by the tables below, for clusters and log directories alike; the first row that\n"
    "applies wins. A loss gives the exit status 3. If krc cannot tell, two things settle it:\n"
    "\n"
    "- The permission `DescribeConfigs` on the topic, with which krc reads `cleanup.policy`.\n"
    "  `kafka-acls --consumer` does not grant it.\n"
    "- `-X log.gaps=compacted` or `-X log.gaps=lost`, which says how missing offsets count. It\n"
    "  applies to all topics that are read, and the rows above it come first.\n"
    "\n"
    "Both affect only what is read afterwards: a stored account keeps its counts. In a compacted\n"
    "topic, a client of the cluster cannot tell a lost segment from compaction.\n"
    "\n"
    "## Without DescribeConfigs\n"
    "\n"
    "If the broker does not report `cleanup.policy`, each reader but a backup looks for evidence\n"
    "in the log:\n"
    "\n"
    "1. A broker fills a fetch response from one segment. So a gap between two batches of a\n"
    "   response is due to compaction, and so is a gap at the log start offset if the next record\n"
    "   has a key. The partition's other gaps in that response, and its later gaps, then count as\n"
    "   compacted too. This rule does not apply to Redpanda, or to offsets in tiered storage.\n"
    "2. Otherwise, a gap next to a record without a key is lost, because a compacted topic\n"
    "   accepts no such records.\n"
    "3. Any other gap counts as compacted, with one warning per topic and run. The warning is\n"
    "   the finding `gap-unproven`, so `--strict` exits with 3. Such a gap is never evidence for\n"
    "   another gap.\n"
    "\n"
    "If the current response shows nothing, krc also fetches the start of the log, once, and the\n"
    "batch before the gap. After a refusal, krc does not request the policy again for three\n"
    "minutes.\n"
    "\n"
    "The first rule has three blind spots, which all look like compaction. A new replica may have\n"
    "copied a log across a lost segment, and DeleteRecords may have moved the log start offset "
    "into\n"
    "one. And a broker that recovers a damaged log may leave an empty first segment before "
    "records\n"
    "with keys.\n"
    "\n"
    "## Between batches\n"
    "\n"
    "*Traces of compaction* are a batch that has fewer records than offsets, or a delete horizon.\n"
    "From a cluster, krc sees the traces in the responses so far. For a backup, compacted offsets\n"
    "in the stored account also count as earlier traces. In a log directory, a trace anywhere in\n"
    "the log counts, and so does an entry in `cleaner-offset-checkpoint`.\n"
    "\n"
    "Batches of one record leave no traces. So if a topic's policy was changed from `compact` to\n"
    "`delete`, its old gaps may count as lost when read from the cluster, and as compacted when\n"
    "read from the directory. With `log.gaps=compacted`, both agree.\n"
    "\n"
    "Redpanda, which krc recognises by its cluster id, begins each transaction with a batch that\n"
    "takes an offset and is never sent to clients.";

static const char head[] =
    "\n"
    "## Before the first segment of a log directory\n"
    "\n"
    "The checkpointed log start offset may be lower than the first segment's base offset, because\n"
    "a broker deletes segments before it writes the checkpoint. The broker uses remote storage if\n"
    "one of the given directories has `remote-log-index-cache` or a partition of\n"
    "`__remote_log_metadata`. Only the first of its `log.dirs` contains that cache, so name all "
    "of them.\n"
    "A checkpointed start of 0 also indicates remote storage.\n"
    "If the checkpoint does not list the partition, the log starts at its first segment or index,\n"
    "and a missing first segment goes unnoticed.";

static const char archive[] =
    "\n"
    "## In an archive\n"
    "\n"
    "A replay leaves out aborted records, and JSON lines have no markers. Such offsets count as\n"
    "compacted; the replay's own account says what they were. The manifest shows which other\n"
    "offsets should have records.";

static const char tail[] =
    "\n"
    "## At the end of a cluster's partition\n"
    "\n"
    "The broker returns no records, although its log ends later. An empty response proves "
    "nothing,\n"
    "so krc probes the partition: it requests it alone, then twice with a wait of at least half a\n"
    "second, and once more after five seconds. A throttled response starts the probe again. krc\n"
    "also asks for `cleanup.policy`, and for the start of the local log (Kafka 3.5 and later).";

static const char end[] =
    "\n"
    "If the position moves, a note or a loss reports it. If the cause is unknown, a reader that\n"
    "has an end (`-e`, `--until`, a replay without `--follow`) gives the partition up: the "
    "library\n"
    "returns `KRC_E_INCOMPLETE`, and the command reads the other partitions, commits, and exits\n"
    "with status 3. The next run tries the same offsets again. A reader without an end waits "
    "until\n"
    "a later batch arrives or the ACL is granted, and [says "
    "so](../operate/troubleshoot.md#what-krc-waits-for) unless `-q` is "
    "given.";

int main(void)
{
    puts(introduction);
    print_rules(KRC_GAP_INSIDE);
    puts(head);
    print_rules(KRC_GAP_HEAD);
    puts(archive);
    print_rules(KRC_GAP_ARCHIVE);
    puts(tail);
    print_rules(KRC_GAP_TAIL);
    puts(end);
    return 0;
}
